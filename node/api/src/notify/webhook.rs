//! Serves `/api/v1/webhooks`: URLs that receive event notifications.

use api_types::Page;
use api_types::problem::Problem;
use api_types::webhook::{
    NewWebhook, Webhook, WebhookChange, WebhookDelivery, WebhookDeliveryState, WebhookOff,
    WebhookSecret,
};
use axum::extract::{Path, State};
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::notify::NotifyCommand;
use catalog::notify::webhook::{
    Answer, ChangeWebhook, CreateWebhook, Delivery, DeliveryState, Off, TargetUrl, Webhook as Known,
};
use catalog::playback::Secret;
use catalog::{Catalog, Command};
use node_base::authority;
use protocol::id::{MessageId, ProjectId, WebhookId};
use protocol::webhook::EventKind;

use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::extract::{Id, Json};
use crate::server::idempotency_header::new_id;
use crate::state::Api;

fn shown(catalog: &Catalog, webhook: &Known) -> Webhook {
    let messages = catalog.deliveries(webhook.id);
    let waiting = messages.filter(|one| one.state == DeliveryState::Waiting);
    let previous = webhook.previous.as_ref().map(|(_, until)| *until);
    Webhook {
        id: webhook.id,
        url: webhook.url.0.clone(),
        kinds: webhook.kinds.iter().copied().collect(),
        alerts: webhook.alerts,
        project: webhook.project,
        format: webhook.format,
        created_at: webhook.created_at,
        off: webhook.off.map(|off| match off {
            Off::ByHand => WebhookOff::ByHand,
            Off::Gone => WebhookOff::Gone,
            Off::Failing => WebhookOff::Failing,
            Off::Restored => WebhookOff::Restored,
            Off::CreatorLeft => WebhookOff::CreatorLeft,
        }),
        waiting: waiting.count() as u64,
        dropped: webhook.dropped,
        failing_since: webhook.failing.map(|failing| failing.since),
        next_try_at: webhook.not_before().filter(|_| webhook.off.is_none()),
        previous_secret_until: previous.filter(|until| catalog.at() < *until),
    }
}

fn delivery(delivery: &Delivery) -> WebhookDelivery {
    let (status, error) = match &delivery.answer {
        Some((_, Answer::Status(status))) => (Some(*status), None),
        Some((_, Answer::Error(error))) => (None, Some(error.clone())),
        None => (None, None),
    };
    WebhookDelivery {
        id: delivery.message,
        kind: delivery.event.what.kind(),
        event: Some(delivery.event.what.name().to_owned()),
        at: delivery.event.at,
        subject: delivery.event.subject.clone(),
        video: delivery.event.video,
        state: match delivery.state {
            DeliveryState::Waiting => WebhookDeliveryState::Waiting,
            DeliveryState::Sent => WebhookDeliveryState::Sent,
            DeliveryState::Dropped => WebhookDeliveryState::Dropped,
        },
        tries: delivery.tries,
        answered_at: delivery.answer.as_ref().map(|(at, _)| *at),
        status,
        error,
    }
}

/// Reads a webhook that the account can manage. Any other webhook is reported as not found.
fn read_webhook<T>(
    api: &Api,
    access: &Access,
    id: WebhookId,
    read_webhook: impl FnOnce(&Catalog, &Known) -> T,
) -> Result<T, Error> {
    let found = api.catalog.read(|catalog| {
        let webhook = catalog.webhook(id);
        let may = |webhook: &&Known| catalog.can_manage_webhooks(&access.0, webhook.project);
        webhook
            .filter(may)
            .map(|webhook| read_webhook(catalog, webhook))
    });
    found.ok_or_else(|| Error::webhook_not_found(id))
}

/// Alerts concern the whole cluster, so a project's managers can't subscribe to them.
fn check_alerts(alerts: bool, project: Option<ProjectId>) -> Result<(), Error> {
    if alerts && project.is_some() {
        let detail = "A project's webhook can't receive alerts. An administrator can create one without a project.";
        return Err(Error::not_allowed(detail));
    }
    Ok(())
}

async fn propose(api: &Api, caller: Caller, command: NotifyCommand) -> Result<(), Error> {
    api.catalog
        .propose(caller, Command::Notify(command))
        .await?;
    Ok(())
}

/// A webhook secret consists of 24 random bytes followed by a tag that identifies the request. This
/// is the tag's offset.
const TAG_START: usize = 24;

/// A new secret. Its tag is the same when a request is retried under its idempotency key, so a retry
/// can recognise the secret that the first attempt stored.
fn new_secret() -> Result<Secret, Error> {
    let mut secret =
        authority::random_secret().map_err(|error| Error::internal("generate a secret", &error))?;
    secret[TAG_START..].copy_from_slice(&new_id().as_bytes()[8..]);
    Ok(Secret(secret))
}

/// List the webhooks that you can manage, oldest first
#[utoipa::path(get, path = "/api/v1/webhooks", tag = "webhooks",
    responses((status = 200, body = Page<Webhook>)))]
pub(crate) async fn list(State(api): State<Api>, access: Access) -> Json<Page<Webhook>> {
    let mut items: Vec<Webhook> = api.catalog.read(|catalog| {
        let may = |webhook: &&Known| catalog.can_manage_webhooks(&access.0, webhook.project);
        let mine = catalog.webhooks().filter(may);
        mine.map(|webhook| shown(catalog, webhook)).collect()
    });
    // Sort by creation time, because ids that are derived from idempotency keys are not in
    // chronological order.
    items.sort_by_key(|webhook| webhook.created_at);
    Json(Page {
        total: items.len() as u64,
        items,
        next_cursor: None,
    })
}

/// Create a webhook
///
/// Messages follow Standard Webhooks 1.0. The signing secret is returned only in this response.
#[utoipa::path(post, path = "/api/v1/webhooks", tag = "webhooks", request_body = NewWebhook,
    responses((status = 201, body = WebhookSecret), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn create(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(new): Json<NewWebhook>,
) -> Result<(StatusCode, Json<WebhookSecret>), Error> {
    if let Some(project) = new.project.filter(|project| !access.0.sees(*project)) {
        return Err(Error::project_not_found(project));
    }
    check_alerts(new.alerts, new.project)?;
    let webhook = WebhookId::from_uuid(new_id());
    let secret = new_secret()?;
    let all = (!new.alerts).then(|| EventKind::ALL.to_vec());
    let kinds = new.kinds.or(all).unwrap_or_default();
    let create = NotifyCommand::CreateWebhook(Box::new(CreateWebhook {
        webhook,
        url: TargetUrl(new.url.trim().to_owned()),
        kinds: kinds.into_iter().collect(),
        project: new.project,
        format: new.format,
        secret,
        alerts: new.alerts,
    }));
    propose(&api, caller, create).await?;
    let made = with_secret(&api, &access, webhook, secret)?;
    Ok((StatusCode::CREATED, made))
}

fn with_secret(
    api: &Api,
    access: &Access,
    webhook: WebhookId,
    secret: Secret,
) -> Result<Json<WebhookSecret>, Error> {
    let (webhook, stored) = read_webhook(api, access, webhook, |catalog, webhook| {
        (shown(catalog, webhook), webhook.secret)
    })?;
    // A retry returns the secret of its first attempt, but never that of a later request.
    if stored.0[TAG_START..] != secret.0[TAG_START..] {
        let detail = "The request succeeded, but the webhook's secret has since been rotated. Rotate it again to get a new one.";
        return Err(Error::conflict("secret_replaced", detail));
    }
    Ok(Json(WebhookSecret {
        webhook,
        secret: node_notify::secret_text(&stored),
    }))
}

/// Update, enable or disable a webhook
#[utoipa::path(patch, path = "/api/v1/webhooks/{id}", tag = "webhooks",
    params(("id" = WebhookId, Path)), request_body = WebhookChange,
    responses((status = 200, body = Webhook), (status = 403, body = Problem), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn change(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(webhook): Id<WebhookId>,
    Json(change): Json<WebhookChange>,
) -> Result<Json<Webhook>, Error> {
    let project = read_webhook(&api, &access, webhook, |_, webhook| webhook.project)?;
    check_alerts(change.alerts == Some(true), project)?;
    let change = NotifyCommand::ChangeWebhook(Box::new(ChangeWebhook {
        webhook,
        url: change.url.map(|url| TargetUrl(url.trim().to_owned())),
        kinds: change.kinds.map(|kinds| kinds.into_iter().collect()),
        format: change.format,
        is_on: change.is_on,
        alerts: change.alerts,
    }));
    propose(&api, caller, change).await?;
    read_webhook(&api, &access, webhook, shown).map(Json)
}

/// Delete a webhook and its queued messages
#[utoipa::path(delete, path = "/api/v1/webhooks/{id}", tag = "webhooks",
    params(("id" = WebhookId, Path)),
    responses((status = 204), (status = 404, body = Problem)))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(webhook): Id<WebhookId>,
) -> Result<StatusCode, Error> {
    read_webhook(&api, &access, webhook, |_, _| ())?;
    propose(&api, caller, NotifyCommand::DeleteWebhook { webhook }).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Rotate a webhook's secret
///
/// For one day, messages are also signed with the old secret.
#[utoipa::path(post, path = "/api/v1/webhooks/{id}/secret", tag = "webhooks",
    params(("id" = WebhookId, Path)),
    responses((status = 200, body = WebhookSecret), (status = 404, body = Problem)))]
pub(crate) async fn replace_secret(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(webhook): Id<WebhookId>,
) -> Result<Json<WebhookSecret>, Error> {
    read_webhook(&api, &access, webhook, |_, _| ())?;
    let secret = new_secret()?;
    propose(
        &api,
        caller,
        NotifyCommand::ReplaceSecret { webhook, secret },
    )
    .await?;
    with_secret(&api, &access, webhook, secret)
}

/// Send a test message
///
/// Messages that are already queued are sent first.
#[utoipa::path(post, path = "/api/v1/webhooks/{id}/test", tag = "webhooks",
    params(("id" = WebhookId, Path)),
    responses((status = 202), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn test(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(webhook): Id<WebhookId>,
) -> Result<StatusCode, Error> {
    read_webhook(&api, &access, webhook, |_, _| ())?;
    propose(&api, caller, NotifyCommand::Test { webhook }).await?;
    Ok(StatusCode::ACCEPTED)
}

/// List a webhook's messages, newest first
///
/// Includes all queued messages and the 50 most recent others.
#[utoipa::path(get, path = "/api/v1/webhooks/{id}/deliveries", tag = "webhooks",
    params(("id" = WebhookId, Path)),
    responses((status = 200, body = Page<WebhookDelivery>), (status = 404, body = Problem)))]
pub(crate) async fn deliveries(
    State(api): State<Api>,
    access: Access,
    Id(webhook): Id<WebhookId>,
) -> Result<Json<Page<WebhookDelivery>>, Error> {
    let items: Vec<WebhookDelivery> = read_webhook(&api, &access, webhook, |catalog, webhook| {
        let messages = catalog.deliveries(webhook.id).rev();
        messages.map(|one| delivery(one)).collect()
    })?;
    Ok(Json(Page {
        total: items.len() as u64,
        items,
        next_cursor: None,
    }))
}

/// Resend a message with the same id
#[utoipa::path(post, path = "/api/v1/webhooks/{id}/deliveries/{message}", tag = "webhooks",
    params(("id" = WebhookId, Path), ("message" = MessageId, Path)),
    responses((status = 202), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn send_again(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Path((webhook, message)): Path<(WebhookId, MessageId)>,
) -> Result<StatusCode, Error> {
    read_webhook(&api, &access, webhook, |_, _| ())?;
    propose(&api, caller, NotifyCommand::SendAgain { webhook, message }).await?;
    Ok(StatusCode::ACCEPTED)
}
