//! `reelmesh webhooks`: manages webhooks, which notify other services of events.

use std::net::IpAddr;

use api_types::Page;
use api_types::webhook::{
    NewWebhook, Webhook, WebhookChange, WebhookDelivery, WebhookOff, WebhookSecret,
};
use clap::Subcommand;
use clap::builder::PossibleValuesParser;
use protocol::webhook::{EventKind, Format};
use reqwest::Method;

use crate::access::projects::find_project;
use crate::client::Client;
use crate::client::matching::{Label, Named, only};
use crate::output::print;
use crate::progress::print_notice;
use crate::{Error, Kind, Shared, examples, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Webhooks>,
}

#[derive(Debug, Subcommand)]
enum Webhooks {
    /// List webhooks.
    #[command(after_help = examples!("webhooks ls"))]
    Ls,
    /// Show the details of a webhook.
    #[command(after_help = examples!("webhooks show hooks.example"))]
    Show {
        /// Webhook ID, or a unique part of its URL.
        webhook: String,
    },
    /// Create a webhook and print its signing secret.
    #[command(after_help = examples!("webhooks create https://hooks.example/reelmesh --events video.ready,video.failed"))]
    Create {
        /// URL to send events to.
        url: String,
        /// Only send events from this project.
        #[arg(long, value_name = "NAME")]
        project: Option<String>,
        #[command(flatten)]
        kinds: Kinds,
        /// Format payloads for Slack and compatible services.
        #[arg(long)]
        slack: bool,
        /// Format payloads as Adaptive Cards, for a Microsoft Teams workflow.
        #[arg(long, conflicts_with = "slack")]
        teams: bool,
        /// Send the starts and ends of alerts, and no other events unless --events is given.
        #[arg(long, conflicts_with = "project")]
        alerts: bool,
    },
    /// Change a webhook's URL or events.
    #[command(after_help = examples!("webhooks set hooks.example --events comment.created"))]
    Set {
        /// Webhook ID, or a unique part of its URL.
        webhook: String,
        /// New URL.
        #[arg(long)]
        url: Option<String>,
        #[command(flatten)]
        kinds: Kinds,
        /// Also send the starts and ends of alerts.
        #[arg(long)]
        alerts: bool,
        /// Stop sending alerts.
        #[arg(long, conflicts_with = "alerts")]
        no_alerts: bool,
    },
    /// Enable a webhook. It receives only new events.
    #[command(after_help = examples!("webhooks enable hooks.example"))]
    Enable {
        /// Webhook ID, or a unique part of its URL.
        webhook: String,
    },
    /// Disable a webhook. Queued deliveries are dropped.
    #[command(after_help = examples!("webhooks disable hooks.example"))]
    Disable {
        /// Webhook ID, or a unique part of its URL.
        webhook: String,
    },
    /// Rotate the signing secret and print the new one. The old secret stays valid for 24 hours.
    #[command(after_help = examples!("webhooks secret hooks.example"))]
    Secret {
        /// Webhook ID, or a unique part of its URL.
        webhook: String,
    },
    /// Send a test event.
    #[command(after_help = examples!("webhooks test hooks.example"))]
    Test {
        /// Webhook ID, or a unique part of its URL.
        webhook: String,
    },
    /// List recent deliveries and their responses, newest first.
    #[command(after_help = examples!("webhooks log hooks.example"))]
    Log {
        /// Webhook ID, or a unique part of its URL.
        webhook: String,
    },
    /// Resend a delivery, keeping its original ID.
    #[command(after_help = examples!("webhooks resend hooks.example 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07"))]
    Resend {
        /// Webhook ID, or a unique part of its URL.
        webhook: String,
        /// Delivery ID, from `reelmesh webhooks log`.
        #[arg(value_name = "DELIVERY")]
        message: String,
    },
    /// Delete a webhook.
    #[command(after_help = examples!("webhooks rm hooks.example"))]
    Rm {
        /// Webhook ID, or a unique part of its URL.
        webhook: String,
    },
}

/// The events that a webhook subscribes to.
#[derive(Debug, clap::Args)]
pub(crate) struct Kinds {
    /// Only send these events, separated by commas.
    #[arg(long = "events", value_name = "EVENTS", value_delimiter = ',', value_parser = names())]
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
    found.retain(|one| one.id.to_string() == name || (!name.is_empty() && one.url.contains(name)));
    only(found, name)?.ok_or_else(|| {
        Error::new(Kind::NotFound, format!("there is no webhook {name:?}"))
            .hint("run `reelmesh webhooks ls` to list the webhooks that you can manage")
    })
}

impl Named for Webhook {
    const PLURAL: &'static str = "webhooks";

    fn label(&self) -> Label {
        Label::new(&self.id, &host(self))
    }
}

/// Returns only the host for display, because the path of a webhook URL can contain a secret.
fn host(webhook: &Webhook) -> String {
    let url = reqwest::Url::parse(&webhook.url).ok();
    let host = url.and_then(|url| url.host_str().map(str::to_owned));
    host.unwrap_or_default()
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action.unwrap_or(Webhooks::Ls) {
        Webhooks::Show { webhook } => show(shared, &client, &webhook).await,
        Webhooks::Ls => list(shared, &client).await,
        Webhooks::Create {
            url,
            project,
            kinds,
            slack,
            teams,
            alerts,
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
                } else if teams {
                    Format::Teams
                } else {
                    Format::Standard
                },
                alerts,
            };
            let made: WebhookSecret = client.post_json("/webhooks", &new).await?;
            warn_if_blocked(shared, &new.url);
            print(shared, &made, || made.secret.clone());
            Ok(())
        }
        Webhooks::Set {
            webhook,
            url,
            kinds,
            alerts,
            no_alerts,
        } => {
            let change = WebhookChange {
                url,
                kinds: kinds.chosen(),
                alerts: (alerts || no_alerts).then_some(alerts),
                ..WebhookChange::default()
            };
            set(shared, &client, &webhook, change, "Updated").await
        }
        Webhooks::Enable { webhook } => {
            set(shared, &client, &webhook, turned(true), "Enabled").await
        }
        Webhooks::Disable { webhook } => {
            set(shared, &client, &webhook, turned(false), "Disabled").await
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
                    "Sending a test event. Run `reelmesh webhooks log {host}` to see the response."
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
                format!("Resending delivery {message}.")
            });
            Ok(())
        }
        Webhooks::Rm { webhook } => {
            let found = find(&client, &webhook).await?;
            client.delete(&format!("/webhooks/{}", found.id)).await?;
            print(shared, &serde_json::json!({ "removed": found.id }), || {
                format!("Deleted the webhook for {}.", host(&found))
            });
            Ok(())
        }
    }
}

/// Warns about a URL that nodes are likely to block. The API reports this only after a delivery.
fn warn_if_blocked(shared: &Shared, url: &str) {
    if let Some(reason) = blocked_because(url).filter(|_| !shared.json) {
        print_notice(&format!("warning: {reason}"));
    }
}

/// Judges only `localhost` and IP addresses, because a node may resolve names differently.
fn blocked_because(url: &str) -> Option<&'static str> {
    const LOCAL: &str = "nodes do not deliver webhooks to loopback or link-local addresses";
    const PRIVATE: &str = "nodes deliver webhooks to a private address only if its network is listed in `notify.private_targets` in cluster.toml";
    let url = reqwest::Url::parse(url).ok()?;
    let host = url.host_str()?.trim_matches(['[', ']']);
    if host == "localhost" {
        return Some(LOCAL);
    }
    match host.parse::<IpAddr>().ok()? {
        IpAddr::V4(ip) if ip.is_loopback() || ip.is_link_local() => Some(LOCAL),
        IpAddr::V6(ip) if ip.is_loopback() || ip.is_unicast_link_local() => Some(LOCAL),
        IpAddr::V4(ip) => ip.is_private().then_some(PRIVATE),
        IpAddr::V6(ip) => ip.is_unique_local().then_some(PRIVATE),
    }
}

fn state(webhook: &Webhook) -> String {
    match (webhook.off, webhook.failing_since) {
        (Some(off), _) => {
            let text = match off {
                WebhookOff::ByHand => "disabled",
                WebhookOff::Gone => "disabled: the receiver responded with 410 Gone",
                WebhookOff::Failing => "disabled after failing for three days",
                WebhookOff::Restored => "disabled after a backup was restored",
                WebhookOff::CreatorLeft => off.as_str(),
            };
            text.to_owned()
        }
        (None, Some(since)) => format!("failing since {}", table::time(since)),
        (None, None) => "enabled".to_owned(),
    }
}

async fn show(shared: &Shared, client: &Client, name: &str) -> Result<(), Error> {
    let webhook = find(client, name).await?;
    let events: Vec<&str> = webhook
        .kinds
        .iter()
        .copied()
        .map(EventKind::as_str)
        .chain(webhook.alerts.then_some("alerts"))
        .collect();
    let fields = [
        ("url", webhook.url.clone()),
        ("id", webhook.id.to_string()),
        ("state", state(&webhook)),
        ("events", events.join(", ")),
        ("queued", webhook.waiting.to_string()),
        ("dropped", webhook.dropped.to_string()),
        ("created", table::time(webhook.created_at)),
    ];
    table::details(shared, &webhook, &fields);
    Ok(())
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
    if let Some(url) = &change.url {
        warn_if_blocked(shared, url);
    }
    print(shared, &webhook, || {
        format!("{done} the webhook for {}.", host(&webhook))
    });
    Ok(())
}

async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let page: Page<Webhook> = client.fetch("/webhooks", &[]).await?;
    let row = |one: &Webhook| {
        [
            one.id.to_string(),
            host(one),
            one.waiting.to_string(),
            state(one),
        ]
    };
    let head = ["ID", "HOST", "QUEUED", "STATE"];
    table::print_list(shared, &page.items, "No webhooks.", head, row);
    Ok(())
}

async fn log(shared: &Shared, client: &Client, name: &str) -> Result<(), Error> {
    let found = find(client, name).await?;
    let path = format!("/webhooks/{}/deliveries", found.id);
    let page: Page<WebhookDelivery> = client.fetch(&path, &[]).await?;
    let row = |one: &WebhookDelivery| {
        let answer = one.status.map(|status| status.to_string());
        [
            one.id.to_string(),
            table::time(one.at),
            one.event.as_deref().unwrap_or(one.kind.as_str()).to_owned(),
            match one.state.as_str() {
                "waiting" => "queued".to_owned(),
                state => state.to_owned(),
            },
            answer.or_else(|| one.error.clone()).unwrap_or_default(),
            one.subject.clone(),
        ]
    };
    let head = ["ID", "TIME", "EVENT", "STATE", "RESPONSE", "NAME"];
    table::print_list(shared, &page.items, "No deliveries.", head, row);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn local_and_private_addresses_get_a_warning() {
        let check = |url, word| assert!(blocked_because(url).unwrap().contains(word), "{url}");
        check("http://localhost:9000/hook", "loopback");
        check("http://[::1]/hook", "loopback");
        check("http://10.20.0.5/hook", "private_targets");
        assert_eq!(blocked_because("https://hooks.example/hook"), None);
    }
}
