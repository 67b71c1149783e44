//! Lists the review links, upload links and webhooks that were disabled because their creator lost access.

use api_types::Page;
use api_types::review::review_link::ReviewLink;
use api_types::upload::link::UploadLink;
use api_types::webhook::Webhook;

use crate::client::Client;
use crate::output::print;
use crate::{Error, Shared};

/// The links and webhooks that the caller can manage.
#[derive(Default)]
pub(crate) struct Links(Vec<Link>);

#[derive(serde::Serialize)]
struct Link {
    /// The command that manages it.
    kind: &'static str,
    id: String,
    title: String,
    #[serde(skip)]
    is_active: bool,
}

impl Links {
    /// Empty if they can't be listed, because that must not keep access from being revoked.
    pub(crate) async fn list(client: &Client) -> Self {
        Self::fetch(client).await.unwrap_or_default()
    }

    async fn fetch(client: &Client) -> Result<Self, Error> {
        let review_links: Page<ReviewLink> = client.fetch("/shares", &[]).await?;
        let upload_links: Page<UploadLink> = client.fetch("/upload-links", &[]).await?;
        let webhooks: Page<Webhook> = client.fetch("/webhooks", &[]).await?;

        let mut links = Vec::new();
        let mut add = |kind, id, title, is_active| {
            links.push(Link {
                kind,
                id,
                title,
                is_active,
            });
        };
        for link in review_links.items {
            add("links", link.id.to_string(), link.title, link.is_open);
        }
        for link in upload_links.items {
            add(
                "upload-links",
                link.id.to_string(),
                link.title,
                link.is_open,
            );
        }
        for webhook in webhooks.items {
            // The rest of the URL can be a secret.
            let host = webhook.url.split(['/', '?']).nth(2).unwrap_or_default();
            add(
                "webhooks",
                webhook.id.to_string(),
                host.to_owned(),
                webhook.off.is_none(),
            );
        }
        Ok(Self(links))
    }

    /// Prints those that are no longer active.
    pub(crate) async fn print_disabled(self, shared: &Shared, client: &Client) {
        let Self(now) = Self::list(client).await;

        let was_active = |link: &&Link| self.0.iter().any(|old| old.is_active && old.id == link.id);
        for link in now.iter().filter(|link| !link.is_active).filter(was_active) {
            let Link {
                kind, id, title, ..
            } = link;
            print(shared, &serde_json::json!({ "disabled": link }), || {
                format!("Disabled {title:?}. To take it over, run `reelmesh {kind} enable {id}`.")
            });
        }
    }
}
