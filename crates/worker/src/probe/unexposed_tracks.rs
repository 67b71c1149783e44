//! Compares the tracks that our own parsers find in a file with those that its demuxer exposes.

use std::io::{self, Read as _, Take};
use std::path::Path;

use protocol::failure::Failure;

use super::headers::Headers;
use super::notices::Notices;
use super::scan::{Kind, Scan};
use crate::container::first_packets::FirstPackets;
use crate::container::mxf;
use crate::container::programme::audio::Listing;
use crate::container::track_list::{self, Unsupported};
use crate::input::check::Refusal;
use crate::input::original::Original;
use crate::input::sample_reader::unreadable;

/// How much of a file is searched for packets of each track.
const PACKETS_BYTES: u64 = 8 << 20;
/// How much of a Matroska file is searched for its track list.
const MATROSKA_BYTES: u64 = 1 << 20;

/// Warns about the audio tracks that `scan` lacks, and refuses the file if it lacks the video
/// because of a codec.
pub(super) fn check(
    path: &Path,
    headers: &Headers,
    scan: &Scan,
    notices: &mut Notices,
) -> Result<(), Failure> {
    let unsupported = compare(path, headers, scan, notices).map_err(|error| unreadable(&error))?;
    let refusal = match unsupported {
        Some(Unsupported::Video(name)) => Refusal::UnsupportedCodec { name },
        Some(Unsupported::Audio(name)) => Refusal::UnsupportedAudioCodec { name },
        None => return Ok(()),
    };
    Err(refusal.with_detail(scan.error.clone().unwrap_or_default()))
}

fn compare(
    path: &Path,
    headers: &Headers,
    scan: &Scan,
    notices: &mut Notices,
) -> io::Result<Option<Unsupported>> {
    let head = |limit_bytes: u64| {
        let mut head = Vec::new();
        let read = Original::open(path)?
            .take(limit_bytes)
            .read_to_end(&mut head);
        read.map(|_| head)
    };
    let listed = match headers.container.demuxer {
        _ if headers.atom.is_some() => 0,
        "tsdemux" => return compare_programme(path, scan, notices),
        // A single unknown codec makes mxfdemux reject the file.
        "mxfdemux" if scan.of_kind(Kind::Video).all(|it| it.codec.is_none()) => {
            return Ok(track_list::mxf_unsupported(&head(mxf::HEAD_BYTES)?));
        }
        "mxfdemux" => headers
            .mxf
            .essence
            .as_ref()
            .map_or(0, track_list::mxf_audio),
        "matroskademux" => track_list::matroska_audio(&head(MATROSKA_BYTES)?).unwrap_or(0),
        "mpegpsdemux" => FirstPackets::of_program_stream(packets(path, scan)?)?.audio_tracks,
        "flvdemux" => FirstPackets::of_flv(packets(path, scan)?)?.audio_tracks,
        // With patches, the probe lists every track of the index, and warns about each by number.
        _ => headers
            .index
            .as_ref()
            .filter(|index| index.patches.is_empty())
            .map_or(0, |index| index.audio.len()),
    };
    match listed.saturating_sub(scan.of_kind(Kind::Audio).count()) {
        0 => {}
        1 => notices.warn("An audio track was skipped because it can't be read."),
        count => notices.warn(format!(
            "{count} audio tracks were skipped because they can't be read."
        )),
    }
    Ok(None)
}

/// The part of the file that is searched for packets. A rewrite depends on all of it.
fn packets(path: &Path, scan: &Scan) -> io::Result<Take<Original>> {
    let limit_bytes = if scan.is_rewritten {
        u64::MAX
    } else {
        PACKETS_BYTES
    };
    Ok(Original::open(path)?.take(limit_bytes))
}

fn compare_programme(
    path: &Path,
    scan: &Scan,
    notices: &mut Notices,
) -> io::Result<Option<Unsupported>> {
    let listing = Listing::read(packets(path, scan)?, scan.is_rewritten)?;
    if listing.is_guessed {
        notices.warn("The transport stream has no programme map table (PMT), so its tracks were identified by their content.");
    }
    let is_exposed = |pid: u16| scan.streams.iter().any(|it| it.number == Some(pid.into()));
    for track in listing.audio.iter().filter(|track| !is_exposed(track.pid)) {
        let warning = match &track.codec {
            Some(codec) => format!(
                "An audio track was skipped because its codec ({codec}) is not supported in transport streams."
            ),
            None => "A track in an unknown format was skipped. It may contain audio.".to_owned(),
        };
        if !notices.warnings.contains(&warning) {
            notices.warn(warning);
        }
    }
    let lacks_video = scan.of_kind(Kind::Video).next().is_none();
    let video = listing.unknown_video.filter(|_| lacks_video);
    Ok(video.map(Unsupported::Video))
}
