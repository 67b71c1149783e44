//! A video is published without its posters or subtitles if their jobs fail.

use catalog::Command;
use catalog::command::AssignJob;
use catalog::library::video::Status;
use catalog::playback::DeliveryCommand;
use catalog::render::job::{Job, Kind, State};
use protocol::failure::FailureClass;
use protocol::format_level::FormatLevel;
use protocol::id::NodeId;
use protocol::job::Unit;
use protocol::media::probe::SubtitleTrack;
use testkit::commands;
use testkit::world::{
    World, add, at_ms, complete, failure, finish_probe, node, probe, rendered, video_id,
};

/// A cluster with one video that has subtitles and is waiting to be rendered.
struct Cluster(World);

impl Cluster {
    fn new(level: u8) -> Self {
        let mut cluster = Self(World::default());
        cluster.apply(commands::announce(node(1)));
        for to in 2..=level {
            cluster.apply(commands::raise_level(FormatLevel::new(to)));
        }
        let mut found = probe(640, 360, 50, true);
        found.subtitles.push(SubtitleTrack {
            source: None,
            codec: "text".to_owned(),
            language: None,
            label: None,
        });
        add(&mut cluster.0, 1, "a.mp4", 0);
        complete(&mut cluster.0, 1);
        finish_probe(&mut cluster.0, 1, found);
        cluster
    }

    fn apply(&mut self, command: Command) {
        self.0.apply(at_ms(0), command).reply.expect("in order");
        self.0.assert_invariants();
    }

    fn waiting(&self) -> Vec<Job> {
        let jobs = self.0.catalog.jobs_of_video(video_id(1));
        let jobs = jobs.filter(|job| job.state == State::Waiting);
        jobs.map(|job| (**job).clone()).collect()
    }

    fn job(&self, target: Unit) -> Job {
        let mut jobs = self.waiting().into_iter();
        let job = jobs.find(|job| matches!(job.kind, Kind::Unit { unit, .. } if unit == target));
        job.expect("the job is waiting")
    }

    fn fail(&mut self, unit: Unit) {
        let (job, node) = (self.job(unit).id, NodeId(1));
        self.apply(Command::AssignJob(AssignJob::new(job, node, at_ms(15_000))));
        self.apply(commands::fail_job(
            job,
            1,
            node,
            failure(FailureClass::Input),
        ));
    }

    fn status(&self) -> Status {
        self.0.catalog.video(video_id(1)).expect("added").status
    }
}

#[test]
fn a_video_is_published_without_the_optional_units_that_failed() {
    let both = [Unit::Stills, Unit::Subtitles];
    for failed in [&[][..], &both[..1], &both[1..], &both[..]] {
        let mut cluster = Cluster::new(3);
        for unit in failed {
            cluster.fail(*unit);
        }
        for job in cluster.waiting() {
            for command in rendered(&cluster.0.catalog, &job, at_ms(15_000)) {
                cluster.apply(command);
            }
        }
        let video = cluster.0.catalog.video(video_id(1)).expect("added");
        let generation = video.building.expect("planned");
        cluster.apply(Command::PublishGeneration { generation });
        assert_eq!(cluster.status(), Status::Ready);
        let published = cluster.0.catalog.generation(generation).expect("published");
        assert_eq!(published.omitted().collect::<Vec<_>>(), failed);
        assert_eq!(published.omission_warnings().count(), failed.len());

        // Rendering the video again retries them.
        let lose = DeliveryCommand::LoseGeneration { generation };
        cluster.apply(Command::Delivery(lose));
        for unit in both {
            assert_eq!(cluster.job(unit).failed_attempts, 0);
        }
    }
}

#[test]
fn required_units_and_older_format_levels_still_fail_the_video() {
    for (level, unit) in [(3, Unit::Audio(0)), (3, Unit::Piece(0)), (2, Unit::Stills)] {
        let mut cluster = Cluster::new(level);
        cluster.fail(unit);
        assert_eq!(cluster.status(), Status::Failed, "{unit}");
    }
}

#[test]
fn cancelling_an_optional_job_stops_the_video() {
    let mut cluster = Cluster::new(3);
    let job = cluster.job(Unit::Stills).id;
    cluster.apply(Command::CancelJob { job });
    assert_eq!(cluster.status(), Status::Failed);
    assert!(cluster.waiting().is_empty());
}
