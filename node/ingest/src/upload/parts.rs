//! Uploads of unknown length, and files that are uploaded as several parts in parallel.
//!
//! Both kinds are known only to this node until they become files of known length. They are then
//! registered in the catalogue like any other upload.

use std::sync::Arc;

use bytes::Bytes;
use catalog::access::caller::Caller;
use futures::Stream;
use node_base::runtime::{blocking, spawn};
use protocol::id::{BlobHash, UploadId};
use protocol::upload::CHUNK_SIZE;
use protocol::upload::card::CardLocation;
use tracing::{debug, info, warn};

use super::active_upload::ActiveUpload;
use super::begin::{Begin, Opened};
use super::registry::Handle;
use super::session::{Meta, Record, Stage};
use super::shape::{PARTS_MAX, Shape};
use super::writer::{self, GrowthLimit};
use super::{Error, finish, spool};

/// Maximum number of uploads on this node that are not registered in the catalogue.
const PRIVATE_MAX: usize = 10_000;

/// Bytes of a part read at once.
const READ_BYTES: usize = 1 << 20;

impl Handle {
    /// Checks that this node can accept another upload that is not registered in the catalogue, and
    /// that `size_bytes` is within the size limit.
    pub(super) fn check_private(&self, size_bytes: u64) -> Result<(), Error> {
        if self.private_count() >= PRIVATE_MAX {
            return Err(Error::TooMany { max: PRIVATE_MAX });
        }
        let max_bytes = self.size_max_bytes();
        if size_bytes > max_bytes {
            return Err(Error::TooLarge {
                size_bytes,
                max_bytes,
            });
        }
        Ok(())
    }

    /// Returns the size limit for an upload of unknown length.
    ///
    /// # Errors
    /// The free space on disk cannot be read.
    pub fn room(&self, live: &ActiveUpload) -> Result<GrowthLimit, Error> {
        let max_bytes = self.size_max_bytes();
        if live.length().is_some() {
            return Ok(GrowthLimit::Size(max_bytes));
        }
        let free_bytes = self.free_bytes()?;
        let end = live.session().offset().saturating_add(free_bytes);
        Ok(if end < max_bytes {
            GrowthLimit::Disk { free_bytes, end }
        } else {
            GrowthLimit::Size(max_bytes)
        })
    }

    /// Sets the length of an upload that was started without one, and adds it to its card. The
    /// previous writer has stopped when this returns.
    ///
    /// # Errors
    /// The length is invalid, or the catalogue refuses the file.
    pub async fn measure(
        &self,
        caller: Caller,
        upload: UploadId,
        size_bytes: u64,
        location: Option<CardLocation>,
    ) -> Result<Opened, Error> {
        let handle = self.clone();
        // Spawn a task: this replaces the upload in memory and must not be cancelled halfway.
        let task = spawn(async move {
            handle
                .measure_now(caller, upload, size_bytes, location)
                .await
        });
        task.await.unwrap_or(Err(Error::ShuttingDown))
    }

    async fn measure_now(
        &self,
        caller: Caller,
        upload: UploadId,
        size_bytes: u64,
        location: Option<CardLocation>,
    ) -> Result<Opened, Error> {
        let opened = self.take_over(upload).await?;
        let live = Arc::clone(&opened.live);
        if let Some(known) = live.length() {
            return if known == size_bytes {
                Ok(opened)
            } else {
                Err(Error::Invalid(format!(
                    "the length of the upload is already set to {known} bytes and cannot change to {size_bytes}"
                )))
            };
        }
        let reached = live.session().offset();
        if size_bytes < reached {
            return Err(Error::Invalid(format!(
                "{reached} bytes were already received, so the length cannot be {size_bytes}"
            )));
        }
        let shared = Arc::clone(&live);
        if live.meta().shape.is_part() {
            self.check_private(size_bytes)?;
            self.check_space(size_bytes - reached)?;
            blocking(move || {
                shared.folder().measure(size_bytes)?;
                shared.change_meta(|meta| {
                    meta.size_bytes = size_bytes;
                    meta.shape = Shape::Part {
                        is_measured: true,
                        joined: None,
                    };
                })
            })
            .await?;
            return Ok(opened);
        }
        self.check_size(size_bytes)?;
        self.check_quota(live.meta().owner, size_bytes)?;
        self.check_space(size_bytes - reached)?;
        blocking(move || shared.folder().measure(size_bytes)).await?;
        let mut meta = Meta {
            size_bytes,
            shape: Shape::Whole,
            ..live.meta()
        };
        // Update the catalogue first. The length on disk is still unknown, so a client that gets no
        // response sends the length again, and the command is idempotent.
        self.announce(caller, &meta).await?;
        if let Some(location) = location {
            let _once = live.finishing.lock().await;
            self.file_upload(caller, &live, None, location).await?;
            meta.deferred_location = live.meta().deferred_location;
        }
        live.close().await;
        let spool = self.inner().spool.clone();
        let loaded = blocking(move || {
            live.folder().write_meta(&meta)?;
            let (meta, session, folder) = spool.load_one(upload)?;
            let records = rehash(&meta, &live, &folder)?;
            folder.commit(&records)?;
            let mut session = session;
            for record in records {
                session.apply(record);
            }
            Ok::<_, Error>((meta, session, folder))
        });
        let (meta, session, folder) = loaded.await?;
        let live = self.insert(meta, session, folder, true);
        self.resume(live).await
    }

    /// Opens an upload that joins `parts`, or finds the one that they were joined into.
    ///
    /// # Errors
    /// A part is missing, incomplete, or already used by another file.
    pub async fn begin_joined(
        &self,
        caller: Caller,
        begin: Begin<'_>,
        parts: Vec<UploadId>,
    ) -> Result<Arc<ActiveUpload>, Error> {
        if parts.is_empty() || parts.len() > PARTS_MAX {
            return Err(Error::Invalid(format!(
                "a file must have 1 to {PARTS_MAX} parts"
            )));
        }
        let mut size_bytes = 0_u64;
        let mut joined = Vec::new();
        for (at, &upload) in parts.iter().enumerate() {
            let fail = |problem| Error::Part { upload, problem };
            if parts[..at].contains(&upload) {
                return Err(fail("it is listed twice"));
            }
            let live = self
                .find(upload)
                .map_err(|_| fail("it is not on this node"))?;
            let meta = live.meta();
            if meta.owner != begin.owner {
                return Err(fail("it is not on this node"));
            }
            let Shape::Part { joined: whole, .. } = meta.shape else {
                return Err(fail("it was not created as a partial upload"));
            };
            joined.push(whole);
            if whole.is_none() && !live.is_whole() {
                return Err(fail("it is incomplete"));
            }
            size_bytes = size_bytes.saturating_add(meta.size_bytes);
        }
        if let Some(&Some(whole)) = joined.first() {
            // The client is retrying because it did not get the first response.
            let live = self.find(whole)?;
            if matches!(&live.meta().shape, Shape::Joined { parts: known } if *known == parts) {
                return Ok(live);
            }
        }
        if let Some(at) = joined.iter().position(Option::is_some) {
            return Err(Error::Part {
                upload: parts[at],
                problem: "it is already part of another file",
            });
        }
        let begin = Begin {
            size_bytes,
            shape: Shape::Joined {
                parts: parts.clone(),
            },
            ..begin
        };
        let live = self.begin(caller, begin).await?.live;
        self.claim_parts(&live, &parts).await?;
        Ok(live)
    }

    /// Records in each part which file it belongs to.
    async fn claim_parts(
        &self,
        whole: &Arc<ActiveUpload>,
        parts: &[UploadId],
    ) -> Result<Vec<Arc<ActiveUpload>>, Error> {
        let mut claimed = Vec::new();
        for &upload in parts {
            let fail = |problem| Error::Part { upload, problem };
            let part = self
                .find(upload)
                .map_err(|_| fail("it is not on this node"))?;
            let Shape::Part {
                is_measured,
                joined,
            } = part.meta().shape
            else {
                return Err(fail("it was not created as a partial upload"));
            };
            match joined {
                Some(other) if other != whole.upload() => {
                    return Err(fail("it is already part of another file"));
                }
                Some(_) => {}
                None => {
                    // Stops the writer of the part.
                    part.take_over().await?;
                    let (shared, joined) = (Arc::clone(&part), Some(whole.upload()));
                    blocking(move || {
                        shared.change_meta(|meta| {
                            meta.shape = Shape::Part {
                                is_measured,
                                joined,
                            };
                        })
                    })
                    .await?;
                }
            }
            claimed.push(part);
        }
        Ok(claimed)
    }

    /// Joins the parts of a file, resuming where an earlier attempt stopped, and creates the video.
    /// Continues even if the caller is dropped.
    ///
    /// # Errors
    /// The disk fails, or a part is gone.
    pub async fn join(&self, live: &Arc<ActiveUpload>) -> Result<BlobHash, Error> {
        let (handle, live) = (self.clone(), Arc::clone(live));
        let task = spawn(async move { handle.join_now(&live).await });
        task.await.unwrap_or(Err(Error::ShuttingDown))
    }

    /// Like [`Self::join`], but in the background, and only if no join of this file is running.
    pub fn join_in_background(&self, live: &Arc<ActiveUpload>) {
        if live.joining.try_lock().is_err() {
            return;
        }
        let (handle, live) = (self.clone(), Arc::clone(live));
        spawn(async move {
            match handle.join_now(&live).await {
                Ok(_) => {}
                Err(error @ Error::Part { .. }) => {
                    warn!(upload = %live.upload(), %error, "cancelled an upload whose parts cannot be joined");
                    if let Err(error) = handle.abort(live.upload()).await {
                        debug!(%error, "cannot cancel the upload yet, trying again");
                    }
                }
                Err(error) => {
                    warn!(upload = %live.upload(), %error, "cannot join the parts yet, trying again");
                }
            }
        });
    }

    async fn join_now(&self, live: &Arc<ActiveUpload>) -> Result<BlobHash, Error> {
        let _once = live.joining.lock().await;
        let meta = live.meta();
        let Shape::Joined { parts } = meta.shape else {
            return Err(Error::Invalid("the upload is not made of parts".to_owned()));
        };
        if let Stage::Finished(hash) = meta.stage {
            return Ok(hash);
        }
        let parts = self.claim_parts(live, &parts).await?;
        if live.session().missing() > 0 {
            let ticket = live.take_over().await?;
            let offset = live.session().offset();
            let bytes = contents(parts.clone(), Arc::clone(live), offset);
            writer::append(live, &ticket, offset, bytes).await?;
            info!(upload = %live.upload(), parts = parts.len(), "parts joined");
        }
        let hash = finish::finish(self, live, None).await?;
        for part in parts {
            // The part's record stays, so that a client that requests the same join again finds the
            // file.
            let shared = Arc::clone(&part);
            blocking(move || {
                shared.set_stage(Stage::Finished(hash))?;
                shared.folder().discard().map_err(Error::from)
            })
            .await?;
        }
        Ok(hash)
    }

    /// Removes the parts of an aborted file. They are unusable, since some of their bytes have
    /// already moved into the file.
    pub(super) async fn remove_parts(&self, live: &ActiveUpload) -> Result<(), Error> {
        let meta = live.meta();
        let Shape::Joined { parts } = &meta.shape else {
            return Ok(());
        };
        for upload in parts {
            if let Ok(part) = self.find(*upload)
                && matches!(part.meta().shape, Shape::Part { joined, .. } if joined == Some(meta.upload))
            {
                self.remove(&part).await?;
            }
        }
        Ok(())
    }
}

/// Returns the records that change once the length is known: the tail becomes a whole chunk if
/// nothing follows it, and a file of a single chunk has a root hash instead of a subtree hash.
fn rehash(
    meta: &Meta,
    before: &ActiveUpload,
    folder: &spool::Folder,
) -> Result<Vec<Record>, Error> {
    let layout = meta.layout().ok_or(Error::Empty)?;
    let reached = before.session().offset();
    let is_begun = !reached.is_multiple_of(u64::from(CHUNK_SIZE));
    let tail = before.session().tail();
    if layout.chunks() > 1 && !is_begun {
        return Ok(Vec::new());
    }
    let last = if layout.chunks() == 1 {
        0
    } else {
        u32::try_from(reached / u64::from(CHUNK_SIZE)).map_err(|_| Error::Poisoned)?
    };
    let length = u32::try_from(reached - layout.offset(last)).map_err(|_| Error::Poisoned)?;
    if length == 0 {
        return Ok(Vec::new());
    }
    // Check the bytes on disk against the old hash first. Otherwise damaged data would get a new,
    // valid hash.
    if let Some(tail) = tail
        && let found = before.folder().hash(tail.index, tail.length)?
        && found.finish() != tail.hash
    {
        return Ok(Vec::new());
    }
    if let Some(recorded) = before.session().hash(last).copied()
        && !before.folder().verify(last, recorded)?
    {
        return Ok(Vec::new());
    }
    let hash = folder.hash(last, length)?.finish();
    Ok(vec![if length == layout.length(last) {
        Record::Chunk { index: last, hash }
    } else {
        Record::Tail {
            index: last,
            length,
            hash,
        }
    }])
}

/// Streams the bytes of `parts` in order, starting at `offset`. Ranges that are durable in the
/// joined file are punched out of the parts, so that joining needs almost no extra disk space.
fn contents(
    parts: Vec<Arc<ActiveUpload>>,
    whole: Arc<ActiveUpload>,
    offset: u64,
) -> impl Stream<Item = Result<Bytes, Error>> {
    async_stream::try_stream! {
        let mut start = 0;
        for part in parts {
            let size = part.length().unwrap_or_default();
            let end = start + size;
            let mut at = offset.max(start);
            let mut given_back = 0;
            while at < end {
                let length = READ_BYTES.min(usize::try_from(end - at).unwrap_or(READ_BYTES));
                let durable = whole.session().offset().clamp(start, end) - start;
                let punch_hole = durable >= given_back + u64::from(CHUNK_SIZE);
                if punch_hole {
                    given_back = durable;
                }
                let (shared, from) = (Arc::clone(&part), at - start);
                let bytes = blocking(move || {
                    if punch_hole {
                        shared.folder().punch_hole(durable);
                    }
                    shared.folder().read_at(from, length)
                })
                .await?;
                if bytes.len() < length {
                    Err(Error::Part { upload: part.upload(), problem: "its data is missing" })?;
                }
                at += length as u64;
                yield Bytes::from(bytes);
            }
            start = end;
        }
    }
}
