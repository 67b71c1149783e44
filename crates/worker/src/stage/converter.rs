//! Runs `pixels::stage` on GStreamer's buffers.

use std::fmt::Display;

use colour::video::lut;
use colour::video::tone_mapping::{self, Primaries, Source, Transfer};
use gst_video::prelude::*;
use gst_video::{VideoFrameRef, VideoInfo};
use pixels::colour::Step;
use pixels::stage::{Description, Plane, Stage};
use protocol::failure::Failure;

use super::layout;
use super::settings::Settings;
use crate::base::pipeline::{internal, undecodable};
use crate::decode::colour::{HLG, PQ};
use crate::decode::conform::Shape;

/// Converts frames that have the same caps.
#[derive(Debug)]
pub(super) struct Converter {
    stage: Stage,
    input: VideoInfo,
    pub(super) output: VideoInfo,
    /// Whether the output is a copy of the input.
    pub(super) is_identity: bool,
    /// The colour steps, and the peak luminance for which they were computed.
    steps: (Option<u16>, Vec<Step>),
}

impl Converter {
    /// The colour steps of the `previous` converter are reused if possible, because a reduced ProRes
    /// decoder can change its caps with every frame.
    pub(super) fn new(
        settings: &Settings,
        caps: &gst::CapsRef,
        previous: Option<Self>,
    ) -> Result<Self, Failure> {
        let output_caps = layout::output_caps(settings, caps);
        let input = VideoInfo::from_caps(caps).map_err(failed)?;
        let output = VideoInfo::from_caps(&output_caps).map_err(failed)?;

        let peak = peak_nits(caps);
        let steps = match previous.filter(|previous| previous.steps.0 == peak) {
            Some(previous) => previous.steps.1,
            None => colour_steps(settings, peak)?,
        };

        let layouts = layout::of(caps, settings.input_colour, settings.has_alpha).zip(layout::of(
            &output_caps,
            settings.colour.frames,
            false,
        ));
        let (from, to) = layouts.ok_or_else(|| failed(format!("{caps} is not supported")))?;
        let mut description = Description {
            alpha: settings.alpha,
            has_fields: settings.has_fields,
            colour: steps.clone(),
            ..Description::new(from, to)
        };
        if let Some(geometry) = &settings.geometry {
            let frame = Shape::of_frames(&input);
            (description.crop, description.target) =
                geometry.place(frame, settings.size, settings.has_fields);
            description.is_mirrored = geometry.is_mirrored;
            description.rotation = geometry.rotation;
        }

        Ok(Self {
            stage: Stage::new(&description, settings.threads.max(1).into()).map_err(failed)?,
            is_identity: description.is_identity() && input.format() == output.format(),
            input,
            output,
            steps: (peak, steps),
        })
    }

    pub(super) fn run(
        &mut self,
        from: &gst::BufferRef,
        to: &mut gst::BufferRef,
    ) -> Result<(), Failure> {
        let from = VideoFrameRef::from_buffer_ref_readable(from, &self.input)
            .map_err(|_| undecodable("a decoded frame is smaller than its caps say"))?;
        let mut to = VideoFrameRef::from_buffer_ref_writable(to, &self.output).map_err(failed)?;

        let strides = to.plane_stride().to_vec();
        let input = planes(from.planes_data(), from.plane_stride());
        let mut output = planes(to.planes_data_mut(), &strides);
        self.stage.run(&input, &mut output).map_err(failed)
    }
}

/// Converts a single frame without a pipeline. The result has none of the source's metadata.
pub(crate) fn convert(settings: &Settings, frame: &gst::Sample) -> Result<gst::Sample, Failure> {
    let parts = frame.buffer().zip(frame.caps());
    let (source, caps) = parts.ok_or_else(|| failed("a frame has no data or no caps"))?;
    let mut converter = Converter::new(settings, caps, None)?;

    let mut buffer = gst::Buffer::from_mut_slice(vec![0; converter.output.size()]);
    converter.run(source, buffer.make_mut())?;

    let caps = layout::output_caps(settings, caps);
    Ok(gst::Sample::builder().buffer(&buffer).caps(&caps).build())
}

/// Copies only the pixels of a frame, with the default strides.
pub(crate) fn copy(buffer: &gst::BufferRef, caps: &gst::CapsRef) -> Option<gst::Buffer> {
    let info = VideoInfo::from_caps(caps).ok()?;
    let source = VideoFrameRef::from_buffer_ref_readable(buffer, &info).ok()?;

    let mut copied = gst::Buffer::with_size(info.size()).ok()?;
    let mut target = VideoFrameRef::from_buffer_ref_writable(copied.make_mut(), &info).ok()?;
    source.copy(&mut target).ok()?;

    drop(target);
    Some(copied)
}

fn colour_steps(settings: &Settings, peak: Option<u16>) -> Result<Vec<Step>, Failure> {
    let (wanted, input) = (&settings.colour_steps, settings.input_colour);
    let mut steps = Vec::new();

    if wanted.maps_tones {
        steps.push(tone_mapping::step(Source {
            transfer: match input.transfer {
                PQ => Transfer::Pq,
                HLG => Transfer::Hlg,
                _ => Transfer::Sdr,
            },
            primaries: match input.primaries {
                9 => Primaries::Bt2020,
                11 | 12 => Primaries::P3,
                _ => Primaries::Bt709,
            },
            peak: peak.map_or(tone_mapping::DEFAULT_PEAK, f32::from),
        }));
    }
    if let Some(table) = &wanted.lut {
        let graded = lut::steps(
            table,
            wanted.grade.as_ref(),
            wanted.is_recorded_in_full_range,
        );
        steps.extend(graded.map_err(failed)?);
    }
    if wanted.converts_srgb {
        steps.push(tone_mapping::step(Source {
            transfer: Transfer::Srgb,
            primaries: Primaries::Bt709,
            peak: tone_mapping::DEFAULT_PEAK,
        }));
    }
    Ok(steps)
}

/// Peak luminance of the content, or else of the mastering display.
fn peak_nits(caps: &gst::CapsRef) -> Option<u16> {
    let content = gst_video::VideoContentLightLevel::try_from(caps)
        .map(|level| u32::from(level.max_content_light_level()));
    let screen = gst_video::VideoMasteringDisplayInfo::try_from(caps)
        .map(|info| info.max_display_mastering_luminance() / 10_000);

    // Some encoders write zero or garbage in these fields.
    let is_plausible = |nits: &u32| (400..=10_000).contains(nits);
    let nits = content.into_iter().chain(screen).find(is_plausible)?;
    nits.try_into().ok()
}

fn planes<Bytes>(data: [Bytes; 4], strides: &[i32]) -> Vec<Plane<Bytes>> {
    let strides = strides.iter().map(|stride| stride.unsigned_abs() as usize);
    let planes = data.into_iter().zip(strides);
    planes
        .map(|(bytes, stride)| Plane { bytes, stride })
        .collect()
}

fn failed(reason: impl Display) -> Failure {
    internal(&format!("the frame stage cannot run: {reason}"))
}
