//! Converts jobs into response bodies, and explains what they are waiting for.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use api_types as body;
use catalog::Catalog;
use catalog::library::video::{Status, Video};
use catalog::render::generation::UnitState;
use catalog::render::job::{Job, Kind, Phase, State};
use catalog::render::scheduler::{self, Forecast, View};
use coordinator::raft::scheduling::date;
use node_storage::bandwidth::limit_at;
use protocol::id::{JobId, NodeId, VideoId};
use protocol::job::{Progress, Unit};
use protocol::time::{Span, Timestamp};

use super::node::node_name;
use crate::state::LiveStats;

/// Converts a job. [`WaitReasons`] adds what it is waiting for.
pub(crate) fn job(catalog: &Catalog, figures: &LiveStats, job: &Job) -> body::job::Job {
    let node = match job.state {
        State::Running { node, .. } => Some(node),
        _ => job.last_node,
    };
    let tried = matches!(job.state, State::Running { .. } | State::Done);
    body::job::Job {
        id: job.id,
        video: job.video,
        filename: catalog
            .video(job.video)
            .map(|video| video.filename.clone())
            .unwrap_or_default(),
        kind: kind(catalog, job),
        state: job_state(job.state.phase()),
        node: node.map(|node| node_name(catalog, node)),
        duplicate_node: job
            .duplicate
            .as_ref()
            .map(|duplicate| node_name(catalog, duplicate.node)),
        attempts: job.failed_attempts + u32::from(tried),
        max_attempts: catalog.settings().max_attempts,
        progress_permille: file_permille(catalog, figures, job),
        created_at: job.created_at,
        started_at: job.started_at,
        finished_at: job.finished_at,
        waiting_because: busy_cpus(catalog, figures, job).collect(),
        cancellation: cancellation(catalog, job),
        placed_because: scheduler::placed_because(job, |node| node_name(catalog, node)),
        failure: job.failure.clone(),
        priority: job.priority,
        on_demand: job.is_on_demand(),
        estimate: None,
    }
}

/// Converts a job for the list of its node.
pub(crate) fn running_job(
    catalog: &Catalog,
    figures: &LiveStats,
    job: &Job,
    filename: &str,
) -> body::job::RunningJob {
    body::job::RunningJob {
        id: job.id,
        video: job.video,
        filename: filename.to_owned(),
        kind: kind(catalog, job),
        progress_permille: job_permille(figures, job),
        started_at: job.started_at,
    }
}

fn kind(catalog: &Catalog, job: &Job) -> String {
    let Kind::Unit { unit, .. } = job.kind else {
        return "probe".to_owned();
    };
    let file = if catalog.recipe_of_job(job).is_some() {
        "stringout"
    } else if catalog.pull_of_job(job).is_some() {
        "pull"
    } else if catalog.spec_of_job(job).is_some_and(|spec| spec.is_proxy) {
        "proxy"
    } else {
        "clip"
    };

    match unit {
        Unit::Subclip => file.to_owned(),
        Unit::FilePiece(number) => format!("{file}-piece-{number:04}"),
        Unit::FileAudio => format!("{file}-audio"),
        unit => unit.to_string(),
    }
}

/// A sentence for each node on which `job` is running while other programs use the CPU.
pub(crate) fn busy_cpus(
    catalog: &Catalog,
    figures: &LiveStats,
    job: &Job,
) -> impl Iterator<Item = String> {
    let is_busy = move |node: &NodeId| figures.vitals.get(node).is_some_and(|it| it.is_cpu_busy);
    job.attempt_nodes().filter(is_busy).map(move |node| {
        let name = node_name(catalog, node);
        format!("Rendering is slow, because other programs are using the CPU of {name}.")
    })
}

/// Says which node is fetching the original, if `job` has reported no progress because of that.
pub(crate) fn fetching(catalog: &Catalog, job: &Job, now: Timestamp) -> Option<String> {
    /// A job reports its progress every few seconds.
    const REPORTS_WITHIN: Span = Span::from_secs(8);

    let State::Running { node, progress, .. } = job.state else {
        return None;
    };
    let is_overdue = progress.done == 0 && now.since(job.started_at?) > REPORTS_WITHIN;
    let lacks_file = |file: &Video| file.blob.is_some() && !catalog.holders(file).contains(&node);

    (is_overdue && job.join.is_none() && catalog.inputs_of(job).any(lacks_file)).then(|| {
        let name = node_name(catalog, node);
        format!("The original is being transferred to {name}.")
    })
}

fn cancellation(catalog: &Catalog, job: &Job) -> Option<String> {
    let video = catalog.video(job.video);
    let video = video.filter(|_| job.state == State::Cancelled)?;
    let name = &video.filename;
    let text = if job.is_speech() {
        format!(
            "The transcription of {name} has stopped; its playback is not affected. Retry one of its jobs to resume it."
        )
    } else if catalog.is_independent(job) {
        format!("The playback of {name} is not affected.")
    } else if video.status == Status::Failed {
        format!(
            "The other unfinished playback jobs of {name} were cancelled too, and the video is marked as failed. Retry one of its jobs to resume them all."
        )
    } else {
        return None;
    };
    Some(text)
}

/// The node that holds a finished job's files until they are published to the origin.
pub(crate) fn unpublished_on(catalog: &Catalog, job: &Job) -> Option<NodeId> {
    let Kind::Unit { generation, unit } = job.kind else {
        return None;
    };
    let generation = catalog.generation(generation)?;
    match generation.units.get(&unit) {
        Some(UnitState::Rendered { node, .. }) if job.state == State::Done => Some(*node),
        _ => None,
    }
}

/// Why the result of `job` isn't published, if its node's attempts keep failing.
pub(crate) fn publishing_failure(
    catalog: &Catalog,
    figures: &LiveStats,
    job: &Job,
) -> Option<String> {
    let holder = unpublished_on(catalog, job)?;
    let failure = scheduler::publishing_failure(figures.vitals.get(&holder)?)?;

    let name = node_name(catalog, holder);
    Some(format!("Node {name} can't publish, because {failure}."))
}

/// Explains why jobs are queued or unpublished. The data is collected in one read of the catalogue.
/// The explanation is computed later, because it takes a dry run of the scheduler.
#[derive(Debug)]
pub(crate) struct WaitReasons {
    now: Timestamp,
    /// `None` if no job is queued or unpublished.
    view: Option<View>,
    /// The holder of each unpublished result, and its [`publishing_failure`].
    holders: BTreeMap<JobId, (NodeId, Option<String>)>,
    /// For each join that is waiting for its pieces, how many are finished, and their number.
    joins: BTreeMap<JobId, (usize, usize)>,
    forecast: OnceLock<Forecast>,
}

impl WaitReasons {
    pub(crate) fn of<'a>(
        catalog: &Catalog,
        figures: &LiveStats,
        now: Timestamp,
        jobs: impl IntoIterator<Item = &'a Job>,
    ) -> Self {
        // Deadlines follow the catalogue's time, which may be ahead of the clock.
        let due_now = now.max(catalog.at());
        let new_view = || {
            let reports = date(Arc::clone(&figures.vitals), now, due_now);
            View::of(catalog, &reports, due_now)
                .with_site_limits(catalog, |site| limit_at(site, now))
        };
        let mut view: Option<View> = None;
        let (mut holders, mut joins) = (BTreeMap::new(), BTreeMap::new());
        for job in jobs {
            if job.state == State::Waiting && job.awaits_pieces() {
                let file = catalog.file_of_job(job);
                let pieces = || file.into_iter().flat_map(|it| catalog.jobs_of_pieces(it));
                let done = pieces().filter(|piece| piece.state == State::Done);
                joins.insert(job.id, (done.count(), pieces().count()));
            } else if job.state == State::Waiting {
                view = Some(view.unwrap_or_else(new_view).with_job(catalog, job));
            }
            if let Some(holder) = unpublished_on(catalog, job) {
                holders.insert(job.id, (holder, publishing_failure(catalog, figures, job)));
            }
        }
        Self {
            now: due_now,
            view: view.or_else(|| (!holders.is_empty()).then(new_view)),
            holders,
            joins,
            forecast: OnceLock::new(),
        }
    }

    pub(crate) fn fill(&self, job: &mut body::job::Job) {
        if self.holders.contains_key(&job.id) || job.state == body::job::JobState::Waiting {
            job.waiting_because = self.sentences(job.id);
        }
    }

    /// Explains a job that is queued or unpublished.
    fn sentences(&self, job: JobId) -> Vec<String> {
        if let Some((done, all)) = self.joins.get(&job) {
            return vec![format!(
                "The file is rendered in pieces, which this job then joins. {done} of {all} are finished."
            )];
        }
        let Some(view) = &self.view else {
            return Vec::new();
        };
        if let Some((holder, failure)) = self.holders.get(&job) {
            let delay = || scheduler::unpublished_because(view, *holder, self.now);
            return vec![failure.clone().unwrap_or_else(delay)];
        }
        let forecast = self.forecast.get_or_init(|| Forecast::of(view, self.now));
        scheduler::waiting_because(view, forecast, job, self.now)
    }
}

/// The state of a video's speech recognition.
#[derive(Debug, Default)]
pub(crate) struct RecognitionProgress {
    /// `None` if none is queued or running.
    pub(crate) permille: Option<u16>,
    pub(crate) error: Option<String>,
    /// Why it has no jobs yet.
    not_started: Option<&'static str>,
    /// The job to explain, if none is running.
    next: Option<(JobId, WaitReasons)>,
}

impl RecognitionProgress {
    pub(crate) fn of(
        catalog: &Catalog,
        figures: &LiveStats,
        now: Timestamp,
        video: VideoId,
    ) -> Self {
        let recognition = catalog.recognition(video);
        let Some(building) = recognition
            .filter(|it| it.is_in_progress())
            .map(|it| it.building)
        else {
            let failure = recognition.and_then(|it| it.failure.as_deref());
            return Self {
                error: failure.map(|failure| failure.message.clone()),
                ..Self::default()
            };
        };
        let Some(generation) = building.and_then(|id| catalog.generation(id)) else {
            let has_failed = catalog.video(video).is_some_and(|it| it.failure.is_some());
            return Self {
                permille: Some(0),
                not_started: Some(if has_failed {
                    "The video could not be analysed. Retry its failed job to continue."
                } else {
                    "Waiting for the video to be uploaded and analysed."
                }),
                ..Self::default()
            };
        };
        let units = generation.units.keys();
        let jobs = units.filter_map(|unit| catalog.job_of_unit(generation.id, *unit));
        let jobs: Vec<&Job> = jobs.map(AsRef::as_ref).collect();
        // The pieces have equal lengths.
        let parts = jobs.iter().map(|job| u64::from(job_permille(figures, job)));
        let progress = Progress {
            done: parts.sum(),
            total: jobs.len() as u64 * 1000,
        };
        let is_running = jobs.iter().any(|job| job.state.phase() == Phase::Running);
        let queued = jobs.iter().filter(|job| job.state == State::Waiting);
        let next = queued
            .min_by_key(|job| job.not_before)
            .or_else(|| {
                jobs.iter()
                    .find(|job| unpublished_on(catalog, job).is_some())
            })
            .filter(|_| !is_running);
        Self {
            permille: Some(progress.permille().min(999)),
            next: next.map(|job| (job.id, WaitReasons::of(catalog, figures, now, [*job]))),
            ..Self::default()
        }
    }

    /// Why it is not progressing. This takes a dry run of the scheduler.
    pub(crate) fn waiting_because(&self) -> Vec<String> {
        match &self.next {
            Some((job, reasons)) => reasons.sentences(*job),
            None => self.not_started.map(str::to_owned).into_iter().collect(),
        }
    }
}

const fn job_state(phase: Phase) -> body::job::JobState {
    match phase {
        Phase::Waiting => body::job::JobState::Waiting,
        Phase::Running => body::job::JobState::Running,
        Phase::Done => body::job::JobState::Done,
        Phase::Failed => body::job::JobState::Failed,
        Phase::Cancelled => body::job::JobState::Cancelled,
    }
}

/// Like [`job_permille`], but the job of a file includes its pieces.
pub(super) fn file_permille(catalog: &Catalog, figures: &LiveStats, job: &Job) -> u16 {
    /// The share of the join itself.
    const JOIN_PERMILLE: u64 = 50;

    let own = job_permille(figures, job);
    let file = job.join.and_then(|_| catalog.file_of_job(job));
    let Some(pieces) = file.and_then(|file| catalog.pieces_of(file)) else {
        return own;
    };

    let (mut done, mut total) = (0, 0);
    for (number, frames) in (0..).zip(&pieces.pieces) {
        let piece = catalog.job_of_unit(pieces.id, Unit::FilePiece(number));
        let permille = piece.map_or(0, |piece| job_permille(figures, piece));
        done += frames.len() * u64::from(permille);
        total += frames.len() * 1000;
    }
    let rendered = u64::from(Progress { done, total }.permille());
    let both = rendered * (1000 - JOIN_PERMILLE) + u64::from(own) * JOIN_PERMILLE;
    u16::try_from(both / 1000).unwrap_or(1000)
}

pub(super) fn job_permille(figures: &LiveStats, job: &Job) -> u16 {
    match &job.state {
        State::Done => 1000,
        State::Running { progress, .. } => {
            let live = figures.jobs.get(&job.id).map_or(0, |live| live.permille());
            live.max(progress.permille())
        }
        State::Waiting | State::Failed | State::Cancelled => 0,
    }
}

#[cfg(test)]
mod tests {
    use catalog::Command;
    use catalog::command::AssignJob;
    use testkit::commands;
    use testkit::world::{World, add, at_ms, complete, node};

    use super::*;

    #[test]
    fn a_job_without_progress_is_fetching_only_if_its_node_lacks_the_original() {
        let reason = |on: u64, after_ms: i64| {
            let mut world = World::at_level(protocol::format_level::FormatLevel::NEWEST);
            for id in [1, 2] {
                world.apply(at_ms(0), commands::announce(node(id)));
            }
            add(&mut world, 1, "a.mov", 0);
            complete(&mut world, 1);
            let id = world.catalog.jobs().next().unwrap().id;
            let assign = AssignJob::new(id, NodeId(on), at_ms(15_000));
            world.apply(at_ms(0), Command::AssignJob(assign));

            let job = world.catalog.job(id).unwrap();
            fetching(&world.catalog, job, at_ms(after_ms))
        };

        assert_eq!([reason(1, 9000), reason(2, 7000)], [None, None]);
        let expected = "The original is being transferred to b.";
        assert_eq!(reason(2, 9000).unwrap(), expected);
    }
}
