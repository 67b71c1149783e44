//! Pure: changes the free-form fields of a video.

use protocol::Record;
use protocol::fields::{self, Changes, label};
use protocol::id::VideoId;

use super::video::Video;
use crate::context::Context;
use crate::expectation::Subject;
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;
use crate::{Catalog, Command};

/// Adds, changes and removes fields of a video. Its other fields stay unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ChangeFields {
    pub video: VideoId,
    pub changes: Changes,
    /// New display labels by field name.
    #[since(5)]
    pub labels: Changes,
    /// The command fails unless the video has these values.
    #[since(5)]
    pub expected: Changes,
}

impl ChangeFields {
    /// Changes only values.
    pub fn new(video: VideoId, changes: Changes) -> Self {
        Self {
            video,
            changes,
            ..Self::default()
        }
    }
}

impl From<ChangeFields> for Command {
    fn from(command: ChangeFields) -> Self {
        Self::ChangeFields(command)
    }
}

impl Video {
    /// Adds the labels of a video whose fields were merged into this one.
    pub(crate) fn merge_field_labels(&mut self, other: &Self) {
        let own = std::mem::replace(&mut self.field_labels, other.field_labels.clone());
        self.field_labels.extend(own);
    }
}

impl Catalog {
    pub(crate) fn change_fields(
        &mut self,
        context: &mut Context,
        command: &ChangeFields,
    ) -> Result<Reply, Rejection> {
        let mut video = self.video_or_refuse(command.video)?;
        let is_expected = command
            .expected
            .iter()
            .all(|(name, value)| video.fields.get(name) == value.as_ref());
        if !is_expected {
            return Err(Reason::Changed {
                subject: Subject::Fields(video.id),
                name: video.filename,
            }
            .into());
        }

        let invalid = |error: fields::Error| {
            Rejection::wrong_state("the change", format!("not valid: {error}"))
        };
        let fields = fields::changed(&video.fields, &command.changes).map_err(invalid)?;
        let labels =
            label::changed(&video.field_labels, &command.labels, &fields).map_err(invalid)?;
        if fields == *video.fields && labels == video.field_labels {
            return Ok(Reply::Already);
        }

        video.fields = fields.into();
        video.field_labels = labels;
        self.put_video(context, video);
        Ok(Reply::Done)
    }
}
