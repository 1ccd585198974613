//! Finds the user or device to trace from what the administrator typed.

use std::time::Duration;

use lyncpin_core::people::user_index::{UserIndex, address_of_record, user_hash};
use lyncpin_http::{ApiError, Backend, Refusal};
use lyncpin_node::actor::record;
use lyncpin_node::trace::{Filter, LineKind, Tracing};
use lyncpin_protocol::id::SessionId;

use super::NodeBackend;
use crate::gateway::routes::trace::TraceRequest;

/// Traces the messages of one user until the result is dropped. It searches all sessions, so call it as a scan.
pub(crate) fn follow(backend: &dyn Backend, mut request: TraceRequest) -> Result<Tracing, ApiError> {
    let Some(NodeBackend { node, name, features, .. }) = NodeBackend::of(backend) else {
        return Err(Refusal::TracesNoUser { who: request.who }.into());
    };
    if let Some(sip) = features.accounts.sip_of_mail(&request.who) {
        request.who = sip;
    }
    let who = request.who.trim();
    let whom = found(&node.session_config.load().user_index, who)
        .ok_or_else(|| Refusal::UnknownUser { who: who.to_owned() })?;
    let users = Vec::from_iter(whom.users.iter().map(|user| user_hash(user)));
    let mut served_by = Vec::new();
    for (key, session) in features.users.states.sessions(&node.records).iter() {
        let has_device = whom.devices.iter().any(|device| device.eq_ignore_ascii_case(&session.device));
        if users.contains(&Some(session.user)) || has_device {
            let owner = node.records.owner_of(key).and_then(|owner| node.records.node_of(owner));
            served_by.push(owner.map_or_else(|| "nobody".to_owned(), |node| node.to_string()));
            whom.meet(SessionId::new(key.trim_start_matches(record::PREFIX)));
        }
    }
    served_by.sort();
    served_by.dedup();
    let begun = LineKind::Begun {
        node: name.to_owned(),
        users: whom.users.clone(),
        devices: whom.devices.clone(),
        served_by,
        shows_numbers: request.shows_numbers,
        ends_in_s: request.for_s,
    };
    let tracing = node.tap.begin(whom, begun, request.shows_numbers, Duration::from_secs(request.for_s));
    tracing.map_err(ApiError::failed)
}

/// A full SIP address is traced even if it is not in the user list: the trace then shows why the user is refused.
fn found(user_list: &UserIndex, who: &str) -> Option<Filter> {
    let is_uri = who.get(..4).is_some_and(|scheme| scheme.eq_ignore_ascii_case("tel:"));
    if !is_uri && address_of_record(who).is_some() {
        let devices = user_list.appearances_of(who).map(|entry| entry.device.to_owned());
        return Some(Filter::new([who.to_owned()], devices));
    }
    let devices: Vec<_> = user_list
        .systems()
        .into_iter()
        .filter_map(|system| Some((system, user_list.device_of_number(who, system)?)))
        .collect();
    let is_named = |sip: &str| address_of_record(sip).is_some_and(|(user, _)| user.eq_ignore_ascii_case(who));
    let is_meant = |entry: &lyncpin_core::people::user_index::AppearanceRef<'_>| {
        is_named(entry.sip)
            || entry.line.eq_ignore_ascii_case(who)
            || devices
                .iter()
                .any(|(system, device)| entry.system == *system && entry.device.eq_ignore_ascii_case(device))
    };
    let entries: Vec<_> = user_list.iter().filter(is_meant).collect();
    let users = entries.iter().map(|entry| entry.sip.to_owned());
    let devices = entries.iter().map(|entry| entry.device.to_owned());
    (!entries.is_empty()).then(|| Filter::new(users, devices))
}

#[cfg(test)]
mod tests {
    use lyncpin_core::people::user_index::Appearance;

    use super::*;

    fn user_list() -> UserIndex {
        let entry = |sip: &str, line: &str, device: &str| Appearance {
            sip: sip.into(),
            line: line.into(),
            device: device.into(),
            partition: None,
            licensed: true,
            system: None,
        };
        UserIndex::new([
            entry("sip:alice@contoso.com", "tel:+14255550101;ext=5101", "5101"),
            entry("sip:bob@contoso.com", "tel:+14255550102;ext=5102", "SEP5102"),
            entry("sip:boss@contoso.com", "tel:+14255550102;ext=5102", "SEP5102"),
        ])
        .unwrap()
    }

    #[test]
    fn a_user_a_line_a_number_and_a_device_name_the_same() {
        let user_list = user_list();
        for who in ["alice", "ALICE@contoso.com", "sip:alice@contoso.com", "tel:+14255550101;ext=5101", "5101"] {
            let whom = found(&user_list, who).unwrap_or_else(|| panic!("{who}"));
            assert_eq!((whom.users, whom.devices), (vec!["alice@contoso.com".into()], vec!["5101".into()]), "{who}");
        }
        let shared = found(&user_list, "sep5102").unwrap();
        assert_eq!(shared.users, ["bob@contoso.com", "boss@contoso.com"]);
        assert_eq!(shared.devices, ["SEP5102"]);
    }

    #[test]
    fn an_unknown_user_is_traced_only_by_a_full_address() {
        let whom = found(&user_list(), "sip:nobody@contoso.com").unwrap();
        assert_eq!((whom.users, whom.devices), (vec!["nobody@contoso.com".into()], vec![]));
        assert!(found(&user_list(), "nobody").is_none() && found(&user_list(), "5999").is_none());
    }
}
