//! Pure: joins MP4 or MOV files with a new index whose sample tables point into all of them.
//!
//! The video tracks follow each other without a gap. The audio of each file is placed relative to
//! its own video, so differences in length do not add up.

use std::io::{Read, Seek};

use protocol::media::FrameRange;
use protocol::media::isobmff::{self, Boxes, Reader, descend};

use super::recipe::Recipe;
use super::{BAD_INDEX, DIFFERENT_FORMATS, Error, TOO_LONG, TRIMMED, no_files, size_of};
use crate::audio_clock::AudioClock;
use crate::error::{OnSkip, unsupported};
use crate::mp4::cut::{Chunk, Cut, Span, TrackCut};
use crate::mp4::layout::Layout;
use crate::mp4::metadata::Metadata;
use crate::mp4::moov::Moov;
use crate::mp4::movie::{Kind, Movie, Track};
use crate::mp4::samples::{MAX_FRAMES, Presentation, in_order};
use crate::mp4::timed_text;
use crate::mp4::write::{Brand, FileLayout};

/// The file index of PCM silence.
const SILENCE: usize = usize::MAX;
/// Minimum timescale of the edit lists, which makes them exact to an audio sample.
const TIMESCALE_MIN: u32 = 48_000;
const NS: u32 = 1_000_000_000;

/// One file, and the position of its video in the recording.
struct Part<'a> {
    movie: &'a Movie<'a>,
    /// Start of its first displayed frame in the file, in nanoseconds.
    origin_ns: i64,
    /// Start of that frame in the recording, in nanoseconds.
    start_ns: i64,
}

/// Joins `files`, and keeps the timecode and the metadata of the first.
///
/// # Errors
/// The files do not fit together, or cannot be read.
pub fn join(files: &mut [impl Read + Seek], on_skip: OnSkip<'_>) -> Result<Recipe, Error> {
    let (mut indexes, mut brand) = (Vec::new(), None);
    let mut meta = None;
    for (number, file) in files.iter_mut().enumerate() {
        let size_bytes = size_of(file)?;
        let layout = Layout::scan(file, size_bytes)?;
        let is_mov = layout.brand.is_none_or(|brand| &brand == b"qt  ");
        brand.get_or_insert(if is_mov { Brand::Mov } else { Brand::Mp4 });
        if indexes.is_empty() {
            meta = layout.read_meta(file, on_skip)?;
        }
        BAD_INDEX.require(layout.fragments == 0, number, "it is fragmented")?;
        let moov = layout
            .required_moov()
            .and_then(|range| Moov::read(file, &range));
        let moov = moov.map_err(|error| BAD_INDEX.of_parser(number, error))?;
        indexes.push((moov, size_bytes));
    }
    let mut movies = Vec::new();
    for (number, (moov, size_bytes)) in indexes.iter().enumerate() {
        let movie =
            Movie::parse(&moov.bytes).map_err(|error| BAD_INDEX.of_parser(number, error))?;
        BAD_INDEX.require(
            movie.data_end() <= *size_bytes,
            number,
            "its samples extend past its end",
        )?;
        movies.push(movie);
    }
    let (cut, brand) = (cut(&movies, on_skip)?, brand.unwrap_or(Brand::Mp4));
    let metadata = Metadata::of_movie(&movies[0], meta.as_deref());
    let layout = FileLayout::of_source(&cut, brand, None, None, Some(&metadata));
    let layout = layout.map_err(|error| match error.detail() {
        "" => BAD_INDEX.because(&error),
        detail => BAD_INDEX.because(detail),
    })?;

    let mut recipe = Recipe::default();
    recipe.push_bytes(&layout.head);
    for (file, range) in &layout.extents {
        match *file {
            SILENCE => recipe.push_zeros(range.end - range.start),
            file => recipe.push_file(file, range.clone()),
        }
    }
    Ok(recipe)
}

/// Joins all tracks, in the order of the first file.
fn cut<'a>(movies: &'a [Movie<'a>], on_skip: OnSkip<'_>) -> Result<Cut<'a>, Error> {
    let first = movies.first().ok_or_else(no_files)?;
    let (mut video, parts) = join_video(movies)?;
    let factor = TIMESCALE_MIN.div_ceil(video.track.timescale);
    video.shown = video.shown.saturating_mul(factor.into());
    let mut cut = Cut {
        timescale: video.track.timescale * factor,
        duration: video.shown,
        tracks: Vec::new(),
        main_video: 0,
        begins_with_key: true,
        source: None,
    };
    let count = |movie: &Movie<'_>| movie.of_kind(Kind::Audio).count();
    for (file, movie) in movies.iter().enumerate() {
        let (found, expected) = (count(movie), count(first));
        DIFFERENT_FORMATS.require(
            found == expected,
            file,
            format_args!("it has {found} audio tracks instead of {expected}"),
        )?;
    }
    for (position, track) in first.tracks.iter().enumerate() {
        let mut texts = timed_text::tracks(first).chain(timed_text::caption_tracks(first));
        let is_text = texts.any(|text| text.id == track.id);
        if std::ptr::eq(track, video.track) {
            cut.main_video = cut.tracks.len();
            let chunks = std::mem::take(&mut video.chunks);
            cut.tracks.push(TrackCut {
                chunks,
                ..video.clone()
            });
        } else if track.kind == Kind::Audio || is_text {
            cut.tracks
                .push(join_track(&parts, position, cut.timescale)?);
        } else if track.kind != Kind::Other || (is_timed_data(track) && track.entries() == 1) {
            // Copies keep data tracks. Only the start of the others is read, as for the timecode.
            let is_data = track.kind == Kind::Other;
            let whole = is_data.then(|| join_track(&parts, position, cut.timescale).ok());
            let start = || join_track(&parts[..1], position, cut.timescale);
            match whole.flatten().map_or_else(start, Ok) {
                Ok(joined) => cut.tracks.push(joined),
                Err(error) => on_skip(unsupported!(
                    "track {} is left out of the joined files, because {error}",
                    track.id
                )),
            }
        }
    }
    Ok(cut)
}

fn is_timed_data(track: &Track<'_>) -> bool {
    let handler = descend(track.trak, &[*b"mdia", *b"hdlr"]).and_then(isobmff::handler);
    matches!(&track.codec, b"rtmd" | b"gpmd")
        || (handler == Some(*b"meta") && &track.codec != b"fdsc")
}

/// Joins the main video tracks. The result's duration is in their timescale.
fn join_video<'a>(movies: &'a [Movie<'a>]) -> Result<(TrackCut<'a>, Vec<Part<'a>>), Error> {
    let no_video = |file| BAD_INDEX.in_file(file, "it has no video track");
    let first = movies
        .first()
        .and_then(Movie::video)
        .ok_or_else(|| no_video(0))?;
    let (mut all, mut parts) = (Vec::new(), Vec::new());
    // The media times of the first frame, of the first displayed frame, and of the end so far.
    let (mut base, mut from, mut end) = (0, 0, 0);
    for (file, movie) in movies.iter().enumerate() {
        let track = movie.video().ok_or_else(|| no_video(file))?;
        DIFFERENT_FORMATS.require(
            is_same_format(first, track),
            file,
            "its video has another format, or several sample entries",
        )?;
        let mut spans = spans(track, file)?;
        let (times, _) = in_order(track).map_err(|error| TOO_LONG.of_parser(file, error))?;
        let shown = Presentation::of(track, movie.timescale)
            .map_err(|error| TOO_LONG.of_parser(file, error))?;
        let frames = FrameRange {
            start: 0,
            end: shown.starts.len() as u64,
        };
        let ranks = shown.runs.and_then(|runs| runs.ranks(frames));
        let Some([ranks]) = ranks.as_deref() else {
            return Err(TRIMMED.in_file(file, "its edit list doesn't play one range of the video"));
        };
        let is_whole = (ranks.start == 0 || file == 0)
            && (ranks.end == times.len() || file + 1 == movies.len());
        TRIMMED.require(is_whole, file, "its edit list hides frames at a split")?;
        if file == 0 {
            (base, from, end) = (times[0], times[ranks.start], times[0]);
        }
        // Some muxers give the last sample no duration.
        let step = times.windows(2).map(|pair| pair[1] - pair[0]).next_back();
        let length = times[times.len() - 1] - times[0] + step.unwrap_or(0);
        let missing = length - duration(&spans);
        extend_last(&mut spans, missing.max(0));
        for span in &mut spans {
            span.composition += base - times[0];
        }
        parts.push(Part {
            movie,
            origin_ns: rescale(shown.starts[0], track.timescale, NS),
            start_ns: rescale((end - from).max(0), track.timescale, NS),
        });
        end += times
            .get(ranks.end)
            .map_or_else(|| duration(&spans), |time| time - times[0]);
        all.append(&mut spans);
        TOO_LONG.require(
            all.len() <= MAX_FRAMES,
            file,
            format_args!("it ends after frame {MAX_FRAMES}"),
        )?;
    }
    let shift = (-base).max(0);
    let cut = TrackCut {
        media_time: (from + shift).unsigned_abs(),
        shown: (end - from).unsigned_abs(),
        shift,
        ..track_cut(first, all)
    };
    Ok((cut, parts))
}

/// Joins the tracks at `position`. `timescale` is that of the edit lists.
fn join_track<'a>(
    parts: &[Part<'a>],
    position: usize,
    timescale: u32,
) -> Result<TrackCut<'a>, Error> {
    let first = &parts[0].movie.tracks[position];
    let ticks = |ns: i64| rescale(ns, NS, first.timescale);
    let mut all: Vec<Span> = Vec::new();
    // The media time that plays at the start of the recording.
    let mut base = 0;
    for (file, part) in parts.iter().enumerate() {
        let track = part.movie.tracks.get(position);
        let track = track.filter(|track| is_same_format(first, track));
        let id = first.id;
        let track = track.ok_or_else(|| {
            DIFFERENT_FORMATS.in_file(
                file,
                format_args!("track {id} is missing, or has another format"),
            )
        })?;
        let clock = AudioClock::of(track, part.movie.timescale, part.origin_ns);
        let clock = clock.map_err(|error| TRIMMED.of_parser(file, error))?;
        let start_ns = clock.media_start_ns().ok_or_else(|| {
            TRIMMED.in_file(
                file,
                format_args!("the edit list of track {id} doesn't play one range"),
            )
        })?;
        let from = ticks(start_ns);
        let mut spans = spans(track, file)?;
        if file == 0 {
            base = from;
        } else {
            let due = base + ticks(part.start_ns) - from;
            if track.kind == Kind::Audio {
                align_audio(&mut all, &mut spans, due, from, track)?;
            } else {
                let missing = due - duration(&all);
                extend_last(&mut all, missing);
            }
        }
        all.append(&mut spans);
    }
    let samples: u64 = all.iter().map(|span| u64::from(span.count)).sum();
    if u32::try_from(samples).is_err() {
        return Err(TOO_LONG.because(format_args!("track {} has {samples} samples", first.id)));
    }
    let in_edits = |ticks: i64| rescale(ticks.max(0), first.timescale, timescale).unsigned_abs();
    Ok(TrackCut {
        delay: in_edits(-base),
        media_time: base.max(0).unsigned_abs(),
        shown: in_edits(duration(&all) - base.max(0)),
        ..track_cut(first, all)
    })
}

/// Trims or pads the audio at a split, so that the first sample of `after` is at the media time
/// `due`. Its samples before `from` precede its video, as AAC priming does.
fn align_audio(
    before: &mut Vec<Span>,
    after: &mut Vec<Span>,
    due: i64,
    from: i64,
    track: &Track<'_>,
) -> Result<(), Error> {
    let pcm_bytes = pcm_bytes(track);
    // The last packet decodes to its full length, even if the index gives it less.
    if let [.., previous, last] = &mut before[..] {
        last.duration = last.duration.max(previous.duration);
    }
    let packet = i64::from(after.first().map_or(1, |span| span.duration.max(1)));
    let excess = duration(before) - due;
    // A camera splits one continuous stream between two packets, and does not record by how much
    // that differs from the split of the video.
    let tolerance = match (pcm_bytes, from) {
        (Some(_), _) => i64::from(track.timescale / 1000),
        (None, 0) => packet,
        (None, _) => packet / 2,
    };
    if excess.abs() <= tolerance {
        return Ok(());
    }
    if excess > 0 {
        let packets = (excess + packet / 2) / packet;
        let leading = packets.min(from.max(0) / packet);
        after.reverse();
        remove_samples(after, leading, true);
        after.reverse();
        remove_samples(before, packets - leading, false);
        return Ok(());
    }
    match pcm_bytes {
        Some(size) => before.push(pcm_span(
            SILENCE,
            0,
            u32::try_from(-excess).map_err(|_| {
                TOO_LONG.because(format_args!(
                    "track {} has a gap of {} samples",
                    track.id, -excess
                ))
            })?,
            size,
        )),
        None => extend_last(before, -excess),
    }
    Ok(())
}

/// Removes `count` samples from the last spans: from the start of each, or else from its end.
fn remove_samples(spans: &mut Vec<Span>, count: i64, from_start: bool) {
    let mut left = u32::try_from(count).unwrap_or(u32::MAX);
    while let Some(span) = spans.last_mut().filter(|_| left > 0) {
        let removed = left.min(span.count);
        left -= removed;
        span.count -= removed;
        if span.count == 0 {
            spans.pop();
        } else if from_start {
            span.offset += u64::from(removed) * u64::from(span.size);
        }
    }
}

/// Adds `ticks` to the duration of the last sample.
fn extend_last(spans: &mut [Span], ticks: i64) {
    if let Some(last) = spans.last_mut() {
        let duration = (i64::from(last.duration) + ticks).max(0);
        last.duration = u32::try_from(duration).unwrap_or(u32::MAX);
    }
}

fn duration(spans: &[Span]) -> i64 {
    let ticks = |span: &Span| i64::from(span.count) * i64::from(span.duration);
    spans.iter().map(ticks).sum()
}

/// Lists the samples of `track`: one span for each, or for each chunk of PCM.
fn spans(track: &Track<'_>, file: usize) -> Result<Vec<Span>, Error> {
    let (id, samples) = (track.id, track.samples.count());
    let too_long = || TOO_LONG.in_file(file, format_args!("track {id} has {samples} samples"));
    BAD_INDEX.require(
        !track.samples.lacks_sizes(),
        file,
        format_args!("track {id} doesn't declare the size of its packets"),
    )?;
    if let Some(size) = pcm_bytes(track) {
        let mut left = u32::try_from(samples).map_err(|_| too_long())?;
        let chunks = track.samples.chunks().map(|(offset, count)| {
            let count = count.min(left);
            left -= count;
            pcm_span(file, offset, count, size)
        });
        return Ok(chunks.filter(|span| span.count > 0).collect());
    }
    if samples > MAX_FRAMES {
        return Err(too_long());
    }
    let spans = track.samples.iter().map(|sample| Span {
        file,
        offset: sample.offset,
        count: 1,
        size: sample.size,
        duration: sample.duration,
        composition: sample.time - sample.decode_time,
        sync: sample.sync,
    });
    Ok(spans.collect())
}

const fn pcm_span(file: usize, offset: u64, count: u32, size: u32) -> Span {
    Span {
        file,
        offset,
        count,
        size,
        duration: 1,
        composition: 0,
        sync: true,
    }
}

/// Bytes per sample of all channels, if `track` is PCM.
fn pcm_bytes(track: &Track<'_>) -> Option<u32> {
    let first = track.samples.iter().next();
    first.filter(|sample| track.kind == Kind::Audio && sample.duration == 1)?;
    track.samples.fixed_size()
}

fn sample_entry<'a>(track: &Track<'a>) -> Option<&'a [u8]> {
    let stsd = descend(track.trak, &[*b"mdia", *b"minf", *b"stbl", *b"stsd"])?;
    Some(Boxes::new(stsd.get(8..)?).next()?.1)
}

/// The number of channels in the sample entry of an audio track.
fn channels(track: &Track<'_>) -> Option<u16> {
    Reader::new(sample_entry(track)?.get(16..)?).u16()
}

/// The decoder configuration of AAC, which has the real number of channels (ISO/IEC 14496-1,
/// 7.2.6).
fn decoder_config<'a>(track: &Track<'a>) -> Option<&'a [u8]> {
    let entry = sample_entry(track)?;
    // The box can be nested in a `wave` box.
    let at = entry.windows(4).position(|kind| kind == b"esds")?;
    let mut reader = Reader::new(entry.get(at + 8..)?);
    let mut length = 0;
    // Each descriptor has a tag, a length and fixed fields before the next one.
    for fixed_bytes in [3, 13, 0] {
        reader.skip(1)?;
        length = 0;
        for _ in 0..4 {
            let [byte] = reader.array()?;
            length = length << 7 | usize::from(byte & 0x7f);
            if byte < 0x80 {
                break;
            }
        }
        reader.skip(fixed_bytes)?;
    }
    reader.take(length)
}

/// Whether the sample entry of `a` also describes the samples of `b`. The entries themselves can
/// differ in their bit rates.
fn is_same_format(a: &Track<'_>, b: &Track<'_>) -> bool {
    let general = |it: &Track<'_>| (it.kind, it.codec, it.timescale, it.entries());
    let audio = |it: &Track<'_>| (it.audio_entry(), channels(it), pcm_bytes(it));
    let records = [*b"avcC", *b"hvcC", *b"av1C", *b"vpcC", *b"pasp", *b"colr"];
    let is_same_record = |kind| a.box_of_entry(kind) == b.box_of_entry(kind);
    general(a) == general(b)
        && a.entries() == 1
        && match a.kind {
            Kind::Audio => audio(a) == audio(b) && decoder_config(a) == decoder_config(b),
            Kind::Video => {
                (a.coded, a.orientation) == (b.coded, b.orientation)
                    && records.into_iter().all(is_same_record)
            }
            _ => true,
        }
}

/// Groups `spans` into chunks of about half a second, without an edit.
fn track_cut<'a>(track: &'a Track<'a>, spans: Vec<Span>) -> TrackCut<'a> {
    let mut chunks: Vec<Chunk> = Vec::new();
    let mut start = 0;
    for span in spans {
        let duration = u64::from(span.count) * u64::from(span.duration);
        match chunks.last_mut() {
            Some(chunk) if chunk.duration < u64::from(track.timescale / 2) => {
                chunk.duration += duration;
                chunk.spans.push(span);
            }
            _ => chunks.push(Chunk {
                start,
                duration,
                spans: vec![span],
            }),
        }
        start += duration;
    }
    TrackCut {
        track,
        chunks,
        delay: 0,
        media_time: 0,
        shown: 0,
        shift: 0,
        parameter_sets: None,
    }
}

/// Converts `ticks` from one timescale to another, rounding to nearest.
fn rescale(ticks: i64, from: u32, to: u32) -> i64 {
    /// Leaves room to add a few results without an overflow.
    const LIMIT: i128 = 1 << 60;
    let from = i128::from(from.max(1));
    let scaled = (i128::from(ticks) * i128::from(to) + from / 2).div_euclid(from);
    i64::try_from(scaled.clamp(-LIMIT, LIMIT)).unwrap_or(0)
}
