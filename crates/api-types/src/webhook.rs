//! Pure: HTTP bodies for webhooks.

use std::fmt;

use protocol::id::{MessageId, ProjectId, VideoId, WebhookId};
use protocol::time::Timestamp;
use protocol::webhook::{EventKind, Format};
use serde::{Deserialize, Serialize};

/// A webhook: a URL that receives event notifications.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Webhook {
    pub id: WebhookId,
    pub url: String,
    pub kinds: Vec<EventKind>,
    /// Whether it receives `alert.started` and `alert.ended`.
    pub alerts: bool,
    /// `null` means all projects except restricted ones.
    pub project: Option<ProjectId>,
    pub format: Format,
    pub created_at: Timestamp,
    /// Why the webhook is disabled; `null` while it is enabled.
    pub off: Option<WebhookOff>,
    /// Number of queued messages.
    pub waiting: u64,
    /// Number of messages that were never sent.
    pub dropped: u64,
    /// When deliveries started to fail; `null` while they succeed.
    pub failing_since: Option<Timestamp>,
    /// Time of the next retry, if the last attempt failed.
    pub next_try_at: Option<Timestamp>,
    /// Messages are also signed with the previous secret until this time.
    pub previous_secret_until: Option<Timestamp>,
}

/// Why a webhook is disabled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum WebhookOff {
    ByHand,
    /// The receiver responded with 410 Gone.
    Gone,
    /// Deliveries failed for three days.
    Failing,
    /// The webhook was restored from a backup, and might have been deleted after the backup was
    /// made.
    Restored,
    /// The user who created it no longer has access. Enabling it makes you its creator.
    CreatorLeft,
}

impl WebhookOff {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::ByHand => "disabled",
            Self::Gone => "disabled: the receiver returned 410 Gone",
            Self::Failing => "disabled: deliveries failed for three days",
            Self::Restored => "disabled: restored from a backup",
            Self::CreatorLeft => "disabled: its creator lost access",
        }
    }
}

/// The webhook to create.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewWebhook {
    pub url: String,
    /// The event types to send. Defaults to all, or to none if `alerts` is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kinds: Option<Vec<EventKind>>,
    /// If left out, the webhook covers all projects except restricted ones. Only administrators can
    /// create such a webhook.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<ProjectId>,
    #[serde(default)]
    pub format: Format,
    /// Whether to send `alert.started` and `alert.ended`. Only for a webhook without a project.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub alerts: bool,
}

/// Redacted, because some webhook URLs contain a secret.
impl fmt::Debug for NewWebhook {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NewWebhook").finish_non_exhaustive()
    }
}

/// Changes to a webhook; fields that are left out keep their value.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct WebhookChange {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kinds: Option<Vec<EventKind>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub format: Option<Format>,
    /// Enables or disables the webhook. A re-enabled webhook receives only new events.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_on: Option<bool>,
    /// Whether to send `alert.started` and `alert.ended`. Only for a webhook without a project.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alerts: Option<bool>,
}

/// Redacted like [`NewWebhook`].
impl fmt::Debug for WebhookChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WebhookChange").finish_non_exhaustive()
    }
}

/// A webhook with its new secret, which is returned only once.
#[derive(Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct WebhookSecret {
    pub webhook: Webhook,
    /// The secret with which the receiver verifies signatures, in the form `whsec_…`.
    pub secret: String,
}

/// Redacted, so that the secret never appears in a log.
impl fmt::Debug for WebhookSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WebhookSecret")
            .field("webhook", &self.webhook.id)
            .finish_non_exhaustive()
    }
}

/// A message to a webhook.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct WebhookDelivery {
    /// The message's `webhook-id`, which stays the same on retries.
    pub id: MessageId,
    pub kind: EventKind,
    /// The message's `type`. It equals `kind`, except that `kind` is `webhook.test` for alerts.
    pub event: Option<String>,
    /// When the event occurred.
    pub at: Timestamp,
    /// File name of the video, title of the review link, or summary of the alert.
    pub subject: String,
    pub video: Option<VideoId>,
    pub state: WebhookDeliveryState,
    pub tries: u32,
    /// When the last attempt ended.
    pub answered_at: Option<Timestamp>,
    /// HTTP status of the last response.
    pub status: Option<u16>,
    /// Why there was no response.
    pub error: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum WebhookDeliveryState {
    Waiting,
    Sent,
    /// Never sent, because the webhook was disabled.
    Dropped,
}

impl WebhookDeliveryState {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Waiting => "waiting",
            Self::Sent => "sent",
            Self::Dropped => "not sent",
        }
    }
}
