//! Writes the playlists of videos: growing ones while they render, then the final ones.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::outcome::Reply;
use catalog::playback::DeliveryCommand;
use catalog::render::fallback::RejectPieces;
use catalog::render::generation::{Generation, Stage};
use coordinator::raft;
use futures::future::try_join_all;
use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use media::hls::waveform::{self, Waveform};
use media::hls::{names, playlist};
use node_storage::origin::{self, Origin};
use node_storage::playlists;
use protocol::id::GenerationId;
use protocol::job::Unit;
use protocol::media::manifest::Manifest;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tracing::{debug, info, warn};

use super::{Context, Error, RETRY_AFTER, Round, TICK, next_change};
use crate::growing_playlists::{self, Growing};
use crate::uploader;

/// Delay before the playlists of a complete video are checked again. Applies to stores without
/// conditional puts, which cannot reject a delayed write of an older version.
const RESTORE_AFTER: Duration = Duration::from_mins(2);

/// Delay of an additional check by a node that lost its turn. Its write may have been stuck until
/// the mount recovered just now.
const RESTORE_OWN_AFTER: Duration = Duration::from_secs(2);

/// Number of partial waveforms that are read from the origin concurrently.
const READS_AT_ONCE: usize = 16;

#[derive(Debug, Default)]
pub(super) struct Writer {
    growing: Growing,
    /// Scheduled checks of final playlists.
    restores: BTreeSet<(Instant, GenerationId)>,
}

impl Writer {
    /// Writes playlists while `is_ours` is true. Never returns.
    pub(super) async fn run(mut self, context: &Context, is_ours: watch::Receiver<bool>) {
        let mut changes = context.catalog.changes();
        loop {
            let began = Instant::now();
            let can_write = context.can_change(&is_ours) && context.origin.read_problem().is_none();
            let mut longest = TICK;
            if can_write {
                let round = Box::pin(self.step(context)).await;
                longest = round.soon.map_or(TICK, |soon| soon.min(TICK));
                if !round.fine {
                    sleep(RETRY_AFTER).await;
                }
            } else {
                self.invalidate();
            }
            next_change(&mut changes, began, began.elapsed(), longest).await;
        }
    }

    /// Discards everything cached from the origin, which may be a different one when it returns.
    pub(super) fn invalidate(&mut self) {
        self.growing.invalidate();
    }

    /// Writes all playlists that are due.
    pub(super) async fn step(&mut self, context: &Context) -> Round {
        let mut building: Vec<Arc<Generation>> = Vec::new();
        if context.is_writer() {
            context.catalog.read(|catalog| {
                let all = catalog.growing_generations();
                let all = all.filter(|it| !it.is_on_demand() && !it.is_of_pieces());
                building.extend(all.map(Arc::clone));
            });
        }
        let ids = building.iter().map(|generation| generation.id).collect();
        for id in self.growing.retain(&ids) {
            self.restore_later(context, id, RESTORE_OWN_AFTER);
            self.restore_later(context, id, RESTORE_AFTER);
        }
        // Complete videos go first.
        building.sort_by_cached_key(|generation| !generation.is_whole());
        let mut round = Round {
            fine: true,
            soon: None,
        };
        let mut result = Ok(());
        for generation in &building {
            let Some(_writing) = WriteGuard::acquire(context, generation.id) else {
                continue;
            };
            match self.update(context, generation).await {
                Ok(soon) => round.soon = round.soon.into_iter().chain(soon).min(),
                Err(error) => {
                    warn!(generation = %generation.id, video = %generation.video, %error, "cannot write playlists");
                    round.fine = false;
                    let is_outage = matches!(&error, Error::Origin(error) if error.is_outage());
                    result = result.and(Err(error));
                    if is_outage {
                        break;
                    }
                }
            }
        }
        if let Err(error) = self.restore(context).await {
            warn!(%error, "cannot check playlists again");
            round.fine = false;
            result = result.and(Err(error));
        }
        health::report("writing of playlists", result);
        if !round.fine {
            context.failure.notify_one();
        }
        round
    }

    /// Updates the playlists of one generation. If that has to be postponed, returns the delay.
    async fn update(
        &mut self,
        context: &Context,
        generation: &Generation,
    ) -> Result<Option<Duration>, Error> {
        let Context {
            options,
            catalog,
            origin,
            ..
        } = context;
        if generation.is_whole() {
            self.publish(context, generation).await?;
            return Ok(None);
        }
        if generation.is_file() {
            return Ok(None);
        }
        // Viewers play the published generation of a sequence until its update is complete.
        let soon = if options.growing && generation.base().is_none() {
            self.growing.write(generation, catalog, origin).await?
        } else {
            None
        };
        self.growing.read_ahead(generation, origin).await?;
        Ok(soon)
    }

    /// Writes the playlists of a generation whose units are all in the origin, and publishes it.
    async fn publish(&mut self, context: &Context, generation: &Generation) -> Result<(), Error> {
        context.confirm_before_write().await?;
        let mut manifests = self.growing.take_manifests(generation.id);
        let mut written = read_all(&context.origin, generation, &mut manifests).await;
        if written.is_ok() {
            if has_fallen_back(context, generation, &manifests).await? {
                self.growing.forget(generation.id);
                return Ok(());
            }
            written = write(&context.origin, generation, manifests, true).await;
        }
        context.confirm_mounted().await?;
        match written {
            Err(Error::Origin(error)) if error.is_not_found() => {
                self.growing.forget(generation.id);
                return render_again(context, generation, &error).await;
            }
            written => written?,
        }
        let command = Command::PublishGeneration {
            generation: generation.id,
        };
        match context.catalog.propose(Caller::Node, command).await {
            Ok(_) => {
                info!(video = %generation.video, generation = %generation.id, "video published");
                self.growing.forget(generation.id);
                if !generation.is_file() {
                    self.restore_later(context, generation.id, RESTORE_AFTER);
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

    fn restore_later(&mut self, context: &Context, id: GenerationId, delay: Duration) {
        if context.options.growing && !context.origin.has_conditional_put() {
            self.restores.insert((Instant::now() + delay, id));
        }
    }

    /// Restores final playlists that a delayed write may have replaced with growing ones.
    async fn restore(&mut self, context: &Context) -> Result<(), Error> {
        while let Some(&(due, id)) = self.restores.first()
            && due <= Instant::now()
        {
            context.confirm_before_write().await?;
            let generation = context.catalog.read(|catalog| {
                let generation = catalog.generation(id).map(Arc::clone);
                generation.filter(|generation| generation.stage == Stage::Published)
            });
            self.restores.pop_first();
            if let Some(generation) = generation
                && let Some(_writing) = WriteGuard::acquire(context, id)
                && let Err(error) =
                    write(&context.origin, &generation, BTreeMap::new(), false).await
            {
                self.restore_later(context, id, RESTORE_AFTER);
                return Err(error);
            }
        }
        Ok(())
    }
}

/// Held during every write of playlists, so that none is written after the cleanup has removed them.
struct WriteGuard<'a>(&'a Context);

impl<'a> WriteGuard<'a> {
    /// Returns `None` if the generation is retired or gone.
    fn acquire(context: &'a Context, id: GenerationId) -> Option<Self> {
        context.writing.send_replace(Some(id));
        let guard = Self(context);

        let stage = context.catalog.read(|it| Some(it.generation(id)?.stage))?;
        (stage != Stage::Retired).then_some(guard)
    }
}

impl Drop for WriteGuard<'_> {
    fn drop(&mut self) {
        self.0.writing.send_replace(None);
    }
}

/// Reads the manifests of `generation` that `manifests` lacks.
async fn read_all(
    origin: &Origin,
    generation: &Generation,
    manifests: &mut BTreeMap<Unit, Manifest>,
) -> Result<(), Error> {
    let units: Vec<Unit> = generation.units.keys().copied().collect();
    growing_playlists::read_missing(generation, units, manifests, origin).await?;
    Ok(())
}

/// Verifies the seams between the pieces of `generation`. If one is wrong, the video is rendered
/// again in one pass. Returns whether it is.
async fn has_fallen_back(
    context: &Context,
    generation: &Generation,
    manifests: &BTreeMap<Unit, Manifest>,
) -> Result<bool, Error> {
    let Err(failure) = media::verify::seams(manifests.values()) else {
        return Ok(false);
    };
    let (video, generation) = (generation.video, generation.id);
    warn!(%video, %generation, detail = %failure.detail, "the pieces of a video don't fit together");
    let command = Command::Delivery(DeliveryCommand::RejectPieces(RejectPieces {
        generation,
        failure,
    }));
    match context.catalog.propose(Caller::Node, command).await {
        Ok(reply) => Ok(reply == Reply::Done),
        Err(raft::Error::Rejected(_)) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// Schedules a new render of all units of a generation whose files in the origin are lost.
async fn render_again(
    context: &Context,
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
        match context.catalog.propose(Caller::Node, command).await {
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

/// Writes all playlists of a generation whose units are in `origin`.
pub(crate) async fn write_playlists(origin: &Origin, generation: &Generation) -> Result<(), Error> {
    write(origin, generation, BTreeMap::new(), true).await
}

/// Writes the playlists of a complete generation: all of them, or only those that differ.
/// `manifests` has those that were already read.
async fn write(
    origin: &Origin,
    generation: &Generation,
    mut manifests: BTreeMap<Unit, Manifest>,
    all: bool,
) -> Result<(), Error> {
    read_all(origin, generation, &mut manifests).await?;
    for waveform in waveform::list(&manifests) {
        if all && !waveform.parts.is_empty() {
            write_waveform(origin, generation, waveform).await?;
        }
    }
    let mut writes: Vec<_> = playlists::whole(generation, &manifests)?
        .into_iter()
        .map(|(name, text)| write_playlist(origin, generation, name, text, all))
        .collect();
    // The multivariant playlist refers to the others, so it is written last.
    let multivariant = writes.pop();
    try_join_all(writes).await?;
    try_join_all(multivariant).await?;
    Ok(())
}

/// Writes a playlist: always, or only if it differs.
async fn write_playlist(
    origin: &Origin,
    generation: &Generation,
    name: String,
    text: String,
    always: bool,
) -> Result<(), Error> {
    let key = names::key(generation.video, generation.id, &name);
    if !always {
        let found = origin.get(&key, text.len() as u64).await;
        if found.is_ok_and(|found| found == text) {
            return Ok(());
        }
    }
    let headers = uploader::headers(&name);
    origin.put_with(&key, Bytes::from(text), headers).await?;
    Ok(())
}

/// Joins and writes a waveform that was rendered in pieces.
async fn write_waveform(
    origin: &Origin,
    generation: &Generation,
    waveform: Waveform,
) -> Result<(), Error> {
    let key = |name: &str| names::key(generation.video, generation.id, name);
    let parts: Vec<(String, u64)> = waveform
        .parts
        .iter()
        .map(|part| (key(&part.object.name), part.object.size_bytes))
        .collect();
    let reads = stream::iter(parts)
        .map(|(key, size_bytes)| async move { origin.get(&key, size_bytes).await });
    let files: Vec<Bytes> = reads.buffered(READS_AT_ONCE).try_collect().await?;
    let joined = waveform
        .join(&files)
        .ok_or_else(|| playlist::Error::Differ {
            track: waveform.track.clone(),
            what: "their waveforms",
        })?;
    let headers = uploader::headers(&waveform.name);
    origin
        .put_with(&key(&waveform.name), Bytes::from(joined), headers)
        .await?;
    Ok(())
}
