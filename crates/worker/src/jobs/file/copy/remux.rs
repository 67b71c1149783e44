//! Remuxes a video stream to a temporary MOV file, whose index allows cutting.
//!
//! The stream is read from its start, because its frames can only be numbered by counting. Frames
//! well before the in point are discarded while reading, so that the temporary files do not grow
//! with the length of the video.

use std::fs::File;
use std::sync::Arc;

use container::image_metadata::{CodecSetup, StaticHdr};
use container::mp4::cut::{self, Cut, TrackCut};
use container::mp4::fourcc;
use container::mp4::mov_tracks::{self, Coding};
use container::mp4::random_access::FrameIndex;
use container::mp4::samples::{MAX_FRAMES, Sample};
use container::mp4::write::{Brand, FileLayout};
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::probe::Probe;

use crate::base::pipeline::{Pipeline, app_sink, caps, chain, codec_data, internal, sample_time};
use crate::decode::{self, elements::entry};
use crate::jobs::fallback::Progress;
use crate::source::Input;
use crate::source::demuxed_video::keeps_leading_frames;
use crate::source::window::Seekable;
use crate::write::file::{self, VIRTUAL_FILE, parse_movie, read_moov};
use crate::write::output::{Output, Stream};

/// Reorder window: this many frames after the out point in decoding order can still be displayed
/// before it.
const REORDER_FRAMES: u64 = 64;
/// Minimum size of a [`Group`] before the in point. Once a group is this large, the next keyframe
/// starts a new one.
const GROUP_MIN_BYTES: u64 = 4 << 20;

/// The frames around a subclip, as a MOV file.
pub(super) struct Remuxed {
    pub(super) file: File,
    pub(super) moov: Vec<u8>,
    /// The number of frames in the file.
    pub(super) count: u64,
    /// The subclip's frames, counted from the start of the file.
    pub(super) frames: FrameRange,
}

/// Remuxes what `frames` of an H.264 or HEVC stream need; `None` if they can't be copied.
pub(super) fn video(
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
        coded_frames: Vec::new(),
        discarded: Discarded::default(),
        record: None,
        can_copy: true,
        is_done: false,
    }));
    let sink = Arc::clone(&remuxer);
    running.on_sample(0, move |sample| sink.lock().take(&sample))?;

    let mut reached_end = true;
    running.run(|| {
        let remuxer = remuxer.lock();
        progress(remuxer.arrived(), read_end);
        reached_end = !remuxer.is_done;
        reached_end
    })?;
    drop(running);

    // If the stream has ended, it must have as many frames as the probe has counted, or their numbers
    // don't match.
    let mut remuxer = remuxer.lock();
    remuxer.can_copy &= !reached_end || remuxer.arrived() == probe.video.frames + leading;
    remuxer.finish(probe)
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

/// A coded frame.
#[derive(Debug, Clone, Copy)]
struct CodedFrame {
    at_ns: i64,
    sync: bool,
    size: u32,
}

/// A temporary file with a run of frames that starts with a keyframe.
struct Group {
    folder: Output,
    stream: Stream,
    bytes: u64,
    /// Number of its first frame, in decoding order from the start of the stream.
    first: u64,
}

/// Frames that were discarded.
#[derive(Debug, Default)]
struct Discarded {
    coded_frames: u64,
    latest_ns: Option<i64>,
}

struct Remuxer {
    /// Replaces the demuxer's timestamps, in decoding order.
    times_ns: Option<Vec<u64>>,
    frames: FrameRange,
    scratch: Output,
    groups: Vec<Group>,
    coded_frames: Vec<CodedFrame>,
    discarded: Discarded,
    /// Parameter sets: the `avcC` or `hvcC` record.
    record: Option<Vec<u8>>,
    can_copy: bool,
    is_done: bool,
}

impl Remuxer {
    /// Number of frames received so far, including discarded ones.
    fn arrived(&self) -> u64 {
        self.discarded.coded_frames + self.coded_frames.len() as u64
    }

    fn take(&mut self, sample: &gst::Sample) -> Result<(), Failure> {
        if !self.can_copy || self.is_done {
            self.is_done = true;
            return Ok(());
        }
        let number = self.arrived();
        if number >= self.frames.end.saturating_add(REORDER_FRAMES)
            || self.coded_frames.len() >= MAX_FRAMES
        {
            self.is_done = true;
            return Ok(());
        }
        let buffer = sample.buffer();
        let buffer = buffer.ok_or_else(|| internal("a frame has no buffer"))?;
        let sync = !buffer.flags().contains(gst::BufferFlags::DELTA_UNIT);
        let record = sample.caps().and_then(codec_data);
        let at_ns = sample_time(sample).filter(|at| *at >= 0);
        let at_ns = self.times_ns.as_ref().map_or(at_ns, |times| {
            let time = times.get(usize::try_from(number).ok()?)?;
            i64::try_from(*time).ok()
        });
        // A stream cannot be copied, and must be decoded instead, if it has no timestamps or its
        // parameter sets change.
        let known = self
            .record
            .get_or_insert_with(|| record.clone().unwrap_or_default());
        let (Some(at_ns), true) = (
            at_ns,
            record.as_ref() == Some(known) && (number > 0 || sync),
        ) else {
            self.can_copy = false;
            return Ok(());
        };
        let data = buffer
            .map_readable()
            .map_err(|error| internal(&error.to_string()))?;
        let size = u32::try_from(data.len())
            .map_err(|_| internal("a coded frame is larger than 4 GiB"))?;
        if self.begins_group(number, sync) {
            self.begin(number)?;
        }
        let group = self.groups.last_mut();
        let group = group.ok_or_else(|| internal("a frame arrived before the first GOP"))?;
        group.stream.write(&data)?;
        self.coded_frames.push(CodedFrame { at_ns, sync, size });
        group.bytes += u64::from(size);
        Ok(())
    }

    /// Whether frame `number` starts a new group. Nothing is discarded after the in point, so one
    /// group is enough from there on.
    fn begins_group(&self, number: u64, sync: bool) -> bool {
        let Some(open) = self.groups.last() else {
            return true;
        };
        sync && number <= self.frames.start && open.bytes >= GROUP_MIN_BYTES
    }

    fn begin(&mut self, number: u64) -> Result<(), Failure> {
        // A group is kept until the second group after it has started: frames displayed before a
        // keyframe may refer to frames before it.
        while let [_, second, ..] = self.groups.as_slice() {
            let count = second.first - self.discarded.coded_frames;
            self.discarded.coded_frames = second.first;
            let gone = self
                .coded_frames
                .drain(..usize::try_from(count).unwrap_or(0));
            let latest_ns = gone.map(|frame| frame.at_ns).max();
            self.discarded.latest_ns = self.discarded.latest_ns.max(latest_ns);
            self.groups.remove(0).folder.remove()?;
        }

        let folder = self.scratch.subfolder(&format!("group{number}"))?;
        self.groups.push(Group {
            stream: folder.stream()?,
            folder,
            bytes: 0,
            first: number,
        });
        Ok(())
    }

    /// Writes the MOV file once all required frames have been received.
    fn finish(&mut self, probe: &Probe) -> Result<Option<Remuxed>, Failure> {
        let before = self.discarded.coded_frames;
        let mut times: Vec<i64> = self
            .coded_frames
            .iter()
            .map(|coded_frame| coded_frame.at_ns)
            .collect();
        times.sort_unstable();
        let times_increase = times.windows(2).all(|pair| pair[0] < pair[1]);
        let ordered = match (self.discarded.latest_ns, times.first()) {
            (Some(latest), Some(first)) => latest < *first,
            (None, Some(_)) => true,
            (_, None) => false,
        };
        let (count, FrameRange { start, end }) = (times.len() as u64, self.frames);
        if !(self.can_copy && times_increase && ordered && before <= start && end <= before + count)
        {
            return Ok(None);
        }

        let Some(mut file) = self.write_movie(probe)? else {
            return Ok(None);
        };
        let (start, end) = (start - before, end - before);
        Ok(Some(Remuxed {
            moov: read_moov(&mut file).map_err(|error| internal(&error))?,
            file,
            count,
            frames: FrameRange { start, end },
        }))
    }

    /// Writes all kept frames to one file with an index.
    fn write_movie(&mut self, probe: &Probe) -> Result<Option<File>, Failure> {
        let video = &probe.video;
        let rate = video.frame_rate;
        let timescale = rate.num();
        let record = self.record.clone().unwrap_or_default();
        let Some(code) = fourcc::of(video, &CodecSetup::default(), &[]) else {
            return Ok(None);
        };
        let coding = Coding::Copied(code, StaticHdr::default());
        let described = mov_tracks::index(
            Some(&mov_tracks::VideoDescription {
                coding,
                size: video.coded,
                timescale,
                source: probe,
                colour: video.colour,
                record: Some(&record),
            }),
            &[],
        );
        let movie = parse_movie(&described)?;
        let track = movie.video().ok_or_else(|| internal("no video track"))?;

        let (mut files, mut pieces) = (Vec::new(), Vec::new());
        for group in self.groups.drain(..) {
            let object = group.stream.finish("pictures", "bin")?;
            pieces.push((files.len(), 0..group.bytes));
            files.push(group.folder.open(&object)?.into());
        }
        let samples = self.coded_frames.iter().scan(0, |end, coded_frame| {
            Some(Sample {
                decode_time: 0,
                time: coded_frame.at_ns,
                duration: 1,
                offset: std::mem::replace(end, *end + u64::from(coded_frame.size)),
                size: coded_frame.size,
                sync: coded_frame.sync,
            })
        });
        let index = FrameIndex::of_all(samples.collect()).with_frame_duration(rate.den());

        let to_failure = |error: cut::Error| internal(&error.to_string());
        let shown = self.coded_frames.len() as u64 * u64::from(rate.den());
        let mut frames =
            TrackCut::of_frames(track, index.samples(), 0, shown).map_err(to_failure)?;
        frames.set_file(VIRTUAL_FILE);
        let layout = FileLayout::of(&Cut::of_video(frames), Brand::Mov, None);
        let mut layout = layout.map_err(to_failure)?;
        layout.resolve(VIRTUAL_FILE, &pieces);

        let mut stream = self.scratch.stream()?;
        file::write(&layout, &files, &mut stream, &mut |_, _| ())?;
        let object = stream.finish("import", "mov")?;
        self.scratch.open(&object).map(Some)
    }
}
