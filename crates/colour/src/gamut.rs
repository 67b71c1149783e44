//! RGB gamuts and the matrices that convert between them.

pub type Rgb = [f64; 3];
pub type Matrix = [Rgb; 3];
/// CIE xy chromaticities of red, green and blue.
pub type Primaries = [[f64; 2]; 3];

pub const D65: [f64; 2] = [0.3127, 0.329];
const ACES_WHITE: [f64; 2] = [0.32168, 0.33767];

/// ITU-R BT.709.
pub const BT709: Primaries = [[0.64, 0.33], [0.3, 0.6], [0.15, 0.06]];
/// ITU-R BT.2020.
pub const BT2020: Primaries = [[0.708, 0.292], [0.17, 0.797], [0.131, 0.046]];
/// Sony, "Technical Summary for S-Gamut3.Cine/S-Log3 and S-Gamut3/S-Log3": S-Gamut has the same primaries.
pub const S_GAMUT3: Primaries = [[0.73, 0.28], [0.14, 0.855], [0.1, -0.05]];
pub const S_GAMUT3_CINE: Primaries = [[0.766, 0.275], [0.225, 0.8], [0.089, -0.087]];
pub const ARRI_WIDE_GAMUT3: Primaries = [[0.684, 0.313], [0.221, 0.848], [0.0861, -0.102]];
pub const ARRI_WIDE_GAMUT4: Primaries = [[0.7347, 0.2653], [0.1424, 0.8576], [0.0991, -0.0308]];
pub const V_GAMUT: Primaries = [[0.73, 0.28], [0.165, 0.84], [0.1, -0.03]];
pub(crate) const P3: Primaries = [[0.68, 0.32], [0.265, 0.69], [0.15, 0.06]];
pub(crate) const RED_WIDE_GAMUT: Primaries = [
    [0.780308, 0.304253],
    [0.121595, 1.493994],
    [0.095612, -0.084589],
];

/// The cone responses of the two chromatic adaptation transforms that ACES uses.
const BRADFORD: Matrix = [
    [0.8951, 0.2664, -0.1614],
    [-0.7502, 1.7135, 0.0367],
    [0.0389, -0.0685, 1.0296],
];
const CAT02: Matrix = [
    [0.7328, 0.4296, -0.1624],
    [-0.7036, 1.6975, 0.0061],
    [0.003, 0.0136, 0.9834],
];

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Gamut {
    pub(crate) primaries: Primaries,
    pub(crate) white: [f64; 2],
    /// The cone responses in which `white` is adapted to the ACES white point.
    cones: Matrix,
}

impl Gamut {
    pub(crate) const REC709: Self = Self::bradford(BT709);
    pub(crate) const AP0: Self = Self {
        primaries: [[0.7347, 0.2653], [0.0, 1.0], [0.0001, -0.077]],
        white: ACES_WHITE,
        cones: BRADFORD,
    };
    pub(crate) const AP1: Self = Self {
        primaries: [[0.713, 0.293], [0.165, 0.83], [0.128, 0.044]],
        ..Self::AP0
    };

    /// A D65 gamut that is adapted with the Bradford transform.
    pub(crate) const fn bradford(primaries: Primaries) -> Self {
        Self {
            primaries,
            white: D65,
            cones: BRADFORD,
        }
    }

    /// A D65 gamut that is adapted with CAT02, as in ARRI's and Sony's input transforms.
    pub(crate) const fn cat02(primaries: Primaries) -> Self {
        Self {
            primaries,
            white: D65,
            cones: CAT02,
        }
    }

    pub(crate) fn xyz(&self) -> Matrix {
        to_xyz(&self.primaries, self.white)
    }

    /// The matrix that converts to `target` by way of the ACES white point.
    pub(crate) fn to(&self, target: &Self) -> Matrix {
        product(&inverse(&target.adapted_xyz()), &self.adapted_xyz())
    }

    fn adapted_xyz(&self) -> Matrix {
        let [from, to] = [self.white, ACES_WHITE].map(|white| applied(&self.cones, xyz(white)));
        let scaled = [0, 1, 2].map(|row| self.cones[row].map(|value| value * to[row] / from[row]));
        product(&product(&inverse(&self.cones), &scaled), &self.xyz())
    }
}

pub fn applied(matrix: &Matrix, colour: Rgb) -> Rgb {
    matrix.map(|row| row[0] * colour[0] + row[1] * colour[1] + row[2] * colour[2])
}

/// The matrix that applies `right` and then `left`.
pub fn product(left: &Matrix, right: &Matrix) -> Matrix {
    let columns = [0, 1, 2].map(|at| applied(left, right.map(|row| row[at])));
    [0, 1, 2].map(|row| columns.map(|column| column[row]))
}

fn xyz([x, y]: [f64; 2]) -> Rgb {
    [x / y, 1.0, (1.0 - x - y) / y]
}

/// The RGB-to-XYZ matrix. Its columns are the primaries, scaled so that they add up to white.
pub fn to_xyz(primaries: &Primaries, white: [f64; 2]) -> Matrix {
    let [red, green, blue] = primaries.map(xyz);
    let columns = [0, 1, 2].map(|row| [red[row], green[row], blue[row]]);
    let strength = applied(&inverse(&columns), xyz(white));
    columns.map(|row| [0, 1, 2].map(|at| row[at] * strength[at]))
}

pub fn inverse(matrix: &Matrix) -> Matrix {
    let at = |row: usize, column: usize| matrix[row % 3][column % 3];
    // With cyclic indices, the cofactor needs no separate sign.
    let cofactor = |row: usize, column: usize| {
        at(row + 1, column + 1) * at(row + 2, column + 2)
            - at(row + 1, column + 2) * at(row + 2, column + 1)
    };
    let determinant: f64 = (0..3)
        .map(|column| at(0, column) * cofactor(0, column))
        .sum();
    [0, 1, 2].map(|row| [0, 1, 2].map(|column| cofactor(column, row) / determinant))
}
