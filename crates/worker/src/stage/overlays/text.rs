//! Rasterises lines of text once, so that each frame only has to blend them.

use std::collections::BTreeSet;

use protocol::failure::Failure;

use super::canvas::{Canvas, Rect, Yuv};
use super::pango::Line;
use crate::base::pipeline::internal;

/// Maximum width of a line in pixels. Cairo's limit is 32,767.
const WIDTH_MAX: usize = 16_384;

/// The coverage of each pixel of a line of text, from 0 to 255.
#[derive(Debug, Clone, Default)]
pub(super) struct Raster {
    pub(super) width: usize,
    height: usize,
    coverage: Vec<u8>,
}

impl Raster {
    pub(super) fn draw(&self, canvas: &mut Canvas<'_>, x: usize, y: usize, colour: Yuv) {
        let (width, height) = (self.width, self.height);
        let rect = Rect {
            x,
            y,
            width,
            height,
        };
        canvas.paint(rect, |x, y| (colour, self.coverage[y * width + x]));
    }

    /// Grows the ink, and the raster itself, by `radius` pixels on every side.
    pub(super) fn dilated(&self, radius: usize) -> Self {
        let width = self.width + 2 * radius;
        let height = self.height + 2 * radius;
        let mut coverage = vec![0_u8; width * height];

        let pixels = self.coverage.iter().copied().enumerate();
        for (index, ink) in pixels.filter(|(_, ink)| *ink > 0) {
            let (left, top) = (index % self.width, index / self.width);
            for y in top..=top + 2 * radius {
                for pixel in &mut coverage[y * width + left..][..=2 * radius] {
                    *pixel = ink.max(*pixel);
                }
            }
        }

        Self {
            width,
            height,
            coverage,
        }
    }

    /// The column after the last one that has ink.
    fn ink_end(&self) -> usize {
        let lines = self.coverage.chunks(self.width.max(1));
        let ends = lines.filter_map(|line| line.iter().rposition(|coverage| *coverage > 64));
        ends.max().map_or(0, |last| last + 1)
    }

    /// The position and the coverage of the first row that has ink.
    fn top_row(&self) -> Option<(usize, &[u8])> {
        let mut rows = self.coverage.chunks(self.width.max(1)).enumerate();
        rows.find(|(_, row)| row.iter().any(|coverage| *coverage > 0))
    }

    fn cropped(&self, width: usize) -> Self {
        let lines = self.coverage.chunks(self.width.max(1));
        Self {
            width,
            height: self.height,
            coverage: lines.flat_map(|line| &line[..width]).copied().collect(),
        }
    }
}

/// `DejaVu Sans` at one size. All its digits have the same width, so counters don't jitter.
#[derive(Debug, Clone, Copy)]
pub(super) struct Font {
    /// The em size in pixels.
    pub(super) size: usize,
    is_bold: bool,
    /// The distance from the origin of a `|` to the end of its ink.
    bar_end: usize,
}

impl Font {
    pub(super) fn new(size: usize, is_bold: bool) -> Result<Self, Failure> {
        let mut font = Self {
            size,
            is_bold,
            bar_end: 0,
        };
        font.bar_end = font.rasterise("|", size)?.ink_end();

        // Without any font, Pango draws a box for every letter, which is much wider than a bar.
        if font.bar_end > size / 2 + 2 {
            return Err(internal("no font was found; install DejaVu Sans"));
        }
        Ok(font)
    }

    pub(super) const fn line_height(self) -> usize {
        self.size * 3 / 2
    }

    /// The distance from the top of a line to its baseline.
    pub(super) const fn baseline(self) -> usize {
        self.size * 11 / 10
    }

    /// Rasterises `text`. If it is wider than `width`, its middle is replaced with an ellipsis.
    pub(super) fn line(self, text: &str, width: usize) -> Result<Raster, Failure> {
        let letters = printable(text);
        if letters.is_empty() {
            return Ok(Raster::default());
        }
        if let Some(whole) = self.within(&String::from_iter(&letters), width)? {
            return Ok(whole);
        }
        // Binary search for the number of letters to keep.
        let (mut best, mut kept) = (Raster::default(), 0..letters.len());
        while !kept.is_empty() {
            let count = usize::midpoint(kept.start, kept.end);
            let (head, tail) = (count - count / 3, letters.len() - count / 3);
            let shortened = [&letters[..head], &['…'], &letters[tail..]].concat();
            match self.within(&String::from_iter(shortened), width)? {
                Some(raster) => (best, kept.start) = (raster, count + 1),
                None => kept.end = count,
            }
        }
        Ok(best)
    }

    /// Breaks `text` at spaces into at most `lines` lines. The last one is shortened to fit.
    pub(super) fn paragraph(
        self,
        text: &str,
        width: usize,
        lines: usize,
    ) -> Result<Vec<Raster>, Failure> {
        let text = String::from_iter(printable(text));
        let words: Vec<&str> = text.split_whitespace().collect();
        let (mut rest, mut rasters) = (&words[..], Vec::new());
        while !rest.is_empty() {
            let fitting = if rasters.len() + 1 >= lines {
                rest.len()
            } else {
                self.most_within(rest.len(), width, |count| rest[..count].join(" "))?
            };
            let (line, after) = rest.split_at(fitting);
            rasters.push(self.line(&line.join(" "), width)?);
            rest = after;
        }
        Ok(rasters)
    }

    /// Breaks `text` into lines at spaces, or anywhere in a script without spaces. Lines after the
    /// first `lines` are dropped.
    pub(super) fn wrapped(
        self,
        text: &str,
        width: usize,
        lines: usize,
    ) -> Result<Vec<Raster>, Failure> {
        let letters = printable(text.trim());
        let (mut rest, mut rasters) = (&letters[..], Vec::new());
        while !rest.is_empty() && rasters.len() < lines {
            // No visible letter is narrower than a pixel.
            let most = rest.len().min(width);
            let fitting =
                self.most_within(most, width, |count| String::from_iter(&rest[..count]))?;
            let space = rest
                .get(..=fitting)
                .and_then(|letters| letters.iter().rposition(|letter| *letter == ' '));
            let (line, after) = rest.split_at(space.filter(|at| *at > 0).unwrap_or(fitting));
            rasters.push(self.line(&String::from_iter(line), width)?);
            rest = after.strip_prefix(&[' ']).unwrap_or(after);
        }
        Ok(rasters)
    }

    /// The largest count from 1 to `most` whose `text` fits `width`. The search starts with `most`.
    fn most_within(
        self,
        mut most: usize,
        width: usize,
        text: impl Fn(usize) -> String,
    ) -> Result<usize, Failure> {
        let (mut fitting, mut count) = (1, most);
        while fitting < most {
            match self.within(&text(count), width)? {
                Some(_) => fitting = count,
                None => most = count - 1,
            }
            count = (fitting + most).div_ceil(2);
        }
        Ok(fitting)
    }

    /// Rasterises `text` if it is at most `width` pixels wide.
    fn within(self, text: &str, width: usize) -> Result<Option<Raster>, Failure> {
        // There are no font metrics here, so a bar after the text marks where the text ends. The
        // margin is wider than any gap between letters, so text that is too long always reaches it.
        let width = width.min(WIDTH_MAX);
        let most = width.min(2 * self.size * text.chars().count());
        let raster = self.rasterise(&format!("{text}|"), most + 3 * self.size)?;
        let advance = raster.ink_end().saturating_sub(self.bar_end);
        Ok((advance <= width).then(|| raster.cropped(advance)))
    }

    fn rasterise(self, text: &str, width: usize) -> Result<Raster, Failure> {
        let height = self.line_height();
        let line = Line {
            size: self.size,
            is_bold: self.is_bold,
            width,
            height,
            baseline: self.baseline(),
        };
        Ok(Raster {
            width,
            height,
            coverage: line.draw(text)?,
        })
    }
}

/// A letter that no installed font has. Fonts cover whole scripts, so only the first letter of each
/// block of 128 code points is checked.
pub(super) fn missing_letter(text: impl Iterator<Item = char>) -> Result<Option<char>, Failure> {
    let font = Font::new(40, false)?;
    let draw = |letter: char| font.rasterise(&letter.to_string(), 3 * font.size);
    // Pango doesn't report missing glyphs, but draws a box around their code. These code points
    // are unassigned, so they give the boxes for four and for six digits.
    let boxes = [draw('\u{378}')?, draw('\u{50000}')?];
    let mut blocks: BTreeSet<u32> = BTreeSet::new();
    for letter in text.filter(|letter| letter.is_alphabetic()) {
        if blocks.insert(u32::from(letter) / 128) {
            let raster = draw(letter)?;
            let row = raster.top_row();
            if row.is_some() && boxes.iter().any(|it| it.top_row() == row) {
                return Ok(Some(letter));
            }
        }
    }
    Ok(None)
}

/// The letters of `text` on one line. Runs of white space become one space. Control characters,
/// including those that change the writing direction, and characters that XML forbids are removed.
fn printable(text: &str) -> Vec<char> {
    let mut letters: Vec<char> = text.chars()
        .map(|letter| if letter.is_whitespace() { ' ' } else { letter })
        .filter(|letter| {
            !letter.is_control()
                && !matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{fffe}' | '\u{ffff}')
        })
        .collect();
    letters.dedup_by(|one, other| (*one, *other) == (' ', ' '));
    letters
}

#[cfg(test)]
mod tests {
    use super::*;

    fn font() -> Font {
        gst::init().unwrap();
        Font::new(20, false).unwrap()
    }

    #[test]
    fn markup_is_drawn_as_text() {
        let width = |text| font().line(text, 1000).unwrap().width;
        assert!(width("<tspan>a</tspan>") > 10 * width("a"));
        assert!(width("&amp;") > 3 * width("&"));
        assert_eq!(width("a\u{0}\u{ffff}\u{202e}\n\t b"), width("a b"));
        assert!(width("a ") > width("a"));
    }

    #[test]
    fn letters_without_a_font_are_found() {
        gst::init().unwrap();
        let missing = |text: &str| missing_letter(text.chars()).unwrap();
        assert_eq!(missing("Té ПЖ Γ שוט لقطة ♪ \u{378}"), None);
        // Only specialist fonts have this rare ideograph.
        assert_eq!(missing("a \u{31350}"), Some('\u{31350}'));
    }

    #[test]
    fn a_paragraph_is_only_shortened_in_its_last_line() {
        let pair = font().line("shot shot", 1000).unwrap().width;
        let widths = |lines| {
            let rasters = font()
                .paragraph(&"shot ".repeat(6), pair + 5, lines)
                .unwrap();
            rasters.iter().map(|it| it.width).collect::<Vec<_>>()
        };
        assert_eq!(widths(4), [pair; 3]);
        assert!(matches!(widths(2)[..], [first, last] if first == pair && last <= pair + 5));
    }

    #[test]
    fn wrapping_breaks_at_spaces_or_else_between_letters() {
        let font = font();
        let width = |text: &str| font.line(text, 1000).unwrap().width;
        let widths = |text: &str, limit| {
            let rasters = font.wrapped(text, limit, 3).unwrap();
            rasters.iter().map(|it| it.width).collect::<Vec<_>>()
        };
        let pair = width("shot shot");
        assert_eq!(widths("shot shot shot", pair + 25), [pair, width("shot")]);
        let four = width("ЖЖЖЖ");
        assert_eq!(widths("ЖЖЖЖЖ", four + 5), [four, width("Ж")]);
        assert_eq!(widths(&"Ж".repeat(20), four + 5), [four; 3]);
    }

    #[test]
    fn long_text_in_any_script_is_shortened_to_fit() {
        for word in ["shot ", "Ж", "镜头", "لقطة ", "שוט", "🎬", "e\u{301}"] {
            let raster = font().line(&word.repeat(100), 300).unwrap();
            assert!(
                (250..=300).contains(&raster.width),
                "{word}: {}",
                raster.width
            );
            assert!(raster.ink_end() > 240, "{word}");
        }
        assert_eq!(font().line("shot", 3).unwrap().width, 0);
    }
}
