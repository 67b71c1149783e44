//! Describes the edit proxies of an export from the analysis of their own files.

use std::time::Duration;

use catalog::Catalog;
use futures::stream::{self, StreamExt as _};
use media::interchange::FrameFormat;
use protocol::id::{ProxyId, VideoId};
use protocol::media::probe::Probe;
use protocol::subclip::Clock;
use tokio::time::{Instant, timeout_at};
use tracing::debug;

use super::model::Exported;
use crate::editing::file::RenderedFile;
use crate::state::Api;

/// Number of manifests that are read concurrently.
const PARALLEL: usize = 32;

/// Time limit for all manifests, so that a site can export while the origin is unreachable.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Replaces the description of each original with that of its proxy. Returns warnings about the
/// proxies that are outdated, and those whose manifests can't be read.
pub(super) async fn describe(api: &Api, exported: &mut [Exported]) -> Vec<String> {
    let deadline = Instant::now() + TIMEOUT;
    let proxies: Vec<Option<ProxyId>> = exported.iter().map(|one| one.proxy).collect();
    let probes = stream::iter(proxies).map(|proxy| read_probe(api, proxy, deadline));
    let probes: Vec<Option<Probe>> = probes.buffered(PARALLEL).collect().await;

    let mut unread = Vec::new();
    for (one, probe) in exported.iter_mut().zip(probes) {
        match probe {
            Some(probe) => api.catalog.read(|catalog| apply(catalog, &probe, one)),
            None if one.proxy.is_some() => unread.push(one.source.filename.clone()),
            None => {}
        }
    }

    let outdated: Vec<&str> = api.catalog.read(|catalog| {
        let is_outdated = |id| {
            let file = catalog.proxy(id).and_then(|it| catalog.file_of_proxy(it));
            file.is_some_and(|file| catalog.is_outdated(file.id))
        };
        let outdated = exported
            .iter()
            .filter(|it| it.proxy.is_some_and(is_outdated));
        outdated.map(|one| one.source.filename.as_str()).collect()
    });

    let mut warnings = Vec::new();
    if !unread.is_empty() {
        warnings.push(format!(
            "These edit proxies could not be read, so the export has the audio tracks of their originals: {}. If they don't link, export again later.",
            unread.join(", ")
        ));
    }
    if !outdated.is_empty() {
        warnings.push(format!(
            "The export links to these outdated edit proxies: {}. To update them, create them again.",
            outdated.join(", ")
        ));
    }
    warnings
}

async fn read_probe(api: &Api, proxy: Option<ProxyId>, deadline: Instant) -> Option<Probe> {
    let proxy = proxy?;
    // The export's warning reports a timeout.
    match timeout_at(deadline, RenderedFile::of_proxy(api, proxy))
        .await
        .ok()?
    {
        Ok(rendered) => rendered.manifest.proxy.map(|proxy| proxy.facts),
        Err(error) => {
            debug!(%proxy, ?error, "cannot read the manifest of an edit proxy");
            None
        }
    }
}

fn apply(catalog: &Catalog, probe: &Probe, exported: &mut Exported) {
    let audio = channels(probe);
    let proxy = exported.proxy.and_then(|id| catalog.proxy(id));
    // Such a proxy lacks the recording if no node could read it during the render.
    if proxy.is_some_and(|proxy| proxy.preset.synced_audio) && audio != exported.source.audio {
        embed_recording(catalog, &audio, exported);
    }

    let source = &mut exported.source;
    source.audio = audio;
    source.sample_rate = probe.audio.first().map_or(0, |track| track.sample_rate);
    source.frame_format = FrameFormat::of(&probe.video, probe.video.coded);

    // The original can have another timecode by now, if it was analysed again.
    if let Some(clock) = Clock::of(probe)
        && clock.rate() == source.clock.rate()
        && clock.start() != source.clock.start()
    {
        source.clock = clock;
    }
}

/// Removes the links to the recording's files whose tracks are the last ones of `audio`.
fn embed_recording(catalog: &Catalog, audio: &[u16], exported: &mut Exported) {
    let pair = catalog.active_recording(exported.video);
    let take = pair.and_then(|pair| catalog.video(pair.recording));
    let (Some(take), Some(recording)) = (take, &mut exported.source.recording) else {
        return;
    };

    let tracks = take.probe.as_deref().map(channels).unwrap_or_default();
    if !audio.ends_with(&tracks) {
        return;
    }
    recording.embedded_tracks = tracks.len();

    let embedded: Vec<VideoId> = catalog.sources(take).map(|file| file.id).collect();
    let links = std::mem::take(&mut exported.recorded);
    for (link, file) in links.into_iter().zip(std::mem::take(&mut recording.files)) {
        if !embedded.contains(&link.video) {
            exported.recorded.push(link);
            recording.files.push(file);
        }
    }
}

fn channels(probe: &Probe) -> Vec<u16> {
    probe.audio.iter().map(|track| track.channels).collect()
}
