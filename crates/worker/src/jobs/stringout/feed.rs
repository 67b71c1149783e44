//! Sends the frames of a string-out to the encoders.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

use gst_video::{VideoFormat, VideoInfo};
use protocol::failure::Failure;
use protocol::media::{FrameRate, Resolution};

use crate::base::pipeline::{internal, raw_video};

/// Limited-range black.
const BLACK_LUMA: u8 = 16;
const BLACK_CHROMA: u8 = 128;

/// The input of the encoders.
pub(super) struct Feed {
    source: gst_app::AppSrc,
    caps: gst::Caps,
    info: VideoInfo,
    rate: FrameRate,
    sent: AtomicU64,
    first: OnceLock<gst::Buffer>,
}

impl Feed {
    pub(super) fn new(
        source: gst_app::AppSrc,
        size: Resolution,
        rate: FrameRate,
    ) -> Result<Self, Failure> {
        let caps = raw_video()
            .with("format", VideoFormat::I420)
            .size(size)
            .with("framerate", rate)
            .with("pixel-aspect-ratio", (1, 1))
            .with("interlace-mode", "progressive")
            .with("colorimetry", "bt709")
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

    pub(super) fn black(&self) -> gst::Buffer {
        let mut pixels = vec![BLACK_CHROMA; self.info.size()];
        pixels[..self.info.offset()[1]].fill(BLACK_LUMA);
        gst::Buffer::from_mut_slice(pixels)
    }

    /// Sends `image` as each of the next frames, up to but excluding frame `end`.
    pub(super) fn send_until(&self, image: &gst::Buffer, end: u64) -> Result<(), gst::FlowError> {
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
