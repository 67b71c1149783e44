//! Tabulates the boundaries of AP1 and of the display's gamut for every degree of hue.

use super::boundary::{Boundary, SMOOTHING};
use super::model::{Appearance, Model, WHITE};
use crate::math::{self, Rgb, bisect, lerp};

/// The primaries and secondaries in the order of their hues.
const CORNERS: [Rgb; 6] = [
    [1.0, 0.0, 0.0],
    [1.0, 1.0, 0.0],
    [0.0, 1.0, 0.0],
    [0.0, 1.0, 1.0],
    [0.0, 0.0, 1.0],
    [1.0, 0.0, 1.0],
];

#[derive(Debug)]
pub(super) struct HueTables {
    /// The colourfulness of the AP1 boundary at the lightness of white, from 0° to 360°.
    reach: Vec<f32>,
    /// Sorted by hue, from 0° to 360°.
    boundaries: Vec<Boundary>,
}

impl HueTables {
    pub(super) fn new(scene: &Model, display: &Model) -> Self {
        let reach = (0..=360_u16).map(|hue| find_reach(scene, hue.into()));
        let hues = sample_hues(scene, display).into_iter();
        Self {
            reach: reach.collect(),
            boundaries: hues
                .map(|hue| fit_boundary(display, find_cusp(display, hue)))
                .collect(),
        }
    }

    pub(super) fn reach(&self, hue: f32) -> f32 {
        let (degree, fraction) = math::split(hue, 360.0);
        lerp(
            self.reach[degree as usize],
            self.reach[degree as usize + 1],
            fraction,
        )
    }

    pub(super) fn boundary(&self, hue: f32) -> Boundary {
        let next = self
            .boundaries
            .partition_point(|entry| entry.cusp.hue < hue);
        let next = next.clamp(1, self.boundaries.len() - 1);
        let (from, to) = (self.boundaries[next - 1], self.boundaries[next]);
        let fraction = (hue - from.cusp.hue) / (to.cusp.hue - from.cusp.hue);
        Boundary {
            cusp: Appearance {
                lightness: lerp(from.cusp.lightness, to.cusp.lightness, fraction),
                colourfulness: lerp(from.cusp.colourfulness, to.cusp.colourfulness, fraction),
                hue,
            },
            upper_exponent: lerp(from.upper_exponent, to.upper_exponent, fraction),
        }
    }
}

/// Hues about one degree apart that include the corners of both gamuts.
fn sample_hues(scene: &Model, display: &Model) -> Vec<f32> {
    let mut anchors = vec![0.0, 360.0];
    for corner in CORNERS {
        let scaled = |gain: f32| scene.appearance(corner.map(|value| value * gain));
        anchors.push(scaled(bisect(0.0, 64.0, |gain| scaled(gain).lightness >= WHITE)).hue);
        anchors.push(display.appearance(corner).hue);
    }
    anchors.sort_by(f32::total_cmp);
    let mut hues = Vec::new();
    for pair in anchors.windows(2) {
        let steps = (math::round(pair[1]) - math::round(pair[0])).max(1);
        hues.extend(
            (0..steps).map(|step| lerp(pair[0], pair[1], math::float(step) / math::float(steps))),
        );
    }
    hues.push(360.0);
    hues
}

/// The first of `step`, 2 × `step`, … at which `is_past` holds, refined by bisection.
fn search(step: f32, limit: f32, is_past: impl Fn(f32) -> bool) -> f32 {
    let mut high = step;
    while high < limit && !is_past(high) {
        high += step;
    }
    bisect(high - step, high, is_past)
}

fn find_reach(scene: &Model, hue: f32) -> f32 {
    search(50.0, 1300.0, |colourfulness| {
        let rgb = scene.rgb(Appearance {
            lightness: WHITE,
            colourfulness,
            hue,
        });
        rgb.iter().any(|value| *value < 0.0)
    })
}

/// Finds the colour of this hue on the edges that join the primaries and secondaries.
fn find_cusp(display: &Model, hue: f32) -> Appearance {
    let on_edges = |position: f32| {
        let (edge, fraction) = math::split(position, 6.0);
        let (from, to) = (CORNERS[edge as usize], CORNERS[(edge as usize + 1) % 6]);
        display.appearance([0, 1, 2].map(|at| lerp(from[at], to[at], fraction)))
    };
    let red = on_edges(0.0).hue;
    let from_red = |hue: f32| (hue - red).rem_euclid(360.0);
    let cusp = on_edges(bisect(0.0, 6.0, |position| {
        from_red(on_edges(position).hue) >= from_red(hue)
    }));
    Appearance {
        // Rounding the boundary cuts off its tip, so the cusp is moved outwards.
        colourfulness: cusp.colourfulness * (1.0 + 0.27 * SMOOTHING),
        hue,
        ..cusp
    }
}

/// Finds the smallest upper gamma with which the boundary encloses the display's gamut.
fn fit_boundary(display: &Model, cusp: Appearance) -> Boundary {
    let with_gamma = |gamma: f32| Boundary {
        cusp,
        upper_exponent: 1.0 / gamma,
    };
    let lines = [0.01, 0.1, 0.5, 0.8, 0.99].map(|height| {
        let lightness = lerp(cusp.lightness, WHITE, height);
        with_gamma(1.0).line_through(Appearance { lightness, ..cusp })
    });
    with_gamma(search(0.4, 5.0, |gamma| {
        lines.iter().all(|line| {
            let rgb = display.rgb(with_gamma(gamma).intersect(*line));
            rgb.iter().any(|value| *value > 1.0)
        })
    }))
}
