//! Requests for commands that run for days, and must survive the failure of a node.

use std::sync::atomic::Ordering;
use std::time::Duration;

use reqwest::header::HeaderValue;
use reqwest::{Method, Response};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use super::endpoint::Request;
use super::{Client, DOWNLOAD_MAX};
use crate::progress::print_notice;
use crate::stall::EXPLAIN_AFTER;
use crate::{Error, Kind, table};

/// How long to retry while no node can serve a request. A node restarts in less time.
const RETRY_FOR: Duration = Duration::from_mins(2);
const RETRY_EVERY: Duration = Duration::from_secs(1);
/// Timeout of a long poll, which a node answers within 10 seconds.
const LONG_POLL_MAX: Duration = Duration::from_mins(1);

impl Client {
    /// Like [`Self::fetch`], but retries while the nodes are unreachable or failing.
    pub(crate) async fn fetch_with_retry<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, String)],
    ) -> Result<T, Error> {
        let body = self.exchange_with_retry(&Request::get(path, query)).await?;
        self.parse(&body)
    }

    /// Like [`Self::fetch_with_retry`], but posts `body` to a route that is safe to repeat and can
    /// wait for a change before it responds.
    pub(crate) async fn long_poll<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, Error> {
        let request = Request {
            method: Method::POST,
            body: Some(super::json(body).into()),
            timeout: Some(LONG_POLL_MAX),
            ..Request::get(path, &[])
        };
        self.parse(&self.exchange_with_retry(&request).await?)
    }

    async fn exchange_with_retry(&self, request: &Request<'_>) -> Result<Vec<u8>, Error> {
        let began = Instant::now();
        let mut is_explained = false;
        loop {
            match Box::pin(self.exchange(request)).await {
                Err(error)
                    if matches!(error.kind(), Kind::Unreachable | Kind::Failed)
                        && began.elapsed() < RETRY_FOR =>
                {
                    if !is_explained && began.elapsed() >= EXPLAIN_AFTER {
                        is_explained = true;
                        print_notice(&table::printable(&format!("Waiting for the node: {error}")));
                    }
                    tokio::time::sleep(RETRY_EVERY).await;
                }
                body => return body,
            }
        }
    }

    /// Starts a download at `offset`, if the file has the entity tag `tag`. The status of the
    /// response says whether it is the whole file instead.
    pub(crate) async fn open_from(
        &self,
        path: &str,
        offset: u64,
        tag: &str,
    ) -> Result<Response, Error> {
        let tag = HeaderValue::try_from(format!("\"{tag}\"")).ok();
        let request = Request {
            timeout: Some(DOWNLOAD_MAX),
            is_download: true,
            rest: tag.filter(|_| offset > 0).map(|tag| (offset, tag)),
            ..Request::get(path, &[])
        };
        Box::pin(self.open(&request)).await
    }

    /// Moves on to the next node after a failed download, and waits until a node responds.
    pub(crate) async fn fail_over(&self) -> Result<(), Error> {
        let next = (self.current.load(Ordering::Relaxed) + 1) % self.nodes.len();
        self.current.store(next, Ordering::Relaxed);
        tokio::time::sleep(RETRY_EVERY).await;
        let me = self.fetch_with_retry::<serde::de::IgnoredAny>("/me", &[]);
        me.await.map(drop)
    }
}
