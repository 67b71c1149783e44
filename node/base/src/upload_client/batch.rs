//! Sends small files of a card as one batch.

use std::io::Read as _;
use std::path::Path;
use std::time::Duration;

use protocol::id::BlobHash;
use protocol::upload::batch::{File, Outcome, Sender};
use protocol::upload::card::CardLocation;
use protocol::upload::{ANSWER_MAX, Answer, Request};
use quinn::{Connection, RecvStream};
use transport::level;
use transport::stream::{read_frame, write_frame_at};

use super::{Error, unless_stalled};

/// Reads a file that was listed with `size_bytes`. `None` if it can't be read or has changed, which
/// an ordinary upload then reports. Blocks on the disk.
pub fn read(path: &Path, location: CardLocation, size_bytes: u32) -> Option<(File, Vec<u8>)> {
    let mut file = std::fs::File::open(path).ok()?;
    let stamp = |file: &std::fs::File| {
        let metadata = file.metadata().ok()?;
        Some((metadata.len(), metadata.modified().ok()))
    };
    let before = stamp(&file).filter(|(length, _)| *length == u64::from(size_bytes))?;
    let mut bytes = vec![0; size_bytes as usize];
    file.read_exact(&mut bytes).ok()?;
    let listed = File {
        location,
        size_bytes,
        hash: BlobHash::of(&bytes),
        intake: None,
    };
    (stamp(&file)? == before).then_some((listed, bytes))
}

/// Sends `files`, and returns the outcome of each.
///
/// # Errors
/// The connection breaks, or the node refuses the batch.
pub async fn send(
    connection: &Connection,
    sender: Sender,
    files: Vec<(File, Vec<u8>)>,
) -> Result<Vec<Outcome>, Error> {
    let level = level(connection);
    let (list, contents): (Vec<File>, Vec<Vec<u8>>) = files.into_iter().unzip();
    let (mut send, mut recv) = connection.open_bi().await?;
    let announce = async {
        write_frame_at(level, &mut send, &Request::Batch(sender), Duration::MAX).await?;
        write_frame_at(level, &mut send, &list, Duration::MAX).await
    };
    // If the node refuses the batch, it stops this half of the stream and answers on the other.
    drop(unless_stalled(connection, announce).await?);
    let Answer::Wanted(wanted) = answer(connection, &mut recv).await? else {
        return Err(Error::Protocol);
    };
    for (bytes, _) in contents.into_iter().zip(wanted).filter(|(_, is)| *is) {
        let written = unless_stalled(connection, send.write_chunk(bytes.into())).await?;
        written.map_err(|error| Error::Broken(error.to_string()))?;
    }
    drop(send.finish());
    match answer(connection, &mut recv).await? {
        Answer::Batched(outcomes) if outcomes.len() == list.len() => Ok(outcomes),
        _ => Err(Error::Protocol),
    }
}

async fn answer(connection: &Connection, recv: &mut RecvStream) -> Result<Answer, Error> {
    match unless_stalled(connection, read_frame(recv, ANSWER_MAX, Duration::MAX)).await?? {
        Answer::Refused(refused) => Err(refused.into()),
        answer => Ok(answer),
    }
}
