//! Watches: the sessions without a client. A phone has at most one, which the phone page, programs and the journal share.
//!
//! [`machine`] decides which phones need one, and for whom. [`scheduler`] carries that out. Any node uses a watch through
//! [`control`], whichever node owns it.

pub mod control;
pub mod machine;
pub mod scheduler;

use std::sync::Arc;

use lyncpin_core::session::Session;
use lyncpin_core::session::control::Assignment;

use crate::actor::node::{Node, phone_links};
use crate::actor::record::{self, Expected, is_committed};
use crate::actor::router;
use crate::runtime;

/// Begins a watch at this node, and returns the key of its record. `None`: it has not begun, perhaps because another
/// node was faster. The watch claims its phone in the store, so no phone gets two.
async fn begin(node: &Arc<Node>, assignment: Assignment) -> Option<String> {
    let link = phone_links::link_of(node, assignment.appearance()?)?.name.clone();
    let watch = Session::watch(runtime::random()?, assignment, link, node.clock.now())?;
    let key = record::key(&watch.id);
    let version = match node.records.commit(&key, 0, record::claims(&watch), &watch).await {
        Ok(version) => version,
        Err(error) if error.is_definite() => return None,
        Err(_) => is_committed(node.clone(), watch.id.clone(), Expected::written(&watch)).await?,
    };
    // A drain may have begun meanwhile.
    if node.is_draining() && node.records.remove(&key, version).await.is_ok() {
        return None;
    }
    router::start(node, &watch.id);
    Some(key)
}
