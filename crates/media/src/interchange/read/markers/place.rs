//! Pure: brings markers of a timeline to the frames of the video that was made from it.

use protocol::media::timecode::{self, Counting, Timecode};
use protocol::media::{FrameRange, FrameRate};
use protocol::subclip::Clock;

use super::super::range::converted;
use super::super::stem;
use super::{Error, Length, List, Marker, Place, Span};

/// The video that gets the markers.
#[derive(Debug, Clone, Copy)]
pub struct Video<'a> {
    pub filename: &'a str,
    pub clock: Clock,
    /// Otherwise its clock begins at zero for want of anything better.
    pub has_timecode: bool,
    /// Length in frames.
    pub frames: u64,
}

/// The markers of a list on a video.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Placed {
    /// Timecode on the timeline that was taken for the first frame of the video; `None` if all
    /// markers refer to the video itself.
    pub start: Option<Timecode>,
    /// Length of the timeline at the rate of the video, if the list tells.
    pub timeline_frames: Option<u64>,
    /// In the order of the list.
    pub frames: Vec<Result<FrameRange, Missed>>,
}

/// Why a marker has no frame.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Missed {
    #[error("{0:?} is not a timecode")]
    NoTimecode(String),
    #[error("{0} is outside the video")]
    Outside(Timecode),
    #[error("it is on {0:?}")]
    OtherFile(String),
}

/// A marker on the clock of the timeline, or on the video.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Found {
    Video(FrameRange),
    Timeline { at: Timecode, length: u64 },
    Missed(Missed),
}

impl List {
    /// The frames of `video` for each marker.
    ///
    /// `start` is the timecode of the timeline at the first frame of the video. If it is not told, it
    /// is that of the timeline, if the list has it, and otherwise the one at which most markers fit:
    /// that of the video, one hour or zero.
    ///
    /// # Errors
    /// The timecodes count another rate, or several starts fit equally well.
    pub fn on(&self, video: &Video<'_>, start: Option<&str>) -> Result<Placed, Error> {
        let rate = video.clock.rate();
        let counting = self.counting(video)?;
        let found = self
            .markers
            .iter()
            .map(|marker| marker.find(video, counting));
        let found: Vec<Found> = found.collect::<Result<_, _>>()?;
        let on_timeline = found.iter().filter_map(|found| match found {
            Found::Timeline { at, .. } => Some(*at),
            _ => None,
        });
        let on_timeline: Vec<Timecode> = on_timeline.collect();
        let start = match (start, self.timeline) {
            _ if on_timeline.is_empty() => None,
            (Some(told), _) => {
                let parsed = parse(told, counting, rate);
                Some(parsed.map_err(|_| Error::Start(told.to_owned()))?)
            }
            (None, Some(timeline)) => {
                let first = converted(timeline.frames.start, timeline.rate, rate);
                Some(Timecode::from_frame(first, counting))
            }
            (None, None) => Some(likely_start(video, counting, &on_timeline)?),
        };
        let frames = found.into_iter().map(|found| match (found, start) {
            (Found::Video(frames), _) => Ok(frames),
            (Found::Missed(why), _) => Err(why),
            (Found::Timeline { at, length }, Some(start)) => {
                let first = after(start, at);
                if first >= video.frames {
                    return Err(Missed::Outside(at));
                }
                Ok(within(first, length, video))
            }
            (Found::Timeline { at, .. }, None) => Err(Missed::Outside(at)),
        });
        Ok(Placed {
            start,
            timeline_frames: (self.timeline.filter(|_| start.is_some()))
                .map(|timeline| converted(timeline.frames.len(), timeline.rate, rate)),
            frames: frames.collect(),
        })
    }

    /// How the timeline counts. Programs write `;` before the frames of drop-frame timecodes.
    fn counting(&self, video: &Video<'_>) -> Result<Counting, Error> {
        let timecodes = self.markers.iter().filter_map(|marker| match &marker.at {
            Place::Timecode { start, .. } => Some(start.as_str()),
            _ => None,
        });
        let mut timecodes = timecodes.peekable();
        let first = timecodes.peek().copied();
        let mut dropping = timecodes.filter(|timecode| timecode.contains(';'));
        let (rate, own) = (video.clock.rate(), video.clock.start().counting());
        match (first, dropping.next()) {
            // All places are frames.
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

impl Marker {
    fn find(&self, video: &Video<'_>, counting: Counting) -> Result<Found, Error> {
        let rate = video.clock.rate();
        let on_timeline = |span: &Span| {
            let frames = here(span, rate);
            Found::Timeline {
                at: Timecode::from_frame(frames.start, counting),
                length: frames.len(),
            }
        };
        Ok(match &self.at {
            Place::Timeline(span) => on_timeline(span),
            Place::Media {
                files,
                in_file,
                on_timeline: seen,
            } => {
                let own = stem(video.filename);
                let is_own = files.iter().any(|file| stem(file) == own);
                match (is_own, seen) {
                    (true, _) => {
                        let frames = here(in_file, rate);
                        if frames.start >= video.frames {
                            let at = video.clock.at(frames.start);
                            return Ok(Found::Missed(Missed::Outside(at)));
                        }
                        Found::Video(within(frames.start, frames.len(), video))
                    }
                    (false, Some(span)) => on_timeline(span),
                    (false, None) => {
                        let file = files.first().cloned().unwrap_or_default();
                        Found::Missed(Missed::OtherFile(file))
                    }
                }
            }
            Place::Timecode { start, length } => {
                let at = match parse(start, counting, rate) {
                    Ok(at) => at,
                    // One frame number that does not exist means that all others are wrong too.
                    Err(timecode::Error::Range) => {
                        return Err(Error::Rate {
                            timecode: start.clone(),
                            rate,
                        });
                    }
                    Err(_) => return Ok(Found::Missed(Missed::NoTimecode(start.clone()))),
                };
                let length = match length {
                    Length::Frames(frames) => *frames,
                    Length::Until(end) => {
                        let end = parse(end, counting, rate);
                        end.map_or(1, |end| after(at, end))
                    }
                };
                Found::Timeline { at, length }
            }
        })
    }
}

/// The start at which most markers are on the video, of those that edit software gives to timelines.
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

/// A timecode in the counting of the timeline, whatever stands before its frames.
fn parse(text: &str, counting: Counting, rate: FrameRate) -> Result<Timecode, timecode::Error> {
    let text = text.trim();
    let (rest, frames) = text
        .rsplit_once([':', ';', '.', ','])
        .ok_or(timecode::Error::Shape)?;
    let mark = if counting.is_drop_frame() { ';' } else { ':' };
    Timecode::parse(&format!("{rest}{mark}{frames}"), rate)
}

/// Frames from one timecode to the next time that a clock shows the other.
fn after(start: Timecode, at: Timecode) -> u64 {
    let day = u64::from(start.counting().frames_in_day());
    (u64::from(at.frame()) + day - u64::from(start.frame())) % day
}

/// At least one frame, and none after the end of the video.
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
