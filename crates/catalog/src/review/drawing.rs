//! Pure: drawings on the frames of a comment.
//!
//! Each stroke is a separate record, so two users can draw at once without losing anything.
//! Coordinates are relative to the displayed frame, not the player, so a drawing stays in place at
//! every size.

use protocol::Record;
use protocol::id::{CommentId, StrokeId, VideoId};
use protocol::marker::Colour;
use protocol::review_link::{Point, Shape};

use crate::Catalog;
use crate::access::caller::{Actor, AuthorId, Principal};
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::persistent::Map;

/// Maximum number of strokes per comment, and of points in all of them: about 32 KiB in total.
const STROKES_PER_COMMENT_MAX: usize = 200;
const POINTS_PER_COMMENT_MAX: usize = 8_000;
/// Maximum number of points per video, because a request for its comments returns all of its
/// drawings.
pub const POINTS_PER_VIDEO_MAX: usize = 200_000;

/// One line, arrow or box.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Stroke {
    pub id: StrokeId,
    pub comment: CommentId,
    pub shape: Shape,
    pub colour: Colour,
    /// Width of the line, in the unit of [`Point`].
    pub width: u16,
    pub points: Vec<Point>,
    pub by: Option<AuthorId>,
}

/// Adds a stroke to a comment.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Draw {
    pub stroke: StrokeId,
    pub comment: CommentId,
    pub shape: Shape,
    pub colour: Colour,
    pub width: u16,
    pub points: Vec<Point>,
}

pub(super) type StrokeTable = Map<(CommentId, StrokeId), Stroke>;

impl Catalog {
    /// The strokes of a comment, in the order in which they were started.
    pub fn strokes(&self, comment: CommentId) -> impl Iterator<Item = &Stroke> {
        let found = self.reviews.strokes.range((comment, StrokeId::LEAST)..);
        let found = found.take_while(move |((of, _), _)| *of == comment);
        found.map(|(_, stroke)| stroke)
    }

    pub fn stroke(&self, comment: CommentId, id: StrokeId) -> Option<&Stroke> {
        self.reviews.strokes.get(&(comment, id))
    }

    pub(super) fn draw(
        &mut self,
        context: &mut Context,
        command: Draw,
    ) -> Result<Reply, Rejection> {
        let Draw {
            stroke: id,
            comment,
            shape,
            colour,
            width,
            points,
        } = command;
        self.comment_or_refuse(comment)?;
        if self.stroke(comment, id).is_some() {
            return Ok(Reply::Already);
        }
        let least = if shape == Shape::Pen { 1 } else { 2 };
        if points.len() < least {
            return Err(Rejection::wrong_state(
                "the drawing",
                "incomplete; it has too few points",
            ));
        }
        let (strokes, before) = self
            .strokes(comment)
            .fold((1, 0), |(strokes, points), one| {
                (strokes + 1, points + one.points.len())
            });
        limits::at_most(
            "the comment's number of drawings",
            count(strokes),
            count(STROKES_PER_COMMENT_MAX),
        )?;
        limits::at_most(
            "the number of points in this comment's drawings",
            count(before + points.len()),
            count(POINTS_PER_COMMENT_MAX),
        )?;
        let stroke = Stroke {
            id,
            comment,
            shape,
            colour,
            width,
            points,
            by: self.calling_author(context),
        };
        self.reviews.strokes.insert((comment, id), stroke);
        context.wake(Effect::CommentChanged(comment));
        Ok(Reply::Done)
    }

    /// Refuses a stroke that would exceed its video's limit on points.
    pub(crate) fn check_points(&self, by: Option<Actor>, draw: &Draw) -> Result<(), Rejection> {
        let is_new = self.stroke(draw.comment, draw.stroke).is_none();
        match self.comment(draw.comment).filter(|_| is_new) {
            Some(comment) => self.check_points_of_video(by, comment.video, draw.points.len()),
            None => Ok(()),
        }
    }

    /// Checks that a video can take `more` points. Guests get half of the limit, as for comments.
    pub(crate) fn check_points_of_video(
        &self,
        by: Option<Actor>,
        video: VideoId,
        more: usize,
    ) -> Result<(), Rejection> {
        if more == 0 {
            return Ok(());
        }
        let strokes = self
            .comments_of_video(video)
            .flat_map(|comment| self.strokes(comment.id));
        let points: usize = strokes.map(|stroke| stroke.points.len()).sum();
        let is_guest = by.is_some_and(|by| matches!(by.who, Principal::Guest { .. }));
        limits::at_most(
            "the number of points in the video's drawings",
            count(points + more),
            count(POINTS_PER_VIDEO_MAX / if is_guest { 2 } else { 1 }),
        )
    }

    pub(super) fn delete_stroke(
        &mut self,
        context: &mut Context,
        comment: CommentId,
        id: StrokeId,
    ) -> Result<Reply, Rejection> {
        if self.reviews.strokes.remove(&(comment, id)).is_none() {
            return Err(Rejection::not_found(format!("drawing {id}")));
        }
        context.wake(Effect::CommentChanged(comment));
        Ok(Reply::Done)
    }

    /// Removes and returns the strokes of a comment.
    pub(crate) fn take_strokes(&mut self, comment: CommentId) -> Vec<Stroke> {
        let ids: Vec<StrokeId> = self.strokes(comment).map(|stroke| stroke.id).collect();
        let strokes = &mut self.reviews.strokes;
        ids.into_iter()
            .filter_map(|id| strokes.remove(&(comment, id)))
            .collect()
    }

    pub(crate) fn put_stroke(&mut self, stroke: Stroke) {
        let key = (stroke.comment, stroke.id);
        self.reviews.strokes.insert(key, stroke);
    }
}
