//! Pure: webhooks: addresses that are told what happens, and the messages for them.
//!
//! The leader sends the messages of each webhook in order and proposes what the receiver answered, so
//! the next leader goes on where the last one ended. A message may come twice, with the same id.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use bincode::{Decode, Encode};
use protocol::id::{MessageId, ProjectId, WebhookId};
use protocol::time::{Span, Timestamp};
use protocol::webhook::{EventKind, Format};

use super::event::{Event, What};
use crate::Catalog;
use crate::access::users::Rights;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::playback::Secret;

const WEBHOOKS_MAX: usize = 50;
/// Maximum number of messages that wait for one webhook; above it, the oldest are dropped.
const WAITING_MAX: usize = 500;
/// Number of messages of each webhook that are kept after they were sent, to show them.
const DONE_MAX: usize = 50;
const URL_MAX_CHARS: usize = 2_000;
const ERROR_MAX_BYTES: usize = 200;
/// How long messages are signed with the old secret too.
const OLD_SECRET_LASTS: Span = Span::from_secs(24 * 3600);
/// A receiver that fails for this long gets no more messages.
const GIVES_UP_AFTER: Span = Span::from_secs(3 * 24 * 3600);
/// Pauses in seconds after one failure, two, and so on.
const PAUSES_SECS: [u64; 6] = [5, 30, 120, 600, 1_800, 3_600];
/// The answer of a receiver that wants no more messages: 410 Gone.
const GONE: u16 = 410;

/// Where messages are sent. Some receivers have a secret in their address, so `Debug` shows the host
/// only.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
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

/// An address that is told what happens.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Webhook {
    pub id: WebhookId,
    pub url: TargetUrl,
    pub kinds: BTreeSet<EventKind>,
    /// `None`: all projects but sealed ones.
    pub project: Option<ProjectId>,
    pub format: Format,
    pub secret: Secret,
    /// The secret before, and until when messages are signed with it too.
    pub previous: Option<(Secret, Timestamp)>,
    pub created_at: Timestamp,
    /// Why it gets no messages.
    pub off: Option<Off>,
    /// `None` while messages arrive.
    pub failing: Option<Failing>,
    /// Messages that were never sent, because too many waited or it was turned off.
    pub dropped: u64,
}

/// Why a webhook gets no messages. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[repr(u8)]
pub enum Off {
    ByHand = 0,
    /// The receiver answered 410 Gone.
    Gone = 1,
    /// It failed for three days.
    Failing = 2,
    /// It comes from a backup, and may have been removed since.
    Restored = 3,
}

/// Failed attempts since the last message that arrived.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct Failing {
    pub since: Timestamp,
    pub last_at: Timestamp,
    pub tries: u32,
}

/// A message to a webhook.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Delivery {
    pub webhook: WebhookId,
    pub message: MessageId,
    pub event: Event,
    pub state: DeliveryState,
    pub tries: u32,
    /// The last answer, and when it came.
    pub answer: Option<(Timestamp, Answer)>,
}

/// Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[repr(u8)]
pub enum DeliveryState {
    Waiting = 0,
    Sent = 1,
    Dropped = 2,
}

/// What came back. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[repr(u8)]
pub enum Answer {
    /// Status code of HTTP.
    Status(u16) = 0,
    /// There was no answer.
    Error(String) = 1,
}

impl Answer {
    /// Redirections are failures: nobody has checked where they lead.
    pub const fn is_success(&self) -> bool {
        matches!(self, Self::Status(200..=299))
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct CreateWebhook {
    pub webhook: WebhookId,
    pub url: TargetUrl,
    pub kinds: BTreeSet<EventKind>,
    pub project: Option<ProjectId>,
    pub format: Format,
    pub secret: Secret,
}

/// Changes a webhook. Fields that are `None` stay unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct ChangeWebhook {
    pub webhook: WebhookId,
    pub url: Option<TargetUrl>,
    pub kinds: Option<BTreeSet<EventKind>>,
    pub format: Option<Format>,
    pub is_on: Option<bool>,
}

/// What a receiver answered to a message.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Answered {
    pub webhook: WebhookId,
    pub message: MessageId,
    pub answer: Answer,
}

impl Webhook {
    /// When the next message may be sent; `None`: at once.
    pub fn not_before(&self) -> Option<Timestamp> {
        let failing = self.failing?;
        let number = usize::try_from(failing.tries).unwrap_or(usize::MAX);
        let number = number.clamp(1, PAUSES_SECS.len()) - 1;
        Some(failing.last_at + Span::from_secs(PAUSES_SECS[number]))
    }

    fn check(&self) -> Result<(), Rejection> {
        let TargetUrl(url) = &self.url;
        limits::check_line("the webhook's address", url, URL_MAX_CHARS)?;
        let is_web = url.starts_with("https://") || url.starts_with("http://");
        if !is_web || self.url.host().is_empty() {
            return Err(refused("the webhook's address", "not one of the web"));
        }
        if self.kinds.is_empty() || self.kinds.contains(&EventKind::Test) {
            return Err(refused("the list of events", "empty or unknown"));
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

    /// The messages of a webhook, the first one to send first.
    pub fn deliveries(&self, id: WebhookId) -> impl DoubleEndedIterator<Item = &Arc<Delivery>> {
        self.notify.deliveries.get(&id).into_iter().flatten()
    }

    /// The message that a webhook gets next.
    pub fn next_delivery(&self, webhook: &Webhook) -> Option<&Arc<Delivery>> {
        let mut waiting = self.deliveries(webhook.id);
        let next = waiting.find(|one| one.state == DeliveryState::Waiting);
        next.filter(|_| webhook.off.is_none())
    }

    /// Whether an account may see and change the webhooks of a project, or those of all.
    pub fn may_manage_webhooks(&self, rights: &Rights, project: Option<ProjectId>) -> bool {
        project.map_or(rights.is_admin, |project| self.manages(rights, project))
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
            return Err(Rejection::NotFound {
                what: format!("project {project}"),
            });
        }
        limits::at_most(
            "the number of webhooks",
            count(self.notify.webhooks.len() + 1),
            count(WEBHOOKS_MAX),
        )?;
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
        webhook.check()?;
        match command.is_on {
            Some(true) => webhook.off = None,
            Some(false) => webhook.off = webhook.off.or(Some(Off::ByHand)),
            None => {}
        }
        if webhook == old {
            return Ok(Reply::Already);
        }
        // Somebody has taken care of it, so it is tried again at once.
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
        webhook.previous = Some((old, context.at + OLD_SECRET_LASTS));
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
            author: self.name_behind(context),
            what: What::Test,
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
            let place = queue.iter().position(|one| one.message == message)?;
            Some((queue.remove(place)?, queue))
        });
        let Some((delivery, queue)) = found else {
            return Err(Rejection::NotFound {
                what: format!("message {message}"),
            });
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
        // An earlier leader may have sent it too.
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
            } else if context.at.since(failing.since) >= GIVES_UP_AFTER {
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

    /// Queues a message for each webhook that wants to know of an event.
    pub(super) fn tell_webhooks(&mut self, context: &mut Context, event: &Event) {
        let project = self.project(event.project);
        let is_sealed = project.is_some_and(|project| project.is_sealed);
        let wants = |webhook: &&Webhook| {
            let of_project = match webhook.project {
                Some(project) => project == event.project,
                None => !is_sealed,
            };
            of_project && webhook.off.is_none() && webhook.kinds.contains(&event.what.kind())
        };
        let told: Vec<Webhook> = self.webhooks().filter(wants).cloned().collect();
        for mut webhook in told {
            self.enqueue(context, &mut webhook, event.clone());
            self.put_webhook(context, webhook);
        }
    }

    /// Removes the webhooks of a project that is removed.
    pub(crate) fn forget_webhooks_of(&mut self, project: ProjectId) {
        let tables = &mut self.notify;
        let is_its = |webhook: &Webhook| webhook.project == Some(project);
        tables.webhooks.retain(|_, webhook| !is_its(webhook));
        let webhooks = &tables.webhooks;
        tables.deliveries.retain(|id, _| webhooks.contains_key(id));
    }

    /// Turns all webhooks off: one may have been removed since the backup that is being restored.
    pub(crate) fn stop_webhooks(&mut self) {
        let all: Vec<Webhook> = self.webhooks().cloned().collect();
        for mut webhook in all {
            webhook.off = webhook.off.or(Some(Off::Restored));
            self.drop_waiting(&mut webhook);
            self.notify.webhooks.insert(webhook.id, webhook);
        }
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

    /// Drops the oldest messages above the limits, so that a receiver that is gone does not fill the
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
            .ok_or_else(|| Rejection::NotFound {
                what: format!("webhook {id}"),
            })
    }
}

fn check_on(webhook: &Webhook) -> Result<(), Rejection> {
    if webhook.off.is_some() {
        return Err(refused("the webhook", "off; turn it on first"));
    }
    Ok(())
}

fn refused(what: &str, state: &str) -> Rejection {
    Rejection::WrongState {
        what: what.to_owned(),
        state: state.to_owned(),
    }
}
