//! Sends a range of a sequence to a pipeline, and holds frames over gaps and bad frames.

use std::sync::Arc;

use image::RgbImage;
use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::probe::VideoTrack;
use protocol::sequence::FrameNumber;
use protocol::sequence::list::Frame;

use super::decode::Decoder;
use super::parallel::{self, Limits};
use super::{Error, SEARCH_FILES, Sequence, guarded, mounted, no_readable_frame};
use crate::base::pipeline::{Pipeline, Running, internal};
use crate::source::Input;
use crate::source::image::feed::{self, Sender};

/// Memory for each pixel while a frame is decoded: four floats, and the result twice.
const DECODING_BYTES_PER_PIXEL: u64 = 22;
/// The same with [`Precision::Master`]: seven floats, and the result twice.
const MASTER_BYTES_PER_PIXEL: u64 = 44;

/// The form in which decoded images reach a pipeline.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Precision {
    /// Opaque, with 8 bits.
    Display,
    /// With 16 bits.
    Master { keeps_alpha: bool },
}

/// Builds `description` with the frames `range` of a mounted sequence as its input.
pub(crate) fn open_video(
    input: Input<'_>,
    description: &Pipeline,
    range: FrameRange,
) -> Result<Running, Failure> {
    let (probe, precision) = (input.probe, input.precision);
    let found = mounted(input.path).zip(probe.sequence());
    let (sequence, settings) = found.ok_or_else(|| internal("no frames were supplied"))?;
    let mut playback = Playback {
        decoder: sequence.decoder(settings.transform, settings.layer.clone())?,
        sequence,
        video: probe.video.clone(),
        precision,
        first: settings.first,
        range,
    };
    playback.decoder.default_layer = settings.header.layers.first().cloned();
    let format = match precision {
        Precision::Display => gst_video::VideoFormat::Rgb,
        Precision::Master { .. } => feed::DEEP_FORMAT,
    };
    feed::open(description, &probe.video, format, move |sender| {
        playback.run(sender)
    })
}

struct Playback {
    sequence: Arc<Sequence>,
    decoder: Decoder,
    video: VideoTrack,
    precision: Precision,
    /// The number of the frame at index 0.
    first: FrameNumber,
    range: FrameRange,
}

impl Playback {
    /// The listed frames before the range, in it, and after it, within the task's bounds.
    fn split(&self) -> [&[Frame]; 3] {
        let all = &self.sequence.list.frames;
        let position = |index| {
            let number = self.first.saturating_add_unsigned(index);
            all.partition_point(|frame| frame.number < number)
        };
        let (start, end) = (position(self.range.start), position(self.range.end));
        let bounds = self.sequence.state.lock().bounds;
        let first = bounds.map_or(0, |it| position(it.start).min(start));
        let last = bounds.map_or(all.len(), |it| position(it.end).max(end));
        [&all[first..start], &all[start..end], &all[end..last]]
    }

    fn run(&self, sender: &Sender) -> Result<(), Failure> {
        self.sequence.report_missing(self.first, self.range);

        let [_, frames, _] = self.split();
        let size = self.video.coded;
        let largest_bytes = frames.iter().map(|frame| frame.size_bytes).max();
        let pixel_bytes = match self.precision {
            Precision::Display => DECODING_BYTES_PER_PIXEL,
            Precision::Master { .. } => MASTER_BYTES_PER_PIXEL,
        };
        let frame_bytes = u64::from(size.width) * u64::from(size.height) * pixel_bytes;
        let frame_bytes = frame_bytes.saturating_add(largest_bytes.unwrap_or(0));
        let limits = Limits::new(self.sequence.state.lock().threads, frame_bytes);
        parallel::map(
            frames,
            limits,
            |frame| self.sequence.read(frame),
            |file| self.decode(file?),
            |images| self.send(sender, frames.iter().zip(images)),
        )
    }

    /// Sends every frame of the range. A gap is filled once the image after it is known.
    fn send<'a>(
        &self,
        sender: &Sender,
        images: impl Iterator<Item = (&'a Frame, Result<gst::Buffer, Error>)>,
    ) -> Result<(), Failure> {
        let [before, _, after] = self.split();
        let (mut held, mut next) = (None, self.range.start);
        for (frame, image) in images {
            let image = match image {
                Ok(image) => image,
                Err(Error::Bad(reason)) => {
                    self.sequence.report(frame.number, reason);
                    continue;
                }
                Err(Error::Failed(failure)) => return Err(failure),
            };
            let index = frame.number.abs_diff(self.first);
            if index > next && held.is_none() {
                held = self.search(before.iter().rev())?;
            }
            if !sender.repeat(held.as_ref().unwrap_or(&image), next..index)
                || !sender.repeat(&image, index..index + 1)
            {
                return Ok(());
            }
            (held, next) = (Some(image), index + 1);
        }
        if held.is_none() {
            held = self.search(before.iter().rev())?;
        }
        if held.is_none() {
            held = self.search(after.iter())?;
        }
        sender.repeat(
            &held.map_or_else(|| self.black(), Ok)?,
            next..self.range.end,
        );
        Ok(())
    }

    /// The first readable image of `frames`. Bad ones are reported by the tasks that contain them.
    fn search<'a>(
        &self,
        frames: impl Iterator<Item = &'a Frame>,
    ) -> Result<Option<gst::Buffer>, Failure> {
        for frame in frames.filter(|frame| frame.has_file()).take(SEARCH_FILES) {
            match self.sequence.read(frame).and_then(|file| self.decode(file)) {
                Ok(image) => return Ok(Some(image)),
                Err(Error::Bad(_)) => {}
                Err(Error::Failed(failure)) => return Err(failure),
            }
        }
        Ok(None)
    }

    /// The image for a range without a readable frame near it. If the files were deleted, the task
    /// fails instead, so that black doesn't replace the renditions that still show them.
    fn black(&self) -> Result<gst::Buffer, Failure> {
        let [before, frames, _] = self.split();
        let mut shown = frames.iter().chain(before.last());
        if let Some(deleted) = shown.find(|frame| !frame.has_file()) {
            let filename = self.sequence.list.pattern.filename(deleted.number);
            return Err(no_readable_frame(&filename, super::DELETED));
        }
        let size = self.video.coded;
        Ok(match self.precision {
            Precision::Display => feed::buffer(RgbImage::new(size.width, size.height)),
            Precision::Master { .. } => {
                feed::deep_buffer(frames::deep::Image::new(size.width, size.height))
            }
        })
    }

    fn decode(&self, file: Vec<u8>) -> Result<gst::Buffer, Error> {
        let (size, aspect) = (self.video.coded, self.video.pixel_aspect);
        match self.precision {
            Precision::Display => {
                let frame = self.decoder.decode(file)?;
                guarded(|| Ok(frames::fit(frame, size, aspect))).map(feed::buffer)
            }
            Precision::Master { keeps_alpha } => {
                let frame = self.decoder.decode_deep(file, keeps_alpha)?;
                guarded(|| Ok(frames::fit_deep(frame, size, aspect))).map(feed::deep_buffer)
            }
        }
    }
}
