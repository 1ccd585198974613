//! A process without free file descriptors. The limit applies to a process, so the test runs itself again in
//! one with a small limit.

use std::process::Command;

use super::*;

/// Set in the process with the small limit.
const LIMITED: &str = "LYNCPIN_TEST_LIMITED";

/// Runs the current test again, in a process that may open 64 files. There it runs `test`.
async fn with_few_descriptors(test: impl Future<Output = ()>) {
    if std::env::var_os(LIMITED).is_some() {
        return test.await;
    }
    let child = Command::new("sh")
        .args(["-c", "ulimit -n 64 && exec \"$0\" \"$@\""])
        .arg(std::env::current_exe().unwrap())
        .args(["--exact", std::thread::current().name().unwrap(), "--nocapture", "--test-threads=1"])
        .env(LIMITED, "1")
        .output()
        .unwrap();
    let reported = format!("{}{}", String::from_utf8_lossy(&child.stdout), String::from_utf8_lossy(&child.stderr));
    assert!(child.status.success() && reported.contains("1 passed"), "{reported}");
}

#[tokio::test]
async fn the_listener_outlives_a_shortage_of_descriptors() {
    with_few_descriptors(the_listener_outlives_a_shortage()).await;
}

/// Regression: SIP connections used every descriptor, and then no administrator could connect to see the cause.
#[tokio::test]
async fn sip_connections_leave_descriptors_to_others_and_the_operator_is_always_let_in() {
    with_few_descriptors(sip_leaves_descriptors_to_others()).await;
}

async fn sip_leaves_descriptors_to_others() {
    let admin = ListenOptions { spare_descriptors: 4, ..ListenOptions::default() };
    let mut admin = Listener::bind(admin, None).await.unwrap();
    let mut sip = Listener::bind(ListenOptions::default(), None).await.unwrap();
    assert!(!are_short());
    let (mut clients, mut accepted) = (Vec::new(), Vec::new());
    while sip.counters().refused(Refused::NoDescriptor) == 0 {
        clients.push(TcpStream::connect(sip.address()).await.unwrap());
        let taken = async { accepted.push(sip.accept().await.unwrap()) };
        // A refused connection is never returned by `accept`.
        let _ = tokio::time::timeout(Duration::from_millis(200), taken).await;
    }
    assert!(are_short() && accepted.len() > 5, "{}", accepted.len());
    let mut others = Vec::new();
    while let Ok(file) = std::fs::File::open("/dev/null") {
        others.push(file);
    }
    assert!(others.len() >= 5, "a CTI link, a voter and the store find one: {}", others.len());
    others.pop();
    for _ in 0..3 {
        // The client's end is in this process, too.
        clients.push(TcpStream::connect(admin.address()).await.unwrap());
        accepted.push(admin.accept().await.unwrap());
        clients.swap_remove(0);
    }
    let files = OpenFiles::now();
    assert!(files.open_max == 64 && files.open > 55, "{files:?}");
}

async fn the_listener_outlives_a_shortage() {
    let mut listener = Listener::bind(ListenOptions::default(), None).await.unwrap();
    let mut clients = vec![TcpStream::connect(listener.address()).await.unwrap()];
    let first = listener.accept().await.unwrap();
    let mut hoard = Vec::new();
    while let Ok(file) = std::fs::File::open("/dev/null") {
        hoard.push(file);
    }
    hoard.pop();
    // The client's side uses the last descriptor. None is left for ours.
    clients.push(TcpStream::connect(listener.address()).await.unwrap());
    until(|| listener.counters().accept_failed() >= 3).await;
    assert_eq!(listener.counters().accepted(), 1);
    drop(hoard);
    let second = listener.accept().await.unwrap();
    assert_eq!(listener.connections(), 2);
    drop((first, second));
}
