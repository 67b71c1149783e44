//! New frames and settings render as little as possible, while the shot keeps playing.

use catalog::command::{AssignJob, FailJob, JobResult};
use catalog::editing::proxy::ProxyCommand;
use catalog::library::video::Status;
use catalog::notify::NotifyCommand;
use catalog::notify::event::EventDetail;
use catalog::notify::webhook::{CreateWebhook, TargetUrl};
use catalog::playback::{DeliveryCommand, Secret};
use catalog::render::job::Kind;
use catalog::sequence::{Origin, SequenceCommand};
use catalog::snapshot::Record;
use catalog::{Command, Reply};
use protocol::codec;
use protocol::failure::FailureClass;
use protocol::format_level::FormatLevel;
use protocol::id::{ProjectId, WebhookId};
use protocol::job::{Priority, Unit};
use protocol::media::FrameRate;
use protocol::sequence::colour::ColourSpace;
use protocol::sequence::{Settings, Source};
use protocol::webhook::{EventKind, Format};
use testkit::world::{at_ms, failure, result_of, video_id};

use super::{NODE, Shot, header_probe, header_probe_of_size, lut_view, range};

/// Fails the newest job, which is never that of the optional poster.
fn fail_a_job(shot: &mut Shot) {
    let job = shot.due_jobs().pop().expect("one is queued");
    shot.must(Command::AssignJob(AssignJob::new(
        job.id,
        NODE,
        at_ms(15_000),
    )));
    shot.must(Command::FailJob(FailJob {
        job: job.id,
        epoch: job.epoch + 1,
        node: NODE,
        failure: failure(FailureClass::Input),
    }));
}

#[test]
fn a_rewritten_frame_renders_only_its_piece() {
    let mut shot = Shot::playing(1001, 1240);
    let timecode = shot.probe().timecode.clone().unwrap();
    assert_eq!(
        (shot.probe().video.frames, &*timecode.text),
        (240, "00:00:41:17")
    );
    shot.write([1230]);
    assert_eq!(shot.queued(), [Unit::Piece(9)]);
    assert_eq!(shot.due_jobs()[0].priority, Priority::High);
    assert_eq!(
        shot.world.catalog.updating_ranges(shot.video()),
        [range(1230, 1230)]
    );
    shot.settle();
    assert!(!shot.world.catalog.is_updating(shot.video()));
    shot.write([1025]);
    assert!(shot.queued().contains(&Unit::Stills), "it is the poster");
}

#[test]
fn a_growing_shot_keeps_its_poster_until_it_gets_another_piece() {
    let mut shot = Shot::playing(1001, 1240);
    shot.write(1241..=1251);
    assert_eq!(shot.queued(), [Unit::Piece(9)]);
    shot.settle();
    // The poster can still be frame 1169, although the positions have moved on.
    shot.write([1169]);
    assert!(shot.queued().contains(&Unit::Stills));
    shot.settle();
    shot.write([1252]);
    assert!(shot.queued().contains(&Unit::Stills));
}

#[test]
fn frames_that_arrive_during_an_update_wait_for_the_next() {
    let mut shot = Shot::playing(1001, 1048);
    shot.write(1049..=1072);
    let building = shot.video().building;
    shot.write(1073..=1096);
    assert_eq!(
        (shot.video().building, shot.probe().video.frames),
        (building, 48)
    );
    shot.step();
    assert_eq!(
        (shot.probe().video.frames, shot.queued_pieces()),
        (72, vec![3])
    );
}

#[test]
fn a_frame_dirties_the_gap_and_the_bad_frames_that_hold_it() {
    let mut shot = Shot::new();
    shot.open(1, "sh010", Origin::Uploaded, Some(range(1001, 1096)));
    shot.write(1001..=1030);
    shot.settle();
    shot.write([1030]);
    assert_eq!(shot.queued_pieces(), [1, 2, 3]);
    shot.settle();
    shot.write(1031..=1096);
    for job in shot.due_jobs() {
        let mut result = result_of(&shot.world.catalog, &job);
        if let (JobResult::Unit(totals), Kind::Unit { unit, .. }) = (&mut result, job.kind) {
            totals.bad_frames = u32::from(unit == Unit::Piece(2));
        }
        shot.finish(&job, result);
    }
    shot.settle();
    shot.write([1048]);
    assert_eq!(shot.queued_pieces(), [1, 2]);
}

#[test]
fn a_failed_update_keeps_the_shot_playing_and_is_retried_with_the_next_frame() {
    let mut shot = Shot::playing(1001, 1096);
    shot.write([1030]);
    fail_a_job(&mut shot);
    assert_eq!(
        (shot.video().status, shot.queued()),
        (Status::Ready, vec![])
    );
    shot.write([1090]);
    assert_eq!(
        (shot.queued_pieces(), &shot.video().failure),
        (vec![1, 3], &None)
    );
}

#[test]
fn a_failed_probe_is_repeated_when_frames_arrive() {
    let mut shot = Shot::new();
    shot.write([1001]);
    fail_a_job(&mut shot);
    assert_eq!(shot.video().status, Status::Failed);
    shot.write([1002]);
    shot.settle();
    assert_eq!(shot.video().status, Status::Ready);
}

#[test]
fn a_shot_that_is_rendered_again_at_another_size_gets_new_renditions() {
    let mut shot = Shot::playing(1001, 1048);
    shot.write([1001]);
    let job = shot
        .due_jobs()
        .into_iter()
        .find(|job| job.kind == Kind::Probe);
    let mut larger = header_probe(1001);
    larger.video.display.width = 2048;
    shot.finish(&job.unwrap(), JobResult::Probe(Box::new(larger)));
    shot.step();
    assert_eq!(shot.queued_pieces(), [0, 1]);
}

#[test]
fn large_frames_get_shorter_pieces() {
    let mut shot = Shot::new();
    shot.write(1001..=1060);
    let job = shot.due_jobs().remove(0);
    let probe = header_probe_of_size(1001, 2048, 1080);
    shot.finish(&job, JobResult::Probe(Box::new(probe)));
    let pieces = shot.building().unwrap().pieces;
    let lengths: Vec<u64> = pieces.iter().map(|piece| piece.len()).collect();
    assert_eq!(lengths, [14, 14, 14, 18]);
}

#[test]
fn a_unit_that_cannot_be_copied_is_rendered() {
    let mut shot = Shot::playing(1001, 1096);
    shot.write([1090]);
    let (generation, units) = (shot.building().unwrap().id, vec![Unit::Piece(0)]);
    let command = SequenceCommand::UnitsNotCopied { generation, units };
    shot.must(command.clone());
    assert_eq!(shot.must(command), Reply::Already);
    assert_eq!(shot.queued_pieces(), [0, 3]);
}

#[test]
fn rendering_again_inherits_nothing_and_keeps_the_shot_playing() {
    let mut shot = Shot::playing(1001, 1048);
    let generation = shot.video().published.unwrap();
    shot.must(Command::Delivery(DeliveryCommand::LoseGeneration {
        generation,
    }));
    assert_eq!(shot.video().published, Some(generation));
    assert_eq!(shot.queued_pieces(), [0, 1]);
}

#[test]
fn project_settings_change_the_colour_of_existing_shots_but_not_their_rate() {
    let mut shot = Shot::playing(1001, 1048);
    let settings = Settings {
        frame_rate: FrameRate::new(25, 1),
        colour_space: Some(ColourSpace::Acescg),
        ..Settings::default()
    };
    let project = ProjectId::LIBRARY;
    shot.must(SequenceCommand::SetDefaults { project, settings });
    assert_eq!(shot.queued_pieces(), [0, 1]);
    shot.settle();
    let applied = shot.video().sequence().unwrap().applied().unwrap();
    let sources = (applied.colour_space_source, applied.frame_rate_source);
    assert_eq!(sources, (Source::Project, Source::Assumed));
    assert_eq!(shot.probe().video.frame_rate.num(), 24);
    shot.open(2, "sh020", Origin::Uploaded, None);
    shot.write([1]);
    shot.settle();
    assert_eq!(shot.probe().video.frame_rate.num(), 25);
}

#[test]
fn unusable_settings_are_refused() {
    let mut shot = Shot::playing(1001, 1002);
    let layer = |name: &str| Settings {
        layer: Some(name.to_owned()),
        ..Settings::default()
    };
    shot.set(layer("normals")).unwrap_err();
    let too_fast = Settings {
        frame_rate: FrameRate::new(241, 1),
        ..Settings::default()
    };
    shot.set(too_fast).unwrap_err();
    shot.set(layer("depth")).unwrap();
    shot.settle();
    assert_eq!(
        shot.probe().sequence().unwrap().layer.as_deref(),
        Some("depth")
    );
}

#[test]
fn a_list_that_is_based_on_an_older_one_is_refused() {
    let mut shot = Shot::playing(1001, 1002);
    let new = shot.with_frames([1003]);
    let late = shot.list_command(new, Vec::new());
    shot.write([1004]);
    shot.apply(late).unwrap_err();
}

#[test]
fn the_record_of_200_000_frames_is_small() {
    let mut shot = Shot::new();
    shot.write(1..=200_000);
    shot.step();
    assert!(shot.building().unwrap().pieces.len() <= 256);
    shot.write((1..=200_000).step_by(7));
    let record = Record::Video(shot.video().clone());
    let size_bytes = codec::encode_at(FormatLevel::NEWEST, &record)
        .unwrap()
        .len();
    assert!(size_bytes < 2000, "{size_bytes}");
}

#[test]
fn a_sequence_that_never_gets_frames_expires() {
    let mut shot = Shot::new();
    shot.open(2, "sh020", Origin::Uploaded, None);
    shot.upload(10, "frames.tar", Some(shot.id));
    shot.now_ms = 25 * 3_600_000;
    shot.upload(11, "other.mov", None);
    let exists = |number| shot.world.catalog.video(video_id(number)).is_some();
    assert_eq!((exists(1), exists(2)), (false, true));
}

#[test]
fn a_failed_update_does_not_lose_the_reading_of_a_new_header() {
    let mut shot = Shot::playing(1001, 1048);
    shot.write([1001]);
    fail_a_job(&mut shot);
    shot.write([1030]);
    assert!(shot.due_jobs().iter().any(|job| job.kind == Kind::Probe));
}

#[test]
fn a_lut_cannot_be_deleted_until_no_sequence_shows_it() {
    let mut shot = Shot::playing(1001, 1002);
    let (lut, settings) = lut_view();
    let delete = Command::Proxy(ProxyCommand::DeleteLut { lut: lut.hash() });
    shot.must(Command::Proxy(ProxyCommand::SaveLut { lut: Box::new(lut) }));
    shot.set(settings).unwrap();
    shot.apply(delete.clone()).unwrap_err();
    shot.settle();
    shot.set(Settings::default()).unwrap();
    shot.apply(delete.clone()).unwrap_err();
    shot.settle();
    shot.must(delete);
}

#[test]
fn webhooks_hear_only_once_that_a_sequence_is_ready() {
    let mut shot = Shot::new();
    let webhook = WebhookId::derived(at_ms(0), 1, 50);
    let create = NotifyCommand::CreateWebhook(Box::new(CreateWebhook {
        webhook,
        url: TargetUrl("https://hooks.example/path".to_owned()),
        kinds: [EventKind::VideoReady, EventKind::VideoFailed].into(),
        project: None,
        format: Format::Standard,
        secret: Secret([7; 32]),
        alerts: false,
    }));
    shot.must(Command::Notify(create));
    shot.write(1001..=1048);
    shot.settle();
    shot.write([1030]);
    fail_a_job(&mut shot);
    shot.write(1049..=1096);
    shot.settle();
    let deliveries = shot.world.catalog.deliveries(webhook);
    let events: Vec<_> = deliveries.map(|it| it.event.what.clone()).collect();
    assert_eq!(events, [EventDetail::VideoReady]);
}
