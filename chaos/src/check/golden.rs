//! Builds small histories for the tests of the checks, one entry at a time. Each entry takes 2 ms.

use lyncpin_protocol::csta::{ConnectionId, Service};

use super::Checked;
use crate::fault::Kind;
use crate::history::{
    By, Difference, Done, Entry, EntryKind, FaultChange, History, Message, OPERATOR, Operation, PageSeen, PbxRequest,
    Phase, Run, StoreOp, StoreResult,
};

#[derive(Clone, Default)]
pub struct Golden {
    now_us: u64,
    faults: u32,
    run: Run,
    entries: Vec<Entry>,
}

/// Asserts that a check finds no breach, and that it has observed something.
pub fn holds(check: fn(&History) -> Checked, golden: &Golden) {
    let (observed, breaches) = check(&golden.history());
    assert!(observed > 0, "nothing was looked at");
    assert_eq!(breaches, []);
}

/// Asserts that a check finds a breach with this text.
pub fn broken(check: fn(&History) -> Checked, golden: &Golden, expected: &str) {
    let (_, breaches) = check(&golden.history());
    assert!(
        breaches.iter().any(|breach| breach.description.contains(expected)),
        "{expected:?} is not among {breaches:?}"
    );
}

impl Golden {
    pub fn history(&self) -> History {
        History::new(self.run.clone(), self.entries.clone())
    }

    pub fn add(mut self, kind: EntryKind) -> Self {
        self.now_us += 2_000;
        self.entries.push(Entry { at_us: self.now_us, kind });
        self
    }

    pub fn wait_ms(mut self, ms: u64) -> Self {
        self.now_us += ms * 1000;
        self
    }

    pub fn with_operator(mut self) -> Self {
        self.run.options.insert(OPERATOR.to_owned(), "metrics and API".to_owned());
        self
    }

    pub fn simulated(mut self) -> Self {
        self.run.is_simulated = true;
        self
    }

    pub fn prober(mut self, user: &str) -> Self {
        self.run.probers.push(user.to_owned());
        self
    }

    pub fn phase(self, phase: Phase) -> Self {
        self.add(EntryKind::Phase { phase })
    }

    pub fn health(self, node: u32, serves: bool) -> Self {
        self.add(EntryKind::Health { node, serves })
    }

    pub fn fault(mut self, name: Kind, nodes: &[u32]) -> Self {
        self.faults += 1;
        let (fault, nodes) = (self.faults, nodes.to_vec());
        self.add(EntryKind::Fault { fault, name, nodes: nodes.clone(), change: FaultChange::Began })
            .add(EntryKind::Fault { fault, name, nodes, change: FaultChange::Bit("seen".to_owned()) })
    }

    pub fn kill(self, node: u32) -> Self {
        self.fault(Kind::Kill, &[node])
    }

    pub fn healed(self, fault: u32) -> Self {
        self.add(EntryKind::Fault { fault, name: Kind::Kill, nodes: Vec::new(), change: FaultChange::Healed })
    }

    pub fn notice(self, fault: u32, node: u32, shown: bool) -> Self {
        self.notice_by(By::Service, fault, node, shown)
    }

    pub fn notice_by(self, by: By, fault: u32, node: u32, shown: bool) -> Self {
        self.add(EntryKind::Notice { fault, node, shown, how: "seen".to_owned(), by })
    }

    pub fn signed_in(self, user: &str, call_id: &str, tag: &str) -> Self {
        self.add(EntryKind::SignedIn { user: user.to_owned(), call_id: call_id.to_owned(), tag: tag.to_owned() })
    }

    pub fn signed_out(self, user: &str) -> Self {
        self.add(EntryKind::SignedOut { user: user.to_owned() })
    }

    fn operation(self, user: &str, number: Option<&str>, took_ms: u64, result: Done) -> Self {
        let op = if number.is_some() { "MakeCall" } else { "GetDoNotDisturb" };
        let start_us = self.now_us + 1;
        self.wait_ms(took_ms).add(EntryKind::Operation(Operation {
            user: user.to_owned(),
            op: op.to_owned(),
            number: number.map(str::to_owned),
            call: None,
            cseq: 1,
            start_us,
            result,
        }))
    }

    pub fn asked_ok(self, user: &str) -> Self {
        self.operation(user, None, 0, Done::Ok)
    }

    pub fn asked_slowly(self, user: &str, ms: u64) -> Self {
        self.operation(user, None, ms, Done::Ok)
    }

    pub fn refused(self, user: &str, status: u16) -> Self {
        self.operation(user, None, 0, Done::Failed(status, format!("SIP {status}")))
    }

    pub fn dialled(self, user: &str, number: &str, result: Done) -> Self {
        self.operation(user, Some(number), 0, result)
    }

    pub fn broke(self, user: &str, rule: &str) -> Self {
        self.add(EntryKind::Broke { user: user.to_owned(), rule: rule.to_owned(), detail: rule.to_owned() })
    }

    pub fn pbx_dials(self, node: u32, user: &str, number: &str) -> Self {
        self.add(EntryKind::PbxRequest(PbxRequest {
            node,
            incarnation: 1,
            user: Some(user.to_owned()),
            session: None,
            service: "MakeCall".to_owned(),
            number: Some(number.to_owned()),
            call: None,
            was_done: true,
        }))
    }

    pub fn pbx_asked(self, actor: (u32, u32), user: &str) -> Self {
        self.pbx_asked_in(actor, user, None)
    }

    pub fn pbx_asked_in(self, (node, incarnation): (u32, u32), user: &str, session: Option<&str>) -> Self {
        let (user, session) = (Some(user.to_owned()), session.map(str::to_owned));
        let service = "HoldCall".to_owned();
        self.add(EntryKind::PbxRequest(PbxRequest {
            node,
            incarnation,
            user,
            session,
            service,
            number: None,
            call: None,
            was_done: true,
        }))
    }

    /// A person at the page clicks on "hold", with a deadline of one second.
    pub fn clicks_hold(self, call: &str) -> Self {
        let (mark, deadline_us) = (format!("HoldCall of call {call}"), self.now_us + 1_000_000);
        self.add(EntryKind::Page(PageSeen::Clicked { mark, deadline_us }))
    }

    /// One copy of that command is answered.
    pub fn hold_answered(self, call: &str, result: Done) -> Self {
        let (user, op, call) = ("20001".to_owned(), "HoldCall".to_owned(), Some(call.to_owned()));
        self.add(EntryKind::Operation(Operation { user, op, number: None, call, cseq: 0, start_us: 0, result }))
    }

    pub fn pbx_holds(self, call: &str, was_done: bool) -> Self {
        let service = Service::HoldCall { call: ConnectionId::new(call, "20001") };
        self.add(EntryKind::PbxRequest(PbxRequest::of(1, 1, &service, was_done)))
    }

    pub fn looked(self, actor: (u32, u32), user: &str) -> Self {
        self.pbx_received("SnapshotDevice", actor, user)
    }

    pub fn monitored(self, actor: (u32, u32), user: &str) -> Self {
        self.pbx_received("MonitorStart", actor, user)
    }

    pub fn read_forwarding(self, actor: (u32, u32), user: &str) -> Self {
        self.pbx_received("GetForwarding", actor, user)
    }

    fn pbx_received(self, service: &str, (node, incarnation): (u32, u32), user: &str) -> Self {
        let (user, service) = (Some(user.to_owned()), service.to_owned());
        self.add(EntryKind::PbxRequest(PbxRequest {
            node,
            incarnation,
            user,
            session: None,
            service,
            number: None,
            call: None,
            was_done: true,
        }))
    }

    pub fn pbx_event(self, user: &str, event: &str, call: &str) -> Self {
        self.add(EntryKind::PbxEvent {
            user: user.to_owned(),
            event: event.to_owned(),
            call: call.to_owned(),
            on: None,
        })
    }

    /// The PBX has switched "do not disturb" on or off.
    pub fn sets_do_not_disturb(self, user: &str, on: bool) -> Self {
        let (user, event, call) = (user.to_owned(), "DoNotDisturbEvent".to_owned(), String::new());
        self.add(EntryKind::PbxEvent { user, event, call, on: Some(on) })
    }

    pub fn client_event(self, user: &str, event: &str, call: &str) -> Self {
        self.add(EntryKind::Event { user: user.to_owned(), cseq: 1, event: event.to_owned(), call: call.to_owned() })
    }

    pub fn compared(self, differ: &[&str]) -> Self {
        let one = |user: &&str| Difference {
            user: (*user).to_owned(),
            client: vec!["c1".to_owned()],
            ..Difference::default()
        };
        self.add(EntryKind::Compared { users: 10, differ: differ.iter().map(one).collect() })
    }

    pub fn intruder(self, bytes_back: u64, got_in: bool) -> Self {
        self.add(EntryKind::Intruder { manner: "no certificate".to_owned(), bytes_back, got_in })
    }

    pub fn sample(self, node: u32, rss_bytes: u64, files: u64) -> Self {
        self.add(EntryKind::Sample { node, rss_bytes, files, threads: 10, log_bytes: 1_000 })
    }

    pub fn stalled_ms(self, ms: u64) -> Self {
        self.add(EntryKind::Stall { us: ms * 1000 })
    }

    pub fn store(mut self, (start_us, end_us): (u64, u64), op: StoreOp, result: StoreResult) -> Self {
        let kind = EntryKind::Store { node: 1, key: "k".to_owned(), start_us, op, result };
        self.entries.push(Entry { at_us: end_us, kind });
        self
    }

    fn message(
        self,
        call_id: &str,
        is_from_client: bool,
        cseq: u32,
        status: Option<u16>,
        rest: (u64, &str, &str, u64),
    ) -> Self {
        let (flow, from_tag, to_tag, digest) = rest;
        self.add(EntryKind::Message(Message {
            call_id: call_id.to_owned(),
            is_from_client,
            flow,
            method: "INFO".to_owned(),
            cseq,
            status,
            from_tag: from_tag.to_owned(),
            to_tag: to_tag.to_owned(),
            digest,
            is_for_now: status == Some(503),
            is_query: false,
            do_not_disturb: None,
        }))
    }

    /// The client's request, and the gateway's 200 with its tag.
    pub fn invite(self, call_id: &str, client: &str, gateway: &str) -> Self {
        self.message(call_id, true, 1, None, (1, client, "", 0)).message(
            call_id,
            false,
            1,
            Some(200),
            (1, client, gateway, 0),
        )
    }

    /// A request of the gateway.
    pub fn info_in(self, call_id: &str, cseq: u32, (from, to): (&str, &str), digest: u64) -> Self {
        self.message(call_id, false, cseq, None, (1, from, to, digest))
    }

    pub fn info_out(self, call_id: &str, cseq: u32, flow: u64) -> Self {
        self.message(call_id, true, cseq, None, (flow, "c", "g", 1))
    }

    /// A sign-out over one connection.
    pub fn bye_out(self, call_id: &str, cseq: u32, flow: u64) -> Self {
        self.info_out(call_id, cseq, flow).last_message(into_bye)
    }

    pub fn bye_answer(self, call_id: &str, cseq: u32, status: u16) -> Self {
        self.answer(call_id, cseq, (status, 0)).last_message(into_bye)
    }

    /// GetDoNotDisturb over one connection.
    pub fn query_out(self, call_id: &str, cseq: u32, flow: u64) -> Self {
        self.info_out(call_id, cseq, flow).last_message(|query| query.is_query = true)
    }

    pub fn query_answer(self, call_id: &str, cseq: u32, on: bool) -> Self {
        self.answer(call_id, cseq, (200, u64::from(on))).last_message(|answer| answer.do_not_disturb = Some(on))
    }

    fn last_message(mut self, change: impl FnOnce(&mut Message)) -> Self {
        if let Some(Entry { kind: EntryKind::Message(last), .. }) = self.entries.last_mut() {
            change(last);
        }
        self
    }

    pub fn answer(self, call_id: &str, cseq: u32, (status, digest): (u16, u64)) -> Self {
        self.message(call_id, false, cseq, Some(status), (1, "c", "g", digest))
    }
}

fn into_bye(message: &mut Message) {
    message.method = "BYE".to_owned();
}
