//! Pure: validates frame ranges, render modes and subclip names for a source video.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::{Catalog, limits};
use protocol::file::Output;
use protocol::id::VideoId;
use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::sequence::{FrameNumber, NumberRange};
use protocol::subclip::{Clock, Mode};

use super::error::EditError;

/// The facts about a video that are needed to validate frame ranges and modes.
pub(crate) struct Source {
    filename: String,
    /// The file name without its extension and frame number.
    stem: String,
    frames: u64,
    numbers: Option<NumberRange>,
    clock: Option<Clock>,
    probe: Box<Probe>,
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum Point {
    In,
    Out,
}

impl Point {
    const fn as_str(self) -> &'static str {
        match self {
            Self::In => "in",
            Self::Out => "out",
        }
    }
}

impl Source {
    pub(crate) fn in_catalog(catalog: &Catalog, video: VideoId) -> Result<Self, EditError> {
        let record = catalog
            .video(video)
            .ok_or(EditError::VideoNotFound(video))?;
        let probe = record.probe.as_deref();
        let probe = probe.ok_or_else(|| EditError::no_probe(record))?;
        Ok(Self {
            probe: Box::new(probe.clone()),
            filename: record.filename.clone(),
            stem: record.stem(),
            frames: probe.video.frames,
            numbers: record.frame_numbers(),
            clock: Clock::of(probe),
        })
    }

    pub(crate) fn filename(&self) -> &str {
        &self.filename
    }

    /// Validates `frames` and extends them by `handles` frames on both sides, clamped to the video.
    pub(crate) fn with_handles(
        &self,
        frames: FrameRange,
        handles: u64,
    ) -> Result<FrameRange, EditError> {
        let frames = self.checked(frames)?;
        Ok(FrameRange {
            start: frames.start.saturating_sub(handles),
            end: frames.end.saturating_add(handles).min(self.frames),
        })
    }

    /// Checks that subclips of this video can be rendered in `mode`.
    pub(crate) fn check_mode(&self, mode: Mode) -> Result<(), EditError> {
        worker::jobs::file::check(&self.probe, &Output::of_mode(mode)).map_err(|reason| {
            EditError::invalid(
                "mode_not_offered",
                format!("This video's subclips cannot be rendered in `{mode}` mode: {reason}."),
            )
        })
    }

    /// Resolves an in or out point that was given as a frame index, a frame number or a timecode, or
    /// not at all.
    pub(crate) fn point(
        &self,
        point: Point,
        frame: Option<u64>,
        number: Option<FrameNumber>,
        timecode: Option<&str>,
    ) -> Result<Option<u64>, EditError> {
        let name = point.as_str();
        if let Some(number) = number {
            if frame.is_some() || timecode.is_some() {
                let detail = format!(
                    "Specify only one of `{name}`, `{name}_frame` and `{name}_frame_number`."
                );
                return Err(EditError::invalid("clip_point_twice", detail));
            }
            return self.index_of(point, number).map(Some);
        }
        let text = match (frame, timecode) {
            (Some(_), Some(_)) => {
                let detail = format!("Specify either `{name}` or `{name}_frame`, not both.");
                return Err(EditError::invalid("clip_point_twice", detail));
            }
            (frame, None) => return Ok(frame),
            (None, Some(text)) => text,
        };
        let Some(clock) = &self.clock else {
            let detail = format!(
                "Timecode doesn't support this video's frame rate. Use `{name}_frame` instead, counting from 0."
            );
            return Err(EditError::invalid("no_timecode", detail));
        };
        clock.frame_of(text).map(Some).map_err(|error| {
            let text: String = text.chars().take(40).collect();
            let detail = format!(
                "The {name} point {text:?} is not a valid timecode for this video: {error}. The video starts at {}.",
                clock.start()
            );
            EditError::invalid("bad_timecode", detail)
        })
    }

    fn number_at(&self, frame: u64) -> Option<FrameNumber> {
        Some(self.numbers?.first.saturating_add_unsigned(frame))
    }

    /// Converts a frame number to an index.
    fn index_of(&self, point: Point, number: FrameNumber) -> Result<u64, EditError> {
        let Some(NumberRange { first, last }) = self.numbers else {
            let detail = format!(
                "This video has no frame numbers. Set its `first_frame_number`, or use `{}_frame` instead, counting from 0.",
                point.as_str()
            );
            return Err(EditError::invalid("no_frame_numbers", detail));
        };
        let highest = match point {
            Point::In => last,
            Point::Out => last.saturating_add(1),
        };
        if !(first..=highest).contains(&number) {
            let detail = format!(
                "The {} point {number} is outside the shot, which has frames {first} to {last}.",
                point.as_str()
            );
            return Err(EditError::invalid("clip_out_of_range", detail));
        }
        Ok(number.abs_diff(first))
    }

    pub(crate) fn checked(&self, frames: FrameRange) -> Result<FrameRange, EditError> {
        if frames.is_empty() {
            let detail = format!(
                "The out point, {}, must come after the in point, {}. The out point is exclusive: it is the first frame after the range.",
                self.format_frame(frames.end),
                self.format_frame(frames.start),
            );
            return Err(EditError::invalid("clip_empty", detail));
        }
        if !frames.is_within(self.frames) {
            // If the video has frame numbers, name the point that is outside them.
            for (point, frame) in [(Point::In, frames.start), (Point::Out, frames.end)] {
                if let Some(number) = self.number_at(frame) {
                    self.index_of(point, number)?;
                }
            }
            let detail = format!(
                "The video has {} frames, from {} to {}, so it doesn't include {}.",
                self.frames,
                self.format_frame(0),
                self.format_frame(self.frames.saturating_sub(1)),
                self.format_frame(frames.end.saturating_sub(1)),
            );
            return Err(EditError::invalid("clip_out_of_range", detail));
        }
        Ok(frames)
    }

    /// Formats a frame for error messages: as timecode, or as a frame number if the video has
    /// frame numbers or its frame rate has no timecode.
    fn format_frame(&self, frame: u64) -> String {
        if let Some(number) = self.number_at(frame) {
            return format!("frame {number}");
        }
        match &self.clock {
            Some(clock) => format!("{} (frame {frame})", clock.at(frame)),
            None => format!("frame {frame}"),
        }
    }

    /// Default name of a subclip that starts at `frame`.
    pub(crate) fn name_at(&self, frame: u64) -> String {
        let at = match (self.number_at(frame), &self.clock) {
            (Some(number), _) => number.to_string(),
            (None, Some(clock)) => clock.at(frame).to_string(),
            (None, None) => frame.to_string(),
        };
        let room = limits::SUBCLIP_NAME_MAX_CHARS - at.len() - 1;
        let stem: String = self.stem.chars().take(room).collect();
        format!("{stem} {at}").trim().to_owned()
    }
}

/// Validates a display name: one line, not empty, not too long.
pub(crate) fn checked_name(text: &str) -> Result<String, EditError> {
    let text = text.trim();
    let wrong = |detail: String| EditError::invalid("bad_clip_name", detail);
    if text.is_empty() {
        return Err(wrong("The subclip's name is empty.".to_owned()));
    }
    if text.chars().any(char::is_control) {
        return Err(wrong(
            "The subclip's name contains a control character.".to_owned(),
        ));
    }
    let max = limits::SUBCLIP_NAME_MAX_CHARS;
    if text.chars().count() > max {
        return Err(wrong(format!(
            "The subclip's name is longer than {max} characters."
        )));
    }
    Ok(text.to_owned())
}
