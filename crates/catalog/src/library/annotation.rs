//! Pure: the star rating and the description of a video.

use protocol::Record;
use protocol::id::VideoId;

use super::tags::LABELLED_MAX;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};
use crate::review::ReviewCommand;
use crate::{Catalog, Command};

/// The highest rating.
pub const RATING_MAX: u8 = 5;
/// Maximum length of a description in characters.
pub const DESCRIPTION_MAX_CHARS: usize = 2_000;

/// The rating and description of a video, which all users share.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Annotation {
    /// Number of stars; 0 if the video is unrated.
    pub rating: u8,
    /// May be empty or have several lines.
    pub description: String,
}

impl Annotation {
    pub fn is_empty(&self) -> bool {
        self.rating == 0 && self.description.is_empty()
    }

    /// Whether both have a description, and the two differ.
    pub(crate) fn conflicts_with(&self, other: &Self) -> bool {
        let (own, other) = (&self.description, &other.description);
        !own.is_empty() && !other.is_empty() && own != other
    }

    /// Takes the higher rating, and the other description if this one is empty.
    pub(crate) fn merge(&mut self, other: &Self) {
        self.rating = self.rating.max(other.rating);
        if self.description.is_empty() {
            self.description.clone_from(&other.description);
        }
    }
}

/// Changes the annotation of videos. `None` keeps a value, and deleted videos are skipped.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Annotate {
    pub videos: Vec<VideoId>,
    pub rating: Option<u8>,
    pub description: Option<String>,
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
        limits::at_most("the list's number of videos", videos, count(LABELLED_MAX))?;
        if let Some(rating) = command.rating {
            limits::at_most("the rating", rating.into(), RATING_MAX.into())?;
        }
        let description = command.description.as_deref().map(str::trim);
        if let Some(text) = description {
            limits::check_text("the description", text, DESCRIPTION_MAX_CHARS)?;
        }
        let mut reply = Reply::Already;
        for id in &command.videos {
            let Some(video) = self.media_file(*id) else {
                continue;
            };
            let old = &video.annotation;
            let new = Annotation {
                rating: command.rating.unwrap_or(old.rating),
                description: description.unwrap_or(&old.description).to_owned(),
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
