//! Gives files their proper names, and finds those that a newer catalogue has renamed.
//!
//! No file is moved. It is copied, read back and indexed before the catalogue uses its new name, so
//! every step can be repeated, and an older catalogue can follow it through the indexes.

use std::io;

use anyhow::{Context as _, bail};
use bytes::Bytes;
use catalog::Command;
use catalog::archive::ArchiveCommand;
use catalog::archive::rename::{Cause, Occupant, Outdated, Promotion, Rename};
use futures::stream::{self, StreamExt as _};
use protocol::chunk_hashes::ChunkHashes;
use tracing::{info, warn};

use super::manifest::{self, Indexes, Update};
use super::read_back::{Contents, read_back};
use super::{Batch, Cluster, Target, Task, chunk_hashes_key, marker};
use crate::deletion_guard::archive::{self as deletion_guard, Replaceable};
use crate::origin::{self, Origin, Session};

/// The highest number that is tried for a name.
const NUMBER_MAX: u64 = 100_000;

/// The renames in one batch.
pub(super) struct Renamer<'a> {
    pub(super) cluster: &'a dyn Cluster,
    pub(super) store: &'a Origin,
    pub(super) batch: &'a Batch,
    pub(super) session: &'a Session<'a>,
}

/// Brings the indexes, checksum files and names of an outdated folder up to date.
pub(super) async fn refresh(
    cluster: &dyn Cluster,
    target: &Target,
    batch: &Batch,
    session: &Session<'_>,
    outdated: Outdated,
) -> anyhow::Result<()> {
    let store = &target.store;
    let mut update = Update::begin(store, &batch.description, cluster.now()).await?;
    update.has_moves = outdated.has_moves;
    if !is_current(cluster, outdated).await? {
        return Ok(());
    }

    if !batch.recorded.is_empty() {
        manifest::repair(store, &batch.description, &batch.recorded, &update).await?;
    }

    // The catalogue may not know yet that this node's settings have changed.
    if !target.section.retain && !target.section.is_cold() {
        let renamer = Renamer {
            cluster,
            store,
            batch,
            session,
        };
        for promotion in &batch.promotions {
            let _turn = target.turns.acquire().await;
            match Box::pin(renamer.promote(promotion)).await {
                // Write-once storage refuses it. The file's next check tries again.
                Err(error)
                    if error
                        .downcast_ref::<origin::Error>()
                        .is_some_and(|error| !error.is_outage()) =>
                {
                    warn!(key = batch.key(&promotion.rename.from), %error, "cannot rename a file in an archive");
                }
                Err(error) => {
                    if !matches!(is_current(cluster, outdated).await, Ok(false)) {
                        return Err(error);
                    }
                    info!(key = batch.key(&promotion.rename.from), %error, "dropped a superseded rename in an archive");
                    return Ok(());
                }
                Ok(()) => {}
            }
        }
    }

    marker::check(store, batch, cluster.id()).await?;
    session.commit(false).await?;
    cluster
        .propose(Command::Archive(ArchiveCommand::Refreshed(outdated)))
        .await
}

/// Whether the folder has neither changed nor been refreshed since `outdated`.
async fn is_current(cluster: &dyn Cluster, outdated: Outdated) -> anyhow::Result<bool> {
    cluster
        .confirms(Box::new(move |all| {
            all.outdated_folder(outdated.folder) == Some(outdated)
        }))
        .await
}

impl Renamer<'_> {
    /// Corrects the name of a copy if the indexes lead to an intact file. Returns whether they do.
    pub(super) async fn follow(&self, task: &Task) -> anyhow::Result<bool> {
        let indexes = self.indexes().await?;

        for file in indexes.other_names(&task.description.info) {
            let mut rename = self.correction(task);
            rename.path.clone_from(&file.path);
            rename.number = file.number;
            let name = rename.name();
            if !matches!(
                self.read(&name, &rename, task.size_bytes).await?,
                Contents::Intact(_)
            ) {
                continue;
            }

            if !self.is_allowed(&rename).await? {
                self.choose_number(&mut rename, task.size_bytes, &indexes)
                    .await?;
                self.copy(&name, &rename, task.size_bytes, None).await?;
            }
            self.propose(rename).await?;
            return Ok(true);
        }
        Ok(false)
    }

    /// Gives a damaged copy an unused name, because its own has a file that must stay.
    pub(super) async fn give_way(&self, task: &Task) -> anyhow::Result<()> {
        let mut rename = self.correction(task);
        self.choose_number(&mut rename, task.size_bytes, &self.indexes().await?)
            .await?;
        self.propose(rename).await
    }

    async fn promote(&self, promotion: &Promotion) -> anyhow::Result<()> {
        let rename = &promotion.rename;
        let size_bytes = promotion.size_bytes;
        if !matches!(
            self.read(&rename.from, rename, size_bytes).await?,
            Contents::Intact(_)
        ) {
            return Ok(());
        }

        if let Some(occupant) = promotion.occupant {
            self.displace(rename, occupant).await?;
        }
        if !self.is_allowed(rename).await? {
            return Ok(());
        }

        let name = rename.name();
        let standing = self.store.head(&self.batch.key(&name)).await?;
        let found = self.read(&name, rename, size_bytes).await?;
        let mut replaces = None;
        if let Some(standing) = standing.filter(|_| !matches!(found, Contents::Intact(_))) {
            replaces = deletion_guard::vacate(self.store, self.batch, &name, rename.blob, standing)
                .await?;
            if replaces.is_none() {
                return Ok(());
            }
        }

        self.copy(&rename.from, rename, size_bytes, replaces)
            .await?;
        self.propose(rename.clone()).await
    }

    /// Frees the name that `promoted` needs, unless its file has to be verified or repaired first.
    async fn displace(&self, promoted: &Rename, occupant: Occupant) -> anyhow::Result<()> {
        let mut rename = Rename {
            from: promoted.name(),
            blob: occupant.blob,
            cause: Cause::Displaced,
            ..promoted.clone()
        };
        let has_file = match self
            .read(&rename.from, &rename, occupant.size_bytes)
            .await?
        {
            Contents::Intact(_) => true,
            Contents::Missing if !occupant.is_intact => false,
            _ => return Ok(()),
        };

        self.choose_number(&mut rename, occupant.size_bytes, &self.indexes().await?)
            .await?;
        if !self.is_allowed(&rename).await? {
            return Ok(());
        }
        if has_file {
            self.copy(&rename.from, &rename, occupant.size_bytes, None)
                .await?;
        }
        self.propose(rename).await
    }

    /// Gives `rename` a number that no other file has had. An interrupted attempt gets its own again.
    async fn choose_number(
        &self,
        rename: &mut Rename,
        size_bytes: u64,
        indexes: &Indexes,
    ) -> anyhow::Result<()> {
        for number in 2..NUMBER_MAX {
            rename.number = number;
            let name = rename.name();
            let listed = indexes.get(&name);
            if listed.is_some_and(|listed| !listed.is_current || listed.file.blake3 != rename.blob)
            {
                continue;
            }

            let folder = rename.folder;
            let is_vacant = match self.read(&name, rename, size_bytes).await? {
                Contents::Intact(_) => true,
                Contents::Missing => listed.is_none(),
                Contents::Different | Contents::Frozen => false,
            };
            if is_vacant
                && self
                    .cluster
                    .confirms(Box::new(move |all| all.is_name_unused(folder, &name)))
                    .await?
            {
                return Ok(());
            }
        }
        bail!("no unused name was found for {}", rename.from)
    }

    /// Copies the file called `from` to the new name of `rename`, verifies it, and indexes it.
    async fn copy(
        &self,
        from: &str,
        rename: &Rename,
        size_bytes: u64,
        replaces: Option<Replaceable>,
    ) -> anyhow::Result<()> {
        let Self {
            cluster,
            store,
            batch,
            session,
        } = *self;
        let name = rename.name();
        let key = batch.key(&name);

        if replaces.is_some() || store.size(&key).await?.is_none() {
            let last_check = async {
                if !self.is_allowed(rename).await.map_err(io::Error::other)? {
                    return Err(io::Error::other("the request has changed"));
                }
                let marker = marker::check(store, batch, cluster.id()).await;
                marker.map(|()| Bytes::new()).map_err(io::Error::other)
            };
            let source = deletion_guard::open(store, &batch.key(from)).await?;
            let source = source.chain(stream::once(last_check)).boxed();
            if let Err(error) =
                deletion_guard::write(store, &key, size_bytes, source, replaces).await
            {
                // Another node may have made the same copy.
                let found = self.read(&name, rename, size_bytes).await;
                if !matches!(found, Ok(Contents::Intact(_))) || !self.is_allowed(rename).await? {
                    return Err(error);
                }
                marker::check(store, batch, cluster.id()).await?;
            }
            store.copy_modified(&batch.key(from), &key).await;
        }

        let mut update = Update::begin(store, &batch.description, cluster.now()).await?;
        let Contents::Intact(hashes) = self.read(&name, rename, size_bytes).await? else {
            bail!("{key}: the archive returned other contents than were written");
        };
        if hashes.chunks.len() > 1 {
            let list = ChunkHashes::new(&rename.blob, size_bytes, hashes.chunks);
            let list = list
                .context("the chunk hashes don't match the file")?
                .encode();
            store.put(&chunk_hashes_key(&key), list.into()).await?;
        }

        let indexes = self.indexes().await?;
        if let Some(listed) = indexes
            .get(from)
            .filter(|listed| listed.file.blake3 == rename.blob)
        {
            update.add(manifest::File::renamed(listed, rename), hashes.xxh64);
            manifest::record(store, &batch.description, &update).await?;
        }

        session.commit(true).await?;
        Ok(())
    }

    fn correction(&self, task: &Task) -> Rename {
        Rename {
            folder: self.batch.folder.id,
            from: task.copy.name(),
            blob: task.blob,
            path: task.copy.path.clone(),
            number: task.copy.number,
            cause: Cause::Corrected,
        }
    }

    /// Compares the file called `name` with the original of `rename`.
    async fn read(&self, name: &str, rename: &Rename, size_bytes: u64) -> anyhow::Result<Contents> {
        let key = self.batch.key(name);
        Ok(Box::pin(read_back(self.store, &key, (rename.blob, size_bytes), drop)).await?)
    }

    async fn indexes(&self) -> Result<Indexes, origin::Error> {
        Indexes::read(self.store, &self.batch.folder.path()).await
    }

    async fn is_allowed(&self, rename: &Rename) -> anyhow::Result<bool> {
        let rename = rename.clone();
        self.cluster
            .confirms(Box::new(move |all| all.can_rename(&rename)))
            .await
    }

    async fn propose(&self, rename: Rename) -> anyhow::Result<()> {
        marker::check(self.store, self.batch, self.cluster.id()).await?;
        let command = ArchiveCommand::Rename(Box::new(rename));
        self.cluster.propose(Command::Archive(command)).await
    }
}
