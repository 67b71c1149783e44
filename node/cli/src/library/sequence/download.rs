//! Downloads the frames of an image sequence into a folder.

use std::path::Path;

use api_types::library::sequence::FrameFile;
use api_types::library::video::Video;
use futures::{StreamExt as _, TryStreamExt as _};
use protocol::id::VideoId;
use protocol::sequence::set::FrameSet;
use reqwest::header::ETAG;
use serde_json::json;

use super::frames;
use crate::client::Client;
use crate::missing::{self, Missing};
use crate::output::{self, Folder, Part};
use crate::progress::{Bars, Progress};
use crate::{Error, Kind, Shared, table};

/// Number of frames that are downloaded in parallel.
const PARALLEL: usize = 4;

/// Downloads the frames that `root` lacks. With `force`, replaces different files.
pub(crate) async fn run(
    shared: &Shared,
    client: &Client,
    video: &Video,
    selected: Option<&FrameSet>,
    root: &Path,
    force: bool,
    partial: missing::Args,
) -> Result<(), Error> {
    let mut files = frames::list(client, video.id, selected.map(FrameSet::range)).await?;
    files.retain(|file| selected.is_none_or(|set| set.contains(file.number)));
    if files.is_empty() {
        let suffix = selected.map(|set| format!(" in {set}"));
        let name = table::printable(&video.filename);
        let message = format!("{name} has no frames{}", suffix.unwrap_or_default());
        return Err(Error::new(Kind::NotFound, message));
    }
    let mut folder = Folder::new(root, force);
    let mut needed = Vec::new();
    for file in &files {
        let is_present = match &file.blake3 {
            Some(hash) => {
                folder
                    .inspect(&file.filename, file.size_bytes, hash, &mut |_| ())
                    .await?
            }
            None => false,
        };
        if !is_present {
            needed.push(file);
        }
    }
    folder.check()?;

    let required_bytes: u64 = needed.iter().map(|file| file.size_bytes).sum();
    let name = root.display().to_string();
    let bars = Bars::new(shared);
    let progress = Progress::new(&bars, root, &name, required_bytes);
    let (folder, shown) = (&folder, &progress);
    let downloads = futures::stream::iter(&needed).map(|&file| {
        Box::pin(async move {
            let part = receive(client, video.id, file, folder, shown).await?;
            if file.blake3.is_some() {
                return folder.place(part);
            }
            // Without a hash in the list, an existing file can only be compared now.
            Folder::new(root, force).commit(vec![part]).await.map(drop)
        })
    });
    let result = downloads
        .buffer_unordered(PARALLEL)
        .try_collect::<()>()
        .await;
    progress.clear();
    result?;

    let (downloaded, present) = (needed.len(), files.len() - needed.len());
    if shared.json {
        let size_bytes: u64 = files.iter().map(|file| file.size_bytes).sum();
        let line = json!({
            "file": name, "files": files.len(), "size_bytes": size_bytes, "left_out": 0,
            "downloaded": downloaded, "present": present,
        });
        output::report(None, line);
    } else {
        let count = table::count(downloaded as u64, "frame");
        let rest = match present {
            0 => String::new(),
            _ => format!("; {present} already there"),
        };
        output::report(None, format!("Downloaded {count} to {name}{rest}."));
    }

    let mut missing = Missing::new(&bars, partial);
    if let Some(set) = selected {
        add_absent(set, &files, &mut missing);
    }
    missing.check("download", "frame")
}

/// Reports the frames of `set` that aren't among `files`, which are in ascending order.
fn add_absent(set: &FrameSet, files: &[FrameFile], missing: &mut Missing) {
    let mut absent = set.numbers().filter(|number| {
        files
            .binary_search_by_key(number, |file| file.number)
            .is_err()
    });
    if let Some(first) = absent.next() {
        let reason = format!("The sequence lacks part of {set}, starting with frame {first}.");
        missing.add_several(set.count() - files.len() as u64, "frame", &reason);
    }
}

/// Downloads and verifies one frame under a temporary name.
async fn receive(
    client: &Client,
    video: VideoId,
    file: &FrameFile,
    folder: &Folder,
    progress: &Progress,
) -> Result<Part, Error> {
    let mut part = folder.stage(&file.filename)?;
    let mut see = |bytes: &[u8]| {
        progress.advance(bytes.len() as u64);
    };
    let path = format!("/videos/{video}/frames/{}", file.number);
    let headers = client.download_observed(&path, &mut part, &mut see).await?;
    let tag = headers.get(ETAG).and_then(|tag| tag.to_str().ok());
    let tag = tag
        .unwrap_or_default()
        .trim_start_matches("W/")
        .trim_matches('"');
    part.verify(file.blake3.as_deref().unwrap_or(tag))?;
    Ok(part)
}
