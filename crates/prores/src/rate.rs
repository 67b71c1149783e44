//! Pure: rate control: chooses quantiser scales that meet the profile's target size.

use crate::bits::BitCount;
use crate::levels::Levels;
use crate::picture::Picture;
use crate::quantiser::Quantiser;
use crate::slice::{MACROBLOCKS_MAX, Slice};
use crate::{Encoder, Profile};

/// The coarsest scale.
const SCALE_MAX: u8 = 224;
/// Minimum number of slices sampled to estimate the size of a picture.
const SAMPLE: usize = 96;

/// Two adjacent scales, mixed so that a picture fills its bit budget.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Scales {
    pub(crate) fine: u8,
    pub(crate) coarse: u8,
    /// Number of slices out of 256 that use the fine scale.
    share: u64,
}

impl Scales {
    /// Whether slice `number` uses the fine scale. Such slices are evenly distributed.
    pub(crate) fn is_fine(self, number: u64) -> bool {
        (number + 1) * self.share / 256 > number * self.share / 256
    }

    /// Finds the finest scales, starting at `finest`, for which `size` does not exceed `target`.
    #[inline(always)]
    fn choose(finest: u8, target: u64, mut size: impl FnMut(u8) -> u64) -> Self {
        let mut fine = (finest, size(finest));
        let mut coarse = fine;
        // Exponential search, because most pictures need a scale near the finest.
        let mut step = 1;
        while coarse.1 > target && coarse.0 < SCALE_MAX {
            fine = coarse;
            let scale = fine.0.saturating_add(step).min(SCALE_MAX);
            (coarse, step) = ((scale, size(scale)), step.saturating_mul(2));
        }
        while coarse.0 > fine.0 + 1 {
            let scale = fine.0.midpoint(coarse.0);
            let middle = (scale, size(scale));
            *(if middle.1 > target {
                &mut fine
            } else {
                &mut coarse
            }) = middle;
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

impl Profile {
    /// The finest scale used, even if the bit budget would allow a finer one.
    fn finest(self) -> u8 {
        match self {
            Self::Proxy => 4,
            Self::Lt => 1,
        }
    }

    /// The bit budget per macroblock. Small frames get more.
    fn bits(self, macroblocks: usize) -> usize {
        let size = [1620, 2700, 6075].partition_point(|largest| *largest < macroblocks);
        match self {
            Self::Proxy => [300, 242, 220, 194][size],
            Self::Lt => [720, 560, 490, 440][size],
        }
    }
}

impl Encoder {
    /// Chooses the scales with which `picture` meets its profile's target size.
    #[inline(always)]
    pub(crate) fn choose_scales(&mut self, picture: &Picture<'_>) -> Scales {
        let step = (picture.positions.len() / SAMPLE).max(1);
        self.sample.clear();
        let mut macroblocks = 0;
        for position in &picture.positions {
            // Stagger the rows, so that the sample does not cover just a few columns.
            if (position.column / MACROBLOCKS_MAX + position.row * 3).is_multiple_of(step) {
                self.slice.load(&picture.planes, *position);
                self.sample.push((*self.slice).clone());
                macroblocks += position.macroblocks;
            }
        }
        let target = (picture.profile.bits(picture.macroblocks) * macroblocks) as u64;
        let (sample, levels) = (&self.sample, &mut self.levels);
        Scales::choose(picture.profile.finest(), target, |scale| {
            size(sample, &Quantiser::new(picture, scale), levels)
        })
    }
}

/// The coded size of `slices` in bits.
#[inline(always)]
fn size(slices: &[Slice], quantiser: &Quantiser, levels: &mut Levels) -> u64 {
    /// The slice header plus the slice's entry in the picture's slice table.
    const HEADER_BITS: u64 = 8 * 8;
    let mut count = BitCount::default();
    for slice in slices {
        levels.quantise(slice, quantiser);
        for blocks in slice.planes() {
            levels.code(blocks, &mut count);
        }
        count.0 += HEADER_BITS;
    }
    count.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_scales_fill_the_room() {
        let choose = |target| Scales::choose(4, target, |scale| 80_000 / u64::from(scale));
        let scales = |fine, coarse, share| Scales {
            fine,
            coarse,
            share,
        };
        // The budget allows the finest scale.
        assert_eq!(choose(30_000), scales(4, 4, 0));
        // The budget is halfway between the sizes at scale 10 (8000) and scale 11 (7272).
        assert_eq!(choose(7_636), scales(10, 11, 128));
        assert_eq!(choose(1), scales(223, 224, 0));
        let fine = (0..256).filter(|number| scales(10, 11, 64).is_fine(*number));
        assert_eq!(fine.count(), 64);
    }
}
