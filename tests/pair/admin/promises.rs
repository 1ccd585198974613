//! Promises that hold for every route: the audit, `dry_run`, masked numbers, and that nothing is cached.

use serde_json::{Value, json};

use super::rig::PASSWORD;
use super::single_node::{SingleNode, head_of, send_from, token_of};
use crate::support::http::{TOKEN, send_request};
use crate::support::pair::run;
use crate::support::wait::until_async;

/// The changes in the history, oldest first, once the last one begins with this text.
async fn changes(node: &SingleNode, last: &str) -> Vec<String> {
    let read = async || {
        let history = node.execute("GET", "/api/v1/history?kind=change", Value::Null).await;
        let entries = history["entries"].as_array().unwrap().iter().rev();
        entries.map(|entry| entry["says"].as_str().unwrap().to_owned()).collect::<Vec<_>>()
    };
    until_async("the history has the last change", async || {
        read().await.iter().any(|message| message.starts_with(last))
    })
    .await;
    read().await
}

#[test]
fn the_audit_names_accounts_roles_and_downloads() {
    run(async {
        let node = SingleNode::start("", "").await;
        node.add_account("mallet", "administrator").await;
        node.add_account("desk", "viewer").await;
        node.execute("PUT", "/api/v1/accounts/desk", json!({ "role": "operator", "password": PASSWORD })).await;
        node.ctl(&["backup", "file"]);
        node.execute("GET", "/api/v1/history.csv", Value::Null).await;
        node.execute("DELETE", "/api/v1/accounts/desk", Value::Null).await;
        let (history, log) = (changes(&node, "removed the account desk").await, node.log());
        for expected in [
            "added an account: mallet may sign in as administrator",
            "changed the account desk: desk is operator; desk has a new password",
            "downloaded a backup",
            "downloaded the history",
        ] {
            assert!(history.iter().any(|message| message.starts_with(expected)), "{expected}: {history:#?}");
            assert!(log.lines().any(|line| line.contains("audit: ") && line.contains(expected)), "{expected}: {log}");
        }
        assert!(!log.contains(PASSWORD));
    });
}

#[test]
fn dry_run_changes_nothing_at_any_route_and_hides_no_change() {
    run(async {
        let node = SingleNode::start("", "").await;
        node.add_account("desk", "viewer").await;
        let (status, reply) = node.request("DELETE", "/api/v1/accounts/desk?dry_run=true", Value::Null).await;
        assert!(status == 400 && reply["error"].as_str().unwrap().starts_with("nothing was changed"), "{reply}");
        let document = node.execute("GET", "/api/openapi.json", Value::Null).await;
        let mut refused = 0;
        for (route, methods) in document["paths"].as_object().unwrap() {
            let path = route.replace(['{', '}'], "");
            for method in methods.as_object().unwrap().keys().filter(|method| *method != "get") {
                for query in ["dry_run=true", "x=1&dry%5Frun=1", "dry-run", "dryRun=true"] {
                    let has_preview =
                        matches!(path.as_str(), "/api/v1/users/import" | "/api/v1/contacts/import" | "/api/v1/restore");
                    if !has_preview || query != "dry_run=true" {
                        let at = if path.starts_with("/api/v1/phone") { node.page } else { node.admin };
                        let (_, reply) =
                            send_request(at, "", &method.to_uppercase(), &format!("{path}?{query}"), json!({})).await;
                        assert!(
                            reply["error"].to_string().contains("has a preview"),
                            "{method} {path}?{query}: {reply}"
                        );
                        refused += 1;
                    }
                }
            }
        }
        assert!(refused > 100, "{refused}");
        let rows = "sip,line,device\nsip:bob@contoso.com,tel:+14255550102,5102\n";
        for query in ["dry_run=true", "name=dry_run=true.csv&dry_run=false"] {
            let head = format!(
                "POST /api/v1/users/import?{query} HTTP/1.1\r\nHost: localhost\r\nlyncpin-operator: x\r\n\
                 Authorization: Bearer {TOKEN}"
            );
            let mut import =
                send_from(1, node.admin, &format!("{head}\r\nContent-Length: {}\r\n\r\n{rows}", rows.len()));
            assert!(head_of(&mut import).starts_with("http/1.1 200 "), "{query}");
        }
        assert_eq!(changes(&node, "imported users").await.len(), 2, "the account and the real import");
    });
}

#[test]
fn a_viewer_finds_no_whole_number_in_any_answer() {
    run(async {
        let node = SingleNode::start("", "").await;
        node.add_account("desk", "viewer").await;
        for user in [
            json!({ "user": "sip:dora@contoso.com", "line": "tel:5104;phone-context=dialstring;device=5104", "device": "5104" }),
            json!({ "user": "sip:+14255550106@contoso.com", "line": "tel:+14255550106", "device": "SEP5106",
                    "name": "Phone 5106", "department": "Desk (425) 555-0106", "title": "x5106", "mail": "5106@contoso.com" }),
            // It overrules the file's entry, whose problem then names the phones.
            json!({ "user": "sip:alice@contoso.com", "line": "tel:+14255550107", "device": "5107" }),
        ] {
            node.execute("POST", "/api/v1/users", user).await;
        }
        node.execute("POST", "/api/v1/trace", json!({ "who": "5104", "for_s": 1 })).await;
        changes(&node, "followed").await;
        let token = token_of(node.admin, "/api/v1/sign-in", "desk").await;
        let numbers = ["5101", "5104", "5106", "5107", "0101", "0106", "0107"];
        for path in ["users", "users/sources", "directory", "history", "refusals", "sessions"] {
            let (status, answer) =
                send_request(node.admin, &token, "GET", &format!("/api/v1/{path}"), Value::Null).await;
            // Times are JSON numbers, which may contain any digits.
            let texts: String = answer.to_string().split('"').skip(1).step_by(2).collect::<Vec<_>>().join("\n");
            assert!(status == 200 && !numbers.iter().any(|number| texts.contains(number)), "{path}: {answer:#}");
        }
        let (_, found) = send_request(node.admin, &token, "GET", "/api/v1/users?like=Phone", Value::Null).await;
        let card = format!("/api/v1/users/{}", found["users"][0]["id"].as_str().unwrap());
        let (status, user) = send_request(node.admin, &token, "GET", &card, Value::Null).await;
        assert_eq!((status, &user["name"]), (200, &json!("Phone xx06")), "the masked id opens the user's card");

        let get = async |token: &str, path: &str| {
            send_request(node.admin, token, "GET", &format!("/api/v1/{path}"), Value::Null).await
        };
        for (route, right, wrong) in [
            ("directory?search=", "phone+106", "phone+206"),
            ("directory?search=", "%EF%BC%95%EF%BC%91", "%EF%BC%95%EF%BC%92"),
            ("directory?search=", "4+2+5+5+5+5+0", "4+2+5+5+5+5+9"),
            ("users?like=", "SEP51", "SEP52"),
            ("users?max=0&like=", "5550106", "5550206"),
            ("history?like=", "4255550106", "4255550206"),
            ("users/", "%2B14255550106@contoso.com", "%2B14255550206@contoso.com"),
        ] {
            let [right, wrong] = [right, wrong].map(|guess| format!("{route}{guess}"));
            assert_eq!(get(&token, &right).await, get(&token, &wrong).await, "{right}");
            assert_ne!(get(TOKEN, &right).await, get(TOKEN, &wrong).await, "an administrator finds {right}");
        }
        assert_eq!(get(&token, "directory?search=06").await.1["total"], 1, "the last two digits are visible");
    });
}

#[test]
fn no_answer_of_the_api_may_be_cached() {
    run(async {
        let node = SingleNode::start("", "").await;
        let admin =
            ["/api/v1/users", "/api/v1/history.csv", "/api/v1/backup", "/api/v1/sign-in", "/api/v1/none", "/metrics"];
        for (at, path) in admin.map(|path| (node.admin, path)).into_iter().chain([(node.page, "/api/v1/phone")]) {
            let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {TOKEN}\r\n\r\n");
            let head = head_of(&mut send_from(1, at, &request));
            assert!(head.contains("\r\ncache-control: no-store\r\n"), "{path}: {head}");
        }
    });
}

#[test]
fn an_account_with_the_role_user_always_names_its_user() {
    run(async {
        let node = SingleNode::start("", "").await;
        node.execute("POST", "/api/v1/accounts", json!({ "name": "desk", "role": "viewer", "password": PASSWORD }))
            .await;
        node.add_account("alice", "user").await;
        for (name, change) in [("desk", json!({ "role": "user" })), ("alice", json!({ "user": "" }))] {
            let (status, reply) = node.request("PUT", &format!("/api/v1/accounts/{name}"), change).await;
            assert!(status == 409 && reply["error"].to_string().contains("needs the SIP address"), "{name}: {reply}");
        }
        node.execute("PUT", "/api/v1/accounts/desk", json!({ "role": "user", "user": "sip:alice@contoso.com" })).await;
    });
}

#[test]
fn a_chat_that_reaches_the_gateway_points_to_the_static_route() {
    run(async {
        let node = SingleNode::start("", "").await;
        let offer = "v=0\r\no=- 0 0 IN IP4 127.0.0.1\r\ns=session\r\nt=0 0\r\nm=message 5060 sip null\r\n";
        let invite = format!(
            "INVITE sip:bob@contoso.com SIP/2.0\r\nVia: SIP/2.0/TCP 127.0.0.1;branch=z9hG4bK1\r\nMax-Forwards: 70\r\n\
             From: <sip:alice@contoso.com>;tag=1\r\nTo: <sip:bob@contoso.com>\r\nCall-ID: chat\r\nCSeq: 1 INVITE\r\n\
             Contact: <sip:alice@127.0.0.1>\r\nContent-Type: application/sdp\r\nContent-Length: {}\r\n\r\n{offer}",
            offer.len()
        );
        assert!(head_of(&mut send_from(1, node.sip, &invite)).starts_with("sip/2.0 415 "));
        let (_, refusals) = node.ctl(&["refusals"]);
        assert!(refusals.contains("-MatchUri"), "{refusals}");
    });
}
