//! Looks up the requested files of a download, and lists those that can't be read as missing.

use std::collections::BTreeSet;
use std::sync::Arc;

use api_types::library::download::MissingFile;
use futures::stream::{self, StreamExt as _};
use media::archive::paths::Paths;
use node_base::listing::frames::split;
use protocol::id::{CardId, ProxyId, VideoId};
use protocol::sequence::FrameNumber;
use protocol::time::Timestamp;

use super::list::{Download, List, Supply};
use crate::editing::file::RenderedFile;
use crate::error::Error;
use crate::library::original;
use crate::library::sequence::frames::Frames;
use crate::state::Api;

/// Number of files that are looked up concurrently.
const PARALLEL: usize = 32;

/// Maximum number of further files that an error names.
const NAMED_MAX: usize = 20;

#[derive(Debug)]
pub(super) struct RequestedFile {
    /// Its path on its card, or else its file name. It is listed by this name if it is missing.
    pub(super) name: String,
    /// The ID and name of the card whose folder it belongs in.
    pub(super) card: Option<(CardId, String)>,
    pub(super) path: String,
    pub(super) modified_at: Timestamp,
    pub(super) content: Content,
}

#[derive(Debug)]
pub(super) enum Content {
    Original(VideoId),
    /// The path is the folder of its frames.
    Sequence(VideoId),
    /// A sequence on a card, without the given frames. The path ends with its pattern, because
    /// several shots can share a folder.
    Shot(VideoId, BTreeSet<FrameNumber>),
    Proxy(ProxyId),
    EmptyFile,
    EmptyFolder,
}

/// Moves the files into the folders of their cards, and gives them unique, portable paths.
pub(super) fn assign_paths(files: &mut [RequestedFile]) {
    let mut paths = Paths::default();
    for file in files {
        file.path = match file.card.take() {
            Some((id, name)) => paths.on_card(id, &name, &file.path),
            None => paths.unique(&file.path),
        };
    }
}

/// Fails with the reason of the first missing file if no file can be read.
pub(super) async fn look_up(api: &Api, requested: Vec<RequestedFile>) -> Result<List, Error> {
    let lookups = stream::iter(requested).map(|file| file.look_up(api));
    let mut lookups = lookups.buffered(PARALLEL);

    let (mut list, mut first_error) = (List::default(), None);
    while let Some((file, found)) = lookups.next().await {
        match found {
            Ok(download) => list.files.push(Download {
                modified_at: Some(file.modified_at),
                ..download
            }),
            Err(error) if error.is_original_unavailable() || is_at_other_site(api, &file) => {
                list.missing.push(MissingFile {
                    name: file.name,
                    reason: error.detail().to_owned(),
                });
                first_error.get_or_insert(error);
            }
            Err(error) => return Err(error),
        }
    }

    let is_folder = |file: &Download| matches!(file.supply, Supply::EmptyFolder);
    let Some(error) = first_error.filter(|_| list.files.iter().all(is_folder)) else {
        return Ok(list);
    };
    let others = list.missing.iter().skip(1).take(NAMED_MAX);
    let others: Vec<String> = others.map(|file| format!("{:?}", file.name)).collect();
    Err(match list.missing.len() - 1 {
        0 => error,
        count => error.followed_by(&format!(
            "The other files ({count}) are unavailable too, including {}.",
            others.join(", ")
        )),
    })
}

fn is_at_other_site(api: &Api, file: &RequestedFile) -> bool {
    matches!(file.content, Content::Proxy(_)) && api.catalog.is_disconnected()
}

impl RequestedFile {
    async fn look_up(self, api: &Api) -> (Self, Result<Download, Error>) {
        let path = self.path.clone();
        let found = match &self.content {
            Content::Original(id) => readable_original(api, path, *id).await,
            Content::Sequence(id) => readable_frames(api, &path, *id, &BTreeSet::new()).await,
            Content::Shot(id, except) => readable_frames(api, split(&path).0, *id, except).await,
            Content::Proxy(id) if api.catalog.is_disconnected() => {
                let found = readable_proxy(api, path, *id).await;
                found.map_err(|_| Error::proxy_at_other_site())
            }
            Content::Proxy(id) => readable_proxy(api, path, *id).await,
            Content::EmptyFile => Ok(Download::text(&path, String::new())),
            Content::EmptyFolder => Ok(Download::new(path, 0, None, Supply::EmptyFolder)),
        };
        (self, found)
    }
}

async fn readable_original(api: &Api, path: String, id: VideoId) -> Result<Download, Error> {
    let found = original::find(api, id).await?;
    // This finds known damage too. The stream reads nothing until it is polled.
    drop(found.bytes(0..found.size_bytes).await?);
    Ok(Download::original(path, id, &found))
}

/// Loads the frame list of a sequence, and checks that its first file can be read.
async fn readable_frames(
    api: &Api,
    folder: &str,
    id: VideoId,
    except: &BTreeSet<FrameNumber>,
) -> Result<Download, Error> {
    let mut frames = Frames::readable(api, id).await?;
    let first = frames.files().next().copied().ok_or_else(|| {
        let name = &frames.list.pattern;
        Error::original_away(format!(
            "The files of \"{name}\" are missing from their external storage."
        ))
    })?;
    frames.read(&first).await?;

    if !except.is_empty() {
        let list = Arc::make_mut(&mut frames.list);
        list.frames.retain(|frame| !except.contains(&frame.number));
    }
    let size_bytes = frames.list.size_bytes();
    let supply = Supply::Sequence(frames);
    Ok(Download::new(folder.to_owned(), size_bytes, None, supply))
}

async fn readable_proxy(api: &Api, path: String, id: ProxyId) -> Result<Download, Error> {
    let file = RenderedFile::of_proxy(api, id).await?;
    // A disconnected site has only some proxies, and the others must not break the download.
    if api.catalog.is_disconnected() {
        let last_byte = file.size_bytes().saturating_sub(1)..file.size_bytes();
        drop(file.bytes(api, last_byte).await?);
    }

    let url = format!("/api/v1/proxies/{id}/download");
    Ok(Download::rendered(path, file, url))
}
