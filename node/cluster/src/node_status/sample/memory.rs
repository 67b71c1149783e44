//! Memory available to this process, limited by the machine or by its cgroup.

use std::fs;
use std::path::{Path, PathBuf};

/// Mount point of the cgroup hierarchy.
const GROUPS: &str = "/sys/fs/cgroup";
const OWN: &str = "/proc/self/cgroup";

/// Total and used memory in bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Memory {
    pub total_bytes: u64,
    pub used_bytes: u64,
}

/// Returns the memory available to this process: `machine`, or the cgroup's limit if that is lower.
pub fn available(machine: Memory) -> Memory {
    let own = fs::read_to_string(OWN).unwrap_or_default();
    limited(machine, Path::new(GROUPS), &own)
}

/// Total memory for this process in bytes; 0 if unknown.
pub fn total_bytes() -> u64 {
    let mut system = sysinfo::System::new();
    system.refresh_memory();
    let machine = Memory {
        total_bytes: system.total_memory(),
        used_bytes: system.used_memory(),
    };
    available(machine).total_bytes
}

/// File names used by one cgroup version, and its controller name in `/proc/self/cgroup`.
struct Version {
    folder: &'static str,
    controller: &'static str,
    limit: &'static str,
    used: &'static str,
    /// Field of `memory.stat` for page cache, which the kernel frees when needed.
    cached: &'static str,
}

const VERSIONS: [Version; 2] = [
    Version {
        folder: "",
        controller: "",
        limit: "memory.max",
        used: "memory.current",
        cached: "inactive_file",
    },
    Version {
        folder: "memory",
        controller: "memory",
        limit: "memory.limit_in_bytes",
        used: "memory.usage_in_bytes",
        cached: "total_inactive_file",
    },
];

/// Returns the lowest limit of the cgroup `own` and its ancestors, or the machine's memory if that
/// is lower.
fn limited(machine: Memory, groups: &Path, own: &str) -> Memory {
    let narrowest = VERSIONS.iter().flat_map(|version| {
        let root = groups.join(version.folder);
        let group = root.join(group(own, version.controller));
        // Check all ancestors up to the root. In a container, the path may be the cgroup's path on
        // the host, and the container's limit is then found at the root.
        let around: Vec<PathBuf> = group
            .ancestors()
            .take_while(|folder| folder.starts_with(&root))
            .map(Path::to_owned)
            .collect();
        around.into_iter().filter_map(|folder| {
            let total_bytes = number(&folder.join(version.limit))?;
            let cached = stat(&folder.join("memory.stat"), version.cached).unwrap_or(0);
            let used = number(&folder.join(version.used)).unwrap_or(0);
            Some(Memory {
                total_bytes,
                used_bytes: used.saturating_sub(cached).min(total_bytes),
            })
        })
    });
    let narrowest = narrowest.min_by_key(|memory| memory.total_bytes);
    narrowest
        .filter(|memory| memory.total_bytes < machine.total_bytes)
        .unwrap_or(machine)
}

/// Extracts the group's path from lines such as `4:cpu,memory:/docker/1` and `0::/user.slice`.
fn group<'a>(own: &'a str, controller: &str) -> &'a str {
    let mut lines = own.lines().filter_map(|line| {
        let (_, rest) = line.split_once(':')?;
        rest.split_once(':')
    });
    let found = lines.find(|(names, _)| names.split(',').any(|name| name == controller));
    found.map_or("", |(_, path)| path.trim_start_matches('/'))
}

/// Reads a limit; `None` if there is none, which the kernel writes as `max`.
fn number(file: &Path) -> Option<u64> {
    fs::read_to_string(file).ok()?.trim().parse().ok()
}

fn stat(file: &Path, key: &str) -> Option<u64> {
    let text = fs::read_to_string(file).ok()?;
    let mut fields = text.lines().filter_map(|line| line.split_once(' '));
    fields.find(|(name, _)| *name == key)?.1.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const MACHINE: Memory = Memory {
        total_bytes: 64 << 30,
        used_bytes: 20 << 30,
    };

    /// Writes `files` into a folder that stands for `/sys/fs/cgroup`, and checks the result.
    fn check(files: &[(&str, &str)], own: &str, total_bytes: u64, used_bytes: u64) {
        let folder = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let file = folder.path().join(name);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, text).unwrap();
        }
        let expected = Memory {
            total_bytes,
            used_bytes,
        };
        assert_eq!(limited(MACHINE, folder.path(), own), expected);
    }

    #[test]
    fn a_container_has_its_memory_limit() {
        let files = [
            ("memory.max", "1073741824\n"),
            ("memory.current", "900\n"),
            ("memory.stat", "anon 500\ninactive_file 300\n"),
        ];
        check(&files, "0::/\n", 1 << 30, 600);
        let files = [
            ("memory/memory.limit_in_bytes", "1073741824\n"),
            ("memory/memory.usage_in_bytes", "900\n"),
            ("memory/memory.stat", "total_inactive_file 300\n"),
        ];
        let own = "5:cpu,cpuacct:/docker/ab\n4:memory:/docker/ab\n0::/docker/ab\n";
        check(&files, own, 1 << 30, 600);
    }

    #[test]
    fn a_service_has_the_lowest_limit_of_its_groups() {
        let files = [
            ("system.slice/memory.max", "2147483648"),
            ("system.slice/memory.current", "70"),
            ("system.slice/reelmesh.service/memory.max", "max"),
            ("system.slice/reelmesh.service/memory.current", "50"),
        ];
        let own = "0::/system.slice/reelmesh.service\n";
        check(&files, own, 2 << 30, 70);
    }

    #[test]
    fn without_a_limit_the_memory_is_that_of_the_machine() {
        let none = [("memory/memory.limit_in_bytes", "9223372036854771712")];
        check(&none, "4:memory:/", 64 << 30, 20 << 30);
        check(&[("memory.max", "max")], "0::/", 64 << 30, 20 << 30);
        check(&[], "", 64 << 30, 20 << 30);
    }
}
