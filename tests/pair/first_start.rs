//! The first start of a voter, which waits for the others.

use std::cell::RefCell;
use std::fs;
use std::net::TcpStream;

use lyncpin_lab::pair::{Addresses, Settings, config_of, configure, csta_links, log_of};
use lyncpin_lab::process::{Launch, Process, free_address};

use crate::support::wait::until;

#[tokio::test]
async fn a_voter_that_waits_for_the_others_stops_in_order() {
    for (id, command) in [(1, "serve"), (3, "witness")] {
        let (folder, addresses) = (tempfile::tempdir().unwrap(), Addresses::free().unwrap());
        let (folder, link) = (folder.path(), csta_links(&[free_address().unwrap()], ""));
        let sections = Box::new(|id| if id == 3 { String::new() } else { link.clone() });
        configure(folder, &addresses, &Settings { sections, ..Settings::default() }).unwrap();
        fs::write(folder.join("users.csv"), "sip,line,device\nsip:bob@contoso.com,tel:5102,5102\n").unwrap();
        let mut voter = Process::new(Launch {
            program: env!("CARGO_BIN_EXE_lyncpin").into(),
            arguments: vec![command.into(), "--config".into(), config_of(folder, id).display().to_string()],
            log: log_of(folder, id),
            ..Launch::default()
        });
        voter.start().unwrap();
        until("it listens for voters", || TcpStream::connect(addresses.voters[0][id as usize - 1]).is_ok()).await;

        voter.signal("TERM").unwrap();
        let voter = RefCell::new(voter);
        let status = || voter.borrow_mut().exit_status();
        until("it exits", || status().is_some()).await;
        let log = fs::read_to_string(log_of(folder, id)).unwrap();
        assert!(status().is_some_and(|status| status.success()) && !log.contains("panic"), "{log}");
    }
}
