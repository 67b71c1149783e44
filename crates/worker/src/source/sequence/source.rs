//! Gets the files of a sequence from the node, or from a folder.

use std::fmt::Debug;
use std::fs::File;
use std::io::{self, Read, Write};
use std::path::PathBuf;

use parking_lot::{Condvar, Mutex};
use protocol::failure::Failure;
use protocol::sequence::name::Pattern;
use protocol::sequence::{FILE_MAX_BYTES, FrameNumber};
use protocol::worker::{self, Event, FrameReply};

use super::REASON_MAX;
use crate::source::check::Refusal;

/// Why there is no image for a frame.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Error {
    /// Another frame is shown instead. The reason is a full sentence for users.
    Bad(String),
    /// The task can't continue.
    Failed(Failure),
}

impl Error {
    /// `reason` can quote the file, so it is made printable and short.
    pub(super) fn bad(reason: &str) -> Self {
        let printable = reason.chars().filter(|it| !it.is_control());
        Self::Bad(printable.take(REASON_MAX).collect())
    }
}

impl From<frames::Error> for Error {
    fn from(error: frames::Error) -> Self {
        Self::bad(&error.to_string())
    }
}

/// The files of a sequence. Several threads read at once.
pub trait Source: Debug + Send + Sync + 'static {
    /// The file of frame `number`.
    fn read(&self, number: FrameNumber) -> Result<Vec<u8>, Error>;
}

/// Reads frames from a folder, for tests and benchmarks that run without a node.
#[derive(Debug)]
pub struct Folder {
    pub path: PathBuf,
    pub pattern: Pattern,
}

impl Source for Folder {
    fn read(&self, number: FrameNumber) -> Result<Vec<u8>, Error> {
        std::fs::read(self.path.join(self.pattern.filename(number)))
            .map_err(|error| Error::bad(&format!("The file can't be read: {error}.")))
    }
}

/// Requests frames from the node. It replies in the order of the requests, so each thread takes a
/// ticket and reads its own reply.
#[derive(Debug)]
pub(crate) struct Pipe<W = File, R = io::Stdin> {
    /// The events, and the next ticket.
    requests: Mutex<(W, u64)>,
    /// The replies until they fail, and the ticket whose reply is next.
    replies: Mutex<(Option<R>, u64)>,
    turn: Condvar,
}

impl<W: Write, R: Read> Pipe<W, R> {
    pub(crate) const fn new(events: W, replies: R) -> Self {
        Self {
            requests: Mutex::new((events, 0)),
            replies: Mutex::new((Some(replies), 0)),
            turn: Condvar::new(),
        }
    }

    fn exchange(&self, number: FrameNumber) -> Result<Result<Vec<u8>, Error>, worker::Error> {
        let ticket = {
            let (events, next) = &mut *self.requests.lock();
            worker::write_frame(events, &Event::NeedFrame(number))?;
            *next += 1;
            *next - 1
        };
        let mut waited = self.replies.lock();
        self.turn
            .wait_while(&mut waited, |(_, next)| *next != ticket);
        let (replies, next) = &mut *waited;
        *next += 1;
        self.turn.notify_all();
        let mut pipe = replies.take().ok_or_else(ended)?;
        let file = match worker::read_frame(&mut pipe)?.ok_or_else(ended)? {
            FrameReply::File { size_bytes } => {
                let capacity = usize::try_from(size_bytes.min(FILE_MAX_BYTES));
                let mut bytes = Vec::with_capacity(capacity.unwrap_or(0));
                pipe.by_ref().take(size_bytes).read_to_end(&mut bytes)?;
                if (bytes.len() as u64) < size_bytes {
                    return Err(ended().into());
                }
                Ok(bytes)
            }
            FrameReply::Unreadable { reason } => Err(Error::bad(&reason)),
        };
        *replies = Some(pipe);
        Ok(file)
    }
}

impl<W, R> Source for Pipe<W, R>
where
    W: Write + Debug + Send + 'static,
    R: Read + Debug + Send + 'static,
{
    fn read(&self, number: FrameNumber) -> Result<Vec<u8>, Error> {
        let failed = |error: worker::Error| Refusal::Unreadable.with_detail(error.to_string());
        self.exchange(number)
            .map_err(failed)
            .map_err(Error::Failed)?
    }
}

fn ended() -> io::Error {
    io::Error::other("the node stopped supplying frames")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_thread_gets_its_own_reply_until_the_node_stops() {
        let ((mut requests, events), (replies, mut stdin)) =
            (io::pipe().unwrap(), io::pipe().unwrap());
        let pipe = &Pipe::new(events, replies);
        let file = |number: FrameNumber| number.to_le_bytes().repeat(20_000);
        let node = move || {
            while let Some(Event::NeedFrame(number)) = worker::read_frame(&mut requests).unwrap() {
                if number == 7 {
                    let reason = "It\nchanged.".to_owned();
                    worker::write_frame(&mut stdin, &FrameReply::Unreadable { reason }).unwrap();
                    continue;
                }
                let size_bytes = file(number).len() as u64;
                worker::write_frame(&mut stdin, &FrameReply::File { size_bytes }).unwrap();
                if number < 0 {
                    break;
                }
                stdin.write_all(&file(number)).unwrap();
            }
        };
        std::thread::spawn(node);
        std::thread::scope(|scope| {
            for number in 8..24 {
                scope.spawn(move || assert_eq!(pipe.read(number), Ok(file(number))));
            }
        });
        assert_eq!(pipe.read(7), Err(Error::Bad("Itchanged.".to_owned())));
        for number in [-1, 8] {
            assert!(matches!(pipe.read(number), Err(Error::Failed(_))));
        }
    }
}
