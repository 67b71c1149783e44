//! Pure: gives a job its threads, memory and disk space.
//!
//! A [`Footprint`] is what a job needs on any machine. The scheduler places a job where its
//! footprint fits with one thread. When the job starts, [`Footprint::budget`] adds the threads that
//! the machine can spare, and derives the limits of the sandbox.
//!
//! The scheduler doesn't know how many threads a running job has, so a node's memory is divided:
//! five eighths are for the jobs' first threads, and a quarter is for their other threads. The rest
//! is for the node and the operating system. A job that took the whole machine while it was alone
//! therefore never keeps a later job from starting.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::float_arithmetic,
    clippy::iter_over_hash_type
)]

mod disk;
mod memory;
mod output;

use std::sync::Arc;

use protocol::failure::FailureCode;
use protocol::id::{GenerationId, NodeId};
use protocol::job::Unit;
use protocol::media::probe::Probe;

use self::output::{Output, Source};
use super::generation::Generation;
use super::job::{Class, Job, Kind, Work};
use super::scheduler::estimate;
use crate::Catalog;

/// The memory that an automatic slot requires of its machine.
pub const SLOT_MEMORY_BYTES: u64 = 1 << 30;

/// The sandbox's limits for a small job. Limits are powers of two from there, because jobs can only
/// share a worker if theirs are equal.
const ADDRESS_SPACE_MIN_BYTES: u64 = 8 << 30;
const FILE_LIMIT_MIN_BYTES: u64 = 4 << 30;

/// The address space of a worker's libraries, stacks and allocator arenas, most of which is unused.
const MAPPED_BYTES: u64 = 2 << 30;

/// What a job needs on any machine.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Footprint {
    /// The memory for its frames and models, with one thread.
    pub memory_bytes: u64,
    /// The most disk space that it uses at once, for ordinary footage.
    pub disk_bytes: u64,
    /// A size that no correct result exceeds, whatever the footage.
    pub result_max_bytes: u64,
    /// The memory for each further thread.
    thread_memory_bytes: u64,
    /// How many further threads it can keep busy.
    extra_threads_max: u16,
    /// The earlier attempts that may have run out of memory.
    crashes: u32,
}

/// The part of a machine that a node can use.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Machine {
    pub cores: u16,
    /// 0 if it is unknown.
    pub memory_bytes: u64,
    /// The configured limit of each worker's address space.
    pub worker_memory_bytes: Option<u64>,
}

/// A job's claim on the cores, beside the other jobs that use several threads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Share {
    /// Its part of the work of all these jobs, in thousandths.
    permille: u64,
    other_jobs: u16,
}

/// What one attempt can use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Budget {
    pub threads: u16,
    /// The part of [`Machine::memory_for_threads_bytes`] that it takes.
    pub thread_memory_bytes: u64,
    pub disk_bytes: u64,
    /// The sandbox stops a worker that exceeds one of these.
    pub address_space_limit_bytes: u64,
    pub file_limit_bytes: u64,
}

impl Footprint {
    pub fn of_job(catalog: &Catalog, job: &Job) -> Self {
        let footprint = match job.kind {
            Kind::Probe => None,
            Kind::Unit { generation, unit } => catalog
                .generation(generation)
                .and_then(|generation| Output::of_job(catalog, job, generation, unit)),
        };
        let footprint = footprint.map_or_else(Self::small, |(output, of)| Self::new(output, of));

        // The kernel gives no reason when it kills a worker, and libraries crash in many ways.
        let may_lack_memory = job.failure.as_ref().is_some_and(|failure| {
            matches!(
                failure.code,
                FailureCode::OutOfMemory | FailureCode::WorkerCrashed | FailureCode::EncoderFailed
            )
        });
        footprint.after_crashes(job.failed_attempts * u32::from(may_lack_memory))
    }

    /// For a unit of a video's own generation, which the catalogue may not have yet.
    pub fn of_unit(generation: &Generation, unit: Unit, probe: &Probe, size_bytes: u64) -> Self {
        let source = Source::new(probe, estimate::frames_of(generation, unit), size_bytes);
        Self::new(Output::of_unit(generation, unit, probe), source)
    }

    /// For a whole proxy, which may have no job. `None` if its records are gone.
    pub fn of_proxy(catalog: &Catalog, generation: GenerationId) -> Option<Self> {
        let spec = catalog.spec_of(generation)?;
        let probe = catalog.video(spec.video)?.probe.as_deref()?;
        let source = Source::new(probe, probe.video.frames, 0);
        let output = Output::encoded(spec.preset()?, Unit::Proxy, source);
        Some(Self::new(output, source))
    }

    /// For a job without frames or a result of any size, such as a probe.
    pub fn small() -> Self {
        Self {
            disk_bytes: disk::SMALL_BYTES,
            result_max_bytes: disk::UNLISTED_MAX_BYTES,
            ..Self::default()
        }
    }

    fn new(output: Output<'_>, source: Source<'_>) -> Self {
        let (memory_bytes, thread_memory_bytes) = memory::bytes(output, source.probe);
        let threads_max = u16::try_from(output.threads_max(source)).unwrap_or(u16::MAX);
        Self {
            memory_bytes,
            disk_bytes: disk::peak_bytes(output, source),
            result_max_bytes: disk::result_max_bytes(output, source),
            thread_memory_bytes,
            extra_threads_max: threads_max.saturating_sub(1),
            crashes: 0,
        }
    }

    /// Each crash doubles the memory that is set aside for the job, and quarters its threads.
    #[must_use]
    pub fn after_crashes(self, crashes: u32) -> Self {
        let crashes = crashes.min(3);
        Self {
            memory_bytes: self.memory_bytes.saturating_mul(1 << crashes),
            crashes,
            ..self
        }
    }

    /// The budget on `machine`, where `spare_bytes` of the memory for further threads are free.
    ///
    /// Threads can't be added to a running job. The cores are therefore divided by the jobs' work,
    /// so that a long job beside short ones doesn't crawl on an idle machine once they have ended.
    pub fn budget(self, machine: Machine, share: Share, spare_bytes: u64) -> Budget {
        let by_work = (u64::from(machine.cores) * share.permille + 500) / 1000;
        let by_cores = by_work.min(machine.cores.saturating_sub(share.other_jobs).into());

        let own_bytes = machine.memory_for_threads_bytes() / 1000 * share.permille;
        let configured_bytes = machine.worker_memory_bytes.unwrap_or(u64::MAX);
        let room_bytes = configured_bytes
            .saturating_sub(MAPPED_BYTES.saturating_add(self.memory_bytes))
            .min(own_bytes)
            .min(spare_bytes);
        let by_memory = room_bytes.checked_div(self.thread_memory_bytes);

        let extra_threads = by_cores.saturating_sub(1);
        let extra_threads = extra_threads.min(by_memory.unwrap_or(u64::MAX));
        let extra_threads = extra_threads.min(self.extra_threads_max.into()) >> (2 * self.crashes);

        let thread_memory_bytes = extra_threads * self.thread_memory_bytes;
        let mapped_bytes = thread_memory_bytes
            .saturating_add(self.memory_bytes)
            .saturating_add(MAPPED_BYTES)
            .saturating_mul(2);
        Budget {
            threads: u16::try_from(extra_threads + 1).unwrap_or(u16::MAX),
            thread_memory_bytes,
            disk_bytes: self.disk_bytes,
            address_space_limit_bytes: machine
                .worker_memory_bytes
                .unwrap_or_else(|| limit(mapped_bytes, ADDRESS_SPACE_MIN_BYTES)),
            file_limit_bytes: limit(self.result_max_bytes, FILE_LIMIT_MIN_BYTES),
        }
    }
}

fn limit(bytes: u64, min_bytes: u64) -> u64 {
    let bytes = bytes.max(min_bytes);
    bytes.checked_next_power_of_two().unwrap_or(u64::MAX)
}

impl Machine {
    /// The memory for the [footprints](Footprint::memory_bytes) of all jobs.
    pub const fn memory_for_jobs_bytes(self) -> u64 {
        match self.memory_bytes {
            0 => u64::MAX,
            bytes => bytes / 8 * 5,
        }
    }

    /// The memory for the further threads of all jobs.
    pub const fn memory_for_threads_bytes(self) -> u64 {
        match self.memory_bytes {
            0 => u64::MAX,
            bytes => bytes / 4,
        }
    }
}

impl Share {
    /// The share of one of `jobs` jobs that have equal work.
    pub fn one_of(jobs: usize) -> Self {
        Self::new(1, std::iter::repeat_n(1, jobs.saturating_sub(1)))
    }

    /// The share of `job` on `node`, beside the jobs of its class. Classes don't compete, because the
    /// more urgent one has a higher CPU priority.
    ///
    /// The node's part of the queue counts too, because the assignments of one round arrive
    /// separately.
    pub fn of_job(catalog: &Catalog, job: &Job, node: NodeId, machine: Machine) -> Self {
        let class = job.class();
        let competes = |other: &&Arc<Job>| {
            other.id != job.id
                && other.class() == class
                && other.join.is_none()
                && !other.is_parked
                && matches!(
                    other.kind.work(),
                    Work::Piece | Work::Subclip | Work::Proxy | Work::Speech
                )
                && catalog.piece_shared_with(other).is_none()
        };

        let slots = catalog.node(node).map_or(1, |node| u32::from(node.slots));
        let slots = match class {
            Class::Speech => Class::speech_limit(slots),
            _ => slots,
        };
        let memory_bytes = Footprint::of_job(catalog, job).memory_bytes;
        let fitting = machine.memory_for_jobs_bytes() / memory_bytes.max(1);
        let at_once = usize::try_from(fitting.min(slots.into())).unwrap_or(usize::MAX);

        let nodes = catalog.permanent_renderers().count().max(1);
        let running: Vec<_> = catalog.jobs_running_on(node).filter(competes).collect();
        let queued = catalog
            .waiting_jobs(class, at_once * nodes)
            .filter(competes)
            .skip(nodes - 1)
            .step_by(nodes)
            .take(at_once.saturating_sub(running.len() + 1));

        let work = |job: &Job| estimate::megapixels(catalog, job);
        let others = running.into_iter().chain(queued);
        Self::new(work(job), others.map(|other| work(other)))
    }

    fn new(own_work: u64, others: impl Iterator<Item = u64>) -> Self {
        let own_work = u128::from(own_work.max(1));
        let (other_jobs, all_work) = others.fold((0_u16, own_work), |(jobs, sum), work| {
            (jobs.saturating_add(1), sum + u128::from(work.max(1)))
        });
        Self {
            permille: u64::try_from(own_work * 1000 / all_work).unwrap_or(1000),
            other_jobs,
        }
    }
}

impl Budget {
    /// The budget of a job that needs next to nothing.
    pub const SMALLEST: Self = Self {
        threads: 1,
        thread_memory_bytes: 0,
        disk_bytes: 0,
        address_space_limit_bytes: ADDRESS_SPACE_MIN_BYTES,
        file_limit_bytes: FILE_LIMIT_MIN_BYTES,
    };

    /// Raises the limits for a worker that also renders the job of `companion`.
    #[must_use]
    pub fn with_companion(self, companion: Self) -> Self {
        Self {
            address_space_limit_bytes: self
                .address_space_limit_bytes
                .max(companion.address_space_limit_bytes),
            file_limit_bytes: self.file_limit_bytes.max(companion.file_limit_bytes),
            ..self
        }
    }
}

#[cfg(test)]
mod tests;
