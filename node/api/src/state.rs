//! State shared by all handlers: service handles, and live statistics outside the catalogue.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use coordinator::raft::Handle;
use metrics_exporter_prometheus::PrometheusHandle;
use node_auth::oidc::Provider;
use node_auth::password::Passwords;
use node_base::config::shared::Shared;
use node_base::runtime::Reading;
use node_ingest::watch_folder::Status;
use node_notify::Mailer;
use node_render::job_log;
use node_render::preview::{rendering, uploading};
use node_render::runner::inspect::Inspector;
use node_storage::blob;
use node_storage::edge::Edge;
use protocol::cluster::node_status::StatusReport;
use protocol::id::{GenerationId, JobId, NodeId, UploadId};
use protocol::job::Progress;
use protocol::time::{Span, Timestamp};
use quick_cache::sync::Cache;
use tokio::sync::{Semaphore, watch};

use super::events;
use crate::cluster::alerts::Monitor;
use crate::cluster::membership::Membership;
use crate::cluster::node_urls::Pages;
use crate::cluster::origin_sweep::SweepSettings;
use crate::playback::offline::Location;
use crate::playback::{grants, mp4, on_demand, timeline};
use crate::review::guest;
use crate::server::wait;
use crate::storage::last_use::Uses;
use crate::ui::WebUi;
use crate::upload::card_checksums;

/// Limits concurrent playlist builds from manifests, each of which may read megabytes.
const MANIFEST_READERS_MAX: usize = 4;

/// Limits concurrent searches in transcripts, each of which keeps a core busy.
const SPOKEN_SEARCHES_MAX: usize = 4;

/// Cached playlists of videos that are still being rendered: about as many as are rendered and
/// watched at the same time.
const GROWING_MAX: usize = 64;

/// Cached indexes of rendered timelines. Most take a few kilobytes, and the longest about 10 MB.
const TIMELINES_MAX: usize = 64;

/// Statistics that change too fast for the catalogue. A service that has none supplies a closed
/// channel.
#[derive(Debug, Clone)]
pub struct Live {
    /// This node, which is always reachable.
    pub node: NodeId,
    pub is_disconnected: Reading<bool>,
    /// Bytes on disk of each open upload whose spool is on this node.
    pub uploads: watch::Receiver<Arc<BTreeMap<UploadId, u64>>>,
    /// Progress of the attempts that run on this node.
    pub jobs: watch::Receiver<Arc<BTreeMap<JobId, Progress>>>,
    /// The newest report of each node.
    pub vitals: watch::Receiver<Arc<BTreeMap<NodeId, StatusReport>>>,
    /// State of this node's watched folders.
    pub watches: Vec<watch::Receiver<Status>>,
    /// Early renders: videos that this node renders while they are still being uploaded to it.
    pub early: uploading::Handle,
    /// Videos that are playable while this node is still rendering them.
    pub so_far: rendering::Handle,
}

impl Live {
    /// Returns an instance without any statistics.
    #[cfg(any(test, feature = "testing"))]
    pub fn none() -> Self {
        Self {
            node: NodeId(1),
            is_disconnected: Reading::new(|| false),
            uploads: watch::channel(Arc::default()).1,
            jobs: watch::channel(Arc::default()).1,
            vitals: watch::channel(Arc::default()).1,
            watches: Vec::new(),
            early: uploading::Handle::none(),
            so_far: rendering::Handle::default(),
        }
    }

    /// The nodes whose copies of originals count.
    pub(super) fn reachable(&self) -> BTreeSet<NodeId> {
        let now = node_base::runtime::now();
        blob::replicate::reachable_nodes(self.node, &self.vitals.borrow(), now)
    }

    /// Unlike [`Self::reachable`], this includes all nodes that share a folder of originals.
    pub(super) fn online(&self) -> BTreeSet<NodeId> {
        let now = node_base::runtime::now();
        blob::replicate::online_nodes(self.node, &self.vitals.borrow(), now)
    }

    pub(super) fn location(&self) -> Location {
        Location {
            node: Some(self.node),
            is_disconnected: self.is_disconnected.read(),
        }
    }

    pub(super) fn snapshot(&self) -> LiveStats {
        let reachable = self.reachable();
        LiveStats {
            reachable,
            location: self.location(),
            uploads: Arc::clone(&self.uploads.borrow()),
            jobs: Arc::clone(&self.jobs.borrow()),
            vitals: Arc::clone(&self.vitals.borrow()),
            watches: self.watches.iter().map(|w| w.borrow().clone()).collect(),
            early: self.early.table(),
            so_far: self.so_far.table(),
        }
    }
}

/// Snapshot of [`Live`].
#[derive(Debug, Clone, Default)]
pub(super) struct LiveStats {
    pub(super) reachable: BTreeSet<NodeId>,
    pub(super) location: Location,
    pub(super) uploads: Arc<BTreeMap<UploadId, u64>>,
    pub(super) jobs: Arc<BTreeMap<JobId, Progress>>,
    pub(super) vitals: Arc<BTreeMap<NodeId, StatusReport>>,
    pub(super) watches: Vec<Status>,
    pub(super) early: uploading::Table,
    pub(super) so_far: rendering::Table,
}

impl LiveStats {
    /// A node's free disk space above its reserve; `None` if it is offline.
    pub(super) fn room_bytes(&self, node: NodeId) -> Option<u64> {
        let room_bytes = self.vitals.get(&node).and_then(StatusReport::room_bytes);
        self.reachable
            .contains(&node)
            .then(|| room_bytes.unwrap_or(u64::MAX))
    }
}

/// Playlists by file name.
pub(super) type PlaylistTexts = BTreeMap<String, Bytes>;

/// Shared state of all handlers. Every route and every request clones it.
///
/// It is a trait object, because the compiler would otherwise walk through the types of all services
/// for each extractor of each handler, to check that they are `Send` and `Sync`.
#[derive(Clone)]
pub struct Api(Arc<dyn std::borrow::BorrowMut<ApiState> + Send + Sync>);

impl std::fmt::Debug for Api {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        (**self).fmt(f)
    }
}

impl From<ApiState> for Api {
    fn from(state: ApiState) -> Self {
        Self(Arc::new(state))
    }
}

impl std::ops::Deref for Api {
    type Target = ApiState;

    fn deref(&self) -> &ApiState {
        (*self.0).borrow()
    }
}

/// A change doesn't reach earlier clones.
#[cfg(test)]
impl std::ops::DerefMut for Api {
    fn deref_mut(&mut self) -> &mut ApiState {
        *self = Self::from(ApiState::clone(self));
        let state = Arc::get_mut(&mut self.0).expect("the copy isn't shared yet");
        (*state).borrow_mut()
    }
}

/// The services and settings that handlers use.
#[derive(Clone)]
pub struct ApiState {
    pub catalog: Handle,
    pub edge: Edge,
    pub blobs: blob::Store,
    /// Imports the files that this node generates; `None` in tests without a spool.
    pub uploads: Option<node_ingest::upload::Handle>,
    /// Decodes single frames of sequences; `None` in tests without workers.
    pub inspector: Option<Inspector>,
    pub live: Live,
    /// Renders the Prometheus metrics.
    pub metrics: PrometheusHandle,
    pub data_dir: PathBuf,
    /// Folders of this machine into which finished files are delivered.
    pub delivery_folders: Vec<PathBuf>,
    /// The `[[deliver]]` sections of the whole cluster.
    pub deliveries: Vec<node_base::config::DeliveryFolder>,
    /// The node reports not ready when its data disk has less free space than this.
    pub disk_floor_bytes: u64,
    /// Admits machines to the cluster.
    pub membership: Reading<Membership>,
    /// Fetches originals that are stored on other nodes.
    pub originals: blob::Fetcher,
    pub transcripts: node_transcripts::Handle,
    /// Addresses of the web UI on all nodes.
    pub pages: Pages,
    /// See `cluster.raise_level_after` in the configuration.
    pub raise_level_after: Option<Span>,
    /// Whether the API requires a token.
    pub require_token: bool,
    /// See `render.keep_location` in the configuration.
    pub keep_location: bool,
    /// The identity provider for single sign-on.
    pub oidc: Option<Provider>,
    /// Sends invitations; `None` if email is not configured.
    pub mailer: Option<Mailer>,
    /// How long this node keeps serving users after it has lost contact with the other nodes.
    pub stale_for: Duration,
    /// How long users can still sign in after that loss of contact; zero if they can't.
    pub offline_sign_in: Duration,
    /// Time since a quorum last confirmed that this node's catalogue is current.
    pub out_of_contact: Reading<Duration>,
    /// Why the cluster rejects this node, if it does.
    pub trouble: node_cluster::RefusalReason,
    /// Cluster-wide settings from this node's configuration file; `None` without a file.
    pub file: watch::Receiver<Option<Shared>>,
    /// Why the cluster rejects this node's announcement, if it does.
    pub unannounced: watch::Receiver<Option<String>>,
    /// Nodes that appear to publish to a different origin than this one.
    pub nodes_with_other_origin: watch::Receiver<Vec<NodeId>>,
    /// Warnings from services, as full sentences. They need an operator's attention but don't stop
    /// the node from serving.
    pub warnings: Vec<watch::Receiver<Vec<String>>>,
    /// Time of this node's last scheduled backup.
    pub last_backup: watch::Receiver<Option<Timestamp>>,
    /// Reads the logs of job attempts from any node.
    pub logs: job_log::Reader,
    /// Garbage collection of the origin.
    pub sweeping: SweepSettings,
    pub passwords: Passwords,
    /// How playback grants are signed.
    pub delivery: Reading<grants::Options>,
    pub web_ui: WebUi,
    pub transient: Transient,
}

/// Caches, limiters and event streams that handlers keep between requests.
#[derive(Clone)]
pub struct Transient {
    pub(super) events: events::Handle,
    pub(super) visits: guest::Visits,
    pub(super) uses: Uses,
    pub(super) guest_changes: guest::ChangeLimiter,
    /// Limits concurrent playlist builds from manifests.
    pub(super) manifest_readers: Arc<Semaphore>,
    pub(super) spoken_searches: Arc<Semaphore>,
    /// Limits the requests that wait for a render.
    pub(super) held_requests: Arc<Semaphore>,
    pub(super) hint_times: grants::HintTimes,
    /// Playlists of videos that are still being rendered, by the number of their finished units.
    pub(super) growing: Arc<Cache<(GenerationId, usize), Arc<PlaylistTexts>>>,
    pub(super) on_demand: Arc<on_demand::State>,
    pub(super) timelines: Arc<timeline::Indexes>,
    /// By card and the digest of its contents.
    pub(super) checksum_gaps: Arc<Cache<(protocol::id::CardId, u64), card_checksums::Gaps>>,
    pub(super) mp4_layouts: Arc<mp4::Layouts>,
    pub(super) speech_downloads: Arc<crate::transcript::model_download::Downloads>,
    pub(super) verifications: Arc<crate::storage::verify::Runs>,
    pub(super) alerts: Arc<parking_lot::Mutex<Monitor>>,
    pub(super) outlook: Arc<crate::render::estimate::Cache>,
    pub(super) load_history: Arc<crate::cluster::load::History>,
}

impl Default for Transient {
    fn default() -> Self {
        Self {
            events: events::Handle::new(),
            visits: guest::Visits::default(),
            uses: Uses::default(),
            guest_changes: guest::ChangeLimiter::default(),
            manifest_readers: Arc::new(Semaphore::new(MANIFEST_READERS_MAX)),
            spoken_searches: Arc::new(Semaphore::new(SPOKEN_SEARCHES_MAX)),
            held_requests: Arc::new(Semaphore::new(wait::HELD_MAX)),
            hint_times: grants::HintTimes::default(),
            growing: Arc::new(Cache::new(GROWING_MAX)),
            on_demand: Arc::default(),
            timelines: Arc::new(Cache::new(TIMELINES_MAX)),
            checksum_gaps: Arc::new(Cache::new(card_checksums::CACHED_CARDS)),
            mp4_layouts: Arc::default(),
            speech_downloads: Arc::default(),
            verifications: Arc::default(),
            alerts: Arc::default(),
            outlook: Arc::default(),
            load_history: Arc::default(),
        }
    }
}

impl std::fmt::Debug for Transient {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Transient").finish_non_exhaustive()
    }
}

impl std::fmt::Debug for ApiState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ApiState")
            .field("data_dir", &self.data_dir)
            .finish_non_exhaustive()
    }
}

#[cfg(any(test, feature = "testing"))]
impl Api {
    /// A single node without background services, for tests and benchmarks.
    pub fn for_tests(
        catalog: Handle,
        edge: Edge,
        blobs: blob::Store,
        live: Live,
        data_dir: PathBuf,
        require_token: bool,
    ) -> Self {
        let originals = blob::Fetcher::alone(blobs.clone(), catalog.clone());
        let transcripts =
            node_transcripts::Handle::new(catalog.clone(), edge.clone(), originals.clone());
        let logs = job_log::Reader {
            logs: job_log::Logs::default(),
            catalog: catalog.clone(),
            peers: None,
        };
        Self::from(ApiState {
            logs,
            membership: Reading::new(|| Membership {
                authority: protocol::id::BlobHash::of(b"authority"),
                admits: true,
            }),
            pages: Pages::new([]),
            raise_level_after: None,
            require_token,
            keep_location: false,
            oidc: None,
            mailer: None,
            stale_for: Duration::from_hours(1),
            offline_sign_in: Duration::ZERO,
            out_of_contact: {
                let catalog = catalog.clone();
                Reading::new(move || catalog.out_of_contact_for())
            },
            originals,
            transcripts,
            trouble: watch::channel(None).1,
            catalog,
            edge,
            blobs,
            uploads: None,
            inspector: None,
            live,
            metrics: metrics_exporter_prometheus::PrometheusBuilder::new()
                .build_recorder()
                .handle(),
            data_dir,
            delivery_folders: Vec::new(),
            deliveries: Vec::new(),
            disk_floor_bytes: 1 << 30,
            file: watch::channel(None).1,
            unannounced: watch::channel(None).1,
            nodes_with_other_origin: watch::channel(Vec::new()).1,
            warnings: Vec::new(),
            last_backup: watch::channel(None).1,
            sweeping: SweepSettings {
                sweeper: node_publish::sweep::Sweeper::default(),
                grace: Duration::from_hours(48),
            },
            passwords: Passwords::default(),
            delivery: Reading::new(grants::Options::default),
            web_ui: WebUi::for_tests(),
            transient: Transient::default(),
        })
    }
}
