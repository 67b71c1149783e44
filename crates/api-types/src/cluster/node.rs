//! Pure: HTTP bodies for nodes.

use protocol::format_level::FormatLevels;
use protocol::gpu::{GpuState, GpuStatus};
use protocol::id::NodeId;
use protocol::safety::NodeRemoval;
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::job::RunningJob;

/// A cluster node, as seen by the responding node.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Node {
    pub id: NodeId,
    pub name: String,
    /// Nodes of the same site are close to each other on the network.
    pub site: String,
    /// Configured role: `voter`, `learner` or `worker`.
    pub role: String,
    /// Current membership in Raft, which follows the role with a delay: `voter`, `learner` or
    /// `none`.
    pub member: String,
    /// Whether it is the leader of the cluster.
    pub leader: bool,
    /// Host and port at which other nodes reach it.
    pub address: String,
    /// URL of its web UI; `null` if the responding node's configuration has none for it.
    pub page_url: Option<String>,
    /// Whether it is being drained: it gets no new work, and its originals are copied to other
    /// nodes.
    pub draining: bool,
    /// Number of videos whose original is only on this node; `null` in lists.
    pub sole_originals: Option<u64>,
    /// What the cluster would lose if the node were removed now; `null` in lists.
    pub removal: Option<NodeRemoval>,
    pub version: String,
    /// The installed version that will run after a restart; `null` if it is already running.
    pub installed_version: Option<String>,
    /// Why the restart into `installed_version` is delayed, as a clause such as
    /// `north-1 is offline`; `null` if no other node delays it.
    pub restart_waits_for: Option<String>,
    /// The format levels that the node supports.
    pub levels: FormatLevels,
    /// `up`, or `away` if it has not reported for several seconds.
    pub state: String,
    /// Time of its last report; `null` if there is none. CPU, memory and disk are then `null` as
    /// well.
    pub seen_at: Option<Timestamp>,
    /// Number of log entries by which its copy of the catalogue lags behind the leader's.
    pub lag: u64,
    /// Number of jobs that it can run at once on its CPU. Each of its `gpus` has further slots.
    pub slots: u16,
    /// Number of jobs that it is running now.
    pub slots_busy: u16,
    /// Those of its jobs that are in projects that you can see.
    pub running_jobs: Vec<RunningJob>,
    /// Number of its jobs in other projects.
    pub hidden_jobs: u64,
    pub cpu_cores: u16,
    /// Usage of all CPU cores, 0 to 1000.
    pub cpu_permille: Option<u16>,
    pub memory_total_bytes: Option<u64>,
    pub memory_used_bytes: Option<u64>,
    /// Size of the file system that holds the data folder.
    pub disk_total_bytes: Option<u64>,
    pub disk_free_bytes: Option<u64>,
    /// Disk space that it keeps free (`limits.disk_reserve`). With less than twice as much free, it
    /// is low on space.
    pub disk_reserve_bytes: Option<u64>,
    /// Video encoders that passed a test, such as `x264enc`. A node without encoders renders
    /// nothing.
    pub encoders: Vec<String>,
    /// Its watched folders; `null` except for the responding node.
    pub watches: Option<Vec<Watch>>,
    /// Sandboxing of the processes that decode media: `full`, or a description of the missing
    /// protections.
    pub sandbox: String,
    /// Why the node isn't accepting work: `off_hours` (outside its working hours) or `in_use` (a
    /// user is working on the machine); `null` if it is accepting work.
    pub resting: Option<String>,
    /// The exact reason if `resting` is `in_use` because of a command or a signal: `paused` or
    /// `shutting_down`. Otherwise `null`.
    pub hold: Option<String>,
    /// Why the node can't write to the origin; `null` if it can. It gets no jobs while another node
    /// can publish.
    pub publish_problem: Option<String>,
    /// Name of its pool; `null` unless it is a pool worker.
    pub pool: Option<String>,
    /// Job types that failed repeatedly on this node. The scheduler prefers other nodes for them
    /// for a while.
    pub barred: Vec<Bar>,
    /// File names of videos whose original is damaged on this node; empty except for the responding
    /// node.
    pub damaged_originals: Vec<String>,
    /// Number of its running jobs that can use the hardware encoder; `null` if it has no hardware
    /// encoder.
    pub gpu_sessions: Option<u16>,
    /// Its GPUs, including those that it can't use.
    pub gpus: Vec<Gpu>,
    /// The GStreamer elements that it lacks. Other nodes take the jobs that need them. Camera raw
    /// decoders are listed only for the formats in `render.raw`.
    pub missing_elements: Vec<MissingElement>,
    /// Disk space used by cached segments.
    pub cache_bytes: Option<u64>,
    /// Disk space used by unfinished work.
    pub scratch_bytes: Option<u64>,
    /// Time of its last scheduled backup of the catalogue; `null` if there is none, and except for
    /// the responding node.
    pub last_backup_at: Option<Timestamp>,
    /// Connections to other nodes, as measured by this node.
    pub links: Vec<Link>,
}

impl Node {
    /// Number of jobs that it can run at once, on its CPU and its GPUs.
    pub fn total_slots(&self) -> u16 {
        let on_gpus = self.gpus.iter().map(|gpu| gpu.slots);
        on_gpus.fold(self.slots, u16::saturating_add)
    }
}

/// A GStreamer element that is not installed on a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MissingElement {
    /// Its name in GStreamer, such as `av1dec`.
    pub name: String,
    /// What needs it, such as `AV1 video`. The wording can change.
    pub needed_for: Vec<String>,
}

/// A GPU of a node, and the stages of rendering that it runs.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Gpu {
    /// Name of its device file, such as `nvidia0` or `renderD128`.
    pub id: String,
    /// Model or driver name.
    pub name: String,
    /// `available`, `busy` (another program is using it), `disabled` (it failed repeatedly and will
    /// be tested again) or `unusable` (no stage passed the test).
    pub state: String,
    /// Number of jobs that it can run at once; 0 unless it is available.
    pub slots: u16,
    /// Its H.264 encoder, such as `nvh264enc`; `null` if none is in use.
    pub encoder: Option<String>,
    /// The sources that it decodes, such as `HEVC 10-bit`.
    pub decodes: Vec<String>,
    /// The other stages that it runs, such as `scale`.
    pub filters: Vec<String>,
    /// Why the GPU or one of its stages is unused, and what to do, in full sentences.
    pub problems: Vec<String>,
}

impl From<&GpuStatus> for Gpu {
    fn from(status: &GpuStatus) -> Self {
        let state = match status.state {
            GpuState::Available => "available",
            GpuState::Busy => "busy",
            GpuState::Disabled => "disabled",
            GpuState::Unusable => "unusable",
        };
        Self {
            id: status.id.clone(),
            name: status.name.clone(),
            state: state.to_owned(),
            slots: status.slots,
            encoder: status.encoder.clone(),
            decodes: status.decodes.clone(),
            filters: status.filters.clone(),
            problems: status.problems.clone(),
        }
    }
}

impl Gpu {
    /// Its name, state and stages on one line, without its problems.
    pub fn summary(&self) -> String {
        let mut parts = vec![format!("{} ({}) is {}", self.id, self.name, self.state)];
        if !self.decodes.is_empty() {
            parts.push(format!("decodes {}", self.decodes.join(", ")));
        }
        if !self.filters.is_empty() {
            parts.push(format!("filters: {}", self.filters.join(", ")));
        }
        if let Some(encoder) = &self.encoder {
            parts.push(format!("encodes H.264 with {encoder}"));
        }
        parts.join("; ")
    }
}

/// A job type for which the scheduler temporarily prefers other nodes.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Bar {
    /// `probes`, `pieces`, `sound`, `stills`, `subclips`, `edit proxies` or `subtitles`.
    pub work: String,
    pub until: Timestamp,
    /// The last failure.
    pub why: String,
}

/// The network connection to another node.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Link {
    /// Name of the other node.
    pub to: String,
    /// Site of the other node.
    pub site: String,
    /// Round-trip time in microseconds; `null` if the other node did not answer.
    pub rtt_us: Option<u32>,
    /// Speed of the last transfer of an original from that node, in bytes per second; `null` if
    /// there was none.
    pub bytes_per_s: Option<u64>,
}

/// A folder from which new files are imported automatically.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Watch {
    pub path: String,
    /// Number of matching files that have not been imported yet.
    pub waiting: u64,
    /// Number of files imported since the node started.
    pub taken: u64,
    /// Problems with the folder, in full sentences, newest last.
    pub problems: Vec<String>,
}
