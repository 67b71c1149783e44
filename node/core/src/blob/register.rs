//! Registers originals that are on this disk but have no copy listed in the catalogue.
//!
//! This happens after a restore from a backup, when the disks of the old machines are reused.

use std::collections::BTreeSet;
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::membership::{AddCopy, ClusterCommand};
use catalog::library::video::Video;
use coordinator::raft::Handle;
use protocol::id::{BlobHash, VideoId};
use tokio_util::sync::CancellationToken;
use tracing::{error, info, warn};

use super::Store;

/// Time between two checks.
const EVERY: Duration = Duration::from_mins(10);
/// Time until the next check if the catalogue was unavailable: a new node has to be registered
/// first.
const SOON: Duration = Duration::from_secs(2);

pub async fn run(catalog: Handle, store: Store, shutdown: CancellationToken) {
    let work = async {
        let mut damaged = BTreeSet::new();
        loop {
            let all_registered = register_once(&catalog, &store, &mut damaged).await;
            tokio::time::sleep(if all_registered { EVERY } else { SOON }).await;
        }
    };
    shutdown.run_until_cancelled(work).await;
}

/// Checks once. Returns whether the catalogue accepted everything that was found.
async fn register_once(catalog: &Handle, store: &Store, damaged: &mut BTreeSet<BlobHash>) -> bool {
    // Catch up with the leader first. A stale replica may not know yet that other nodes have these
    // originals.
    if catalog.linearize().await.is_err() {
        return false;
    }
    let listed = store.clone();
    let held = match tokio::task::spawn_blocking(move || listed.list()).await {
        Ok(Ok(held)) => held,
        Ok(Err(error)) => {
            warn!(%error, "cannot list the originals");
            return true;
        }
        Err(_) => return true,
    };
    let mut all_registered = true;
    for hash in held {
        let videos: Vec<VideoId> = catalog.read(|catalog| {
            let videos = catalog.originals_of_blob(&hash);
            // A copy of in-place media may just have been fetched for a job, so it does not count.
            let is_lost =
                |video: &&Video| catalog.lacks_original(video) && video.in_place.is_none();
            let lost = videos.filter(is_lost);
            lost.map(|video| video.id).collect()
        });
        if videos.is_empty() || damaged.contains(&hash) || store.is_damaged(&hash) {
            continue;
        }
        let read = store.clone();
        // Verify the original and reset its age. From now on it belongs to this node, and is
        // removed with its videos.
        let check = move || Ok::<_, super::Error>(read.verify(&hash)? && read.renew(&hash).is_ok());
        match tokio::task::spawn_blocking(check).await {
            Ok(Ok(true)) => {}
            Ok(Ok(false)) => {
                error!(blob = %hash, "an original on this node's disk is damaged; check the disk");
                damaged.insert(hash);
                continue;
            }
            Ok(Err(error)) => {
                warn!(blob = %hash, %error, "cannot read an original");
                continue;
            }
            Err(_) => continue,
        }
        for video in videos {
            let (blob, node) = (hash, catalog.node());
            let command = ClusterCommand::AddCopy(AddCopy { video, blob, node });
            match catalog
                .propose(Caller::Node, Command::Cluster(command))
                .await
            {
                Ok(_) => info!(%video, %blob, "registered an original found on this disk"),
                Err(error) => {
                    warn!(%video, %blob, %error, "cannot register an original found on this disk yet");
                    all_registered = false;
                }
            }
        }
    }
    all_registered
}
