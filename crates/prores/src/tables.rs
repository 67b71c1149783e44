//! Pure: ProRes quantisation matrices, scan orders and codebooks.

/// The quantisation matrices for luma and chroma, row by row. Each frame header has a copy.
pub(crate) type Matrices = [[u8; 64]; 2];

pub(crate) const PROXY: Matrices = [
    [
        4, 7, 9, 11, 13, 14, 15, 63, //
        7, 7, 11, 12, 14, 15, 63, 63, //
        9, 11, 13, 14, 15, 63, 63, 63, //
        11, 11, 13, 14, 63, 63, 63, 63, //
        11, 13, 14, 63, 63, 63, 63, 63, //
        13, 14, 63, 63, 63, 63, 63, 63, //
        13, 63, 63, 63, 63, 63, 63, 63, //
        63, 63, 63, 63, 63, 63, 63, 63,
    ],
    [
        4, 7, 9, 11, 13, 14, 63, 63, //
        7, 7, 11, 12, 14, 63, 63, 63, //
        9, 11, 13, 14, 63, 63, 63, 63, //
        11, 11, 13, 14, 63, 63, 63, 63, //
        11, 13, 14, 63, 63, 63, 63, 63, //
        13, 14, 63, 63, 63, 63, 63, 63, //
        13, 63, 63, 63, 63, 63, 63, 63, //
        63, 63, 63, 63, 63, 63, 63, 63,
    ],
];

pub(crate) const LT: Matrices = [[
    4, 5, 6, 7, 9, 11, 13, 15, //
    5, 5, 7, 8, 11, 13, 15, 17, //
    6, 7, 9, 11, 13, 15, 15, 17, //
    7, 7, 9, 11, 13, 15, 17, 19, //
    7, 9, 11, 13, 14, 16, 19, 23, //
    9, 11, 13, 14, 16, 19, 23, 29, //
    9, 11, 13, 15, 17, 21, 28, 35, //
    11, 13, 16, 17, 21, 28, 35, 41,
]; 2];

pub(crate) const STANDARD: Matrices = [[
    4, 4, 5, 5, 6, 7, 7, 9, //
    4, 4, 5, 6, 7, 7, 9, 9, //
    5, 5, 6, 7, 7, 9, 9, 10, //
    5, 5, 6, 7, 7, 9, 9, 10, //
    5, 6, 7, 7, 8, 9, 10, 12, //
    6, 7, 7, 8, 9, 10, 12, 15, //
    6, 7, 7, 9, 10, 11, 14, 17, //
    7, 7, 9, 10, 11, 14, 17, 21,
]; 2];

pub(crate) const HQ: Matrices = [[
    4, 4, 4, 4, 4, 4, 4, 4, //
    4, 4, 4, 4, 4, 4, 4, 4, //
    4, 4, 4, 4, 4, 4, 4, 4, //
    4, 4, 4, 4, 4, 4, 4, 5, //
    4, 4, 4, 4, 4, 4, 5, 5, //
    4, 4, 4, 4, 4, 5, 5, 6, //
    4, 4, 4, 4, 5, 5, 6, 7, //
    4, 4, 4, 4, 5, 6, 7, 7,
]; 2];

/// Order in which the coefficients of progressive frames are coded.
pub(crate) const PROGRESSIVE_SCAN: [u8; 64] = [
    0, 1, 8, 9, 2, 3, 10, 11, //
    16, 17, 24, 25, 18, 19, 26, 27, //
    4, 5, 12, 20, 13, 6, 7, 14, //
    21, 28, 29, 22, 15, 23, 30, 31, //
    32, 33, 40, 48, 41, 34, 35, 42, //
    49, 56, 57, 50, 43, 36, 37, 44, //
    51, 58, 59, 52, 45, 38, 39, 46, //
    53, 60, 61, 54, 47, 55, 62, 63,
];

/// The scan order for fields, whose lines are further apart.
pub(crate) const INTERLACED_SCAN: [u8; 64] = [
    0, 8, 1, 9, 16, 24, 17, 25, //
    2, 10, 3, 11, 18, 26, 19, 27, //
    32, 40, 33, 34, 41, 48, 56, 49, //
    42, 35, 43, 50, 57, 58, 51, 59, //
    4, 12, 5, 6, 13, 20, 28, 21, //
    14, 7, 15, 22, 29, 36, 44, 37, //
    30, 23, 31, 38, 45, 52, 60, 53, //
    46, 39, 47, 54, 61, 62, 55, 63,
];

/// A codebook: Rice codes for small numbers, exponential Golomb codes for others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Codebook {
    pub(crate) rice_order: u32,
    pub(crate) golomb_order: u32,
    /// Longest prefix of a Rice code.
    pub(crate) prefix_max: u32,
}

const fn codebook(rice_order: u32, golomb_order: u32, prefix_max: u32) -> Codebook {
    Codebook {
        rice_order,
        golomb_order,
        prefix_max,
    }
}

pub(crate) const FIRST_DC: Codebook = codebook(5, 6, 0);

/// DC codebooks, indexed by the previous DC code. Larger codes use the last entry.
pub(crate) const DC: [Codebook; 7] = [
    codebook(0, 1, 0),
    codebook(1, 2, 0),
    codebook(1, 2, 0),
    codebook(2, 3, 1),
    codebook(2, 3, 1),
    codebook(3, 4, 0),
    codebook(3, 4, 0),
];

/// Run codebooks, indexed by the previous run.
pub(crate) const RUN: [Codebook; 16] = [
    codebook(0, 1, 2),
    codebook(0, 1, 2),
    codebook(0, 1, 1),
    codebook(0, 1, 1),
    codebook(0, 1, 0),
    codebook(1, 2, 1),
    codebook(1, 2, 1),
    codebook(1, 2, 1),
    codebook(1, 2, 1),
    codebook(1, 2, 0),
    codebook(1, 2, 0),
    codebook(1, 2, 0),
    codebook(1, 2, 0),
    codebook(1, 2, 0),
    codebook(1, 2, 0),
    codebook(2, 3, 0),
];

/// Level codebooks, indexed by the previous absolute level, which is never 0.
pub(crate) const LEVEL: [Codebook; 10] = [
    codebook(0, 1, 0),
    codebook(0, 2, 2),
    codebook(0, 1, 1),
    codebook(0, 1, 2),
    codebook(0, 1, 0),
    codebook(1, 2, 0),
    codebook(1, 2, 0),
    codebook(1, 2, 0),
    codebook(1, 2, 0),
    codebook(2, 3, 0),
];

/// The codebook for `context`, or the last one. A table lookup would not be vectorised, so each
/// field of the table is packed into a constant, with two or four bits per entry.
#[inline(always)]
pub(crate) fn pick<const N: usize>(codebooks: &[Codebook; N], context: u32) -> Codebook {
    let (entries, bits) = if N <= 8 { (8, 4) } else { (16, 2) };
    let field = |of: fn(&Codebook) -> u32| {
        let entry = |index: u32| of(&codebooks[(N - 1).min(index as usize)]) << (bits * index);
        let packed: u32 = (0..entries).map(entry).sum();
        packed >> (bits * context.min(entries - 1)) & ((1 << bits) - 1)
    };

    Codebook {
        rice_order: field(|codebook| codebook.rice_order),
        golomb_order: field(|codebook| codebook.golomb_order),
        prefix_max: field(|codebook| codebook.prefix_max),
    }
}

/// The bits for the magnitude of a small difference between alpha values of 8 or 16 `bits`.
pub(crate) const fn short_alpha_bits(bits: u32) -> u32 {
    if bits == 8 { 3 } else { 6 }
}
