//! Decodes the encoded frames of a file, and compares each with the frame that went into the encoder.
//!
//! Decoding runs alongside encoding, so it uses the cores that the source's decoder leaves idle.

use std::sync::Arc;

use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::{FrameRate, Resolution};

use super::file::mismatch;
use crate::base::pipeline::{
    Running, app_sink, app_source, chain, internal, on_buffer, sample_time,
};
use crate::decode;
use crate::decode::fingerprint::Fingerprint;
use crate::encode::file::{FileEncoder, Packet, THREADS_MAX};
use crate::source::codec::VideoCodec;

/// The fingerprints of the raw frames that pass a pad. Formats that pack their samples have none.
#[derive(Debug)]
pub(crate) struct Recorder(Arc<Mutex<Vec<Fingerprint>>>);

impl Recorder {
    pub(crate) fn attach(pad: &gst::Pad) -> Self {
        let fingerprints = Arc::new(Mutex::new(Vec::new()));
        let recorded = Arc::clone(&fingerprints);
        on_buffer(pad, move |pad, buffer| {
            recorded.lock().extend(Fingerprint::at_pad(pad, buffer));
        });
        Self(fingerprints)
    }

    pub(crate) fn take(self) -> Vec<Fingerprint> {
        std::mem::take(&mut self.0.lock())
    }
}

/// Checks that no frame has turned black on its way to the encoder.
pub(crate) fn check_not_black(
    sources: &[Fingerprint],
    inputs: &[Fingerprint],
) -> Result<(), Failure> {
    let mut pairs = sources.iter().zip(inputs);
    match pairs.position(|(source, input)| source.is_black_in(input)) {
        Some(frame) => Err(mismatch(format!(
            "frame {frame} is black, unlike its source"
        ))),
        None => Ok(()),
    }
}

/// Decodes and fingerprints the packets of its [`Feed`].
#[derive(Debug)]
pub(crate) struct Readback {
    /// `None` for ProRes, which the feed decodes itself.
    running: Option<Running>,
    feed: Arc<Feed>,
}

/// The input of a [`Readback`], which all lanes share.
#[derive(Debug)]
pub(crate) struct Feed {
    source: Option<gst_app::AppSrc>,
    rate: FrameRate,
    size: Resolution,
    is_reordered: bool,
    /// The time of each packet, and its number for the decoder. Lanes finish their frames out of order,
    /// which a decoder would take for broken timestamps.
    numbers: Mutex<Vec<(u64, u64)>>,
    /// The number and the fingerprint of each decoded frame.
    decoded: Arc<Mutex<Vec<(u64, Fingerprint)>>>,
}

impl Readback {
    pub(crate) fn start(encoder: &FileEncoder<'_>) -> Result<Self, Failure> {
        let (rate, family) = (encoder.video.frame_rate, encoder.family());
        let codec = VideoCodec::named(family).filter(|_| family != "prores");
        let threads = (encoder.threads / 2).clamp(1, THREADS_MAX);
        let pipeline =
            codec.map(|it| chain![app_source(), decode::for_codec(it, threads), app_sink(0, 8)]);
        let running = pipeline.as_ref().map(Running::build).transpose()?;

        let decoded = Arc::new(Mutex::new(Vec::new()));
        if let Some(running) = &running {
            let decoded = Arc::clone(&decoded);
            running.on_sample(0, move |sample| {
                let fingerprint = Fingerprint::of_sample(&sample);
                let at_ns = sample_time(&sample).and_then(|ns| u64::try_from(ns).ok());
                // A frame that is left out here fails the comparison.
                decoded
                    .lock()
                    .extend(at_ns.map(|ns| rate.ns_to_frame(ns)).zip(fingerprint));
                Ok(())
            })?;
            running.play()?;
        }

        let feed = Arc::new(Feed {
            source: running.as_ref().map(Running::app_source).transpose()?,
            rate,
            size: encoder.size,
            is_reordered: encoder.codec.is_review(),
            numbers: Mutex::default(),
            decoded,
        });
        Ok(Self { running, feed })
    }

    pub(crate) fn feed(&self) -> Arc<Feed> {
        Arc::clone(&self.feed)
    }

    /// Fails if the decoder has failed. The feed then blocks until this is dropped.
    pub(crate) fn check(&self) -> Result<(), Failure> {
        self.running.as_ref().map_or(Ok(()), Running::drain_bus)
    }

    /// Waits until all packets are decoded, and compares them with `inputs`, which are in display order.
    pub(crate) fn finish(self, inputs: &[Fingerprint]) -> Result<(), Failure> {
        if let Some((running, source)) = self.running.as_ref().zip(self.feed.source.as_ref()) {
            // If the decoder has stopped, `run` reports the reason.
            let _ended = source.end_of_stream();
            running.run(|| true)?;
        }
        compare(
            inputs,
            &mut self.feed.numbers.lock(),
            &mut self.feed.decoded.lock(),
        )
    }
}

impl Feed {
    /// Decodes or queues `packet`, and blocks while the queue is full.
    pub(crate) fn push(&self, packet: Packet) -> Result<(), Failure> {
        let mut numbers = self.numbers.lock();
        let number = if self.is_reordered {
            self.rate.ns_to_frame(packet.at_ns)
        } else {
            numbers.len() as u64
        };
        numbers.push((packet.at_ns, number));

        let Some(source) = &self.source else {
            drop(numbers);
            let fingerprint = fingerprint_of_prores(&packet.data, self.size);
            self.decoded
                .lock()
                .extend(fingerprint.map(|it| (number, it)));
            return Ok(());
        };

        if numbers.len() == 1 {
            source.set_caps(Some(&packet.caps));
        }
        let [start, end] = [number, number + 1].map(|it| self.rate.frame_to_ns(it));
        let mut buffer = gst::Buffer::from_mut_slice(packet.data);
        let fields = buffer.make_mut();
        fields.set_pts(gst::ClockTime::from_nseconds(start));
        fields.set_duration(gst::ClockTime::from_nseconds(end - start));

        let pushed = source.push_buffer(buffer).map(drop);
        pushed.map_err(|error| internal(&format!("the decoder has stopped: {error}")))
    }
}

/// Reads every codeword of a ProRes frame; `None` if one is invalid, or the frame has another size.
fn fingerprint_of_prores(data: &[u8], size: Resolution) -> Option<Fingerprint> {
    let frame = prores::decode::Frame::parse(data).ok()?;
    let (width, height) = frame.coded_size();
    if [width, height].map(u32::from) != [size.width, size.height] {
        return None;
    }

    let [columns, lines] = [width, height].map(|side| Fingerprint::positions(side.into()));
    Fingerprint::of_samples(&frame.verify(&columns, &lines).ok()?)
}

/// Checks that every packet was decoded once, and looks like the input at its position.
fn compare(
    inputs: &[Fingerprint],
    numbers: &mut [(u64, u64)],
    decoded: &mut [(u64, Fingerprint)],
) -> Result<(), Failure> {
    let (count, all) = (decoded.len(), inputs.len());
    if [count, numbers.len()] != [all; 2] {
        return Err(mismatch(format!(
            "only {count} of its {all} frames can be decoded"
        )));
    }

    numbers.sort_unstable();
    decoded.sort_unstable_by_key(|(number, _)| *number);
    let differs = |(input, (_, number)): (&Fingerprint, &(u64, u64))| {
        let found = decoded.binary_search_by_key(number, |(number, _)| *number);
        !found.is_ok_and(|index| input.is_similar_to(&decoded[index].1))
    };
    match inputs.iter().zip(&*numbers).position(differs) {
        Some(frame) => Err(mismatch(format!("frame {frame} of {all} looks different"))),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use protocol::media::probe::{Colour, VideoTrack};
    use protocol::preset::EditCodec;
    use testkit_base::samples::resolution;

    use super::*;
    use crate::base::fixtures::probe;

    fn grey(level: u8) -> Fingerprint {
        Fingerprint::of_samples(&[level; 64 * 64]).unwrap()
    }

    fn encoder(codec: EditCodec, video: &VideoTrack) -> FileEncoder<'_> {
        gst::init().unwrap();
        FileEncoder {
            codec,
            source_rate: None,
            video,
            size: resolution(256, 128),
            colour: Colour::default(),
            frames: 1,
            threads: 2,
            hardware: None,
        }
    }

    #[test]
    fn each_frame_is_compared_with_its_own_input() {
        // The second frame was finished first.
        let check = |decoded: &[(u64, u8)], expected: Option<&str>| {
            let mut decoded: Vec<_> = decoded
                .iter()
                .map(|&(at, level)| (at, grey(level)))
                .collect();
            let mut numbers = [(40, 0), (0, 1), (80, 2)];

            let result = compare(&[40, 80, 120].map(grey), &mut numbers, &mut decoded);
            assert_eq!(result.err(), expected.map(mismatch));
        };

        check(&[(0, 81), (1, 40), (2, 118)], None);
        check(
            &[(0, 40), (1, 80), (2, 120)],
            Some("frame 0 of 3 looks different"),
        );
        check(
            &[(0, 80), (1, 40), (2, 16)],
            Some("frame 2 of 3 looks different"),
        );
        check(
            &[(0, 80), (1, 40), (1, 40)],
            Some("frame 2 of 3 looks different"),
        );
        check(
            &[(1, 40), (2, 120)],
            Some("only 2 of its 3 frames can be decoded"),
        );
    }

    #[test]
    fn a_truncated_prores_frame_fails() {
        let probe = probe();
        let encoder = encoder(EditCodec::ProresHq, &probe.video);
        let info = gst_video::VideoInfo::builder(gst_video::VideoFormat::I42210le, 256, 128);
        let info = info.build().unwrap();
        let mut frame = gst::Buffer::from_mut_slice(512_u16.to_le_bytes().repeat(info.size() / 2));
        frame.make_mut().set_pts(gst::ClockTime::ZERO);
        let segment = gst::FormattedSegment::<gst::ClockTime>::new();
        let caps = info.to_caps().unwrap();
        let sample = gst::Sample::builder()
            .buffer(&frame)
            .caps(&caps)
            .segment(&segment)
            .build();

        for (lost_bytes, is_valid) in [(0, true), (9, false)] {
            let mut packet = encoder.packer().packet(&sample).unwrap();
            packet.data.truncate(packet.data.len() - lost_bytes);

            let readback = Readback::start(&encoder).unwrap();
            readback.feed().push(packet).unwrap();
            assert_eq!(readback.finish(&[grey(128)]).is_ok(), is_valid);
        }
    }

    #[test]
    fn a_failed_decoder_is_reported_and_releases_the_encoders() {
        let probe = probe();
        let readback = Readback::start(&encoder(EditCodec::DnxhrLb, &probe.video)).unwrap();
        let feed = readback.feed();
        let packet = |at_ns| Packet {
            data: vec![0; 1 << 20],
            at_ns,
            is_keyframe: true,
            caps: gst::Caps::new_empty_simple("video/x-prores"),
        };

        let lane = std::thread::spawn(move || (0..1000).try_for_each(|at| feed.push(packet(at))));
        while readback.check().is_ok() {
            std::thread::yield_now();
        }
        drop(readback);
        assert!(lane.join().unwrap().is_err());
    }
}
