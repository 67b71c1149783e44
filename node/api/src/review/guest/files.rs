//! Downloads and poster images for guests.

use api_types::problem::Problem;
use axum::extract::{Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use catalog::access::audit_log::AuditCommand;
use catalog::{Catalog, Command};
use protocol::id::{ProxyId, SubclipId, VideoId};
use protocol::review_link::Download;

use super::link::Guest;
use super::timeline;
use crate::editing::colour_transform;
use crate::editing::file::{Recipient, RenderedFile};
use crate::error::{Blocked, Error};
use crate::library::sequence::is_sequence;
use crate::library::{original, thumbnail};
use crate::playback::mp4;
use crate::state::Api;
use crate::view::file::Files;

/// Get a poster image
#[utoipa::path(get, path = "/r/{link}/videos/{video}/thumbnail", tag = "guests",
    params(("link" = String, Path), ("video" = VideoId, Path)),
    responses((status = 200, content(("image/jpeg"), ("image/webp"))), (status = 302, description = "Redirects to the versioned URL"), (status = 404, body = Problem)))]
pub(super) async fn thumbnail(
    State(api): State<Api>,
    guest: Guest,
    Query(query): Query<thumbnail::ThumbnailQuery>,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let video = guest.video(&api)?;
    thumbnail::send(&api, video, &query, &headers, &guest.path).await
}

/// Get the LUT that is applied to a video
#[utoipa::path(get, path = "/r/{link}/videos/{video}/lut", tag = "guests",
    params(("link" = String, Path), ("video" = VideoId, Path), colour_transform::Size),
    responses((status = 200, content_type = "text/plain"), (status = 404, body = Problem)))]
pub(super) async fn lut(
    State(api): State<Api>,
    guest: Guest,
    Query(size): Query<colour_transform::Size>,
) -> Result<Response, Error> {
    let video = guest.video(&api)?;
    let shown = api
        .catalog
        .read(|catalog| colour_transform::shown(catalog, catalog.video(video)?));
    let shown = shown.map_or_else(String::new, |shown| shown.colour_transform);
    colour_transform::send(&api, &shown, size).await
}

/// Download an original
#[utoipa::path(get, path = "/r/{link}/files/original/{video}", tag = "guests",
    params(("link" = String, Path), ("video" = VideoId, Path)),
    responses((status = 200, content_type = "application/octet-stream"), (status = 404, body = Problem)))]
pub(super) async fn original(
    State(api): State<Api>,
    guest: Guest,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let file: VideoId = guest.named("video")?;
    let video = guest.video_with_part(&api, file).unwrap_or(file);
    guest.check(&api, video)?;
    guest.check_download(&api, Download::Original, video)?;
    let sent = original::send(&api, file, &headers).await;
    if let Ok(response) = &sent {
        let status = response.status();
        guest.record_download(&api, video, &headers, status).await?;
    }
    if is_sequence(&api, file) {
        return sent.map_err(super::sequence::without_details);
    }
    // Guests can't restore a file, and must not learn the names or paths of archives.
    let is_archived = |all: &Catalog| all.video(file).is_some_and(|it| it.archival.is_some());
    match sent {
        Err(error) if error.is_original_unavailable() && api.catalog.read(is_archived) => {
            let detail = "The original can't be downloaded at the moment. Ask the sender of this link to make it available.";
            Err(Error::original_away(detail.to_owned()))
        }
        sent => sent,
    }
}

/// Download an edit proxy
#[utoipa::path(get, path = "/r/{link}/files/proxy/{proxy}", tag = "guests",
    params(("link" = String, Path), ("proxy" = ProxyId, Path)),
    responses((status = 200, content(("video/quicktime"), ("video/mp4"))), (status = 404, body = Problem)))]
pub(super) async fn proxy(
    State(api): State<Api>,
    guest: Guest,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let id: ProxyId = guest.named("proxy")?;
    let found = api.catalog.read(|catalog| {
        let proxy = catalog.proxy(id)?;
        let is_offered = catalog.offers_proxy(&guest.review_link, proxy);
        Some((proxy.video, catalog.video(proxy.video)?.stem(), is_offered))
    });
    let (video, stem, is_offered) = found.ok_or_else(|| Error::proxy_not_found(id))?;
    guest.check_download(&api, Download::Proxy, video)?;
    if !is_offered {
        return Err(Error::proxy_not_found(id));
    }

    let file = RenderedFile::of_proxy(&api, id).await?;
    guest.download(&api, &file, &stem, &headers).await
}

/// Download a subclip
#[utoipa::path(get, path = "/r/{link}/files/subclip/{clip}", tag = "guests",
    params(("link" = String, Path), ("clip" = SubclipId, Path)),
    responses((status = 200, content_type = "video/mp4"), (status = 404, body = Problem)))]
pub(super) async fn subclip(
    State(api): State<Api>,
    guest: Guest,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let id: SubclipId = guest.named("clip")?;
    let found = api.catalog.read(|catalog| {
        let mut shared = catalog.shared(&guest.review_link).into_iter();
        let is_shared = shared.any(|(_, subclip)| subclip == Some(id));
        let found = catalog.subclip(id).filter(|_| is_shared).cloned();
        found.filter(|subclip| catalog.offers_subclip_file(&guest.review_link, subclip))
    });
    let found = found.ok_or_else(|| Error::subclip_not_found(id))?;

    let (generation, is_original) = api.catalog.read(|catalog| {
        let generation = Files::of_subclip(catalog, &found).download();
        (generation, catalog.counts_as_original(&found))
    });
    let mut file = RenderedFile::open(&api, &generation?).await?;
    file.counts_as_original = is_original;
    guest.download(&api, &file, &found.name, &headers).await
}

/// Download a video, a string-out or a restricted subclip as an MP4
#[utoipa::path(get, path = "/r/{link}/files/mp4/{video}", tag = "guests",
    params(("link" = String, Path), ("video" = VideoId, Path)),
    responses((status = 200, content_type = "video/mp4"), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(super) async fn download_shared_mp4(
    State(api): State<Api>,
    guest: Guest,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let id = guest.named("video")?;
    let shown = match guest.timeline(&api).filter(|it| guest.can_download(it.id)) {
        Some(shown) => Some(shown),
        None if guest.review_link.options.offers_mp4 && guest.sees_whole(&api, id) => api
            .catalog
            .read(|catalog| catalog.timeline(catalog.mp4_timeline(id)?)),
        None => return Err(Error::video_not_found(id)),
    };
    let Some(shown) = shown else {
        return mp4::of_video(&api, id, None, &headers).await;
    };

    let rendered = timeline::rendered(&api, &shown).ok_or_else(|| {
        let detail = "The MP4 file hasn't been rendered yet. Try again later.";
        Error::conflict("mp4_unavailable", detail)
    })?;
    mp4::of_timeline(&api, &shown, rendered, &headers).await
}

impl Guest {
    pub(super) fn mp4_url(&self, id: VideoId) -> String {
        format!("{}/files/mp4/{id}", self.path)
    }

    async fn download(
        &self,
        api: &Api,
        file: &RenderedFile,
        stem: &str,
        headers: &HeaderMap,
    ) -> Result<Response, Error> {
        let response = file.send(api, Recipient::Guest, stem, headers).await?;
        if file.counts_as_original {
            self.record_download(api, file.video, headers, response.status())
                .await?;
        }
        Ok(response)
    }

    /// Adds the download of an original of `video` to the audit log, if the response starts one.
    async fn record_download(
        &self,
        api: &Api,
        video: VideoId,
        headers: &HeaderMap,
        status: StatusCode,
    ) -> Result<(), Error> {
        if status.is_success() && original::needs_entry(api, self.who(), video, headers) {
            let audit = Command::AuditCommand(AuditCommand::Original { video });
            let recorded = self.propose(api, audit).await;
            recorded.map_err(|error| error.during(Blocked::Download))?;
        }
        Ok(())
    }

    pub(super) fn sees_whole(&self, api: &Api, video: VideoId) -> bool {
        api.catalog
            .read(|catalog| catalog.shared(&self.review_link).contains(&(video, None)))
    }

    /// The spanned recording that the link shares in full, and that has `file` as a later part.
    fn video_with_part(&self, api: &Api, file: VideoId) -> Option<VideoId> {
        api.catalog.read(|catalog| {
            let mut shared = catalog.shared(&self.review_link).into_iter();
            shared.find_map(|(id, subclip)| {
                let has_part = catalog.video(id)?.span().parts.contains(&file);
                (has_part && subclip.is_none()).then_some(id)
            })
        })
    }

    /// Checks that the link shares the whole video and allows this kind of download.
    pub(super) fn check_download(
        &self,
        api: &Api,
        kind: Download,
        video: VideoId,
    ) -> Result<(), Error> {
        let may = self.sees_whole(api, video) && self.review_link.downloads.contains(&kind);
        may.then_some(())
            .ok_or_else(|| Error::video_not_found(video))
    }
}
