//! Runs a pool worker: checks the machine, joins the pool, and joins again if it is forgotten.

mod allocation;
mod scratch;
mod session;

use std::num::NonZeroU16;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use node_base::authority::{self, MemoryKey};
use node_base::config::{self, Config, Slots, Work, YieldPolicy};
use node_base::local_socket;
use node_base::runtime::{blocking, spawn};
use node_cluster::membership::pool_join::{self, Joined};
use node_cluster::node_status::{self, sample::Share};
use node_render::{Preflight, preflight};
use protocol::cluster::join::Token;
use protocol::time::Backoff;
use rustix::process::{DumpableBehavior, set_dumpable_behavior};
use tokio::runtime::Runtime;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use self::scratch::Scratch;
use self::session::{End, Session};
use super::start::render;
use super::{allow_open_files, environment, slots};

/// Backoff between attempts to join.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(100), Duration::from_secs(10));
/// How long the process waits for blocking I/O when it exits.
const EXIT_WITHIN: Duration = Duration::from_millis(100);

#[derive(Debug)]
pub(crate) struct Options {
    pub(crate) token: Token,
    /// Replaces the host name in the worker's name.
    pub(crate) name: Option<String>,
    pub(crate) exit_when_idle: Option<Duration>,
    /// Parent of the scratch folder.
    pub(crate) scratch: Option<PathBuf>,
    pub(crate) slots: Option<NonZeroU16>,
    pub(crate) work: Work,
    /// The settings that apply to one machine. All others come from the cluster.
    pub(crate) config: Config,
}

/// The state that outlasts a worker's membership.
#[derive(Debug)]
struct Worker<'a> {
    options: &'a Options,
    node: config::Node,
    share: Share,
    scratch: &'a Path,
    /// Cancelled by a signal.
    stop: CancellationToken,
    idle_since: Instant,
    /// The last known addresses of the voters, which may have replaced those in the token.
    voters: watch::Sender<Vec<String>>,
}

/// Whether the farm manager that started this process lets it use GPUs.
pub(crate) fn allows_gpus() -> bool {
    allocation::allows_gpus(environment)
}

/// Runs until a signal arrives or the worker has been idle for long enough.
///
/// # Errors
/// This machine can't render, or the worker can't join ([`pool_join::Error`]).
pub(crate) fn run(runtime: Runtime, options: &Options) -> anyhow::Result<()> {
    // Render processes run as the same user, and must not read the token from this process's memory
    // or environment.
    set_dumpable_behavior(DumpableBehavior::NotDumpable).context("cannot protect the token")?;
    allow_open_files();
    node_status::time_zone(&options.work)?;
    let stop = runtime.block_on(async { stop_on_signal() });
    let stop = stop.context("cannot handle signals")?;
    let parent = options.scratch.clone();
    let parent = parent.unwrap_or_else(|| allocation::temporary_folder(environment));
    let scratch = Scratch::create(&parent).with_context(|| {
        let parent = parent.display();
        format!("cannot create a scratch folder in {parent} (choose another with --scratch)")
    })?;
    let cleanup = runtime.spawn_blocking(move || scratch::remove_abandoned(&parent));

    let share = allocation::share(Share::of_process(), environment);
    let requested = options.slots.map_or(Slots::Auto, |n| Slots::Count(n.get()));
    let mut worker = Worker {
        options,
        node: config::Node {
            name: options.name.clone().unwrap_or_else(host_name),
            role: config::Role::Worker,
            peer: config::Peer::Address(String::new()),
            slots: slots::bounded(requested, share.cores, share.total_memory_bytes()),
            yields: YieldPolicy::GivenBack,
            ..config::Node::default()
        },
        share,
        scratch: scratch.path(),
        stop,
        idle_since: Instant::now(),
        voters: watch::channel(Vec::new()).0,
    };
    let result = runtime.block_on(Box::pin(async {
        if worker.check_disk().is_err() {
            // The folders of killed workers may be what fills the disk.
            drop(worker.stop.run_until_cancelled(cleanup).await);
            worker.check_disk()?;
        }
        worker.run().await
    }));
    // This kills any remaining render process before its folder is deleted.
    runtime.shutdown_timeout(EXIT_WITHIN);
    result
}

impl Worker<'_> {
    async fn run(&mut self) -> anyhow::Result<()> {
        let stop = self.stop.clone();
        // Test before joining: a worker that can't render never appears in the pool, and a slow
        // plug-in scan can't make the cluster forget a new worker.
        let Some(preflight) = stop.run_until_cancelled(self.preflight()).await else {
            return Ok(());
        };
        let preflight = match preflight {
            // A signal to the whole job may also have killed a test process.
            Err(_) if stop.is_cancelled() => return Ok(()),
            result => result.context("this machine cannot render")?,
        };
        self.idle_since = Instant::now();
        loop {
            let joined = stop.run_until_cancelled(self.join()).await;
            let Some(joined) = joined.transpose()?.flatten() else {
                return Ok(());
            };
            // Dropped after the session. Each has its own folder, because blocking I/O of the
            // previous one may still be running.
            let folder =
                tempfile::tempdir_in(self.scratch).context("cannot use the scratch folder")?;
            let session = Session::start(self, &joined, folder.path(), preflight.clone())?;
            match session.run(self).await? {
                End::Left => return Ok(()),
                End::Forgotten => warn!("this worker is no longer in its pool; joining again"),
                End::Disconnected => warn!("lost contact with the cluster; joining again"),
            }
        }
    }

    fn render_options(
        &self,
        data_dir: &Path,
        status: Option<&node_status::Handle>,
    ) -> node_render::Options {
        let rest = status.map_or_else(|| watch::channel(None).1, node_status::Handle::rest);
        let mut options =
            render::options(&self.options.config, &self.node, data_dir, self.share, rest);
        options.process.registry = self.scratch.join("gstreamer.registry");
        options
    }

    fn check_disk(&self) -> anyhow::Result<()> {
        let disk = rustix::fs::statvfs(self.scratch).context("cannot read the free disk space")?;
        let free_bytes = disk.f_bavail.saturating_mul(disk.f_frsize);
        let reserve = self.options.config.limits.disk_reserve;
        ensure!(
            free_bytes > reserve.as_bytes(),
            "only {} MiB are free in {}, and {reserve} must stay free; choose another folder with --scratch",
            free_bytes >> 20,
            self.scratch.display()
        );
        Ok(())
    }

    async fn preflight(&self) -> Result<Preflight, preflight::Error> {
        let cache = blocking(registry_cache).await;
        preflight(self.render_options(self.scratch, None).process, cache).await
    }

    /// When the worker exits unless it gets a job.
    fn idle_deadline(&self) -> Option<Instant> {
        self.idle_since.checked_add(self.options.exit_when_idle?)
    }

    /// Joins the pool, with backoff. Returns `None` if it was still full at the idle deadline.
    async fn join(&self) -> anyhow::Result<Option<Joined>> {
        let key = MemoryKey::generate()?;
        let mut backoff = BACKOFF.first;
        let mut logged = String::new();
        let mut token = self.options.token.clone();
        token.addresses.extend_from_slice(&self.voters.borrow());
        token.addresses.sort_unstable();
        token.addresses.dedup();
        loop {
            let error = match pool_join::join(&token, &self.node.name, &key).await {
                Ok(joined) => return Ok(Some(joined)),
                Err(error @ (pool_join::Error::Full(_) | pool_join::Error::Unreachable(_))) => {
                    error
                }
                Err(error) => return Err(error.into()),
            };
            let (now, deadline) = (Instant::now(), self.idle_deadline());
            if deadline.is_some_and(|deadline| now >= deadline) {
                if matches!(error, pool_join::Error::Full(_)) {
                    info!(%error, "exiting, because the pool stayed full");
                    return Ok(None);
                }
                return Err(error.into());
            }
            let text = error.to_string();
            if text != logged {
                warn!(%error, "cannot join the pool yet; retrying");
                logged = text;
            }
            // Jitter spreads out the workers that a farm starts together.
            let jitter = backoff * u32::from(authority::random_secret()?[0]) / 512;
            let next = now + backoff / 2 + jitter;
            tokio::time::sleep_until(deadline.map_or(next, |deadline| deadline.min(next))).await;
            backoff = BACKOFF.after(backoff);
        }
    }
}

fn stop_on_signal() -> std::io::Result<CancellationToken> {
    let stop = CancellationToken::new();
    for kind in [
        SignalKind::terminate(),
        SignalKind::interrupt(),
        SignalKind::hangup(),
    ] {
        let (mut signals, stop) = (signal(kind)?, stop.clone());
        spawn(async move {
            signals.recv().await;
            stop.cancel();
        });
    }
    Ok(stop)
}

/// Where this user's workers keep GStreamer's plug-in registry, to skip the scan at the next start.
/// The registry names libraries to load, so its folder must be private.
fn registry_cache() -> Option<PathBuf> {
    let home = environment("HOME").map(|home| PathBuf::from(home).join(".cache"));
    let cache = environment("XDG_CACHE_HOME").map(PathBuf::from).or(home);
    let cache = cache.filter(|cache| std::fs::create_dir_all(cache).is_ok());
    let [_, temporary] = local_socket::folders(rustix::process::geteuid().as_raw());
    let mut folders = cache
        .map(|cache| cache.join("reelmesh"))
        .into_iter()
        .chain([temporary]);
    let folder = folders.find(|folder| local_socket::own(folder).is_ok())?;
    Some(folder.join(format!("gstreamer-{}.registry", host_name())))
}

/// The machine's name without its domain.
fn host_name() -> String {
    let name = full_host_name();
    let name = name.split('.').next().filter(|name| !name.is_empty());
    name.unwrap_or("worker").to_owned()
}

fn full_host_name() -> String {
    let name = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    name.trim().to_owned()
}
