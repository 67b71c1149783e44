//! Fetches the pieces of a file from the origin, into the folder of the attempt that joins them.

use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::sync::Arc;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::playback::DeliveryCommand;
use catalog::render::file_pieces::LosePieces;
use catalog::render::generation::Generation;
use futures::stream::{self, StreamExt as _};
use media::hls::{manifest, names};
use media::verify;
use node_storage::origin::{self, Origin, key_of};
use protocol::failure::{Failure, FailureCode};
use protocol::id::BlobHash;
use protocol::job::{Progress, Unit};
use protocol::media::manifest::{Manifest, Object};
use protocol::worker::FileTask;

use super::attempt::{AttemptContext, StopReason, blocking, resource};
use crate::task::AttemptTask;
use crate::task::file::one_job;

/// Number of pieces that are read concurrently.
const READS_AT_ONCE: usize = 4;
/// Bytes that are collected before each write.
const WRITTEN_BYTES: usize = 4 << 20;

/// An attempt that joins `pieces`.
pub(super) struct Join<'a> {
    pub(super) attempt: &'a AttemptTask,
    /// The fingerprint that every piece must have.
    pub(super) fingerprint: BlobHash,
    pub(super) pieces: &'a Generation,
    pub(super) folder: &'a Path,
}

/// Why a piece could not be read from the origin.
#[derive(Debug, thiserror::Error)]
pub(super) enum Error {
    #[error(transparent)]
    Origin(#[from] origin::Error),
    #[error("{0}")]
    Interrupted(String),
    #[error(transparent)]
    Manifest(#[from] manifest::Error),
    #[error("{0} does not match its hash")]
    Hash(String),
    #[error("{}", .0.message)]
    Disk(Failure),
}

impl Error {
    /// Whether rendering the piece again helps, unlike while the origin is down or unmounted.
    pub(super) fn is_lost(&self, origin: &Origin) -> bool {
        match self {
            Self::Origin(origin::Error::TooLarge { .. }) | Self::Manifest(_) | Self::Hash(_) => {
                true
            }
            Self::Origin(error) => error.is_not_found() && origin.read_problem().is_none(),
            Self::Interrupted(_) | Self::Disk(_) => false,
        }
    }
}

/// The progress of the worker, as the second half after `fetched`. Without pieces, that is empty.
pub(super) fn after_fetch(fetched: Progress, progress: Progress) -> Progress {
    if fetched.total == 0 {
        return progress;
    }
    Progress {
        done: fetched.total + fetched.total * u64::from(progress.permille()) / 1000,
        total: 2 * fetched.total,
    }
}

impl AttemptContext {
    /// Fetches and verifies all pieces, and reports their bytes. Those that are missing or damaged
    /// are rendered again, which ends the attempt.
    pub(super) async fn fetch_pieces(
        &self,
        join: Join<'_>,
        report: &mut impl FnMut(Progress),
    ) -> Result<(), StopReason> {
        self.log_line(join.attempt.job, "Fetching the pieces from the origin.");
        let origin = self.origin.as_ref().map(origin::Handle::current);
        let origin = origin.as_ref();
        let reader = Reader {
            origin: origin.ok_or_else(|| unreadable("this node has no origin"))?,
            pieces: join.pieces,
        };
        // The audio goes last.
        let mut units: Vec<Unit> = join.pieces.file_units().collect();
        units.sort_unstable();

        let reads = stream::iter(units.clone()).map(|unit| reader.manifest(unit));
        let results = reads.buffered(READS_AT_ONCE).collect().await;
        let manifests = self.unless_lost(&join, &reader, &units, results).await?;
        let mut pieces = manifests.iter().filter_map(|it| it.piece.as_ref());
        if pieces.any(|piece| piece.fingerprint != join.fingerprint) {
            return Err(one_job("another release has rendered some of its pieces").into());
        }
        verify::seams(&manifests)?;

        let folder = join.folder.join(FileTask::PIECES_FOLDER);
        let results = reader.fetch_all(&manifests, &folder, report).await?;
        self.unless_lost(&join, &reader, &units, results).await?;

        let text = serde_json::json!(manifests).to_string();
        Ok(blocking(move || std::fs::write(folder.join(FileTask::MANIFESTS_FILE), text)).await?)
    }

    /// Returns the result for each of `units` if all are there, and otherwise reports the lost ones.
    async fn unless_lost<T>(
        &self,
        join: &Join<'_>,
        reader: &Reader<'_>,
        units: &[Unit],
        results: Vec<Result<T, Error>>,
    ) -> Result<Vec<T>, StopReason> {
        let (job, mut found, mut lost) = (join.attempt.job, Vec::new(), Vec::new());
        for (unit, result) in units.iter().zip(results) {
            match result {
                Ok(value) => found.push(value),
                Err(Error::Disk(failure)) => return Err(failure.into()),
                Err(error) if error.is_lost(reader.origin) => {
                    self.log_line(job, &format!("{unit} is rendered again: {error}."));
                    lost.push(*unit);
                }
                Err(error) => return Err(unreadable(&error.to_string()).into()),
            }
        }
        if lost.is_empty() {
            return Ok(found);
        }

        let command = Command::Delivery(DeliveryCommand::LosePieces(LosePieces {
            job,
            epoch: join.attempt.epoch,
            node: self.catalogue.node(),
            units: lost,
        }));
        match self.catalogue.propose(Caller::Node, command).await {
            Ok(_) => Err(StopReason::Stopped),
            Err(error) => Err(unreadable(&error.to_string()).into()),
        }
    }
}

struct Reader<'a> {
    origin: &'a Origin,
    pieces: &'a Generation,
}

impl Reader<'_> {
    async fn manifest(&self, unit: Unit) -> Result<Manifest, Error> {
        let key = key_of(self.pieces, &names::unit_manifest(unit));
        let bytes = self.origin.get(&key, manifest::BYTES_MAX).await?;
        Ok(manifest::parse(unit, &bytes)?)
    }

    /// Writes the files of `manifests` into `folder`, and returns the result for each manifest.
    async fn fetch_all(
        &self,
        manifests: &[Manifest],
        folder: &Path,
        report: &mut impl FnMut(Progress),
    ) -> Result<Vec<Result<(), Error>>, Failure> {
        let video = create(folder, FileTask::VIDEO_FILE).await?;
        let mut offsets = vec![0];
        for piece in manifests.iter().filter_map(|it| it.piece.as_ref()) {
            let size_bytes: u64 = piece.samples.iter().map(|it| it.size_bytes).sum();
            offsets.push(offsets[offsets.len() - 1] + size_bytes);
        }

        let fetch = |at: usize| self.fetch(&manifests[at], folder, &video, offsets[at]);
        let mut reads = stream::iter(0..manifests.len())
            .map(fetch)
            .buffered(READS_AT_ONCE);
        let mut results = Vec::new();
        while let Some(result) = reads.next().await {
            results.push(result);
            report(Progress {
                done: offsets[results.len()],
                total: offsets[manifests.len()],
            });
        }
        Ok(results)
    }

    /// Writes the samples of a video piece into `video` at `offset`, and all other files into `folder`.
    async fn fetch(
        &self,
        manifest: &Manifest,
        folder: &Path,
        video: &Arc<File>,
        offset: u64,
    ) -> Result<(), Error> {
        let is_video = manifest.frames.is_some();
        let samples = manifest.piece.as_ref().map_or(&[][..], |it| &it.samples);

        for object in manifest.objects().cloned().collect::<Vec<_>>() {
            if is_video && samples.contains(&object) {
                self.copy(&object, video, offset).await?;
            } else {
                let file = create(folder, &object.name).await.map_err(Error::Disk)?;
                self.copy(&object, &file, 0).await?;
            }
        }
        Ok(())
    }

    async fn copy(&self, object: &Object, file: &Arc<File>, offset: u64) -> Result<(), Error> {
        let key = key_of(self.pieces, &object.name);
        let mut stream = self.origin.open_object(&key, None).await?.stream;
        let (mut hasher, mut length) = (blake3::Hasher::new(), 0);

        loop {
            let mut block = Vec::new();
            while block.len() < WRITTEN_BYTES
                && let Some(bytes) = stream.next().await
            {
                let bytes = bytes.map_err(|error| Error::Interrupted(error.to_string()))?;
                block.extend_from_slice(&bytes);
            }

            let (file, at) = (Arc::clone(file), offset + length);
            let is_last = block.len() < WRITTEN_BYTES;
            length += block.len() as u64;
            // A longer object would overwrite the next piece.
            if length > object.size_bytes {
                return Err(Error::Hash(key));
            }
            let write = move || {
                file.write_all_at(&block, at)?;
                hasher.update(&block);
                Ok(hasher)
            };
            hasher = blocking(write).await.map_err(Error::Disk)?;
            if is_last {
                break;
            }
        }

        if BlobHash::from(hasher.finalize()) != object.blake3 {
            return Err(Error::Hash(key));
        }
        Ok(())
    }
}

/// Opens a file for writing. Identical pieces have the same index, so it must not be truncated.
async fn create(folder: &Path, name: &str) -> Result<Arc<File>, Failure> {
    let path = folder.join(name);
    let create = move || {
        path.parent().map(std::fs::create_dir_all).transpose()?;
        let mut options = File::options();
        options.write(true).create(true).truncate(false).open(path)
    };
    blocking(create).await.map(Arc::new)
}

fn unreadable(detail: &str) -> Failure {
    let message = "The node could not read the pieces of the file from the origin. See the node's log for details.";
    resource(FailureCode::InputNotRead, message, detail)
}
