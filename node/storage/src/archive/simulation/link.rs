//! A batch's store and cluster, in which every call waits until the simulation answers it.

use std::fmt;
use std::sync::mpsc;

use anyhow::ensure;
use async_trait::async_trait;
use bytes::Bytes;
use catalog::Command;
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use object_store::memory::InMemory;
use object_store::path::Path;
use object_store::{
    CopyOptions, Error, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta,
    ObjectStore, ObjectStoreExt as _, PutMultipartOptions, PutOptions, PutPayload, PutResult,
    Result,
};
use protocol::id::{ClusterId, NodeId, VideoId};
use protocol::time::Timestamp;
use tokio::sync::oneshot;

use super::contents;
use crate::archive::batch::Task;
use crate::archive::copy::{Cluster, Condition, Source};

pub(super) struct Request {
    pub(super) node: NodeId,
    pub(super) archive: String,
    pub(super) call: Call,
    pub(super) reply: oneshot::Sender<Answer>,
}

pub(super) enum Call {
    Read,
    Write,
    /// A write during which the mount changed. It fails, like the rename of a staged file.
    Interrupted,
    Open(VideoId),
    Confirm(Condition),
    Propose(Box<Command>),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Answer {
    Done,
    Failed,
    /// The write takes effect, and its response is lost.
    FailedAfter,
    /// The write is acknowledged, and has no effect.
    Dropped,
    Corrupted,
    Truncated,
    /// The call reaches the empty mount point.
    Unmounted,
}

#[derive(Debug, Clone)]
pub(super) struct Link {
    pub(super) node: NodeId,
    pub(super) archive: String,
    pub(super) store: InMemory,
    pub(super) mount_point: InMemory,
    pub(super) requests: mpsc::Sender<Request>,
    pub(super) now: Timestamp,
}

impl Link {
    async fn ask(&self, call: Call) -> Answer {
        let (reply, answer) = oneshot::channel();
        drop(self.requests.send(Request {
            node: self.node,
            archive: self.archive.clone(),
            call,
            reply,
        }));
        answer.await.unwrap_or(Answer::Failed)
    }

    fn store_for(&self, answer: Answer) -> Result<InMemory> {
        match answer {
            Answer::Failed => Err(outage()),
            Answer::Dropped => Ok(self.store.fork()),
            Answer::Unmounted => Ok(self.mount_point.clone()),
            _ => Ok(self.store.clone()),
        }
    }

    async fn remove(self, path: Result<Path>) -> Result<Path> {
        let (path, answer) = (path?, self.ask(Call::Write).await);
        // Only puts fail silently.
        if answer == Answer::Dropped {
            return Err(outage());
        }
        self.store_for(answer)?.delete(&path).await?;
        (answer != Answer::FailedAfter)
            .then_some(path)
            .ok_or_else(outage)
    }
}

fn outage() -> Error {
    Error::Generic {
        store: "simulation",
        source: "status code: 503 Service Unavailable: ".into(),
    }
}

impl fmt::Display for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.archive)
    }
}

#[async_trait]
impl ObjectStore for Link {
    async fn put_opts(
        &self,
        path: &Path,
        payload: PutPayload,
        options: PutOptions,
    ) -> Result<PutResult> {
        let answer = self.ask(Call::Write).await;
        let mut bytes = Bytes::from(payload).to_vec();
        match answer {
            Answer::Corrupted => bytes[0] ^= 0xff,
            Answer::Truncated => bytes.truncate(bytes.len() / 2),
            _ => {}
        }
        let put = self
            .store_for(answer)?
            .put_opts(path, bytes.into(), options)
            .await?;
        (answer != Answer::FailedAfter)
            .then_some(put)
            .ok_or_else(outage)
    }

    async fn get_opts(&self, path: &Path, options: GetOptions) -> Result<GetResult> {
        let store = self.store_for(self.ask(Call::Read).await)?;
        store.get_opts(path, options).await
    }

    fn delete_stream(
        &self,
        paths: BoxStream<'static, Result<Path>>,
    ) -> BoxStream<'static, Result<Path>> {
        let link = self.clone();
        paths.then(move |path| link.clone().remove(path)).boxed()
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        let (link, prefix) = (self.clone(), prefix.cloned());
        let listing = async move {
            let store = link.store_for(link.ask(Call::Read).await);
            store.map(|store| store.list(prefix.as_ref()))
        };
        stream::once(listing).try_flatten().boxed()
    }

    async fn put_multipart_opts(
        &self,
        _: &Path,
        _: PutMultipartOptions,
    ) -> Result<Box<dyn MultipartUpload>> {
        unreachable!("all files are small")
    }

    async fn list_with_delimiter(&self, _: Option<&Path>) -> Result<ListResult> {
        unreachable!("batches list recursively")
    }

    async fn copy_opts(&self, _: &Path, _: &Path, _: CopyOptions) -> Result<()> {
        unreachable!("no archive is cold")
    }
}

impl Cluster for Link {
    fn open<'a>(&'a self, task: &'a Task) -> BoxFuture<'a, anyhow::Result<Source>> {
        Box::pin(async move {
            let answer = self.ask(Call::Open(task.video)).await;
            ensure!(answer == Answer::Done, "no copy can be read");
            let source: Source = stream::iter([Ok(contents(task.video))]).boxed();
            Ok(source)
        })
    }

    fn id(&self) -> ClusterId {
        ClusterId::LEAST
    }

    fn confirms(&self, condition: Condition) -> BoxFuture<'_, anyhow::Result<bool>> {
        Box::pin(async move { Ok(self.ask(Call::Confirm(condition)).await == Answer::Done) })
    }

    fn propose(&self, command: Command) -> BoxFuture<'_, anyhow::Result<()>> {
        Box::pin(async move {
            let answer = self.ask(Call::Propose(Box::new(command))).await;
            ensure!(answer == Answer::Done, "the proposal timed out");
            Ok(())
        })
    }

    fn now(&self) -> Timestamp {
        self.now
    }
}
