//! Log-in, sessions, stations, licences, subscriptions, statuses and the list of users.

use std::net::SocketAddr;
use std::sync::Arc;

use hyper::header::{ACCEPT_LANGUAGE, CONTENT_LENGTH, COOKIE, HOST, HeaderMap, RANGE};
use hyper::{Method, Uri};
use lyncpin_protocol::csta::Service;
use percent_encoding::percent_decode_str;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::sessions::{Queue, Session};
use super::{Centre, State, statuses};
use crate::pbx::SharedPbx;

const LICENCE_AVAILABLE: u64 = 2;
const LICENCE_NOT_ASSIGNED: u64 = 3;
const STATION_IN_USE_BY_ANOTHER_USER: u64 = 7;
/// Wrong passwords after which an account is locked.
const FAILURES_MAX: u32 = 5;
/// A user with this in their name has no client licence.
pub const WITHOUT_LICENCE: &str = "unlicensed";

#[derive(Debug)]
pub struct Answer {
    pub status: u16,
    pub body: Value,
    pub cookie: Option<String>,
    /// Which part of a list the body has.
    pub range: Option<String>,
}

impl Answer {
    pub(crate) fn new(status: u16, body: Value) -> Self {
        Self { status, body, cookie: None, range: None }
    }

    pub(crate) fn refused(status: u16, id: &str, message: &str) -> Self {
        Self::new(status, json!({"errorId": id, "message": message}))
    }
}

/// `Err`: refused.
pub type Answered = Result<Answer, Answer>;

pub struct ApiRequest {
    pub server: usize,
    pub peer: SocketAddr,
    pub method: Method,
    pub uri: Uri,
    pub headers: HeaderMap,
    pub body: Value,
}

impl ApiRequest {
    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
    }

    pub(crate) fn session_id(&self) -> &str {
        self.uri.path().split('/').nth(2).unwrap_or_default()
    }

    /// The path after the session id, decoded.
    fn segments(&self) -> Vec<String> {
        self.uri.path().split('/').skip(3).map(decoded).collect()
    }

    pub(crate) fn text(&self, member: &str) -> Result<&str, Answer> {
        let missing = || Answer::refused(400, "error.request.invalidRepresentation.missingRequiredParameter", member);
        self.body[member].as_str().filter(|text| !text.is_empty()).ok_or_else(missing)
    }
}

fn decoded(segment: &str) -> String {
    percent_decode_str(segment).decode_utf8_lossy().into_owned()
}

pub fn done() -> Answered {
    Ok(Answer::new(200, Value::Null))
}

pub fn not_found() -> Answer {
    Answer::refused(404, "error.request.notFound", "there is no such resource")
}

impl Centre {
    pub(crate) fn answer(&self, request: &ApiRequest) -> Answered {
        self.check_form(request)?;
        if request.uri.path() == "/icws/connection" {
            return self.log_in(request);
        }
        let mut state = self.state();
        state.remove_idle();
        let is_due = |end: &str, left: u32| left > 0 && request.uri.path().ends_with(end);
        if let Some((_, (status, left))) = state.refusals.iter_mut().find(|(end, (_, left))| is_due(end, *left)) {
            *left -= 1;
            return Err(Answer::refused(*status, "error.server", "The request cannot be served."));
        }
        let gone = || Answer::refused(401, "error.request.sessionNotFound", "the session does not exist any more");
        let id = request.session_id().to_owned();
        let session =
            state.sessions.get_mut(&id).filter(|session| session.server == request.server).ok_or_else(gone)?;
        if request.header("ININ-ICWS-CSRF-Token") != session.token || request.header(COOKIE.as_str()) != session.cookie
        {
            return Err(Answer::refused(401, "error.request.invalidToken", "token or cookie is missing or wrong"));
        }
        session.last_request = Instant::now();
        let segments = request.segments();
        let path: Vec<&str> = segments.iter().map(String::as_str).collect();
        if session.is_ended {
            let last = (path == ["messaging", "messages"]).then(|| state.sessions.remove(&id)).flatten();
            return last.map(|last| Answer::new(200, Vec::from(last.messages).into())).ok_or_else(gone);
        }
        let answered = match (request.method.as_str(), &path[..]) {
            ("GET", ["connection"]) => Ok(Answer::new(200, json!({"connectionState": 1}))),
            ("DELETE", ["connection"]) => {
                state.sessions.remove(&id);
                done()
            }
            ("PUT", ["connection", "station"]) => self.log_on(&mut state, &id, request),
            ("POST", ["licenses"]) => licences(&mut state, &id, request),
            ("GET", ["messaging", "messages"]) => {
                let messages: Vec<Value> = session.messages.drain(..).collect();
                Ok(Answer::new(200, messages.into()))
            }
            (method, ["messaging", "subscriptions", "queues", name]) => subscribe(session, method, name, request),
            ("PUT", ["messaging", "subscriptions", "status", "user-statuses"]) => {
                let users = request.body["userIds"].as_array().into_iter().flatten().filter_map(Value::as_str);
                // The documents leave the answer to an unknown name open. This is the worst case.
                if users.clone().any(|user| self.0.pbx.device(user.trim_end_matches(WITHOUT_LICENCE)).is_none()) {
                    return Err(Answer::refused(400, "error.request.invalidRepresentation", "A user does not exist."));
                }
                session.users = users.map(|user| (user.to_owned(), None)).collect();
                done()
            }
            ("PUT", ["messaging", "subscriptions", "status", "status-messages"]) => {
                session.follows_status_list = true;
                done()
            }
            ("GET", ["configuration", "users"]) => users_page(&self.0.pbx, request),
            ("GET", ["status", "status-messages"]) => Ok(Answer::new(200, statuses::list(&state.status_texts))),
            (method, ["status", "user-statuses", user]) => self.status(&mut state, &id, method, user, request),
            ("POST", ["interactions", rest @ ..]) | ("PUT", ["interactions", rest @ ..]) => {
                self.interaction(&mut state, &id, rest, request)
            }
            _ => {
                state.complaints.insert("a resource that does not exist");
                Err(not_found())
            }
        };
        drop(state);
        if request.method != Method::GET {
            self.refresh();
        }
        answered
    }

    /// The rules of HTTP that a proxy such as IIS applies, and members that the SDK does not have.
    fn check_form(&self, request: &ApiRequest) -> Result<(), Answer> {
        let complaints = &mut self.state().complaints;
        if request.header(HOST.as_str()).rsplit(':').next().is_none_or(|port| port.parse::<u16>().is_err()) {
            complaints.insert("Host without the port");
        }
        if request.body.get("rightsFilter").is_some() {
            complaints.insert("a member that does not exist");
        }
        if [Method::POST, Method::PUT].contains(&request.method) && !request.headers.contains_key(CONTENT_LENGTH) {
            complaints.insert("no Content-Length");
            return Err(Answer::new(411, Value::Null));
        }
        Ok(())
    }

    fn log_in(&self, request: &ApiRequest) -> Answered {
        let others = self.0.servers.iter().enumerate().filter(|(at, _)| *at != request.server);
        let others: Vec<&str> = others.map(|(_, server)| server.host.as_str()).collect();
        let mut state = self.state();
        if state.active != request.server {
            return Err(Answer::new(
                503,
                json!({
                    "errorId": "error.server.notAcceptingConnections", "message": "this server is not active",
                    "alternateHostList": others,
                }),
            ));
        }
        if request.header(ACCEPT_LANGUAGE.as_str()).is_empty() {
            return Err(Answer::refused(400, "error.request.missingHeader", "Accept-Language"));
        }
        if request.text("__type")? != "urn:inin.com:connection:icAuthConnectionRequestSettings" {
            return Err(Answer::refused(400, "error.request.invalidRepresentation", "__type"));
        }
        request.text("applicationName")?;
        let (user, password) = (request.text("userID")?, request.text("password")?);
        let is_agent = self.0.pbx.device(user.trim_end_matches(WITHOUT_LICENCE)).is_some();
        let is_authenticated = match &self.0.credentials {
            Some((account, secret)) => secret == password && (is_agent || account == user),
            None => true,
        };
        let failures = state.failures.entry(user.to_owned()).or_default();
        if !is_authenticated || *failures >= FAILURES_MAX {
            *failures += 1;
            return Err(Answer::refused(
                400,
                "error.request.connection.authenticationFailure",
                "The authentication process failed.",
            ));
        }
        *failures = 0;
        state.last_id += 1;
        let id = state.last_id;
        let session = Session::new(request.server, user, id);
        let (token, cookie) = (session.token.clone(), session.cookie.clone());
        state.sessions.insert(id.to_string(), session);
        let messaging = if state.is_polled { 1 } else { 2 };
        let body = json!({
            "csrfToken": token, "sessionId": id.to_string(), "userID": user, "userDisplayName": user,
            "icServer": self.0.servers[request.server].name, "alternateHostList": others,
            "features": [{"featureId": "messaging", "version": messaging}, {"featureId": "interactions", "version": 13}],
        });
        Ok(Answer { cookie: Some(cookie), ..Answer::new(201, body) })
    }

    fn log_on(&self, state: &mut State, id: &str, request: &ApiRequest) -> Answered {
        let kind = request.text("__type")?.rsplit(':').next().unwrap_or_default();
        let station = match kind {
            "workstationSettings" => request.text("workstation")?.to_owned(),
            "remoteNumberSettings" => request.text("remoteNumber")?.to_owned(),
            _ => return Err(Answer::refused(400, "error.request.invalidRepresentation", "__type")),
        };
        if kind == "workstationSettings" && self.0.pbx.device(&station).is_none() {
            return Err(Answer::refused(404, "-2147221496", "The station does not exist."));
        }
        let user = state.sessions.get(id).map(|session| session.user.clone()).unwrap_or_default();
        let is_taken = state.other_user(&station, &user);
        if let Some(session) = state.sessions.get_mut(id) {
            session.taken_station = is_taken.then(|| station.clone());
        }
        if is_taken {
            return Err(Answer::refused(400, "error.station.inUse", "Another user is logged on to the station."));
        }
        state.take_station(id, &station);
        Ok(Answer::new(200, json!({"id": station, "extension": user, "stationSetting": 1})))
    }

    fn status(&self, state: &mut State, id: &str, method: &str, user: &str, request: &ApiRequest) -> Answered {
        if method == "GET" {
            let mut status = statuses::of(&self.0.pbx, user, state.statuses.get(user));
            status.station = state.stations().remove(user);
            return Ok(Answer::new(200, statuses::written(user, &status)));
        }
        // An application may have the right to set any user's status.
        let is_application = |session: &Session| self.0.pbx.device(&session.user).is_none();
        if state.sessions.get(id).is_none_or(|session| session.user != user && !is_application(session)) {
            return Err(Answer::refused(403, "error.request.forbidden", "the status of another user"));
        }
        let requested = request.text("statusId")?;
        let forwards = statuses::effect(requested).is_some_and(|(_, forwards)| forwards);
        let to = if forwards { Some(request.text("forwardNumber")?.to_owned()) } else { None };
        if state.sessions.get(id).is_some_and(is_application) {
            *state.sets.entry(user.to_owned()).or_default() += 1;
        }
        self.set_status(state, request.server, request.peer, user, requested, to).ok_or_else(not_found)?;
        Ok(Answer::new(202, json!({"requestId": "1"})))
    }

    /// `None`: there is no such status.
    pub(super) fn set_status(
        &self,
        state: &mut State,
        server: usize,
        peer: SocketAddr,
        user: &str,
        requested: &str,
        to: Option<String>,
    ) -> Option<()> {
        let (on, forwards) = statuses::effect(requested)?;
        let (device, forwarding_type) = (user.to_owned(), "forwardImmediate".to_owned());
        let forwarding = Service::SetForwarding { device, forwarding_type, activate: forwards, to: to.clone() };
        for service in [Service::SetDoNotDisturb { device: user.to_owned(), on }, forwarding] {
            self.0.pbx.serve(&self.0.servers[server].name, peer, user, service);
        }
        let (id, forward_number) = (requested.to_owned(), to.unwrap_or_default());
        let status = statuses::UserStatus {
            id,
            changed_at: statuses::now(),
            forward_number,
            ..statuses::of(&self.0.pbx, user, state.statuses.get(user))
        };
        state.statuses.insert(user.to_owned(), status);
        Some(())
    }
}

fn licences(state: &mut State, id: &str, request: &ApiRequest) -> Answered {
    let Some(session) = state.sessions.get_mut(id) else { return Err(not_found()) };
    let status = match () {
        () if session.user.ends_with(WITHOUT_LICENCE) => LICENCE_NOT_ASSIGNED,
        () if session.taken_station.is_some() => STATION_IN_USE_BY_ANOTHER_USER,
        () => LICENCE_AVAILABLE,
    };
    let is_available = status == LICENCE_AVAILABLE;
    session.has_licence |= is_available;
    let request = request.body["licenseList"].as_array().into_iter().flatten();
    let results: Vec<Value> = request
        .map(|name| json!({"licenseName": name, "isAvailable": is_available, "licenseStatus": status, "errorDetails": ""}))
        .collect();
    Ok(Answer::new(200, json!({"licenseOperationResultList": results})))
}

fn subscribe(session: &mut Session, method: &str, name: &str, request: &ApiRequest) -> Answered {
    if method == "DELETE" {
        session.queues.remove(name);
        return Ok(Answer::new(204, Value::Null));
    }
    let queue = &request.body["queueIds"][0];
    let (Some(1), Some(user)) = (queue["queueType"].as_u64(), queue["queueName"].as_str()) else {
        return Err(Answer::refused(400, "error.request.invalidRepresentation", "queueIds"));
    };
    let names = request.body["attributeNames"].as_array().into_iter().flatten();
    let names = names.filter_map(Value::as_str).map(str::to_owned).collect();
    session.queues.insert(name.to_owned(), Queue { user: user.to_owned(), names, sent: None, fault: None });
    done()
}

// The list of all users, page by page. Each phone has one.

/// Users in one answer, as in a real contact centre.
const PAGE_MAX: usize = 200;

pub fn users_page(pbx: &SharedPbx, request: &ApiRequest) -> Answered {
    let wrong = |member: &str| Answer::refused(400, "error.request.invalidParameter", member);
    let query = request.uri.query().unwrap_or_default();
    if !query.split('&').any(|parameter| parameter == "select=extension") {
        return Err(wrong("select"));
    }
    let range = request.header(RANGE.as_str());
    let (first, last): (usize, usize) = match range.strip_prefix("items=").and_then(|range| range.split_once('-')) {
        Some((first, last)) => (first.parse().map_err(|_| wrong("Range"))?, last.parse().map_err(|_| wrong("Range"))?),
        None if range.is_empty() => (0, PAGE_MAX - 1),
        None => return Err(wrong("Range")),
    };
    let (extensions, total) = pbx.extensions(first, PAGE_MAX.min(last.saturating_add(1).saturating_sub(first)));
    let user = |extension: &Arc<str>| {
        json!({
            "configurationId": {"id": extension, "displayName": format!("Agent {extension}")},
            "extension": extension,
        })
    };
    let items: Vec<Value> = extensions.iter().map(user).collect();
    let range = format!("items {first}-{}/{total}", (first + items.len()).saturating_sub(1));
    Ok(Answer { range: Some(range), ..Answer::new(200, json!({"items": items})) })
}
