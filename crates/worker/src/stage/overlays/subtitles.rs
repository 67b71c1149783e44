//! Draws subtitles, centred above the burn-ins at the bottom of the frame.

use parking_lot::Mutex;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::media::FrameRate;
use protocol::transcript::Cue;

use super::burn_in::PLATE_ALPHA;
use super::canvas::{BLACK, Canvas, Rect, Viewport, WHITE};
use super::text::{Font, Raster, missing_letter};

#[derive(Debug)]
pub(super) struct Subtitles {
    cues: Vec<Cue>,
    rate: FrameRate,
    font: Font,
    /// The lower edge of the last line.
    bottom: usize,
    /// The positions of the cues on the last frame, and their lines. A long video has too many cues
    /// to rasterise them all in advance.
    shown: Mutex<(Vec<usize>, Vec<Raster>)>,
}

impl Subtitles {
    pub(super) fn new(
        cues: Vec<Cue>,
        rate: FrameRate,
        bottom: usize,
        view: &Viewport,
    ) -> Result<Self, Failure> {
        if let Some(letter) = missing_letter(cues.iter().flat_map(|cue| cue.text.chars()))? {
            let message = format!(
                "The subtitles cannot be burned in, because the node has no font for \"{letter}\". Install one on every node, such as fonts-noto-cjk for Chinese, Japanese and Korean, or fonts-noto-core for other scripts."
            );
            let class = FailureClass::Input;
            return Err(Failure::new(class, FailureCode::FontMissing, message, ""));
        }
        // 49 pixels in Full HD.
        let size = (view.height / 22).min(view.width / 24).max(8);
        Ok(Self {
            cues,
            rate,
            font: Font::new(size, false)?,
            bottom,
            shown: Mutex::default(),
        })
    }

    /// Draws the cues during which the frame at `index` starts.
    pub(super) fn draw(&self, canvas: &mut Canvas<'_>, index: u64) -> Result<(), Failure> {
        // Subtitle files round the times of frames to milliseconds, up or down.
        let at_ms = self.rate.frame_to_ns(index).div_ceil(1_000_000);
        let is_active = |cue: &Cue| (cue.start_ms..cue.end_ms).contains(&at_ms);
        let active = (0..self.cues.len()).filter(|at| is_active(&self.cues[*at]));
        let active: Vec<usize> = active.collect();
        let view = canvas.viewport;
        let mut shown = self.shown.lock();
        if shown.0 != active {
            let lines = self.lines(&active, &view)?;
            *shown = (active, lines);
        }
        let (padding, height) = (self.font.size / 3, self.font.line_height());
        let top = self.bottom.saturating_sub(shown.1.len() * height);
        for (number, line) in shown.1.iter().enumerate() {
            let width = line.width + 2 * padding;
            let plate = Rect {
                x: view.width.saturating_sub(width) / 2,
                y: top + number * height,
                width,
                height,
            };
            canvas.fill(plate, BLACK, PLATE_ALPHA);
            line.draw(canvas, plate.x + padding, plate.y, WHITE);
        }
        Ok(())
    }

    /// The lines of the cues at the positions `active`, as far as they fit into the frame.
    fn lines(&self, active: &[usize], view: &Viewport) -> Result<Vec<Raster>, Failure> {
        let most = (self.bottom / self.font.line_height()).max(1);
        let mut lines = Vec::new();
        for text in active.iter().flat_map(|at| self.cues[*at].text.lines()) {
            let room = most - lines.len();
            lines.extend(self.font.wrapped(text, view.width * 17 / 20, room)?);
        }
        Ok(lines)
    }
}
