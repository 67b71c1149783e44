//! Plans and renders the proxies that rules ask for, while this node is disconnected.

use catalog::Catalog;
use catalog::render::budget::Footprint;
use catalog::upload::offline::{Item, ItemId, PendingProxy};
use coordinator::offline::Error;
use node_base::runtime::now;
use protocol::failure::{Failure, FailureClass};
use protocol::id::{GenerationId, ProxyId};
use protocol::job::Unit;
use protocol::worker::Task;
use tracing::info;
use uuid::Uuid;

use super::step::{Context, Turn, Work};
use crate::local_workers::original_missing;
use crate::process::disk_failure;
use crate::task::{Resources, file};

impl Context {
    /// Stores a pending item for each proxy that this node's uploads lack.
    pub(super) async fn plan_proxies(&self) -> Result<(), Error> {
        let me = self.catalog.node();
        let has_slots = |view: &Catalog| view.node(me).is_some_and(|node| node.slots > 0);
        if !self.catalog.accepts_offline() || !self.catalog.read(has_slots) {
            return Ok(());
        }

        for candidate in self.catalog.read(|view| view.offline_proxy_candidates(me)) {
            let id = ProxyId::from_uuid(Uuid::now_v7());
            let ids = (id, GenerationId::from_uuid(Uuid::now_v7()));
            // The view shows each stored item at once, so two rules with one preset share a proxy.
            let plan = |view: &Catalog| view.plan_offline_proxy(candidate, ids, me, now());

            if let Some(planned) = self.catalog.read(plan) {
                let store = |_: Option<&Item>| Some(Item::Proxy(Box::new(planned)));
                self.catalog
                    .pending()
                    .update(ItemId::Proxy(id), store)
                    .await?;
            }
        }
        Ok(())
    }

    /// Renders `proxy`, and records its result. One that can't be rendered is marked as failed.
    ///
    /// # Errors
    /// Another attempt may succeed.
    pub(super) async fn run_proxy(
        &self,
        mut proxy: PendingProxy,
        turn: Turn,
    ) -> Result<(), Failure> {
        let (video, generation, unit) = (proxy.video, proxy.generation, Unit::Proxy);
        let work = self.catalog.read(|view| {
            Some(Work {
                video,
                generation,
                unit,
                blob: Some(proxy.blob),
                filename: view.video(video)?.filename.clone(),
                footprint: Footprint::of_proxy(view, generation)?,
            })
        });
        let task = |resources: &Resources| {
            let build = |view: &Catalog| file::task(view, generation, unit, resources);
            self.catalog.read(build).map(Task::from)
        };

        match Box::pin(self.render(work.ok_or_else(original_missing)?, turn, &task)).await {
            Ok(totals) => {
                info!(%video, %generation, "proxy rendered offline");
                proxy.totals = Some(totals);
            }
            Err(failure) if failure.class == FailureClass::Input => proxy.failure = Some(failure),
            Err(failure) => return Err(failure),
        }

        let id = ItemId::Proxy(proxy.id);
        let replace = |stored: Option<&Item>| stored.map(|_| Item::Proxy(Box::new(proxy)));
        let updated = self.catalog.pending().update(id, replace).await;
        updated.map(drop).map_err(|error| disk_failure(&error))
    }
}
