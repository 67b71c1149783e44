//! Lists the review links, upload links and webhooks that were disabled along with a user.

use api_types::Page;
use api_types::review::review_link::ReviewLink;
use api_types::upload::link::UploadLink;
use api_types::webhook::Webhook;

use crate::access::users::print;
use crate::client::Client;
use crate::{Error, Shared};

/// The active links and webhooks that the caller can manage.
pub(crate) struct Links(Vec<Link>);

#[derive(PartialEq, serde::Serialize)]
struct Link {
    /// The command that manages it.
    kind: &'static str,
    id: String,
    title: String,
}

impl Links {
    pub(crate) async fn active(client: &Client) -> Result<Self, Error> {
        let review_links: Page<ReviewLink> = client.fetch("/shares", &[]).await?;
        let upload_links: Page<UploadLink> = client.fetch("/upload-links", &[]).await?;
        let webhooks: Page<Webhook> = client.fetch("/webhooks", &[]).await?;

        let mut links = Vec::new();
        let mut add = |kind, id, title| links.push(Link { kind, id, title });
        for link in review_links.items.into_iter().filter(|it| it.is_open) {
            add("links", link.id.to_string(), link.title);
        }
        for link in upload_links.items.into_iter().filter(|it| it.is_open) {
            add("upload-links", link.id.to_string(), link.title);
        }
        for webhook in webhooks.items.iter().filter(|it| it.off.is_none()) {
            // The rest of the URL can be a secret.
            let host = webhook.url.split(['/', '?']).nth(2).unwrap_or_default();
            add("webhooks", webhook.id.to_string(), host.to_owned());
        }
        Ok(Self(links))
    }

    /// Prints those that are no longer active.
    pub(crate) async fn print_disabled(self, shared: &Shared, client: &Client) {
        // An administrator who has removed their own account can't list them again.
        let Ok(Self(active)) = Self::active(client).await else {
            return;
        };

        for link in self.0.iter().filter(|link| !active.contains(link)) {
            let Link { kind, id, title } = link;
            print(shared, &serde_json::json!({ "disabled": link }), || {
                format!("Disabled {title:?}. To take it over, run `reelmesh {kind} enable {id}`.")
            });
        }
    }
}
