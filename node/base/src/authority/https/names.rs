//! The names in HTTPS certificates, and the CA's name constraints (RFC 5280, 4.2.1.10).

use std::collections::BTreeSet;
use std::fmt;
use std::net::IpAddr;

use ipnet::IpNet;
use rcgen::{CidrSubnet, GeneralSubtree, NameConstraints};
use rustls::pki_types::DnsName;

/// Limit for the total length of the names, so that the CA fits into a request and a log entry.
const BYTES_MAX: usize = 6000;
/// A domain that never exists (RFC 6761).
const NO_DOMAIN: &str = "invalid";

#[derive(Debug, thiserror::Error)]
pub enum NameError {
    #[error("{0:?} is not a host name or an IP address; write it without a scheme or a port")]
    NotHost(String),
    #[error(
        "{0:?} would let the HTTPS CA vouch for unrelated sites; use your own domain or network, such as \"*.media.example.com\" or \"10.0.5.0/24\""
    )]
    TooWide(String),
    #[error("the host name {0:?} is also the top-level domain of another name; use its full name")]
    TopLevel(String),
    #[error("there are too many names; cover them with a domain or a network in http.ca_names")]
    TooMany,
}

/// Host names, IP addresses, domains and networks, of which none covers another.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Names(BTreeSet<Name>);

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Name {
    Host(String),
    /// A domain with all its subdomains, written as `*.DOMAIN`.
    Domain(String),
    /// A network, or a single address.
    Network(IpNet),
}

impl Names {
    /// Parses the names of a CA.
    pub fn parse(texts: &[String]) -> Result<Self, NameError> {
        let names = texts.iter().map(|text| Name::parse(text));
        Self::new(&names.collect::<Result<BTreeSet<_>, _>>()?)
    }

    /// Parses the names of a server, which can't be domains or networks.
    pub fn parse_hosts(texts: &[String]) -> Result<Self, NameError> {
        match texts.iter().find(|text| text.contains(['*', '/'])) {
            Some(text) => Err(NameError::NotHost(text.clone())),
            None => Self::parse(texts),
        }
    }

    /// The result equals `self` if that already covers `other`.
    pub fn union(&self, other: &Self) -> Result<Self, NameError> {
        Self::new(&(&self.0 | &other.0))
    }

    pub fn to_strings(&self) -> Vec<String> {
        self.0.iter().map(ToString::to_string).collect()
    }

    fn new(all: &BTreeSet<Name>) -> Result<Self, NameError> {
        let is_needed =
            |name: &&Name| !all.iter().any(|other| other != *name && other.covers(name));
        let names = Self(all.iter().filter(is_needed).cloned().collect());
        if names.to_strings().join(" ").len() > BYTES_MAX {
            return Err(NameError::TooMany);
        }
        for name in &names.0 {
            if let Name::Host(host) = name
                && !host.contains('.')
                && names.has_subdomain_of(host)
            {
                return Err(NameError::TopLevel(host.clone()));
            }
        }
        Ok(names)
    }

    pub(super) fn constraints(&self) -> NameConstraints {
        let mut permitted = vec![GeneralSubtree::Rfc822Name(NO_DOMAIN.to_owned())];
        let mut excluded = Vec::new();
        for name in &self.0 {
            permitted.push(match name {
                Name::Host(dns) | Name::Domain(dns) => GeneralSubtree::DnsName(dns.clone()),
                Name::Network(network) => GeneralSubtree::IpAddress(CidrSubnet::from_addr_prefix(
                    network.addr(),
                    network.prefix_len(),
                )),
            });
            // A constraint includes subdomains, so the host `media` would permit all of `.media`.
            if let Name::Host(host) = name
                && !self.has_subdomain_of(host)
            {
                excluded.push(GeneralSubtree::DnsName(format!(".{host}")));
            }
        }

        // A type of name that the constraints don't mention is unrestricted.
        if self.0.iter().all(|name| name.dns().is_none()) {
            permitted.push(GeneralSubtree::DnsName(NO_DOMAIN.to_owned()));
        }
        if self.0.iter().all(|name| name.dns().is_some()) {
            let everything = [
                CidrSubnet::V4([0; 4], [0; 4]),
                CidrSubnet::V6([0; 16], [0; 16]),
            ];
            excluded.extend(everything.map(GeneralSubtree::IpAddress));
        }
        NameConstraints {
            permitted_subtrees: permitted,
            excluded_subtrees: excluded,
        }
    }

    fn has_subdomain_of(&self, host: &str) -> bool {
        let mut names = self.0.iter().filter_map(Name::dns);
        names.any(|name| is_subdomain(name, host))
    }
}

impl Name {
    fn parse(text: &str) -> Result<Self, NameError> {
        if let Ok(address) = text.trim_matches(['[', ']']).parse::<IpAddr>() {
            return Ok(Self::Network(address.into()));
        }
        if let Ok(network) = text.parse::<IpNet>() {
            // At most a /8 in IPv4, or a /32 in IPv6.
            if network.prefix_len() < network.max_prefix_len() / 4 {
                return Err(NameError::TooWide(text.to_owned()));
            }
            return Ok(Self::Network(network.trunc()));
        }

        let domain = text.strip_prefix("*.");
        let dns = domain.unwrap_or(text);
        if DnsName::try_from(dns).is_err() {
            return Err(NameError::NotHost(text.to_owned()));
        }
        let dns = dns.trim_end_matches('.').to_ascii_lowercase();
        match domain {
            None => Ok(Self::Host(dns)),
            Some(_) if dns.contains('.') => Ok(Self::Domain(dns)),
            Some(_) => Err(NameError::TooWide(text.to_owned())),
        }
    }

    fn dns(&self) -> Option<&str> {
        match self {
            Self::Host(dns) | Self::Domain(dns) => Some(dns),
            Self::Network(_) => None,
        }
    }

    fn covers(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Network(outer), Self::Network(inner)) => outer.contains(inner),
            (Self::Domain(domain), Self::Host(dns) | Self::Domain(dns)) => {
                dns == domain || is_subdomain(dns, domain)
            }
            _ => self == other,
        }
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Host(host) => f.write_str(host),
            Self::Domain(domain) => write!(f, "*.{domain}"),
            Self::Network(network) if network.prefix_len() == network.max_prefix_len() => {
                write!(f, "{}", network.addr())
            }
            Self::Network(network) => write!(f, "{network}"),
        }
    }
}

fn is_subdomain(name: &str, domain: &str) -> bool {
    name.strip_suffix(domain)
        .is_some_and(|labels| labels.ends_with('.'))
}
