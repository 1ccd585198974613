//! Problems with the users file, and nodes whose users differ.

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::dialog::refusal::Refusal;
use lyncpin_http::feature::alerts::file_alert;
use lyncpin_http::{RefusalView, SeenNode, ServiceView, UsersFileView, UsersView};
use lyncpin_protocol::text::counted;

use super::UserList;
use crate::files::UsersFileWatch;

pub(crate) fn users_file_alert(users_file: &UsersFileWatch) -> Option<Alert> {
    let count = users_file.list().count;
    let message = format!("the users file is rejected, the last good one with {} stays in use", counted(count, "user"));
    file_alert(AlertKind::UsersFile, &message, &users_file.diagnostics())
        .or_else(|| file_alert(AlertKind::UsersFile, "the users file applies in part", users_file.skipped().as_slice()))
}

pub(super) fn users_view(users_file: &UsersFileWatch, users: &UserList) -> UsersView {
    let local_list = users_file.list();
    let in_use = users.in_use();
    let text = |digest: u64| format!("{digest:016x}");
    let counts = users.uses_own_file();
    let file =
        UsersFileView { count: local_list.count, digest: text(local_list.digest), is_new: local_list.is_new, counts };
    UsersView { count: in_use.user_index.len(), digest: text(in_use.digest), is_new: in_use.is_new(), file: Some(file) }
}

/// "node1 has 41 users, node2 has 40 users", if two nodes have different lists. A list that has just changed is
/// not compared, because the other node may not have read its file yet.
fn lists_that_differ(services: &[(&str, &ServiceView)]) -> Option<String> {
    let users = services.iter().filter_map(|(name, service)| Some((*name, service.users.as_ref()?)));
    differ(users.map(|(name, list)| (name, list.count, &list.digest, list.is_new)))
}

/// Describes how the nodes' own users files differ, and names the node whose file counts. `None` also if a node's
/// version does not report its file.
fn files_that_differ<'a>(services: &[(&'a str, &ServiceView)]) -> Option<(String, &'a str)> {
    let users = services.iter().filter_map(|(name, service)| Some((*name, service.users.as_ref()?)));
    let files: Vec<_> = users.map(|(name, list)| Some((name, list.file.as_ref()?))).collect::<Option<_>>()?;
    let (newest, _) = files.iter().find(|(_, file)| file.counts)?;
    let counts = differ(files.iter().map(|(name, file)| (*name, file.count, &file.digest, file.is_new)))?;
    Some((counts, newest))
}

/// Name, number of users, digest, and whether the list is new.
fn differ<'a>(lists: impl Iterator<Item = (&'a str, usize, &'a String, bool)>) -> Option<String> {
    let lists: Vec<_> = lists.collect();
    let (_, _, first, _) = lists.first()?;
    let differ = lists.iter().any(|(_, _, digest, _)| digest != first);
    let is_new = lists.iter().any(|(.., is_new)| *is_new);
    let counts: Vec<String> =
        lists.iter().map(|(name, count, ..)| format!("{name} has {}", counted(count, "user"))).collect();
    (differ && !is_new).then(|| counts.join(", "))
}

/// Two nodes with different users files, or with different users: a user who is in one list only is served there
/// and refused by the other node.
pub fn users_differ(nodes: &[SeenNode]) -> Option<Alert> {
    let services = nodes.iter().filter_map(|node| Some((node.name.as_str(), node.status.as_ref()?.service.as_ref()?)));
    let services = Vec::from_iter(services);
    if let Some((counts, newest)) = files_that_differ(&services) {
        let message = format!(
            "the nodes have different users files: {counts}; all nodes use the file of {newest}, which was changed last"
        );
        let remedy = format!(
            "copy the users file of {newest} to the other node; if the other file is right, copy that one to {newest}"
        );
        return Some(Alert::new(AlertKind::UsersDiffer, message, remedy));
    }
    let counts = lists_that_differ(&services)?;
    let message =
        format!("the nodes have different users: {counts}; a user of one list only is refused by the other node");
    let remedy =
        "install the same version on both nodes; until then, copy the users file that is right to the other node";
    Some(Alert::new(AlertKind::UsersDiffer, message, remedy))
}

/// Corrects the advice to add a user whom the other node already has.
pub fn correct_refusal_advice(refusals: &mut [RefusalView], services: &[(&str, &ServiceView)]) {
    let counts = files_that_differ(services).map(|(counts, _)| counts).or_else(|| lists_that_differ(services));
    let Some(counts) = counts else { return };
    for refusal in
        refusals.iter_mut().filter(|one| Refusal::OF_USER_LIST.iter().any(|of_lists| of_lists.name() == one.reason))
    {
        refusal.remedy = format!(
            "the nodes have different users ({counts}): copy the users file that is right to both; if that does not help, {}",
            refusal.remedy
        );
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_http::NodeView;

    use super::*;

    fn service(count: usize, digest: &str, is_new: bool) -> ServiceView {
        ServiceView {
            users: Some(UsersView { count, digest: digest.into(), is_new, file: None }),
            ..ServiceView::default()
        }
    }

    fn seen(id: u64, service: Option<ServiceView>) -> SeenNode {
        let name = format!("node{id}");
        let message = Some(NodeView { name: name.clone(), service, ..NodeView::default() });
        SeenNode { id, name, role: String::new(), address: String::new(), lag: Some(0), status: message }
    }

    #[test]
    fn two_lists_are_compared_and_a_pending_change_is_no_difference() {
        let reported = |one: ServiceView, other: ServiceView| {
            users_differ(&[seen(1, Some(one)), seen(2, Some(other)), seen(3, None)]).map(|alert| alert.message)
        };
        let message = reported(service(41, "a", false), service(40, "b", false)).unwrap();
        assert!(message.contains("node1 has 41 users, node2 has 40 users"), "{message}");
        assert!(reported(service(40, "a", false), service(40, "b", false)).is_some(), "as many, and others");
        for (one, other) in [
            (service(40, "a", false), service(40, "a", false)),
            (service(41, "a", true), service(40, "b", false)),
            // The other node is starting.
            (service(41, "a", false), ServiceView::default()),
        ] {
            assert_eq!(reported(one.clone(), other.clone()), None, "{one:?} {other:?}");
        }
    }

    #[test]
    fn of_two_files_the_one_that_counts_is_named_and_copied() {
        let with_file = |count: usize, counts: bool| {
            let digest = count.to_string();
            let file = Some(UsersFileView { count, digest, is_new: false, counts });
            ServiceView {
                users: Some(UsersView { count: 41, digest: "a".into(), is_new: false, file }),
                ..ServiceView::default()
            }
        };
        let reported =
            |one, other| users_differ(&[seen(1, Some(with_file(41, one))), seen(2, Some(with_file(40, other)))]);
        let alert = reported(true, false).unwrap();
        assert!(alert.message.contains("node1 has 41 users, node2 has 40 users; all nodes use the file of node1"));
        assert!(alert.remedy.starts_with("copy the users file of node1 to the other node"), "{}", alert.remedy);
        assert!(reported(false, true).unwrap().message.contains("the file of node2"));
        assert_eq!(users_differ(&[seen(1, Some(with_file(41, true))), seen(2, Some(with_file(41, true)))]), None);
    }

    #[test]
    fn a_user_missing_from_one_list_gets_its_own_remedy() {
        let refusal = |reason: &str| RefusalView {
            at_ms: 1,
            node: "node2".into(),
            user: "sip:alice@contoso.com".into(),
            line: String::new(),
            reason: reason.into(),
            remedy: "add the user".into(),
            client: String::new(),
            ..RefusalView::default()
        };
        let one = service(41, "a", false);
        let other = service(40, "b", false);
        let mut refusals = ["user_unknown", "station_in_use_by_another_user"].map(refusal);
        correct_refusal_advice(&mut refusals, &[("node1", &one), ("node2", &other)]);
        let hint = &refusals[0].remedy;
        assert!(hint.contains("node1 has 41 users, node2 has 40 users") && hint.ends_with("add the user"), "{hint}");
        assert_eq!(refusals[1].remedy, "add the user", "no list has to do with it");
        let mut same = [refusal("user_unknown")];
        correct_refusal_advice(&mut same, &[("node1", &one), ("node2", &one)]);
        assert_eq!(same[0].remedy, "add the user");
    }
}
