//! The source of in-place media: a local folder or a bucket.

use std::time::Duration;

use protocol::time::Timestamp;

use super::Error;
use super::bucket::Bucket;
use super::compare::Listing;
use super::folder::Folder;

#[derive(Debug)]
pub enum Source {
    Folder(Folder),
    Bucket(Bucket),
}

impl Source {
    /// The source's name, as the start of an error message.
    pub(super) fn name(&self) -> String {
        match self {
            Self::Folder(folder) => format!("The folder {}", folder.root.display()),
            Self::Bucket(bucket) => format!("The bucket {}", bucket.origin.url()),
        }
    }

    /// Minimum interval between listings. Listing a bucket costs money.
    pub(super) const fn list_every(&self) -> Duration {
        match self {
            Self::Folder(_) => Duration::from_secs(30),
            Self::Bucket(_) => Duration::from_mins(10),
        }
    }

    /// Checks that the source can be read. A folder that `had_files` must not be empty.
    pub(super) async fn check(&self, had_files: bool) -> Result<(), Error> {
        match self {
            Self::Folder(folder) => {
                let has_entries = folder.has_entries().await?;
                let is_there = has_entries || !had_files;
                is_there.then_some(()).ok_or(Error::Empty)
            }
            Self::Bucket(bucket) => Ok(bucket.reach().await?),
        }
    }

    /// Lists the videos that are currently in the source.
    pub(super) async fn list(&mut self, now: Timestamp) -> Result<Listing, Error> {
        match self {
            Self::Folder(folder) => Ok(folder.list(now).await?),
            Self::Bucket(bucket) => Ok(bucket.list().await?),
        }
    }
}
