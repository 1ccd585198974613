//! Shares the connections of one listener between its clients.
//!
//! An address has no fixed limit, because NAT or a balancer may give all people one address. If the listener is full,
//! a new connection displaces another one:
//!
//! 1. The address with the most waiting connections loses the one that has waited longest for a request.
//! 2. If that is the new connection, an address with at least two connections more loses its newest one.
//! 3. Otherwise the new connection is refused.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap, VecDeque};
use std::net::IpAddr;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;
use tokio::time::Instant;

/// Connections beyond the limit. If there are more, the oldest is closed at once.
pub(super) const SURPLUS_MAX: usize = 64;

/// ```text
/// Served ── displaced ──▶ Surplus ── too many of them ──▶ Closed
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ConnectionState {
    Served,
    /// It is closed soon. Until then, health checks are answered and other requests get 503.
    Surplus,
    Closed,
}

pub(super) struct Connections {
    connections_max: usize,
    table: Mutex<Table>,
}

#[derive(Default)]
struct Table {
    next_id: u64,
    /// By id, so the oldest is first.
    served: BTreeMap<u64, Arc<Connection>>,
    surplus: VecDeque<Arc<Connection>>,
}

pub(super) struct Connection {
    id: u64,
    address: IpAddr,
    /// Whether the node waits for the client, and since when the client has made no progress.
    activity: Mutex<(bool, Instant)>,
    state: watch::Sender<ConnectionState>,
}

/// A connection's place in the table, until this is dropped.
pub(super) struct Admitted {
    all: Arc<Connections>,
    pub connection: Arc<Connection>,
}

/// The connections of one address.
#[derive(Default)]
struct Share {
    all: usize,
    waiting: usize,
    longest_waiting: Option<(Instant, u64)>,
    newest: u64,
}

impl Connections {
    pub fn new(connections_max: usize) -> Arc<Self> {
        Arc::new(Self { connections_max, table: Mutex::default() })
    }

    pub fn admit(self: &Arc<Self>, address: IpAddr) -> Admitted {
        let mut table = self.table();
        let (id, activity) = (table.next_id, Mutex::new((true, Instant::now())));
        let connection =
            Arc::new(Connection { id, address, activity, state: watch::Sender::new(ConnectionState::Served) });
        table.next_id += 1;
        table.served.insert(id, connection.clone());
        if table.served.len() > self.connections_max {
            let displaced = table.displaced_by(&connection);
            table.make_surplus(displaced);
        }
        Admitted { all: self.clone(), connection }
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.table.lock()
    }
}

impl Table {
    /// The id of the connection that loses its place.
    fn displaced_by(&self, new: &Connection) -> u64 {
        let mut shares: HashMap<IpAddr, Share> = HashMap::new();
        for connection in self.served.values() {
            let share = shares.entry(connection.address).or_default();
            (share.all, share.newest) = (share.all + 1, connection.id);
            if let (true, since) = *connection.activity() {
                let current = (since, connection.id);
                share.waiting += 1;
                share.longest_waiting = Some(share.longest_waiting.map_or(current, |other| other.min(current)));
            }
        }
        let most_waiting =
            shares.values().max_by_key(|share| (share.waiting, share.all, Reverse(share.longest_waiting)));
        if let Some((_, id)) = most_waiting.and_then(|share| share.longest_waiting).filter(|(_, id)| *id != new.id) {
            return id;
        }
        let current = shares.get(&new.address).map_or(0, |share| share.all);
        let largest = shares.values().filter(|share| share.all > current).max_by_key(|share| (share.all, share.newest));
        largest.map_or(new.id, |share| share.newest)
    }

    fn make_surplus(&mut self, id: u64) {
        let Some(connection) = self.served.remove(&id) else { return };
        connection.state.send_replace(ConnectionState::Surplus);
        self.surplus.push_back(connection);
        if self.surplus.len() > SURPLUS_MAX
            && let Some(oldest) = self.surplus.pop_front()
        {
            oldest.state.send_replace(ConnectionState::Closed);
        }
    }
}

impl Connection {
    pub fn state(&self) -> watch::Receiver<ConnectionState> {
        self.state.subscribe()
    }

    /// `true`: the node waits for a request, or for the rest of one.
    pub fn set_waiting(&self, is_waiting: bool) {
        self.activity().0 = is_waiting;
    }

    /// The client has completed a request, or has sent a good part of one.
    pub fn note_progress(&self) {
        self.activity().1 = Instant::now();
    }

    fn activity(&self) -> MutexGuard<'_, (bool, Instant)> {
        self.activity.lock()
    }
}

impl Drop for Admitted {
    fn drop(&mut self) {
        let (mut table, id) = (self.all.table(), self.connection.id);
        if table.served.remove(&id).is_none() {
            table.surplus.retain(|other| other.id != id);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A letter is an address: `A` has a request in progress, `a` waits. The last connection finds the listener full.
    /// Returns the position of the one that loses its place.
    fn displaced(connections: &str) -> usize {
        let all = Connections::new(connections.len() - 1);
        let admit = |letter: u8| {
            let admitted = all.admit([10, 0, 0, letter.to_ascii_lowercase()].into());
            admitted.connection.set_waiting(letter.is_ascii_lowercase());
            admitted
        };
        let admitted: Vec<Admitted> = connections.bytes().map(admit).collect();
        admitted.iter().position(|one| *one.connection.state().borrow() == ConnectionState::Surplus).unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn the_client_that_holds_the_most_loses_a_connection() {
        for (connections, expected, reason) in [
            ("baaac", 1, "the oldest silent connection of the address that has the most of them"),
            ("AAaaa", 2, "behind a balancer, streams stay and a silent connection goes"),
            ("AAAAbb", 4, "a flood displaces its own connections, not the balancer's streams"),
            ("AAAAb", 3, "an address with all connections gives one up"),
            ("AAAAa", 4, "and gets no further one"),
            ("AAAba", 4, "not even that of a client whose request is on its way"),
            ("AABb", 3, "equal shares stay"),
        ] {
            assert_eq!(displaced(connections), expected, "{connections}: {reason}");
        }
    }

    #[tokio::test]
    async fn surplus_connections_are_bounded_and_closed_ones_leave_no_trace() {
        let all = Connections::new(1);
        let admitted: Vec<Admitted> = (0..SURPLUS_MAX + 2).map(|_| all.admit([10, 0, 0, 1].into())).collect();
        let states: Vec<ConnectionState> = admitted.iter().map(|one| *one.connection.state().borrow()).collect();
        assert_eq!(
            states,
            [&[ConnectionState::Closed][..], &[ConnectionState::Surplus; SURPLUS_MAX], &[ConnectionState::Served]]
                .concat()
        );
        drop(admitted);
        let table = all.table();
        assert!(table.served.is_empty() && table.surplus.is_empty());
    }
}
