//! Behind Kamailio as a SIP proxy, with the files of `deploy/kamailio`. The front ends keep their connections. The
//! proxy detects a failed node, and sends an unanswered request to the other one.

use std::fs;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::process::{Command, Output};
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_lab::client::{EventAnswer, FrontEnd};
use lyncpin_lab::process::free_address;

use super::front_end::front_end;
use super::laboratory::Laboratory;
use super::part::{Part, shipped};
use super::scenario::{Proxy, behind, start_pair};
use crate::support::http::Request;
use crate::support::pair::{self, Beside, PATIENCE, Pair};
use crate::support::programs::{Program, require};
use crate::support::wait::{WAIT, until, until_async};

/// Kamailio distinguishes front ends from nodes by their addresses.
const FRONT_ENDS: IpAddr = IpAddr::V4(Ipv4Addr::new(127, 0, 0, 2));

struct Kamailio {
    lab: Laboratory,
    part: Part,
    address: SocketAddr,
    /// The address for keepalived's checks.
    alive: SocketAddr,
    nodes: [String; 2],
}

impl Proxy for Kamailio {
    const PROGRAM: Program = Program::Kamailio;
    const USERS: usize = 16;
    const TALKING: usize = 8;

    type Lab = Laboratory;

    /// The pair's name must resolve to this machine.
    fn lab() -> Laboratory {
        Laboratory::make("localhost")
    }

    fn nodes(lab: &Laboratory) -> Beside {
        lab.nodes("", &["localhost"])
    }

    async fn start(pair: &Pair, lab: Laboratory) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let (address, alive) = (free_address().unwrap(), free_address().unwrap());
        let nodes = [1, 2].map(|id| pair.sip_address(id).to_string());
        let list = folder.path().join("dispatcher.list").display().to_string();
        let text = shipped(
            "kamailio/dispatcher.list",
            &[("192.0.2.31:5065", nodes[0].clone()), ("192.0.2.32:5065", nodes[1].clone())],
        );
        fs::write(&list, text).unwrap();
        let text = shipped(
            "kamailio/kamailio.cfg",
            &[
                ("tls:192.0.2.20:5065", format!("tls:{address}")),
                ("rccgw.contoso.com:5065;", format!("localhost:{};", address.port())),
                ("127.0.0.1:5066", alive.to_string()),
                ("/etc/kamailio/tls.cfg", folder.path().join("tls.cfg").display().to_string()),
                ("192.0.2.10/32,192.0.2.11/32", "127.0.0.2/32".into()),
                ("192.0.2.31/32,192.0.2.32/32", "127.0.0.1/32".into()),
                ("/etc/kamailio/dispatcher.list", list),
                ("unix:/run/kamailio/kamailio_ctl", format!("unix:{}", folder.path().join("ctl").display())),
                // Only in the file's comments, which show settings for the nodes.
                ("192.0.2.30", "127.0.0.1".into()),
            ],
        );
        fs::write(folder.path().join("kamailio.cfg"), text).unwrap();
        let own = [("lyncpin.pem", "sip.pem"), ("lyncpin.key", "sip.key"), ("lyncpin-ca.pem", "sip-ca.pem")];
        let own = own.map(|(example, real)| (format!("/etc/kamailio/{example}"), lab.path(real)));
        let own: Vec<(&str, String)> = own.iter().map(|(example, real)| (example.as_str(), real.clone())).collect();
        fs::write(folder.path().join("tls.cfg"), shipped("kamailio/tls.cfg", &own)).unwrap();
        let part = Part::start("kamailio", folder, |folder| {
            let file = |name: &str| folder.join(name).display().to_string();
            let fixed = ["-DD", "-E", "-Y"].map(str::to_owned);
            let (runs, files) = (file(""), ["-f".into(), file("kamailio.cfg"), "-P".into(), file("pid")]);
            fixed.into_iter().chain([runs]).chain(files).collect()
        });
        let kamailio = Self { lab, part, address, alive, nodes };
        for id in 1..=2 {
            kamailio.until_up(id).await;
        }
        kamailio
    }

    async fn front_ends(&self) -> Vec<FrontEnd> {
        join_all((0..2).map(|_| front_end(FRONT_ENDS, self.address, Some(self.lab.tls())))).await
    }

    /// Whether its OPTIONS checks find a node up: active, and probed.
    fn is_up(&self, id: u32) -> bool {
        let socket = format!("unix:{}", self.part.folder().join("ctl").display());
        let Ok(reply) = Command::new("kamcmd").args(["-s", &socket, "dispatcher.list"]).output() else { return false };
        let reply = String::from_utf8_lossy(&reply.stdout).into_owned();
        let node = format!("sip:{};", self.nodes[id as usize - 1]);
        let flags = reply.split("URI: ").find(|entry| entry.starts_with(&node));
        flags.is_some_and(|entry| entry.contains("FLAGS: AP"))
    }
}

#[test]
#[ignore = "needs Kamailio"]
fn behind_kamailio_a_node_is_killed_and_no_user_signs_in_again() {
    behind::<Kamailio>(async |site| {
        for (round, victim) in [1, 2, 1].into_iter().enumerate() {
            site.kill(round, victim).await;
        }
        for front_end in &site.front_ends {
            assert_eq!(front_end.flows_lost(), 0, "the proxy keeps the connections: {:?}", front_end.trouble());
        }
    });
}

#[test]
#[ignore = "needs Kamailio"]
fn behind_kamailio_a_frozen_nodes_users_continue_at_the_other_one_also_after_a_reload() {
    behind::<Kamailio>(async |site| {
        let socket = format!("unix:{}", site.proxy.part.folder().join("ctl").display());
        // Kamailio refuses a reload in its first seconds.
        let reload = || Command::new("kamcmd").args(["-s", &socket, "dispatcher.reload"]).output().unwrap();
        let is_done = |reply: Output| reply.status.success() && !reply.stdout.starts_with(b"error");
        WAIT.every_ms(200).until("it reloads its list", || is_done(reload())).await;
        site.freeze(1).await;
        site.thaw(1).await;
    });
}

#[test]
#[ignore = "needs Kamailio"]
fn behind_kamailio_each_node_is_restarted_and_no_user_signs_in_again() {
    behind::<Kamailio>(async |site| {
        for (round, id) in [1, 2, 1, 2].into_iter().enumerate() {
            site.restart(round, id).await;
        }
    });
}

#[test]
#[ignore = "needs Kamailio"]
fn behind_kamailio_a_node_that_is_alone_is_the_last_resort() {
    super::last_resort::a_node_that_is_alone_is_the_last_resort::<Kamailio>();
}

#[test]
#[ignore = "needs Kamailio"]
fn behind_kamailio_each_node_is_drained_and_no_user_signs_in_again() {
    behind::<Kamailio>(async |site| {
        for (round, id) in [1, 2].into_iter().enumerate() {
            site.drain(round, id).await;
        }
    });
}

#[test]
#[ignore = "needs Kamailio"]
fn behind_kamailio_nodes_are_killed_and_restarted_while_users_call() {
    behind::<Kamailio>(async |site| site.lose_nodes_while_users_call().await);
}

/// The time-out after which Kamailio sends a request to the other node must not apply to a client's response.
/// Regression: Kamailio answered 408 for the client after 2 s, and the node repeated the event endlessly.
#[test]
#[ignore = "needs Kamailio"]
fn behind_kamailio_a_client_that_does_not_answer_receives_each_event_once() {
    behind::<Kamailio>(async |site| {
        let slow = site.users.at(Kamailio::TALKING);
        slow.answer_events(EventAnswer::Silent);
        let (events, wrong) = (slow.events(), slow.violations().len());
        site.ring(Kamailio::TALKING).await;
        slow.until(PATIENCE, |view| (!view.calls().is_empty()).then_some(())).await.expect("it rings");
        // Twice the time-out, and some more.
        tokio::time::sleep(Duration::from_secs(5)).await;
        assert_eq!((slow.events() - events, &slow.violations()[wrong..]), (1, &[][..]));
    });
}

/// Its service manager restarts it. The version in Debian 12 can crash: see `tcp_children` in its file.
#[test]
#[ignore = "needs Kamailio and pkill"]
fn kamailio_is_killed_and_no_user_signs_in_again() {
    require(Program::Pkill);
    behind::<Kamailio>(async |site| {
        for round in 0..2 {
            let old_pid = site.proxy.part.pid().unwrap();
            // Killing one of its processes is enough.
            let killed = Command::new("pkill").args(["-KILL", "-P", &old_pid.to_string(), "-o"]).status().unwrap();
            assert!(killed.success());
            site.ring(Kamailio::TALKING + round).await;
            until("it is started again", || site.proxy.part.pid().is_some_and(|pid| pid != old_pid)).await;
            site.users.all_go_on(&site.pair).await;
            site.users.hold_and_retrieve(round).await;
        }
    });
}

#[test]
#[ignore = "needs Kamailio"]
fn keepalived_learns_from_kamailio_whether_a_node_serves() {
    require(Program::Kamailio);
    pair::run(async {
        let lab = Kamailio::lab();
        let pair = start_pair(2, Kamailio::nodes(&lab)).await;
        let kamailio = Kamailio::start(&pair, lab).await;
        let status = async || Request::get(kamailio.alive, "/").send_async().await.unwrap().status;
        until_async("Kamailio has a node", async || status().await == 200).await;
        (1..=2).for_each(|id| pair.kill(id));
        until_async("Kamailio has no node", async || status().await == 503).await;
    });
}
