//! Sessions as administrators see them: searched, sorted, and with names out of the phone book.

use std::collections::BTreeMap;

use lyncpin_core::numbers::device::is_address;
use lyncpin_core::people::phone_book::{PhoneBook, sort_key};
use lyncpin_core::session::Session;
use lyncpin_core::session::call::Call;
use lyncpin_core::sort_order::SortOrder;
use lyncpin_http::{CallView, RefusedPhoneView, RefusedPhonesView, ServerPhonesView, SessionView};
use lyncpin_node::actor::node::refusals::RefusedPhone;
use lyncpin_node::actor::record;
use lyncpin_node::store::{Loaded, Records};
use lyncpin_node::trace::{masked, masked_head};
use lyncpin_people::files::is_generated;
use lyncpin_protocol::id::SessionId;
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::NodeBackend;
use crate::gateway::routes::status::SessionColumn;

/// Refused phones that the status names. The others are counted.
const NAMED_MAX: usize = 3;

impl NodeBackend {
    pub(super) fn refused_phones(&self) -> RefusedPhonesView {
        let all = self.node.refused_phones.all();
        let book = self.features.users.list.phone_book_at_hand();
        let mut named = Vec::new();
        for phone in all.iter().take(NAMED_MAX) {
            let user = phone.user.as_str();
            let user = if is_generated(user) { book.name_of(user).unwrap_or(user) } else { user };
            named.push(RefusedPhoneView { user: user.to_owned(), link: phone.link.clone(), problem: phone.problem() });
        }
        let by_server = self.node.links.phones_by_server().into_iter();
        RefusedPhonesView {
            count: all.len(),
            named,
            unmonitored: self.node.links.unmonitored_phones(),
            without_standby: self.node.links.phones_without_standby(),
            by_server: by_server.map(|(link, phones)| ServerPhonesView { link, phones }).collect(),
        }
    }

    pub(crate) fn listed_sessions(
        &self,
        like: &str,
        order: Option<SortOrder<SessionColumn>>,
        max: usize,
    ) -> (Vec<SessionView>, usize) {
        let like = like.to_ascii_lowercase();
        let records = &self.node.records;
        let book = self.features.users.list.phone_book_at_hand();
        let mut found = Vec::new();
        for summary in session_summaries(records) {
            if summary.value.is_like(&like) {
                let place = order.map(|order| order.place(self.session_key(&summary, order.column, &book)));
                found.push((place, summary.value.appearance.sip, summary.key));
            }
        }
        let total = found.len();
        found.sort();
        let mut views = Vec::new();
        for (_, _, key) in found.iter().take(max) {
            // A session that has ended meanwhile is left out.
            if let Ok(Some(loaded)) = records.load::<Session>(key) {
                views.push(self.session_view(&loaded, &book));
            }
        }
        (views, total)
    }

    pub(super) fn listed_session(&self, id: &str) -> Option<SessionView> {
        let loaded = self.node.records.load::<Session>(&record::key(&SessionId::new(id)));
        let Ok(Some(loaded)) = loaded else { return None };
        Some(self.session_view(&loaded, &self.features.users.list.phone_book_at_hand()))
    }

    /// A session's value in a column, in the form in which it is compared.
    fn session_key(&self, summary: &Loaded<SessionSummary>, column: SessionColumn, book: &PhoneBook) -> Option<String> {
        let SessionSummary { appearance, link, calls, .. } = &summary.value;
        match column {
            SessionColumn::User => {
                sort_key(book.name_of(&appearance.sip).unwrap_or(appearance.sip.trim_start_matches("sip:")))
            }
            SessionColumn::Device => sort_key(&appearance.device),
            SessionColumn::Calls => (!calls.is_empty()).then(|| format!("{:06}", calls.len())),
            SessionColumn::Node => sort_key(&self.node.records.node_of(summary.owner)?),
            SessionColumn::Link => sort_key(link),
        }
    }

    fn session_view(&self, loaded: &Loaded<Session>, book: &PhoneBook) -> SessionView {
        let session = &loaded.value;
        let owner = self.node.records.node_of(loaded.owner);
        SessionView {
            id: session.id.to_string(),
            user: session.appearance.sip.clone(),
            name: book.name_of(&session.appearance.sip).unwrap_or_default().to_owned(),
            device: session.appearance.device.clone(),
            line: session.line.clone(),
            link: session.link.clone(),
            node: owner.map_or_else(|| "no node".to_owned(), |node| node.to_string()),
            client: session.client_name().to_owned(),
            since_ms: Some(session.began.0).filter(|at| *at > 0),
            is_out_of_service: session.is_out_of_service || session.is_unregistered,
            problem: RefusedPhone::of(session).as_ref().map(RefusedPhone::problem),
            monitors: session.monitors_count(),
            calls: session.calls.0.iter().map(|(id, call)| call_view(session, id, call, book)).collect(),
        }
    }
}

fn call_view(session: &Session, id: &str, call: &Call, book: &PhoneBook) -> CallView {
    let mut parties = Vec::from_iter(call.parties.keys().map(String::as_str));
    // Until another party rings or answers, the dialled number stands for it.
    if parties.is_empty()
        && let Some(called) = call.called.as_device()
        && called != session.line
    {
        parties.push(called);
    }
    parties.retain(|party| is_address(party));

    let mut with = Vec::new();
    let mut names = Vec::new();
    for party in parties {
        with.push(if party.starts_with("tel:") { masked_head(party).split_off("tel:".len()) } else { masked(party) });
        names.push(book.name_of(party).or(session.name_of_party(party)).unwrap_or_default().to_owned());
    }
    CallView {
        state: format!("{:?}", call.local).to_lowercase(),
        with,
        names,
        since_ms: session.calls_began.get(id).map(|at| at.0),
    }
}

/// Read for all sessions; the full record is decoded only for those that match.
#[derive(Debug, Deserialize)]
pub(super) struct SessionSummary {
    pub appearance: AppearanceSummary,
    pub line: String,
    pub link: String,
    pub calls: BTreeMap<String, IgnoredAny>,
}

#[derive(Debug, Deserialize)]
pub(super) struct AppearanceSummary {
    pub sip: String,
    pub device: String,
}

impl SessionSummary {
    /// Whether user, device or line contains `like`, which is in lower case.
    pub fn is_like(&self, like: &str) -> bool {
        let texts = [&self.appearance.sip, &self.appearance.device, &self.line];
        texts.iter().any(|text| text.to_ascii_lowercase().contains(like))
    }
}

/// All sessions of all nodes, except unreadable records.
pub(super) fn session_summaries(records: &Records) -> impl Iterator<Item = Loaded<SessionSummary>> {
    records.load_partial::<Session, SessionSummary>(record::PREFIX).filter_map(Result::ok)
}
