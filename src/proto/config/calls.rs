//! `[calls]`: watched phones, and people's lists of recent calls.

use super::history::CallRecords;
use super::reader::settings;
use super::{Config, Cti};

settings! {
    /// The calls behind recent calls, webhooks and Teams. docs/features/recent-calls.md describes them.
    pub struct Calls {
        /// Watch the phones of all users. false: only the phones of people who are signed in to the phone page.
        watch: bool = false;
        /// Also watch the phones at a PureConnect. This logs their users in, so they need a licence and may get ACD calls.
        watch_contact_centre: bool = false;
        /// What each person's list of recent calls stores. off: nothing; masked: the last two digits of the other number;
        /// full: number and name, for redialling. Default: as much as the history stores. A call-back keeps its unmasked
        /// number while it is open. Call-backs are stopped and deleted only if this key itself is set to off.
        list: Option<CallRecords> = None;
        /// Calls are deleted from these lists after this number of days.
        days_max: u32 = 30, 1 to 366;
    }
}

impl Calls {
    /// Whether the calls of all phones at this link are recorded.
    pub fn is_watched(&self, link: &Cti) -> bool {
        self.watch && (self.watch_contact_centre || !link.address.system.facts().is_contact_centre)
    }
}

impl Config {
    /// `[calls] list`, or its default.
    pub fn call_list(&self) -> CallRecords {
        self.calls.list.unwrap_or(if self.history.days_max == 0 { CallRecords::Off } else { self.history.calls })
    }

    /// Whether call events are queued for delivery.
    pub fn has_webhooks(&self) -> bool {
        !self.webhooks.receivers.is_empty()
    }
}
