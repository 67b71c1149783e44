//! The frames and the audio of a generated video. Every frame and every position in the audio is
//! distinct, and the image has no symmetry.

use super::super::reference::SAMPLE_RATE;
use super::{Recipe, Size};

/// Positions in an image run from 0 to this value, whatever its size.
const SIDE: usize = 1 << 16;

/// The upright colour and alpha of frame `number` at a position.
fn colour(recipe: &Recipe, number: usize, (x, y): Size) -> [u8; 4] {
    let ramp = |at: usize| u8::try_from(30 + at * 190 / SIDE).expect("below 220");
    // The top third has the frame number in Gray code, so neighbours differ by a whole bar.
    let [red, green, blue] = match (y < SIDE / 3, (number ^ number >> 1) >> (x * 6 / SIDE) & 1) {
        (true, 0) => [40; 3],
        (true, _) => [210; 3],
        (false, _) => [ramp(x), ramp(y), ramp(SIDE - x)],
    };
    let is_transparent = recipe.has_alpha && y > SIDE / 2;
    let alpha = if is_transparent { x * 256 / SIDE } else { 255 };
    [red, green, blue, u8::try_from(alpha).expect("below 256")]
}

/// The position of the centre of a pixel.
fn centre(pixel: usize, side: usize) -> usize {
    (2 * pixel + 1) * SIDE / (2 * side)
}

fn size_of(recipe: &Recipe, number: usize) -> Size {
    let change = recipe.change.filter(|(from, _)| number >= *from);
    change.map_or(recipe.size, |(_, size)| size)
}

/// The size of frame `number` in the file, with its hidden edges.
pub(super) fn stored_size(recipe: &Recipe, number: usize) -> Size {
    let (width, height) = size_of(recipe, number);
    let [left, top, right, bottom] = recipe.crop;
    (left + width + right, top + height + bottom)
}

/// Frame `number` as it is stored, in RGBA. The hidden edges are white.
pub(super) fn stored(recipe: &Recipe, number: usize) -> Vec<u8> {
    let (width, height) = size_of(recipe, number);
    let (stride, rows) = stored_size(recipe, number);
    let [left, top, ..] = recipe.crop;
    let [x_to_x, x_to_y, y_to_x, y_to_y] = recipe.matrix;
    let term = |factor: i32, at: usize| match factor {
        0 => 0,
        1 => at,
        _ => SIDE - at,
    };
    let mut pixels = vec![[255; 4]; stride * rows];
    for row in 0..height {
        for column in 0..width {
            let (x, y) = (centre(column, width), centre(row, height));
            let upright = (
                term(x_to_x, x) + term(y_to_x, y),
                term(x_to_y, x) + term(y_to_y, y),
            );
            pixels[(top + row) * stride + left + column] = colour(recipe, number, upright);
        }
    }
    pixels.into_flattened()
}

/// Frame `number` as it must be displayed, in RGB: upright, over black, and padded to the size of
/// the first frame.
pub(super) fn displayed(recipe: &Recipe, number: usize) -> Vec<u8> {
    let (stride, rows) = recipe.display();
    let (width, height) = match size_of(recipe, number) {
        size if size == recipe.size => (stride, rows),
        (width, height) if width * rows > height * stride => (stride, height * stride / width),
        (width, height) => (width * rows / height, rows),
    };
    let (left, top) = ((stride - width) / 2, (rows - height) / 2);
    let mut pixels = vec![[0; 3]; stride * rows];
    for row in 0..height {
        for column in 0..width {
            let at = (centre(column, width), centre(row, height));
            let [red, green, blue, alpha] = colour(recipe, number, at);
            let over_black = |value: u8| {
                let product = (u16::from(value) * u16::from(alpha) + 127) / 255;
                u8::try_from(product).expect("at most the value")
            };
            pixels[(top + row) * stride + left + column] = [red, green, blue].map(over_black);
        }
    }
    pixels.into_flattened()
}

/// Interleaved stereo samples of a tone whose level changes irregularly.
pub(super) fn audio(samples: std::ops::Range<usize>) -> Vec<f32> {
    const PERIOD: u8 = 96;
    let sample = |at: usize| {
        let step = at / (SAMPLE_RATE / 5);
        let level = [0.05, 0.5, 0.0, 0.25, 0.0, 0.5, 0.05, 0.25, 0.5][(step + step / 9) % 9];
        let phase = u8::try_from(at % usize::from(PERIOD)).expect("below the period");
        level * (f32::from(phase) / f32::from(PERIOD) * std::f32::consts::TAU).sin()
    };
    samples.flat_map(|at| [sample(at); 2]).collect()
}
