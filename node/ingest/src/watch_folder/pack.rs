//! Uploads frames from a watched folder as one pack.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use catalog::access::caller::Caller;
use futures::Stream;
use node_base::listing::stamp;
use node_base::runtime::blocking;
use node_base::upload_client::pack::Pack;
use protocol::id::{BlobHash, VideoId};
use protocol::time::Timestamp;
use protocol::upload::{ChunkHash, FileKey, Layout};

use super::sent_frames::HashedFrame;
use crate::render_folder::tracker::Stamp;
use crate::upload::begin::Begin;
use crate::upload::registry::Handle;
use crate::upload::{Error, writer};

/// Bytes read at once.
const READ_BYTES: u64 = 1 << 20;

/// Uploads the files. Returns false, and stores nothing, if one of them has changed.
pub(super) async fn upload(
    handle: &Handle,
    caller: Caller,
    video: VideoId,
    files: Vec<(PathBuf, HashedFrame)>,
) -> Result<bool, Error> {
    let (opened, files) = blocking(move || (open(video, &files), files)).await;
    let Some((pack, key)) = opened.map_err(|error| Error::Gone(error.to_string()))? else {
        return Ok(false);
    };
    let (pack, filename) = (Arc::new(pack), "frames.tar");
    let begin = Begin {
        key: Some(key),
        filename,
        size_bytes: pack.size_bytes(),
        is_trusted: true,
        is_here: true,
        sequence: Some(video),
        ..Begin::default()
    };
    let opened = handle.begin(caller, begin).await?;
    let live = opened.live;
    // A frame may have changed while the earlier upload was reading it.
    let is_resumed = opened.finished.is_some() || live.session().received_bytes() > 0;
    let expected = if is_resumed {
        let shared = Arc::clone(&pack);
        let hashed = blocking(move || hash(&shared)).await;
        Some(hashed.map_err(|error| Error::Gone(error.to_string()))?)
    } else {
        None
    };

    if let Some(ticket) = opened.ticket {
        let offset = live.session().offset();
        let bytes = contents(Arc::clone(&pack), offset);
        let appended = writer::append(&live, &ticket, offset, bytes).await;
        if !blocking(move || are_unchanged(&files)).await {
            handle.abort(live.upload()).await?;
            return Ok(false);
        }
        appended?;
    }
    handle.finish_or_discard(&live, expected).await?;
    Ok(true)
}

/// The pack, and the key that resumes its upload. `None` if a file isn't in its listed state.
fn open(video: VideoId, files: &[(PathBuf, HashedFrame)]) -> io::Result<Option<(Pack, FileKey)>> {
    let paths: Vec<_> = files.iter().map(|(path, _)| path.clone()).collect();
    let pack = Pack::new(&paths);
    if !are_unchanged(files) {
        return Ok(None);
    }
    let pack = pack.map_err(io::Error::other)?;
    let layout = Layout::new(pack.size_bytes()).ok_or(io::ErrorKind::FileTooLarge)?;
    let first = ChunkHash::of(layout, 0, &read(&pack, 0, layout.length(0).into())?);

    // Frames can differ in nothing but their contents.
    let mut contents = blake3::Hasher::new();
    for (_, frame) in files {
        contents.update(frame.hash.as_bytes());
    }
    let name = format!("{} {}", pack.fingerprint(video), contents.finalize());
    let time = Timestamp::default();
    let key = FileKey::new(&name, pack.size_bytes(), time, &first, &first);
    Ok(Some((pack, key)))
}

fn are_unchanged(files: &[(PathBuf, HashedFrame)]) -> bool {
    files.iter().all(|(path, frame)| {
        path.metadata()
            .is_ok_and(|metadata| Stamp::from(stamp(&metadata)) == frame.stamp)
    })
}

fn hash(pack: &Pack) -> io::Result<BlobHash> {
    let mut hasher = blake3::Hasher::new();
    let mut offset = 0;
    while offset < pack.size_bytes() {
        let length = READ_BYTES.min(pack.size_bytes() - offset);
        hasher.update(&read(pack, offset, length)?);
        offset += length;
    }
    Ok(hasher.finalize().into())
}

fn read(pack: &Pack, offset: u64, length: u64) -> io::Result<Bytes> {
    let mut bytes = vec![0; usize::try_from(length).map_err(io::Error::other)?];
    let read = pack.read_exact_at(&mut bytes, offset);
    read.map_err(io::Error::other)?;
    Ok(bytes.into())
}

fn contents(pack: Arc<Pack>, offset: u64) -> impl Stream<Item = io::Result<Bytes>> + use<> {
    async_stream::try_stream! {
        let mut at = offset;
        while at < pack.size_bytes() {
            let (shared, length) = (Arc::clone(&pack), READ_BYTES.min(pack.size_bytes() - at));
            let bytes = blocking(move || read(&shared, at, length)).await?;
            at += length;
            yield bytes;
        }
    }
}
