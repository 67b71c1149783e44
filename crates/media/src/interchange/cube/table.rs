//! Pure: evaluates the colour transform of a `.cube` file and resamples it onto a grid.

use protocol::grade::Decimal;
use protocol::preset::LutInput;

/// Red, green and blue; 0 to 1 in most files.
pub(super) type Colour = [f32; 3];

/// The range of input values that a table covers.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Domain {
    pub(super) least: Colour,
    pub(super) most: Colour,
}

/// A curve for each channel.
#[derive(Debug)]
pub(super) struct Curves {
    pub(super) domain: Domain,
    /// The points of the curves. There are at least two.
    pub(super) rows: Vec<Colour>,
}

/// A grid of colours; red varies fastest.
#[derive(Debug)]
pub(super) struct Grid {
    pub(super) domain: Domain,
    /// Points on each axis, at least two.
    pub(super) size: usize,
    pub(super) points: Vec<Colour>,
}

/// Curves, a grid, or both.
#[derive(Debug)]
pub(super) struct Table {
    pub(super) curves: Option<Curves>,
    pub(super) grid: Option<Grid>,
}

impl Default for Domain {
    fn default() -> Self {
        Self {
            least: [0.0; 3],
            most: [1.0; 3],
        }
    }
}

impl From<[f64; 2]> for Domain {
    #[expect(clippy::cast_possible_truncation, reason = "rounding is intended")]
    fn from([least, most]: [f64; 2]) -> Self {
        Self {
            least: [least as f32; 3],
            most: [most as f32; 3],
        }
    }
}

impl Domain {
    pub(super) fn is_valid(&self) -> bool {
        (0..3).all(|channel| self.least[channel] < self.most[channel])
    }

    /// Locates `value` on an axis of `points` points. Returns the index of the preceding point and
    /// the interpolation weight of the next. Values outside the domain are clamped.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_precision_loss,
        clippy::cast_sign_loss,
        reason = "an axis has far fewer than 2^24 points, and the place is clamped to them"
    )]
    fn locate(&self, value: f32, channel: usize, points: usize) -> (usize, f32) {
        let (least, most) = (self.least[channel], self.most[channel]);
        let last = (points - 1) as f32;
        let position = ((value - least) / (most - least) * last).clamp(0.0, last);
        let before = (position as usize).min(points - 2);
        (before, position - before as f32)
    }
}

impl Curves {
    fn at(&self, colour: Colour) -> Colour {
        let mut result = colour;
        for (channel, value) in result.iter_mut().enumerate() {
            let (before, part) = self.domain.locate(*value, channel, self.rows.len());
            let [from, to] = [before, before + 1].map(|at| self.rows[at][channel]);
            *value = from + (to - from) * part;
        }
        result
    }
}

impl Grid {
    /// Trilinear interpolation.
    fn at(&self, colour: Colour) -> Colour {
        let positions: [(usize, f32); 3] =
            std::array::from_fn(|axis| self.domain.locate(colour[axis], axis, self.size));
        let mut result = [0.0; 3];
        for corner in 0..8 {
            let (mut at, mut weight) = (0, 1.0);
            for (axis, (before, part)) in positions.into_iter().enumerate().rev() {
                let is_after = corner >> axis & 1;
                at = at * self.size + before + is_after;
                weight *= if is_after == 1 { part } else { 1.0 - part };
            }
            for (value, point) in result.iter_mut().zip(self.points[at]) {
                *value += weight * point;
            }
        }
        result
    }
}

impl Table {
    fn at(&self, colour: Colour) -> Colour {
        let colour = self.curves.as_ref().map_or(colour, |all| all.at(colour));
        self.grid.as_ref().map_or(colour, |grid| grid.at(colour))
    }

    /// The input that covers black, white and the domain of the first table. `None` for a domain as
    /// large as that of a shaper for linear light, which a uniform grid can't resolve.
    pub(super) fn input(&self) -> Option<LutInput> {
        let curves = self.curves.as_ref().map(|curves| curves.domain);
        let domain = curves.or_else(|| Some(self.grid.as_ref()?.domain))?;
        let least = domain.least.into_iter().fold(0.0, f32::min).max(-1.0);
        let most = domain.most.into_iter().fold(1.0, f32::max);

        let ends = [least, most].map(|end| Decimal::try_from(f64::from(end)).ok());
        match ends {
            [Some(Decimal::ZERO), Some(Decimal::ONE)] => Some(LutInput::Levels),
            [Some(first), Some(last)] if most <= 2.0 => Some(LutInput::Range(first, last)),
            _ => None,
        }
    }

    /// Samples the transform as a grid of values from 0 to 65535 for the inputs in `domain`. Also
    /// returns the number of points per axis, which is at most `largest`.
    pub(super) fn sampled(&self, largest: usize, domain: Domain) -> (usize, Vec<u16>) {
        let as_it_is = self
            .grid
            .as_ref()
            .filter(|grid| self.curves.is_none() && grid.domain == domain && grid.size <= largest);
        if let Some(grid) = as_it_is {
            return (
                grid.size,
                grid.points.iter().flatten().copied().map(stored).collect(),
            );
        }
        let mut table = Vec::with_capacity(3 * largest.pow(3));
        #[expect(clippy::cast_precision_loss, reason = "the numbers are small")]
        let input = |step: usize| {
            let (least, most) = (domain.least[0], domain.most[0]);
            least + (most - least) * step as f32 / (largest - 1) as f32
        };
        for blue in 0..largest {
            for green in 0..largest {
                for red in 0..largest {
                    let colour = self.at([red, green, blue].map(input));
                    table.extend(colour.map(stored));
                }
            }
        }
        (largest, table)
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "clamped to what fits"
)]
fn stored(value: f32) -> u16 {
    (value.clamp(0.0, 1.0) * 65_535.0).round() as u16
}
