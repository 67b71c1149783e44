//! Tests how open comments are carried over to the next version.

use catalog::review::carry_comments::{CarriedComment, CarryComments};
use catalog::review::comment::{ChangeReply, CreateReply};
use protocol::format_level::FormatLevel;
use protocol::id::{CommentId, ReplyId};

use super::*;

fn carried(from: u64, to: u64, comments: &[(u64, u64, Option<u64>)]) -> Command {
    let comment = |(from, comment, frame): &(u64, u64, Option<u64>)| CarriedComment {
        from: comment_id(*from),
        comment: comment_id(*comment),
        frames: frame.map(|start| FrameRange {
            start,
            end: start + 1,
        }),
        is_sure: false,
    };
    Command::Review(ReviewCommand::CarryComments(CarryComments {
        from: video_id(from),
        to: video_id(to),
        comments: comments.iter().map(comment).collect(),
    }))
}

fn apart(video: u64) -> Command {
    let video = video_id(video);
    Command::Review(ReviewCommand::RemoveVersion { video })
}

fn changed_comment(number: u64) -> ChangeComment {
    ChangeComment {
        comment: comment_id(number),
        ..Default::default()
    }
}

fn resolved(number: u64) -> Command {
    Command::Review(ReviewCommand::ChangeComment(ChangeComment {
        resolved: Some(true),
        ..changed_comment(number)
    }))
}

fn reply(number: u64, comment: u64) -> Command {
    Command::Review(ReviewCommand::CreateReply(CreateReply {
        reply: ReplyId::derived(at_ms(0), number, 44),
        comment: comment_id(comment),
        text: "Yes".to_owned(),
        ..Default::default()
    }))
}

fn drawn(comment: u64) -> Command {
    Command::Review(ReviewCommand::Draw(Draw {
        stroke: StrokeId::derived(at_ms(0), comment, 45),
        comment: comment_id(comment),
        shape: Shape::Pen,
        colour: Colour::Red,
        width: 9,
        points: vec![Point(1, 2)],
    }))
}

impl World {
    /// Video 1 with four comments, the last of them resolved, and video 3 as its next version.
    fn two_versions() -> Self {
        let mut world = Self::cinema();
        for number in 1..=4 {
            world.apply_as_editor(pin(number, 1, &format!("Note {number}")));
        }
        world.apply_as_editor(resolved(4));
        world.apply_as_editor(reply(1, 1));
        world.apply_as_editor(drawn(1));
        world.apply_as_editor(stacked(3, 1));
        world
    }

    fn apply_as_editor(&mut self, command: Command) {
        assert_eq!(self.editor(command), Ok(Reply::Done));
    }

    fn waiting(&self) -> Vec<(VideoId, VideoId)> {
        let waiting = self.catalog.waiting_carries();
        waiting.map(|carry| (carry.from, carry.to)).collect()
    }

    fn comments(&self, video: u64) -> Vec<CommentId> {
        let comments = self.catalog.comments_of_video(video_id(video));
        comments.map(|comment| comment.id).collect()
    }
}

#[test]
fn open_comments_are_carried_over_once() {
    let mut world = World::two_versions();
    assert_eq!(world.waiting(), [(video_id(1), video_id(3))]);
    let carry = carried(1, 3, &[(1, 11, Some(7)), (2, 12, None), (4, 14, Some(9))]);
    world.apply_as_editor(carry.clone());
    assert_eq!(world.waiting(), []);
    assert_eq!(
        world.comments(3),
        [comment_id(11)],
        "neither gone nor resolved"
    );
    let catalog = &world.catalog;
    let (old, new) = (
        catalog.comment(comment_id(1)),
        catalog.comment(comment_id(11)),
    );
    let (old, new) = (old.expect("it stays"), new.expect("it came"));
    assert_eq!((&new.text, &new.by), (&old.text, &old.by));
    assert_eq!(new.frames, FrameRange { start: 7, end: 8 });
    assert_eq!(new.carried.map(|carried| carried.from), Some(old.id));
    assert_eq!(catalog.replies_of_comment(new.id).count(), 1);
    assert_eq!(catalog.strokes(new.id).count(), 1);
    let gone = catalog.carry(video_id(3)).map(|carry| carry.gone.clone());
    assert_eq!(gone, Some(vec![comment_id(2)]));
    // Neither a retry by a leader that missed the reply nor a proposal by a new leader adds
    // anything.
    assert_eq!(world.editor(carry), Ok(Reply::Already));
    let again = carried(1, 3, &[(1, 21, Some(7))]);
    assert_eq!(world.editor(again), Ok(Reply::Already));
    assert_eq!(world.comments(3).len(), 1);
}

#[test]
fn comments_on_one_frame_are_in_creation_order_on_every_version() {
    let mut world = World::cinema();
    for number in [3, 1, 2] {
        world.apply_as_editor(pin(number, 1, "Here"));
    }
    world.apply_as_editor(stacked(3, 1));
    let positions = [(1, 11, Some(7)), (2, 12, Some(2)), (3, 13, Some(7))];
    world.apply_as_editor(carried(1, 3, &positions));
    world.apply_as_editor(stacked(4, 3));
    world.apply_as_editor(carried(3, 4, &[(11, 21, Some(7))]));
    let catalog = &world.catalog;
    let listed = |video| -> Vec<_> {
        let comments = catalog.sorted_comments(video_id(video));
        comments
            .map(|it| (it.id, catalog.carried_from_version(it)))
            .collect()
    };
    assert_eq!(listed(1), [3, 1, 2].map(|it| (comment_id(it), None)));
    assert_eq!(listed(3), [12, 13, 11].map(|it| (comment_id(it), Some(1))));
    assert_eq!(listed(4), [(comment_id(21), Some(1))]);
}

#[test]
fn a_version_taken_apart_keeps_only_what_was_worked_on() {
    let mut world = World::two_versions();
    let positions = [(1, 11, Some(7)), (2, 12, Some(8)), (3, 13, Some(9))];
    world.apply_as_editor(carried(1, 3, &positions));
    world.apply_as_editor(pin(20, 3, "Its own"));
    world.apply_as_editor(reply(2, 12));
    world.apply_as_editor(apart(3));
    assert_eq!(world.comments(3), [comment_id(20), comment_id(12)]);
    assert_eq!(world.comments(1).len(), 4);
    assert_eq!(world.waiting(), []);
    // If the stack is split before the comments are carried over, they never are.
    world.apply_as_editor(stacked(4, 1));
    world.apply_as_editor(apart(1));
    assert_eq!(world.waiting(), []);
    assert_eq!(
        world.editor(carried(1, 4, &[(1, 31, Some(7))])),
        Ok(Reply::Already)
    );
}

#[test]
fn comments_skip_a_version_that_is_unstacked() {
    let mut world = World::two_versions();
    world.apply_as_editor(carried(1, 3, &[(1, 11, Some(7)), (2, 12, Some(8))]));
    world.apply_as_editor(stacked(4, 3));
    world.apply_as_editor(carried(3, 4, &[(11, 21, Some(5)), (12, 22, Some(6))]));
    world.apply_as_editor(resolved(22));
    world.apply_as_editor(apart(3));
    assert_eq!(world.comments(3), []);
    assert_eq!(world.comments(4), [comment_id(22)]);
    assert_eq!(world.waiting(), [(video_id(1), video_id(4))]);
    // The comment that was resolved on video 4 is not carried over a second time.
    let carry = world.catalog.carry(video_id(4)).expect("waiting");
    let comments = world.catalog.comments_to_carry(carry);
    let comments: Vec<CommentId> = comments.map(|comment| comment.id).collect();
    assert_eq!(comments, [comment_id(1), comment_id(3)]);
}

#[test]
fn an_uncertain_comment_is_confirmed_when_a_user_positions_it() {
    let mut world = World::two_versions();
    world.apply_as_editor(carried(1, 3, &[(1, 11, Some(7))]));
    let is_sure = |world: &World| {
        let comment = world.catalog.comment(comment_id(11));
        comment.and_then(|comment| comment.carried.map(|carried| carried.is_sure))
    };
    assert_eq!(is_sure(&world), Some(false));
    world.apply_as_editor(Command::Review(ReviewCommand::ChangeComment(
        ChangeComment {
            frames: Some(FrameRange { start: 7, end: 8 }),
            ..changed_comment(11)
        },
    )));
    assert_eq!(is_sure(&world), Some(true));
}

#[test]
fn hiding_a_comment_or_a_reply_hides_its_copies() {
    for hidden in [1, 11] {
        let mut world = World::two_versions();
        let change = |number, is_shared| {
            Command::Review(ReviewCommand::ChangeComment(ChangeComment {
                is_shared: Some(is_shared),
                ..changed_comment(number)
            }))
        };
        let change_reply = |world: &World, number, is_shared| {
            let mut replies = world.catalog.replies_of_comment(comment_id(number));
            let reply = replies.next().unwrap();
            Command::Review(ReviewCommand::ChangeReply(ChangeReply {
                reply: reply.id,
                text: reply.text.clone(),
                previous: None,
                is_shared: Some(is_shared),
            }))
        };
        let shared = |world: &World| {
            [1, 11].map(comment_id).map(|id| {
                let mut replies = world.catalog.replies_of_comment(id);
                let is_shared = world.catalog.comment(id).unwrap().is_shared;
                (is_shared, replies.any(|it| it.is_shared))
            })
        };
        for level in (2..=FormatLevel::NEWEST.number()).map(FormatLevel::new) {
            world.apply(None, commands::raise_level(level)).unwrap();
        }
        world.apply_as_editor(change(1, true));
        world.apply_as_editor(change_reply(&world, 1, true));
        let carry = carried(1, 3, &[(1, 11, Some(7))]);
        world.apply(None, carry).unwrap();
        assert_eq!(shared(&world), [(true, true); 2]);

        world.apply_as_editor(change_reply(&world, hidden, false));
        assert_eq!(shared(&world), [(true, false); 2]);
        world.apply_as_editor(change(hidden, false));
        assert_eq!(shared(&world), [(false, false); 2]);
    }
}
