//! Pure: job lists for users and for the scheduler.

use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::Arc;

use protocol::Record;
use protocol::id::{GenerationId, JobId, NodeId, ProjectId, VideoId};
use protocol::job::Unit;
use protocol::time::Timestamp;

use super::{PAGE_MAX, Page};
use crate::Catalog;
use crate::limits::count;
use crate::persistent::Set;
use crate::render::job::{Class, Job, Phase};

/// Filter and cursor of a list of jobs, newest first.
#[derive(Debug, Clone, Default)]
pub struct JobQuery {
    pub phase: Option<Phase>,
    pub video: Option<VideoId>,
    /// Only jobs for videos of these projects.
    pub projects: Option<BTreeSet<ProjectId>>,
    /// Cursor from the previous page.
    pub after: Option<JobCursor>,
    /// Page size, 1 to [`PAGE_MAX`].
    pub limit: usize,
}

/// Position in a list of jobs; opaque to clients.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct JobCursor {
    pub created_at: Timestamp,
    pub id: JobId,
}

impl Catalog {
    /// One page of jobs, newest first.
    pub fn page_of_jobs(&self, query: &JobQuery) -> Page<Arc<Job>, JobCursor> {
        let index = &self.index.jobs;
        let of_video: Option<Set<_>> = query
            .video
            .and_then(|video| index.by_video.get(&video))
            .map(|jobs| jobs.iter().copied().collect());
        let set = match (query.video, query.phase) {
            (Some(_), _) => of_video.as_ref(),
            (None, Some(phase)) => index.by_phase.get(&phase),
            (None, None) => Some(&index.by_created),
        };
        let Some(set) = set else {
            return Page::empty();
        };
        // When listing one video's jobs, filter by phase job by job. There are too few of them to
        // need the phase index.
        let phase = query.video.and(query.phase);
        let projects = query.projects.as_ref();
        let sees = |job: &Job| {
            let project = self.video(job.video).map(|video| video.project);
            projects.is_none_or(|seen| project.is_some_and(|project| seen.contains(&project)))
        };
        let is_plain = phase.is_none() && projects.is_none();
        let fits = |id: &JobId| {
            is_plain
                || self.jobs.get(id).is_some_and(|job| {
                    phase.is_none_or(|phase| job.state.phase() == phase) && sees(job)
                })
        };
        let total = if is_plain {
            set.len()
        } else if let (None, Some(projects)) = (query.video, projects) {
            index
                .counts
                .iter()
                .filter(|((project, _), _)| projects.contains(project))
                .filter(|((_, of), _)| query.phase.is_none_or(|phase| phase == *of))
                .map(|(_, jobs)| jobs)
                .sum::<usize>()
        } else {
            set.iter().filter(|(_, id)| fits(id)).count()
        };

        let end = match query.after {
            None => Bound::Unbounded,
            Some(after) => Bound::Excluded((after.created_at, after.id)),
        };
        let limit = query.limit.clamp(1, PAGE_MAX);
        let mut found = set
            .range((Bound::Unbounded, end))
            .rev()
            .filter(|(_, id)| fits(id))
            .take(total);
        let mut items = Vec::with_capacity(limit.min(total));
        let mut last = None;
        for &(created_at, id) in found.by_ref().take(limit) {
            items.extend(self.jobs.get(&id).map(Arc::clone));
            last = Some(JobCursor { created_at, id });
        }
        let next = found.next().and(last);
        Page {
            items,
            next,
            total: count(total),
        }
    }

    /// Jobs of one video, oldest first.
    pub fn jobs_of_video(&self, video: VideoId) -> impl Iterator<Item = &Arc<Job>> {
        let set = self.index.jobs.by_video.get(&video);
        set.into_iter()
            .flat_map(|jobs| jobs.iter())
            .filter_map(|(_, id)| self.jobs.get(id))
    }

    /// The job that renders a unit.
    pub fn job_of_unit(&self, generation: GenerationId, unit: Unit) -> Option<&Arc<Job>> {
        self.jobs
            .get(self.index.jobs.by_unit.get(&(generation, unit))?)
    }

    /// Jobs that `node` runs according to the catalogue, including duplicate attempts.
    pub fn jobs_running_on(&self, node: NodeId) -> impl Iterator<Item = &Arc<Job>> {
        let set = self.index.jobs.running.get(&node);
        set.into_iter().flatten().filter_map(|id| self.jobs.get(id))
    }

    /// All running jobs, grouped by the node of their first attempt.
    pub fn running_jobs(&self) -> impl Iterator<Item = &Arc<Job>> {
        self.index
            .jobs
            .running
            .iter()
            .flat_map(move |(&node, ids)| {
                let jobs = ids.iter().filter_map(move |id| self.jobs.get(id));
                jobs.filter(move |job| job.attempt_nodes().next() == Some(node))
            })
    }

    /// Jobs with a failed attempt, whatever their state is now, most recent attempt first.
    pub fn jobs_that_failed(&self) -> impl Iterator<Item = &Arc<Job>> {
        let set = self.index.jobs.failed.iter().rev();
        set.filter_map(|(_, id)| self.jobs.get(id))
    }

    /// Queued jobs of one class. The limit `most` is split evenly between projects, but each
    /// project gets at least one job. Within a project, jobs are sorted by priority and then by due
    /// time.
    pub fn waiting_jobs(&self, class: Class, most: usize) -> impl Iterator<Item = &Arc<Job>> {
        let waiting = self.index.jobs.waiting.range((class, ProjectId::LEAST)..);
        let sets = waiting.take_while(move |((of, _), _)| *of == class);
        let sets = sets.map(|(_, set)| set);
        let most_of_each = (most / sets.clone().count().max(1)).max(1);
        let ids = sets.flat_map(move |set| set.iter().take(most_of_each));
        ids.filter_map(|(_, _, id)| self.jobs.get(id))
    }

    /// Number of jobs in `phase`.
    pub fn count_of_jobs(&self, phase: Phase) -> u64 {
        self.index
            .jobs
            .by_phase
            .get(&phase)
            .map_or(0, |set| count(set.len()))
    }
}
