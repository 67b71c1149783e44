//! Pure: HTTP bodies for nodes.

use serde::{Deserialize, Serialize};

use crate::cluster::format_level::Levels;
use crate::id::NodeId;
use crate::time::Timestamp;

/// A node of the cluster, as seen by the node that answers.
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
    /// URL of its web interface; `null` if the node that answers has none in its configuration.
    pub page_url: Option<String>,
    /// Whether it is being drained: it gets no new work, and its originals are copied to other
    /// nodes.
    pub draining: bool,
    /// Number of videos whose original is only on this node; `null` in lists.
    pub sole_originals: Option<u64>,
    pub version: String,
    /// Version of the program that is installed and waits to be started; `null` if it runs.
    #[serde(default)]
    pub installed_version: Option<String>,
    /// Levels of the cluster that its program supports.
    #[serde(default)]
    pub levels: Levels,
    /// `up`, or `away` if it has not reported for several seconds.
    pub state: String,
    /// Time of its last report; `null` if there is none. CPU, memory and disk are then `null` as
    /// well.
    pub seen_at: Option<Timestamp>,
    /// Number of log entries by which its copy of the catalogue is behind the leader's.
    pub lag: u64,
    /// Number of jobs that it can run at once.
    pub slots: u16,
    /// Number of jobs that it runs now.
    pub slots_busy: u16,
    pub cpu_cores: u16,
    /// Usage of all CPU cores, 0 to 1000.
    pub cpu_permille: Option<u16>,
    pub memory_total_bytes: Option<u64>,
    pub memory_used_bytes: Option<u64>,
    /// Size of the file system with the data folder.
    pub disk_total_bytes: Option<u64>,
    pub disk_free_bytes: Option<u64>,
    /// Video encoders that passed a test, such as `x264enc`. A node without encoders renders
    /// nothing.
    pub encoders: Vec<String>,
    /// Its watched folders; `null` unless it is the node that answers.
    pub watches: Option<Vec<Watch>>,
    /// Isolation of the processes that decode media: `full`, or what is missing.
    pub sandbox: String,
    /// Why it takes no work now: `off_hours` (outside its working hours) or `in_use` (someone uses
    /// the machine); `null` if it takes work.
    pub resting: Option<String>,
    /// Kinds of work that failed repeatedly on this node, so that others are preferred for a while.
    pub barred: Vec<Bar>,
    /// File names of videos whose original is damaged on this node; empty unless it is the node
    /// that answers.
    #[serde(default)]
    pub damaged_originals: Vec<String>,
    /// Number of running jobs that can use its hardware encoder; `null` if it has none.
    pub gpu_sessions: Option<u16>,
    /// Disk space used by cached segments.
    pub cache_bytes: Option<u64>,
    /// Disk space used by unfinished work.
    pub scratch_bytes: Option<u64>,
    /// Connections to other nodes, as measured by this node.
    pub links: Vec<Link>,
}

/// A kind of work for which other nodes are preferred.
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
    /// Speed of the last transfer of an original from there, in bytes per second; `null` if there
    /// was none.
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
    /// Messages in full sentences, newest last.
    pub problems: Vec<String>,
}
