//! Pure: cuts a range of frames out of an MP4 or MOV file without re-encoding.
//!
//! Copying starts at a sync sample, and an edit list hides everything before the first frame and
//! after the last (14496-12, 8.6.6). Times stay in the timescale of their track, so the only
//! rounding is that of the audio length, to the nearest audio sample.

use protocol::media::{FrameRange, FrameRate};

use super::movie::{Kind, Movie, Track};
use super::samples::{Edges, Sample, in_order};

/// The samples to copy from all tracks, and their timing.
#[derive(Debug, Default)]
pub struct Cut<'a> {
    /// Ticks per second of [`Cut::duration`] and of the edits. Equal to the video track's
    /// timescale.
    pub timescale: u32,
    pub duration: u64,
    /// Video and audio tracks in file order, including the main video track.
    pub tracks: Vec<TrackCut<'a>>,
    /// Index of the main video track in `tracks`.
    pub main_video: usize,
    /// Whether the first frame is a keyframe, so that even players that ignore edit lists show
    /// nothing before it.
    pub begins_with_key: bool,
    /// The movie that was cut, and the start of the cut in it, in ticks of the cut.
    pub source: Option<(&'a Movie<'a>, i64)>,
}

/// The samples to copy from one track.
#[derive(Debug, Clone)]
pub struct TrackCut<'a> {
    pub track: &'a Track<'a>,
    pub chunks: Vec<Chunk>,
    /// Silence before the first sample, in ticks of the cut.
    pub delay: u64,
    /// Media time within the copied samples at which playback starts, in ticks of the track.
    pub media_time: u64,
    /// Playback duration, in ticks of the cut.
    pub shown: u64,
    /// Added to all composition offsets, so that no sample is presented before the first decoding
    /// time.
    pub shift: i64,
    /// Replacement for the source's `avcC` or `hvcC` record, with the parameter sets of two encodings
    /// under distinct ids.
    pub parameter_sets: Option<Vec<u8>>,
}

/// Samples that are written contiguously.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Chunk {
    /// Decoding time of the chunk's first sample, in ticks of the track, relative to the first
    /// copied sample. It only decides the order of the chunks in the file.
    pub start: u64,
    pub duration: u64,
    pub spans: Vec<Span>,
}

/// Samples that are contiguous in their file and have identical properties.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Span {
    /// Index of the file that contains the samples. The source has index 0.
    pub file: usize,
    pub offset: u64,
    pub count: u32,
    /// Size of each sample in bytes.
    pub size: u32,
    /// Duration of each sample in ticks.
    pub duration: u32,
    /// Composition offset: presentation time minus decoding time, in ticks.
    pub composition: i64,
    pub sync: bool,
}

/// Why a range cannot be copied.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("it is a fragmented MP4")]
    Fragmented,
    #[error("its edit list has multiple segments or a speed change")]
    Edits,
    #[error("the codec parameters change partway through a track")]
    Descriptions,
    #[error("an audio track does not declare the size of its packets")]
    LegacyAudio,
    #[error("it has too many frames")]
    TooManyFrames,
    #[error("its index lists {shown} frames, but {probed} were found when it was analysed")]
    FrameCount { shown: u64, probed: u64 },
    #[error("there is no keyframe at or before the in point")]
    NoStart,
    #[error("the in point is not a keyframe")]
    NotAtKeyframe,
    #[error("its video can't be stored in a MOV file without re-encoding")]
    Codec,
    #[error("the data of some of its frames is missing")]
    LostFrames,
    /// The text says which part of the index is damaged.
    #[error("its index is damaged")]
    Damaged(String),
}

impl Error {
    /// The technical reason, for the job's log. It is empty if the message has all that is known.
    pub fn detail(&self) -> &str {
        match self {
            Self::Damaged(detail) => detail,
            _ => "",
        }
    }

    pub(super) fn damaged(detail: impl std::fmt::Display) -> Self {
        Self::Damaged(detail.to_string())
    }

    pub(super) fn in_track(track: &Track<'_>, detail: impl std::fmt::Display) -> Self {
        Self::Damaged(format!("track {}: {detail}", track.id))
    }
}

/// Audio pre-roll, which lets the decoder converge before the first audible sample. Opus needs 80
/// ms. AAC needs the previous packet, which is longer than that at low sample rates.
const PREROLL_MS: u64 = 80;

/// Chunks per second. Players read video and audio together, so the tracks are interleaved.
const CHUNKS_PER_SECOND: u32 = 2;

/// Maximum number of chunks per track, enough for five days.
const CHUNKS_MAX: usize = 1_000_000;

/// The part of a track that its edit list plays, and when playback starts.
#[derive(Debug, Clone, Copy)]
struct Window {
    /// Start of the window in the media, in ticks of the track.
    from: i64,
    /// End of the window; `None` means the end of the track.
    to: Option<i64>,
    /// When the window starts playing, in ticks of the track from the start of the movie.
    base: i64,
}

/// Start and end of a cut, in ticks of the video track.
#[derive(Debug, Clone, Copy)]
struct CutRange {
    start: i64,
    end: i64,
    /// Number of frames in the range, if known.
    video_frames: Option<u64>,
    late: LateFrame,
}

/// A frame that is already on screen when the cut starts, and is therefore moved to that start.
/// Holds its original and its new timestamp.
#[derive(Debug, Clone, Copy, Default)]
struct LateFrame(Option<(i64, i64)>);

impl LateFrame {
    fn retime(self, sample: Sample) -> Sample {
        match self.0 {
            Some((own, time)) if own == sample.time => Sample { time, ..sample },
            _ => sample,
        }
    }
}

impl<'a> Cut<'a> {
    /// Cuts out `frames` and the matching audio. `probed` is the number of frames that the probe
    /// counted.
    ///
    /// # Errors
    /// The movie cannot be cut this way.
    pub fn of(movie: &'a Movie<'a>, probed: u64, frames: FrameRange) -> Result<Self, Error> {
        Self::between(movie, |shown| shown.frames(probed, frames))
    }

    /// A cut of only `video`, whose `shown` is in ticks of its own track.
    pub fn of_video(video: TrackCut<'a>) -> Self {
        Self {
            timescale: video.track.timescale,
            duration: video.shown,
            begins_with_key: i64::try_from(video.media_time) == Ok(video.shift),
            tracks: vec![video],
            main_video: 0,
            source: None,
        }
    }

    /// Cuts out of a variable-rate video the frames that are visible during `frames` at the
    /// constant `rate`, and the matching audio.
    ///
    /// # Errors
    /// The movie cannot be cut this way.
    pub fn conformed(
        movie: &'a Movie<'a>,
        probed: u64,
        rate: FrameRate,
        frames: FrameRange,
    ) -> Result<Self, Error> {
        Self::between(movie, |shown| shown.conformed(probed, rate, frames))
    }

    fn between(
        movie: &'a Movie<'a>,
        stretch: impl Fn(&DisplayedFrames) -> Result<CutRange, Error>,
    ) -> Result<Self, Error> {
        if movie.fragmented {
            return Err(Error::Fragmented);
        }
        let video = movie
            .video()
            .ok_or_else(|| Error::damaged("there is no video track"))?;
        let window = Window::of(video, movie.timescale)?;
        let CutRange {
            start,
            end,
            video_frames,
            late,
        } = stretch(&DisplayedFrames::of(video, window)?)?;
        let duration = u64::try_from(end.saturating_sub(start))
            .map_err(|_| Error::damaged("the range ends before it starts"))?;
        // Relative to the start of the movie, in ticks of the video track.
        let begin = start
            .saturating_sub(window.from)
            .saturating_add(window.base);
        let mut tracks = Vec::new();
        let mut main_video = 0;
        let mut begins_with_key = false;
        // Leave out still images, such as a thumbnail track before the video.
        let kept = |track: &&Track<'_>| match track.kind {
            Kind::Video => std::ptr::eq(*track, video) || track.samples.count() > 1,
            Kind::Audio => true,
            _ => false,
        };
        for track in movie.tracks.iter().filter(kept) {
            if std::ptr::eq(track, video) {
                main_video = tracks.len();
                let alone = indices(track, 0, (start, end), late, false)?;
                let exact = video_frames == Some((alone.1 - alone.0) as u64);
                let copied = track.samples.iter().take(alone.1).skip(alone.0);
                let mut copied = copied.map(|sample| late.retime(sample));
                begins_with_key = copied.next().is_some_and(|first| first.time == start)
                    && copied.all(|sample| sample.time > start);
                // If the frame count is not exact, also copy the frame after the last, because it
                // determines the last frame's duration.
                let chosen = indices(track, 0, (start, end), late, !exact)?;
                let mut cut = TrackCut::of(track, chosen, start, late)?;
                cut.shown = duration;
                tracks.push(cut);
            } else {
                let clock = (video.timescale, begin, duration);
                tracks.push(cut_secondary_track(track, movie.timescale, clock)?);
            }
        }
        Ok(Self {
            timescale: video.timescale,
            duration,
            tracks,
            main_video,
            begins_with_key,
            source: Some((movie, begin)),
        })
    }

    /// The part of the source's data track `id` that plays during the cut; `None` if it can't be
    /// cut, or if the frames weren't cut by the source's own sample tables.
    pub(super) fn data_track(&self, id: u32) -> Option<TrackCut<'a>> {
        let (movie, begin) = self.source?;
        let track = movie.of_kind(Kind::Other).find(|track| track.id == id)?;
        let clock = (self.timescale, begin, self.duration);
        let mut cut = cut_secondary_track(track, movie.timescale, clock).ok()?;
        cut.shorten_first_sample();
        Some(cut)
    }
}

impl<'a> TrackCut<'a> {
    /// Copies the samples `first..last`, with playback starting at media time `start`.
    fn of(
        track: &'a Track<'a>,
        (first, last): (usize, usize),
        start: i64,
        late: LateFrame,
    ) -> Result<Self, Error> {
        let samples = track.samples.iter().take(last).skip(first);
        Self::of_samples(track, samples.map(|sample| late.retime(sample)), start)
    }

    fn of_samples(
        track: &'a Track<'a>,
        samples: impl Iterator<Item = Sample>,
        start: i64,
    ) -> Result<Self, Error> {
        let mut chunks: Vec<Chunk> = Vec::new();
        let longest = u64::from((track.timescale / CHUNKS_PER_SECOND).max(1));
        let mut origin = None;
        let mut lowest = 0;
        for sample in samples {
            let origin = *origin.get_or_insert(sample.decode_time);
            let at = u64::try_from(sample.decode_time.saturating_sub(origin))
                .map_err(|_| Error::in_track(track, "its decoding times go backwards"))?;
            lowest = lowest.min(sample.time.saturating_sub(origin));
            if chunks.len() > CHUNKS_MAX {
                return Err(Error::TooManyFrames);
            }
            match chunks.last_mut() {
                Some(chunk) if chunk.duration < longest => chunk.push(&sample),
                _ => {
                    let mut chunk = Chunk {
                        start: at,
                        duration: 0,
                        spans: Vec::new(),
                    };
                    chunk.push(&sample);
                    chunks.push(chunk);
                }
            }
        }
        let shift = lowest.saturating_neg();
        let media_time = start
            .saturating_sub(origin.unwrap_or(start))
            .saturating_add(shift);
        Ok(Self {
            track,
            chunks,
            delay: 0,
            media_time: u64::try_from(media_time)
                .map_err(|_| Error::in_track(track, "the range starts before its first sample"))?,
            shown: 0,
            shift,
            parameter_sets: None,
        })
    }

    /// Copies the video `samples`, which are in decoding order, and plays `shown` ticks of the track
    /// from the time `start`. The decoding times become the sorted presentation times, so that no
    /// gap remains where samples were left out.
    ///
    /// # Errors
    /// Their times are invalid.
    pub fn of_frames(
        track: &'a Track<'a>,
        samples: &[Sample],
        start: i64,
        shown: u64,
    ) -> Result<Self, Error> {
        let mut times: Vec<i64> = samples.iter().map(|sample| sample.time).collect();
        times.sort_unstable();
        let end = start.saturating_add_unsigned(shown);
        let ends = times.iter().skip(1).copied().chain([end]);
        let retimed = samples.iter().zip(&times).zip(ends);
        let retimed = retimed.map(|((sample, time), end)| Sample {
            decode_time: *time,
            duration: match u32::try_from(end.saturating_sub(*time)) {
                Ok(duration @ 1..) => duration,
                _ => sample.duration,
            },
            ..*sample
        });

        let mut cut = Self::of_samples(track, retimed, start)?;
        let lowest = cut.spans().map(|span| span.composition).min();
        cut.set_shift(lowest.unwrap_or(0).saturating_neg());
        cut.shown = shown;
        Ok(cut)
    }

    /// Changes what is added to the composition offsets. The edit list plays the same frames.
    pub const fn set_shift(&mut self, shift: i64) {
        let step = shift.saturating_sub(self.shift);
        self.media_time = self.media_time.saturating_add_signed(step);
        self.shift = shift;
    }

    /// Cuts off the part of the first sample that the edit list would hide. `FFmpeg` discards such a
    /// sample of a data or text track, and moves the others by the rest of its duration.
    fn shorten_first_sample(&mut self) -> Option<()> {
        let chunk = self.chunks.first_mut()?;
        let first = *chunk.spans.first()?;
        let duration = u64::from(first.duration).checked_sub(self.media_time)?;
        let duration = u32::try_from(duration).ok().filter(|it| *it > 0)?;

        let shortened = Span {
            count: 1,
            duration,
            ..first
        };
        let others = Span {
            offset: first.offset.saturating_add(first.size.into()),
            count: first.count - 1,
            ..first
        };
        let spans = [shortened, others].into_iter();
        chunk.spans.splice(..1, spans.filter(|span| span.count > 0));
        chunk.duration -= std::mem::take(&mut self.media_time);
        Some(())
    }

    /// Takes all samples from the file with the index `file`.
    pub fn set_file(&mut self, file: usize) {
        for span in self.chunks.iter_mut().flat_map(|chunk| &mut chunk.spans) {
            span.file = file;
        }
    }

    /// Iterates over the spans of all chunks.
    pub fn spans(&self) -> impl Iterator<Item = &Span> {
        self.chunks.iter().flat_map(|chunk| &chunk.spans)
    }
}

impl Chunk {
    fn push(&mut self, sample: &Sample) {
        self.duration = self.duration.saturating_add(u64::from(sample.duration));
        let composition = sample.time.saturating_sub(sample.decode_time);
        if let Some(span) = self.spans.last_mut() {
            let behind = span.offset.saturating_add(span.bytes());
            if span.file == 0
                && span.size == sample.size
                && span.duration == sample.duration
                && span.composition == composition
                && span.sync == sample.sync
                && behind == sample.offset
                && span.count < u32::MAX
            {
                span.count += 1;
                return;
            }
        }
        self.spans.push(Span {
            file: 0,
            offset: sample.offset,
            count: 1,
            size: sample.size,
            duration: sample.duration,
            composition,
            sync: sample.sync,
        });
    }

    pub fn samples(&self) -> u32 {
        self.spans
            .iter()
            .fold(0, |sum: u32, span| sum.saturating_add(span.count))
    }
}

impl Span {
    pub fn bytes(&self) -> u64 {
        u64::from(self.count) * u64::from(self.size)
    }
}

impl Window {
    fn of(track: &Track<'_>, movie_timescale: u32) -> Result<Self, Error> {
        let mut wait = 0_u64;
        let mut window = None;
        for edit in &track.edits {
            match edit.media_time {
                None if window.is_none() => wait = wait.saturating_add(edit.duration),
                // A trailing empty edit has no effect.
                None => {}
                Some(_) if window.is_some() || !edit.normal_speed => return Err(Error::Edits),
                Some(from) => {
                    let from = i64::try_from(from).map_err(|_| {
                        Error::in_track(track, "the media time of an edit overflows")
                    })?;
                    let length = scaled(edit.duration, movie_timescale, track.timescale)?;
                    window = Some(Self {
                        from,
                        to: (edit.duration > 0).then(|| from.saturating_add(length)),
                        base: scaled(wait, movie_timescale, track.timescale)?,
                    });
                }
            }
        }
        Ok(window.unwrap_or(Self {
            from: 0,
            to: None,
            base: 0,
        }))
    }
}

/// Converts `ticks` from timescale `from` to timescale `to`, rounding to nearest.
fn scaled(ticks: u64, from: u32, to: u32) -> Result<i64, Error> {
    let from = u128::from(from.max(1));
    let ticks = (u128::from(ticks) * u128::from(to) + from / 2) / from;
    i64::try_from(ticks)
        .map_err(|_| Error::damaged(format_args!("a duration of {ticks} ticks overflows")))
}

/// The frames of a track that are displayed.
///
/// As in the probe, a frame counts as displayed if its midpoint is inside the window.
struct DisplayedFrames {
    /// Start times of the frames in ascending order, and the end of the last, in ticks of the
    /// track.
    starts: Vec<i64>,
    over: i64,
    /// Earliest displayed time. An edit can start in the middle of a frame.
    from: i64,
    timescale: u32,
}

impl DisplayedFrames {
    fn of(video: &Track<'_>, window: Window) -> Result<Self, Error> {
        let (times, end) = in_order(video).map_err(|_| Error::TooManyFrames)?;
        // Sample durations are in decoding order, so the last displayed frame can carry another
        // frame's duration, which can be too long at a variable rate.
        let shortest = times.windows(2).map(|pair| pair[1] - pair[0]).min();
        let last = match (times.last(), shortest) {
            (Some(last), Some(shortest)) => end.min(last.saturating_add(shortest)),
            _ => end,
        };
        let edited = !video.edits.is_empty();
        let edges = Edges::of(&times);
        let shown = |index: &usize| {
            let start = times[*index];
            let next = times.get(index + 1).copied().unwrap_or(last);
            let ends_later = |to| edges.has_begun(start, next, to);
            !edited
                || (!edges.is_over(start, next, window.from) && window.to.is_none_or(ends_later))
        };
        let shown: Vec<usize> = (0..times.len()).filter(shown).collect();
        let behind = shown.last().map_or(0, |index| index + 1);
        let over = times.get(behind).copied().unwrap_or(end);
        Ok(Self {
            starts: shown.iter().map(|index| times[*index]).collect(),
            over: window.to.map_or(over, |to| over.min(to)),
            from: if edited { window.from } else { i64::MIN },
            timescale: video.timescale,
        })
    }

    fn frames(&self, probed: u64, frames: FrameRange) -> Result<CutRange, Error> {
        let shown = self.starts.len() as u64;
        if shown != probed || !frames.is_within(shown) {
            return Err(Error::FrameCount { shown, probed });
        }
        let at = |frame: u64| self.starts.get(usize::try_from(frame).ok()?).copied();
        let start = at(frames.start)
            .ok_or_else(|| Error::damaged("the video has no frame at the in point"))?
            .max(self.from);
        let end = at(frames.end).unwrap_or(self.over);
        let video_frames = Some(frames.len());
        CutRange::new(start, end, video_frames, LateFrame::default())
    }

    fn conformed(
        &self,
        probed: u64,
        rate: FrameRate,
        frames: FrameRange,
    ) -> Result<CutRange, Error> {
        let shown = self.starts.len() as u64;
        if shown != probed || frames.is_empty() {
            return Err(Error::FrameCount { shown, probed });
        }
        let origin = self
            .starts
            .first()
            .copied()
            .ok_or_else(|| Error::damaged("the video has no displayed frames"))?;
        let origin = origin.max(self.from);
        let second = i128::from(self.timescale.max(1));
        let frame_of = |time: i64| {
            let ns = i128::from(time.saturating_sub(origin)) * 1_000_000_000 / second;
            rate.ns_to_frame(u64::try_from(ns).unwrap_or(0))
        };
        let tick = |frame: u64| {
            let ticks =
                (i128::from(rate.frame_to_ns(frame)) * second + 500_000_000) / 1_000_000_000;
            i64::try_from(ticks).map_or(i64::MAX, |ticks| origin.saturating_add(ticks))
        };
        // Number of source frames that have started by an output frame, rounding to the nearest
        // frame.
        let begun = |frame: u64| self.starts.partition_point(|time| frame_of(*time) <= frame);
        let first = begun(frames.start)
            .checked_sub(1)
            .ok_or_else(|| Error::damaged("the video has no frame at the in point"))?;
        let own = self.starts[first];
        let start = own.max(tick(frames.start));
        let next = self.starts.get(begun(frames.end - 1)).copied();
        let end = tick(frames.end).min(next.unwrap_or(i64::MAX));
        CutRange::new(start, end, None, LateFrame(Some((own, start))))
    }
}

impl CutRange {
    fn new(
        start: i64,
        end: i64,
        video_frames: Option<u64>,
        late: LateFrame,
    ) -> Result<Self, Error> {
        if end <= start {
            return Err(Error::damaged(format_args!(
                "the range starts at tick {start}, but ends at tick {end}"
            )));
        }
        Ok(Self {
            start,
            end,
            video_frames,
            late,
        })
    }
}

/// Returns the range of samples to copy, with an exclusive end. It covers the samples displayed
/// from `start` to `end`, plus `settle` ticks of pre-roll, and extends back to a sync sample.
fn indices(
    track: &Track<'_>,
    settle: i64,
    (start, end): (i64, i64),
    late: LateFrame,
    ends_with_next: bool,
) -> Result<(usize, usize), Error> {
    let settled = start.saturating_sub(settle);
    let mut first = None;
    let mut last = 0;
    for (index, sample) in track.samples.iter().enumerate() {
        let sample = late.retime(sample);
        if sample.sync && (sample.time <= settled || first.is_none()) {
            first = Some(index);
        }
        let over = sample.time.saturating_add(i64::from(sample.duration));
        let within = sample.time < end || (ends_with_next && sample.time == end);
        if within && (sample.time >= start || over > start) {
            last = index + 1;
        }
    }
    let first = first.ok_or(Error::NoStart)?;
    if track.kind == Kind::Video && first >= last {
        return Err(Error::NoStart);
    }
    Ok((first.min(last), last))
}

/// Cuts a secondary `track` to a time range of the movie, given as timescale, start and duration.
fn cut_secondary_track<'a>(
    track: &'a Track<'a>,
    movie_timescale: u32,
    (timescale, begin, duration): (u32, i64, u64),
) -> Result<TrackCut<'a>, Error> {
    let window = Window::of(track, movie_timescale)?;
    let own = |ticks: i64| {
        let length = scaled(ticks.unsigned_abs(), timescale, track.timescale)?;
        Ok::<_, Error>(if ticks < 0 { -length } else { length })
    };
    let from = own(begin)?;
    let length = i64::try_from(duration)
        .map_err(|_| Error::damaged("the duration of the range overflows"))?;
    let to = from.saturating_add(own(length)?);
    // Convert from movie time to media time, in ticks of the track.
    let wait = window.base.saturating_sub(from).max(0);
    let within = from.saturating_sub(window.base).max(0);
    let start = window.from.saturating_add(within);
    let mut end = window.from.saturating_add(to).saturating_sub(window.base);
    if let Some(limit) = window.to {
        end = end.min(limit);
    }
    let is_audio = track.kind == Kind::Audio;
    // IMA4 packets are independent, and FFmpeg skips too much if an edit hides several of them.
    let needs_preroll = !is_uncompressed(track) && &track.codec != b"ima4";
    let settle = if is_audio && track.samples.is_all_sync() && needs_preroll {
        let packet = track.samples.iter().next().map_or(0, |it| it.duration);
        let ticks = u64::from(track.timescale) * PREROLL_MS / 1000;
        i64::try_from(ticks.max(packet.into())).unwrap_or(0)
    } else {
        0
    };
    if is_audio && track.samples.lacks_sizes() {
        return Err(Error::LegacyAudio);
    }
    if end <= start || track.samples.count() == 0 {
        // The track has nothing to play in this range.
        return Ok(TrackCut {
            track,
            chunks: Vec::new(),
            delay: duration,
            media_time: 0,
            shown: 0,
            shift: 0,
            parameter_sets: None,
        });
    }
    let with_next = track.kind == Kind::Video;
    let late = LateFrame::default();
    let chosen = indices(track, settle, (start, end), late, with_next)?;
    let mut cut = TrackCut::of(track, chosen, start, late)?;
    let copied = cut
        .chunks
        .iter()
        .fold(0_u64, |sum, chunk| sum.saturating_add(chunk.duration));
    let length = u64::try_from(end.saturating_sub(start)).unwrap_or(0);
    let ends = cut.media_time.saturating_add(length);
    let heard = ends.min(copied).saturating_sub(cut.media_time);
    let back = |ticks: u64| {
        let ticks = scaled(ticks, track.timescale, timescale)?;
        u64::try_from(ticks).map_err(|_| Error::in_track(track, "a duration is negative"))
    };
    cut.delay = back(u64::try_from(wait).unwrap_or(0))?.min(duration);
    cut.shown = back(heard)?.min(duration - cut.delay);
    Ok(cut)
}

/// Whether the track is uncompressed audio, in which each sample lasts one tick.
fn is_uncompressed(track: &Track<'_>) -> bool {
    track.samples.iter().next().is_some_and(|s| s.duration == 1)
}
