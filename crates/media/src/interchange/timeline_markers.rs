//! Pure: places the markers of one video on a timeline of the same video.
//!
//! These marker lists refer to the timeline that is open in the NLE, not to a file.

use protocol::media::timecode::Timecode;

use super::{Error, Marker, Named, Placed, TimecodeOrigin, one_hour};

/// Returns the single video that a marker list is written for.
///
/// # Errors
/// There are several videos, or the video has no markers.
pub(super) fn only<'a, 'b>(sources: &'a [Named<'b>]) -> Result<&'a Named<'b>, Error> {
    match sources {
        [named] if named.markers.is_empty() => Err(Error::Empty),
        [named] => Ok(named),
        _ => Err(Error::SeveralVideos(sources.len())),
    }
}

/// The timeline's start: the video's timecode, or the NLE default of 01:00:00:00 if it has none.
pub(super) fn start(named: &Named<'_>) -> Timecode {
    match named.source.timecode {
        TimecodeOrigin::None => one_hour(named.clock()),
        TimecodeOrigin::Track | TimecodeOrigin::Metadata => named.clock().start(),
    }
}

/// Groups the markers by frame, because NLEs keep only one marker per frame.
pub(super) fn by_frame<'a>(named: &'a Named<'_>) -> impl Iterator<Item = &'a [Placed]> {
    let start = |placed: &Placed| placed.marker.frames.start;
    named
        .markers
        .chunk_by(move |one, next| start(one) == start(next))
}

/// Formats a marker's text together with its author.
pub(super) fn text_with_author(marker: &Marker) -> String {
    match (marker.text.as_str(), marker.author.as_str()) {
        ("", "") => "Marker".to_owned(),
        ("", author) => author.to_owned(),
        (text, "") => text.to_owned(),
        (text, author) => format!("{text} ({author})"),
    }
}
