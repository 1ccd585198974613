//! One monitor for each phone, at a phone system that would start one for each request. Monitors cost licences.
//!
//! Each request gets a *share* with a cross-reference id of its own, so sessions and lookouts need not know of each other.
//! The first share has the phone system's id, such as `7`, and later ones have `7~1` and `7~2`. The monitor stops with its
//! last share.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use lyncpin_proto::config::Cti;
use lyncpin_proto::csta::{Event, EventBody, MonitorObject, Outcome, Service};
use lyncpin_proto::id::Moment;
use lyncpin_proto::machine::link::{LinkRequest, Received, Ticket};
use lyncpin_proto::machine::whole_call::CallNews;

use crate::{Driver, EncodeError, LinkBroken, Output};

pub(crate) struct SharedMonitors<D> {
    driver: D,
    request_timeout_ms: u64,
    /// By the phone system's cross-reference id.
    monitors: HashMap<Arc<str>, Monitor>,
    /// The monitor of each device that further requests may share.
    of_device: HashMap<Arc<str>, Arc<str>>,
    starting: BTreeMap<Ticket, Start>,
    /// A monitor keeps its last share until the answer, because a resumed connection may still have it.
    stopping: BTreeMap<Ticket, Arc<str>>,
    last_share: u64,
}

struct Monitor {
    device: Arc<str>,
    shares: Vec<Arc<str>>,
    /// A new monitor would begin with this event.
    out_of_service: Option<Box<EventBody>>,
}

struct Start {
    device: Arc<str>,
    /// Later requests wait for this one until then.
    until: Moment,
    waiting: Vec<Ticket>,
}

fn answer(ticket: Ticket, outcome: Outcome) -> Output {
    Output::Received(Received::Answer { ticket, outcome })
}

fn event(xref: &str, body: &EventBody) -> Output {
    Output::Received(Received::Event(Event { xref: xref.to_owned(), body: body.clone() }))
}

impl<D: Driver> SharedMonitors<D> {
    pub fn new(link: &Cti, driver: D) -> Self {
        Self {
            driver,
            request_timeout_ms: link.request_timeout_ms,
            monitors: HashMap::new(),
            of_device: HashMap::new(),
            starting: BTreeMap::new(),
            stopping: BTreeMap::new(),
            last_share: 0,
        }
    }

    fn start(
        &mut self,
        ticket: Ticket,
        device: &str,
        service: &Service,
        now: Moment,
    ) -> Result<Vec<Output>, EncodeError> {
        if let Some(xref) = self.of_device.get(device).cloned() {
            return Ok(self.share(ticket, &xref));
        }
        if let Some(start) = self.starting.values_mut().find(|start| *start.device == *device && now < start.until) {
            start.waiting.push(ticket);
            return Ok(Vec::new());
        }
        let outputs = self.driver.send(ticket, service, now)?;
        let until = now.after_ms(self.request_timeout_ms);
        self.starting.insert(ticket, Start { device: device.into(), until, waiting: Vec::new() });
        Ok(self.distribute(outputs))
    }

    fn share(&mut self, ticket: Ticket, xref: &str) -> Vec<Output> {
        let Some(monitor) = self.monitors.get_mut(xref) else { return Vec::new() };
        self.last_share += 1;
        let share = format!("{xref}~{}", self.last_share);
        monitor.shares.push(share.as_str().into());
        let state = monitor.out_of_service.as_ref().map(|body| event(&share, body));
        [answer(ticket, Outcome::MonitorStart { xref: share, existing_calls: None })].into_iter().chain(state).collect()
    }

    fn started(&mut self, ticket: Ticket, start: Start, outcome: Outcome, outputs: &mut Vec<Output>) {
        let Start { device, waiting, .. } = start;
        let Outcome::MonitorStart { xref, .. } = &outcome else {
            return outputs.extend([ticket].into_iter().chain(waiting).map(|ticket| answer(ticket, outcome.clone())));
        };
        let xref: Arc<str> = xref.as_str().into();
        // A phone system may answer two requests for one device with the same monitor.
        if self.of_device.get(&device) == Some(&xref) {
            outputs.extend(self.share(ticket, &xref));
        } else {
            self.remove(&xref);
            self.of_device.entry(device.clone()).or_insert_with(|| xref.clone());
            self.monitors.insert(xref.clone(), Monitor { device, shares: vec![xref.clone()], out_of_service: None });
            outputs.push(answer(ticket, outcome));
        }
        for ticket in waiting {
            outputs.extend(self.share(ticket, &xref));
        }
    }

    fn stop(&mut self, ticket: Ticket, share: &str, now: Moment) -> Result<Vec<Output>, EncodeError> {
        let later_share = share.rsplit_once('~').filter(|_| !self.monitors.contains_key(share));
        let xref = later_share.map_or(share, |(xref, _)| xref);
        let is_last = |monitor: &Monitor| matches!(&monitor.shares[..], [only] if **only == *share);
        if let Some(monitor) = self.monitors.get_mut(xref).filter(|monitor| !is_last(monitor)) {
            monitor.shares.retain(|other| **other != *share);
            return Ok(vec![answer(ticket, Outcome::MonitorStop)]);
        }
        let outputs = self.driver.send(ticket, &Service::MonitorStop { xref: xref.to_owned() }, now)?;
        self.end_sharing(xref);
        self.stopping.insert(ticket, xref.into());
        Ok(self.distribute(outputs))
    }

    fn end_sharing(&mut self, xref: &str) {
        if let Some(Monitor { device, .. }) = self.monitors.get(xref)
            && self.of_device.get(device).is_some_and(|shared| **shared == *xref)
        {
            self.of_device.remove(device);
        }
    }

    fn remove(&mut self, xref: &str) {
        self.end_sharing(xref);
        self.monitors.remove(xref);
        self.stopping.retain(|_, stopped| **stopped != *xref);
    }

    fn report(&mut self, mut reported: Event, outputs: &mut Vec<Output>) {
        let Some(monitor) = self.monitors.get_mut(reported.xref.as_str()) else {
            return outputs.push(Output::Received(Received::Event(reported)));
        };
        match &reported.body {
            EventBody::OutOfService { .. } => monitor.out_of_service = Some(Box::new(reported.body.clone())),
            EventBody::BackInService { .. } | EventBody::Delivered { .. } => monitor.out_of_service = None,
            _ => {}
        }
        let Some((last, others)) = monitor.shares.split_last() else { return };
        outputs.extend(others.iter().map(|share| event(share, &reported.body)));
        let xref = std::mem::replace(&mut reported.xref, last.to_string());
        if reported.body == EventBody::MonitorStopped {
            self.remove(&xref);
        }
        outputs.push(Output::Received(Received::Event(reported)));
    }

    /// Passes the driver's outputs on, with a copy for each share.
    fn distribute(&mut self, of_driver: Vec<Output>) -> Vec<Output> {
        let mut outputs = Vec::with_capacity(of_driver.len());
        for output in of_driver {
            match output {
                Output::Received(Received::Event(event)) => self.report(event, &mut outputs),
                Output::Received(Received::Answer { ticket, outcome }) => {
                    if let Some(xref) = self.stopping.remove(&ticket) {
                        self.remove(&xref);
                    }
                    match self.starting.remove(&ticket) {
                        Some(start) => self.started(ticket, start, outcome, &mut outputs),
                        None => outputs.push(answer(ticket, outcome)),
                    }
                }
                Output::Received(Received::Unreadable { ticket: Some(ticket), what }) => {
                    self.stopping.remove(&ticket);
                    let waiting = self.starting.remove(&ticket).into_iter().flat_map(|start| start.waiting);
                    let unreadable = |ticket| Received::Unreadable { ticket: Some(ticket), what: what.clone() };
                    outputs.extend([ticket].into_iter().chain(waiting).map(unreadable).map(Output::Received));
                }
                Output::EventUnreadable { xref: Some(xref), what } if self.monitors.contains_key(xref.as_str()) => {
                    let shares = self.monitors[xref.as_str()].shares.iter().map(|share| Some(share.to_string()));
                    outputs.extend(shares.map(|xref| Output::EventUnreadable { xref, what: what.clone() }));
                }
                Output::Received(Received::Granted { resumed: false, .. }) => {
                    self.monitors.clear();
                    self.of_device.clear();
                    outputs.push(output);
                }
                other => outputs.push(other),
            }
        }
        outputs
    }
}

impl<D: Driver> Driver for SharedMonitors<D> {
    fn connected(&mut self) {
        self.starting.clear();
        self.stopping.clear();
        self.monitors.values_mut().for_each(|monitor| monitor.out_of_service = None);
        self.driver.connected();
    }

    fn received(&mut self, bytes: &[u8], now: Moment) -> Result<Vec<Output>, LinkBroken> {
        self.driver.received(bytes, now).map(|outputs| self.distribute(outputs))
    }

    fn send_own(&mut self, request: LinkRequest, now: Moment) -> Result<Vec<Output>, EncodeError> {
        self.driver.send_own(request, now).map(|outputs| self.distribute(outputs))
    }

    fn send(&mut self, ticket: Ticket, service: &Service, now: Moment) -> Result<Vec<Output>, EncodeError> {
        match service {
            Service::MonitorStart { object: MonitorObject::Device(device), .. } => {
                self.start(ticket, device, service, now)
            }
            Service::MonitorStop { xref } => self.stop(ticket, xref, now),
            _ => self.driver.send(ticket, service, now),
        }
    }

    fn abandon(&mut self, ticket: Ticket, now: Moment) {
        self.starting.remove(&ticket);
        self.starting.values_mut().for_each(|start| start.waiting.retain(|other| *other != ticket));
        self.stopping.remove(&ticket);
        self.driver.abandon(ticket, now);
    }

    fn take_warnings(&mut self) -> Vec<String> {
        self.driver.take_warnings()
    }

    fn take_call_news(&mut self) -> Vec<CallNews> {
        self.driver.take_call_news()
    }

    fn deadline(&self) -> Option<Moment> {
        self.driver.deadline()
    }

    fn tick(&mut self, now: Moment) -> Result<Vec<Output>, LinkBroken> {
        self.driver.tick(now).map(|outputs| self.distribute(outputs))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use lyncpin_proto::csta::{DeviceRef, ED3, Failure, Payload, decode, encode};
    use proptest::prelude::*;

    use super::*;
    use crate::csta::CstaDriver;
    use crate::csta::frame::{self, EVENT_ID, Frame, FrameReader};

    const NOW: Moment = Moment(0);

    /// A phone system that answers late, and uses its ids again. Its phones are 0 and 1.
    struct Site {
        driver: SharedMonitors<CstaDriver>,
        unanswered: VecDeque<Frame>,
        /// The device of each monitor, of each open request, and of each share.
        monitors: BTreeMap<String, String>,
        asked: BTreeMap<Ticket, String>,
        shares: BTreeMap<String, String>,
        tickets: u64,
    }

    impl Site {
        fn new() -> Self {
            let link = Cti::default();
            let (unanswered, monitors, asked, shares) = Default::default();
            Self {
                driver: SharedMonitors::new(&link, CstaDriver::new(&link)),
                unanswered,
                monitors,
                asked,
                shares,
                tickets: 0,
            }
        }

        /// Returns the shares that have got an event.
        fn take(&mut self, outputs: Vec<Output>) -> Vec<String> {
            let mut reported = Vec::new();
            for output in outputs {
                match output {
                    Output::WriteFor { bytes, .. } => {
                        self.unanswered.extend(FrameReader::default().received(&bytes).unwrap())
                    }
                    Output::Received(Received::Answer { ticket, outcome }) => {
                        let device = self.asked.remove(&ticket).expect("one answer");
                        if let Outcome::MonitorStart { xref, .. } = outcome {
                            assert_eq!(self.shares.insert(xref, device), None);
                        }
                    }
                    Output::Received(Received::Event(event)) => reported.push(event.xref),
                    other => panic!("{other:?}"),
                }
            }
            reported
        }

        fn ask(&mut self, device: &str, service: &Service) -> Vec<String> {
            self.tickets += 1;
            self.asked.insert(Ticket(self.tickets), device.to_owned());
            let outputs = self.driver.send(Ticket(self.tickets), service, NOW).unwrap();
            self.take(outputs)
        }

        fn start(&mut self, device: &str) -> Vec<String> {
            self.ask(device, &Service::MonitorStart { object: MonitorObject::Device(device.to_owned()), line: None })
        }

        fn stop(&mut self, nth: usize) {
            let Some(xref) = self.shares.keys().nth(nth).cloned() else { return };
            self.shares.remove(&xref);
            self.ask("", &Service::MonitorStop { xref });
        }

        fn write(&mut self, invoke: u16, payload: &Payload) -> Vec<String> {
            let outputs = self.driver.received(&frame::encode(invoke, &encode(payload, ED3)).unwrap(), NOW).unwrap();
            self.take(outputs)
        }

        fn answer(&mut self, is_busy: bool) {
            let Some(Frame { invoke, body }) = self.unanswered.pop_front() else { return };
            let outcome = match decode(&body).unwrap().payload {
                Payload::Service(Service::MonitorStop { xref }) => {
                    self.monitors.remove(&xref).expect("it runs");
                    Outcome::MonitorStop
                }
                Payload::Service(Service::MonitorStart { object: MonitorObject::Device(device), .. }) if !is_busy => {
                    assert!(!self.monitors.values().any(|other| *other == device), "a second monitor");
                    let xref = if self.monitors.contains_key("a") { "b" } else { "a" }.to_owned();
                    self.monitors.insert(xref.clone(), device);
                    Outcome::MonitorStart { xref, existing_calls: None }
                }
                _ => Outcome::Failed(Failure::resource_busy()),
            };
            self.write(invoke, &Payload::Outcome(outcome));
        }

        fn report(&mut self, xref: &str, body: EventBody) -> Vec<String> {
            self.write(EVENT_ID, &Payload::Event(Event { xref: xref.to_owned(), body }))
        }
    }

    proptest! {
        #[test]
        fn a_phone_has_one_monitor_and_each_share_gets_its_events(steps in prop::collection::vec((0..3, 0..4_usize), 0..40)) {
            let mut site = Site::new();
            for (step, choice) in steps {
                match step {
                    0 => drop(site.start(&(choice % 2).to_string())),
                    1 => site.stop(choice),
                    _ => site.answer(choice == 0),
                }
                let mut reached = BTreeMap::new();
                for (xref, device) in site.monitors.clone() {
                    let shares = site.report(&xref, EventBody::DoNotDisturb { device: DeviceRef::NotKnown, on: true });
                    reached.extend(shares.into_iter().map(|share| (share, device.clone())));
                }
                reached.retain(|share, _| site.shares.contains_key(share));
                prop_assert_eq!(&reached, &site.shares);
            }
            while !site.unanswered.is_empty() || !site.shares.is_empty() {
                site.answer(false);
                site.stop(0);
            }
            prop_assert!(site.asked.is_empty() && site.monitors.is_empty() && site.driver.monitors.is_empty());
        }
    }

    #[test]
    fn a_share_begins_and_ends_as_a_monitor_does() {
        let mut site = Site::new();
        site.start("0");
        site.answer(false);
        site.report("a", EventBody::OutOfService { device: DeviceRef::device("0"), cause: None });
        assert_eq!(site.start("0"), ["a~1"]);
        assert_eq!(site.report("a", EventBody::MonitorStopped), ["a", "a~1"]);
        site.start("0");
        assert_eq!(site.unanswered.len(), 1);
    }
}
