//! The HTTP clients for requests about files that have just been uploaded.

use std::collections::BTreeMap;
use std::sync::Arc;

use tokio::sync::Mutex;

use super::known_nodes::ConnectedNode;
use crate::client::{Client, addresses};
use crate::{Error, Shared};

/// One client for each receiving node, because connecting costs more than uploading a small file.
#[derive(Debug, Default)]
pub(super) struct Clients(Mutex<BTreeMap<String, Arc<Client>>>);

impl Clients {
    pub(super) async fn near(
        &self,
        shared: &Shared,
        node: &ConnectedNode,
    ) -> Result<Arc<Client>, Error> {
        let mut clients = self.0.lock().await;
        if let Some(client) = clients.get(&node.address) {
            return Ok(Arc::clone(client));
        }

        let client = Arc::new(Box::pin(connect(shared, node)).await?);
        clients.insert(node.address.clone(), Arc::clone(&client));
        drop(clients);
        Ok(client)
    }
}

/// A client of the node that received a file, if that is possible.
async fn connect(shared: &Shared, node: &ConnectedNode) -> Result<Client, Error> {
    let client = match node.http() {
        // Poll the node that received the file, unless `--server` or TLS is used. With `--server`, that
        // node's HTTP port may be unreachable. With TLS, the token must not go to another node in
        // plain text.
        Some(base)
            if shared.to.is_none() && !addresses(shared).any(|url| url.starts_with("https:")) =>
        {
            let near = Client::of(&base, shared)?;
            if near.answers().await {
                near
            } else {
                Client::new(shared)?
            }
        }
        _ => Client::new(shared)?,
    };
    Ok(client)
}
