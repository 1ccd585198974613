//! People and places that only Asterisk has, in the phone book.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

use super::rig::{Wanted, block_on, link, start_gateway, user};
use crate::support::asterisk::lab;
use crate::support::wait::{Lazy, until};

/// Passes one connection on to the manager interface. Returns its address, and everything that Asterisk sends.
fn listen_in(host: &str) -> (String, Arc<Mutex<Vec<u8>>>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (address, sent) = (listener.local_addr().unwrap().to_string(), Arc::new(Mutex::new(Vec::new())));
    let (mut asterisk, kept) = (TcpStream::connect((host, 5038)).unwrap(), sent.clone());
    std::thread::spawn(move || {
        let (mut gateway, _) = listener.accept().unwrap();
        let (mut from, mut to) = (gateway.try_clone().unwrap(), asterisk.try_clone().unwrap());
        std::thread::spawn(move || std::io::copy(&mut from, &mut to));
        let mut piece = [0; 4096];
        while let Ok(read @ 1..) = asterisk.read(&mut piece) {
            kept.lock().unwrap().extend(&piece[..read]);
            if gateway.write_all(&piece[..read]).is_err() {
                return;
            }
        }
    });
    (address, sent)
}

#[test]
#[ignore = "needs Asterisk and root"]
fn phones_without_a_user_are_found_by_their_caller_id_and_no_password_is_read() {
    let lab = lab(&["--numbers", "2"]);
    let (address, sent) = listen_in(&lab.hosts[0]);
    block_on(async {
        // Only the first phone has a user.
        let tables = link("pbx", &lab, Wanted { cti: "heartbeat_s = 1", ..Wanted::default() }) + &user(5000, "");
        let gateway = start_gateway(&tables.replace(&lab.hosts[0], &address), "lab");
        for phone in [5000, 5001] {
            let name = format!("Phone {phone}");
            let found = || gateway.json(&format!("/api/v1/directory?search=phone+{phone}"))["entries"].clone();
            let is_found = || found().as_array().is_some_and(|all| all.len() == 1 && all[0]["name"] == *name);
            until(Lazy(|| format!("{name} is in the directory: {}", found())), is_found).await;
        }
    });
    let sent = String::from_utf8_lossy(&sent.lock().unwrap()).into_owned();
    assert!(!sent.contains("the-providers-password") && !sent.contains("(1234567,"), "the trunk was read");
}
