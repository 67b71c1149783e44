//! Restores a catalogue backup into an empty data folder.
//!
//! The new files are written to a separate folder and opened once before the first old file is
//! moved. The old files are kept in `replaced/`, and originals stay where they are.
//!
//! The origin may have been lost with its machine. So everything that the catalogue lists as
//! published is looked up there, and rendered again if it is missing.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Context;
use catalog::access::caller::Caller;
use catalog::playback::DeliveryCommand;
use catalog::render::generation::{Generation, Stage};
use catalog::{Catalog, Command};
use coordinator::raft::{self, Backup, NoPeers};
use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use node_base::authority::Identity;
use node_base::config::{self, Config};
use node_base::runtime::{now, try_blocking};
use node_cluster::totp_secrets;
use node_storage::blob;
use node_storage::origin::{self, Origin};
use protocol::id::{BlobHash, ClusterId, GenerationId};

use crate::app::data_folder::DataFolder;

/// Folder in which the new node is prepared.
const STAGING: &str = "restoring";
/// Marker file inside [`STAGING`], created once the new node is complete.
const WHOLE: &str = "whole";
/// Folders with the identity and the state of a node.
const PARTS: [&str; 3] = ["tls", "raft", "snap"];

/// Parallel requests to the origin.
const CONCURRENT_REQUESTS: usize = 16;

/// Result of a restore.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Restored {
    pub cluster: ClusterId,
    pub holds: ItemCounts,
    /// Number of distinct originals.
    pub originals: usize,
    /// Originals that are not in this data folder.
    pub missing: usize,
    /// Where renditions are looked up.
    pub origin: String,
    /// Published renders that are missing from the origin and will be rendered again, or the error
    /// that prevented the check.
    pub gone: Result<usize, String>,
    /// Whether the origin has the marker of another cluster, normally the old one.
    pub is_origin_shared: bool,
    pub are_deletions_held: bool,
    /// The archives that the catalogue or the configuration names.
    pub archives: BTreeSet<String>,
}

/// Counts of the user-added items in a catalogue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ItemCounts {
    pub videos: usize,
    pub subclips: usize,
    /// Files from camera cards that are not videos.
    pub kept: usize,
}

impl ItemCounts {
    pub(crate) fn of(catalog: &Catalog) -> Self {
        let all = catalog
            .videos_after(None)
            .filter(|video| video.pack().is_none());
        let (videos, kept): (Vec<_>, Vec<_>) = all.partition(|video| video.is_media());
        Self {
            videos: videos.len(),
            subclips: catalog.subclips().count(),
            kept: kept.len(),
        }
    }
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    /// The folder is in use; nothing was changed.
    #[error("{} {why}; nothing was changed", path.display())]
    InUse { path: PathBuf, why: String },
    #[error(transparent)]
    Failed(#[from] anyhow::Error),
}

/// Makes `node` of `config` the first node of a new cluster with the catalogue in `backup`. An old
/// catalogue in the data folder is moved aside if `replace` is set; otherwise it must be empty.
///
/// # Errors
/// A running node uses the folder, the folder has a catalogue with videos, or the disk fails.
pub(crate) async fn restore(
    config: &Config,
    node: &config::Node,
    backup: Backup,
    replace: bool,
) -> Result<Restored, Error> {
    let folder = DataFolder::open(&node.data_dir)?;
    let data_dir = folder.path().to_owned();
    finish(&data_dir)?;
    if !replace {
        check_empty(&data_dir).await?;
    }
    let replaced = Identity::load(&data_dir.join("tls")).ok().flatten();
    let replaced = replaced.map(|identity| identity.cluster());
    let beside = data_dir.join(STAGING);
    remove(&beside)?;
    let identity = Identity::open(&beside.join("tls")).context("cannot create this node's keys")?;
    let promising = folder.clone();
    let options = raft::Options {
        cluster: Some(identity.cluster()),
        address: node.peer_address().unwrap_or_default(),
        promise: Arc::new(move |level| promising.support(level)),
        ..raft::Options::new(&beside, identity.node(), Arc::new(now))
    };
    totp_secrets::Store::new(&data_dir)
        .put(backup.catalog.totp_secrets_of_backup())
        .context("cannot write the users' TOTP secrets")?;
    let found = options.clone();
    let made = try_blocking(move || backup.found(&found));
    let made = made.await.context("cannot write the catalogue")?;
    made.context("cannot write the catalogue")?;
    // Open the catalogue once, to know that it works before it replaces the old one.
    let (catalog, _service) = raft::open(options, NoPeers)
        .await
        .context("cannot open the restored catalogue")?;
    let moved = catalog.read(|catalog| catalog.origin().moved.clone());
    let section = config.configured_origin().after(&moved);
    let section = section.context("cannot use the origin's location in the backup")?;
    let gone = if section.location().is_direct_on(&node.name) {
        requeue_missing_renders(&catalog, &section, &data_dir).await
    } else {
        Err(format!(
            "this node uses it through {}. If that node is lost, start this one and run `reelmesh origin move {} --lost`",
            section.nodes.join(", "),
            node.name
        ))
    };
    let restored = count(&catalog, &data_dir, identity.cluster()).map(|restored| Restored {
        origin: section.url.clone(),
        gone,
        ..restored
    });
    catalog.shutdown().await;
    let whole = durable::replace(&beside.join(WHOLE), b"", 0o666);
    whole.with_context(|| format!("cannot write to {}", beside.display()))?;
    finish(&data_dir)?;
    let mut restored = restored?;
    restored
        .archives
        .extend(config.archives.iter().map(|section| section.name.clone()));
    if restored.gone.is_ok() {
        let marked = Box::pin(mark_origin(&section, &data_dir, restored.cluster, replaced));
        // After a failure, the running node reports what to do.
        restored.is_origin_shared = marked.await.unwrap_or(true);
    }
    Ok(restored)
}

/// Lets the new cluster publish to the origin of the cluster that it `replaced` in this data folder.
/// Otherwise it would recognise that origin only by published videos. Returns whether the origin
/// had any marker.
async fn mark_origin(
    section: &config::Origin,
    data_dir: &Path,
    cluster: ClusterId,
    replaced: Option<ClusterId>,
) -> Result<bool, origin::Error> {
    let origin = Origin::from_section(section, data_dir, &crate::app::environment)?;
    let clusters = origin.clusters().await?;
    if replaced.is_some_and(|replaced| clusters.contains(&replaced)) {
        origin.write_mark(cluster).await?;
    }
    Ok(!clusters.is_empty())
}

/// Completes a restore that was interrupted after the new node was complete; otherwise does
/// nothing.
pub(crate) fn finish(data_dir: &Path) -> anyhow::Result<()> {
    let beside = data_dir.join(STAGING);
    if !beside.join(WHOLE).exists() {
        return Ok(());
    }
    let aside = data_dir
        .join("replaced")
        .join(now().as_millis().to_string());
    let work = || {
        for name in PARTS {
            let (new, old) = (beside.join(name), data_dir.join(name));
            // This folder was moved before the interruption.
            if !new.exists() {
                continue;
            }
            if old.exists() {
                durable::create_dir_all(&aside, 0o777)?;
                durable::rename(&old, &aside.join(name))?;
            }
            fs::rename(&new, &old)?;
        }
        durable::sync(data_dir)?;
        fs::remove_dir_all(&beside)
    };
    work().with_context(|| format!("cannot move the restored node to {}", data_dir.display()))
}

/// Refuses a folder with a node whose data would be lost.
async fn check_empty(data_dir: &Path) -> Result<(), Error> {
    let in_use = |why: String| Error::InUse {
        path: data_dir.to_owned(),
        why,
    };
    if !data_dir.join("raft").exists() {
        return Ok(());
    }
    let identity = match Identity::load(&data_dir.join("tls")) {
        Ok(Some(identity)) => identity,
        Ok(None) => {
            return Err(in_use(
                "contains a Raft log, but the node's keys are missing".to_owned(),
            ));
        }
        Err(error) => {
            return Err(in_use(format!(
                "contains node keys that cannot be loaded ({error})"
            )));
        }
    };
    let options = raft::Options {
        cluster: Some(identity.cluster()),
        bootstrap: false,
        ..raft::Options::new(data_dir, identity.node(), Arc::new(now))
    };
    let (catalog, _service) = match raft::open(options, NoPeers).await {
        Ok(opened) => opened,
        Err(error) => {
            return Err(in_use(format!(
                "contains a catalogue that cannot be opened ({error})"
            )));
        }
    };
    let members = catalog.members().len();
    let videos = catalog.read(|catalog| catalog.videos_after(None).count());
    catalog.shutdown().await;
    match (members, videos) {
        (2.., _) => Err(in_use(format!("belongs to a cluster of {members} nodes"))),
        (_, 0) => Ok(()),
        (_, 1) => Err(in_use(
            "already contains a catalogue with 1 video".to_owned(),
        )),
        _ => Err(in_use(format!(
            "already contains a catalogue with {videos} videos"
        ))),
    }
}

/// Schedules new renders for everything that is missing from the origin. Returns their number, or
/// the error if the origin is unavailable.
async fn requeue_missing_renders(
    catalog: &raft::Handle,
    section: &config::Origin,
    data_dir: &Path,
) -> Result<usize, String> {
    let environment = |name: &str| std::env::var(name).ok();
    let origin = Origin::from_section(section, data_dir, &environment);
    let origin = origin.map_err(|error| error.to_string())?;
    let published: Vec<Arc<Generation>> = catalog.read(|catalog| {
        let published = catalog.generations_in(Stage::Published);
        published.map(Arc::clone).collect()
    });
    let requests: Vec<_> = published
        .iter()
        .map(|generation| is_gone(&origin, generation))
        .collect();
    let requests = stream::iter(requests).buffer_unordered(CONCURRENT_REQUESTS);
    // Check all generations before changing anything, so that no result is used if the origin fails
    // partway.
    let gone: Result<Vec<_>, _> = requests.try_collect().await;
    let gone = gone.map_err(|error| error.to_string())?;
    let gone: Vec<GenerationId> = gone.into_iter().flatten().collect();
    for &generation in &gone {
        let lost = Command::Delivery(DeliveryCommand::LoseGeneration { generation });
        let lost = catalog.propose(Caller::Node, lost).await;
        lost.map_err(|error| error.to_string())?;
    }
    Ok(gone.len())
}

/// Returns the generation if the origin lacks the file that is written last.
async fn is_gone(
    origin: &Origin,
    generation: &Generation,
) -> Result<Option<GenerationId>, origin::Error> {
    let key = origin::last_written(generation);
    Ok(origin.size(&key).await?.is_none().then_some(generation.id))
}

fn count(catalog: &raft::Handle, data_dir: &Path, cluster: ClusterId) -> anyhow::Result<Restored> {
    let blobs =
        blob::Store::open(data_dir.join("blobs")).context("cannot open the folder of originals")?;
    blob::unmerge::recover_packs(catalog, &blobs).context("cannot list the originals")?;
    Ok(catalog.read(|catalog| {
        let videos = || catalog.undeleted_originals();
        // In-place and archived media aren't in the data folder, and a frame list can be rebuilt.
        let stored = videos().filter(|it| it.in_place.is_none() && it.sequence().is_none());
        let stored = stored.filter(|it| !it.is_only_in_archives());
        let originals: BTreeSet<_> = stored.filter_map(|video| video.blob).collect();
        let is_missing = |hash: &&BlobHash| !blobs.contains(hash);
        Restored {
            cluster,
            holds: ItemCounts::of(catalog),
            originals: originals.len(),
            missing: originals.iter().filter(is_missing).count(),
            origin: String::new(),
            gone: Ok(0),
            is_origin_shared: false,
            are_deletions_held: catalog.are_deletions_held(),
            archives: catalog
                .archives()
                .map(|archive| archive.name.clone())
                .collect(),
        }
    }))
}

fn remove(folder: &Path) -> anyhow::Result<()> {
    match fs::remove_dir_all(folder) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(error).with_context(|| format!("cannot remove {}", folder.display()))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use catalog::access::users::{CreateUser, Totp, TotpCommand, TotpSecret, UserCommand};
    use catalog::command::CompleteUpload;
    use catalog::sequence::SequenceCommand;
    use catalog::sequence::command::OpenSequence;
    use catalog::upload::OpenUpload;
    use node_base::config::Config;
    use node_publish::fixture;
    use node_storage::blob::labels::{Entry, Label, SequencePart};
    use protocol::id::{UploadId, UserId, VideoId};
    use protocol::sequence::{Settings, pack};
    use protocol::time::Timestamp;

    use super::*;

    const AT: Timestamp = Timestamp::from_millis(1);

    /// A catalogue with one sequence, whose frames are in `packs`.
    async fn with_sequence(video: VideoId, packs: &[Vec<u8>]) -> raft::Handle {
        let catalog = fixture::library().await;
        let open = SequenceCommand::Open(Box::new(OpenSequence {
            video,
            pattern: "a.####.exr".parse().unwrap(),
            folder: "shot".to_owned(),
            origin: catalog::sequence::Origin::Uploaded,
            expected: None,
            expected_frames: None,
            settings: Settings::default(),
            intake: None,
            compared: None,
        }));
        catalog.propose(Caller::Node, open.into()).await.unwrap();
        for (bytes, number) in packs.iter().zip(10..) {
            let (upload, node) = (UploadId::derived(AT, number, 1), catalog.node());
            let open = Command::OpenUpload(OpenUpload {
                upload,
                video: VideoId::derived(AT, number, 2),
                filename: "frames.tar".to_owned(),
                size_bytes: bytes.len() as u64,
                node,
                sequence: Some(video),
                ..Default::default()
            });
            let blob = BlobHash::of(bytes);
            let complete = Command::CompleteUpload(CompleteUpload { upload, blob, node });
            for command in [open, complete] {
                catalog.propose(Caller::Node, command).await.unwrap();
            }
        }
        catalog
    }

    #[tokio::test]
    async fn totp_secrets_are_restored_outside_the_catalogue() {
        let dir = tempfile::tempdir().unwrap();
        let catalog = fixture::library().await;
        let user = UserId::derived(AT, 1, 1);
        let secrets = [TotpSecret("SECRET".to_owned())];
        let id = secrets[0].id();
        let totp = Totp {
            id,
            ..Default::default()
        };
        for command in [
            UserCommand::CreateUser(CreateUser {
                user,
                name: "ana".to_owned(),
                is_admin: true,
                ..Default::default()
            }),
            UserCommand::Totp(TotpCommand::Enrol { user, totp }),
        ] {
            catalog
                .propose(Caller::Node, Command::Users(command))
                .await
                .unwrap();
        }
        let old = totp_secrets::Store::new(dir.path());
        old.put(&secrets).unwrap();
        let path = dir.path().join("backup");
        old.backup(&catalog)
            .write(&fs::File::create(&path).unwrap())
            .unwrap();

        let config = Config::load(None).unwrap();
        let mut node = config.nodes[0].clone();
        node.data_dir = dir.path().join("data");
        restore(&config, &node, Backup::read(&path).unwrap(), false)
            .await
            .unwrap();

        assert!(totp_secrets::Store::new(&node.data_dir).get(id).is_some());
        let replicated = Backup::read(&path).unwrap().catalog.for_new_cluster();
        assert!(replicated.totp_ids().contains(&id));
        assert!(replicated.totp_secrets_of_backup().is_empty());
    }

    #[tokio::test]
    async fn packs_that_were_merged_after_the_backup_are_recovered() {
        let video = VideoId::derived(AT, 1, 2);
        // The backup has the first four packs, and the merge took the last four.
        let packs = [(0, 512), (1, 700), (2, 1024), (3, 700), (4, 600)];
        let packs: [Vec<u8>; 5] = packs.map(|(byte, length)| vec![byte; length]);
        let catalog = with_sequence(video, &packs[..4]).await;
        let mut merged: Vec<u8> = Vec::new();
        for bytes in &packs[1..] {
            merged.extend(bytes);
            merged.extend(pack::padding(bytes.len() as u64));
        }
        // This damages the second of the merged packs.
        merged[1500] = 9;

        let dir = tempfile::tempdir().unwrap();
        let config = Config::load(None).unwrap();
        let mut node = config.nodes[0].clone();
        node.data_dir = dir.path().join("data");
        let restore = |replace| restore(&config, &node, Backup::of(&catalog), replace);
        let first = restore(false).await.expect("an empty folder");
        assert_eq!((first.originals, first.missing), (4, 4));

        let blobs = blob::Store::open(node.data_dir.join("blobs")).unwrap();
        let (from, hash) = (dir.path().join("from"), BlobHash::of(&merged));
        fs::write(&from, &merged).unwrap();
        let path = blobs.path(&blobs.adopt(&from, &hash).unwrap().hash());
        let entry = Entry {
            is_in_trash: false,
            is_restricted: false,
            locked_until: None,
            attached_to: [].into(),
            name: "a.####.exr.00000005.tar".to_owned(),
            id: VideoId::derived(AT, 99, 2),
            project: "Library".to_owned(),
            card: None,
            cluster: first.cluster,
            sequence: Some(SequencePart {
                id: video,
                pattern: "a.####.exr".to_owned(),
                folder: "shot".to_owned(),
                pack: Some(5),
            }),
        };
        let label = serde_json::to_vec(&Label { files: vec![entry] }).unwrap();
        fs::write(path.with_extension("json"), label).unwrap();

        let second = restore(true).await.expect("told to");
        assert_eq!((second.originals, second.missing), (4, 2));
        for index in [1, 3] {
            let stored = fs::read(blobs.path(&BlobHash::of(&packs[index])));
            assert_eq!(stored.unwrap(), packs[index]);
        }
        assert!(blobs.stores(&hash), "it has a newer pack");
    }

    #[tokio::test]
    async fn an_old_catalogue_is_kept_whether_or_not_it_is_replaced() {
        let catalog = fixture::library().await;
        let original = b"0123456789";
        fixture::probed(&catalog, 1, "a.mov", original).await;
        let dir = tempfile::tempdir().unwrap();
        let config = Config::load(None).unwrap();
        let mut node = config.nodes[0].clone();
        node.data_dir = dir.path().join("data");
        let restore = |replace| restore(&config, &node, Backup::of(&catalog), replace);

        let first = restore(false).await.expect("an empty folder");
        assert_eq!(
            (first.holds.videos, first.originals, first.missing),
            (1, 1, 1)
        );
        let refused = restore(false).await.expect_err("it has a video");
        assert!(
            refused
                .to_string()
                .contains("with 1 video; nothing was changed")
        );

        let blobs = blob::Store::open(node.data_dir.join("blobs")).unwrap();
        let from = dir.path().join("from");
        fs::write(&from, original).unwrap();
        let hash = BlobHash::of(original);
        drop(blobs.adopt(&from, &hash).unwrap());
        let origin = Origin::open(&config.origin.url, &node.data_dir).unwrap();
        origin.write_mark(first.cluster).await.unwrap();
        let second = restore(true).await.expect("told to");
        assert_eq!((second.holds.videos, second.missing), (1, 0));
        assert!(!first.is_origin_shared && second.is_origin_shared);
        let marked = BTreeSet::from([first.cluster, second.cluster]);
        assert_eq!(origin.clusters().await.unwrap(), marked);
        assert_ne!(second.cluster, first.cluster);
        let kept = fs::read_dir(node.data_dir.join("replaced")).unwrap();
        let kept: Vec<_> = kept.map(|entry| entry.unwrap().path()).collect();
        assert!(
            matches!(&kept[..], [one] if one.join("raft").exists()),
            "{kept:?}"
        );
        assert!(!node.data_dir.join(STAGING).exists());
    }
}
