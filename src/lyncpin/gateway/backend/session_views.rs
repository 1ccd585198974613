//! Sessions as administrators see them: searched, sorted, and with names out of the phone book.

use std::cell::LazyCell;
use std::collections::{HashMap, HashSet};
use std::ops::Deref;

use lyncpin_core::numbers::device::is_address;
use lyncpin_core::people::generated_address::{any_text_has, is_generated};
use lyncpin_core::people::phone_book::{PhoneBook, Search, sort_key};
use lyncpin_core::session::Session;
use lyncpin_core::session::call::Call;
use lyncpin_core::sort_order::{SortOrder, first_page};
use lyncpin_http::{CallView, RefusedPhoneView, RefusedPhonesView, ServerPhonesView, SessionView};
use lyncpin_node::actor::node::refusals::RefusedPhone;
use lyncpin_node::actor::record;
use lyncpin_node::store::Loaded;
use lyncpin_node::trace::{masked, masked_head};
use lyncpin_people::phone_book::phone_states::SessionSummary;
use lyncpin_protocol::id::SessionId;

use super::NodeBackend;
use crate::gateway::routes::status::SessionColumn;

/// Refused phones that the status names. The others are counted.
const NAMED_MAX: usize = 3;

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum SessionKey {
    /// See [`PhoneBook::user_places`].
    InBook((usize, usize)),
    Text(String),
}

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
        let (words, like) = (Search::new(like), like.to_ascii_lowercase());
        let records = &self.node.records;
        let book = self.features.users.list.phone_book_at_hand();
        let sessions = self.features.users.states.sessions(records);
        // The phone book finds departments too, but is faster than a look at each name.
        let candidates = LazyCell::new(|| HashSet::<u64>::from_iter(book.users_like(&words)));
        let has_name = |session: &SessionSummary| {
            candidates.contains(&session.user) && book.name_of(&session.sip).is_some_and(|name| words.finds_name(name))
        };
        let found = sessions.iter().filter(|(_, session)| any_text_has(&session.searched, &like) || has_name(session));
        let names = LazyCell::new(|| HashMap::from_iter(book.user_places()));
        let places = found.map(|(key, session)| {
            (order.map(|order| order.place(self.session_key(key, session, order.column, &names))), &session.sip, key)
        });
        let (page, total) = first_page(places, max);
        let keys = Vec::from_iter(page.into_iter().map(|(_, _, key)| key.clone()));
        drop(sessions);

        let mut views = Vec::new();
        for key in &keys {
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
    fn session_key(
        &self,
        key: &str,
        session: &SessionSummary,
        column: SessionColumn,
        names: &impl Deref<Target = HashMap<u64, (usize, usize)>>,
    ) -> Option<SessionKey> {
        let SessionSummary { user, sip, device, link, calls_count, .. } = session;
        let text = match column {
            SessionColumn::User if let Some(place) = names.get(user) => return Some(SessionKey::InBook(*place)),
            SessionColumn::User => sort_key(sip.trim_start_matches("sip:")),
            SessionColumn::Device => sort_key(device),
            SessionColumn::Calls => (*calls_count > 0).then(|| format!("{calls_count:06}")),
            SessionColumn::Node => sort_key(&self.node.records.node_of(self.node.records.owner_of(key)?)?),
            SessionColumn::Link => sort_key(link),
        };
        text.map(SessionKey::Text)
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
