//! Isolates the IO on a mounted file system, which can hang indefinitely.
//!
//! A system call on a hard NFS or FUSE mount blocks until the server responds, and can't be
//! cancelled. Each mount therefore has its own limited threads, which are never joined.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock, Weak, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::{Semaphore, oneshot};
use tracing::warn;

use crate::reserve::Reserve;

/// Maximum number of threads per mount: twice the origin's default limit for concurrent writes, so
/// that reads don't queue behind them.
const THREADS: usize = 32;

const PROBE_EVERY: Duration = Duration::from_secs(2);

/// A mount counts as hung while a probe has been running for longer than this.
const HUNG_AFTER: Duration = Duration::from_secs(5);

/// The same for a tape, where a probe waits for seeks and index writes. It is also the shortest
/// timeout of any call there.
pub(crate) const TAPE_TIMEOUT: Duration = Duration::from_mins(20);

/// Interval at which waiting callers check the state of the probe.
const POLL_EVERY: Duration = Duration::from_millis(250);

type Job = Box<dyn FnOnce() + Send>;

/// A folder that may be on a network mount. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Mount {
    inner: Arc<Inner>,
    is_tape: bool,
}

#[derive(Debug)]
struct Inner {
    path: PathBuf,
    /// Limited by `permits`, apart from the jobs that close files.
    jobs: mpsc::Sender<Job>,
    queue: Arc<Mutex<mpsc::Receiver<Job>>>,
    /// One permit per thread. A job keeps its permit even if its caller has given up.
    permits: Arc<Semaphore>,
    threads: Mutex<usize>,
    /// When the running probe started.
    probing_since: Mutex<Option<Instant>>,
    reserve: OnceLock<Arc<Reserve>>,
}

impl Mount {
    /// Starts monitoring the file system at `path`. Does not block.
    pub fn new(path: impl Into<PathBuf>) -> Self {
        let mount = Self::unmonitored(path.into());
        let weak = Arc::downgrade(&mount.inner);
        let monitor = thread::Builder::new().name("mount-probe".to_owned());
        if let Err(error) = monitor.spawn(move || probe_until_dropped(&weak)) {
            warn!(%error, path = %mount.path().display(), "cannot monitor a mount");
        }
        mount
    }

    pub(crate) fn unmonitored(path: PathBuf) -> Self {
        let (jobs, queue) = mpsc::channel();
        Self {
            inner: Arc::new(Inner {
                path,
                jobs,
                queue: Arc::new(Mutex::new(queue)),
                permits: Arc::new(Semaphore::new(THREADS)),
                threads: Mutex::new(0),
                probing_since: Mutex::new(None),
                reserve: OnceLock::new(),
            }),
            is_tape: false,
        }
    }

    /// Allows for the time that a tape needs to wind, if `is_tape`.
    pub(crate) fn with_tape(self, is_tape: bool) -> Self {
        Self { is_tape, ..self }
    }

    fn time_limit(&self, for_disk: Duration) -> Duration {
        if self.is_tape {
            for_disk.max(TAPE_TIMEOUT)
        } else {
            for_disk
        }
    }

    pub fn path(&self) -> &Path {
        &self.inner.path
    }

    /// Sets the space that writes leave free. Call it once.
    pub(crate) fn set_reserve(&self, size_bytes: u64) {
        let reserve = || Reserve::new(self.path().to_owned(), size_bytes);
        self.inner.reserve.get_or_init(reserve);
    }

    pub(crate) fn reserve(&self) -> Option<&Arc<Reserve>> {
        self.inner.reserve.get()
    }

    /// Whether the file system has stopped responding. Does not block.
    pub fn is_hung(&self) -> bool {
        let since = *self.inner.probing_since.lock();
        since.is_some_and(|since| since.elapsed() >= self.time_limit(HUNG_AFTER))
    }

    /// Waits until [`Self::is_hung`] returns `is_hung`.
    pub async fn wait_until_hung(&self, is_hung: bool) {
        while self.is_hung() != is_hung {
            tokio::time::sleep(POLL_EVERY).await;
        }
    }

    /// Keeps a warning in a list while the mount hangs. `modify` applies a change to that list.
    /// Never returns.
    pub async fn warn_while_hung(&self, modify: impl Fn(&dyn Fn(&mut Vec<String>))) {
        let warning = format!(
            "The folder {} is not responding. Check its mount and its file server.",
            self.path().display()
        );
        loop {
            self.wait_until_hung(true).await;
            warn!("{warning}");
            modify(&|warnings| warnings.push(warning.clone()));
            self.wait_until_hung(false).await;
            modify(&|warnings| warnings.retain(|other| *other != warning));
        }
    }

    /// Runs `work` on one of the mount's threads. Work that has started continues after an error or
    /// a cancellation, but queued work is dropped.
    ///
    /// # Errors
    /// The mount hangs, `timeout` has passed, or no thread can be started.
    pub async fn run<T: Send + 'static>(
        &self,
        timeout: Duration,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<T> {
        let done = async move {
            let permit = Arc::clone(&self.inner.permits).acquire_owned().await;
            let permit = permit.expect("the semaphore is never closed");
            let (sender, receiver) = oneshot::channel();
            self.submit(Box::new(move || {
                if !sender.is_closed() {
                    let result = catch_unwind(AssertUnwindSafe(work));
                    drop(permit);
                    drop(sender.send(result));
                }
            }))?;
            match receiver.await.expect("a job replies to a waiting caller") {
                Ok(value) => Ok(value),
                Err(panic) => resume_unwind(panic),
            }
        };
        tokio::select! {
            biased;
            () = self.wait_until_hung(true) => Err(self.not_responding()),
            done = done => done,
            () = tokio::time::sleep(self.time_limit(timeout)) => Err(self.not_responding()),
        }
    }

    /// Like [`Self::run`], but blocks the caller, for use at start-up. Returns `None` if `work` did
    /// not finish in time.
    pub(crate) fn run_blocking<T: Send + 'static>(
        &self,
        timeout: Duration,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        let permit = Arc::clone(&self.inner.permits).try_acquire_owned().ok()?;
        let (sender, receiver) = mpsc::channel();
        let job = Box::new(move || {
            let value = work();
            drop(permit);
            drop(sender.send(value));
        });
        self.submit(job).ok()?;
        receiver.recv_timeout(timeout).ok()
    }

    /// Wraps a value that owns open files on this mount.
    pub(crate) fn guard<T: Send + 'static>(&self, value: T) -> Guarded<T> {
        Guarded {
            value: Some(value),
            jobs: self.inner.jobs.clone(),
        }
    }

    /// Queues a job that holds a permit, and starts a thread if all others are busy.
    fn submit(&self, job: Job) -> io::Result<()> {
        let inner = &self.inner;
        let mut threads = inner.threads.lock();
        while *threads < THREADS - inner.permits.available_permits() {
            let queue = Arc::clone(&inner.queue);
            let thread = thread::Builder::new().name("mount-io".to_owned());
            thread.spawn(move || run_jobs(&queue))?;
            *threads += 1;
        }
        // Sending can't fail, because `inner` owns the receiver.
        drop(inner.jobs.send(job));
        Ok(())
    }

    fn not_responding(&self) -> io::Error {
        let text = format!("{} is not responding", self.path().display());
        io::Error::new(io::ErrorKind::TimedOut, text)
    }

    /// Simulates a probe that is stuck, or that has returned.
    #[cfg(test)]
    pub(crate) fn set_hung(&self, is_hung: bool) {
        let since = Instant::now().checked_sub(HUNG_AFTER);
        *self.inner.probing_since.lock() = since.filter(|_| is_hung);
    }
}

/// A value that is dropped on the mount's threads, because closing a file can hang too.
pub(crate) struct Guarded<T: Send + 'static> {
    value: Option<T>,
    jobs: mpsc::Sender<Job>,
}

impl<T: Send + 'static> Guarded<T> {
    pub(crate) fn get(&self) -> &T {
        self.value.as_ref().expect("only `drop` takes the value")
    }

    pub(crate) fn get_mut(&mut self) -> &mut T {
        self.value.as_mut().expect("only `drop` takes the value")
    }

    /// Call it only on the mount's threads.
    pub(crate) fn into_inner(mut self) -> T {
        self.value.take().expect("only `drop` takes the value")
    }
}

impl<T: Send + 'static> Drop for Guarded<T> {
    fn drop(&mut self) {
        let value = self.value.take();
        drop(self.jobs.send(Box::new(move || drop(value))));
    }
}

fn run_jobs(queue: &Mutex<mpsc::Receiver<Job>>) {
    loop {
        let Ok(job) = queue.lock().recv() else {
            return;
        };
        job();
    }
}

fn probe_until_dropped(mount: &Weak<Inner>) {
    while let Some(inner) = mount.upgrade() {
        *inner.probing_since.lock() = Some(Instant::now());
        // Unlike `stat`, `statvfs` is never answered from the client's cache. An error is a
        // response too.
        let _ = rustix::fs::statvfs(&inner.path);
        *inner.probing_since.lock() = None;
        drop(inner);
        thread::sleep(PROBE_EVERY);
    }
}

#[cfg(test)]
mod tests {
    use parking_lot::RwLock;

    use super::*;

    const TIMEOUT: Duration = Duration::from_mins(1);

    #[tokio::test]
    async fn stuck_calls_use_limited_threads_and_fail_when_the_mount_hangs() {
        let mount = Mount::unmonitored("/mnt/nas".into());
        let (resume, blocked) = mpsc::channel::<()>();
        let blocked = Arc::new(Mutex::new(blocked));
        let calls = (0..THREADS * 3).map(|_| {
            let blocked = Arc::clone(&blocked);
            mount.run(TIMEOUT, move || blocked.lock().recv().is_ok())
        });
        let hang = async {
            tokio::task::yield_now().await;
            mount.set_hung(true);
        };
        let (results, ()) = tokio::join!(futures::future::join_all(calls), hang);
        for result in results {
            let error = result.unwrap_err();
            assert_eq!(error.to_string(), "/mnt/nas is not responding");
        }
        assert!(*mount.inner.threads.lock() <= THREADS);

        let refused = futures::poll!(Box::pin(mount.run(TIMEOUT, || ())));
        assert!(matches!(refused, std::task::Poll::Ready(Err(_))));

        drop(resume);
        mount.set_hung(false);
        assert_eq!(mount.run(TIMEOUT, || 7).await.unwrap(), 7);
    }

    #[tokio::test(start_paused = true)]
    async fn a_stuck_call_times_out_even_if_the_probe_succeeds() {
        let mount = Mount::unmonitored("/mnt/nas".into());
        let (_resume, blocked) = mpsc::channel::<()>();
        let began = tokio::time::Instant::now();
        let result = mount.run(TIMEOUT, move || blocked.recv().is_ok()).await;
        assert_eq!(result.unwrap_err().kind(), io::ErrorKind::TimedOut);
        assert_eq!(began.elapsed().as_secs(), TIMEOUT.as_secs());
        // Dropping the mount does not wait for the stuck thread.
        drop(mount);
    }

    #[tokio::test(start_paused = true)]
    async fn a_tape_seek_is_not_a_hang() {
        let mount = Mount::unmonitored("/mnt/ltfs".into()).with_tape(true);
        mount.set_hung(true);
        assert!(!mount.is_hung());

        let (_resume, blocked) = mpsc::channel::<()>();
        let began = tokio::time::Instant::now();
        let result = mount.run(TIMEOUT, move || blocked.recv().is_ok()).await;
        assert_eq!(result.unwrap_err().kind(), io::ErrorKind::TimedOut);
        assert_eq!(began.elapsed().as_secs(), TAPE_TIMEOUT.as_secs());
    }

    #[tokio::test(start_paused = true)]
    async fn the_warning_lasts_as_long_as_the_hang() {
        let mount = Mount::unmonitored("/mnt/nas".into());
        let warnings = RwLock::new(vec!["Another warning.".to_owned()]);
        let script = async {
            for (is_hung, count) in [(false, 1), (true, 2), (false, 1)] {
                mount.set_hung(is_hung);
                tokio::time::sleep(Duration::from_secs(1)).await;
                assert_eq!(warnings.read().len(), count);
            }
        };
        tokio::select! {
            () = mount.warn_while_hung(|change| change(&mut warnings.write())) => {}
            () = script => {}
        }
        assert_eq!(*warnings.read(), ["Another warning."]);
    }
}
