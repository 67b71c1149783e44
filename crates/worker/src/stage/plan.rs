//! Pure: derives the frame stage's settings from the source and from what a job wants.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::sync::Arc;

use gst_video::VideoFormat;
use pixels::stage::Alpha as AlphaStep;
use protocol::grade::Cdl;
use protocol::media::Resolution;
use protocol::media::probe::{Alpha, Probe, VideoTrack};
use protocol::preset::{EditCodec, Lut};

use super::colours::{Colours, OutputColour, SRGB, is_sequence};
use super::geometry::{Geometry, fit};
use super::overlays::{Overlays, Scene, TextArea};
use super::settings::{ColourSteps, Settings};
use crate::base::pipeline::{Element, Pipeline, chain, element};
use crate::decode::elements::is_progressive;
use crate::decode::{self, Deinterlace, colour};

/// The name of the last element of [`Plan::after_gate`].
pub(crate) const NAME: &str = "stage";

/// The frames that a job wants.
#[derive(Debug, Clone)]
pub(crate) struct Request {
    pub(crate) size: Resolution,
    /// Frames are composited over black unless the format has alpha.
    pub(crate) format: VideoFormat,
    pub(crate) layout: Layout,
    pub(crate) deinterlace: Deinterlace,
    pub(crate) colours: Colours,
    pub(crate) lut: Option<Lut>,
    /// Applies before the LUT, and only with one.
    pub(crate) grade: Option<Cdl>,
    pub(crate) overlays: Option<Overlays>,
    pub(crate) threads: u16,
}

impl Request {
    /// The frames of a rendition.
    pub(crate) const fn new(size: Resolution, format: VideoFormat) -> Self {
        Self {
            size,
            format,
            layout: Layout::Upright,
            deinterlace: Deinterlace::Yadif,
            colours: Colours::Rendition,
            lut: None,
            grade: None,
            overlays: None,
            threads: 1,
        }
    }
}

/// How the source's image fills the output.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Layout {
    /// As players show it: cropped, turned and deinterlaced, with square pixels.
    Upright,
    /// Like [`Self::Upright`], without the deinterlacer, which has only 8 bits. See [`keeps_fields`].
    UprightFields,
    /// Like [`Self::Upright`], with black bars if the output has another shape.
    Padded,
    /// The whole stored frame, with its fields. The file describes it as the source does.
    Stored,
}

/// The frame stage of a job.
#[derive(Debug, Clone)]
pub(crate) struct Plan {
    /// The deinterlacer, and the stage that makes its input. That stage converts the colours,
    /// because the deinterlacer has only 8 bits.
    deinterlacing: Option<(Settings, Element)>,
    pub(crate) settings: Settings,
    pub(crate) colour: OutputColour,
}

impl Plan {
    pub(crate) fn new(probe: &Probe, request: Request) -> Self {
        let (video, size, layout) = (&probe.video, request.size, request.layout);
        let has_lut = request.lut.as_ref().is_some_and(Lut::converts);
        let colour = OutputColour::of(probe, request.colours, has_lut, size);

        // A LUT expects the recorded values, so a wide gamut isn't converted before it.
        let is_for_sdr = !matches!(request.colours, Colours::Recorded(_));
        let converts_gamut = video.wide_primaries().is_some() && !has_lut;
        let unconverted = OutputColour::of(probe, Colours::Review, has_lut, size);
        let colour_steps = ColourSteps {
            maps_tones: is_for_sdr && (video.hdr || converts_gamut),
            grade: request.grade,
            lut: request.lut.map(Arc::new),
            is_recorded_in_full_range: video.is_full_range(),
            converts_srgb: request.colours == Colours::Bt709 && unconverted.frames.transfer == SRGB,
        };

        let (geometry, has_fields) = match layout {
            Layout::Upright => (Geometry::upright(video, size), false),
            Layout::UprightFields => (Geometry::upright(video, size), keeps_fields(video)),
            Layout::Padded => (Geometry::upright(video, fit(video.display, size)), false),
            Layout::Stored => (Geometry::stored(video, size), !is_progressive(video)),
        };
        let (area, pixel_aspect) = match layout {
            Layout::Stored => (TextArea::of(video), video.pixel_aspect),
            _ => (TextArea::upright(size), (1, 1)),
        };
        let overlays = request.overlays.filter(Overlays::draws).map(|overlays| {
            let probe = probe.clone();
            Arc::new(Scene {
                overlays,
                probe,
                area,
            })
        });

        let mut settings = Settings {
            input_colour: colour::complete(video),
            alpha: alpha_step(video, request.format),
            has_alpha: video.alpha != Alpha::None,
            geometry: Some(geometry),
            has_fields,
            colour_steps,
            size,
            format: request.format,
            colour,
            pixel_aspect,
            rate: Some(video.frame_rate),
            overlays,
            threads: request.threads,
        };
        let deinterlacing = decode::deinterlace(video, request.deinterlace)
            .filter(|_| matches!(layout, Layout::Upright | Layout::Padded))
            .map(|deinterlacer| (split_off_colours(&mut settings, video), deinterlacer));

        Self {
            deinterlacing,
            settings,
            colour,
        }
    }

    /// The elements between the decoder and the gate. The deinterlacer is among them, because it
    /// gives the first and last frames their neighbour's timestamp.
    pub(crate) fn before_gate(&self) -> Pipeline {
        let parts = self.deinterlacing.clone();
        parts
            .map(|(settings, deinterlacer)| chain![unpack(), settings.element(), deinterlacer])
            .into()
    }

    /// The elements after the gate, which get only the frames of the job's range.
    pub(crate) fn after_gate(&self) -> Pipeline {
        chain![unpack(), self.settings.clone().element().named(NAME)]
    }
}

/// Moves the changes of colour from `settings` to a stage that keeps the stored frames and fields.
fn split_off_colours(settings: &mut Settings, video: &VideoTrack) -> Settings {
    let colour = settings.colour.frames;
    let first = Settings {
        input_colour: settings.input_colour,
        alpha: settings.alpha,
        has_alpha: settings.has_alpha,
        geometry: Some(Geometry::stored(video, video.coded)),
        has_fields: true,
        colour_steps: std::mem::take(&mut settings.colour_steps),
        pixel_aspect: video.pixel_aspect,
        rate: settings.rate,
        threads: settings.threads,
        ..Settings::scale(colour, video.coded, VideoFormat::I420)
    };

    (settings.input_colour, settings.alpha) = (colour, AlphaStep::Unchanged);
    first
}

fn alpha_step(video: &VideoTrack, format: VideoFormat) -> AlphaStep {
    match (video.alpha, format == VideoFormat::A44410le) {
        // The decoder of a sequence handles alpha itself, together with the view transform.
        _ if is_sequence(video) => AlphaStep::Unchanged,
        (Alpha::Straight, false) => AlphaStep::Composite,
        (Alpha::Premultiplied, true) => AlphaStep::Unpremultiply,
        // Premultiplied colours are already those of the composite over black.
        _ => AlphaStep::Unchanged,
    }
}

/// Repacks the formats that the stage can't read, such as v210, and passes the others through. The
/// default dither would raise about half of all 10-bit samples by one.
fn unpack() -> Element {
    element("videoconvert")
        .set("dither", "none")
        .set("matrix-mode", "none")
}

/// Whether [`Layout::UprightFields`] keeps the fields of `video`. x264 must be able to encode them.
pub(crate) fn keeps_fields(video: &VideoTrack) -> bool {
    !is_progressive(video) && video.rotation == 0 && video.display.even().height.is_multiple_of(4)
}

/// The pixel format in which `codec` encodes `video`.
pub(crate) fn format_of(codec: EditCodec, video: &VideoTrack) -> VideoFormat {
    match codec {
        EditCodec::Prores4444 if video.alpha != Alpha::None => VideoFormat::A44410le,
        EditCodec::Prores4444 => VideoFormat::Y44410le,
        EditCodec::ProresProxy
        | EditCodec::ProresLt
        | EditCodec::Prores422
        | EditCodec::ProresHq
        | EditCodec::DnxhrHqx => VideoFormat::I42210le,
        EditCodec::DnxhrLb | EditCodec::DnxhrSq | EditCodec::DnxhrHq => VideoFormat::Y42b,
        EditCodec::H264Intra | EditCodec::H264 => VideoFormat::I420,
    }
}

#[cfg(test)]
mod tests {
    use protocol::media::probe::Colour;
    use protocol::preset::LutInput;
    use testkit_base::probe::ProbeBuilder;
    use testkit_base::samples::resolution;

    use super::*;

    fn plan(change: impl Fn(&mut VideoTrack), colours: Colours, lut: Option<Lut>) -> Plan {
        let mut probe = ProbeBuilder::new(1920, 1080, 10).build();
        change(&mut probe.video);
        let request = Request {
            colours,
            lut,
            ..Request::new(resolution(1280, 720), VideoFormat::I420)
        };
        Plan::new(&probe, request)
    }

    fn log_lut() -> Lut {
        Lut {
            input: LutInput::CodeValues,
            ..Lut::identity()
        }
    }

    fn tag(video: &mut VideoTrack, primaries: u16, transfer: u16) {
        video.hdr = transfer == 18;
        video.colour = Colour {
            primaries,
            transfer,
            matrix: 1,
            full_range: false,
        };
    }

    #[test]
    fn a_lut_gets_the_recorded_gamut_unless_the_video_is_hdr() {
        let maps_tones = |transfer, colours, lut| {
            let plan = plan(|video| tag(video, 9, transfer), colours, lut);
            plan.settings.colour_steps.maps_tones
        };

        assert!(maps_tones(14, Colours::Review, None));
        assert!(maps_tones(14, Colours::Review, Some(Lut::identity())));
        assert!(!maps_tones(14, Colours::Review, Some(log_lut())));
        assert!(maps_tones(18, Colours::Review, Some(log_lut())));
        assert!(!maps_tones(
            18,
            Colours::Recorded(EditCodec::ProresLt),
            None
        ));
    }

    #[test]
    fn srgb_is_converted_only_if_it_cannot_be_tagged() {
        let converts = |colours, lut| {
            let plan = plan(|video| tag(video, 1, SRGB), colours, lut);
            plan.settings.colour_steps.converts_srgb
        };

        assert!(converts(Colours::Bt709, None));
        assert!(!converts(Colours::Bt709, Some(log_lut())));
        assert!(!converts(Colours::Review, None));
    }

    #[test]
    fn colours_are_converted_once_and_before_the_deinterlacer() {
        let interlaced_hdr = |video: &mut VideoTrack| {
            tag(video, 9, 18);
            "tff".clone_into(&mut video.field_order);
        };

        let plan = plan(interlaced_hdr, Colours::Review, Some(log_lut()));

        let (first, _) = plan.deinterlacing.expect("interlaced");
        assert!(first.has_fields && first.colour_steps.maps_tones);
        assert!(first.colour_steps.lut.is_some());
        let last = plan.settings;
        assert!(!last.has_fields && !last.colour_steps.maps_tones);
        assert!(last.colour_steps.lut.is_none() && last.input_colour == last.colour.frames);
    }
}
