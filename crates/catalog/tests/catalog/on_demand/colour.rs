//! Rendering a video again upgrades its probe, and no generation mixes old and new colours.

use catalog::library::video::Video;
use protocol::media::audio_roles::AudioChoiceStatus;
use protocol::media::colour::{ColourSource, HDR_NOTICE, ResolvedColour};
use protocol::media::field_order::{FieldOrderSource, INTERLACED_NOTICE};
use protocol::media::probe::{SourceTimecode, SubtitleSource, SubtitleTrack};

use super::*;

/// A newer probe, which also counts the frames differently.
pub(crate) fn hlg() -> Probe {
    let mut probe = probe(1920, 1080, 15_000, true);
    probe.video.colour.transfer = 18;
    probe.video.hdr = true;
    probe.notices = vec![HDR_NOTICE.to_owned()];
    probe.video.resolved_colour = Some(ResolvedColour {
        values: probe.video.colour,
        primaries_source: ColourSource::Container,
        transfer_source: ColourSource::Sei,
        matrix_source: ColourSource::Bitstream,
        range_source: ColourSource::Assumed,
    });
    probe
}

fn rerendering(probe: Probe) -> Farm {
    let mut farm = Farm::at_level(FormatLevel::NEWEST, 1, Lazy::Always, probe);
    let generation = farm.parent;
    farm.publish(generation);
    farm.must(Command::Delivery(DeliveryCommand::Rerender { generation }));
    farm
}

fn probe_upgrade(farm: &Farm) -> Option<Arc<Job>> {
    farm.catalog()
        .jobs()
        .find(|job| job.is_probe_upgrade)
        .cloned()
}

fn video(farm: &Farm) -> Arc<Video> {
    farm.world.assert_invariants();
    Arc::clone(farm.catalog().video(video_id(1)).expect("added"))
}

fn report(farm: &mut Farm, probe: Probe) -> Arc<Video> {
    let job = probe_upgrade(farm).expect("queued").id;
    let lease_until = at_ms(farm.now_ms + 15_000);
    farm.must(Command::AssignJob(AssignJob::new(
        job,
        NodeId(1),
        lease_until,
    )));
    farm.must(commands::finish_probe(job, 1, NodeId(1), probe));
    video(farm)
}

#[test]
fn other_colours_replace_the_render_and_keep_the_frame_numbers() {
    let mut farm = rerendering(ten_minutes());
    let video = report(&mut farm, hlg());

    let probe = video.probe.as_deref().expect("probed");
    assert_eq!((probe.video.hdr, probe.video.frames), (true, 15_001));
    assert_eq!(probe.notices, [HDR_NOTICE]);
    assert_ne!(video.building.expect("planned"), farm.parent);
    assert!(farm.queued_jobs(farm.parent).is_empty());
}

#[test]
fn a_render_that_finished_first_keeps_its_colours_until_it_is_replaced() {
    let mut farm = rerendering(ten_minutes());
    farm.publish(farm.parent);
    let video = report(&mut farm, hlg());

    let catalog = farm.catalog();
    assert!(video.building.is_some());
    assert!(!catalog.probe_of(farm.parent()).expect("kept").video.hdr);
    assert_eq!(
        catalog.audio_choice_status(&video),
        AudioChoiceStatus::Applied
    );
}

#[test]
fn only_another_field_order_replaces_the_render() {
    let with_order = |order: &str| {
        let mut probe = hlg();
        probe.video.field_order = order.to_owned();
        probe.video.field_order_source = Some(FieldOrderSource::Container);
        probe
    };

    let mut farm = rerendering(hlg());
    let video = report(&mut farm, with_order("progressive"));
    assert_eq!(video.building, Some(farm.parent));
    let probe = video.probe.as_deref().expect("probed");
    assert!(!probe.can_be_upgraded(FormatLevel::NEWEST));

    let mut interlaced = with_order("tff");
    interlaced.notices.push(INTERLACED_NOTICE.to_owned());
    let mut farm = rerendering(hlg());
    let video = report(&mut farm, interlaced);
    assert_ne!(video.building.expect("planned"), farm.parent);
    let probe = video.probe.as_deref().expect("probed");
    assert_eq!(probe.video.field_order, "tff");
    assert_eq!(probe.notices, [HDR_NOTICE, INTERLACED_NOTICE]);

    // The log of an older release must replay without this probe.
    assert!(!hlg().can_be_upgraded(FormatLevel::new(5)));
}

#[test]
fn an_unchanged_or_failed_probe_leaves_the_render_alone() {
    let mut farm = rerendering(ten_minutes());
    assert_eq!(report(&mut farm, ten_minutes()).building, Some(farm.parent));

    let mut farm = rerendering(ten_minutes());
    let job = probe_upgrade(&farm).expect("queued");
    farm.fail(&job, FailureClass::Input);
    assert!(video(&farm).failure.is_none());
    assert!(!farm.queued_jobs(farm.parent).is_empty());
}

#[test]
fn a_current_probe_is_not_repeated() {
    let mut probe = hlg();
    probe.video.field_order_source = Some(FieldOrderSource::Bitstream);
    assert!(probe_upgrade(&rerendering(probe)).is_none());
}

#[test]
fn caption_tracks_are_added_after_the_known_subtitles() {
    let track = |codec: &str, source| SubtitleTrack {
        codec: codec.to_owned(),
        language: None,
        label: None,
        source,
    };
    let mut new = ten_minutes();
    new.subtitles = vec![
        track("tx3g", None),
        track("cea608", Some(SubtitleSource::default())),
    ];
    let mut old = new.clone();
    old.subtitles.pop();
    old.warn("The file's caption or WebVTT tracks were skipped because reading them needs format level 5.".to_owned());

    let mut farm = rerendering(old);
    farm.publish(farm.parent);
    let video = report(&mut farm, new.clone());
    assert_eq!(video.probe.as_deref(), Some(&new));

    let readable = |farm: &Farm| {
        let transcripts = farm.catalog().transcripts(video.id);
        transcripts
            .iter()
            .filter(|transcript| transcript.source.is_some())
            .count()
    };
    assert_eq!(readable(&farm), 1);
    farm.publish(video.building.expect("planned"));
    assert_eq!(readable(&farm), 2);
}

#[test]
fn only_sony_timecode_is_corrected() {
    let timed = |source: &str, text: &str| Probe {
        timecode: Some(SourceTimecode {
            text: text.to_owned(),
            drop_frame: text.contains(';'),
            source: source.to_owned(),
        }),
        ..ten_minutes()
    };

    for (old, expected) in [
        (timed("rtmd", "14:00:00;00"), "14:00:00:00"),
        (ten_minutes(), "14:00:00:00"),
        (timed("tmcd", "10:00:00:00"), "10:00:00:00"),
    ] {
        let video = report(&mut rerendering(old), timed("rtmd", "14:00:00:00"));
        let probe = video.probe.as_deref().expect("probed");
        assert_eq!(probe.timecode.as_ref().expect("found").text, expected);
    }
}
