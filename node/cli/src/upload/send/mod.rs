//! Uploads one file, with retries and failover to other nodes.

mod tus;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU8, Ordering};

use node_base::checksum_files::ChecksumEntry;
use node_base::runtime::blocking;
use node_base::upload_client::{self, Begin, Event, Finished, Source};
use parking_lot::Mutex;
use protocol::error_code::ErrorCode;
use protocol::id::UploadId;
use reqwest::Method;
use serde_json::{Value, json};

use super::super::progress::Progress;
use super::super::{Error, table};
use super::events::ExpectedVideo;
use super::folder::Item;
use super::known_nodes::{Channel, ConnectedNode, KnownNodes};
use super::{RetryTimer, reported};

/// A completed upload, with the node that received it.
pub(super) struct Sent {
    pub(super) finished: Finished,
    pub(super) node: ConnectedNode,
}

/// State that is kept between attempts.
#[derive(Default)]
struct RetryState {
    begin: Begin,
    has_been_fresh: bool,
    /// Whether the cluster was already asked if it has the file.
    has_queried: bool,
    /// Address of the node to use next, from a redirect by another node.
    target: Option<String>,
    /// The node last shown to the user.
    reported: Option<String>,
    /// Set after the first connection, or after a node temporarily refused one. Failures before
    /// that are not retried.
    backoff: Option<RetryTimer>,
    /// The last upload that was opened.
    upload: Arc<Mutex<Option<UploadId>>>,
}

/// Sends the file, and retries until it is complete or the retry time is over.
pub(super) async fn send(
    statuses: &KnownNodes,
    source: &Arc<Source>,
    progress: &Progress,
) -> Result<Sent, Error> {
    let expected = ExpectedVideo::New;
    send_or_fork(statuses, Arc::clone(source), progress, expected, false).await
}

/// Like [`send`]. Farm tasks send a shot's audio at the same time, and take over each other's
/// upload. With `can_fork`, the displaced task starts its own, which the node merges as a duplicate.
pub(super) async fn send_or_fork(
    statuses: &KnownNodes,
    source: Arc<Source>,
    progress: &Progress,
    expected: ExpectedVideo,
    can_fork: bool,
) -> Result<Sent, Error> {
    progress.begin_upload(expected);
    let result = Box::pin(send_with_retries(statuses, source, progress, can_fork)).await;
    progress.end_upload(result.as_ref().ok().map(|sent| sent.finished.video));
    result
}

async fn send_with_retries(
    statuses: &KnownNodes,
    mut source: Arc<Source>,
    progress: &Progress,
    mut can_fork: bool,
) -> Result<Sent, Error> {
    let mut retry = RetryState::default();
    loop {
        let error = match reach(statuses, &source, progress, &mut retry).await {
            Ok(node) => {
                let alive = Arc::new(AtomicBool::new(false));
                let result = attempt(&node, &source, progress, &mut retry, &alive).await;
                if alive.load(Ordering::Relaxed) {
                    retry.begin = Begin::default();
                    retry.backoff = None;
                }
                match result {
                    Ok(finished) => {
                        let node = statuses.receiver(node).await;
                        return Ok(Sent { finished, node });
                    }
                    // The partial upload belongs to an older file of the same name and size: start
                    // again.
                    Err(upload_client::Error::Refused(refused))
                        if refused.code == ErrorCode::FileMismatch && !retry.has_been_fresh =>
                    {
                        (retry.begin.is_fresh, retry.has_been_fresh) = (true, true);
                        continue;
                    }
                    Err(upload_client::Error::Refused(refused))
                        if refused.code == ErrorCode::Superseded && can_fork =>
                    {
                        let nonce = uuid::Uuid::now_v7().to_string();
                        let forked = blocking(move || source.fork(&nonce)).await;
                        source = Arc::new(forked.map_err(|error| reported(&error))?);
                        can_fork = false;
                        continue;
                    }
                    Err(error @ upload_client::Error::Checksum(..)) => {
                        Box::pin(cancel(statuses, &source, progress, &retry)).await;
                        return Err(reported(&error));
                    }
                    Err(upload_client::Error::Elsewhere { node, address }) => {
                        progress.event("elsewhere", json!({ "node": node }));
                        retry.target = Some(address);
                        retry.backoff.get_or_insert_with(RetryTimer::new);
                        continue;
                    }
                    Err(error) => {
                        let is_gone = matches!(&error, upload_client::Error::Refused(refused)
                            if refused.code == ErrorCode::UploadNotFound);
                        // Also retry if the upload no longer exists: the next attempt finds the
                        // video or creates a new upload.
                        if !error.is_retryable() && !is_gone {
                            return Err(reported(&error));
                        }
                        retry.backoff.get_or_insert_with(RetryTimer::new);
                        if matches!(error, upload_client::Error::Broken(_)) {
                            statuses.lose(&node);
                        }
                        reported(&error)
                    }
                }
            }
            Err(error) => error,
        };
        if statuses.may_return(&error) {
            retry.backoff.get_or_insert_with(RetryTimer::new);
        }
        // Do not wait for a node that was never reachable.
        let Some(backoff) = &mut retry.backoff else {
            return Err(error);
        };
        wait_to_retry(backoff, progress, error).await?;
    }
}

/// Removes the unfinished upload of a damaged file, and its video.
async fn cancel(statuses: &KnownNodes, source: &Source, progress: &Progress, retry: &RetryState) {
    let Some(upload) = *retry.upload.lock() else {
        return;
    };
    let (client, path) = (statuses.client(), format!("/uploads/{upload}"));
    let deleted = client.tus(Method::DELETE, &path, Vec::new(), None, source.secret);
    if let Err(error) = deleted.await {
        progress.notice(&format!(
            "The unfinished upload stays until it expires ({error})."
        ));
    }
}

/// Reports `error` and pauses, or returns it if the retry time is over.
pub(super) async fn wait_to_retry(
    backoff: &mut RetryTimer,
    progress: &Progress,
    error: Error,
) -> Result<(), Error> {
    if !backoff.is_left() {
        return Err(error.hint("run the command again later to resume the upload"));
    }
    progress.say("reconnecting");
    if backoff.is_first() {
        progress.notice(&format!(
            "Lost the connection to the node; retrying ({error})"
        ));
    }
    progress.event("retry", json!({ "message": error.to_string() }));
    backoff.pause().await;
    Ok(())
}

/// The result for a file that the project already has.
pub(super) async fn nothing(statuses: &KnownNodes, finished: Finished) -> Result<Sent, Error> {
    let node = statuses.choose(0).await?.node;
    Ok(Sent { finished, node })
}

/// Connects to the target of a redirect if there is one, or else to the best node.
async fn reach(
    statuses: &KnownNodes,
    source: &Source,
    progress: &Progress,
    retry: &mut RetryState,
) -> Result<ConnectedNode, Error> {
    if let Some(address) = retry.target.take() {
        match statuses.go_to(&address, source.size_bytes()).await {
            Ok(node) => {
                show_node(progress, retry, &node, "redirected by the previous node");
                return Ok(node);
            }
            Err(error) => {
                // That node is unreachable from here: upload to another one instead.
                progress.event("retry", json!({ "message": error.to_string() }));
                retry.begin.is_here = true;
            }
        }
    }
    let chosen = statuses.choose(source.size_bytes()).await?;
    if let Some(message) = statuses.take_notice() {
        progress.notice(&message);
        progress.event("warning", json!({ "message": message }));
    }
    show_node(progress, retry, &chosen.node, &chosen.why);
    Ok(chosen.node)
}

/// Shows the node, unless it was shown before. JSON output also has the reason for choosing it.
fn show_node(progress: &Progress, retry: &mut RetryState, node: &ConnectedNode, why: &str) {
    let name = &node.outlook.node;
    progress.to(name);
    if retry.reported.as_ref() == Some(name) {
        return;
    }
    let is_first = retry.reported.replace(name.clone()).is_none();
    progress.event("node", node_event(node, why));
    // Do not name the node if there is only one.
    if !is_first || !node.outlook.peers.is_empty() {
        let rtt_ms = node.rtt().as_secs_f64() * 1000.0;
        progress.notice(&format!("Uploading to {name} (latency {rtt_ms:.1} ms)."));
    }
}

pub(super) fn node_event(node: &ConnectedNode, why: &str) -> Value {
    let rtt_us = u64::try_from(node.rtt().as_micros()).unwrap_or(u64::MAX);
    let protocol = node.connection().map_or("tus", |_| "quic");
    json!({
        "node": node.outlook.node, "site": node.outlook.site, "why": why, "rtt_us": rtt_us,
        "protocol": protocol,
    })
}

pub(super) fn uploaded_event(
    item: &Item,
    size_bytes: u64,
    finished: &Finished,
    node: &ConnectedNode,
) -> Value {
    json!({
        "video": finished.video, "blake3": finished.hash,
        "size_bytes": size_bytes, "was_there": finished.was_there,
        "was_sent": finished.was_sent, "node": node.outlook.node,
        "hash_list": item.checksum.as_ref().and_then(ChecksumEntry::compared),
        "card": item.card, "is_video": !item.is_kept, "storage": finished.storage,
    })
}

async fn attempt(
    node: &ConnectedNode,
    source: &Arc<Source>,
    progress: &Progress,
    retry: &mut RetryState,
    alive: &Arc<AtomicBool>,
) -> Result<Finished, upload_client::Error> {
    let (shown, moved) = (progress.clone(), Arc::clone(alive));
    let copies = Arc::new(AtomicU8::new(0));
    let (shared, opened) = (Arc::clone(source), Arc::clone(&retry.upload));
    let on_event = move |event| {
        // Reopening the upload does not count as progress. Otherwise a node that accepts no data
        // would be retried forever.
        match event {
            Event::Opened { upload, .. } => *opened.lock() = Some(upload),
            _ => moved.store(true, Ordering::Relaxed),
        }
        show(&shown, event, &shared, &copies);
    };
    let connection = match &node.channel {
        Channel::Quic(connection) => connection,
        Channel::Tus { client, .. } => {
            return Box::pin(tus::upload(client, source, retry.begin, on_event)).await;
        }
    };

    if node.outlook.has_same_size_file && !retry.has_queried {
        let known = upload_client::known(connection, source, on_event.clone()).await?;
        retry.has_queried = true;
        if let Some(finished) = known {
            return Ok(finished);
        }
    }
    upload_client::upload(connection, source, retry.begin, on_event).await
}

fn show(progress: &Progress, event: Event, source: &Source, copies_said: &AtomicU8) {
    let size_bytes = source.size_bytes();
    match event {
        Event::Opened {
            upload,
            video,
            resumed_bytes,
            copies,
        } => {
            copies_said.store(copies, Ordering::Relaxed);
            progress.resumed(resumed_bytes);
            progress.event(
                "opened",
                json!({
                    "upload": upload, "video": video, "size_bytes": size_bytes,
                    "resumed_bytes": resumed_bytes, "copies": copies,
                    "sent_bytes": source.sent_bytes(),
                }),
            );
            if resumed_bytes > 0 {
                progress.notice(&format!(
                    "Resuming: {} of {} already uploaded.",
                    table::bytes(resumed_bytes),
                    table::bytes(size_bytes)
                ));
            }
            if copies > 1 {
                progress.notice(&format!(
                    "Writing to {copies} nodes, so the upload can resume if one of them fails."
                ));
            }
        }
        Event::Hashing { done_bytes } => {
            progress.say("checking for duplicates");
            progress.frequent(
                "hashing",
                || json!({ "done_bytes": done_bytes, "size_bytes": size_bytes }),
            );
        }
        Event::Stored { bytes, copies } => {
            let stored_bytes = progress.advance(bytes.into());
            progress.frequent(
                "progress",
                || json!({ "stored_bytes": stored_bytes, "size_bytes": size_bytes, "copies": copies }),
            );
            if copies < copies_said.swap(copies, Ordering::Relaxed) {
                progress.event("copies", json!({ "copies": copies }));
                progress.notice(
                    "The second node is unavailable. If this node also fails, the data sent from now on has to be sent again.",
                );
            }
        }
        Event::Verifying { done_bytes } => {
            progress.say("verifying");
            progress.frequent(
                "verifying",
                || json!({ "done_bytes": done_bytes, "size_bytes": size_bytes }),
            );
        }
    }
}
