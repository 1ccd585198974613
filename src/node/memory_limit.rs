//! Whether users and contacts fit into the memory that a voter may use. A refused import or file is better than a node
//! that is killed at each start.
//!
//! The estimates are peaks until the phone book is made, with the allocator's reserves. benches/import_memory.py
//! measures them.

use std::fs;
use std::path::Path;

use lyncpin_config::{Config, Diagnostic};
use lyncpin_core::people::phone_book::Contact;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_list::Person;
use rustix::process::{Resource, getrlimit};
use serde::{Deserialize, Serialize};

const MB: u64 = 1024 * 1024;
/// A voter without users.
const BASE_BYTES: u64 = 50 * MB;
/// An entered user at a single node. A pair adds [`REPLICATED`].
const MANUAL: Cost = Cost { person: 2_300, text_byte: 4 };
const REPLICATED: Cost = Cost { person: 400, text_byte: 0 };
/// An entered user at a witness, which has only the record.
const WITNESSED: Cost = Cost { person: 1_000, text_byte: 2 };
/// Further memory for an entered user whose record is replaced.
const CHANGED_BYTES: u64 = 1_500;
/// A person of a file, while the next version of the file replaces it. A pair adds [`FILE_REPLICATED`].
pub const FILE_USER: Cost = Cost { person: 1_100, text_byte: 10 };
pub const FILE_CONTACT: Cost = Cost { person: 1_900, text_byte: 9 };
const FILE_REPLICATED: Cost = Cost { person: 700, text_byte: 7 };
/// Memory for a row while its file is read, without its texts.
const ROW_BYTES: u64 = 550;
/// A file that needs less is always read, so that a full node can still be corrected.
const SMALL_BYTES: u64 = 16 * MB;
/// An import that writes fewer users needs little memory beside what the node holds anyway.
const WRITTEN_MIN: usize = 1_000;

/// Bytes of memory for each person, and for each byte of a person's texts.
#[derive(Clone, Copy, Debug)]
pub struct Cost {
    person: u64,
    text_byte: u64,
}

/// The memory that a voter may use.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemoryLimit {
    voter: String,
    is_witness: bool,
    bytes: u64,
}

impl MemoryLimit {
    /// The memory limit of this process. `None`: it has none.
    pub fn own(voter: &str, is_witness: bool) -> Option<Self> {
        Some(Self { voter: voter.to_owned(), is_witness, bytes: limit_bytes()? })
    }
}

/// A number of people, and the bytes of their texts.
#[derive(Clone, Copy, Debug, Default)]
pub struct ListSize {
    pub people: usize,
    text_bytes: usize,
}

impl ListSize {
    pub fn add_user(&mut self, appearance: &Appearance, person: &Person) {
        let entry = appearance.borrowed();
        let texts = [entry.sip, entry.line, entry.device].into_iter().chain(entry.partition).chain(entry.system);
        self.add(texts.chain(person.texts()));
    }

    pub fn add_contact(&mut self, contact: &Contact) {
        self.add(contact.numbers.iter().map(String::as_str).chain(contact.person.texts()));
    }

    fn add<'t>(&mut self, texts: impl Iterator<Item = &'t str>) {
        self.people += 1;
        self.text_bytes += texts.map(str::len).sum::<usize>();
    }

    fn bytes(self, cost: Cost) -> u64 {
        self.people as u64 * cost.person + self.text_bytes as u64 * cost.text_byte
    }

    /// The warning for an import that leaves these entered users, if a voter would exceed its limit. `others`: the known
    /// limits of the other voters; `None` at a single node.
    pub fn too_large(self, new: usize, changed: usize, others: Option<&[MemoryLimit]>) -> Option<Diagnostic> {
        if new + changed < WRITTEN_MIN {
            return None;
        }
        let at_node = self.bytes(MANUAL) + others.map_or(0, |_| self.bytes(REPLICATED));
        let exceeded = |MemoryLimit { voter, is_witness, bytes }: &MemoryLimit| {
            let of_users = if *is_witness { self.bytes(WITNESSED) } else { at_node };
            let needed = BASE_BYTES + of_users + changed as u64 * CHANGED_BYTES;
            let users = self.people;
            let needed_mb = needed.div_ceil(MB);
            let limit_mb = bytes / MB;
            (needed > *bytes).then(|| {
                format!(
                    "with {users} entered users, {voter} needs about {needed_mb} MB; it is limited to {limit_mb} MB"
                )
            })
        };
        let allowed =
            MemoryLimit::own("this node", false).iter().chain(others.unwrap_or_default()).find_map(exceeded)?;
        let hint = "raise the memory limit of each node and of the witness, or import fewer users";
        Some(Diagnostic::warning("memory", "memory").allowed(allowed).remedy(hint))
    }
}

/// The node cannot take a file beside what it holds now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("reading this file needs about {needed_mb} MB, and the node has {free_mb} MB left below its memory limit")]
pub struct NoRoom {
    needed_mb: u64,
    free_mb: u64,
}

/// The memory of this process at one moment.
#[derive(Clone, Copy, Debug)]
pub struct Room {
    limit: u64,
    held: u64,
    /// People in use whom the file replaces.
    replaced: usize,
}

impl Room {
    /// Call it before the file is read.
    pub fn now() -> Self {
        Self { limit: limit_bytes().unwrap_or(u64::MAX), held: held_bytes().unwrap_or_default(), replaced: 0 }
    }

    /// The file replaces a list of this many people. The estimate for that list included its replacement.
    pub fn replacing(self, people: usize) -> Self {
        Self { replaced: people, ..self }
    }

    pub fn free_bytes(self) -> u64 {
        self.limit.saturating_sub(self.held)
    }

    /// Checks that the node can take this many more bytes.
    pub fn check(self, needed: u64) -> Result<(), NoRoom> {
        let free = self.free_bytes();
        if needed > SMALL_BYTES && needed > free {
            Err(NoRoom { needed_mb: needed.div_ceil(MB), free_mb: free / MB })
        } else {
            Ok(())
        }
    }

    /// An empty buffer for a file. The allocation can fail after the check: a limit of the process also counts pages
    /// that are not in use, and another file may be read at the same time.
    pub fn buffer(self, length: u64) -> Result<Vec<u8>, NoRoom> {
        self.check(length)?;
        let mut buffer = Vec::new();
        buffer.try_reserve_exact(length as usize).map_err(|_| NoRoom { needed_mb: length.div_ceil(MB), free_mb: 0 })?;
        Ok(buffer)
    }

    /// Checks that this file and its rows fit, before they are parsed.
    pub fn check_rows(self, file: &[u8], rows_max: usize) -> Result<(), NoRoom> {
        let lines = b"\n\r".map(|end| memchr::memchr_iter(end, file).count());
        let rows = lines[0].max(lines[1]).min(rows_max).saturating_sub(self.replaced);
        // Another encoding is converted first, to as many as three bytes for each one.
        let copies = if std::str::from_utf8(file).is_ok() { 2 } else { 4 };
        self.check(rows as u64 * ROW_BYTES + copies * file.len() as u64)
    }

    /// Checks that the people of a file fit, and that a file of their size can replace them later.
    pub fn check_list(self, list: ListSize, cost: Cost, config: &Config) -> Result<(), NoRoom> {
        let is_replicated = !config.cluster.voter.is_empty();
        let needed = list.bytes(cost) + if is_replicated { list.bytes(FILE_REPLICATED) } else { 0 };
        let of_replaced = needed / list.people.max(1) as u64 * self.replaced as u64;
        Self { held: self.held.saturating_sub(of_replaced).max(BASE_BYTES), ..self }.check(needed)
    }
}

/// The memory of this process that the kernel cannot take back.
fn held_bytes() -> Option<u64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let held_kb = status.lines().find_map(|line| line.strip_prefix("RssAnon:"))?.trim_end_matches("kB").trim();
    Some(held_kb.parse::<u64>().ok()? * 1024)
}

/// The lowest limit of this process and of its control groups. `None`: there is none.
fn limit_bytes() -> Option<u64> {
    let of_process = [Resource::As, Resource::Data].into_iter().filter_map(|resource| getrlimit(resource).current);
    let groups = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
    of_process.chain(limit_of_groups(&groups, Path::new("/sys/fs/cgroup"))).min()
}

/// `groups`: as in `/proc/self/cgroup`, see cgroups(7). In a container, `root` is the container's own group.
fn limit_of_groups(groups: &str, root: &Path) -> Option<u64> {
    let of_line = |line: &str| {
        let (controllers, group) = line.split_once(':')?.1.split_once(":/")?;
        let (folder, file) = match controllers {
            "" => (root.to_owned(), "memory.max"),
            "memory" => (root.join("memory"), "memory.limit_in_bytes"),
            _ => return None,
        };
        let limit = |group: &Path| fs::read_to_string(folder.join(group).join(file)).ok()?.trim().parse::<u64>().ok();
        Path::new(group).ancestors().filter_map(limit).min()
    };
    groups.lines().filter_map(of_line).min()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_can_be_replaced_by_one_of_its_size_and_leaves_less_room_for_others() {
        let check = |held_mb: u64, replaced: usize, people: usize| {
            let list = ListSize { people, text_bytes: people * 45 };
            Room { limit: 512 * MB, held: held_mb * MB, replaced }.check_list(list, FILE_CONTACT, &Config::default())
        };
        assert_eq!(check(15, 0, 200_000), Ok(()));
        assert_eq!(check(400, 200_000, 200_000), Ok(()));
        assert_eq!(check(200, 0, 200_000), Err(NoRoom { needed_mb: 440, free_mb: 312 }), "beside many users");
        assert_eq!(check(600, 0, 5_000), Ok(()), "a small file corrects a full node");
    }

    #[test]
    fn the_lowest_limit_of_a_group_and_its_parents_counts() {
        let root = tempfile::tempdir().unwrap();
        for (file, limit) in [
            ("system.slice/memory.max", "700\n"),
            ("system.slice/lyncpin.service/memory.max", "max\n"),
            ("memory/memory.limit_in_bytes", "500\n"),
        ] {
            fs::create_dir_all(root.path().join(file).parent().unwrap()).unwrap();
            fs::write(root.path().join(file), limit).unwrap();
        }
        let groups = ["0::/system.slice/lyncpin.service\n", "5:cpu:/\n4:memory:/docker/1f\n", "0::/\n"];
        assert_eq!(groups.map(|groups| limit_of_groups(groups, root.path())), [Some(700), Some(500), None]);
    }
}
