//! The object store for everything that is derived from originals.
//!
//! Temporary failures are retried in one layer only, the HTTP client's ([`open`]). Callers wait and
//! try again later, or report the failure.

mod adopt;
mod archive;
pub mod check;
mod client;
mod concurrency;
mod copy;
mod credentials;
mod error;
mod explain;
mod folder;
mod follower;
mod handle;
mod health;
pub(crate) mod keys;
mod listing;
mod mark;
mod open;
mod ownership;
mod pacing;
pub mod peer;
mod read;
mod unfinished;
mod upload;
mod write;

use std::path::Path as FilePath;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

pub(crate) use archive::Session;
pub use error::Error;
pub use explain::Class;
pub use follower::{Follower, Opener, saved_moves};
pub use handle::Handle;
pub use health::Problem;
pub(crate) use keys::mark as mark_key;
pub use keys::{AUDIT_FOLDER, folder_of, key_of, last_written, presence as presence_key};
pub use listing::Entry;
use node_base::config;
use node_base::config::Provider;
use object_store::ObjectStore;
use object_store::multipart::MultipartStore;
use object_store::path::Path;
use object_store::signer::Signer;
pub use open::Environment;
use open::Opened;
use ownership::{Change, Ownership, Scope};
use parking_lot::Mutex;
use protocol::cluster::origin::Location;
pub use read::{Found, ObjectInfo, ObjectStream};
use tokio::sync::{Semaphore, SemaphorePermit, watch};
pub use unfinished::{Unfinished, UnfinishedList};
pub use write::{Headers, PutReceipt};

use crate::bandwidth::{self, Link};
use crate::mount::Mount;
use node_telemetry::metrics;

/// Ratio of the read concurrency limit to the write limit. Reads get more because there are many
/// viewers, and they mostly wait for the store.
const READS_FOR_A_WRITE: usize = 4;

/// How long a signed request is valid.
const SIGNED_FOR: Duration = Duration::from_mins(2);

/// Handle to the store; cheap to clone.
#[derive(Debug, Clone)]
pub struct Origin {
    inner: Arc<Inner>,
    /// See [`Self::urgent`].
    is_urgent: bool,
    /// See [`Self::as_class`].
    class: Option<bandwidth::Class>,
    scope: Scope,
    /// See [`Self::version`].
    version: u32,
}

struct Inner {
    store: Arc<dyn ObjectStore>,
    /// Prefix of all keys; empty for a folder.
    prefix: Path,
    /// The configured URL, for messages. Through a peer, it names the node with the folder.
    url: String,
    location: Location,
    /// Whether other nodes serve it.
    is_forwarded: bool,
    signer: Option<Arc<dyn Signer>>,
    client: Option<reqwest::Client>,
    multiparts: Option<Arc<dyn MultipartStore>>,
    /// Deletes objects with one request each, which all S3-compatible stores support.
    single_deletes: Option<Arc<dyn ObjectStore>>,
    /// Whether the store has rejected a request that deletes several objects.
    rejects_bulk_deletes: AtomicBool,
    keeps_headers: bool,
    conditional_put: bool,
    folder: Option<Mount>,
    provider: Option<Provider>,
    /// Why configured credentials are not used.
    unused_credentials: Option<String>,
    part_bytes: u64,
    writes: Semaphore,
    urgent_writes: Semaphore,
    /// One limit for each class, so that a viewer never waits for a queued read of a lower class.
    reads: [Semaphore; 3],
    link: pacing::SharedLink,
    /// Why the store is currently unavailable.
    trouble: watch::Sender<Option<String>>,
    memory: mark::MarkCache,
    ownership: Mutex<Ownership>,
    health: health::Health,
    /// Set if this is the store of an archive.
    archive: Option<config::Archive>,
    tape: archive::Tape,
}

impl std::fmt::Debug for Inner {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Origin")
            .field("url", &self.url)
            .finish_non_exhaustive()
    }
}

impl Origin {
    /// Opens the store at `url` with default settings. Intended for folders.
    ///
    /// # Errors
    /// The scheme is unknown, or the folder cannot be created.
    pub fn open(url: &str, data_dir: &FilePath) -> Result<Self, Error> {
        let section = config::Origin {
            url: url.to_owned(),
            ..config::Origin::default()
        };
        Self::from_section(&section, data_dir, &|_| None)
    }

    /// Opens the store that `section` describes, with credentials from `environment`. Sends no
    /// request yet.
    ///
    /// # Errors
    /// The section is invalid, the credentials cannot be read, or the folder cannot be created.
    pub fn from_section(
        section: &config::Origin,
        data_dir: &FilePath,
        environment: Environment<'_>,
    ) -> Result<Self, Error> {
        let opened = open::open(section, data_dir, environment)?;
        Ok(Self::of_section(opened, section, data_dir))
    }

    /// Opens the store that `section` describes through the nodes that it names. `version` is the
    /// number of the move that put it there.
    ///
    /// # Errors
    /// The section is invalid.
    pub fn through_peers(
        section: &config::Origin,
        data_dir: &FilePath,
        route: peer::Route,
        version: u32,
    ) -> Result<Self, Error> {
        let store = peer::PeerStore::new(route, section.nodes.clone(), version);
        let opened = open::through_peers(section, store)?;
        Ok(Self::of_section(opened, section, data_dir).at_version(version))
    }

    fn of_section(opened: Opened, section: &config::Origin, data_dir: &FilePath) -> Self {
        Self::new(
            opened,
            section.location(),
            section.part_size.as_bytes(),
            section.requests_at_once as usize,
            mark::MarkCache::open(data_dir.join("origin.json")),
            None,
        )
    }

    /// An in-memory origin for tests.
    pub fn in_memory() -> Self {
        Self::over(Arc::new(object_store::memory::InMemory::new()), true)
    }

    /// An origin over any store, for tests.
    pub fn over(store: Arc<dyn ObjectStore>, conditional_put: bool) -> Self {
        let opened = Opened {
            store,
            prefix: Path::default(),
            signer: None,
            client: None,
            multiparts: None,
            single_deletes: None,
            keeps_headers: true,
            conditional_put,
            folder: None,
            provider: None,
            unused_credentials: None,
            link: pacing::SharedLink::default(),
            is_forwarded: false,
        };
        let location = Location {
            url: "memory".to_owned(),
            ..Location::default()
        };
        let memory = mark::MarkCache::default();
        Self::new(opened, location, 8 << 20, 16, memory, None)
    }

    fn new(
        opened: Opened,
        location: Location,
        part_bytes: u64,
        requests_at_once: usize,
        memory: mark::MarkCache,
        archive: Option<config::Archive>,
    ) -> Self {
        Self {
            is_urgent: false,
            class: None,
            scope: Scope::Any,
            version: 0,
            inner: Arc::new(Inner {
                store: opened.store,
                prefix: opened.prefix,
                url: if opened.is_forwarded {
                    location.to_string()
                } else {
                    location.url.clone()
                },
                location,
                is_forwarded: opened.is_forwarded,
                signer: opened.signer,
                client: opened.client,
                multiparts: opened.multiparts,
                single_deletes: opened.single_deletes,
                rejects_bulk_deletes: AtomicBool::new(false),
                keeps_headers: opened.keeps_headers,
                conditional_put: opened.conditional_put,
                folder: opened.folder,
                provider: opened.provider,
                unused_credentials: opened.unused_credentials,
                part_bytes,
                writes: Semaphore::new(requests_at_once),
                urgent_writes: Semaphore::new(requests_at_once),
                reads: [requests_at_once * READS_FOR_A_WRITE; 3].map(Semaphore::new),
                link: opened.link,
                trouble: watch::Sender::new(None),
                memory,
                ownership: Mutex::default(),
                health: health::Health::default(),
                archive,
                tape: archive::Tape::default(),
            }),
        }
    }

    /// A handle for small writes that a viewer is waiting for. They have their own concurrency
    /// limit, so they don't queue behind other writes.
    #[must_use]
    pub fn urgent(&self) -> Self {
        Self {
            is_urgent: true,
            class: Some(bandwidth::Class::Viewer),
            ..self.clone()
        }
    }

    /// A handle whose traffic has this priority on a limited link. By default, reads are for
    /// viewers and writes are proxies.
    #[must_use]
    pub fn as_class(&self, class: bandwidth::Class) -> Self {
        Self {
            class: Some(class),
            ..self.clone()
        }
    }

    /// Applies the bandwidth limit of `link` to this origin and its clones. Call it once.
    #[must_use]
    pub fn with_link(self, link: Link) -> Self {
        self.inner.link.set(link);
        self
    }

    /// Makes writes to a folder leave this much disk space free. Call it once.
    #[must_use]
    pub fn with_reserve(self, size_bytes: u64) -> Self {
        if let Some(mount) = &self.inner.folder {
            mount.set_reserve(size_bytes);
        }
        self
    }

    fn read_class(&self) -> bandwidth::Class {
        self.class.unwrap_or(bandwidth::Class::Viewer)
    }

    fn write_class(&self) -> bandwidth::Class {
        self.class.unwrap_or(bandwidth::Class::Proxy)
    }

    /// Waits for a slot for a change, and then checks that the change is allowed.
    async fn write_permit(&self, change: Change) -> Result<SemaphorePermit<'_>, Error> {
        let writes = if self.is_urgent {
            &self.inner.urgent_writes
        } else {
            &self.inner.writes
        };
        let permit = writes.acquire().await.expect("never closed");
        self.admit(change).map(|()| permit)
    }

    /// The configured URL of the store.
    pub fn url(&self) -> &str {
        &self.inner.url
    }

    pub fn location(&self) -> &Location {
        &self.inner.location
    }

    /// The number of the move that put the origin here; 0 if it has never moved.
    pub const fn version(&self) -> u32 {
        self.version
    }

    fn at_version(self, version: u32) -> Self {
        Self { version, ..self }
    }

    /// Whether this node uses the origin through other nodes.
    pub fn is_forwarded(&self) -> bool {
        self.inner.is_forwarded
    }

    /// Why the store is currently unavailable, according to recent requests.
    pub fn trouble(&self) -> watch::Receiver<Option<String>> {
        self.inner.trouble.subscribe()
    }

    /// Objects larger than this are uploaded in parts.
    pub fn part_bytes(&self) -> u64 {
        self.inner.part_bytes
    }

    /// Whether the origin is a folder, on this node or another, as opposed to a bucket.
    pub fn is_folder(&self) -> bool {
        self.inner.folder.is_some() || self.url().starts_with("file://")
    }

    /// Whether the store supports conditional puts.
    pub fn has_conditional_put(&self) -> bool {
        self.inner.conditional_put
    }

    /// Sends a request that changes the store. Limits how many are sent at once.
    async fn write_request<T, F>(
        &self,
        change: Change,
        action: &'static str,
        key: &str,
        call: impl FnOnce() -> F,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<T, object_store::Error>>,
    {
        let _permit = self.write_permit(change).await?;
        let began = Instant::now();
        let done = call().await.map_err(Error::of(action, key));
        self.record("write", began, done)
    }

    /// Like [`Self::write_request`], for a read-only request.
    async fn read_request<T, F>(
        &self,
        action: &'static str,
        key: &str,
        call: impl FnOnce() -> F,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<T, object_store::Error>>,
    {
        let _permit = self.inner.reads[self.read_class() as usize].acquire().await;
        let began = Instant::now();
        let done = call().await.map_err(Error::of(action, key));
        self.record("read", began, done)
    }

    /// Adds a request to the metrics, and updates whether the store is available.
    fn record<T>(
        &self,
        kind: &'static str,
        began: Instant,
        done: Result<T, Error>,
    ) -> Result<T, Error> {
        let done = done.map_err(|error| match &self.inner.unused_credentials {
            Some(why) => error.without_credentials(why),
            None => error,
        });
        if self.inner.archive.is_some() {
            return done.map_err(Error::in_archive);
        }
        let trouble = match &done {
            Err(error) if error.is_outage() => Some(error.to_string()),
            // Any response shows that the store is available.
            _ => None,
        };
        let fine = trouble.is_none();
        let trouble = trouble.or_else(|| self.doubt());
        metrics::origin(kind, fine, began.elapsed());
        self.inner.trouble.send_if_modified(|standing| {
            let changes = standing.is_some() != trouble.is_some();
            *standing = trouble;
            changes
        });
        done
    }

    /// The path of an object in the store, which includes the configured prefix.
    fn path(&self, key: &str) -> Result<Path, Error> {
        let path = Path::parse(key).map_err(|source| Error::Key {
            key: key.chars().take(200).collect(),
            source,
        })?;
        Ok(self.inner.prefix.parts().chain(path.parts()).collect())
    }

    /// Converts a path in the store to an object key, by removing the configured prefix.
    fn key(&self, path: &Path) -> String {
        match path.prefix_match(&self.inner.prefix) {
            Some(parts) => parts.collect::<Path>().to_string(),
            None => path.to_string(),
        }
    }
}

#[cfg(any(test, feature = "testing"))]
pub mod fake_store;
#[cfg(test)]
mod stores;
#[cfg(test)]
mod tests;
