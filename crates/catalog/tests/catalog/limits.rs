//! A probe result fits into one command, however unusual the file is.

use catalog::Request;
use catalog::limits::fit_into_command;
use protocol::codec;
use protocol::format_level::FormatLevel;
use protocol::id::{JobId, NodeId};
use protocol::media::probe::{Keyframes, Probe, Recording, Seeking, SubtitleTrack};
use protocol::media::probe_check;
use testkit::commands;
use testkit::world::{at_ms, probe};

#[test]
fn any_probe_result_fits_into_a_command() {
    let long = "名".repeat(1000);
    let mut facts = probe(1920, 1080, 1 << 24, true);
    let mut track = facts.audio[0].clone();
    track.label = Some(long.clone());
    track.codec.clone_from(&long);
    facts.audio = vec![track; 500];
    facts.notices = vec![long.clone(); 500];
    let subtitles = SubtitleTrack {
        source: None,
        codec: "text".to_owned(),
        language: Some(long.clone()),
        label: Some(long),
    };
    facts.subtitles = vec![subtitles; 500];
    // A keyframe every second for more than four hours.
    facts.web.entries = (0..16_384).map(|second| (1 << 23) + second * 25).collect();
    facts.found.keyframes = Keyframes::of(facts.web.entries.clone(), 1 << 24);
    // Add a field that format level 1 lacks. It must be dropped, or the whole command would be
    // refused.
    facts.found.recording = Recording {
        at: Some("2026-12-20".to_owned()),
        ..Recording::default()
    };
    let mut reported = facts.clone();
    fit_into_command(&mut reported, FormatLevel::new(2));
    assert_eq!(reported.found.recording, facts.found.recording);
    fit_into_command(&mut reported, FormatLevel::FIRST);
    assert_eq!(reported.web.entries.len(), 8192);
    assert_fits(reported, FormatLevel::FIRST);

    facts.found.seeking.index = vec![7; Seeking::INDEX_MAX_BYTES];
    fit_into_command(&mut facts, FormatLevel::THIRD);
    assert_eq!(facts.found.seeking.index.len(), Seeking::INDEX_MAX_BYTES);
    assert_fits(facts, FormatLevel::THIRD);
}

#[test]
fn an_oversized_seek_index_is_refused_or_dropped() {
    let mut facts = probe(1920, 1080, 1501, true);
    facts.found.seeking = Seeking {
        video: true,
        audio: true,
        index: vec![7; Seeking::INDEX_MAX_BYTES + 1],
    };
    let refusal = probe_check::check(&facts).unwrap_err();
    assert_eq!(refusal, "the seek index is implausible");
    fit_into_command(&mut facts, FormatLevel::THIRD);
    assert_eq!(facts.found.seeking, Seeking::default());
    assert!(!facts.video.random_access);
}

fn assert_fits(probe: Probe, level: FormatLevel) {
    let request = Request {
        by: None,
        id: None,
        once: None,
        command: commands::finish_probe(JobId::derived(at_ms(0), 1, 1), 1, NodeId(1), probe),
    };
    let size = codec::encode_at(level, &request).expect("small").len();
    assert!(size < 63 << 10, "{size} bytes");
}
