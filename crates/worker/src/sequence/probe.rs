//! Probes a sequence by decoding its first readable frame.
//!
//! The catalogue replaces the frame rate, the length and the transform according to the settings.

use frames::{Frame, Metadata};
use protocol::failure::Failure;
use protocol::media::probe::{Colour, Found, Keyframes, Probe, VideoTrack, Web, display_size};
use protocol::media::{FrameRate, Resolution};
use protocol::sequence::colour::{ColourSpace, Transform, View};
use protocol::sequence::{FrameNumber, Header, NumberRange, SIDE_MAX, SequenceProbe};

use super::{CODEC, Error, SEARCH_FILES, Sequence, no_readable_frame};
use crate::image::file::frame_size;
use crate::input::check::Refusal;
use crate::probe::camera_raw::keyframes;

/// Maximum number of layers that are offered, and maximum length of their names.
const LAYERS_MAX: usize = 64;
const LAYER_MAX_BYTES: usize = 128;

impl Sequence {
    pub(crate) fn probe(&self) -> Result<Probe, Failure> {
        let range = self.list.range().ok_or(Refusal::NoFrames)?;
        let (space, view) = (ColourSpace::Srgb, View::Srgb);
        let decoder = self.decoder(Transform { space, view }, None)?;
        let files = self.list.frames.iter().filter(|frame| frame.has_file());
        let mut failure = None;
        for file in files.take(SEARCH_FILES) {
            match self.read(file).and_then(|bytes| decoder.decode(bytes)) {
                Ok(frame) => return describe(frame, file.number, range),
                Err(Error::Bad(reason)) => {
                    let filename = self.list.pattern.filename(file.number);
                    failure.get_or_insert_with(|| no_readable_frame(&filename, &reason));
                }
                Err(Error::Failed(failure)) => return Err(failure),
            }
        }
        Err(failure.unwrap_or_else(|| Refusal::NoFrames.into()))
    }
}

fn describe(frame: Frame, number: FrameNumber, range: NumberRange) -> Result<Probe, Failure> {
    let (width, height) = frame.pixels.dimensions();
    let (coded, metadata) = (frame_size(Resolution { width, height }), frame.metadata);
    let display = display_size(coded, metadata.pixel_aspect, 0);
    if display.width > SIDE_MAX {
        let Resolution { width, height } = display;
        return Err(Refusal::FrameTooLarge { width, height }.into());
    }
    let usual = FrameRate::new(24, 1).expect("both numbers are positive");
    let rate = metadata.frame_rate.unwrap_or(usual);
    let frames = range.last.abs_diff(range.first) + 1;
    let duration_ns = rate.frame_to_ns(frames);
    let warning = "The colour space in the frames' header is not supported, so the colours may be wrong. Choose the closest one, or use a LUT.";
    let warnings = Vec::from_iter(
        metadata
            .has_unknown_colour_space
            .then(|| warning.to_owned()),
    );
    Ok(Probe {
        container: "sequence".to_owned(),
        web: Web::default(),
        video: VideoTrack {
            codec: CODEC.to_owned(),
            coded,
            display,
            pixel_aspect: metadata.pixel_aspect,
            frames,
            duration_ns,
            // Probe results allow at most 16 bits.
            bit_depth: metadata.bit_depth.min(16),
            chroma: "rgb".to_owned(),
            colorimetry: "sRGB".to_owned(),
            colour: Colour {
                primaries: 1,
                transfer: 13,
                // RGB has no matrix. This selects BT.709 for the outputs, whatever the frame size.
                matrix: 1,
                full_range: true,
            },
            ..VideoTrack::plain(rate, duration_ns)
        },
        audio: Vec::new(),
        timecode: None,
        reel: None,
        found: Found {
            keyframes: Keyframes::of(keyframes(frames), frames),
            sequence: Some(Box::new(settings(metadata, number, range.first))),
            ..Found::default()
        },
        notices: warnings.clone(),
        warnings,
        subtitles: Vec::new(),
    })
}

/// The header, and the settings that follow from it alone.
fn settings(metadata: Metadata, number: FrameNumber, first: FrameNumber) -> SequenceProbe {
    let is_plain =
        |name: &String| name.len() <= LAYER_MAX_BYTES && !name.contains(char::is_control);
    let layers = metadata.layers.into_iter().filter(is_plain);
    let space = (metadata.colour_space).unwrap_or(metadata.assumed_colour_space);
    SequenceProbe {
        header: Header {
            format: metadata.format,
            number,
            frame_rate: metadata.frame_rate,
            timecode: metadata.timecode,
            colour_space: metadata.colour_space,
            assumed_colour_space: metadata.assumed_colour_space,
            layers: layers.take(LAYERS_MAX).collect(),
        },
        first,
        transform: Transform {
            space,
            view: space.default_view(),
        },
        layer: None,
    }
}
