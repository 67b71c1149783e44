//! Simulates a site that accepts uploads while its link is down or flapping.
//!
//! The records, the local view and the sync service are the real ones. Nodes 2 and 4 are the
//! minority site.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::access::users::{ChangeProject, UserCommand, account_of};
use catalog::library::trash::TrashCommand;
use catalog::render::job::Kind;
use catalog::upload::offline::{File, Item, ItemId, PendingProxy};
use catalog::{Catalog, Command};
use coordinator::offline::{Hooks, Service};
use coordinator::raft::{Error, Handle};
use futures::future::{BoxFuture, join_all};
use protocol::id::{GenerationId, NodeId, VideoId};
use protocol::job::Unit;
use protocol::role::AccessLevel;
use testkit::commands;
use tokio::time::{Instant, sleep, timeout};

use super::cluster::Cluster;
use super::permissions::{self, create, member, project, user, users};
use super::{PATIENCE, world};

const MAJORITY: [NodeId; 3] = [NodeId(1), NodeId(3), NodeId(5)];
const MINORITY: [NodeId; 2] = [NodeId(2), NodeId(4)];
/// The numbers of the uploads, which differ from those of other videos.
const UPLOADS: std::ops::Range<u64> = 100..106;
const SIZE_BYTES: u64 = 10;
/// Time until a node notices that the link is down.
const NOTICED_WITHIN: Duration = Duration::from_secs(6);
/// Duration of the uploads and faults.
const BUSY: Duration = Duration::from_secs(10);

/// What clients were told, and what the faults did.
#[derive(Default)]
struct Facts {
    acknowledged: BTreeMap<VideoId, File>,
    /// The videos that a user tried to delete, and whether that was confirmed.
    deleted: BTreeMap<VideoId, bool>,
    /// The units that were finished at the first attempt to adopt each render.
    offered: BTreeMap<GenerationId, BTreeSet<Unit>>,
    /// The node that never comes back.
    lost: Option<NodeId>,
}

#[derive(Clone)]
struct Sites {
    cluster: Cluster,
    facts: Arc<Mutex<Facts>>,
}

/// Returns the number of adopted renders, and whether all nodes are running again.
pub async fn run(cluster: &Cluster) -> (u64, bool) {
    let sites = Sites {
        cluster: cluster.clone(),
        facts: Arc::default(),
    };
    permissions::prepare(cluster).await;
    sites
        .edit(create(user(1), "editor".to_owned(), false))
        .await;
    sites.edit(member(user(1), Some(AccessLevel::Editor))).await;
    for node in MINORITY {
        sites.start_sync(node);
    }
    sites.cut_link();
    sleep(NOTICED_WITHIN).await;
    sites.check_outage();
    let busy = async {
        let uploads = join_all(UPLOADS.map(|number| sites.upload(number)));
        tokio::join!(uploads, sites.inject_faults(), sites.revoke());
        sites.settle().await;
    };
    let watch = async { tokio::join!(sites.delete_new_videos(), sites.check_views()) };
    tokio::select! {
        biased;
        () = busy => {}
        _ = watch => {}
    }
    // A deletion that was under way may still commit.
    sleep(Duration::from_secs(2)).await;
    let adopted = sites.majority().read(|catalog| sites.check(catalog));
    sites.check_restarts_in_outage().await;
    let is_whole = sites.facts().lost.is_none();
    (adopted, is_whole)
}

impl Sites {
    fn facts(&self) -> MutexGuard<'_, Facts> {
        self.facts.lock().expect("no panic")
    }

    fn happens(&self, permille: u64) -> bool {
        self.cluster.shared.chance(|c| c.happens(permille))
    }

    async fn pause(&self, max_ms: u64) {
        sleep(self.cluster.shared.chance(|c| c.millis(1..max_ms))).await;
    }

    fn require(&self, holds: bool, what: impl FnOnce() -> String) {
        if !holds {
            self.cluster.shared.violation(what());
        }
    }

    fn handle(&self, node: NodeId) -> Option<Handle> {
        self.cluster.contact(node).map(|contact| contact.handle)
    }

    fn majority(&self) -> Handle {
        self.handle(MAJORITY[0]).expect("it never fails")
    }

    /// Makes a change at the majority site, and returns whether it was accepted.
    async fn edit(&self, command: Command) -> bool {
        loop {
            match self.majority().propose(Caller::Node, command.clone()).await {
                Ok(_) => return true,
                Err(Error::Rejected(_)) => return false,
                Err(_) => sleep(Duration::from_millis(100)).await,
            }
        }
    }

    fn cut_link(&self) {
        self.cluster.log_event("link down");
        for here in MINORITY {
            for there in MAJORITY {
                self.cluster.net.cut(here, there);
                self.cluster.net.cut(there, here);
            }
        }
    }

    fn start_sync(&self, node: NodeId) {
        let contact = self.cluster.contact(node).expect("it has just started");
        let hooks = Arc::new(Files(self.clone(), node));
        tokio::spawn(Service::new(&contact.handle, hooks).run(contact.stop));
    }

    async fn restart(&self, node: NodeId) {
        if self.handle(node).is_none() && self.facts().lost != Some(node) {
            self.cluster.start(node).await;
            self.start_sync(node);
        }
    }

    fn check_outage(&self) {
        for node in MINORITY {
            let since = self.handle(node).and_then(|it| it.disconnected_since());
            self.require(since.is_some(), || format!("{node} has missed the outage"));
        }
    }

    /// A node that restarts without a majority has the uploads that it has synced, and serves them.
    async fn check_restarts_in_outage(&self) {
        let node = MINORITY[1];
        self.cut_link();
        // The first restart begins the outage, and the second one finds it recorded.
        for _ in 0..2 {
            self.cluster.kill(node);
            self.restart(node).await;
            sleep(NOTICED_WITHIN + Duration::from_secs(1)).await;
        }
        let handle = self.handle(node).expect("it has just started");
        self.require(!handle.is_catching_up(), || {
            format!("{node} is still starting")
        });
        let files: Vec<File> = self.facts().acknowledged.values().cloned().collect();
        for file in files.into_iter().filter(|file| file.node == node) {
            let (video, item) = (file.video, Item::File(file));
            let is_kept = handle.pending().is_stored(item.id())
                || handle.read(|catalog| catalog.has_imported(&item));
            self.require(is_kept, || format!("{node} has forgotten {video}"));
        }
        self.cluster.log_event("link up");
        self.cluster.net.heal();
        sleep(NOTICED_WITHIN).await;
    }

    async fn inject_faults(&self) {
        let end = Instant::now() + BUSY;
        while Instant::now() < end {
            self.pause(1500).await;
            let node = self.cluster.shared.chance(|c| *c.one_of(&MINORITY));
            match self.cluster.shared.chance(|c| c.within(0..8)) {
                0 | 1 => self.cut_link(),
                2 | 3 => {
                    self.cluster.log_event("link up");
                    self.cluster.net.heal();
                }
                4 => self.cluster.cut_power(node),
                5 => {
                    self.cluster.kill(node);
                    self.restart(node).await;
                }
                _ => self.restart(node).await,
            }
        }
        if self.happens(250) {
            self.cluster.kill(MINORITY[0]);
            self.facts().lost = Some(MINORITY[0]);
        }
    }

    async fn revoke(&self) {
        self.pause(10_000).await;
        let change = |quota_bytes, is_closed| {
            UserCommand::ChangeProject(ChangeProject {
                project: project(),
                quota_bytes,
                is_closed,
                ..ChangeProject::default()
            })
        };
        let command = match self.cluster.shared.chance(|c| c.within(0..8)) {
            0 => member(user(1), None),
            1 => users(UserCommand::RemoveUser { user: user(1) }),
            2 => users(change(Some(3 * SIZE_BYTES), None)),
            3 => users(change(None, Some(true))),
            _ => return,
        };
        self.edit(command).await;
    }

    /// Does what ingest and the offline renderer do. It stops where the receiving node is down.
    async fn upload(&self, number: u64) -> Option<()> {
        self.pause(7000).await;
        let [node, second] = if self.happens(700) {
            MINORITY
        } else {
            [MINORITY[1], MINORITY[0]]
        };
        let mut file = self.new_file(number, node);
        if self.happens(300) {
            self.open_in_catalogue(&file).await;
        }
        self.store(&file).await?;
        self.pause(500).await;
        file.blob = Some(world::blob(number));
        file.copies = vec![node];
        self.store(&file).await?;
        self.facts().acknowledged.insert(file.video, file.clone());
        self.pause(200).await;
        if let Some(other) = self.handle(second) {
            let copy = Item::File(file.clone());
            other.pending().store_copy(copy).await.ok()?;
            file.copies.push(second);
            self.facts().acknowledged.insert(file.video, file.clone());
        }
        self.render(file, number).await
    }

    fn new_file(&self, number: u64, node: NodeId) -> File {
        let account = account_of(user(1));
        File {
            size_bytes: SIZE_BYTES,
            blob: None,
            by: Some(commands::actor(account, project())),
            token: Some(account),
            at: self.cluster.now(),
            node,
            copies: Vec::new(),
            ..world::offline_file(number)
        }
    }

    /// The upload was opened just before the link failed, and may have expired since.
    async fn open_in_catalogue(&self, file: &File) {
        let upload = file.upload;
        let open = commands::open_upload(
            upload,
            file.video,
            file.filename.clone(),
            file.size_bytes,
            file.node,
        );
        self.edit(open).await;
        if self.happens(500) {
            self.edit(Command::AbortUpload { upload }).await;
        }
    }

    async fn store(&self, file: &File) -> Option<()> {
        let (handle, item) = (self.handle(file.node)?, Item::File(file.clone()));
        let stored = handle.pending().update(item.id(), |_| Some(item)).await;
        stored.ok().map(drop)
    }

    async fn render(&self, mut file: File, number: u64) -> Option<()> {
        let id = GenerationId::derived(world::at_ms(0), number, 9);
        let probe = world::probe(1280, 720, 301, true);
        let view = self.handle(file.node)?.with_local_view();
        let planned = view.read(|catalog| catalog.plan_offline(file.video, id, &probe));
        let mut render = planned.expect("it has frames");
        let generation = render.generation();
        for &unit in generation.units.keys() {
            self.pause(400).await;
            render
                .finished
                .insert(unit, world::totals(&generation, unit));
            render.is_complete = render.finished.len() == generation.units.len();
            file.render = Some(render.clone());
            // Don't create the record again if it has synced in the meantime.
            let (handle, item) = (self.handle(file.node)?, Item::File(file.clone()));
            let updated = handle
                .pending()
                .update(item.id(), |old| old.and(Some(item)));
            updated.await.ok()?;
        }
        Some(())
    }

    /// Permanently deletes some videos as soon as they are imported. Never returns.
    async fn delete_new_videos(&self) {
        let videos = UPLOADS.filter(|_| self.happens(200)).map(world::video_id);
        let mut videos: Vec<VideoId> = videos.collect();
        loop {
            sleep(Duration::from_millis(50)).await;
            let imported = self.majority().read(|catalog| {
                let has_original = |id| catalog.original(id).is_some_and(|it| it.blob.is_some());
                videos.iter().position(|id| has_original(*id))
            });
            let Some(video) = imported.map(|index| videos.swap_remove(index)) else {
                continue;
            };
            self.facts().deleted.insert(video, false);
            let trash = |command| Command::Trash(command);
            self.edit(trash(TrashCommand::Put { video })).await;
            let is_deleted = self.edit(trash(TrashCommand::Delete { video })).await;
            self.facts().deleted.insert(video, is_deleted);
        }
    }

    /// Checks that an upload never disappears from its node's view. Never returns.
    async fn check_views(&self) {
        loop {
            sleep(Duration::from_millis(300)).await;
            let files: Vec<File> = self.facts().acknowledged.values().cloned().collect();
            for file in files {
                let video = file.video;
                // After a restart, the replica may lack entries that it had applied before.
                let handle = self.handle(file.node).filter(|handle| {
                    handle.has_caught_up() || handle.pending().is_stored(ItemId::File(video))
                });
                let Some(handle) = handle else { continue };
                let item = Item::File(file);
                let is_shown = handle.with_local_view().read(|catalog| {
                    let found = catalog.video(video);
                    found.is_some_and(|it| it.blob.is_some()) || catalog.has_imported(&item)
                });
                self.require(is_shown, || format!("{video} has disappeared"));
            }
        }
    }

    /// Repairs everything except the lost node, and waits until no record is left.
    async fn settle(&self) {
        self.cluster.net.heal();
        for node in MINORITY {
            self.restart(node).await;
        }
        let handles: Vec<Handle> = MINORITY.iter().filter_map(|it| self.handle(*it)).collect();
        let lost = self.facts().lost;
        for handle in &handles {
            handle.set_offline(lost.into_iter().collect());
            // Ingest removes abandoned uploads when they expire.
            for item in handle.pending().own_items() {
                if !item.is_complete() {
                    let removed = handle.pending().remove(item.id()).await;
                    removed.expect("an unfinished upload never syncs");
                }
            }
        }
        let synced = async {
            let is_busy = |it: &Handle| !it.pending().items().is_empty() || !it.has_majority();
            while handles.iter().any(is_busy) {
                sleep(Duration::from_millis(250)).await;
            }
        };
        let is_synced = timeout(PATIENCE, synced).await.is_ok();
        self.require(is_synced, || "records are left".to_owned());
    }

    /// Checks the final catalogue, and returns the number of adopted renders.
    fn check(&self, catalog: &Catalog) -> u64 {
        let facts = self.facts();
        for (id, file) in &facts.acknowledged {
            let blob = file.blob.expect("it is complete");
            let found: Vec<VideoId> = catalog.originals_of_blob(&blob).map(|it| it.id).collect();
            let may_be_lost = file.copies.iter().all(|node| Some(*node) == facts.lost);
            let is_correct = match facts.deleted.get(id) {
                Some(true) => found.is_empty(),
                Some(false) => found.is_empty() || found == [*id],
                None => {
                    let is_kept = catalog.trashed(*id).is_none_or(|it| it.held.is_some());
                    (found == [*id] && is_kept) || (found.is_empty() && may_be_lost)
                }
            };
            self.require(is_correct, || format!("upload {id} became {found:?}"));
            let mut holders = file.copies.iter().filter(|it| Some(**it) != facts.lost);
            let has_copies = catalog
                .original(*id)
                .is_none_or(|video| holders.all(|node| video.copies.contains(node)));
            self.require(has_copies, || format!("a copy of {id} isn't recorded"));
        }
        for job in catalog.jobs() {
            if let Kind::Unit { generation, unit } = job.kind
                && facts
                    .offered
                    .get(&generation)
                    .is_some_and(|units| units.contains(&unit))
            {
                // The scheduler gives up the units of a node that stays silent.
                let is_unassigned = job.epoch == 0 || job.lost_attempts > 0;
                self.require(is_unassigned, || format!("{unit} was rendered again"));
            }
        }
        let offered = facts.offered.keys();
        let adopted = offered.filter(|id| catalog.generation(**id).is_some());
        adopted.count() as u64
    }
}

/// The files of a node. Each step takes time, so that the node can fail in between.
struct Files(Sites, NodeId);

impl Hooks for Files {
    fn copy_is_stored<'a>(&'a self, _: &'a File) -> BoxFuture<'a, io::Result<bool>> {
        Box::pin(async move {
            self.0.pause(300).await;
            Ok(true)
        })
    }

    fn before_adopt<'a>(&'a self, file: &'a File) -> BoxFuture<'a, io::Result<()>> {
        Box::pin(async move {
            let Self(sites, node) = self;
            let render = file.render.as_ref().expect("only called for a render");
            let units: BTreeSet<Unit> = render.finished.keys().copied().collect();
            for unit in &units {
                let outbox = sites.cluster.outbox(*node);
                outbox.insert((render.generation, *unit, 0));
            }
            sites
                .facts()
                .offered
                .entry(render.generation)
                .or_insert(units);
            sites.pause(300).await;
            Ok(())
        })
    }

    fn before_adopt_proxy<'a>(&'a self, proxy: &'a PendingProxy) -> BoxFuture<'a, io::Result<()>> {
        Box::pin(async move {
            let Self(sites, node) = self;
            let outbox = sites.cluster.outbox(*node);
            outbox.insert((proxy.generation, Unit::Proxy, 0));
            sites.pause(300).await;
            Ok(())
        })
    }

    fn synced<'a>(&'a self, _: &'a Item) -> BoxFuture<'a, ()> {
        Box::pin(self.0.pause(300))
    }
}
