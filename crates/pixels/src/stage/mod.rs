//! The frame stage: crops, rotates, scales and pads a frame, and converts its colours and format.
//!
//! Each output row is pulled through all steps, so only the rows that a filter needs are in memory:
//!
//! 1. [`source`] reads a component in the output's orientation, and applies alpha.
//! 2. [`resample`] scales it, and converts its range.
//! 3. Only if colours change: [`convert`] applies the matrices and the colour steps at 4:4:4, and
//!    [`resample`] subsamples the result.
//! 4. [`sink`] rounds it to the output's depth.
//!
//! Every instruction set and every number of threads gives the same bytes.

mod band;
mod columns;
mod convert;
mod description;
mod filter;
mod line;
mod resample;
mod sink;
mod source;
#[cfg(test)]
mod tests;

use std::fmt;

use fearless_simd::Level;

use self::band::Band;
use self::description::ALPHA;
pub use self::description::{
    Alpha, Component, Description, Layout, Model, Plane, Rect, Subsampling,
};

/// The fewest rows that are worth a thread. A multiple of every vertical subsampling.
const BAND_ROWS_MIN: usize = 32;

/// Why a frame was not converted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Error {
    Unsupported(&'static str),
    ShortPlane,
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Unsupported(reason) => reason,
            Self::ShortPlane => "a plane is missing, or smaller than its format says",
        })
    }
}

impl std::error::Error for Error {}

/// Converts frames as one [`Description`] says. It reuses its filters and buffers.
#[derive(Debug)]
pub struct Stage {
    input: Layout,
    output: Layout,
    /// One for each thread, from the top of the frame.
    bands: Vec<Band>,
    band_rows: usize,
}

impl Stage {
    /// A stage that uses up to `threads` threads: the caller's, and those of rayon's pool.
    pub fn new(description: &Description, threads: usize) -> Result<Self, Error> {
        Self::with_level(description, threads, Level::new())
    }

    fn with_level(description: &Description, threads: usize, level: Level) -> Result<Self, Error> {
        description.check().map_err(Error::Unsupported)?;

        let height = description.output.height as usize;
        let band_rows = height.div_ceil(threads.max(1));
        let band_rows = band_rows.next_multiple_of(4).max(BAND_ROWS_MIN);
        Ok(Self {
            input: description.input,
            output: description.output,
            bands: vec![Band::new(description, level); height.div_ceil(band_rows)],
            band_rows,
        })
    }

    /// Converts one frame. Bytes of `output` that belong to no sample stay as they are.
    pub fn run(
        &mut self,
        input: &[Plane<&[u8]>],
        output: &mut [Plane<&mut [u8]>],
    ) -> Result<(), Error> {
        if !self.input.fits(input) || !self.output.fits(output) {
            return Err(Error::ShortPlane);
        }

        let (height, band_rows) = (self.output.height as usize, self.band_rows);
        let mut parts = self.split(output);
        let bands = self.bands.iter_mut().zip(&mut parts).enumerate();
        let mut jobs = bands.map(|(index, (band, planes))| {
            let rows = index * band_rows..height.min((index + 1) * band_rows);
            move || band.render(rows, input, planes)
        });

        let own = jobs.next().expect("a frame has a band");
        if jobs.len() == 0 {
            own();
        } else {
            rayon::in_place_scope(|scope| {
                jobs.for_each(|job| scope.spawn(move |_| job()));
                own();
            });
        }
        Ok(())
    }

    /// The part of each plane that each band writes.
    fn split<'a>(&self, planes: &'a mut [Plane<&mut [u8]>]) -> Vec<Vec<Plane<&'a mut [u8]>>> {
        let mut parts: Vec<_> = self.bands.iter().map(|_| Vec::new()).collect();
        for (number, Plane { bytes, stride }) in planes.iter_mut().enumerate() {
            let plane = |index: usize| self.output.component(index).map(|it| it.plane);
            let index = (0..=ALPHA).find(|index| plane(*index) == Some(number));
            let step = self.output.subsampling(index.unwrap_or(0))[1].step();

            let mut chunks = bytes.chunks_mut(stride.saturating_mul(self.band_rows / step).max(1));
            for part in &mut parts {
                part.push(Plane {
                    bytes: chunks.next().unwrap_or_default(),
                    stride: *stride,
                });
            }
        }
        parts
    }
}
