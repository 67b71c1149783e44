//! Chains the steps that convert rows of samples to sRGB.

use std::fmt;
use std::sync::OnceLock;

use pixels::colour::Step;
use protocol::preset::Lut;
use protocol::sequence::colour::{ColourSpace, Transform, View};

use crate::aces1::Aces1;
use crate::aces2::Aces2;
use crate::cache::Cache;
use crate::gamut::Gamut;
use crate::lut::{Shaper, Table};
use crate::math::{self, CHUNK, Matrix, Planes};
use crate::samples::{Decoder, Row};
use crate::{grade, space, srgb};

/// Why a LUT cannot be applied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Error {
    MissingLut,
    DamagedLut,
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::MissingLut => "the LUT of the view transform is missing",
            Self::DamagedLut => "the LUT is damaged",
        })
    }
}

impl std::error::Error for Error {}

/// Converts rows of samples to sRGB.
///
/// A converter builds its tables as it meets new colours, so keep one for all frames. Threads can
/// share it.
pub struct Converter {
    transform: Transform,
    grading: Option<Grading>,
    /// Decodes the samples, or the result of `grading`.
    decoder: Decoder,
    /// Converts to the primaries that `output` expects.
    primaries: Primaries,
    output: Output,
    /// Replaces all steps if they treat each channel alone. Indexed by the bit depth of integers, or
    /// by 0 for half floats.
    codes: [OnceLock<Box<Codes>>; 17],
}

/// The result for every 16-bit sample.
type Codes = [u8; 1 << 16];

/// Converts samples to the colour space of the grade, and applies it.
struct Grading {
    decoder: Decoder,
    /// `None` if the samples are in that colour space already.
    encoding: Option<(Primaries, Shaper)>,
    grade: Step,
}

/// Changes the primaries of linear light.
struct Primaries {
    /// Converts to AP0, where negative values are clipped before `matrix` is applied.
    clip: Option<Matrix>,
    matrix: Option<Matrix>,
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
        let source = match transform.grade {
            Some(_) => transform.grade_space(),
            None => transform.space,
        };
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
                (input, Output::Lut(shaper, Table::new(lut)?))
            }
            View::Aces1 if !source.is_display_referred() => {
                (ColourSpace::Acescg, Output::Aces(Cache::new(Aces1::new())))
            }
            View::Aces2 if !source.is_display_referred() => {
                (ColourSpace::Acescg, Output::Aces(Cache::new(Aces2::new())))
            }
            View::Srgb | View::Aces1 | View::Aces2 => (ColourSpace::LinearRec709, Output::Plain),
        };
        let grading = |cdl| Grading::new(transform.space, source, grade::step(cdl));
        Ok(Self {
            transform,
            grading: transform.grade.as_ref().map(grading),
            decoder: Decoder::new(curve),
            primaries: Primaries::new(source, target),
            output,
            codes: Default::default(),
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
        let Some((codes, [red, green, blue])) = self.codes_for(row) else {
            return self.convert_chunks(row, out);
        };
        for (pixel, ((red, green), blue)) in out.iter_mut().zip(red.iter().zip(green).zip(blue)) {
            *pixel = [red, green, blue].map(|sample| codes[usize::from(*sample)]);
        }
    }

    /// The table for the samples of `row` and its planes, unless the steps mix the channels.
    fn codes_for<'a>(&self, row: Row<'a>) -> Option<(&Codes, [&'a [u16]; 3])> {
        let Primaries { clip, matrix } = &self.primaries;
        let mixes = self.grading.is_some() || clip.is_some() || matrix.is_some();
        let (planes, bits) = match row {
            _ if mixes || !matches!(self.output, Output::Plain) => return None,
            Row::F32(_) => return None,
            Row::F16(planes) => (planes, 0),
            Row::Integer { planes, bits } => (planes, bits.clamp(1, 16)),
        };

        let codes = self.codes[usize::from(bits)].get_or_init(|| {
            let samples: Vec<u16> = (0..=u16::MAX).collect();
            let planes = [&samples[..]; 3];
            let greys = match bits {
                0 => Row::F16(planes),
                _ => Row::Integer { planes, bits },
            };
            let mut pixels = vec![[0; 3]; samples.len()];
            self.convert_chunks(greys, &mut pixels);
            Box::new(std::array::from_fn(|sample| pixels[sample][0]))
        });
        Some((codes, planes))
    }

    #[inline(never)]
    fn convert_to_rgba(&self, row: Row<'_>, out: &mut [[u8; 4]]) {
        out.fill([u8::MAX; 4]);
        self.convert_chunks(row, out);
    }

    fn convert_chunks<const N: usize>(&self, row: Row<'_>, out: &mut [[u8; N]]) {
        let mut planes = [[0.0; CHUNK]; 3];
        for (index, out) in out.chunks_mut(CHUNK).enumerate() {
            self.prepare(row, index * CHUNK, &mut planes);
            match &self.output {
                Output::Plain => srgb::encode_planes(&planes, out),
                Output::Aces(cache) => {
                    srgb::encode_pixels(&cache.apply(&mut planes, out.len()), out);
                }
                Output::Lut(_, table) => table.apply(&mut planes, out),
            }
        }
    }

    /// Like [`Self::convert`], with 16 bits for each sample. `out` sets the length of the row.
    pub fn convert_deep(&self, row: Row<'_>, out: &mut [[u16; 3]]) {
        let mut planes = [[0.0; CHUNK]; 3];
        for (index, out) in out.chunks_mut(CHUNK).enumerate() {
            self.prepare(row, index * CHUNK, &mut planes);
            match &self.output {
                Output::Plain => {
                    for (at, pixel) in out.iter_mut().enumerate() {
                        *pixel = srgb::encode_deep([planes[0][at], planes[1][at], planes[2][at]]);
                    }
                }
                Output::Aces(cache) => {
                    let lights = cache.apply(&mut planes, out.len());
                    for (pixel, [red, green, blue, _]) in out.iter_mut().zip(lights) {
                        *pixel = srgb::encode_deep([red, green, blue]);
                    }
                }
                Output::Lut(_, table) => table.apply_deep(&mut planes, out),
            }
        }
    }

    /// Converts the chunk of `row` that begins at `start` to the input of the view.
    #[inline]
    fn prepare(&self, row: Row<'_>, start: usize, planes: &mut Planes) {
        if let Some(grading) = &self.grading {
            let graded = grading.apply(row, start);
            let graded = Row::F32([&graded[0], &graded[1], &graded[2]]);
            self.decoder.decode(graded, 0, planes);
        } else {
            self.decoder.decode(row, start, planes);
        }
        self.primaries.apply(planes);
        if let Output::Lut(Some(shaper), _) = &self.output {
            shaper.apply(planes);
        }
    }
}

impl Grading {
    fn new(source: ColourSpace, working: ColourSpace, grade: Step) -> Self {
        let shaper = match working {
            _ if working == source => None,
            ColourSpace::Acescct => Some(Shaper::acescct()),
            _ => space::curve(working).map(Shaper::new),
        };
        Self {
            decoder: Decoder::new(space::curve(source).filter(|_| working != source)),
            encoding: shaper.map(|shaper| (Primaries::new(source, working), shaper)),
            grade,
        }
    }

    /// Grades the chunk of `row` that begins at `start`.
    fn apply(&self, row: Row<'_>, start: usize) -> Planes {
        let mut planes = [[0.0; CHUNK]; 3];
        self.decoder.decode(row, start, &mut planes);
        if let Some((primaries, shaper)) = &self.encoding {
            primaries.apply(&mut planes);
            shaper.apply(&mut planes);
        }
        pixels::colour::apply(std::slice::from_ref(&self.grade), &mut planes);
        planes
    }
}

impl Primaries {
    fn new(source: ColourSpace, target: ColourSpace) -> Self {
        let mut gamut = space::gamut(source);
        let mut clip = None;
        // OpenColorIO clips ACEScc in AP0, which visibly changes bright, saturated reds.
        if source != target && [source, target].contains(&ColourSpace::Acescc) {
            clip = Some(Matrix::new(gamut.to(&Gamut::AP0)));
            gamut = Gamut::AP0;
        }
        let target = space::gamut(target);
        Self {
            clip,
            matrix: (gamut != target).then(|| Matrix::new(gamut.to(&target))),
        }
    }

    fn apply(&self, planes: &mut Planes) {
        if let Some(clip) = self.clip {
            clip.apply_to_planes(planes);
            for value in planes.as_flattened_mut() {
                *value = math::max(*value, 0.0);
            }
        }
        if let Some(matrix) = self.matrix {
            matrix.apply_to_planes(planes);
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
