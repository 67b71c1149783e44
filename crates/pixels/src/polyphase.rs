//! Pure: fast downscaling of a plane with fixed-point polyphase filters.
//!
//! Lines are scaled vertically first, which leaves fewer of them for the horizontal pass.

use super::Shape;
use super::horizontal::HorizontalScaler;
use super::taps::TAPS;
use super::vertical::VerticalScaler;
use super::weighted_sum;

/// Fast scaler for one pair of sizes; reuses its buffers from one plane to the next.
#[derive(Debug)]
pub(super) struct PolyphaseScaler {
    from: (u32, u32),
    to: (u32, u32),
    vertical: VerticalScaler,
    horizontal: HorizontalScaler,
    /// A line of the input width after vertical scaling, with padding.
    line: Vec<u8>,
}

impl PolyphaseScaler {
    /// Creates a scaler. Returns `None` if there is no fast method for these sizes.
    pub(super) fn new(from: Shape, to: Shape) -> Option<Self> {
        let horizontal = HorizontalScaler::new(from.width, to.width)?;
        let vertical = VerticalScaler::new(from.width, from.height, to.height)?;
        Some(Self {
            from: (from.width, from.height),
            to: (to.width, to.height),
            line: vec![0; vertical.line_len() + HorizontalScaler::PADDING],
            vertical,
            horizontal,
        })
    }

    pub(super) fn is_for(&self, from: Shape, to: Shape) -> bool {
        (self.from, self.to) == ((from.width, from.height), (to.width, to.height))
    }

    /// Scales the plane in `from` into `to`. Returns `None` if the buffers do not match the shapes.
    pub(super) fn scale(&mut self, from: (&[u8], Shape), to: (&mut [u8], Shape)) -> Option<()> {
        #[cfg(target_arch = "x86_64")]
        if std::arch::is_x86_feature_detected!("avx2") {
            #[expect(unsafe_code, reason = "the processor has AVX2")]
            // SAFETY: AVX2, the only feature that the function requires, was detected above.
            return unsafe { self.scale_avx2(from, to) };
        }
        self.scale_with(
            from,
            to,
            weighted_sum::weighted_sum,
            HorizontalScaler::scale,
        )
    }

    /// Scales the plane with the same code as [`Self::scale`], compiled for AVX2.
    #[cfg(target_arch = "x86_64")]
    #[target_feature(enable = "avx2")]
    fn scale_avx2(&mut self, from: (&[u8], Shape), to: (&mut [u8], Shape)) -> Option<()> {
        self.scale_with(
            from,
            to,
            |to, rows, weights| weighted_sum::weighted_sum_avx2(to, rows, weights),
            |scaler, from, to| scaler.scale_avx2(from, to),
        )
    }

    #[inline(always)]
    fn scale_with(
        &mut self,
        (from, from_shape): (&[u8], Shape),
        (to, to_shape): (&mut [u8], Shape),
        weighted_sum: impl Fn(&mut [u8], [&[i16]; TAPS], [i16; TAPS]),
        scale_line: impl Fn(&HorizontalScaler, &[u8], &mut [u8]),
    ) -> Option<()> {
        let width = usize::try_from(from_shape.width).ok()?;
        let stride = usize::try_from(from_shape.stride).ok()?;
        let new_width = usize::try_from(to_shape.width).ok()?;
        let new_stride = usize::try_from(to_shape.stride).ok()?;
        for at in 0..usize::try_from(to_shape.height).ok()? {
            let output = to.get_mut(at * new_stride..)?.get_mut(..new_width)?;
            let line = &mut self.line[..self.vertical.line_len()];
            (self.vertical).line(at, (from, width, stride), line, &weighted_sum)?;
            scale_line(&self.horizontal, &self.line, output);
        }
        Some(())
    }
}
