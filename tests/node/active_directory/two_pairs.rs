//! Two pairs that share a domain and a phone system.

use lyncpin_lab::client::{Phase, RccUser, UserOptions};
use lyncpin_lab::pbx::Request;
use serde_json::Value;

use super::administrator::Administrator;
use super::lab::{Lab, WAIT_FOR_DOMAIN};
use crate::support::http::send_request;
use crate::support::pair::{Beside, Pair, run, until};
use crate::support::retry::sign_in;
use crate::support::voters::Phones;
use crate::support::wait::accept_if;

const LINE_SERVER: &str = "msRTCSIP-LineServer";

async fn start(lab: &Lab, phones: &Phones, host: &str) -> Pair {
    let sections = phones.links() + &lab.settings(&format!("poll_s = 1\nline_server = {host:?}"));
    let mut pair =
        Pair::start_beside("wan", 1, false, Some((&|_| sections.clone(), &|_| "1".into())), Beside::default()).await;
    pair.users(0, 1).await;
    pair
}

/// Waits until both nodes have exactly these users of the domain.
async fn until_users(pair: &Pair, numbers: &[usize]) {
    for id in [1, 2] {
        let read = async || {
            send_request(pair.admin_address(id), "", "GET", "/api/v1/users?like=contoso.test", Value::Null).await.1
        };
        let has_them = |list: &Value| {
            list["total"] == numbers.len()
                && numbers.iter().all(|n| list.to_string().contains(&format!("sip:user{n}@")))
        };
        WAIT_FOR_DOMAIN.every_ms(200).until_async("its users", async || accept_if(read().await, has_them)).await;
    }
}

fn client(pair: &Pair, n: usize) -> RccUser {
    let line = format!("tel:+493023125{0};ext={0}", 10_000 + n);
    pair.user(UserOptions::new(format!("sip:user{n}@contoso.test"), line, "sip:rccgw@localhost"))
}

#[test]
#[ignore = "needs Samba and root"]
fn a_user_moves_to_the_other_pair_during_a_call_without_a_restart() {
    let lab = Lab::start();
    run(async {
        let mut administrator = Administrator::of(&lab).await;
        for (user, uri) in [
            (1, "sip:rcc@east.contoso.test"),
            (2, "SIP:user2@EAST.contoso.test:5065"),
            (5, "sip:west.contoso.test;transport=tls"),
            (6, "sip:rcc@northwest.contoso.test"),
            (7, "sip:rcc@west.contoso.test.example"),
        ] {
            administrator.set(user, LINE_SERVER, uri).await;
        }
        let phones = Phones::start(2).await;
        let (east, west) =
            tokio::join!(start(&lab, &phones, "east.contoso.test"), start(&lab, &phones, "west.contoso.test"));
        tokio::join!(until_users(&east, &[1, 2]), until_users(&west, &[5]));
        let (moving, staying) = (client(&east, 1), client(&east, 2));
        tokio::join!(sign_in(&moving), sign_in(&staying));
        assert!(client(&west, 1).sign_in().await.is_err());
        phones.request(Request::Ring { device: "10001".into(), from: Some("+14165550199".into()) }).await;
        phones.request(Request::Answer { device: Some("10001".into()), call: None }).await;

        administrator.set(1, LINE_SERVER, "sip:rcc@west.contoso.test").await;
        tokio::join!(until_users(&east, &[2]), until_users(&west, &[1, 5]));
        WAIT_FOR_DOMAIN.until_async("the old session ends", async || moving.refresh().await.is_err()).await;
        let moved = client(&west, 1);
        sign_in(&moved).await;
        until("the call is shown", || moved.view().in_phase(Phase::Talking)).await;
        assert!(staying.is_signed_in());
        assert_eq!([&east, &west].map(|pair| [1, 2].map(|id| pair.starts(id))), [[1; 2]; 2]);
    });
}
