//! Generates the keepalived configuration, which moves a virtual IP address between nodes.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use node_base::config::{Config, Node};

use super::{machine, serving_nodes, site_values};
use crate::{Error, Kind};

/// Returns the configuration for the machine of `me`. If `addresses` is empty, the IP address in
/// `public_url` is the virtual one.
pub(super) fn configuration(
    config: &Config,
    site: Option<&str>,
    me: &Node,
    addresses: &[IpAddr],
) -> Result<String, Error> {
    let virtual_ips = virtual_ips(config, addresses)?;
    if let Some(site) = site.filter(|site| me.site != *site) {
        let message = format!("{} is not at site {site:?}", me.name);
        return Err(Error::new(Kind::Usage, message).hint("pass one of its nodes with --node"));
    }
    let nodes = serving_nodes(config, site);
    let is_taken = |node: &&&Node| {
        machine(node)
            .parse()
            .is_ok_and(|ip| virtual_ips.contains(&ip))
    };
    if let Some(owner) = serving_nodes(config, None).iter().find(is_taken) {
        let message = format!("the virtual IP address is already used by {}", owner.name);
        return Err(Error::new(Kind::Usage, message).hint(FREE));
    }
    let (mine, peers): (Vec<&Node>, Vec<&Node>) =
        nodes.iter().partition(|node| node.name == me.name);
    if mine.is_empty() || peers.is_empty() {
        let message = format!("{} has no other node to share an address with", me.name);
        return Err(Error::new(Kind::Usage, message).hint(
            "pass the cluster's configuration file with --config, and a voter or learner with --node",
        ));
    }
    let mut values = site_values(site);
    values.set("me", [&me.name]);
    values.set("health", [local(me.http).to_string()]);
    let is_everywhere = me.http.ip().is_unspecified();
    let port = me.http.port();
    values.set("narrow", (!is_everywhere).then(|| port.to_string()));
    let sites: BTreeSet<&str> = nodes.iter().map(|node| node.site.as_str()).collect();
    let sites: Vec<&str> = sites.into_iter().collect();
    values.set("sites", (sites.len() > 1).then(|| sites.join(", ")));
    values.set("mine", [number(me)]);
    values.set("first-peer", [machine(peers[0])]);
    values.set("peer", peers.iter().map(|peer| number(peer)));
    // VRRP advertisements can only carry addresses of the IP family that they are sent over.
    let is_ipv6 = machine(me).parse::<Ipv6Addr>().is_ok();
    let (same_family, others): (Vec<IpAddr>, Vec<IpAddr>) =
        virtual_ips.iter().partition(|ip| ip.is_ipv6() == is_ipv6);
    values.keep("told", !same_family.is_empty());
    values.set("address", same_family.iter().map(ToString::to_string));
    values.keep("others", !others.is_empty());
    values.set("other", others.iter().map(ToString::to_string));
    Ok(values.fill(include_str!("keepalived.conf")))
}

/// Hint for a virtual IP address that is missing or already in use.
const FREE: &str = "choose an unused address in the nodes' subnet, such as --address 10.0.0.100";

/// Returns the virtual IP addresses; at least one.
fn virtual_ips(config: &Config, given: &[IpAddr]) -> Result<Vec<IpAddr>, Error> {
    if !given.is_empty() {
        return Ok(given.to_vec());
    }
    let public = config.http.public_url.as_ref();
    let host = public.map(|public| super::proxy::host_and_port(public).0);
    let ip = host.and_then(|host| host.trim_matches(['[', ']']).parse().ok());
    ip.map(|ip| vec![ip]).ok_or_else(|| {
        let message = "no virtual IP address was given";
        Error::new(Kind::Usage, message).hint(FREE)
    })
}

/// Returns the node's address for keepalived, which accepts IP addresses but no host names.
fn number(node: &Node) -> String {
    let host = machine(node);
    if host.parse::<IpAddr>().is_ok() {
        host
    } else {
        format!("{host}  # CHANGE to its IP address")
    }
}

/// Returns the address at which a local process reaches a node that listens on `http`.
fn local(http: SocketAddr) -> SocketAddr {
    let ip = match http.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(ip) if ip.is_unspecified() => Ipv6Addr::LOCALHOST.into(),
        ip => ip,
    };
    SocketAddr::new(ip, http.port())
}
