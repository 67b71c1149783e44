//! Prepares the overlays of a job, and draws them on its frames.

use gst_video::VideoInfo;
use protocol::failure::Failure;
use protocol::media::probe::Colour;
use protocol::media::{FrameRate, Resolution};
use protocol::preset::overlays::{self, Mask, Position};
use protocol::subclip::Clock;

use super::burn_in::{BurnIns, rect_at};
use super::canvas::{BLACK, Canvas, Rect, Viewport, scaled};
use super::file_name::FileName;
use super::logo::Logo;
use super::placeholders::{self, Counters};
use super::slate::Slate;
use super::subtitles::Subtitles;
use super::{Scene, TextArea, timecode};
use crate::base::pipeline::internal;

/// Overlays that are ready to be blended.
#[derive(Debug)]
pub(in crate::stage) struct Painter {
    rate: FrameRate,
    /// The viewport of the file name and the plain timecode, which follow the stored frame.
    stored: Viewport,
    name: Option<FileName>,
    has_timecode: bool,
    clock: Option<Clock>,
    preset: Option<PresetOverlays>,
    has_slate: bool,
}

impl Painter {
    /// Prepares `scene` for frames of `size` and `colour`.
    pub(in crate::stage) fn new(
        scene: &Scene,
        size: Resolution,
        colour: Colour,
    ) -> Result<Self, Failure> {
        let unturned = TextArea {
            rotation: 0,
            pixel_aspect: (1, 1),
            ..scene.area
        };
        let (stored, view) = (
            Viewport::new(unturned, size),
            Viewport::new(scene.area, size),
        );

        let wanted = &scene.overlays;
        let name = wanted.name.as_ref().map(|it| FileName::new(it, &stored));
        let preset = wanted.preset.as_ref();
        let preset = preset.map(|preset| PresetOverlays::new(scene, preset, view, colour));

        Ok(Self {
            rate: scene.probe.video.frame_rate,
            stored,
            name: name.transpose()?,
            has_timecode: wanted.timecode,
            clock: Clock::of(&scene.probe),
            preset: preset.transpose()?,
            has_slate: wanted.has_slate,
        })
    }

    /// Draws on the frame in `buffer`. Returns the slate if it comes before this frame.
    pub(in crate::stage) fn paint(
        &mut self,
        buffer: &mut gst::BufferRef,
        info: &VideoInfo,
    ) -> Result<Option<gst::Buffer>, Failure> {
        let time = buffer.pts().unwrap_or_default();
        let index = self.rate.ns_to_frame(time.nseconds());

        if let Some(name) = &self.name {
            Canvas::with(self.stored, buffer, info, |canvas| name.draw(canvas))?;
        }

        let mut slate = None;
        if let Some(preset) = &mut self.preset {
            if self.has_slate {
                let length = gst::ClockTime::from_nseconds(self.rate.frame_to_ns(1));
                slate = preset.take_slate(buffer, info, length)?;
                buffer.set_pts(time + length);
            }
            Canvas::with(preset.viewport, buffer, info, |canvas| {
                preset.draw(canvas, index)
            })??;
        }

        if self.has_timecode {
            let clock = self.clock.as_ref();
            let text = clock.map_or_else(|| index.to_string(), |it| it.at(index).to_string());
            Canvas::with(self.stored, buffer, info, |canvas| {
                timecode::draw(canvas, &text);
            })?;
        }
        Ok(slate)
    }
}

/// The overlays of a preset, in the coordinates of the image that players show.
#[derive(Debug)]
struct PresetOverlays {
    viewport: Viewport,
    mask: Option<Mask>,
    /// The logo, its place, and its opacity in percent.
    logo: Option<(Logo, Rect, u8)>,
    text: BurnIns,
    subtitles: Option<Subtitles>,
    /// `None` once it has been drawn.
    slate: Option<Slate>,
}

impl PresetOverlays {
    fn new(
        scene: &Scene,
        preset: &overlays::Overlays,
        view: Viewport,
        colour: Colour,
    ) -> Result<Self, Failure> {
        let (wanted, probe) = (&scene.overlays, &scene.probe);
        let values = placeholders::complete(wanted.values.clone(), probe);
        let text = BurnIns::new(&preset.text, &values, Counters::of(probe, &values), &view)?;

        let logo = preset.logo.map(|settings| {
            let png = wanted.logo.as_deref();
            let png = png.ok_or_else(|| internal("the preset's logo is missing from the task"))?;
            let logo = Logo::new(png, colour.matrix, &view)?;
            let (position, size) = (settings.position, (logo.width, logo.height));
            let rect = rect_at(&view, position, size, text.height_at(position));
            Ok::<_, Failure>((logo, rect, settings.opacity_percent))
        });
        let logo = logo.transpose()?;

        let slate = preset.slate.as_ref().map(|slate| {
            let logo = logo.as_ref().map(|(logo, ..)| logo.clone());
            Slate::new(slate, &values, logo, &view)
        });

        let subtitles = (!wanted.subtitles.is_empty()).then(|| {
            let edge = Position::ALL.into_iter().filter(|at| !at.is_top());
            let text_height = edge.map(|at| text.height_at(at)).max().unwrap_or(0);
            let mut bottom = rect_at(&view, Position::BottomCentre, (0, 0), text_height).y;
            if let Some(((_, rect, _), settings)) = logo.as_ref().zip(preset.logo)
                && settings.position == Position::BottomCentre
            {
                bottom = bottom.min(rect.y);
            }
            // The plain timecode burn-in takes up the lowest eighth.
            let margin = view.height / if wanted.timecode { 8 } else { 20 };
            let (cues, rate) = (wanted.subtitles.clone(), probe.video.frame_rate);
            Subtitles::new(cues, rate, bottom.min(view.height - margin), &view)
        });

        Ok(Self {
            viewport: view,
            subtitles: subtitles.transpose()?,
            mask: preset.mask,
            slate: slate.transpose()?,
            logo,
            text,
        })
    }

    /// Draws the mask, the logo, the text and the subtitles on the frame at `index`.
    fn draw(&self, canvas: &mut Canvas<'_>, index: u64) -> Result<(), Failure> {
        if let Some(mask) = self.mask {
            for bar in bars(mask, self.viewport.whole()) {
                canvas.fill(bar, BLACK, scaled(u8::MAX, mask.opacity_percent));
            }
        }
        if let Some((logo, rect, opacity_percent)) = &self.logo {
            logo.draw(canvas, *rect, *opacity_percent);
        }
        self.text.draw(canvas, index);
        self.subtitles
            .as_ref()
            .map_or(Ok(()), |subtitles| subtitles.draw(canvas, index))
    }

    /// Makes the slate from a copy of the `first` frame. Later calls return `None`.
    fn take_slate(
        &mut self,
        first: &gst::BufferRef,
        info: &VideoInfo,
        length: gst::ClockTime,
    ) -> Result<Option<gst::Buffer>, Failure> {
        let Some(slate) = self.slate.take() else {
            return Ok(None);
        };

        let copy = first.copy_deep();
        let mut copy = copy.map_err(|error| internal(&error.to_string()))?;
        let frame = copy.make_mut();
        frame.set_pts(gst::ClockTime::ZERO);
        frame.set_duration(length);

        Canvas::with(self.viewport, frame, info, |canvas| slate.draw(canvas))?;
        Ok(Some(copy))
    }
}

/// The two bars of a letterbox or pillarbox. Their size is even, so that they end on chroma samples.
fn bars(mask: Mask, whole: Rect) -> [Rect; 2] {
    let (across, down) = (usize::from(mask.width), usize::from(mask.height));
    let bar = |side: usize, inner: usize| (side.saturating_sub(inner) + 1) / 4 * 2;
    let height = bar(whole.height, whole.width * down / across.max(1));
    if height > 0 {
        return [0, whole.height - height].map(|y| Rect { y, height, ..whole });
    }
    let width = bar(whole.width, whole.height * across / down.max(1));
    [0, whole.width - width].map(|x| Rect { x, width, ..whole })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mask_is_a_letterbox_or_a_pillarbox() {
        let second_bar = |width, height| {
            let mask = Mask {
                width,
                height,
                opacity_percent: 100,
            };
            let whole = Rect {
                x: 0,
                y: 0,
                width: 1920,
                height: 1080,
            };
            let [_, bar] = bars(mask, whole);
            [bar.x, bar.y, bar.width, bar.height]
        };
        assert_eq!(second_bar(239, 100), [0, 942, 1920, 138]);
        assert_eq!(second_bar(4, 3), [1680, 0, 240, 1080]);
        assert_eq!(second_bar(16, 9), [1920, 0, 0, 1080]);
    }
}
