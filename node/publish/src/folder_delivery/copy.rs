//! Copies a finished file from the origin, or from a node's copy, into a delivery folder.

use std::ops::Range;

use bytes::Bytes;
use catalog::render::generation::Generation;
use futures::StreamExt as _;
use media::hls::{manifest, names};
use node_base::runtime::blocking;
use node_storage::edge::{self, Edge};
use node_storage::origin::key_of;
use protocol::media::manifest::Object;

use super::Error;
use super::write::PartialFile;

/// Bytes buffered before each write.
const WRITTEN_BYTES: usize = 4 << 20;

/// A rendered file in the origin.
#[derive(Debug, Clone)]
pub(super) struct RenderedFile {
    pub(super) key: String,
    pub(super) object: Object,
}

impl RenderedFile {
    /// Finds the edit proxy or subclip of `generation`.
    ///
    /// # Errors
    /// The origin cannot be read.
    pub(super) async fn find(edge: &Edge, generation: &Generation) -> Result<Self, Error> {
        let unit = generation.file_unit();
        let key = key_of(generation, &names::unit_manifest(unit));
        let bytes = edge.get(&key).await?;
        let manifest =
            manifest::parse(unit, &bytes).map_err(|error| Error::Origin(error.to_string()))?;
        let object = manifest
            .proxy
            .map(|proxy| proxy.object)
            .or(manifest.subclip);
        let object = object.ok_or_else(|| Error::Origin(format!("{key} does not list a file")))?;
        let key = key_of(generation, &object.name);
        Ok(Self { key, object })
    }

    /// The extension of the file, without its dot.
    pub(super) fn ending(&self) -> &str {
        let ending = self.object.name.rsplit_once('.');
        ending.map_or("mov", |(_, ending)| ending)
    }

    /// Copies the whole file. Resumes after a broken connection, as long as each attempt makes
    /// progress.
    pub(super) async fn copy(
        &self,
        edge: &Edge,
        mut writing: PartialFile,
    ) -> (PartialFile, Result<(), Error>) {
        let end = self.object.size_bytes;
        while writing.length() < end {
            let from = writing.length();
            let (back, copied) = copy_range(edge, &self.key, from..end, writing).await;
            writing = back;
            match copied {
                Err(Error::Origin(_)) | Ok(()) if writing.length() > from => {}
                Ok(()) => return (writing, Err(Error::Damaged)),
                failed => return (writing, failed),
            }
        }
        (writing, Ok(()))
    }
}

async fn copy_range(
    edge: &Edge,
    key: &str,
    range: Range<u64>,
    mut writing: PartialFile,
) -> (PartialFile, Result<(), Error>) {
    let mut stream = match edge.stream(key, range).await {
        Ok(stream) => stream,
        Err(error) => return (writing, Err(error.into())),
    };
    let (mut pieces, mut collected): (Vec<Bytes>, usize) = (Vec::new(), 0);
    loop {
        let next = stream.next().await;
        let end = match next {
            Some(Ok(piece)) => {
                collected += piece.len();
                pieces.push(piece);
                None
            }
            Some(Err(error)) => Some(Err(Error::Origin(error.to_string()))),
            None => Some(Ok(())),
        };
        if collected >= WRITTEN_BYTES || end.is_some() {
            let batch = std::mem::take(&mut pieces);
            collected = 0;
            let write = move || {
                let written = writing.write(&batch);
                (writing, written)
            };
            let written;
            (writing, written) = blocking(write).await;
            if let Err(error) = written {
                return (writing, Err(error.into()));
            }
        }
        if let Some(end) = end {
            return (writing, end);
        }
    }
}

impl From<edge::Error> for Error {
    fn from(error: edge::Error) -> Self {
        Self::Origin(error.to_string())
    }
}
