//! Pure: the scheduler's input as plain data: queued jobs, running jobs, nodes and uploads.

use std::collections::{BTreeMap, BTreeSet};

use protocol::cluster::node_status::{PauseReason, StatusReport};
use protocol::failure::{Failure, FailureClass};
use protocol::id::{BinId, BlobHash, GenerationId, JobId, NodeId, ProjectId, UploadId, VideoId};
use protocol::job::{Priority, Unit};
use protocol::time::{Span, Timestamp};

use super::avoidance::{self, Bar};
use super::estimate;
use crate::Catalog;
use crate::access::users::SHARE_DEFAULT;
use crate::cluster::node::Node;
use crate::library::video::Video;
use crate::render::job::{Class, Job, Phase, State, Work};

/// Maximum number of queued jobs of each class in one view, split between the projects. Jobs are
/// taken by priority and then due time, and the rest appear in later views.
const WAITING_MAX: usize = 1000;
/// A node that reported within this time counts as online; nodes report every few seconds.
pub const FRESH_FOR: Span = Span::from_secs(15);

/// How long a video's jobs go to the back of the queue after a failure that its file may have
/// caused. The time is limited so that a steady stream of other jobs cannot starve them.
const SUSPECT_FOR: Span = Span::from_secs(600);

/// Snapshot of jobs, nodes and uploads for one scheduling decision.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct View {
    pub waiting: BTreeMap<JobId, WaitingJob>,
    pub running: BTreeMap<JobId, RunningJob>,
    pub nodes: BTreeMap<NodeId, NodeView>,
    pub uploads: Vec<UploadView>,
    /// Finished units that exist only on the node that rendered them.
    pub rendered: Vec<RenderedUnit>,
    /// When this leader took over. It has no status reports from before that time.
    pub leader_since: Timestamp,
    /// Duration of a new lease.
    pub lease: Span,
    pub upload_expiry: Span,
    /// Scheduling weights of the projects that do not use the default.
    pub shares: BTreeMap<ProjectId, u32>,
}

/// A job waiting to be assigned.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WaitingJob {
    pub id: JobId,
    pub video: VideoId,
    /// For ordering: older videos come first.
    pub video_created_at: Timestamp,
    pub created_at: Timestamp,
    pub class: Class,
    pub work: Work,
    /// Estimated size of the result.
    pub result_bytes: u64,
    /// Bytes of the original that a node without a copy must fetch.
    pub source_bytes: u64,
    /// Estimated encoding work.
    pub megapixels: u64,
    /// Earliest time of the next assignment.
    pub due: Timestamp,
    /// Node and failure of the last attempt, if it failed.
    pub failed: Option<(Option<NodeId>, Failure)>,
    /// Whether a job of the video has just failed, and its file may be the cause.
    pub suspect: bool,
    /// Nodes that store the original or can read it from external storage.
    pub copies: Vec<NodeId>,
    /// The external storage folder that holds the original, if no node stores a copy.
    pub folder: Option<String>,
    /// Whether the original has not been hashed yet, so that other nodes cannot fetch it.
    pub is_unread: bool,
    /// Whether a viewer is waiting for the result.
    pub wanted: bool,
    pub priority: Priority,
    pub project: Project,
}

/// The group that a job counts towards for fair scheduling, normally its video's project. In the
/// default project it is the video's first bin, or else the API token that uploaded it, or else a
/// common group.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Project {
    #[default]
    Common,
    Bin(BinId),
    Token(BlobHash),
    Named(ProjectId),
}

impl Project {
    fn of(catalog: &Catalog, video: VideoId) -> Self {
        if let Some(video) = catalog.video(video) {
            if *video.project != ProjectId::LIBRARY {
                return Self::Named(*video.project);
            }
            if let Some(bin) = video.labels.bins.first() {
                return Self::Bin(*bin);
            }
        }
        catalog
            .charge(video)
            .map_or(Self::Common, |charge| Self::Token(charge.token))
    }
}

/// A job under a lease.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RunningJob {
    pub id: JobId,
    pub video: VideoId,
    pub project: Project,
    pub class: Class,
    pub result_bytes: u64,
    pub node: NodeId,
    pub epoch: u32,
    pub lease_until: Timestamp,
}

/// A node and its state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeView {
    pub id: NodeId,
    pub name: String,
    pub slots: u16,
    pub draining: bool,
    /// Whether it has a working encoder.
    pub can_encode: bool,
    /// Time of its last report; `None` if there was none since this leader took over.
    pub seen_at: Option<Timestamp>,
    /// Free space on the disk of the data folder; `None` if unknown.
    pub disk_free_bytes: Option<u64>,
    /// Disk space that the node keeps free.
    pub disk_reserve_bytes: u64,
    /// Measured transfer rate of originals from other nodes.
    pub link_bytes_per_s: u64,
    /// Encoding rate of one slot, in software and with hardware encoders.
    pub software_megapixels_per_s: u64,
    pub megapixels_per_s: u64,
    /// Why the node accepts no work now.
    pub rest: Option<PauseReason>,
    /// Kinds of work at which it fails repeatedly.
    pub barred: BTreeMap<Work, Bar>,
    pub load: Load,
}

/// Running jobs of a node by class, and the disk space reserved for their results.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Load {
    pub interactive: u32,
    pub sound: u32,
    pub bulk: u32,
    pub result_bytes: u64,
}

/// A unit in the outbox of its node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RenderedUnit {
    pub generation: GenerationId,
    pub unit: Unit,
    pub epoch: u32,
    pub node: NodeId,
}

/// An open upload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UploadView {
    pub id: UploadId,
    pub node: NodeId,
    pub opened_at: Timestamp,
}

impl Load {
    pub const fn total(self) -> u32 {
        self.interactive + self.sound + self.bulk
    }

    pub(super) fn add(&mut self, class: Class, result_bytes: u64) {
        *self.of(class) += 1;
        self.result_bytes = self.result_bytes.saturating_add(result_bytes);
    }

    pub(super) fn remove(&mut self, class: Class, result_bytes: u64) {
        let count = self.of(class);
        *count = count.saturating_sub(1);
        self.result_bytes = self.result_bytes.saturating_sub(result_bytes);
    }

    fn of(&mut self, class: Class) -> &mut u32 {
        match class {
            Class::Interactive => &mut self.interactive,
            Class::Sound => &mut self.sound,
            Class::Bulk => &mut self.bulk,
        }
    }
}

/// Assumed link speed of a node that has not fetched an original yet: about 400 Mbit/s.
const LINK_BYTES_PER_S: u64 = 50 << 20;
/// Encoding rate of one core, measured with the settings of the worker.
const CORE_MEGAPIXELS_PER_S: u64 = 90;
/// Speed-up of a hardware encoder over all cores of a slot.
const HARDWARE_GAIN: u64 = 4;

impl NodeView {
    fn of(node: &Node, report: Option<&StatusReport>, now: Timestamp) -> Self {
        let known = |number: u64, otherwise: u64| if number > 0 { number } else { otherwise };
        let cores = u64::from(node.cpu_cores.max(1));
        let software = (cores * CORE_MEGAPIXELS_PER_S / u64::from(node.slots.max(1))).max(1);
        let in_hardware = node.encoders.iter().any(|name| is_hardware(name));
        let link = report.map_or(0, |report| report.link_bytes_per_s);
        Self {
            id: node.id,
            name: node.name.clone(),
            slots: node.slots,
            draining: node.draining,
            can_encode: !node.encoders.is_empty(),
            // The node's clock may be ahead of the leader's.
            seen_at: report.map(|report| report.at.min(now)),
            disk_free_bytes: report
                .filter(|report| report.disk_total_bytes > 0)
                .map(|report| report.disk_free_bytes),
            disk_reserve_bytes: report.map_or(0, |report| report.disk_reserve_bytes),
            link_bytes_per_s: known(link, LINK_BYTES_PER_S),
            software_megapixels_per_s: software,
            megapixels_per_s: if in_hardware {
                software * HARDWARE_GAIN
            } else {
                software
            },
            rest: report.and_then(|report| report.rest),
            barred: BTreeMap::new(),
            load: Load::default(),
        }
    }

    pub fn is_fresh(&self, now: Timestamp) -> bool {
        self.seen_at
            .is_some_and(|seen_at| now.since(seen_at) <= FRESH_FOR)
    }
}

impl View {
    /// Builds the view from the catalogue and the reports of the nodes.
    pub fn of(catalog: &Catalog, vitals: &BTreeMap<NodeId, StatusReport>, now: Timestamp) -> Self {
        let settings = catalog.settings();
        let mut nodes: BTreeMap<NodeId, NodeView> = (catalog.members())
            .map(|node| (node.id, NodeView::of(node, vitals.get(&node.id), now)))
            .collect();
        for (node, work, bar) in avoidance::standing(catalog, now) {
            if let Some(node) = nodes.get_mut(&node) {
                node.barred.insert(work, bar);
            }
        }
        let mut running = BTreeMap::new();
        for job in catalog.running_jobs() {
            let State::Running {
                node, lease_until, ..
            } = job.state
            else {
                continue;
            };
            if let Some(node) = nodes.get_mut(&node) {
                node.load
                    .add(job.kind.class(), estimate::result_bytes(catalog, job));
            }
            let view = RunningJob {
                result_bytes: estimate::result_bytes(catalog, job),
                id: job.id,
                video: job.video,
                project: Project::of(catalog, job.video),
                class: job.kind.class(),
                node,
                epoch: job.epoch,
                lease_until,
            };
            running.insert(job.id, view);
        }
        let suspects = suspects(catalog, now);
        let waiting = [Class::Interactive, Class::Sound, Class::Bulk]
            .into_iter()
            .flat_map(|class| catalog.waiting_jobs(class, WAITING_MAX))
            // Always include the pieces that viewers have requested, even if they are beyond the
            // `WAITING_MAX` limit.
            .chain(catalog.wanted_jobs(now))
            .map(|job| (job.id, WaitingJob::of(catalog, job, &suspects, now)))
            .collect();
        Self {
            waiting,
            running,
            nodes,
            uploads: (catalog.uploads())
                .map(|upload| UploadView {
                    id: upload.id,
                    node: upload.node,
                    opened_at: upload.opened_at,
                })
                .collect(),
            rendered: (catalog.nodes().map(|node| node.id))
                .flat_map(|node| {
                    let units = catalog.rendered_units_on(node);
                    units.map(move |(generation, unit, epoch)| RenderedUnit {
                        generation: generation.id,
                        unit,
                        epoch,
                        node,
                    })
                })
                .collect(),
            leader_since: Timestamp::default(),
            lease: settings.lease,
            upload_expiry: settings.upload_expiry,
            shares: (catalog.projects())
                .filter(|project| project.share != SHARE_DEFAULT)
                .map(|project| (project.id, project.share))
                .collect(),
        }
    }

    /// A project's running jobs plus one, divided by its weight. The project with the lowest value
    /// goes next.
    pub(super) fn load_per_share(&self, project: Project, running: u32) -> u64 {
        let id = match project {
            Project::Named(id) => id,
            Project::Common | Project::Bin(_) | Project::Token(_) => ProjectId::LIBRARY,
        };
        let share = self.shares.get(&id).copied().unwrap_or(SHARE_DEFAULT);
        (u64::from(running) + 1) * 1_000_000 / u64::from(share.max(1))
    }

    /// Adds `job`, which the limit on queued jobs may have left out of the view.
    #[must_use]
    pub fn with_job(mut self, catalog: &Catalog, job: &Job) -> Self {
        if job.state == State::Waiting {
            let now = catalog.at();
            let view = WaitingJob::of(catalog, job, &suspects(catalog, now), now);
            self.waiting.insert(job.id, view);
        }
        self
    }
}

impl WaitingJob {
    fn of(catalog: &Catalog, job: &Job, suspects: &BTreeSet<VideoId>, now: Timestamp) -> Self {
        let created_at = catalog.video(job.video).map(|video| video.created_at);
        let video = catalog.video(job.video);
        let video = video.map(|video| catalog.footage(video));
        Self {
            id: job.id,
            video: job.video,
            video_created_at: created_at.unwrap_or(job.created_at),
            created_at: job.created_at,
            class: job.kind.class(),
            work: job.kind.work(),
            result_bytes: estimate::result_bytes(catalog, job),
            source_bytes: video.map_or(0, |video| {
                estimate::source_bytes(catalog, job, video.size_bytes)
            }),
            megapixels: estimate::megapixels(catalog, job),
            due: job.not_before,
            failed: (job.failure.clone()).map(|failure| (job.last_node, failure)),
            suspect: suspects.contains(&job.video),
            copies: video.map_or_else(Vec::new, |video| catalog.holders(video)),
            folder: video
                .filter(|video| video.copies.is_empty())
                .and_then(|video| Some(video.in_place.as_deref()?.folder.clone())),
            is_unread: video.is_some_and(Video::is_unread),
            wanted: catalog.is_wanted(job, now),
            project: Project::of(catalog, job.video),
            priority: job.priority,
        }
    }
}

/// Videos with a recent failure that their file may have caused.
fn suspects(catalog: &Catalog, now: Timestamp) -> BTreeSet<VideoId> {
    let failed = catalog.jobs_that_failed();
    let recent = failed.take_while(|job| job.started_at.unwrap_or_default() + SUSPECT_FOR > now);
    let suspects = recent.filter(|job| {
        let class = job.failure.as_ref().map(|failure| failure.class);
        // A resource failure, such as a full disk, is not caused by the file.
        class != Some(FailureClass::Resource)
            && matches!(job.state.phase(), Phase::Waiting | Phase::Running)
    });
    suspects.map(|job| job.video).collect()
}

/// Whether this is the name of a hardware encoder.
pub fn is_hardware(name: &str) -> bool {
    ["nv", "va", "qsv", "amf", "msdk", "v4l2", "vtenc"]
        .iter()
        .any(|family| name.starts_with(family))
}
