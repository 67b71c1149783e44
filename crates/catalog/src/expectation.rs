//! Pure: expected values, which make a transaction fail if another user's change came first.

use protocol::Record;
use protocol::codec;
use protocol::format_level::FormatLevel;
use protocol::id::{BinId, BlobHash, ClipId, ProjectId, StringoutId, VideoId};

use crate::Catalog;
use crate::access::users::Member;
use crate::editing::stringout::Stringout;
use crate::outcome::{Rejection, Reply};

/// The state in the rejection of an expectation.
pub(crate) const CHANGED: &str = "not as expected";
/// The text of an absent value.
const NONE: &str = "none";

/// A value in the catalogue. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Subject {
    /// See [`Stringout::revision`].
    Revision(StringoutId) = 0,
    /// The in and out frames, as `IN-OUT`.
    Frames(ClipId) = 1,
    Rating(VideoId) = 2,
    Project(VideoId) = 3,
    PreviousVersion(VideoId) = 4,
    /// The audio recording that a video plays with.
    Recording(VideoId) = 5,
    Parent(BinId) = 6,
    Role(ProjectId, Member) = 7,
}

/// Fails unless `subject` has `value`, and changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Expectation {
    pub subject: Subject,
    pub value: String,
}

impl Catalog {
    /// Checks an expected value. The commands that follow report an object that no longer exists.
    ///
    /// # Errors
    /// The value has changed.
    pub fn check_expectation(&self, expected: &Expectation) -> Result<Reply, Rejection> {
        match self.value_of(expected.subject) {
            Some((what, value)) if value != expected.value => Err(Rejection::WrongState {
                what,
                state: CHANGED.to_owned(),
            }),
            _ => Ok(Reply::Already),
        }
    }

    /// The name and the current value of `subject`.
    fn value_of(&self, subject: Subject) -> Option<(String, String)> {
        let of_video =
            |what: &str, id| Some(format!("the {what} of {:?}", self.video(id)?.filename));
        let (what, value) = match subject {
            Subject::Revision(id) => {
                let stringout = self.stringout(id)?;
                let what = format!("the string-out {:?}", stringout.name);
                (what, Some(stringout.revision()))
            }
            Subject::Frames(id) => {
                let clip = self.clip(id)?;
                let frames = format!("{}-{}", clip.frames.start, clip.frames.end);
                (format!("the subclip {:?}", clip.name), Some(frames))
            }
            Subject::Rating(id) => {
                let rating = self.video(id)?.annotation.rating;
                (of_video("rating", id)?, Some(rating.to_string()))
            }
            Subject::Project(id) => {
                let project = self.video(id)?.project;
                (of_video("project", id)?, Some(project.to_string()))
            }
            Subject::PreviousVersion(id) => {
                let versions = self.versions(id);
                let pair = versions.windows(2).find(|pair| pair[1] == id);
                let previous = pair.map(|pair| pair[0].to_string());
                (of_video("version stack", id)?, previous)
            }
            Subject::Recording(id) => {
                let recording = self.active_recording(id).map(|it| it.recording.to_string());
                (of_video("audio", id)?, recording)
            }
            Subject::Parent(id) => {
                let bin = self.bin(id)?;
                let parent = bin.parent.map(|parent| parent.to_string());
                (format!("the location of the bin {:?}", bin.name), parent)
            }
            Subject::Role(project, member) => {
                let role = self.project(project)?.members.get(&member);
                let role = role.map(|role| role.as_str().to_owned());
                ("this member's role".to_owned(), role)
            }
        };
        Some((what, value.unwrap_or_else(|| NONE.to_owned())))
    }
}

impl Stringout {
    /// A hash of everything that users can edit.
    pub fn revision(&self) -> String {
        let edited = (&self.name, self.rate, self.size, &self.items);
        // The format level is fixed, so that nodes of all versions compute the same hash.
        let bytes = codec::encode_reduced(FormatLevel::THIRD, &edited);
        BlobHash::of(&bytes.unwrap_or_default()).short()
    }
}
