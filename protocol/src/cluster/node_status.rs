//! Pure: node status reports, sent to the leader every few seconds and not replicated.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::Record;
use crate::cluster::alert::Condition;
use crate::cluster::origin::OriginReport;
use crate::cluster::throughput::Throughput;
use crate::gpu::GpuStatus;
use crate::id::{BlobHash, NodeId};
use crate::time::Timestamp;

/// Status report of one node.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct StatusReport {
    pub node: NodeId,
    /// Time of the report by the node's own clock.
    pub at: Timestamp,
    /// CPU load of all cores, 0 to 1000.
    pub cpu_permille: u16,
    pub memory_total_bytes: u64,
    pub memory_used_bytes: u64,
    /// Size of the file system that holds the data folder; see [`Self::limit_to`].
    pub disk_total_bytes: u64,
    pub disk_free_bytes: u64,
    /// Index of the last log entry applied to its copy of the catalogue.
    pub applied: u64,
    /// Disk space that the node keeps free: it refuses a job that would use part of it.
    pub disk_reserve_bytes: u64,
    /// Speed of its last transfer of an original from another node; 0 if there was none.
    pub link_bytes_per_s: u64,
    /// Why the node currently isn't accepting work.
    pub rest: Option<PauseReason>,
    /// Connections to the other nodes.
    pub links: Vec<Link>,
    /// Disk space used by cached segments.
    pub cache_bytes: u64,
    /// Disk space used by unfinished work.
    pub scratch_bytes: u64,
    /// Version of the installed binary, if it differs from the running one.
    #[since(2)]
    pub installed: Option<String>,
    /// Numbers of failed sign-ins on this node, for each combination of username and address that
    /// has many.
    #[since(2)]
    pub wrong_passwords: Vec<WrongPasswords>,
    /// Its GPUs, including those that it can't use.
    #[since(3)]
    pub gpus: Vec<GpuStatus>,
    /// Its measured rendering speeds.
    #[since(3)]
    pub throughputs: Vec<Throughput>,
    /// Set if `rest` is [`PauseReason::InUse`] because of a command or a signal.
    #[since(3)]
    pub hold: Option<Hold>,
    /// Why the node can't write to the origin, as a clause. Always `None` on a pool worker, which
    /// never publishes.
    #[since(3)]
    pub publish_problem: Option<String>,
    #[since(3)]
    pub site_traffic: SiteTraffic,
    /// Whether other programs use so much of the CPU that its renders are slow.
    #[since(4)]
    pub is_cpu_busy: bool,
    /// The settings with which it was started; `None` on a pool worker.
    #[since(4)]
    pub started_with: Option<Fingerprints>,
    /// The archives that it is configured for.
    #[since(4)]
    pub archives: Vec<ArchiveReport>,
    /// The free space of the whole file system, if the node has a capacity.
    #[since(4)]
    pub file_system_free_bytes: Option<u64>,
    /// The conditions of alerts that only this node can check.
    #[since(4)]
    pub conditions: Vec<Condition>,
    /// `None` if no speech engine is installed.
    #[since(4)]
    pub speech_engine: Option<SpeechEngine>,
    /// The GStreamer elements of [`crate::media::elements`] that it lacks.
    #[since(5)]
    #[serde(default)]
    pub missing_elements: Vec<String>,
    /// Its tasks and abilities that keep failing.
    #[since(6)]
    #[serde(default)]
    pub problems: Vec<NodeProblem>,
    /// The other nodes that use, or may use, its folder of originals.
    #[since(6)]
    #[serde(default)]
    pub shares_originals_with: Vec<NodeId>,
    #[since(6)]
    #[serde(default)]
    pub origin: OriginReport,
}

/// A task or an ability of a node that keeps failing.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct NodeProblem {
    pub kind: ProblemKind,
    /// The name of the task, the folder or the archive.
    pub name: String,
    /// What is wrong, as a clause. The remedy can follow as a sentence, without its full stop.
    pub text: String,
}

/// Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize)]
#[repr(u8)]
pub enum ProblemKind {
    /// An archive overlaps with a folder that has another role, so no node changes it.
    ArchiveOverlap = 0,
    /// Another node or another role uses one of the node's folders, so it deletes nothing there.
    Overlap = 1,
    /// The node can't store uploads.
    Uploads = 2,
    /// The node can't use another part of its data folder.
    DataFolder = 3,
    Task = 4,
}

/// A node's speech engine.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct SpeechEngine {
    /// Whether it can use one of the node's GPUs, and its last job didn't fall back to the CPU.
    pub uses_gpu: bool,
}

/// A node's configured capacity, and how much of it originals use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Capacity {
    pub size_bytes: u64,
    pub used_bytes: u64,
}

impl Capacity {
    pub const fn free_bytes(self) -> u64 {
        self.size_bytes.saturating_sub(self.used_bytes)
    }
}

/// One node's work on one archive.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct ArchiveReport {
    pub name: String,
    /// Why the node can't use it, or why its last attempt failed, as a clause.
    pub problem: Option<String>,
    /// Whether `problem` keeps the node from archiving and verifying there at all.
    pub is_blocked: bool,
    /// The originals that it is archiving, verifying or restoring, each with the bytes that are done.
    pub transfers: Vec<(BlobHash, u64)>,
}

/// Short hashes of the settings that a node reads only when it starts, by key. Keys that have their
/// default value are left out.
pub type Fingerprints = BTreeMap<String, u32>;

/// One node's use of its site's link, which carries the traffic to other sites and to the origin.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct SiteTraffic {
    pub sent_bytes_per_s: u64,
    pub received_bytes_per_s: u64,
    /// Originals that it has yet to copy from other sites.
    pub originals_to_receive_bytes: u64,
    /// Originals that other sites have yet to copy from it.
    pub originals_to_send_bytes: u64,
    /// Renditions that it has yet to fetch in advance.
    pub renditions_to_receive_bytes: u64,
    /// Rendered files that it has yet to publish over the link.
    pub renditions_to_send_bytes: u64,
    /// Number of uploads that it has received and that are not in the catalogue yet.
    pub waiting_to_sync: u64,
}

impl StatusReport {
    /// The free disk space above the reserve; `None` if the disk wasn't measured.
    pub fn room_bytes(&self) -> Option<u64> {
        let room_bytes = self.disk_free_bytes.saturating_sub(self.disk_reserve_bytes);
        (self.disk_total_bytes > 0).then_some(room_bytes)
    }

    /// Reports the disk as if it had only `capacity` and the reserve, so that the free space above
    /// the reserve is always the space for originals.
    pub fn limit_to(&mut self, capacity: Capacity) {
        let reserve_bytes = self.disk_reserve_bytes;
        let size_bytes = capacity.size_bytes.max(capacity.used_bytes);
        let total_bytes = size_bytes.saturating_add(reserve_bytes);
        let free_bytes = capacity.free_bytes().saturating_add(reserve_bytes);
        self.file_system_free_bytes = Some(self.disk_free_bytes);
        self.disk_total_bytes = self.disk_total_bytes.min(total_bytes);
        self.disk_free_bytes = self.disk_free_bytes.min(free_bytes);
    }

    /// The free space for renders and renditions, to which a capacity doesn't apply.
    pub fn free_for_renders_bytes(&self) -> u64 {
        self.file_system_free_bytes.unwrap_or(self.disk_free_bytes)
    }

    /// A report with all values zero or empty.
    pub fn empty(node: NodeId, at: Timestamp) -> Self {
        Self {
            node,
            at,
            cpu_permille: 0,
            memory_total_bytes: 0,
            memory_used_bytes: 0,
            disk_total_bytes: 0,
            disk_free_bytes: 0,
            applied: 0,
            disk_reserve_bytes: 0,
            link_bytes_per_s: 0,
            cache_bytes: 0,
            scratch_bytes: 0,
            ..Default::default()
        }
    }
}

/// The failed sign-in attempts for one username from one address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct WrongPasswords {
    /// Hash of the username and the address.
    pub of: u64,
    pub count: u32,
}

/// The network connection to another node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Link {
    pub to: NodeId,
    /// Round-trip time in microseconds; `None` if the other node did not answer.
    pub rtt_us: Option<u32>,
    /// Speed of the last transfer of an original from that node; 0 if there was none.
    pub bytes_per_s: u64,
}

/// Why a node temporarily accepts no work. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[repr(u8)]
pub enum PauseReason {
    /// Outside its configured working hours.
    OffHours = 0,
    /// A user is working on the machine.
    InUse = 1,
}

/// Why a node was told to hand back its jobs and accept no more. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[repr(u8)]
pub enum Hold {
    /// `reelmesh pause` was run on its machine.
    Paused = 0,
    ShuttingDown = 1,
}

/// The leader's response to a status report, with the latest reports of all nodes.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct VitalsReply {
    /// Current time on the leader's clock.
    pub now: Timestamp,
    /// The latest reports. Their timestamps are on the leader's clock, so they don't depend on the
    /// nodes' clocks.
    pub reports: Vec<StatusReport>,
}
