//! Starts the import of what this node accepted while it was disconnected.

use std::io;
use std::sync::Arc;

use catalog::upload::offline::{File, Item, PendingProxy};
use coordinator::offline::{Hooks, Service};
use futures::future::BoxFuture;
use node_render::offline::Adoption;
use node_storage::blob;

use super::core::Core;
use super::render::Render;
use crate::app::services::Services;

pub(crate) fn start(core: &Core, render: &Render, services: &mut Services) {
    let files = Files {
        originals: core.originals.store().clone(),
        adoption: render.adoption.clone(),
    };
    let service = Service::new(&core.catalog, Arc::new(files));
    services.add_on_replica("sync", |stop| service.run(stop));
}

struct Files {
    originals: blob::Store,
    adoption: Adoption,
}

impl Hooks for Files {
    fn copy_is_stored<'a>(&'a self, file: &'a File) -> BoxFuture<'a, io::Result<bool>> {
        Box::pin(async move {
            let Some(hash) = file.blob.filter(|hash| !self.originals.is_damaged(hash)) else {
                return Ok(false);
            };
            tokio::fs::try_exists(self.originals.path(&hash)).await
        })
    }

    fn before_adopt<'a>(&'a self, file: &'a File) -> BoxFuture<'a, io::Result<()>> {
        Box::pin(self.adoption.fill_outbox(file))
    }

    fn before_adopt_proxy<'a>(&'a self, proxy: &'a PendingProxy) -> BoxFuture<'a, io::Result<()>> {
        Box::pin(self.adoption.fill_outbox_with_proxy(proxy))
    }

    fn synced<'a>(&'a self, _: &'a Item) -> BoxFuture<'a, ()> {
        Box::pin(async {})
    }
}
