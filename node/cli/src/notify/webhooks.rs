//! `reelmesh webhooks`: manages webhooks, which notify other services of events.

use clap::Subcommand;
use clap::builder::PossibleValuesParser;
use protocol::http::Page;
use protocol::http::webhook::{NewWebhook, Webhook, WebhookChange, WebhookDelivery, WebhookSecret};
use protocol::webhook::{EventKind, Format};
use reqwest::Method;

use crate::access::projects::find_project;
use crate::access::users::print;
use crate::client::Client;
use crate::{Error, Kind, Shared, table};

#[derive(Debug, Subcommand)]
pub(crate) enum Webhooks {
    /// List webhooks.
    Ls,
    /// Create a webhook, and print the secret with which its messages are signed.
    Add {
        url: String,
        /// Only send events from this project.
        #[arg(long, value_name = "NAME")]
        project: Option<String>,
        #[command(flatten)]
        kinds: Kinds,
        /// Send messages in Slack's format, for Slack and compatible services.
        #[arg(long)]
        slack: bool,
    },
    /// Change the URL or the events of a webhook.
    Set {
        /// Id, or part of the URL.
        webhook: String,
        #[arg(long)]
        url: Option<String>,
        #[command(flatten)]
        kinds: Kinds,
    },
    /// Enable a webhook. It receives events from then on.
    On { webhook: String },
    /// Disable a webhook. Queued messages are dropped.
    Off { webhook: String },
    /// Rotate the signing secret and print the new one. For one day, messages are also signed with
    /// the old secret.
    Secret { webhook: String },
    /// Send a test message.
    Test { webhook: String },
    /// List the messages sent to a webhook and their responses, newest first.
    Log { webhook: String },
    /// Send a message again, with the same id.
    Resend {
        webhook: String,
        /// Id of the message.
        message: String,
    },
    /// Delete a webhook.
    Rm { webhook: String },
}

/// The events that a webhook subscribes to.
#[derive(Debug, clap::Args)]
pub(crate) struct Kinds {
    /// Only send these events, separated by commas.
    #[arg(long = "on", value_name = "EVENTS", value_delimiter = ',', value_parser = names())]
    on: Vec<String>,
}

fn names() -> PossibleValuesParser {
    PossibleValuesParser::new(EventKind::ALL.map(EventKind::as_str))
}

impl Kinds {
    fn chosen(&self) -> Option<Vec<EventKind>> {
        let is_chosen = |kind: &EventKind| self.on.iter().any(|name| name == kind.as_str());
        (!self.on.is_empty()).then(|| EventKind::ALL.into_iter().filter(is_chosen).collect())
    }
}

async fn find(client: &Client, name: &str) -> Result<Webhook, Error> {
    let page: Page<Webhook> = client.fetch("/webhooks", &[]).await?;
    let mut found: Vec<Webhook> = page.items;
    found.retain(|one| one.id.to_string() == name || one.url.contains(name));
    let hint = "`reelmesh webhooks ls` lists those that you may change";
    match found.len() {
        0 => {
            let text = format!("there is no webhook {name:?}");
            Err(Error::new(Kind::NotFound, text).hint(hint))
        }
        1 => Ok(found.remove(0)),
        number => {
            let text = format!("{number} webhooks have {name:?} in their address; use the id");
            Err(Error::new(Kind::Usage, text).hint(hint))
        }
    }
}

/// Returns only the host for display, because the path of a webhook URL can contain a secret.
fn host(webhook: &Webhook) -> String {
    let url = reqwest::Url::parse(&webhook.url).ok();
    let host = url.and_then(|url| url.host_str().map(str::to_owned));
    host.unwrap_or_default()
}

pub(crate) async fn run(shared: &Shared, action: Webhooks) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match action {
        Webhooks::Ls => list(shared, &client).await,
        Webhooks::Add {
            url,
            project,
            kinds,
            slack,
        } => {
            let project = match project {
                Some(name) => Some(find_project(&client, &name).await?.id),
                None => None,
            };
            let new = NewWebhook {
                url,
                kinds: kinds.chosen(),
                project,
                format: if slack {
                    Format::Slack
                } else {
                    Format::Standard
                },
            };
            let made: WebhookSecret = client.post_json("/webhooks", &new).await?;
            print(shared, &made, || made.secret.clone());
            Ok(())
        }
        Webhooks::Set {
            webhook,
            url,
            kinds,
        } => {
            let kinds = kinds.chosen();
            let change = WebhookChange {
                url,
                kinds,
                ..WebhookChange::default()
            };
            set(shared, &client, &webhook, change, "changed").await
        }
        Webhooks::On { webhook } => set(shared, &client, &webhook, turned(true), "turned on").await,
        Webhooks::Off { webhook } => {
            set(shared, &client, &webhook, turned(false), "turned off").await
        }
        Webhooks::Secret { webhook } => {
            let found = find(&client, &webhook).await?;
            let path = format!("/webhooks/{}/secret", found.id);
            let made: WebhookSecret = client.post_json(&path, &()).await?;
            print(shared, &made, || made.secret.clone());
            Ok(())
        }
        Webhooks::Test { webhook } => {
            let found = find(&client, &webhook).await?;
            client.post(&format!("/webhooks/{}/test", found.id)).await?;
            print(shared, &serde_json::json!({ "tested": found.id }), || {
                let host = host(&found);
                format!(
                    "a test message to {host} is on its way; `reelmesh webhooks log {host}` shows the answer"
                )
            });
            Ok(())
        }
        Webhooks::Log { webhook } => log(shared, &client, &webhook).await,
        Webhooks::Resend { webhook, message } => {
            let found = find(&client, &webhook).await?;
            let path = format!("/webhooks/{}/deliveries/{message}", found.id);
            client.post(&path).await?;
            print(shared, &serde_json::json!({ "resent": message }), || {
                format!("{message} is on its way again")
            });
            Ok(())
        }
        Webhooks::Rm { webhook } => {
            let found = find(&client, &webhook).await?;
            client.delete(&format!("/webhooks/{}", found.id)).await?;
            print(shared, &serde_json::json!({ "removed": found.id }), || {
                format!("removed the webhook of {}", host(&found))
            });
            Ok(())
        }
    }
}

fn turned(is_on: bool) -> WebhookChange {
    WebhookChange {
        is_on: Some(is_on),
        ..WebhookChange::default()
    }
}

async fn set(
    shared: &Shared,
    client: &Client,
    name: &str,
    change: WebhookChange,
    done: &str,
) -> Result<(), Error> {
    let found = find(client, name).await?;
    let path = format!("/webhooks/{}", found.id);
    let webhook: Webhook = client.send_json(Method::PATCH, &path, &change).await?;
    print(shared, &webhook, || {
        format!("{done}: the webhook of {}", host(&webhook))
    });
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let page: Page<Webhook> = client.fetch("/webhooks", &[]).await?;
    if shared.json {
        let items = page.items.iter();
        items.for_each(|one| println!("{}", serde_json::json!(one)));
        return Ok(());
    }
    let row = |one: &Webhook| {
        let state = match (one.off, one.failing_since) {
            (Some(off), _) => off.as_str().to_owned(),
            (None, Some(since)) => format!("failing since {since}"),
            (None, None) => "on".to_owned(),
        };
        [
            one.id.to_string(),
            host(one),
            one.waiting.to_string(),
            state,
        ]
    };
    let rows: Vec<_> = page.items.iter().map(row).collect();
    table::print(["ID", "HOST", "WAITING", "STATE"], &rows);
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn log(shared: &Shared, client: &Client, name: &str) -> Result<(), Error> {
    let found = find(client, name).await?;
    let path = format!("/webhooks/{}/deliveries", found.id);
    let page: Page<WebhookDelivery> = client.fetch(&path, &[]).await?;
    if shared.json {
        let items = page.items.iter();
        items.for_each(|one| println!("{}", serde_json::json!(one)));
        return Ok(());
    }
    let row = |one: &WebhookDelivery| {
        let answer = one.status.map(|status| status.to_string());
        [
            one.id.to_string(),
            one.at.to_string(),
            one.kind.as_str().to_owned(),
            one.state.as_str().to_owned(),
            answer.or_else(|| one.error.clone()).unwrap_or_default(),
            one.subject.clone(),
        ]
    };
    let rows: Vec<_> = page.items.iter().map(row).collect();
    table::print(["ID", "TIME", "EVENT", "STATE", "ANSWER", "NAME"], &rows);
    Ok(())
}
