//! Fetches the frames of an image sequence while a worker reads them.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use catalog::sequence::unavailable::FramePolicy;
use futures::future::BoxFuture;
use node_base::runtime::spawn;
use node_storage::sequence::{Error, Reader};
use parking_lot::Mutex;
use protocol::id::{BlobHash, VideoId};
use protocol::preset::Lut;
use protocol::sequence::FrameNumber;
use protocol::sequence::list::FrameList;
use tokio::task::JoinError;
use tokio_util::task::AbortOnDropHandle;

use crate::process;
use crate::task::SequenceInput;

/// The reason for a bad frame whose pack can't be read for now.
const UNREACHABLE: &str = "No reachable node has the file. It will be shown when one does.";

/// The frames of one attempt.
#[derive(Debug)]
pub(super) struct FetchedFrames {
    /// The frame list, which stays in the store until this is dropped.
    pub(super) list_hash: BlobHash,
    list: Arc<FrameList>,
    reader: Reader,
    video: VideoId,
    input: SequenceInput,
    /// The packs that couldn't be read. Their other frames aren't tried, because each would time out.
    unreachable: Mutex<BTreeSet<BlobHash>>,
    /// Why a frame is unavailable for now.
    error: Mutex<Option<String>>,
}

impl FetchedFrames {
    /// Fetches the newest frame list of `video`.
    pub(super) async fn open(
        reader: Reader,
        video: VideoId,
        input: SequenceInput,
    ) -> Result<Self, Error> {
        let (list_hash, list) = reader.list_with_hash(video).await?;
        Ok(Self {
            list_hash,
            list,
            reader,
            video,
            input,
            unreachable: Mutex::default(),
            error: Mutex::default(),
        })
    }

    pub(super) fn take_error(&self) -> Option<String> {
        self.error.lock().take()
    }
}

impl process::Frames for FetchedFrames {
    fn lut(&self) -> Option<&Lut> {
        self.input.lut.as_deref()
    }

    fn read(&self, number: FrameNumber) -> BoxFuture<'_, Option<Result<Bytes, String>>> {
        Box::pin(async move {
            let pack = self.list.get(number).and_then(|it| self.list.pack_of(it));
            if pack.is_some_and(|pack| self.unreachable.lock().contains(&pack)) {
                return Some(Err(UNREACHABLE.to_owned()));
            }
            let (reader, video, list) = (self.reader.clone(), self.video, Arc::clone(&self.list));
            // This future isn't polled while a suspended worker's pipe is full. In a task of its
            // own, the transfer finishes instead of timing out.
            let read = AbortOnDropHandle::new(spawn(async move {
                let unlisted = || Error::Changed("it is not part of the sequence".to_owned());
                let frame = list.get(number).ok_or_else(unlisted)?;
                reader.frame(video, &list, frame).await
            }));
            let crashed = |error: JoinError| Err(Error::Unavailable(error.to_string()));
            match read.await.unwrap_or_else(crashed) {
                Ok(file) => Some(Ok(file)),
                Err(Error::Changed(reason)) if self.input.policy != FramePolicy::Strict => {
                    Some(Err(format!("The file can't be read: {reason}.")))
                }
                Err(Error::Changed(reason) | Error::Unavailable(reason)) => {
                    let reason = format!("{}: {reason}", self.list.pattern.filename(number));
                    *self.error.lock() = Some(reason);
                    (self.input.policy == FramePolicy::Lenient).then(|| {
                        self.unreachable.lock().extend(pack);
                        Err(UNREACHABLE.to_owned())
                    })
                }
            }
        })
    }
}
