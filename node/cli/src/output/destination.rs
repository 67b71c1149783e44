//! The destination of a single download: a file that the user named, or a folder.

use std::path::{Path, PathBuf};

use super::{Folder, Part, is_folder, plain_name};
use crate::Error;
use crate::client::Client;
use crate::progress::Progress;

#[derive(Debug)]
pub(crate) enum Destination {
    File(Box<Part>),
    Folder(Box<Folder>),
}

impl Destination {
    /// Call it before slow work, so that an existing file is refused early.
    pub(crate) fn open(path: &Path, force: bool) -> Result<Self, Error> {
        Ok(if is_folder(path) {
            Self::Folder(Box::new(Folder::new(path, force)))
        } else {
            Self::File(Box::new(Part::named(path, force)?))
        })
    }

    /// Downloads the API path `source`, and returns the file and its size. In a folder, the file is
    /// called `name`.
    pub(crate) async fn save(
        self,
        client: &Client,
        source: &str,
        name: &str,
        progress: Option<&Progress>,
    ) -> Result<(PathBuf, u64), Error> {
        let (mut part, folder) = match self {
            Self::File(part) => (*part, None),
            Self::Folder(folder) => (folder.stage(&plain_name(name))?, Some(folder)),
        };
        client.download_file(source, &mut part, progress).await?;

        let saved = (part.path.clone(), part.size_bytes());
        match folder {
            Some(folder) => drop(folder.commit(vec![part]).await?),
            None => part.commit()?,
        }
        Ok(saved)
    }
}
