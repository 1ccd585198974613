//! Files that are within `file_bytes_max`, and whose parsed form would be many times larger.

use std::fs;
use std::process::Command;

use super::{assert_reply, import, start, table, troubles, until_it_serves, users};
use crate::support::node::Node;
use crate::support::voters::PROGRAM;

const MB: usize = 1024 * 1024;

#[test]
fn files_of_tiny_parts_are_refused_without_taking_memory() {
    let node = start("", &[]);
    let below_header = |rows: String| table(0) + &rows;
    let user = "[[user]]\nsip = \"a@contoso.com\"\nline = \"tel:1\"\ndevice = \"1\"\n";
    for (name, file, cause) in [
        ("commas.csv", below_header(",".repeat(30 * MB)), "a row has at most 16384 fields"),
        ("list.toml", format!("a = [{}]", "1,".repeat(8 * MB)), "a table or list has at most"),
        ("empty-rows.csv", below_header("\n".repeat(4 * MB)), "more than 2097152 lines"),
        ("tiny-rows.csv", below_header("x\n".repeat(MB)), "10000 rows or more are faulty"),
        ("one-field.csv", below_header(format!("\"{}\",,", "x".repeat(8 * MB))), "a row has at most"),
        ("deep.toml", format!("a = {}", "[".repeat(50_000)), "not valid TOML"),
        ("tables.toml", format!("{user}a = [{}]", "{a.a.a.a.a.a.a.a.a.a.a.a=1},".repeat(9_000)), "no such key"),
        ("empty-tables.toml", "[[user]]\n".repeat(MB), "10000 rows or more are faulty"),
    ] {
        let reply = import(&node, name, file, &["--dry-run"]);
        assert!(node.peak_bytes() < 300 * MB, "{name}: {} MB", node.peak_bytes() / MB);
        assert_reply(reply, false, &[cause]);
    }
    assert_reply(import(&node, "long.csv", vec![b'x'; 65 * MB], &[]), false, &["file_bytes_max"]);
}

#[test]
fn imports_at_the_same_time_take_the_memory_of_one() {
    let node = start("", &[]);
    let padding = format!("#{}\n", "x".repeat(MB / 2)).repeat(120);
    fs::write(node.path("users.csv"), table(10) + &padding).unwrap();
    std::thread::scope(|threads| {
        let imports = [(); 6].map(|()| threads.spawn(|| node.users(&["import", "users.csv", "--dry-run"])));
        imports.into_iter().for_each(|import| assert_reply(import.join().unwrap(), true, &["10 new"]));
    });
    assert!(node.peak_bytes() < 250 * MB, "{} MB", node.peak_bytes() / MB);
}

#[test]
fn an_import_that_would_exceed_the_memory_limit_of_the_node_is_refused() {
    let node = start("", &[]);
    node.limit_memory(270 * MB);
    let reply = import(&node, "users.csv", table(112_000), &[]);
    assert_reply(reply, false, &["112000 entered users", "limited to 270 MB"]);
    // The last byte is Latin-1, so the estimate includes a conversion, and is far above the file's size.
    let mut long = (table(1) + &format!("#{}\n", "x".repeat(220)).repeat(200_000)).into_bytes();
    long.extend_from_slice(b"#\xe4");
    assert_reply(import(&node, "users.csv", long, &[]), false, &["reading this file needs about"]);
    assert_reply(import(&node, "users.csv", table(1_000), &[]), true, &["1000 new"]);
}

#[test]
fn users_and_contacts_files_beyond_the_memory_limit_are_refused_and_the_last_good_ones_stay() {
    let long = ["x@xx".repeat(32).as_str(); 4].join(",");
    let large = |header: &str, row: fn(usize) -> String| {
        (0..32_000).fold(format!("{header},name,department,title,mail\n"), |text, n| text + &row(n) + &long + "\n")
    };
    let files = [("users.csv", table(30)), ("contacts.csv", "name,phone\nCity Taxi,+49895550100\n".to_owned())];
    let settings = "[users]\nfile = \"users.csv\"\ncontacts_file = \"contacts.csv\"\nreload_s = 1\n";
    let mut node = start(settings, &files.each_ref().map(|(name, text)| (*name, text.as_bytes())));
    assert_reply(node.ctl(&["reload"]), true, &["30 users, 1 contact and"]);
    // This leaves room for the memory that threads only reserve, while both files are read at once.
    node.limit_memory(220 * MB);
    let are_both_refused = |node: &Node| troubles(node).matches("left below its memory limit").count() == 2;

    fs::write(node.path("users.csv"), large("sip,line,device", |n| format!("u{n}@contoso.com,tel:7{n},7{n},")))
        .unwrap();
    fs::write(node.path("contacts.csv"), large("phone", |n| format!("+4989{n:07},"))).unwrap();
    assert_reply(node.ctl(&["reload"]), false, &["users.file", "needs about", "raise the memory limit"]);
    assert!(are_both_refused(&node), "{}", troubles(&node));

    files.iter().for_each(|(name, text)| fs::write(node.path(name), text).unwrap());
    node.until("the good files are read", || troubles(&node) == "[]");
    // These are refused before they are parsed, whichever line ends they have. The last byte is Latin-1, so the
    // estimate includes a conversion, and is far above the memory that reading them takes.
    let mut remarks = format!("#{}\r", "x".repeat(150)).repeat(200_000).into_bytes();
    remarks.extend_from_slice(b"#\xe4");
    for (name, text) in &files {
        fs::write(node.path(name), [text.as_bytes(), remarks.as_slice()].concat()).unwrap();
    }
    node.until("both are refused after a change", || are_both_refused(&node));
    let mut limited = Command::new("prlimit");
    limited.arg(format!("--data={}", 220 * MB)).arg(PROGRAM);
    node.restart_as(limited);
    until_it_serves(&node);
    node.until("both are refused at a start", || are_both_refused(&node));
    assert_eq!(users(&node), 30);
    assert!(node.get("/api/v1/directory?search=taxi").contains("City Taxi"));
}
