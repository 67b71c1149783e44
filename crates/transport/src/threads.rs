//! Dedicated threads for the QUIC endpoint and the traffic between nodes.
//!
//! Raft heartbeats pass through them and must not wait behind the many other tasks of a node that
//! renders and serves playback.

use std::future::Future;
use std::io;
use std::net::UdpSocket;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Instant;

use quinn::{AsyncTimer, AsyncUdpSocket, Runtime, TokioRuntime};
use tokio::runtime;

/// Maximum number of threads. More would only cause additional wake-ups.
const THREADS_MAX: usize = 4;

/// The runtime shared by quinn and Raft, so that a Raft message doesn't have to wake a thread of
/// another runtime. Cheap to clone; stops when the last clone is dropped.
#[derive(Debug, Clone)]
pub struct Threads {
    owner: Arc<Owner>,
}

#[derive(Debug)]
struct Owner {
    runtime: Option<runtime::Runtime>,
}

impl Threads {
    /// Starts the runtime and its threads.
    ///
    /// # Errors
    /// The system cannot start threads.
    pub fn start() -> io::Result<Self> {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        // Half of the cores: on a small machine one thread that switches between tasks is faster
        // than two that wake each other.
        let runtime = runtime::Builder::new_multi_thread()
            .worker_threads((cores / 2).clamp(1, THREADS_MAX))
            .thread_name("net")
            .enable_all()
            .build()?;
        Ok(Self {
            owner: Arc::new(Owner {
                runtime: Some(runtime),
            }),
        })
    }

    /// Returns a runtime handle for other latency-critical tasks. It is valid as long as any clone
    /// of this `Threads` exists.
    pub fn handle(&self) -> runtime::Handle {
        self.runtime().handle().clone()
    }

    fn runtime(&self) -> &runtime::Runtime {
        let runtime = self.owner.runtime.as_ref();
        runtime.expect("taken only when dropped")
    }
}

impl Drop for Owner {
    fn drop(&mut self) {
        // The last clone may be dropped on one of the runtime's own threads, where a blocking
        // shutdown panics.
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

impl Runtime for Threads {
    fn new_timer(&self, at: Instant) -> Pin<Box<dyn AsyncTimer>> {
        let _here = self.runtime().enter();
        TokioRuntime.new_timer(at)
    }

    fn spawn(&self, future: Pin<Box<dyn Future<Output = ()> + Send>>) {
        self.runtime().spawn(future);
    }

    fn wrap_udp_socket(&self, socket: UdpSocket) -> io::Result<Arc<dyn AsyncUdpSocket>> {
        let _here = self.runtime().enter();
        TokioRuntime.wrap_udp_socket(socket)
    }
}
