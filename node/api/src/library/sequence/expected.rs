//! Reads the frames that a request expects an image sequence to have.

use api_types::library::sequence::OpenSequence;
use protocol::sequence::NumberRange;
use protocol::sequence::name::Selection;
use protocol::sequence::set::{FrameSet, RANGES_MAX};

use crate::error::{Error, sentence};

/// The expected range, and its frames if it has steps or gaps.
pub(super) fn frames(
    request: &OpenSequence,
    selection: &Selection,
) -> Result<(Option<NumberRange>, Option<FrameSet>), Error> {
    let invalid = |detail: String| Error::bad_request("bad_frame_list", detail);
    let frames: FrameSet = match (&request.expected_frames, &selection.frames) {
        (Some(text), _) => {
            let parsed = text.parse::<FrameSet>();
            parsed.map_err(|error| invalid(sentence(&error)))?
        }
        (None, Some(frames)) if request.expected.is_none() => frames.clone(),
        (None, _) => return Ok((request.expected, None)),
    };
    if frames.is_range() {
        return Ok((Some(frames.range()), None));
    }
    if frames.runs().len() > RANGES_MAX {
        let detail = format!("The expected frames can have at most {RANGES_MAX} ranges.");
        return Err(invalid(detail));
    }
    Ok((Some(frames.range()), Some(frames)))
}
