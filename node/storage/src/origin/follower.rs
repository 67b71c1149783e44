//! Opens the origin for a node, and opens it again after each move.

use std::path::{Path, PathBuf};
use std::time::Duration;

use coordinator::raft;
use node_base::config::{self, Config};
use node_base::runtime::blocking;
use protocol::cluster::origin::{Location, Moved};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::peer::Route;
use super::peer::relay::{self, Finder};
use super::{Error, Handle, Origin};
use crate::bandwidth::{Link, OriginSite};

/// The file in the data folder that tells commands where the origin has moved.
const MOVED_FILE: &str = "origin-moved.json";

/// The longest time between two checks of the catalogue.
const CHECK_EVERY: Duration = Duration::from_secs(1);

/// Opens origins as one node reaches them. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Opener {
    /// The `[origin]` of the node's file.
    pub configured: config::Origin,
    pub node: String,
    pub data_dir: PathBuf,
    pub environment: fn(&str) -> Option<String>,
    pub route: Route,
    pub link: Link,
    /// `limits.disk_reserve`.
    pub reserve_bytes: u64,
}

impl Opener {
    /// Opens the origin that the cluster uses after `moved`. It is read-only until it is verified.
    ///
    /// # Errors
    /// As [`Origin::from_section`].
    pub fn current(&self, moved: &Moved) -> Result<Origin, Error> {
        let section = self.configured.after(moved).map_err(described)?;
        Ok(self.open(&section, moved.version)?.unverified())
    }

    /// Opens the destination of a move.
    ///
    /// # Errors
    /// As [`Origin::from_section`], or it is a missing share, or `config` uses it for other files.
    pub fn destination(&self, location: &Location, config: &Config) -> Result<Origin, Error> {
        let section = self.configured.at(location).map_err(described)?;
        if let Some(other) = config.overlaps_with_origin(&section, &self.data_dir) {
            let text = format!("{location} overlaps with {other}; choose a place of its own");
            return Err(Error::Described { text });
        }

        // Creating the folder of a mistyped or unmounted share would put it on the local disk.
        let share = location.url.strip_prefix("file://");
        if let Some(path) = share.filter(|path| location.is_shared && !Path::new(path).is_dir()) {
            let text = format!("there is no folder {path}; mount the share, and create the folder");
            return Err(Error::Described { text });
        }
        // The same goes for a node's own disk, where only the folder itself is created.
        let parent = share.and_then(|path| Path::new(path).parent());
        let parent = parent.filter(|it| it.is_absolute() && location.is_direct_on(&self.node));
        if let Some(parent) = parent.filter(|it| !it.is_dir()) {
            let text = format!(
                "there is no folder {}; mount or create it",
                parent.display()
            );
            return Err(Error::Described { text });
        }
        self.open(&section, 0)
    }

    fn open(&self, section: &config::Origin, version: u32) -> Result<Origin, Error> {
        if !section.location().is_direct_on(&self.node) {
            return Origin::through_peers(section, &self.data_dir, self.route.clone(), version);
        }
        let origin = Origin::from_section(section, &self.data_dir, &self.environment)?;
        let origin = origin.with_reserve(self.reserve_bytes);
        Ok(origin.with_link(self.link.clone()).at_version(version))
    }

    /// Where the traffic to `origin` goes.
    fn site_of(&self, origin: &Origin) -> OriginSite {
        let location = origin.location();
        if origin.is_forwarded() {
            let peers = self.route.peers(&location.nodes);
            if peers.iter().all(|peer| peer.is_at_other_site) {
                OriginSite::Other
            } else {
                OriginSite::Own
            }
        } else if origin.is_folder() && !location.is_shared {
            OriginSite::Own
        } else {
            OriginSite::AsConfigured
        }
    }
}

/// Keeps a [`Handle`] at the origin that the catalogue names.
#[derive(Debug)]
pub struct Follower {
    opener: Opener,
    catalog: raft::Handle,
    current: watch::Sender<Origin>,
    path: watch::Sender<relay::Path>,
    warnings: watch::Sender<Vec<String>>,
}

impl Follower {
    /// `first` must come from [`Opener::current`].
    pub fn new(opener: Opener, catalog: raft::Handle, first: Origin) -> (Self, Handle) {
        opener.link.set_origin_site(opener.site_of(&first));
        let (current, path) = (watch::Sender::new(first), watch::Sender::default());
        let handle = Handle::new(current.subscribe(), path.subscribe());
        let follower = Self {
            opener,
            catalog,
            current,
            path,
            warnings: watch::Sender::default(),
        };
        (follower, handle)
    }

    /// Warnings for `/readyz`.
    pub fn warnings(&self) -> watch::Receiver<Vec<String>> {
        self.warnings.subscribe()
    }

    pub async fn run(self, shutdown: CancellationToken) {
        let follow = async {
            let mut saved = saved_moves(&self.opener.data_dir);
            loop {
                let moved = self.catalog.read(|catalog| catalog.origin().moved.clone());
                // A worker's catalogue is empty until it has connected.
                let is_known = moved.version > 0 || !self.catalog.has_no_replica();
                if moved != saved && is_known && self.save(&moved).await {
                    saved.clone_from(&moved);
                }
                self.warnings
                    .send_replace(self.outdated_file(&moved).into_iter().collect());
                self.follow(moved).await;

                let site = self.opener.site_of(&self.current.borrow());
                self.opener.link.set_origin_site(site);
                self.wait().await;
            }
        };
        let both = futures::future::join(Box::pin(follow), Box::pin(self.find_paths()));
        shutdown.run_until_cancelled(both).await;
    }

    async fn find_paths(&self) {
        let mut origins = self.current.subscribe();
        loop {
            let finder = Finder {
                opener: &self.opener,
                catalog: &self.catalog,
                origin: origins.borrow_and_update().clone(),
            };
            tokio::select! {
                () = finder.run(&self.path) => {}
                _ = origins.changed() => {}
            }
        }
    }

    async fn follow(&self, moved: Moved) {
        if moved.version <= self.current.borrow().version() {
            return;
        }

        let opener = self.opener.clone();
        let opened = blocking(move || opener.current(&moved)).await;
        let opened = opened.map(|origin| {
            info!(url = origin.url(), "the origin has moved");
            self.current.send_replace(origin);
        });
        health::report("switch to the moved origin", opened);
    }

    /// New machines get their file from a node, and would be set up for the old origin.
    fn outdated_file(&self, moved: &Moved) -> Option<String> {
        let location = moved.instead_of(&self.opener.configured.location())?;
        Some(format!(
            "The origin has moved to {location}, but this node was started with a cluster.toml that names its old location. Set {} in [origin], and restart the node when it is convenient.",
            config::origin_lines(location).join(", ")
        ))
    }

    /// Waits for the next check, which is early if the origin has moved.
    async fn wait(&self) {
        let version = || self.catalog.read(|catalog| catalog.origin().moved.version);
        let (before, mut changes) = (version(), self.catalog.changes());
        let moved = async { while changes.changed().await.is_ok() && version() == before {} };
        // Running out of time is the usual case.
        drop(tokio::time::timeout(CHECK_EVERY, moved).await);
    }

    async fn save(&self, moved: &Moved) -> bool {
        let path = self.opener.data_dir.join(MOVED_FILE);
        let text = serde_json::json!(moved).to_string();
        let saved = blocking(move || durable::replace(&path, text.as_bytes(), 0o644)).await;
        saved
            .inspect_err(|error| warn!(%error, "cannot save the origin's new location"))
            .is_ok()
    }
}

/// The moves of the origin that the node in `data_dir` has seen. Blocks.
pub fn saved_moves(data_dir: &Path) -> Moved {
    // Without a readable file, `cluster.toml` applies.
    let text = std::fs::read(data_dir.join(MOVED_FILE)).unwrap_or_default();
    serde_json::from_slice(&text).unwrap_or_default()
}

#[expect(clippy::needless_pass_by_value, reason = "for `map_err`")]
fn described(error: config::Error) -> Error {
    Error::Described {
        text: error.to_string(),
    }
}
