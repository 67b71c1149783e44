//! A lazy video is ready with its smallest rendition, and renders the others when they are watched.

use catalog::library::video::Status;
use catalog::playback::DeliveryCommand;
use catalog::render::budget::Footprint;
use catalog::render::generation::Stage;
use catalog::render::job::Kind;
use catalog::render::on_demand::Stream;
use catalog::snapshot::Record;
use catalog::{Catalog, Command, Reply};
use protocol::failure::FailureClass;
use protocol::job::Unit;
use protocol::media::{Lazy, Rendition};
use testkit::world::video_id;

use super::{Farm, TOP, ten_minutes};

fn names(renditions: &[Rendition]) -> Vec<&str> {
    renditions.iter().map(|it| it.name.as_str()).collect()
}

#[test]
fn only_the_smallest_rendition_is_planned_in_longer_pieces() {
    let (lazy, full) = (Farm::with(1, Lazy::Always, ten_minutes()), Farm::new(1));
    assert_eq!(names(lazy.parent().up_front()), ["360p"]);
    assert_eq!(lazy.parent().renditions, full.parent().up_front());
    assert!(lazy.parent().pieces.len() < full.parent().pieces.len() * 2 / 3);
    let bytes = |farm: &Farm| {
        let first_piece = &farm.queued_jobs(farm.parent)[1];
        Footprint::of_job(farm.catalog(), first_piece).disk_bytes
    };
    assert_eq!((bytes(&lazy), bytes(&full)), (1_250_176, 3_200_176));
    let uploaded = Farm::with(1, Lazy::InPlace, ten_minutes());
    assert!(!uploaded.parent().is_lazy);
}

#[test]
fn a_ready_video_renders_on_demand_after_its_jobs_were_pruned() {
    let mut probe = ten_minutes();
    probe.web.entries = (0..300).map(|number| number * 50).collect();
    let mut farm = Farm::with(1, Lazy::Always, probe);
    farm.publish(farm.parent);
    let records = farm.catalog().records();
    let records: Vec<Record> = records.filter(|it| !matches!(it, Record::Job(_))).collect();
    farm.world.catalog = Catalog::from_records(records);

    assert_eq!(farm.load(1, Stream::Video(2), 100, 8), Reply::Already);
    assert_eq!(farm.load(1, Stream::Audio, 30, 8), Reply::Already);
    farm.load(1, TOP, 100, 0);
    farm.load(1, Stream::Video(1), 100, 0);
    assert_eq!(names(&farm.render(TOP, 100).renditions), ["1080p", "360p"]);
    assert_eq!(
        names(&farm.render(Stream::Video(1), 100).renditions),
        ["720p"]
    );
    farm.finish(&farm.job(TOP, 100));
    let sample = farm.catalog().sample_of(Stage::Published, 10);
    assert_eq!(sample.map(|it| it.id).collect::<Vec<_>>(), [farm.parent]);
    farm.world.assert_invariants();
}

#[test]
fn all_renditions_are_rendered_while_the_video_keeps_playing() {
    let mut farm = Farm::with(1, Lazy::Always, ten_minutes());
    let all = || Command::Delivery(DeliveryCommand::RenderAllRenditions(video_id(1)));
    let video = |farm: &Farm| (**farm.catalog().video(video_id(1)).unwrap()).clone();
    assert!(farm.apply(all()).is_err());
    farm.publish(farm.parent);
    assert_eq!(farm.apply(all()), Ok(Reply::Done));
    assert_eq!(farm.apply(all()), Ok(Reply::Already));

    let failed = video(&farm).building.unwrap();
    let mut jobs = farm.queued_jobs(failed).into_iter();
    let piece = jobs.find(|job| {
        matches!(
            job.kind,
            Kind::Unit {
                unit: Unit::Piece(_),
                ..
            }
        )
    });
    farm.fail(&piece.unwrap(), FailureClass::Input);
    assert_eq!(video(&farm).status, Status::Ready);
    assert_eq!(farm.load(1, TOP, 100, 0), Reply::Done);
    assert_eq!(farm.apply(all()), Ok(Reply::Done));
    farm.world.assert_invariants();

    let full = video(&farm).building.unwrap();
    farm.publish(full);
    assert_eq!(farm.catalog().generation(full).unwrap().up_front().len(), 3);
    assert!(farm.renders(TOP).is_empty());
    assert_eq!(farm.apply(all()), Ok(Reply::Already));
    farm.world.assert_invariants();
}
