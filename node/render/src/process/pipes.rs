//! Reads the standard output and the standard error of a worker.

use std::sync::{Arc, mpsc};
use std::time::Duration;

use node_base::runtime::spawn;
use parking_lot::Mutex;
use protocol::codec;
use protocol::failure::Failure;
use protocol::worker::{self, Event};
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::sync::watch;

use super::{engine, exit};

/// Bytes kept of what a worker writes to standard error.
const STDERR_MAX: usize = 8 << 10;

/// Starts reading both pipes of a worker, or of the engine that replaces it. `on_stderr` is called
/// with all text as it arrives.
pub(super) fn follow<R: AsyncRead + Unpin + Send + 'static>(
    stdout: R,
    stderr: R,
    is_engine: bool,
    mut on_stderr: impl FnMut(&str) + Send + 'static,
) -> (Events<R>, StderrTail) {
    let mut events = Events::new(stdout);
    if !is_engine {
        return (events, StderrTail::follow(stderr, on_stderr));
    }
    let (percent, seen) = watch::channel(0);
    events.engine_percent = Some(seen);
    let on_text = move |text: &str| on_stderr(&engine::take_progress(text, &percent));
    (events, StderrTail::follow(stderr, on_text))
}

/// Decodes the events that a worker writes to standard output.
#[derive(Debug)]
pub(super) struct Events<R> {
    pipe: R,
    /// Data not decoded yet. Never longer than one message frame plus one read.
    buffer: bytes::BytesMut,
    /// The progress of an engine, which writes no events.
    engine_percent: Option<watch::Receiver<u64>>,
}

impl<R: AsyncRead + Unpin> Events<R> {
    fn new(pipe: R) -> Self {
        Self {
            pipe,
            buffer: bytes::BytesMut::new(),
            engine_percent: None,
        }
    }

    /// The next event; `None` at the end of the pipe. Cancel safe: no bytes are lost if the future
    /// is dropped.
    pub(super) async fn next(&mut self) -> Result<Option<Event>, String> {
        if let Some(percent) = &mut self.engine_percent {
            let event = engine::next_event(&mut self.pipe, percent).await;
            return event.map_err(|error| error.to_string());
        }
        loop {
            if let Some(header) = self.buffer.first_chunk::<4>() {
                let size = worker::frame_size(*header).map_err(|error| error.to_string())?;
                if self.buffer.len() >= 4 + size {
                    let frame = self.buffer.split_to(4 + size);
                    return codec::decode(&frame[4..])
                        .map(Some)
                        .map_err(|error| error.to_string());
                }
            }
            self.buffer.reserve(8 << 10);
            match self.pipe.read_buf(&mut self.buffer).await {
                Ok(0) if self.buffer.is_empty() => return Ok(None),
                Ok(0) => return Err("its last message is truncated".to_owned()),
                Ok(_) => {}
                Err(error) => return Err(error.to_string()),
            }
        }
    }
}

type OnText = Box<dyn FnMut(&str) + Send>;

/// Drains standard error continuously, so that the worker never blocks on it, and keeps its tail.
#[derive(Debug)]
pub(super) struct StderrTail {
    kept: Arc<Mutex<Vec<u8>>>,
    /// Holds at most one callback for each job of the worker.
    redirects: mpsc::Sender<OnText>,
    task: tokio::task::JoinHandle<()>,
}

impl StderrTail {
    /// `on_text` is called with all text as it arrives.
    pub(super) fn follow(
        mut pipe: impl AsyncRead + Unpin + Send + 'static,
        on_text: impl FnMut(&str) + Send + 'static,
    ) -> Self {
        let kept = Arc::new(Mutex::new(Vec::new()));
        let to = Arc::clone(&kept);
        let (redirects, redirected) = mpsc::channel::<OnText>();
        let mut on_text: OnText = Box::new(on_text);
        let task = spawn(async move {
            let mut chunk = [0; 4096];
            while let Ok(read @ 1..) = pipe.read(&mut chunk).await {
                while let Ok(next) = redirected.try_recv() {
                    on_text = next;
                }
                on_text(&String::from_utf8_lossy(&chunk[..read]));
                let mut kept = to.lock();
                kept.extend_from_slice(&chunk[..read]);
                let surplus = kept.len().saturating_sub(STDERR_MAX);
                kept.drain(..surplus);
            }
        });
        Self {
            kept,
            redirects,
            task,
        }
    }

    /// Forgets the tail, and passes all further text to `on_text`.
    pub(super) fn redirect(&self, on_text: impl FnMut(&str) + Send + 'static) {
        self.kept.lock().clear();
        // This fails only if the pipe has ended.
        drop(self.redirects.send(Box::new(on_text)));
    }

    /// The tail as printable text, truncated to fit into a [`Failure`].
    pub(super) async fn text(mut self) -> String {
        // All writers to the pipe have exited, so EOF arrives immediately.
        drop(tokio::time::timeout(Duration::from_secs(1), &mut self.task).await);
        let kept = self.kept.lock();
        let text = exit::printable(&String::from_utf8_lossy(&kept));
        let start = text.len().saturating_sub(Failure::DETAIL_MAX);
        text[text.ceil_char_boundary(start)..].to_owned()
    }
}

impl Drop for StderrTail {
    fn drop(&mut self) {
        self.task.abort();
    }
}

#[cfg(test)]
mod tests {
    use std::io;

    use protocol::job::Progress;

    use super::*;

    async fn read_all(bytes: &[u8]) -> Result<Vec<Event>, String> {
        let mut events = Events::new(bytes);
        let mut all = Vec::new();
        while let Some(event) = events.next().await? {
            all.push(event);
        }
        Ok(all)
    }

    #[tokio::test]
    async fn events_are_read_whole_or_refused() {
        let progress = Event::Progress(Progress { done: 3, total: 9 });
        let frame = worker::frame(&progress).expect("small");
        let twice = [frame.clone(), frame.clone()].concat();
        assert_eq!(read_all(&twice).await, Ok(vec![progress.clone(), progress]));
        assert_eq!(read_all(&[]).await, Ok(vec![]));
        assert!(read_all(&twice[..twice.len() - 1]).await.is_err());
        assert!(read_all(&[0xff; 64]).await.is_err());
        assert!(read_all(b"\0\0\0\x05hello").await.is_err());
    }

    #[tokio::test]
    async fn only_the_end_of_standard_error_is_kept() {
        let mut text = vec![b'a'; 50_000];
        text.extend_from_slice(b"\x1b[31mthe end");
        let tail = StderrTail::follow(io::Cursor::new(text), |_| {})
            .text()
            .await;
        assert!(tail.ends_with("a[31mthe end"));
        assert_eq!(tail.len(), Failure::DETAIL_MAX);
    }
}
