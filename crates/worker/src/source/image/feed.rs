//! Passes decoded RGB frames to a pipeline.
//!
//! They are decoded on a thread of their own, because the decoders of animations are not `Send`.

use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{self, SyncSender};

use gst::prelude::*;
use image::RgbImage;
use protocol::failure::Failure;
use protocol::media::FrameRate;
use protocol::media::probe::VideoTrack;

use crate::base::pipeline::{Pipeline, Running, internal};

/// Sends frames to the pipeline.
#[derive(Debug)]
pub(crate) struct Sender {
    queue: SyncSender<Result<gst::Buffer, Failure>>,
    rate: FrameRate,
}

impl Sender {
    /// Sends `buffer` as each of the frames `numbers`. It must have the coded size of the video.
    /// Blocks while the pipeline is busy, and returns false once it has stopped.
    pub(crate) fn repeat(&self, buffer: &gst::Buffer, mut numbers: Range<u64>) -> bool {
        let time = |frame| gst::ClockTime::from_nseconds(self.rate.frame_to_ns(frame));
        numbers.all(|number| {
            // The copies share their pixels.
            let mut frame = buffer.copy();
            let timed = frame.make_mut();
            timed.set_pts(time(number));
            timed.set_duration(time(number + 1) - time(number));
            self.queue.send(Ok(frame)).is_ok()
        })
    }
}

/// Builds `description` with the frames of `format` that `decode` sends as its input. Waits for the
/// first frame, so that decoding a large image doesn't count towards the pipeline's timeouts.
pub(crate) fn open(
    description: &Pipeline,
    video: &VideoTrack,
    format: gst_video::VideoFormat,
    decode: impl FnOnce(&Sender) -> Result<(), Failure> + Send + 'static,
) -> Result<Running, Failure> {
    // One frame is enough for decoding to overlap with the pipeline.
    let (queue, receiver) = mpsc::sync_channel(1);
    let rate = video.frame_rate;
    let run = move || {
        let sender = Sender { queue, rate };
        let result = catch_unwind(AssertUnwindSafe(|| decode(&sender)));
        if let Err(failure) = result.unwrap_or_else(|_| Err(internal("the decoder panicked"))) {
            // Sending fails only if the pipeline no longer needs the frames.
            drop(sender.queue.send(Err(failure)));
        }
    };
    let thread = std::thread::Builder::new().name("images".to_owned());
    thread
        .spawn(run)
        .map_err(|error| internal(&error.to_string()))?;
    let first = receiver.recv().ok().transpose()?;
    let mut frames = first.map(Ok).into_iter().chain(receiver);

    let fraction = |number: u32| i32::try_from(number).unwrap_or(i32::MAX);
    let caps = gst_video::VideoInfo::builder(format, video.coded.width, video.coded.height)
        .fps(gst::Fraction::new(
            fraction(rate.num()),
            fraction(rate.den()),
        ))
        .par(gst::Fraction::new(
            fraction(video.pixel_aspect.0),
            fraction(video.pixel_aspect.1),
        ))
        .build()
        .and_then(|info| info.to_caps())
        .map_err(|error| internal(&error.to_string()))?;
    let source = gst_app::AppSrc::builder()
        .caps(&caps)
        .format(gst::Format::Time)
        .build();
    let running = Running::with_source(description, source.upcast_ref())?;
    let failure_slot = running.failure_slot();
    let callbacks = gst_app::AppSrcCallbacks::builder().need_data(move |source, _| {
        // A flow error means that the pipeline is stopping, and the bus reports why.
        let _flow = match frames.next() {
            Some(Ok(frame)) => source.push_buffer(frame),
            None => source.end_of_stream(),
            Some(Err(failure)) => {
                let error = failure_slot.set(failure);
                gst::element_error!(source, gst::StreamError::Decode, ["decoding failed"]);
                Err(error)
            }
        };
    });
    source.set_callbacks(callbacks.build());
    Ok(running)
}

/// Wraps `image`, usually without a copy.
pub(crate) fn buffer(image: RgbImage) -> gst::Buffer {
    gst::Buffer::from_mut_slice(with_aligned_rows(image))
}

/// The format of a [`deep_buffer`].
pub(crate) const DEEP_FORMAT: gst_video::VideoFormat = gst_video::VideoFormat::Rgba64Le;

/// Wraps `image` without a copy.
pub(crate) fn deep_buffer(image: frames::deep::Image) -> gst::Buffer {
    struct Bytes(frames::deep::Image);

    impl AsRef<[u8]> for Bytes {
        fn as_ref(&self) -> &[u8] {
            image::EncodableLayout::as_bytes(self.0.as_raw().as_slice())
        }
    }

    gst::Buffer::from_slice(Bytes(image))
}

/// GStreamer expects each row to start at a multiple of four bytes.
fn with_aligned_rows(image: RgbImage) -> Vec<u8> {
    let row_bytes = image.sample_layout().height_stride;
    let stride = row_bytes.next_multiple_of(4);
    if stride == row_bytes {
        return image.into_raw();
    }
    let mut aligned = vec![0; image.len() / row_bytes * stride];
    for (target, row) in aligned.chunks_mut(stride).zip(image.chunks(row_bytes)) {
        target[..row_bytes].copy_from_slice(row);
    }
    aligned
}
