//! Compresses colours into the display's gamut, within the plane of one hue.

use super::model::{Appearance, GAMMA, WHITE};
use crate::math::lerp;

/// The lightness of middle grey on the display.
const MIDDLE_GREY: f32 = 34.096539;
/// The width over which the boundary is rounded at the cusp, relative to the cusp's colourfulness.
pub(super) const SMOOTHING: f32 = 0.12;
const LOWER_GAMMA: f32 = 1.14;

/// Approximates the gamut boundary with two power curves, from black and from white to the cusp.
#[derive(Debug, Clone, Copy)]
pub(super) struct Boundary {
    /// The most colourful colour of this hue.
    pub(super) cusp: Appearance,
    /// The reciprocal of the upper curve's gamma.
    pub(super) upper_exponent: f32,
}

/// The line along which a colour is compressed.
#[derive(Debug, Clone, Copy)]
pub(super) struct Line {
    /// The lightness at which the line meets the grey axis.
    grey: f32,
    slope: f32,
    /// The same lightness for the line through the cusp.
    cusp_grey: f32,
}

impl Boundary {
    /// `reach` is the colourfulness of the AP1 boundary at white, which maps to this boundary.
    pub(super) fn compress(&self, colour: Appearance, reach: f32) -> Appearance {
        let grey = Appearance {
            colourfulness: 0.0,
            ..colour
        };
        if colour.colourfulness <= 0.0 || colour.lightness > WHITE {
            return grey;
        }
        let line = self.line_through(colour);
        let inner = self.intersect(line).colourfulness;
        if inner <= 0.0 {
            return grey;
        }
        let outer = WHITE * (line.grey / WHITE).powf(1.0 / GAMMA) / (WHITE / reach - line.slope);
        let protected = (inner / outer).max(0.75);
        let threshold = protected * inner;
        if protected >= 1.0 || colour.colourfulness <= threshold {
            return colour;
        }
        // A Reinhard curve that maps `outer` to `inner`.
        let curvature = 1.0 / (inner - threshold) - 1.0 / (outer - threshold);
        let excess = colour.colourfulness - threshold;
        self.point_on(line, threshold + excess / (1.0 + excess * curvature))
    }

    pub(super) fn line_through(&self, colour: Appearance) -> Line {
        let cusp = self.cusp.lightness;
        let focus = lerp(cusp, MIDDLE_GREY, (1.3 - cusp / WHITE).min(1.0));
        // Lines become flatter towards white.
        let threshold = lerp(cusp, WHITE, 0.3);
        let mut distance = 1.35 * WHITE;
        if colour.lightness > threshold {
            let closeness = (WHITE - threshold) / (WHITE - colour.lightness).max(0.0001);
            distance *= 1.0 + closeness.log10().powi(2);
        }
        let grey = grey_of(colour, focus, distance);
        let room = if grey < focus { grey } else { WHITE - grey };
        Line {
            grey,
            slope: room * (grey - focus) / (focus * distance),
            cusp_grey: grey_of(self.cusp, focus, distance),
        }
    }

    /// The approximate point at which `line` crosses the boundary.
    pub(super) fn intersect(&self, line: Line) -> Appearance {
        let cusp = self.cusp;
        let crossing = |grey: f32, cusp_grey: f32, height: f32, slope: f32, exponent: f32| {
            cusp_grey * (grey / cusp_grey).max(0.0).powf(exponent)
                / (height / cusp.colourfulness - slope)
        };
        let lower = crossing(
            line.grey,
            line.cusp_grey,
            cusp.lightness,
            line.slope,
            1.0 / LOWER_GAMMA,
        );
        let upper = crossing(
            WHITE - line.grey,
            WHITE - line.cusp_grey,
            WHITE - cusp.lightness,
            -line.slope,
            self.upper_exponent,
        );
        // A cubic smooth minimum.
        let width = SMOOTHING * cusp.colourfulness;
        let overlap = (1.0 - (lower - upper).abs() / width).max(0.0);
        self.point_on(line, lower.min(upper) - overlap.powi(3) * width / 6.0)
    }

    fn point_on(&self, line: Line, colourfulness: f32) -> Appearance {
        Appearance {
            lightness: line.grey + line.slope * colourfulness,
            colourfulness,
            hue: self.cusp.hue,
        }
    }
}

/// Solves the quadratic equation for the grey whose line passes through `colour`.
fn grey_of(colour: Appearance, focus: f32, distance: f32) -> f32 {
    let scaled = colour.colourfulness / distance;
    let square = scaled / focus;
    if colour.lightness < focus {
        let linear = 1.0 - scaled;
        2.0 * colour.lightness
            / (linear + (linear * linear + 4.0 * square * colour.lightness).sqrt())
    } else {
        let linear = 1.0 + scaled + WHITE * square;
        let constant = WHITE * scaled + colour.lightness;
        2.0 * constant / (linear + (linear * linear - 4.0 * square * constant).max(0.0).sqrt())
    }
}
