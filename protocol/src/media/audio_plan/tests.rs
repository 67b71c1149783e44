//! Tests of the audio renditions that tracks with roles get.

use super::*;
use crate::media::FrameRate;
use crate::media::audio_roles::{ChoiceError, TrackRole};
use crate::media::probe::{Found, VideoTrack, Web};

/// A new probe with one PCM track for each of `layouts`.
fn probe(layouts: &[&str]) -> Probe {
    let track = |layout: &&str| {
        let mut track = AudioTrack {
            codec: "pcm".to_owned(),
            channels: layout.split(' ').count().try_into().unwrap(),
            layout: (*layout).to_owned(),
            ..AudioTrack::default()
        };
        track.role.speaker =
            (track.channels == 1 && *layout != "mono").then(|| track.layout.clone());
        track
    };
    Probe {
        container: "mov".to_owned(),
        web: Web::default(),
        video: VideoTrack::plain(FrameRate::new(25, 1).unwrap(), 0),
        audio: layouts.iter().map(track).collect(),
        timecode: None,
        reel: None,
        found: Found {
            audio_choice: Some(AudioChoice::default()),
            ..Found::default()
        },
        notices: Vec::new(),
        warnings: Vec::new(),
        subtitles: Vec::new(),
    }
}

#[test]
fn a_repeated_speaker_starts_another_programme() {
    let plan = decide(&probe(&["Lt", "Rt", "L", "R", "mono", "LFE", "Ls", "Rs"]));
    assert_eq!(plan.outputs[0].tracks, [0, 1]);
    assert_eq!(plan.outputs[1].tracks, [2, 3, 4, 5, 6, 7]);
    assert_eq!(plan.mix_parts(), [2, 3]);
    assert_eq!(
        plan.reason,
        "Tracks 1, 2 are mixed, because the rest of the audio is an alternative version."
    );
    let plan = decide(&probe(&["L R C LFE Ls Rs Lt Rt"]));
    let counts: Vec<usize> = plan.outputs.iter().map(|it| it.channels.len()).collect();
    assert_eq!((counts, plan.mix_parts()), (vec![6, 2], vec![]));
    for camera in [["L", "R", "mono", "mono"], ["C"; 4], ["L R"; 4]] {
        assert_eq!(decide(&probe(&camera)).outputs[0].tracks, [0, 1, 2, 3]);
    }
}

#[test]
fn a_probe_without_roles_keeps_the_released_mix() {
    let mut probe = probe(&["L R", "mono"]);
    probe.audio[0].role.data_channels = vec![0, 1];
    assert_eq!(decide(&probe).outputs.len(), 1);

    probe.found.audio_choice = None;
    for track in &mut probe.audio {
        track.role = TrackRole::default();
    }
    assert_eq!(decide(&probe).outputs[0].tracks, [0, 1]);
}

#[test]
fn a_choice_is_checked_and_its_solos_always_get_a_rendition() {
    let mut probe = probe(&["L R"; 20]);
    probe.audio[1].role.data_channels = vec![1];
    let solo = |track, channel| {
        let channel = Some(channel);
        AudioChoice {
            default: Vec::new(),
            solo: vec![AudioSource { track, channel }],
        }
    };
    let check = |track, channel| solo(track, channel).check(&probe);
    assert!(matches!(check(20, 0), Err(ChoiceError::Unknown(_))));
    assert!(matches!(check(0, 2), Err(ChoiceError::Unknown(_))));
    assert!(matches!(check(1, 1), Err(ChoiceError::Data(_))));
    probe.found.audio_choice = Some(solo(1, 0));
    let last = &decide(&probe).outputs[OUTPUTS_MAX - 1];
    assert_eq!(last.label.as_deref(), Some("Track 2 channel 1"));
}
