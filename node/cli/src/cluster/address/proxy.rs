//! Generates configurations for reverse proxies in front of the nodes.

use std::net::IpAddr;

use node_base::config::{Config, Node, PublicUrl};

use super::template::Values;
use super::{machine, serving_nodes, site_values};
use crate::{Error, Kind};

/// Returns the haproxy configuration. It listens on `addresses`, or on all addresses if that is
/// empty.
pub(super) fn haproxy(
    config: &Config,
    site: Option<&str>,
    addresses: &[IpAddr],
) -> Result<String, Error> {
    let (mut values, servers) = common(config, site)?;
    let named = servers
        .iter()
        .map(|server| format!("{} {}", server.name, server.host));
    values.set("server", named);
    values.set("at", listening(addresses, ":"));
    Ok(values.fill(include_str!("haproxy.cfg")))
}

/// Like [`haproxy`], for nginx.
pub(super) fn nginx(
    config: &Config,
    site: Option<&str>,
    addresses: &[IpAddr],
) -> Result<String, Error> {
    let (mut values, servers) = common(config, site)?;
    values.set("server", servers.into_iter().map(|server| server.host));
    values.set("at", listening(addresses, ""));
    Ok(values.fill(include_str!("nginx.conf")))
}

/// Like [`haproxy`], for Caddy.
pub(super) fn caddy(
    config: &Config,
    site: Option<&str>,
    addresses: &[IpAddr],
) -> Result<String, Error> {
    let (mut values, servers) = common(config, site)?;
    let hosts: Vec<&str> = servers.iter().map(|server| server.host.as_str()).collect();
    let addresses: Vec<String> = addresses.iter().map(ToString::to_string).collect();
    values.set("bind", (!addresses.is_empty()).then(|| addresses.join(" ")));
    values.set("servers", [hosts.join(" ")]);
    values.set("assets", (hosts.len() > 1).then(|| assets(&hosts)));
    Ok(values.fill(include_str!("Caddyfile")))
}

/// A node behind the proxy.
#[derive(Debug)]
struct Server<'a> {
    name: &'a str,
    /// Host and port.
    host: String,
}

/// Returns the template values that all proxies share, and the nodes behind the proxy.
fn common<'a>(config: &'a Config, site: Option<&str>) -> Result<(Values, Vec<Server<'a>>), Error> {
    let public = config.http.public_url.as_ref().ok_or_else(|| {
        let message = "the configuration file has no public URL for the web UI";
        Error::new(Kind::Usage, message).hint("add a line such as public_url = \"https://reels.example\" to the [http] section on every node, then restart the nodes one at a time")
    })?;
    let nodes = serving_nodes(config, site);
    check(&nodes)?;
    let (name, port) = host_and_port(public);
    let own = nodes.iter().find(|node| node.has_tls());
    let mut values = site_values(site);
    values.keep("open", !config.requires_token());
    values.keep("several", nodes.len() > 1);
    values.keep("tls", public.is_https());
    values.keep("plain", !public.is_https());
    values.keep("redirect", public.is_https() && port == "443");
    values.keep("node-tls", own.is_some());
    values.keep("changes", public.is_https() || own.is_some());
    values.set("scheme", [if own.is_some() { "https" } else { "http" }]);
    values.set("url", [public.origin()]);
    values.set("base", [public.path()]);
    values.set("name", [name]);
    values.set("port", [port]);
    // A proxy on the same machine as a node can use that node's certificate.
    let files = own
        .filter(|node| !node.has_auto_certificate())
        .map(|node| [node.certificate(), &node.private_key].map(|file| file.display().to_string()));
    let pair = files.as_ref().map(|files| files.join(" "));
    values.keep("own-pair", pair.is_some() && public.is_https());
    values.set("pair", pair.filter(|_| public.is_https()));
    let [certificate, key] =
        files.unwrap_or_else(|| ["pem", "key"].map(|kind| format!("/etc/ssl/{name}.{kind}")));
    values.set("certificate", [certificate]);
    values.set("key", [key]);
    let servers = nodes.into_iter().map(|node| Server {
        name: &node.name,
        host: host(node),
    });
    Ok((values, servers.collect()))
}

/// Fails if a single proxy cannot serve all of these nodes.
fn check(nodes: &[&Node]) -> Result<(), Error> {
    let (with, without): (Vec<&Node>, Vec<&Node>) = nodes.iter().partition(|node| node.has_tls());
    if let (Some(with), Some(without)) = (with.first(), without.first()) {
        let (with, without) = (&with.name, &without.name);
        let message = format!(
            "{with} has a certificate and {without} has none, but a reverse proxy must use the same protocol for all nodes"
        );
        return Err(Error::new(Kind::Usage, message)
            .hint("give every node a `certificate`, or none of them"));
    }
    let is_apart = |node: &&&Node| {
        let is_here = |host: &str| {
            host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
        };
        node.http.ip().is_loopback() && !is_here(&machine(node))
    };
    if let Some(apart) = nodes.iter().find(is_apart).filter(|_| nodes.len() > 1) {
        let message = format!(
            "{} listens on loopback only, so the reverse proxy cannot reach it",
            apart.name
        );
        return Err(Error::new(Kind::Usage, message).hint(
            "in its [[node]] section, set `http` to 0.0.0.0 or the machine's IP address, followed by the port",
        ));
    }
    Ok(())
}

/// Host and port at which a proxy reaches `node`.
fn host(node: &Node) -> String {
    // Only a standalone node can omit its address, so assume that the proxy is on the same machine.
    let host = node.page_host().unwrap_or_else(|| "127.0.0.1".to_owned());
    format!("{host}:{}", node.http.port())
}

/// Host name and port of the address that browsers use.
pub(super) fn host_and_port(public: &PublicUrl) -> (&str, &str) {
    let authority = public.authority();
    match authority.rsplit_once(':') {
        // A colon inside a bracketed IPv6 address does not start a port.
        Some((host, port)) if !port.ends_with(']') => (host, port),
        _ if public.is_https() => (authority, "443"),
        _ => (authority, "80"),
    }
}

/// Returns the text to put before the port in each listen directive, such as `10.0.0.1:` or
/// `[::1]:`. Returns only `all` if `addresses` is empty.
fn listening(addresses: &[IpAddr], all: &str) -> Vec<String> {
    if addresses.is_empty() {
        return vec![all.to_owned()];
    }
    let each = addresses.iter().map(|ip| match ip {
        IpAddr::V4(ip) => format!("{ip}:"),
        IpAddr::V6(ip) => format!("[{ip}]:"),
    });
    each.collect()
}

/// Returns Caddy directives that try each node in turn until one has the requested file.
fn assets(hosts: &[&str]) -> String {
    let (mut begin, mut end) = (Vec::new(), Vec::new());
    for at in 0..hosts.len() {
        let tabs = "\t".repeat(2 * at + 2);
        let order = [&hosts[at..], &hosts[..at]].concat().join(" ");
        begin.push(format!("{tabs}reverse_proxy {order} {{"));
        begin.push(format!("{tabs}\tlb_policy first"));
        begin.push(format!("{tabs}\timport node"));
        end.push(format!("{tabs}}}"));
        if at + 1 < hosts.len() {
            begin.push(format!("{tabs}\t@missing-{at} status 404"));
            begin.push(format!("{tabs}\thandle_response @missing-{at} {{"));
            end.push(format!("{tabs}\t}}"));
        }
    }
    end.reverse();
    [begin, end].concat().join("\n")
}
