//! Files that lose most of their people, as a failed export leaves them.

use std::fs;

use super::{assert_reply, import, start, table, troubles, until_it_serves, users};

#[test]
fn a_users_file_that_loses_most_users_is_held_back_until_that_is_accepted() {
    let mut node = start("[users]\nfile = \"users.csv\"\nreload_s = 1\n", &[("users.csv", table(100).as_bytes())]);
    fs::write(node.path("users.csv"), table(0)).unwrap();
    // A nightly export script reloads, too. That confirms nothing.
    for _ in 0..2 {
        assert_reply(node.ctl(&["reload"]), false, &["0 of 100 users", "lyncpin users accept-loss"]);
    }
    assert_reply(node.run(&["check-config", "node.toml"]), false, &["0 of 100 users"]);

    fs::write(node.path("users.csv"), table(49)).unwrap();
    node.until("the node has read it by itself", || troubles(&node).contains("49 of 100 users"));
    for _ in 0..2 {
        node.restart();
        until_it_serves(&node);
        assert_eq!((users(&node), troubles(&node).contains("49 of 100 users")), (100, true));
    }

    assert_reply(node.users(&["accept-loss"]), true, &["49 users"]);
    assert_eq!((users(&node), troubles(&node).as_str()), (49, "[]"));
    fs::write(node.path("users.csv"), table(1)).unwrap();
    assert_reply(node.ctl(&["reload"]), false, &["1 of 49 users"]);
    fs::write(node.path("users.csv"), table(25)).unwrap();
    assert_reply(node.ctl(&["reload"]), true, &["25 users"]);

    // A site that moves to Active Directory removes the setting.
    let settings = fs::read_to_string(node.path("node.toml")).unwrap();
    fs::write(node.path("node.toml"), settings.replace("file = \"users.csv\"", "")).unwrap();
    node.restart();
    until_it_serves(&node);
    assert_eq!((users(&node), troubles(&node).as_str()), (0, "[]"));
}

#[test]
fn an_emptied_users_file_is_held_back_at_a_small_site_too() {
    let mut node = start("[users]\nfile = \"users.csv\"\nreload_s = 0\n", &[("users.csv", table(2).as_bytes())]);
    for emptied in [String::new(), table(0)] {
        fs::write(node.path("users.csv"), emptied).unwrap();
        assert_reply(node.ctl(&["reload"]), false, &[]);
        assert_eq!(users(&node), 2);
    }
    node.restart();
    until_it_serves(&node);
    node.until("it is still held back", || troubles(&node).contains("0 of 2 users"));
    assert_eq!(users(&node), 2);
    assert_reply(node.users(&["accept-loss"]), true, &[]);
    assert_eq!(users(&node), 0);

    // Removing the only user needs no confirmation.
    for count in [1, 0] {
        fs::write(node.path("users.csv"), table(count)).unwrap();
        assert_reply(node.ctl(&["reload"]), true, &[]);
        assert_eq!(users(&node), count);
    }
}

#[test]
fn a_contacts_file_that_loses_most_people_is_held_back_too() {
    let contacts = |people: usize| {
        "name,phone\n".to_owned() + &(0..people).map(|n| format!("Supplier {n},+4989555{n:04}\n")).collect::<String>()
    };
    let mut node = start("[users]\ncontacts_file = \"contacts.csv\"\n", &[("contacts.csv", contacts(40).as_bytes())]);
    assert_reply(node.ctl(&["reload"]), true, &["40 contacts"]);
    fs::write(node.path("contacts.csv"), contacts(3)).unwrap();
    assert_reply(node.ctl(&["reload"]), false, &["3 of 40 contacts"]);
    node.restart();
    until_it_serves(&node);
    node.until("it is still held back", || troubles(&node).contains("3 of 40 contacts"));
    assert_reply(node.users(&["accept-loss"]), true, &["3 contacts"]);
    assert_eq!(troubles(&node), "[]");
}

#[test]
fn a_short_file_replaces_the_entered_users_only_if_that_is_accepted() {
    let node = start("", &[]);
    assert_reply(import(&node, "users.csv", table(40), &[]), true, &["40 new"]);
    assert_reply(import(&node, "users.csv", table(5), &["--replace"]), false, &["5 of 40", "--accept-loss"]);
    assert_reply(import(&node, "users.csv", table(0), &["--replace", "--accept-loss"]), false, &["no valid user"]);
    assert_eq!(users(&node), 40);
    assert_reply(import(&node, "users.csv", table(5), &["--replace", "--accept-loss"]), true, &["35 to remove"]);
    assert_eq!(users(&node), 5);
}
