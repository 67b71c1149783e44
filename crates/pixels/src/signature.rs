//! Pure: 32-byte frame signatures that survive grading, scaling and encoding.

const COLUMNS: usize = 4;
/// Number of grid rows. It is twice the number of columns, because black bars are usually at the
/// top and bottom.
const ROWS: usize = 8;
pub(crate) const CELLS: usize = COLUMNS * ROWS;
/// Maximum luma of a pixel in a black bar after encoding.
const BLACK_MAX: u8 = 36;
/// Maximum percentage of brighter pixels in a line of a bar, which can contain text.
const TEXT_PERCENT: usize = 40;
/// Luma of black.
const BLACK: f32 = 16.0;
/// A cell is ignored unless more than this fraction of it is outside the bars.
const SEEN_MIN: f32 = 0.6;

/// Mean luma of each cell of a grid over the frame, row by row.
pub type Signature = [u8; CELLS];
/// A signature as floats.
pub(crate) type Cells = [f32; CELLS];

/// Sizes of the black bars common to all frames, in thousandths of the frame's height or width.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Bars {
    pub top: u16,
    pub bottom: u16,
    pub left: u16,
    pub right: u16,
}

/// The signatures of a video, or of part of one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Signatures {
    pub frames: Vec<Signature>,
    /// The black bars; `None` if every frame is black.
    pub bars: Option<Bars>,
}

impl Signatures {
    /// Appends the next part of the video.
    pub fn append(&mut self, mut next: Self) {
        self.frames.append(&mut next.frames);
        self.bars = match (self.bars, next.bars) {
            (Some(a), Some(b)) => Some(Bars {
                top: a.top.min(b.top),
                bottom: a.bottom.min(b.bottom),
                left: a.left.min(b.left),
                right: a.right.min(b.right),
            }),
            (one, other) => one.or(other),
        };
    }
}

/// Computes signatures for frames of a fixed size.
#[derive(Debug)]
pub struct Reader {
    width: usize,
    height: usize,
    signatures: Vec<Signature>,
    /// For each row and column of pixels, whether it was outside the black bars in any frame.
    rows: Vec<bool>,
    columns: Vec<bool>,
}

impl Reader {
    /// Creates a reader for frames of this size, which must be at least 8×8 pixels.
    pub fn new(width: usize, height: usize) -> Self {
        Self {
            width: width.max(ROWS),
            height: height.max(ROWS),
            signatures: Vec::new(),
            rows: vec![false; height.max(ROWS)],
            columns: vec![false; width.max(ROWS)],
        }
    }

    /// Reads the next frame from its luma plane, with lines `stride` bytes apart. `None` if it is too
    /// small.
    pub fn read(&mut self, luma: &[u8], stride: usize) -> Option<()> {
        let mut sums = [0_u32; CELLS];
        let mut counts = [0_u32; CELLS];
        let mut bright = vec![0_usize; self.width];
        let is_open = |lines: &[bool]| !lines[0] || !lines[lines.len() - 1];
        let check_columns = is_open(&self.columns);
        for y in 0..self.height {
            let line = luma.get(y * stride..)?.get(..self.width)?;
            for column in 0..COLUMNS {
                let from = column * self.width / COLUMNS;
                let pixels = &line[from..(column + 1) * self.width / COLUMNS];
                let cell = y * ROWS / self.height * COLUMNS + column;
                sums[cell] += pixels.iter().map(|pixel| u32::from(*pixel)).sum::<u32>();
                counts[cell] += u32::try_from(pixels.len()).unwrap_or(0);
            }
            if !self.rows[y] {
                let count = line.iter().filter(|pixel| **pixel > BLACK_MAX).count();
                self.rows[y] = count * 100 > self.width * TEXT_PERCENT;
            }
            if check_columns {
                for (bright, pixel) in bright.iter_mut().zip(line) {
                    *bright += usize::from(*pixel > BLACK_MAX);
                }
            }
        }
        for (column, bright) in self.columns.iter_mut().zip(bright) {
            *column |= bright * 100 > self.height * TEXT_PERCENT;
        }
        let mut signature = [0; CELLS];
        for (cell, (sum, count)) in signature.iter_mut().zip(sums.iter().zip(counts)) {
            *cell = u8::try_from((sum + count / 2) / count.max(1)).unwrap_or(u8::MAX);
        }
        self.signatures.push(signature);
        Some(())
    }

    pub fn finish(self) -> Signatures {
        fn bar<'a>(lines: impl ExactSizeIterator<Item = &'a bool>) -> u16 {
            let all = lines.len();
            let black = lines.take_while(|line| !**line).count();
            u16::try_from(black * 1000 / all.max(1)).unwrap_or(0)
        }
        let has_image = self.rows.contains(&true) && self.columns.contains(&true);
        Signatures {
            bars: has_image.then(|| Bars {
                top: bar(self.rows.iter()),
                bottom: bar(self.rows.iter().rev()),
                left: bar(self.columns.iter()),
                right: bar(self.columns.iter().rev()),
            }),
            frames: self.signatures,
        }
    }
}

impl Bars {
    pub(crate) fn is_near(self, other: Self) -> bool {
        let near = |a: u16, b: u16| a.abs_diff(b) < 15;
        near(self.top, other.top)
            && near(self.bottom, other.bottom)
            && near(self.left, other.left)
            && near(self.right, other.right)
    }

    /// Whether most of a cell is outside the bars.
    pub(crate) fn shows(self, cell: usize) -> bool {
        self.seen(cell) > SEEN_MIN
    }

    /// The fraction of a cell that is outside the bars.
    fn seen(self, cell: usize) -> f32 {
        let [x, y] = [cell % COLUMNS, cell / COLUMNS];
        let span = |at: usize, count: usize, first: u16, last: u16| {
            let (at, count) = (small(at), small(count));
            let to = ((at + 1.0) / count).min(1.0 - f32::from(last) / 1000.0);
            let from = (at / count).max(f32::from(first) / 1000.0);
            ((to - from) * count).clamp(0.0, 1.0)
        };
        span(x, COLUMNS, self.left, self.right) * span(y, ROWS, self.top, self.bottom)
    }
}

/// Removes the contribution of the black bars from the mean of each cell.
pub(crate) fn without_bars(frames: &[Signature], bars: Bars) -> Vec<Cells> {
    let mut seen = [1.0; CELLS];
    for (cell, seen) in seen.iter_mut().enumerate() {
        *seen = bars.seen(cell).max(SEEN_MIN / 2.0);
    }
    let clean = |frame: &Signature| {
        let mut cells = frame.map(f32::from);
        for (cell, seen) in cells.iter_mut().zip(seen) {
            *cell = (*cell - (1.0 - seen) * BLACK) / seen;
        }
        cells
    };
    frames.iter().map(clean).collect()
}

/// Stretches the image between the bars over the whole grid.
pub(crate) fn spread(frames: &[Signature], bars: Bars) -> Vec<Cells> {
    let frames = without_bars(frames, bars);
    if bars == Bars::default() {
        return frames;
    }
    let columns: [_; COLUMNS] =
        std::array::from_fn(|column| between(column, COLUMNS, bars.left, bars.right));
    let rows: [_; ROWS] = std::array::from_fn(|row| between(row, ROWS, bars.top, bars.bottom));
    let spread = |frame: Cells| {
        std::array::from_fn(|cell| {
            let (x, right) = columns[cell % COLUMNS];
            let (y, below) = rows[cell / COLUMNS];
            let at = |x: usize, y: usize| frame[y.min(ROWS - 1) * COLUMNS + x.min(COLUMNS - 1)];
            let line = |y: usize| at(x, y) * (1.0 - right) + at(x + 1, y) * right;
            line(y) * (1.0 - below) + line(y + 1) * below
        })
    };
    frames.into_iter().map(spread).collect()
}

/// Maps the centre of cell `at`, in a grid of `count` cells between two bars, to the full frame.
/// Returns the preceding cell and the interpolation weight of the next one.
fn between(at: usize, count: usize, first: u16, last: u16) -> (usize, f32) {
    let all = small(count);
    let (first, last) = (f32::from(first) / 1000.0, f32::from(last) / 1000.0);
    // Exclude edge cells that are mostly black.
    let lowest = (first * all + 0.7).floor();
    let highest = (((1.0 - last) * all - 0.7).ceil() - 1.0).max(lowest);
    let centre = (first + (small(at) + 0.5) / all * (1.0 - first - last)) * all;
    let position = (centre - 0.5).clamp(lowest, highest);
    let cell = (0..count).rev().find(|cell| small(*cell) <= position);
    let cell = cell.unwrap_or(0);
    (cell, position - small(cell))
}

/// Converts a cell count or index to a float.
fn small(count: usize) -> f32 {
    f32::from(u8::try_from(count).unwrap_or(u8::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(width: usize, height: usize, pixel: impl Fn(usize, usize) -> u8) -> Signatures {
        let mut reader = Reader::new(width, height);
        let luma: Vec<u8> = (0..width * height)
            .map(|at| pixel(at % width, at / width))
            .collect();
        reader.read(&luma, width).expect("large enough");
        reader.finish()
    }

    #[test]
    fn size_does_not_matter() {
        let image = |x: usize, y: usize| u8::try_from(40 + x * 99 + y * 60).unwrap_or(255);
        let small = read(64, 32, |x, y| image(x / 16, y / 16));
        let large = read(640, 320, |x, y| image(x / 160, y / 160));
        assert_eq!(small, large);
    }

    #[test]
    fn bars_are_found_with_text_in_them() {
        let found = read(100, 100, |x, y| match (x, y) {
            (20..40, 90..95) => 235,
            (_, 0..10 | 88..) => 16,
            _ => 120,
        });
        let bars = Bars {
            top: 100,
            bottom: 120,
            ..Bars::default()
        };
        assert_eq!(found.bars, Some(bars));
    }

    #[test]
    fn a_black_part_does_not_hide_the_bars_of_the_others() {
        let mut video = read(16, 16, |_, _| 16);
        assert_eq!(video.bars, None);
        let part = read(16, 16, |_, y| if y < 4 { 16 } else { 99 });
        video.append(part.clone());
        video.append(read(16, 16, |_, _| 16));
        assert_eq!((video.frames.len(), video.bars), (3, part.bars));
    }

    #[test]
    fn a_frame_that_is_too_small_is_refused() {
        assert_eq!(Reader::new(16, 16).read(&[0; 255], 16), None);
    }
}
