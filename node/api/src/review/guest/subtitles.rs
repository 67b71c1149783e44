//! Gives guests the subtitles of the frames that their link shares, and no other words.

use std::ops::Range;

use api_types::Page;
use api_types::problem::Problem;
use api_types::transcript::PlayerSubtitles;
use axum::extract::State;
use catalog::Catalog;
use media::transcript::{Edge, excerpt};
use protocol::id::VideoId;
use protocol::transcript::Cue;

use super::link::Guest;
use crate::error::Error;
use crate::server::extract::Json;
use crate::state::Api;
use crate::transcript::timeline::Sources;
use crate::transcript::{label, subtitles, times_ms};

/// List the subtitles of a video, a string-out or a subclip
///
/// For a string-out or a restricted subclip, times count from its start. Otherwise they count from
/// the video's first frame. If the link has only subclips of the video, only their words are listed.
#[utoipa::path(get, path = "/r/{link}/videos/{video}/subtitles", tag = "guests",
    params(("link" = String, Path), ("video" = VideoId, Path)),
    responses((status = 200, body = Page<PlayerSubtitles>), (status = 404, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn list_shared_subtitles(
    State(api): State<Api>,
    guest: Guest,
) -> Result<Json<Page<PlayerSubtitles>>, Error> {
    if let Some(timeline) = guest.timeline(&api) {
        let sources = Sources::read(&api, &timeline, 0..u64::MAX).await;
        return subtitles::page(sources.player_subtitles(Edge::Strict), sources.outage);
    }
    let video = guest.video(&api)?;
    let ranges = api
        .catalog
        .read(|catalog| shared_times_ms(catalog, &guest, video));
    let found = subtitles::of_video(&api, video).await;
    let tracks = found.texts.iter().filter_map(|text| {
        let cues: Vec<Cue> = match &ranges {
            None => text.cues.clone(),
            Some(ranges) => ranges
                .iter()
                .flat_map(|it| excerpt(&text.cues, it.clone(), it.start, Edge::Strict))
                .collect(),
        };
        let language = text.language.as_deref();
        subtitles::for_player(label(&text.info, language), language, &cues)
    });
    subtitles::page(tracks.collect(), found.outage)
}

/// The times of the link's subclips of `video`, in order and merged; `None` if it shares all of it.
fn shared_times_ms(catalog: &Catalog, guest: &Guest, video: VideoId) -> Option<Vec<Range<u64>>> {
    let probe = catalog.video(video).and_then(|it| it.probe.as_deref());
    let mut ranges = Vec::new();
    for (shared, subclip) in catalog.shared(&guest.review_link) {
        if shared == video
            && let Some((subclip, probe)) = catalog.subclip(subclip?).zip(probe)
        {
            ranges.push(times_ms(subclip.frames, probe.video.frame_rate));
        }
    }
    ranges.sort_by_key(|range| range.start);
    ranges.dedup_by(|next, merged| {
        let overlaps = next.start <= merged.end;
        if overlaps {
            merged.end = merged.end.max(next.end);
        }
        overlaps
    });
    Some(ranges)
}
