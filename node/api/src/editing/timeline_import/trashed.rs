//! Pure: warns of the events that a video in the trash would match.
//!
//! Cameras repeat names and timecodes, so deleting an event's video can leave a namesake from another
//! card as its only match.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeSet;

use catalog::Catalog;
use catalog::access::users::{Permission, Permissions};
use media::interchange::read::{Candidate, Match, Offer, Reason};
use protocol::id::VideoId;

use super::candidates::CandidateVideos;
use super::matching::{MatchedTimeline, event_number};

/// Matches `timeline` again, with the trash of the projects that the user can edit.
pub(super) fn warnings(
    catalog: &Catalog,
    permissions: &Permissions,
    timeline: &MatchedTimeline,
) -> Vec<String> {
    let cuts = &timeline.list.cuts;
    let trash = catalog
        .trash()
        .map(|trashed| &trashed.video)
        .filter(|video| catalog.permits(permissions, Permission::Edit, video.project));
    let trashed = ids(&CandidateVideos::among(catalog, trash, cuts));
    if trashed.is_empty() {
        return Vec::new();
    }

    let video = |id: VideoId| {
        let in_trash = || Some(&catalog.trashed(id)?.video);
        catalog.video(id).map(AsRef::as_ref).or_else(in_trash)
    };
    let both = ids(&timeline.videos).into_iter().chain(trashed.clone());
    let all = CandidateVideos::among(catalog, both.filter_map(video), cuts);
    let blob_of = |videos: &CandidateVideos, offer: &Offer| video(videos.ids[offer.index].0)?.blob;

    let events = cuts.iter().zip(&timeline.matches);
    let events = events.zip(all.library.find(cuts)).zip(1..);
    let warnings = events.filter_map(|(((cut, found), with_trash), line)| {
        let chosen = found.offers.first().filter(|_| found.reason.is_none());
        let chosen_blob = chosen.and_then(|offer| blob_of(&timeline.videos, offer));
        let rival = best_offers(&with_trash)
            .iter()
            .filter(|offer| trashed.contains(&all.ids[offer.index].0))
            .find(|offer| chosen_blob.is_none() || blob_of(&all, offer) != chosen_blob)?;

        let event = event_number(cut, line);
        let rival = described(all.library.candidate(rival.index));
        Some(match chosen {
            Some(offer) => format!(
                "Event {event} uses {}, but also matches {rival}, which is in the trash. Check that it has the right video.",
                described(timeline.videos.library.candidate(offer.index))
            ),
            None => format!("Event {event} matches {rival}, which is in the trash."),
        })
    });
    warnings.collect()
}

fn ids(videos: &CandidateVideos) -> BTreeSet<VideoId> {
    videos.ids.iter().map(|(video, _)| *video).collect()
}

/// The certain match, or the videos that fit equally well.
fn best_offers(found: &Match) -> &[Offer] {
    let count = match found.reason {
        None => 1,
        Some(Reason::Several { count, .. }) => count,
        Some(_) => 0,
    };
    &found.offers[..count.min(found.offers.len())]
}

fn described(video: &Candidate) -> String {
    match &video.card {
        Some(card) => format!("{:?} on card {card}", video.filename),
        None => format!("{:?}", video.filename),
    }
}
