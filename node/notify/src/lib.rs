//! Notifications: the leader sends webhook messages and email.
//!
//! Queued messages and their responses are stored in the catalogue. A new leader therefore resumes
//! where the old one stopped, and at worst sends one message per webhook twice.

mod http;
pub mod mail;
mod mail_template;
mod mailer;
mod oauth;
mod retry_after;
mod secret;
mod smtp;
pub mod unsubscribe;
mod webhook_payload;
mod webhook_sender;
mod webhook_target;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::notify::NotifyCommand;
use catalog::notify::event::Event;
use catalog::notify::webhook::{Answered, Webhook};
use catalog::{Catalog, Command, Effect};
use coordinator::raft::Handle;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
pub use http::Proxy;
pub use mailer::Mailer;
use node_base::config::PublicUrl;
use protocol::id::{MessageId, WebhookId};
use protocol::time::Timestamp;
use tokio::sync::broadcast;
use tokio::sync::broadcast::error::RecvError;
use tokio_util::sync::CancellationToken;
use tracing::warn;
pub use webhook_payload::secret_text;
use webhook_sender::Attempt;
pub use webhook_sender::Sender;

/// Maximum interval between polls of the catalogue, to notice when this node becomes the leader.
const TICK: Duration = Duration::from_secs(5);
/// Retry delay and number of attempts for recording a response in the catalogue.
const REPORT_PAUSE: Duration = Duration::from_secs(2);
const REPORT_TRIES: u32 = 30;

/// A message that is about to be sent.
#[derive(Debug)]
struct Outgoing {
    webhook: Webhook,
    message: MessageId,
    event: Event,
}

/// Sends webhook messages while this node is the leader. `page` is the URL of the web UI.
pub async fn run(
    catalog: Handle,
    sender: Sender,
    page: Option<PublicUrl>,
    shutdown: CancellationToken,
) {
    let mut effects = catalog.effects();
    let mut sending = FuturesUnordered::new();
    // Send one message per webhook at a time, to keep them in order.
    let mut busy: BTreeSet<WebhookId> = BTreeSet::new();
    // The last `Retry-After` of each webhook. A new leader doesn't know it, and uses the backoff.
    let mut retry_times: BTreeMap<WebhookId, Timestamp> = BTreeMap::new();
    loop {
        let mut pause = TICK;
        if catalog.is_leader() && catalog.is_clock_confirmed() {
            let now = catalog.now();
            retry_times.retain(|_, at| *at > now);
            for (outgoing, backoff) in catalog.read(|catalog| next(catalog, &busy)) {
                let retry_at = retry_times.get(&outgoing.webhook.id).copied();
                let not_before = next_attempt(backoff, retry_at);
                if let Some(later) = not_before.filter(|at| *at > now) {
                    let wait = Duration::from_millis(later.since(now).as_millis());
                    pause = pause.min(wait);
                } else {
                    busy.insert(outgoing.webhook.id);
                    sending.push(deliver(&catalog, &sender, page.as_ref(), outgoing));
                }
            }
        }
        tokio::select! {
            () = shutdown.cancelled() => return,
            Some((webhook, retry_at)) = sending.next() => {
                busy.remove(&webhook);
                retry_times.remove(&webhook);
                retry_times.extend(retry_at.map(|at| (webhook, at)));
            }
            () = changed(&mut effects) => {}
            () = tokio::time::sleep(pause) => {}
        }
    }
}

/// The next message of each idle webhook, with the earliest time to send it.
fn next(catalog: &Catalog, busy: &BTreeSet<WebhookId>) -> Vec<(Outgoing, Option<Timestamp>)> {
    let idle = catalog
        .webhooks()
        .filter(|webhook| !busy.contains(&webhook.id));
    let next = idle.filter_map(|webhook| {
        let delivery = catalog.next_delivery(webhook)?;
        let outgoing = Outgoing {
            webhook: webhook.clone(),
            message: delivery.message,
            event: delivery.event.clone(),
        };
        Some((outgoing, webhook.not_before()))
    });
    next.collect()
}

/// The earliest time for the next attempt. `Retry-After` only extends a backoff, so a test message,
/// which resets the backoff, is still sent immediately.
fn next_attempt(backoff: Option<Timestamp>, retry_at: Option<Timestamp>) -> Option<Timestamp> {
    backoff.map(|at| at.max(retry_at.unwrap_or(at)))
}

/// Waits until webhooks or their messages change.
async fn changed(effects: &mut broadcast::Receiver<Effect>) {
    loop {
        match effects.recv().await {
            Ok(Effect::WebhooksChanged) | Err(RecvError::Lagged(_)) => return,
            Ok(_) => {}
            Err(RecvError::Closed) => std::future::pending().await,
        }
    }
}

/// Sends one message and records the response. Also returns the time in its `Retry-After` header.
async fn deliver(
    catalog: &Handle,
    sender: &Sender,
    page: Option<&PublicUrl>,
    outgoing: Outgoing,
) -> (WebhookId, Option<Timestamp>) {
    let Outgoing {
        webhook,
        message,
        event,
    } = outgoing;
    let page = page.map(PublicUrl::as_str);
    let body = catalog.read(|catalog| webhook_payload::body(catalog, &event, webhook.format, page));
    let body = body.expect("such a message is valid JSON");
    let now = catalog.now();
    let Attempt { answer, retry_at } = sender.send(&webhook, message, body, now).await;
    if !answer.is_success() {
        let host = webhook.url.host();
        warn!(webhook = %webhook.id, host, ?answer, "webhook delivery failed");
    }
    let answered = NotifyCommand::Answered(Box::new(Answered {
        webhook: webhook.id,
        message,
        answer,
    }));
    // Retry, because a message without a recorded response would be resent immediately.
    for _ in 0..REPORT_TRIES {
        let command = Command::Notify(answered.clone());
        match catalog.propose(Caller::Node, command).await {
            Ok(_) => break,
            Err(error) => warn!(%error, "cannot record the response of a webhook yet"),
        }
        tokio::time::sleep(REPORT_PAUSE).await;
    }
    (webhook.id, retry_at)
}

#[cfg(test)]
mod tests;
