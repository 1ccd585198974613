//! The node's child that follows the user list, which all nodes share.

use std::sync::Arc;

use crate::actor::node::Node;
use crate::machine::rules::Rules;
use crate::supervision::child::Exit;
use crate::supervision::spec::ChildSpec;
use crate::users::UserList;

/// Follows the list, and sends this node's users file to the others.
pub(super) fn user_list_child(node: Arc<Node>, users: Arc<UserList>) -> ChildSpec {
    ChildSpec::new("user_list", move |starter| {
        let (node, users) = (node.clone(), users.clone());
        async move {
            starter.local_task(move |mut stop, _| async move {
                let publishing = async {
                    users.keep_file_published().await;
                    std::future::pending::<()>().await;
                };
                tokio::select! {
                    () = stop.stopped() => {}
                    () = users.follow(|| use_list(&node, &users)) => {}
                    () = publishing => {}
                    () = users.keep_phone_book() => {}
                }
                Exit::Normal
            });
            Ok(())
        }
    })
}

/// From now on users sign in with the present list.
pub(super) fn use_list(node: &Node, users: &UserList) {
    node.rules.rcu(|rules| match users.in_use().directory.clone() {
        same if Arc::ptr_eq(&same, &rules.directory) => rules.clone(),
        list => Arc::new(Rules { directory: list, ..(**rules).clone() }),
    });
}
