//! Reads and parses the source of a transcript.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use catalog::transcript::Source;
use coordinator::raft;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use media::hls::{manifest, names};
use media::transcript;
use node_base::runtime::blocking;
use node_storage::blob;
use node_storage::edge::Edge;
use protocol::id::{BlobHash, GenerationId, VideoId};
use protocol::job::Unit;
use protocol::media::manifest::Manifest;
use protocol::transcript::speech::{RECOGNISED_PIECE_MAX_BYTES, RecognisedPiece};
use protocol::transcript::{Cue, SUBTITLE_FILE_MAX_BYTES};

use crate::Error;

/// Concurrent reads from the origin for one transcript.
const READS_AT_ONCE: usize = 16;

/// The cues of a source, before they are aligned to the video and corrected.
#[derive(Debug, Clone)]
pub(crate) struct Parsed {
    pub(crate) cues: Vec<Cue>,
    pub(crate) detected_language: Option<String>,
    pub(crate) encoding_warning: Option<String>,
}

#[derive(Clone)]
pub(crate) struct Sources {
    pub(crate) catalog: raft::Handle,
    pub(crate) edge: Edge,
    pub(crate) originals: blob::Fetcher,
}

impl Sources {
    /// `language` helps to detect the encoding of a file.
    pub(crate) async fn load(
        &self,
        source: Source,
        language: Option<String>,
    ) -> Result<Parsed, Error> {
        let (cues, encoding_warning) = match source {
            Source::File {
                file,
                blob,
                size_bytes,
            } => self.file(file, blob, size_bytes, language).await?,
            Source::Track { generation, index } => (self.track(generation, index).await?, None),
            Source::Speech { generation } => return self.speech(generation).await,
        };
        Ok(Parsed {
            cues,
            detected_language: None,
            encoding_warning,
        })
    }

    /// The cues of a subtitle file, and any warning about its encoding.
    async fn file(
        &self,
        file: VideoId,
        blob: BlobHash,
        size_bytes: u64,
        language: Option<String>,
    ) -> Result<(Vec<Cue>, Option<String>), Error> {
        let filename = self
            .catalog
            .read(|it| Some(it.video(file)?.filename.clone()));
        let filename = filename.ok_or(Error::NotFound)?;
        if size_bytes > SUBTITLE_FILE_MAX_BYTES {
            return Err(Error::TooLarge { filename });
        }
        let original = self.originals.open(blob, size_bytes).await;
        let original = original.map_err(unavailable)?;
        let parts = original.bytes(0..size_bytes).await.map_err(unavailable)?;
        let buffer: Vec<u8> = Vec::with_capacity(usize::try_from(size_bytes).map_err(unavailable)?);
        let bytes = parts.try_fold(buffer, |mut bytes, part: Bytes| {
            bytes.extend_from_slice(&part);
            std::future::ready(Ok(bytes))
        });
        let bytes = bytes.await.map_err(unavailable)?;

        let has_limits = self
            .catalog
            .read(|catalog| catalog.has_subtitle_limits(file));
        let parsed = blocking(move || {
            let warning = transcript::encoding_warning(&bytes);
            let cues = if has_limits {
                transcript::parse_limited(bytes, language.as_deref())
            } else {
                transcript::parse(&bytes, language.as_deref())
            };
            cues.map(|cues| (cues, warning))
        });
        parsed.await.map_err(|error| invalid(filename, error))
    }

    async fn track(&self, generation: GenerationId, index: u16) -> Result<Vec<Cue>, Error> {
        let (folder, _) = self.locate(generation)?;
        let manifest = self.manifest(&folder, Unit::Subtitles).await?;
        let track = manifest.subtitles.into_iter().nth(index.into());
        let mut segments = track.ok_or(Error::NotFound)?.segments;
        // Segments without cues are identical.
        let mut seen = BTreeSet::new();
        segments.retain(|segment| seen.insert(segment.object.blake3));
        let files: Vec<String> = segments.into_iter().map(|it| it.object.name).collect();
        let reads =
            stream::iter(files).map(|name| self.read(&folder, name, SUBTITLE_FILE_MAX_BYTES));
        let segments: Vec<Bytes> = reads.buffered(READS_AT_ONCE).try_collect().await?;
        let parsed =
            blocking(move || transcript::parse_segments(segments.iter().map(|it| &it[..])));
        let name = format!("subtitle track {}", u32::from(index) + 1);
        parsed.await.map_err(|error| invalid(name, error))
    }

    async fn speech(&self, generation: GenerationId) -> Result<Parsed, Error> {
        let (folder, pieces) = self.locate(generation)?;
        let reads = stream::iter(0..pieces).map(|number| self.piece(&folder, number));
        let pieces: Vec<Bytes> = reads.buffered(READS_AT_ONCE).try_collect().await?;
        blocking(move || {
            let pieces = pieces.iter().map(|json| serde_json::from_slice(json));
            let pieces: Result<Vec<RecognisedPiece>, _> = pieces.collect();
            let (cues, detected_language) = transcript::from_pieces(&pieces.map_err(unavailable)?);
            Ok(Parsed {
                cues,
                detected_language,
                encoding_warning: None,
            })
        })
        .await
    }

    async fn piece(&self, folder: &str, number: u32) -> Result<Bytes, Error> {
        let words = self.manifest(folder, Unit::Speech(number)).await?.words;
        let words = words.ok_or_else(|| unavailable("a manifest has no recognised words"))?;
        self.read(folder, words.name, RECOGNISED_PIECE_MAX_BYTES)
            .await
    }

    /// A generation's folder in the origin, and its number of pieces.
    fn locate(&self, id: GenerationId) -> Result<(String, u32), Error> {
        self.catalog.read(|catalog| {
            let generation = catalog.generation(id).ok_or(Error::NotReady)?;
            let pieces = u32::try_from(generation.pieces.len()).map_err(unavailable)?;
            Ok((names::folder(generation.video, id), pieces))
        })
    }

    async fn manifest(&self, folder: &str, unit: Unit) -> Result<Manifest, Error> {
        let bytes = self.read(folder, names::unit_manifest(unit), manifest::BYTES_MAX);
        manifest::parse(unit, &bytes.await?).map_err(unavailable)
    }

    /// Bypasses the edge cache, because the parsed text is cached and indexing reads all of it.
    async fn read(&self, folder: &str, name: String, max_bytes: u64) -> Result<Bytes, Error> {
        let key = format!("{folder}/{name}");
        let read = self.edge.get_uncached(&key, max_bytes).await;
        read.map_err(unavailable)
    }
}

fn unavailable(error: impl std::fmt::Display) -> Error {
    Error::Unavailable(error.to_string())
}

fn invalid(filename: String, error: transcript::Error) -> Error {
    let source = Arc::new(error);
    Error::Invalid { filename, source }
}
