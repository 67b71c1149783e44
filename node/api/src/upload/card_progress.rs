//! Counts a card's finished videos and edit proxies, and estimates when the others will be finished.

use api_types::editing::file::FileStatus;
use api_types::estimate::CardProgress;
use api_types::problem::Problem;
use axum::extract::State;
use catalog::Catalog;
use catalog::library::video::Status;
use protocol::id::CardId;

use crate::access::permissions::Access;
use crate::error::Error;
use crate::render::estimate::Estimator;
use crate::server::extract::{Id, Json};
use crate::state::Api;
use crate::view::file::Files;

/// Get the progress of a card
///
/// This is the card's `progress`, without the list of its files.
#[utoipa::path(get, path = "/api/v1/cards/{id}/progress", tag = "cards",
    params(("id" = CardId, Path)),
    responses((status = 200, body = CardProgress), (status = 404, body = Problem)))]
pub(crate) async fn get_card_progress(
    State(api): State<Api>,
    access: Access,
    Id(id): Id<CardId>,
) -> Result<Json<CardProgress>, Error> {
    let estimator = Estimator::of(&api).await;
    api.catalog.read(|catalog| {
        let card = catalog.card(id).ok_or_else(|| Error::card_not_found(id))?;
        Ok(Json(of(catalog, &access, &estimator, card.id)))
    })
}

pub(super) fn of(
    catalog: &Catalog,
    access: &Access,
    estimator: &Estimator,
    card: CardId,
) -> CardProgress {
    let outlook = &estimator.outlook;
    let videos = catalog.items_of_card(card).into_iter();
    let videos = videos.filter_map(|id| catalog.media_file(id));
    let mut progress = CardProgress::default();
    let mut finish = None;

    for video in videos.filter(|video| access.0.sees(video.project)) {
        progress.videos += 1;
        progress.videos_ready += u64::from(video.status == Status::Ready);
        progress.failed += u64::from(video.status == Status::Failed);

        progress.proxies += outlook.expected_proxies(catalog, video) as u64;
        let proxies = catalog.proxies_of_video(video.id);
        for proxy in proxies.filter(|proxy| !catalog.has_successor(proxy)) {
            let has_failed = proxy.failure.is_some();
            progress.proxies += 1;
            progress.proxies_ready +=
                u64::from(Files::of_proxy(catalog, proxy).status() == FileStatus::Ready);
            progress.failed += u64::from(has_failed);
        }

        finish = outlook
            .of_playback(catalog, video)
            .max(outlook.of_proxies(catalog, video))
            .max(finish);
    }

    progress.estimate = estimator.body(finish);
    progress
}
