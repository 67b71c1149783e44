//! A pool of connections to peers: dialled on demand, shared, and replaced when they fail.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::{BoxFuture, Shared};
use parking_lot::Mutex;
use protocol::cluster::refusal::Refusal;
use quinn::crypto::rustls::QuicClientConfig;
use quinn::{ClientConfig, Connection, ConnectionError, Endpoint, IdleTimeout, TransportErrorCode};

use super::dial::{self, Cause, Failure};
use super::distrust::{Distrusted, close_on_change};
use super::endpoint::Outgoing;
use super::{Error, endpoint};

/// Timeout for name resolution and handshake.
const DIAL_WITHIN: Duration = Duration::from_secs(3);

/// Idle timeout and keep-alive interval: QUIC does not detect a dead process by itself.
const IDLE_MAX: Duration = Duration::from_secs(1);
const KEEP_ALIVE: Duration = Duration::from_millis(200);
/// Idle timeout of [`Pool::patient`].
const PATIENT_IDLE_MAX: Duration = Duration::from_secs(30);
/// Initial round-trip estimate, which determines when a handshake is repeated.
const FIRST_RTT: Duration = Duration::from_millis(50);

/// The TLS alert `no_application_protocol` (RFC 7301, 3.2).
const NO_COMMON_PROTOCOL: u8 = 120;

/// Why a connection attempt failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DialError {
    #[error("cannot resolve {address}; check the host name and port")]
    NoHost { address: String },
    #[error(
        "no response from {address}; check that the node is running and that the firewall allows UDP traffic to that port"
    )]
    Silent { address: String },
    #[error(
        "the server at {address} is not the expected node, or belongs to another cluster ({why})"
    )]
    Foreign { address: String, why: String },
    /// The two sides have no format level in common.
    #[error(
        "the node at {address} runs a version of Reelmesh that is too old or too new for this one; install the same version on both"
    )]
    Incompatible { address: String },
    /// The peer refused this node, for the given reason.
    #[error("{why}")]
    Unwanted { why: Refusal },
    /// The peer closed an established connection because it is at its connection limit.
    #[error("the node has too many connections; try again later")]
    Full,
    #[error("cannot connect to {address}: {why}")]
    Other { address: String, why: String },
}

type Dialling = Shared<BoxFuture<'static, Result<Connection, DialError>>>;

enum Slot {
    Dialling(Dialling),
    Up(Connection),
}

/// Connections of one protocol, by address and name. Cheap to clone.
#[derive(Clone)]
pub struct Pool {
    inner: Arc<Inner>,
}

struct Inner {
    endpoint: Option<Endpoint>,
    /// For the addresses that `endpoint` can't reach.
    outgoing: Outgoing,
    config: ClientConfig,
    distrusted: Option<Distrusted>,
    slots: Mutex<BTreeMap<(String, String), Slot>>,
}

impl fmt::Debug for Pool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pool").finish_non_exhaustive()
    }
}

impl Pool {
    /// Dials with the certificates and trust settings of `tls`. It uses `endpoint` for the address
    /// families that it supports, and opens its own endpoints for others.
    ///
    /// # Errors
    /// The TLS configuration does not allow QUIC.
    pub fn new(endpoint: Endpoint, tls: rustls::ClientConfig) -> Result<Self, Error> {
        Self::closing_on(None, endpoint, tls)
    }

    /// Like [`Self::new`], for a process that has no endpoint.
    ///
    /// # Errors
    /// The TLS configuration does not allow QUIC.
    pub fn client(tls: rustls::ClientConfig) -> Result<Self, Error> {
        Self::open(None, None, tls, IDLE_MAX)
    }

    /// Like [`Self::new`], for callers that must not mistake a stalled peer for a dead one.
    ///
    /// # Errors
    /// The TLS configuration does not allow QUIC.
    pub fn patient(endpoint: Option<Endpoint>, tls: rustls::ClientConfig) -> Result<Self, Error> {
        Self::open(None, endpoint, tls, PATIENT_IDLE_MAX)
    }

    /// Like [`Self::new`], but closes its connections whenever `distrusted` changes.
    pub fn closing_on(
        distrusted: Option<Distrusted>,
        endpoint: Endpoint,
        tls: rustls::ClientConfig,
    ) -> Result<Self, Error> {
        Self::open(distrusted, Some(endpoint), tls, IDLE_MAX)
    }

    fn open(
        distrusted: Option<Distrusted>,
        endpoint: Option<Endpoint>,
        tls: rustls::ClientConfig,
        idle_max: Duration,
    ) -> Result<Self, Error> {
        let outgoing = Outgoing::new(tls.clone());
        let mut config = ClientConfig::new(Arc::new(QuicClientConfig::try_from(tls)?));
        let mut transport = endpoint::transport(idle_max, KEEP_ALIVE);
        transport
            .max_idle_timeout(Some(IdleTimeout::try_from(idle_max).expect("a short time")))
            .initial_rtt(FIRST_RTT);
        config.transport_config(Arc::new(transport));
        Ok(Self {
            inner: Arc::new(Inner {
                endpoint,
                outgoing,
                config,
                distrusted,
                slots: Mutex::default(),
            }),
        })
    }

    /// A connection to the peer `name` at `address` (host and port). Concurrent callers share one
    /// dial, and cancelling one of them does not stop it for the others.
    ///
    /// # Errors
    /// See [`DialError`].
    pub async fn connection(&self, address: &str, name: &str) -> Result<Connection, DialError> {
        let key = (address.to_owned(), name.to_owned());
        let dialling = {
            let mut slots = self.inner.slots.lock();
            match slots.get(&key) {
                Some(Slot::Up(connection)) => match connection.close_reason() {
                    None => return Ok(connection.clone()),
                    Some(_) => self.begin(&mut slots, key.clone()),
                },
                Some(Slot::Dialling(dialling)) => dialling.clone(),
                None => self.begin(&mut slots, key.clone()),
            }
        };
        let dialled = dialling.await;
        let mut slots = self.inner.slots.lock();
        match &dialled {
            Ok(connection) => {
                slots.insert(key, Slot::Up(connection.clone()));
            }
            Err(_) => {
                // Remove the failed dial, but not a newer one that is still in progress.
                if matches!(slots.get(&key), Some(Slot::Dialling(d)) if d.peek().is_some()) {
                    slots.remove(&key);
                }
            }
        }
        dialled
    }

    /// Waits until the closed connections of the pool's own endpoints have told their peers.
    pub async fn wait_idle(&self) {
        self.inner.outgoing.wait_idle().await;
    }

    fn begin(
        &self,
        slots: &mut BTreeMap<(String, String), Slot>,
        key: (String, String),
    ) -> Dialling {
        let inner = Arc::clone(&self.inner);
        let (address, name) = key.clone();
        let distrusted = inner.distrusted.as_ref().map(Distrusted::subscribe);
        let dial = async move {
            let dialled = inner.dial(&address, &name).await;
            if let (Ok(connection), Some(distrusted)) = (&dialled, distrusted) {
                tokio::spawn(close_on_change(connection.clone(), distrusted));
            }
            dialled
        };
        let dialling = dial.boxed().shared();
        // A separate task, so that the dial continues if the caller is cancelled.
        tokio::spawn(dialling.clone());
        slots.insert(key, Slot::Dialling(dialling.clone()));
        dialling
    }
}

impl Inner {
    async fn dial(&self, address: &str, name: &str) -> Result<Connection, DialError> {
        let attempt = |target| self.attempt(target, name);
        let dialled = dial::connect(address, DIAL_WITHIN, attempt).await;

        dialled.map_err(|Failure { address, cause }| match cause {
            Cause::Unresolved => DialError::NoHost { address },
            Cause::Silent => DialError::Silent { address },
            Cause::Failed(error) if error.closed().is_some_and(is_incompatible) => {
                DialError::Incompatible { address }
            }
            // Report every refusal as `Unwanted`, whatever its reason, because cluster recovery uses
            // that error to detect that the peer is running.
            Cause::Failed(error) => error.closed().and_then(unwanted).unwrap_or_else(|| {
                let why = error.to_string();
                // TLS alerts 42 to 48 concern certificates.
                if why.contains("certificate") || why.contains("UnknownIssuer") {
                    DialError::Foreign { address, why }
                } else {
                    DialError::Other { address, why }
                }
            }),
        })
    }

    async fn attempt(&self, target: SocketAddr, name: &str) -> Result<Option<Connection>, Error> {
        let endpoint = match &self.endpoint {
            Some(own) if endpoint::can_reach(own, target) => Some(own.clone()),
            _ => self.outgoing.endpoint(target)?,
        };
        let Some(endpoint) = endpoint else {
            return Ok(None);
        };
        endpoint::handshake(endpoint.connect_with(self.config.clone(), target, name)?).await
    }
}

/// Why the peer closed a connection without serving it: it refuses this node, or it is full.
pub fn refusal(error: &ConnectionError) -> Option<DialError> {
    match unwanted(error)? {
        DialError::Unwanted { why: Refusal::Full } => Some(DialError::Full),
        refused => Some(refused),
    }
}

/// The reason that the peer gave for a refusal.
fn unwanted(error: &ConnectionError) -> Option<DialError> {
    let ConnectionError::ApplicationClosed(close) = error else {
        return None;
    };
    let text = String::from_utf8_lossy(&close.reason).into_owned();
    let why = Refusal::of_close(close.error_code.into(), text)?;
    Some(DialError::Unwanted { why })
}

fn is_incompatible(error: &ConnectionError) -> bool {
    let code = TransportErrorCode::crypto(NO_COMMON_PROTOCOL);
    matches!(error, ConnectionError::ConnectionClosed(close) if close.error_code == code)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_node_is_not_a_refusal_of_this_node() {
        let closed = |reason: &'static str| {
            refusal(&ConnectionError::ApplicationClosed(
                quinn::ApplicationClose {
                    error_code: 13_u32.into(),
                    reason: reason.into(),
                },
            ))
        };
        // This is the exact close reason that version 0.4.0 sends.
        let full = closed("too many connections, try again later");
        assert_eq!(full, Some(DialError::Full));
        let why = Refusal::Other("removed".to_owned());
        assert_eq!(closed("removed"), Some(DialError::Unwanted { why }));
    }
}
