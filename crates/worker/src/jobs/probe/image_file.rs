//! Probes image files: photos, graphics and animations.
//!
//! The video track describes the decoded frames, which are already upright and in sRGB.

use protocol::failure::Failure;
use protocol::media::probe::{Alpha, Found, Keyframes, Probe, VideoTrack};
use protocol::worker::Request;

use super::notices::Notices;
use crate::source::check::{Refusal, check_time, source_unreadable};
use crate::source::image::file::{ImageFile, frame_size};
use crate::source::image::format::{self, Format};
use crate::source::image::srgb_track;
use crate::source::image::timeline;
use crate::source::original;
use crate::source::plain_probe;

/// Probes the input of `request`; `None` if it is not an image file.
pub(super) fn run(request: &Request) -> Result<Option<Probe>, Failure> {
    let head = original::head(&request.input, Format::HEAD_BYTES).map_err(source_unreadable)?;
    if let Some(name) = format::unsupported(&head, &request.filename) {
        let name = name.to_owned();
        return Err(Refusal::UnsupportedImage { name }.into());
    }
    if Format::of(&head).is_none() {
        return Ok(None);
    }
    probe(&ImageFile::read(&request.input)?).map(Some)
}

fn probe(file: &ImageFile) -> Result<Probe, Failure> {
    let delays_ns = file.delays_ns();
    let rate = timeline::rate(delays_ns);
    let frames = timeline::spans(delays_ns, rate).last();
    let frames = frames.map_or(0, |span| span.end);
    let duration_ns = rate.frame_to_ns(frames);
    check_time(rate, duration_ns)?;
    let mut decoding = file.decode()?;
    let first = decoding.frames.next().ok_or(Refusal::NoFrames)??;
    let (stored, size) = (decoding.size, frame_size(decoding.size));

    let mut notices = Notices::default();
    file.warnings().for_each(|text| notices.warn(text));
    if first.is_profile_ignored {
        notices.warn("The image's ICC profile can't be applied, so its colours may be wrong.");
    }
    if first.had_transparency {
        notices.info("Transparent areas are shown over black.");
    }
    if size.width < stored.width || size.height < stored.height {
        notices.info(format!(
            "The image has {stored} pixels, and is reduced to {size} for viewing."
        ));
    }
    if frames > delays_ns.len().max(1) as u64 {
        notices.info(format!(
            "To keep the animation's timing, its {} frames are converted to {frames} at a constant {rate} fps.",
            delays_ns.len()
        ));
    }
    let video = VideoTrack {
        codec: "image".to_owned(),
        coded: size,
        display: size,
        alpha: match (first.had_transparency, file.is_premultiplied()) {
            (false, _) => Alpha::None,
            (true, false) => Alpha::Straight,
            (true, true) => Alpha::Premultiplied,
        },
        random_access: false,
        ..srgb_track(rate, frames, duration_ns)
    };

    Ok(Probe {
        found: Found {
            keyframes: Keyframes::of(vec![0], frames),
            recording: decoding.recording,
            ..Found::default()
        },
        notices: notices.all,
        warnings: notices.warnings,
        ..plain_probe(file.format.container(), video)
    })
}
