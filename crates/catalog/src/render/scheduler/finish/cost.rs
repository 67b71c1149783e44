//! Pure: estimates how long jobs take, from the durations of recent and running jobs.
//!
//! The scheduler's speeds are whole megapixels per second, which is too coarse for a slow node, and
//! they exist only for some jobs. They are used where no such job has been observed.
//!
//! Light jobs, such as audio, run beside the renders and get the CPU first. They come at the start of
//! a video, so its first pieces would make all others seem slow. Their time is therefore deducted from
//! the renders that were observed, and the simulation adds it to the renders that are still to come.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use protocol::cluster::throughput::{Processor, SourceKind};
use protocol::file::Spec;
use protocol::id::{BlobHash, JobId, NodeId};
use protocol::job::{Progress, Unit};
use protocol::time::{Span, Timestamp};

use crate::Catalog;
use crate::editing::stringout::timeline::hash;
use crate::render::job::{Class, Job, Kind, Phase, Work};
use crate::render::scheduler::estimate;
use crate::render::scheduler::obstacle::Rules;
use crate::render::scheduler::speed::Speeds;
use crate::render::scheduler::view::{RunningJob, WaitingJob};

/// The number of finished jobs that are inspected, newest first.
const FINISHED_MAX: usize = 1000;
/// A node's load and hardware can change, so older durations don't count.
const OBSERVED_FOR: Span = Span::from_secs(3600);
/// The number of jobs of one type whose durations count for a processor.
const OBSERVATIONS_MAX: u32 = 16;
/// Below this progress or this time, a running job's time is mostly that of its start.
const OBSERVED_FROM_PERMILLE: u64 = 50;
const OBSERVED_FROM_MS: u64 = 5000;
/// Light jobs leave a render at least this share of its time.
const RENDER_SHARE_MIN_PERCENT: u64 = 25;
/// The least time that a running job has left.
const LEFT_MIN_MS: u64 = 500;

pub(super) const PROCESSORS: [Processor; 2] = [Processor::Gpu, Processor::Cpu];

/// Any slot of one processor of a node.
pub(super) type Slot = (NodeId, Processor);

/// Jobs whose duration is about proportional to their megapixels.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct JobType {
    pub work: Work,
    /// Tells a join, and the audio of a file, from the other jobs of their `work`.
    pub needs_permanent_node: bool,
    pub source: Option<SourceKind>,
    /// The hash of a file's [`protocol::file::Output`].
    pub output: Option<BlobHash>,
}

/// Microseconds per megapixel for one [`JobType`].
#[derive(Debug)]
pub(super) struct Rates(BTreeMap<Slot, u64>);

/// A running attempt on a node that is working.
#[derive(Debug, Clone, Copy)]
pub(super) struct Attempt {
    pub slot: Slot,
    permille: u64,
    started_at: Timestamp,
    /// How long it took to reach `permille`.
    measured_ms: u64,
    /// The time since then.
    age_ms: u64,
}

/// The observed durations of jobs.
pub(super) struct Costs<'a> {
    rules: Rules<'a>,
    live: &'a BTreeMap<JobId, Progress>,
    /// The inspected jobs that are done, most recently finished first.
    pub finished: Vec<&'a Job>,
    /// When each node ran light jobs.
    light_jobs: BTreeMap<NodeId, Vec<Range<Timestamp>>>,
    observed: BTreeMap<JobType, BTreeMap<Slot, Total>>,
    /// Observed and assumed times of renders on CPUs, for each pool and for the permanent nodes.
    slowdowns: BTreeMap<Option<usize>, Ratio>,
}

#[derive(Debug, Clone, Copy, Default)]
struct Total {
    jobs: u32,
    micros: u64,
    kilopixels: u64,
}

#[derive(Debug, Clone, Copy, Default)]
struct Ratio {
    observed_micros: u64,
    assumed_micros: u64,
}

impl JobType {
    pub(super) fn of(catalog: &Catalog, job: &Job) -> Self {
        let work = job.kind.work();
        let probe = catalog.video(job.video).and_then(|it| it.probe.as_deref());
        let probe = probe.filter(|_| matches!(work, Work::Piece | Work::Proxy | Work::Subclip));

        Self {
            work,
            needs_permanent_node: catalog.needs_permanent_node(job),
            source: probe.map(|probe| SourceKind::of(&probe.video)),
            output: catalog.spec_of_job(job).map(|spec| hash(&spec.output)),
        }
    }

    fn is_render(&self) -> bool {
        matches!(self.work, Work::Piece | Work::Proxy) && !self.needs_permanent_node
    }
}

impl Rates {
    pub(super) fn duration_ms(&self, slot: Slot, kilopixels: u64) -> u64 {
        let rate = self.0.get(&slot).copied().unwrap_or_default();
        scale(kilopixels, rate, 1_000_000).max(1)
    }
}

impl Attempt {
    /// The time left, if the whole job takes `duration_ms` at the usual speed.
    pub(super) fn left_ms(self, duration_ms: u64) -> u64 {
        let rest_ms = scale(duration_ms, 1000 - self.permille, 1000);
        rest_ms.saturating_sub(self.age_ms).max(LEFT_MIN_MS)
    }
}

impl<'a> Costs<'a> {
    pub(super) fn of(
        catalog: &'a Catalog,
        rules: Rules<'a>,
        live: &'a BTreeMap<JobId, Progress>,
    ) -> Self {
        let finished = catalog.newest_jobs(Phase::Done).take(FINISHED_MAX);
        let mut finished: Vec<&Job> = finished.map(AsRef::as_ref).collect();
        finished.sort_by_key(|job| Reverse(job.finished_at));
        let running = catalog.running_jobs().filter(|job| !job.is_on_demand());
        let running: Vec<&Job> = running.map(AsRef::as_ref).collect();

        let mut costs = Self {
            rules,
            live,
            finished: Vec::new(),
            light_jobs: light_jobs(finished.iter().chain(&running).copied(), rules.now),
            observed: BTreeMap::new(),
            slowdowns: BTreeMap::new(),
        };

        for job in &finished {
            if let (Some(node), Some(start), Some(end)) =
                (job.last_node, job.started_at, job.finished_at)
                && rules.now.since(end) <= OBSERVED_FOR
                && !may_have_joined(catalog, job)
            {
                let slot = (node, job.processor().unwrap_or(Processor::Cpu));
                costs.observe(catalog, job, slot, start..end, 1000);
            }
        }

        for job in running {
            for attempt in costs.attempts(job.id) {
                let (start, ms) = (attempt.started_at, attempt.measured_ms);
                // Progress lags behind the work, so a finished job is the better measure.
                let totals = costs.observed.get(&JobType::of(catalog, job));
                let is_known = totals.is_some_and(|totals| totals.contains_key(&attempt.slot));
                if attempt.permille >= OBSERVED_FROM_PERMILLE && ms >= OBSERVED_FROM_MS && !is_known
                {
                    let time = start..start + Span::from_millis(ms);
                    costs.observe(catalog, job, attempt.slot, time, attempt.permille);
                }
            }
        }
        costs.finished = finished;
        costs
    }

    /// The attempts of a job that are making progress.
    pub(super) fn attempts(&self, job: JobId) -> Vec<Attempt> {
        let Rules { view, now, .. } = self.rules;
        let duplicate = view.duplicates.get(&job);
        // With two attempts, it is unknown which one is on this node.
        let live = self.live.get(&job).filter(|_| duplicate.is_none());
        let is_working = |attempt: &&RunningJob| {
            let node = view.nodes.get(&attempt.node);
            node.is_some_and(|node| node.is_fresh(now) && node.rest.is_none())
        };

        let attempts = view.running.get(&job).into_iter().chain(duplicate);
        let attempts = attempts.filter(is_working).map(|attempt| {
            let newer = live.map(|live| live.permille());
            let newer = newer.filter(|permille| *permille > attempt.progress_permille);
            // The catalogue has the progress of the last renewal of the lease.
            let renewed_at = now.min(attempt.lease_until - view.lease);
            let measured_at = newer.map_or(renewed_at, |_| now).max(attempt.started_at);
            Attempt {
                slot: (attempt.node, attempt.processor()),
                permille: u64::from(newer.unwrap_or(attempt.progress_permille)),
                started_at: attempt.started_at,
                measured_ms: measured_at.since(attempt.started_at).as_millis(),
                age_ms: now.since(measured_at).as_millis(),
            }
        });
        attempts.collect()
    }

    /// The rates for jobs like `job`. A processor that hasn't run one gets the scheduler's speed,
    /// corrected by how far that is off on the others.
    pub(super) fn rates(&self, job_type: &JobType, job: &WaitingJob) -> Rates {
        let nodes = &self.rules.view.nodes;
        let speeds = Speeds::of(self.rules.view, job);
        let observed = self.observed.get(job_type);
        let total_of = |slot: Slot| observed.and_then(|totals| totals.get(&slot));

        let mut assumed = Vec::new();
        let mut correction: Option<Ratio> = None;
        for (position, node) in nodes.values().enumerate() {
            for processor in PROCESSORS {
                let slot = (node.id, processor);
                let rate = rate_at(speeds.get(position, processor).megapixels_per_s);
                assumed.push((slot, node.pool, rate));
                if let Some(total) = total_of(slot) {
                    correction.get_or_insert_default().include(*total, rate);
                }
            }
        }

        let rates = assumed.into_iter().map(|(slot, pool, rate)| {
            let own = total_of(slot).map(|total| scale(total.micros, 1000, total.kilopixels));
            let slowdown = self.slowdowns.get(&pool).copied();
            let ratio = correction.or_else(|| slowdown.filter(|_| !speeds.has_measurements));
            let corrected = ratio.map_or(rate, |ratio| ratio.apply(rate));
            (slot, own.unwrap_or(corrected))
        });
        Rates(rates.collect())
    }

    /// Records that `slot` did `permille` of `job` during `time`.
    fn observe(
        &mut self,
        catalog: &Catalog,
        job: &Job,
        slot: Slot,
        time: Range<Timestamp>,
        permille: u64,
    ) {
        let (view, mut ms) = (self.rules.view, time.end.since(time.start).as_millis());
        let Some(node) = view.nodes.get(&slot.0).filter(|_| ms > 0) else {
            return;
        };
        // A companion's time is that of its piece.
        if job.decodes_with.is_some() {
            return;
        }
        let job_type = JobType::of(catalog, job);
        let is_cpu_render = job_type.is_render() && slot.1 == Processor::Cpu;
        let totals = self.observed.entry(job_type).or_default();
        let total = totals.entry(slot).or_default();
        if total.jobs >= OBSERVATIONS_MAX {
            return;
        }

        if job.class() == Class::Bulk && slot.1 == Processor::Cpu {
            let light_jobs = self.light_jobs.get(&node.id).into_iter().flatten();
            let overlaps =
                light_jobs.map(|it| it.end.min(time.end).since(it.start.max(time.start)));
            let lost_ms = overlaps.map(Span::as_millis).sum::<u64>() / u64::from(node.slots.max(1));
            ms = ms
                .saturating_sub(lost_ms)
                .max(scale(ms, RENDER_SHARE_MIN_PERCENT, 100));
        }

        let megapixels = estimate::megapixels(catalog, job).max(1);
        let one = Total {
            jobs: 1,
            micros: ms.saturating_mul(1000),
            kilopixels: megapixels.saturating_mul(permille),
        };
        total.jobs += 1;
        total.micros = total.micros.saturating_add(one.micros);
        total.kilopixels = total.kilopixels.saturating_add(one.kilopixels);

        if is_cpu_render {
            let slowdown = self.slowdowns.entry(node.pool).or_default();
            slowdown.include(one, rate_at(node.software_megapixels_per_s));
        }
    }
}

impl Ratio {
    fn include(&mut self, total: Total, assumed_rate: u64) {
        let assumed_micros = scale(total.kilopixels, assumed_rate, 1000);
        self.observed_micros = self.observed_micros.saturating_add(total.micros);
        self.assumed_micros = self.assumed_micros.saturating_add(assumed_micros);
    }

    fn apply(self, rate: u64) -> u64 {
        scale(rate, self.observed_micros, self.assumed_micros)
    }
}

/// Whether jobs of `class` run beside the renders in a node's slots.
pub(super) const fn is_light(class: Class) -> bool {
    matches!(class, Class::Interactive | Class::Audio)
}

fn light_jobs<'a>(
    jobs: impl Iterator<Item = &'a Job>,
    now: Timestamp,
) -> BTreeMap<NodeId, Vec<Range<Timestamp>>> {
    let mut times: BTreeMap<NodeId, Vec<Range<Timestamp>>> = BTreeMap::new();
    for job in jobs.filter(|job| is_light(job.class())) {
        if let (Some(node), Some(start)) = (job.last_node, job.started_at) {
            let end = job.finished_at.filter(|_| job.state.phase() == Phase::Done);
            times
                .entry(node)
                .or_default()
                .push(start..end.unwrap_or(now));
        }
    }
    times
}

/// Whether a finished job may have only joined its file. Once the file is in the origin, the job looks
/// like one that rendered it whole, except that a join never has a placement.
fn may_have_joined(catalog: &Catalog, job: &Job) -> bool {
    let Kind::Unit {
        generation,
        unit: Unit::Proxy | Unit::Subclip,
    } = job.kind
    else {
        return false;
    };
    if job.join.is_some() || job.placement.is_some() {
        return false;
    }

    let is_long = |spec: &Spec| {
        let video = catalog.media_file(job.video);
        video.is_some_and(|it| {
            !catalog
                .plan_file(it, spec.frames, spec, &|_| false)
                .is_empty()
        })
    };
    estimate::workload(catalog, job).is_some()
        || catalog.spec_of(generation).as_deref().is_some_and(is_long)
}

/// Converts a speed to microseconds per megapixel.
fn rate_at(megapixels_per_s: u64) -> u64 {
    (1_000_000 / megapixels_per_s.max(1)).max(1)
}

/// Multiplies `value` by a fraction.
pub(super) fn scale(value: u64, numerator: u64, denominator: u64) -> u64 {
    let scaled = u128::from(value) * u128::from(numerator) / u128::from(denominator.max(1));
    u64::try_from(scaled).unwrap_or(u64::MAX)
}
