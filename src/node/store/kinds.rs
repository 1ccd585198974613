//! All kinds of records. Each has the type byte of its envelope, and the text with which its keys begin.
//!
//! Both are stored, so neither ever changes, and the byte of a removed kind is not used again. The compiler refuses a
//! byte that occurs twice.

use lyncpin_config::site::Version;
use lyncpin_core::people::api_token::Tokens;

use super::RecordBody;

macro_rules! kinds {
    ($($kind:ident = $byte:literal at $prefix:expr,)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[repr(u8)]
        pub enum RecordType {
            $($kind = $byte,)*
        }

        impl RecordType {
            #[cfg(test)]
            const ALL: &[Self] = &[$(Self::$kind,)*];

            /// The whole key, if there is only one record of this kind.
            pub const fn prefix(self) -> &'static str {
                match self {
                    $(Self::$kind => $prefix,)*
                }
            }
        }
    };
}

kinds! {
    Session = 1 at "session/",
    Accounts = 10 at "site/accounts/all",
    ManualUser = 20 at "site/users/entered/",
    UserBucket = 21 at "site/users/",
    UserSource = 22 at "site/users/",
    ContactBucket = 23 at "site/users/",
    IdentityConflict = 24 at "site/users/waiting/",
    HeldRows = 25 at "site/users/held/",
    Answered = 26 at "site/users/answered/",
    UserProfile = 30 at "site/phones/",
    AddressRecord = 31 at "site/people/",
    PresencePerson = 40 at "site/presence/people/",
    PresenceSeat = 41 at "site/presence/node",
    TrunkCall = 42 at lyncpin_protocol::id::CALL_PREFIX,
    TrunkSeat = 43 at "site/trunk/",
    Removal = 60 at "site/removed/",
    StoreMark = 61 at "site/backup/store",
    SavedKeys = 62 at "site/backup/keys",
    SettingsVersion = 70 at "site/settings/version/",
    RestartLock = 71 at "site/settings/turn",
    JoinTokens = 72 at "site/join/tokens",
    PageCertificate = 73 at "site/pages/certificate",
    MailSeat = 76 at "site/mail/nodes/",
    MailLedger = 77 at "site/mail/reported",
    CallJournal = 80 at "site/calls/phones/",
    QueuedEvent = 81 at "site/calls/outbox/",
    // Version 0.9.0 writes these seats, but reads none. The migration removes them.
    CallFollowerSeat = 82 at "site/calls/followers/",
    SiteTokens = 83 at "site/tokens/all",
    DialKeys = 84 at "site/dialled/",
    AddressSeat = 85 at "site/address/holders/",
    WebhookSeat = 87 at "site/calls/senders/",
    WebhookReceiver = 88 at "site/calls/receivers/",
    TeamsSeat = 90 at "site/calls/teams/nodes/",
    TeamsMark = 91 at "site/calls/teams/marks/",
    TeamsPause = 92 at "site/calls/teams/pause",
    FailoverTest = 93 at "site/address/rehearsal",
    CallBack = 94 at "site/calls/back/",
    EarlierCalls = 95 at "site/calls/earlier/",
    TestedSetting = 96 at "site/acceptance/setting",
    MessageMailSeat = 100 at "site/mail/senders/",
    // A restore at version 0.9.0 skips all of `site/calls/` silently, and reports other unknown records as unreadable.
    MigrationMark = 101 at "site/calls/migration/done",
    MigrationSeat = 102 at "site/calls/migration/worker/",
    // No restore brings these back, and a node that serves alone may write them.
    SettingChange = 105 at "site/calls/settings/",
    // Only backup files have these.
    SavedChanges = 110 at "site/calls/history/",
    RecentCallers = 117 at "site/calls/callers",
}

/// Further records of [`RecordType::ContactBucket`], with the contacts that administrators have entered.
pub const MANUAL_CONTACTS: &str = "site/contacts/";

/// The second record of [`RecordType::SiteTokens`], for the scope `read`.
pub const READ_TOKENS_KEY: &str = "site/tokens/read";

impl RecordBody for Tokens {
    const KIND: u8 = RecordType::SiteTokens as u8;
    const KEYS: &'static [&'static str] = &["/id"];
}

impl RecordBody for Version {
    const KIND: u8 = RecordType::SettingsVersion as u8;
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The user list reads all its kinds in one scan, and tells them apart by the rest of the key.
    #[test]
    fn a_scan_for_one_kind_finds_no_other_one() {
        let are_users = |kinds: [&RecordType; 2]| kinds.iter().all(|kind| kind.prefix().starts_with("site/users/"));
        for one in RecordType::ALL {
            for other in RecordType::ALL.iter().filter(|other| *other != one && !are_users([one, other])) {
                assert!(!other.prefix().starts_with(one.prefix()), "{one:?} and {other:?}");
            }
        }
    }
}
