//! Writes a piece of a file, and reads all pieces for their join.
//!
//! A piece is its encoded samples and an index. The index belongs to the kind of file, so the node
//! treats it as opaque.

use std::fs::File;
use std::io::{Read as _, Seek as _};

use protocol::failure::Failure;
use protocol::id::BlobHash;
use protocol::media::fallback::{RenderPath, index_mismatch};
use protocol::media::manifest::{FilePiece, Manifest, Object};
use protocol::worker::pieces::{FOLDER, MANIFESTS_FILE, VIDEO_FILE};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::base::pipeline::internal;
use crate::write::output::Output;

/// Size of the copy buffer. It fits into the CPU's cache, where it is hashed.
const COPY_BYTES: usize = 256 << 10;

/// Copies the files with `samples` into `output`, and writes `index`. The caller of the task sets the
/// fingerprint.
pub(crate) fn write(
    index: &impl Serialize,
    samples: &[&File],
    output: &Output,
) -> Result<FilePiece, Failure> {
    let index = serde_json::to_vec(index).map_err(|error| internal(&error.to_string()))?;
    let copies = samples.iter().enumerate();
    let copies = copies.map(|(track, file)| copy(file, &format!("samples{track}"), output));

    Ok(FilePiece {
        fingerprint: BlobHash::default(),
        samples: copies.collect::<Result<_, _>>()?,
        index: output.write("index", "json", &index)?,
    })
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

/// One piece of the video.
pub(crate) struct VideoPiece<Index> {
    /// Where its samples start in [`Pieces::video_file`].
    pub(crate) offset: u64,
    pub(crate) index: Index,
}

impl Pieces {
    pub(crate) fn open(output: &Output) -> Result<Self, Failure> {
        let folder = output.subfolder(FOLDER)?;
        let manifests = parse(&folder.read(&unlisted(MANIFESTS_FILE))?)?;
        Ok(Self { folder, manifests })
    }

    /// The samples of all video pieces.
    pub(crate) fn video_file(&self) -> Result<File, Failure> {
        self.folder.open(&unlisted(VIDEO_FILE))
    }

    /// The video pieces, in order.
    pub(crate) fn video<Index: DeserializeOwned>(&self) -> Result<Vec<VideoPiece<Index>>, Failure> {
        let manifests = self.manifests.iter().filter(|it| it.frames.is_some());
        let (mut pieces, mut offset) = (Vec::new(), 0);

        for piece in manifests.filter_map(|manifest| manifest.piece.as_ref()) {
            let index = parse(&self.folder.read(&piece.index)?)?;
            pieces.push(VideoPiece { offset, index });
            offset += piece.samples.iter().map(|it| it.size_bytes).sum::<u64>();
        }
        Ok(pieces)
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
        let own = piece.frames.unwrap_or_default();
        // A decoder also reports damage in the frames around its piece.
        for mut damage in piece.damage {
            (damage.start, damage.end) = (damage.start.max(own.start), damage.end.min(own.end));
            match manifest.damage.last_mut() {
                _ if damage.start >= damage.end => {}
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
