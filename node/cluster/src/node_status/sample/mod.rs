//! Samples the load, memory and disk space of this machine.

pub mod memory;
mod processes;

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use memory::Memory;
use node_base::runtime::now;
use protocol::cluster::node_status::StatusReport;
use protocol::id::NodeId;
use sysinfo::System;

use super::availability::MachineUse;
use super::gpu_load::GpuLoad;
use super::user_activity::UserActivity;

/// Why sampling failed.
#[derive(Debug, thiserror::Error)]
#[error("cannot read the free space of the disk that holds {path}: {source}")]
pub struct Error {
    path: PathBuf,
    source: io::Error,
}

/// Maximum number of files to visit when measuring the scratch folder.
const FILES_MAX: usize = 20_000;

/// Sampler with the counters of the previous sample, from which the load is computed.
#[derive(Debug)]
pub struct Sampler {
    node: NodeId,
    data_dir: PathBuf,
    system: System,
    share: Share,
    processes: processes::Meter,
    /// `None` unless the node renders only while the machine is idle.
    user_activity: Option<UserActivity>,
    gpu_load: GpuLoad,
}

/// The part of its machine that a node can use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Share {
    pub cores: u16,
    /// Memory that a farm manager has allocated, possibly without enforcing it with a cgroup.
    pub memory_bytes: Option<u64>,
}

impl Share {
    /// The share that this process's cgroups and CPU affinity allow.
    pub fn of_process() -> Self {
        let cores = std::thread::available_parallelism();
        Self {
            cores: cores.map_or(1, |n| u16::try_from(n.get()).unwrap_or(u16::MAX)),
            memory_bytes: None,
        }
    }

    /// The memory in bytes, also limited by the machine and the cgroups; 0 if unknown.
    pub fn total_memory_bytes(self) -> u64 {
        memory::total_bytes().min(self.memory_bytes.unwrap_or(u64::MAX))
    }
}

impl Sampler {
    /// Creates a sampler. With `polite`, it also detects user input and the load of other programs.
    pub fn new(node: NodeId, data_dir: PathBuf, share: Share, polite: bool) -> Self {
        let mut system = System::new();
        system.refresh_cpu_usage();
        Self {
            node,
            data_dir,
            system,
            share,
            processes: processes::Meter::default(),
            user_activity: polite.then(UserActivity::new),
            gpu_load: GpuLoad::default(),
        }
    }

    /// Load that other programs have put on each GPU since the last call, in thousandths.
    pub(super) fn gpu_load(&mut self) -> BTreeMap<String, u16> {
        self.gpu_load.others_permille()
    }

    /// Samples the current memory and disk space, and the load since the previous sample. Also
    /// returns how much users and other programs have used the machine in that time.
    ///
    /// # Errors
    /// The free space of the data folder's disk cannot be read.
    pub fn sample(&mut self) -> Result<(StatusReport, MachineUse), Error> {
        self.system.refresh_cpu_usage();
        self.system.refresh_memory();
        let disk = rustix::fs::statvfs(&self.data_dir).map_err(|errno| Error {
            path: self.data_dir.clone(),
            source: errno.into(),
        })?;
        let has_all_cores = usize::from(self.share.cores) >= self.system.cpus().len();
        let load = if has_all_cores && self.user_activity.is_none() {
            processes::Load::default()
        } else {
            self.processes.measure(self.share.cores)
        };
        let others = MachineUse {
            processors_permille: load.others_permille,
            touched: self.user_activity.as_mut().is_some_and(UserActivity::moved),
            ..MachineUse::default()
        };
        let mut memory = memory::available(Memory {
            total_bytes: self.system.total_memory(),
            used_bytes: self.system.used_memory(),
        });
        if let Some(total_bytes) = self.share.memory_bytes
            && total_bytes < memory.total_bytes
        {
            memory = Memory {
                total_bytes,
                used_bytes: processes::resident_bytes().min(total_bytes),
            };
        }
        let vitals = StatusReport {
            cpu_permille: if has_all_cores {
                permille(self.system.global_cpu_usage())
            } else {
                load.own_permille
            },
            memory_total_bytes: memory.total_bytes,
            memory_used_bytes: memory.used_bytes,
            disk_total_bytes: disk.f_blocks.saturating_mul(disk.f_frsize),
            // Excludes the blocks reserved for root.
            disk_free_bytes: disk.f_bavail.saturating_mul(disk.f_frsize),
            scratch_bytes: size_of(&self.data_dir.join("scratch")),
            ..StatusReport::empty(self.node, now())
        };
        Ok((vitals, others))
    }
}

/// Total size of a folder with one subfolder of files for each render attempt.
fn size_of(folder: &Path) -> u64 {
    let mut sum = 0_u64;
    let mut left = FILES_MAX;
    let mut folders = vec![folder.to_owned()];
    while let Some(folder) = folders.pop() {
        // Skip a folder that is gone: its render attempt may have just ended.
        let Ok(entries) = std::fs::read_dir(folder) else {
            continue;
        };
        for entry in entries.flatten() {
            if left == 0 {
                return sum;
            }
            left -= 1;
            match entry.metadata() {
                Ok(of) if of.is_dir() => folders.push(entry.path()),
                Ok(of) => sum = sum.saturating_add(of.len()),
                Err(_) => {}
            }
        }
    }
    sum
}

/// Converts a percentage from `sysinfo` to whole thousandths.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "clamped to 0..=1000 before"
)]
fn permille(percent: f32) -> u16 {
    (percent * 10.0).clamp(0.0, 1000.0).round() as u16
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_and_disk_space_are_sampled() {
        let mut sampler = Sampler::new(NodeId(1), std::env::temp_dir(), Share::of_process(), true);
        let (vitals, others) = sampler.sample().unwrap();
        assert!(others.processors_permille <= 1000);
        assert!(vitals.cpu_permille <= 1000);
        assert!(vitals.memory_used_bytes <= vitals.memory_total_bytes);
        assert!(vitals.memory_total_bytes > 0);
        assert!(vitals.disk_free_bytes <= vitals.disk_total_bytes);
        assert!(vitals.disk_total_bytes > 0);
        let mut lost = Sampler::new(
            NodeId(1),
            "/nowhere/at/all".into(),
            Share::of_process(),
            false,
        );
        assert!(lost.sample().is_err());
    }

    #[test]
    fn the_size_of_unfinished_work_is_counted() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("a")).unwrap();
        std::fs::write(folder.path().join("a/1"), [0; 7]).unwrap();
        std::fs::write(folder.path().join("2"), [0; 5]).unwrap();
        assert_eq!(size_of(folder.path()), 12);
        assert_eq!(size_of(Path::new("/nowhere/at/all")), 0);
    }

    #[test]
    fn load_stays_within_its_bounds() {
        assert_eq!(permille(12.34), 123);
        assert_eq!(permille(101.0), 1000);
        assert_eq!(permille(f32::NAN), 0);
    }
}
