//! Accounts: signing in, what each role may do, and what a viewer does not see.

use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::{Command, Stdio};
use std::time::Duration;

use lyncpin_http::Role;
use serde_json::{Value, json};

use super::rig::{AdminRig, PASSWORD};
use super::single_node::get_from;
use crate::support::http::{Request, TOKEN};
use crate::support::pair::{Pair, run, until};

/// Sends one request. Returns status and body.
fn send_request(at: SocketAddr, token: &str, method: &str, path: &str, body: Value) -> (u16, Value) {
    Request::new(at, method, path).token(token).operator("mallory").json(&body).send().unwrap().status_and_json()
}

fn sign_in(at: SocketAddr, name: &str, password: &str) -> (u16, Value) {
    send_request(at, "", "POST", "/api/v1/sign-in", json!({ "name": name, "password": password }))
}

fn token_of(at: SocketAddr, name: &str) -> String {
    let (status, reply) = sign_in(at, name, PASSWORD);
    assert_eq!(status, 200, "{reply}");
    reply["token"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn each_role_has_its_permissions() {
    let rig = AdminRig::open().await;
    let at = rig.address();
    let roles = [Role::Viewer, Role::Operator, Role::Administrator];
    for role in Role::ALL {
        rig.add_account(role.name(), role).await;
    }
    assert_eq!(sign_in(at, "user", PASSWORD).0, 401, "only on the phone page");
    let tokens = roles.map(|role| token_of(at, role.name()));
    // 409: the node was asked and has refused, because it is no pair, or because of the request.
    for (method, path, expected) in [
        ("GET", "/api/v1/node", [200, 200, 200]),
        ("GET", "/metrics", [200, 200, 200]),
        ("POST", "/api/v1/drain", [403, 200, 200]),
        ("DELETE", "/api/v1/drain", [403, 200, 200]),
        ("POST", "/api/v1/switchover", [403, 409, 409]),
        ("POST", "/api/v1/reload", [403, 200, 200]),
        ("POST", "/api/v1/trace", [403, 400, 400]),
        ("DELETE", "/api/v1/voters/3", [403, 403, 409]),
        ("POST", "/api/v1/restore", [403, 403, 409]),
        ("GET", "/api/v1/accounts", [403, 403, 200]),
        ("DELETE", "/api/v1/accounts/nobody", [403, 403, 409]),
    ] {
        let answers = tokens.each_ref().map(|token| send_request(at, token, method, path, json!({})).0);
        assert_eq!(answers, expected, "{method} {path}");
    }
    // A backup is no text.
    assert_eq!(tokens.each_ref().map(|token| get_from(1, at, token, "/api/v1/backup").0), [403, 403, 200]);
}

#[tokio::test]
async fn a_sign_in_lasts_until_it_is_ended_and_names_its_account() {
    let rig = AdminRig::open().await;
    let at = rig.address();
    rig.add_account("grace", Role::Operator).await;
    let (status, reply) = sign_in(at, " Grace ", PASSWORD);
    assert_eq!((status, &reply["name"], &reply["role"]), (200, &json!("grace"), &json!("operator")));
    let token = reply["token"].as_str().unwrap();
    let me = |token: &str| send_request(at, token, "GET", "/api/v1/me", Value::Null);
    // Not the name in the header.
    assert_eq!(me(token), (200, json!({ "name": "grace", "role": "operator", "proof": "password" })));
    let by_token = json!({ "name": "mallory", "role": "administrator", "proof": "token" });
    assert_eq!(me("a long enough token"), (200, by_token));
    let other = token_of(at, "grace");
    assert_eq!(send_request(at, token, "DELETE", "/api/v1/sign-in", Value::Null).0, 200);
    assert_eq!((me(token).0, me(&other).0), (401, 200));
    assert_eq!(send_request(at, "a long enough token", "DELETE", "/api/v1/sign-in", Value::Null).0, 409);
    // Pages left open with an ended sign-in lock no address out.
    assert!((0..30).all(|_| me(token).0 == 401));
    assert_eq!(me("a long enough token").0, 200);
}

#[tokio::test]
async fn names_and_passwords_cannot_be_guessed() {
    let rig = AdminRig::open().await;
    let at = rig.address();
    rig.add_account("grace", Role::Viewer).await;
    let wrong = sign_in(at, "grace", "wrong");
    assert_eq!(wrong.0, 401);
    assert_eq!(sign_in(at, "unknown", "wrong"), wrong, "the answer does not reveal which names exist");
    // Its own sign-in does not let an insider go on guessing.
    token_of(at, "grace");
    let answers: Vec<u16> = (0..10).map(|n| sign_in(at, "grace", &format!("guess {n}")).0).collect();
    assert_eq!(answers, [[401; 8].as_slice(), &[429; 2]].concat());
    assert_eq!(sign_in(at, "grace", PASSWORD).0, 429, "even the right one, for a minute");
    assert_eq!(send_request(at, "a long enough token", "GET", "/api/v1/node", Value::Null).0, 200);
}

#[tokio::test]
async fn accounts_are_changed_through_the_api_and_the_last_administrator_stays() {
    let rig = AdminRig::open().await;
    let at = rig.address();
    let accounts =
        |method: &str, name: &str, body: Value| send_request(at, "", method, &format!("/api/v1/accounts{name}"), body);
    let new = |name: &str, password: &str| json!({ "name": name, "role": "administrator", "password": password });
    let (status, reply) = accounts("POST", "", new("ada", "short"));
    assert!(status == 409 && reply["error"].as_str().is_some_and(|why| why.contains("12 characters")), "{reply}");
    assert_eq!(accounts("POST", "", new("ada", PASSWORD)).0, 200);
    assert_eq!(accounts("POST", "", new("Ada", PASSWORD)).0, 409, "one account, two spellings");
    assert_eq!(accounts("POST", "", json!({ "name": "x", "role": "king", "password": PASSWORD })).0, 400);
    let token = token_of(at, "ada");
    let listed = json!([{ "name": "ada", "role": "administrator", "sign_ins": 1, "user": null }]);
    assert_eq!(accounts("GET", "", Value::Null), (200, listed));
    for (method, body) in [("DELETE", Value::Null), ("PUT", json!({ "role": "viewer" }))] {
        let (status, reply) = send_request(at, &token, method, "/api/v1/accounts/ada", body);
        assert!(
            status == 409 && reply["error"].as_str().is_some_and(|why| why.contains("last administrator")),
            "{reply}"
        );
    }
    assert_eq!(accounts("PUT", "/ada", json!({ "password": "another long password" })).0, 200);
    assert_eq!(send_request(at, &token, "GET", "/api/v1/me", Value::Null).0, 401, "the old password is worth nothing");
    assert_eq!((sign_in(at, "ada", PASSWORD).0, sign_in(at, "ada", "another long password").0), (401, 200));
}

#[tokio::test]
async fn people_change_their_own_password_and_stay_signed_in_there() {
    let rig = AdminRig::open().await;
    let at = rig.address();
    rig.add_account("grace", Role::Viewer).await;
    let [here, there] = [token_of(at, "grace"), token_of(at, "grace")];
    let change = |token: &str, old: &str, new: &str| {
        send_request(at, token, "PUT", "/api/v1/me/password", json!({ "old": old, "new": new }))
    };
    assert_eq!(change("a long enough token", PASSWORD, "another long password").0, 409, "a token is no account");
    for (old, new, why) in [("wrong", "another long password", "old password"), (PASSWORD, "short", "12 characters")] {
        let (status, reply) = change(&here, old, new);
        assert!(status == 409 && reply["error"].as_str().is_some_and(|reply| reply.contains(why)), "{reply}");
    }
    assert_eq!(change(&here, PASSWORD, "another long password").0, 200);
    let me = |token: &str| send_request(at, token, "GET", "/api/v1/me", Value::Null).0;
    assert_eq!((me(&here), me(&there)), (200, 401));
    assert_eq!((sign_in(at, "grace", PASSWORD).0, sign_in(at, "grace", "another long password").0), (401, 200));
}

#[tokio::test]
async fn a_viewer_sees_numbers_masked_also_in_events_which_end_with_the_account() {
    let rig = AdminRig::open().await;
    let at = rig.address();
    rig.add_account("help.desk", Role::Viewer).await;
    let number = "14255550103";
    let token = token_of(at, "help.desk");
    let mut numbers = 0;
    for path in
        ["node", "cluster", "sessions", "links", "refusals", "log-level", "me"].map(|name| format!("/api/v1/{name}"))
    {
        let (whole, masked) =
            ["a long enough token", &token].map(|token| send_request(at, token, "GET", &path, Value::Null)).into();
        assert_eq!(whole.0, masked.0, "{path}");
        numbers += whole.1.to_string().matches(number).count();
        assert!(
            !masked.1.to_string().contains(number) && !masked.1.to_string().contains("10103"),
            "{path}: {}",
            masked.1
        );
    }
    assert_eq!(numbers, 2, "an operator sees it in the session and beside the refusal");
    let finds =
        |token: &str| send_request(at, token, "GET", "/api/v1/sessions?like=10103", Value::Null).1["total"] != 0;
    assert_eq!([finds(TOKEN), finds(&token)], [true, false], "a search confirms no masked digit");

    let mut stream = TcpStream::connect(at).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    write!(stream, "GET /api/v1/events HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n\r\n").unwrap();
    let mut events = BufReader::new(stream).lines().map_while(Result::ok);
    assert!(events.any(|line| line == "event: hello"));
    let account = "/api/v1/accounts/help.desk";
    assert_eq!(send_request(at, "a long enough token", "DELETE", account, Value::Null).0, 200);
    // The end of the body: an empty chunk.
    assert!(events.any(|line| line == "0"), "the stream has ended");
}

/// Runs `lyncpin ctl` with this text as its standard input.
fn ctl(at: SocketAddr, description: &[&str], input: &str) -> (bool, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_lyncpin"));
    command.args(["ctl", "--admin", &format!("http://{at}")]).args(description).env("LYNCPIN_TOKEN", TOKEN);
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    let run = child.wait_with_output().unwrap();
    (run.status.success(), String::from_utf8([run.stdout, run.stderr].concat()).unwrap())
}

#[test]
fn a_sign_in_outlives_the_node_where_it_began() {
    run(async {
        let pair = Pair::start(1).await;
        let [one, other] = [1, 2].map(|id| pair.admin_address(id));
        let add = ["account", "add", "grace", "--role", "administrator"];
        let (is_done, reply) = ctl(one, &add, &format!("{PASSWORD}\n"));
        assert!(is_done && reply == "grace may sign in as administrator\n", "{reply}");
        let token = token_of(one, "grace");
        let me = |at: SocketAddr| send_request(at, &token, "GET", "/api/v1/me", Value::Null).0;
        until("node 2 has the sign-in", || me(other) == 200).await;
        pair.kill(1);
        assert_eq!(me(other), 200);
        // The record of the accounts belonged to the node that was killed.
        until("accounts can be changed again", || sign_in(other, "grace", PASSWORD).0 == 200).await;
        let (is_done, reply) = ctl(other, &["--sign-in", "grace", "account", "list"], &format!("{PASSWORD}\n"));
        assert!(is_done && reply == "grace                     administrator  signed in\n", "{reply}");
        let (is_done, reply) = ctl(other, &["account", "password", "grace"], "another long password\n");
        assert!(is_done && reply.contains("must sign in again"), "{reply}");
        assert_eq!((me(other), sign_in(other, "grace", "another long password").0), (401, 200));
        pair.stop();
    });
}
