//! Measures the load that other programs put on the hardware encoders.
//!
//! AMD and Intel drivers list the usage of each process and engine in `/proc` (`drm-usage-stats` in
//! the kernel documentation); NVIDIA provides it through NVML.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Instant;

use nvml_wrapper::Nvml;

/// Cumulative encoder time in nanoseconds, by device, DRM client and engine.
type EncoderUse = BTreeMap<(String, String, String), u64>;

#[derive(Debug)]
pub(super) struct Encoders {
    /// Path of `/proc`; `None` if the machine has no GPU.
    processes: Option<PathBuf>,
    before: Option<(Instant, EncoderUse)>,
    nvidia: Option<Nvidia>,
}

impl Encoders {
    pub(super) fn new() -> Self {
        Self {
            processes: Path::new("/dev/dri").exists().then(|| "/proc".into()),
            before: None,
            nvidia: Nvidia::open(),
        }
    }

    /// Load of the busiest encoder since the last call, in thousandths, without the child processes
    /// of this node.
    pub(super) fn others_permille(&mut self) -> u16 {
        let nvidia = self.nvidia.as_mut().map_or(0, Nvidia::others_permille);
        let Some(processes) = &self.processes else {
            return nvidia;
        };
        let now = (Instant::now(), uses(processes, std::process::id()));
        let before = self.before.replace(now);
        let (Some((then, before)), Some((now, uses))) = (before, &self.before) else {
            return nvidia;
        };
        let passed_ns = now.duration_since(then).as_nanos();
        nvidia.max(busiest(&before, uses, passed_ns))
    }
}

/// Encoder usage of processes that are not children of `own`.
fn uses(processes: &Path, own: u32) -> EncoderUse {
    let mut uses = EncoderUse::new();
    let Ok(entries) = fs::read_dir(processes) else {
        return uses;
    };
    for process in entries.flatten() {
        let name = process.file_name();
        let Some(id) = name.to_str().and_then(|name| name.parse::<u32>().ok()) else {
            continue;
        };
        // Only root can read the files of other users' processes.
        let Ok(files) = fs::read_dir(process.path().join("fdinfo")) else {
            continue;
        };
        if id == own || parent(&process.path()) == Some(own) {
            continue;
        }
        for file in files.flatten() {
            let target = process.path().join("fd").join(file.file_name());
            if fs::read_link(target).is_ok_and(|target| target.starts_with("/dev/dri"))
                && let Ok(text) = fs::read_to_string(file.path())
            {
                uses.extend(engines(&text));
            }
        }
    }
    uses
}

fn parent(process: &Path) -> Option<u32> {
    let stat = fs::read_to_string(process.join("stat")).ok()?;
    // The program name is in parentheses, and may itself contain any character.
    let (_, rest) = stat.rsplit_once(')')?;
    rest.split_whitespace().nth(1)?.parse().ok()
}

/// Parses the encoder engines from the `fdinfo` of one open device. Several file descriptors of a
/// process can belong to the same DRM client, which the driver identifies by a number.
fn engines(text: &str) -> EncoderUse {
    let fields: BTreeMap<&str, &str> = (text.lines())
        .filter_map(|line| line.split_once(':'))
        .map(|(key, value)| (key, value.trim()))
        .collect();
    let field = |key: &str| fields.get(key).copied().unwrap_or_default().to_owned();
    let (device, client) = (field("drm-pdev"), field("drm-client-id"));
    let engines = fields.iter().filter_map(|(key, value)| {
        let engine = key.strip_prefix("drm-engine-")?;
        // Intel's `video` engine encodes and decodes; AMD has `enc`, `enc_1` and so on.
        let encodes = engine == "video" || engine.starts_with("enc");
        let used_ns = value.strip_suffix(" ns")?.parse().ok()?;
        encodes.then(|| ((device.clone(), client.clone(), engine.to_owned()), used_ns))
    });
    engines.collect()
}

fn busiest(before: &EncoderUse, now: &EncoderUse, passed_ns: u128) -> u16 {
    let mut engines: BTreeMap<(&str, &str), u128> = BTreeMap::new();
    for (key, used_ns) in now {
        // A new DRM client has no earlier reading, so its usage counts from the next call on.
        let since = before
            .get(key)
            .map_or(0, |then| used_ns.saturating_sub(*then));
        *engines.entry((&key.0, &key.2)).or_default() += u128::from(since);
    }
    let most_ns = engines.into_values().max().unwrap_or(0);
    u16::try_from(most_ns * 1000 / passed_ns.max(1)).map_or(1000, |share| share.min(1000))
}

/// Owner of a process that uses the encoder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Owner {
    Node,
    Other,
    /// Not in `/proc`: inside a container, process ids differ from those of the host, which the
    /// driver reports.
    Unknown,
}

fn owner(processes: &Path, own: u32, id: u32) -> Owner {
    let process = processes.join(id.to_string());
    if id == own || parent(&process) == Some(own) {
        Owner::Node
    } else if process.exists() {
        Owner::Other
    } else {
        Owner::Unknown
    }
}

/// Load that other programs put on one GPU's encoder, from `uses` in percent. Unknown processes
/// count as this node's while it encodes on the GPU; otherwise the node would pause because of its
/// own renders.
fn others_percent(uses: &[(Owner, u32)], node_encodes: bool) -> u32 {
    let is_others = |owner| match owner {
        Owner::Node => false,
        Owner::Other => true,
        Owner::Unknown => !node_encodes,
    };
    let others = uses.iter().filter(|(owner, _)| is_others(*owner));
    others.map(|(_, percent)| percent).sum()
}

/// Whether a child of `own` has an NVIDIA GPU open.
fn has_gpu_open(processes: &Path, own: u32) -> bool {
    let is_gpu = |file: &fs::DirEntry| {
        fs::read_link(file.path())
            .is_ok_and(|target| target.to_string_lossy().starts_with("/dev/nvidia"))
    };
    let processes = fs::read_dir(processes).into_iter().flatten().flatten();
    processes
        .filter(|process| parent(&process.path()) == Some(own))
        .filter_map(|process| fs::read_dir(process.path().join("fd")).ok())
        .any(|files| files.flatten().any(|file| is_gpu(&file)))
}

/// NVIDIA GPUs, whose driver reports the usage of each process.
#[derive(Debug)]
struct Nvidia {
    library: Nvml,
    /// Timestamp of the newest sample, by GPU index.
    seen: BTreeMap<u32, u64>,
}

impl Nvidia {
    /// Returns `None` if the machine has no NVIDIA GPU.
    fn open() -> Option<Self> {
        // The unversioned name of the library exists only in development packages.
        let library = Nvml::builder()
            .lib_path("libnvidia-ml.so.1".as_ref())
            .init();
        Some(Self {
            library: library.ok()?,
            seen: BTreeMap::new(),
        })
    }

    fn others_permille(&mut self) -> u16 {
        let (processes, own) = (Path::new("/proc"), std::process::id());
        let mut most = 0;
        for gpu in 0..self.library.device_count().unwrap_or(0) {
            let Ok(device) = self.library.device_by_index(gpu) else {
                continue;
            };
            let seen = self.seen.entry(gpu).or_default();
            let samples = device.process_utilization_stats(*seen).unwrap_or_default();
            // The newest sample of each process, in percent.
            let mut newest = BTreeMap::new();
            for sample in &samples {
                *seen = sample.timestamp.max(*seen);
                newest.insert(sample.pid, sample.enc_util.min(100));
            }
            let uses: Vec<_> = (newest.into_iter())
                .map(|(id, percent)| (owner(processes, own, id), percent))
                .collect();
            let is_unknown = uses.iter().any(|(owner, _)| *owner == Owner::Unknown);
            let node_encodes = is_unknown && has_gpu_open(processes, own);
            most = most.max(others_percent(&uses, node_encodes));
        }
        u16::try_from(most.min(100) * 10).unwrap_or(1000)
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    fn client(number: u64, encoder_ns: u64) -> String {
        format!(
            "pos:\t0\ndrm-driver:\tamdgpu\ndrm-pdev:\t0000:03:00.0\ndrm-client-id:\t{number}\ndrm-engine-gfx:\t9000 ns\ndrm-engine-enc:\t{encoder_ns} ns\n"
        )
    }

    /// Creates the `/proc` files of a process with one open graphics device.
    fn process(folder: &Path, id: u32, parent: u32, text: &str) {
        let of = folder.join(id.to_string());
        fs::create_dir_all(of.join("fdinfo")).unwrap();
        fs::create_dir_all(of.join("fd")).unwrap();
        fs::write(of.join("stat"), format!("{id} (a) b) S {parent} 1 1 0")).unwrap();
        fs::write(of.join("fdinfo/5"), text).unwrap();
        if !of.join("fd/5").is_symlink() {
            symlink("/dev/dri/renderD128", of.join("fd/5")).unwrap();
        }
    }

    #[test]
    fn only_encodes_of_other_programs_count() {
        let folder = tempfile::tempdir().unwrap();
        let look = || uses(folder.path(), 100);
        process(folder.path(), 7, 1, &client(1, 500));
        process(folder.path(), 101, 100, &client(2, 500));
        let before = look();
        process(folder.path(), 7, 1, &client(1, 800));
        process(folder.path(), 101, 100, &client(2, 1500));
        process(folder.path(), 8, 1, &client(3, 900));
        assert_eq!(busiest(&before, &look(), 1000), 300);
        assert_eq!(busiest(&before, &before, 1000), 0);
        assert_eq!(busiest(&before, &EncoderUse::new(), 0), 0);
    }

    /// Regression: a node in a container paused its own renders while they were running.
    #[test]
    fn a_node_in_a_container_does_not_pause_for_its_own_encodes() {
        let folder = tempfile::tempdir().unwrap();
        process(folder.path(), 7, 1, "");
        process(folder.path(), 101, 100, "");
        let uses = [7, 101, 81_234].map(|id| (owner(folder.path(), 100, id), 40));
        let owners = uses.map(|(owner, _)| owner);
        assert_eq!(owners, [Owner::Other, Owner::Node, Owner::Unknown]);
        assert!(!has_gpu_open(folder.path(), 100));
        assert_eq!(others_percent(&uses, false), 80);
        symlink("/dev/nvidia0", folder.path().join("101/fd/6")).unwrap();
        assert!(has_gpu_open(folder.path(), 100));
        assert_eq!(others_percent(&uses, true), 40);
    }

    #[test]
    fn a_machine_without_a_gpu_has_no_busy_encoder() {
        let mut encoders = Encoders {
            processes: None,
            before: None,
            nvidia: None,
        };
        assert_eq!(encoders.others_permille(), 0);
        assert!(engines("pos:\t0\nflags:\t02\n").is_empty());
    }
}
