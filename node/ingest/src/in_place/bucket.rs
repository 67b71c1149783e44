//! Lists the in-place media in a bucket, and estimates the cost of reading it.

use std::collections::{BTreeMap, BTreeSet};

use api_types::upload::ingest::IngestRole;
use futures::StreamExt;
use node_base::config::ByteSize;
use node_base::listing::filter::Filter;
use node_storage::blob::Fetcher;
use node_storage::origin::{Entry, Error, Found, Origin};
use protocol::id::VideoId;
use protocol::upload::FileState;
use protocol::upload::card::{is_audio, is_video};

use super::FILES_MAX;
use super::compare::{KnownFile, ListedFile, Listing};
use super::plan::Plan;
use super::sequences::objects::take_frames;
use crate::render_folder::Listed;

/// Objects per list request.
const PER_REQUEST: usize = 1000;

/// A bucket and its read budget.
#[derive(Debug, Clone)]
pub struct Bucket {
    pub origin: Origin,
    /// The read budget: the maximum total size of all files that are read.
    pub read_at_most_bytes: u64,
    pub originals: Fetcher,
}

impl Bucket {
    /// Checks that the bucket can be listed.
    pub(super) async fn reach(&self) -> Result<(), Error> {
        self.origin.walk("")?.next().await.transpose().map(drop)
    }

    /// Lists the files that are currently in the bucket. The paths in `kept` bypass the filter.
    pub(super) async fn list(
        &self,
        filter: &Filter,
        kept: &BTreeSet<String>,
    ) -> Result<Listing, Error> {
        let Scan {
            files,
            sequences,
            unsupported,
            ..
        } = scan(&self.origin, filter, kept).await?;
        Ok(Listing {
            files,
            unsupported,
            sequences: Some(sequences),
            ..Listing::default()
        })
    }
}

/// The videos in a bucket by path, and how many requests it takes to list them.
///
/// # Errors
/// The bucket cannot be listed, or has too many objects.
pub async fn videos(
    bucket: &Origin,
    filter: &Filter,
) -> Result<(BTreeMap<String, FileState>, usize), Error> {
    let Scan {
        mut files,
        requests,
        ..
    } = scan(bucket, filter, &BTreeSet::new()).await?;

    let mut plan = Plan::default();
    plan.select(filter.detect, &mut files, |_| false)
        .map_err(|error| Error::Described {
            text: error.to_string(),
        })?;

    let videos = files
        .into_iter()
        .filter(|(path, _)| plan.role(path) == Some(IngestRole::Media))
        .map(|(path, file)| (path, file.state));
    Ok((videos.collect(), requests))
}

/// The result of listing a bucket.
struct Scan {
    files: BTreeMap<String, ListedFile>,
    sequences: Listed,
    /// Keys that would be videos, but can't be read because of their names.
    unsupported: Vec<String>,
    requests: usize,
}

async fn scan(bucket: &Origin, filter: &Filter, kept: &BTreeSet<String>) -> Result<Scan, Error> {
    let (mut files, mut unsupported) = (BTreeMap::new(), Vec::new());
    let mut found = bucket.entries("")?;
    while let Some(entry) = found.next().await {
        let object = match entry? {
            Entry::Object(object) => object,
            Entry::Unsupported(key) => {
                if (is_video(&key) || is_audio(&key)) && unsupported.len() < FILES_MAX {
                    unsupported.push(key);
                }
                continue;
            }
        };
        let state = state_of(&object);
        files.insert(object.key, state);
        if files.len() > FILES_MAX {
            let text =
                format!("it has more than {FILES_MAX} files; point its URL to a subfolder instead");
            return Err(Error::Described { text });
        }
    }
    let requests = files.len() / PER_REQUEST + 1;
    let sequences = take_frames(&mut files, filter);
    files.retain(|path, state| {
        state.size_bytes > 0 && (kept.contains(path) || !filter.skips_key(path))
    });

    // A bucket does not list unfinished uploads.
    let is_steady = true;
    let files = files.into_iter().map(|(path, state)| {
        let is_old = filter.backlog.is_old(state.modified_ns.into());
        (
            path,
            ListedFile {
                state,
                is_steady,
                is_old,
            },
        )
    });
    Ok(Scan {
        files: files.collect(),
        sequences,
        unsupported,
        requests,
    })
}

pub(super) const fn state_of(object: &Found) -> FileState {
    FileState {
        size_bytes: object.size_bytes,
        modified_ns: object.modified_ms.saturating_mul(1_000_000),
    }
}

/// A video in a bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct File {
    pub(super) video: VideoId,
    pub(super) state: FileState,
    pub(super) is_read: bool,
}

/// A number of files and their total size.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FileTotals {
    pub files: u64,
    pub size_bytes: u64,
}

impl FileTotals {
    pub fn add(&mut self, size_bytes: u64) {
        self.files += 1;
        self.size_bytes += size_bytes;
    }

    /// Describes the cost of reading these files, as part of a sentence.
    pub fn price(self) -> String {
        let size = whole(self.size_bytes);
        format!("takes a one-off download of {size}, with one request per file")
    }
}

/// Rounds a size up to whole GiB or MiB, for use in `cluster.toml`.
pub(super) fn whole(size_bytes: u64) -> ByteSize {
    let unit: u64 = if size_bytes < 10 << 30 {
        1 << 20
    } else {
        1 << 30
    };
    ByteSize::from_bytes(size_bytes.div_ceil(unit) * unit)
}

/// Selects the files to read, newest first, and totals those that exceed the budget. Files that
/// were already read count towards the budget.
pub(super) fn choose(files: &[File], read_at_most_bytes: u64) -> (Vec<File>, FileTotals) {
    let read = files.iter().filter(|file| file.is_read);
    let read: u64 = read.map(|file| file.state.size_bytes).sum();
    let mut left_bytes = read_at_most_bytes.saturating_sub(read);
    let mut unread: Vec<File> = files.iter().filter(|file| !file.is_read).copied().collect();
    unread.sort_by_key(|file| (std::cmp::Reverse(file.state.modified_ns), file.video));
    let mut left_out = FileTotals::default();
    unread.retain(|file| {
        let size_bytes = file.state.size_bytes;
        let fits = size_bytes <= left_bytes;
        if fits {
            left_bytes -= size_bytes;
        } else {
            left_out.add(size_bytes);
        }
        fits
    });
    (unread, left_out)
}

/// A message that asks the administrator to raise the read budget, if any files exceed it.
pub(super) fn question(bucket: &Bucket, known: &BTreeMap<String, KnownFile>) -> Option<String> {
    let there = known.values().filter(|one| !one.is_missing);
    let files = there.map(|one| File {
        video: one.video,
        state: one.state,
        is_read: one.hash.is_some(),
    });
    let files: Vec<File> = files.collect();
    let (_, left_out) = choose(&files, bucket.read_at_most_bytes);
    if left_out.files == 0 {
        return None;
    }
    let all = files.iter().map(|file| file.state.size_bytes).sum();
    Some(format!(
        "Videos in the bucket {} that are listed but not rendered: {} of {}. Rendering them {}. To allow this, set read_at_most = \"{}\" for this bucket in cluster.toml.",
        bucket.origin.url(),
        left_out.files,
        files.len(),
        left_out.price(),
        whole(all),
    ))
}

#[cfg(test)]
mod tests {
    use protocol::time::Timestamp;

    use super::*;

    #[test]
    fn the_newest_files_are_read_up_to_the_limit() {
        let file = |(number, size_bytes, is_read): (u64, u64, bool)| File {
            video: VideoId::derived(Timestamp::default(), number, 0),
            state: FileState {
                size_bytes,
                modified_ns: i64::try_from(number).expect("small"),
            },
            is_read,
        };
        let files = [
            (1, 10, true),
            (2, 20, false),
            (3, 500, false),
            (4, 30, false),
        ]
        .map(file);
        let chosen = |limit| {
            let (chosen, left_out) = choose(&files, limit);
            let sizes: Vec<_> = chosen.iter().map(|file| file.state.size_bytes).collect();
            (sizes, left_out.files, left_out.size_bytes)
        };
        assert_eq!(chosen(0), (vec![], 3, 550));
        assert_eq!(chosen(59), (vec![30], 2, 520));
        assert_eq!(chosen(60), (vec![30, 20], 1, 500));
        assert_eq!(chosen(560), (vec![30, 500, 20], 0, 0));
    }
}
