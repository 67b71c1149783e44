//! Identifies the viewer behind a request, for the limits and the prefetch of on-demand rendering.

use std::convert::Infallible;
use std::net::{IpAddr, Ipv6Addr};

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use catalog::render::on_demand::Viewer;

use crate::access::sign_in_log::ClientAddress;
use crate::state::Api;

/// Extractor for the addresses of a request.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Client {
    /// `None` on the Unix socket.
    peer: Option<IpAddr>,
    /// The last address in `X-Forwarded-For`, which the nearest proxy has added.
    forwarded: Option<IpAddr>,
}

impl<S: Sync> FromRequestParts<S> for Client {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        let ClientAddress { peer, forwarded } =
            ClientAddress::of(&parts.headers, &parts.extensions);
        Ok(Self { peer, forwarded })
    }
}

impl Client {
    /// Hashes the address with a key that all nodes share, so that the catalogue holds no address.
    pub(super) fn viewer(self, api: &Api) -> Viewer {
        let mut hasher = blake3::Hasher::new_keyed(api.membership.read().authority.as_bytes());
        let has_cdn = api.catalog.read(|catalog| {
            // Only a cluster with private playback has a secret that every node knows.
            if let Some(key) = catalog.signing_keys().last() {
                hasher.update(&key.secret.0);
            }
            !catalog.settings().delivery_base_url.is_empty()
        });
        if let Some(address) = self.address(has_cdn || api.pages.public().is_some()) {
            hasher.update(address.to_string().as_bytes());
        }
        let mut bytes = [0; 8];
        hasher.finalize_xof().fill(&mut bytes);
        Viewer(u64::from_le_bytes(bytes))
    }

    /// The address that limits apply to. Any client can send `X-Forwarded-For`, so it counts only
    /// if a proxy is configured and the request comes from a private network.
    fn address(self, has_proxy: bool) -> Option<IpAddr> {
        let is_trusted = has_proxy && self.peer.is_some_and(is_private);
        let address = self.forwarded.filter(|_| is_trusted).or(self.peer)?;
        Some(match address.to_canonical() {
            // One subscriber has a whole /64.
            IpAddr::V6(address) => {
                Ipv6Addr::from_bits(address.to_bits() & (u128::MAX << 64)).into()
            }
            address @ IpAddr::V4(_) => address,
        })
    }
}

fn is_private(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => address.is_loopback() || address.is_private(),
        IpAddr::V6(address) => address.is_loopback() || address.is_unique_local(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_configured_proxy_on_a_private_network_names_the_viewer() {
        for (peer, has_proxy, expected) in [
            ("10.0.0.2", true, "192.0.2.7"),
            ("::1", true, "192.0.2.7"),
            ("10.0.0.2", false, "10.0.0.2"),
            ("198.51.100.1", true, "198.51.100.1"),
            ("2001:db8:1:2:3:4:5:6", true, "2001:db8:1:2::"),
        ] {
            let client = Client {
                peer: peer.parse().ok(),
                forwarded: "192.0.2.7".parse().ok(),
            };
            assert_eq!(client.address(has_proxy).unwrap().to_string(), expected);
        }
    }
}
