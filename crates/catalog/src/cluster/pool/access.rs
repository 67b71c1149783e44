//! Pure: decides which jobs a pool can run, and which originals its workers can read.

use std::sync::Arc;

use protocol::id::{BlobHash, NodeId, ProjectId};
use protocol::job::Unit;

use super::Pool;
use crate::Catalog;
use crate::editing::audio_sync::SyncedAudio;
use crate::library::video::Video;
use crate::outcome::Rejection;
use crate::render::job::{Job, Kind};

impl Catalog {
    /// Whether the pool's limit includes the project. A restricted project must also allow the pool.
    pub fn pool_can_render(&self, pool: &Pool, project: ProjectId) -> bool {
        let is_included = pool
            .projects
            .as_ref()
            .is_none_or(|all| all.contains(&project));
        is_included
            && self
                .project(project)
                .is_none_or(|project| !project.is_restricted || project.pools.contains(&pool.name))
    }

    /// Whether the pool can render the projects of the job's video and of every file that the job
    /// reads.
    pub fn pool_can_run(&self, pool: &Pool, job: &Job) -> bool {
        let can_render = |video: &Video| self.pool_can_render(pool, video.project);
        self.video(job.video).is_some_and(|video| can_render(video))
            && self.sources_of(job).all(can_render)
            && !self.needs_permanent_node(job)
            && !self.needs_replica(job)
    }

    /// Whether `job` burns in subtitles, which only a node with the whole catalogue can read.
    pub(crate) fn needs_replica(&self, job: &Job) -> bool {
        self.spec_of_job(job)
            .is_some_and(|spec| spec.transcript.is_some())
    }

    /// Whether `worker` is a pool worker with a running job that reads this original.
    pub fn can_read_original(&self, worker: NodeId, blob: &BlobHash) -> bool {
        let jobs = self.permitted_jobs_of(worker);
        let mut sources = jobs.flat_map(|job| self.sources_of(job).chain(self.model_of_job(job)));
        sources.any(|video| video.blob == Some(*blob) || self.is_blob_of_sequence(video, blob))
    }

    /// The running jobs of a pool worker, without those that its pool can no longer run.
    pub(crate) fn permitted_jobs_of(&self, worker: NodeId) -> impl Iterator<Item = &Arc<Job>> {
        let pool = self.pool_of_worker(worker);
        self.jobs_running_on(worker)
            .filter(move |job| pool.is_some_and(|pool| self.pool_can_run(pool, job)))
    }

    /// Refuses if `node` is a pool worker whose pool can't run `job`.
    pub(crate) fn check_pool_access(&self, node: NodeId, job: &Job) -> Result<(), Rejection> {
        match self.pool_of_worker(node) {
            Some(pool) if !self.pool_can_run(pool, job) => Err(Rejection::wrong_state(
                format!("the pool {:?}", pool.name),
                format!("not allowed to run job {}", job.id),
            )),
            _ => Ok(()),
        }
    }

    /// The synced recording that `job` takes its audio from. Only subclips, transcripts and some
    /// edit proxies use one.
    pub(crate) fn recording_of_job(&self, job: &Job) -> Option<&SyncedAudio> {
        let Kind::Unit { generation, unit } = job.kind else {
            return None;
        };
        let uses_recording = match unit {
            Unit::Subclip | Unit::Proxy | Unit::FileAudio => match self.spec_of(generation) {
                Some(spec) => spec.output.takes_synced_audio(),
                None => unit != Unit::Proxy && self.reads_original(job),
            },
            Unit::Speech(_) => true,
            Unit::Piece(_)
            | Unit::FilePiece(_)
            | Unit::Audio(_)
            | Unit::Stills
            | Unit::Subtitles => false,
        };
        uses_recording.then(|| self.active_recording(job.video))?
    }

    /// The files of the synced recording that `job` reads. A take can have one for each track.
    pub(crate) fn recording_files_of<'a>(
        &'a self,
        job: &Job,
    ) -> impl Iterator<Item = &'a Video> + use<'a> {
        let recording = self.recording_of_job(job);
        let recording = recording.and_then(|pair| self.video(pair.recording));
        recording
            .into_iter()
            .flat_map(move |recording| self.sources(recording))
    }

    /// The files that `job` reads besides its video: a synced recording and a speech model.
    pub fn extra_inputs_of<'a>(&'a self, job: &Job) -> impl Iterator<Item = &'a Video> + use<'a> {
        self.recording_files_of(job).chain(self.model_of_job(job))
    }

    /// The media that `job` reads: its inputs, and a synced recording. A speech model is left out,
    /// because it serves all projects.
    fn sources_of<'a>(&'a self, job: &Job) -> impl Iterator<Item = &'a Video> + use<'a> {
        self.inputs_of(job).chain(self.recording_files_of(job))
    }
}
