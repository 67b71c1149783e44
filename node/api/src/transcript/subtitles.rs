//! Serves transcripts as subtitles for the web UI's players.

use api_types::Page;
use api_types::problem::Problem;
use api_types::transcript::{PlayerCue, PlayerSubtitles};
use axum::extract::State;
use media::hls::transcript::language_tag;
use media::transcript::Edge;
use node_transcripts::Text;
use protocol::id::{StringoutId, VideoId};
use protocol::transcript::Cue;

use super::timeline::Sources;
use super::{Readable, check_exists, label, readable};
use crate::editing::stringout;
use crate::error::Error;
use crate::server::extract::{Id, Json};
use crate::state::Api;

/// List the subtitles of a video
///
/// There is one track for each transcript that has text. A subtitle file has no tracks of its own,
/// but the request fails if the file is invalid, so that a client can check an upload.
#[utoipa::path(get, path = "/api/v1/videos/{id}/subtitles", tag = "transcripts",
    params(("id" = VideoId, Path)),
    responses((status = 200, body = Page<PlayerSubtitles>), (status = 404, body = Problem), (status = 422, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn list_subtitles(
    State(api): State<Api>,
    Id(id): Id<VideoId>,
) -> Result<Json<Page<PlayerSubtitles>>, Error> {
    check_exists(&api, id)?;
    api.transcripts.check_file(id).await?;
    let found = of_video(&api, id).await;
    let tracks = found.texts.iter().filter_map(|text| {
        let language = text.language.as_deref();
        for_player(label(&text.info, language), language, &text.cues)
    });
    page(tracks.collect(), found.outage)
}

/// List the subtitles of a string-out
///
/// There is one track for each language. Times count from the start of the string-out. If the
/// items differ in language, a last track with the language `mul` has the words of all of them.
#[utoipa::path(get, path = "/api/v1/stringouts/{id}/subtitles", tag = "transcripts",
    params(("id" = StringoutId, Path)),
    responses((status = 200, body = Page<PlayerSubtitles>), (status = 404, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn list_stringout_subtitles(
    State(api): State<Api>,
    Id(id): Id<StringoutId>,
) -> Result<Json<Page<PlayerSubtitles>>, Error> {
    let timeline = stringout::timeline(&api, id)?;
    let sources = Sources::read(&api, &timeline, 0..u64::MAX).await;
    page(sources.player_subtitles(Edge::Overlapping), sources.outage)
}

/// Whether a transcript can be a subtitle. Flight data has the recording's location, and guests get
/// the same HLS files as users.
pub(crate) fn is_subtitle(api: &Api, text: &Text) -> bool {
    api.keep_location || !text.is_flight_data()
}

/// The readable transcripts of a video that can be subtitles.
pub(crate) async fn of_video(api: &Api, video: VideoId) -> Readable {
    let mut found = readable(api, video).await;
    found.texts.retain(|text| is_subtitle(api, text));
    found
}

/// An `outage` is an error only if it leaves no track, so that it doesn't hide the other tracks.
pub(crate) fn page(
    tracks: Vec<PlayerSubtitles>,
    outage: Option<node_transcripts::Error>,
) -> Result<Json<Page<PlayerSubtitles>>, Error> {
    match outage {
        Some(error) if tracks.is_empty() => Err(error.into()),
        _ => Ok(Json(Page::of_all(tracks))),
    }
}

/// Returns `None` if no cue has text.
pub(crate) fn for_player(
    label: String,
    language: Option<&str>,
    cues: &[Cue],
) -> Option<PlayerSubtitles> {
    let cues = cues.iter().filter(|cue| !cue.text.is_empty());
    let cues = cues.map(|cue| PlayerCue {
        start_ms: cue.start_ms,
        end_ms: cue.end_ms,
        text: cue.text.clone(),
    });
    let subtitles = PlayerSubtitles {
        label,
        language: language.and_then(language_tag),
        cues: cues.collect(),
    };
    (!subtitles.cues.is_empty()).then_some(subtitles)
}
