//! Whether the entered users fit into the memory that this node may use. A refused import is better than a node that
//! is killed at each start.

use std::fs;
use std::path::Path;

use rlimit::Resource;

use crate::config::Problem;
use crate::machine::user_list::ListedUser;

const MB: u64 = 1024 * 1024;
/// The peak of a node during an import and until its company directory is made, with the allocator's reserves: without
/// users, for each entered user, and for each byte of a user's texts. REFERENCE.md has measurements.
const BASE_BYTES: u64 = 50 * MB;
const USER_BYTES: u64 = 2_000;
const BYTES_PER_TEXT_BYTE: u64 = 3;
/// Further memory for a user in the replicated log, and for a user whose record is replaced.
const REPLICATED_BYTES: u64 = 400;
const CHANGED_BYTES: u64 = 1_500;
/// Memory for a row while its file is read, without its texts.
const ROW_BYTES: u64 = 550;
/// A file that needs less is always read, so that a full node can still be corrected.
const SMALL_BYTES: u64 = 16 * MB;
/// An import that writes fewer users needs little memory beside what the node holds anyway.
const WRITTEN_MIN: usize = 1_000;

/// Entered users, and the bytes of their texts.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Size {
    pub users: usize,
    text_bytes: usize,
}

impl Size {
    pub fn add(&mut self, user: &ListedUser) {
        let entry = user.appearance.borrowed();
        let texts = [entry.sip, entry.line, entry.device].into_iter().chain(entry.partition).chain(entry.system);
        self.users += 1;
        self.text_bytes += texts.chain(user.person.texts()).map(str::len).sum::<usize>();
    }

    /// The warning for an import that leaves this list, if the node would exceed its limit.
    pub fn too_large(self, new: usize, changed: usize, is_replicated: bool) -> Option<Problem> {
        let limit = (new + changed >= WRITTEN_MIN).then(limit_bytes)??;
        let of_users = self.users as u64 * (USER_BYTES + if is_replicated { REPLICATED_BYTES } else { 0 });
        let needed =
            BASE_BYTES + of_users + self.text_bytes as u64 * BYTES_PER_TEXT_BYTE + changed as u64 * CHANGED_BYTES;
        let (users, needed_mb, limit_mb) = (self.users, needed.div_ceil(MB), limit / MB);
        let allowed = format!(
            "with {users} entered users, this import needs about {needed_mb} MB; the node is limited to {limit_mb} MB"
        );
        let remedy = "raise the memory limit of each node and of the witness, or import fewer users";
        (needed > limit).then(|| Problem::warning("memory", "memory").allowed(allowed).remedy(remedy))
    }
}

/// The node cannot read a file beside what it holds now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "reading this file needs about {needed_mb} MB, and the node has {free_mb} MB left below its memory limit; \
     divide the file, or raise the limit"
)]
pub(super) struct NoRoom {
    needed_mb: u64,
    free_mb: u64,
}

/// Checks that the node can take this many more bytes.
pub(super) fn check_room(needed: u64) -> Result<(), NoRoom> {
    let free = || {
        let status = fs::read_to_string("/proc/self/status").ok()?;
        let held_kb = status.lines().find_map(|line| line.strip_prefix("RssAnon:"))?.trim_end_matches("kB").trim();
        Some(limit_bytes()?.saturating_sub(held_kb.parse::<u64>().ok()? * 1024))
    };
    match (needed > SMALL_BYTES).then(free).flatten() {
        Some(free) if needed > free => Err(NoRoom { needed_mb: needed.div_ceil(MB), free_mb: free / MB }),
        _ => Ok(()),
    }
}

/// The memory that the rows of a file need beside the file.
pub(super) fn reading_bytes(file: &[u8], users_max: usize) -> u64 {
    let rows = memchr::memchr_iter(b'\n', file).count().min(users_max) as u64;
    // Another encoding is converted first, to as many as three bytes for each one.
    let copies = if std::str::from_utf8(file).is_ok() { 1 } else { 3 };
    rows * ROW_BYTES + copies * file.len() as u64
}

/// The lowest limit of this process and of its control groups. `None`: there is none.
fn limit_bytes() -> Option<u64> {
    let own = [Resource::AS, Resource::DATA].into_iter().filter_map(|resource| resource.get_soft().ok());
    let groups = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
    own.filter(|limit| *limit != rlimit::INFINITY).chain(limit_of_groups(&groups, Path::new("/sys/fs/cgroup"))).min()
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
