//! Probes a sequence by decoding a few of its frames, and describes the most typical one.
//!
//! The catalogue replaces the frame rate, the length and the transform according to the settings.

use std::time::{Duration, Instant};

use frames::Metadata;
use protocol::failure::Failure;
use protocol::media::probe::{Found, Keyframes, Probe, VideoTrack, display_size};
use protocol::media::{FrameRate, Resolution};
use protocol::sequence::colour::{ColourSpace, Transform, View};
use protocol::sequence::list::Frame;
use protocol::sequence::{
    FrameNumber, Header, NumberRange, OddFrame, SAMPLED_FRAMES, SIDE_MAX, SequenceProbe,
};

use super::typical::{self, Sample};
use super::{CODEC, Error, SEARCH_FILES, Sequence, no_readable_frame};
use crate::source::all_keyframes;
use crate::source::check::Refusal;
use crate::source::image::file::frame_size;
use crate::source::image::srgb_track;
use crate::source::plain_probe;

/// Maximum number of layers that are offered, and maximum length of their names.
const LAYERS_MAX: usize = 64;
const LAYER_MAX_BYTES: usize = 128;
/// No further frame is sampled after this long, so that huge frames don't exceed the probe's limit.
const SAMPLING_TIME: Duration = Duration::from_secs(8);

impl Sequence {
    pub(crate) fn probe(&self) -> Result<Probe, Failure> {
        let range = self.list.range().ok_or(Refusal::NoFrames)?;
        let (space, view) = (ColourSpace::Srgb, View::Srgb);
        let decoder = self.decoder(Transform::new(space, view), None)?;
        let read = |file: &Frame| -> Result<Sample, Error> {
            let frame = decoder.decode(self.read(file)?)?;
            let (width, height) = frame.pixels.dimensions();
            Ok(Sample {
                number: file.number,
                size: Resolution { width, height },
                metadata: frame.metadata,
            })
        };
        let began = Instant::now();
        let files: Vec<&Frame> = self.list.frames.iter().filter(|it| it.has_file()).collect();
        let mut failure = None;
        for (position, file) in files.iter().enumerate().take(SEARCH_FILES) {
            match read(file) {
                Ok(first) => {
                    let mut samples = vec![first];
                    let others = spread(&files[position + 1..], SAMPLED_FRAMES - 1);
                    for other in others.take_while(|_| began.elapsed() < SAMPLING_TIME) {
                        match read(other) {
                            Ok(sample) => samples.push(sample),
                            Err(Error::Bad(_)) => {}
                            Err(Error::Failed(failure)) => return Err(failure),
                        }
                    }
                    let (sample, odd_frames) = typical::choose(samples);
                    return describe(sample, odd_frames, range);
                }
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

/// At most `count` evenly spaced items, the last one included.
fn spread<T: Copy>(items: &[T], count: usize) -> impl Iterator<Item = T> {
    let count = count.min(items.len());
    (1..=count).map(move |step| items[step * items.len() / count - 1])
}

fn describe(
    sample: Sample,
    odd_frames: Vec<OddFrame>,
    range: NumberRange,
) -> Result<Probe, Failure> {
    let (coded, metadata) = (frame_size(sample.size), sample.metadata);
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
    let video = VideoTrack {
        codec: CODEC.to_owned(),
        coded,
        display,
        pixel_aspect: metadata.pixel_aspect,
        // Probe results allow at most 16 bits.
        bit_depth: metadata.bit_depth.min(16),
        alpha: metadata.alpha,
        ..srgb_track(rate, frames, duration_ns)
    };

    Ok(Probe {
        found: Found {
            keyframes: Keyframes::of(all_keyframes(frames), frames),
            sequence: Some(Box::new(settings(
                metadata,
                sample.number,
                odd_frames,
                range.first,
            ))),
            ..Found::default()
        },
        notices: warnings.clone(),
        warnings,
        ..plain_probe("sequence", video)
    })
}

/// The header, and the settings that follow from it alone.
fn settings(
    metadata: Metadata,
    number: FrameNumber,
    odd_frames: Vec<OddFrame>,
    first: FrameNumber,
) -> SequenceProbe {
    let is_plain =
        |name: &String| name.len() <= LAYER_MAX_BYTES && !name.contains(char::is_control);
    let layers = metadata.layers.into_iter().filter(is_plain);
    let space = metadata
        .colour_space
        .unwrap_or(metadata.assumed_colour_space);
    SequenceProbe {
        header: Header {
            format: metadata.format,
            number,
            frame_rate: metadata.frame_rate,
            timecode: metadata.timecode,
            colour_space: metadata.colour_space,
            assumed_colour_space: metadata.assumed_colour_space,
            layers: layers.take(LAYERS_MAX).collect(),
            odd_frames: Some(odd_frames),
        },
        first,
        transform: Transform {
            grade: None,
            space,
            view: space.default_view(),
        },
        layer: None,
    }
}
