//! People control their own phones through the API, and no other phones.

use lyncpin_lab::pbx::Request;
use serde_json::{Value, json};

use super::site::{Site, line};
use crate::admin::rig::PASSWORD;
use crate::support::http::{self, send_request};
use crate::support::pair;

/// The first call in this state; null: there is none.
fn call_in(phone: &Value, state: &str) -> Value {
    let mut calls = phone["calls"].as_array().into_iter().flatten();
    calls.find(|call| call["state"] == state).map_or(Value::Null, |call| call["id"].clone())
}

#[test]
fn calls_are_held_transferred_and_forwarded() {
    pair::run(async {
        let site = Site::open().await;
        let [grace, zoe] = [site.token("grace").await, site.token("zoe").await];
        let choice = json!({ "line": line("10001"), "device": "10001" });
        assert_eq!(send_request(site.page, &grace, "PUT", "/api/v1/phone/appearance", choice).await.0, 200);
        for token in [&grace, &zoe] {
            site.until(token, "the phone is ready", |phone| phone["status"] == "ready").await;
        }
        let command = async |token: &str, command: Value| {
            let (status, reply) =
                send_request(site.page, token, "POST", "/api/v1/phone/command", command.clone()).await;
            assert_eq!(status, 200, "{command}: {reply}");
        };
        let until_call = async |token: &str, state: &str| {
            let phone = site.until(token, state, |phone| call_in(phone, state).is_string()).await;
            call_in(&phone, state)
        };
        let until_free = async |token: &str| {
            site.until(token, "no call is left", |phone| phone["calls"] == json!([])).await;
        };

        command(&grace, json!({ "do": "call", "number": "+12065550100" })).await;
        let outside = until_call(&grace, "talking").await;
        command(&grace, json!({ "do": "hold", "call": outside })).await;
        assert_eq!(until_call(&grace, "held").await, outside);
        command(&grace, json!({ "do": "resume", "call": outside })).await;
        assert_eq!(until_call(&grace, "talking").await, outside);

        // She asks Zoë first, and then connects both.
        command(&grace, json!({ "do": "call", "number": line("10002") })).await;
        let question = until_call(&grace, "ringing").await;
        site.pbx_request(Request::Answer { device: Some("10002".into()), call: None }).await;
        assert_eq!(until_call(&grace, "talking").await, question);
        command(&grace, json!({ "do": "connect", "held": outside, "active": question })).await;
        until_free(&grace).await;
        let is_outside =
            |phone: &Value| phone["calls"][0]["number"].as_str().is_some_and(|to| to.contains("2065550100"));
        site.until(&zoe, "she talks to the outside", is_outside).await;
        command(&zoe, json!({ "do": "end", "call": until_call(&zoe, "talking").await })).await;
        until_free(&zoe).await;

        // A ringing call goes to Zoë at once, and was not missed.
        site.pbx_request(Request::Dial { device: "10003".into(), to: "10001".into() }).await;
        let incoming = until_call(&grace, "incoming").await;
        command(&grace, json!({ "do": "transfer", "call": incoming, "number": line("10002") })).await;
        until_call(&zoe, "incoming").await;
        until_free(&grace).await;
        site.pbx_request(Request::Hangup { device: "10003".into(), call: None }).await;
        until_free(&zoe).await;

        command(&grace, json!({ "do": "forward", "number": line("10002") })).await;
        let is_forwarded = |phone: &Value| phone["forwarded_to"].as_str().is_some_and(|to| to.contains("10002"));
        site.until(&grace, "calls are forwarded", is_forwarded).await;
        site.pbx_request(Request::Dial { device: "10003".into(), to: "10001".into() }).await;
        until_call(&zoe, "incoming").await;
        site.pbx_request(Request::Hangup { device: "10003".into(), call: None }).await;
        until_free(&zoe).await;
        command(&grace, json!({ "do": "forward", "number": null })).await;
        let phone = site.until(&grace, "calls ring here again", |phone| phone["forwarded_to"].is_null()).await;
        assert_eq!(phone["missed"], json!([]), "each of them was for Zoë");
        site.pair.stop();
    });
}

#[test]
fn no_user_controls_the_phone_of_another_person() {
    pair::run(async {
        let site = Site::open_with_nodes().await;
        let [grace, zoe] = [site.token("grace").await, site.token("zoe").await];

        // Her page is not open yet, but she is signed in: her missed calls are recorded.
        site.until_session("10002", |session| session["client"] == "phone_page" && session["monitors"] == 1).await;
        site.pbx_request(Request::Dial { device: "10003".into(), to: "10002".into() }).await;
        site.until_session("10002", |session| session["calls"][0]["state"] == "alerting").await;
        site.pbx_request(Request::Hangup { device: "10003".into(), call: None }).await;
        let missed = site.until(&zoe, "the missed call", |phone| phone["missed"][0].is_object()).await;
        assert_eq!(missed["missed"][0]["number"], line("10003"));

        let choice = json!({ "line": line("10001"), "device": "10001" });
        let choose = async |token: &str| {
            send_request(site.page, token, "PUT", "/api/v1/phone/appearance", choice.clone()).await.0
        };
        assert_eq!((choose(&zoe).await, choose(&grace).await), (409, 200), "only one's own phones can be chosen");
        for (token, device) in [(&grace, "10001"), (&zoe, "10002")] {
            let phone = site.until(token, "the phone is ready", |phone| phone["status"] == "ready").await;
            assert_eq!(phone["device"], device);
        }
        let call = json!({ "do": "call", "number": "+12065550100" });
        assert_eq!(send_request(site.page, &grace, "POST", "/api/v1/phone/command", call).await.0, 200);
        let talks = |phone: &Value| phone["calls"][0]["state"] == "talking";
        let id = site.until(&grace, "she talks", talks).await["calls"][0]["id"].clone();

        for command in [
            json!({ "do": "answer", "call": id }),
            json!({ "do": "hold", "call": id }),
            json!({ "do": "resume", "call": id }),
            json!({ "do": "transfer", "call": id, "number": "10003" }),
            json!({ "do": "connect", "held": id, "active": id }),
            json!({ "do": "digits", "call": id, "digits": "1" }),
            json!({ "do": "end", "call": id }),
        ] {
            let (status, reply) = send_request(site.page, &zoe, "POST", "/api/v1/phone/command", command.clone()).await;
            assert_eq!(status, 409, "{command}: {reply}");
        }
        assert_eq!(site.until(&zoe, "her own phone", |phone| phone["status"] == "ready").await["calls"], json!([]));
        let (_, phones) = send_request(site.page, &zoe, "GET", "/api/v1/phone/appearances", Value::Null).await;
        assert_eq!(phones.as_array().map(Vec::len), Some(1), "{phones}");
        assert!(talks(&site.until(&grace, "the call goes on", |_| true).await));

        // Without a sign-in to this page, no route answers. A token of one page is worth nothing at the other.
        let stranger = "lyncpin-phone-c2lwOnVzZXIxMDAwMUBjb250b3NvLmNvbQ.x";
        for (method, path) in [
            ("GET", "/api/v1/phone"),
            ("GET", "/api/v1/phone/me"),
            ("PUT", "/api/v1/phone/password"),
            ("PUT", "/api/v1/phone/renewal"),
            ("PUT", "/api/v1/phone/holder"),
            ("GET", "/api/v1/phone/events"),
            ("GET", "/api/v1/phone/appearances"),
            ("PUT", "/api/v1/phone/appearance"),
            ("POST", "/api/v1/phone/command"),
            ("GET", "/api/v1/phone/directory"),
            ("DELETE", "/api/v1/phone/sign-in"),
        ] {
            for token in ["", stranger] {
                assert_eq!(send_request(site.page, token, method, path, Value::Null).await.0, 401, "{method} {path}");
            }
        }
        assert_eq!(send_request(site.page, &grace, "GET", "/api/v1/sessions", Value::Null).await.0, 404);
        let admin = site.pair.admin_address(1);
        assert_eq!(
            send_request(admin, &stranger.replace("phone", "sign-in"), "GET", "/api/v1/sessions", Value::Null).await.0,
            401
        );

        // A page of another site cannot send the header without asking first, and the answer does not permit it.
        let foreign = |method| {
            http::Request::new(site.page, method, "/api/v1/phone/sign-in").header("origin", "https://evil.example")
        };
        let asked = foreign("OPTIONS").send_async().await.unwrap();
        let permitted = asked.headers["access-control-allow-headers"].to_str().unwrap();
        assert!(!permitted.contains("operator") && !permitted.contains('*'), "{permitted}");
        let credentials = json!({ "name": "grace", "password": PASSWORD });
        assert_eq!(foreign("POST").json(&credentials).send_async().await.unwrap().status, 403);
        assert_eq!(send_request(site.page, &grace, "DELETE", "/api/v1/phone/sign-in", Value::Null).await.0, 200);
        assert_eq!(send_request(site.page, &grace, "GET", "/api/v1/phone", Value::Null).await.0, 401);
        site.pair.stop();
    });
}
