//! Pure: says whether the catalogue needs an original on this node.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::Catalog;
use catalog::archive::{FRESH_FOR, Tier, Urgency};
use catalog::library::video::{Status, Video};
use protocol::id::{BlobHash, NodeId};

/// Status of a local original in the catalogue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LocalStatus {
    Needed,
    /// It has other copies.
    Surplus,
    /// Its permanent deletion is recorded, and nothing holds it.
    Deleted,
    /// No video refers to it, and no deletion is recorded.
    Unknown,
    /// No video refers to it, on a node without a replica, which learns of no deletions.
    Unreferenced,
}

/// An original is needed if this node is a designated holder, is using it, or may have the only
/// intact copy.
pub(crate) fn local_status(
    catalog: &Catalog,
    hash: &BlobHash,
    me: NodeId,
    urgency: Urgency,
    is_intact_on: &impl Fn(NodeId) -> bool,
) -> LocalStatus {
    let mut videos = catalog.originals_of_blob(hash).peekable();
    if videos.peek().is_none() {
        return match catalog.tombstone(hash) {
            Some(_) if catalog.are_deletions_held() => LocalStatus::Needed,
            Some(_) => LocalStatus::Deleted,
            None => LocalStatus::Unknown,
        };
    }

    let is_needed = videos.any(|video| {
        if is_freed(video) {
            return catalog.is_needed_by_jobs(video, urgency) || is_in_doubt(catalog, video);
        }
        // An archive doesn't replace a file that the nodes are meant to keep.
        let is_own = |node: &NodeId| video.in_place.is_some() || video.copies.contains(node);
        let mut holders = catalog.holders(video).into_iter().filter(is_own);
        !holders.any(|node| is_intact_on(node) && !video.damaged_copies.contains(&node))
            || video.copies.contains(&me)
            // Every speech job would otherwise fetch the model again.
            || catalog.speech_model().is_some_and(|it| it.id == video.id)
            || (urgency == Urgency::Normal && !matches!(video.status, Status::Ready | Status::Failed | Status::Kept))
            || catalog.is_needed_by_jobs(video, Urgency::DiskFull)
            || catalog
                .jobs_of_video(video.id)
                .any(|job| urgency.waits_for(job.state.phase()))
    });
    if is_needed {
        LocalStatus::Needed
    } else {
        LocalStatus::Surplus
    }
}

pub(super) fn is_freed(video: &Video) -> bool {
    video.tier() == Tier::Archived && !video.intact_archives().is_empty()
}

/// Whether the record of an archived original may be outdated. A user may have restored it in the
/// changes that the catalogue has lost, because its archive was failing.
fn is_in_doubt(catalog: &Catalog, video: &Video) -> bool {
    let intact = video.archive_copies().filter(|copy| copy.is_intact());
    if intact.clone().all(|copy| catalog.is_copy_in_doubt(copy)) {
        return true;
    }

    let checked_at = intact
        .filter_map(|copy| copy.checked_at)
        .max()
        .unwrap_or_default();

    catalog
        .holds()
        .first()
        .is_some_and(|hold| hold.since.since(checked_at) > FRESH_FOR)
}

#[cfg(test)]
mod tests {
    use catalog::Command;
    use catalog::deletion::{DeletionCommand, Doubt, Resume};
    use protocol::format_level::FormatLevel;
    use testkit::world::{World, at_ms, blob, node};

    use super::*;
    use crate::blob::fixture;

    #[test]
    fn an_unrecorded_copy_stays_while_no_holder_is_reachable() {
        let (holder, me) = (NodeId(1), NodeId(2));
        let mut world = World::at_level(FormatLevel::NEWEST);
        let (video, commands) = fixture::upload(1, blob(1), 1, holder);
        for command in commands {
            world.apply(at_ms(0), command).reply.unwrap();
        }
        let job = world.catalog.jobs_of_video(video).next().unwrap().id;
        world
            .apply(at_ms(0), Command::CancelJob { job })
            .reply
            .unwrap();
        let status =
            |is_up: bool| local_status(&world.catalog, &blob(1), me, Urgency::Normal, &|_| is_up);
        assert_eq!(status(true), LocalStatus::Surplus);
        assert_eq!(status(false), LocalStatus::Needed);
    }

    #[test]
    fn a_queued_job_does_not_keep_a_surplus_copy_on_a_full_node() {
        let mut world = World::at_level(FormatLevel::NEWEST);
        for command in fixture::upload(1, blob(1), 1, NodeId(1)).1 {
            world.apply(at_ms(0), command).reply.unwrap();
        }

        let status =
            |urgency| local_status(&world.catalog, &blob(1), NodeId(2), urgency, &|_| true);
        assert_eq!(status(Urgency::Normal), LocalStatus::Needed);
        assert_eq!(status(Urgency::DiskFull), LocalStatus::Surplus);
    }

    #[test]
    fn only_a_recorded_deletion_that_is_not_held_removes_the_last_copy() {
        let mut world = World::at_level(FormatLevel::NEWEST);
        let mut after = |command| {
            world.apply(at_ms(0), command).reply.unwrap();
            local_status(
                &world.catalog,
                &blob(1),
                NodeId(1),
                Urgency::Normal,
                &|_| true,
            )
        };
        let (video, [open, complete]) = fixture::upload(1, blob(1), 1, NodeId(1));
        let hold = Command::Deletion(DeletionCommand::Hold(Doubt::Restored));
        let resume = |keeps_files| {
            Command::Deletion(DeletionCommand::Resume(Resume {
                keeps_files,
                confirmed_time: None,
            }))
        };

        after(Command::AnnounceNode {
            node: Box::new(node(1)),
        });
        assert_eq!(after(open), LocalStatus::Unknown);
        assert_eq!(after(complete), LocalStatus::Needed);
        assert_eq!(after(Command::DeleteVideo { video }), LocalStatus::Deleted);
        assert_eq!(after(hold), LocalStatus::Needed);
        assert_eq!(after(resume(false)), LocalStatus::Deleted);
        assert_eq!(after(resume(true)), LocalStatus::Unknown);
    }
}
