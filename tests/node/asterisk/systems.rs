//! Two phone systems on one pair: an Asterisk and a CSTA system, with a trunk between them. Their users call each other.
//! Also two Asterisks on one node.

use std::time::Duration;

use lyncpin_lab::accounts::row;
use lyncpin_lab::client::Phase::{Alerting, Held, Talking};
use lyncpin_lab::client::{FrontEnd, FrontEndOptions};
use lyncpin_lab::pair::{Addresses, Settings, WITNESS};
use lyncpin_lab::pbx::{DeviceRange, OutsideDoes, OutsideRule, PbxLab, PbxOptions, Request};
use lyncpin_protocol::csta::LocalState;

use super::rig::{Person, Wanted, block_on, done, link, start_gateway, user};
use crate::support::asterisk::{PATIENCE, lab, lab_command, numbers};
use crate::support::asterisk_lab::Lab;
use crate::support::pbx;
use crate::support::voters::{self, Voters};
use crate::support::wait::{WAIT, Wait, until};

/// Time-out for the start of a pair beside other tests.
const WAIT_FOR_START: Wait = WAIT.every_ms(50).at_most_s(120);

/// The phone at the CSTA system. In the lab's dial plan, outside numbers that end in 2 keep ringing.
const FAR: usize = 10_002;

/// Connects calls between the two systems: ringing, answer and end. One call at a time.
struct Trunk<'a> {
    asterisk: &'a Lab,
    csta: &'a PbxLab,
    /// The phone at the Asterisk.
    near: usize,
}

impl Trunk<'_> {
    /// The state of the far phone and of the outside party in the CSTA system's call, if there is one.
    async fn far_call(&self) -> Option<(String, Option<LocalState>, Option<LocalState>)> {
        let call = pbx::calls(self.csta).await.into_iter().next()?;
        let state = |is_device| call.parties.iter().find(|party| party.is_device == is_device).map(|party| party.state);
        Some((call.call.clone(), state(true), state(false)))
    }

    async fn execute(&self, request: Request) {
        // Err: that phone has just left the call.
        let _ = self.csta.control(request).await;
    }

    async fn carry(&self) -> ! {
        let device = FAR.to_string();
        // Whether the calls of both systems are connected.
        let mut is_joined = false;
        loop {
            let near = self.asterisk.calls_of("outside").unwrap().into_iter().next();
            let far = self.far_call().await;
            match (near, far) {
                (Some(near), None) if !is_joined && near.state == "ringing" => {
                    let from = Some(format!("+1425555{}", self.near));
                    self.execute(Request::Ring { device: device.clone(), from }).await;
                    is_joined = true;
                }
                (None, Some(_)) if !is_joined => {
                    lab_command(self.asterisk, &format!("outside dial {} +1425555{FAR}", self.near));
                    is_joined = true;
                }
                (Some(near), Some((_, Some(LocalState::Connected), _))) if near.state == "ringing" => {
                    lab_command(self.asterisk, "outside answer");
                }
                (Some(near), Some((call, _, Some(LocalState::Alerting)))) if near.state == "up" => {
                    self.execute(Request::Answer { device: None, call: Some(call) }).await;
                }
                (Some(_), None) if is_joined => drop(self.asterisk.request("outside hangup")),
                (None, Some((call, ..))) => {
                    self.execute(Request::Hangup { device: device.clone(), call: Some(call) }).await;
                }
                (None, None) => is_joined = false,
                _ => {}
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn users_of_an_asterisk_and_of_a_csta_system_call_each_other() {
    let lab = lab(&[]);
    let near = numbers(1).start;
    lab_command(&lab, &format!("phones {near} 1"));
    voters::run(async {
        let mut options = PbxOptions::with_links(1);
        options.devices = vec![DeviceRange { first: FAR.to_string(), count: 1 }];
        options.model.outside = vec![OutsideRule { prefix: "+1".into(), does: OutsideDoes::RingOn }];
        let pbx = PbxLab::start(options).await.unwrap();
        let secret = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(secret.path(), "lab\n").unwrap();
        let links = format!(
            "[[cti]]\nname = \"asterisk\"\naddress = \"ami://lyncpin@{}\"\npassword_file = \"{}\"\nsystem = \"branch\"\n\
             [[cti]]\nname = \"csta\"\naddress = \"csta://{}\"\nsystem = \"office\"\n",
            lab.hosts[0],
            secret.path().display(),
            pbx.addresses()[0]
        );
        let settings = Settings {
            cluster: "pace = \"wan\"".into(),
            sections: Box::new(|id: u32| if id == WITNESS { String::new() } else { links.clone() }),
            ..Settings::default()
        };
        let users = [row(near, &format!("{near},branch")), row(FAR, &format!("{FAR},office"))].concat();
        let addresses = Addresses::free().unwrap();
        let voters = Voters::start(&format!("sip,line,device,system\n{users}"), addresses, &settings);
        let front_end = FrontEnd::new(FrontEndOptions {
            repeats_on_flow_loss: true,
            ..FrontEndOptions::front_end("fe01.contoso.com")
        });
        for address in addresses.sip {
            front_end.keep_connected(vec![address.to_string()], 1);
        }
        let (ann, bob) = (Person::new(&lab, near, &front_end), Person::new(&lab, FAR, &front_end));
        let are_up = || [1, 2].iter().all(|node| voters.count_logged(*node, "link up") >= 2);
        WAIT_FOR_START.until("both nodes reach both phone systems", are_up).await;
        for person in [&ann, &bob] {
            WAIT_FOR_START.until_async("the person signs in", async || person.sign_in().await).await;
        }

        let calls = async {
            for (caller, callee) in [(&ann, &bob), (&bob, &ann)] {
                done(caller.make_call(&callee.line()).await);
                let theirs = callee.shows_one(Alerting).await;
                assert_eq!(callee.parties_of(&theirs), [format!("+1425555{}", caller.phone)].into());
                done(callee.answer(&theirs).await);
                let call = caller.shows_one(Talking).await;
                callee.shows_one(Talking).await;
                done(caller.hold(&call).await);
                caller.shows_one(Held).await;
                done(caller.retrieve(&call).await);
                caller.shows_one(Talking).await;
                done(callee.hang_up(&theirs).await);
                caller.shows(&[]).await;
                callee.shows(&[]).await;
                ann.phone_has(&[]).await;
            }
        };
        let trunk = Trunk { asterisk: &lab, csta: &pbx, near };
        tokio::select! {
            () = calls => {}
            never = trunk.carry() => never,
        }
        assert_eq!((ann.violations(), bob.violations()), (vec![], vec![]));
        pbx.stop().await;
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn each_asterisk_has_its_own_phones_and_the_other_one_may_fail() {
    let lab = lab(&["--nodes", "2"]);
    let phone = numbers(1).start;
    // Both have a phone with this number.
    lab_command(&lab, &format!("phones {phone} 1"));
    lab_command(&lab, &format!("@2 phones {phone} 1"));
    block_on(async {
        let other = phone + 1_000;
        let [first, second] = ["first", "second"].map(|name| {
            let system = format!("system = \"{name}\"");
            link(name, &lab, Wanted { cti: &system, ..Wanted::default() })
        });
        let tables = [
            first,
            second.replace(&lab.hosts[0], &lab.hosts[1]),
            user(phone, "system = \"first\""),
            user(other, "system = \"second\"")
                .replace(&format!("device = \"{other}\""), &format!("device = \"{phone}\"")),
        ];
        let gateway = start_gateway(&tables.concat(), "lab");
        until("both links are up", || gateway.is_up()).await;
        let front_end = gateway.front_end().await;
        let (ann, mut bob) = (Person::new(&lab, phone, &front_end), Person::new(&lab, other, &front_end));
        bob.phone = format!("@2 {phone}");
        let mut calls = Vec::new();
        for person in [&ann, &bob] {
            person.sign_in().await.unwrap();
            done(person.make_call(&format!("tel:+4930{phone}0")).await);
            calls.push(person.shows_one(Talking).await);
            person.phone_has(&["up"]).await;
        }
        lab_command(&lab, "kill");
        ann.until(PATIENCE, |view| (!view.is_in_service).then_some(())).await.expect("ann's phone is out of service");
        done(bob.hold(&calls[1]).await);
        bob.phone_has(&["held"]).await;
        done(bob.retrieve(&calls[1]).await);
        done(bob.hang_up(&calls[1]).await);
        bob.phone_has(&[]).await;
        bob.shows(&[]).await;
    });
}
