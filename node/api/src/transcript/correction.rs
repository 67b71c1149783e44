//! Corrects the text of transcripts, and names their speakers.

use std::collections::BTreeMap;

use axum::Extension;
use axum::extract::State;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::transcript::{Change, TranscriptCommand};
use protocol::http::problem::Problem;
use protocol::http::transcript::{CueChange, TranscriptChange, TranscriptText};
use protocol::id::VideoId;
use protocol::transcript::{Correction, Cue};

use super::{TranscriptPath, find, with_text};
use crate::error::Error;
use crate::server::extract::Json;
use crate::server::idempotency_header::Repeated;
use crate::state::Api;

/// Correct a transcript
///
/// Each change names a cue by its times. Fields that it omits keep their earlier corrections.
#[utoipa::path(patch, path = "/api/v1/videos/{id}/transcripts/{transcript}", tag = "transcripts",
    params(("id" = VideoId, Path), ("transcript" = String, Path)), request_body = TranscriptChange,
    responses(
        (status = 200, body = TranscriptText),
        (status = 404, body = Problem),
        (status = 409, body = Problem, description = "A cue has changed since it was read"),
        (status = 422, body = Problem)))]
pub(crate) async fn change_transcript(
    State(api): State<Api>,
    caller: Caller,
    repeated: Option<Extension<Repeated>>,
    TranscriptPath(video, id): TranscriptPath,
    Json(change): Json<TranscriptChange>,
) -> Result<Json<TranscriptText>, Error> {
    find(&api, video, id)?;
    // Read before the text, so that the catalogue rejects a change that came in between.
    let stored = api.catalog.read(|catalog| catalog.corrections(video, id));
    let text = api.transcripts.text(video, id).await?;
    // A retry would fail on its own result.
    if repeated.is_none() {
        let changes = merge(&text.cues, &stored, change.cues)?;
        if !changes.is_empty() {
            let command = TranscriptCommand::Correct { video, id, changes };
            api.catalog
                .propose(caller, Command::Transcript(command))
                .await?;
        }
    }
    with_text(&api, video, id).await
}

/// The changes that apply `requested` to the `stored` corrections, of which `cues` are the result.
fn merge(
    cues: &[Cue],
    stored: &[Correction],
    requested: Vec<CueChange>,
) -> Result<Vec<Change>, Error> {
    let stored = stored.iter().map(|it| ((it.start_ms, it.end_ms), it));
    let stored: BTreeMap<(u64, u64), &Correction> = stored.collect();
    let cues = cues.iter().map(|it| ((it.start_ms, it.end_ms), it));
    let cues: BTreeMap<(u64, u64), &Cue> = cues.collect();
    let empty = |(start_ms, end_ms): (u64, u64)| Correction {
        start_ms,
        end_ms,
        ..Correction::default()
    };
    let mut merged: BTreeMap<(u64, u64), Correction> = BTreeMap::new();
    for change in requested {
        let times = (change.start_ms, change.end_ms);
        if cues.get(&times).is_none_or(|cue| is_stale(&change, cue)) {
            let detail = "The transcript has changed since you loaded it. Load it again, and repeat your correction.";
            return Err(Error::conflict("transcript_changed", detail));
        }
        if change.revert {
            merged.insert(times, empty(times));
        }
        let current = || {
            stored
                .get(&times)
                .map_or_else(|| empty(times), |it| (*it).clone())
        };
        let correction = merged.entry(times).or_insert_with(current);
        if let Some(text) = change.text {
            correction.text = Some(text.trim().replace("\r\n", "\n"));
        }
        if let Some(speaker) = change.speaker {
            correction.speaker = Some(speaker.trim().to_owned());
        }
    }
    let changes = merged.into_iter().filter_map(|(times, new)| {
        let expected = stored.get(&times).map(|it| (*it).clone());
        let is_same = expected.clone().unwrap_or_else(|| empty(times)) == new;
        (!is_same).then_some(Change { expected, new })
    });
    Ok(changes.collect())
}

/// Whether `change` expects another text or speaker than `cue` has.
fn is_stale(change: &CueChange, cue: &Cue) -> bool {
    let speaker = cue.speaker.as_deref().unwrap_or_default();
    change
        .expected_text
        .as_deref()
        .is_some_and(|expected| expected != cue.text)
        || change
            .expected_speaker
            .as_deref()
            .is_some_and(|expected| expected != speaker)
}
