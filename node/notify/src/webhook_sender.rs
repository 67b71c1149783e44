//! Sends a webhook message over HTTP, only to addresses that [`webhook_target`] allows.
//!
//! A proxy resolves names itself, so the address that it connects to can't be checked. Only
//! `https://` URLs use the proxy: the certificate then shows that the receiver owns the name.

use std::fmt;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use catalog::notify::webhook::{Answer, Webhook};
use coordinator::raft::Handle;
use futures::future::{BoxFuture, join_all};
use ipnet::IpNet;
use node_base::runtime;
use protocol::id::MessageId;
use protocol::time::{Span, Timestamp};
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use reqwest::{Client, Url};
use tokio::sync::OnceCell;
use tokio::time::Instant;

use super::http::{self, Proxy};
use super::webhook_target::{self, Refused};
use super::{retry_after, webhook_payload};

type Lookup = Arc<dyn Fn(String) -> BoxFuture<'static, io::Result<Vec<IpAddr>>> + Send + Sync>;
/// Returns the `host:port` addresses of the cluster's own machines.
type OwnAddresses = Arc<dyn Fn() -> Vec<String> + Send + Sync>;
type Check = Arc<dyn Fn(IpAddr, &[IpAddr]) -> Result<(), Refused> + Send + Sync>;

/// Sends messages; cheap to clone.
#[derive(Clone)]
pub struct Sender {
    names: GuardedResolver,
    proxy: Option<Proxy>,
    direct: Arc<OnceCell<Client>>,
    proxied: Arc<OnceCell<Client>>,
}

/// The result of a delivery attempt.
#[derive(Debug)]
pub(super) struct Attempt {
    pub(super) answer: Answer,
    /// The time in the receiver's `Retry-After` header.
    pub(super) retry_at: Option<Timestamp>,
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
            proxy: None,
            direct: Arc::default(),
            proxied: Arc::default(),
        }
    }

    /// Sends messages for public `https://` URLs through `proxy`.
    #[must_use]
    pub fn through(self, proxy: Option<Proxy>) -> Self {
        Self { proxy, ..self }
    }

    pub(super) async fn send(
        &self,
        webhook: &Webhook,
        id: MessageId,
        body: String,
        now: Timestamp,
    ) -> Attempt {
        let sent = self.try_send(webhook, id, body, now).await;
        sent.unwrap_or_else(|error| Attempt {
            answer: Answer::Error(error.to_string()),
            retry_at: None,
        })
    }

    async fn try_send(
        &self,
        webhook: &Webhook,
        id: MessageId,
        body: String,
        now: Timestamp,
    ) -> anyhow::Result<Attempt> {
        let began = Instant::now();
        let url = Url::parse(&webhook.url.0)?;
        // IP literals bypass the resolver and its check, so check them here.
        let host = url.host_str().unwrap_or_default();
        if let Ok(address) = host.trim_matches(['[', ']']).parse() {
            (self.names.check)(address, &self.names.own().await)?;
        }
        let proxy = self.proxy_for(&url).await?;
        let at_secs = now.as_millis().div_euclid(1000);
        let previous = webhook.previous.as_ref().filter(|(_, until)| now < *until);
        let secrets = [Some(&webhook.secret), previous.map(|(secret, _)| secret)];
        let signed = webhook_payload::signatures(secrets.into_iter().flatten(), id, at_secs, &body);
        let request = self
            .client(proxy)
            .await?
            .post(url)
            .header("content-type", "application/json")
            .header("webhook-id", id.to_string())
            .header("webhook-timestamp", at_secs.to_string())
            .header("webhook-signature", signed)
            .body(body);
        let response = request.send().await;
        let response = response.map_err(|error| http::root_cause(error, proxy))?;
        let took = Span::from_millis(began.elapsed().as_millis().try_into()?);
        let retry_after = response.headers().get("retry-after");
        let retry_after = retry_after.and_then(|value| value.to_str().ok());
        Ok(Attempt {
            answer: Answer::Status(response.status().as_u16()),
            retry_at: retry_after.and_then(|value| retry_after::parse(value, now + took)),
        })
    }

    /// The proxy for `url`, if it needs one. Fails if the host has a forbidden address.
    async fn proxy_for(&self, url: &Url) -> Result<Option<&Proxy>, Refused> {
        let Some(proxy) = self.proxy.as_ref().filter(|_| url.scheme() == "https") else {
            return Ok(None);
        };
        // Behind a proxy, public names often don't resolve. They have no address to check.
        let found = self
            .names
            .addresses(url.host_str().unwrap_or_default())
            .await;
        let own = self.names.own().await;
        for address in &found {
            (self.names.check)(*address, &own)?;
        }
        let is_internal = found.into_iter().any(webhook_target::is_private);
        Ok((!is_internal).then_some(proxy))
    }

    /// The HTTP client. It is created on first use, because it loads all of the system's
    /// certificates.
    async fn client(&self, proxy: Option<&Proxy>) -> anyhow::Result<&Client> {
        let cell = if proxy.is_some() {
            &self.proxied
        } else {
            &self.direct
        };
        let (names, proxy) = (self.names.clone(), proxy.cloned());
        let make = move || -> anyhow::Result<Client> {
            let mut builder = http::builder(proxy.as_ref())?;
            // The other client resolves only the proxy's name, which is usually private.
            if proxy.is_none() {
                builder = builder.dns_resolver(names);
            }
            Ok(builder.build()?)
        };
        cell.get_or_try_init(|| runtime::blocking(make)).await
    }
}

impl GuardedResolver {
    /// All addresses of the cluster's machines.
    async fn own(&self) -> Vec<IpAddr> {
        let machines = (self.own)();
        let hosts = machines.iter().filter_map(|one| one.rsplit_once(':'));
        let found = hosts.map(|(host, _)| self.addresses(host));
        join_all(found).await.into_iter().flatten().collect()
    }

    /// The addresses of a name or IP literal. A name that does not resolve has none.
    async fn addresses(&self, host: &str) -> Vec<IpAddr> {
        let host = host.trim_matches(['[', ']']);
        match host.parse() {
            Ok(address) => vec![address],
            Err(_) => (self.lookup)(host.to_owned()).await.unwrap_or_default(),
        }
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
