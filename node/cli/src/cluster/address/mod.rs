//! `reelmesh address`: prints a configuration for keepalived or a reverse proxy.
//!
//! Either gives users a single address that keeps working if any node fails.

mod keepalived;
mod proxy;
mod template;

use std::net::IpAddr;
use std::path::PathBuf;

use clap::ValueEnum;
use node_base::config::{self, Config, Node, Role};

use crate::{Error, Kind, Shared};
use template::Values;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Software to generate the configuration for.
    #[arg(value_name = "SOFTWARE")]
    program: Program,
    /// Cluster configuration file.
    #[arg(long, value_name = "FILE", env = "REELMESH_CONFIG")]
    config: Option<PathBuf>,
    /// For keepalived: the node that it will run on, as named in the configuration file.
    #[arg(long, value_name = "NAME", env = "REELMESH_NODE")]
    node: Option<String>,
    /// For keepalived: the virtual IP address. For a reverse proxy: the address to listen on
    /// [default: all].
    #[arg(long, value_name = "IP", num_args = 1..)]
    address: Vec<IpAddr>,
    /// Use only the nodes at this site, and keep using them while the site is disconnected from the
    /// rest of the cluster.
    #[arg(long, value_name = "NAME")]
    site: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Program {
    /// Moves a virtual IP address to another machine if a node fails. No reverse proxy is needed,
    /// but the nodes must be on the same subnet.
    Keepalived,
    /// Reverse proxy that runs a health check on each node every two seconds.
    Haproxy,
    /// Reverse proxy that detects a failed node when a request gets no response.
    Nginx,
    /// Reverse proxy that runs a health check on each node every two seconds and obtains its
    /// certificate automatically.
    Caddy,
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) fn run(shared: &Shared, args: &Args) -> Result<(), Error> {
    let usage = |error: config::Error| Error::new(Kind::Usage, error.to_string());
    let config = Config::load(args.config.as_deref()).map_err(usage)?;
    let (site, address) = (args.site.as_deref(), args.address.as_slice());
    check_site(&config, site)?;
    let text = match args.program {
        Program::Keepalived => {
            let node = config.node(args.node.as_deref()).map_err(usage)?;
            keepalived::configuration(&config, site, node, address)
        }
        Program::Haproxy => proxy::haproxy(&config, site, address),
        Program::Nginx => proxy::nginx(&config, site, address),
        Program::Caddy => proxy::caddy(&config, site, address),
    }?;
    if shared.json {
        println!("{}", serde_json::json!({ "configuration": text }));
    } else {
        print!("{text}");
    }
    Ok(())
}

/// Returns the nodes that serve browsers. Workers are excluded: they only render, and may be
/// laptops. With a `site`, only its nodes are returned.
fn serving_nodes<'a>(config: &'a Config, site: Option<&str>) -> Vec<&'a Node> {
    let nodes = config.nodes.iter().filter(|node| node.role != Role::Worker);
    nodes
        .filter(|node| site.is_none_or(|site| node.site == site))
        .collect()
}

fn check_site(config: &Config, site: Option<&str>) -> Result<(), Error> {
    let Some(name) = site.filter(|_| serving_nodes(config, site).is_empty()) else {
        return Ok(());
    };
    let message = format!("no voter or learner is at site {name:?}");
    Err(Error::new(Kind::Usage, message)
        .hint("use the `site` of a [[node]] section in the file that you pass with --config"))
}

/// Returns the template values that depend on `--site`.
fn site_values(site: Option<&str>) -> Values {
    let mut values = Values::default();
    let ready = site.map_or("/readyz", |_| "/readyz?allow=disconnected");
    values.set("ready", [ready]);
    let option = site.map(|site| format!(" --site {site:?}"));
    values.set("site-option", [option.unwrap_or_default()]);
    values
}

/// Host name or IP address at which other machines reach `node`.
fn machine(node: &Node) -> String {
    let address = node.peer_address();
    let host = address
        .as_deref()
        .and_then(|address| address.rsplit_once(':'));
    let host = host.map(|(host, _port)| host.trim_matches(['[', ']']).to_owned());
    host.unwrap_or_else(|| node.http.ip().to_string())
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    /// The example cluster from which the files in `docs/proxy` were generated.
    fn example() -> Config {
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/proxy/cluster.toml");
        Config::load(Some(&file)).unwrap()
    }

    fn parse(text: &str) -> Config {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), text).unwrap();
        Config::load(Some(file.path())).unwrap()
    }

    #[test]
    fn the_documents_show_what_the_command_prints() {
        let config = example();
        let check = |name: &str, printed: Result<String, Error>| {
            let file = Path::new(env!("CARGO_MANIFEST_DIR"))
                .join("../../docs/proxy")
                .join(name);
            let shown = std::fs::read_to_string(file).unwrap();
            let program = name.split('.').next().unwrap_or_default();
            assert_eq!(
                printed.unwrap(),
                shown,
                "print docs/proxy/{name} again, as docs/proxy/cluster.toml says ({program})"
            );
        };
        let moves = ["10.0.0.100".parse().unwrap()];
        let first = &config.nodes[0];
        check(
            "keepalived.conf",
            keepalived::configuration(&config, None, first, &moves),
        );
        check("haproxy.cfg", proxy::haproxy(&config, None, &[]));
        check("nginx.conf", proxy::nginx(&config, None, &[]));
        check("Caddyfile", proxy::caddy(&config, None, &[]));
    }

    #[test]
    fn an_address_for_one_site_uses_its_nodes_even_if_they_are_disconnected() {
        let mut config = example();
        for (node, site) in config.nodes.iter_mut().zip(["lyon", "lyon", "berlin"]) {
            site.clone_into(&mut node.site);
        }
        let (site, moves) = (Some("lyon"), ["10.0.0.100".parse().unwrap()]);
        let keepalived =
            |me: usize| keepalived::configuration(&config, site, &config.nodes[me], &moves);
        for (text, has_check) in [
            (keepalived(0), true),
            (proxy::haproxy(&config, site, &[]), true),
            (proxy::caddy(&config, site, &[]), true),
            (proxy::nginx(&config, site, &[]), false),
        ] {
            let text = text.unwrap();
            assert_eq!(text.contains("/readyz?allow=disconnected"), has_check);
            assert!(
                text.contains("10.0.0.2") && !text.contains("10.0.0.3"),
                "{text}"
            );
        }
        let error = keepalived(2).unwrap_err().to_string();
        assert!(error.contains("not at site \"lyon\""), "{error}");
        assert!(check_site(&config, site).is_ok() && check_site(&config, Some("paris")).is_err());
    }

    #[test]
    fn no_mark_of_a_template_is_left() {
        let tls = "certificate = \"/c.pem\"\nprivate_key = \"/k.pem\"\n";
        let node = |name: &str, rest: &str| {
            format!(
                "[[node]]\nname = \"{name}\"\nhttp = \"10.0.0.{name}:8080\"\nquic = \"10.0.0.{name}:7443\"\nsite = \"s{name}\"\n{rest}"
            )
        };
        let three = |rest: &str| [node("1", rest), node("2", rest), node("3", rest)].concat();
        for public in [
            "https://reels.example",
            "https://[fd00::9]:8443",
            "http://10.0.0.9",
        ] {
            for nodes in [node("1", ""), three(""), three(tls)] {
                let config = parse(&format!(
                    "[origin]\nurl = \"s3://reels\"\n[http]\npublic_url = \"{public}\"\n{nodes}"
                ));
                for address in [
                    vec![],
                    vec!["10.0.0.8".parse().unwrap(), "fd00::8".parse().unwrap()],
                ] {
                    let mut texts = vec![
                        proxy::haproxy(&config, None, &address).unwrap(),
                        proxy::nginx(&config, None, &address).unwrap(),
                        proxy::caddy(&config, None, &address).unwrap(),
                    ];
                    if config.nodes.len() > 1 && !address.is_empty() {
                        let node = &config.nodes[1];
                        texts.push(
                            keepalived::configuration(&config, None, node, &address).unwrap(),
                        );
                    }
                    for text in texts {
                        assert!(!text.contains(['<', '>']), "{text}");
                        assert_ne!(text.matches("CHANGE").count(), 1, "{text}");
                    }
                }
            }
        }
    }

    #[test]
    fn what_cannot_work_is_refused_with_the_reason() {
        let check = |result: Result<String, Error>, reason: &str| {
            let error = result.unwrap_err().to_string();
            assert!(error.contains(reason), "{error}");
        };
        let alone = Config::default();
        check(proxy::nginx(&alone, None, &[]), "no public URL");
        let moves = ["10.0.0.100".parse().unwrap()];
        check(
            keepalived::configuration(&alone, None, &alone.nodes[0], &moves),
            "no other node",
        );
        let config = example();
        let first = &config.nodes[0];
        check(
            keepalived::configuration(&config, None, first, &[]),
            "no virtual IP address",
        );
        let taken = ["10.0.0.2".parse().unwrap()];
        check(
            keepalived::configuration(&config, None, first, &taken),
            "already used by node-2",
        );

        let mut apart = config.clone();
        apart.nodes[1].http = "127.0.0.1:8080".parse().unwrap();
        check(
            proxy::haproxy(&apart, None, &[]),
            "node-2 listens on loopback only",
        );
        let mut mixed = config;
        mixed.nodes[2].certificate = Some("/c.pem".into());
        check(proxy::caddy(&mixed, None, &[]), "node-3 has a certificate");
    }
}
