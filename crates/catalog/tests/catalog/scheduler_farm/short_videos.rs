//! During a backlog, the posters and audio of a short video follow its piece.

use catalog::render::job::Class;
use catalog::render::scheduler::{View, plan};
use protocol::id::NodeId;
use testkit::world::at_ms;

use super::node_mut;
use crate::scheduler::{assigned, carried_out, node_view, view, waiting};

/// Two nodes with one slot. Video 1 has piece 10, posters 11 and audio 12, and so on.
fn card(videos: u64) -> View {
    let mut card = view(vec![node_view(1, 1), node_view(2, 1)], Vec::new());
    for video in 1..=videos {
        for (offset, class) in [(0, Class::Bulk), (1, Class::Interactive), (2, Class::Audio)] {
            let job = waiting(video * 10 + offset, video, class);
            if class == Class::Bulk {
                card.short_videos.pieces.insert(job.id);
            } else {
                card.short_videos.followers.insert(job.id, None);
            }
            card.waiting.insert(job.id, job);
        }
    }
    card
}

/// The jobs that start. A second round must have nothing to add.
fn started(view: &View) -> Vec<u64> {
    let now = at_ms(0);
    let next = carried_out(view.clone(), &plan(view, now), now);
    assert!(assigned(&next, now).is_empty());

    let jobs = assigned(view, now).into_iter();
    jobs.map(|(job, _)| job).collect()
}

#[test]
fn followers_start_after_their_piece_on_its_node_one_at_a_time() {
    let mut view = card(8);
    assert_eq!(started(&view), [10, 20]);

    let id = |number| waiting(number, 1, Class::Bulk).id;
    view.waiting.remove(&id(10));
    for number in [11, 12] {
        let followers = &mut view.short_videos.followers;
        followers.insert(id(number), Some(NodeId(2)));
    }
    assert_eq!(started(&view), [11, 20, 30]);
    assert_eq!(assigned(&view, at_ms(0))[0], (11, 2));

    node_mut(&mut view, 2).draining = true;
    assert_eq!(assigned(&view, at_ms(0))[0], (11, 1));
}

#[test]
fn without_a_backlog_all_jobs_start_together() {
    assert_eq!(started(&card(1)), [11, 12, 10]);
    assert_eq!(started(&card(3)).len(), 6);
}

#[test]
fn posters_do_not_wait_for_long_renders() {
    let mut view = card(8);
    for node in view.nodes.values_mut() {
        node.load.bulk = 1;
    }
    assert_eq!(started(&view), [11, 21, 31, 41]);
}
