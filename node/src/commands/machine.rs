//! Options for commands that run on a node's machine: configuration file, node, data folder.

use std::path::PathBuf;

use node_base::config::{self, Config};
use node_cli::{Error, Kind};

#[derive(Debug, clap::Args)]
#[group(id = "machine")]
pub(crate) struct Args {
    /// Cluster configuration file. Without it, Reelmesh runs as a single node that listens only on
    /// localhost.
    #[arg(long, value_name = "FILE", env = "REELMESH_CONFIG")]
    pub(crate) config: Option<PathBuf>,
    /// This node's name in the configuration file.
    #[arg(long, value_name = "NAME", env = "REELMESH_NODE")]
    node: Option<String>,
    /// Path to this node's data folder, where it stores its database and originals [default:
    /// `data_dir` in the configuration file].
    #[arg(long, value_name = "DIR", env = "REELMESH_DATA_DIR")]
    data_dir: Option<PathBuf>,
}

impl Args {
    /// Loads the configuration file and any node's section, for commands that work with every node.
    pub(crate) fn load_any(&self) -> Result<(Config, config::Node), Error> {
        let usage = |error: config::Error| Error::new(Kind::Usage, error.to_string());
        if self.node.is_some() || self.data_dir.is_some() {
            return self.load();
        }
        let config = Config::load(self.config.as_deref()).map_err(usage)?;
        if !config.origin.nodes.is_empty() {
            return self.load();
        }

        // Use the first node's section. Any would do, because an origin that all nodes access does
        // not depend on a node's data folder.
        let node = config.nodes[0].clone();
        Ok((config, node))
    }

    /// Loads the configuration file and this machine's node section.
    pub(crate) fn load(&self) -> Result<(Config, config::Node), Error> {
        let usage = |error: config::Error| Error::new(Kind::Usage, error.to_string());
        let config = Config::load(self.config.as_deref()).map_err(usage)?;
        let mut node = config.node(self.node.as_deref()).map_err(usage)?.clone();
        if let Some(data_dir) = &self.data_dir {
            node.data_dir.clone_from(data_dir);
        }
        Ok((config, node))
    }
}
