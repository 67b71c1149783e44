//! Pure: the text that `reelmesh setup` writes to `cluster.toml` and the environment file.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt::Write as _;
use std::net::IpAddr;
use std::path::Path;
use std::str::FromStr;

use node_base::config::{Node, Peer, Role};
use node_cli::Error;

use super::{Args, usage};

/// The package's file, which has only comments.
const TEMPLATE: &str = include_str!("../../../../packaging/cluster.toml");

/// Folders that the systemd unit hides from the service.
const HIDDEN: [&str; 2] = ["/tmp", "/var/tmp"];
/// Folders that the systemd unit makes read-only.
const READ_ONLY: [&str; 6] = ["/boot", "/etc", "/home", "/root", "/run/user", "/usr"];

/// A machine on the command line: `HOST` or `NAME=HOST`.
#[derive(Debug, Clone)]
pub(super) struct Machine {
    pub(super) name: String,
    /// A host name, or an IP address without brackets.
    pub(super) host: String,
}

impl Machine {
    pub(super) fn is_host_of(&self, node: &Node) -> bool {
        host_of(node).is_some_and(|host| host.eq_ignore_ascii_case(&self.host))
    }
}

impl FromStr for Machine {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim().to_ascii_lowercase();
        let (name, host) = text.split_once('=').unwrap_or(("", text.as_str()));
        let host = host.trim_matches(['[', ']']);
        let is_label = |label: &str| {
            !label.is_empty()
                && label
                    .bytes()
                    .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
        };

        let derived = match host.parse::<IpAddr>() {
            Ok(ip) if !ip.is_unspecified() => format!("node-{}", host.replace(['.', ':'], "-")),
            Err(_) if host.split('.').all(is_label) => host.split('.').take(1).collect(),
            _ => {
                return Err(format!(
                    "{text:?} is not a machine's host name or IP address, without a port"
                ));
            }
        };
        Ok(Self {
            name: if name.is_empty() {
                derived
            } else {
                name.to_owned()
            },
            host: host.to_owned(),
        })
    }
}

/// Whether the file can be replaced without losing an edit.
pub(super) fn is_unedited(text: &str) -> bool {
    text == TEMPLATE || text.trim().is_empty()
}

/// The file of a new cluster.
pub(super) fn cluster(args: &Args, needs_ipv6: bool) -> Result<String, Error> {
    // Without users, the cluster would be open until the administrator is created.
    let mut text = format!("{TEMPLATE}\n[auth]\nrequire_token = true\n");

    if let Some(origin) = &args.origin {
        let url = origin_url(origin);
        text.push_str("\n[origin]\n");
        set(&mut text, "url", &url);
        if let Some(path) = url.strip_prefix("file://") {
            check_path("--origin", path, &READ_ONLY)?;
            text.push_str("shared = true\n");
        }
        for (key, value) in [("endpoint", &args.endpoint), ("region", &args.region)] {
            if let Some(value) = value {
                set(&mut text, key, value);
            }
        }
    } else if let [first, _, ..] = args.nodes.as_slice() {
        text = with_origin_host(&text, &first.name);
    }
    if let Some(url) = &args.public_url {
        text.push_str("\n[http]\n");
        set(&mut text, "public_url", url);
    }
    if let Some(folder) = &args.backups {
        check_path("--backups", folder, &READ_ONLY)?;
        text.push_str("\n[backup]\n");
        set(&mut text, "folder", folder);
    }

    let mut common = Node {
        site: args.site.as_deref().unwrap_or("studio").to_owned(),
        certificate: Some("auto".into()),
        ..Node::default()
    };
    if let (Some(certificate), Some(key)) = (&args.certificate, &args.private_key) {
        check_path("--certificate", certificate, &[])?;
        check_path("--private-key", key, &[])?;
        common.certificate = Some(certificate.into());
        common.private_key = key.into();
    }

    let voters = if args.nodes.len() < 3 { 1 } else { 3 };
    for (index, machine) in args.nodes.iter().enumerate() {
        common.role = if index < voters {
            Role::Voter
        } else {
            Role::Learner
        };
        text.push_str(&section(machine, &common, needs_ipv6));
    }
    Ok(text)
}

/// The section for `--add`, with the ports and the certificate of the node `own`.
pub(super) fn added_node(
    args: &Args,
    machine: &Machine,
    own: &Node,
    needs_ipv6: bool,
) -> Result<String, Error> {
    if own.quic.ip().is_loopback() && own.peer == Peer::Auto {
        return Err(usage(
            "other machines cannot reach this node, because it listens only on localhost",
        )
        .hint("set `quic` in its [[node]] section of cluster.toml, and restart it"));
    }

    let node = Node {
        site: args.site.as_ref().unwrap_or(&own.site).clone(),
        role: match args.role.as_deref() {
            Some("voter") => Role::Voter,
            Some("worker") => Role::Worker,
            _ => Role::Learner,
        },
        ..own.clone()
    };
    Ok(section(machine, &node, needs_ipv6 || own.quic.is_ipv6()))
}

/// The file with `name` as the only node that has the origin. Comments and other lines stay.
pub(super) fn with_origin_host(text: &str, name: &str) -> String {
    let nodes = format!("nodes = [{}]\n", serde_json::Value::from(name));
    let mut tables = tables(text);
    match tables.iter_mut().find(|lines| header(lines) == "[origin]") {
        Some(lines) => {
            lines.retain(|line| key(line) != "nodes");
            lines.insert(1, nodes);
        }
        None => tables.push(vec!["\n[origin]\n".to_owned(), nodes]),
    }
    tables.concat().concat()
}

pub(super) fn origin_host_notice(name: &str) -> String {
    format!("Rendered files are stored on {name}, with second copies on the other nodes.")
}

/// The file without the role of the node `name`, which makes it a voter.
pub(super) fn with_voter(text: &str, name: &str) -> String {
    let mut tables = tables(text);
    for lines in tables.iter_mut().filter(|it| header(it) == "[[node]]") {
        let keys: toml::Table = toml::from_str(&lines[1..].concat()).unwrap_or_default();
        if keys.get("name").and_then(toml::Value::as_str) == Some(name) {
            lines.retain(|line| key(line) != "role");
        }
    }
    tables.concat().concat()
}

/// The lines of each table, starting with its header.
fn tables(text: &str) -> Vec<Vec<String>> {
    let mut tables = vec![Vec::new()];
    for line in text.lines() {
        if line.trim_start().starts_with('[') {
            tables.push(Vec::new());
        }
        let table = tables.last_mut().expect("there is a first table");
        table.push(format!("{line}\n"));
    }
    tables
}

fn header(lines: &[String]) -> &str {
    let line = lines.first().map_or("", String::as_str);
    line.split('#').next().unwrap_or_default().trim()
}

fn key(line: &str) -> &str {
    line.split('=').next().unwrap_or_default().trim()
}

fn section(machine: &Machine, node: &Node, needs_ipv6: bool) -> String {
    let Machine { name, host } = machine;
    let any = if needs_ipv6 { "[::]" } else { "0.0.0.0" };
    let port = node.quic.port();
    let peer = if host.contains(':') {
        format!("[{host}]:{port}")
    } else {
        format!("{host}:{port}")
    };

    let mut text = "\n[[node]]\n".to_owned();
    set(&mut text, "name", name);
    set(&mut text, "site", &node.site);
    if node.role != Role::Voter {
        set(&mut text, "role", role_name(node.role));
    }
    set(&mut text, "peer", &peer);
    set(&mut text, "quic", &format!("{any}:{port}"));

    // Without HTTPS, the web UI stays on localhost.
    if node.role != Role::Worker && node.has_tls() {
        set(&mut text, "http", &format!("{any}:{}", node.http.port()));
        set(
            &mut text,
            "certificate",
            &node.certificate().to_string_lossy(),
        );
        if !node.private_key.as_os_str().is_empty() {
            set(
                &mut text,
                "private_key",
                &node.private_key.to_string_lossy(),
            );
        }
    }
    text
}

fn set(text: &mut String, key: &str, value: &str) {
    // TOML has all the escapes that serde_json writes.
    _ = writeln!(text, "{key} = {}", serde_json::Value::from(value));
}

/// Refuses a path that would pass the checks, but fail inside the service.
fn check_path(option: &str, path: &str, read_only: &[&str]) -> Result<(), Error> {
    let path = Path::new(path);
    if !path.is_absolute() {
        return Err(usage(format!("{option} needs an absolute path")));
    }

    match HIDDEN
        .iter()
        .chain(read_only)
        .find(|folder| path.starts_with(folder))
    {
        Some(folder) => Err(usage(format!(
            "{option} is in {folder}, which the service cannot use"
        ))
        .hint("choose another path, for example in /mnt or /srv")),
        None => Ok(()),
    }
}

pub(super) fn origin_url(origin: &str) -> String {
    if origin.contains("://") {
        origin.to_owned()
    } else {
        format!("file://{}", origin.trim_end_matches('/'))
    }
}

pub(super) fn host_of(node: &Node) -> Option<String> {
    let address = node.peer_address()?;
    let (host, _) = address.rsplit_once(':')?;
    Some(host.trim_matches(['[', ']']).to_owned())
}

pub(super) const fn role_name(role: Role) -> &'static str {
    match role {
        Role::Voter => "voter",
        Role::Learner => "learner",
        Role::Worker => "worker",
    }
}

/// A line of a systemd `EnvironmentFile`.
pub(super) fn variable(name: &str, value: &str) -> Result<String, Error> {
    if value.contains('\'') || value.contains(char::is_control) {
        return Err(
            usage(format!("{name} contains a quote or a control character"))
                .hint("correct it, or set it in /etc/reelmesh/environment"),
        );
    }

    let quote = if value.contains([' ', '"', '\\']) {
        "'"
    } else {
        ""
    };
    Ok(format!("{name}={quote}{value}{quote}\n"))
}
