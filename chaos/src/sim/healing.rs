//! After the faults: convergence, and the comparison of all views.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use lyncpin_cluster::store::FencedStore;
use openraft::ChangeMembers;
use tokio::time::{sleep, timeout};

use super::host::Machine;
use super::net::machine_of;
use super::plan::DATA;
use super::run::{CONVERGENCE_MS, World};
use super::run_log::log_line;
use super::users::{Person, device};
use crate::history::{Difference, EntryKind};

impl World {
    pub(super) fn leader(&self) -> Option<u64> {
        let leads = |machine: &&Rc<RefCell<Machine>>| {
            let machine = machine.borrow();
            !machine.is_paused() && machine.running().is_some_and(|running| running.replica.is_leader())
        };
        self.machines.iter().find(leads).map(|machine| machine.borrow().number)
    }

    /// Returns when one data node leads, all nodes have the same records, the voters are the three that run, and both
    /// data nodes are members and accept commands.
    pub(super) async fn converge(&self) {
        loop {
            sleep(Duration::from_millis(20)).await;
            self.replace_voters().await;
            if self.has_converged() && self.takes_commands().await && self.has_converged() {
                return;
            }
        }
    }

    /// Replaces the voter whose store was lost, as an operator would: adds the new one, removes the old one.
    pub(super) async fn replace_voters(&self) {
        let Some(leader) = self.leader() else { return };
        let Some(running) = self.machine(leader).borrow().running() else { return };
        let known = running.local.voters();
        for machine in &self.machines {
            let (number, id) = (machine.borrow().number, machine.borrow().id);
            let old = known.keys().copied().find(|known| machine_of(*known) == number && *known != id);
            if !machine.borrow().joins() || (known.contains_key(&id) && old.is_none()) {
                continue;
            }
            let voter = machine.borrow().voter.clone();
            let asked = self.machine(leader).borrow().request(move |running| async move {
                let raft = running.replica.raft();
                raft.add_learner(id, voter, true).await.ok()?;
                raft.change_membership(ChangeMembers::AddVoterIds([id].into()), false).await.ok()?;
                if let Some(old) = old {
                    raft.change_membership(ChangeMembers::RemoveVoters([old].into()), false).await.ok()?;
                }
                Some(())
            });
            // Err: retried.
            if matches!(timeout(Duration::from_millis(2_000), asked).await, Ok(Some(Some(())))) {
                log_line!(self.run_log, "voter {id} took the place of {old:?}");
            }
        }
    }

    fn has_converged(&self) -> bool {
        let Some(leader) = self.leader() else { return false };
        let all: Option<Vec<_>> = self.machines.iter().map(|machine| machine.borrow().running()).collect();
        let Some(all) = all else { return false };
        let members = all[0].replica.members();
        let first = all[0].replica.records().machine();
        let is_alone = |machine| self.gateways.node(machine).is_some_and(|node| node.serves_alone);
        members.len() == DATA.len()
            && !DATA.into_iter().any(is_alone)
            && all[..2].iter().all(|running| {
                members.iter().any(|member| Some(member.incarnation) == running.incarnation.get())
                    && running.replica.may_act()
            })
            && DATA.contains(&leader)
            && all.iter().all(|running| running.replica.leader().map(machine_of) == Some(leader))
            && all[1..].iter().all(|running| *running.replica.records().machine() == *first)
    }

    async fn takes_commands(&self) -> bool {
        for number in DATA {
            let asked = self
                .machine(number)
                .borrow()
                .request(|running| async move { running.replica.catch_up().await.is_ok() });
            if asked.await != Some(true) {
                return false;
            }
        }
        true
    }

    pub(super) fn describe_faults(&self) -> String {
        let nodes: Vec<String> = self
            .machines
            .iter()
            .map(|machine| {
                let machine = machine.borrow();
                match machine.running() {
                    Some(running) => format!(
                        "node {} voter {} follows {:?}, incarnation {:?}, may act {}, members {:?}",
                        machine.number,
                        machine.id,
                        running.replica.leader(),
                        running.incarnation.get(),
                        running.replica.may_act(),
                        running.replica.members()
                    ),
                    None => format!("node {} does not run", machine.number),
                }
            })
            .collect();
        format!("not healthy {CONVERGENCE_MS} ms after the last fault: {}", nodes.join("; "))
    }

    /// Users whose view differs from the PBX's.
    fn differences(&self) -> Vec<Difference> {
        let differs = |person: &Rc<Person>| {
            let pbx = self.pbx.calls_of(&device(person.number));
            let list = |calls: &BTreeMap<String, &str>| calls.iter().map(|(id, own)| format!("{id} {own}")).collect();
            let client: BTreeMap<String, &str> = person
                .client
                .with_view(|view| view.calls().iter().map(|call| (call.id.clone(), call.local.as_str())).collect());
            let user = device(person.number);
            (client != pbx).then(|| Difference { user, client: list(&client), pbx: list(&pbx), operator: None })
        };
        let of_pages = self.pages.iter().flat_map(|page| self.page_differences(page));
        self.people.iter().filter_map(differs).chain(of_pages).collect()
    }

    /// Compares the users' views with the PBX's calls until they are equal, for no longer than `within`.
    pub(super) async fn compare(self: Rc<Self>, within: Duration) {
        let agreed = async {
            while !self.differences().is_empty() {
                sleep(Duration::from_millis(20)).await;
            }
        };
        // Err: the remaining differences are recorded.
        let _ = timeout(within, agreed).await;
        let users = self.people.len() + self.pages.len();
        self.notes.add(EntryKind::Compared { users, differ: self.differences() });
    }
}
