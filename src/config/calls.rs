//! `[calls]` and `[history]`: watched phones, people's lists of recent calls, and the history on the admin page.

use crate::reader::settings;
use crate::value::choice;
use crate::{Config, Cti};

settings! {
    /// The calls behind recent calls, webhooks and Teams. docs/features/recent-calls.md describes them.
    pub struct Calls {
        /// Watch the phones of all users. false: follow only those of people who are signed in to the phone page.
        /// Default: all phones if a webhook receiver, Teams, a site token for events or the mail about missed calls needs
        /// them, and else those of people who have used the phone page within `days_max`.
        watch: Option<bool> = None;
        /// Also watch the phones at a PureConnect. This logs their users in, so they need a licence and may get ACD calls.
        watch_contact_centre: bool = false;
        /// What each person's list of recent calls stores. off: nothing; masked: the last two digits of the other number;
        /// full: number and name, for redialling. Default: as much as the history stores. A call-back keeps its unmasked
        /// number while it is open. If this key itself is set to off, there are no new call-backs, and the open ones stay.
        list: Option<CallRecords> = None;
        /// Calls are deleted from these lists after this number of days. A lower number does not apply to open call-backs.
        days_max: u32 = 30, 1 to 366;
    }
}

/// The phones that are followed even while no client uses them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WatchedPhones {
    All,
    /// Those whose calls are read through the phone page.
    WithReader,
    Nobody,
}

impl Calls {
    /// Whether a phone at this link may get a watch.
    pub fn may_watch(&self, link: &Cti) -> bool {
        self.watch_contact_centre || !link.address.system.facts().is_contact_centre
    }
}

impl Config {
    /// `[calls] watch`, or its default.
    pub fn watched_phones(&self) -> WatchedPhones {
        match self.calls.watch {
            Some(true) => WatchedPhones::All,
            None if self.has_webhooks() || self.teams.is_on() || self.mails_missed_calls() => WatchedPhones::All,
            None if self.phone_page.is_on() => WatchedPhones::WithReader,
            Some(false) | None => WatchedPhones::Nobody,
        }
    }

    pub fn watches_all_phones(&self) -> bool {
        self.watched_phones() == WatchedPhones::All
    }

    /// `[calls] list`, or its default.
    pub fn call_list(&self) -> CallRecords {
        self.calls.list.unwrap_or(if self.history.days_max == 0 { CallRecords::Off } else { self.history.calls })
    }

    pub fn mails_missed_calls(&self) -> bool {
        self.mail.missed_calls && self.mail.server.is_some()
    }

    /// Whether call events are queued for delivery.
    pub fn has_webhooks(&self) -> bool {
        !self.webhooks.receivers.is_empty()
    }
}

choice! {
    /// The detail in which phone calls are stored.
    pub enum CallRecords {
        Off = "off",
        Masked = "masked",
        Full = "full",
    }
}

settings! {
    /// The history on the admin page, below `[node] data_dir`.
    pub struct History {
        /// Entries are deleted after this number of days; 0: nothing is recorded.
        days_max: u32 = 30, 0 to 366;
        /// Most space on the disk. If it is used up, the oldest entries are deleted first.
        bytes_max: usize = 268_435_456, 1048576 to 2147483647;
        /// The detail in which each phone call and each failed command is stored. off: nothing; masked: time, result, length and
        /// the last two digits of the other number, but not its name; full: also the name and the unmasked number, which accounts with the role viewer see masked.
        calls: CallRecords = CallRecords::Masked;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::examine;

    #[test]
    fn phones_are_watched_for_their_readers_unless_the_site_decides() {
        let page = "[phone_page]\nlisten = ['tcp://127.0.0.1:8081']";
        let receiver = "[[webhooks.receivers]]\nname = 'crm'\nurl = 'https://crm'\npassword_file = 'secret'";
        for (calls, section, wanted) in [
            ("", "", WatchedPhones::Nobody),
            ("", page, WatchedPhones::WithReader),
            ("", receiver, WatchedPhones::All),
            ("", "[teams]\ntenant = 'contoso.onmicrosoft.com'", WatchedPhones::All),
            ("watch = true", "", WatchedPhones::All),
            ("watch = false", page, WatchedPhones::Nobody),
            ("watch = false", receiver, WatchedPhones::Nobody),
        ] {
            let text = format!("[calls]\n{calls}\n{section}");
            assert_eq!(examine(&text).config.watched_phones(), wanted, "{text}");
        }
    }
}
