//! Serves `/api/v1/upload-links`, and the page that guests open (`/upload/{link}`).

use std::collections::BTreeMap;

use api_types::Page;
use api_types::upload::link::{NewUploadLink, ReceivedFile, UploadLink, UploadLinkChange};
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use catalog::access::api_token::AccessCommand;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::review::review_link::LinkSecret;
use catalog::upload::link::{
    ChangeUploadLink, CreateUploadLink, UploadLink as Stored, UploadLinkCommand, link_account,
};
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use protocol::id::{BlobHash, UploadLinkId, VideoId};
use protocol::time::Timestamp;
use quick_xml::escape::escape;
use serde_json::json;
use subtle::ConstantTimeEq as _;
use uuid::Uuid;

use crate::access::branding;
use crate::access::permissions::Access;
use crate::cluster::node_urls::origin_for_guests;
use crate::error::Error;
use crate::review::{comment, review_link};
use crate::server::client_clock::ClientClock;
use crate::server::extract::{Id, Json};
use crate::server::idempotency_header::new_id;
use crate::state::Api;
use crate::ui;

const RECENT_FILES: usize = 100;

/// List upload links, newest first
#[utoipa::path(get, path = "/api/v1/upload-links", tag = "uploads",
    responses((status = 200, body = Page<UploadLink>)))]
pub(crate) async fn list_links(
    State(api): State<Api>,
    access: Access,
    headers: HeaderMap,
) -> Json<Page<UploadLink>> {
    let items = visible(&api, &access, &headers);
    Json(Page {
        total: items.len() as u64,
        items,
        next_cursor: None,
    })
}

/// Create an upload link
///
/// Anyone with the link can upload files to the project without an account, but can see nothing.
#[utoipa::path(post, path = "/api/v1/upload-links", tag = "uploads", request_body = NewUploadLink,
    responses((status = 201, body = UploadLink)))]
pub(crate) async fn create_link(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    headers: HeaderMap,
    Json(new): Json<NewUploadLink>,
) -> Result<(StatusCode, Json<UploadLink>), Error> {
    let project = access.upload_project(&api.catalog, new.project)?;
    let expires_at = ClientClock::of(&api, &headers).stored(new.expires_at);
    check_limits(&api, Some(expires_at), Some(new.limit_bytes))?;
    let id = UploadLinkId::from_uuid(new_id());
    let create = UploadLinkCommand::Create(Box::new(CreateUploadLink {
        id,
        secret: review_link::secret()?,
        project,
        title: new.title.trim().to_owned(),
        message: comment::text(&new.message),
        expires_at,
        limit_bytes: new.limit_bytes,
    }));
    propose(&api, caller, &access, create).await?;
    Ok((StatusCode::CREATED, one(&api, &access, &headers, id)?))
}

/// Change, disable or re-enable an upload link
#[utoipa::path(patch, path = "/api/v1/upload-links/{id}", tag = "uploads",
    params(("id" = UploadLinkId, Path)), request_body = UploadLinkChange,
    responses((status = 200, body = UploadLink)))]
pub(crate) async fn change_link(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<UploadLinkId>,
    headers: HeaderMap,
    Json(change): Json<UploadLinkChange>,
) -> Result<Json<UploadLink>, Error> {
    check_visible(&api, &access, id)?;
    let expires_at = change
        .expires_at
        .map(|date| ClientClock::of(&api, &headers).stored(date));
    check_limits(&api, expires_at, change.limit_bytes)?;
    let change = UploadLinkCommand::Change(Box::new(ChangeUploadLink {
        id,
        title: change.title.map(|title| title.trim().to_owned()),
        message: change.message.as_deref().map(comment::text),
        expires_at,
        limit_bytes: change.limit_bytes,
        is_disabled: change.is_disabled,
    }));
    propose(&api, caller, &access, change).await?;
    one(&api, &access, &headers, id)
}

/// Delete an upload link
///
/// Its unfinished uploads are cancelled, and its videos are kept.
#[utoipa::path(delete, path = "/api/v1/upload-links/{id}", tag = "uploads",
    params(("id" = UploadLinkId, Path)), responses((status = 204)))]
pub(crate) async fn remove_link(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<UploadLinkId>,
) -> Result<StatusCode, Error> {
    check_visible(&api, &access, id)?;
    propose(&api, caller, &access, UploadLinkCommand::Delete(id)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// The page for guests. It names neither the project nor the space that other guests have used.
pub(crate) async fn page(
    State(api): State<Api>,
    Path(link): Path<String>,
    headers: HeaderMap,
) -> Response {
    let clock = ClientClock::of_cluster(&api);
    let link = open_link(&api.catalog, &link);
    let upload = api.catalog.read(|catalog| {
        let link = link.as_ref()?;
        // As on review links, guests don't get a whole email address.
        let sender = sender(catalog, link);
        let sender = sender.as_deref().and_then(|name| name.split('@').next());
        Some(json!({
            "title": link.title, "message": link.message, "sender": sender,
            "expires_at": clock.shown(link.expires_at), "limit_bytes": link.limit_bytes,
            "studio": branding::studio(catalog), "logo_url": branding::logo_url(catalog),
        }))
    });
    let head = link.as_ref().map_or_else(String::new, |link| {
        let title = escape(&link.title);
        format!("<meta property=\"og:title\" content=\"{title}\">")
    });
    let data = json!({ "upload": upload });
    let mut response = ui::filled(&api, "review.html", &head, &data, &headers);
    if link.is_none() && response.status() == StatusCode::OK {
        *response.status_mut() = StatusCode::NOT_FOUND;
    }
    // The URL is a secret. The default referrer policy already keeps it from other sites.
    ([("x-robots-tag", "noindex")], response).into_response()
}

/// Finds the link that has this token in its URL, if it accepts uploads.
pub(super) fn open_link(catalog: &Handle, given: &str) -> Option<Stored> {
    let id = UploadLinkId::from_uuid(Uuid::try_parse(given.get(..32)?).ok()?);
    let now = catalog.now();
    catalog.read(|catalog| {
        let link = catalog.upload_link(id)?;
        let is_correct = bool::from(token(link).as_bytes().ct_eq(given.as_bytes()));
        (is_correct && catalog.accepts_uploads(link, now)).then(|| link.clone())
    })
}

/// The link's id and secret, as 64 hex digits.
fn token(link: &Stored) -> String {
    let LinkSecret(secret) = link.secret;
    let (id, secret) = (link.id.as_uuid().as_u128(), u128::from_be_bytes(secret));
    format!("{id:032x}{secret:032x}")
}

fn sender(catalog: &Catalog, link: &Stored) -> Option<String> {
    Some(catalog.user(link.created_by?)?.shown().to_owned())
}

/// Whether the caller is an API token with a quota, which a link would let it exceed.
fn has_quota(catalog: &Catalog, access: &Access) -> bool {
    let token = access.0.account.and_then(|it| catalog.account(&it));
    token.is_some_and(|token| token.quota_bytes.is_some())
}

fn can_manage(catalog: &Catalog, access: &Access, link: &Stored) -> bool {
    catalog.permits(&access.0, Permission::Share, link.project) && !has_quota(catalog, access)
}

async fn propose(
    api: &Api,
    caller: Caller,
    access: &Access,
    command: UploadLinkCommand,
) -> Result<(), Error> {
    if api.catalog.read(|catalog| has_quota(catalog, access)) {
        let detail = "An API token with a quota can't manage upload links.";
        return Err(Error::not_allowed(detail));
    }
    let command = Command::Access(AccessCommand::UploadLink(command));
    api.catalog.propose(caller, command).await?;
    Ok(())
}

fn check_limits(api: &Api, expiry: Option<Timestamp>, bytes: Option<u64>) -> Result<(), Error> {
    let detail = if expiry.is_some_and(|at| at <= api.catalog.now()) {
        "The link's expiry must be in the future."
    } else if bytes == Some(0) {
        "The link's size limit must be greater than zero."
    } else {
        return Ok(());
    };
    Err(Error::bad_request("bad_upload_link", detail))
}

fn check_visible(api: &Api, access: &Access, id: UploadLinkId) -> Result<(), Error> {
    api.catalog.read(|catalog| match catalog.upload_link(id) {
        Some(link) if can_manage(catalog, access, link) => Ok(()),
        _ => Err(Error::upload_link_not_found(id)),
    })
}

fn one(
    api: &Api,
    access: &Access,
    headers: &HeaderMap,
    id: UploadLinkId,
) -> Result<Json<UploadLink>, Error> {
    let mut links = visible(api, access, headers).into_iter();
    let link = links.find(|link| link.id == id);
    link.map(Json).ok_or_else(Error::gone)
}

/// The links that the caller can manage, newest first.
fn visible(api: &Api, access: &Access, headers: &HeaderMap) -> Vec<UploadLink> {
    let (origin, now) = (origin_for_guests(api, headers), api.catalog.now());
    let clock = ClientClock::of(api, headers);
    let mut links: Vec<UploadLink> = api.catalog.read(|catalog| {
        let files = files_by_account(catalog);
        let links = catalog.upload_links();
        let links = links.filter(|link| can_manage(catalog, access, link));
        let shown = links.map(|link| {
            let account = link_account(link.id);
            let files = files.get(&account).map_or(&[][..], Vec::as_slice);
            UploadLink {
                id: link.id,
                url: format!("{origin}/upload/{}", token(link)),
                title: link.title.clone(),
                message: link.message.clone(),
                project: link.project,
                expires_at: clock.shown(link.expires_at),
                limit_bytes: link.limit_bytes,
                used_bytes: catalog.account(&account).map_or(0, |it| it.used_bytes),
                files: files.len() as u64,
                recent_files: recent_files(catalog, link, files),
                is_disabled: link.is_disabled,
                is_open: catalog.accepts_uploads(link, now),
                created_at: link.created_at,
                created_by: sender(catalog, link),
            }
        });
        shown.collect()
    });
    links.reverse();
    links
}

/// The complete files of each link.
fn files_by_account(catalog: &Catalog) -> BTreeMap<BlobHash, Vec<VideoId>> {
    let mut files = BTreeMap::<_, Vec<_>>::new();
    for charge in catalog.charges_of_links() {
        if catalog
            .original(charge.video)
            .is_some_and(|video| video.blob.is_some())
        {
            files.entry(charge.token).or_default().push(charge.video);
        }
    }
    files
}

/// Leaves out files that were moved to another project, which the caller may not see.
fn recent_files(catalog: &Catalog, link: &Stored, files: &[VideoId]) -> Vec<ReceivedFile> {
    let videos = files.iter().filter_map(|id| catalog.video(*id));
    let mut videos: Vec<_> = videos.filter(|it| it.project == link.project).collect();
    videos.sort_by_key(|video| video.created_at);
    videos
        .iter()
        .rev()
        .take(RECENT_FILES)
        .map(|video| ReceivedFile {
            video_id: video.id,
            filename: video.filename.clone(),
            created_at: video.created_at,
        })
        .collect()
}
