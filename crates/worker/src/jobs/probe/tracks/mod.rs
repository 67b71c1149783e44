//! Ensures that every track of a file is used or named in a warning.
//!
//! Timecode, chapters and camera metadata need no warning, so they aren't listed.

mod listing;
mod warnings;

use std::path::Path;

use container::track_list::{Content, Unsupported};
use protocol::failure::Failure;
use protocol::media::probe::{LISTED_TRACKS_MAX, Probe, SubtitleTrack};

use super::headers::Headers;
use super::notices::Notices;
use super::scan::{Kind, Scan};
use crate::source::check::Refusal;
use crate::source::sample_reader::unreadable;

/// The tracks of a file, including those that its demuxer doesn't expose.
#[derive(Debug, Default)]
pub(super) struct Tracks {
    listed: Vec<Content>,
    /// The subtitles that can be converted. Those with a `source` come last.
    subtitles: Vec<SubtitleTrack>,
    /// The number of audio tracks that the probe checks one by one.
    checked_audio: usize,
    /// The codec because of which the demuxer exposes no video.
    unsupported: Option<Unsupported>,
}

impl Tracks {
    /// Lists the tracks, and refuses the file if `scan` lacks the video because of a codec.
    pub(super) fn read(
        path: &Path,
        headers: &Headers,
        scan: &Scan,
        notices: &mut Notices,
    ) -> Result<Self, Failure> {
        let mut tracks = Self {
            checked_audio: match &headers.index {
                Some(index) if !index.patches.is_empty() => index.audio.len(),
                _ => scan.of_kind(Kind::Audio).count(),
            },
            ..Self::default()
        };
        tracks
            .list(path, headers, scan, notices)
            .map_err(|error| unreadable(&error))?;

        let refusal = match tracks.unsupported.take() {
            Some(Unsupported::Video(name)) => Refusal::UnsupportedCodec { name },
            Some(Unsupported::Audio(name)) => Refusal::UnsupportedAudioCodec { name },
            None => return Ok(tracks),
        };
        Err(refusal.with_detail(scan.error.clone().unwrap_or_default()))
    }

    /// Adds the subtitles to `probe`, and warnings for the tracks that it doesn't use.
    pub(super) fn complete(self, mut probe: Probe) -> Probe {
        if !probe.is_audio() {
            probe.subtitles = self.subtitles;
            probe.subtitles.truncate(LISTED_TRACKS_MAX);
        }

        for warning in warnings::warnings(&self.listed, self.checked_audio, &probe) {
            probe.warn(warning);
        }
        probe
    }
}
