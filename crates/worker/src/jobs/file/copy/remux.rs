//! Remuxes a video stream to a temporary MOV file, whose index allows cutting.
//!
//! The stream is read from its start, because its frames can only be numbered by counting. Frames
//! well before the in point are discarded while reading, so that the temporary files do not grow
//! with the length of the video.

use std::sync::Arc;

use container::image_metadata::{CodecSetup, StaticHdr};
use container::mp4::cut::{Cut, TrackCut};
use container::mp4::fourcc;
use container::mp4::mov_tracks::{self, Coding, VideoDescription};
use container::mp4::random_access::FrameIndex;
use container::mp4::samples::{MAX_FRAMES, Sample};
use container::mp4::write::{Brand, FileLayout};
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::probe::Probe;

use crate::base::pipeline::{
    Pipeline, app_sink, caps, chain, codec_data, internal, sample_bytes, sample_time,
};
use crate::decode::{self, elements::entry};
use crate::jobs::fallback::Progress;
use crate::source::demuxed_video::keeps_leading_frames;
use crate::source::sample_reader::unreadable;
use crate::source::window::Seekable;
use crate::source::{Input, Part, read_index};
use crate::write::file::{self, VIRTUAL_FILE, cannot_cut, parse_movie};
use crate::write::output::{Output, Stream};

/// Reorder window: this many frames after the out point in decoding order can still be displayed
/// before it.
const REORDER_FRAMES: u64 = 64;
/// Minimum size of a [`Group`] before the in point. Once a group is this large, the next keyframe
/// starts a new one.
const GROUP_MIN_BYTES: u64 = 4 << 20;

/// The frames around a subclip, as a MOV file.
pub(crate) struct Remuxed {
    path: String,
    /// The source frame with which it starts.
    first: u64,
    pub(super) moov: Vec<u8>,
    /// The number of frames that it shows.
    pub(super) count: u64,
}

impl Remuxed {
    pub(crate) fn part(&self) -> Part<'_> {
        Part {
            path: &self.path,
            first: self.first,
        }
    }
}

/// Remuxes what `frames` of an H.264 or HEVC stream need; `None` if they can't be copied.
pub(crate) fn video(
    input: Input<'_>,
    mut frames: FrameRange,
    scratch: &Output,
    progress: Progress<'_>,
) -> Result<Option<Remuxed>, Failure> {
    let probe = input.probe;
    // The stream can still have the leading frames of its first GOP.
    let leading = probe.found.lead_in.leading.len() as u64 * u64::from(keeps_leading_frames(probe));
    (frames.start, frames.end) = (frames.start + leading, frames.end + leading);
    let read_end = frames.end.saturating_add(REORDER_FRAMES);

    crate::init_gstreamer()?;
    let running = decode::open(input, &pipeline(&probe.video.codec), None)?;
    let remuxer = Arc::new(Mutex::new(Remuxer {
        times_ns: Seekable::mxf_times_ns(input, read_end)?,
        frames,
        scratch: scratch.clone(),
        groups: Vec::new(),
        arrived: 0,
        discarded_until_ns: -1,
        record: None,
        can_copy: true,
        is_done: false,
    }));
    let sink = Arc::clone(&remuxer);
    running.on_sample(0, move |sample| sink.lock().take(&sample))?;

    running.run(|| {
        let remuxer = remuxer.lock();
        progress(remuxer.arrived, read_end);
        !remuxer.is_done
    })?;
    drop(running);

    // If the stream has ended, it must have as many frames as the probe has counted, or their numbers
    // don't match.
    let mut remuxer = remuxer.lock();
    remuxer.can_copy &= remuxer.is_done || remuxer.arrived == probe.source_frames() + leading;
    remuxer.finish(probe, leading)
}

/// Outputs the coded frames as MOV samples, one in each buffer.
fn pipeline(codec: &str) -> Pipeline {
    let (parser, media_type, format) = match codec {
        "h264" => ("h264parse", "video/x-h264", "avc"),
        _ => ("h265parse", "video/x-h265", "hvc1"),
    };
    let samples = caps(media_type)
        .with("stream-format", format)
        .with("alignment", "au");
    chain![entry(), parser, samples, app_sink(0, 32)]
}

/// A temporary file with a run of frames that starts with a keyframe.
struct Group {
    folder: Output,
    stream: Stream,
    /// Their offsets count from the start of the group, and their times are in nanoseconds.
    samples: Vec<Sample>,
}

impl Group {
    fn size_bytes(&self) -> u64 {
        self.samples
            .last()
            .map_or(0, |last| last.offset + u64::from(last.size))
    }
}

struct Remuxer {
    /// Replaces the demuxer's timestamps, in decoding order.
    times_ns: Option<Vec<u64>>,
    frames: FrameRange,
    scratch: Output,
    groups: Vec<Group>,
    /// Number of frames received so far, including discarded ones.
    arrived: u64,
    /// The latest time of a discarded frame.
    discarded_until_ns: i64,
    /// Parameter sets: the `avcC` or `hvcC` record.
    record: Option<Vec<u8>>,
    can_copy: bool,
    is_done: bool,
}

impl Remuxer {
    fn take(&mut self, sample: &gst::Sample) -> Result<(), Failure> {
        let number = self.arrived;
        let kept: usize = self.groups.iter().map(|group| group.samples.len()).sum();
        self.is_done |=
            number >= self.frames.end.saturating_add(REORDER_FRAMES) || kept >= MAX_FRAMES;
        if self.is_done {
            return Ok(());
        }

        let is_delta =
            |buffer: &gst::BufferRef| buffer.flags().contains(gst::BufferFlags::DELTA_UNIT);
        let (data, sync) = (
            sample_bytes(sample)?,
            !sample.buffer().is_some_and(is_delta),
        );
        let record = sample.caps().and_then(codec_data);
        if number == 0 && sync {
            self.record.clone_from(&record);
        }

        // A stream must be decoded instead if it starts without a keyframe, has no timestamps, or
        // changes its parameter sets.
        let time = self
            .time_ns(sample)
            .filter(|_| record.is_some() && record == self.record);
        let Some((time, size)) = time.zip(u32::try_from(data.len()).ok()) else {
            (self.can_copy, self.is_done) = (false, true);
            return Ok(());
        };

        // Nothing is discarded after the in point, so one group is enough from there on.
        let is_full = |open: &Group| open.size_bytes() >= GROUP_MIN_BYTES;
        let can_split = sync && number <= self.frames.start;
        if self
            .groups
            .last()
            .is_none_or(|open| can_split && is_full(open))
        {
            self.begin_group()?;
        }

        let group = self.groups.last_mut().expect("a group has begun");
        group.samples.push(Sample {
            decode_time: 0,
            time,
            duration: 1,
            offset: group.size_bytes(),
            size,
            sync,
        });
        self.arrived += 1;
        group.stream.write(&data)
    }

    fn time_ns(&self, sample: &gst::Sample) -> Option<i64> {
        match &self.times_ns {
            Some(times) => i64::try_from(*times.get(usize::try_from(self.arrived).ok()?)?).ok(),
            None => sample_time(sample).filter(|at| *at >= 0),
        }
    }

    /// Keeps the previous group, because frames that are shown before a keyframe can refer to it.
    fn begin_group(&mut self) -> Result<(), Failure> {
        if self.groups.len() == 2 {
            let gone = self.groups.remove(0);
            let times = gone.samples.iter().map(|sample| sample.time);
            self.discarded_until_ns = times.fold(self.discarded_until_ns, i64::max);
            gone.folder.remove()?;
        }

        let folder = self.scratch.subfolder(&format!("group{}", self.arrived))?;
        self.groups.push(Group {
            stream: folder.stream()?,
            folder,
            samples: Vec::new(),
        });
        Ok(())
    }

    /// Writes all kept frames to one file with an index, which hides the stream's `leading` frames.
    fn finish(&mut self, probe: &Probe, leading: u64) -> Result<Option<Remuxed>, Failure> {
        let (mut files, mut parts, mut samples, mut base) = (Vec::new(), Vec::new(), Vec::new(), 0);
        for group in self.groups.drain(..) {
            let size_bytes = group.size_bytes();
            samples.extend(group.samples.iter().map(|sample| Sample {
                offset: base + sample.offset,
                ..*sample
            }));
            parts.push((files.len(), 0..size_bytes));
            files.push(
                group
                    .folder
                    .open(&group.stream.finish("frames", "bin")?)?
                    .into(),
            );
            base += size_bytes;
        }

        // No two frames can have the same time, and none can be shown before a discarded one.
        let mut times: Vec<i64> = samples.iter().map(|sample| sample.time).collect();
        times.sort_unstable();
        let is_ordered =
            times.first() > Some(&self.discarded_until_ns) && times.is_sorted_by(|a, b| a < b);
        let (video, count) = (&probe.video, times.len() as u64);
        let (FrameRange { start, end }, discarded) = (self.frames, self.arrived - count);
        let can_copy = self.can_copy && is_ordered && discarded <= start && end <= self.arrived;
        let Some(code) = fourcc::of(video, &CodecSetup::default(), &[]).filter(|_| can_copy) else {
            return Ok(None);
        };

        let description = VideoDescription {
            coding: Coding::Copied(code, StaticHdr::default()),
            size: video.coded,
            timescale: video.frame_rate.num(),
            source: probe,
            colour: video.colour,
            record: self.record.as_deref(),
        };
        let described = mov_tracks::index(Some(&description), &[]);
        let movie = parse_movie(&described)?;
        let track = movie.video().ok_or_else(|| internal("no video track"))?;

        let ticks = video.frame_rate.den();
        let index = FrameIndex::of_all(samples).with_frame_duration(ticks);
        let hidden = leading.saturating_sub(discarded);
        let [start, shown] = [hidden, count - hidden].map(|frames| frames * u64::from(ticks));
        let all = TrackCut::of_frames(track, index.samples(), start.cast_signed(), shown);
        let mut all = all.map_err(cannot_cut)?;
        all.set_file(VIRTUAL_FILE);
        let mut layout =
            FileLayout::of(&Cut::of_video(all), Brand::Mov, None).map_err(cannot_cut)?;
        layout.resolve(VIRTUAL_FILE, &parts);

        let mut stream = self.scratch.stream()?;
        file::write(&layout, &files, &mut stream, &mut |_, _| ())?;
        let object = stream.finish("remuxed", "mov")?;
        let path = self.scratch.path(&object);
        let moov = read_index(&path).map_err(|error| unreadable(&error))?;

        Ok(Some(Remuxed {
            path,
            first: discarded.saturating_sub(leading),
            moov: moov.unwrap_or_default(),
            count: count - hidden,
        }))
    }
}
