//! Whether the entered users fit into the memory that this node may use. A refused import is better than a node that
//! is killed at each start.

use std::fs;
use std::path::Path;

use rlimit::Resource;

use crate::config::Problem;
use crate::machine::user_list::ListedUser;

const MB: u64 = 1024 * 1024;
/// The peak of a node without users, for each entered user, and for each byte of a user's texts. Measured during
/// imports that change all users; the allocator's reserves are included.
const BASE_BYTES: u64 = 60 * MB;
const USER_BYTES: u64 = 2_000;
const BYTES_PER_TEXT_BYTE: u64 = 6;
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

    /// The warning for an import that writes `written` users and leaves this list, if that exceeds the node's limit.
    pub fn too_large(self, written: usize) -> Option<Problem> {
        let limit = (written >= WRITTEN_MIN).then(limit_bytes)??;
        let needed = BASE_BYTES + self.users as u64 * USER_BYTES + self.text_bytes as u64 * BYTES_PER_TEXT_BYTE;
        let (users, needed_mb, limit_mb) = (self.users, needed.div_ceil(MB), limit / MB);
        (needed > limit).then(|| {
            Problem::warning("memory", "memory")
                .allowed(format!(
                    "{users} entered users need about {needed_mb} MB, and this node is limited to {limit_mb} MB"
                ))
                .remedy("raise the memory limit of each node and of the witness, or import fewer users")
        })
    }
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
