//! Collects a video's `warnings`: everything that is known to be missing or doubtful about it.

use catalog::Catalog;
use catalog::library::video::Video;
use catalog::sequence::Sequence;
use protocol::name::unescape_marks;
use protocol::sequence::{Difference, FrameNumber, OddFrame};

use super::sequence;

/// The warnings from the analysis of the original, which are among its notices already.
pub(super) fn stored(video: &Video) -> Vec<String> {
    let of_probe = video.probe.iter().flat_map(|probe| probe.warnings.iter());
    of_probe
        .chain(&video.span().warning)
        .map(|text| unescape_marks(text))
        .collect()
}

/// The warnings that follow from the video's current state.
pub(super) fn current(catalog: &Catalog, video: &Video) -> Vec<String> {
    let mut warnings: Vec<String> = archived(video).into_iter().collect();
    if let Some(generation) = sequence::shown_generation(catalog, video) {
        warnings.extend(generation.omission_warnings().map(str::to_owned));
        warnings.extend(super::damage::of_video(video, generation));
    }
    warnings.extend(sequence::warnings(catalog, video));
    if video.grade.is_some() && video.probe.as_ref().is_some_and(|probe| probe.video.hdr) {
        warnings.push("The grade is exported but not shown, because the video is HDR.".to_owned());
    }
    warnings.extend(super::identity::warnings(catalog, video));
    warnings.extend(catalog.sidecar_warnings(video));
    warnings.extend(doubtful_colour_space(catalog, video));
    if let Some(header) = video.sequence().and_then(Sequence::header) {
        let frames = header.odd_frames.iter().flatten();
        warnings.extend(frames.map(|frame| odd_frame(frame, header.number)));
    }
    warnings.iter().map(|text| unescape_marks(text)).collect()
}

fn archived(video: &Video) -> Option<String> {
    let text = "The original is archived in its bucket. Restore it to render the video; it is checked every 6 hours.";
    video.is_archived().then(|| text.to_owned())
}

fn doubtful_colour_space(catalog: &Catalog, video: &Video) -> Option<String> {
    let sequence = video.sequence()?;
    let text = if catalog.can_correct_colour_space(sequence) {
        "The colour space was chosen before project defaults depended on the kind of file, so the colours may be wrong. Save the project's image sequence defaults again to correct it, or set the sequence's colour space."
    } else if sequence.assumes_cineon() {
        "The frames' header doesn't say which log encoding they have, so Cineon is assumed. Set the sequence's colour space, or the project's log colour space."
    } else {
        return None;
    };
    Some(text.to_owned())
}

/// `typical` is the frame that the settings come from.
fn odd_frame(frame: &OddFrame, typical: FrameNumber) -> String {
    let names = frame.differences.iter().map(|difference| match difference {
        Difference::Size => "size",
        Difference::FrameRate => "frame rate",
        Difference::Timecode => "timecode",
        Difference::ColourSpace => "colour space",
        Difference::Layer => "default layer",
    });
    let (number, names) = (frame.number, names.collect::<Vec<_>>().join(", "));
    format!("Frame {number} differs from frame {typical}, whose header is used, in: {names}.")
}
