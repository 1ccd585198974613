//! Typed records over a store in memory.

use serde::Deserialize;

use super::*;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Old {
    state: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct New {
    state: String,
    colour: Option<String>,
}

impl RecordBody for Old {
    const KIND: u8 = 200;
}

impl RecordBody for New {
    const KIND: u8 = 200;
}

fn old(state: &str) -> Old {
    Old { state: state.into() }
}

async fn pair() -> (Records, Records) {
    let store = Arc::new(MemoryStore::new());
    (Records::join(store.clone(), "a").await.unwrap(), Records::join(store, "b").await.unwrap())
}

#[tokio::test]
async fn a_commit_is_read_back_with_the_version_the_next_one_expects() {
    let (a, _) = pair().await;
    let claims = Claims::new([("station/100", "alice")]);
    let first = a.commit("session/1", 0, claims.clone(), &old("ringing")).await.unwrap();
    let second = a.commit("session/1", first, claims.clone(), &old("talking")).await.unwrap();
    assert!(second > first);
    let loaded = a.load::<Old>("session/1").unwrap().unwrap();
    let key = "session/1".into();
    assert_eq!(loaded, Loaded { key, value: old("talking"), version: second, owner: a.incarnation(), claims });
    a.remove("session/1", second).await.unwrap();
    assert_eq!(a.load::<Old>("session/1").unwrap(), None);
}

#[tokio::test]
async fn an_unchanged_record_is_not_written_again() {
    let (a, b) = pair().await;
    let claims = |who: &str| Claims::new([("station/100", who)]);
    let first = a.commit("session/1", 0, claims("alice"), &old("x")).await.unwrap();
    assert_eq!(a.commit("session/1", first, claims("alice"), &old("x")).await.unwrap(), first);
    let second = a.commit("session/1", first, claims("bob"), &old("x")).await.unwrap();
    assert!(second > first, "its claims are part of it");
    // A former owner, or a node with an older version, still receives an error.
    assert!(a.commit("session/1", first, claims("bob"), &old("x")).await.is_err());
    let taken = b.take("session/1", second).await.unwrap();
    assert!(a.commit("session/1", taken, claims("bob"), &old("x")).await.is_err());
}

#[tokio::test]
async fn a_refusal_names_its_cause() {
    let (a, b) = pair().await;
    let station = || Claims::new([("station/100", "alice")]);
    let version = a.commit("session/1", 0, station(), &old("x")).await.unwrap();
    let refusal = |result: Result<u64, CommitRefused>| match result {
        Err(CommitRefused::Refused(refusal)) => refusal,
        other => panic!("{other:?}"),
    };
    let result = a.commit("session/1", version + 1, station(), &old("y")).await;
    assert_eq!(refusal(result), Refusal::Stale { version });
    let result = b.commit("session/1", version, station(), &old("y")).await;
    assert_eq!(refusal(result), Refusal::NotOwner { owner: a.incarnation() });
    let result = b.commit("session/2", 0, Claims::new([("station/100", "bob")]), &old("y")).await;
    let (claim, holder, holder_key) = ("station/100".into(), "alice".into(), "session/1".into());
    assert_eq!(refusal(result), Refusal::Claimed { claim, holder, holder_key });
}

#[tokio::test]
async fn the_successor_continues_and_the_fenced_node_stays_refused() {
    let (a, b) = pair().await;
    let version = a.commit("session/1", 0, Claims::default(), &old("x")).await.unwrap();
    assert_eq!(b.fence(a.incarnation()).await.unwrap(), 1);
    let loaded = b.load::<Old>("session/1").unwrap().unwrap();
    assert_eq!((loaded.owner, &loaded.value), (b.incarnation(), &old("x")));
    for expected in [version, loaded.version] {
        let refused = a.commit("session/1", expected, Claims::default(), &old("y")).await.unwrap_err();
        let fenced = Refusal::Fenced { incarnation: a.incarnation() };
        assert!(matches!(refused, CommitRefused::Refused(refusal) if refusal == fenced));
    }
    b.commit("session/1", loaded.version, Claims::default(), &old("z")).await.unwrap();
}

#[tokio::test]
async fn an_older_node_keeps_newer_fields_when_it_takes_a_record_over() {
    let (newer, older) = pair().await;
    let value = New { state: "x".into(), colour: Some("red".into()) };
    newer.commit("session/1", 0, Claims::default(), &value).await.unwrap();
    older.fence(newer.incarnation()).await.unwrap();
    let loaded = older.load::<Old>("session/1").unwrap().unwrap();
    let version = older.commit("session/1", loaded.version, Claims::default(), &old("y")).await.unwrap();
    older.commit("session/1", version, Claims::default(), &old("z")).await.unwrap();
    let back = older.load::<New>("session/1").unwrap().unwrap().value;
    assert_eq!(back, New { state: "z".into(), colour: Some("red".into()) });
}

#[tokio::test]
async fn an_unreadable_record_does_not_hide_the_others() {
    let (a, _) = pair().await;
    let version = a.commit("session/1", 0, Claims::default(), &old("x")).await.unwrap();
    let change = Change::Put {
        writer: a.incarnation(),
        key: "session/0".into(),
        expected: 0,
        claims: Claims::default(),
        body: vec![9, 9].into(),
    };
    a.propose(change).await.unwrap();
    let all: Vec<_> = a.load_all::<Old>("session/").collect();
    assert!(matches!(&all[0], Err(unreadable) if &*unreadable.key == "session/0"));
    assert_eq!(all[1].as_ref().unwrap().version, version);
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Wordy {
    state: String,
}

impl RecordBody for Wordy {
    const KIND: u8 = 201;
    const DICTIONARY: &'static [u8] = br#"{"state":"connected to the desk phone of a colleague"}"#;
}

#[tokio::test]
async fn an_uncompressed_record_is_read_and_is_compressed_by_its_next_commit() {
    let (a, b) = pair().await;
    let value = Wordy { state: "connected to the desk phone of a colleague".into() };
    let stored = || a.store().read("session/1").unwrap();
    let plain = envelope::encode(Wordy::KIND, &value, &Unknown::default()).unwrap();
    let (writer, key, claims) = (a.incarnation(), "session/1".into(), Claims::default());
    let first = a.propose(Change::Put { writer, key, expected: 0, claims, body: plain.clone().into() }).await.unwrap();
    assert_eq!(b.load::<Wordy>("session/1").unwrap().unwrap().value, value);
    let second = a.commit("session/1", first, Claims::default(), &value).await.unwrap();
    assert!(stored().body.len() < plain.len() / 2, "{:?}", stored());
    assert_eq!(b.load::<Wordy>("session/1").unwrap().unwrap().value, value);
    assert_eq!(part_of::<Wordy, Old>(&stored()).unwrap().state, value.state);
    assert_eq!(a.commit("session/1", second, Claims::default(), &value).await.unwrap(), second, "it is unchanged");
}
