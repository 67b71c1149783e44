//! The keys whose defaults protect a node on a network: sign-in, TLS and a worker's catalogue.

use super::is_on_network;
use crate::config::{Config, Error, Node, Role, Warning};

impl Config {
    /// The `auth.require_token` key, or its default: whether other machines can reach any node.
    /// QUIC counts too, because it accepts uploads.
    pub fn requires_token(&self) -> bool {
        self.auth.require_token.unwrap_or_else(|| {
            let mut addresses = self.nodes.iter().flat_map(|node| [node.http, node.quic]);
            self.http.public_url.is_some() || addresses.any(is_on_network)
        })
    }

    /// The keys that `node`'s file must set before an upgrade to format level 7 is finalised,
    /// because their defaults would lock out its clients or stop its work.
    pub fn upgrade_choices(&self, node: &Node, has_users: bool) -> Vec<Warning> {
        let mut choices = Vec::new();
        let is_open = self.auth.require_token.is_none() && !has_users;
        if is_open && self.requires_token() && node.has_catalogue() {
            choices.push(Warning {
                problem: "the cluster is on a network and needs no sign-in".to_owned(),
                remedy:
                    "add a user, or set auth.require_token to true, or to false to keep it open"
                        .to_owned(),
            });
        }
        if node.certificate.is_none() && node.has_tls() {
            choices.push(Warning {
                problem: format!("node {:?} serves plain HTTP on a network", node.name),
                remedy:
                    "set its `certificate` to \"auto\" for HTTPS, or to \"\" to keep plain HTTP"
                        .to_owned(),
            });
        }
        choices.extend(self.worker_choice(node));
        choices
    }

    /// Checks that `node` has the keys for which no default is both safe and usable. A node runs
    /// this at its start, because only its data folder shows whether it is being upgraded.
    ///
    /// # Errors
    /// A key is missing.
    pub fn check_choices(&self, node: &Node) -> Result<(), Error> {
        self.worker_choice(node).map_or(Ok(()), |choice| {
            let text = format!("{}; {}", choice.problem, choice.remedy);
            Err(Error::invalid("[[node]]", text))
        })
    }

    /// Turns off the TLS that nodes have only by default.
    pub fn keep_plain_http(&mut self) {
        for node in &mut self.nodes {
            node.certificate.get_or_insert_default();
        }
    }

    fn worker_choice(&self, node: &Node) -> Option<Warning> {
        let name = &node.name;
        if node.role != Role::Worker {
            return None;
        }

        // The cluster issues no certificates to workers.
        if node.has_catalogue() && node.certificate.is_none() && is_on_network(node.http) {
            return Some(Warning {
                problem: format!("the worker {name:?} serves the web UI on a network without TLS"),
                remedy: "give it a `certificate`, or set that key to \"\" for plain HTTP"
                    .to_owned(),
            });
        }

        let has_folder = self.watches.iter().any(|it| it.node == *name)
            || self.delivery_folders.iter().any(|it| it.is_on(node))
            || self
                .in_place
                .iter()
                .any(|it| it.node.as_ref() == Some(name));
        (has_folder && node.catalogue.is_none()).then(|| Warning {
            problem: format!(
                "the worker {name:?} has a watch folder, a delivery folder or in-place media, which needs the whole catalogue"
            ),
            remedy: "set its `catalogue` to \"all\", or use another node for that folder".to_owned(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LAN: &str = "[[node]]\nhttp = \"10.0.0.1:1\"\n";
    const WORKER: &str = "[[node]]\nrole = \"worker\"\nhttp = \"10.0.0.1:1\"\n";

    fn parse(parts: &[&str]) -> Config {
        let config: Config = toml::from_str(&parts.join("\n")).unwrap();
        config.check().unwrap();
        config
    }

    #[test]
    fn a_node_on_a_network_requires_sign_in_and_tls_unless_a_key_says_otherwise() {
        let check = |parts: &[&str], expected: (bool, bool)| {
            let config = parse(parts);
            let found = (config.requires_token(), config.nodes[0].has_tls());
            assert_eq!(found, expected, "{parts:?}");
            assert_eq!(config.settings().delivery_private, expected.0, "{parts:?}");
        };

        check(&[""], (false, false));
        check(&["[[node]]\nhttp = \"[::1]:1\""], (false, false));
        check(&[LAN], (true, true));
        check(
            &["[[node]]\nhttp = \"0.0.0.0:1\"\nquic = \"[::]:2\""],
            (true, true),
        );
        check(&["[[node]]\nquic = \"10.0.0.1:2\""], (true, false));
        check(
            &["[http]\npublic_url = \"https://reels.example\""],
            (true, false),
        );
        check(&[LAN, "certificate = \"\""], (true, false));
        check(&[LAN, "[auth]\nrequire_token = false"], (false, true));
    }

    #[test]
    fn an_upgrade_waits_only_for_keys_whose_defaults_would_lock_clients_out() {
        let check = |parts: &[&str], has_users: bool, keys: &[&str]| {
            let config = parse(parts);
            let choices = config.upgrade_choices(&config.nodes[0], has_users);
            assert_eq!(choices.len(), keys.len(), "{parts:?}: {choices:?}");
            for (choice, key) in choices.iter().zip(keys) {
                assert!(choice.remedy.contains(key), "{choice:?}");
            }
        };

        check(&[""], false, &[]);
        check(&[LAN], false, &["require_token", "certificate"]);
        check(&[LAN], true, &["certificate"]);
        let open = "certificate = \"\"\n[auth]\nrequire_token = false";
        check(&[LAN, open], false, &[]);
        check(&[WORKER], false, &[]);
    }

    #[test]
    fn a_worker_gets_the_catalogue_only_on_request() {
        let refusal = |parts: &[&str]| {
            let config = parse(parts);
            let checked = config.check_choices(&config.nodes[0]);
            checked
                .err()
                .map(|error| error.to_string())
                .unwrap_or_default()
        };
        let all = "catalogue = \"all\"";
        let watch = "[[watch]]\nnode = \"node-1\"\npath = \"/in\"";

        assert!(!parse(&[WORKER]).nodes[0].has_catalogue());
        assert_eq!(refusal(&[WORKER]), "");
        assert!(refusal(&[WORKER, watch]).contains("`catalogue`"));
        assert!(refusal(&[WORKER, all]).contains("`certificate`"));
        assert_eq!(refusal(&[WORKER, all, "certificate = \"\"", watch]), "");
    }
}
