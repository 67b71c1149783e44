//! Pure: places the markers of one video on a timeline of the same video.
//!
//! Lists of such markers refer to the timeline that is open in the edit software, not to a file.

use protocol::media::timecode::Timecode;

use super::{Error, Marker, Named, Placed, TimecodeOrigin, one_hour};

/// The only video of a list of markers.
///
/// # Errors
/// There are several, or it has no markers.
pub(super) fn only<'a, 'b>(sources: &'a [Named<'b>]) -> Result<&'a Named<'b>, Error> {
    match sources {
        [named] if named.markers.is_empty() => Err(Error::Empty),
        [named] => Ok(named),
        _ => Err(Error::SeveralVideos(sources.len())),
    }
}

/// Timecode of the first frame: that of the video, or one hour, where edit software begins a
/// timeline for a file without one.
pub(super) fn start(named: &Named<'_>) -> Timecode {
    match named.source.timecode {
        TimecodeOrigin::None => one_hour(named.clock()),
        TimecodeOrigin::Track | TimecodeOrigin::Metadata => named.clock().start(),
    }
}

/// Markers of one frame together, since edit software keeps one marker for each frame.
pub(super) fn by_frame<'a>(named: &'a Named<'_>) -> impl Iterator<Item = &'a [Placed]> {
    let start = |placed: &Placed| placed.marker.frames.start;
    (named.markers).chunk_by(move |one, next| start(one) == start(next))
}

/// Text and author.
pub(super) fn said(marker: &Marker) -> String {
    match (marker.text.as_str(), marker.author.as_str()) {
        ("", "") => "Marker".to_owned(),
        ("", author) => author.to_owned(),
        (text, "") => text.to_owned(),
        (text, author) => format!("{text} ({author})"),
    }
}
