//! Pure: the discrete cosine transform (DCT) of eight blocks at once.
//!
//! This is the Arai-Agui-Nakajima (AAN) algorithm, which needs five multiplications for eight
//! samples. Its results must still be divided by [`SCALE`], which the quantiser folds into its own
//! factors.

/// The same position in each of eight blocks.
pub(crate) type Lanes = [f32; 8];

/// Eight blocks: 64 positions, row by row.
pub(crate) type Blocks = [Lanes; 64];

/// The AAN scale factor of each frequency in one dimension. A 2D coefficient is too large by 8
/// times the product of its two factors.
pub(crate) const SCALE: [f32; 8] = [
    1.0,
    1.387_039_8,
    1.306_563,
    1.175_875_6,
    1.0,
    0.785_694_96,
    0.541_196_1,
    0.275_899_38,
];

/// Transforms all eight blocks.
#[inline(always)]
pub(crate) fn transform(blocks: &mut Blocks) {
    for column in 0..8 {
        one_direction(blocks, column, 8);
    }
    for row in 0..8 {
        one_direction(blocks, row * 8, 1);
    }
}

/// The 1D DCT of eight positions, starting at `first` and `step` apart.
#[inline(always)]
fn one_direction(blocks: &mut Blocks, first: usize, step: usize) {
    const COS_4: f32 = std::f32::consts::FRAC_1_SQRT_2;
    const COS_6: f32 = 0.382_683_43;
    const COS_2_LESS_6: f32 = 0.541_196_1;
    const COS_2_PLUS_6: f32 = 1.306_563;

    let s: [Lanes; 8] = std::array::from_fn(|index| blocks[first + index * step]);
    let (s07, d07) = butterfly(s[0], s[7]);
    let (s16, d16) = butterfly(s[1], s[6]);
    let (s25, d25) = butterfly(s[2], s[5]);
    let (s34, d34) = butterfly(s[3], s[4]);

    let (outer, outer_difference) = butterfly(s07, s34);
    let (inner, inner_difference) = butterfly(s16, s25);
    let (f0, f4) = butterfly(outer, inner);
    let turned = scaled(sum(inner_difference, outer_difference), COS_4);
    let (f2, f6) = butterfly(outer_difference, turned);

    let (a, b, c) = (sum(d34, d25), sum(d25, d16), sum(d16, d07));
    let common = scaled(difference(a, c), COS_6);
    let a = sum(scaled(a, COS_2_LESS_6), common);
    let c = sum(scaled(c, COS_2_PLUS_6), common);
    let (plus, minus) = butterfly(d07, scaled(b, COS_4));
    let (f5, f3) = butterfly(minus, a);
    let (f1, f7) = butterfly(plus, c);

    for (index, lanes) in [f0, f1, f2, f3, f4, f5, f6, f7].into_iter().enumerate() {
        blocks[first + index * step] = lanes;
    }
}

#[inline(always)]
fn butterfly(a: Lanes, b: Lanes) -> (Lanes, Lanes) {
    (sum(a, b), difference(a, b))
}

#[inline(always)]
fn sum(a: Lanes, b: Lanes) -> Lanes {
    std::array::from_fn(|lane| a[lane] + b[lane])
}

#[inline(always)]
fn difference(a: Lanes, b: Lanes) -> Lanes {
    std::array::from_fn(|lane| a[lane] - b[lane])
}

#[inline(always)]
fn scaled(a: Lanes, factor: f32) -> Lanes {
    a.map(|value| value * factor)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_are_those_of_the_definition() {
        let sample = |at: u16| f32::from((at % 8 * 37 + at / 8 * 101 + at * at) % 256) - 128.0;
        let mut blocks = [[0.0; 8]; 64];
        for (at, lanes) in (0..).zip(&mut blocks) {
            *lanes = [sample(at); 8];
        }
        transform(&mut blocks);
        let cosine = |frequency: u16, at: u16| {
            let angle = f32::from((2 * at + 1) * frequency) * std::f32::consts::PI / 16.0;
            let norm: f32 = if frequency == 0 { 0.125 } else { 0.25 };
            norm.sqrt() * angle.cos()
        };
        for (position, lanes) in (0..).zip(&blocks) {
            let (across, down) = (position % 8, position / 8);
            let expected: f32 = (0..64)
                .map(|at| sample(at) * cosine(across, at % 8) * cosine(down, at / 8))
                .sum();
            let found = lanes[3] / (8.0 * SCALE[usize::from(across)] * SCALE[usize::from(down)]);
            assert!(
                (found - expected).abs() < 0.01,
                "{position}: {found} {expected}"
            );
        }
    }
}
