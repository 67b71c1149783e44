//! Converts edit proxies into response bodies.

use api_types as body;
use api_types::editing::proxy::ProxyStatus;
use catalog::Catalog;
use catalog::editing::proxy::{self, Proxy};
use catalog::render::generation::Generation;
use protocol::id::VideoId;

use super::damage::{self, ALL_FRAMES};
use super::job::file_permille;
use super::subclip::size_bytes;
use super::video::error;
use crate::state::LiveStats;

pub(crate) fn proxy(
    catalog: &Catalog,
    figures: &LiveStats,
    proxy: &Proxy,
) -> body::editing::proxy::Proxy {
    let video = catalog.video(proxy.video);
    let probe = video.and_then(|video| video.probe.as_deref());
    let file = catalog.file_of_proxy(proxy);
    let status = catalog.status_of_proxy(proxy);
    let job = proxy
        .rendering
        .and_then(|id| catalog.job_of_proxy(proxy.video, id));
    let preset = &proxy.preset;

    let files: Option<&Generation> = file.map(AsRef::as_ref);
    let mut warnings = video.map_or_else(Vec::new, |video| {
        damage::of_output(catalog, video, ALL_FRAMES, files.as_slice())
    });
    warnings.extend(subtitle_warning(catalog, proxy));
    let format = video.and_then(|video| super::format::of_preset(video, preset));
    warnings.extend(format.as_ref().and_then(|format| format.warning.clone()));

    body::editing::proxy::Proxy {
        id: proxy.id,
        video_id: proxy.video,
        preset: preset.name.clone(),
        preset_version: preset.version,
        codec: preset.codec,
        needs_original_permission: preset.counts_as_original(),
        format,
        resolution: probe.and_then(|probe| preset.size(&probe.video).ok()),
        burn_in: preset.burn_in,
        status: proxy_status(status),
        progress_permille: match status {
            proxy::Status::Ready => 1000,
            // Cap the progress at 999 until the file can be downloaded.
            _ => job.map_or(0, |job| file_permille(catalog, figures, job).min(999)),
        },
        waiting_because: Vec::new(),
        filename: video.map_or_else(String::new, |video| proxy_file_name(video, proxy)),
        slate: preset.slate_frames() > 0,
        outdated: catalog.is_proxy_outdated(proxy),
        warnings,
        size_bytes: file.map(|file| size_bytes(file)),
        created_at: proxy.created_at,
        error: proxy.failure.as_ref().map(error),
    }
}

/// Why the subtitles that the preset asks for aren't burned in, or may not be.
fn subtitle_warning(catalog: &Catalog, proxy: &Proxy) -> Option<String> {
    let language = proxy.preset.subtitles()?.language.as_deref();
    if !proxy.has_subtitles() {
        let wanted = language.map_or_else(String::new, |tag| format!(" in the language {tag}"));
        return Some(format!(
            "No subtitles are burned in, because the video had no transcript{wanted}."
        ));
    }
    // The catalogue doesn't know a detected language.
    let tag = language?;
    let transcript = catalog.default_transcript(proxy.video, language)?;
    transcript.language.is_none().then(|| {
        format!("The automatic transcript is burned in only if its detected language is {tag}.")
    })
}

const fn proxy_status(status: proxy::Status) -> ProxyStatus {
    match status {
        proxy::Status::Queued => ProxyStatus::Queued,
        proxy::Status::Rendering => ProxyStatus::Rendering,
        proxy::Status::Ready => ProxyStatus::Ready,
        proxy::Status::Failed => ProxyStatus::Failed,
    }
}

/// The status of a video's proxies. It is ready only if all of them are.
pub(super) fn overall_status(catalog: &Catalog, video: VideoId) -> Option<ProxyStatus> {
    catalog
        .proxies_of_video(video)
        .map(|proxy| proxy_status(catalog.status_of_proxy(proxy)))
        .min_by_key(|status| match status {
            ProxyStatus::Rendering => 0,
            ProxyStatus::Queued => 1,
            ProxyStatus::Failed => 2,
            ProxyStatus::Ready => 3,
        })
}

/// The name under which an edit proxy or a review file is downloaded.
pub(crate) fn proxy_file_name(video: &catalog::library::video::Video, proxy: &Proxy) -> String {
    let extension = format!(".{}", proxy.preset.codec.extension());
    protocol::name::fitted(&video.stem(), &extension)
}

/// The file name by which NLEs match a proxy: the original's name with the proxy's extension.
pub(crate) fn proxy_name(filename: &str) -> String {
    let stem = filename.rsplit_once('.');
    let stem = stem.map_or(filename, |(stem, _)| stem);
    protocol::name::fitted(stem, ".mov")
}
