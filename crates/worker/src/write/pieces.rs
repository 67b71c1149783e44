//! Writes a piece of a file, and reads all pieces for their join.
//!
//! A piece is its encoded samples and an index, which the node treats as opaque.

use std::fs::File;
use std::io::{Read as _, Seek as _};

use protocol::failure::Failure;
use protocol::file::Spec;
use protocol::id::BlobHash;
use protocol::media::fallback::{RenderPath, index_mismatch};
use protocol::media::manifest::{FilePiece, Manifest, Object};
use protocol::worker::FileTask;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::output::Output;
use super::video::VideoIndex;
use crate::base::pipeline::internal;

/// Size of the copy buffer. It fits into the CPU's cache, where it is hashed.
const COPY_BYTES: usize = 256 << 10;

/// Writes `index` into `output`, which has `samples`, and returns the manifest of this piece of `spec`.
pub(crate) fn manifest(
    spec: &Spec,
    index: &impl Serialize,
    samples: Vec<Object>,
    output: &Output,
) -> Result<Manifest, Failure> {
    let index = serde_json::to_vec(index).map_err(|error| internal(&error.to_string()))?;
    let piece = FilePiece {
        fingerprint: spec.fingerprint(),
        index: output.write("index", "json", &index)?,
        samples,
    };

    Ok(Manifest {
        piece: Some(piece),
        ..Manifest::default()
    })
}

/// Copies the files of several tracks into `output`.
pub(crate) fn copy_samples(files: &[&File], output: &Output) -> Result<Vec<Object>, Failure> {
    let copy = |(track, file): (usize, &&File)| copy(file, &format!("samples{track}"), output);
    files.iter().enumerate().map(copy).collect()
}

fn copy(mut file: &File, stem: &str, output: &Output) -> Result<Object, Failure> {
    let unreadable = |error: std::io::Error| internal(&error.to_string());
    let (mut stream, mut buffer) = (output.stream()?, vec![0; COPY_BYTES]);

    file.rewind().map_err(unreadable)?;
    loop {
        match file.read(&mut buffer).map_err(unreadable)? {
            0 => return stream.finish(stem, "bin"),
            length => stream.write(&buffer[..length])?,
        }
    }
}

/// The pieces that the node has put into a join's output folder.
pub(crate) struct Pieces {
    folder: Output,
    manifests: Vec<Manifest>,
}

impl Pieces {
    pub(crate) fn open(output: &Output) -> Result<Self, Failure> {
        let folder = output.subfolder(FileTask::PIECES_FOLDER)?;
        let manifests = parse(&folder.read(&unlisted(FileTask::MANIFESTS_FILE))?)?;
        Ok(Self { folder, manifests })
    }

    /// The samples and the index of all video pieces, as if they had been encoded at once.
    pub(crate) fn video(&self) -> Result<(File, VideoIndex), Failure> {
        let manifests = self.manifests.iter().filter(|it| it.frames.is_some());
        let (mut joined, mut offset) = (None::<VideoIndex>, 0);

        for piece in manifests.filter_map(|manifest| manifest.piece.as_ref()) {
            let index: VideoIndex = parse(&self.folder.read(&piece.index)?)?;
            match &mut joined {
                Some(joined) if joined.record != index.record => {
                    return Err(incompatible("their codec parameters"));
                }
                Some(joined) => joined.append(index, offset),
                None => joined = Some(index),
            }
            offset += piece.samples.iter().map(|it| it.size_bytes).sum::<u64>();
        }

        let index = joined.ok_or_else(|| internal("the pieces have no video"))?;
        Ok((self.folder.open(&unlisted(FileTask::VIDEO_FILE))?, index))
    }

    /// The index of the audio, and the samples of each track.
    pub(crate) fn audio<Index: DeserializeOwned>(&self) -> Result<(Index, Vec<File>), Failure> {
        let manifest = self.manifests.iter().find(|it| it.frames.is_none());
        let piece = manifest.and_then(|manifest| manifest.piece.as_ref());
        let piece = piece.ok_or_else(|| internal("the pieces have no audio"))?;

        let files = piece.samples.iter().map(|track| self.folder.open(track));
        let files = files.collect::<Result<_, _>>()?;
        Ok((parse(&self.folder.read(&piece.index)?)?, files))
    }
}

/// Adds what the pieces have reported to the `manifest` of their file, and removes them.
pub(crate) fn complete(manifest: &mut Manifest, output: &Output) -> Result<(), Failure> {
    let Pieces { folder, manifests } = Pieces::open(output)?;

    for piece in manifests {
        for damage in piece.damage {
            match manifest.damage.last_mut() {
                Some(last) if last.end == damage.start => last.end = damage.end,
                _ => manifest.damage.push(damage),
            }
        }
        manifest.bad_frames.extend(piece.bad_frames);
        manifest.path = manifest.path.max(piece.path);
    }

    manifest.bad_frames.dedup_by_key(|frame| frame.number);
    manifest
        .bad_frames
        .truncate(crate::source::sequence::REPORTED_MAX);
    manifest.path = manifest.path.filter(|path| *path != RenderPath::Copy);
    folder.remove()
}

/// The failure for pieces that can't be one track. The file is then rendered as one job.
pub(crate) fn incompatible(what: &str) -> Failure {
    index_mismatch(format!("the pieces of the file differ in {what}"))
}

/// Refers to a file that the node has written.
fn unlisted(name: &str) -> Object {
    Object {
        name: name.to_owned(),
        size_bytes: 0,
        blake3: BlobHash::default(),
    }
}

fn parse<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Failure> {
    serde_json::from_slice(bytes).map_err(|error| internal(&format!("a piece is invalid: {error}")))
}
