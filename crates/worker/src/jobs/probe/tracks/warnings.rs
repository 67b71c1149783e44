//! Pure: names the tracks that a file has and that its video doesn't play.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;

use container::track_list::Content;
use protocol::media::audio_roles::{self, AudioSource};
use protocol::media::probe::{LISTED_TRACKS_MAX, Probe};

/// Maximum number of kinds of tracks with a warning of their own, because a probe has few notices.
const KINDS_MAX: usize = 6;

/// The warnings for the `listed` tracks that `probe` doesn't use. `audio_tracks` of them have been
/// checked, and have a warning already if they can't be decoded.
pub(super) fn warnings(listed: &[Content], audio_tracks: usize, probe: &Probe) -> Vec<String> {
    let mut counts = BTreeMap::<&Content, usize>::new();
    for content in listed {
        *counts.entry(content).or_default() += 1;
    }

    let has_video = listed.contains(&Content::Video);
    counts.retain(|content, count| {
        let used = match content {
            // Cover art needs no warning.
            Content::Still if probe.is_audio() => *count,
            Content::Still => usize::from(!has_video),
            Content::Video => usize::from(!probe.is_audio()),
            Content::Audio => audio_tracks,
            Content::Text => probe.subtitles.len(),
            _ => 0,
        };
        *count = count.saturating_sub(used);
        *count > 0
    });

    let named = counts.iter().take(KINDS_MAX);
    let mut warnings: Vec<String> = named
        .map(|(content, count)| warning(content, *count, probe))
        .collect();
    let further: usize = counts.values().skip(KINDS_MAX).sum();
    if further > 0 {
        warnings.push(format!("Further tracks were skipped ({further} in total)."));
    }
    warnings.extend(unheard_audio(probe));
    warnings
}

fn warning(content: &Content, count: usize, probe: &Probe) -> String {
    let skipped = |article: &str, kind: &str| match count {
        1 => format!("{article} {kind} track was skipped"),
        _ => format!("{count} {kind} tracks were skipped"),
    };
    let (audio, subtitles) = (skipped("An", "audio"), skipped("A", "subtitle"));
    let (it, its) = if count == 1 {
        ("it", "its")
    } else {
        ("they", "their")
    };

    match content {
        Content::Video if probe.is_audio() => {
            format!("{} because {it} can't be read.", skipped("A", "video"))
        }
        Content::Video => "The file has multiple video tracks. Only one is shown.".to_owned(),
        Content::Still => "The file also contains a still image, which is not shown.".to_owned(),
        Content::Programme => {
            "The transport stream has several programmes. Only one is played.".to_owned()
        }
        Content::Audio => format!("{audio} because {it} can't be read."),
        Content::TransportAudio(codec) => {
            format!("{audio} because {its} codec ({codec}) is not supported in transport streams.")
        }
        Content::Text if probe.is_audio() => format!("{subtitles} because the file has no video."),
        Content::Text if probe.subtitles.len() == LISTED_TRACKS_MAX => {
            format!("{subtitles} because a video can have at most {LISTED_TRACKS_MAX}.")
        }
        Content::Text => format!("{subtitles} because {it} can't be read."),
        Content::ImageSubtitles => {
            "The file has image-based subtitles, which are not shown.".to_owned()
        }
        Content::OtherSubtitles(format) => format!(
            "{subtitles} because {its} format ({format}) can't be read. Upload the subtitles as an SRT or WebVTT file."
        ),
        Content::Data(format) => format!(
            "{} because {its} format ({format}) is not supported.",
            skipped("A", "data")
        ),
        Content::Unknown => {
            "A track in an unknown format was skipped. It may contain audio.".to_owned()
        }
    }
}

/// Names the audio tracks with a channel that is in no rendition.
fn unheard_audio(probe: &Probe) -> Option<String> {
    let mut stored = probe.clone();
    stored.audio.truncate(LISTED_TRACKS_MAX);
    let outputs = audio_roles::decide(&stored).outputs;

    let is_heard = |track: u16, channel: u16| {
        let channel = Some(channel);
        outputs.iter().any(|output| {
            let is_whole = output.channels.iter().all(|source| source.track != track);
            (is_whole && output.tracks.contains(&track))
                || output.channels.contains(&AudioSource { track, channel })
        })
    };
    let unheard = (0_u16..).zip(&probe.audio).filter(|(position, track)| {
        let is_left_out = |channel: u16| {
            !track.role.data_channels.contains(&channel) && !is_heard(*position, channel)
        };
        track.is_decodable() && (0..track.channels).any(is_left_out)
    });
    let numbers: Vec<String> = unheard
        .map(|(position, _)| (position + 1).to_string())
        .collect();

    (!numbers.is_empty()).then(|| {
        format!(
            "The file has more audio tracks than the player can offer. These are left out by default: {}.",
            numbers.join(", ")
        )
    })
}
