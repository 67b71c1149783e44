//! Pure: adds several subclips and comments atomically.
//!
//! The additions are first applied to a clone of the catalogue. This dry run performs the usual
//! checks, at a cost that depends neither on the library nor on what the videos already have.

use protocol::Record;
use protocol::codec;
use protocol::format_level::FormatLevel;
use protocol::id::VideoId;

use crate::Catalog;
use crate::access::caller::{Actor, Caller};
use crate::command::{Command, CreateSubclip};
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply, Stamp};
use crate::review::ReviewCommand;
use crate::review::comment::CreateComment;
use crate::review::drawing::Draw;

/// Maximum number of additions per command. Each can queue a message for 50 webhooks, and one
/// command can derive only 4096 ids.
const BATCH_MAX: usize = 64;
/// Maximum encoded size of a batch, which leaves headroom in a 64 KiB log entry.
const BATCH_MAX_BYTES: usize = 48 << 10;

/// A subclip or comment to add to a video. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Addition {
    Subclip(CreateSubclip) = 0,
    /// A comment with its drawings.
    Comment(CreateComment, Vec<Draw>) = 1,
}

impl Addition {
    const fn video(&self) -> VideoId {
        match self {
            Self::Subclip(subclip) => subclip.video,
            Self::Comment(comment, _) => comment.video,
        }
    }

    /// Splits the addition into the command that creates the subclip or comment, and its drawings.
    fn split(self) -> (Command, Vec<Draw>) {
        match self {
            Self::Subclip(subclip) => (Command::CreateSubclip(subclip), Vec::new()),
            Self::Comment(create, mut drawings) => {
                // Attach every drawing to the new comment, because the permission check covers
                // drawings on this comment only.
                for drawing in &mut drawings {
                    drawing.comment = create.comment;
                }
                (
                    Command::Review(ReviewCommand::CreateComment(create)),
                    drawings,
                )
            }
        }
    }
}

fn draw(drawing: Draw) -> Command {
    Command::Review(ReviewCommand::Draw(drawing))
}

/// Packs additions into commands that each fit into a log entry.
fn batches(additions: Vec<Addition>) -> Vec<Command> {
    let mut batches: Vec<Vec<Addition>> = Vec::new();
    let mut used_bytes = 0;
    for addition in additions {
        let encoded = codec::encode_at(FormatLevel::THIRD, &addition);
        let size_bytes = encoded.map_or(BATCH_MAX_BYTES, |bytes| bytes.len());
        used_bytes += size_bytes;
        match batches.last_mut() {
            Some(last) if last.len() < BATCH_MAX && used_bytes <= BATCH_MAX_BYTES => {
                last.push(addition);
            }
            _ => {
                used_bytes = size_bytes;
                batches.push(vec![addition]);
            }
        }
    }
    let batches = batches.into_iter();
    batches.map(Command::Add).collect()
}

impl Catalog {
    /// Returns the commands to propose for `command`, in order. That is the command itself, unless
    /// it is a list of additions that needs several log entries.
    ///
    /// # Errors
    /// The local replica already shows that an addition must be refused.
    pub fn proposals(&self, caller: Caller, command: Command) -> Result<Vec<Command>, Rejection> {
        let Command::Add(additions) = command else {
            return Ok(vec![command]);
        };
        self.dry_run_additions(caller.by(), &additions)?;
        Ok(batches(additions))
    }

    pub(crate) fn add_all(
        &mut self,
        context: &mut Context,
        additions: Vec<Addition>,
    ) -> Result<Reply, Rejection> {
        let given = count(additions.len());
        limits::at_most(
            "the number of subclips and comments in one request",
            given,
            count(BATCH_MAX),
        )?;
        self.dry_run_additions(context.by, &additions)?;
        let mut reply = Reply::Already;
        for addition in additions {
            if self.video_with(&addition).is_some() {
                continue;
            }
            let (create, drawings) = addition.split();
            self.execute(context, create)?;
            for drawing in drawings {
                self.dispatch(context, draw(drawing))?;
            }
            reply = Reply::Done;
        }
        Ok(reply)
    }

    /// Applies the additions in order as a dry run, and returns the first rejection.
    fn dry_run_additions(
        &self,
        by: Option<Actor>,
        additions: &[Addition],
    ) -> Result<(), Rejection> {
        let mut scratch = self.clone();
        for (index, addition) in (0..).zip(additions) {
            let (create, drawings) = addition.clone().split();
            self.authorize(by, &create)?;
            match scratch.video_with(addition) {
                // This is a retried command: the proposer didn't receive the first reply.
                Some(known) if known == addition.video() => continue,
                Some(_) => {
                    let what = "a subclip or comment with this id".to_owned();
                    return Err(Rejection::exists(what));
                }
                None => {}
            }

            // No log entry has this many commands, so the derived ids can't be in use.
            let stamp = Stamp {
                sequence: u16::MAX,
                ..Stamp::new(index, self.at)
            };
            let mut context = Context::new(self.at, stamp, by);
            scratch.dispatch(&mut context, create)?;
            for drawing in drawings {
                scratch.check_points(by, &drawing)?;
                scratch.dispatch(&mut context, draw(drawing))?;
            }
        }
        Ok(())
    }

    /// The video that already has a subclip or comment with the id of `addition`.
    fn video_with(&self, addition: &Addition) -> Option<VideoId> {
        match addition {
            Addition::Subclip(new) => self.subclip(new.subclip).map(|subclip| subclip.video),
            Addition::Comment(new, _) => self.comment(new.comment).map(|comment| comment.video),
        }
    }
}
