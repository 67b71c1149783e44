//! Tests of what a video says about damage in its original, and about fallbacks.

use catalog::access::caller::Caller;
use catalog::command::{JobResult, UnitTotals};
use catalog::render::job::Kind;
use protocol::http::library::video::Video;
use protocol::id::JobId;
use protocol::job::Unit;
use protocol::media::fallback::index_mismatch;
use testkit::commands;

use super::cmaf::{ME, assign};
use crate::tests::*;

/// Adds a video of one piece, ends that piece's job with `end`, and returns the video.
async fn after_piece(end: impl FnOnce(JobId, u32) -> catalog::Command) -> Video {
    let node = Node::new().await;
    let (id, _) = fixture::probed(&node.catalog, 1, "a.mov", ORIGINAL).await;
    let mut jobs = fixture::waiting(&node.catalog, id).into_iter();
    let piece =
        jobs.find(|(_, kind)| matches!(kind, Kind::Unit { unit, .. } if *unit == Unit::Piece(0)));
    let (job, _) = piece.unwrap();
    let command = end(job, assign(&node, job).await);
    node.catalog.propose(Caller::Node, command).await.unwrap();
    node.get(&format!("/api/v1/videos/{id}")).await.json()
}

#[tokio::test]
async fn the_damage_warning_gives_the_time_and_the_source_timecode() {
    let result = JobResult::Unit(UnitTotals {
        objects: 1,
        size_bytes: 1,
        frames: 60,
        damage: Some((10, 45)),
        ..UnitTotals::default()
    });
    let video = after_piece(|job, epoch| commands::finish_job(job, epoch, ME, result)).await;
    let warning = "The original is damaged between 0:00:00 and 0:00:01 (timecode 01:00:00;10 to 01:00:01;15). Frames there are repeated or incomplete, and the audio can be silent.";
    assert_eq!(video.warnings, [warning]);
    assert_eq!(video.notices, [warning]);
}

#[tokio::test]
async fn a_fallback_is_a_notice_and_not_a_warning() {
    let video =
        after_piece(|job, epoch| commands::fail_job(job, epoch, ME, index_mismatch(""))).await;
    let notice =
        "The video was encoded in one pass, because its index doesn't match its video stream.";
    assert_eq!(video.notices, [notice]);
    assert!(video.warnings.is_empty(), "{:?}", video.warnings);
}
