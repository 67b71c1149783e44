//! Proposes renders that no HTTP request waits for.

use std::sync::Arc;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::playback::DeliveryCommand;
use catalog::render::generation::Generation;
use catalog::render::on_demand::{self, RequestSegment, Stream};
use catalog::render::scheduler::on_demand_obstacle;
use catalog::{Catalog, Command};
use node_base::runtime::spawn;
use node_storage::renditions::is_served_early;
use protocol::id::VideoId;
use protocol::job::Unit;
use tracing::debug;

use super::{Client, plan};
use crate::state::Api;

pub(super) fn command(request: RequestSegment) -> Command {
    Command::Delivery(DeliveryCommand::RequestSegment(request))
}

/// Why no node can render any part of `video` now.
pub(super) fn obstacle(api: &Api, video: VideoId) -> Option<String> {
    if api.catalog.is_disconnected() {
        return Some("This node has no connection to the rest of the cluster.".to_owned());
    }
    let (reports, now) = (Arc::clone(&api.live.vitals.borrow()), api.catalog.now());
    api.catalog
        .read(|catalog| on_demand_obstacle(catalog, &reports, video, now))
}

/// Proposes `request` without waiting, unless it would change nothing or can't be rendered.
pub(super) fn in_background(api: &Api, video: VideoId, request: RequestSegment) {
    let changes = |catalog: &Catalog| {
        let generation = catalog.generation(request.generation);
        generation.is_some_and(|it| catalog.renders_on_demand(it))
            && catalog.request_changes(&request)
            && early_unit(catalog, &request).is_none()
    };
    if !api.catalog.read(changes) || obstacle(api, video).is_some() {
        return;
    }
    let proposals = Arc::clone(&api.transient.on_demand.background_proposals);
    let Ok(permit) = proposals.try_acquire_owned() else {
        return;
    };
    let catalog = api.catalog.clone();
    spawn(async move {
        if let Err(error) = catalog.propose(Caller::Node, command(request)).await {
            debug!(%video, %error, "a prefetch request was not stored");
        }
        drop(permit);
    });
}

/// The unit that contains the requested segment, if nodes serve it before it is published.
fn early_unit(catalog: &Catalog, request: &RequestSegment) -> Option<Unit> {
    let generation = catalog.generation(request.generation);
    let plays_outboxes = catalog.origin().plays_outboxes;
    let generation = generation.filter(|it| plays_outboxes || it.rendered_offline_on.is_some())?;
    let probe = catalog.probe_of(generation)?;
    let segments = on_demand::segments(generation, probe, request.stream);
    let frame = segments.get(usize::try_from(request.segment).ok()?)?.start;
    let (ranges, unit): (_, fn(u32) -> Unit) = match request.stream {
        Stream::Video(_) => (&generation.pieces, Unit::Piece),
        Stream::Audio => (&generation.audio, Unit::Audio),
    };
    let (number, _) = (0..).zip(ranges).find(|(_, range)| frame < range.end)?;
    Some(unit(number)).filter(|unit| is_served_early(catalog, generation, *unit))
}

/// Records that a viewer is about to play `frame`, and starts rendering its audio. The video has to
/// wait until the player has chosen a rendition.
pub(in crate::playback) fn prioritise_frame(
    api: &Api,
    generation: &Generation,
    frame: u64,
    client: Client,
) {
    let Ok(plan) = plan::of(api, generation) else {
        return;
    };
    if plan.video_timeline.at(frame).is_none() {
        return;
    }
    let viewer = client.viewer(api);
    let (viewers, key) = (&api.transient.on_demand.viewers, (viewer, generation.id));
    viewers.seek(key, frame);
    let Some((segment, _)) = plan.audio_timeline.at(frame) else {
        return;
    };
    let stream = Stream::Audio;
    let hints = viewers.request(key, stream, segment, frame);
    // No request waits for this segment yet, so the next seek can cancel it.
    viewers.drop_segment(key, stream, segment, Duration::ZERO);
    let request = RequestSegment {
        generation: generation.id,
        stream,
        segment,
        viewer,
        prefetch: 0,
        abandoned: hints.abandoned,
    };
    in_background(api, generation.video, request);
}
