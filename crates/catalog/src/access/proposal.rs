//! Pure: turns a caller's command into the commands that enter the log.
//!
//! Below format level 3, `apply` has to keep the released rules, which can lose data. The proposing
//! node then checks the newer rules itself, and gets their effect from older commands where it can.

use protocol::cluster::format_level::{FormatLevel, Only, Since};

use super::caller::Caller;
use super::users::{MoveVideos, UserCommand};
use crate::Catalog;
use crate::command::Command;
use crate::editing::bulk_add::{self, Addition};
use crate::library::trash::TrashCommand;
use crate::outcome::Rejection;
use crate::review::ReviewCommand;
use crate::review::comment::{ChangeMarker, WITHDRAWN_TEXT};

impl Catalog {
    /// The commands to propose, in order, for `command`. At format level 3 that is the command itself,
    /// unless it is a list of additions that needs several log entries.
    ///
    /// # Errors
    /// This replica can already tell that the command must be refused.
    pub fn proposals(&self, caller: Caller, command: Command) -> Result<Vec<Command>, Rejection> {
        let is_current = self.level >= FormatLevel::THIRD;
        if let Command::Add(Only(additions)) = command {
            self.dry_run_additions(caller.by(), &additions)?;
            return Ok(if is_current {
                bulk_add::batches(additions)
            } else {
                additions.into_iter().flat_map(Addition::commands).collect()
            });
        }
        if is_current {
            return Ok(vec![command]);
        }
        self.authorize(caller.by(), &command, FormatLevel::THIRD)?;
        if self.level == FormatLevel::FIRST {
            return Ok(vec![command]);
        }
        Ok(match command {
            Command::Card(change) => {
                let (files, is_card_gone) = self.displaced_by(&change);
                let put = |video| Command::Trash(Only(TrashCommand::Put { video }));
                let rest = (!is_card_gone).then_some(Command::Card(change));
                files.into_iter().map(put).chain(rest).collect()
            }
            Command::People(Only(UserCommand::MoveVideos(MoveVideos { videos, to }))) => {
                let plan = self.plan_move(&videos, to);
                if plan.locked_until.is_some() {
                    return Err(Rejection::WrongState {
                        what: "the project".to_owned(),
                        state: "locked, and a lock can follow a video only from format level 3 on"
                            .to_owned(),
                    });
                }
                let videos = self.with_card_files(plan.videos).into_iter().collect();
                let moved = UserCommand::MoveVideos(MoveVideos { videos, to });
                vec![Command::People(Only(moved))]
            }
            Command::Review(ReviewCommand::DeleteMarker { marker })
                if self.must_keep_thread(caller.by(), marker) =>
            {
                vec![Command::Review(ReviewCommand::ChangeMarker(ChangeMarker {
                    marker,
                    frames: None,
                    colour: None,
                    text: Some(WITHDRAWN_TEXT.to_owned()),
                    resolved: None,
                    by: String::new(),
                    previous: Since(None),
                    is_shared: Since((!self.has_shared_replies(marker)).then_some(false)),
                }))]
            }
            command => vec![command],
        })
    }
}
