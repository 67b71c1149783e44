//! Pure: changes the free-form fields of a video.

use protocol::Record;
use protocol::fields::{self, Changes};
use protocol::id::VideoId;

use crate::context::Context;
use crate::outcome::{Rejection, Reply};
use crate::{Catalog, Command};

/// Adds, changes and removes fields of a video. Its other fields stay unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ChangeFields {
    pub video: VideoId,
    pub changes: Changes,
}

impl From<ChangeFields> for Command {
    fn from(command: ChangeFields) -> Self {
        Self::ChangeFields(command)
    }
}

impl Catalog {
    pub(crate) fn change_fields(
        &mut self,
        context: &mut Context,
        command: &ChangeFields,
    ) -> Result<Reply, Rejection> {
        let mut video = self.video_or_refuse(command.video)?;
        let fields = fields::changed(&video.fields, &command.changes);
        let fields = fields.map_err(|error| Rejection::WrongState {
            what: "the change".to_owned(),
            state: format!("not valid: {error}"),
        })?;
        if fields == video.fields {
            return Ok(Reply::Already);
        }
        video.fields = fields;
        self.put_video(context, video);
        Ok(Reply::Done)
    }
}
