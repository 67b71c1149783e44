//! Tells the client of a permanent deletion which copies are kept.

use api_types::storage::deletions::KeptCopies;
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse as _, Response};
use catalog::Catalog;
use catalog::archive::CopyState;
use catalog::library::video::Video;
use protocol::id::VideoId;

use crate::state::Api;

/// The files that a request can delete permanently, as they were before it.
#[derive(Debug)]
pub(crate) struct Candidates(Vec<Video>);

impl Candidates {
    pub(crate) fn read(api: &Api, select: impl FnOnce(&Catalog) -> Vec<VideoId>) -> Self {
        api.catalog.read(|catalog| {
            let ids = select(catalog).into_iter();
            Self(ids.filter_map(|id| catalog.original(id)).cloned().collect())
        })
    }

    /// The response to the request, once its change is applied.
    pub(crate) fn response(&self, api: &Api) -> Response {
        let kept = api.catalog.read(|catalog| self.kept(catalog));
        let mut response = StatusCode::NO_CONTENT.into_response();

        if kept != KeptCopies::default()
            && let Ok(json) = serde_json::to_vec(&kept)
            && let Ok(value) = HeaderValue::from_bytes(&json)
        {
            response.headers_mut().insert(KeptCopies::HEADER, value);
        }
        response
    }

    fn kept(&self, catalog: &Catalog) -> KeptCopies {
        let mut kept = KeptCopies::default();
        let is_deleted = |file: &&Video| file.blob.is_some() && catalog.original(file.id).is_none();

        for file in self.0.iter().filter(is_deleted) {
            kept.is_held = catalog.are_deletions_held();

            for copy in file.archive_copies() {
                if copy.state == CopyState::Unwritten {
                    continue;
                }

                let archive = catalog.archive(&copy.archive);
                if archive.is_some_and(|archive| archive.details.is_retained) {
                    kept.retained_archives.insert(copy.archive.clone());
                } else {
                    kept.archives.insert(copy.archive.clone());
                }
            }
        }
        kept
    }
}
