//! Pure: fast downscaling of an 8-bit plane by up to 4:1, with polyphase filters.
//!
//! Each line is scaled vertically first, which leaves fewer lines for the horizontal pass. Weights
//! have 6 fractional bits, as in HEVC's interpolation filters, so that samples are multiplied as
//! bytes and their sums fit into 16 bits.

#[cfg(target_arch = "x86_64")]
mod avx2;
mod filter;
mod portable;
#[cfg(test)]
mod tests;

use super::Shape;
use filter::{Columns, Filter};

/// Fractional bits of a weight.
const WEIGHT_BITS: i32 = 6;
/// Most taps of a filter, as needed for a ratio of 4:1.
const TAPS_MAX: usize = 16;
/// Samples that the vertical pass computes at once, and therefore the smallest input width.
const VECTOR: usize = 32;
/// Output samples that the horizontal pass computes at once.
const BLOCK: usize = 16;

/// The inner loops, which exist for each instruction set and give identical results.
trait Kernels: Copy {
    /// Writes the weighted sums of `rows`, which are as long as `to`.
    fn vertical<const TAPS: usize>(self, rows: [&[u8]; TAPS], weights: &[i8; TAPS], to: &mut [u8]);
    /// Applies `columns` to `line`, which ends with [`Columns::PADDING`] unused bytes.
    fn horizontal(self, columns: &Columns, line: &[u8], to: &mut [[u8; BLOCK]]);
}

/// Fast scaler for one pair of sizes; reuses its buffers from one plane to the next.
#[derive(Debug)]
pub(super) struct PolyphaseScaler {
    from: (u32, u32),
    to: (u32, u32),
    /// The filter of each output line.
    rows: Vec<Filter>,
    columns: Columns,
    /// A line after vertical scaling, and after horizontal scaling.
    line: Vec<u8>,
    scaled: Vec<[u8; BLOCK]>,
}

impl PolyphaseScaler {
    /// Creates a scaler. Returns `None` if there is no fast method for these sizes.
    pub(super) fn new(from: Shape, to: Shape) -> Option<Self> {
        let width = Some(from.width as usize).filter(|width| *width >= VECTOR)?;
        Some(Self {
            from: (from.width, from.height),
            to: (to.width, to.height),
            rows: Filter::all(from.height, to.height)?,
            columns: Columns::new(&Filter::all(from.width, to.width)?)?,
            line: vec![0; width + Columns::PADDING],
            scaled: vec![[0; BLOCK]; (to.width as usize).div_ceil(BLOCK)],
        })
    }

    pub(super) fn is_for(&self, from: Shape, to: Shape) -> bool {
        (self.from, self.to) == ((from.width, from.height), (to.width, to.height))
    }

    /// Scales the plane in `from` into `to`; each comes with its stride in bytes. Returns `None` if
    /// a buffer is too short.
    pub(super) fn scale(&mut self, from: (&[u8], usize), to: (&mut [u8], usize)) -> Option<()> {
        #[cfg(target_arch = "x86_64")]
        if let Some(avx2) = crate::Avx2::detect() {
            return self.scale_with(avx2, from, to);
        }
        self.scale_with(portable::Portable, from, to)
    }

    fn scale_with(
        &mut self,
        kernels: impl Kernels,
        (from, from_stride): (&[u8], usize),
        (to, to_stride): (&mut [u8], usize),
    ) -> Option<()> {
        let (width, new_width) = (self.from.0 as usize, self.to.0 as usize);
        let last_row = self.from.1 as usize - 1;
        let from = from.get(..last_row.checked_mul(from_stride)?.checked_add(width)?)?;
        let row = |at: usize| &from[at.min(last_row) * from_stride..][..width];
        for (at, filter) in self.rows.iter().enumerate() {
            let line = &mut self.line[..width];
            match filter.taps {
                ..=6 => vertical::<6>(kernels, filter, row, line),
                7..=8 => vertical::<8>(kernels, filter, row, line),
                9..=12 => vertical::<12>(kernels, filter, row, line),
                _ => vertical::<TAPS_MAX>(kernels, filter, row, line),
            }?;
            kernels.horizontal(&self.columns, &self.line, &mut self.scaled);
            let output = to.get_mut(at.checked_mul(to_stride)?..)?;
            let scaled = &self.scaled.as_flattened()[..new_width];
            output.get_mut(..new_width)?.copy_from_slice(scaled);
        }
        Some(())
    }
}

/// Applies the first `TAPS` taps of `filter` to the input lines that `row` returns.
fn vertical<'a, const TAPS: usize>(
    kernels: impl Kernels,
    filter: &Filter,
    row: impl Fn(usize) -> &'a [u8],
    to: &mut [u8],
) -> Option<()> {
    let rows = std::array::from_fn(|tap| row(filter.first + tap));
    kernels.vertical::<TAPS>(rows, filter.weights.first_chunk()?, to);
    Some(())
}
