//! Pure: adds transcripts to HLS as subtitle renditions.
//!
//! Nodes write these files on request. A subtitle playlist is derived from a video playlist and
//! named after it, so it has the same type, start and segment boundaries, whichever kind that is.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt::Write as _;
use std::ops::Range;

use protocol::transcript::Cue;

use super::language;
use super::subtitles::{Entries, GROUP};
use crate::transcript::{self, Format};

/// Separates the name of the video playlist from the key of the track.
const INFIX: &str = ".text-";
const ENTRY: &str = "#EXT-X-MEDIA:TYPE=SUBTITLES,";
const VARIANT: &str = "#EXT-X-STREAM-INF:";
/// Cue times are those of the video's samples (RFC 8216, 3.5).
const SEGMENT_HEAD: &str = "WEBVTT\nX-TIMESTAMP-MAP=MPEGTS:0,LOCAL:00:00:00.000\n";

/// A subtitle rendition to add to a multivariant playlist.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Track {
    /// Identifies it in URLs. It consists of lower-case letters, digits and hyphens.
    pub key: String,
    pub language: Option<String>,
    pub label: String,
}

/// A subtitle playlist such as `720p/media.text-speech.m3u8`, or a segment such as
/// `720p/media.text-speech.6006-12012.vtt`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileRequest<'a> {
    /// The name of the video playlist without its extension.
    stem: &'a str,
    pub key: &'a str,
    /// The times of a segment; `None` for the playlist.
    pub segment_ms: Option<Range<u64>>,
}

impl<'a> FileRequest<'a> {
    /// Only the canonical form of the times is accepted, so that each segment has one URL.
    pub fn parse(name: &'a str) -> Option<Self> {
        let (stem, rest) = name.rsplit_once(INFIX)?;
        let (key, ending) = rest.split_once('.')?;
        let segment_ms = if ending == "m3u8" {
            None
        } else {
            let (start, end) = ending.strip_suffix(".vtt")?.split_once('-')?;
            let (start, end): (u64, u64) = (start.parse().ok()?, end.parse().ok()?);
            Some((ending == format!("{start}-{end}.vtt")).then_some(start..end)?)
        };
        (!key.contains('/')).then_some(Self {
            stem,
            key,
            segment_ms,
        })
    }

    /// The name of the playlist from which this track's playlist is derived.
    pub fn video_playlist(&self) -> String {
        format!("{}.m3u8", self.stem)
    }

    /// The subtitle playlist for the text of [`Self::video_playlist`], or `None` if that has no
    /// ordinary segments. `in_us` is the time in the video at which players start: a subclip's in
    /// point, or else zero.
    pub fn playlist(&self, video_playlist: &str, in_us: u64) -> Option<String> {
        let file = self.stem.rsplit('/').next()?;
        let mut text = String::with_capacity(video_playlist.len() * 2);
        let mut at_us = in_us;
        for line in video_playlist.lines() {
            if line.starts_with(VARIANT) || line == "#EXT-X-I-FRAMES-ONLY" {
                return None;
            }
            if !line.starts_with('#') || line.starts_with("#EXT-X-MAP:") {
                continue;
            }
            let _ = writeln!(text, "{line}");
            if let Some(offset) = line.strip_prefix("#EXT-X-START:TIME-OFFSET=") {
                at_us = at_us.saturating_sub(micros(offset)?);
            } else if let Some(duration) = line.strip_prefix("#EXTINF:") {
                let start_ms = at_us / 1000;
                at_us = at_us.checked_add(micros(duration)?)?;
                let (key, end_ms) = (self.key, at_us / 1000);
                let _ = writeln!(text, "{file}{INFIX}{key}.{start_ms}-{end_ms}.vtt");
            }
        }
        Some(text)
    }
}

/// Parses the seconds that precede the first comma, with up to six decimals.
fn micros(text: &str) -> Option<u64> {
    let seconds = text.split(',').next()?;
    let (whole, fraction) = seconds.split_once('.').unwrap_or((seconds, ""));
    format!("{whole}{fraction:0<6.6}").parse().ok()
}

/// The BCP 47 tag for a language code, which can be a track's key. `None` if the code is malformed.
pub fn language_tag(code: &str) -> Option<String> {
    language::tag(code)
}

/// The index of the embedded track whose stored rendition has the file `name`.
pub fn stored_track(name: &str) -> Option<u16> {
    name.rsplit('/').nth(1)?.strip_prefix("text-")?.parse().ok()
}

/// Removes the stored renditions of these embedded tracks from a multivariant playlist.
pub fn without_stored(master: &str, indexes: &[u16]) -> String {
    let mut text = String::new();
    for line in master.lines() {
        let index = attribute(line, "URI").and_then(stored_track);
        if index.is_none_or(|index| !indexes.contains(&index)) {
            let _ = writeln!(text, "{line}");
        }
    }

    if text.contains(ENTRY) {
        text
    } else {
        // A variant must not name a group without renditions (RFC 8216, 4.3.4.2).
        text.replace(&format!(",SUBTITLES=\"{GROUP}\""), "")
    }
}

/// Adds `tracks` to a multivariant playlist, after the subtitles that it already has.
pub fn multivariant(master: &str, tracks: &[Track]) -> String {
    let first_variant = master.lines().find(|line| !line.starts_with('#'));
    let stem = first_variant.and_then(|uri| uri.strip_suffix(".m3u8"));
    let Some(stem) = stem.filter(|_| !tracks.is_empty()) else {
        return master.to_owned();
    };
    let group = format!(",SUBTITLES=\"{GROUP}\"");
    let (mut text, mut entries, mut unwritten) = (String::new(), Entries::default(), tracks);
    for line in master.lines() {
        let mut suffix = "";
        if line.starts_with(ENTRY) {
            entries.reserve(line);
        } else if line.starts_with(VARIANT) {
            for track in std::mem::take(&mut unwritten) {
                let uri = format!("{stem}{INFIX}{}.m3u8", track.key);
                let (language, label) = (track.language.as_deref(), track.label.as_str());
                entries.write(&mut text, language, Some(label), &uri);
            }
            if !line.contains(&group) {
                suffix = &group;
            }
        }
        let _ = writeln!(text, "{line}{suffix}");
    }
    text
}

/// The value of a quoted attribute other than the first.
pub(super) fn attribute<'a>(line: &'a str, name: &str) -> Option<&'a str> {
    let (_, rest) = line.rsplit_once(&format!(",{name}=\""))?;
    rest.split('"').next()
}

/// A WebVTT segment with the cues that are displayed during `times_ms`, without their speakers.
/// It ends with a blank line, because FFmpeg reads a playlist's segments as one file.
pub fn segment(cues: &[Cue], times_ms: &Range<u64>) -> String {
    let shown = cues.iter();
    let shown = shown.filter(|cue| cue.start_ms < times_ms.end && cue.end_ms > times_ms.start);
    let shown = shown.map(|cue| Cue {
        speaker: None,
        ..cue.clone()
    });
    let text = transcript::write(&shown.collect::<Vec<_>>(), Format::Vtt, &|_| String::new());
    text.replacen("WEBVTT\n", SEGMENT_HEAD, 1) + "\n"
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::playlist::Clock;
    use super::*;

    fn track(key: &str, label: &str) -> Track {
        Track {
            key: key.to_owned(),
            language: Some("eng".to_owned()),
            label: label.to_owned(),
        }
    }

    #[test]
    fn a_corrected_track_replaces_the_stored_one_and_names_stay_unique() {
        let stored = |name: &str, index: u8| {
            format!(
                "{ENTRY}GROUP-ID=\"subtitles\",NAME=\"{name}\",LANGUAGE=\"en\",URI=\"../../text-{index}/full.m3u8\"\n"
            )
        };
        let variant =
            "#EXT-X-STREAM-INF:BANDWIDTH=1,SUBTITLES=\"subtitles\"\n../../720p/full.m3u8\n";
        let master = format!("{}{}{variant}", stored("English", 0), stored("Director", 1));
        let tracks = [track("track-2", "Director"), track("speech", "Eng\"lish\n")];
        let added = |name: &str, key: &str| {
            format!(
                "{ENTRY}GROUP-ID=\"subtitles\",NAME=\"{name}\",LANGUAGE=\"en\",DEFAULT=NO,AUTOSELECT=NO,FORCED=NO,URI=\"../../720p/full.text-{key}.m3u8\"\n"
            )
        };
        let (kept, corrected) = (stored("English", 0), added("Director", "track-2"));
        let speech = added("English (3)", "speech");
        assert_eq!(
            multivariant(&without_stored(&master, &[1]), &tracks),
            format!("{kept}{corrected}{speech}{variant}")
        );
        assert_eq!(multivariant(&master, &[]), master);
        assert!(!without_stored(&master, &[0, 1]).contains("SUBTITLES"));
    }

    #[test]
    fn a_subclips_segments_have_the_times_of_its_video() {
        let request = FileRequest::parse("clips/200-300/720p/media.text-speech.m3u8").unwrap();
        assert_eq!(request.video_playlist(), "clips/200-300/720p/media.m3u8");
        let head = "#EXTM3U\n#EXT-X-START:TIME-OFFSET=2.000000,PRECISE=YES\n";
        let video = format!(
            "{head}#EXT-X-MAP:URI=\"init.mp4\"\n#EXTINF:6.000000,\na.m4s\n#EXT-X-ENDLIST\n"
        );
        assert_eq!(
            request.playlist(&video, 8_000_000).unwrap(),
            format!("{head}#EXTINF:6.000000,\nmedia.text-speech.6000-12000.vtt\n#EXT-X-ENDLIST\n")
        );
        assert_eq!(request.playlist("#EXT-X-I-FRAMES-ONLY\n", 0), None);
        for name in ["text-0/media.m3u8", "a.text-b.01-2.vtt", "a.text-b/c.m3u8"] {
            assert_eq!(FileRequest::parse(name), None, "{name}");
        }
    }

    #[test]
    fn a_segment_ends_with_a_blank_line() {
        let cues = [Cue {
            end_ms: 500,
            text: "Hi".to_owned(),
            ..Cue::default()
        }];
        assert!(segment(&cues, &(0..2000)).ends_with("00:00:00.500\nHi\n\n"));
        assert_eq!(segment(&cues, &(2000..4000)), format!("{SEGMENT_HEAD}\n"));
    }

    proptest! {
        #[test]
        fn segments_always_cover_the_video_without_drift(
            frames in prop::collection::vec(1..400_u64, 1..200),
        ) {
            let (mut video, mut clock) = (String::new(), Clock::new(30_000));
            for count in &frames {
                clock.write(&mut video, count * 1001);
            }
            let request = FileRequest::parse("media.text-en.m3u8").unwrap();
            let playlist = request.playlist(&video, 0).unwrap();
            let mut end_ms = 0;
            for name in playlist.lines().filter(|line| !line.starts_with('#')) {
                let times_ms = FileRequest::parse(name).unwrap().segment_ms.unwrap();
                prop_assert_eq!(times_ms.start, end_ms);
                end_ms = times_ms.end;
            }
            prop_assert_eq!(end_ms, frames.iter().sum::<u64>() * 1001 / 30);
        }
    }
}
