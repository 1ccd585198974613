//! Inside a dialog: CSeq, floods in one dialog, and requests that arrive too late.

use std::collections::BTreeMap;

use lyncpin_lab::pbx::Request;
use lyncpin_protocol::sip::Message;

use super::raw::{CSTA, HandMade, Raw, options, service};
use super::rig::{account, config_text, run, run_with, two_threads};

fn features() -> String {
    service("GetCSTAFeatures", "")
}

#[test]
fn a_cseq_that_cannot_be_is_refused_and_the_dialog_continues() {
    // RFC 3261 §8.1.1.5, §12.2.2; RFC 4475 §3.1.2.4, §3.1.2.17
    run("", "", async |rig| {
        rig.under(async {
            let mut made = HandMade::sign_in(rig.address(), 2, "cseq").await;
            assert_eq!(made.exchange(&features()).await.status(), Some(200));
            for (cseq, method, expected) in [
                ("2147483648", "INFO", Some(400)),
                ("4294967295", "INFO", Some(400)),
                ("3", "BYE", Some(400)),
                ("3", "info", Some(400)),
            ] {
                let text = made.request("INFO", cseq, method, CSTA, &features());
                assert_eq!(made.raw.request(text).await, expected, "{cseq} {method}");
            }
            // Not a valid number: the response repeats the field unchanged, and the flow stays open.
            for cseq in ["4294967296", "-1", "x", ""] {
                let text = made.request("INFO", cseq, "INFO", CSTA, &features());
                assert_eq!(made.raw.request(text).await, Some(400), "{cseq:?}");
            }
            made.raw.send(options("marker", "")).await;
            assert_eq!(made.raw.status().await, Some(200));
            // A lower number than before, and the same number for another request.
            for (cseq, body) in [(1, features()), (2, service("GetDoNotDisturb", "<device>5103</device>"))] {
                let text = made.request("INFO", cseq, "INFO", CSTA, &body);
                assert_eq!(made.raw.request(text).await, Some(500), "{cseq}");
            }
            // The same request again gets the same response.
            let again = made.request("INFO", 2, "INFO", CSTA, &features());
            assert_eq!(made.raw.request(again).await, Some(200));
            assert_eq!(made.exchange(&features()).await.status(), Some(200));
            // An attacker who knows the tag, but not the whole dialog.
            let stranger = made.request("BYE", 99, "BYE", "", "").replace("tag=m1", "tag=guess");
            let mut raw = Raw::connect(rig.address()).await;
            assert_eq!(raw.request(stranger).await, Some(481));
            let other = made.request("BYE", 99, "BYE", "", "").replace("Call-ID: cseq", "Call-ID: guess");
            assert_eq!(raw.request(other).await, Some(481));
            let unknown = made.request("BYE", 99, "BYE", "", "").replace(&made.to_tag, "0123456789abcdef");
            assert_eq!(raw.request(unknown).await, Some(481));
            made.bye().await;
        })
        .await;
    });
}

#[test]
fn a_dialog_that_is_flooded_answers_each_once_or_refuses_it() {
    const INFOS: u32 = 4_000;
    run("", "", async |rig| {
        rig.under(async {
            let mut made = HandMade::sign_in(rig.address(), 2, "flood").await;
            let flood: String = (0..INFOS).map(|_| made.info(&features())).collect();
            let mut answers = BTreeMap::new();
            for answer in made.raw.flood(flood, INFOS as usize).await {
                let cseq = answer.headers.cseq().unwrap().number;
                assert!(answers.insert(cseq, answer.status().unwrap()).is_none(), "{cseq} answered twice");
            }
            // The problem concerns one user: 503 would hold back all users (RFC 3261 §21.5.4).
            let refused = answers.values().filter(|status| **status == 500).count();
            assert!(answers.values().all(|status| matches!(status, 200 | 500)), "{answers:?}");
            assert!(rig.counted("session", "mailbox_full") as usize >= refused);
            assert_eq!(made.exchange(&features()).await.status(), Some(200));
            made.bye().await;
        })
        .await;
    });
}

#[test]
fn thousands_of_open_services_of_one_dialog_are_bounded() {
    // One link for each session, because sessions use the links in turn. Carol's link is slow.
    let link = |at: u16| format!("[[cti]]\nname = \"lab{at}\"\naddress = \"csta://127.0.0.1:880{at}\"\n");
    let limits = format!("dialog_transactions_max = 8\n{}{}", link(1), link(2));
    // On a busy machine, the flood outlasts the usual time-outs, and another link would carry the commands out.
    let patient = "[[cti]]\nleave_after_s = 0\nheartbeat_s = 600\nrequest_timeout_ms = 25000\n";
    run_with(&config_text("", &limits).replace("[[cti]]\n", patient), two_threads(), async |rig| {
        rig.under(async {
            let mut made = HandMade::sign_in(rig.address(), 2, "open").await;
            let link = rig.record(&made.to_tag).link;
            assert_eq!(rig.sessions_on(&link), 1, "other users are not affected");
            rig.pbx().control(Request::DropAnswers { link, every: 1 }).await;
            // A command, because the record does not contain questions.
            let device = format!("<device>{}</device><doNotDisturbOn>true</doNotDisturbOn>", account(2).line);
            let request = service("SetDoNotDisturb", &device);
            let flood: String = (0..2_000).map(|_| made.info(&request)).collect();
            let answers = made.raw.flood(flood, 1_992).await;
            let later =
                |answer: &&Message| answer.status() == Some(500) && answer.headers.get("Retry-After") == Some("1");
            let refused = answers.iter().filter(later).count();
            assert!(refused >= 1_900, "{refused} refused");
            let record = rig.record(&made.to_tag);
            assert!(
                record.pending_commands.len() + record.waiting.len() <= 8,
                "{} open",
                record.pending_commands.len()
            );
            rig.pbx().control(Request::Heal { link: None }).await;
            made.cseq += 1;
            let bye = made.request("BYE", made.cseq, "BYE", "", "");
            made.raw.send(bye).await;
            while made.raw.answer().await.unwrap().headers.cseq().unwrap().method != "BYE" {}
        })
        .await;
    });
}

#[test]
fn a_request_after_the_bye_is_refused() {
    run("", "", async |rig| {
        rig.under(async {
            for nth in 0..20 {
                let mut made = HandMade::sign_in(rig.address(), 2, &format!("late{nth}")).await;
                let bye = made.request("BYE", 2, "BYE", "", "");
                let late: String = (3..8).map(|cseq| made.request("INFO", cseq, "INFO", CSTA, &features())).collect();
                made.raw.send(bye + &late).await;
                let mut statuses = Vec::new();
                for _ in 0..6 {
                    statuses.push(made.raw.status().await.unwrap());
                }
                statuses.sort_unstable();
                assert_eq!(statuses, [200, 481, 481, 481, 481, 481]);
            }
        })
        .await;
    });
}
