//! Requests for commands that run for days, and must survive the failure of a node.

use std::sync::atomic::Ordering;
use std::time::Duration;

use reqwest::Method;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use super::Client;
use super::endpoint::Request;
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

    /// Fetches the list or the summary of a download, for which the node looks up every file. With
    /// a `form`, it is posted.
    pub(crate) async fn slow_fetch<T: DeserializeOwned>(
        &self,
        path: &str,
        form: Option<&str>,
    ) -> Result<T, Error> {
        let mut request =
            form.map_or_else(|| Request::get(path, &[]), |it| Request::form(path, it));
        request.timeout = Some(super::DOWNLOAD_MAX);
        self.parse(&Box::pin(self.exchange(&request)).await?)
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

    pub(super) fn next_node(&self) {
        let next = (self.current.load(Ordering::Relaxed) + 1) % self.nodes.len();
        self.current.store(next, Ordering::Relaxed);
    }

    /// Moves on to the next node after a failed download, and waits until a node responds.
    pub(crate) async fn fail_over(&self) -> Result<(), Error> {
        self.next_node();
        tokio::time::sleep(RETRY_EVERY).await;
        let me = self.fetch_with_retry::<serde::de::IgnoredAny>("/me", &[]);
        me.await.map(drop)
    }
}
