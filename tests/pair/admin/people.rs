//! People without Lync at a real node: one request adds them, or a table, or their phone system's list.

use serde_json::{Value, json};

use super::rig::PASSWORD;
use super::single_node::{SingleNode, token_of};
use crate::support::asterisk::{lab, lab_command};
use crate::support::http::{Request, send_request};
use crate::support::wait::until;

const PEOPLE: &str = "/api/v1/people";
const PHONE_SIGN_IN: &str = "/api/v1/phone/sign-in";

/// These members of each object, joined by blanks.
pub fn rows(list: &Value, members: &[&str]) -> Vec<String> {
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let row = |one: &Value| members.iter().map(|member| text(&one[member])).collect::<Vec<_>>().join(" ");
    list.as_array().unwrap_or_else(|| panic!("{list} is no list")).iter().map(row).collect()
}

async fn entered(node: &SingleNode, members: &[&str]) -> Vec<String> {
    rows(&node.execute("GET", "/api/v1/users?source=entered", Value::Null).await["users"], members)
}

async fn import(node: &SingleNode, query: &str, file: impl AsRef<[u8]>) -> (u16, Value) {
    let request = Request::new(node.admin, "POST", &format!("/api/v1/users/import?{query}")).operator("test");
    request.bytes(file.as_ref()).send_async().await.unwrap().status_and_json()
}

#[track_caller]
fn assert_reply((status, body): (u16, Value), expected: u16, part: &str) {
    assert!(status == expected && body.to_string().contains(part), "{part:?} in {status} {body}");
}

#[tokio::test]
async fn a_person_is_added_whole_or_not_at_all() {
    let node = SingleNode::start(
        "",
        "[dial_plan]\ncountry_code = \"49\"\ncompany_number = \"+49891234\"\nextension_digits = 4",
    )
    .await;
    node.add_account("otto", "operator").await;
    let erin = json!({ "name": "Erin Ager", "device": "5105", "password": PASSWORD });
    for (field, value) in [("name", ""), ("device", ""), ("password", "short"), ("account", "Otto"), ("system", "x")] {
        let mut wrong = erin.clone();
        wrong[field] = json!(value);
        let (status, reply) = node.request("POST", PEOPLE, wrong).await;
        assert_eq!((status, rows(&reply["fields"], &["field"])), (422, vec![field.to_owned()]));
    }
    let operator = token_of(node.admin, "/api/v1/sign-in", "otto").await;
    assert_reply(send_request(node.admin, &operator, "POST", PEOPLE, erin.clone()).await, 403, "administrator");
    assert_eq!(entered(&node, &["name"]).await, [""; 0]);

    let added = node.execute("POST", PEOPLE, erin.clone()).await;
    assert_eq!(node.execute("POST", PEOPLE, erin).await, added, "a retry adds no copy");
    assert_eq!(entered(&node, &["name", "line"]).await, ["Erin Ager tel:+498912345105"]);
    token_of(node.page, PHONE_SIGN_IN, "5105").await;

    // The next person at this phone is another user, whom Erin's account does not control.
    let frank = node.request("POST", PEOPLE, json!({ "name": "Frank", "device": "5105" })).await;
    assert_reply(frank, 200, "Erin Ager has this phone too");
    let addresses = entered(&node, &["user"]).await;
    assert_ne!(addresses[0], addresses[1]);
}

#[tokio::test]
async fn refusals_of_the_phone_page_are_listed_without_the_typed_name() {
    let node = SingleNode::start("", "").await;
    let account = json!({ "name": "bob", "role": "user", "password": PASSWORD, "user": "bob@contoso.com" });
    assert_reply(
        node.request("POST", "/api/v1/accounts", account).await,
        200,
        "bob@contoso.com is not in the user list",
    );
    for (name, password) in [("my-secret", "x"), ("bob", "x"), ("bob", "y"), ("bob", PASSWORD)] {
        send_request(node.page, "", "POST", PHONE_SIGN_IN, json!({ "name": name, "password": password })).await;
    }
    let refusals = rows(&node.execute("GET", "/api/v1/refusals", Value::Null).await, &["user", "reason"]);
    assert_eq!(refusals, ["sip:bob@contoso.com no_phone", "sip:bob@contoso.com wrong_password", " account_unknown"]);
    let (_, table) = node.ctl(&["refusals"]);
    assert!(table.matches("sip:bob@").count() == 1 && table.contains("has no phone in the user list"), "{table}");
    node.enter_user("bob", "5102").await;
    let fixed = async || rows(&node.execute("GET", "/api/v1/refusals", Value::Null).await, &["is_fixed"]);
    assert_eq!(fixed().await, ["true", "false", "false"]);
    token_of(node.page, PHONE_SIGN_IN, "bob").await;
    assert_eq!(fixed().await, ["true", "true", "false"]);
}

#[tokio::test]
async fn columns_are_guessed_or_chosen() {
    let node = SingleNode::start("", "").await;
    let free_pbx = "extension,password,name,voicemail,id,dial,user,secret,voicemail_email\n\
                    5101,,Anna,novm,5101,PJSIP/5101,5101,s3cret,anna@contoso.com\n";
    assert_reply(import(&node, "", free_pbx).await, 200, "sip:alice@contoso.com has this phone too");
    let office =
        "Phone list\nName;Extension;E-Mail\nAnna;5101;\nBert;5102;bert@contoso.com\nCarl;#N/A;\nTotal;10203;\n";
    let (_, done) = import(&node, "", office).await;
    assert_eq!(rows(&json!([done]), &["new", "unchanged", "faults"]), ["1 1 0"]);

    let unknown = "Who;Desk;Direct;Login\nDora;5104;+1 425 555 0104;dora@contoso.com\n";
    assert_reply(import(&node, "", unknown).await, 409, "extensions was not found");
    assert_reply(import(&node, "columns=device=9", unknown).await, 409, "no such column");
    assert_reply(import(&node, "columns=phone=2", unknown).await, 400, "the fields are");
    assert_reply(import(&node, "columns=name=1,device=desk,line=3,sip=Login", unknown).await, 200, "\"new\":1");
    assert_reply(import(&node, "", "Name,Extension\nDora,5104\n").await, 200, "\"unchanged\":1");
    assert_reply(import(&node, "", "sipp,line,device\ne@contoso.com,tel:5,5\n").await, 409, "`sip`");
    assert_eq!(
        entered(&node, &["name", "line", "mail"]).await,
        ["Dora tel:+14255550104 ", "Anna tel:5101 anna@contoso.com", "Bert tel:5102 bert@contoso.com"]
    );
    let export = Request::get(node.admin, "/api/v1/users.csv").send_async().await.unwrap().text;
    assert_reply(import(&node, "replace=true", export).await, 200, "\"unchanged\":4");
}

#[tokio::test]
async fn a_node_imports_a_workbook() {
    let node = SingleNode::start("", "").await;
    let workbook = include_bytes!("../../samples/users/workbook.xlsx");
    assert_reply(import(&node, "", &workbook[..workbook.len() / 2]).await, 409, "cannot be read");
    assert_reply(import(&node, "sheet=Bonn", workbook).await, 409, "no such sheet");
    assert_reply(import(&node, "name=users.xlsx", workbook).await, 200, "is read");
    assert_eq!(entered(&node, &["device", "name"]).await, ["5101 Weiß, \"Zoë\""]);
}

#[tokio::test]
#[ignore = "needs Asterisk and root"]
async fn asterisk_lists_its_extensions_and_places_a_first_call() {
    let lab = lab(&["--numbers", "3"]);
    lab_command(&lab, "phones 5000 2");
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&secret, "lab").unwrap();
    let (host, secret) = (&lab.hosts[0], secret.path().display());
    let link = format!(
        "[[cti]]\nname = \"pbx\"\nsystem = \"office\"\naddress = \"ami://lyncpin@{host}\"\n\
         password_file = \"{secret}\"\nread_names = false"
    );
    let node = SingleNode::start("", &link).await;
    let systems = json!([{ "system": null, "links": ["cm1"] }, { "system": "office", "links": ["pbx"] }]);
    assert_eq!(node.execute("GET", "/api/v1/systems", Value::Null).await, systems);
    assert_reply(node.request("GET", "/api/v1/links/cm1/extensions", Value::Null).await, 409, "cannot list");

    node.execute("POST", PEOPLE, json!({ "name": "Erin", "device": "5001", "system": "office" })).await;
    let listed = node.execute("GET", "/api/v1/links/pbx/extensions", Value::Null).await;
    let listed = rows(&listed, &["device", "name", "used_by"]);
    for phone in ["5000 Phone 5000 null", "5001 Phone 5001 Erin", "0004f2aabbcc Named by MAC null"] {
        assert!(listed.iter().any(|row| row == phone), "{phone} in {listed:?}");
    }

    let call = async |phone: &str, number: &str| {
        node.request("POST", "/api/v1/links/pbx/call", json!({ "phone": phone, "number": number })).await
    };
    assert_reply(call("5999", "5001").await, 409, "no phone 5999");
    assert_reply(call("5002", "5001").await, 409, "registered");
    assert_reply(call("5000", "Erin").await, 409, "the number");
    assert_reply(call("5000", "50 01").await, 200, "the call was placed");
    until("5001 rings", || lab.calls_of("5001").unwrap().iter().any(|call| call.state == "ringing")).await;
}
