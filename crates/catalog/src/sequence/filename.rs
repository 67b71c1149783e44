//! Pure: the names and paths that stand for all frames of a sequence.

use super::Sequence;
use crate::library::video::Video;

impl Video {
    /// The name that derived files are named after: `sh010.exr` for the sequence `sh010.####.exr`.
    pub fn plain_filename(&self) -> String {
        match self.filename.rsplit_once('.') {
            Some((_, extension)) if self.sequence.is_some() => {
                format!("{}.{extension}", self.stem())
            }
            _ => self.filename.clone(),
        }
    }
}

impl Sequence {
    /// The folder and the pattern, such as `renders/sh010.####.exr`.
    pub fn path(&self) -> String {
        match self.folder.as_str() {
            "" => self.pattern.to_string(),
            folder => format!("{folder}/{}", self.pattern),
        }
    }
}
