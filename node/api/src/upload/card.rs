//! Serves `/api/v1/cards`: camera cards, uploaded as a folder with all of their files.

use api_types::Page;
use api_types::problem::Problem;
use api_types::upload::card::{Card, CardContents, CardFiling};
use axum::extract::State;
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::upload::card::{AddFile, CardCommand};
use catalog::{Catalog, Command};
use coordinator::raft::Exclusion;
use futures::StreamExt as _;
use node_base::card_manifest::id_of_key;
use node_base::runtime::now;
use node_cluster::node_status::Table;
use node_ingest::upload::{self, offline};
use node_storage::blob::replicate::reachable;
use protocol::id::{BlobHash, CardId, FolderId};
use protocol::upload::card::{CardLocation, check_path};
use serde::Deserialize;

use super::card_frames::FrameChoice;
use super::{card_checksums, card_match, card_progress};
use crate::access::permissions::Access;
use crate::cluster::connection;
use crate::error::Error;
use crate::library::video;
use crate::render::estimate::Estimator;
use crate::server::extract::{Id, Json, Query};
use crate::state::{Api, LiveStats};
use crate::view;

/// Maximum length of a card's key in bytes.
const KEY_MAX: usize = 4096;
/// Number of cards whose checksum files one request reads concurrently.
const PARALLEL: usize = 4;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ListQuery {
    /// Only cards with an item in this folder of a project, or in one of its subfolders.
    #[param(value_type = Option<String>)]
    in_folder: Option<FolderId>,
    /// Page size, 1 to 200; the default is 50.
    limit: Option<usize>,
    /// `next_cursor` of the previous page.
    cursor: Option<String>,
}

/// List camera cards, newest first
#[utoipa::path(get, path = "/api/v1/cards", tag = "cards", params(ListQuery),
    responses((status = 200, body = Page<Card>), (status = 400, body = Problem)))]
pub(crate) async fn list(
    State(api): State<Api>,
    access: Access,
    Query(list): Query<ListQuery>,
) -> Result<Json<Page<Card>>, Error> {
    let limit = video::limit(list.limit)?;
    let after: Option<CardId> = list
        .cursor
        .as_deref()
        .map(|text| text.parse().map_err(|_| Error::bad_cursor()))
        .transpose()?;

    let catalog = api.catalog.read(Catalog::clone);
    let mut cards = catalog.newest_cards(usize::MAX);
    if let Some(folder) = list.in_folder {
        let project = catalog.project_of_folder(folder);
        let is_visible = project.is_some_and(|project| access.0.sees(project));
        let below = catalog.cards_below_folder(folder);
        cards.retain(|card| is_visible && below.contains(&card.id));
    }
    if !access.0.sees_all() {
        cards.retain(|card| sees(&catalog, &access, card.id));
    }
    let before = after.and_then(|after| cards.iter().position(|card| card.id == after));
    let rest = &cards[before.map_or(0, |before| before + 1)..];
    let shown: Vec<CardId> = rest.iter().take(limit).map(|card| card.id).collect();

    Ok(Json(Page {
        items: Box::pin(statuses(&api, &access, &catalog, shown.clone()))
            .await
            .into_iter()
            .map(|(card, _)| card)
            .collect(),
        next_cursor: shown
            .last()
            .filter(|_| rest.len() > limit)
            .map(CardId::to_string),
        total: cards.len() as u64,
    }))
}

/// Get a card with its files, grouped by the clip they belong to
#[utoipa::path(get, path = "/api/v1/cards/{id}", tag = "cards",
    params(("id" = CardId, Path)),
    responses((status = 200, body = CardContents), (status = 404, body = Problem)))]
pub(crate) async fn one(
    State(api): State<Api>,
    access: Access,
    Id(id): Id<CardId>,
) -> Result<Json<CardContents>, Error> {
    let catalog = api.catalog.read(Catalog::clone);
    let status = Box::pin(statuses(&api, &access, &catalog, vec![id]))
        .await
        .pop();
    let (card, (shown, warnings)) = catalog
        .card(id)
        .zip(status)
        .ok_or_else(|| Error::card_not_found(id))?;
    let choice = Box::pin(FrameChoice::of(&api, &catalog, &access.0, card)).await;
    Ok(Json(view::contents(
        &catalog, &access.0, card, shown, warnings, &choice,
    )))
}

/// The status of each card that exists, with the warnings about its checksum files. Every response
/// gets `safe_to_erase` from here.
async fn statuses(
    api: &Api,
    access: &Access,
    catalog: &Catalog,
    ids: Vec<CardId>,
) -> Vec<(Card, Vec<String>)> {
    let deadline = card_checksums::deadline();
    let gaps: Vec<_> = futures::stream::iter(ids.clone())
        .map(|id| card_checksums::gaps(api, catalog, id, deadline))
        .buffered(PARALLEL)
        .collect()
        .await;

    let estimator = Estimator::of(api).await;
    let reports = Table::clone(&api.live.vitals.borrow());
    let is_online = reachable(&api.catalog, &reports, now());
    let (live, exclusion) = (api.live.snapshot(), api.catalog.exclusion());
    let pending = api.catalog.pending();
    let statuses = ids.into_iter().zip(gaps).filter_map(|(id, gaps)| {
        let card = catalog.card(id)?;
        let (mut card, warnings) = view::card(
            catalog,
            pending,
            &access.0,
            card,
            gaps.as_deref(),
            &is_online,
        );
        card.progress = Some(card_progress::of(catalog, access, &estimator, id));
        Some((with_node_state(&live, exclusion, catalog, card), warnings))
    });
    statuses.collect()
}

/// Adjusts a card's safety to this node's state. A removed node reports no card as safe, because the
/// cluster may have deleted it since. Other nodes add whether copies are waiting for disk space.
fn with_node_state(
    live: &LiveStats,
    exclusion: Option<Exclusion>,
    catalog: &Catalog,
    mut card: Card,
) -> Card {
    if let Some(exclusion) = exclusion {
        let state = if exclusion.refuses_uploads() {
            connection::REMOVED
        } else {
            "This node was probably removed from the cluster"
        };
        return Card {
            safe_to_erase: false,
            shortfall: None,
            is_single_copy: false,
            is_partial: false,
            safety_detail: format!("{state}, so check the card on another node."),
            ..card
        };
    }
    if card.safe_to_erase {
        return card;
    }
    let mut files = catalog.files_of_card(card.id);
    let room = |node| live.room_bytes(node);
    if let Some(why) = files.find_map(|(_, file)| catalog.waiting_for_space(file, &room)) {
        card.safety_detail = format!("{} {why}", card.safety_detail);
    }
    card
}

/// Assign an existing video to a card
///
/// An upload specifies its own card. Use this for files that are already in the cluster and don't
/// need to be uploaded again.
#[utoipa::path(post, path = "/api/v1/cards", tag = "cards", request_body = CardFiling,
    responses((status = 200, body = Card), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn file(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(request): Json<CardFiling>,
) -> Result<Json<Card>, Error> {
    check_path(&request.path).map_err(|error| Error::bad_filename(sentence(&error.to_string())))?;
    let card = card_of_key(&request.key)?;
    let expected = request
        .blake3
        .as_deref()
        .map(str::parse::<BlobHash>)
        .transpose()
        .map_err(|_| Error::bad_query("`blake3` must be 64 hexadecimal digits.".to_owned()))?;
    let project = match request.video {
        Some(id) => api.catalog.read(|catalog| {
            access.check(catalog, Permission::Edit, id)?;
            let video = catalog
                .video(id)
                .ok_or_else(|| Error::video_not_found(id))?;
            Ok::<_, Error>(video.project)
        })?,
        None => access.upload_project(&api.catalog, request.project)?,
    };
    let caller = caller.in_project(api.catalog.node(), project);
    let location = CardLocation {
        card,
        name: request.name.trim().to_owned(),
        path: request.path,
        files: request.files,
        expected: expected.filter(|hash| request.video.is_some() || *hash != BlobHash::of(b"")),
    };
    let video = request.video;
    let (card, location) = card_match::destination(&api, project, video, location).await;
    if let Some(location) = location {
        let file = AddFile { video, location };
        let added = offline::add_to_card(&api.catalog, &api.blobs, caller, file).await;
        added.map_err(from_upload_error)?;
    }

    let catalog = api.catalog.read(Catalog::clone);
    let status = Box::pin(statuses(&api, &access, &catalog, vec![card]))
        .await
        .pop();
    let (shown, _) = status.ok_or_else(|| Error::card_not_found(card))?;
    Ok(Json(shown))
}

/// Delete a card
///
/// Its videos are kept. Its other files, such as camera raw and sidecar files, are moved to the
/// trash.
#[utoipa::path(delete, path = "/api/v1/cards/{id}", tag = "cards",
    params(("id" = CardId, Path)),
    responses((status = 204), (status = 404, body = Problem)))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<CardId>,
) -> Result<StatusCode, Error> {
    let is_there = api.catalog.read(|catalog| catalog.card(id).is_some());
    if !is_there {
        return Err(Error::card_not_found(id));
    }
    let command = CardCommand::Delete { card: id };
    api.catalog.propose(caller, Command::Card(command)).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) fn card_of_key(key: &str) -> Result<CardId, Error> {
    if key.is_empty() || key.len() > KEY_MAX {
        return Err(Error::bad_query(format!(
            "The card's key must be 1 to {KEY_MAX} bytes long."
        )));
    }
    Ok(id_of_key(key))
}

pub(super) fn from_upload_error(error: upload::Error) -> Error {
    match error {
        upload::Error::Catalogue(error) => error.into(),
        error => Error::unavailable(error.code().name(), error.sentence()),
    }
}

/// Whether the account can see at least one file on the card.
fn sees(catalog: &Catalog, access: &Access, card: CardId) -> bool {
    catalog
        .projects_of_card(card)
        .any(|project| access.0.sees(project))
}

fn sentence(text: &str) -> String {
    let mut chars = text.chars();
    let first = chars.next().map(|c| c.to_ascii_uppercase());
    first.into_iter().chain(chars).chain(['.']).collect()
}
