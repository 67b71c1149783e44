//! Decides which requests come from the local machine. No other module makes this decision.
//!
//! A proxy cannot forward requests to the node's Unix socket. A TCP connection over loopback may
//! come from a proxy on the same machine, so it is trusted only while the node has no access
//! control.

use std::net::SocketAddr;

use axum::extract::{FromRequestParts, Request};
use axum::http::header::{self, HeaderMap, HeaderName};
use axum::http::request::Parts;
use node_base::url_text::without_scheme;

use super::middleware;
use crate::error::Error;

/// How a request reached the node.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Peer {
    /// Over the Unix socket: the kernel guarantees that the peer is root or the node's own user.
    Socket,
    Network(SocketAddr),
}

impl Peer {
    /// Whether the connection cannot be intercepted even without TLS. Does not authenticate the
    /// client.
    pub(crate) fn is_on_loopback(self) -> bool {
        match self {
            Self::Socket => true,
            Self::Network(address) => address.ip().to_canonical().is_loopback(),
        }
    }
}

/// Whether TCP connections over loopback count as the local machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Loopback {
    Trusted,
    Untrusted,
}

impl Loopback {
    /// Trusts loopback only if the node requires no token and has no public URL. Such a node has no
    /// access control, so trusting loopback gives a remote client behind a proxy nothing extra.
    pub(crate) const fn new(require_token: bool, has_public_url: bool) -> Self {
        if require_token || has_public_url {
            Self::Untrusted
        } else {
            Self::Trusted
        }
    }
}

/// Extractor that restricts a handler to requests from the local machine. Only this module creates
/// it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Local(());

impl Local {
    /// Grants local privileges to an administrator, on a route that only requires an administrator.
    pub(crate) const fn of_admin() -> Self {
        Self(())
    }

    pub(crate) fn find(request: &Request, loopback: Loopback) -> Option<Self> {
        if is_forwarded(request.headers()) || is_cross_origin(request) {
            return None;
        }
        let is_local = match request.extensions().get::<Peer>()? {
            Peer::Socket => true,
            caller @ Peer::Network(_) => {
                loopback == Loopback::Trusted
                    && caller.is_on_loopback()
                    && middleware::names_loopback(request)
            }
        };
        is_local.then_some(Self(()))
    }
}

impl<S: Sync> FromRequestParts<S> for Local {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Error> {
        let found = parts.extensions.get::<Self>().copied();
        found.ok_or_else(Error::not_local)
    }
}

/// Whether a proxy declares that it forwards the request. Not every proxy does.
fn is_forwarded(headers: &HeaderMap) -> bool {
    const REAL_IP: HeaderName = HeaderName::from_static("x-real-ip");
    [header::FORWARDED, header::VIA, REAL_IP]
        .iter()
        .any(|name| headers.contains_key(name))
        || headers
            .keys()
            .any(|name| name.as_str().starts_with("x-forwarded-"))
}

/// Whether the request is cross-origin. That includes requests from another node's web UI.
fn is_cross_origin(request: &Request) -> bool {
    let origin = request.headers().get(header::ORIGIN);
    origin.is_some_and(|origin| {
        let origin = origin.to_str().unwrap_or_default();
        without_scheme(origin) != middleware::authority(request)
    })
}

#[cfg(test)]
mod tests {
    use axum::body::Body;

    use super::*;

    fn is_local(
        caller: impl Into<Option<Peer>>,
        loopback: Loopback,
        headers: &[(&str, &str)],
    ) -> bool {
        let mut request = Request::new(Body::empty());
        for (name, value) in headers {
            let name = HeaderName::try_from(*name).unwrap();
            request.headers_mut().insert(name, value.parse().unwrap());
        }
        if let Some(caller) = caller.into() {
            request.extensions_mut().insert(caller);
        }
        Local::find(&request, loopback).is_some()
    }

    fn tcp(address: &str) -> Peer {
        Peer::Network(address.parse().unwrap())
    }

    #[test]
    fn loopback_is_trusted_only_where_nothing_is_protected() {
        let here = [("host", "127.0.0.1:8080")];
        assert!(is_local(
            tcp("127.0.0.1:5000"),
            Loopback::new(false, false),
            &here
        ));
        assert!(is_local(
            tcp("[::ffff:127.0.0.1]:5000"),
            Loopback::Trusted,
            &here
        ));
        for (require_token, has_public_url) in [(true, false), (false, true), (true, true)] {
            let loopback = Loopback::new(require_token, has_public_url);
            assert!(!is_local(tcp("127.0.0.1:5000"), loopback, &here));
            assert!(is_local(Peer::Socket, loopback, &here));
        }
        assert!(!is_local(tcp("10.0.0.7:5000"), Loopback::Trusted, &here));
        assert!(!is_local(None::<Peer>, Loopback::Trusted, &here));
    }

    #[test]
    fn pages_of_other_origins_are_not_local() {
        for (origin, expected) in [
            ("http://localhost:8080", true),
            ("http://localhost:8081", false),
            ("http://127.0.0.1:8080", false),
            ("null", false),
        ] {
            let headers = [("host", "localhost:8080"), ("origin", origin)];
            let found = is_local(tcp("127.0.0.1:1"), Loopback::Trusted, &headers);
            assert_eq!(found, expected, "{origin}");
        }
    }

    #[test]
    fn forwarded_requests_are_not_local() {
        let check = |name, value| {
            let headers = [("host", "localhost"), (name, value)];
            assert!(
                !is_local(tcp("127.0.0.1:1"), Loopback::Trusted, &headers),
                "{name}"
            );
            assert!(
                !is_local(Peer::Socket, Loopback::Trusted, &headers),
                "{name}"
            );
        };
        check("forwarded", "for=192.0.2.60");
        check("x-forwarded-for", "192.0.2.60");
        check("x-forwarded-proto", "https");
        check("x-real-ip", "192.0.2.60");
        check("via", "1.1 squid");
        for host in ["reels.example", "127.0.0.1.reels.example", ""] {
            let headers = [("host", host)];
            assert!(
                !is_local(tcp("127.0.0.1:1"), Loopback::Trusted, &headers),
                "{host}"
            );
        }
        assert!(!is_local(tcp("127.0.0.1:1"), Loopback::Trusted, &[]));
    }
}
