//! Serves `/api/v1/clips/import`: creates subclips and markers from an NLE timeline.

use axum::extract::State;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use protocol::http::editing::subclip::{Cut, CutList, CutOutcome};
use protocol::http::editing::timeline_import::{ImportMarker, ImportOutcome};
use protocol::http::problem::Problem;
use protocol::subclip::Mode;
use serde::Deserialize;

use super::MatchedTimeline;
use super::plan::Plan;
use crate::access::permissions::Access;
use crate::editing::subclip::{Source, checked_name};
use crate::editing::timeline_import;
use crate::error::Error;
use crate::server::extract::Query;
use crate::state::Api;
use media::interchange::read::{self, Offer};

/// Maximum size of the timeline file.
pub(crate) const LIST_MAX_BYTES: usize = 32 << 20;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ImportQuery {
    /// Only report the matches; don't create anything.
    #[serde(default)]
    dry_run: bool,
}

/// Create subclips and markers from a timeline
///
/// The body is an EDL, an OTIO timeline, or a table in the format of the `csv` export. Each event
/// becomes a subclip of the video that matches its reel or file name and its timecodes. Subclips
/// and markers that already exist are not created again. If any event exceeds a limit, nothing is
/// created.
#[utoipa::path(post, path = "/api/v1/clips/import", tag = "clips", params(ImportQuery),
    request_body(content = String, content_type = "application/octet-stream"),
    responses(
        (status = 200, body = CutList),
        (status = 422, body = Problem, description = "It is no cut list")))]
pub(crate) async fn import(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Query(how): Query<ImportQuery>,
    body: axum::body::Bytes,
) -> Result<axum::Json<CutList>, Error> {
    let found = timeline_import::find(&api, &access, Permission::Edit, None, body).await?;
    if found.list.cuts.is_empty() {
        let detail = format!(
            "This cut list cannot be read: {}",
            found.list.remarks().join(" ")
        );
        return Err(Error::bad_request("bad_cut_list", detail));
    }
    let mut list = CutList {
        new_clips: 0,
        new_markers: 0,
        cuts: Vec::with_capacity(found.list.cuts.len()),
    };
    let mut plan = Plan::default();
    for (cut, matched) in found.list.cuts.iter().zip(&found.matches) {
        let one = match (&matched.reason, matched.offers.first()) {
            (None, Some(offer)) => planned(&api, &mut plan, &found, cut, offer)?,
            (reason, _) => {
                let reason = reason.as_ref().map(ToString::to_string);
                missed(cut, reason.unwrap_or_default())
            }
        };
        list.new_clips += u64::from(one.outcome == CutOutcome::New);
        list.new_markers += one.new_markers;
        list.cuts.push(one);
    }
    if !how.dry_run {
        plan.commit(&api, caller).await?;
    }
    Ok(axum::Json(list))
}

fn missed(cut: &read::Cut, reason: String) -> Cut {
    Cut {
        media: cut.media().to_owned(),
        outcome: CutOutcome::Missed,
        reason: Some(reason),
        video_id: None,
        filename: None,
        name: cut.name.clone(),
        in_frame: None,
        out_frame: None,
        new_markers: 0,
    }
}

/// Adds the event's subclip and markers to `plan`, unless the video already has them.
fn planned(
    api: &Api,
    plan: &mut Plan,
    found: &MatchedTimeline,
    cut: &read::Cut,
    offer: &Offer,
) -> Result<Cut, Error> {
    let (video, _) = found.videos.ids[offer.index];
    let candidate = found.videos.library.candidate(offer.index);
    let source = Source::of(api, video)?;
    let frames = offer.frames;
    // An invalid name in the timeline is ignored; the event is still imported.
    let given = timeline_import::given_name(cut, Some(candidate));
    let given = given.and_then(|name| checked_name(name).ok());
    let name = given
        .clone()
        .unwrap_or_else(|| source.name_at(frames.start));
    let outcome = if cut.is_marker {
        CutOutcome::Marker
    } else {
        match plan.add_clip(api, video, &source, frames, given, Mode::default()) {
            (_, ImportOutcome::New) => CutOutcome::New,
            _ => CutOutcome::Known,
        }
    };
    let markers: Vec<ImportMarker> = timeline_import::markers(cut, candidate, frames).collect();
    Ok(Cut {
        media: cut.media().to_owned(),
        outcome,
        reason: None,
        video_id: Some(video),
        filename: Some(candidate.filename.clone()),
        name: (!cut.is_marker).then_some(name),
        in_frame: Some(frames.start),
        out_frame: Some(frames.end),
        new_markers: plan.add_markers(api, video, &source, &markers)?,
    })
}
