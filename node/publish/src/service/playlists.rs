//! Writes the playlists of complete videos, which makes them playable.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::playback::DeliveryCommand;
use catalog::render::generation::{Generation, Stage};
use coordinator::raft;
use media::hls::names;
use node_core::origin;
use node_core::playlists;
use protocol::id::GenerationId;
use tokio::time::Instant;
use tracing::{debug, info, warn};

use super::{Error, Service};
use crate::{growing, uploader};

/// Delay before the playlists of a complete video are checked again. Applies to stores without
/// conditional puts, which cannot reject a delayed write of an older version.
const RESTORE_AFTER: Duration = Duration::from_mins(2);

impl Service {
    /// Writes the playlists of a generation whose units are all in the origin.
    pub(super) async fn publish_playlists(&mut self, generation: &Generation) -> Result<(), Error> {
        let written = self.write_playlists(generation, true).await;
        if !self.is_still_mounted().await? {
            return Ok(());
        }
        match written {
            Err(Error::Origin(error)) if error.is_not_found() => {
                return self.render_again(generation, &error).await;
            }
            written => written?,
        }
        let command = Command::PublishGeneration {
            generation: generation.id,
        };
        match self.catalog.propose(Caller::Node, command).await {
            Ok(_) => {
                info!(video = %generation.video, generation = %generation.id, "video published");
                let may_be_overwritten = self.options.growing && !self.origin.has_conditional_put();
                if may_be_overwritten && !generation.is_of_clip() {
                    self.written_at.insert(generation.id, Instant::now());
                }
                Ok(())
            }
            Err(raft::Error::Rejected(rejection)) => {
                debug!(generation = %generation.id, %rejection, "the generation is no longer needed");
                Ok(())
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Schedules a new render of all units of a generation whose files in the origin are lost.
    async fn render_again(
        &self,
        generation: &Generation,
        error: &origin::Error,
    ) -> Result<(), Error> {
        let id = generation.id;
        warn!(video = %generation.video, generation = %id, %error, "the published files of a video are missing, re-rendering it");
        // The catalogue can only revert a fully published generation, so publish it first.
        let lose = DeliveryCommand::LoseGeneration { generation: id };
        for command in [
            Command::PublishGeneration { generation: id },
            Command::Delivery(lose),
        ] {
            match self.catalog.propose(Caller::Node, command).await {
                Ok(_) => {}
                Err(raft::Error::Rejected(rejection)) => {
                    debug!(generation = %id, %rejection, "the generation is no longer needed");
                    return Ok(());
                }
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }

    /// Writes the playlists of a complete generation: all of them, or only those that differ.
    async fn write_playlists(&self, generation: &Generation, all: bool) -> Result<(), Error> {
        let mut manifests = BTreeMap::new();
        for &unit in generation.units.keys() {
            let manifest = match self.growing.manifest(generation.id, unit) {
                Some(manifest) => manifest.clone(),
                None => growing::read(generation, unit, &self.origin).await?,
            };
            manifests.insert(unit, manifest);
        }
        for (name, text) in playlists::whole(generation, &manifests)? {
            let key = names::key(generation.video, generation.id, &name);
            if !all
                && self
                    .origin
                    .get(&key, text.len() as u64)
                    .await
                    .ok()
                    .as_deref()
                    == Some(text.as_bytes())
            {
                continue;
            }
            let headers = uploader::headers(&name);
            self.origin
                .put_with(&key, Bytes::from(text), headers)
                .await?;
        }
        Ok(())
    }

    /// Restores playlists that a deposed leader may have overwritten with older versions.
    pub(super) async fn restore_playlists(&mut self) -> Result<(), Error> {
        let due = |at: &Instant| at.elapsed() >= RESTORE_AFTER;
        let due: Vec<GenerationId> = (self.written_at.iter())
            .filter(|(_, at)| due(at))
            .map(|(id, _)| *id)
            .collect();
        for id in due {
            let generation = self.catalog.read(|catalog| {
                let generation = catalog.generation(id).map(Arc::clone);
                generation.filter(|generation| generation.stage == Stage::Published)
            });
            if let Some(generation) = generation {
                self.write_playlists(&generation, false).await?;
            }
            self.written_at.remove(&id);
        }
        Ok(())
    }
}
