//! Pure: selects the jobs to name when all work of a video is retried or prioritised.
//!
//! A command for one job also changes its siblings, so one job stands for each result.

use std::collections::BTreeSet;

use protocol::id::{CardId, VideoId};
use protocol::job::Priority;

use super::job::{Job, Phase, State};
use crate::Catalog;

impl Job {
    /// Whether another attempt can succeed. It can't if the file was rejected.
    pub fn is_worth_retrying(&self) -> bool {
        let failure = self.failure.as_ref();
        self.state == State::Cancelled || failure.is_none_or(|failure| failure.class.is_retryable())
    }
}

impl Catalog {
    /// The files and image sequences of a card, each once.
    pub fn items_of_card(&self, card: CardId) -> BTreeSet<VideoId> {
        let files = self.files_of_card(card).map(|(_, file)| file.id);
        let sequences = self.sequences_from_card(card).map(|shot| shot.id);
        files.chain(sequences).collect()
    }

    pub fn videos_with_failed_jobs(&self) -> BTreeSet<VideoId> {
        let failed = self.newest_jobs(Phase::Failed);
        failed.map(|job| job.video).collect()
    }

    /// One failed job for each result of `video` that has any.
    pub fn failed_results(&self, video: VideoId) -> Vec<&Job> {
        let mut jobs: Vec<&Job> = self.jobs_of_video(video).map(AsRef::as_ref).collect();
        jobs.retain(|job| job.state == State::Failed);
        self.one_for_each_result(jobs)
    }

    /// Like [`Self::failed_results`], and includes the playback and the proxies that count as failed
    /// because they were cancelled.
    pub fn stopped_results(&self, video: VideoId) -> Vec<&Job> {
        let has_failed = self.video(video).is_some_and(|it| it.failure.is_some());
        let cancelled = self.jobs_of_video(video).map(AsRef::as_ref).filter(|job| {
            let is_playback = !self.is_independent(job);
            let is_wanted_proxy = self.proxies_of_job(job).any(|it| !self.has_successor(it));
            job.state == State::Cancelled && (is_wanted_proxy || (is_playback && has_failed))
        });

        // A failure cancels its siblings, so the failed job must stand for its result.
        let mut jobs = self.failed_results(video);
        jobs.extend(cancelled);
        self.one_for_each_result(jobs)
    }

    /// One job for each unfinished result of `video` that has another priority.
    pub fn results_to_prioritise(&self, video: VideoId, priority: Priority) -> Vec<&Job> {
        let mut jobs: Vec<&Job> = self.jobs_of_video(video).map(AsRef::as_ref).collect();
        jobs.retain(|job| {
            matches!(job.state.phase(), Phase::Waiting | Phase::Running)
                && job.priority != priority
                && !job.is_on_demand()
        });

        // The command is rejected if its job has finished meanwhile, so prefer the last queued one.
        jobs.reverse();
        jobs.sort_by_key(|job| job.state.phase());
        self.one_for_each_result(jobs)
    }

    fn one_for_each_result<'a>(&self, jobs: Vec<&'a Job>) -> Vec<&'a Job> {
        let mut kept: Vec<&Job> = Vec::new();
        for job in jobs {
            if !kept.iter().any(|other| self.are_siblings(other, job)) {
                kept.push(job);
            }
        }
        kept
    }
}
