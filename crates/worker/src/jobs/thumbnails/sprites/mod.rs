//! Collects thumbnails into sprite sheets while a ladder is encoded.

pub mod pipeline;

use std::sync::Arc;

use gst_video::prelude::*;
use gst_video::{VideoFormat, VideoFrameRef, VideoInfo};
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::manifest::{Cell, Sheet};
use protocol::media::{FrameRate, Resolution};
use protocol::worker::Cells;

use super::image::{self, Format};
use crate::base::pipeline::{Running, filter_buffers, internal, sample_time};
use crate::stage::{self, JPEG};
use crate::write::output::Output;

/// The element that passes only the frames that become thumbnails.
pub(crate) const FILTER: &str = "cells";

/// Maximum number of columns, and of thumbnails on a sheet. A full sheet takes 3 MB of memory, and
/// a player that needs one thumbnail downloads few others.
const COLUMNS_MAX: usize = 10;
const SHEET_CELLS_MAX: usize = 100;
/// JPEG quality, of 100; thumbnails are small and seen only briefly.
const JPEG_QUALITY: u32 = 75;

/// The sprite sheets of a range of frames while it is encoded.
pub(crate) struct SpriteCapture {
    cells: Cells,
    rate: FrameRate,
    output: Output,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The thumbnails for the next sheet, in I420 with the default strides.
    thumbnails: Vec<(Cell, gst::Buffer)>,
    sheets: Vec<Sheet>,
    /// Ends the capture, but not the ladder.
    failure: Option<Failure>,
}

impl SpriteCapture {
    /// Starts capturing in the branch of `running` that ends in sink `index`; frames arrive there
    /// at `rate`.
    pub(crate) fn start(
        running: &Running,
        index: usize,
        cells: Cells,
        rate: FrameRate,
        output: &Output,
    ) -> Result<Arc<Self>, Failure> {
        let capture = Arc::new(Self {
            cells,
            rate,
            output: output.clone(),
            state: Mutex::default(),
        });

        let every = u64::from(cells.every_frames.max(1));
        filter_buffers(&running.pad(FILTER, "src")?, move |_, buffer| {
            frame_number(buffer, rate).is_multiple_of(every)
        });

        let in_sink = Arc::clone(&capture);
        running.on_sample(index, move |sample| {
            let mut state = in_sink.state.lock();
            if state.failure.is_none() {
                state.failure = in_sink.take(&sample, &mut state).err();
            }
            Ok(())
        })?;
        Ok(capture)
    }

    fn take(&self, sample: &gst::Sample, state: &mut State) -> Result<(), Failure> {
        let read = || {
            let buffer = sample.buffer()?;
            let cell = Cell {
                frame: frame_number(buffer, self.rate),
                at_ns: sample_time(sample)?.try_into().ok()?,
            };
            Some((cell, stage::copy(buffer, sample.caps()?)?))
        };
        let thumbnail = read().ok_or_else(|| internal("a thumbnail cannot be read"))?;

        state.thumbnails.push(thumbnail);
        if state.thumbnails.len() == SHEET_CELLS_MAX {
            self.close(state)?;
        }
        Ok(())
    }

    /// Writes the last sheet, and returns all sheets.
    pub(crate) fn finish(&self) -> Result<Vec<Sheet>, Failure> {
        let mut state = self.state.lock();
        state.failure.take().map_or(Ok(()), Err)?;
        self.close(&mut state)?;
        Ok(std::mem::take(&mut state.sheets))
    }

    fn close(&self, state: &mut State) -> Result<(), Failure> {
        let (cells, thumbnails): (Vec<_>, Vec<_>) = state.thumbnails.drain(..).unzip();
        let Some(first) = cells.first() else {
            return Ok(());
        };

        let columns = columns(cells.len());
        let sheet = compose_sheet(&thumbnails, self.cells.size, columns);
        let (sheet, size) = sheet.ok_or_else(|| internal("a sprite sheet cannot be composed"))?;
        let jpeg = image::encode(&sheet, JPEG, size, Format::Jpeg(JPEG_QUALITY))?;

        let stem = format!("sprites/{:08}", first.frame);
        state.sheets.push(Sheet {
            object: self.output.write(&stem, "jpg", &jpeg)?,
            cell: self.cells.size,
            columns: u32::try_from(columns).unwrap_or(u32::MAX),
            cells,
        });
        Ok(())
    }
}

fn frame_number(buffer: &gst::BufferRef, rate: FrameRate) -> u64 {
    rate.ns_to_frame(buffer.pts().map_or(0, gst::ClockTime::nseconds))
}

/// Number of columns: as few rows as [`COLUMNS_MAX`] allows, filled evenly.
fn columns(count: usize) -> usize {
    let rows = count.div_ceil(COLUMNS_MAX).max(1);
    count.div_ceil(rows).max(1)
}

/// Places thumbnails of the even size `cell` row by row; free cells are black. Returns the sheet and
/// its size.
fn compose_sheet(
    thumbnails: &[gst::Buffer],
    cell: Resolution,
    columns: usize,
) -> Option<(gst::Sample, Resolution)> {
    let size = Resolution {
        width: cell.width * u32::try_from(columns).ok()?,
        height: cell.height * u32::try_from(thumbnails.len().div_ceil(columns)).ok()?,
    };
    let info_of = |size: Resolution| {
        let info = VideoInfo::builder(VideoFormat::I420, size.width, size.height);
        info.fps((1, 1)).build().ok()
    };
    let (cell_info, info) = (info_of(cell)?, info_of(size)?);

    // Full range: black is 0, and neutral chroma 128.
    let mut sheet = vec![128; info.size()];
    sheet[..info.offset()[1]].fill(0);

    for (index, thumbnail) in thumbnails.iter().enumerate() {
        let frame = VideoFrameRef::from_buffer_ref_readable(thumbnail, &cell_info).ok()?;
        for (plane, offset) in (0..).zip(info.offset()) {
            let [width, height] =
                [frame.comp_width(plane), frame.comp_height(plane)].map(|side| side as usize);
            let [from_stride, stride] = [&cell_info, &info]
                .map(|info| info.stride()[plane as usize].unsigned_abs() as usize);

            let start = offset + index / columns * height * stride + index % columns * width;
            let lines = frame.plane_data(plane).ok()?.chunks(from_stride);
            for (from, to) in lines.zip(sheet[start..].chunks_mut(stride)).take(height) {
                to[..width].copy_from_slice(&from[..width]);
            }
        }
    }

    let (buffer, caps) = (gst::Buffer::from_mut_slice(sheet), info.to_caps().ok()?);
    let sample = gst::Sample::builder().buffer(&buffer).caps(&caps).build();
    Some((sample, size))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_are_filled_evenly() {
        let got = [1, 2, 10, 11, 12, 25, 100].map(columns);
        assert_eq!(got, [1, 2, 10, 6, 6, 9, 10]);
    }

    #[test]
    fn thumbnails_are_placed_row_by_row() {
        let size = Resolution {
            width: 4,
            height: 2,
        };
        gst::init().unwrap();
        // The rows of chroma are padded to four bytes.
        let thumbnails = [1, 2, 3].map(|value| gst::Buffer::from_slice([value; 4 * 2 + 4 + 4]));

        let (sheet, _) = compose_sheet(&thumbnails, size, 2).unwrap();

        let sheet = sheet.buffer().unwrap().map_readable().unwrap().to_vec();
        let luma = [
            1, 1, 1, 1, 2, 2, 2, 2, //
            1, 1, 1, 1, 2, 2, 2, 2, //
            3, 3, 3, 3, 0, 0, 0, 0, //
            3, 3, 3, 3, 0, 0, 0, 0,
        ];
        let chroma = [1, 1, 2, 2, 3, 3, 128, 128];
        assert_eq!(sheet, [&luma[..], &chroma, &chroma].concat());
    }
}
