//! Pure: the scheduler's input as plain data: queued jobs, running jobs, nodes and uploads.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use protocol::cluster::node_status::{Hold, PauseReason, SpeechEngine, StatusReport};
use protocol::cluster::site::Site;
use protocol::cluster::throughput::{Processor, Throughput};
use protocol::failure::{Failure, FailureClass};
use protocol::gpu::{GpuState, GpuStatus};
use protocol::id::{BinId, BlobHash, GenerationId, JobId, NodeId, ProjectId, UploadId, VideoId};
use protocol::job::{Priority, Unit};
use protocol::media::VideoCodec;
use protocol::media::elements::{Needs, Requirement};
use protocol::time::{Span, Timestamp};
use protocol::worker::Encoder;

use super::avoidance::{self, Bar};
use super::estimate::{self, Workload};
use super::short_videos::ShortVideos;
use super::{OnDemandView, duplicate, needs, pool, split};
use crate::Catalog;
use crate::access::users::SHARE_DEFAULT;
use crate::cluster::node::{Node, Role};
use crate::library::video::Video;
use crate::render::budget::{Footprint, Machine};
use crate::render::file_pieces::SplitFile;
use crate::render::generation::Generation;
use crate::render::job::{Class, Job, Kind, Phase, Placement, State, Work};

/// Maximum number of queued jobs of each class in one view, split between the projects. Jobs are
/// taken by priority and then due time, and the rest appear in later views.
pub(crate) const WAITING_MAX: usize = 1000;
/// A node that reported within this time counts as online; nodes report every few seconds.
pub const FRESH_FOR: Span = Span::from_secs(15);
/// The same for a pool worker, which has then missed two reports and has probably been killed.
const POOL_WORKER_FRESH_FOR: Span = Span::from_millis(4500);

/// How long a video's jobs go to the back of the queue after a failure that its file may have
/// caused. The time is limited so that a steady stream of other jobs cannot starve them.
const SUSPECT_FOR: Span = Span::from_secs(600);

/// How long the units of an offline render are kept after its sync, whatever their node last
/// reported. Raft can reconnect before the status reports do.
const RECONNECTS_WITHIN: Span = Span::from_secs(60);

/// Snapshot of jobs, nodes and uploads for one scheduling decision.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct View {
    pub waiting: BTreeMap<JobId, WaitingJob>,
    /// The queued files that are rendered in pieces. Their jobs aren't in `waiting`.
    pub splits: Vec<SplitFile>,
    pub running: BTreeMap<JobId, RunningJob>,
    /// The second attempts of the running jobs that have one.
    pub duplicates: BTreeMap<JobId, RunningJob>,
    /// The running jobs that are eligible for a duplicate, described as if they were queued.
    pub duplicable: BTreeMap<JobId, WaitingJob>,
    pub nodes: BTreeMap<NodeId, NodeView>,
    /// The names of the pools. Nodes and jobs refer to a pool by its position.
    pub pools: Vec<String>,
    /// The site of each of `pools`.
    pub pool_sites: Vec<String>,
    /// The pools that no worker can join, because all their tokens are revoked or expired.
    pub pools_without_token: BTreeSet<usize>,
    pub uploads: Vec<UploadView>,
    /// Finished units that exist only on the node that rendered them.
    pub rendered: Vec<RenderedUnit>,
    /// One job of each generation with finished units on a node that can't publish. It shows
    /// whether another node could render those units again.
    pub stranded: BTreeMap<GenerationId, WaitingJob>,
    /// When this leader took over. It has no status reports from before that time.
    pub leader_since: Timestamp,
    /// Duration of a new lease.
    pub lease: Span,
    pub upload_expiry: Span,
    /// Scheduling weights of the projects that do not use the default.
    pub shares: BTreeMap<ProjectId, u32>,
    /// The encoder families of the running and finished pieces of videos that have queued pieces.
    pub families: BTreeMap<VideoId, BTreeSet<EncoderFamily>>,
    pub on_demand: OnDemandView,
    pub short_videos: ShortVideos,
    /// The pool workers that probably still have the original, for the videos with queued jobs.
    pub cached: BTreeMap<VideoId, Vec<NodeId>>,
    /// The job that can share the decode of each queued piece that has one.
    pub companions: BTreeMap<JobId, WaitingJob>,
    /// The running jobs whose frames are being encoded by the worker of a piece.
    pub running_companions: BTreeSet<JobId>,
    /// The current bandwidth limits in bytes per second, by site.
    pub site_limits: BTreeMap<String, u64>,
    /// The sending and the receiving site of each attempt that runs at a site without its original.
    pub remote_reads: Vec<(String, String)>,
}

/// A job waiting to be assigned.
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WaitingJob {
    pub id: JobId,
    pub video: VideoId,
    /// For ordering: older videos come first.
    pub video_created_at: Timestamp,
    pub created_at: Timestamp,
    pub class: Class,
    pub work: Work,
    /// The disk space and the memory of its [`Footprint`].
    pub result_bytes: u64,
    pub memory_bytes: u64,
    /// Bytes of the original that a node without a copy must fetch.
    pub source_bytes: u64,
    /// Whether it is one of several pieces of a ladder or a file.
    pub is_one_of_several: bool,
    /// Size of the whole original.
    pub original_bytes: u64,
    /// Estimated encoding work.
    pub megapixels: u64,
    /// `None` for jobs whose speed isn't measured.
    pub workload: Option<Workload>,
    /// Earliest time of the next assignment.
    pub due: Timestamp,
    /// Node and failure of the last attempt, if it failed.
    pub failed: Option<(Option<NodeId>, Failure)>,
    /// Whether a job of the video has just failed, and its file may be the cause.
    pub suspect: bool,
    /// Nodes that store the original or can read it from external storage. For a join, these are the
    /// nodes at the origin's site, if that is known.
    pub copies: Vec<NodeId>,
    /// The site that has received the video, if that still has the original and this is a render.
    pub home_site: Option<String>,
    /// Whether it copies a range of the original for a pull.
    pub is_pull: bool,
    /// The external storage folder that holds the original, if no node stores a copy.
    pub folder: Option<String>,
    /// What it is waiting for, if it is parked.
    pub parked_because: Option<String>,
    /// Whether the original has not been hashed yet, so that other nodes cannot fetch it.
    pub is_unread: bool,
    /// A software encoder that it needs in addition to the one that every rendering node has.
    pub extra_encoder: Option<Encoder>,
    /// Decides which GStreamer elements its node must have.
    pub needs: Needs,
    /// See [`Catalog::needs_permanent_node`].
    pub needs_permanent_node: bool,
    /// Whether only a node with the whole catalogue can run it.
    pub needs_replica: bool,
    /// The pools that are allowed to run it.
    pub pools: Vec<usize>,
    /// The sites that its project excludes.
    pub excluded_sites: BTreeSet<String>,
    /// Whether a viewer is waiting for the result.
    pub is_awaited: bool,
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
            if video.project != ProjectId::LIBRARY {
                return Self::Named(video.project);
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
    pub memory_bytes: u64,
    pub node: NodeId,
    pub epoch: u32,
    pub lease_until: Timestamp,
    pub started_at: Timestamp,
    pub priority: Priority,
    pub placement: Option<Placement>,
    /// Progress at the last lease renewal.
    pub progress_permille: u16,
    /// Whether it runs in a pool that is no longer allowed to run it.
    pub is_forbidden: bool,
}

impl RunningJob {
    /// The processor whose slot it uses. A job without a placement uses one of the node's own.
    pub fn processor(&self) -> Processor {
        self.placement
            .map_or(Processor::Cpu, |placement| placement.processor)
    }
}

/// A node and its state.
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeView {
    pub id: NodeId,
    pub name: String,
    pub site: String,
    pub role: Role,
    /// Its pool, if it is a pool worker.
    pub pool: Option<usize>,
    /// When a pool worker was admitted.
    pub joined_at: Option<Timestamp>,
    /// Whether it has a replica and an address, which it needs to accept pool workers' requests.
    pub serves_pools: bool,
    pub has_replica: bool,
    pub slots: u16,
    pub draining: bool,
    /// Whether it has yet to report its encoders.
    pub is_starting: bool,
    /// Whether it has a working encoder.
    pub can_encode: bool,
    /// Names of its working encoders.
    pub encoders: Vec<String>,
    /// The GStreamer elements that it has reported as missing.
    pub unmet: Vec<Requirement>,
    /// Time of its last report; `None` if there was none since this leader took over.
    pub seen_at: Option<Timestamp>,
    /// Free space on the disk of the data folder; `None` if unknown.
    pub disk_free_bytes: Option<u64>,
    /// Disk space that the node keeps free.
    pub disk_reserve_bytes: u64,
    /// Transfer rate of originals from nodes of its own site that are not in `links`.
    pub link_bytes_per_s: u64,
    /// Measured transfer rates from other nodes, in bytes per second.
    pub links: BTreeMap<NodeId, u64>,
    /// Assumed encoding rate of one slot in software.
    pub software_megapixels_per_s: u64,
    /// The same, or higher if the node has a hardware encoder but reports no GPUs.
    pub megapixels_per_s: u64,
    pub gpus: Gpus,
    pub speech_engine: Option<SpeechEngine>,
    /// See [`Machine::memory_for_jobs_bytes`].
    pub memory_for_jobs_bytes: u64,
    pub throughputs: Vec<Throughput>,
    /// Why the node accepts no work now.
    pub rest: Option<PauseReason>,
    pub hold: Option<Hold>,
    /// Why it can't write to the origin, as a clause.
    pub publish_problem: Option<String>,
    /// Kinds of work at which it fails repeatedly.
    pub barred: BTreeMap<Work, Bar>,
    pub load: Load,
}

/// The GPUs of a node, taken together.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Gpus {
    /// Slots of the available GPUs, in addition to the node's own.
    pub slots: u32,
    /// Whether an available GPU has a decoder.
    pub can_decode: bool,
    /// Whether another program is using a GPU.
    pub is_busy: bool,
    pub family: EncoderFamily,
}

/// Encoders that produce similar streams.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum EncoderFamily {
    #[default]
    Software,
    /// The common prefix of the elements' names, such as `nv`.
    Hardware(&'static str),
}

impl EncoderFamily {
    fn of(element: &str) -> Self {
        // The planner depends on this list, so a change needs a new format level.
        ["nv", "va", "qsv", "amf", "msdk", "v4l2", "vtenc"]
            .into_iter()
            .find(|prefix| element.starts_with(prefix))
            .map_or(Self::Software, Self::Hardware)
    }
}

impl Gpus {
    fn of(gpus: &[GpuStatus]) -> Self {
        let available = || gpus.iter().filter(|gpu| gpu.state == GpuState::Available);
        let encoder = available()
            .chain(gpus)
            .find_map(|gpu| gpu.encoder.as_deref());
        Self {
            slots: available().map(|gpu| u32::from(gpu.slots)).sum(),
            can_decode: available().any(|gpu| !gpu.decodes.is_empty()),
            is_busy: gpus.iter().any(|gpu| gpu.state == GpuState::Busy),
            family: encoder.map(EncoderFamily::of).unwrap_or_default(),
        }
    }
}

/// Running jobs of a node by class, and the disk space and memory that are reserved for them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Load {
    pub interactive: u32,
    pub audio: u32,
    /// Renders and speech jobs.
    pub bulk: u32,
    /// The speech jobs among `bulk`.
    pub speech: u32,
    /// Jobs in GPU slots. They are not counted in their class.
    pub gpu: u32,
    /// On-demand jobs on any processor. They use no slot.
    pub requested: u32,
    pub prefetch: u32,
    pub result_bytes: u64,
    pub memory_bytes: u64,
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
    /// Jobs in the node's own slots.
    pub const fn total(self) -> u32 {
        self.interactive + self.audio + self.bulk
    }

    pub(super) const fn on(self, processor: Processor) -> u32 {
        match processor {
            Processor::Cpu => self.total(),
            Processor::Gpu => self.gpu,
        }
    }

    /// Takes a slot.
    pub(super) fn add(&mut self, class: Class, processor: Processor) {
        *self.of(class, processor) += 1;
        self.speech += u32::from(class == Class::Speech);
    }

    pub(super) const fn reserve(&mut self, result_bytes: u64, memory_bytes: u64) {
        self.result_bytes = self.result_bytes.saturating_add(result_bytes);
        self.memory_bytes = self.memory_bytes.saturating_add(memory_bytes);
    }

    pub(super) fn remove(&mut self, class: Class, processor: Processor) {
        let count = self.of(class, processor);
        *count = count.saturating_sub(1);
        self.speech = self
            .speech
            .saturating_sub(u32::from(class == Class::Speech));
    }

    pub(super) const fn release(&mut self, result_bytes: u64, memory_bytes: u64) {
        self.result_bytes = self.result_bytes.saturating_sub(result_bytes);
        self.memory_bytes = self.memory_bytes.saturating_sub(memory_bytes);
    }

    fn of(&mut self, class: Class, processor: Processor) -> &mut u32 {
        match class {
            Class::Requested => &mut self.requested,
            Class::Prefetch => &mut self.prefetch,
            _ if processor == Processor::Gpu => &mut self.gpu,
            Class::Interactive => &mut self.interactive,
            Class::Audio => &mut self.audio,
            Class::Bulk | Class::Speech => &mut self.bulk,
        }
    }
}

/// Assumed link speed of a node that has not fetched an original yet: about 400 Mbit/s.
const LINK_BYTES_PER_S: u64 = 50 << 20;
/// Encoding rate of one core, measured with the settings of the worker.
const CORE_MEGAPIXELS_PER_S: u64 = 90;
/// Assumed speed-up of a hardware encoder on a node that reports no GPUs.
const HARDWARE_GAIN: u64 = 4;

impl NodeView {
    pub(super) fn of(node: &Node, report: Option<&StatusReport>, now: Timestamp) -> Self {
        let gpus = report.map_or(&[][..], |report| report.gpus.as_slice());
        let known = |number: u64, otherwise: u64| if number > 0 { number } else { otherwise };
        let cores = u64::from(node.cpu_cores.max(1));
        let software = (cores * CORE_MEGAPIXELS_PER_S / u64::from(node.slots.max(1))).max(1);
        let in_hardware = gpus.is_empty() && node.encoders.iter().any(|name| is_hardware(name));
        let link = report.map_or(0, |report| report.link_bytes_per_s);
        let machine = Machine {
            memory_bytes: report.map_or(0, |report| report.memory_total_bytes),
            ..Machine::default()
        };
        Self {
            id: node.id,
            name: node.name.clone(),
            site: node.site.clone(),
            role: node.role,
            pool: None,
            joined_at: None,
            serves_pools: serves_pools(node),
            has_replica: !node.no_replica,
            slots: node.slots,
            draining: node.draining,
            is_starting: node.is_starting(),
            can_encode: !node.encoders.is_empty(),
            encoders: node.encoders.clone(),
            unmet: report.map_or_else(Vec::new, |report| {
                Requirement::unmet(&report.missing_elements)
            }),
            // The node's clock may be ahead of the leader's.
            seen_at: report.map(|report| report.at.min(now)),
            disk_free_bytes: report
                .filter(|report| report.disk_total_bytes > 0)
                .map(StatusReport::free_for_renders_bytes),
            disk_reserve_bytes: report.map_or(0, |report| report.disk_reserve_bytes),
            link_bytes_per_s: known(link, LINK_BYTES_PER_S),
            links: report
                .into_iter()
                .flat_map(|report| &report.links)
                .filter(|link| link.bytes_per_s > 0)
                .map(|link| (link.to, link.bytes_per_s))
                .collect(),
            software_megapixels_per_s: software,
            megapixels_per_s: if in_hardware {
                software * HARDWARE_GAIN
            } else {
                software
            },
            gpus: Gpus::of(gpus),
            speech_engine: report.and_then(|report| report.speech_engine),
            memory_for_jobs_bytes: machine.memory_for_jobs_bytes(),
            throughputs: report.map_or_else(Vec::new, |report| report.throughputs.clone()),
            rest: report.and_then(|report| report.rest),
            hold: report.and_then(|report| report.hold),
            publish_problem: report.and_then(|report| report.publish_problem.clone()),
            barred: BTreeMap::new(),
            load: Load::default(),
        }
    }

    /// Whether the node decides by itself when to use its hardware encoder.
    pub(super) fn has_unreported_gpu(&self) -> bool {
        self.megapixels_per_s > self.software_megapixels_per_s
    }

    pub(super) fn slots_of(&self, processor: Processor) -> u32 {
        match processor {
            Processor::Cpu => self.slots.into(),
            Processor::Gpu => self.gpus.slots,
        }
    }

    /// The share of the slots of `processor` that `running` jobs occupy.
    pub(super) fn busy_permille(&self, processor: Processor, running: u32) -> u64 {
        u64::from(running) * 1000 / u64::from(self.slots_of(processor).max(1))
    }

    /// Whether `processor` is of use to `job`. Subclips and edit proxies need a GPU that decodes.
    pub(super) fn offers(&self, processor: Processor, job: &WaitingJob) -> bool {
        (processor == Processor::Cpu && !self.lacks_engine_for(job))
            || (self.gpus.slots > 0
                && job.workload.is_some()
                && (job.work == Work::Piece || self.gpus.can_decode))
    }

    pub(super) fn lacks_engine_for(&self, job: &WaitingJob) -> bool {
        job.work == Work::Speech && self.speech_engine.is_none()
    }

    /// An element that `job` needs and this node lacks.
    pub(super) fn missing_for(&self, job: &WaitingJob) -> Option<&'static str> {
        let requirement = job.needs.first_of(&self.unmet)?;
        Some(requirement.element)
    }

    pub(super) fn family(&self, processor: Processor) -> EncoderFamily {
        match processor {
            Processor::Cpu => EncoderFamily::Software,
            Processor::Gpu => self.gpus.family,
        }
    }

    pub fn is_fresh(&self, now: Timestamp) -> bool {
        let fresh_for = self.pool.map_or(FRESH_FOR, |_| POOL_WORKER_FRESH_FOR);
        self.seen_at
            .is_some_and(|seen_at| now.since(seen_at) <= fresh_for)
    }

    /// Whether it is an online voter or learner that can write to the origin.
    pub(super) fn is_publisher(&self, now: Timestamp) -> bool {
        self.role != Role::Worker && self.is_fresh(now) && self.publish_problem.is_none()
    }
}

impl View {
    /// Builds the view from the catalogue and the reports of the nodes.
    pub fn of(catalog: &Catalog, vitals: &BTreeMap<NodeId, StatusReport>, now: Timestamp) -> Self {
        let mut view = Self::of_nodes(catalog, vitals, now);
        let suspects = suspects(catalog, now);
        let describe = |job: &Job| WaitingJob::of(catalog, job, &suspects, now);
        view.waiting = Class::IN_SLOTS
            .into_iter()
            .flat_map(|class| catalog.waiting_jobs(class, WAITING_MAX))
            // Always include the pieces that viewers have requested, even if they are beyond the
            // `WAITING_MAX` limit.
            .chain(catalog.awaited_jobs(now))
            .chain(queued_on_demand(catalog))
            .map(|job| (job.id, describe(job)))
            .collect();
        for job in pool::hidden_jobs(catalog, &view, now) {
            view.waiting.insert(job.id, describe(job));
        }
        split::plan_files(catalog, vitals, &mut view, now);
        view.on_demand = OnDemandView::of(catalog, &view);
        view.short_videos = ShortVideos::of(catalog, &view);
        view.cached = cached_originals(catalog, &view, now);
        view.companions = view
            .waiting
            .keys()
            .filter_map(|id| Some((*id, describe(catalog.companion_of(catalog.job(*id)?)?))))
            .collect();
        view.families = families(catalog, &view.nodes, &view.waiting);
        view.duplicable = view
            .running
            .values()
            .filter_map(|attempt| {
                let job = catalog.job(attempt.id)?;
                duplicate::is_eligible(&view, attempt, job.kind, now)
                    .then(|| (job.id, describe(job)))
            })
            .collect();
        for node in catalog.nodes().map(|node| node.id) {
            let kept: BTreeSet<GenerationId> = catalog
                .generations_rendered_on(node)
                .filter(|generation| view.keeps_offline_render(catalog, generation, node, now))
                .map(|generation| generation.id)
                .collect();
            let units = catalog.rendered_units_on(node);
            let units = units.filter(|(generation, ..)| !kept.contains(&generation.id));
            view.rendered
                .extend(units.map(|(generation, unit, epoch)| RenderedUnit {
                    generation: generation.id,
                    unit,
                    epoch,
                    node,
                }));
        }
        view.stranded = view
            .nodes
            .values()
            .filter(|node| node.publish_problem.is_some())
            .flat_map(|node| catalog.generations_rendered_on(node.id))
            .filter_map(|of| {
                let job = catalog.jobs_of_video(of.video).find(
                    |job| matches!(job.kind, Kind::Unit { generation, .. } if generation == of.id),
                )?;
                Some((of.id, describe(job)))
            })
            .collect();
        view.uploads = catalog
            .uploads()
            .map(|upload| UploadView {
                id: upload.id,
                node: upload.node,
                opened_at: upload.opened_at,
            })
            .collect();
        view
    }

    /// Whether the unpublished units that `node` rendered offline are exempt from being given up.
    /// That is so right after the sync, and while no online node has the original, so that a flapping
    /// link doesn't discard them.
    fn keeps_offline_render(
        &self,
        catalog: &Catalog,
        generation: &Generation,
        node: NodeId,
        now: Timestamp,
    ) -> bool {
        if generation.rendered_offline_on != Some(node) || !self.nodes.contains_key(&node) {
            return false;
        }
        let mut jobs = catalog.jobs_of_video(generation.video);
        let is_online = |node: &NodeView| node.is_fresh(now);
        jobs.any(|job| now < job.created_at + RECONNECTS_WITHIN)
            || !self.holders(catalog, generation.video).any(is_online)
    }

    /// The nodes that have the original of `video`.
    fn holders(&self, catalog: &Catalog, video: VideoId) -> impl Iterator<Item = &NodeView> {
        let video = catalog.video(video);
        let holders = video.map_or_else(Vec::new, |video| {
            catalog.media_holders(catalog.footage(video))
        });
        holders.into_iter().filter_map(|id| self.nodes.get(&id))
    }

    /// Adds the bandwidth limits. The caller supplies them, because schedules depend on time zones.
    #[must_use]
    pub fn with_site_limits(
        mut self,
        catalog: &Catalog,
        bytes_per_s: impl Fn(&Site) -> Option<u64>,
    ) -> Self {
        self.site_limits = catalog
            .settings()
            .sites
            .iter()
            .filter_map(|site| Some((site.name.clone(), bytes_per_s(site)?)))
            .collect();
        self
    }

    /// Builds a view whose only queued jobs are the on-demand renders. Its cost doesn't depend on the
    /// length of the other queues.
    pub fn of_on_demand(
        catalog: &Catalog,
        vitals: &BTreeMap<NodeId, StatusReport>,
        now: Timestamp,
    ) -> Self {
        let mut view = Self::of_nodes(catalog, vitals, now);
        view.waiting = queued_on_demand(catalog)
            .map(|job| (job.id, WaitingJob::of(catalog, job, &BTreeSet::new(), now)))
            .collect();
        view.on_demand = OnDemandView::of(catalog, &view);
        view
    }

    /// Builds a view of only the settings, the nodes and their running jobs.
    pub(super) fn of_nodes(
        catalog: &Catalog,
        vitals: &BTreeMap<NodeId, StatusReport>,
        now: Timestamp,
    ) -> Self {
        let node_view = |node: &Node| NodeView::of(node, vitals.get(&node.id), now);
        let mut view = Self {
            nodes: catalog
                .members()
                .map(|node| (node.id, node_view(node)))
                .collect(),
            pools: catalog.pools().map(|pool| pool.name.clone()).collect(),
            pool_sites: catalog.pools().map(|pool| pool.site.clone()).collect(),
            pools_without_token: catalog
                .pools()
                .enumerate()
                .filter(|(_, pool)| pool.tokens.values().all(|token| token.is_expired(now)))
                .map(|(position, _)| position)
                .collect(),
            lease: catalog.settings().lease,
            upload_expiry: catalog.settings().upload_expiry,
            shares: catalog
                .projects()
                .filter(|project| project.share != SHARE_DEFAULT)
                .map(|project| (project.id, project.share))
                .collect(),
            ..Self::default()
        };
        for worker in catalog.pool_workers() {
            if let Some(node) = view.nodes.get_mut(&worker.node) {
                node.pool = view.pools.iter().position(|name| *name == worker.pool);
                node.joined_at = Some(worker.joined_at);
            }
        }
        for (node, work, bar) in avoidance::standing(catalog, now) {
            if let Some(node) = view.nodes.get_mut(&node) {
                node.barred.insert(work, bar);
            }
        }
        for job in catalog.running_jobs() {
            view.add_attempts(catalog, job);
            if job.duplicate.is_none() && catalog.piece_shared_with(job).is_some() {
                view.running_companions.insert(job.id);
            }
        }
        for job in view.running.values().chain(view.duplicates.values()) {
            let Some(node) = view.nodes.get_mut(&job.node) else {
                continue;
            };
            node.load.reserve(job.result_bytes, job.memory_bytes);
            if !view.running_companions.contains(&job.id) {
                node.load.add(job.class, job.processor());
            }
        }
        view.remote_reads = view
            .attempts()
            .filter(|attempt| view.takes_slot(attempt))
            .filter_map(|attempt| view.remote_read(catalog, attempt))
            .collect();
        view
    }

    /// The sending and the receiving site, if `attempt` runs at a site without its original.
    fn remote_read(&self, catalog: &Catalog, attempt: &RunningJob) -> Option<(String, String)> {
        let to = &self.nodes.get(&attempt.node)?.site;
        let holders = self.holders(catalog, attempt.video);
        let from = &holders.min_by_key(|holder| holder.site != *to)?.site;
        (from != to).then(|| (from.clone(), to.clone()))
    }

    fn add_attempts(&mut self, catalog: &Catalog, job: &Job) {
        let State::Running {
            node,
            lease_until,
            progress,
        } = job.state
        else {
            return;
        };
        let is_forbidden = |node: NodeId| {
            let worker = catalog.pool_worker(node);
            let pool = worker.and_then(|worker| catalog.pool(&worker.pool));
            pool.is_some_and(|pool| !catalog.pool_can_run(pool, job))
        };
        let footprint = Footprint::of_job(catalog, job);
        let first = RunningJob {
            result_bytes: footprint.disk_bytes,
            memory_bytes: footprint.memory_bytes,
            id: job.id,
            video: job.video,
            project: Project::of(catalog, job.video),
            class: job.class(),
            node,
            epoch: job.epoch,
            lease_until,
            started_at: job.started_at.unwrap_or_default(),
            priority: job.priority,
            placement: job.placement,
            progress_permille: progress.permille(),
            is_forbidden: is_forbidden(node),
        };
        if let Some(duplicate) = &job.duplicate {
            let second = RunningJob {
                node: duplicate.node,
                lease_until: duplicate.lease_until,
                started_at: duplicate.started_at,
                placement: duplicate.placement,
                progress_permille: duplicate.progress.permille(),
                is_forbidden: is_forbidden(duplicate.node),
                ..first
            };
            self.duplicates.insert(job.id, second);
        }
        self.running.insert(job.id, first);
    }

    /// All running attempts, including duplicates.
    pub(super) fn attempts(&self) -> impl Iterator<Item = &RunningJob> {
        self.running.values().chain(self.duplicates.values())
    }

    /// The pool workers that wouldn't have to fetch the original for `job`.
    pub(super) fn cached_on(&self, job: &WaitingJob) -> &[NodeId] {
        let workers = self.cached.get(&job.video);
        workers
            .filter(|_| !job.pools.is_empty())
            .map_or(&[], Vec::as_slice)
    }

    /// Whether `attempt` has a worker of its own, unlike a companion.
    pub(super) fn takes_slot(&self, attempt: &RunningJob) -> bool {
        !self.running_companions.contains(&attempt.id)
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
        if job.state == State::Waiting && !job.awaits_pieces() {
            let now = catalog.at();
            let view = WaitingJob::of(catalog, job, &suspects(catalog, now), now);
            self.waiting.insert(job.id, view);
        }
        self
    }
}

impl WaitingJob {
    pub(super) fn of(
        catalog: &Catalog,
        job: &Job,
        suspects: &BTreeSet<VideoId>,
        now: Timestamp,
    ) -> Self {
        let created_at = catalog.video(job.video).map(|video| video.created_at);
        let video = catalog.video(job.video);
        let rules = video.map(|video| catalog.site_rules(video.project));
        // The job is placed near its first file. Site rules put the parts at the same sites.
        let video = video.map(|video| catalog.footage(video));
        let original_bytes = catalog.inputs_of(job).map(Video::media_bytes).sum();
        let footprint = Footprint::of_job(catalog, job);
        Self {
            id: job.id,
            video: job.video,
            video_created_at: created_at.unwrap_or(job.created_at),
            created_at: job.created_at,
            class: job.class(),
            work: job.kind.work(),
            result_bytes: footprint.disk_bytes,
            memory_bytes: footprint.memory_bytes,
            source_bytes: video.map_or(0, |_| estimate::source_bytes(catalog, job, original_bytes)),
            is_one_of_several: is_one_of_several(catalog, job),
            original_bytes,
            megapixels: estimate::megapixels(catalog, job),
            workload: estimate::workload(catalog, job),
            due: job.not_before,
            failed: job.failure.clone().map(|failure| (job.last_node, failure)),
            suspect: suspects.contains(&job.video),
            copies: nodes_near_pieces(catalog, job)
                .or_else(|| video.map(|video| catalog.media_holders(video)))
                .unwrap_or_default(),
            home_site: video
                .filter(|_| job.class() == Class::Bulk)
                .and_then(|video| catalog.home_site(video))
                .map(str::to_owned),
            is_pull: catalog.pull_of_job(job).is_some(),
            folder: video
                .filter(|video| video.copies.is_empty())
                .and_then(|video| Some(video.in_place.as_deref()?.folder.clone()))
                .or_else(|| Some(video?.sequence()?.storage()?.to_owned())),
            parked_because: job
                .is_parked
                .then(|| catalog.parked_because(job, now))
                .flatten(),
            is_unread: video.is_some_and(Video::is_unread),
            extra_encoder: encodes_av1(catalog, job).then_some(Encoder::SvtAv1),
            needs: needs::of(catalog, job),
            needs_permanent_node: catalog.needs_permanent_node(job),
            needs_replica: catalog.needs_replica(job),
            pools: catalog
                .pools()
                .enumerate()
                .filter(|(_, pool)| catalog.pool_can_run(pool, job))
                .filter(|_| pools_can_fetch_extra_inputs(catalog, job))
                .map(|(position, _)| position)
                .collect(),
            excluded_sites: rules.map_or_else(BTreeSet::new, |rules| rules.excluded.clone()),
            is_awaited: catalog.is_awaited(job, now),
            project: Project::of(catalog, job.video),
            priority: job.priority,
        }
    }
}

/// The permanent nodes at the origin's site, if `job` is a join and there are any. Elsewhere, the file
/// would cross the link twice more.
fn nodes_near_pieces(catalog: &Catalog, job: &Job) -> Option<Vec<NodeId>> {
    job.join?;
    let sites = catalog.origin_sites();
    let is_near = |node: &&Node| sites.contains(&node.site.as_str());
    let near = catalog.permanent_members().filter(is_near);
    let near: Vec<NodeId> = near.map(|node| node.id).collect();
    (!near.is_empty()).then_some(near)
}

fn cached_originals(
    catalog: &Catalog,
    view: &View,
    now: Timestamp,
) -> BTreeMap<VideoId, Vec<NodeId>> {
    if view.pools.is_empty() {
        return BTreeMap::new();
    }

    let videos: BTreeSet<VideoId> = view.waiting.values().map(|job| job.video).collect();
    videos
        .into_iter()
        .filter_map(|id| Some((id, catalog.workers_with_original(catalog.video(id)?, now))))
        .filter(|(_, workers)| !workers.is_empty())
        .collect()
}

/// All queued on-demand jobs. The catalogue limits their number.
fn queued_on_demand(catalog: &Catalog) -> impl Iterator<Item = &Arc<Job>> {
    let classes = [Class::Requested, Class::Prefetch].into_iter();
    classes.flat_map(|class| catalog.waiting_jobs(class, usize::MAX))
}

/// Whether pool workers can connect to `node`, and it can check their permissions.
fn serves_pools(node: &Node) -> bool {
    !node.no_replica && !node.address.is_empty()
}

/// False if `job` needs a synced recording or a model that only nodes without a replica can read.
fn pools_can_fetch_extra_inputs(catalog: &Catalog, job: &Job) -> bool {
    catalog.extra_inputs_of(job).all(|file| {
        let holders = catalog.holders(file);
        let mut nodes = holders.iter().filter_map(|id| catalog.node(*id));
        holders.is_empty() || nodes.any(|node| serves_pools(node))
    })
}

fn is_one_of_several(catalog: &Catalog, job: &Job) -> bool {
    let Kind::Unit {
        generation,
        unit: Unit::Piece(_) | Unit::FilePiece(_),
    } = job.kind
    else {
        return false;
    };
    let generation = catalog.generation(generation);
    generation.is_some_and(|generation| generation.pieces.len() > 1)
}

/// Whether `job` is a piece with AV1 renditions.
fn encodes_av1(catalog: &Catalog, job: &Job) -> bool {
    let Kind::Unit {
        generation,
        unit: Unit::Piece(_),
    } = job.kind
    else {
        return false;
    };
    catalog.generation(generation).is_some_and(|generation| {
        let mut renditions = generation.up_front().iter();
        renditions.any(|rendition| rendition.codec == VideoCodec::Av1)
    })
}

/// Finds the encoder families that have rendered pieces of the same generations as `waiting`.
fn families(
    catalog: &Catalog,
    nodes: &BTreeMap<NodeId, NodeView>,
    waiting: &BTreeMap<JobId, WaitingJob>,
) -> BTreeMap<VideoId, BTreeSet<EncoderFamily>> {
    if nodes
        .values()
        .all(|node| node.gpus.family == EncoderFamily::Software)
    {
        return BTreeMap::new();
    }
    let generation_of = |job: &Job| match job.kind {
        Kind::Unit {
            generation,
            unit: Unit::Piece(_),
        } if !job.is_on_demand() => Some(generation),
        _ => None,
    };
    let generations: BTreeMap<VideoId, GenerationId> = waiting
        .values()
        .filter_map(|job| Some((job.video, generation_of(catalog.job(job.id)?)?)))
        .collect();
    let mut families: BTreeMap<VideoId, BTreeSet<EncoderFamily>> = BTreeMap::new();
    for (video, generation) in generations {
        for job in catalog.jobs_of_video(video) {
            if generation_of(job) == Some(generation)
                && matches!(job.state.phase(), Phase::Running | Phase::Done)
                && let Some(processor) = job.processor()
                && let Some(node) = job.last_node.and_then(|id| nodes.get(&id))
            {
                families
                    .entry(video)
                    .or_default()
                    .insert(node.family(processor));
            }
        }
    }
    families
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
    EncoderFamily::of(name) != EncoderFamily::Software
}
