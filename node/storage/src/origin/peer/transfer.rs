//! One request's stream: its frames, and the bytes that follow them within the site's limit.

use std::time::Duration;

use bytes::{Bytes, BytesMut};
use protocol::cluster::origin_peer::Response;
use protocol::format_level::FormatLevel;
use protocol::frame::BODY_MAX;
use protocol::record::{Decode, Encode};
use quinn::{Connection, RecvStream, SendStream};
use tokio::time::timeout;
use transport::stream;

use super::Forwarded;
use crate::bandwidth::{Class, Direction, Meter};

/// The longest wait for the other node. It is long, because that node may be queued for a limited
/// link or syncing a large file. The connection itself notices a dead node within a second.
pub(super) const TIMEOUT: Duration = Duration::from_hours(1);

/// Bodies up to this size need no credit, so that health checks don't queue behind transfers. The
/// meter charges them afterwards.
const UNPACED_BYTES: u64 = 1024;

pub(super) struct Stream {
    send: SendStream,
    receive: RecvStream,
    level: FormatLevel,
    /// `None` in a command, which has no site.
    meter: Option<Meter>,
}

impl Stream {
    pub(super) fn new(
        connection: &Connection,
        (send, receive): (SendStream, RecvStream),
        meter: Option<Meter>,
    ) -> Self {
        Self {
            send,
            receive,
            level: transport::level(connection),
            meter,
        }
    }

    pub(super) fn id(&self) -> u64 {
        self.send.id().into()
    }

    /// Finishes when the other node no longer waits for a response.
    pub(super) fn abandoned(&self) -> impl Future<Output = ()> + Send + 'static + use<> {
        let stopped = self.send.stopped();
        async move { drop(stopped.await) }
    }

    pub(super) async fn write(&mut self, frame: &(impl Encode + Sync)) -> Result<(), Forwarded> {
        let written = stream::write_frame_at(self.level, &mut self.send, frame, TIMEOUT);
        written.await.map_err(interrupted)
    }

    pub(super) async fn read<T: Decode<()>>(&mut self) -> Result<T, Forwarded> {
        self.read_within(TIMEOUT).await
    }

    pub(super) async fn read_within<T: Decode<()>>(
        &mut self,
        deadline: Duration,
    ) -> Result<T, Forwarded> {
        let read = stream::read_frame(&mut self.receive, BODY_MAX, deadline);
        read.await.map_err(interrupted)
    }

    /// Reads a response, and turns a failure into an error.
    pub(super) async fn response(&mut self) -> Result<Response, Forwarded> {
        match self.read().await? {
            Response::Failed(failure) => Err(Forwarded(failure)),
            response => Ok(response),
        }
    }

    pub(super) async fn write_body(
        &mut self,
        class: Class,
        chunks: impl IntoIterator<Item = Bytes>,
    ) -> Result<(), Forwarded> {
        for mut chunk in chunks {
            while !chunk.is_empty() {
                let credit = self.credit(Direction::Out, class, chunk.len()).await;
                let written = self.send.write_chunk(chunk.split_to(credit));
                let written = timeout(TIMEOUT, written).await.map_err(interrupted)?;
                written.map_err(interrupted)?;
            }
        }
        Ok(())
    }

    /// Reads a body of `length` bytes. With `None` as its class, it has been paid for already.
    pub(super) async fn read_body(
        &mut self,
        class: Option<Class>,
        length: u64,
    ) -> Result<Bytes, Forwarded> {
        let length = usize::try_from(length).map_err(interrupted)?;
        let mut body = BytesMut::zeroed(length);

        let mut done = 0;
        while done < length {
            let credit = match class {
                Some(class) => self.credit(Direction::In, class, length - done).await,
                None => length - done,
            };
            let read = stream::read_exact(&mut self.receive, &mut body[done..done + credit]);
            let read = timeout(TIMEOUT, read).await.map_err(interrupted)?;
            read.map_err(interrupted)?;
            done += credit;
        }
        Ok(body.freeze())
    }

    async fn credit(&self, direction: Direction, class: Class, bytes: usize) -> usize {
        let credit = credit(self.meter.as_ref(), direction, class, bytes as u64).await;
        usize::try_from(credit).unwrap_or(bytes)
    }
}

/// Waits until the site's limit allows some of `bytes`, and returns how many.
pub(super) async fn credit(
    meter: Option<&Meter>,
    direction: Direction,
    class: Class,
    bytes: u64,
) -> u64 {
    let Some(meter) = meter.filter(|_| bytes > UNPACED_BYTES) else {
        return bytes;
    };
    let credit = meter.credit(direction, class, bytes).await;
    meter.record(direction, credit);
    credit
}

pub(super) fn interrupted(error: impl std::fmt::Display) -> Forwarded {
    Forwarded::unavailable(format!("the connection was interrupted ({error})"))
}
