//! Converts edit proxies into response bodies.

use api_types as body;
use api_types::editing::file::FileStatus;
use catalog::Catalog;
use catalog::editing::proxy::Proxy;
use catalog::library::video::Video;
use node_base::listing::frames::split;
use protocol::file::{LutSource, Spec};
use protocol::id::VideoId;

use super::file::{self, Files};
use crate::state::LiveStats;

pub(crate) fn proxy(
    catalog: &Catalog,
    figures: &LiveStats,
    proxy: &Proxy,
) -> body::editing::proxy::Proxy {
    let video = catalog.video(proxy.video);
    let probe = video.and_then(|video| video.probe.as_deref());
    let preset = &proxy.preset;
    let files = Files::of_proxy(catalog, proxy);
    let shown = files.finished.map(|file| file.id).or(proxy.rendering);
    let spec = shown.and_then(|id| catalog.spec_of(id));

    let mut file = files.state(figures);
    file.format = video.and_then(|video| super::format::of_preset(video, preset));
    let subtitles = spec.as_ref().and_then(|it| subtitle_warning(catalog, it));
    let loss = file.format.as_ref().and_then(|it| it.warning.clone());
    file.warnings.extend(subtitles.into_iter().chain(loss));

    let is_recorded = catalog.level().stores_specs()
        && !file.changed_inputs.iter().any(|it| it == "earlier_release");
    let baked = spec.as_deref().filter(|_| is_recorded);

    body::editing::proxy::Proxy {
        id: proxy.id,
        video_id: proxy.video,
        preset: preset.name.clone(),
        preset_version: preset.version,
        codec: preset.codec,
        needs_original_permission: preset.counts_as_original(),
        resolution: probe.and_then(|probe| preset.size(&probe.video).ok()),
        burn_in: preset.burn_in,
        lut_name: baked.and_then(|spec| lut_name(catalog, spec)),
        grade: baked.and_then(|spec| spec.grade),
        filename: video.map_or_else(String::new, |video| proxy_file_name(video, proxy)),
        slate: preset.slate_frames() > 0,
        created_at: proxy.created_at,
        file,
    }
}

/// A LUT that has been deleted is named by its hash.
fn lut_name(catalog: &Catalog, spec: &Spec) -> Option<String> {
    Some(match spec.lut.as_ref()? {
        LutSource::Curve(name) => name.clone(),
        LutSource::Uploaded(hash) => catalog
            .lut_name(*hash)
            .map_or_else(|| hash.to_string(), str::to_owned),
    })
}

/// Why the subtitles that the preset asks for aren't burned in, or may not be.
fn subtitle_warning(catalog: &Catalog, spec: &Spec) -> Option<String> {
    let language = spec.preset()?.subtitles()?.language.as_deref();
    if spec.transcript.is_none() {
        let wanted = language.map_or_else(String::new, |tag| format!(" in the language {tag}"));
        return Some(format!(
            "No subtitles are burned in, because the video had no transcript{wanted}."
        ));
    }
    // The catalogue doesn't know a detected language.
    let tag = language?;
    let transcript = catalog.default_transcript(spec.video, language)?;
    transcript.language.is_none().then(|| {
        format!("The automatic transcript is burned in only if its detected language is {tag}.")
    })
}

/// The status of a video's proxies. It is ready only if all of them are.
pub(super) fn overall_status(catalog: &Catalog, video: VideoId) -> Option<FileStatus> {
    catalog
        .proxies_of_video(video)
        .map(|proxy| file::status(catalog.status_of_proxy(proxy)))
        .min_by_key(|status| match status {
            FileStatus::Rendering => 0,
            FileStatus::Queued => 1,
            FileStatus::Failed => 2,
            FileStatus::Ready | FileStatus::Virtual => 3,
        })
}

/// The name under which an edit proxy or a review file is downloaded.
pub(crate) fn proxy_file_name(video: &Video, proxy: &Proxy) -> String {
    let extension = format!(".{}", proxy.preset.codec.extension());
    protocol::name::fitted(&proxy_stem(video), &extension)
}

/// The name of a video's proxies, without the extension.
pub(crate) fn proxy_stem(video: &Video) -> String {
    let name = camera_name(video);
    let stem = name.rsplit_once('.').map_or(&*name, |(stem, _)| stem);
    stem.to_owned()
}

/// The name of a video's original. Renaming a video doesn't rename its file on a card or on external
/// storage.
pub(crate) fn camera_name(video: &Video) -> String {
    let on_card = video.slots.first().map(|slot| &slot.path);
    let stored = on_card.or_else(|| video.in_place.as_ref().map(|file| &file.path));
    match stored.filter(|_| video.sequence().is_none()) {
        Some(path) => split(path).1.to_owned(),
        None => video.plain_filename(),
    }
}

/// The file name by which NLEs match a proxy: the original's name with the proxy's extension.
pub(crate) fn proxy_name(filename: &str) -> String {
    let stem = filename.rsplit_once('.');
    let stem = stem.map_or(filename, |(stem, _)| stem);
    protocol::name::fitted(stem, ".mov")
}
