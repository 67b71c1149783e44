//! Serves `/api/v1/shares`: creates and manages review links.

use api_types::Page;
use api_types::problem::Problem;
use api_types::review::review_link::{self as body, NewReviewLink, ReviewLink, ReviewLinkChange};
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::review::review_link::{
    self, ChangeReviewLink, ChangeReviewLinkOptions, CreateReviewLink, LinkPasswordHash,
    LinkSecret, ReviewLinkCommand, ReviewLinkItem, ReviewLinkOptions,
};
use catalog::{Catalog, Command};
use protocol::format_level::FormatLevel;
use protocol::id::{ProjectId, ReviewLinkId, StringoutId, SubclipId, VideoId};
use protocol::review_link::Download;
use protocol::time::{Span, Timestamp};

use super::guest::link;
use crate::access::permissions::{Access, check_synced};
use crate::access::session::new_secret;
use crate::cluster::format_level::require_level;
use crate::cluster::node_urls::origin_for_guests;
use crate::error::Error;
use crate::server::client_clock::ClientClock;
use crate::server::extract::{Id, Json, Query};
use crate::server::idempotency_header::new_id;
use crate::state::Api;
use crate::view;

/// Minimum length of a link's password in characters.
const PASSWORD_MIN_CHARS: usize = 4;
const PASSWORD_MAX_CHARS: usize = 200;
const DEFAULT_EXPIRY: Span = Span::from_secs(30 * 24 * 3600);

#[derive(Debug, serde::Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ListQuery {
    /// Links per page. Without it, all links are listed.
    page_size: Option<usize>,
    /// `next_cursor` of the previous page.
    cursor: Option<String>,
}

/// List review links, newest first
#[utoipa::path(get, path = "/api/v1/shares", tag = "shares", params(ListQuery),
    responses((status = 200, body = Page<ReviewLink>), (status = 400, body = Problem)))]
pub(crate) async fn list(
    State(api): State<Api>,
    access: Access,
    Query(query): Query<ListQuery>,
    headers: HeaderMap,
) -> Result<Json<Page<ReviewLink>>, Error> {
    let page_size = query.page_size.map_or(usize::MAX, |size| size.max(1));
    let before: Option<ReviewLinkId> = query
        .cursor
        .filter(|text| !text.is_empty())
        .map(|text| text.parse().map_err(|_| Error::bad_cursor()))
        .transpose()?;

    let site = LinkContext::of(&api, &access, &headers);
    Ok(Json(api.catalog.read(|catalog| {
        let mut review_links: Vec<_> = catalog
            .review_links()
            .filter(|review_link| {
                catalog.permits(&access.0, Permission::Share, review_link.project)
            })
            .collect();
        let total = review_links.len() as u64;

        review_links.retain(|review_link| before.is_none_or(|before| review_link.id < before));
        let page = review_links.split_off(review_links.len().saturating_sub(page_size));
        let oldest = page.first().filter(|_| !review_links.is_empty());
        Page {
            next_cursor: oldest.map(|review_link| review_link.id.to_string()),
            items: page
                .into_iter()
                .rev()
                .map(|review_link| site.shown(catalog, review_link))
                .collect(),
            total,
        }
    })))
}

/// Create a review link
///
/// Anyone with the link can view its videos without an account.
#[utoipa::path(post, path = "/api/v1/shares", tag = "shares", request_body = NewReviewLink,
    responses((status = 201, body = ReviewLink), (status = 403, body = Problem), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn create(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    headers: HeaderMap,
    Json(new): Json<NewReviewLink>,
) -> Result<(StatusCode, Json<ReviewLink>), Error> {
    let items = items(&new.items)?;
    let (project, name) = api
        .catalog
        .read(|catalog| project_and_name(catalog, &access, &items, &new.stringouts))?;
    let originals = new.download.contains(&Download::Original);
    let needed = [Permission::Share].into_iter();
    let mut needed = needed.chain(originals.then_some(Permission::DownloadOriginal));
    let lacking = api
        .catalog
        .read(|all| needed.find(|it| !all.permits(&access.0, *it, project)));
    if let Some(permission) = lacking {
        return Err(Error::lacks(permission));
    }
    let restricts_subclips = if new.items.iter().any(|item| item.subclip.is_some()) {
        check_restriction(&api, new.restrict_subclips)?
    } else {
        // A subclip can be added later.
        api.catalog.level().restricts_subclips()
    };
    let options = ReviewLinkOptions {
        stringouts: new.stringouts,
        restricts_subclips,
        has_watermark: new.watermark,
        offers_mp4: new.download_mp4,
    };
    let id = ReviewLinkId::from_uuid(new_id());
    let title = match new.title.trim() {
        "" => name,
        title => title.to_owned(),
    };
    let site = LinkContext::of(&api, &access, &headers);
    let create = ReviewLinkCommand::Create(Box::new(CreateReviewLink {
        review_link: id,
        secret: secret()?,
        title,
        welcome: super::comment::text(&new.welcome),
        items,
        password: hashed(&api, new.password).await?,
        ends_at: match new.ends_at {
            Some(chosen) => chosen.map(|date| site.clock.stored(date)),
            None => Some(api.catalog.now() + DEFAULT_EXPIRY),
        },
        comments: new.comments,
        approvals: new.approvals,
        downloads: new.download.into_iter().collect(),
        options,
    }));
    let caller = caller.in_project(api.catalog.node(), project);
    api.catalog
        .propose(caller, Command::ReviewLink(create))
        .await?;
    site.find(&api, id)
        .map(|review_link| (StatusCode::CREATED, Json(review_link)))
}

/// Get a review link and its visits
#[utoipa::path(get, path = "/api/v1/shares/{id}", tag = "shares",
    params(("id" = ReviewLinkId, Path)),
    responses((status = 200, body = ReviewLink), (status = 404, body = Problem)))]
pub(crate) async fn one(
    State(api): State<Api>,
    access: Access,
    Id(id): Id<ReviewLinkId>,
    headers: HeaderMap,
) -> Result<Json<ReviewLink>, Error> {
    LinkContext::of(&api, &access, &headers)
        .find(&api, id)
        .map(Json)
}

/// Change, disable or re-enable a review link
#[utoipa::path(patch, path = "/api/v1/shares/{id}", tag = "shares",
    params(("id" = ReviewLinkId, Path)), request_body = ReviewLinkChange,
    responses((status = 200, body = ReviewLink), (status = 403, body = Problem), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn change(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<ReviewLinkId>,
    headers: HeaderMap,
    Json(change): Json<ReviewLinkChange>,
) -> Result<Json<ReviewLink>, Error> {
    let site = LinkContext::of(&api, &access, &headers);
    let old = site.find(&api, id)?;
    let items = change.items.as_deref().map(items).transpose()?;
    if let Some(items) = &items {
        let stringouts = change.stringouts.as_ref().unwrap_or(&old.stringouts);
        api.catalog
            .read(|catalog| project_and_name(catalog, &access, items, stringouts))?;
    }
    let options = ChangeReviewLinkOptions {
        stringouts: change.stringouts,
        restricts_subclips: change
            .restrict_subclips
            .map(|is_restricted| check_restriction(&api, is_restricted))
            .transpose()?,
        has_watermark: change.watermark,
        offers_mp4: change.download_mp4,
    };
    let password = match change.password {
        None => None,
        Some(password) => Some(hashed(&api, password).await?),
    };
    let change = ReviewLinkCommand::Change(Box::new(ChangeReviewLink {
        review_link: id,
        title: change.title.map(|title| title.trim().to_owned()),
        welcome: change.welcome.as_deref().map(super::comment::text),
        items,
        password,
        ends_at: change
            .ends_at
            .map(|end| end.map(|date| site.clock.stored(date))),
        is_ended: change.ended,
        comments: change.comments,
        approvals: change.approvals,
        downloads: change.download.map(|kinds| kinds.into_iter().collect()),
        options,
    }));
    api.catalog
        .propose(caller, Command::ReviewLink(change))
        .await?;
    site.find(&api, id).map(Json)
}

/// Delete a review link and its visit records
///
/// Guests' comments are kept. To disable a link without deleting it, use `PATCH` with `ended`.
#[utoipa::path(delete, path = "/api/v1/shares/{id}", tag = "shares",
    params(("id" = ReviewLinkId, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    Id(review_link): Id<ReviewLinkId>,
) -> Result<StatusCode, Error> {
    if api
        .catalog
        .read(|catalog| catalog.review_link(review_link).is_none())
    {
        return Err(Error::review_link_not_found(review_link));
    }
    let delete = ReviewLinkCommand::Delete { review_link };
    api.catalog
        .propose(caller, Command::ReviewLink(delete))
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

fn check_restriction(api: &Api, restricts_subclips: bool) -> Result<bool, Error> {
    if !restricts_subclips {
        let action = "Sharing the whole video of a subclip";
        require_level(api, FormatLevel::restricts_subclips, action)?;
    }
    Ok(restricts_subclips)
}

fn items(items: &[body::ReviewLinkItem]) -> Result<Vec<ReviewLinkItem>, Error> {
    let one = |item: &body::ReviewLinkItem| {
        let fields = [
            item.video.map(ReviewLinkItem::Video),
            item.subclip.map(ReviewLinkItem::Subclip),
            item.bin.map(ReviewLinkItem::Bin),
            item.newest_of.map(ReviewLinkItem::NewestOf),
        ];
        let mut there = fields.into_iter().flatten();
        match (there.next(), there.next()) {
            (Some(item), None) => Ok(item),
            _ => Err(Error::bad_request(
                "bad_share_item",
                "Each item must have exactly one of `video`, `clip`, `bin` or `newest_of`.",
            )),
        }
    };
    items.iter().map(one).collect()
}

/// Returns the project of a link's items, and the name of the first item. An item that the account
/// cannot see gets the same error as one that doesn't exist.
fn project_and_name(
    catalog: &Catalog,
    access: &Access,
    items: &[ReviewLinkItem],
    stringouts: &[StringoutId],
) -> Result<(ProjectId, String), Error> {
    let missing = |item: &ReviewLinkItem| match item {
        ReviewLinkItem::Video(id) | ReviewLinkItem::NewestOf(id) => Error::video_not_found(*id),
        ReviewLinkItem::Subclip(id) => Error::subclip_not_found(*id),
        ReviewLinkItem::Bin(id) => Error::bin_not_found(*id),
    };
    let mut found = Vec::new();
    for id in stringouts {
        let stringout = catalog
            .stringout(*id)
            .filter(|it| access.0.sees(it.project));
        let stringout = stringout.ok_or_else(|| Error::stringout_not_found(*id))?;
        found.push((stringout.project, Some(&stringout.name)));
    }
    for item in items {
        let project = catalog
            .project_of_item(*item)
            .filter(|it| access.0.sees(*it));
        let project = project.ok_or_else(|| missing(item))?;
        let name = match *item {
            ReviewLinkItem::Video(id) | ReviewLinkItem::NewestOf(id) => {
                check_synced(catalog, id)?;
                catalog.video(id).map(|video| &video.filename)
            }
            ReviewLinkItem::Subclip(id) => catalog.subclip(id).map(|subclip| &subclip.name),
            ReviewLinkItem::Bin(id) => catalog.bin(id).map(|bin| &bin.name),
        };
        found.push((project, name));
    }
    let (project, name) = *found.first().ok_or_else(|| {
        Error::bad_request(
            "share_is_empty",
            "A review link needs at least one video, subclip, bin or string-out.",
        )
    })?;
    if found.iter().any(|(other, _)| *other != project) {
        let detail = "A review link can only contain videos from one project. Create a separate link for each project.";
        return Err(Error::bad_request("several_projects", detail));
    }
    Ok((project, name.cloned().unwrap_or_default()))
}

/// Hashes a link's password. An empty password is rejected, so that a link that was meant to be
/// protected is never left open.
async fn hashed(api: &Api, password: Option<String>) -> Result<Option<LinkPasswordHash>, Error> {
    let Some(password) = password else {
        return Ok(None);
    };
    let length = password.trim().chars().count();
    if !(PASSWORD_MIN_CHARS..=PASSWORD_MAX_CHARS).contains(&length) {
        let detail = format!(
            "The password must be {PASSWORD_MIN_CHARS} to {PASSWORD_MAX_CHARS} characters long. Omit it if the link doesn't need one."
        );
        return Err(Error::bad_request("bad_passphrase", detail));
    }
    let hash = api.passwords.hash(password.trim().to_owned()).await?;
    Ok(Some(LinkPasswordHash(hash)))
}

pub(crate) fn secret() -> Result<LinkSecret, Error> {
    let hash = new_secret()?.hash();
    let mut secret = [0; 16];
    secret.copy_from_slice(&hash.as_bytes()[..16]);
    Ok(LinkSecret(secret))
}

/// Context for building review link responses, including the web UI's origin for their URLs.
struct LinkContext {
    access: Access,
    origin: String,
    clock: ClientClock,
    now: Timestamp,
}

impl LinkContext {
    fn of(api: &Api, access: &Access, headers: &HeaderMap) -> Self {
        Self {
            access: access.clone(),
            origin: origin_for_guests(api, headers),
            clock: ClientClock::of(api, headers),
            now: api.catalog.now(),
        }
    }

    fn find(&self, api: &Api, id: ReviewLinkId) -> Result<ReviewLink, Error> {
        let found = api.catalog.read(|catalog| {
            catalog
                .review_link(id)
                .map(|review_link| self.shown(catalog, review_link))
        });
        found.ok_or_else(|| Error::review_link_not_found(id))
    }

    fn shown(&self, catalog: &Catalog, review_link: &review_link::ReviewLink) -> ReviewLink {
        let mut visits: Vec<body::Visit> = catalog
            .visits(review_link.id)
            .map(|visit| visit_of(catalog, visit))
            .collect();
        visits.sort_by_key(|visit| std::cmp::Reverse(visit.last_at));
        let created_by = review_link.created_by.and_then(|id| catalog.user(id));
        // Hide the URL from users who cannot download originals. Otherwise an editor could add any
        // video to a shared bin and download its original through the link.
        let can_use = !review_link.downloads.contains(&Download::Original)
            || catalog.permits(
                &self.access.0,
                Permission::DownloadOriginal,
                review_link.project,
            );
        let url = can_use.then(|| format!("{}{}", self.origin, link::path(review_link)));
        let (timelines, videos) = (
            catalog.shared_timelines(review_link),
            catalog.shared(review_link),
        );
        let first = timelines
            .first()
            .and_then(|id| Some(catalog.timeline(*id)?.sources().next()?.video))
            .or_else(|| videos.first().map(|(id, _)| *id))
            .and_then(|id| catalog.video(id));
        ReviewLink {
            id: review_link.id,
            url: url.unwrap_or_default(),
            title: review_link.title.clone(),
            welcome: review_link.welcome.clone(),
            project: review_link.project,
            items: review_link.items.iter().map(item).collect(),
            videos: (timelines.len() + videos.len()) as u64,
            has_password: review_link.password.is_some(),
            ends_at: review_link.ends_at.map(|date| self.clock.shown(date)),
            ended_at: review_link.ended_at,
            is_open: catalog.open_review_link(review_link.id, self.now).is_some(),
            comments: review_link.comments,
            approvals: review_link.approvals,
            download: review_link.downloads.iter().copied().collect(),
            created_at: review_link.created_at,
            created_by: created_by.map(|user| user.shown().to_owned()),
            visits,
            stringouts: review_link.options.stringouts.clone(),
            restrict_subclips: catalog.restricts_subclips(review_link),
            watermark: review_link.options.has_watermark,
            download_mp4: review_link.options.offers_mp4,
            approves_stringouts: review_link.approves_stringouts,
            thumbnail: first.and_then(|it| view::thumbnails(catalog, it).into_iter().next()),
        }
    }
}

fn item(item: &ReviewLinkItem) -> body::ReviewLinkItem {
    let mut shown = body::ReviewLinkItem::default();
    match *item {
        ReviewLinkItem::Video(id) => shown.video = Some(id),
        ReviewLinkItem::Subclip(id) => shown.subclip = Some(id),
        ReviewLinkItem::Bin(id) => shown.bin = Some(id),
        ReviewLinkItem::NewestOf(id) => shown.newest_of = Some(id),
    }
    shown
}

fn visit_of(catalog: &Catalog, visit: &review_link::Visit) -> body::Visit {
    let watched = visit.watched.iter().filter_map(|(id, permille)| {
        Some(body::Watched {
            video: *id,
            filename: name_of(catalog, *id)?.clone(),
            permille: *permille,
        })
    });
    body::Visit {
        guest: visit.guest,
        name: visit.name.clone(),
        first_at: visit.first_at,
        last_at: visit.last_at,
        watched: watched.collect(),
    }
}

/// The name of the video, string-out or restricted subclip that guests know by this ID.
fn name_of(catalog: &Catalog, id: VideoId) -> Option<&String> {
    let uuid = *id.as_uuid();
    catalog
        .video(id)
        .map(|video| &video.filename)
        .or_else(|| Some(&catalog.stringout(StringoutId::from_uuid(uuid))?.name))
        .or_else(|| Some(&catalog.subclip(SubclipId::from_uuid(uuid))?.name))
}
