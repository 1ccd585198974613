//! A watch is a session without a client. It only follows the calls of a phone, and moves between nodes like any session.

use super::{Monitor, Session};
use crate::id::{SessionId, Timestamp, WATCH_PREFIX};
use crate::machine::dialog::Dialog;
use crate::machine::directory::Appearance;
use crate::machine::profile::{Profile, is_phone_page};
use crate::machine::transaction::RemoteCSeq;

const USER_AGENT: &str = "Lyncpin-watch";
/// No host has this name (RFC 6761).
const TARGET: &str = "sip:watch.phone-page.invalid";

impl Session {
    /// `random`: makes its id unique.
    pub fn watch(random: u64, appearance: Appearance, link: String, now: Timestamp) -> Self {
        let id = SessionId::new(format!("{WATCH_PREFIX}{random:016x}"));
        let dialog = Dialog {
            call_id: id.to_string(),
            local_tag: id.to_string(),
            remote_tag: String::new(),
            local: format!("<{TARGET}>"),
            remote: format!("<{TARGET}>"),
            epid: None,
            target: TARGET.to_owned(),
            routes: Vec::new(),
            local_cseq: 0,
            remote_cseq: RemoteCSeq::starting_at(0),
            session_expires_s: None,
            timer_supported: false,
            // A watch ignores this.
            expires_at: now,
            user_agent: USER_AGENT.to_owned(),
            invite_branch: None,
            began_cseq: 0,
            refresh: None,
        };
        let line = appearance.line.clone();
        let profile = Profile::of_user_agent(USER_AGENT);
        let monitors = vec![Monitor { xref: String::new(), namespace: String::new() }];
        Self {
            began: now,
            monitors,
            has_unread_settings: true,
            ..Self::new(id, appearance, line, profile, link, dialog)
        }
    }

    pub fn is_watch(&self) -> bool {
        self.id.is_watch()
    }

    /// The kind of its client, as administrators see it.
    pub fn client_name(&self) -> &str {
        if self.is_watch() {
            return "watch";
        }
        if is_phone_page(&self.dialog.user_agent) { "phone_page" } else { self.profile.name() }
    }

    pub(super) fn expires_at(&self) -> Timestamp {
        if self.is_watch() { Timestamp(u64::MAX) } else { self.dialog.expires_at }
    }
}
