//! Pure: webhooks and their delivery queues.
//!
//! The leader sends each webhook's messages in order and proposes the receiver's response, so a new
//! leader resumes where the previous one stopped. Delivery is at least once, and a repeated message
//! has the same id.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use protocol::Record;
use protocol::id::{BlobHash, MessageId, ProjectId, UserId, WebhookId};
use protocol::time::{Span, Timestamp};
use protocol::webhook::{EventKind, Format};

use super::event::{Event, EventDetail};
use crate::Catalog;
use crate::access::users::Permissions;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::playback::Secret;
use crate::rejection::Reason;

const WEBHOOKS_MAX: usize = 50;
/// Maximum number of queued messages per webhook. Beyond it, the oldest are dropped.
const WAITING_MAX: usize = 500;
/// Number of finished messages kept per webhook for its delivery log.
const DONE_MAX: usize = 50;
const URL_MAX_CHARS: usize = 2_000;
const ERROR_MAX_BYTES: usize = 200;
/// How long messages are also signed with the old secret after a rotation.
const SECRET_OVERLAP: Span = Span::from_secs(24 * 3600);
/// A webhook that keeps failing for this long is disabled.
const DISABLE_AFTER: Span = Span::from_secs(3 * 24 * 3600);
/// Backoff in seconds after the first failure, the second, and so on.
const BACKOFF_SECS: [u64; 6] = [5, 30, 120, 600, 1_800, 3_600];
/// HTTP 410 Gone, which a receiver returns to stop further messages.
const GONE: u16 = 410;

/// The URL that messages are sent to. Some URLs contain a secret, so `Debug` shows only the host.
#[derive(Clone, PartialEq, Eq, Record)]
pub struct TargetUrl(pub String);

impl TargetUrl {
    /// Host and port.
    pub fn host(&self) -> &str {
        let rest = self.0.split_once("://").map_or("", |(_, rest)| rest);
        let host = rest.split(['/', '?', '#']).next().unwrap_or_default();
        host.rsplit('@').next().unwrap_or_default()
    }
}

impl fmt::Debug for TargetUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "TargetUrl({})", self.host())
    }
}

/// A URL that subscribes to events.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Webhook {
    pub id: WebhookId,
    pub url: TargetUrl,
    pub kinds: BTreeSet<EventKind>,
    /// `None` means all projects except restricted ones.
    pub project: Option<ProjectId>,
    pub format: Format,
    pub secret: Secret,
    /// The previous secret, and the time until which messages are also signed with it.
    pub previous: Option<(Secret, Timestamp)>,
    pub created_at: Timestamp,
    /// Why the webhook is disabled; `None` if it is enabled.
    pub off: Option<Off>,
    /// `None` while deliveries succeed.
    pub failing: Option<Failing>,
    /// Number of messages dropped because the queue was full or the webhook was disabled.
    pub dropped: u64,
    /// Whether it receives the starts and ends of alerts.
    #[since(4)]
    pub alerts: bool,
    #[since(7)]
    pub created_by: Option<UserId>,
    /// The ID of the API token that created it.
    #[since(7)]
    pub created_with: Option<BlobHash>,
}

/// Why a webhook is disabled. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Off {
    ByHand = 0,
    /// The receiver answered 410 Gone.
    Gone = 1,
    /// Deliveries failed for three days.
    Failing = 2,
    /// The webhook was restored from a backup, and may have been deleted after the backup was made.
    Restored = 3,
    /// The user or API token that created it has lost its access, or the role that it needs.
    #[since(7)]
    CreatorLeft = 4,
}

/// Failed attempts since the last successful delivery.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Failing {
    pub since: Timestamp,
    pub last_at: Timestamp,
    pub tries: u32,
}

/// A message to a webhook.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Delivery {
    pub webhook: WebhookId,
    pub message: MessageId,
    pub event: Event,
    pub state: DeliveryState,
    pub tries: u32,
    /// The last response and its time.
    pub answer: Option<(Timestamp, Answer)>,
}

/// The state of a message to a webhook. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum DeliveryState {
    Waiting = 0,
    Sent = 1,
    Dropped = 2,
}

/// The result of a delivery attempt. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Answer {
    /// The HTTP status code.
    Status(u16) = 0,
    /// The request failed without a response.
    Error(String) = 1,
}

impl Answer {
    /// Whether the status is 2xx. A redirect counts as a failure, because its target has not been
    /// checked.
    pub const fn is_success(&self) -> bool {
        matches!(self, Self::Status(200..=299))
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CreateWebhook {
    pub webhook: WebhookId,
    pub url: TargetUrl,
    pub kinds: BTreeSet<EventKind>,
    pub project: Option<ProjectId>,
    pub format: Format,
    pub secret: Secret,
    #[since(4)]
    pub alerts: bool,
}

/// Changes a webhook. Fields that are `None` stay unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ChangeWebhook {
    pub webhook: WebhookId,
    pub url: Option<TargetUrl>,
    pub kinds: Option<BTreeSet<EventKind>>,
    pub format: Option<Format>,
    pub is_on: Option<bool>,
    #[since(4)]
    pub alerts: Option<bool>,
}

/// Records a receiver's response to a message.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Answered {
    pub webhook: WebhookId,
    pub message: MessageId,
    pub answer: Answer,
}

impl Webhook {
    /// Earliest time for the next delivery attempt; `None` means immediately.
    pub fn not_before(&self) -> Option<Timestamp> {
        let failing = self.failing?;
        let number = usize::try_from(failing.tries).unwrap_or(usize::MAX);
        let number = number.clamp(1, BACKOFF_SECS.len()) - 1;
        Some(failing.last_at + Span::from_secs(BACKOFF_SECS[number]))
    }

    fn check(&self) -> Result<(), Rejection> {
        let TargetUrl(url) = &self.url;
        limits::check_line("the webhook URL", url, URL_MAX_CHARS)?;
        let is_web = url.starts_with("https://") || url.starts_with("http://");
        if !is_web || self.url.host().is_empty() {
            return Err(Reason::InvalidWebhookUrl.into());
        }
        if (self.kinds.is_empty() && !self.alerts) || self.kinds.contains(&EventKind::Test) {
            return Err(Reason::NoWebhookEvents.into());
        }
        Ok(())
    }
}

impl Catalog {
    pub fn webhook(&self, id: WebhookId) -> Option<&Webhook> {
        self.notify.webhooks.get(&id)
    }

    pub fn webhooks(&self) -> impl Iterator<Item = &Webhook> {
        self.notify.webhooks.values()
    }

    pub(crate) fn has_webhooks(&self) -> bool {
        !self.notify.webhooks.is_empty()
    }

    /// The messages of a webhook, in sending order.
    pub fn deliveries(&self, id: WebhookId) -> impl DoubleEndedIterator<Item = &Arc<Delivery>> {
        self.notify.deliveries.get(&id).into_iter().flatten()
    }

    /// The next message to send to a webhook.
    pub fn next_delivery(&self, webhook: &Webhook) -> Option<&Arc<Delivery>> {
        let mut waiting = self.deliveries(webhook.id);
        let next = waiting.find(|one| one.state == DeliveryState::Waiting);
        next.filter(|_| webhook.off.is_none())
    }

    /// Whether an account can view and change the webhooks of a project, or the cluster-wide ones
    /// if `project` is `None`.
    pub fn can_manage_webhooks(
        &self,
        permissions: &Permissions,
        project: Option<ProjectId>,
    ) -> bool {
        project.map_or(permissions.is_admin, |project| {
            self.manages(permissions, project)
        })
    }

    pub(super) fn create_webhook(
        &mut self,
        context: &mut Context,
        command: CreateWebhook,
    ) -> Result<Reply, Rejection> {
        if self.webhook(command.webhook).is_some() {
            return Ok(Reply::Already);
        }
        if let Some(project) = command.project
            && project != ProjectId::LIBRARY
            && self.project(project).is_none()
        {
            return Err(Rejection::not_found(format!("project {project}")));
        }
        limits::at_most(
            "the number of webhooks",
            count(self.notify.webhooks.len() + 1),
            count(WEBHOOKS_MAX),
        )?;
        let (created_by, created_with) = self.calling_creator(context);
        let webhook = Webhook {
            id: command.webhook,
            url: command.url,
            kinds: command.kinds,
            project: command.project,
            format: command.format,
            secret: command.secret,
            previous: None,
            created_at: context.at,
            off: None,
            failing: None,
            dropped: 0,
            alerts: command.alerts,
            created_by: created_by.filter(|_| self.level.disables_with_creator()),
            created_with,
        };
        webhook.check()?;
        self.put_webhook(context, webhook);
        Ok(Reply::Done)
    }

    pub(super) fn change_webhook(
        &mut self,
        context: &mut Context,
        command: ChangeWebhook,
    ) -> Result<Reply, Rejection> {
        let old = self.webhook_or_refuse(command.webhook)?;
        let mut webhook = old.clone();
        webhook.url = command.url.unwrap_or(webhook.url);
        webhook.kinds = command.kinds.unwrap_or(webhook.kinds);
        webhook.format = command.format.unwrap_or(webhook.format);
        webhook.alerts = command.alerts.unwrap_or(webhook.alerts);
        webhook.check()?;
        if webhook.url != old.url && self.level.disables_with_creator() {
            (webhook.created_by, webhook.created_with) = self.calling_creator(context);
        }
        match command.is_on {
            Some(true) => {
                webhook.off = None;
                (webhook.created_by, webhook.created_with) = self.next_creator(context, &webhook);
            }
            Some(false) => webhook.off = webhook.off.or(Some(Off::ByHand)),
            None => {}
        }
        if webhook == old {
            return Ok(Reply::Already);
        }
        // The change may have fixed the problem, so reset the backoff.
        webhook.failing = None;
        if webhook.off.is_some() {
            self.drop_waiting(&mut webhook);
        }
        self.put_webhook(context, webhook);
        Ok(Reply::Done)
    }

    pub(super) fn delete_webhook(
        &mut self,
        context: &mut Context,
        id: WebhookId,
    ) -> Result<Reply, Rejection> {
        self.webhook_or_refuse(id)?;
        self.notify.webhooks.remove(&id);
        self.notify.deliveries.remove(&id);
        context.wake(Effect::WebhooksChanged);
        Ok(Reply::Done)
    }

    pub(super) fn replace_webhook_secret(
        &mut self,
        context: &mut Context,
        id: WebhookId,
        secret: Secret,
    ) -> Result<Reply, Rejection> {
        let mut webhook = self.webhook_or_refuse(id)?;
        if webhook.secret == secret {
            return Ok(Reply::Already);
        }
        let old = std::mem::replace(&mut webhook.secret, secret);
        webhook.previous = Some((old, context.at + SECRET_OVERLAP));
        self.put_webhook(context, webhook);
        Ok(Reply::Done)
    }

    pub(super) fn test_webhook(
        &mut self,
        context: &mut Context,
        id: WebhookId,
    ) -> Result<Reply, Rejection> {
        let mut webhook = self.webhook_or_refuse(id)?;
        check_on(&webhook)?;
        let event = Event {
            at: context.at,
            project: webhook.project.unwrap_or_default(),
            video: None,
            subject: String::new(),
            author: self.caller_name(context),
            what: EventDetail::Test,
        };
        webhook.failing = None;
        self.enqueue(context, &mut webhook, event);
        self.put_webhook(context, webhook);
        Ok(Reply::Done)
    }

    pub(super) fn send_again(
        &mut self,
        context: &mut Context,
        id: WebhookId,
        message: MessageId,
    ) -> Result<Reply, Rejection> {
        let mut webhook = self.webhook_or_refuse(id)?;
        check_on(&webhook)?;
        let found = self.notify.deliveries.get_mut(&id).and_then(|queue| {
            let index = queue.iter().position(|one| one.message == message)?;
            Some((queue.remove(index)?, queue))
        });
        let Some((delivery, queue)) = found else {
            return Err(Rejection::not_found(format!("message {message}")));
        };
        let mut delivery = Arc::unwrap_or_clone(delivery);
        delivery.state = DeliveryState::Waiting;
        queue.push_back(Arc::new(delivery));
        webhook.failing = None;
        self.trim(&mut webhook);
        self.put_webhook(context, webhook);
        Ok(Reply::Done)
    }

    pub(super) fn webhook_answered(&mut self, context: &mut Context, command: Answered) -> Reply {
        let Answered {
            webhook: id,
            message,
            mut answer,
        } = command;
        let Ok(mut webhook) = self.webhook_or_refuse(id) else {
            return Reply::Already;
        };
        let Some(queue) = self.notify.deliveries.get_mut(&id) else {
            return Reply::Already;
        };
        // Ignore the response unless the message is still queued. A previous leader may already
        // have delivered it.
        let is_it = |one: &&mut Arc<Delivery>| {
            one.message == message && one.state == DeliveryState::Waiting
        };
        let Some(delivery) = queue.iter_mut().find(is_it) else {
            return Reply::Already;
        };
        if let Answer::Error(text) = &mut answer {
            limits::cut(text, ERROR_MAX_BYTES);
        }
        let delivery = Arc::make_mut(delivery);
        delivery.tries = delivery.tries.saturating_add(1);
        if answer.is_success() {
            delivery.state = DeliveryState::Sent;
            webhook.failing = None;
        } else {
            let failing = webhook.failing.get_or_insert(Failing {
                since: context.at,
                last_at: context.at,
                tries: 0,
            });
            failing.last_at = context.at;
            failing.tries = failing.tries.saturating_add(1);
            if answer == Answer::Status(GONE) {
                webhook.off = Some(Off::Gone);
            } else if context.at.since(failing.since) >= DISABLE_AFTER {
                webhook.off = Some(Off::Failing);
            }
        }
        delivery.answer = Some((context.at, answer));
        if webhook.off.is_some() {
            self.drop_waiting(&mut webhook);
        }
        self.trim(&mut webhook);
        self.put_webhook(context, webhook);
        Reply::Done
    }

    /// Queues a message for each webhook that subscribes to the event.
    pub(super) fn queue_webhook_messages(&mut self, context: &mut Context, event: &Event) {
        let project = self.project(event.project);
        let is_restricted = project.is_some_and(|project| project.is_restricted);
        let is_subscribed = |webhook: &&Webhook| {
            if matches!(event.what, EventDetail::Alert { .. }) {
                return webhook.alerts && webhook.project.is_none() && webhook.off.is_none();
            }
            let of_project = match webhook.project {
                Some(project) => project == event.project,
                None => !is_restricted,
            };
            of_project && webhook.off.is_none() && webhook.kinds.contains(&event.what.kind())
        };
        let subscribed: Vec<Webhook> = self.webhooks().filter(is_subscribed).cloned().collect();
        for mut webhook in subscribed {
            self.enqueue(context, &mut webhook, event.clone());
            self.put_webhook(context, webhook);
        }
    }

    /// Removes the webhooks of a removed project.
    pub(crate) fn forget_webhooks_of(&mut self, project: ProjectId) {
        let tables = &mut *self.notify;
        let is_its = |webhook: &Webhook| webhook.project == Some(project);
        tables.webhooks.retain(|_, webhook| !is_its(webhook));
        let webhooks = &tables.webhooks;
        tables.deliveries.retain(|id, _| webhooks.contains_key(id));
    }

    /// Disables all webhooks after a restore, because any of them may have been deleted since the
    /// backup.
    pub(crate) fn disable_all_webhooks(&mut self) {
        let all: Vec<Webhook> = self.webhooks().cloned().collect();
        for mut webhook in all {
            webhook.off = webhook.off.or(Some(Off::Restored));
            self.drop_waiting(&mut webhook);
            self.notify.webhooks.insert(webhook.id, webhook);
        }
    }

    pub(crate) fn disable_orphaned_webhook(&mut self, context: &mut Context, mut webhook: Webhook) {
        webhook.off = Some(Off::CreatorLeft);
        self.drop_waiting(&mut webhook);
        self.put_webhook(context, webhook);
    }

    fn enqueue(&mut self, context: &mut Context, webhook: &mut Webhook, event: Event) {
        let delivery = Delivery {
            webhook: webhook.id,
            message: context.message_id(),
            event,
            state: DeliveryState::Waiting,
            tries: 0,
            answer: None,
        };
        let queue = self.notify.deliveries.entry(webhook.id).or_default();
        queue.push_back(Arc::new(delivery));
        self.trim(webhook);
    }

    /// Drops the oldest messages beyond the limits, so that a dead receiver cannot fill the
    /// catalogue.
    fn trim(&mut self, webhook: &mut Webhook) {
        let Some(queue) = self.notify.deliveries.get_mut(&webhook.id) else {
            return;
        };
        let is_waiting = |one: &Arc<Delivery>| one.state == DeliveryState::Waiting;
        let waiting = queue.iter().filter(|one| is_waiting(one)).count();
        let mut surplus = waiting.saturating_sub(WAITING_MAX);
        let mut surplus_done = (queue.len() - waiting).saturating_sub(DONE_MAX);
        webhook.dropped += count(surplus);
        if surplus + surplus_done == 0 {
            return;
        }
        queue.retain(|one| {
            let left = if is_waiting(one) {
                &mut surplus
            } else {
                &mut surplus_done
            };
            let is_surplus = *left > 0;
            *left = left.saturating_sub(1);
            !is_surplus
        });
    }

    fn drop_waiting(&mut self, webhook: &mut Webhook) {
        for delivery in self
            .notify
            .deliveries
            .get_mut(&webhook.id)
            .into_iter()
            .flatten()
        {
            if delivery.state == DeliveryState::Waiting {
                Arc::make_mut(delivery).state = DeliveryState::Dropped;
                webhook.dropped += 1;
            }
        }
        self.trim(webhook);
    }

    fn put_webhook(&mut self, context: &mut Context, webhook: Webhook) {
        self.notify.webhooks.insert(webhook.id, webhook);
        context.wake(Effect::WebhooksChanged);
    }

    fn webhook_or_refuse(&self, id: WebhookId) -> Result<Webhook, Rejection> {
        self.webhook(id)
            .cloned()
            .ok_or_else(|| Rejection::not_found(format!("webhook {id}")))
    }
}

fn check_on(webhook: &Webhook) -> Result<(), Rejection> {
    if webhook.off.is_some() {
        return Err(Rejection::wrong_state(
            "the webhook",
            "disabled; enable it first",
        ));
    }
    Ok(())
}
