//! Which sessions end when those of a node that was alone meet the replicated ones.

use std::collections::{BTreeMap, BTreeSet};

use crate::id::{SessionId, Timestamp};
use crate::machine::session::Session;

/// A session, and everything that it cannot share with another one.
#[derive(Clone, Debug)]
pub struct Contender {
    pub id: SessionId,
    pub began: Timestamp,
    /// Name and holder. Two sessions are rivals if a name has different holders.
    pub claims: Vec<(String, String)>,
}

impl Contender {
    pub fn of(session: &Session) -> Self {
        // A client without an epid is recognised by its Contact.
        let client = session.dialog.epid.as_deref().unwrap_or(&session.dialog.target);
        let (user, device) = (session.appearance.sip.to_ascii_lowercase(), &session.appearance.device);
        let endpoint = (format!("endpoint/{user}\n{client}\n{device}"), session.id.to_string());
        let claims = session.claims().into_iter().chain([endpoint]).collect();
        Self { id: session.id.clone(), began: session.began, claims }
    }
}

/// Replicated sessions, for a comparison with those of a node that was alone. `former` were in its log before it began
/// to serve alone. So they come first, also if all machines have restarted since with other clocks.
pub fn in_order_of_log(replicated: &[Contender], former: &BTreeSet<SessionId>) -> Vec<Contender> {
    let mut ordered = replicated.to_vec();
    for session in ordered.iter_mut().filter(|session| former.contains(&session.id)) {
        session.began = Timestamp(0);
    }
    ordered
}

/// The superseded sessions. Of two rivals, that is the one that began first: a client signs in again only after it has
/// given up its dialog. Sessions of the same list are not compared, because they have existed together.
pub fn superseded(local: &[Contender], replicated: &[Contender]) -> BTreeSet<SessionId> {
    let mut holders: BTreeMap<&str, Vec<(&str, &Contender)>> = BTreeMap::new();
    for session in replicated {
        for (name, holder) in &session.claims {
            holders.entry(name).or_default().push((holder, session));
        }
    }
    let mut superseded = BTreeSet::new();
    for session in local {
        for (name, holder) in &session.claims {
            let rivals = holders.get(name.as_str()).into_iter().flatten().filter(|(other, _)| other != holder);
            for (_, rival) in rivals {
                // The id decides a tie, so two nodes that rejoin together choose the same session.
                let is_first = (session.began, &session.id) < (rival.began, &rival.id);
                superseded.insert(if is_first { session.id.clone() } else { rival.id.clone() });
            }
        }
    }
    superseded
}
