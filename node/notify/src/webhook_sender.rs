//! Sends a webhook message over HTTP, only to addresses that [`target`] allows.

use std::fmt;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use catalog::notify::webhook::{Answer, Webhook};
use coordinator::raft::Handle;
use futures::future::{BoxFuture, join_all};
use ipnet::IpNet;
use node_base::runtime;
use protocol::id::MessageId;
use protocol::time::Timestamp;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use reqwest::{Client, Url};
use tokio::sync::OnceCell;

use super::webhook_payload;
use super::webhook_target::{self, Refused};

/// Timeout for the response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);

type Lookup = Arc<dyn Fn(String) -> BoxFuture<'static, io::Result<Vec<IpAddr>>> + Send + Sync>;
/// Returns the `host:port` addresses of the cluster's own machines.
type OwnAddresses = Arc<dyn Fn() -> Vec<String> + Send + Sync>;
type Check = Arc<dyn Fn(IpAddr, &[IpAddr]) -> Result<(), Refused> + Send + Sync>;

/// Sends messages; cheap to clone.
#[derive(Clone)]
pub struct Sender {
    names: GuardedResolver,
    client: Arc<OnceCell<Client>>,
}

impl fmt::Debug for Sender {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sender").finish_non_exhaustive()
    }
}

/// A DNS resolver that rejects names which resolve to a forbidden address.
#[derive(Clone)]
struct GuardedResolver {
    lookup: Lookup,
    check: Check,
    own: OwnAddresses,
}

impl Sender {
    /// Creates a sender. `configured` lists the `host:port` addresses of the machines in the
    /// configuration. `private` lists the private networks that are allowed as targets.
    pub fn new(catalog: Handle, configured: Vec<String>, private: Vec<IpNet>) -> Self {
        let own: OwnAddresses = Arc::new(move || {
            let announced = catalog.read(|catalog| {
                let nodes = catalog.permanent_members();
                nodes.map(|node| node.address.clone()).collect::<Vec<_>>()
            });
            announced.into_iter().chain(configured.clone()).collect()
        });
        let lookup: Lookup = Arc::new(|host| {
            Box::pin(async move {
                let found = tokio::net::lookup_host((host, 0)).await?;
                Ok(found.map(|address| address.ip()).collect())
            })
        });
        let check = move |address, own: &[IpAddr]| webhook_target::check(address, own, &private);
        Self::with(own, lookup, Arc::new(check))
    }

    pub(super) fn with(own: OwnAddresses, lookup: Lookup, check: Check) -> Self {
        Self {
            names: GuardedResolver { lookup, check, own },
            client: Arc::default(),
        }
    }

    pub(super) async fn send(
        &self,
        webhook: &Webhook,
        id: MessageId,
        body: String,
        now: Timestamp,
    ) -> Answer {
        let sent = self.try_send(webhook, id, body, now).await;
        sent.unwrap_or_else(|error| Answer::Error(error.to_string()))
    }

    async fn try_send(
        &self,
        webhook: &Webhook,
        id: MessageId,
        body: String,
        now: Timestamp,
    ) -> anyhow::Result<Answer> {
        let url = Url::parse(&webhook.url.0)?;
        // IP literals bypass the resolver and its check, so check them here.
        let host = url.host_str().unwrap_or_default();
        if let Ok(address) = host.trim_matches(['[', ']']).parse() {
            (self.names.check)(address, &self.names.own().await)?;
        }
        let at_secs = now.as_millis().div_euclid(1000);
        let previous = webhook.previous.as_ref().filter(|(_, until)| now < *until);
        let secrets = [Some(&webhook.secret), previous.map(|(secret, _)| secret)];
        let signed = webhook_payload::signatures(secrets.into_iter().flatten(), id, at_secs, &body);
        let request = self
            .client()
            .await?
            .post(url)
            .header("content-type", "application/json")
            .header("webhook-id", id.to_string())
            .header("webhook-timestamp", at_secs.to_string())
            .header("webhook-signature", signed)
            .body(body);
        let response = request.send().await.map_err(root_cause)?;
        Ok(Answer::Status(response.status().as_u16()))
    }

    /// The HTTP client. It is created on first use, because it loads all of the system's
    /// certificates.
    async fn client(&self) -> anyhow::Result<&Client> {
        let names = self.names.clone();
        let make = move || {
            drop(rustls::crypto::ring::default_provider().install_default());
            let client = Client::builder()
                .user_agent(concat!("reelmesh/", env!("CARGO_PKG_VERSION")))
                .redirect(reqwest::redirect::Policy::none())
                // A proxy would resolve names itself, and a pooled connection would still be used
                // after its DNS record has changed.
                .no_proxy()
                .pool_max_idle_per_host(0)
                .dns_resolver(names)
                .timeout(RESPONSE_TIMEOUT)
                .build();
            client.map_err(anyhow::Error::from)
        };
        self.client
            .get_or_try_init(|| runtime::blocking(make))
            .await
    }
}

/// Reduces an error to its root cause, such as a forbidden address, without the receiver's URL.
fn root_cause(error: reqwest::Error) -> anyhow::Error {
    if error.is_timeout() {
        return anyhow::anyhow!("no response within {} seconds", RESPONSE_TIMEOUT.as_secs());
    }
    let error = error.without_url();
    let mut cause: &dyn std::error::Error = &error;
    while let Some(deeper) = cause.source() {
        cause = deeper;
    }
    anyhow::anyhow!("{cause}")
}

impl GuardedResolver {
    /// All addresses of the cluster's machines.
    async fn own(&self) -> Vec<IpAddr> {
        let machines = (self.own)();
        let hosts = machines.iter().filter_map(|one| one.rsplit_once(':'));
        let found = hosts.map(|(host, _)| async move {
            let host = host.trim_matches(['[', ']']);
            match host.parse() {
                Ok(address) => vec![address],
                // A machine whose name does not resolve has no address to block.
                Err(_) => (self.lookup)(host.to_owned()).await.unwrap_or_default(),
            }
        });
        join_all(found).await.into_iter().flatten().collect()
    }

    /// Resolves `host`. Fails unless all of its addresses are allowed.
    async fn find(self, host: String) -> anyhow::Result<Vec<SocketAddr>> {
        let own = self.own().await;
        let found = (self.lookup)(host).await?;
        for address in &found {
            (self.check)(*address, &own)?;
        }
        // Port 0 is a placeholder: the HTTP client uses the port of the URL.
        let found = found.into_iter();
        Ok(found.map(|address| SocketAddr::new(address, 0)).collect())
    }
}

impl Resolve for GuardedResolver {
    fn resolve(&self, name: Name) -> Resolving {
        let found = self.clone().find(name.as_str().to_owned());
        Box::pin(async move {
            let found = found.await?;
            let found: Addrs = Box::new(found.into_iter());
            Ok(found)
        })
    }
}
