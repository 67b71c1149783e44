//! Prepares a preset's mask, logo, text, subtitles and slate, and draws them on frames.

use protocol::failure::Failure;
use protocol::preset::overlays::{self, Mask, Position};

use super::TextArea;
use super::burn_in::{BurnIns, rect_at};
use super::canvas::{BLACK, Canvas, Rect, Viewport, scaled};
use super::logo::Logo;
use super::placeholders::{self, Counters};
use super::slate::Slate;
use super::subtitles::Subtitles;
use crate::base::pipeline::internal;
use crate::jobs::proxy::pipeline::Plan;

type Frame<'a> = gst_video::VideoFrameRef<&'a mut gst::BufferRef>;

/// Overlays that are ready to be blended.
#[derive(Debug)]
pub(crate) struct Painter {
    viewport: Viewport,
    mask: Option<Mask>,
    /// The logo, its place, and its opacity in percent.
    logo: Option<(Logo, Rect, u8)>,
    text: BurnIns,
    subtitles: Option<Subtitles>,
    slate: Option<Slate>,
}

impl Painter {
    pub(crate) fn new(task: &Plan, overlays: &overlays::Overlays) -> Result<Self, Failure> {
        let view = Viewport::new(TextArea::of(&task.format), task.size);
        let values = placeholders::complete(task.values.clone(), &task.probe);
        let counters = Counters::of(&task.probe, &values);
        let text = BurnIns::new(&overlays.text, &values, counters, &view)?;
        let logo = overlays.logo.map(|settings| {
            let png = task.logo.as_deref();
            let png = png.ok_or_else(|| internal("the preset's logo is missing from the task"))?;
            let logo = Logo::new(png, task.colour.frames.matrix, &view)?;
            let (position, size) = (settings.position, (logo.width, logo.height));
            let rect = rect_at(&view, position, size, text.height_at(position));
            Ok::<_, Failure>((logo, rect, settings.opacity_percent))
        });
        let logo = logo.transpose()?;
        let slate = overlays.slate.as_ref().map(|slate| {
            let logo = logo.as_ref().map(|(logo, ..)| logo.clone());
            Slate::new(slate, &values, logo, &view)
        });
        let subtitles = (!task.subtitles.is_empty()).then(|| {
            let edge = Position::ALL.into_iter().filter(|at| !at.is_top());
            let text_height = edge.map(|at| text.height_at(at)).max().unwrap_or(0);
            let mut bottom = rect_at(&view, Position::BottomCentre, (0, 0), text_height).y;
            if let Some(((_, rect, _), settings)) = logo.as_ref().zip(overlays.logo)
                && settings.position == Position::BottomCentre
            {
                bottom = bottom.min(rect.y);
            }
            // The plain timecode burn-in takes up the lowest eighth.
            let margin = view.height / if task.preset.burn_in.timecode { 8 } else { 20 };
            let (bottom, rate) = (
                bottom.min(view.height - margin),
                task.probe.video.frame_rate,
            );
            Subtitles::new(task.subtitles.clone(), rate, bottom, &view)
        });
        Ok(Self {
            viewport: view,
            subtitles: subtitles.transpose()?,
            mask: overlays.mask,
            slate: slate.transpose()?,
            logo,
            text,
        })
    }

    /// Draws the mask, the logo, the text and the subtitles on the frame at `index`.
    pub(crate) fn draw(&self, frame: &mut Frame<'_>, index: u64) -> Result<(), Failure> {
        let mut canvas = Canvas::new(self.viewport, frame);
        if let Some(mask) = self.mask {
            for bar in bars(mask, self.viewport.whole()) {
                canvas.fill(bar, BLACK, scaled(u8::MAX, mask.opacity_percent));
            }
        }
        if let Some((logo, rect, opacity_percent)) = &self.logo {
            logo.draw(&mut canvas, *rect, *opacity_percent);
        }
        self.text.draw(&mut canvas, index);
        self.subtitles
            .as_ref()
            .map_or(Ok(()), |subtitles| subtitles.draw(&mut canvas, index))
    }

    /// Turns a copy of the first frame into the slate.
    pub(crate) fn draw_slate(&self, frame: &mut Frame<'_>) {
        if let Some(slate) = &self.slate {
            slate.draw(&mut Canvas::new(self.viewport, frame));
        }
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
