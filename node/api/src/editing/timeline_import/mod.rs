//! Serves `/api/v1/imports`: previews a timeline import by matching its events to videos.

mod delivered;
pub(crate) mod find;
pub(crate) mod list;
pub(crate) mod make;
pub(crate) mod one_step;
pub(crate) mod plan;

use axum::extract::State;
use catalog::Catalog;
use catalog::access::users::Permission;
use find::CandidateVideos;
use media::interchange::read::{self, Candidate, ClipMarker, Cut, List, Match, Offer, stem};
use node_base::runtime::blocking;
use protocol::http::editing::timeline_import::{
    Import, ImportCandidate, ImportLine, ImportMarker, ImportMatch,
};
use protocol::http::problem::Problem;
use protocol::id::VideoId;
use protocol::media::FrameRange;
use serde::Deserialize;

use crate::access::permissions::Access;
use crate::error::{Error, sentence};
use crate::server::extract::Query;
use crate::state::Api;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ImportQuery {
    /// The video that all events refer to, for a timeline that doesn't name its sources.
    #[serde(default)]
    video: Option<VideoId>,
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
        (status = 422, body = Problem, description = "It is no cut list")))]
pub(crate) async fn read(
    State(api): State<Api>,
    access: Access,
    Query(how): Query<ImportQuery>,
    body: axum::body::Bytes,
) -> Result<axum::Json<Import>, Error> {
    let MatchedTimeline {
        list,
        matches,
        videos,
    } = find(&api, &access, Permission::Watch, how.video, body).await?;
    let import = api.catalog.read(|catalog| {
        let lines = list.cuts.iter().zip(matches).zip(1..);
        let lines =
            lines.map(|((cut, found), line)| self::line(catalog, &videos, line, cut, found));
        Import {
            format: list.kind.as_str().to_owned(),
            title: list.title.clone(),
            lines: lines.collect(),
            remarks: list.remarks(),
        }
    });
    Ok(axum::Json(import))
}

/// A parsed timeline with the matches for each of its events.
pub(crate) struct MatchedTimeline {
    pub(crate) list: List,
    pub(crate) matches: Vec<Match>,
    pub(crate) videos: CandidateVideos,
}

/// Parses a timeline and matches it against the videos for which the account has the permission
/// `act`.
pub(crate) async fn find(
    api: &Api,
    access: &Access,
    act: Permission,
    chosen: Option<VideoId>,
    body: axum::body::Bytes,
) -> Result<MatchedTimeline, Error> {
    let lists = blocking(move || read::parse_each(&body)).await;
    let lists = lists.map_err(|error| {
        let detail = format!("This cut list cannot be read: {error}.");
        Error::bad_request("bad_cut_list", detail)
    })?;
    let mut best: Option<(usize, MatchedTimeline)> = None;
    for list in lists {
        let videos = api
            .catalog
            .read(|catalog| CandidateVideos::of(catalog, access, act, chosen, &list.cuts))?;
        let found = blocking(move || {
            let matches = videos.library.find(&list.cuts);
            MatchedTimeline {
                list,
                matches,
                videos,
            }
        })
        .await;
        let matches = found.matches.iter();
        let sure = matches.filter(|found| found.reason.is_none()).count();
        if best.as_ref().is_none_or(|(most, _)| sure > *most) {
            best = Some((sure, found));
        }
    }
    let (_, found) = best.expect("there is at least one encoding");
    Ok(found)
}

fn line(
    catalog: &Catalog,
    videos: &CandidateVideos,
    line: u32,
    cut: &Cut,
    found: Match,
) -> ImportLine {
    let matched = match &found.reason {
        _ if cut.is_marker => ImportMatch::Marker,
        None => ImportMatch::Sure,
        Some(_) if found.offers.is_empty() => ImportMatch::Missing,
        Some(_) => ImportMatch::Doubtful,
    };
    let first = found.offers.first();
    let name = given_name(
        cut,
        first.map(|offer| videos.library.candidate(offer.index)),
    );
    let markers = first.map(|offer| {
        let candidate = videos.library.candidate(offer.index);
        markers(cut, candidate, offer.frames).collect()
    });
    let candidates = found
        .offers
        .iter()
        .map(|offer| candidate(catalog, videos, cut, offer));
    let [start, end] = cut.range.told();
    ImportLine {
        line,
        media: cut.media().to_owned(),
        start,
        end,
        matched,
        candidates: candidates.collect(),
        markers: markers.unwrap_or_default(),
        reason: found.reason.map(|reason| sentence(&reason)),
        name: name.map(str::to_owned),
    }
}

fn candidate(
    catalog: &Catalog,
    videos: &CandidateVideos,
    cut: &Cut,
    offer: &Offer,
) -> ImportCandidate {
    let candidate = videos.library.candidate(offer.index);
    let (video_id, project_id) = videos.ids[offer.index];
    let name = given_name(cut, Some(candidate));
    ImportCandidate {
        video_id,
        filename: candidate.filename.clone(),
        card: candidate.card.clone(),
        project_id,
        in_frame: offer.frames.start,
        out_frame: offer.frames.end,
        start: candidate.clock.at(offer.frames.start).to_string(),
        end: candidate.clock.at(offer.frames.end).to_string(),
        reason: offer.doubt.as_ref().map(|doubt| sentence(doubt)),
        clip_id: plan::known(catalog, video_id, offer.frames, name),
    }
}

/// The name of an event, unless it only repeats the file name. Most timelines name every event
/// after its file, which doesn't distinguish them.
pub(crate) fn given_name<'a>(cut: &'a Cut, video: Option<&Candidate>) -> Option<&'a str> {
    let name = cut.name.as_deref()?;
    let own = stem(name);
    let is_of_file = cut
        .files
        .first()
        .is_some_and(|file| file != name && stem(file) == own);
    let is_of_video = video.is_some_and(|video| stem(&video.filename) == own);
    (!is_of_file && !is_of_video).then_some(name)
}

/// Maps an event's markers onto `video`, in which the event covers `frames`.
pub(crate) fn markers(
    cut: &Cut,
    video: &Candidate,
    frames: FrameRange,
) -> impl Iterator<Item = ImportMarker> {
    cut.markers.iter().filter_map(move |marker: &ClipMarker| {
        let frames = marker.on(&video.clock, frames.start, video.frames)?;
        Some(ImportMarker {
            in_frame: frames.start,
            out_frame: frames.end,
            colour: marker.colour,
            text: marker.text.clone(),
            author: marker.author.trim().to_owned(),
        })
    })
}
