//! Coalesces writes into full TLS records and large system calls.
//!
//! The HTTP/2 codec writes one frame (16 KiB plus a 9-byte header) at a time and flushes after
//! each. Without buffering, every frame would cost a system call and two records, one of them only
//! 9 bytes long.

use std::io::{self, IoSlice, Write as _};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_rustls::server::TlsStream;

/// Plaintext size of a full record (RFC 8446, 5.1).
const RECORD_BYTES: usize = 16 << 10;

/// Encrypted bytes per system call, in whole records. Larger batches are slower, because the data
/// has left the CPU cache by the time the kernel copies it.
const SEND_BYTES: usize = 8 * RECORD_BYTES;

/// Maximum number of consecutive flushes to defer while the codec has more frames. Without a limit,
/// a busy codec could hold data back forever.
const DEFERRALS_MAX: u8 = 16;

/// A TLS stream that buffers writes until it has a full batch or the writer goes idle.
#[derive(Debug)]
pub(crate) struct Corked<S> {
    stream: TlsStream<S>,
    /// Plaintext that was written but not encrypted; always less than a record.
    open: Vec<u8>,
    /// Bytes that were encrypted since the last completed flush.
    sealed: usize,
    /// Whether data was written since the last flush.
    is_touched: bool,
    deferrals: u8,
    deferrals_max: u8,
}

impl<S: AsyncRead + AsyncWrite + Unpin> Corked<S> {
    /// Set `frames` if the writer flushes after every frame, and once more when it runs out of
    /// frames.
    pub(crate) fn new(mut stream: TlsStream<S>, frames: bool) -> Self {
        // Disable the buffer limit of rustls, because `Corked` limits the buffered ciphertext
        // itself.
        stream.get_mut().1.set_buffer_limit(None);
        Self {
            stream,
            open: Vec::new(),
            sealed: 0,
            is_touched: false,
            deferrals: 0,
            deferrals_max: if frames { DEFERRALS_MAX } else { 0 },
        }
    }

    /// Encrypts full records and buffers the remainder. Returns how many bytes of `parts` were
    /// consumed.
    fn take(&mut self, parts: &[IoSlice<'_>]) -> io::Result<usize> {
        let given: usize = parts.iter().map(|part| part.len()).sum();
        let held = self.open.len();
        let full = ((held + given) / RECORD_BYTES * RECORD_BYTES).min(SEND_BYTES);
        let taken = full.saturating_sub(held);
        if full > 0 {
            let mut chunks = Vec::with_capacity(parts.len() + 1);
            chunks.push(IoSlice::new(&self.open));
            let mut left = taken;
            for part in parts {
                let share = part.len().min(left);
                chunks.push(IoSlice::new(&part[..share]));
                left -= share;
            }
            let sealed = self.stream.get_mut().1.writer().write_vectored(&chunks)?;
            debug_assert_eq!(sealed, full, "the session's buffer has no limit");
            self.sealed += full;
            self.open.clear();
        }
        if given - taken >= RECORD_BYTES {
            return Ok(taken);
        }
        let mut skipped = taken;
        for part in parts {
            let skip = part.len().min(skipped);
            self.open.extend_from_slice(&part[skip..]);
            skipped -= skip;
        }
        Ok(given)
    }

    fn seal_rest(&mut self) -> io::Result<()> {
        // The buffer is not reused, so that idle connections hold no memory for it.
        let rest = std::mem::take(&mut self.open);
        self.stream.get_mut().1.writer().write_all(&rest)
    }

    fn poll_send(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.stream).poll_flush(cx))?;
        self.sealed = 0;
        self.deferrals = 0;
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> AsyncRead for Corked<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(cx, buffer)
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> AsyncWrite for Corked<S> {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(cx, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        if self.sealed >= SEND_BYTES {
            ready!(self.poll_send(cx))?;
        }
        self.is_touched = true;
        Poll::Ready(self.take(parts))
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.is_touched && self.deferrals < self.deferrals_max {
            if self.sealed >= SEND_BYTES {
                ready!(self.poll_send(cx))?;
            }
            // Defer the flush. This is safe because the codec either writes another frame in this
            // poll, or flushes again.
            self.is_touched = false;
            self.deferrals += 1;
            cx.waker().wake_by_ref();
            return Poll::Ready(Ok(()));
        }
        self.is_touched = false;
        self.seal_rest()?;
        self.poll_send(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.seal_rest()?;
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use rustls::pki_types::{PrivateKeyDer, ServerName};
    use rustls::{ClientConfig, RootCertStore, ServerConfig};
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream};
    use tokio_rustls::{TlsAcceptor, TlsConnector, client};

    use super::*;

    /// Counts the writes of the TLS session and the size of its records.
    #[derive(Debug)]
    struct Counted {
        inner: DuplexStream,
        records: Arc<parking_lot::Mutex<Vec<usize>>>,
    }

    impl AsyncRead for Counted {
        fn poll_read(
            mut self: Pin<&mut Self>,
            cx: &mut Context<'_>,
            buffer: &mut ReadBuf<'_>,
        ) -> Poll<io::Result<()>> {
            Pin::new(&mut self.inner).poll_read(cx, buffer)
        }
    }

    impl AsyncWrite for Counted {
        fn poll_write(
            mut self: Pin<&mut Self>,
            cx: &mut Context<'_>,
            bytes: &[u8],
        ) -> Poll<io::Result<usize>> {
            self.poll_write_parts(cx, &[IoSlice::new(bytes)])
        }

        fn poll_write_vectored(
            mut self: Pin<&mut Self>,
            cx: &mut Context<'_>,
            parts: &[IoSlice<'_>],
        ) -> Poll<io::Result<usize>> {
            self.poll_write_parts(cx, parts)
        }

        fn is_write_vectored(&self) -> bool {
            true
        }

        fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
            Pin::new(&mut self.inner).poll_flush(cx)
        }

        fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
            Pin::new(&mut self.inner).poll_shutdown(cx)
        }
    }

    impl Counted {
        /// Records the size of each TLS record. Accepts only whole records.
        fn poll_write_parts(
            &mut self,
            cx: &mut Context<'_>,
            parts: &[IoSlice<'_>],
        ) -> Poll<io::Result<usize>> {
            let bytes: Vec<u8> = parts.iter().flat_map(|part| part.iter().copied()).collect();
            let written = ready!(Pin::new(&mut self.inner).poll_write(cx, &bytes))?;
            assert_eq!(written, bytes.len(), "the pipe is large enough");
            let mut rest = &bytes[..];
            while let [_, _, _, high, low, after @ ..] = rest {
                let size = usize::from(*high) << 8 | usize::from(*low);
                self.records.lock().push(size);
                rest = &after[size..];
            }
            Poll::Ready(Ok(written))
        }
    }

    async fn pair(
        frames: bool,
    ) -> (
        Corked<Counted>,
        client::TlsStream<DuplexStream>,
        Arc<parking_lot::Mutex<Vec<usize>>>,
    ) {
        let made = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
        let certificate = made.cert.der().clone();
        let key = PrivateKeyDer::try_from(made.signing_key.serialize_der()).unwrap();
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let server = ServerConfig::builder_with_provider(Arc::clone(&provider))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![certificate.clone()], key)
            .unwrap();
        let mut roots = RootCertStore::empty();
        roots.add(certificate).unwrap();
        let client = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
        let (near, far) = tokio::io::duplex(8 << 20);
        let records = Arc::new(parking_lot::Mutex::new(Vec::new()));
        let near = Counted {
            inner: near,
            records: Arc::clone(&records),
        };
        let name = ServerName::try_from("localhost").unwrap();
        let (near, far) = tokio::join!(
            TlsAcceptor::from(Arc::new(server)).accept(near),
            TlsConnector::from(Arc::new(client)).connect(name, far),
        );
        let corked = Corked::new(near.unwrap(), frames);
        records.lock().clear();
        (corked, far.unwrap(), records)
    }

    #[tokio::test]
    async fn frames_slightly_longer_than_a_record_fill_records() {
        let (mut corked, mut far, records) = pair(true).await;
        let frame: Vec<u8> = (0..=250_u8).cycle().take(RECORD_BYTES + 9).collect();
        let writes = async {
            for _ in 0..40 {
                corked.write_all(&frame).await.unwrap();
                corked.flush().await.unwrap();
            }
            // The codec has no more frames and flushes once more.
            corked.flush().await.unwrap();
        };
        let mut read = vec![0; 40 * frame.len()];
        let reads = async { far.read_exact(&mut read).await.map(drop) };
        let ((), done) = tokio::join!(writes, reads);
        done.unwrap();
        assert!(read.chunks(frame.len()).all(|part| part == frame));
        let small = records
            .lock()
            .iter()
            .filter(|size| **size < RECORD_BYTES)
            .count();
        assert!(small <= 2, "{small} records are not full");
    }

    #[tokio::test]
    async fn small_writes_are_sent_by_the_second_flush() {
        for frames in [false, true] {
            let (mut corked, mut far, _) = pair(frames).await;
            corked.write_all(b"little").await.unwrap();
            corked.flush().await.unwrap();
            if frames {
                corked.flush().await.unwrap();
            }
            let mut read = [0; 6];
            far.read_exact(&mut read).await.unwrap();
            assert_eq!(&read, b"little");
        }
    }

    #[tokio::test]
    async fn deferred_flushes_are_limited() {
        let (mut corked, mut far, _) = pair(true).await;
        for _ in 0..=DEFERRALS_MAX {
            corked.write_all(b"x").await.unwrap();
            corked.flush().await.unwrap();
        }
        let mut read = [0; DEFERRALS_MAX as usize];
        far.read_exact(&mut read).await.unwrap();
    }

    #[tokio::test]
    async fn shutdown_sends_the_remaining_data() {
        let (mut corked, mut far, _) = pair(true).await;
        let bytes = vec![7; 3 * SEND_BYTES + 5];
        corked.write_all(&bytes).await.unwrap();
        corked.shutdown().await.unwrap();
        let mut read = Vec::new();
        far.read_to_end(&mut read).await.unwrap();
        assert_eq!(read, bytes);
    }
}
