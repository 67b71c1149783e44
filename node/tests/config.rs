//! Tests of the reference configuration and of a cluster started from a file.
//!
//! The reference configuration must equal the defaults.

use std::path::Path;

use node_base::config::{Config, Outline};

#[test]
fn the_reference_file_equals_the_defaults() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../cluster.toml");
    let config = Config::load(Some(&path)).unwrap();
    let defaults = Config {
        outline: Outline::WithNodes,
        omitted: config.omitted.clone(),
        ..Config::default()
    };
    assert_eq!(config, defaults);
}

#[test]
fn the_reference_file_has_every_key() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../cluster.toml");
    let text = std::fs::read_to_string(path).unwrap();
    let written: toml::Table = toml::from_str(&text).unwrap();
    let complete = toml::Table::try_from(Config::default()).unwrap();
    assert_eq!(written, complete);
}
