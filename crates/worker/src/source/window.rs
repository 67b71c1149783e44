//! Reads the part of an MXF file or transport stream around a range, starting at a seek point.

use std::fmt::Display;
use std::ops::Range;

use container::Error;
use container::mp4::random_access::FrameIndex;
use container::seek::mxf::{self, PcmTrack};
use container::seek::{Point, SeekIndex, Track, Window, ts};
use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::fallback::index_mismatch;
use protocol::media::probe::Probe;

use super::Input;
use super::original::Original;
use super::sample_reader::{SampleFeed, unreadable};
use crate::base::parser_log;
use crate::base::pipeline::internal;
use crate::source::frame_map::Starts;

/// A source whose probe result has seek points.
#[derive(Debug)]
pub(crate) struct Seekable<'a> {
    input: Input<'a>,
    pub(super) index: SeekIndex,
}

impl<'a> Seekable<'a> {
    pub(crate) fn of(input: Input<'a>) -> Result<Option<Self>, Failure> {
        let bytes = &input.probe.found.seeking.index;
        if bytes.is_empty() {
            return Ok(None);
        }
        let index = SeekIndex::decode(bytes);
        let index = index.map_err(|error| internal(&error.to_string()))?;
        Ok(Some(Self { input, index }))
    }

    /// Locates the samples that decode to the source frames `frames`.
    pub(super) fn feed(&self, frames: FrameRange) -> Result<SampleFeed, Failure> {
        let video = &self.input.probe.video;
        // H.264 is decoded from one keyframe earlier than other codecs; see `SampleFeed::find_start`.
        let open_gops = if video.codec == "h264" { 2 } else { 1 };
        let (first, window) = self.window(frames, open_gops, &[])?;
        let starts = video.variable_frame_rate;
        let starts = starts.then(|| self.starts_in(first, &window));
        let mut feed = SampleFeed::unlocated(
            self.input.path,
            video.frame_rate,
            caps(&self.index.video.caps)?,
        )?;
        let (first_frame, index) = self.frames_of(first, window);
        feed.first_frame(first_frame, starts);
        feed.stream_start = self.index.points.first().map(|point| point.offset);
        if self.index.packet_bytes > 0 {
            feed.in_packets(self.index.packet_bytes, self.index.video.id);
        }
        let frames = FrameRange {
            start: frames.start - first_frame,
            end: frames.end.saturating_sub(first_frame),
        };
        feed.locate(&index, Some(frames))
    }

    /// Parses the part with the source frames `frames` and the audio tracks at `positions`, whose
    /// samples count from frame 0. Also returns its first point, which is moved back past up to
    /// `open_gops` open GOPs.
    pub(crate) fn window(
        &self,
        frames: FrameRange,
        open_gops: usize,
        positions: &[u16],
    ) -> Result<(Point, Window), Failure> {
        let (first, end) = self.index.around(frames, open_gops);
        let mut window = self.read(first, end, positions)?;

        for audio in window.audio.iter_mut().flatten() {
            let scaled = i128::from(self.pre_charge_ns()) * i128::from(audio.rate);
            let hidden = i64::try_from((scaled + 500_000_000) / 1_000_000_000).unwrap_or(0);
            for packet in &mut audio.packets {
                packet.start -= hidden;
            }
        }
        Ok((first, window))
    }

    /// The frames of a `window` that starts at `first`, and the number in the video of the first one
    /// that isn't hidden.
    pub(super) fn frames_of(&self, first: Point, window: Window) -> (u64, FrameIndex) {
        let start = self.index.pre_charge;
        let end = start + self.input.probe.source_frames();
        let shown = start.saturating_sub(first.frame)..end.saturating_sub(first.frame);

        let index = FrameIndex::of_all(window.samples).showing(shown);
        (first.frame.saturating_sub(start), index)
    }

    /// The duration of the video and audio that are stored before frame 0.
    pub(super) fn pre_charge_ns(&self) -> i64 {
        let rate = self.input.probe.video.frame_rate;
        rate.frame_to_ns(self.index.pre_charge).cast_signed()
    }

    pub(crate) fn audio_track(&self, position: u16) -> Option<&Track> {
        self.index.audio.get(usize::from(position))
    }

    /// The start times of at least the source frames that the output frames `frames` show.
    pub(super) fn starts(&self, frames: FrameRange) -> Result<Starts, Failure> {
        let (first, end) = self.index.around(self.sources(frames), 0);
        Ok(self.starts_in(first, &self.read(first, end, &[])?))
    }

    /// The start times of the frames of an MXF file in decoding order, at least up to frame `end`.
    /// They follow from the frames' own headers, whereas mxfdemux trusts the index table.
    pub(crate) fn mxf_times_ns(input: Input<'_>, end: u64) -> Result<Option<Vec<u64>>, Failure> {
        let Some(seekable) = Seekable::of(input)?.filter(|it| it.index.packet_bytes == 0) else {
            return Ok(None);
        };
        let (first, end) = seekable.index.around(FrameRange { start: 0, end }, 0);
        let frames = FrameIndex::of_all(seekable.read(first, end, &[])?.samples);
        let rate = input.probe.video.frame_rate;
        let times = frames.frames().map(|(frame, _)| rate.frame_to_ns(frame));
        Ok(Some(times.collect()))
    }

    /// Reads the audio tracks at `positions` for at least the range `ns` of the video's timeline.
    pub(super) fn audio(&self, ns: &Range<i64>, positions: &[u16]) -> Result<Window, Failure> {
        let rate = self.input.probe.video.frame_rate;
        let frame = |ns: i64| rate.ns_to_frame(u64::try_from(ns).unwrap_or(0));
        let frames = FrameRange {
            start: frame(ns.start.saturating_sub_unsigned(self.index.skew_ns)),
            end: frame(ns.end.saturating_add_unsigned(self.index.skew_ns)).saturating_add(1),
        };
        let (first, end) = self.index.around(self.sources(frames), 0);
        self.read(first, end, positions)
    }

    /// A range of source frames that contains those that the output frames `frames` show.
    fn sources(&self, frames: FrameRange) -> FrameRange {
        let video = &self.input.probe.video;
        if !video.variable_frame_rate {
            return frames;
        }
        let output = |point: &Point| video.frame_rate.ns_to_frame(point.time_ns);
        let points = || self.index.points.iter();
        let first = points().rfind(|point| output(point) <= frames.start);
        let end = points().find(|point| output(point) >= frames.end);
        FrameRange {
            start: first.map_or(0, |point| point.frame),
            end: end.map_or(u64::MAX, |point| point.frame),
        }
    }

    fn starts_in(&self, first: Point, window: &Window) -> Starts {
        let origin = ts::nanoseconds(self.index.video.first_pts.cast_signed());
        let times = window.times().unwrap_or_default().into_iter();
        Starts {
            first: first.frame,
            ns: times
                .map(|pts| ts::nanoseconds(pts).abs_diff(origin))
                .collect(),
        }
    }

    /// Parses the file from `first` to `end`, with the audio tracks at `positions`.
    fn read(&self, first: Point, end: Option<Point>, positions: &[u16]) -> Result<Window, Failure> {
        let probe = self.input.probe;
        let mut file = Original::open(self.input.path).map_err(|error| unreadable(&error))?;
        // Audio can be stored before the first frame.
        let start = if first.frame == 0 && self.index.packet_bytes > 0 {
            0
        } else {
            first.offset
        };
        let range = start
            ..end
                .map_or(u64::MAX, |end| end.offset)
                .min(file.size_bytes());
        let stored = self.index.pre_charge + probe.source_frames() + self.index.roll_out;
        let frames = end.map_or(stored, |end| end.frame);
        let window = self.parse(&mut file, range, first.frame..frames, positions);
        let irregular = |reason: &dyn Display| {
            index_mismatch(format!(
                "frames {} to {frames} are irregular: {reason}",
                first.frame
            ))
        };
        let window = window.map_err(|error| match error {
            Error::Io(error) => unreadable(&error),
            error => irregular(&error),
        })?;

        let (found, tracks) = (window.samples.len(), window.audio.len());
        if first.frame + found as u64 != frames || tracks != positions.len() {
            return Err(irregular(&format!(
                "the file has {found} frames and {tracks} usable audio tracks there"
            )));
        }
        window.times().map_err(|error| irregular(&error))?;
        if let Some(error) = window.audio.iter().find_map(|audio| audio.as_ref().err()) {
            return Err(irregular(error));
        }
        Ok(window)
    }

    fn parse(
        &self,
        file: &mut Original,
        range: Range<u64>,
        frames: Range<u64>,
        positions: &[u16],
    ) -> Result<Window, Error> {
        let (probe, index) = (self.input.probe, &self.index);
        file.announce(std::iter::once(range.clone()))?;
        let audio = positions.iter().filter_map(|position| {
            let position = usize::from(*position);
            index.audio.get(position).zip(probe.audio.get(position))
        });
        if index.packet_bytes > 0 {
            let audio =
                audio.map(|(track, facts)| (track.id, &*facts.codec, Some(track.first_pts)));
            let streams = ts::Streams {
                packet_bytes: index.packet_bytes,
                video_pid: index.video.id,
                video_codec: &probe.video.codec,
                audio: audio.collect(),
            };
            return ts::window(file, range, &streams);
        }
        let audio = audio.filter_map(|(track, _)| indexed_pcm_track(track));
        // The keyframes don't include the hidden frames, among which a short video can have others.
        let is_all_keyframes = probe.found.keyframes.count == probe.source_frames()
            && (probe.source_frames() > 1 || !index.hides_frames());
        let tracks = mxf::Tracks {
            rate: probe.video.frame_rate,
            video_number: index.video.id,
            video_codec: &probe.video.codec,
            is_intra: probe.video.codec == "h264" && is_all_keyframes,
            audio: audio.collect(),
        };
        Ok(mxf::window(file, range, frames, &tracks, &mut parser_log::skipped)?.0)
    }
}

/// Whether the source is an MXF file with pre-charge or roll-out, which only our own parser reads.
pub(crate) fn hides_frames(probe: &Probe) -> bool {
    SeekIndex::decode(&probe.found.seeking.index).is_ok_and(|index| index.hides_frames())
}

pub(super) fn caps(text: &str) -> Result<gst::Caps, Failure> {
    let caps = text.parse().ok().filter(|caps: &gst::Caps| caps.is_fixed());
    caps.ok_or_else(|| internal("the caps in the seek index are not valid"))
}

/// The MXF track `number`, if it is frame-wrapped PCM (SMPTE ST 382, 6.5) with these `caps`.
pub(crate) fn pcm_track(number: u32, caps: &gst::Caps) -> Option<PcmTrack> {
    let info = gst_audio::AudioInfo::from_caps(caps).ok()?;
    let is_raw = caps.structure(0)?.name() == "audio/x-raw";
    (is_raw && matches!(number.to_be_bytes(), [0x16, _, 1 | 3, _])).then(|| PcmTrack {
        number,
        rate: info.rate(),
        sample_bytes: info.bpf(),
    })
}

/// Like [`pcm_track`] for a track of a seek index. It doesn't need GStreamer, which a pull avoids.
fn indexed_pcm_track(track: &Track) -> Option<PcmTrack> {
    // A format such as `S24LE` or `S24_32LE` ends with the number of bits that a sample occupies.
    let format = track.caps_field("format")?.rsplit('_').next()?;
    let bits: u32 = format.trim_matches(char::is_alphabetic).parse().ok()?;
    let channels: u32 = track.caps_field("channels")?.parse().ok()?;

    Some(PcmTrack {
        number: track.id,
        rate: track.caps_field("rate")?.parse().ok()?,
        sample_bytes: channels.checked_mul(bits / 8)?,
    })
}
