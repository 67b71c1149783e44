//! Decodes the encoded frames, and compares each with the frame that went into the encoder.
//!
//! Decoding runs alongside encoding, so it uses the cores that the source's decoder leaves idle.

use std::sync::Arc;

use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::FrameRate;
use serde::{Deserialize, Serialize};

use crate::base::pipeline::{Pipeline, Running, internal, sample_time};
use crate::decode::fingerprint::Fingerprint;

/// Result of the comparison.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Comparison {
    pub(super) encoded: u64,
    pub(super) decoded: u64,
    /// Number of decoded frames that match the encoder's input at the same position.
    pub(super) alike: u64,
    pub(super) first_mismatch: Option<u64>,
}

/// The fingerprint of a decoded frame, and the number that it was given in [`Feed::push`].
pub(super) type Decoded = (u64, Fingerprint);

/// Decodes and fingerprints the frames of its [`Feed`].
#[derive(Debug)]
pub(super) struct Readback {
    running: Running,
    feed: Feed,
    decoded: Arc<Mutex<Vec<Decoded>>>,
}

/// The input of a [`Readback`].
#[derive(Debug, Clone)]
pub(super) struct Feed {
    source: gst_app::AppSrc,
    rate: FrameRate,
}

impl Readback {
    /// Starts the pipeline `description`, for frames with the frame rate `rate`.
    pub(super) fn start(description: &Pipeline, rate: FrameRate) -> Result<Self, Failure> {
        let running = Running::build(description)?;
        let source = running.element(Pipeline::SOURCE)?.downcast();
        let source = source.map_err(|_| internal("the decoder has no appsrc"))?;
        let decoded = Arc::new(Mutex::new(Vec::new()));
        let (found, failure_slot) = (Arc::clone(&decoded), running.failure_slot());
        let callbacks = gst_app::AppSinkCallbacks::builder()
            .new_sample(move |sink| {
                let sample = sink.pull_sample().map_err(|_| gst::FlowError::Eos)?;
                let fingerprint = Fingerprint::of_sample(&sample).ok_or_else(|| {
                    failure_slot.set(internal("a decoded frame cannot be fingerprinted"))
                })?;
                let at = sample_time(&sample).and_then(|ns| u64::try_from(ns).ok());
                let number = at.map_or(u64::MAX, |at| rate.ns_to_frame(at));
                found.lock().push((number, fingerprint));
                Ok(gst::FlowSuccess::Ok)
            })
            .build();
        running.sink(0)?.set_callbacks(callbacks);
        running.play()?;
        Ok(Self {
            running,
            feed: Feed { source, rate },
            decoded,
        })
    }

    pub(super) fn feed(&self) -> Feed {
        self.feed.clone()
    }

    /// Fails if the decoder has failed. The feed then blocks until this is dropped.
    pub(super) fn check(&self) -> Result<(), Failure> {
        self.running.drain_bus()
    }

    /// Waits until all frames are decoded.
    pub(super) fn finish(self) -> Result<Vec<Decoded>, Failure> {
        // If the decoder has stopped, `run` reports the reason.
        let _ended = self.feed.source.end_of_stream();
        self.running.run(|| true)?;
        Ok(std::mem::take(&mut *self.decoded.lock()))
    }
}

impl Feed {
    /// Sets the format of the frames. Must be called first.
    pub(super) fn set_caps(&self, caps: &gst::Caps) {
        self.source.set_caps(Some(caps));
    }

    /// Queues an encoded frame, and blocks while the queue is full. `number` is unique, and
    /// gives the display order if the codec reorders frames.
    pub(super) fn push(&self, number: u64, data: Vec<u8>) -> Result<(), Failure> {
        let mut buffer = gst::Buffer::from_mut_slice(data);
        let (start, end) = (
            self.rate.frame_to_ns(number),
            self.rate.frame_to_ns(number + 1),
        );
        let fields = buffer.make_mut();
        fields.set_pts(gst::ClockTime::from_nseconds(start));
        fields.set_duration(gst::ClockTime::from_nseconds(end - start));
        let pushed = self.source.push_buffer(buffer);
        pushed
            .map(drop)
            .map_err(|error| internal(&format!("the decoder has stopped: {error}")))
    }
}

/// Compares `decoded` with `inputs`, the fingerprints of the encoders' input. Parallel encoders
/// finish their frames out of order, so `numbers` has the number in the feed of each input.
pub(super) fn compare(inputs: &[Fingerprint], numbers: &[u64], decoded: &[Decoded]) -> Comparison {
    let mut by_number = decoded.to_vec();
    by_number.sort_unstable_by_key(|(number, _)| *number);
    let mut comparison = Comparison {
        encoded: numbers.len() as u64,
        decoded: decoded.len() as u64,
        ..Comparison::default()
    };
    for (position, (input, number)) in (0..).zip(inputs.iter().zip(numbers)) {
        let found = by_number.binary_search_by_key(number, |(number, _)| *number);
        if found.is_ok_and(|index| input.is_similar_to(&by_number[index].1)) {
            comparison.alike += 1;
        } else {
            comparison.first_mismatch.get_or_insert(position);
        }
    }
    comparison
}

#[cfg(test)]
mod tests {
    use protocol::preset::EditCodec;

    use super::*;
    use crate::jobs::proxy::pipeline::readback;

    fn grey(level: u8) -> Fingerprint {
        gst::init().unwrap();
        let info = gst_video::VideoInfo::builder(gst_video::VideoFormat::I420, 64, 64);
        let info = info.build().unwrap();
        let buffer = gst::Buffer::from_mut_slice(vec![level; info.size()]);
        let frame = gst_video::VideoFrameRef::from_buffer_ref_readable(&buffer, &info);
        Fingerprint::of(&frame.unwrap()).unwrap()
    }

    #[test]
    fn each_frame_is_compared_with_its_own_input() {
        let inputs = [40, 80, 120].map(grey);
        // The second frame was finished first.
        let result = |decoded: &[(u64, u8)]| {
            let decoded = decoded.iter().map(|&(number, level)| (number, grey(level)));
            let found = compare(&inputs, &[1, 0, 2], &decoded.collect::<Vec<_>>());
            assert_eq!(found.encoded, 3);
            (found.decoded, found.alike, found.first_mismatch)
        };
        assert_eq!(result(&[(0, 81), (1, 40), (2, 118)]), (3, 3, None));
        assert_eq!(result(&[(0, 40), (1, 80), (2, 120)]), (3, 1, Some(0)));
        assert_eq!(result(&[(0, 80), (1, 40), (2, 16)]), (3, 2, Some(2)));
        assert_eq!(result(&[(1, 40), (2, 120)]), (2, 2, Some(1)));
        assert_eq!(result(&[(0, 80), (1, 40), (1, 40)]), (3, 2, Some(2)));
    }

    #[test]
    fn a_failed_decoder_is_reported_and_releases_the_encoders() {
        gst::init().unwrap();
        let rate = FrameRate::new(25, 1).unwrap();
        let readback = Readback::start(&readback(EditCodec::DnxhrLb, 2), rate).unwrap();
        let feed = readback.feed();
        feed.set_caps(&gst::Caps::new_empty_simple("video/x-prores"));
        let encoder = std::thread::spawn(move || {
            (0..1000).try_for_each(|number| feed.push(number, vec![0; 1 << 20]))
        });
        while readback.check().is_ok() {
            std::thread::yield_now();
        }
        drop(readback);
        assert!(encoder.join().unwrap().is_err());
    }
}
