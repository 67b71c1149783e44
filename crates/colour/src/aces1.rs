//! The ACES 1.3 output transform for SDR video: the reference rendering transform (RRT), followed
//! by the output device transform (ODT) for a 100-nit Rec.709 display in a dim surround.
//!
//! ACES 1.3 is © 2015 Academy of Motion Picture Arts and Sciences; see `LICENSE-THIRD-PARTY`.

use crate::cache::ExactView;
use crate::gamut::Gamut;
use crate::math::{self, HALF_MAX, Matrix, Rgb};

/// A tone curve in log-log space: two uniform quadratic B-splines that meet at middle grey.
struct Spline {
    /// The inputs at which the splines start, meet and end.
    limits: [f32; 3],
    coefficients: [&'static [f32]; 2],
    /// The slope above the last limit.
    slope: f32,
}

const RRT: Spline = Spline {
    // Middle grey, with 15 stops below it and 18 above.
    limits: [-5.2601774, -0.7447275, 4.6738124],
    coefficients: [
        &[-4.0, -4.0, -3.1573765773, -0.4852499958, 1.8477324706],
        &[-0.7185482425, 2.0810307172, 3.6681241237, 4.0, 4.0],
    ],
    slope: 0.0,
};

const ODT: Spline = Spline {
    // The RRT's output for middle grey, with 6.5 stops below and above it.
    limits: [-2.5406236, 0.6812412, 3.0024768],
    coefficients: [
        &[
            -1.6989700043,
            -1.6989700043,
            -1.4779,
            -1.2291,
            -0.8648,
            -0.448,
            0.00518,
            0.4511080334,
            0.9113744414,
        ],
        &[
            0.5154386965,
            0.8470437783,
            1.1358,
            1.3802,
            1.5197,
            1.5985,
            1.6467,
            1.6746091357,
            1.687873339,
        ],
    ],
    slope: 0.04,
};

/// The black and white of a cinema screen in nits, for which the tone curves are defined.
const BLACK: f32 = 0.02;
const WHITE: f32 = 48.0;

impl Spline {
    fn apply(&self, input: f32) -> f32 {
        let half = usize::from(input >= self.limits[1]);
        let (start, end) = (self.limits[half], self.limits[half + 1]);
        let coefficients = self.coefficients[half];
        let spans = f32::from(u8::try_from(coefficients.len() - 2).expect("there are few"));
        let position = ((input - start) / (end - start)).clamp(0.0, 1.0) * spans;
        let (span, fraction) = math::split(position, spans);
        let [before, at, after] = [0, 1, 2].map(|offset| coefficients[span as usize + offset]);
        let from = math::lerp(before.midpoint(at), at, fraction);
        let to = math::lerp(at, at.midpoint(after), fraction);
        math::lerp(from, to, fraction) + self.slope * (input - self.limits[2]).max(0.0)
    }
}

#[derive(Debug)]
pub(crate) struct Aces1 {
    ap1_to_ap0: Matrix,
    ap0_to_ap1: Matrix,
    ap1_to_rec709: Matrix,
}

impl Aces1 {
    pub(crate) fn new() -> Self {
        Self {
            ap1_to_ap0: Matrix::new(Gamut::AP1.to(&Gamut::AP0)),
            ap0_to_ap1: Matrix::new(Gamut::AP0.to(&Gamut::AP1)),
            ap1_to_rec709: Matrix::new(Gamut::AP1.to(&Gamut::REC709)),
        }
    }
}

impl ExactView for Aces1 {
    fn domain(&self) -> (f32, f32) {
        (-HALF_MAX, HALF_MAX)
    }

    fn evaluate(&self, ap1: Rgb) -> Rgb {
        let clip = |colour: Rgb| colour.map(|value| value.max(0.0));
        let ap0 = modify_red(add_glow(self.ap1_to_ap0.apply(ap1)));
        let ap1 = desaturate(clip(self.ap0_to_ap1.apply(clip(ap0))), 0.96);
        let display = ap1.map(|value| {
            let nits = 10_f32.powf(ODT.apply(RRT.apply(value.max(1e-10).log10())));
            (nits - BLACK) / (WHITE - BLACK)
        });
        // Compensate for the dim surround.
        let gain = luminance(display).max(1e-10).powf(0.9811 - 1.0);
        self.ap1_to_rec709
            .apply(desaturate(display.map(|value| value * gain), 0.93))
    }
}

fn luminance([red, green, blue]: Rgb) -> f32 {
    0.2722287168 * red + 0.6740817658 * green + 0.0536895174 * blue
}

fn desaturate(ap1: Rgb, factor: f32) -> Rgb {
    let grey = luminance(ap1);
    ap1.map(|value| math::lerp(grey, value, factor))
}

fn saturation([red, green, blue]: Rgb) -> f32 {
    let (low, high) = (red.min(green).min(blue), red.max(green).max(blue));
    (high.max(1e-10) - low.max(1e-10)) / high.max(0.01)
}

/// Brightens dark, saturated colours.
fn add_glow(ap0: Rgb) -> Rgb {
    let [red, green, blue] = ap0;
    let chroma = blue * (blue - green) + green * (green - red) + red * (red - blue);
    let brightness = (red + green + blue + 1.75 * chroma.max(0.0).sqrt()) / 3.0;
    let darkness = (0.08 / brightness.max(1e-10) - 0.5).clamp(0.0, 1.0);
    let excess = ((saturation(ap0) - 0.4) / 0.4).clamp(-1.0, 1.0);
    let sigmoid = 0.5 + excess * (1.0 - excess.abs() / 2.0);
    ap0.map(|value| value * (1.0 + 0.05 * sigmoid * darkness))
}

/// Darkens saturated reds.
fn modify_red(ap0: Rgb) -> Rgb {
    let [red, green, blue] = ap0;
    let hue = f32::atan2(3_f32.sqrt() * (green - blue), 2.0 * red - green - blue);
    // A cubic B-spline that is 135° wide and has a peak of 1.
    let distance = hue.to_degrees().abs() / (135.0 / 4.0);
    let cube = |limit: f32| (limit - distance).max(0.0).powi(3);
    let weight = cube(2.0) / 4.0 - cube(1.0);
    [
        math::lerp(red, 0.03, weight * saturation(ap0) * (1.0 - 0.82)),
        green,
        blue,
    ]
}
