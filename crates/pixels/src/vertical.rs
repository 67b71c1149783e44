//! Pure: vertical downscaling: each output line is a weighted sum of input lines.

use super::taps::{TAPS, taps};
use super::weighted_sum::{BLOCK, to_fixed_point};

/// Vertical scaler from one height to another, with precomputed filter taps.
#[derive(Debug)]
pub(super) struct VerticalScaler {
    /// For each output line, its input lines and their weights.
    taps: Vec<[(usize, i16); TAPS]>,
    /// Ring buffer of the latest input lines in fixed point; line `n` is at `n % TAPS`.
    window: Vec<i16>,
    /// Number of input lines already converted to fixed point.
    converted: usize,
}

impl VerticalScaler {
    /// Creates a scaler from height `from` to height `to`. Returns `None` for upscaling, or if an
    /// output line needs too many input lines.
    pub(super) fn new(width: u32, from: u32, to: u32) -> Option<Self> {
        if to > from {
            return None;
        }
        let last = i64::from(from.checked_sub(1)?);
        let input_lines = |at| {
            let mut lines = [(0, 0); TAPS];
            let taps = taps(at, from, to)?;
            let positions = taps.map(|tap| tap.sample);
            // The input lines of one output line must fit into the ring buffer, which holds `TAPS`
            // lines.
            if positions.iter().max()? - positions.iter().min()? >= i64::try_from(TAPS).ok()? {
                return None;
            }
            for (line, tap) in lines.iter_mut().zip(taps) {
                // Beyond the edges the outermost line is repeated.
                *line = (usize::try_from(tap.sample.clamp(0, last)).ok()?, tap.weight);
            }
            Some(lines)
        };
        let line_len = usize::try_from(width).ok()?.next_multiple_of(BLOCK);
        Some(Self {
            taps: (0..to).map(input_lines).collect::<Option<_>>()?,
            window: vec![0; line_len * TAPS],
            converted: 0,
        })
    }

    /// Length in samples of a line written by [`Self::line`], padding included.
    pub(super) fn line_len(&self) -> usize {
        self.window.len() / TAPS
    }

    /// Writes output line `at` from the lines in `from`, which are `stride` bytes apart. Lines must
    /// be requested in order from the first. `None` if there is no such line or `from` is too
    /// short.
    #[inline(always)]
    pub(super) fn line(
        &mut self,
        at: usize,
        (from, width, stride): (&[u8], usize, usize),
        to: &mut [u8],
        weighted_sum: impl Fn(&mut [u8], [&[i16]; TAPS], [i16; TAPS]),
    ) -> Option<()> {
        let line_len = self.line_len();
        let lines = self.taps.get(at)?;
        if at == 0 {
            self.converted = 0;
        }
        let needed = lines.iter().map(|(line, _)| line + 1).max()?;
        for line in self.converted..needed {
            let samples = from.get(line * stride..)?.get(..width)?;
            let fixed_point = &mut self.window[line % TAPS * line_len..][..line_len];
            for (fixed_point, sample) in fixed_point.iter_mut().zip(samples) {
                *fixed_point = to_fixed_point(*sample);
            }
        }
        self.converted = self.converted.max(needed);
        let rows = lines.map(|(line, _)| &self.window[line % TAPS * line_len..][..line_len]);
        weighted_sum(to, rows, lines.map(|(_, weight)| weight));
        Some(())
    }
}
