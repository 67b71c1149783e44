//! Pure: decides which IP addresses webhooks can be sent to, to prevent SSRF.
//!
//! Any project manager can enter a URL, and the cluster connects to it from inside the company's
//! network. A name can resolve to a different address later (DNS rebinding), so addresses are
//! checked on every connection, not when the URL is entered.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use ipnet::{IpNet, Ipv4Net, Ipv6Net};

/// Cloud metadata and management endpoints, which can expose credentials. Link-local IPv4 addresses
/// are already blocked and are not listed.
const METADATA: [IpAddr; 5] = [
    // Azure.
    IpAddr::V4(Ipv4Addr::new(168, 63, 129, 16)),
    // Oracle.
    IpAddr::V4(Ipv4Addr::new(192, 0, 0, 192)),
    // Alibaba.
    IpAddr::V4(Ipv4Addr::new(100, 100, 100, 200)),
    // AWS.
    IpAddr::V6(Ipv6Addr::new(0xfd00, 0xec2, 0, 0, 0, 0, 0, 0x254)),
    // Google.
    IpAddr::V6(Ipv6Addr::new(0xfd20, 0xce, 0, 0, 0, 0, 0, 0x254)),
];

/// IPv4 networks that are always blocked.
const NEVER_V4: [Ipv4Net; 6] = [
    // 0.0.0.0/8, which RFC 1122 reserves for "this network".
    Ipv4Net::new_assert(Ipv4Addr::UNSPECIFIED, 8),
    // Loopback.
    Ipv4Net::new_assert(Ipv4Addr::new(127, 0, 0, 0), 8),
    // Link-local, which includes the metadata service of most clouds.
    Ipv4Net::new_assert(Ipv4Addr::new(169, 254, 0, 0), 16),
    // IETF protocol assignments.
    Ipv4Net::new_assert(Ipv4Addr::new(192, 0, 0, 0), 24),
    // Multicast.
    Ipv4Net::new_assert(Ipv4Addr::new(224, 0, 0, 0), 4),
    // Reserved, and broadcast.
    Ipv4Net::new_assert(Ipv4Addr::new(240, 0, 0, 0), 4),
];

/// Private IPv4 networks.
const PRIVATE_V4: [Ipv4Net; 5] = [
    Ipv4Net::new_assert(Ipv4Addr::new(10, 0, 0, 0), 8),
    // Carrier-grade NAT, also used by VPNs.
    Ipv4Net::new_assert(Ipv4Addr::new(100, 64, 0, 0), 10),
    Ipv4Net::new_assert(Ipv4Addr::new(172, 16, 0, 0), 12),
    Ipv4Net::new_assert(Ipv4Addr::new(192, 168, 0, 0), 16),
    // Reserved for network benchmarks (RFC 2544).
    Ipv4Net::new_assert(Ipv4Addr::new(198, 18, 0, 0), 15),
];

/// The global unicast range of IPv6.
const PUBLIC_V6: Ipv6Net = Ipv6Net::new_assert(Ipv6Addr::new(0x2000, 0, 0, 0, 0, 0, 0, 0), 3);
const UNIQUE_LOCAL_V6: Ipv6Net = Ipv6Net::new_assert(Ipv6Addr::new(0xfc00, 0, 0, 0, 0, 0, 0, 0), 7);

/// Prefix of IPv4-mapped addresses, such as `::ffff:127.0.0.1`.
const MAPPED: [u8; 12] = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff];
/// Prefix of addresses that NAT64 translates (RFC 6052).
const NAT64: [u8; 12] = [0, 0x64, 0xff, 0x9b, 0, 0, 0, 0, 0, 0, 0, 0];
/// Prefix of 6to4 (RFC 3056).
const SIX_TO_FOUR: [u8; 2] = [0x20, 0x02];

/// Why an address is blocked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(super) enum Refused {
    #[error(
        "{0} is blocked: webhooks can't be sent to this machine, cluster nodes, cloud metadata services or reserved addresses"
    )]
    Never(IpAddr),
    #[error(
        "{0} is in a private network; an administrator can allow it with private_targets under [notify] in cluster.toml"
    )]
    Private(IpAddr),
}

/// Checks `address`. `own` lists the cluster's addresses, and `allowed` the private networks that
/// are allowed as targets.
pub(super) fn check(address: IpAddr, own: &[IpAddr], allowed: &[IpNet]) -> Result<(), Refused> {
    let inner = embedded(address);
    let is_own = own.iter().any(|one| embedded(*one) == inner);
    if is_own || METADATA.contains(&inner) || is_never(inner) {
        return Err(Refused::Never(address));
    }
    if is_private(inner) && !allowed.iter().any(|network| network.contains(&inner)) {
        return Err(Refused::Private(address));
    }
    Ok(())
}

pub(super) fn is_private(address: IpAddr) -> bool {
    match embedded(address) {
        IpAddr::V4(v4) => PRIVATE_V4.iter().any(|network| network.contains(&v4)),
        IpAddr::V6(v6) => UNIQUE_LOCAL_V6.contains(&v6),
    }
}

fn is_never(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(v4) => NEVER_V4.iter().any(|network| network.contains(&v4)),
        // Loopback, link-local, multicast and all unassigned ranges.
        IpAddr::V6(v6) => !PUBLIC_V6.contains(&v6) && !UNIQUE_LOCAL_V6.contains(&v6),
    }
}

/// The IPv4 address embedded in an IPv6 address, or else the address itself.
fn embedded(address: IpAddr) -> IpAddr {
    let IpAddr::V6(v6) = address else {
        return address;
    };
    let octets = v6.octets();
    let v4 = |at: usize| {
        let found = [octets[at], octets[at + 1], octets[at + 2], octets[at + 3]];
        IpAddr::V4(found.into())
    };
    if octets.starts_with(&MAPPED) || octets.starts_with(&NAT64) {
        v4(12)
    } else if octets.starts_with(&SIX_TO_FOUR) {
        v4(2)
    } else {
        address
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outcome(address: &str) -> &'static str {
        let own = ["203.0.113.7".parse().unwrap()];
        let allowed = ["10.1.0.0/16".parse().unwrap(), "fd00::/8".parse().unwrap()];
        match check(address.parse().unwrap(), &own, &allowed) {
            Ok(()) => "sent",
            Err(Refused::Never(_)) => "never",
            Err(Refused::Private(_)) => "private",
        }
    }

    #[test]
    fn only_receivers_outside_the_cluster_get_messages() {
        for (address, expected) in [
            ("93.184.216.34", "sent"),
            ("2606:2800:220:1::1", "sent"),
            ("127.0.0.1", "never"),
            ("127.9.9.9", "never"),
            ("0.0.0.0", "never"),
            ("169.254.169.254", "never"),
            ("168.63.129.16", "never"),
            ("100.100.100.200", "never"),
            ("255.255.255.255", "never"),
            ("203.0.113.7", "never"),
            ("::ffff:203.0.113.7", "never"),
            ("::", "never"),
            ("::1", "never"),
            ("::ffff:127.0.0.1", "never"),
            ("64:ff9b::7f00:1", "never"),
            ("2002:7f00:1::", "never"),
            ("2002:a9fe:a9fe::", "never"),
            ("fe80::1", "never"),
            ("ff02::1", "never"),
            ("fd00:ec2::254", "never"),
            ("10.1.2.3", "sent"),
            ("10.2.2.3", "private"),
            ("192.168.0.9", "private"),
            ("172.31.0.1", "private"),
            ("100.64.0.1", "private"),
            ("::ffff:192.168.0.9", "private"),
            ("fd12::1", "sent"),
            ("fc12::1", "private"),
        ] {
            assert_eq!(outcome(address), expected, "{address}");
        }
    }
}
