//! Validates `HOST:PORT` addresses, and explains IPv6 addresses that lack their brackets.

mod exposure;
mod public_url;

use std::net::{Ipv6Addr, SocketAddr};

use serde::{Deserialize as _, Deserializer};

pub use self::public_url::PublicUrl;
use super::{Config, Error, Peer, Warning};

/// Splits `HOST:PORT`. The host is returned without the brackets of an IPv6 address. They are
/// optional, because released versions connect to `fd00::2:7443`.
pub(super) fn host_and_port(address: &str) -> Option<(&str, u16)> {
    let (host, port) = address.rsplit_once(':')?;
    let port = port.parse().ok().filter(|port| *port > 0)?;
    let bare = host
        .strip_prefix('[')
        .and_then(|host| host.strip_suffix(']'));
    let host = bare.unwrap_or(host);
    let without_zone = host.split_once('%').map_or(host, |(ip, _)| ip);
    // `::1` is an address without a port, not the host `:` with port 1.
    let is_valid = !host.contains(':') || without_zone.parse::<Ipv6Addr>().is_ok();
    (is_valid && !host.is_empty() && address.len() <= 255).then_some((host, port))
}

/// Whether other machines can connect to a socket that listens on `address`.
pub(super) fn is_on_network(address: SocketAddr) -> bool {
    !address.ip().to_canonical().is_loopback()
}

/// Warns about the IPv6 addresses without brackets, whose last group is taken as the port.
pub(super) fn warnings(config: &Config) -> impl Iterator<Item = Warning> {
    let peers = config.nodes.iter().filter_map(|node| match &node.peer {
        Peer::Address(address) => Some(("node.peer", address)),
        Peer::Auto => None,
    });
    let addresses = peers.chain([("mail.server", &config.mail.server)]);
    addresses.filter_map(|(key, address)| {
        let fixed = bracketed(address, ":PORT")?;
        Some(Warning {
            problem: format!("{key}: {address:?} is an IPv6 address without brackets, so its last group is used as the port"),
            remedy: format!("if that is correct, write it as {fixed:?}"),
        })
    })
}

/// Explains why `address` is not `HOST:PORT`. `example` is a valid value, with its quotes.
pub(super) fn problem(address: &str, example: &str) -> String {
    match bracketed(address, ":PORT") {
        Some(fixed) => needs_brackets(&fixed),
        None => format!("{address:?} is not a valid address; use HOST:PORT, such as {example}"),
    }
}

/// Explains the problem if the host of `url` is an IPv6 address without brackets.
pub(super) fn url_problem(url: &str) -> Option<String> {
    let (scheme, rest) = url.split_once("://")?;
    let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    let authority = bracketed(authority, "")?;
    Some(needs_brackets(&format!("{scheme}://{authority}{path}")))
}

fn needs_brackets(fixed: &str) -> String {
    format!("an IPv6 address must be in brackets; use {fixed:?}")
}

/// Adds the brackets to an IPv6 address. `no_port` is appended if the address has no port.
fn bracketed(address: &str, no_port: &str) -> Option<String> {
    let (host, port) = address.rsplit_once(':')?;
    if host.parse::<Ipv6Addr>().is_ok() && port.parse::<u16>().is_ok() {
        return Some(format!("[{host}]:{port}"));
    }
    let is_ipv6 = address.parse::<Ipv6Addr>().is_ok();
    is_ipv6.then(|| format!("[{address}]{no_port}"))
}

/// Deserialises an address to listen on.
pub(super) fn socket<'de, D: Deserializer<'de>>(deserializer: D) -> Result<SocketAddr, D::Error> {
    let text = String::deserialize(deserializer)?;
    text.parse().map_err(|_| {
        serde::de::Error::custom(match bracketed(&text, ":PORT") {
            Some(fixed) => needs_brackets(&fixed),
            None => format!(
                "{text:?} is not a valid socket address; use IP:PORT, such as \"0.0.0.0:8080\" or \"[::]:8080\""
            ),
        })
    })
}

/// Rejects IPv6 addresses without brackets in the URLs of all sections.
pub(super) fn check_urls(config: &Config) -> Result<(), Error> {
    let single = [
        ("origin.endpoint", &config.origin.endpoint),
        ("delivery.base_url", &config.delivery.base_url),
        ("oidc.issuer", &config.oidc.issuer),
        ("notify.proxy", &config.notify.proxy),
    ];
    let cors = config.http.cors_origins.iter();
    let buckets = config.in_place.iter().filter_map(|one| one.bucket.as_ref());
    let oauth = config.mail.oauth.iter();
    let mut urls = single
        .into_iter()
        .chain(cors.map(|url| ("http.cors_origins", url)))
        .chain(buckets.map(|bucket| ("in_place.bucket.endpoint", &bucket.endpoint)))
        .chain(oauth.map(|oauth| ("mail.oauth.token_url", &oauth.token_url)));
    let error = urls.find_map(|(key, url)| Some(Error::invalid(key, url_problem(url)?)));
    error.map_or(Ok(()), Err)
}

/// Whether requests to `url` are protected in transit: by TLS, or because they stay on this machine.
pub(super) fn is_secure(url: &str) -> bool {
    reqwest::Url::parse(url).is_ok_and(|url| {
        let host = url.host_str().unwrap_or_default();
        url.scheme() == "https"
            || url.scheme() == "http" && ["localhost", "127.0.0.1", "[::1]"].contains(&host)
    })
}

#[cfg(test)]
mod tests {
    use super::super::tests::error;
    use super::*;

    #[test]
    fn an_address_has_a_host_and_a_port() {
        assert_eq!(host_and_port("a.example:7443"), Some(("a.example", 7443)));
        assert_eq!(host_and_port("10.0.0.2:1"), Some(("10.0.0.2", 1)));
        assert_eq!(host_and_port("[fd00::2]:25"), Some(("fd00::2", 25)));
        for address in [
            "",
            "::1",
            "fe80::2",
            "[::1]",
            "a.example",
            ":7443",
            "a:0",
            "a:70000",
        ] {
            assert_eq!(host_and_port(address), None, "{address}");
        }
    }

    #[test]
    fn every_key_shows_an_ipv6_address_with_its_brackets() {
        for (section, key, value, fixed) in [
            ("[[node]]", "peer", "fd00::2", "[fd00::2]:PORT"),
            ("[[node]]", "http", ":::8080", "[::]:8080"),
            ("[[node]]", "quic", "fd00::2:7443", "[fd00::2]:7443"),
            ("[mail]", "server", "fd00::2", "[fd00::2]:PORT"),
            (
                "[origin]",
                "endpoint",
                "http://::1:9000",
                "http://[::1]:9000",
            ),
            (
                "[delivery]",
                "base_url",
                "https://fd00::2",
                "https://[fd00::2]",
            ),
            (
                "[oidc]",
                "issuer",
                "https://fd00::2/a",
                "https://[fd00::2]/a",
            ),
            (
                "[http]",
                "public_url",
                "https://fd00::2",
                "https://[fd00::2]",
            ),
            ("[notify]", "proxy", "http://::1:3128", "http://[::1]:3128"),
        ] {
            let error = error(&format!("{section}\n{key} = {value:?}"));
            let expected = format!("must be in brackets; use {fixed:?}");
            assert!(error.contains(key) && error.contains(&expected), "{error}");
        }
    }

    #[test]
    fn addresses_that_work_without_brackets_only_cause_a_warning() {
        let text = "[[node]]\npeer = \"fd00::2:7443\"\n\
                    [mail]\nserver = \"::1:25\"\nfrom = \"a@a.example\"";
        let config: Config = toml::from_str(text).unwrap();
        config.check().unwrap();
        assert_eq!(config.mail.address(), Some(("::1", 25)));
        let warnings = config.warnings();
        assert_eq!(warnings.len(), 2);
        assert!(warnings[0].remedy.ends_with("\"[fd00::2]:7443\""));
        assert!(warnings[1].remedy.ends_with("\"[::1]:25\""));
        assert_eq!(host_and_port("fe80::1%eth0:25"), Some(("fe80::1%eth0", 25)));
        assert!(Config::default().warnings().is_empty());
    }
}
