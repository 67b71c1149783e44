//! Pure: lends a node's GPUs to attempts, learns from their failures, and schedules new trials.
//!
//! A failure counts against a GPU only if a later step succeeded on the same file. Times are in
//! milliseconds on the node's own clock.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use protocol::gpu::{Api, Gpu, GpuEncoder, GpuState, GpuStatus, Stages};
use protocol::id::VideoId;
use protocol::time::{Backoff, Span};

use super::fallback::{self, Cause, Step};
use super::status;

/// A GPU is disabled after this many consecutive encoder failures.
const FAILURES_MAX: u8 = 2;
/// Automatic slots per GPU. A GPU has few video engines, so further jobs would only share them.
const AUTO_SLOTS_MAX: u16 = 3;
/// How long a lowered session limit or an undecodable video is remembered.
const REMEMBER_MS: u64 = 10 * 60_000;
/// Load by other programs, in thousandths, above which a GPU is busy.
const BUSY_PERMILLE: u16 = 250;
/// How long a GPU stays busy after that load has ended.
const BUSY_MS: u64 = 30_000;
/// Backoff before the next trial of a disabled GPU.
const DISABLED_BACKOFF: Backoff<Span> = Backoff::new(Span::from_secs(60), Span::from_secs(600));
/// The same for an unusable GPU, whose driver may be installed later.
const UNUSABLE_BACKOFF: Backoff<Span> = Backoff::new(Span::from_secs(10), Span::from_secs(3600));

/// The settings that determine the number of GPU slots.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sizing {
    /// Number of encoder sessions that a full ladder needs.
    pub ladder_sessions: u16,
    /// Configured slots per GPU; `None` derives them from the session limit.
    pub slots: Option<u16>,
    /// Number of automatic slots of all GPUs that fit into the machine's memory.
    pub slots_by_memory: u16,
}

/// The GPUs of one node and their load.
#[derive(Debug)]
pub struct Pool {
    sizing: Sizing,
    /// Discrete GPUs first. Replaced only while nothing is lent, so indices in grants stay valid.
    entries: Vec<Entry>,
    trial: Trial,
    /// Number of trials since an encoder last succeeded, for the backoff.
    retries: u32,
    tested_ms: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Trial {
    Idle,
    /// Waiting for running attempts to end, because a trial takes all encoder sessions.
    Draining,
    Running,
}

#[derive(Debug)]
struct Entry {
    gpu: Gpu,
    jobs: u16,
    sessions: u16,
    /// A session limit learnt from a failure, and when it expires.
    lowered: Option<(u16, u64)>,
    failures: u8,
    /// The video of the last encoder failure that was counted.
    failed_video: Option<VideoId>,
    /// The failure that disabled it, and its time.
    disabled: Option<(String, u64)>,
    busy_until_ms: u64,
    /// Videos that it failed to decode or filter, and when each entry expires.
    undecodable: BTreeMap<VideoId, u64>,
}

/// A GPU that is lent to an attempt. Return it with [`Pool::release`].
#[derive(Debug)]
pub struct Grant {
    /// The pipelines to try, in order. Never empty.
    pub steps: Vec<Step>,
    /// Why stages that the GPU has are not offered, for the job's log.
    pub notes: Vec<String>,
    index: usize,
    video: VideoId,
    sessions: u16,
    failures: Vec<StepFailure>,
}

#[derive(Debug)]
struct StepFailure {
    stages: Stages,
    reason: String,
    /// Sessions of other attempts that counted towards the same limit.
    other_sessions: u16,
}

/// Why an attempt gets no GPU.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Refusal {
    /// Every GPU is unusable, disabled, busy, full or being tested.
    Unavailable,
    /// No available GPU can run a stage of this task. Has notes for the job's log.
    Unsuitable(Box<Gpu>, Vec<String>),
}

impl Entry {
    /// Whether another trial could find more. NVIDIA's encoder is missing from a trial during which
    /// other programs hold all sessions, which is a problem. A model without an encoder has none.
    fn may_improve(&self) -> bool {
        let gpu = &self.gpu;
        let misses_encoder = gpu.encoder.is_none() && !gpu.problems.is_empty();
        !gpu.is_usable() || (gpu.api == Api::Nvidia && misses_encoder)
    }

    fn state(&self, now_ms: u64) -> GpuState {
        if !self.gpu.is_usable() {
            GpuState::Unusable
        } else if self.disabled.is_some() {
            GpuState::Disabled
        } else if now_ms < self.busy_until_ms {
            GpuState::Busy
        } else {
            GpuState::Available
        }
    }
}

impl Pool {
    pub fn new(sizing: Sizing) -> Self {
        Self {
            sizing,
            entries: Vec::new(),
            trial: Trial::Idle,
            retries: 0,
            tested_ms: 0,
        }
    }

    /// Follows a change of the cluster's ladder.
    pub const fn set_ladder_sessions(&mut self, sessions: u16) {
        self.sizing.ladder_sessions = sessions;
    }

    /// Lends the GPU that suits a task best. `plan` returns the stages that the task would run on a
    /// GPU. An attempt that the scheduler `placed` on a GPU gets one even if all slots are taken.
    pub fn take(
        &mut self,
        video: VideoId,
        placed: bool,
        now_ms: u64,
        plan: impl Fn(&Gpu) -> Stages,
    ) -> Result<Grant, Refusal> {
        let mut refusal = Refusal::Unavailable;
        let mut candidates = Vec::new();
        for (index, (entry, slots)) in self.entries.iter().zip(self.slots(now_ms)).enumerate() {
            let is_full = entry.jobs >= slots;
            if slots == 0 || (is_full && !placed) {
                continue;
            }
            let (gpu, notes) = self.offer(index, video, now_ms, &plan);
            let steps = fallback::steps(&gpu, &plan);
            let Some(stages) = steps.first().map(|step| step.stages) else {
                refusal = Refusal::Unsuitable(Box::new(gpu), notes);
                continue;
            };
            let count = Reverse(fallback::names(stages).len());
            let rank = (is_full, count, !is_discrete(&gpu), entry.jobs);
            let grant = Grant {
                steps,
                notes,
                index,
                video,
                sessions: stages.sessions,
                failures: Vec::new(),
            };
            candidates.push((rank, grant));
        }
        let best = candidates.into_iter().min_by_key(|(rank, _)| *rank);
        let (_, grant) = best.ok_or(refusal)?;
        let entry = &mut self.entries[grant.index];
        entry.jobs += 1;
        entry.sessions += grant.sessions;
        Ok(grant)
    }

    /// A GPU without the stages that it can't run for this task now, and the reasons.
    fn offer(
        &self,
        index: usize,
        video: VideoId,
        now_ms: u64,
        plan: impl Fn(&Gpu) -> Stages,
    ) -> (Gpu, Vec<String>) {
        let entry = &self.entries[index];
        let (mut gpu, mut notes) = (entry.gpu.clone(), Vec::new());
        let expiry_ms = entry.undecodable.get(&video);
        if expiry_ms.is_some_and(|expiry_ms| now_ms < *expiry_ms) {
            gpu = fallback::only_encoder(&gpu);
            notes.push(format!(
                "Decoding in software, because GPU {} failed on this video earlier.",
                gpu.id
            ));
        }
        // The plan gives the offered sessions to the largest renditions.
        let needed = plan(&with_sessions(&gpu, u16::MAX)).sessions;
        let limit = self.session_limit(index, now_ms);
        let free = limit.saturating_sub(self.sessions_in_use(index));
        if needed > free {
            gpu = with_sessions(&gpu, free);
            notes.push(format!(
                "GPU {} has reached its session limit: {free} of {limit} free, {needed} needed. The remaining renditions are encoded in software.",
                gpu.id
            ));
        }
        (gpu, notes)
    }

    /// Records that a step failed. Frees the encoder sessions unless the `next` step needs them.
    pub fn step_failed(&mut self, grant: &mut Grant, stages: Stages, next: Stages, reason: &str) {
        let in_use = self.sessions_in_use(grant.index);
        grant.failures.push(StepFailure {
            stages,
            reason: reason.to_owned(),
            other_sessions: in_use.saturating_sub(grant.sessions),
        });
        if next.sessions == 0 {
            self.entries[grant.index].sessions -= std::mem::take(&mut grant.sessions);
        }
    }

    /// Records that the attempt succeeded with `stages` on the GPU, and attributes its failures.
    pub fn succeeded(&mut self, grant: &Grant, stages: Stages, now_ms: u64) {
        let entry = &mut self.entries[grant.index];
        if stages.sessions > 0 {
            entry.failures = 0;
            self.retries = 0;
        }
        // Other programs can hold all of NVIDIA's sessions, but that doesn't stop the other stages.
        let only_encoding_failed = grant.failures.iter().all(|it| it.stages.sessions > 0);
        let may_be_taken = entry.gpu.api == Api::Nvidia && only_encoding_failed;
        for failure in &grant.failures {
            let is_shared = failure.other_sessions > 0;
            let is_full = (is_shared || may_be_taken) && fallback::failed_to_open(&failure.reason);
            let Some(cause) = fallback::cause(failure.stages, stages) else {
                continue;
            };
            match cause {
                Cause::Source => {
                    entry.undecodable.retain(|_, expiry_ms| now_ms < *expiry_ms);
                    entry.undecodable.insert(grant.video, now_ms + REMEMBER_MS);
                }
                // This video is already known to fail, so it says nothing new about a GPU in use.
                Cause::Encoder if is_shared && entry.failed_video == Some(grant.video) => {}
                Cause::Encoder if is_full => {
                    entry.lowered = Some((failure.other_sessions, now_ms + REMEMBER_MS));
                }
                Cause::Encoder => {
                    entry.failed_video = Some(grant.video);
                    entry.failures = entry.failures.saturating_add(1);
                    if entry.failures == FAILURES_MAX {
                        entry.disabled = Some((failure.reason.clone(), now_ms));
                    }
                }
            }
        }
    }

    pub fn release(&mut self, grant: &Grant) {
        let entry = &mut self.entries[grant.index];
        entry.jobs -= 1;
        entry.sessions -= grant.sessions;
    }

    /// Records the load that other programs put on each GPU, in thousandths by GPU id.
    pub fn observe_load(&mut self, load: &BTreeMap<String, u16>, now_ms: u64) {
        for entry in &mut self.entries {
            let permille = load.get(&entry.gpu.id).copied().unwrap_or(0);
            if permille > BUSY_PERMILLE {
                entry.busy_until_ms = now_ms + BUSY_MS;
            }
        }
    }

    pub fn statuses(&self, now_ms: u64) -> Vec<GpuStatus> {
        let describe = |(entry, slots): (&Entry, u16)| {
            let mut status = GpuStatus {
                state: entry.state(now_ms),
                slots,
                ..status::describe(&entry.gpu, self.sizing.ladder_sessions)
            };
            if let Some((reason, _)) = &entry.disabled {
                status.encoder = None;
                status.decodes.clear();
                status.filters.clear();
                status.problems.push(format!(
                    "Its encoder failed repeatedly on videos that software could encode. It will be tested again within ten minutes. Last error: {reason}."
                ));
            } else if let Some((limit, _)) = entry.lowered.filter(|(_, until)| now_ms < *until) {
                status.problems.push(format!(
                    "Its encoder could not open another session, so its session limit is lowered to {limit} for up to ten minutes. Check whether another program is encoding on this machine."
                ));
            }
            status
        };
        let entries = self.entries.iter().zip(self.slots(now_ms));
        entries.map(describe).collect()
    }

    /// Stops lending GPUs until they have been tested again.
    pub fn request_trial(&mut self) {
        if self.trial == Trial::Idle {
            self.trial = Trial::Draining;
        }
    }

    /// Returns true if a trial must start now. Nothing is lent until [`Pool::trial_ended`].
    pub fn begin_trial(&mut self, now_ms: u64) -> bool {
        let backoff_ms = |backoff: Backoff<Span>| backoff.delay(self.retries).as_millis();
        let is_idle = self.entries.iter().all(|entry| entry.jobs == 0);
        let any_usable = self.entries.iter().any(|entry| entry.gpu.is_usable());
        // A trial interrupts the working GPUs, so it is rare if there are any.
        let unusable_ms = if any_usable {
            UNUSABLE_BACKOFF.max.as_millis()
        } else {
            backoff_ms(UNUSABLE_BACKOFF)
        };
        let is_due = self.entries.iter().any(|entry| match &entry.disabled {
            Some((_, since_ms)) => now_ms >= since_ms + backoff_ms(DISABLED_BACKOFF),
            None => entry.may_improve() && is_idle && now_ms >= self.tested_ms + unusable_ms,
        });
        if is_due {
            self.request_trial();
        }
        let begins = self.trial == Trial::Draining && is_idle;
        if begins {
            self.trial = Trial::Running;
            self.retries = self.retries.saturating_add(1);
        }
        begins
    }

    /// Replaces the GPUs with the result of a trial; with `None`, the previous ones are used again.
    pub fn trial_ended(&mut self, gpus: Option<Vec<Gpu>>, now_ms: u64) {
        let previous = std::mem::take(&mut self.entries);
        let mut gpus = gpus.unwrap_or_else(|| previous.into_iter().map(|old| old.gpu).collect());
        gpus.sort_by_key(|gpu| !is_discrete(gpu));
        let entry = |gpu| Entry {
            gpu,
            jobs: 0,
            sessions: 0,
            lowered: None,
            failures: 0,
            failed_video: None,
            disabled: None,
            busy_until_ms: 0,
            undecodable: BTreeMap::new(),
        };
        self.entries = gpus.into_iter().map(entry).collect();
        self.trial = Trial::Idle;
        self.tested_ms = now_ms;
    }

    /// The slots of each GPU; 0 unless it is available.
    fn slots(&self, now_ms: u64) -> Vec<u16> {
        let is_available =
            |entry: &Entry| self.trial == Trial::Idle && entry.state(now_ms) == GpuState::Available;
        let mut by_memory = self.sizing.slots_by_memory;
        let mut slots = vec![0; self.entries.len()];
        for (index, entry) in self.entries.iter().enumerate() {
            if !is_available(entry) {
                continue;
            }
            let sharing = self.sharing(index).filter(|other| is_available(other));
            let sharing = u16::try_from(sharing.count()).unwrap_or(u16::MAX);
            let ladders = self.session_limit(index, now_ms) / self.sizing.ladder_sessions.max(1);
            // A GPU that can only decode, or that doesn't fit into memory, still gets one slot.
            let automatic = (ladders / sharing).min(by_memory).clamp(1, AUTO_SLOTS_MAX);
            by_memory = by_memory.saturating_sub(automatic);
            slots[index] = self.sizing.slots.unwrap_or(automatic);
        }
        slots
    }

    /// The GPUs that share a session limit with this one. NVIDIA's applies to the whole machine.
    fn sharing(&self, index: usize) -> impl Iterator<Item = &Entry> {
        let is_nvidia = self.entries[index].gpu.api == Api::Nvidia;
        let entries = self.entries.iter().enumerate();
        entries
            .filter(move |(other, entry)| {
                *other == index || (is_nvidia && entry.gpu.api == Api::Nvidia)
            })
            .map(|(_, entry)| entry)
    }

    fn sessions_in_use(&self, index: usize) -> u16 {
        self.sharing(index).map(|entry| entry.sessions).sum()
    }

    fn session_limit(&self, index: usize, now_ms: u64) -> u16 {
        let encoder = self.entries[index].gpu.encoder.as_ref();
        let lowered = self.sharing(index).filter_map(|entry| entry.lowered);
        lowered
            .filter(|(_, expiry_ms)| now_ms < *expiry_ms)
            .map(|(limit, _)| limit)
            .fold(encoder.map_or(0, |encoder| encoder.sessions), u16::min)
    }
}

/// A copy of `gpu` whose encoder has `sessions` sessions, or that has no encoder if they are 0.
fn with_sessions(gpu: &Gpu, sessions: u16) -> Gpu {
    let encoder = gpu.encoder.clone().filter(|_| sessions > 0);
    Gpu {
        encoder: encoder.map(|encoder| GpuEncoder {
            sessions,
            ..encoder
        }),
        ..gpu.clone()
    }
}

/// VA-API doesn't tell whether a GPU is integrated, so only NVIDIA's count as discrete.
fn is_discrete(gpu: &Gpu) -> bool {
    gpu.api == Api::Nvidia
}
