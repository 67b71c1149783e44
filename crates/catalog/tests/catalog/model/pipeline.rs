//! Stands in for the nodes, which store, probe, render and publish what clients upload.

use catalog::command::{AssignJob, FinishJob, JobResult};
use catalog::editing::proxy_rule::RuleCommand;
use catalog::render::generation::Stage;
use catalog::render::job::{Job, Kind, State};
use catalog::sequence::command::{OpenSequence, SetFrames};
use catalog::sequence::{Contents, Origin, SequenceCommand};
use catalog::{Catalog, Command};
use protocol::id::{NodeId, VideoId};
use protocol::media::probe::VideoTrack;
use protocol::sequence::Settings;
use protocol::time::Span;
use testkit::commands;
use testkit::world::{blob, probe, result_of, video_id};

use super::Studio;
use super::generate::content_of;
use crate::sequence::{header_probe, pattern, range};

/// The node that does all the work.
pub(super) const NODE: NodeId = NodeId(1);

impl Studio {
    /// Completes and probes the open uploads.
    pub(super) fn ingest(&mut self) {
        self.complete_uploads();
        self.assign_jobs(|job| job.kind == Kind::Probe);
        self.finish_jobs();
    }

    /// Moves all work on by one stage, so that random commands find work in every stage.
    pub(super) fn advance(&mut self) {
        let before = self.catalog.clone();
        for (generation, unit, epoch) in before.rendered_units_on(NODE) {
            let generation = generation.id;
            self.attempt(commands::publish_unit(generation, unit, epoch));
        }
        for generation in before.generations_in(Stage::Building).map(|it| it.id) {
            self.attempt(Command::PublishGeneration { generation });
        }
        self.finish_jobs();
        for shot in before
            .pending_packs()
            .filter_map(|it| Some(it.pack()?.sequence))
        {
            if let Some(list) = frame_list(&self.catalog, shot, self.rng.fresh()) {
                self.attempt(SequenceCommand::SetFrames(Box::new(list)).into());
            }
        }
        for due in before.due_rule_applications() {
            self.attempt(Command::Rule(RuleCommand::Apply(due)));
        }
        self.complete_uploads();
        // Some jobs keep waiting, for other nodes and for viewers who ask for a segment.
        let skipped = self.rng.pick(self.catalog.videos()).map(|it| it.id);
        self.assign_jobs(|job| Some(job.video) != skipped);
    }

    /// Completes the open uploads, except those that are moving to another node.
    fn complete_uploads(&mut self) {
        let (before, node) = (self.catalog.clone(), NODE);
        for upload in before.uploads().filter(|it| it.donor.is_none()) {
            let file = before.video(upload.video).expect("an upload has a video");
            let blob = content_of(&file.filename, self.rng.fresh());
            self.attempt(commands::complete_upload(upload.id, blob, node));
        }
    }

    fn assign_jobs(&mut self, is_match: impl Fn(&Job) -> bool) {
        let jobs = self.catalog.jobs();
        let jobs =
            jobs.filter(|job| job.state == State::Waiting && !job.is_parked && is_match(job));
        for job in jobs.map(|job| job.id).collect::<Vec<_>>() {
            let lease_until = self.now + Span::from_secs(60);
            self.attempt(Command::AssignJob(AssignJob::new(job, NODE, lease_until)));
        }
    }

    fn finish_jobs(&mut self) {
        let jobs = self.catalog.jobs();
        let jobs = jobs.filter(|job| matches!(job.state, State::Running { node: NODE, .. }));
        let results = jobs.map(|job| FinishJob {
            job: job.id,
            epoch: job.epoch,
            node: NODE,
            result: result_for(&self.catalog, job),
        });
        for result in results.collect::<Vec<_>>() {
            self.attempt(Command::FinishJob(result));
        }
    }

    /// Applies a node's command, which can be rejected if it comes too early or too late.
    fn attempt(&mut self, command: Command) {
        drop(self.apply(None, command));
    }
}

/// The result that a worker reports for a video, a WAV file or an image sequence.
pub(super) fn result_for(catalog: &Catalog, job: &Job) -> JobResult {
    let video = catalog.video(job.video).filter(|_| job.kind == Kind::Probe);
    let Some(video) = video else {
        return result_of(catalog, job);
    };
    let is_audio = video.filename.split('.').next_back() == Some("wav");
    let mut found = probe(640, 360, 25, is_audio);
    if is_audio {
        found.video = VideoTrack::plain(found.video.frame_rate, 4_000_000_000);
    } else if video.sequence.is_some() {
        found = header_probe(1001);
    }
    JobResult::Probe(Box::new(found))
}

/// Opens the version `number` of a shot.
pub(crate) fn new_shot(name: &str, number: u64) -> OpenSequence {
    OpenSequence {
        video: video_id(number),
        pattern: pattern(&format!("{name}_v{number}")),
        folder: String::new(),
        origin: Origin::Uploaded,
        expected: None,
        expected_frames: None,
        settings: Settings::default(),
        intake: None,
        compared: None,
    }
}

/// A new frame list for a shot, in which the last frames have changed.
pub(crate) fn frame_list(catalog: &Catalog, shot: VideoId, number: u64) -> Option<SetFrames> {
    let merged = catalog.packs_of(shot);
    let merged =
        merged.filter(|it| !it.merge_sources().is_empty() && catalog.can_replace_sources(it));
    let packs = catalog.pending_packs_of(shot).chain(merged);
    Some(SetFrames {
        video: shot,
        previous: catalog.video(shot)?.blob,
        list: blob(number),
        list_bytes: 1,
        node: NODE,
        contents: Contents {
            numbers: range(1001, 1048),
            files: 48,
            size_bytes: 48,
            modified_ns: 1,
            gone: Vec::new(),
            gone_bytes: 0,
            step: 1,
        },
        dirty: vec![range(1040, 1048)],
        packs: packs.map(|it| it.id).collect(),
        leaves_storage: false,
        starts_revision: false,
    })
}
