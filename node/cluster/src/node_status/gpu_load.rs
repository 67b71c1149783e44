//! Measures the load that other programs put on each GPU.
//!
//! AMD and Intel drivers list the usage of each process and engine in `/proc` (`drm-usage-stats` in
//! the kernel documentation); NVIDIA provides it through NVML.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::time::Instant;

use nvml_wrapper::Nvml;

/// Cumulative engine time in nanoseconds, by PCI address, DRM client and engine.
type EngineUse = BTreeMap<(String, String, String), u64>;

#[derive(Debug, Default)]
pub(super) struct GpuLoad {
    before: Option<(Instant, EngineUse)>,
    nvidia: Option<Nvidia>,
}

impl GpuLoad {
    /// Load of each GPU's busiest engine since the last call, in thousandths by the name of its
    /// device file, without the child processes of this node.
    pub(super) fn others_permille(&mut self) -> BTreeMap<String, u16> {
        if self.nvidia.is_none() && Path::new("/dev/nvidiactl").exists() {
            self.nvidia = Nvidia::open();
        }
        let nvidia = self.nvidia.as_mut().map(Nvidia::others_permille);
        let mut load = nvidia.unwrap_or_default();
        if !Path::new("/dev/dri").exists() {
            return load;
        }
        let (now, uses) = (Instant::now(), uses(Path::new("/proc"), std::process::id()));
        if let Some((then, before)) = &self.before {
            let passed_ns = now.duration_since(*then).as_nanos();
            for (address, permille) in busiest(before, &uses, passed_ns) {
                load.insert(render_node(&address).unwrap_or(address), permille);
            }
        }
        self.before = Some((now, uses));
        load
    }
}

/// The name of the render node of the GPU at a PCI address, such as `renderD128`.
fn render_node(address: &str) -> Option<String> {
    let entries = fs::read_dir(format!("/sys/bus/pci/devices/{address}/drm")).ok()?;
    entries
        .flatten()
        .filter_map(|entry| entry.file_name().into_string().ok())
        .find(|name| name.starts_with("renderD"))
}

/// GPU usage of processes that are not children of `own`.
fn uses(processes: &Path, own: u32) -> EngineUse {
    let mut uses = EngineUse::new();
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

/// Parses the engines from the `fdinfo` of one open device. Several file descriptors of a
/// process can belong to the same DRM client, which the driver identifies by a number.
fn engines(text: &str) -> EngineUse {
    let fields: BTreeMap<&str, &str> = text
        .lines()
        .filter_map(|line| line.split_once(':'))
        .map(|(key, value)| (key, value.trim()))
        .collect();
    let field = |key: &str| fields.get(key).copied().unwrap_or_default().to_owned();
    let (device, client) = (field("drm-pdev"), field("drm-client-id"));
    let engines = fields.iter().filter_map(|(key, value)| {
        let engine = key.strip_prefix("drm-engine-")?;
        let used_ns = value.strip_suffix(" ns")?.parse().ok()?;
        Some(((device.clone(), client.clone(), engine.to_owned()), used_ns))
    });
    engines.collect()
}

/// The load of the busiest engine in thousandths, by PCI address.
fn busiest(before: &EngineUse, now: &EngineUse, passed_ns: u128) -> BTreeMap<String, u16> {
    let mut engines: BTreeMap<(&str, &str), u128> = BTreeMap::new();
    for (key, used_ns) in now {
        // A new DRM client has no earlier reading, so its usage counts from the next call on.
        let since = before
            .get(key)
            .map_or(0, |then| used_ns.saturating_sub(*then));
        *engines.entry((&key.0, &key.2)).or_default() += u128::from(since);
    }
    let mut load: BTreeMap<String, u16> = BTreeMap::new();
    for ((address, _), used_ns) in engines {
        let permille = u16::try_from(used_ns * 1000 / passed_ns.max(1)).unwrap_or(u16::MAX);
        let most = load.entry(address.to_owned()).or_default();
        *most = permille.min(1000).max(*most);
    }
    load
}

/// Owner of a process that uses a GPU.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Owner {
    Node,
    Other,
    /// Not in `/proc`: it has exited, or the node is in a container, whose process ids differ from
    /// those of the host, which the driver reports.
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

/// What earlier readings of an NVIDIA GPU found.
#[derive(Debug, Default)]
struct History {
    /// Timestamp of the newest sample.
    seen: u64,
    /// The unknown processes of the last reading, if the node wasn't using the GPU.
    unknown: BTreeSet<u32>,
}

impl History {
    /// Load that other programs put on the GPU, from each process's id, owner and use in percent.
    ///
    /// Unknown processes count as this node's while it encodes on the GPU, and for one more reading,
    /// which has the last samples of workers that have exited. Otherwise the node would pause because
    /// of its own renders.
    fn others_percent(&mut self, uses: &[(u32, Owner, u32)], node_encodes: bool) -> u32 {
        let unknown = uses
            .iter()
            .filter(|(_, owner, _)| *owner == Owner::Unknown && !node_encodes);
        let before = std::mem::replace(&mut self.unknown, unknown.map(|(id, ..)| *id).collect());

        let is_others = |id: &u32, owner| match owner {
            Owner::Node => false,
            Owner::Other => true,
            Owner::Unknown => !node_encodes && before.contains(id),
        };
        let others = uses.iter().filter(|(id, owner, _)| is_others(id, *owner));
        others.map(|(.., percent)| percent).sum()
    }
}

/// Whether a child of `own` has an NVIDIA GPU open. The sandbox makes only CUDA workers
/// non-dumpable, so a child whose open files are hidden counts as one.
fn has_gpu_open(processes: &Path, own: u32) -> bool {
    let is_gpu = |file: &fs::DirEntry| {
        fs::read_link(file.path())
            .is_ok_and(|target| target.to_string_lossy().starts_with("/dev/nvidia"))
    };
    let processes = fs::read_dir(processes).into_iter().flatten().flatten();
    processes
        .filter(|process| parent(&process.path()) == Some(own))
        .any(|process| match fs::read_dir(process.path().join("fd")) {
            Ok(files) => files.flatten().any(|file| is_gpu(&file)),
            Err(error) => error.kind() == std::io::ErrorKind::PermissionDenied,
        })
}

/// NVIDIA GPUs, whose driver reports the usage of each process.
#[derive(Debug)]
struct Nvidia {
    library: Nvml,
    /// By GPU index.
    histories: BTreeMap<u32, History>,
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
            histories: BTreeMap::new(),
        })
    }

    fn others_permille(&mut self) -> BTreeMap<String, u16> {
        let (processes, own) = (Path::new("/proc"), std::process::id());
        let mut load = BTreeMap::new();
        for gpu in 0..self.library.device_count().unwrap_or(0) {
            let Ok(device) = self.library.device_by_index(gpu) else {
                continue;
            };
            let history = self.histories.entry(gpu).or_default();
            let samples = device
                .process_utilization_stats(history.seen)
                .unwrap_or_default();
            // The newest sample of each process, in percent.
            let mut newest = BTreeMap::new();
            for sample in &samples {
                history.seen = sample.timestamp.max(history.seen);
                let percent = sample.sm_util.max(sample.enc_util).max(sample.dec_util);
                newest.insert(sample.pid, percent.min(100));
            }
            let uses: Vec<_> = newest
                .into_iter()
                .map(|(id, percent)| (id, owner(processes, own, id), percent))
                .collect();
            let is_unknown = uses.iter().any(|(_, owner, _)| *owner == Owner::Unknown);
            let node_encodes = is_unknown && has_gpu_open(processes, own);
            let percent = history.others_percent(&uses, node_encodes).min(100);
            let id = format!("nvidia{}", device.minor_number().unwrap_or(gpu));
            load.insert(id, u16::try_from(percent * 10).unwrap_or(1000));
        }
        load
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
    fn only_the_load_of_other_programs_count() {
        let folder = tempfile::tempdir().unwrap();
        let sample = || uses(folder.path(), 100);
        process(folder.path(), 7, 1, &client(1, 500));
        process(folder.path(), 101, 100, &client(2, 500));
        let before = sample();
        process(folder.path(), 7, 1, &client(1, 800));
        process(folder.path(), 101, 100, &client(2, 1500));
        process(folder.path(), 8, 1, &client(3, 900));
        assert_eq!(busiest(&before, &sample(), 1000)["0000:03:00.0"], 300);
        assert_eq!(busiest(&before, &before, 1000)["0000:03:00.0"], 0);
        assert!(busiest(&before, &EngineUse::new(), 0).is_empty());
    }

    /// Regression: a node in a container paused its own renders while they were running.
    #[test]
    fn a_node_in_a_container_does_not_pause_for_its_own_encodes() {
        let folder = tempfile::tempdir().unwrap();
        process(folder.path(), 7, 1, "");
        process(folder.path(), 101, 100, "");
        let uses = [7, 101, 81_234].map(|id| (id, owner(folder.path(), 100, id), 40));
        let owners = uses.map(|(_, owner, _)| owner);
        assert_eq!(owners, [Owner::Other, Owner::Node, Owner::Unknown]);
        assert!(!has_gpu_open(folder.path(), 100));
        let mut history = History::default();
        history.others_percent(&uses, false);
        assert_eq!(history.others_percent(&uses, false), 80);
        symlink("/dev/nvidia0", folder.path().join("101/fd/6")).unwrap();
        assert!(has_gpu_open(folder.path(), 100));
        assert_eq!(history.others_percent(&uses, true), 40);
    }

    #[test]
    fn a_worker_that_has_exited_is_not_another_program() {
        let mut history = History::default();
        for (id, owner, node_encodes) in [
            (101, Owner::Node, true),
            (101, Owner::Unknown, false),
            // This one started and exited between two readings.
            (102, Owner::Unknown, false),
            // In a container, a running worker is unknown too.
            (103, Owner::Unknown, true),
            (103, Owner::Unknown, false),
        ] {
            assert_eq!(
                history.others_percent(&[(id, owner, 90)], node_encodes),
                0,
                "{id}"
            );
        }
    }

    #[test]
    fn a_3d_render_counts_for_its_own_gpu() {
        let other = client(2, 0).replace("03:00.0", "00:02.0");
        let sample = |text: &str| -> EngineUse {
            engines(text).into_iter().chain(engines(&other)).collect()
        };
        let before = sample(&client(1, 0));
        let after = sample(&client(1, 0).replace("9000 ns", "9900 ns"));
        let load = busiest(&before, &after, 1000);
        assert_eq!((load["0000:03:00.0"], load["0000:00:02.0"]), (900, 0));
        assert!(engines("pos:\t0\nflags:\t02\n").is_empty());
    }
}
