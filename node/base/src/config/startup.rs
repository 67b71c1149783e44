//! Compares a file with the settings that the nodes were started with, to find those to restart.
//!
//! Every setting needs a restart, unless it is cluster-wide or listed in `APPLIED`.

use std::collections::{BTreeMap, BTreeSet};

use protocol::cluster::node_status::Fingerprints;
use serde_json::{Value, json};

use super::{Config, InPlace, Node, Role, shared};

/// The keys besides [`shared::KEYS`] that need no restart.
const APPLIED: [&str; 5] = [
    // It has no effect.
    "cluster.name",
    // Another name is another node.
    "node.name",
    "node.role",
    "node.site",
    "render.presets",
];

/// Nodes of version 0.4.0 report this fingerprint, although it needs no restart.
const NODE_URLS: &str = "the other nodes' web UI addresses";

/// The fingerprints of each online node, by its name; `None` if it reports none.
pub type StartedWith = BTreeMap<String, Option<Fingerprints>>;

impl Config {
    /// The fingerprints of the node `name`; `None` if the file doesn't list it.
    pub fn fingerprints(&self, name: &str) -> Option<Fingerprints> {
        let node = self.nodes.iter().find(|node| node.name == name)?;
        let defaults = read_at_start(&Self::default(), &Node::default());
        let chosen = read_at_start(self, node).into_iter();
        let chosen = chosen.filter(|(key, value)| defaults.get(key) != Some(value));
        Some(chosen.map(|(key, value)| (key, hash(&value))).collect())
    }

    /// Sentences that name the nodes which must restart to match this file, and the settings.
    pub fn restarts(&self, started_with: &StartedWith) -> Vec<String> {
        let mut nodes_by_keys: BTreeMap<String, Vec<&str>> = BTreeMap::new();
        for (name, running) in started_with {
            let Some((running, expected)) = running.clone().zip(self.fingerprints(name)) else {
                continue;
            };
            let is_worker = self
                .node(Some(name.as_str()))
                .is_ok_and(|node| node.role == Role::Worker);
            let relevant = |mut fingerprints: Fingerprints| {
                fingerprints.remove(NODE_URLS);
                if is_worker {
                    // Only the leader runs it, so a worker's file can omit it.
                    fingerprints.remove("delivery.purge_command");
                }
                fingerprints
            };

            let (running, expected) = (relevant(running), relevant(expected));
            if running != expected {
                let keys = changed_keys(&running, &expected);
                nodes_by_keys.entry(keys).or_default().push(name);
            }
        }

        let sentence = |(keys, nodes): (String, Vec<&str>)| {
            let nodes = nodes.join(", ");
            format!(
                "To apply {keys}, copy this file to these nodes and restart them one at a time: {nodes}."
            )
        };
        nodes_by_keys.into_iter().map(sentence).collect()
    }
}

/// The values that `node` reads only when it starts, by key.
fn read_at_start(config: &Config, node: &Node) -> BTreeMap<String, Value> {
    // This lists every field, so that a new section doesn't compile until it is added.
    let Config {
        cluster,
        origin,
        render,
        ingest,
        delivery,
        http,
        auth,
        oidc,
        limits,
        backup,
        notify,
        mail,
        nodes,
        watches,
        delivery_folders,
        in_place,
        archives: _,
        sites: _,
        rules: _,
        outline: _,
        omitted: _,
    } = config;
    let sections = json!({
        "cluster": cluster, "origin": origin, "render": render, "ingest": ingest,
        "delivery": delivery, "http": http, "auth": auth, "oidc": oidc, "limits": limits,
        "backup": backup, "notify": notify, "mail": mail, "node": node,
    });
    let mut values = BTreeMap::new();
    for (section, keys) in sections.as_object().into_iter().flatten() {
        for (key, value) in keys.as_object().into_iter().flatten() {
            values.insert(format!("{section}.{key}"), value.clone());
        }
    }
    values.retain(|key, _| !shared::KEYS.iter().chain(&APPLIED).any(|live| live == key));

    // The default depends on the role, which changes without a restart.
    let catalogue = if node.has_catalogue() {
        "all"
    } else {
        "own_work"
    };
    values.insert("node.catalogue".to_owned(), json!(catalogue));

    // A single node already serves the origin in its data folder.
    if origin.is_in_data_folder() && origin.nodes == [node.name.as_str()] {
        values.remove("origin.nodes");
    }

    let watches: Vec<_> = watches.iter().filter(|it| it.node == node.name).collect();
    let own_in_place: Vec<_> = in_place.iter().filter(|it| it.is_on(node)).collect();
    let storage_names: BTreeSet<String> = in_place.iter().map(InPlace::name).collect();
    let mut deliveries = Vec::new();
    for folder in delivery_folders {
        let writers = nodes.iter().filter(|it| folder.is_on(it));
        deliveries.push((folder, writers.map(|it| &it.name).collect::<BTreeSet<_>>()));
    }
    let archives = config.archives_on(node);
    let archives = archives.iter().map(|it| (it, it.is_remote_from(node)));
    let lists = [
        ("[[archive]]", json!(archives.collect::<Vec<_>>())),
        ("[[watch]]", json!(watches)),
        ("[[in_place]]", json!((own_in_place, storage_names))),
        ("[[deliver]]", json!(deliveries)),
    ];
    values.extend(lists.map(|(key, value)| (key.to_owned(), value)));
    values
}

fn hash(value: &Value) -> u32 {
    let [a, b, c, d, ..] = *blake3::hash(value.to_string().as_bytes()).as_bytes();
    u32::from_le_bytes([a, b, c, d])
}

fn changed_keys(one: &Fingerprints, other: &Fingerprints) -> String {
    let keys: BTreeSet<&str> = one.keys().chain(other.keys()).map(String::as_str).collect();
    let keys = keys.into_iter();
    let changed: Vec<&str> = keys
        .filter(|key| one.get(*key) != other.get(*key))
        .collect();
    match changed.as_slice() {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        _ => changed.concat(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_key_is_applied_at_once_or_needs_a_restart() {
        // The documented file, with all its optional keys and sections.
        let lines = include_str!("../../../../cluster.toml")
            .lines()
            .map(|line| {
                let text = line.strip_prefix("# ").unwrap_or(line);
                let is_key = |(key, _): (&str, &str)| !key.contains(' ');
                let is_section = text.starts_with('[') && text.ends_with(']');
                let is_setting = is_section || text.split_once(" = ").is_some_and(is_key);
                if is_setting { text } else { line }
            });
        let text = lines.collect::<Vec<_>>().join("\n");
        let (config, file): (Config, toml::Table) =
            (toml::from_str(&text).unwrap(), text.parse().unwrap());
        let at_start = read_at_start(&config, &config.nodes[0]);
        for (section, value) in &file {
            if value.is_array() && section != "node" {
                let is_shared = ["rule", shared::SITES].contains(&section.as_str());
                assert_ne!(is_shared, at_start.contains_key(&format!("[[{section}]]")));
                continue;
            }
            let table = value.as_array().map_or(value, |sections| &sections[0]);
            for key in table.as_table().unwrap().keys() {
                let key = format!("{section}.{key}");
                let is_live = config.shared().contains_key(&key) || APPLIED.contains(&key.as_str());
                assert_ne!(is_live, at_start.contains_key(&key), "{key}");
            }
        }
    }

    #[test]
    fn a_restart_names_its_settings_and_nodes() {
        let file = |rest: &str| -> Config {
            let text = format!("[[node]]\nname = \"a\"\n[[node]]\nname = \"b\"\n{rest}");
            toml::from_str(&text).unwrap()
        };
        let before = file("[render]\nkeep_location = true");
        let started = ["a", "b"].map(|name| (name.to_owned(), before.fingerprints(name)));
        let started = StartedWith::from(started);
        let live = "site = \"x\"\n[render]\nkeep_location = true\n[limits]\nupload_size = \"1GiB\"";
        assert_eq!(file(live).restarts(&started), [""; 0]);
        let restart = |keys: &str, nodes: &str| {
            format!(
                "To apply {keys}, copy this file to these nodes and restart them one at a time: {nodes}."
            )
        };
        let added = file("[[node]]\nname = \"c\"\n[render]\nkeep_location = true");
        assert_eq!(added.restarts(&started), [""; 0]);
        let mut of_previous = before.fingerprints("a").unwrap();
        of_previous.insert(NODE_URLS.to_owned(), 1);
        let previous = StartedWith::from([("a".to_owned(), Some(of_previous))]);
        assert_eq!(added.restarts(&previous), [""; 0]);
        let purge = "role = \"worker\"\n[render]\nkeep_location = true\n[delivery]\npurge_command = [\"x\"]";
        assert_eq!(
            file(purge).restarts(&started),
            [
                restart("delivery.purge_command", "a"),
                restart("node.catalogue", "b")
            ]
        );
        let both = restart("render.keep_location", "a, b");
        assert_eq!(file("").restarts(&started), [both]);
        let own =
            "slots = 1\n[render]\nkeep_location = true\n[[watch]]\nnode = \"b\"\npath = \"/in\"";
        let one = restart("[[watch]] and node.slots", "b");
        assert_eq!(file(own).restarts(&started), [one]);
        let archive = "[render]\nkeep_location = true\n[[archive]]\nnode = \"a\"\nurl = \"/nas\"";
        assert_eq!(
            file(archive).restarts(&started),
            [restart("[[archive]]", "a")]
        );
    }
}
