//! Reads and writes frames on QUIC streams, with deadlines and size limits.

use std::time::Duration;

use protocol::format_level::FormatLevel;
use protocol::frame;
use protocol::record::{Decode, Encode};
use quinn::{ReadExactError, RecvStream, SendStream, WriteError};
use tokio::time::timeout;

/// Why a frame could not be read or written.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("the peer did not respond in time")]
    Deadline,
    #[error("the peer closed the stream in the middle of a message")]
    Ended,
    #[error(transparent)]
    Frame(#[from] frame::Error),
    #[error("the stream was interrupted: {0}")]
    Read(#[from] quinn::ReadError),
    #[error("the stream was interrupted: {0}")]
    Write(#[from] WriteError),
}

/// Reads one frame with a body of at most `max` bytes, within `deadline`.
pub async fn read_frame<T: Decode<()>>(
    stream: &mut RecvStream,
    max: usize,
    deadline: Duration,
) -> Result<T, Error> {
    let read = async {
        let mut header = [0; frame::HEADER];
        read_exact(stream, &mut header).await?;
        let mut body = vec![0; frame::body_len(header, max)?];
        read_exact(stream, &mut body).await?;
        Ok(frame::decode_body(&body)?)
    };
    timeout(deadline, read).await.map_err(|_| Error::Deadline)?
}

/// Writes one frame at format level 1, which every peer can read. Newer fields are left out.
pub async fn write_frame<T: Encode>(
    stream: &mut SendStream,
    value: &T,
    deadline: Duration,
) -> Result<(), Error> {
    write_frame_at(FormatLevel::FIRST, stream, value, deadline).await
}

/// Writes one frame at `level`, the connection's format level. `deadline` also limits how long the
/// peer can take to read it.
pub async fn write_frame_at<T: Encode>(
    level: FormatLevel,
    stream: &mut SendStream,
    value: &T,
    deadline: Duration,
) -> Result<(), Error> {
    let frame = frame::encode(level, value)?;
    timeout(deadline, stream.write_all(&frame))
        .await
        .map_err(|_| Error::Deadline)??;
    Ok(())
}

/// Fills `buffer`.
pub async fn read_exact(stream: &mut RecvStream, buffer: &mut [u8]) -> Result<(), Error> {
    stream
        .read_exact(buffer)
        .await
        .map_err(|error| match error {
            ReadExactError::FinishedEarly(_) => Error::Ended,
            ReadExactError::ReadError(error) => Error::Read(error),
        })
}
