//! Lists the folders on external storage (`/api/v1/folders`).

use axum::extract::State;
use protocol::http::library::folder::{FolderCount, Folders};
use serde::Deserialize;

use crate::access::permissions::Access;
use crate::server::extract::Query;
use crate::state::Api;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct FolderQuery {
    /// The parent folder, such as `san/Day 4`. Omit it to list the storage locations themselves.
    within: Option<String>,
}

/// List folders on external storage
///
/// Returns the folders that contain in-place media.
#[utoipa::path(get, path = "/api/v1/folders", tag = "videos", params(FolderQuery),
    responses((status = 200, body = Folders)))]
pub(crate) async fn folders(
    State(api): State<Api>,
    access: Access,
    Query(query): Query<FolderQuery>,
) -> axum::Json<Folders> {
    let within = query.within.filter(|within| !within.is_empty());
    let items = api.catalog.read(|catalog| {
        let projects = catalog.visible(&access.0);
        let found = catalog.folders_in(within.as_deref(), projects.as_ref());
        let folder = |(name, videos): (String, u64)| {
            let path = match &within {
                None => name.clone(),
                Some(within) => format!("{}/{name}", within.trim_end_matches('/')),
            };
            let mut storages = catalog.folders();
            let is_away = storages.any(|storage| {
                let rest = path.strip_prefix(&storage.name);
                storage.nodes.is_empty()
                    && rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
            });
            FolderCount {
                name,
                path,
                videos,
                is_away,
            }
        };
        found.into_iter().map(folder).collect()
    });
    axum::Json(Folders { items })
}
