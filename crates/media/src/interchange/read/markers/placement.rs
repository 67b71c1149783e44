//! Pure: maps timeline markers to frames of the video rendered from that timeline.

use protocol::media::timecode::{self, Counting, Timecode};
use protocol::media::{FrameRange, FrameRate};
use protocol::subclip::Clock;

use super::super::names::is_same_media;
use super::super::range::converted;
use super::{Error, Length, List, MarkerPosition, Span};

/// The video that the markers are imported onto.
#[derive(Debug, Clone, Copy)]
pub struct Video<'a> {
    pub filename: &'a str,
    pub clock: Clock,
    /// Whether the video has its own timecode. If not, its clock starts at zero.
    pub has_timecode: bool,
    /// Length in frames.
    pub frames: u64,
}

/// The result of mapping a marker list onto a video.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Placed {
    /// The timeline timecode that was matched to the video's first frame; `None` if all markers
    /// refer directly to the video.
    pub start: Option<Timecode>,
    /// Length of the timeline in frames of the video, if the list gives it.
    pub timeline_frames: Option<u64>,
    /// The frames of each marker, or why it could not be placed, in the order of the marker list.
    pub frames: Vec<Result<FrameRange, Missed>>,
}

/// Why a marker could not be mapped to a frame.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Missed {
    #[error("{0:?} is not a valid timecode")]
    NoTimecode(String),
    #[error("{0} is outside the video")]
    Outside(Timecode),
    #[error("it belongs to another file, {0:?}")]
    OtherFile(String),
}

/// A marker's position, either on the timeline or directly in the video.
#[derive(Debug, Clone, PartialEq, Eq)]
enum ResolvedPosition {
    Video(FrameRange),
    Timeline { at: Timecode, length: u64 },
    Missed(Missed),
}

impl List {
    /// Maps each marker to frames of `video`.
    ///
    /// `start` is the timeline's timecode at the video's first frame. It defaults to the timeline's
    /// start if the list gives one. Otherwise the video's own timecode, 01:00:00:00 and zero are
    /// tried, and the one that fits the most markers wins.
    ///
    /// # Errors
    /// The timecodes use a different frame rate, or several starts fit equally well.
    pub fn on(&self, video: &Video<'_>, start: Option<&str>) -> Result<Placed, Error> {
        let rate = video.clock.rate();
        let counting = self.counting(video)?;
        let found = self
            .markers
            .iter()
            .map(|marker| marker.at.find(video, counting));
        let found: Vec<ResolvedPosition> = found.collect::<Result<_, _>>()?;
        let on_timeline = found.iter().filter_map(|found| match found {
            ResolvedPosition::Timeline { at, .. } => Some(*at),
            _ => None,
        });
        let on_timeline: Vec<Timecode> = on_timeline.collect();
        let start = match (start, self.timeline) {
            _ if on_timeline.is_empty() => None,
            (Some(given), _) => {
                let parsed = parse(given, counting, rate);
                Some(parsed.map_err(|_| Error::Start(given.to_owned()))?)
            }
            (None, Some(timeline)) => {
                let first = converted(timeline.frames.start, timeline.rate, rate);
                Some(Timecode::from_frame(first, counting))
            }
            (None, None) => Some(likely_start(video, counting, &on_timeline)?),
        };
        let frames = found.into_iter().map(|found| match (found, start) {
            (ResolvedPosition::Video(frames), _) => Ok(frames),
            (ResolvedPosition::Missed(why), _) => Err(why),
            (ResolvedPosition::Timeline { at, length }, Some(start)) => {
                let first = after(start, at);
                if first >= video.frames {
                    return Err(Missed::Outside(at));
                }
                Ok(within(first, length, video))
            }
            (ResolvedPosition::Timeline { at, .. }, None) => Err(Missed::Outside(at)),
        });
        Ok(Placed {
            start,
            timeline_frames: self
                .timeline
                .filter(|_| start.is_some())
                .map(|timeline| converted(timeline.frames.len(), timeline.rate, rate)),
            frames: frames.collect(),
        })
    }

    /// The timeline's timecode mode. NLEs write `;` before the frames of a drop-frame timecode.
    fn counting(&self, video: &Video<'_>) -> Result<Counting, Error> {
        let timecodes = self.markers.iter().filter_map(|marker| match &marker.at {
            MarkerPosition::Timecode { start, .. } => Some(start.as_str()),
            _ => None,
        });
        let mut timecodes = timecodes.peekable();
        let first = timecodes.peek().copied();
        let mut dropping = timecodes.filter(|timecode| timecode.contains(';'));
        let (rate, own) = (video.clock.rate(), video.clock.start().counting());
        match (first, dropping.next()) {
            // No marker uses a timecode, so use the video's mode.
            (None, _) => Ok(own),
            (Some(first), dropping) => {
                let is_drop_frame = self.is_drop_frame || dropping.is_some();
                Counting::new(rate, is_drop_frame).ok_or_else(|| Error::Rate {
                    timecode: dropping.unwrap_or(first).to_owned(),
                    rate,
                })
            }
        }
    }
}

impl MarkerPosition {
    fn find(&self, video: &Video<'_>, counting: Counting) -> Result<ResolvedPosition, Error> {
        let rate = video.clock.rate();
        let on_timeline = |span: &Span| {
            let frames = here(span, rate);
            ResolvedPosition::Timeline {
                at: Timecode::from_frame(frames.start, counting),
                length: frames.len(),
            }
        };
        Ok(match self {
            Self::InFile(file, at) if file.is_empty() || is_same_media(file, video.filename) => {
                at.find(video, counting)?
            }
            Self::InFile(file, _) => ResolvedPosition::Missed(Missed::OtherFile(file.clone())),
            Self::Timeline(span) => on_timeline(span),
            Self::Media {
                files,
                in_file,
                on_timeline: seen,
            } => {
                let is_own = files.iter().any(|file| is_same_media(file, video.filename));
                match (is_own, seen) {
                    (true, _) => {
                        let frames = here(in_file, rate);
                        if frames.start >= video.frames {
                            let at = video.clock.at(frames.start);
                            return Ok(ResolvedPosition::Missed(Missed::Outside(at)));
                        }
                        ResolvedPosition::Video(within(frames.start, frames.len(), video))
                    }
                    (false, Some(span)) => on_timeline(span),
                    (false, None) => {
                        let file = files.first().cloned().unwrap_or_default();
                        ResolvedPosition::Missed(Missed::OtherFile(file))
                    }
                }
            }
            Self::Timecode { start, length } => {
                let at = match parse(start, counting, rate) {
                    Ok(at) => at,
                    // An out-of-range frame number means a different rate, so all other timecodes
                    // are wrong too.
                    Err(timecode::Error::Range) => {
                        return Err(Error::Rate {
                            timecode: start.clone(),
                            rate,
                        });
                    }
                    Err(_) => {
                        return Ok(ResolvedPosition::Missed(Missed::NoTimecode(start.clone())));
                    }
                };
                let length = match length {
                    Length::Frames(frames) => *frames,
                    Length::Timecode(length) => {
                        parse(length, counting, rate).map_or(1, |length| length.frame().into())
                    }
                    Length::Until(end) => {
                        let end = parse(end, counting, rate);
                        end.map_or(1, |end| after(at, end))
                    }
                };
                ResolvedPosition::Timeline { at, length }
            }
        })
    }
}

/// Picks the conventional timeline start that puts the most markers within the video.
fn likely_start(
    video: &Video<'_>,
    counting: Counting,
    markers: &[Timecode],
) -> Result<Timecode, Error> {
    let (hours, minutes, seconds, frames) = video.clock.start().fields();
    let own = Timecode::from_fields(hours, minutes, seconds, frames, counting);
    let own = own.unwrap_or_else(|_| video.clock.start());
    let hour = |hour| {
        let hour = Timecode::from_fields(hour, 0, 0, 0, counting);
        hour.expect("the first frame of an hour always exists")
    };
    let mut starts = vec![own, hour(1), hour(0)];
    starts.dedup();
    let fitting = |start: &Timecode| {
        let fit = markers
            .iter()
            .filter(|at| after(*start, **at) < video.frames);
        fit.count()
    };
    let most = starts.iter().map(fitting).max().unwrap_or(0);
    starts.retain(|start| fitting(start) == most);
    match starts.as_slice() {
        [first, second, ..] if !video.has_timecode && most > 0 && first != second => {
            Err(Error::Ambiguous(first.to_string(), second.to_string()))
        }
        [first, ..] => Ok(*first),
        [] => Ok(own),
    }
}

/// Parses a timecode in the timeline's mode, regardless of the separator before its frames.
fn parse(text: &str, counting: Counting, rate: FrameRate) -> Result<Timecode, timecode::Error> {
    let text = text.trim();
    let (rest, frames) = text
        .rsplit_once([':', ';', '.', ','])
        .ok_or(timecode::Error::Shape)?;
    let mark = if counting.is_drop_frame() { ';' } else { ':' };
    Timecode::parse(&format!("{rest}{mark}{frames}"), rate)
}

/// The number of frames from `start` to `at`, wrapping at midnight.
fn after(start: Timecode, at: Timecode) -> u64 {
    let day = u64::from(start.counting().frames_in_day());
    (u64::from(at.frame()) + day - u64::from(start.frame())) % day
}

/// A range of at least one frame, clipped to the end of the video.
fn within(start: u64, length: u64, video: &Video<'_>) -> FrameRange {
    FrameRange {
        start,
        end: start.saturating_add(length.max(1)).min(video.frames),
    }
}

fn here(span: &Span, rate: FrameRate) -> FrameRange {
    FrameRange {
        start: converted(span.frames.start, span.rate, rate),
        end: converted(span.frames.end, span.rate, rate),
    }
}
