//! Sign-in: decides how an INVITE outside a dialog is answered.

use lyncpin_protocol::csta::{Payload, Service, decode};
use lyncpin_protocol::id::SessionId;
use lyncpin_protocol::sip::{Message, NameAddr, reason_of};

use super::refusal::Refusal;
use super::transaction::{AnswerBody, OpenRequest, Retransmission, timeout_at};
use super::{Dialog, media};
use crate::people::access::{Denial, decide_for_lync};
use crate::people::user_index::Appearance;
use crate::people::user_profile::Choice;
use crate::session::effect::Effect;
use crate::session::input::FlowId;
use crate::session::{
    Context, LyncClient, Session, Unconfirmed, interval_too_short, record_routes, unknown_extension, warning,
};

/// The decision about the INVITE.
#[derive(Debug)]
pub enum SignIn {
    /// The session begins: commit it with its claims, then carry out the effects. If another user has claimed
    /// the station, answer with [`refuse`] instead.
    Welcome { session: Box<Session>, effects: Vec<Effect> },
    /// No session. `refusal`, for the counters, is set if the user or the line is the reason.
    Refused { response: Message, refusal: Option<Refusal>, user: String },
}

/// Decides on an INVITE without a To tag. `id` is new and random. `choice_of` returns the phone that a user has chosen,
/// and `link_of` a link to the user's phone system.
pub fn sign_in(
    cx: Context<'_>,
    id: SessionId,
    flow: FlowId,
    invite: &Message,
    open: &OpenRequest,
    choice_of: impl FnOnce(&str) -> Option<Choice>,
    link_of: impl FnOnce(Option<&str>) -> Option<String>,
) -> SignIn {
    let user = user_of(invite);
    let no = |response: Message, refusal| SignIn::Refused { response, refusal, user: user.clone() };
    let plain = |status: u16| {
        let mut response = open.response(status, reason_of(status), None);
        response.headers.push("Server", &cx.config.product);
        response
    };
    let bad = |reason: &str| {
        let mut response = plain(400);
        response.headers.push("Warning", warning(cx, reason));
        response
    };
    let unknown = unknown_extension(invite);
    if !unknown.is_empty() {
        let mut response = plain(420);
        response.headers.push("Unsupported", unknown.join(", "));
        return no(response, None);
    }
    if let Some((name, value)) = media::unreadable(invite) {
        let mut response = plain(415);
        response.headers.push(name, value);
        return no(response, None);
    }
    if let Some(response) = interval_too_short(cx, open, invite) {
        return no(response, None);
    }
    let (namespace, line) = match decode(&invite.body) {
        Ok(document) => match document.payload {
            Payload::Service(Service::RequestSystemStatus { line }) => (document.namespace.to_string(), line),
            _ => return no(bad("the INVITE's body must be RequestSystemStatus"), None),
        },
        Err(error) => return no(bad(&error.to_string()), None),
    };
    match decide_for_lync(&cx.config.user_index, &user) {
        Ok(()) => {}
        Err(Denial::Blocked) => return refuse(cx, open, Refusal::NoClientLicense, user),
        Err(_) => return refuse(cx, open, Refusal::UserUnknown, user),
    }
    let chosen = choice_of(&user);
    let appearance = match cx.config.user_index.chosen_appearance(&user, line.as_deref(), chosen.as_ref()) {
        Ok(appearance) => appearance,
        Err(refusal) => return refuse(cx, open, refusal, user),
    };
    let dialog = match Dialog::begin(invite, id.as_str(), cx.config, cx.now) {
        Ok(dialog) => dialog,
        Err(problem) => return no(bad(&problem.to_string()), None),
    };
    let Some(link) = link_of(appearance.system.as_deref()) else {
        return refuse(cx, open, Refusal::SystemUnknown, user);
    };
    let line = line.unwrap_or_else(|| appearance.line.clone());
    let mut session = Session::new(id, appearance, line, link, cx.now);
    let body = session.pbx.status_body(cx, &namespace);
    let routes = record_routes(invite);
    let client = session.client.insert(Box::new(LyncClient::new(dialog)));
    let message = client.dialog.accept(open, &routes, cx.config, Some(&body));
    client.remember(open, 200, AnswerBody::Xml(body.clone()));
    let retransmission = Retransmission::first(cx.now);
    client.unconfirmed = Some(Box::new(Unconfirmed {
        open: open.clone(),
        record_routes: routes,
        body,
        repeat_at: retransmission.at,
        interval_ms: retransmission.interval_ms,
        give_up_at: timeout_at(cx.now),
    }));
    SignIn::Welcome { session: Box::new(session), effects: vec![Effect::Respond { flow, message, others: Vec::new() }] }
}

/// The response to a user who may not have the line: 403 or 404, with the stable name of the reason.
pub fn refuse(cx: Context<'_>, open: &OpenRequest, refusal: Refusal, user: String) -> SignIn {
    let status = refusal.status();
    let mut response = open.response(status, reason_of(status), None);
    response.headers.push("Server", &cx.config.product);
    response.headers.push("Warning", warning(cx, refusal.name()));
    SignIn::Refused { response, refusal: Some(refusal), user }
}

/// The user who signs in: P-Asserted-Identity if the front end sends one, else From (RFC 3325 §9.1). Equal
/// addresses give equal strings (RFC 3261 §19.1.4).
fn user_of(invite: &Message) -> String {
    let asserted = invite
        .headers
        .values("P-Asserted-Identity")
        .filter_map(|value| NameAddr::parse(value).ok())
        .find(|address| matches!(address.uri.scheme.as_str(), "sip" | "sips"));
    let user = asserted.or_else(|| invite.headers.from().ok()).map(|address| address.uri);
    user.map(|uri| format!("{}:{}", uri.scheme, uri.address_of_record())).unwrap_or_default()
}

impl Session {
    /// The claims of this session. No other one may have its dialog, or watch the phone of a watch. A session that
    /// controls its phone also claims the station, which the same user may do several times.
    pub fn claims(&self) -> Vec<(String, String)> {
        let own = match &self.client {
            Some(client) => format!("dialog/{}/{}", client.dialog.call_id, client.dialog.remote_tag),
            None => self.appearance.watch_claim(),
        };
        let mut claims = vec![(own, self.id.to_string())];
        if self.client.is_some() || self.control.is_some() {
            claims.push((self.appearance.station_claim(), self.appearance.sip.to_ascii_lowercase()));
        }
        claims
    }
}

/// Begins the name of each claim on a station.
pub const STATION: &str = "station/";

impl Appearance {
    pub fn watch_claim(&self) -> String {
        format!("watch/{:016x}", self.phone_hash())
    }

    /// Its holder is the user's address in lower case.
    pub fn station_claim(&self) -> String {
        let Self { device, partition, system, .. } = self;
        match (partition, system) {
            (None, None) => format!("{STATION}{device}"),
            (Some(partition), None) => format!("{STATION}{device}/{partition}"),
            // Two phone systems may have a station of one name.
            (partition, Some(system)) => {
                format!("{STATION}{device}/{}/{system}", partition.as_deref().unwrap_or_default())
            }
        }
    }
}
