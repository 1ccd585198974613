//! Every node identifies a dialog by Call-ID and both tags (RFC 3261 §12), and an INVITE by its branch.

use std::cell::Cell;
use std::rc::Rc;

use lyncpin_protocol::sip::Message;

use crate::support::lines::{Line, exchange};
use crate::support::pair::{self, Pair, account};
use crate::support::retry::sign_in;

/// The request with another To and another CSeq number.
fn altered(request: &Message, to: &str, cseq: u32) -> Message {
    let mut altered = request.clone();
    altered.headers.set("To", to);
    altered.headers.set("CSeq", format!("{cseq} {}", request.method().expect("a request")));
    altered
}

#[test]
fn a_request_with_the_tag_of_no_dialog_is_denied_at_both_nodes() {
    pair::run(async {
        let pair = Pair::start(1).await;
        let line = Line::new("fe01.contoso.com", account(0), Rc::new(Cell::new(1)));
        line.connect(pair.sip.clone());
        sign_in(&line.user).await;
        let (invite, _) = line.asked_since(0, "INVITE").expect("it signed in");
        let (info, _) = line.asked_since(0, "INFO").expect("it asked what there is");
        let server = invite.headers.get("To").expect("To").to_owned();
        let tag = line.user.remote_tag().expect("a dialog stands");
        let mut cseq = 10;
        for id in [1, 2] {
            let mut request = async |to: String| {
                cseq += 1;
                exchange(pair.sip[&id], &altered(&info, &to, cseq)).await.status()
            };
            assert_eq!(request(format!("{server};tag=0123456789abcdef")).await, Some(481), "node {id}");
            assert_eq!(request(format!("{server};tag=x")).await, Some(481), "node {id}");
            assert_eq!(request(server.clone()).await, Some(481), "node {id}");
            assert_eq!(request(format!("{server};tag={tag}")).await, Some(200), "node {id}");
            // For an answered INVITE the CANCEL is too late, also at the node that did not receive the INVITE.
            let via = invite.headers.get("Via").expect("Via").to_owned();
            let mut cancel = altered(&invite, &server, 1);
            cancel.start = Message::request("CANCEL", "sip:rccgw@rccgw.contoso.com").start;
            cancel.headers.set("CSeq", "1 CANCEL");
            cancel.headers.set("Via", &via);
            cancel.headers.remove("Content-Type");
            cancel.body = Default::default();
            assert_eq!(exchange(pair.sip[&id], &cancel).await.status(), Some(200), "node {id}");
            cancel.headers.set("Via", via.replace("branch=", "branch=z9hG4bKother"));
            assert_eq!(exchange(pair.sip[&id], &cancel).await.status(), Some(481), "node {id}");
        }
        line.user.refresh().await.expect("the dialog stands");
        pair.stop();
    });
}
