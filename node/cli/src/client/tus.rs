//! Requests of the tus protocol.

use std::time::Duration;

use bytes::Bytes;
use protocol::api_token::Secret;
use reqwest::Method;
use reqwest::header::HeaderMap;

use super::Client;
use super::endpoint::{Endpoint, Failure, Request};
use crate::Error;

pub(super) const CONTENT_TYPE: &str = "application/offset+octet-stream";

/// Enough for a chunk at 56 kbit/s, and for a node that reads 200 GB again after the last one. TCP
/// notices a dead connection much sooner.
const TIMEOUT: Duration = Duration::from_mins(30);

impl Client {
    /// Sends a tus request with `token` instead of the client's, and returns the response's headers.
    pub(crate) async fn tus(
        &self,
        method: Method,
        path: &str,
        mut headers: Vec<(&'static str, String)>,
        body: Option<Bytes>,
        token: Option<Secret>,
    ) -> Result<HeaderMap, Error> {
        headers.push(("tus-resumable", "1.0.0".to_owned()));
        let request = Request {
            method,
            headers,
            body,
            kind: CONTENT_TYPE,
            timeout: Some(TIMEOUT),
            ..Request::get(path, &[])
        };

        let attempt = async |node: &Endpoint| match node.send(&request, token).await {
            Ok(response) => Ok(response.headers().clone()),
            // A node that is draining or full refuses an upload that another one can accept.
            Err(Failure::Refused(error)) if matches!(error.code(), "refused" | "no_space") => {
                Err(Failure::Unserved(error))
            }
            Err(failure) => Err(failure),
        };
        self.with_failover(&request, attempt).await
    }
}
