//! Pure: rate control: chooses the quantisers with which a picture fills its profile's bit budget.
//!
//! All slices get nearly the same quantiser, which gives the least error for a size.

use super::picture::Picture;
use super::{Encoder, Profile};
use crate::slice::{MACROBLOCKS_MAX, QUANTISER_MAX};

/// The size of a picture is estimated from at least this many slices, and one in [`STEP_MAX`].
const SAMPLE: usize = 96;
const STEP_MAX: usize = 17;
/// A slice's header, and its entry in the picture's table.
const SLICE_HEADER_BYTES: usize = 8;
/// Apple allows a frame to exceed its profile's target by a tenth. The budgets use up half of that.
const EXCESS_PERCENT_MAX: usize = 5;

/// Two adjacent quantisers, mixed so that a picture fills its bit budget.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Quantisers {
    fine: u8,
    coarse: u8,
    /// Number of slices out of 256 that use the fine quantiser.
    share: usize,
}

impl Quantisers {
    /// The quantiser of slice `number`. The fine one is evenly distributed.
    pub(super) fn of_slice(self, number: usize) -> u8 {
        let is_fine = (number + 1) * self.share / 256 > number * self.share / 256;
        if is_fine { self.fine } else { self.coarse }
    }

    fn only(quantiser: u8) -> Self {
        Self {
            fine: quantiser,
            coarse: quantiser,
            share: 0,
        }
    }

    /// Finds the finest quantisers, starting at `finest`, for which `size` does not exceed `target`.
    fn choose(finest: u8, target: usize, mut size: impl FnMut(u8) -> usize) -> Self {
        let mut fine = (finest, size(finest));
        let mut coarse = fine;
        // Exponential search, because most pictures need a quantiser near the finest.
        let mut step = 1;
        while coarse.1 > target && coarse.0 < QUANTISER_MAX {
            fine = coarse;
            let quantiser = fine.0.saturating_add(step).min(QUANTISER_MAX);
            (coarse, step) = ((quantiser, size(quantiser)), step.saturating_mul(2));
        }

        while coarse.0 > fine.0 + 1 {
            let quantiser = fine.0.midpoint(coarse.0);
            let middle = (quantiser, size(quantiser));
            if middle.1 > target {
                fine = middle;
            } else {
                coarse = middle;
            }
        }

        let room = target.saturating_sub(coarse.1);
        let more = fine.1.saturating_sub(coarse.1);
        Self {
            fine: fine.0,
            coarse: coarse.0,
            share: (room * 256).checked_div(more).unwrap_or(0).min(256),
        }
    }
}

impl Encoder {
    /// Appends `picture` to `frame`, at its profile's size. `None` if it is too large for the format.
    pub(super) fn encode_within_budget(
        &mut self,
        picture: &Picture<'_>,
        frame: &mut Vec<u8>,
    ) -> Option<()> {
        let profile = picture.format.profile;
        let macroblocks: usize = picture.positions.iter().map(|at| at.macroblocks).sum();
        let bits = profile.bits(macroblocks * picture.format.scan.first_lines().len());
        let budget = bits * macroblocks / 8;

        let (sampled_slices, sampled_macroblocks) = self.load_sample(picture);
        let target = bits * sampled_macroblocks / 8;
        let estimate = Quantisers::choose(profile.finest(), target, |quantiser| {
            let planes = self.sample[..sampled_slices * 3].iter();
            let sizes = planes.map(|plane| self.coder.size(self.simd, plane, quantiser));
            sizes.sum::<usize>() + sampled_slices * SLICE_HEADER_BYTES
        });

        let start = frame.len();
        let limit = budget + budget * EXCESS_PERCENT_MAX / 100;
        frame.reserve(limit);
        let mut encode = |quantisers| {
            frame.truncate(start);
            self.encode_picture(picture, quantisers, frame)
        };

        // If the sample has missed the most detailed parts, search again with the whole picture.
        if encode(estimate)? > limit {
            let size = |quantiser| encode(Quantisers::only(quantiser)).unwrap_or(0);
            let exact = Quantisers::choose(estimate.fine, budget, size);
            encode(exact)?;
        }
        Some(())
    }

    /// Transforms a sample of the slices. Returns their number, and that of their macroblocks.
    fn load_sample(&mut self, picture: &Picture<'_>) -> (usize, usize) {
        let step = (picture.positions.len() / SAMPLE).clamp(1, STEP_MAX);
        let (mut slices, mut macroblocks) = (0, 0);

        for position in &picture.positions {
            // Stagger the rows, so that the sample does not cover just a few columns.
            if !(position.column / MACROBLOCKS_MAX + position.row * 3).is_multiple_of(step) {
                continue;
            }

            let planes = slices * 3..(slices + 1) * 3;
            self.sample
                .resize_with(self.sample.len().max(planes.end), Default::default);
            for (plane, component) in self.sample[planes].iter_mut().zip(&picture.components) {
                plane.load(self.simd, component, *position);
            }
            slices += 1;
            macroblocks += position.macroblocks;
        }
        (slices, macroblocks)
    }
}

impl Profile {
    /// The finest quantiser used, even if the bit budget would allow a finer one.
    fn finest(self) -> u8 {
        if self == Self::Proxy { 4 } else { 1 }
    }

    /// The bit budget per macroblock, in a frame of `macroblocks`. Small frames get more.
    fn bits(self, macroblocks: usize) -> usize {
        let size = [1620, 2700, 6075].partition_point(|largest| *largest < macroblocks);
        let bits = match self {
            Self::Proxy => [300, 242, 220, 194],
            Self::Lt => [720, 560, 490, 440],
            Self::Standard => [1035, 808, 710, 632],
            Self::Hq => [1550, 1216, 1070, 950],
            Self::P4444 => [2320, 1828, 1600, 1425],
        };
        bits[size]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_quantisers_fill_the_room() {
        let choose = |target| Quantisers::choose(4, target, |at| 80_000 / usize::from(at));
        let mix = |fine, coarse, share| Quantisers {
            fine,
            coarse,
            share,
        };

        // The budget allows the finest quantiser.
        assert_eq!(choose(30_000), mix(4, 4, 0));
        // The budget is halfway between the sizes at 10 (8000) and 11 (7272).
        assert_eq!(choose(7_636), mix(10, 11, 128));
        assert_eq!(choose(1), mix(223, 224, 0));

        let fine = (0..256).filter(|number| mix(10, 11, 64).of_slice(*number) == 10);
        assert_eq!(fine.count(), 64);
    }
}
