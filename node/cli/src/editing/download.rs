//! Downloads a rendered subclip or edit proxy to a file or into a folder.

use std::path::PathBuf;

use super::format;
use crate::Error;
use crate::client::Client;
use crate::output::{self, Destination};

/// Options that say where a download goes.
#[derive(Debug, clap::Args)]
pub(crate) struct Target {
    /// File or folder to download to. A path that ends with `/` is a folder.
    #[arg(short, long, value_name = "PATH", default_value = ".")]
    output: PathBuf,
    /// Replace an existing file.
    #[arg(long)]
    force: bool,
}

impl Target {
    /// Downloads the API path `source`, and returns the file. In a folder, it is called `name`.
    pub(super) async fn save(
        &self,
        client: &Client,
        source: &str,
        name: &str,
    ) -> Result<PathBuf, Error> {
        if !output::is_folder(&self.output) {
            format::check_zip(&self.output, name)?;
        }
        let destination = Destination::open(&self.output, self.force)?;
        Ok(destination.save(client, source, name, None).await?.0)
    }
}
