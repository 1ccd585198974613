//! Starts and controls a simulated phone system in the test's process.

use std::fs;
use std::net::SocketAddr;
use std::path::Path;

use lyncpin_lab::pbx::{
    CallSeen, DeviceRange, Entry, LinkOptions, OutsideDoes, OutsideRule, PbxLab, PbxOptions, Reply, Request,
};
use lyncpin_lab::process::free_address;

/// Extension of the first phone.
pub const FIRST: usize = 10_001;

/// A CSTA system. Outside numbers with +1206 answer at once, and those with the prefix `ringing` keep ringing.
pub async fn start(links: usize, phones: usize, ringing: &str) -> PbxLab {
    let mut options = PbxOptions::with_links(links);
    options.devices = vec![DeviceRange { first: FIRST.to_string(), count: phones }];
    options.history_entries_max = 1_000_000;
    options.model.ring_timeout_ms = None;
    let outside = [("+1206", OutsideDoes::AnswerAfterMs(20)), (ringing, OutsideDoes::RingOn)];
    options.model.outside = outside.map(|(prefix, does)| OutsideRule { prefix: prefix.into(), does }).into();
    PbxLab::start(options).await.unwrap()
}

/// A contact centre (ICWS) with the servers `ic1` and `ic2`. They have the same port, as real ones do.
pub async fn start_centre(devices: Vec<DeviceRange>) -> PbxLab {
    let port = free_address().unwrap().port();
    let server = |n: u8| LinkOptions { name: format!("ic{n}"), address: SocketAddr::from(([127, 0, 0, n], port)) };
    let icws = vec![server(1), server(2)];
    let mut options = PbxOptions { links: Vec::new(), icws, devices, ..PbxOptions::default() };
    options.credentials = Some(("lyncpin".into(), "secret".into()));
    options.model.ring_timeout_ms = None;
    PbxLab::start(options).await.unwrap()
}

/// The `[[cti]]` table for [`start_centre`]. Writes the files `password` and `accounts.csv` into the folder.
pub fn centre_link(centre: &PbxLab, folder: &Path, accounts_csv: &str) -> String {
    let (password, accounts) = (folder.join("password"), folder.join("accounts.csv"));
    fs::write(&password, "secret\n").unwrap();
    fs::write(&accounts, accounts_csv).unwrap();
    format!(
        "[[cti]]\nname = \"ic\"\naddress = \"icws://lyncpin@{}\"\npassword_file = {password:?}\n\
         accounts_file = {accounts:?}\nheartbeat_s = 1\nbackoff_min_ms = 20\n",
        centre.icws_addresses()[0]
    )
}

/// Sends a request that the phone system must carry out.
pub async fn execute(pbx: &PbxLab, request: Request) -> Reply {
    let reply = pbx.control(request.clone()).await;
    assert!(reply.is_ok(), "{request:?}: {reply:?}");
    reply
}

pub async fn calls(pbx: &PbxLab) -> Vec<CallSeen> {
    match pbx.control(Request::Calls { after: 0, max: 100_000 }).await {
        Reply::Calls { calls } => calls,
        other => panic!("{other:?}"),
    }
}

/// The whole history.
pub async fn history(pbx: &PbxLab) -> Vec<Entry> {
    let mut all: Vec<Entry> = Vec::new();
    loop {
        let after = all.last().map_or(0, |entry| entry.seq);
        let Reply::History(page) = pbx.control(Request::History { after, max: 10_000 }).await else { panic!("pages") };
        assert_eq!(page.dropped, 0, "a history with holes proves nothing");
        if page.entries.is_empty() {
            return all;
        }
        all.extend(page.entries);
    }
}
