//! Verifies that subtitle files are WebVTT and cover the whole video.

use std::path::Path;

use protocol::media::manifest::Manifest;
use protocol::worker::SubtitlesTask;

use super::{Error, read_bounded};

/// Maximum size of a subtitle file.
const FILE_MAX: u64 = 40 << 20;

/// Checks every subtitle track of the source over the full duration.
pub(super) fn check(folder: &Path, manifest: &Manifest, task: &SubtitlesTask) -> Result<(), Error> {
    let (expected, found) = (task.probe.subtitles.len(), manifest.subtitles.len());
    Error::unless_equal("the number of subtitle tracks", &expected, &found)?;
    let others = manifest.tracks.len() + manifest.stills.len();
    Error::unless_equal("the number of tracks and posters", &0, &others)?;
    let duration_ms = task.probe.video.duration_ns.div_ceil(1_000_000);
    for (number, track) in manifest.subtitles.iter().enumerate() {
        let name = format!("text-{number}");
        Error::unless_equal("the name of the subtitles", &name, &track.name)?;
        let length = track
            .segments
            .iter()
            .map(|segment| segment.duration_ms)
            .sum();
        let what = format!("the length of {name}");
        Error::unless_equal(what, &duration_ms.max(1), &length)?;
        for segment in &track.segments {
            let bytes = read_bounded(&folder.join(&segment.object.name), FILE_MAX)?;
            if !bytes.starts_with(b"WEBVTT\n") || std::str::from_utf8(&bytes).is_err() {
                let what = format!("the header of {}", segment.object.name);
                return Err(Error::mismatch(what, "a WebVTT header", "another"));
            }
        }
    }
    Ok(())
}
