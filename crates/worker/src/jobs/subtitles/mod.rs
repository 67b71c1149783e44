//! Extracts text subtitles from a file as WebVTT.
//!
//! A damaged track yields fewer cues but never fails the video. All readable cues are shown.

pub(crate) mod caption_tracks;
pub mod text;

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::Context as _;
use container::mp4::movie::Movie;
use container::mp4::timed_text;
use container::mxf;
use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::SUBTITLE_SEGMENT_MS;
use protocol::media::manifest::{Manifest, Subtitles, TextSegment};
use protocol::media::probe::{Probe, SubtitleSource};
use protocol::worker::SubtitlesTask;

use self::caption_tracks::{CaptionTrack, Extent};
use self::text::{Cue, TextFormat};
use crate::base::parser_log;
use crate::base::pipeline::{Pipeline, Running, caps_of, internal, sample_bytes, sample_time};
use crate::log;
use crate::source::demux::{self, track_number};
use crate::source::original::Original;
use crate::source::sample_reader::unreadable;
use crate::source::{Input, read_index};
use crate::write::output::Output;

/// Maximum number of cues in a track; a feature-length movie has about two thousand.
const CUES_MAX: usize = 100_000;

/// Maximum size of the text of all tracks. For MP4, the size of the samples counts.
const TEXT_MAX_BYTES: u64 = 32 << 20;

/// The probe's codec name for the text tracks of MP4 and MOV, which are read without a demuxer.
pub(crate) const TIMED_TEXT: &str = "tx3g";
/// The codec name for a channel of a closed caption track.
pub(crate) const CAPTIONS: &str = "cea608";
/// The codec name for [`TextFormat::WebmCue`].
pub(crate) const WEBM_TEXT: &str = "webm_vtt";

/// Maximum bytes read from a `tx3g` sample: its text, and as much again for its styles.
const SAMPLE_MAX_BYTES: u32 = 128 << 10;

/// The cues and tags read from a track so far.
#[derive(Debug, Default)]
struct TrackCues {
    /// Start in milliseconds, duration in milliseconds, and text.
    cues: Vec<(i64, Option<u64>, String)>,
    language: Option<String>,
    label: Option<String>,
}

/// What a demuxer has output so far.
#[derive(Debug, Default)]
struct Demuxed {
    tracks: Vec<TrackCues>,
    /// The number of cues in all tracks, and the size of their text.
    count: u64,
    bytes: u64,
    has_all_tracks: bool,
}

type Shared = Arc<Mutex<Demuxed>>;

/// Writes the tracks of `task` from `input` into `output`, and reports the number of cues.
pub(crate) fn run(
    task: &SubtitlesTask,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    let origin_ns = origin(input, &task.probe)?;
    // The probe lists closed captions last.
    let tracks = &task.probe.subtitles;
    let (texts, captions) =
        tracks.split_at(tracks.partition_point(|track| track.codec != CAPTIONS));

    let mut all_cues = if texts.is_empty() {
        Vec::new()
    } else if texts.iter().all(|track| track.codec == TIMED_TEXT) {
        read_timed_text(input, origin_ns)?
    } else {
        read_with_demuxer(task, input, origin_ns, progress)?
    };
    all_cues.truncate(texts.len());

    let duration_ms = task.probe.video.duration_ns.div_ceil(1_000_000);
    let mut reached =
        |ms: i64| progress(u64::try_from(ms).unwrap_or(0).min(duration_ms), duration_ms);
    let sources: Vec<SubtitleSource> = captions.iter().filter_map(|track| track.source).collect();
    for channels in sources.chunk_by(|one, other| one.track == other.track) {
        let track = read_captions(input, &task.probe, channels[0].track, &mut reached);
        let mut track = track.map_err(|error| unreadable(&error))?;
        for source in channels {
            let cues = track.take(source.channel).into_iter();
            let cues = cues.map(|(start_ms, shown_ms, caption)| {
                let text = text::cue_text(TextFormat::Plain, &caption);
                (start_ms - rounded_ms(origin_ns), Some(shown_ms), text)
            });
            all_cues.push(TrackCues {
                cues: cues.collect(),
                ..TrackCues::default()
            });
        }
    }

    let mut subtitles = Vec::new();
    for (number, (track, found)) in task.probe.subtitles.iter().zip(all_cues).enumerate() {
        let cues = text::sort_and_limit(found.cues, duration_ms);
        let name = format!("text-{number}");
        subtitles.push(Subtitles {
            segments: write(&name, &cues, duration_ms, output)?,
            name,
            // The probe may have stopped reading before these tags.
            language: track.language.clone().or(found.language),
            label: track.label.clone().or(found.label),
        });
    }
    Ok(Manifest {
        subtitles,
        ..Manifest::default()
    })
}

/// The time in the subtitle tracks at which the first frame is shown.
fn origin(input: &str, probe: &Probe) -> Result<i64, Failure> {
    if probe.container != "mxf" {
        return Input::new(input, probe).origin_ns();
    }

    // mxfdemux delays video with B-frames, so its start time is only an upper bound.
    let lead_in = &probe.found.lead_in;
    let skipped = u64::from(lead_in.before_keyframe) + lead_in.leading.len() as u64;
    let skipped_ns = i64::try_from(probe.video.frame_rate.frame_to_ns(skipped)).unwrap_or(0);
    Ok(skipped_ns.min(lead_in.start_ns.unwrap_or(0)))
}

/// Reads the caption track that [`SubtitleSource::track`] names.
fn read_captions(
    input: &str,
    probe: &Probe,
    id: u32,
    progress: &mut dyn FnMut(i64),
) -> io::Result<CaptionTrack> {
    let missing = || io::Error::other(format!("the file has no caption track {id}"));
    let mut file = Original::open(input)?;
    if probe.has_sample_index() {
        let index = read_index(input)?.unwrap_or_default();
        let movie = Movie::parse(&index).map_err(io::Error::other)?;
        let track = movie
            .tracks
            .iter()
            .find(|track| track.id == id)
            .ok_or_else(missing)?;
        return CaptionTrack::of_mp4(&file, track, movie.timescale, Extent::Whole, progress);
    }

    let head = file.read_up_to(0, mxf::HEAD_BYTES)?;
    let tracks = mxf::facts(&head, &mut parser_log::skipped)
        .unwrap_or_default()
        .data_tracks;
    let track = tracks
        .into_iter()
        .find(|track| track.number == id)
        .ok_or_else(missing)?;
    CaptionTrack::of_mxf(&mut file, track, Extent::Whole, progress)
}

/// The cues of all tracks of an MP4 or MOV file, in the order of the tracks.
fn read_timed_text(input: &str, origin_ns: i64) -> Result<Vec<TrackCues>, Failure> {
    let to_failure = |error: &dyn std::fmt::Display| internal(&error.to_string());
    let file = Original::open(input).map_err(|error| to_failure(&error))?;
    let index = read_index(input).map_err(|error| to_failure(&error))?;
    let index = index.unwrap_or_default();
    let movie = Movie::parse(&index).map_err(|error| to_failure(&error))?;
    let mut room = TEXT_MAX_BYTES;
    let mut tracks = Vec::new();
    for track in timed_text::tracks(&movie) {
        let mut found = TrackCues::default();
        // Read twice as many samples as cues, because each cue can be followed by an empty sample
        // that clears it.
        for sample in track.samples.iter().take(2 * CUES_MAX) {
            let size = sample.size.min(SAMPLE_MAX_BYTES);
            let Some(left) = room.checked_sub(size.into()) else {
                break;
            };
            room = left;
            let Ok(bytes) = file.bytes_at(sample.offset, size) else {
                break;
            };
            let text = text::cue_text(TextFormat::Markup, &timed_text::marked_up(&bytes));
            if text.is_empty() || found.cues.len() == CUES_MAX {
                continue;
            }
            let ms = |ticks| {
                let time = timed_text::file_time(track, movie.timescale, ticks);
                rounded_ms(time.saturating_sub(origin_ns))
            };
            let (from, to) = (
                ms(sample.time),
                ms(sample.time.saturating_add(sample.duration.into())),
            );
            found.cues.push((from, u64::try_from(to - from).ok(), text));
        }
        tracks.push(found);
    }
    Ok(tracks)
}

const fn rounded_ms(ns: i64) -> i64 {
    ns.saturating_add(500_000).div_euclid(1_000_000)
}

/// The cues of all tracks, in the order of the probe.
fn read_with_demuxer(
    task: &SubtitlesTask,
    input: &str,
    origin_ns: i64,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Vec<TrackCues>, Failure> {
    let description = demux::describe(input.as_ref(), &task.probe.container)?;
    let running = Running::build(&description)?;
    let demux = running.element(Pipeline::DEMUX)?;
    let (tracks, next) = (task.probe.subtitles.clone(), AtomicUsize::new(0));
    let demuxed = Arc::new(Mutex::new(Demuxed {
        tracks: tracks.iter().map(|_| TrackCues::default()).collect(),
        ..Demuxed::default()
    }));

    let shared = Arc::clone(&demuxed);
    demux.connect_pad_added(move |demux, pad| {
        let caps = caps_of(pad);
        let source = track_number(pad)
            .filter(|_| pad.name().starts_with("subtitle_"))
            .map(|track| SubtitleSource { track, channel: 0 });
        let named = tracks
            .iter()
            .position(|track| source.is_some() && track.source == source);
        let (form, position) = match (named, text_format(&caps)) {
            (Some(position), _) if tracks[position].codec == WEBM_TEXT => {
                (TextFormat::WebmCue, position)
            }
            (Some(position), _) => (TextFormat::WebVtt, position),
            (None, Some(form)) => (form, next.fetch_add(1, Ordering::Relaxed)),
            (None, None) => return,
        };
        if position >= tracks.len() {
            return;
        }

        store_tags(pad, Arc::clone(&shared), position);
        let sink = sink(form, Arc::clone(&shared), position, origin_ns);
        let parent = demux.parent().and_downcast::<gst::Bin>();
        if let Some(error) = parent.and_then(|bin| link(&bin, pad, &sink).err()) {
            log(&format!("skipping a subtitle track: {error}"));
        }
    });
    let shared = Arc::clone(&demuxed);
    demux.connect_no_more_pads(move |_| shared.lock().has_all_tracks = true);

    let total = task.probe.video.duration_ns / 1_000_000;
    let ended = running.run(|| {
        let count = demuxed.lock().count;
        progress(count.min(total), total);
        true
    });
    drop(running);

    let demuxed = std::mem::take(&mut *demuxed.lock());
    if let Err(failure) = ended {
        // The cues read so far are published, unless the demuxer did not even expose the tracks.
        log(&format!(
            "subtitles were not read to the end: {}",
            failure.detail
        ));
        if !demuxed.has_all_tracks {
            return Err(failure);
        }
    }
    Ok(demuxed.tracks)
}

/// Text format of a track; `None` for other kinds of tracks.
pub(crate) fn text_format(caps: &gst::CapsRef) -> Option<TextFormat> {
    let structure = caps.structure(0)?;
    let format = structure.get::<&str>("format").unwrap_or_default();
    match structure.name().as_str() {
        "text/x-raw" if format == "pango-markup" => Some(TextFormat::Markup),
        "text/x-raw" => Some(TextFormat::Plain),
        "application/x-ass" | "application/x-ssa" => Some(TextFormat::Ass),
        "application/x-subtitle-vtt" => Some(TextFormat::WebVtt),
        _ => None,
    }
}

/// Stores language and title of a track when the demuxer reports them.
fn store_tags(pad: &gst::Pad, demuxed: Shared, position: usize) {
    pad.add_probe(gst::PadProbeType::EVENT_DOWNSTREAM, move |_, info| {
        if let Some(gst::PadProbeData::Event(event)) = &info.data
            && let gst::EventView::Tag(tag) = event.view()
        {
            let found = &mut demuxed.lock().tracks[position];
            let (tags, short) = (tag.tag(), |text: &str| text.chars().take(200).collect());
            if let Some(language) = tags.get::<gst::tags::LanguageCode>() {
                found.language = Some(short(language.get()));
            }
            if let Some(title) = tags.get::<gst::tags::Title>() {
                found.label = Some(short(title.get()));
            }
        }
        gst::PadProbeReturn::Ok
    });
}

/// Sink that stores its input as the cues of the track at `position`.
fn sink(form: TextFormat, demuxed: Shared, position: usize, origin_ns: i64) -> gst_app::AppSink {
    let callbacks = gst_app::AppSinkCallbacks::builder().new_sample(move |sink| {
        let sample = sink.pull_sample().map_err(|_| gst::FlowError::Eos)?;
        if let Some((at, data)) = sample_time(&sample).zip(sample_bytes(&sample).ok()) {
            let text = text::cue_text(form, &String::from_utf8_lossy(&data));
            let shown_ms = data.buffer().duration().map(gst::ClockTime::mseconds);
            demuxed
                .lock()
                .add(position, rounded_ms(at - origin_ns), shown_ms, text);
        }
        Ok(gst::FlowSuccess::Ok)
    });

    let sink = gst_app::AppSink::builder()
        .sync(false)
        .async_(false)
        .max_buffers(64);
    sink.callbacks(callbacks.build()).build()
}

impl Demuxed {
    fn add(&mut self, position: usize, start_ms: i64, shown_ms: Option<u64>, text: String) {
        let (cues, bytes) = (
            &mut self.tracks[position].cues,
            self.bytes + text.len() as u64,
        );
        if !text.is_empty() && bytes <= TEXT_MAX_BYTES && cues.len() < CUES_MAX {
            cues.push((start_ms, shown_ms, text));
            (self.count, self.bytes) = (self.count + 1, bytes);
        }
    }
}

fn link(bin: &gst::Bin, pad: &gst::Pad, sink: &gst_app::AppSink) -> anyhow::Result<()> {
    bin.add(sink)?;
    sink.sync_state_with_parent()?;
    pad.link(&sink.static_pad("sink").context("the sink has no pad")?)?;
    Ok(())
}

/// Writes segments of equal length, including empty ones, because players treat a gap as an error.
fn write(
    name: &str,
    cues: &[Cue],
    duration_ms: u64,
    output: &Output,
) -> Result<Vec<TextSegment>, Failure> {
    let count = duration_ms.div_ceil(SUBTITLE_SEGMENT_MS).max(1);
    (0..count)
        .map(|number| {
            let from_ms = number * SUBTITLE_SEGMENT_MS;
            let to_ms = (from_ms + SUBTITLE_SEGMENT_MS).min(duration_ms.max(1));
            let text = text::segment(cues, from_ms, to_ms);
            let stem = format!("{name}/{number:06}");
            Ok(TextSegment {
                object: output.write(&stem, "vtt", text.as_bytes())?,
                duration_ms: to_ms - from_ms,
            })
        })
        .collect()
}
