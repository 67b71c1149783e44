//! Serves `/api/v1/imports`: previews a timeline import by matching its events to videos.

mod candidates;
pub(crate) mod create;
pub(crate) mod grades;
pub(crate) mod list;
mod matching;
mod plan;
mod sequence;
mod trashed;

use api_types::editing::timeline_import::Import;
use api_types::problem::Problem;
use axum::extract::State;
use catalog::access::users::Permission;
use media::interchange::read::{self, Purpose};
use node_base::runtime::blocking;
use protocol::id::VideoId;
use serde::Deserialize;

use self::candidates::CandidateVideos;
use self::matching::MatchedTimeline;
use crate::access::permissions::Access;
use crate::cluster::connection::{outage, unreachable_sites};
use crate::error::Error;
use crate::server::extract::{Json, Query};
use crate::state::Api;

/// Maximum size of a timeline file.
pub(crate) const LIST_MAX_BYTES: usize = 32 << 20;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ImportQuery {
    /// The video that all events refer to, for a timeline that doesn't name its sources.
    #[serde(default)]
    video: Option<VideoId>,
    /// Also list events that repeat the frames of an earlier event, and leave out transitions.
    /// A new timeline or a string-out needs this.
    #[serde(default)]
    repeats: bool,
    /// Also match held stills, whose durations are in `hold_ms`. With `repeats`, the audio files
    /// that play between the videos are listed too; without it, a held still is only a `marker`.
    #[serde(default)]
    stills_and_audio: bool,
    /// List the events as a pull needs them: with repeats, transitions and held stills, and without
    /// audio files. The other parameters are then ignored.
    #[serde(default)]
    pull: bool,
}

/// Preview a timeline import
///
/// Parses a timeline and matches its events to videos. The body is an EDL, ALE, FCPXML, Final Cut
/// Pro 7 XML, an OTIO timeline, or a table with columns such as File, In and Out. Nothing is
/// created. Use `POST /api/v1/imports/clips` to create subclips from the events, or
/// `POST /api/v1/imports/list` to export them as a new timeline.
#[utoipa::path(post, path = "/api/v1/imports", tag = "clips", params(ImportQuery),
    request_body(content = String, content_type = "application/octet-stream"),
    responses(
        (status = 200, body = Import),
        (status = 404, body = Problem),
        (status = 422, body = Problem, description = "The body is not a timeline in a supported format")))]
pub(crate) async fn read(
    State(api): State<Api>,
    access: Access,
    Query(how): Query<ImportQuery>,
    body: axum::body::Bytes,
) -> Result<Json<Import>, Error> {
    if how.pull {
        return events_to_pull(&api, &access, body).await.map(Json);
    }

    let purpose = if how.repeats {
        Purpose::Stringout
    } else {
        Purpose::Subclips
    };
    let timeline = find(
        &api,
        &access,
        how.video,
        purpose,
        how.stills_and_audio,
        body,
    )
    .await?;
    let import = api.catalog.read(|catalog| timeline.preview(catalog));
    Ok(Json(import))
}

/// Matches every event of a timeline, with its transitions, to the videos that the caller can watch.
pub(crate) async fn events_to_pull(
    api: &Api,
    access: &Access,
    body: axum::body::Bytes,
) -> Result<Import, Error> {
    let timeline = find(api, access, None, Purpose::Pull, true, body).await?;
    Ok(api.catalog.read(|catalog| timeline.preview(catalog)))
}

/// Parses a timeline and matches it against the videos that the caller can watch.
async fn find(
    api: &Api,
    access: &Access,
    chosen: Option<VideoId>,
    purpose: Purpose,
    stills_and_audio: bool,
    body: axum::body::Bytes,
) -> Result<MatchedTimeline, Error> {
    let (handle, access) = (api.catalog.clone(), access.clone());
    let mut timeline = blocking(move || {
        let mut list = read::parse_for(&body, purpose).map_err(|error| {
            let detail = format!("The timeline could not be imported: {error}.");
            Error::bad_request("bad_cut_list", detail)
        })?;
        list.allow_stills_and_audio(stills_and_audio);

        let videos = handle.read(|catalog| {
            if let Some(id) = chosen {
                access.check(catalog, Permission::Watch, id)?;
            }
            Ok::<_, Error>(CandidateVideos::of(catalog, &access.0, chosen, &list.cuts)?)
        })?;
        let mut timeline = MatchedTimeline::new(list, videos);
        match purpose {
            Purpose::Subclips => timeline.keep_only_markers_of_stills(),
            Purpose::Stringout => timeline.skip_unusable_audio(),
            Purpose::Pull => timeline.accept_short_videos(),
        }

        if chosen.is_none() {
            timeline.warnings =
                handle.read(|catalog| trashed::warnings(catalog, &access.0, &timeline));
        }
        Ok::<_, Error>(timeline)
    })
    .await?;

    if chosen.is_none() && !unreachable_sites(api).is_empty() {
        timeline.warnings.push(format!(
            "{}, so the newest uploads there can't be matched.",
            outage(api, true)
        ));
    }
    Ok(timeline)
}
