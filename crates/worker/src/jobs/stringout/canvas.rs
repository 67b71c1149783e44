//! Centres frames on black, and sends them to the encoders.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

use gst_video::prelude::*;
use gst_video::{VideoFormat, VideoFrameRef, VideoInfo};
use protocol::failure::Failure;
use protocol::media::{FrameRate, Resolution};

use crate::base::pipeline::internal;

/// Limited-range black.
const BLACK_LUMA: u8 = 16;
const BLACK_CHROMA: u8 = 128;

/// The input of the encoders.
pub(super) struct Canvas {
    source: gst_app::AppSrc,
    caps: gst::Caps,
    info: VideoInfo,
    rate: FrameRate,
    sent: AtomicU64,
    first: OnceLock<gst::Buffer>,
}

impl Canvas {
    pub(super) fn new(
        source: gst_app::AppSrc,
        size: Resolution,
        rate: FrameRate,
    ) -> Result<Self, Failure> {
        let caps = gst_video::VideoCapsBuilder::new()
            .format(VideoFormat::I420)
            .width(size.width.cast_signed())
            .height(size.height.cast_signed())
            .framerate((rate.num().cast_signed(), rate.den().cast_signed()).into())
            .pixel_aspect_ratio((1, 1).into())
            .field("interlace-mode", "progressive")
            .field("colorimetry", "bt709")
            .build();
        source.set_caps(Some(&caps));
        Ok(Self {
            info: VideoInfo::from_caps(&caps).map_err(|error| internal(&error.to_string()))?,
            source,
            caps,
            rate,
            sent: AtomicU64::new(0),
            first: OnceLock::new(),
        })
    }

    pub(super) fn black(&self) -> Vec<u8> {
        let mut pixels = vec![BLACK_CHROMA; self.info.size()];
        pixels[..self.info.offset()[1]].fill(BLACK_LUMA);
        pixels
    }

    /// Copies the I420 frame in `sample` to the centre of a black frame.
    pub(super) fn centred(&self, sample: &gst::Sample) -> Option<Vec<u8>> {
        let info = VideoInfo::from_caps(sample.caps()?).ok()?;
        let frame = VideoFrameRef::from_buffer_ref_readable(sample.buffer()?, &info).ok()?;
        // Even margins keep the chroma aligned.
        let left = self.info.width().checked_sub(info.width())? / 4 * 2;
        let top = self.info.height().checked_sub(info.height())? / 4 * 2;
        let mut pixels = self.black();
        for plane in 0..3_u32 {
            let [left, top, width, height] =
                [left, top, info.width(), info.height()].map(|it| (it >> plane.min(1)) as usize);
            let stride = |strides: &[i32]| usize::try_from(strides[plane as usize]).ok();
            let from = frame
                .plane_data(plane)
                .ok()?
                .chunks(stride(frame.plane_stride())?);
            let to = &mut pixels[self.info.offset()[plane as usize]..];
            let to = to.chunks_mut(stride(self.info.stride())?).skip(top);
            for (from, to) in from.zip(to).take(height) {
                to.get_mut(left..left + width)?
                    .copy_from_slice(from.get(..width)?);
            }
        }
        Some(pixels)
    }

    /// Sends `pixels` as each of the next frames, up to but excluding frame `end`.
    pub(super) fn send_until(&self, pixels: Vec<u8>, end: u64) -> Result<(), gst::FlowError> {
        let image = gst::Buffer::from_mut_slice(pixels);
        self.first.get_or_init(|| image.clone());
        let time = |frame| gst::ClockTime::from_nseconds(self.rate.frame_to_ns(frame));
        for frame in self.sent()..end {
            let mut copy = image.copy();
            copy.make_mut().set_pts(time(frame));
            copy.make_mut().set_duration(time(frame + 1) - time(frame));
            self.source.push_buffer(copy)?;
            self.sent.store(frame + 1, Ordering::Relaxed);
        }
        Ok(())
    }

    /// The number of frames sent so far.
    pub(super) fn sent(&self) -> u64 {
        self.sent.load(Ordering::Relaxed)
    }

    /// Ends the stream, and returns its first frame.
    pub(super) fn finish(&self) -> Option<gst::Sample> {
        // If this fails, the pipeline reports why.
        let _ended = self.source.end_of_stream();
        let sample = gst::Sample::builder().buffer(self.first.get()?);
        Some(sample.caps(&self.caps).build())
    }
}
