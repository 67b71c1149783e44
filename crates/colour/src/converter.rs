//! Chains the steps that convert rows of samples to 8-bit sRGB.

use std::fmt;

use protocol::preset::Lut;
use protocol::sequence::colour::{ColourSpace, Transform, View};

use crate::aces1::Aces1;
use crate::aces2::Aces2;
use crate::cache::Cache;
use crate::gamut::Gamut;
use crate::lut::{Shaper, Table};
use crate::math::{self, CHUNK, Matrix};
use crate::samples::{Decoder, Row};
use crate::{space, srgb};

/// Why a converter cannot be made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Error {
    MissingLut,
    DamagedLut,
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::MissingLut => "the LUT of the view transform is missing",
            Self::DamagedLut => "the LUT of the view transform is damaged",
        })
    }
}

impl std::error::Error for Error {}

/// Converts rows of samples to 8-bit sRGB.
///
/// A converter builds its tables as it meets new colours, so keep one for all frames. Threads can
/// share it.
pub struct Converter {
    transform: Transform,
    decoder: Decoder,
    /// Converts to AP0, where negative values are clipped before `matrix` is applied.
    clip: Option<Matrix>,
    /// Converts to the primaries that `output` expects.
    matrix: Option<Matrix>,
    output: Output,
}

enum Output {
    Plain,
    Aces(Cache),
    Lut(Option<Shaper>, Table),
}

impl Converter {
    /// `lut` is used only if the view is a LUT.
    ///
    /// # Errors
    /// The view is a LUT, and `lut` is missing or invalid.
    pub fn new(transform: Transform, lut: Option<&Lut>) -> Result<Self, Error> {
        let source = transform.space;
        let mut curve = space::curve(source);
        let (target, output) = match transform.view {
            View::Lut { input, .. } => {
                let lut = lut.ok_or(Error::MissingLut)?;
                lut.check().map_err(|_| Error::DamagedLut)?;
                let input = input.unwrap_or_else(|| source.default_lut_input());
                if input == source {
                    curve = None;
                }
                let shaper = space::curve(input)
                    .filter(|_| input != source)
                    .map(Shaper::new);
                (input, Output::Lut(shaper, Table::new(lut)))
            }
            View::Aces1 if !source.is_display_referred() => {
                (ColourSpace::Acescg, Output::Aces(Cache::new(Aces1::new())))
            }
            View::Aces2 if !source.is_display_referred() => {
                (ColourSpace::Acescg, Output::Aces(Cache::new(Aces2::new())))
            }
            View::Srgb | View::Aces1 | View::Aces2 => (ColourSpace::LinearRec709, Output::Plain),
        };
        let mut gamut = space::gamut(source);
        let mut clip = None;
        // OpenColorIO clips ACEScc in AP0, which visibly changes bright, saturated reds.
        if source != target && [source, target].contains(&ColourSpace::Acescc) {
            clip = Some(Matrix::new(gamut.to(&Gamut::AP0)));
            gamut = Gamut::AP0;
        }
        let target = space::gamut(target);
        Ok(Self {
            transform,
            decoder: Decoder::new(curve),
            clip,
            matrix: (gamut != target).then(|| Matrix::new(gamut.to(&target))),
            output,
        })
    }

    /// Writes one pixel for each sample of `row`: RGB if `N` is 3, and opaque RGBA if it is 4.
    ///
    /// # Panics
    /// A plane of `row` is shorter than `out`.
    pub fn convert<const N: usize>(&self, row: Row<'_>, out: &mut [[u8; N]]) {
        const { assert!(N == 3 || N == 4) };
        let lengths = match row {
            Row::F16(planes) | Row::Integer { planes, .. } => planes.map(<[u16]>::len),
            Row::F32(planes) => planes.map(<[f32]>::len),
        };
        assert!(lengths.iter().all(|length| *length >= out.len()));
        // The generic part is compiled with the caller's optimisation level, so it only dispatches.
        if N == 3 {
            self.convert_to_rgb(row, out.as_flattened_mut().as_chunks_mut().0);
        } else {
            self.convert_to_rgba(row, out.as_flattened_mut().as_chunks_mut().0);
        }
    }

    #[inline(never)]
    fn convert_to_rgb(&self, row: Row<'_>, out: &mut [[u8; 3]]) {
        self.convert_chunks(row, out);
    }

    #[inline(never)]
    fn convert_to_rgba(&self, row: Row<'_>, out: &mut [[u8; 4]]) {
        out.fill([u8::MAX; 4]);
        self.convert_chunks(row, out);
    }

    fn convert_chunks<const N: usize>(&self, row: Row<'_>, out: &mut [[u8; N]]) {
        let mut planes = [[0.0; CHUNK]; 3];
        for (index, out) in out.chunks_mut(CHUNK).enumerate() {
            self.decoder.decode(row, index * CHUNK, &mut planes);
            if let Some(clip) = self.clip {
                clip.apply_to_planes(&mut planes);
                for value in planes.as_flattened_mut() {
                    *value = math::max(*value, 0.0);
                }
            }
            if let Some(matrix) = self.matrix {
                matrix.apply_to_planes(&mut planes);
            }
            match &self.output {
                Output::Plain => srgb::encode_planes(&planes, out),
                Output::Aces(cache) => cache.apply(&mut planes, out),
                Output::Lut(shaper, table) => {
                    if let Some(shaper) = shaper {
                        shaper.apply(&mut planes);
                    }
                    table.apply(&planes, out);
                }
            }
        }
    }
}

impl fmt::Debug for Converter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Converter")
            .field("transform", &self.transform)
            .finish_non_exhaustive()
    }
}
