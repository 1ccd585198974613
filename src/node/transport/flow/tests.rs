//! Flows in memory, on a paused clock.

use std::cell::Cell;

use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
use tokio::time::Instant;

use super::queue::{RESERVE_BYTES_MAX, STALL, UNANSWERED_MAX};
use super::*;

const ANSWER_BYTES: usize = 4_096;
/// The bytes that one turn of reading can add to the queue.
const TURN_BYTES: usize = 2 * MESSAGES_IN_A_ROW_MAX * ANSWER_BYTES;

fn request(method: &str, tag: &str) -> String {
    format!(
        "{method} sip:gateway SIP/2.0\r\nVia: SIP/2.0/TCP a;branch=z9hG4bK1\r\nFrom: <sip:a>;tag=1\r\nTo: <sip:gateway>{tag}\r\n\
         Call-ID: a\r\nCSeq: 1 {method}\r\nMax-Forwards: 70\r\nContent-Length: 0\r\n\r\n"
    )
}

fn infos(count: usize) -> Vec<u8> {
    request("INFO", ";tag=2").repeat(count).into_bytes()
}

/// One flow, and the most that was ever queued for it.
struct Rig {
    outgoing: Arc<Outgoing>,
    answer: Bytes,
    peak_bytes: Cell<usize>,
}

impl Rig {
    fn new() -> Self {
        Self {
            outgoing: Arc::default(),
            answer: format!("{:ANSWER_BYTES$}", "SIP/2.0 200 OK").into(),
            peak_bytes: Cell::new(0),
        }
    }

    fn answer(&self) {
        self.outgoing.push(self.answer.clone());
        self.peak_bytes.set(self.peak_bytes.get().max(self.outgoing.backlog().bytes));
    }

    /// Runs the flow and its peer until both have ended.
    async fn run(&self, peer: impl AsyncFnOnce(DuplexStream), mut on_request: impl FnMut()) -> Closed {
        let (near, far) = tokio::io::duplex(64 * 1024);
        let on_event = |event: Event<'_>| {
            if let Event::Received(_) = event {
                on_request();
            }
        };
        let flow = async { Flow::new(near, self.outgoing.clone(), FlowOptions::default(), None).run(on_event).await };
        tokio::join!(flow, peer(far)).0
    }
}

/// Reads this many answers, with a pause after each.
async fn read_answers(mut from: impl AsyncRead + Unpin, count: usize, pause_ms: u64) {
    for _ in 0..count {
        from.read_exact(&mut [0; ANSWER_BYTES]).await.expect("the flow is open");
        sleep(Duration::from_millis(pause_ms)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_flood_of_requests_without_a_session_is_rate_limited() {
    let takes = async |method: &str, tag: &str| {
        let (started_at, mut received) = (Instant::now(), 0);
        let peer =
            async |mut far: DuplexStream| far.write_all(request(method, tag).repeat(160).as_bytes()).await.unwrap();
        Rig::new().run(peer, || received += 1).await;
        assert_eq!(received, 160);
        started_at.elapsed()
    };
    let options = takes("OPTIONS", "").await;
    assert!((160..=220).contains(&options.as_millis()), "{options:?}");
    assert_eq!(takes("INFO", ";tag=2").await, Duration::ZERO);
    assert_eq!(takes("INVITE", "").await, Duration::ZERO);
}

/// It takes longer than every time-out of a flow, and messages are half read meanwhile.
#[tokio::test(start_paused = true)]
async fn a_peer_that_reads_slowly_is_slowed_down_and_gets_every_answer() {
    let rig = Rig::new();
    let peer = async |far: DuplexStream| {
        let ((read, mut write), requests) = (tokio::io::split(far), infos(3_000));
        tokio::join!(write.write_all(&requests), read_answers(read, 3_000, 50)).0.unwrap();
    };
    assert!(matches!(rig.run(peer, || rig.answer()).await, Closed::ByPeer));
    assert!(rig.peak_bytes.get() <= WAITING_BYTES_MAX + TURN_BYTES, "{:?}", rig.peak_bytes);
}

#[tokio::test(start_paused = true)]
async fn a_peer_that_reads_only_after_it_has_written_is_served() {
    let rig = Rig::new();
    let peer = async |mut far: DuplexStream| {
        for _ in 0..2 {
            far.write_all(&infos(3_000)).await.expect("no deadlock");
            read_answers(&mut far, 3_000, 0).await;
        }
    };
    assert!(matches!(rig.run(peer, || rig.answer()).await, Closed::ByPeer));
}

#[tokio::test(start_paused = true)]
async fn a_peer_that_reads_nothing_fills_only_the_reserve_and_is_closed_after_the_time_out() {
    let (rig, started_at) = (Rig::new(), Instant::now());
    let peer = async |mut far: DuplexStream| assert!(far.write_all(&infos(20_000)).await.is_err());
    assert!(matches!(rig.run(peer, || rig.answer()).await, Closed::WriteTimeout));
    assert_eq!(started_at.elapsed(), Duration::from_millis(WRITE_TIMEOUT_MS));
    assert!(rig.peak_bytes.get() <= RESERVE_BYTES_MAX + TURN_BYTES, "{:?}", rig.peak_bytes);
}

/// The flow's answers come later and all at once, as if its sessions were on the other node.
#[tokio::test(start_paused = true)]
async fn answers_that_are_still_to_come_slow_the_peer_down_too() {
    const COUNT: usize = 10_000;
    let (rig, owed) = (Rig::new(), Cell::new(0));
    let peer = async |far: DuplexStream| {
        let ((read, mut write), requests) = (tokio::io::split(far), infos(COUNT));
        let answering = async {
            loop {
                sleep(STALL / 2).await;
                assert!(owed.get() <= UNANSWERED_MAX + MESSAGES_IN_A_ROW_MAX as u64, "{owed:?}");
                (0..owed.take()).for_each(|_| rig.answer());
            }
        };
        tokio::select! {
            (written, ()) = async { tokio::join!(write.write_all(&requests), read_answers(read, COUNT, 1)) } => written.unwrap(),
            () = answering => {}
        }
    };
    assert!(matches!(rig.run(peer, || owed.set(owed.get() + 1)).await, Closed::ByPeer));
}

#[tokio::test(start_paused = true)]
async fn requests_that_get_no_answer_do_not_stop_the_flow() {
    let (count, started_at, mut received) = (UNANSWERED_MAX as usize + 1_000, Instant::now(), 0);
    Rig::new().run(async |mut far| far.write_all(&infos(count)).await.unwrap(), || received += 1).await;
    assert_eq!((received, started_at.elapsed()), (count, STALL));
}
