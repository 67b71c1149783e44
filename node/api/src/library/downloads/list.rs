//! The list of files that a download consists of, and where the bytes of each come from.

use std::sync::Arc;

use api_types::library::download::{self as body, DownloadList, MissingFile};
use bytes::Bytes;
use futures::stream::{self, StreamExt as _};
use node_base::listing::frames::join;
use protocol::id::{BlobHash, VideoId};
use protocol::sequence::list::Frame;
use protocol::time::Timestamp;

use crate::editing::file::{ByteStream, RenderedFile, verified};
use crate::error::Error;
use crate::library::original::{self, OpenOriginal};
use crate::library::sequence::frames::Frames;
use crate::state::Api;

/// Clients save a list to a folder, and [`super::zip`] sends it as an archive.
#[derive(Debug, Default)]
pub(crate) struct List {
    pub(crate) files: Vec<Download>,
    pub(super) missing: Vec<MissingFile>,
}

#[derive(Debug, Clone)]
pub(crate) struct Download {
    pub(crate) path: String,
    pub(crate) size_bytes: u64,
    pub(super) blake3: Option<BlobHash>,
    /// The time in a ZIP archive; by default, that of the download.
    pub(super) modified_at: Option<Timestamp>,
    pub(super) supply: Supply,
}

#[derive(Debug, Clone)]
pub(super) enum Supply {
    Original(VideoId),
    /// A folder of frames. It is expanded only while it is listed, which saves memory.
    Sequence(Frames),
    Frame(Frames, Frame),
    /// With its URL.
    Rendered(Arc<RenderedFile>, String),
    Text(Bytes),
    EmptyFolder,
}

impl List {
    /// The files and the empty folders, with each frame of a sequence.
    pub(super) fn expanded(&self) -> Box<dyn Iterator<Item = Download> + Send + '_> {
        Box::new(self.files.iter().flat_map(Download::expanded))
    }

    pub(super) fn body(self) -> DownloadList {
        let (mut files, mut empty_folders) = (Vec::new(), Vec::new());
        for file in self.expanded() {
            match file.supply {
                Supply::EmptyFolder => empty_folders.push(file.path),
                _ => files.push(file.body()),
            }
        }

        DownloadList {
            files,
            empty_folders,
            missing: self.missing,
        }
    }

    pub(super) fn outdated_paths(&self) -> Vec<String> {
        let outdated = self.files.iter().filter(|file| file.is_outdated());
        outdated.map(|file| file.path.clone()).collect()
    }
}

impl From<Vec<Download>> for List {
    fn from(files: Vec<Download>) -> Self {
        let missing = Vec::new();
        Self { files, missing }
    }
}

impl Download {
    pub(super) const fn new(
        path: String,
        size_bytes: u64,
        blake3: Option<BlobHash>,
        supply: Supply,
    ) -> Self {
        Self {
            path,
            size_bytes,
            blake3,
            modified_at: None,
            supply,
        }
    }

    pub(crate) fn original(path: String, id: VideoId, found: &OpenOriginal) -> Self {
        let supply = Supply::Original(id);
        Self::new(path, found.size_bytes, found.content_hash(), supply)
    }

    pub(crate) fn rendered(path: String, file: RenderedFile, url: String) -> Self {
        let (size_bytes, hash) = (file.size_bytes(), Some(file.blake3()));
        Self::new(path, size_bytes, hash, Supply::Rendered(file.into(), url))
    }

    /// A frame under its own name in `folder`.
    pub(super) fn frame(folder: &str, frames: &Frames, frame: &Frame) -> Self {
        let path = join(folder, &frames.list.pattern.filename(frame.number));
        let supply = Supply::Frame(frames.clone(), *frame);
        Self::new(path, frame.size_bytes, frame.hash, supply)
    }

    pub(crate) fn text(path: &str, text: String) -> Self {
        let (size_bytes, hash) = (text.len() as u64, Some(BlobHash::of(text.as_bytes())));
        Self::new(path.to_owned(), size_bytes, hash, Supply::Text(text.into()))
    }

    pub(crate) fn body(&self) -> body::Download {
        let url = match &self.supply {
            Supply::Original(video) => format!("/api/v1/videos/{video}/original"),
            Supply::Frame(frames, frame) => {
                format!("/api/v1/videos/{}/frames/{}", frames.video, frame.number)
            }
            Supply::Rendered(_, url) => url.clone(),
            Supply::Sequence(_) | Supply::Text(_) | Supply::EmptyFolder => String::new(),
        };

        body::Download {
            path: self.path.clone(),
            url,
            size_bytes: self.size_bytes,
            blake3: self.blake3.map(|hash| hash.to_string()),
            outdated: self.is_outdated(),
        }
    }

    /// The video whose original the file counts as.
    pub(super) fn original_of(&self) -> Option<VideoId> {
        match &self.supply {
            Supply::Original(video) => Some(*video),
            Supply::Sequence(frames) | Supply::Frame(frames, _) => Some(frames.video),
            Supply::Rendered(file, _) => file.counts_as_original.then_some(file.video),
            Supply::Text(_) | Supply::EmptyFolder => None,
        }
    }

    /// Streams the file, and fails before its end if it has another size or hash than announced.
    pub(super) async fn open(&self, api: &Api) -> Result<ByteStream, Error> {
        let all = 0..self.size_bytes;
        let bytes = match &self.supply {
            Supply::Original(video) => original::find(api, *video).await?.bytes(all).await?,
            Supply::Frame(frames, frame) => stream::iter([Ok(frames.read(frame).await?)]).boxed(),
            Supply::Rendered(file, _) => file.bytes(api, all).await?,
            Supply::Text(text) => stream::iter([Ok(text.clone())]).boxed(),
            Supply::Sequence(_) | Supply::EmptyFolder => stream::empty().boxed(),
        };
        Ok(verified(bytes, self.size_bytes, self.blake3))
    }

    fn is_outdated(&self) -> bool {
        matches!(&self.supply, Supply::Rendered(file, _) if !file.changed_inputs.is_empty())
    }

    fn expanded(&self) -> Box<dyn Iterator<Item = Self> + Send + '_> {
        let Supply::Sequence(frames) = &self.supply else {
            return Box::new(std::iter::once(self.clone()));
        };
        Box::new(frames.files().map(|frame| Self {
            modified_at: self.modified_at,
            ..Self::frame(&self.path, frames, frame)
        }))
    }
}
