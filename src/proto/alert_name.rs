//! The names of all alerts. Nodes, metrics and the API use their texts, so a text never changes.

macro_rules! alert_names {
    (inputs { $($input:ident = $input_text:literal,)* } others { $($other:ident = $other_text:literal,)* }) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum AlertName {
            $($input,)*
            $($other,)*
        }

        impl AlertName {
            /// The labels of `lyncpin_input_broken`. docs/operate/runbook.md describes each.
            pub const INPUTS: &[Self] = &[$(Self::$input,)*];

            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$input => $input_text,)*
                    $(Self::$other => $other_text,)*
                }
            }
        }
    };
}

alert_names! {
    inputs {
        UsersFile = "users_file",
        ActiveDirectory = "active_directory",
        DomainSignIns = "domain_sign_ins",
        DomainControllers = "domain_controllers",
        PhonePage = "phone_page",
        DialContext = "dial_context",
        MonitorsUnanswered = "monitors_unanswered",
        StandbyMonitors = "standby_monitors",
        CallsFail = "calls_fail",
        SignInsFail = "sign_ins_fail",
        NameServers = "name_servers",
        AttributeFile = "attribute_file",
        ContactsFile = "contacts_file",
        AccountsFile = "accounts_file",
        AddressBookRules = "address_book_rules",
        SipCertificate = "sip_certificate",
        VoterCertificate = "voter_certificate",
        VoterTls = "voter_tls",
        VoterVersion = "voter_version",
        Clock = "clock",
        LinkPassword = "link_password",
        AdminCertificate = "admin_certificate",
        AdminSecret = "admin_secret",
        History = "history",
        Backup = "backup",
        PresenceRules = "presence_rules",
        Teams = "teams",
        PhonesUnwatched = "phones_unwatched",
        SettingsDiffer = "settings_differ",
        SettingsUnusable = "settings_unusable",
        RestartNeeded = "restart_needed",
        FileUnanswered = "file_unanswered",
    }
    others {
        CannotStore = "cannot_store",
        WitnessCannotStore = "witness_cannot_store",
        VotersApart = "voters_apart",
        VotersFar = "voters_far",
        DiskFull = "disk_full",
        FileWithoutCopy = "file_without_copy",
        StoreMissing = "store_missing",
        CallListsShortened = "call_lists_shortened",
        StandbyEnded = "standby_ended",
        ServerStops = "server_stops",
        QueuesMissing = "queues_missing",
        CallerNumbers = "caller_numbers",
        StatusStale = "status_stale",
        ServesAlone = "serves_alone",
        CertificateExpires = "certificate_expires",
        CertificateExpired = "certificate_expired",
        CertificatePurpose = "certificate_purpose",
        PairAddress = "pair_address",
        AddressInUse = "address_in_use",
        NameOfOneNode = "name_of_one_node",
        SignOn = "sign_on",
        WayIn = "way_in",
        SnapshotsRefused = "snapshots_refused",
        PortClosed = "port_closed",
        Rehearsal = "rehearsal",
        Restarts = "restarts",
        PageCertificate = "page_certificate",
        UsersDiffer = "users_differ",
        PeopleInDoubt = "people_in_doubt",
        PersonUnknown = "person_unknown",
        EventsRefused = "events_refused",
        EventsUndelivered = "events_undelivered",
        Mail = "mail",
        MessageRefused = "message_refused",
        PresencePool = "presence_pool",
        PresencePerson = "presence_person",
        PresenceDelayed = "presence_delayed",
        TeamsCertificate = "teams_certificate",
        TrunkPeer = "trunk_peer",
        Webhook = "webhook",
        WebhookDropped = "webhook_dropped",
        CentreStatusList = "centre_status_list",
        CentreStatuses = "centre_statuses",
    }
}

impl From<AlertName> for String {
    fn from(name: AlertName) -> Self {
        name.as_str().to_owned()
    }
}

/// A received name stays text, because a newer node may have alerts that this one lacks.
impl PartialEq<AlertName> for String {
    fn eq(&self, name: &AlertName) -> bool {
        self == name.as_str()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_runbook_describes_each_input() {
        let runbook =
            std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/operate/runbook.md")).unwrap();
        for name in AlertName::INPUTS {
            assert!(runbook.contains(&format!("`{}`", name.as_str())), "{name:?}");
        }
    }
}
