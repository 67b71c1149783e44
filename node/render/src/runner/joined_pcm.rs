//! Joins the PCM of a string-out's published pieces into the input file of its audio job.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::editing::stringout::render::AudioInput;
use catalog::playback::DeliveryCommand;
use coordinator::raft;
use futures::stream::{self, StreamExt as _};
use media::hls::{manifest, names};
use node_storage::origin::Origin;
use protocol::failure::{Failure, FailureCode};
use protocol::id::BlobHash;
use protocol::job::Unit;
use protocol::worker::StringoutAudioTask;
use tracing::warn;

use super::attempt::{blocking, resource};
use super::fetched_pieces::Error;

/// Name of the file in the attempt's scratch folder.
pub(super) const FILE_NAME: &str = "joined.pcm";
/// Number of pieces that are read concurrently. Each is held in memory.
const READS_AT_ONCE: usize = 8;
const SAMPLE_BYTES: u64 = StringoutAudioTask::SAMPLE_BYTES;

/// Writes a sparse file of `samples` samples, which is silent where there is no input.
pub(super) async fn write(
    catalogue: &raft::Handle,
    origin: Option<&Origin>,
    inputs: &[AudioInput],
    samples: u64,
    folder: &Path,
) -> Result<(), Failure> {
    let origin = origin.ok_or_else(|| unreadable("this node has no origin"))?;
    let path = folder.join(FILE_NAME);
    let create = move || {
        let file = File::create(path)?;
        file.set_len(samples * SAMPLE_BYTES)?;
        Ok(Arc::new(file))
    };
    let file = blocking(create).await?;
    let mut reads = stream::iter(0..inputs.len())
        .map(|index| async move { (index, read(origin, inputs[index]).await) })
        .buffer_unordered(READS_AT_ONCE);
    while let Some((index, pcm)) = reads.next().await {
        let input = inputs[index];
        let pcm = match pcm {
            Ok(pcm) => pcm,
            Err(error) => return Err(failed(catalogue, origin, input, error).await),
        };
        let end = inputs.get(index + 1).map_or(samples, |it| it.start_sample);
        let file = Arc::clone(&file);
        blocking(move || write_piece(&file, &pcm, input.start_sample, end)).await?;
    }
    Ok(())
}

/// The verified PCM of a piece; empty if it is silent.
async fn read(origin: &Origin, input: AudioInput) -> Result<Bytes, Error> {
    let key = |name: &str| names::key(input.video, input.generation, name);
    let manifest_key = key(&names::unit_manifest(Unit::Subclip));
    let bytes = origin.get(&manifest_key, manifest::BYTES_MAX).await?;
    let Some(object) = manifest::parse(Unit::Subclip, &bytes)?.subclip else {
        return Ok(Bytes::new());
    };
    let key = key(&object.name);
    let pcm = origin.get(&key, object.size_bytes).await?;
    if BlobHash::of(&pcm) != object.blake3 {
        return Err(Error::Hash(key));
    }
    Ok(pcm)
}

/// Writes `pcm` from sample `start`, up to where the next piece starts. Rounding can make a piece one
/// sample too long or too short. A missing sample repeats the last one, because silence would click.
fn write_piece(file: &File, pcm: &[u8], start: u64, end: u64) -> io::Result<()> {
    let room = end.saturating_sub(start) * SAMPLE_BYTES;
    let kept = usize::try_from(room).map_or(pcm.len(), |room| room.min(pcm.len()));
    file.write_all_at(&pcm[..kept], start * SAMPLE_BYTES)?;
    match pcm.last_chunk::<4>() {
        Some(last) if room - kept as u64 == SAMPLE_BYTES => {
            file.write_all_at(last, (end - 1) * SAMPLE_BYTES)
        }
        _ => Ok(()),
    }
}

/// Returns the attempt's failure. A piece that is missing or damaged is rendered again.
async fn failed(
    catalogue: &raft::Handle,
    origin: &Origin,
    input: AudioInput,
    error: Error,
) -> Failure {
    if error.is_lost(origin) {
        let generation = input.generation;
        let lose = Command::Delivery(DeliveryCommand::LoseGeneration { generation });
        if let Err(error) = catalogue.propose(Caller::Node, lose).await {
            warn!(%generation, %error, "cannot report a lost piece of a string-out");
        }
    }
    unreadable(&error.to_string())
}

fn unreadable(detail: &str) -> Failure {
    let message = "The node could not read the string-out's audio from the origin. See the node's log for details.";
    resource(FailureCode::InputNotRead, message, detail)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_odd_sample_is_cut_or_repeated_and_gaps_stay_silent() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let pcm = |values: &[u8]| -> Vec<u8> { values.iter().flat_map(|it| [*it; 4]).collect() };
        write_piece(file.as_file(), &pcm(&[7]), 8, 9).unwrap();
        write_piece(file.as_file(), &pcm(&[6]), 5, 8).unwrap();
        write_piece(file.as_file(), &pcm(&[4, 5]), 2, 5).unwrap();
        write_piece(file.as_file(), &pcm(&[1, 2, 3]), 0, 2).unwrap();
        let joined = std::fs::read(file.path()).unwrap();
        assert_eq!(joined, pcm(&[1, 2, 4, 5, 5, 6, 0, 0, 7]));
    }
}
