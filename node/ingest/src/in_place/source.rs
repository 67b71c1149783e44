//! The source of in-place media: a local folder or a bucket.

use std::collections::BTreeSet;
use std::time::Duration;

use node_base::listing;
use node_base::listing::filter::Filter;
use node_base::runtime::blocking;
use protocol::time::Timestamp;
use protocol::upload::FileState;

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

    /// The pause after a listing that `took` this long. Small folders are listed often, large ones
    /// keep the storage idle most of the time, and listing a bucket costs money.
    pub(super) fn pause_after(&self, took: Duration) -> Duration {
        let pause = match self {
            Self::Folder(_) => (took * 100).clamp(Duration::from_secs(1), Duration::from_secs(30)),
            Self::Bucket(_) => Duration::from_mins(10),
        };
        pause.max(took * 5)
    }

    /// Checks that the source can be read. A folder that `had_files` must not be empty.
    pub(super) async fn check(&self, had_files: bool) -> Result<(), Error> {
        match self {
            Self::Folder(folder) => {
                let root = folder.root.clone();
                let has_entries = blocking(move || listing::has_entries(&root)).await?;
                let is_there = has_entries || !had_files;
                is_there.then_some(()).ok_or(Error::Empty)
            }
            Self::Bucket(bucket) => Ok(bucket.reach().await?),
        }
    }

    /// Lists the files that are currently in the source. The paths in `kept` bypass the filter.
    pub(super) async fn list(
        &mut self,
        now: Timestamp,
        filter: &Filter,
        kept: BTreeSet<String>,
    ) -> Result<Listing, Error> {
        match self {
            Self::Folder(folder) => Ok(folder.list(now, filter.clone(), kept).await?),
            Self::Bucket(bucket) => Ok(bucket.list(filter, &kept).await?),
        }
    }

    /// Returns the files that are readable and still in their listed state, and the unreadable ones.
    pub(super) async fn open(
        &self,
        files: Vec<(String, FileState)>,
    ) -> (Vec<(String, FileState)>, BTreeSet<String>) {
        match self {
            Self::Folder(folder) if !files.is_empty() => folder.open(files).await,
            Self::Folder(_) | Self::Bucket(_) => (files, BTreeSet::new()),
        }
    }
}
