//! Pure: the star rating, the description and the first frame number of a video.

use protocol::Record;
use protocol::id::VideoId;
use protocol::sequence::{FrameNumber, NumberRange};

use super::tags::LABELLED_MAX;
use super::video::Video;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};
use crate::review::ReviewCommand;
use crate::{Catalog, Command};

/// The highest rating.
pub const RATING_MAX: u8 = 5;
/// Maximum length of a description in characters.
pub const DESCRIPTION_MAX_CHARS: usize = 2_000;

/// The rating, description and frame numbers of a video, which all users share.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Annotation {
    /// Number of stars; 0 if the video is unrated.
    pub rating: u8,
    /// May be empty or have several lines.
    pub description: String,
    /// 0 if the frames have no numbers. Read it with [`Video::first_frame_number`].
    #[since(4)]
    pub first_frame_number: i32,
}

impl Annotation {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Whether both have a description or a first frame number, and the two differ.
    pub(crate) fn conflicts_with(&self, other: &Self) -> bool {
        let numbers = [self.first_frame_number, other.first_frame_number];
        let (own, other) = (&self.description, &other.description);
        (!own.is_empty() && !other.is_empty() && own != other)
            || (!numbers.contains(&0) && numbers[0] != numbers[1])
    }

    /// Takes the higher rating, and the other values where it has none.
    pub(crate) fn merge(&mut self, other: &Self) {
        self.rating = self.rating.max(other.rating);
        if self.description.is_empty() {
            self.description.clone_from(&other.description);
        }
        if self.first_frame_number == 0 {
            self.first_frame_number = other.first_frame_number;
        }
    }
}

impl Video {
    /// The number of the frame at index 0: from the file names of a sequence, or as a user has set
    /// it. `None` if the frames only count from 0.
    pub fn first_frame_number(&self) -> Option<FrameNumber> {
        if self.sequence.is_some() {
            return Some(self.probe.as_deref()?.sequence()?.first);
        }
        let number = self.annotation.first_frame_number;
        (number != 0).then_some(FrameNumber::from(number))
    }

    pub fn frame_number(&self, index: u64) -> Option<FrameNumber> {
        Some(self.first_frame_number()?.saturating_add_unsigned(index))
    }

    /// The numbers of its first and last frame; `None` until it has been probed.
    pub fn frame_numbers(&self) -> Option<NumberRange> {
        let frames = self.probe.as_deref()?.video.frames;
        Some(NumberRange {
            first: self.first_frame_number()?,
            last: self.frame_number(frames.saturating_sub(1))?,
        })
    }
}

/// Changes the annotation of videos. `None` keeps a value, and deleted videos are skipped.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Annotate {
    pub videos: Vec<VideoId>,
    pub rating: Option<u8>,
    pub description: Option<String>,
    /// Image sequences keep the numbers of their files.
    #[since(4)]
    pub first_frame_number: Option<i32>,
}

impl From<Annotate> for Command {
    fn from(command: Annotate) -> Self {
        Self::Review(ReviewCommand::Annotate(command))
    }
}

impl Catalog {
    pub(crate) fn annotate(
        &mut self,
        context: &mut Context,
        command: &Annotate,
    ) -> Result<Reply, Rejection> {
        let videos = count(command.videos.len());
        limits::at_most(
            "the number of videos in one request",
            videos,
            count(LABELLED_MAX),
        )?;
        if let Some(rating) = command.rating {
            limits::at_most("the rating", rating.into(), RATING_MAX.into())?;
        }
        let description = command.description.as_deref().map(str::trim);
        if let Some(text) = description {
            limits::check_text("the description", text, DESCRIPTION_MAX_CHARS)?;
        }
        let mut reply = Reply::Already;
        for id in &command.videos {
            let Some(video) = self.listed_file(*id) else {
                continue;
            };
            let old = &video.annotation;
            let number = command
                .first_frame_number
                .filter(|_| video.sequence.is_none());
            let new = Annotation {
                rating: command.rating.unwrap_or(old.rating),
                description: description.unwrap_or(&old.description).to_owned(),
                first_frame_number: number.unwrap_or(old.first_frame_number),
            };
            if new != *old {
                let mut video = video.clone();
                video.annotation = new;
                self.put_video(context, video);
                reply = Reply::Done;
            }
        }
        Ok(reply)
    }
}
