//! Pure: resolves the in and out points of an imported event to frames of a video.

use protocol::media::timecode::{Counting, Error, Timecode};
use protocol::media::{FrameRange, FrameRate};
use protocol::subclip::Clock;

use super::fcpxml::FLICK_RATE;
use super::time_map::TimeMap;
use super::visible::{Visible, Window, outwards};
use super::{Certainty, Conflict, Cut};

/// The rate at which a frame lasts one millisecond.
pub(super) const MILLISECONDS: FrameRate = FrameRate::new(1000, 1).expect("not zero");

/// Upper bound for the length of a transition: far more than a day, even in flicks.
const ADDED_MAX: i64 = i64::MAX / 64;

/// An in point and an out point, in the notation of the imported file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Range {
    /// Points as users type them and as EDLs write them.
    Points(Points),
    /// Frames at `rate`, relative to either the source timecode or `media_start`.
    Frames {
        frames: FrameRange,
        rate: FrameRate,
        /// The start of the media according to the imported file. Some NLEs write the source
        /// timecode here, and others do not.
        media_start: Option<u64>,
    },
}

/// An in point and an out point, both optional.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Points {
    /// The in point. `None` means the first frame of the video.
    pub start: Option<Point>,
    /// The out point. `None` means the end of the video.
    pub end: Option<Point>,
    /// Whether `end` is a duration.
    pub is_length: bool,
    /// Whether the format omits `end` on purpose when an event lasts until the end of the video.
    pub is_end_optional: bool,
    /// Whether frames are written as in our own `csv`, where the out point is the first frame after
    /// the range. In other lists, a range of frames includes its end.
    pub is_own_notation: bool,
    /// The timecode rate in frames per second, if the list gives it.
    pub per_second: Option<u32>,
    pub speed: Option<Speed>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Point {
    Timecode(String),
    /// Either the time since the first frame or a time of day.
    Time {
        text: String,
        us: u64,
    },
    /// A whole number without a unit.
    Number(u64),
    /// A frame number if the video has them, and otherwise a frame counted from 0.
    Frame(u64),
    /// A frame number that is negative, or from our own `csv`.
    FrameNumber(i32),
    /// Text that could not be parsed.
    Unreadable(String),
}

/// The playback speed of an EDL event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Speed {
    /// In tenths of a frame per second; negative for reverse.
    pub tenths: i64,
    /// In and out point on the timeline.
    pub record: [String; 2],
    /// Whether reverse playback starts at the source out point, and not at the in point.
    pub starts_at_out_point: bool,
}

/// The frames of a video that an event resolves to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Placed {
    pub frames: FrameRange,
    /// `frames` and those that the event's transitions add, as far as the video has them.
    pub shown: FrameRange,
    /// Number of frames that the timeline shows, but that the video doesn't have.
    pub missing_frames: u64,
    /// Number of frames after the end of the video, for which the timeline holds its last frame.
    pub held_frames: u64,
    pub doubt: Option<Doubt>,
}

/// Why the resolved frames might not be the intended ones.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Doubt {
    #[error("the event extends beyond the video by {}", frame_count(*.0))]
    Outside(u64),
    #[error("the timecodes only match when counted from the first frame of the video")]
    FromZero,
    #[error(
        "the timeline is {list} fps and the video is {video} fps, so the event may be off by one frame"
    )]
    Rate { list: u32, video: u32 },
    #[error(
        "the timeline and the video have different drop-frame settings, so the event may be off by several frames"
    )]
    Counting,
    #[error("the in and out points have no unit and were read as seconds")]
    Seconds,
    #[error("the event has no in or out point, so the whole video is used")]
    Whole,
    #[error("the event has no in point, so it starts at the first frame of the video")]
    NoIn,
    #[error("the event has no out point, so it lasts until the end of the video")]
    NoOut,
    #[error(
        "the event uses a later file of a spanned recording, whose position in the video may be off by a few frames"
    )]
    Part,
    #[error(transparent)]
    Conflict(Conflict),
    #[error("the event plays in reverse, so its source range may be wrong")]
    Backwards,
}

fn frame_count(count: u64) -> String {
    let unit = if count == 1 { "frame" } else { "frames" };
    format!("{count} {unit}")
}

impl Range {
    /// Resolves the range in a video with this clock and length; `None` if it falls outside the
    /// video.
    pub fn on(&self, clock: &Clock, length: u64) -> Option<Placed> {
        self.of_event(&Cut::default(), clock, length)
    }

    /// Like [`Self::on`], with the transitions, the certainty and the media of `event`.
    pub(super) fn of_event(&self, event: &Cut, clock: &Clock, length: u64) -> Option<Placed> {
        let (frames, rate, media_start) = match self {
            Self::Points(points) => {
                let on = |points: &Points| points.on(event, clock, length);
                return on(points).or_else(|| on(&points.with_frame_numbers(clock)?));
            }
            Self::Frames {
                frames,
                rate,
                media_start,
            } => (frames, *rate, *media_start),
        };
        let here = |frame| signed(converted(frame, rate, clock.rate()));
        // Allow one frame of rounding error if the rates differ.
        let spare = i64::from(rate != clock.rate());
        // Flicks are exact at every common frame rate.
        let rounding = if rate == FLICK_RATE { 0 } else { spare };

        // Extend a range that is shorter than one frame of the video.
        let start = here(frames.start);
        let end = here(frames.end).max(start + 1);
        let transitions = event.transitions;
        let [before, after] = transitions.added.map(capped);
        let shown = outwards(
            (signed(frames.start) - before, signed(frames.end) + after),
            i128::from(rate.den()) * i128::from(clock.rate().num()),
            i128::from(rate.num()) * i128::from(clock.rate().den()),
        );
        let added = [(before, start - shown.0), (after, shown.1 - end)];
        let added = added.map(|(given, frames)| {
            if given > 0 || transitions.adds_partial_frames {
                frames.clamp(0, ADDED_MAX)
            } else {
                0
            }
        });
        let included = transitions
            .included
            .map(|frames| here(frames).min(ADDED_MAX));
        let mut visible = Visible::new((start, end), added, included);
        visible.certainty = event.certainty;

        let length = signed(length);
        let in_media = media_start.map(|origin| {
            let visible = visible.shifted(-here(origin));
            match event.media_frames {
                // The video can be longer than the NLE says.
                Some(frames @ 1..) => visible.held(here(frames).max(length)),
                _ => visible,
            }
        });
        let on_clock = visible.shifted(-i64::from(clock.start().frame()));
        let is_unknown = event.certainty == Certainty::Unknown;
        let whole = is_unknown.then(|| Visible::new((0, length), [0; 2], [0; 2]));
        [in_media, Some(on_clock), whole]
            .into_iter()
            .filter_map(|visible| visible?.within(length, spare, rounding))
            .min_by_key(|placed| placed.doubt.is_some())
    }

    /// The duration of an event that holds a still. Timecodes count at `rate`, unless the list
    /// gives another one.
    pub fn duration_ms(&self, rate: FrameRate) -> Option<u64> {
        const DAY_MS: u64 = 24 * 3_600_000;

        let points = match self {
            Self::Frames { frames, rate, .. } => {
                return Some(converted(frames.len(), *rate, MILLISECONDS));
            }
            Self::Points(points) => points,
        };
        let rate = match points.per_second {
            Some(listed) if u64::from(listed) != converted(1000, MILLISECONDS, rate) => {
                FrameRate::new(listed, 1)?
            }
            _ => rate,
        };
        let clock = Clock::starting(rate, "00:00:00:00").ok()?;
        let frames = match &points.speed {
            // A freeze frame has its duration only on the timeline.
            Some(Speed { record, .. }) => between(&record[0], &record[1], &clock)?,
            None if points.end.is_none() => return None,
            None => {
                let length = rate.frames_in_ms(DAY_MS);
                points.on(&Cut::default(), &clock, length)?.frames.len()
            }
        };
        Some(converted(frames, rate, MILLISECONDS))
    }

    /// Returns the in and out points as they are written in the imported file.
    pub fn describe(&self) -> [String; 2] {
        match self {
            Self::Points(points) => {
                let text_of = |point: &Option<Point>| {
                    point.as_ref().map_or_else(String::new, Point::describe)
                };
                let end = text_of(&points.end);
                let sign = if points.is_length { "+" } else { "" };
                [text_of(&points.start), format!("{sign}{end}")]
            }
            Self::Frames { frames, rate, .. } => [frames.start, frames.end].map(|frame| {
                if *rate == FLICK_RATE {
                    let ms = rate.frame_to_ns(frame) / 1_000_000;
                    format!("{}.{:03} s", ms / 1000, ms % 1000)
                } else {
                    frame.to_string()
                }
            }),
        }
    }

    /// Returns the in and out points as numbers, which can be compared only with others from the
    /// same imported file.
    pub(super) fn ticks(&self) -> Option<(u64, u64)> {
        let of = |point: &Option<Point>| match point {
            Some(Point::Timecode(text)) => {
                let [hours, minutes, seconds, frames] = fields(text)?.numbers;
                let seconds = (hours * 60 + minutes) * 60 + seconds;
                Some(u64::from(seconds) * 60 + u64::from(frames))
            }
            _ => None,
        };
        match self {
            Self::Points(points) => Some((of(&points.start)?, of(&points.end)?)),
            Self::Frames { frames, .. } => Some((frames.start, frames.end)),
        }
    }
}

impl Cut {
    /// The in and out points as source timecodes, if the file counts frames at a known rate, and
    /// otherwise as they are written. Such a file doesn't say whether its timecode drops frames.
    pub fn describe(&self, is_drop_frame: bool) -> [String; 2] {
        self.timecodes(is_drop_frame)
            .unwrap_or_else(|| self.range.describe())
    }

    fn timecodes(&self, is_drop_frame: bool) -> Option<[String; 2]> {
        let Range::Frames { frames, rate, .. } = self.range else {
            return None;
        };
        let own = if rate == FLICK_RATE {
            self.media_rate?
        } else {
            rate
        };
        let counting = Counting::new(own, is_drop_frame).or_else(|| Counting::new(own, false))?;

        let start = self.media_timecode.unwrap_or(0);
        Some([frames.start, frames.end].map(|frame| {
            let frame = converted(frame.saturating_add(start), rate, own);
            Timecode::from_frame(frame, counting).to_string()
        }))
    }
}

impl Points {
    pub fn timecodes(start: &str, end: &str) -> Self {
        Self {
            start: Some(Point::Timecode(start.to_owned())),
            end: Some(Point::Timecode(end.to_owned())),
            ..Self::default()
        }
    }

    /// The text of the first point that could not be parsed, if any.
    pub(super) fn unreadable(&self) -> Option<&str> {
        let mut points = [&self.start, &self.end].into_iter().flatten();
        points.find_map(|point| match point {
            Point::Unreadable(text) => Some(text.as_str()),
            _ => None,
        })
    }

    /// Reads numbers without a unit as frame numbers, if the video has them.
    fn with_frame_numbers(&self, clock: &Clock) -> Option<Self> {
        clock.first_number()?;
        let (Some(Point::Number(start)), Some(Point::Number(end))) = (&self.start, &self.end)
        else {
            return None;
        };
        Some(Self {
            start: Some(Point::Frame(*start)),
            end: Some(Point::Frame(*end)),
            ..self.clone()
        })
    }

    fn on(&self, event: &Cut, clock: &Clock, length: u64) -> Option<Placed> {
        if self.start.is_none() && self.end.is_none() {
            let frames = FrameRange {
                start: 0,
                end: length,
            };
            return (length > 0).then_some(Placed {
                frames,
                shown: frames,
                missing_frames: 0,
                held_frames: 0,
                doubt: Some(Doubt::Whole),
            });
        }
        let mut points = [&self.start, &self.end].into_iter().flatten();
        // Timecodes usually refer to the source timecode, whereas plain times count from the first
        // frame.
        let is_on_clock = points.any(|point| matches!(point, Point::Timecode(_)));
        let usual = self.counted_from(is_on_clock, event, clock, length);
        if usual.as_ref().is_some_and(|placed| placed.doubt.is_none()) {
            return usual;
        }
        let other = self.counted_from(!is_on_clock, event, clock, length);
        let other = other.filter(|placed| !matches!(placed.doubt, Some(Doubt::Outside(_))));
        let other = other.map(|placed| Placed {
            doubt: placed
                .doubt
                .or_else(|| is_on_clock.then_some(Doubt::FromZero)),
            ..placed
        });
        match (usual, other) {
            (Some(usual), Some(other)) if matches!(usual.doubt, Some(Doubt::Outside(_))) => {
                Some(other)
            }
            (usual, other) => usual.or(other),
        }
    }

    /// Resolves the points against the source timecode if `is_on_clock`, otherwise from the first
    /// frame.
    fn counted_from(
        &self,
        is_on_clock: bool,
        event: &Cut,
        clock: &Clock,
        length: u64,
    ) -> Option<Placed> {
        let mut doubts = Vec::new();
        doubts.extend(self.start.is_none().then_some(Doubt::NoIn));
        doubts.extend((self.end.is_none() && !self.is_end_optional).then_some(Doubt::NoOut));
        let mut at = |point: &Point, is_on_clock: bool| {
            let (frame, doubt) = self.frame(point, is_on_clock, clock)?;
            doubts.extend(doubt);
            Some(frame)
        };
        let start = match &self.start {
            Some(point) => at(point, is_on_clock)?,
            None => 0,
        };
        let end = match &self.end {
            Some(Point::Frame(count)) if self.is_length => start + signed(*count),
            Some(point) if self.is_length => start + at(point, false)?,
            Some(point @ (Point::Frame(_) | Point::FrameNumber(_))) if !self.is_own_notation => {
                at(point, is_on_clock)? + 1
            }
            Some(point) => at(point, is_on_clock)?,
            None => signed(length),
        };

        let own = u64::from(clock.start().counting().per_second());
        let in_video = |frames: u64| capped(frames.saturating_mul(own).div_ceil(self.rate(clock)));
        let added = event.transitions.added.map(in_video);
        let included = event.transitions.included.map(in_video);
        let mut visible = Visible::new((start, end), added, included);
        let mut rounding = 0;
        if let Some(speed) = &self.speed {
            let (lasts, map, doubt) = self.time_map(speed, (start, end), clock)?;
            doubts.extend(doubt);
            visible = Visible::new((0, lasts), added, included)
                .retimed(&map)
                .in_frames(1, (10 * self.rate(clock)).into());
            // Allow two frames of error, because speeds are rounded.
            rounding = 2;
        }
        visible.certainty = event.certainty;

        let placed = visible.within(signed(length), rounding, rounding)?;
        Some(Placed {
            doubt: placed.doubt.or_else(|| doubts.into_iter().next()),
            ..placed
        })
    }

    /// The timecode rate of the list, or else that of the video.
    fn rate(&self, clock: &Clock) -> u64 {
        let own = clock.start().counting().per_second();
        self.per_second.unwrap_or(own).max(1).into()
    }

    /// Converts a point to a frame number in the video; negative if it is before the first frame.
    fn frame(
        &self,
        point: &Point,
        is_on_clock: bool,
        clock: &Clock,
    ) -> Option<(i64, Option<Doubt>)> {
        let from_clock = |timecode: Timecode| {
            if !is_on_clock {
                return i64::from(timecode.frame());
            }
            let day = i64::from(timecode.counting().frames_in_day());
            let after = i64::from(timecode.frame()) - i64::from(clock.start().frame());
            // Wrap at midnight in the direction that gives the shorter distance.
            (after + day / 2).rem_euclid(day) - day / 2
        };
        let time = |us: u64| {
            if !is_on_clock {
                return Some(signed(clock.rate().ns_to_frame(us.checked_mul(1000)?)));
            }
            let counting = clock.start().counting();
            let whole = u32::try_from(us / 1_000_000 % 86_400).ok()?;
            let frames = us % 1_000_000 * u64::from(counting.per_second()) / 1_000_000;
            let frames = u32::try_from(frames).ok()?;
            let [hours, minutes, seconds] = [whole / 3600, whole / 60 % 60, whole % 60];
            Timecode::from_fields(hours, minutes, seconds, frames, counting)
                .ok()
                .map(from_clock)
        };
        match point {
            Point::Timecode(text) => {
                let fields = fields(text)?;
                let counting = clock.start().counting();
                // Unless the video is drop-frame, `00:00:12.40` is a decimal time and not a
                // timecode.
                if matches!(fields.mark, '.' | ',') && !counting.is_drop_frame() {
                    return Some((time(fields.as_time())?, None));
                }
                let (timecode, doubt) = fields.on(clock, self.per_second)?;
                Some((from_clock(timecode), doubt))
            }
            Point::Time { us, .. } => Some((time(*us)?, None)),
            Point::Number(seconds) => {
                Some((time(seconds.checked_mul(1_000_000)?)?, Some(Doubt::Seconds)))
            }
            Point::Frame(frame) => {
                // Our `in_frame` still counts from 0 after a file gets a first frame number.
                let is_numbered = clock.is_sequence() || !self.is_own_notation;
                let origin = match clock.first_number().filter(|_| is_numbered) {
                    Some(first) => first,
                    None if is_on_clock => i64::from(clock.start().frame()),
                    None => 0,
                };
                Some((signed(*frame) - origin, None))
            }
            Point::FrameNumber(number) => Some((i64::from(*number) - clock.first_number()?, None)),
            Point::Unreadable(_) => None,
        }
    }

    /// The duration of a retimed event, and its source times. A source frame has ten times as many
    /// units as a second has frames, so the speed is a whole number.
    ///
    /// Most NLEs write a source range as long as the record range, regardless of speed. Others
    /// write the range that is actually used.
    fn time_map(
        &self,
        speed: &Speed,
        (start, end): Window,
        clock: &Clock,
    ) -> Option<(i64, TimeMap, Option<Doubt>)> {
        let units = |frame: i64| frame.saturating_mul(capped(10 * self.rate(clock)));
        let from = |frame| TimeMap::linear((0, units(frame)), (1, units(frame) + speed.tenths));
        if speed.tenths == 0 {
            return Some((1, from(start), None));
        }

        let at = |text: &str| {
            let (timecode, _) = fields(text)?.on(clock, self.per_second)?;
            Some(i64::from(timecode.frame()))
        };
        let day = i64::from(clock.start().counting().frames_in_day());
        let lasts = (at(&speed.record[1])? - at(&speed.record[0])?).rem_euclid(day);

        let is_backwards = speed.tenths < 0;
        let is_out_point_used =
            lasts != end - start && end != start && (start < end || !is_backwards);
        let (first, last) = match (is_backwards, speed.starts_at_out_point || is_out_point_used) {
            (false, _) => (start, end),
            (true, true) => (end, start),
            (true, false) => (start + 1, end),
        };
        if !is_out_point_used {
            return Some((lasts, from(first), None));
        }

        let lasts = lasts.max(1);
        let map = TimeMap::linear((0, units(first)), (lasts, units(last)));
        let is_ambiguous = is_backwards && !speed.starts_at_out_point;
        Some((lasts, map, is_ambiguous.then_some(Doubt::Backwards)))
    }
}

impl Point {
    fn describe(&self) -> String {
        match self {
            Self::Timecode(text) | Self::Time { text, .. } | Self::Unreadable(text) => text.clone(),
            Self::Number(number) | Self::Frame(number) => number.to_string(),
            Self::FrameNumber(number) => number.to_string(),
        }
    }
}

/// The four fields of a timecode, and the separator before the last one.
#[derive(Debug, Clone, Copy)]
pub(super) struct Fields {
    pub(super) numbers: [u32; 4],
    mark: char,
    /// Number of digits in the last field.
    digits: u32,
}

/// Parses `HH:MM:SS:FF` with any of the usual separators.
pub(super) fn fields(text: &str) -> Option<Fields> {
    const MARKS: [char; 4] = [':', ';', '.', ','];

    let mut numbers = [0; 4];
    let mut parts = text.trim().split(MARKS);
    for number in &mut numbers {
        let part = parts.next()?;
        let is_number = (1..=3).contains(&part.len()) && part.bytes().all(|b| b.is_ascii_digit());
        *number = is_number.then(|| part.parse().ok()).flatten()?;
    }
    let mark = text.trim().rfind(MARKS)?;
    let rest = &text.trim()[mark..];
    parts.next().is_none().then_some(Fields {
        numbers,
        mark: rest.chars().next()?,
        digits: u32::try_from(rest.len() - 1).ok()?,
    })
}

impl Fields {
    /// The time in microseconds, reading the last field as a decimal fraction of a second.
    fn as_time(self) -> u64 {
        let [hours, minutes, seconds, decimals] = self.numbers.map(u64::from);
        let whole = (hours * 60 + minutes) * 60 + seconds;
        whole * 1_000_000 + decimals * 10_u64.pow(6 - self.digits)
    }

    /// Converts a timecode at `per_second` frames per second to the video's rate.
    fn on(self, clock: &Clock, per_second: Option<u32>) -> Option<(Timecode, Option<Doubt>)> {
        let counting = clock.start().counting();
        let own = counting.per_second();
        let [hours, minutes, seconds, mut frames] = self.numbers;
        let mut doubt = None;
        if let Some(given) = per_second.filter(|given| *given != own && *given > 0) {
            if frames >= given {
                return None;
            }
            frames = frames * own / given;
            let is_exact = own.is_multiple_of(given) || given.is_multiple_of(own);
            let rate = Doubt::Rate {
                list: given,
                video: own,
            };
            doubt = (!is_exact).then_some(rate);
        }
        let drops = matches!(self.mark, ';') && own.is_multiple_of(30);
        if drops && !counting.is_drop_frame() {
            doubt = doubt.or(Some(Doubt::Counting));
        }
        // Some lists end at 24:00:00:00.
        let at = |frames| Timecode::from_fields(hours % 24, minutes, seconds, frames, counting);
        let timecode = match at(frames) {
            Err(Error::Dropped) => {
                doubt = doubt.or(Some(Doubt::Counting));
                at(own / 15)
            }
            found => found,
        };
        Some((timecode.ok()?, doubt))
    }
}

/// The number of frames between two timecodes of a timeline, for a video with this clock.
pub(super) fn between(start: &str, end: &str, clock: &Clock) -> Option<u64> {
    let at = |text: &str| Some(fields(text)?.on(clock, None)?.0);
    let (start, end) = (at(start)?, at(end)?);
    u64::from(end.frame()).checked_sub(start.frame().into())
}

fn capped(frames: u64) -> i64 {
    signed(frames).min(ADDED_MAX)
}

/// Converts to a signed frame number, capped far above the length of any file.
fn signed(frame: u64) -> i64 {
    i64::try_from(frame)
        .unwrap_or(i64::MAX / 4)
        .min(i64::MAX / 4)
}

/// Converts `frame` from rate `from` to the nearest frame at rate `to`.
pub(super) fn converted(frame: u64, from: FrameRate, to: FrameRate) -> u64 {
    let ticks = u128::from(frame) * u128::from(from.den()) * u128::from(to.num());
    let scale = u128::from(from.num()) * u128::from(to.den());
    u64::try_from((ticks + scale / 2) / scale).unwrap_or(u64::MAX)
}
