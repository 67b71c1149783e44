//! Lays out the text burn-ins at the top or bottom edge of the frame, and draws them.

use std::collections::BTreeMap;

use protocol::failure::Failure;
use protocol::preset::overlays::{Position, TextBurnIns};
use protocol::preset::template::{self, Token, Values};

use super::canvas::{BLACK, Canvas, Rect, Viewport, WHITE};
use super::placeholders::Counters;
use super::text::{Font, Raster};

/// Alpha of the black plate that keeps text legible over any image.
pub(super) const PLATE_ALPHA: u8 = 190;

/// A part of a burn-in.
#[derive(Debug)]
enum Part {
    Fixed(Raster),
    /// The name of a placeholder that changes with each frame, and the width of its widest value.
    Counter(String, usize),
}

/// The text at one position.
#[derive(Debug)]
struct Label {
    position: Position,
    parts: Vec<Part>,
}

impl Label {
    fn width(&self) -> usize {
        let width = |part: &Part| match part {
            Part::Fixed(raster) => raster.width,
            Part::Counter(_, width) => *width,
        };
        self.parts.iter().map(width).sum()
    }
}

/// The text in all positions.
#[derive(Debug)]
pub(super) struct BurnIns {
    font: Font,
    counters: Counters,
    /// The characters that counters can contain.
    glyphs: BTreeMap<char, Raster>,
    labels: Vec<Label>,
}

/// The em size of burn-ins: 30 pixels in Full HD.
fn font_size(view: &Viewport) -> usize {
    (view.height / 36).min(view.width / 44).max(8)
}

/// The rectangle of something `width` by `height` pixels at `position`. `inset` moves it away from
/// the top or bottom edge.
pub(super) fn rect_at(
    view: &Viewport,
    position: Position,
    (width, height): (usize, usize),
    inset: usize,
) -> Rect {
    let margin = font_size(view) * 2 / 3;
    let x = match position {
        Position::TopLeft | Position::BottomLeft => margin,
        Position::TopCentre | Position::BottomCentre => view.width.saturating_sub(width) / 2,
        Position::TopRight | Position::BottomRight => view.width.saturating_sub(margin + width),
    };
    let y = if position.is_top() {
        margin + inset
    } else {
        view.height.saturating_sub(margin + inset + height)
    };
    Rect {
        x,
        y,
        width,
        height,
    }
}

/// The maximum widths of the left, centre and right labels of a row, given the widths that they
/// need. A label can use the space that its neighbours leave.
fn limits(row: usize, gap: usize, [left, centre, right]: [usize; 3]) -> [usize; 3] {
    if centre == 0 {
        let room = row.saturating_sub(gap);
        let beside = |other: usize| room - other.min(room.div_ceil(2));
        return [beside(right), 0, beside(left)];
    }
    let room = row.saturating_sub(2 * gap);
    let centre = centre.min(room - 2 * left.max(right).min(room / 3));
    [(room - centre) / 2, centre, (room - centre) / 2]
}

impl BurnIns {
    pub(super) fn new(
        templates: &TextBurnIns,
        values: &Values,
        counters: Counters,
        view: &Viewport,
    ) -> Result<Self, Failure> {
        let font = Font::new(font_size(view), false)?;
        let mut burn_ins = Self {
            font,
            counters,
            glyphs: BTreeMap::new(),
            labels: Vec::new(),
        };
        if templates.counts_frames() {
            for letter in "0123456789:;-".chars() {
                let glyph = font.line(&letter.to_string(), font.size)?;
                burn_ins.glyphs.insert(letter, glyph);
            }
        }
        let row = view.width.saturating_sub(3 * font.size);
        for positions in Position::ALL.as_chunks::<3>().0 {
            let label = |at, width| burn_ins.label(at, templates.at(at), values, width);
            let [left, centre, right] = positions.map(|position| label(position, row));
            let mut labels = [left?, centre?, right?];
            let limits = limits(row, 2 * font.size, labels.each_ref().map(Label::width));
            for (whole, limit) in labels.iter_mut().zip(limits) {
                if whole.width() > limit {
                    *whole = label(whole.position, limit)?;
                }
            }
            let labels = labels.into_iter().filter(|label| label.width() > 0);
            burn_ins.labels.extend(labels);
        }
        Ok(burn_ins)
    }

    /// Rasterises a template. Text is shortened to fit `width`, but counters never are.
    fn label(
        &self,
        position: Position,
        template: &str,
        values: &Values,
        width: usize,
    ) -> Result<Label, Failure> {
        let tokens: Vec<Token<'_>> = template::tokens(template).collect();
        let runs = tokens.chunk_by(|one, next| !one.is_counter() && !next.is_counter());
        let runs: Vec<_> = runs.collect();
        let (mut parts, mut texts, mut room) = (Vec::new(), Vec::new(), width);
        for (index, run) in runs.iter().enumerate() {
            if let Some(name) = run[0].placeholder().filter(|_| run[0].is_counter()) {
                let ends = [0, self.counters.last_index].map(|at| self.counters.value(name, at));
                let [first, last] = ends.map(|value| self.width_of(&value));
                room = room.saturating_sub(first.max(last));
                parts.push(Part::Counter(name.to_owned(), first.max(last)));
                continue;
            }
            // An empty value must not leave a space at either end.
            let mut text = template::expand(run.iter().copied(), values);
            if index == 0 {
                text.drain(..text.len() - text.trim_start().len());
            }
            if index + 1 == runs.len() {
                text.truncate(text.trim_end().len());
            }
            texts.push((index, text));
            parts.push(Part::Fixed(Raster::default()));
        }
        // The shortest texts come first, and leave the rest of their share to the longer ones.
        texts.sort_by_key(|(_, text)| text.chars().count());
        for (done, (index, text)) in texts.iter().enumerate() {
            let raster = self.font.line(text, room / (texts.len() - done))?;
            room -= raster.width;
            parts[*index] = Part::Fixed(raster);
        }
        Ok(Label { position, parts })
    }

    fn glyphs_of<'a>(&'a self, value: &'a str) -> impl Iterator<Item = &'a Raster> {
        value.chars().filter_map(|letter| self.glyphs.get(&letter))
    }

    fn width_of(&self, value: &str) -> usize {
        self.glyphs_of(value).map(|glyph| glyph.width).sum()
    }

    /// The height that the text at `position` takes up, with a gap; 0 if there is none.
    pub(super) fn height_at(&self, position: Position) -> usize {
        let is_taken = self.labels.iter().any(|label| label.position == position);
        usize::from(is_taken) * 2 * self.font.size
    }

    /// Draws the text of the frame at `index`.
    pub(super) fn draw(&self, canvas: &mut Canvas<'_>, index: u64) {
        let padding = self.font.size / 2;
        for label in &self.labels {
            let size = (label.width() + 2 * padding, self.font.line_height());
            let plate = rect_at(&canvas.viewport, label.position, size, 0);
            canvas.fill(plate, BLACK, PLATE_ALPHA);
            let mut x = plate.x + padding;
            for part in &label.parts {
                let mut draw = |x: &mut usize, raster: &Raster| {
                    raster.draw(canvas, *x, plate.y, WHITE);
                    *x += raster.width;
                };
                match part {
                    Part::Fixed(raster) => draw(&mut x, raster),
                    Part::Counter(name, width) => {
                        let value = self.counters.value(name, index);
                        x += width.saturating_sub(self.width_of(&value));
                        self.glyphs_of(&value).for_each(|glyph| draw(&mut x, glyph));
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn labels_never_overlap(row in 40_usize..400, needed in [0_usize..400, 0_usize..3, 0_usize..400], scale in 1_usize..200) {
            let needed = [needed[0], needed[1] * scale, needed[2]];
            let limits = limits(row, 20, needed);
            let [left, centre, right] = [0, 1, 2].map(|at| needed[at].min(limits[at]));
            prop_assert!(left + 20 + right <= row);
            prop_assert!(centre == 0 || 2 * (left.max(right) + 20) + centre <= row);
        }
    }
}
