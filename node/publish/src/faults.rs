//! A fault-injecting object store for tests.
//!
//! It can fail at any call, and checks after each write that playlists refer only to existing
//! objects.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use futures::StreamExt as _;
use futures::stream::BoxStream;
use object_store::memory::InMemory;
use object_store::path::Path;
use object_store::{
    CopyOptions, Error, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta,
    ObjectStore, ObjectStoreExt, PutMultipartOptions, PutOptions, PutPayload, PutResult, Result,
};
use parking_lot::Mutex;

use media::hls::names::Kind;

/// How a call fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fault {
    /// The request never reaches the store.
    Before,
    /// The store handles the request, but the response is lost.
    After,
    /// Only part of the object is stored, as in a store without atomic puts. Playlists are exempt,
    /// because no order of puts could prevent that damage.
    Cut,
}

#[derive(Debug, Default)]
struct State {
    calls: usize,
    /// The call at which failures begin. All later calls fail as well.
    fails_at: Option<(usize, Fault)>,
    broken: Vec<String>,
    /// Puts whose key contains this text wait this long before they reach the store.
    delayed: Option<(String, Duration)>,
    /// Puts of larger objects fail as on a full disk.
    size_limit: Option<usize>,
    /// Reads never get a response.
    is_silent: bool,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Faulty {
    inner: Arc<InMemory>,
    state: Arc<Mutex<State>>,
}

impl Faulty {
    /// Makes call number `at` and all later ones fail.
    pub(super) fn fail_at(&self, at: usize, fault: Fault) {
        let mut state = self.state.lock();
        state.calls = 0;
        state.fails_at = Some((at, fault));
    }

    pub(super) fn stall(&self, part_of_key: &str) {
        self.delay(part_of_key, Duration::MAX);
    }

    pub(super) fn delay(&self, part_of_key: &str, delay: Duration) {
        self.state.lock().delayed = Some((part_of_key.to_owned(), delay));
    }

    pub(super) fn silence(&self) {
        self.state.lock().is_silent = true;
    }

    pub(super) fn limit_size(&self, size_bytes: Option<usize>) {
        self.state.lock().size_limit = size_bytes;
    }

    /// Stops injecting failures. Returns whether any call failed.
    pub(super) fn heal(&self) -> bool {
        let mut state = self.state.lock();
        let failed = matches!(state.fails_at, Some((at, _)) if state.calls > at);
        state.fails_at = None;
        failed
    }

    /// One message for each time that a playlist referred to a missing object.
    pub(super) fn broken(&self) -> Vec<String> {
        self.state.lock().broken.clone()
    }

    /// Counts a call and returns the failure to inject, if any.
    fn call(&self) -> Option<Fault> {
        let mut state = self.state.lock();
        let number = state.calls;
        state.calls += 1;
        match state.fails_at {
            Some((at, fault)) if number == at => Some(fault),
            Some((at, _)) if number > at => Some(Fault::Before),
            _ => None,
        }
    }

    /// Reads every playlist as a player would.
    async fn crawl(&self, after: &str) {
        let metas: Vec<ObjectMeta> = self
            .inner
            .list(None)
            .map(|meta| meta.unwrap())
            .collect()
            .await;
        let there: BTreeSet<String> = metas.iter().map(|meta| meta.location.to_string()).collect();
        for key in there.iter().filter(|key| is_playlist(key)) {
            let bytes = self.inner.get(&Path::from(key.as_str())).await.unwrap();
            let bytes = bytes.bytes().await.unwrap();
            for name in named(std::str::from_utf8(&bytes).unwrap()) {
                let folder = key.rsplit_once('/').unwrap().0;
                let target = format!("{folder}/{name}");
                if !there.contains(&target) {
                    let mut state = self.state.lock();
                    state
                        .broken
                        .push(format!("after {after}, {key} names {name}"));
                }
            }
        }
    }
}

fn is_playlist(key: &str) -> bool {
    Kind::of(key) == Some(Kind::Playlist)
}

/// The objects that a playlist refers to.
pub(super) fn named(text: &str) -> Vec<String> {
    let attributes = text
        .split("URI=\"")
        .skip(1)
        .filter_map(|rest| rest.split('"').next());
    let lines = text
        .lines()
        .filter(|line| !line.is_empty() && !line.starts_with('#'));
    attributes.chain(lines).map(str::to_owned).collect()
}

fn away() -> Error {
    Error::Generic {
        store: "faulty",
        source: "status code: 503 Service Unavailable: ".into(),
    }
}

impl std::fmt::Display for Faulty {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("faulty")
    }
}

#[async_trait]
impl ObjectStore for Faulty {
    async fn put_opts(
        &self,
        location: &Path,
        payload: PutPayload,
        opts: PutOptions,
    ) -> Result<PutResult> {
        let (delayed, size_limit) = {
            let state = self.state.lock();
            (state.delayed.clone(), state.size_limit)
        };
        if let Some((part, delay)) = delayed
            && location.as_ref().contains(&part)
        {
            tokio::time::sleep(delay).await;
        }
        if size_limit.is_some_and(|limit| payload.content_length() > limit) {
            return Err(Error::Generic {
                store: "faulty",
                source: "No space left on device (os error 28)".into(),
            });
        }
        let fault = self.call();
        let put = match fault {
            Some(Fault::Before) => return Err(away()),
            Some(Fault::Cut) if !is_playlist(location.as_ref()) => {
                let bytes = bytes::Bytes::from(payload);
                let half = bytes.slice(..bytes.len() / 2);
                self.inner.put(location, half.into()).await
            }
            _ => self.inner.put_opts(location, payload, opts).await,
        };
        self.crawl(&format!("put {location}")).await;
        if fault.is_some() { Err(away()) } else { put }
    }

    async fn put_multipart_opts(
        &self,
        location: &Path,
        opts: PutMultipartOptions,
    ) -> Result<Box<dyn MultipartUpload>> {
        if self.call().is_some() {
            return Err(away());
        }
        self.inner.put_multipart_opts(location, opts).await
    }

    async fn get_opts(&self, location: &Path, options: GetOptions) -> Result<GetResult> {
        if self.state.lock().is_silent {
            std::future::pending::<()>().await;
        }
        if self.call().is_some() {
            return Err(away());
        }
        self.inner.get_opts(location, options).await
    }

    fn delete_stream(
        &self,
        locations: BoxStream<'static, Result<Path>>,
    ) -> BoxStream<'static, Result<Path>> {
        let store = self.clone();
        locations
            .then(move |location| {
                let store = store.clone();
                async move {
                    let location = location?;
                    let fault = store.call();
                    if fault == Some(Fault::Before) {
                        return Err(away());
                    }
                    store.inner.delete(&location).await?;
                    store.crawl(&format!("delete {location}")).await;
                    if fault.is_some() {
                        Err(away())
                    } else {
                        Ok(location)
                    }
                }
            })
            .boxed()
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        if self.call().is_some() {
            return futures::stream::iter([Err(away())]).boxed();
        }
        self.inner.list(prefix)
    }

    async fn list_with_delimiter(&self, prefix: Option<&Path>) -> Result<ListResult> {
        self.inner.list_with_delimiter(prefix).await
    }

    async fn copy_opts(&self, from: &Path, to: &Path, options: CopyOptions) -> Result<()> {
        self.inner.copy_opts(from, to, options).await
    }
}
