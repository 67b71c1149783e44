//! Imports one file from a watched folder.
//!
//! The file is matched to an existing video by content, or else copied into the cluster.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::library::tags::SetLabels;
use catalog::review::ReviewCommand;
use catalog::upload::offline::ItemId;
use futures::Stream;
use node_base::card_manifest::is_recording;
use node_base::checksum_files::{self, ChecksumEntry};
use node_base::listing;
use node_base::listing::stable_files::FileStamp;
use node_base::runtime::blocking;
use node_storage::blob::reading::read_chunk;
use protocol::id::{BlobHash, CardId, VideoId};
use protocol::name::folded;
use protocol::time::Timestamp;
use protocol::upload::card::CardLocation;
use protocol::upload::{ChunkHash, FileKey, Intake, Layout};
use tokio::time::Instant;
use tracing::{info, warn};

use super::imported_files::{self, ImportedFiles};
use super::{Service, folder};
use crate::upload::begin::Begin;
use crate::upload::registry::Handle;
use crate::upload::{Error, writer};

/// Bytes read at once.
const READ_BYTES: usize = 1 << 20;

/// Bytes that are hashed before a pause.
const HASHED_BYTES: u64 = 64 << 20;

/// A file that is ready to be imported.
#[derive(Debug, Clone)]
pub(super) struct ReadyFile {
    /// Path relative to the watched folder.
    pub(super) path: PathBuf,
    /// Full path.
    pub(super) whole: PathBuf,
    pub(super) stamp: FileStamp,
    /// The file's entry in a checksum file (MHL).
    pub(super) checksum: Option<ChecksumEntry>,
    pub(super) location: Option<CardLocation>,
    pub(super) intake: Option<Intake>,
    /// Whether a file of this size was imported before or is in the library, so that this one may
    /// be a duplicate.
    pub(super) may_be_known: bool,
}

/// Result of importing a file.
#[derive(Debug)]
pub(super) struct Taken {
    pub(super) content: BlobHash,
    pub(super) video: Option<VideoId>,
    pub(super) card: Option<CardId>,
    /// Whether this import created the video.
    pub(super) is_new: bool,
    /// The file's previous path, if it was moved.
    pub(super) from: Option<PathBuf>,
}

impl Service {
    /// Whether the library or the watched folder had a file of this size.
    pub(super) fn may_be_known(&self, known: &ImportedFiles, stamp: &FileStamp) -> bool {
        let catalogue = self.handle.catalogue();
        known.of_size(stamp.size_bytes).next().is_some()
            || catalogue.read(|all| all.has_original_of_size(stamp.size_bytes))
    }

    /// Finds or creates the video of a file. A file that cannot be a duplicate is not hashed in
    /// advance.
    async fn take(
        &self,
        known: &ImportedFiles,
        all: &BTreeMap<PathBuf, FileStamp>,
        file: &ReadyFile,
    ) -> Result<Taken, Error> {
        let ReadyFile {
            path,
            stamp,
            location,
            ..
        } = file;
        let card = location.as_ref().map(|location| location.card);
        // Different cards can have identical sidecars, so a known one may have to be added to
        // another card.
        let is_sidecar = location.as_ref().is_some_and(|at| !is_recording(&at.path));
        let is_filed = |before: &imported_files::File| !is_sidecar || before.card == card;
        let mut content = None;
        if file.may_be_known {
            let before = known.get(path).filter(|file| file.gone_since.is_none());
            let hash = hash(&file.whole, *stamp, before.is_some()).await?;
            let is_imported = before.is_some_and(|before| before.content == Some(hash))
                || known.moved_to(path, stamp, hash, all).is_some();
            Box::pin(self.expect_hash(file, hash, is_imported)).await;

            if let Some(before) = before.filter(|before| before.content == Some(hash))
                // After a remount, a card whose videos were deleted can get another id.
                && (is_filed(before) || (before.needs_hash && before.stamp == *stamp))
                && !before.video.is_some_and(|video| self.is_lost(video))
            {
                // The content is the same and only the file's attributes have changed. Do not
                // import it again, even if its video has been deleted since.
                return Ok(Taken {
                    content: hash,
                    video: before.video,
                    card: before.card,
                    is_new: false,
                    from: None,
                });
            }
            content = Some(hash);
        }
        if let Some(checksum) = file.checksum.clone() {
            let whole = file.whole.clone();
            blocking(move || checksum_files::compare(&whole, &checksum)).await?;
        }
        if let Some(content) = content {
            let moved = known.moved_to(path, stamp, content, all);
            if let Some((from, before)) = moved
                && is_filed(before)
                && before
                    .video
                    .is_some_and(|video| self.exists(video) && !self.is_lost(video))
            {
                return Ok(Taken {
                    content,
                    video: before.video,
                    card: before.card,
                    is_new: false,
                    from: Some(from.to_owned()),
                });
            }
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            let adopted = self.handle.adopt(
                self.caller_for(file),
                content,
                stamp.size_bytes,
                &name,
                location.as_ref(),
                file.intake.as_ref(),
            );
            if let Some((video, was_there)) = Box::pin(adopted).await? {
                return Ok(Taken {
                    content,
                    video: Some(video),
                    card,
                    is_new: !was_there,
                    from: None,
                });
            }
        }
        self.import(file, content).await
    }

    /// Imports a file and applies the folder's tags to its video if the file is new. The file
    /// counts as imported only once both have succeeded. Also returns whether the tags and the move
    /// are deferred until the node has reconnected. `batched` is set if a batch has stored the file.
    pub(super) async fn import_and_tag(
        &self,
        known: &ImportedFiles,
        all: &BTreeMap<PathBuf, FileStamp>,
        file: &ReadyFile,
        batched: Option<Taken>,
    ) -> Result<(Taken, bool), Error> {
        let taken = match batched {
            Some(taken) => taken,
            None => Box::pin(self.take(known, all, file)).await?,
        };
        let before = known.get(&file.path);
        let needs_tags = taken.is_new || before.is_none_or(|before| before.is_deferred);
        let is_deferred = match taken.video {
            Some(video) if self.is_waiting_to_sync(video) => true,
            Some(video) => {
                !self.add_source(video, &file.path).await?
                    || (needs_tags && !self.tag(video).await?)
            }
            None => false,
        };
        Ok((taken, is_deferred))
    }

    /// Applies the folder's tags. Returns false if that has to wait for a majority.
    pub(super) async fn tag(&self, video: VideoId) -> Result<bool, Error> {
        add_tags(&self.handle, self.caller, &self.options.tags, video).await
    }

    /// Asks the pending items, because the local view can leave them out while they are syncing.
    pub(super) fn is_waiting_to_sync(&self, video: VideoId) -> bool {
        let pending = self.handle.catalogue().pending();
        pending.get(ItemId::File(video)).is_some()
    }

    /// Whether no node has the video's original, so that importing its file again repairs it.
    fn is_lost(&self, video: VideoId) -> bool {
        let catalogue = self.handle.catalogue();
        catalogue.read(|all| {
            all.video(video)
                .is_some_and(|video| all.lacks_original(video))
        })
    }

    pub(super) fn exists(&self, video: VideoId) -> bool {
        let catalogue = self.handle.catalogue();
        catalogue.read(|all| all.video(video).is_some())
    }

    /// The folder's caller, or one in the restricted project of the shot that the file belongs to.
    fn caller_for(&self, file: &ReadyFile) -> Caller {
        let catalogue = self.handle.catalogue();
        let parent = file.path.parent().unwrap_or_else(|| Path::new(""));
        let folder = self.options.source_folder(parent);
        let name = file.path.file_name().unwrap_or_default().to_string_lossy();

        let project = catalogue.read(|all| all.project_for_file(None, &folder, &name));
        // A card has to keep its files.
        match project.filter(|_| file.location.is_none()) {
            Some(project) => self.caller.in_project(catalogue.node(), project),
            None => self.caller,
        }
    }

    /// Copies the file into the spool and creates the video. `content` is its hash, if known.
    async fn import(
        &self,
        ready: &ReadyFile,
        mut content: Option<BlobHash>,
    ) -> Result<Taken, Error> {
        let (path, stamp, location) = (ready.whole.as_path(), ready.stamp, ready.location.clone());
        let layout = Layout::new(stamp.size_bytes).ok_or(Error::Empty)?;
        let owned = path.to_owned();
        let (file, first, last) = blocking(move || {
            let file = File::open(&owned)?;
            let first = chunk(&file, layout, 0)?;
            let last = chunk(&file, layout, layout.chunks() - 1)?;
            Ok((Arc::new(file), first, last))
        })
        .await
        .map_err(|error| gone(&error))?;
        let filename = path.file_name().unwrap_or_default().to_string_lossy();
        let modified = i64::try_from(stamp.modified_ns / 1_000_000).unwrap_or_default();
        let modified = Timestamp::from_millis(modified);
        let card = location.as_ref().map(|location| location.card);
        // Files with one key share their video, but the catalogue has to decide that.
        let name = match &location {
            Some(location) => format!("{}/{}", location.card, location.path),
            None => path.display().to_string(),
        };
        let key = FileKey::new(&name, stamp.size_bytes, modified, &first, &last);
        // A file that differs only in the middle has the key of the earlier upload.
        let earlier = self.handle.finished_hash(&key);
        if earlier.is_some() && content.is_none() {
            content = Some(hash(path, stamp, false).await?);
        }
        let begin = Begin {
            key: Some(key),
            is_fresh: earlier.is_some() && earlier != content,
            first: Some(first),
            filename: &filename,
            size_bytes: stamp.size_bytes,
            is_trusted: true,
            // The file is on this machine, so no other node can continue the upload.
            is_here: true,
            location,
            intake: ready.intake.clone().map(Box::new),
            ..Begin::default()
        };
        let opened = self.handle.begin(self.caller_for(ready), begin).await?;
        let live = opened.live;
        let is_resumed = live.session().received_bytes() > 0;
        if is_resumed && content.is_none() {
            content = Some(hash(path, stamp, false).await?);
        }

        if let Some(ticket) = opened.ticket {
            let offset = live.session().offset();
            let bytes = contents(Arc::clone(&file), offset, stamp.size_bytes);
            writer::append(&live, &ticket, offset, bytes).await?;
            if let Err(changed) = check_unchanged(file, stamp).await {
                self.handle.abort(live.upload()).await?;
                return Err(changed);
            }
        }
        let content = self.handle.finish_or_discard(&live, content).await?;

        let is_duplicate = self.handle.is_duplicate(live.upload(), live.video());
        Ok(Taken {
            content,
            video: Some(live.video()),
            card,
            is_new: !is_duplicate,
            from: None,
        })
    }

    /// Moves the video imported from the unfinished copy `half` to the trash, now that the complete
    /// file has been imported. Warns instead if that video is in use.
    pub(super) async fn replace_unfinished_copy(
        &self,
        path: &Path,
        half: &imported_files::File,
        whole: BlobHash,
    ) {
        let (Some(video), Some(content)) = (half.video, half.content) else {
            return;
        };
        let catalogue = self.handle.catalogue();
        let is_half = || catalogue.read(|all| all.video(video)?.blob) == Some(content);
        if content == whole || !is_half() {
            return;
        }
        let blobs = self.handle.inner().blobs.clone();
        let compare = move || {
            let (half, whole) = (
                blobs.open_blob(&content).ok()?,
                blobs.open_blob(&whole).ok()?,
            );
            folder::is_unfinished_copy(&half, &whole).ok()
        };
        // Keep the video unless both originals are on this node and confirm an unfinished copy.
        if blocking(compare).await != Some(true) {
            return;
        }
        let is_in_use = catalogue.read(|all| {
            let is_of_folder = |tag: &String| {
                self.options
                    .tags
                    .iter()
                    .any(|own| folded(own) == folded(tag))
            };
            let in_use = |video: &catalog::library::video::Video| {
                let labels = &video.labels;
                !video.slots.is_empty()
                    || !labels.bins.is_empty()
                    || !video.fields.is_empty()
                    || !video.annotation.is_empty()
                    || video.grade.is_some()
                    || !labels.tags.iter().all(is_of_folder)
            };
            all.video(video).is_some_and(|video| in_use(video))
                || all.subclips_of_video(video).next().is_some()
                || all.comments_of_video(video).next().is_some()
                || all.proxies_of_video(video).next().is_some()
        });
        let path = path.display();
        if is_in_use {
            self.report_problem(format!(
                "{path} was first imported before it had finished copying. The complete file has now been imported as a new video. Move any subclips, comments and tags to it, then delete the incomplete video, {video}."
            ));
            return;
        }
        match catalogue
            .propose(self.caller, catalogue.read(|all| all.deletion(video)))
            .await
        {
            Ok(_) => info!(%path, %video, "moved a partially copied video to the trash"),
            Err(error) => {
                warn!(%path, %video, %error, "cannot delete a partially copied video");
                self.report_problem(format!(
                    "{path} was first imported before it had finished copying. The complete file has now been imported as a new video, but the incomplete video, {video}, could not be deleted: {error}."
                ));
            }
        }
    }
}

/// Adds tags to a video. Returns false if that has to wait for a majority.
pub(super) async fn add_tags(
    handle: &Handle,
    caller: Caller,
    tags: &[String],
    video: VideoId,
) -> Result<bool, Error> {
    if tags.is_empty() {
        return Ok(true);
    }
    let labels = ReviewCommand::Label(SetLabels {
        videos: vec![video],
        add_tags: tags.to_vec(),
        ..Default::default()
    });
    let reply = handle.try_propose(caller, Command::Review(labels));
    Ok(reply.await?.is_some())
}

fn gone(error: &io::Error) -> Error {
    Error::Gone(error.to_string())
}

async fn check_unchanged(file: Arc<File>, stamp: FileStamp) -> Result<(), Error> {
    let metadata = blocking(move || file.metadata())
        .await
        .map_err(|error| gone(&error))?;
    if listing::stamp(&metadata) == stamp {
        return Ok(());
    }
    Err(Error::Gone(
        "the file changed while it was being read".to_owned(),
    ))
}

/// Hashes a file. `is_paced` throttles it to half speed, to leave disk bandwidth for other work.
async fn hash(path: &Path, stamp: FileStamp, is_paced: bool) -> Result<BlobHash, Error> {
    let path = path.to_owned();
    let file = blocking(move || File::open(path))
        .await
        .map_err(|error| gone(&error))?;
    let file = Arc::new(file);
    let (mut hasher, mut at) = (blake3::Hasher::new(), 0);
    while at < stamp.size_bytes {
        let began = Instant::now();
        let end = stamp.size_bytes.min(at + HASHED_BYTES);
        let shared = Arc::clone(&file);
        hasher = blocking(move || {
            let (mut buffer, mut from) = (vec![0; READ_BYTES], at);
            while from < end {
                let length = READ_BYTES.min(usize::try_from(end - from).unwrap_or(READ_BYTES));
                shared.read_exact_at(&mut buffer[..length], from)?;
                hasher.update(&buffer[..length]);
                from += length as u64;
            }
            Ok(hasher)
        })
        .await
        .map_err(|error| gone(&error))?;
        at = end;
        if is_paced {
            tokio::time::sleep(began.elapsed()).await;
        }
    }
    check_unchanged(file, stamp).await?;
    Ok(hasher.finalize().into())
}

fn chunk(file: &File, layout: Layout, index: u32) -> io::Result<ChunkHash> {
    let bytes = read_chunk(file, layout, index)?;
    Ok(ChunkHash::of(layout, index, &bytes))
}

/// Streams the bytes of `file` from `offset` to `end`.
fn contents(
    file: Arc<File>,
    offset: u64,
    end: u64,
) -> impl Stream<Item = io::Result<Bytes>> + use<> {
    async_stream::try_stream! {
        let mut at = offset;
        while at < end {
            let length = READ_BYTES.min(usize::try_from(end - at).unwrap_or(READ_BYTES));
            let shared = Arc::clone(&file);
            let bytes = blocking(move || {
                let mut bytes = vec![0; length];
                shared.read_exact_at(&mut bytes, at).map(|()| bytes)
            })
            .await?;
            at += length as u64;
            yield Bytes::from(bytes);
        }
    }
}
