//! Adapts a driver that another program has written. The released [`Driver`] interface has no origins, so this adds them.

use lyncpin_proto::csta::Service;
use lyncpin_proto::id::Moment;
use lyncpin_proto::machine::link::{LinkRequest, Ticket};
use lyncpin_proto::machine::whole_call::CallNews;

use crate::centre::{CentreAsk, CentreFault};
use crate::party_origins::{IsAmbiguous, PartyOrigins};
use crate::{Driver, EncodeError, LinkBroken, Output};

/// Returns a driver that marks its parties. Each built-in driver does that itself.
pub fn with_origins(mut driver: Box<dyn Driver>, is_ambiguous: IsAmbiguous) -> Box<dyn Driver> {
    if !driver.mark_parties(is_ambiguous.clone()) {
        driver = Box::new(ExternalDriver::new(driver));
        driver.mark_parties(is_ambiguous);
    }
    driver
}

/// Passes every call on to `driver`, and marks the parties in its events and snapshots.
pub(crate) struct ExternalDriver {
    driver: Box<dyn Driver>,
    origins: PartyOrigins,
}

impl ExternalDriver {
    pub fn new(driver: Box<dyn Driver>) -> Self {
        Self { driver, origins: PartyOrigins::default() }
    }
}

#[deny(clippy::missing_trait_methods, reason = "a default would not reach the wrapped driver")]
impl Driver for ExternalDriver {
    fn mark_parties(&mut self, is_ambiguous: IsAmbiguous) -> bool {
        self.origins = PartyOrigins::new(is_ambiguous);
        true
    }

    fn connected(&mut self) {
        self.driver.connected();
    }

    fn received(&mut self, bytes: &[u8], now: Moment) -> Result<Vec<Output>, LinkBroken> {
        let mut outputs = self.driver.received(bytes, now)?;
        self.origins.mark(&mut outputs);
        Ok(outputs)
    }

    fn send_own(&mut self, request: LinkRequest, now: Moment) -> Result<Vec<Output>, EncodeError> {
        let mut outputs = self.driver.send_own(request, now)?;
        self.origins.mark(&mut outputs);
        Ok(outputs)
    }

    fn send(&mut self, ticket: Ticket, service: &Service, now: Moment) -> Result<Vec<Output>, EncodeError> {
        let mut outputs = self.driver.send(ticket, service, now)?;
        self.origins.mark(&mut outputs);
        Ok(outputs)
    }

    fn tick(&mut self, now: Moment) -> Result<Vec<Output>, LinkBroken> {
        let mut outputs = self.driver.tick(now)?;
        self.origins.mark(&mut outputs);
        Ok(outputs)
    }

    fn abandon(&mut self, ticket: Ticket, now: Moment) {
        self.driver.abandon(ticket, now);
    }

    fn ask_centre(&mut self, ask: CentreAsk, now: Moment) -> Vec<Output> {
        self.driver.ask_centre(ask, now)
    }

    fn take_warnings(&mut self) -> Vec<String> {
        self.driver.take_warnings()
    }

    fn take_changed_faults(&mut self) -> Option<Vec<CentreFault>> {
        self.driver.take_changed_faults()
    }

    fn take_status_ids(&mut self) -> Option<Vec<String>> {
        self.driver.take_status_ids()
    }

    fn set_lookout(&mut self, xref: &str, is_standby: bool) {
        self.driver.set_lookout(xref, is_standby);
    }

    fn follow_all_calls(&mut self) {
        self.driver.follow_all_calls();
    }

    fn take_call_news(&mut self) -> Vec<CallNews> {
        self.driver.take_call_news()
    }

    fn deadline(&self) -> Option<Moment> {
        self.driver.deadline()
    }
}
