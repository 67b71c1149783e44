//! Pure: notifications by webhook and email, and their queues.

pub mod alert;
pub mod event;
pub mod mail;
mod mention;
pub mod webhook;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use protocol::Record;
use protocol::cluster::alert::Alert;
use protocol::id::{MessageId, UserId, WebhookId};
use protocol::role::MailChoice;

use crate::Catalog;
use crate::context::Context;
use crate::outcome::{Rejection, Reply};
use crate::playback::Secret;
use alert::{AlertChange, AlertCommand, AlertTables};
use mail::{MailTables, Notice};
use webhook::{Answered, ChangeWebhook, CreateWebhook, Delivery, Webhook};

/// Changes to webhooks and email. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum NotifyCommand {
    CreateWebhook(Box<CreateWebhook>) = 0,
    ChangeWebhook(Box<ChangeWebhook>) = 1,
    DeleteWebhook {
        webhook: WebhookId,
    } = 2,
    /// Rotates the signing secret. For one day, messages are also signed with the old one.
    ReplaceSecret {
        webhook: WebhookId,
        secret: Secret,
    } = 3,
    /// Sends an empty test message.
    Test {
        webhook: WebhookId,
    } = 4,
    SendAgain {
        webhook: WebhookId,
        message: MessageId,
    } = 5,
    /// Records a receiver's response. Proposed by the leader, which sends the messages.
    Answered(Box<Answered>) = 6,
    /// Records whether the cluster can send email. Proposed by the leader, which sends it.
    SetMail {
        is_on: bool,
        /// Signs unsubscribe links. Stored only if there is no key yet.
        key: Secret,
    } = 7,
    ChooseMail {
        user: UserId,
        choice: MailChoice,
    } = 8,
    /// Records that an email was sent with the notifications up to `last`.
    Mailed {
        user: UserId,
        last: MessageId,
    } = 9,
    #[since(4)]
    Alert(AlertCommand) = 10,
}

/// A record of a snapshot. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum NotifyRecord {
    Webhook(Box<Webhook>) = 0,
    /// A message to a webhook. A snapshot stores these in sending order.
    Delivery(Box<Delivery>) = 1,
    /// Whether the cluster can send email, and the key that signs unsubscribe links.
    Mail {
        is_on: bool,
        key: Secret,
    } = 2,
    MailChoice {
        user: UserId,
        choice: MailChoice,
    } = 3,
    Notice(Box<Notice>) = 4,
    #[since(4)]
    Alert(Box<Alert>) = 5,
    #[since(4)]
    AlertChange(Box<AlertChange>) = 6,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct NotifyTables {
    webhooks: BTreeMap<WebhookId, Webhook>,
    /// The messages of each webhook, in sending order.
    deliveries: BTreeMap<WebhookId, VecDeque<Arc<Delivery>>>,
    mail: MailTables,
    alerts: AlertTables,
}

impl NotifyTables {
    pub(super) fn records(&self) -> impl Iterator<Item = NotifyRecord> {
        let webhooks = self.webhooks.values().cloned();
        let deliveries = self.deliveries.values().flatten();
        let deliveries = deliveries.map(|one| NotifyRecord::Delivery(Box::new((**one).clone())));
        webhooks
            .map(|webhook| NotifyRecord::Webhook(Box::new(webhook)))
            .chain(deliveries)
            .chain(self.mail.records())
            .chain(self.alerts.records())
    }

    pub(super) fn load(&mut self, record: NotifyRecord) {
        match record {
            NotifyRecord::Webhook(webhook) => {
                self.webhooks.insert(webhook.id, *webhook);
            }
            NotifyRecord::Delivery(delivery) => {
                let of_webhook = self.deliveries.entry(delivery.webhook).or_default();
                of_webhook.push_back(Arc::from(delivery));
            }
            NotifyRecord::Mail { is_on, key } => {
                self.mail.is_on = is_on;
                self.mail.key = Some(key);
            }
            NotifyRecord::MailChoice { user, choice } => {
                self.mail.choices.insert(user, choice);
            }
            NotifyRecord::Notice(notice) => {
                let of_user = self.mail.notices.entry(notice.user).or_default();
                of_user.push(Arc::from(notice));
            }
            NotifyRecord::Alert(alert) => self.alerts.insert(*alert),
            NotifyRecord::AlertChange(change) => self.alerts.unmailed.push(*change),
        }
    }
}

impl Catalog {
    pub(super) fn change_notify(
        &mut self,
        context: &mut Context,
        command: NotifyCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            NotifyCommand::CreateWebhook(command) => self.create_webhook(context, *command),
            NotifyCommand::ChangeWebhook(command) => self.change_webhook(context, *command),
            NotifyCommand::DeleteWebhook { webhook } => self.delete_webhook(context, webhook),
            NotifyCommand::ReplaceSecret { webhook, secret } => {
                self.replace_webhook_secret(context, webhook, secret)
            }
            NotifyCommand::Test { webhook } => self.test_webhook(context, webhook),
            NotifyCommand::SendAgain { webhook, message } => {
                self.send_again(context, webhook, message)
            }
            NotifyCommand::Answered(command) => Ok(self.webhook_answered(context, *command)),
            NotifyCommand::SetMail { is_on, key } => Ok(self.set_mail(is_on, key)),
            NotifyCommand::ChooseMail { user, choice } => self.choose_mail(user, choice),
            NotifyCommand::Mailed { user, last } => Ok(self.mailed(user, last)),
            NotifyCommand::Alert(command) => Ok(self.change_alert(context, command)),
        }
    }
}
