//! Pure: changes the size, chroma subsampling and bit depth of a plane in one pass.
//!
//! Each output line is filtered vertically from the input, then horizontally, and only then rounded
//! to its bit depth. No intermediate plane is written.

#[cfg(target_arch = "x86_64")]
mod avx2;
mod filter;
mod portable;
#[cfg(test)]
mod tests;

use filter::{Columns, Filter};

/// Bits of a sample between the passes. The rest of an `i16` holds the filter's overshoot.
const LINE_BITS: u8 = 14;
/// Output samples that are computed at once. Intermediate lines are padded to a multiple of it.
const BLOCK: usize = 8;
/// Thresholds of a 2×2 ordered (Bayer) dither, in eighths. It keeps the levels of 10 bits in 8.
const BAYER: [[i16; 2]; 2] = [[1, 5], [7, 3]];

/// Where the samples of a plane lie among the pixels of its frame, in one direction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Siting {
    /// One sample for each pixel.
    Full,
    /// One sample for two pixels, between them.
    Centred,
    /// One sample for two pixels, on the first.
    Cosited,
}

/// The width or height of a frame, and how a plane samples it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Axis {
    pub pixels: u32,
    pub siting: Siting,
}

impl Axis {
    /// Pixels per sample.
    const fn step(self) -> u32 {
        match self.siting {
            Siting::Full => 1,
            Siting::Centred | Siting::Cosited => 2,
        }
    }

    const fn samples(self) -> usize {
        self.pixels.div_ceil(self.step()) as usize
    }
}

/// The format of a plane. Samples of more than 8 bits take two bytes, in little-endian order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Format {
    pub width: Axis,
    pub height: Axis,
    /// Bits per sample, from 8 to 12.
    pub depth: u8,
}

impl Format {
    const fn line_bytes(self) -> usize {
        self.width.samples() * self.depth.div_ceil(8) as usize
    }

    fn is_valid(self) -> bool {
        self.width.pixels > 0 && self.height.pixels > 0 && (8..=12).contains(&self.depth)
    }
}

/// The inner loops, which exist for each instruction set and give identical results.
trait Kernels: Copy {
    /// Adds the weighted samples of `rows`, which have `depth` bits, to `sums`.
    fn add_rows<const N: usize>(self, sums: &mut [i16], rows: [(&[u8], i16); N], depth: u8);
    /// Sets `sums` to the weighted sum of eight `rows` of more than 8 bits. `weights` are those of
    /// the first four, and the others mirror them. `upcoming` are the rows to prefetch.
    fn sum_symmetric(
        self,
        sums: &mut [i16],
        rows: [&[u8]; 8],
        weights: [i16; 4],
        depth: u8,
        upcoming: [&[u8]; 2],
    );
    /// Filters `from` with the same pairs of `weights` at every second sample.
    fn halve(self, from: &[i16], weights: &[[i16; 2]], to: &mut [[i16; BLOCK]]);
    /// Filters `from` at each of `starts`, which all have the same number of `weights`.
    fn resample(
        self,
        from: &[i16],
        starts: &[usize],
        weights: &[[i16; 8]],
        to: &mut [[i16; BLOCK]],
    );
    /// Adds `rounding` to `samples`, and writes them to `to` with `depth` bits each.
    fn quantise(self, samples: &[i16], rounding: &[i16; 16], depth: u8, to: &mut [u8]);
}

/// Converter for one pair of formats; reuses its buffers from one plane to the next.
#[derive(Debug)]
pub(super) struct Converter {
    from: Format,
    to: Format,
    /// The filter of each output line.
    rows: Vec<Filter>,
    columns: Columns,
    /// Number of times that the outermost samples are repeated on each side of `line`.
    margin: usize,
    /// A line after vertical filtering, and after horizontal filtering.
    line: Vec<i16>,
    scaled: Vec<[i16; BLOCK]>,
    /// Values that are added before the surplus bits are dropped, by line and column.
    rounding: [[i16; 16]; 2],
}

impl Converter {
    /// Creates a converter. Returns `None` if a format is empty or has an unsupported depth.
    pub(super) fn new(from: Format, to: Format) -> Option<Self> {
        if !from.is_valid() || !to.is_valid() {
            return None;
        }
        let (columns, margin) = Columns::new(from.width, to.width)?;
        Some(Self {
            from,
            to,
            rows: Filter::all(from.height, to.height, to.height.samples()),
            columns,
            margin,
            line: vec![0; from.width.samples() + 2 * margin],
            scaled: vec![[0; BLOCK]; to.width.samples().div_ceil(BLOCK)],
            rounding: rounding(from, to),
        })
    }

    pub(super) fn is_for(&self, from: Format, to: Format) -> bool {
        (self.from, self.to) == (from, to)
    }

    /// Converts the plane in `from` into `to`; each comes with its stride in bytes. Returns `None`
    /// if a buffer is too short.
    pub(super) fn convert(&mut self, from: (&[u8], usize), to: (&mut [u8], usize)) -> Option<()> {
        #[cfg(target_arch = "x86_64")]
        if let Some(avx2) = crate::Avx2::detect() {
            return avx2.convert(self, from, to);
        }
        self.convert_with(portable::Portable, from, to)
    }

    #[inline(always)]
    fn convert_with(
        &mut self,
        kernels: impl Kernels,
        (from, from_stride): (&[u8], usize),
        (to, to_stride): (&mut [u8], usize),
    ) -> Option<()> {
        let (width, depth) = (self.from.width.samples(), self.from.depth);
        let (last_row, row_bytes) = (self.from.height.samples() - 1, self.from.line_bytes());
        let from = from.get(..last_row.checked_mul(from_stride)?.checked_add(row_bytes)?)?;
        for (at, filter) in self.rows.iter().enumerate() {
            let row = |tap: usize| {
                // Beyond the edges the outermost line is repeated.
                let line = tap.saturating_add_signed(filter.first).min(last_row);
                &from[line * from_stride..][..row_bytes]
            };
            let (left, rest) = self.line.split_at_mut(self.margin);
            let (sums, right) = rest.split_at_mut(width);
            if let Some(weights) = filter.symmetric_half().filter(|_| depth > 8) {
                let rows = std::array::from_fn(row);
                kernels.sum_symmetric(sums, rows, weights, depth, [row(8), row(9)]);
            } else {
                let weighted = |tap: usize| (row(tap), filter.weights[tap]);
                sums.fill(0);
                let grouped = filter.weights.len() / 4 * 4;
                for tap in (0..grouped).step_by(4) {
                    kernels.add_rows(sums, [0, 1, 2, 3].map(|next| weighted(tap + next)), depth);
                }
                for tap in grouped..filter.weights.len() {
                    kernels.add_rows(sums, [weighted(tap)], depth);
                }
            }
            left.fill(sums[0]);
            right.fill(sums[width - 1]);
            let samples = match &self.columns {
                Columns::Unchanged => &self.line,
                Columns::Halved { start, weights } => {
                    kernels.halve(&self.line[*start..], weights, &mut self.scaled);
                    self.scaled.as_flattened()
                }
                Columns::Resampled { starts, weights } => {
                    kernels.resample(&self.line, starts, weights, &mut self.scaled);
                    self.scaled.as_flattened()
                }
            };
            let output = to.get_mut(at.checked_mul(to_stride)?..)?;
            let output = output.get_mut(..self.to.line_bytes())?;
            kernels.quantise(samples, &self.rounding[at % 2], self.to.depth, output);
        }
        Some(())
    }
}

/// Dithers when converting to 8 bits, to avoid banding. Frames that are reduced to half their size or less
/// are rounded instead, which gives about the same result as dithering before scaling.
fn rounding(from: Format, to: Format) -> [[i16; 16]; 2] {
    let step = 1 << (LINE_BITS - to.depth);
    if from.depth == 8 || to.depth > 8 || to.height.pixels <= from.height.pixels / 2 {
        return [[step / 2; 16]; 2];
    }
    BAYER.map(|row| std::array::from_fn(|at| row[at % 2] * step / 8))
}
