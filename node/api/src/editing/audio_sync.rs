//! Serves `/api/v1/synced-sound`: audio sync between recordings and videos.

use api_types::Page;
use api_types::editing::audio_sync::{AudioChoice, FoundBy, NamedVideo, SyncedAudio};
use api_types::problem::Problem;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::editing::audio_sync::conflict::Conflict;
use catalog::editing::audio_sync::{
    self as pairs, AudioSyncCommand, Choice, DecideAudioMatch, SyncState,
};
use catalog::expectation::Subject;
use catalog::{Catalog, Command};
use protocol::id::VideoId;
use serde::Deserialize;

use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::expected_values::Expected;
use crate::server::extract::{Json, Query};
use crate::state::Api;

/// Maximum number of pairs in a response.
const LISTED_MAX: usize = 500;

/// Filters for the list of pairs.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ListQuery {
    /// Only pairs that include this video or recording.
    video: Option<VideoId>,
    /// `true` lists only uncertain matches, which a user has to confirm; `false` lists only the
    /// others.
    doubtful: Option<bool>,
}

/// List audio recordings and the videos that they are synced to
///
/// Returns at most 500 pairs, newest video first. Uncertain matches for a video that already has
/// synced audio are left out unless `video` is given.
#[utoipa::path(get, path = "/api/v1/synced-sound", tag = "sound", params(ListQuery),
    responses((status = 200, body = Page<SyncedAudio>)))]
pub(crate) async fn list(
    State(api): State<Api>,
    access: Access,
    Query(query): Query<ListQuery>,
) -> Json<Page<SyncedAudio>> {
    api.catalog.read(|catalog| {
        let all: Box<dyn Iterator<Item = &pairs::SyncedAudio>> = match query.video {
            Some(video) => Box::new(catalog.audio_matches_of(video)),
            None => Box::new(catalog.audio_matches()),
        };
        let is_open = |pair: &pairs::SyncedAudio| {
            query.video.is_some()
                || pair.state != SyncState::Doubtful
                || catalog.active_recording(pair.video).is_none()
        };
        let is_match = |pair: &&pairs::SyncedAudio| {
            let is_doubtful = pair.state == SyncState::Doubtful;
            query
                .doubtful
                .is_none_or(|doubtful| doubtful == is_doubtful)
                && is_open(pair)
        };
        let sees = |id| access.check(catalog, Permission::Watch, id).is_ok();
        let found = all.filter(is_match);
        let mut found: Vec<_> = found
            .filter(|pair| sees(pair.video) && sees(pair.recording))
            .collect();
        found.sort_by_key(|pair| std::cmp::Reverse(pair.video));
        let shown = found.iter().take(LISTED_MAX);
        Json(Page {
            total: found.len() as u64,
            items: shown.filter_map(|pair| shown_pair(catalog, pair)).collect(),
            next_cursor: None,
        })
    })
}

/// Sync an audio recording to a video
///
/// The video then plays with this recording, unless `is_used` is `false`. Use `start_ns` to adjust
/// the offset, or to sync a pair that was not matched automatically.
#[utoipa::path(put, path = "/api/v1/videos/{id}/synced-sound/{recording}", tag = "sound",
    params(("id" = VideoId, Path), ("recording" = VideoId, Path), Expected), request_body = AudioChoice,
    responses((status = 200, body = SyncedAudio), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn choose(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Path((video, recording)): Path<(VideoId, VideoId)>,
    Query(expected): Query<Expected>,
    Json(choice): Json<AudioChoice>,
) -> Result<Json<SyncedAudio>, Error> {
    let is_used = choice.is_used.unwrap_or(true);
    let choice = DecideAudioMatch {
        video,
        recording,
        start_ns: choice.start_ns,
        choice: if is_used { Choice::Use } else { Choice::Keep },
    };
    settle(&api, caller, &access, choice, &expected).await?;
    let shown = api.catalog.read(|catalog| {
        let pair = catalog.synced_audio(video, recording)?;
        shown_pair(catalog, pair)
    });
    shown
        .map(Json)
        .ok_or_else(|| Error::video_not_found(recording))
}

/// Reject the match between an audio recording and a video
///
/// The match is not suggested again.
#[utoipa::path(delete, path = "/api/v1/videos/{id}/synced-sound/{recording}", tag = "sound",
    params(("id" = VideoId, Path), ("recording" = VideoId, Path)),
    responses((status = 204), (status = 404, body = Problem)))]
pub(crate) async fn refuse(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Path((video, recording)): Path<(VideoId, VideoId)>,
) -> Result<StatusCode, Error> {
    let choice = DecideAudioMatch {
        video,
        recording,
        start_ns: None,
        choice: Choice::Wrong,
    };
    settle(&api, caller, &access, choice, &Expected::default()).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn settle(
    api: &Api,
    caller: Caller,
    access: &Access,
    choice: DecideAudioMatch,
    expected: &Expected,
) -> Result<(), Error> {
    api.catalog.read(|catalog| {
        for id in [choice.video, choice.recording] {
            access.check(catalog, Permission::Edit, id)?;
            catalog
                .video(id)
                .ok_or_else(|| Error::video_not_found(id))?;
        }
        Ok::<_, Error>(())
    })?;
    let recording = Subject::Recording(choice.video);
    let command = Command::SyncedAudio(AudioSyncCommand::Settle(choice));
    let guarded = expected.guard([recording], [command]);
    api.catalog.propose_all(caller, guarded).await?;
    Ok(())
}

fn shown_pair(catalog: &Catalog, pair: &pairs::SyncedAudio) -> Option<SyncedAudio> {
    let named = |id| {
        let filename = catalog.video(id)?.filename.clone();
        Some(NamedVideo { id, filename })
    };
    // Files with the same name can be told apart only by their folders.
    let explain = |conflict: Conflict| {
        let file = catalog
            .video(pair.recording)
            .filter(|_| conflict == Conflict::Folder);
        match file.and_then(|file| catalog.folders_of(file).into_iter().next()) {
            Some(folder) => format!("{} The file is from {folder}.", conflict.message()),
            None => conflict.message().to_owned(),
        }
    };
    let take = pair.is_used.then(|| catalog.take_files(pair));
    let others = take.into_iter().flatten().map(|file| file.id);
    let others = others.filter(|id| *id != pair.recording);
    Some(SyncedAudio {
        video: named(pair.video)?,
        recording: named(pair.recording)?,
        start_ns: pair.start_ns,
        found_by: match pair.found_by {
            pairs::FoundBy::Timecode => FoundBy::Timecode,
            pairs::FoundBy::Waveform => FoundBy::Waveform,
            pairs::FoundBy::User if pair.is_by_name() => FoundBy::Name,
            pairs::FoundBy::User => FoundBy::User,
        },
        is_doubtful: pair.state == SyncState::Doubtful,
        is_used: pair.is_used,
        conflict: pair.conflict.map(explain),
        other_tracks: others.filter_map(named).collect(),
    })
}
