//! Collects thumbnails into sprite sheets while a ladder is encoded.

pub mod pipeline;

use std::sync::Arc;

use gst::prelude::*;
use gst_video::prelude::*;
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::manifest::{Cell, Sheet};
use protocol::media::{FrameRate, Resolution};
use protocol::worker::Cells;

use super::poster;
use crate::base::pipeline::{Pipeline, Running, internal, sample_time};
use crate::write::output::Output;

/// Maximum number of columns, and of thumbnails on a sheet. A full sheet takes 3 MB of memory, and
/// a player that needs one thumbnail downloads few others.
const COLUMNS_MAX: usize = 10;
const SHEET_CELLS_MAX: usize = 100;
/// JPEG quality, of 100; thumbnails are small and seen only briefly.
const JPEG_QUALITY: u32 = 75;

/// The sprite sheets of a range of frames while it is encoded.
pub(crate) struct SpriteCapture {
    cells: Cells,
    output: Output,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// Numbers of the frames that passed the filter and have not reached the sink yet.
    pending: Vec<u64>,
    /// The captured thumbnails, as packed I420 without padding.
    thumbnails: Vec<(Cell, Vec<u8>)>,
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
            output: output.clone(),
            state: Mutex::default(),
        });
        let filter = running
            .element(Pipeline::CELLS)?
            .static_pad("src")
            .ok_or_else(|| internal("the thumbnail filter has no source pad"))?;
        let every = u64::from(cells.every_frames.max(1));
        let in_filter = Arc::clone(&capture);
        filter.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
            let at = info.buffer().and_then(|buffer| buffer.pts());
            let frame = rate.ns_to_frame(at.map_or(0, gst::ClockTime::nseconds));
            if frame.is_multiple_of(every) {
                in_filter.state.lock().pending.push(frame);
                gst::PadProbeReturn::Ok
            } else {
                // Discard the frame with `Handled`. With `Drop`, GStreamer 1.22 releases the buffer
                // twice (see `frame_range::install`).
                gst::PadProbeReturn::Handled
            }
        });
        capture.attach(&running.sink(index)?);
        Ok(capture)
    }

    fn attach(self: &Arc<Self>, sink: &gst_app::AppSink) {
        let capture = Arc::clone(self);
        let callbacks = gst_app::AppSinkCallbacks::builder()
            .new_sample(move |sink| {
                let sample = sink.pull_sample().map_err(|_| gst::FlowError::Eos)?;
                let has_failed = capture.state.lock().failure.is_some();
                if !has_failed && let Err(failure) = capture.take(&sample) {
                    capture.state.lock().failure = Some(failure);
                }
                Ok(gst::FlowSuccess::Ok)
            })
            .build();
        sink.set_callbacks(callbacks);
    }

    fn take(&self, sample: &gst::Sample) -> Result<(), Failure> {
        let thumbnail = pack_planes(sample, self.cells.size)?;
        let at_ns = sample_time(sample)
            .and_then(|ns| u64::try_from(ns).ok())
            .ok_or_else(|| internal("a thumbnail has no timestamp"))?;
        let mut state = self.state.lock();
        if state.pending.is_empty() {
            return Err(internal("an unexpected thumbnail arrived"));
        }
        let frame = state.pending.remove(0);
        state.thumbnails.push((Cell { frame, at_ns }, thumbnail));
        if state.thumbnails.len() == SHEET_CELLS_MAX {
            self.close(&mut state)?;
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
        let thumbnails = std::mem::take(&mut state.thumbnails);
        let Some((first, _)) = thumbnails.first() else {
            return Ok(());
        };
        let stem = format!("sprites/{:08}", first.frame);
        let columns = columns(thumbnails.len());
        let image = compose_sheet(&thumbnails, self.cells.size, columns);
        let rows = thumbnails.len().div_ceil(columns);
        let narrow = |value: usize| u32::try_from(value).unwrap_or(u32::MAX);
        let size = Resolution {
            width: self.cells.size.width * narrow(columns),
            height: self.cells.size.height * narrow(rows),
        };
        let sample = sample_of(&image, size)?;
        let jpeg = poster::encode(&sample, size, poster::Format::Jpeg(JPEG_QUALITY))?;
        state.sheets.push(Sheet {
            object: self.output.write(&stem, "jpg", &jpeg)?,
            cell: self.cells.size,
            columns: narrow(columns),
            cells: thumbnails.iter().map(|(cell, _)| *cell).collect(),
        });
        Ok(())
    }
}

/// Number of columns: as few rows as [`COLUMNS_MAX`] allows, filled evenly.
fn columns(count: usize) -> usize {
    let rows = count.div_ceil(COLUMNS_MAX).max(1);
    count.div_ceil(rows).max(1)
}

/// Width and height of the I420 planes, without padding.
fn planes(size: Resolution) -> [(usize, usize); 3] {
    let side = |side: u32| usize::try_from(side).unwrap_or(0);
    let (width, height) = (side(size.width), side(size.height));
    let chroma = (width.div_ceil(2), height.div_ceil(2));
    [(width, height), chroma, chroma]
}

/// Packs the planes of `sample` one after the other, without padding.
fn pack_planes(sample: &gst::Sample, size: Resolution) -> Result<Vec<u8>, Failure> {
    let error = || internal("a thumbnail cannot be read");
    let info = sample
        .caps()
        .and_then(|caps| gst_video::VideoInfo::from_caps(caps).ok())
        .ok_or_else(error)?;
    let buffer = sample.buffer().ok_or_else(error)?;
    let frame =
        gst_video::VideoFrameRef::from_buffer_ref_readable(buffer, &info).map_err(|_| error())?;
    if (frame.width(), frame.height()) != (size.width, size.height) {
        return Err(internal("a thumbnail has the wrong size"));
    }
    let mut pixels = Vec::new();
    for ((plane, (width, height)), stride) in (0..).zip(planes(size)).zip(frame.plane_stride()) {
        let data = frame.plane_data(plane).map_err(|_| error())?;
        let stride = usize::try_from(*stride).unwrap_or(0).max(1);
        for line in data.chunks(stride).take(height) {
            pixels.extend_from_slice(line.get(..width).ok_or_else(error)?);
        }
    }
    Ok(pixels)
}

/// Composes a sheet from packed thumbnails; free cells are black.
fn compose_sheet(thumbnails: &[(Cell, Vec<u8>)], size: Resolution, columns: usize) -> Vec<u8> {
    let rows = thumbnails.len().div_ceil(columns);
    let mut sheet = Vec::new();
    let mut offset = 0;
    // Full range: black is 0, and neutral chroma 128.
    for ((width, height), black) in planes(size).into_iter().zip([0, 128, 128]) {
        let start = sheet.len();
        let wide = width * columns;
        sheet.resize(start + wide * height * rows, black);
        for (index, (_, thumbnail)) in thumbnails.iter().enumerate() {
            let (column, row) = (index % columns, index / columns);
            let source = thumbnail[offset..].chunks(width).take(height);
            for (line, pixels) in source.enumerate() {
                let at = start + (row * height + line) * wide + column * width;
                sheet[at..at + width].copy_from_slice(pixels);
            }
        }
        offset += width * height;
    }
    sheet
}

/// Wraps packed pixels in a sample, with lines padded to four bytes as GStreamer expects.
fn sample_of(pixels: &[u8], size: Resolution) -> Result<gst::Sample, Failure> {
    let info = gst_video::VideoInfo::builder(gst_video::VideoFormat::I420, size.width, size.height)
        .fps(gst::Fraction::new(1, 1))
        .colorimetry(
            &"1:4:7:1"
                .parse()
                .map_err(|_| internal("the colorimetry of JFIF is invalid"))?,
        )
        .build()
        .map_err(|error| internal(&error.to_string()))?;
    let caps = info
        .to_caps()
        .map_err(|error| internal(&error.to_string()))?;
    let mut buffer =
        gst::Buffer::with_size(info.size()).map_err(|error| internal(&error.to_string()))?;
    {
        let buffer = buffer.make_mut();
        let mut frame = gst_video::VideoFrameRef::from_buffer_ref_writable(buffer, &info)
            .map_err(|error| internal(&error.to_string()))?;
        let mut rest = pixels;
        for (plane, (width, height)) in (0..).zip(planes(size)) {
            let stride = frame.plane_stride().get(plane as usize).copied();
            let stride = usize::try_from(stride.unwrap_or(0)).unwrap_or(0).max(1);
            let data = frame
                .plane_data_mut(plane)
                .map_err(|error| internal(&error.to_string()))?;
            for line in data.chunks_mut(stride).take(height) {
                let (pixels, after) = rest.split_at(width);
                line[..width].copy_from_slice(pixels);
                rest = after;
            }
        }
    }
    Ok(gst::Sample::builder().buffer(&buffer).caps(&caps).build())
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
        let thumbnail = |value: u8| {
            let cell = Cell { frame: 0, at_ns: 0 };
            (cell, vec![value; 4 * 2 + 2 + 2])
        };
        let sheet = compose_sheet(&[thumbnail(1), thumbnail(2), thumbnail(3)], size, 2);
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
