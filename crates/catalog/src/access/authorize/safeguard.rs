//! Pure: the extra authorisation checks of format level 3.
//!
//! `apply` runs these checks only from format level 3 on, because old logs must replay with the
//! same result. Below that, the proposing node runs them against its own replica, in
//! [`Catalog::proposals`].

use protocol::id::{BinId, ProjectId, VideoId};
use protocol::review_link::Download;
use protocol::upload::card;

use crate::Catalog;
use crate::access::api_token::{AccessCommand, Scope};
use crate::access::caller::{Actor, AuthorId, Principal};
use crate::access::users::{Permission, Permissions, UserCommand};
use crate::command::Command;
use crate::editing::stringout::StringoutCommand;
use crate::outcome::Rejection;
use crate::rejection::Reason;
use crate::review::ReviewCommand;
use crate::review::review_link::{ChangeReviewLink, ReviewLinkCommand};
use crate::upload::card::{AddFile, CardCommand, Slot};

impl Catalog {
    pub(crate) fn check_safeguards(
        &self,
        by: Option<Actor>,
        command: &Command,
    ) -> Result<(), Rejection> {
        let permissions = || self.permissions_of(by);
        if self.level.guards_review_links() {
            self.check_guest_frames(by, command)?;
        }
        match command {
            Command::Card(CardCommand::File(file)) => self.check_card_file(by, file),
            Command::Card(CardCommand::Delete { card }) => {
                // A card with only empty files has no project of its own, so check the permission
                // in the default project.
                let is_empty =
                    self.card(*card).is_some() && self.files_of_card(*card).next().is_none();
                let library = is_empty.then_some(ProjectId::LIBRARY);
                self.require(&permissions(), Permission::Edit, library)
            }
            Command::Users(UserCommand::RemoveProject { project }) => {
                // Sidecar files of cards also keep a project from being removed. Without it, they
                // would no longer be protected by its deletion lock or by its being restricted.
                let obstacle = self
                    .videos()
                    .filter(|file| file.project == *project && !file.ends_with_project())
                    .min_by_key(|file| file.is_planned_sidecar());
                if let Some(file) = obstacle {
                    // No list shows such a file, so the refusal has to identify it.
                    if file.is_planned_sidecar() {
                        return Err(Reason::ProjectHasSidecars(file.id).into());
                    }
                    return Err(Rejection::wrong_state(
                        "the project",
                        "not empty; move or delete its videos and remove its cards first",
                    ));
                }
                Ok(())
            }
            Command::Review(command) => self.check_review(by, command),
            Command::ReviewLink(ReviewLinkCommand::Change(change)) => {
                self.check_review_link_change(&permissions(), change)
            }
            // Otherwise, `review::sharing_guard` covers this and every other change.
            Command::Stringout(StringoutCommand::Edit(id, _))
                if !self.level.guards_review_links() =>
            {
                // Guests see every edit, so editing could publish any video of the project.
                let shared = self
                    .stringout(*id)
                    .filter(|_| self.is_stringout_shared(*id));
                self.require(
                    &permissions(),
                    Permission::Share,
                    shared.map(|it| it.project),
                )
                .map_err(|_| denied("only managers can edit a shared string-out in this project"))
            }
            Command::Access(AccessCommand::CreateToken(token)) => {
                self.check_grant(&permissions(), token.scope.as_ref(), None)
            }
            Command::Access(AccessCommand::SetScope(set)) => {
                let before = self.named_token(&set.name)?.scope();
                self.check_grant(&permissions(), set.scope.as_ref(), before)
            }
            _ => Ok(()),
        }
    }

    /// Checks that a guest writes only on frames that the link shows, and only in threads that are
    /// visible to guests.
    pub(crate) fn check_guest_frames(
        &self,
        by: Option<Actor>,
        command: &Command,
    ) -> Result<(), Rejection> {
        let (Some(Principal::Guest { review_link, .. }), Command::Review(command)) =
            (by.map(|by| by.who), command)
        else {
            return Ok(());
        };
        let thread = |id| {
            self.comment(id)
                .map(|it| (it.video, it.frames, it.is_shared))
        };
        let target = match command {
            ReviewCommand::CreateComment(new) => Some((new.video, new.frames, true)),
            ReviewCommand::CreateReply(reply) => thread(reply.comment),
            ReviewCommand::Draw(draw) => thread(draw.comment),
            ReviewCommand::ChangeComment(change) => {
                thread(change.comment).map(|(video, frames, is_shared)| {
                    (video, change.frames.unwrap_or(frames), is_shared)
                })
            }
            _ => None,
        };
        match target.zip(self.review_link(review_link)) {
            Some(((video, frames, is_shared), link))
                if !is_shared || !self.shows_any_of(link, video, frames) =>
            {
                Err(Reason::FramesNotShared.into())
            }
            _ => Ok(()),
        }
    }

    /// Returns the project permissions of a caller. A guest has none, because a guest's access
    /// depends only on the review link.
    pub(crate) fn permissions_of(&self, by: Option<Actor>) -> Permissions {
        match by.map(|by| by.who) {
            None | Some(Principal::Machine(_)) => Permissions::ALL,
            Some(Principal::Account(account)) => self.permissions(&account),
            Some(Principal::Guest { .. }) => Permissions::NONE,
        }
    }

    /// Refuses unless `permissions` permit `act` in all of `projects`.
    pub(crate) fn require(
        &self,
        permissions: &Permissions,
        act: Permission,
        projects: impl IntoIterator<Item = ProjectId>,
    ) -> Result<(), Rejection> {
        let mut projects = projects.into_iter();
        if projects.all(|project| self.permits(permissions, act, project)) {
            return Ok(());
        }
        Err(denied("you don't have permission to do this"))
    }

    fn check_card_file(&self, by: Option<Actor>, file: &AddFile) -> Result<(), Rejection> {
        let permissions = self.permissions_of(by);
        let project_of = |id: VideoId| self.video(id).map(|video| video.project);
        let own = file.video.and_then(project_of);
        let own = own.or_else(|| by.map(|by| by.project));
        let replaced = self.file_at(&Slot::of(&file.location));
        let projects = own.into_iter().chain(replaced.and_then(project_of));
        self.require(&permissions, Permission::Edit, projects)?;
        let video = file.video.and_then(|id| self.video(id));
        if video.is_some_and(|video| video.sequence.is_some() || video.pack.is_some()) {
            return Err(Rejection::wrong_state(
                "the file",
                "an image sequence, which can't be on a card",
            ));
        }
        // Refuse if the caller can see none of the card's existing files. Clients choose card ids,
        // so this id may belong to a card in another project.
        let mut others = self.files_of_card(file.location.card).peekable();
        if others.peek().is_some() && !others.any(|(_, other)| permissions.sees(other.project)) {
            return Err(denied("you don't have permission to change this card"));
        }
        let path = &file.location.path;
        if file.video.is_none()
            && replaced.is_some()
            && (card::is_video(path) || card::is_raw(path))
        {
            return Err(Reason::EmptyReplacement(path.clone()).into());
        }
        Ok(())
    }

    fn check_review(&self, by: Option<Actor>, command: &ReviewCommand) -> Result<(), Rejection> {
        match command {
            ReviewCommand::ChangeComment(change) => {
                let comment = self.comment(change.comment);
                let text = change.text.as_ref();
                let edited =
                    comment.filter(|comment| text.is_some_and(|text| *text != comment.text));
                self.check_author(by, edited.and_then(|comment| comment.by))
            }
            ReviewCommand::ChangeReply(change) => {
                let edited = self.reply(change.reply);
                let edited = edited.filter(|reply| reply.text != change.text);
                self.check_author(by, edited.and_then(|reply| reply.by))
            }
            ReviewCommand::Draw(draw) => self.check_points(by, draw),
            ReviewCommand::Label(labels) => self.check_bins(by, labels.add_bins.iter().copied()),
            ReviewCommand::CreateBin(bin) => self.check_bins(by, bin.parent),
            ReviewCommand::MoveBin(moved) => self.check_bins(by, moved.parent),
            _ => Ok(()),
        }
    }

    /// Checks that the caller is the author. A comment shows its author's name, so no other user
    /// can change its text.
    fn check_author(&self, by: Option<Actor>, author: Option<AuthorId>) -> Result<(), Rejection> {
        let is_human = matches!(author, Some(AuthorId::User(_) | AuthorId::Guest(_)));
        if is_human && author != self.author_of(by) {
            return Err(denied("only the author of a comment can edit its text"));
        }
        Ok(())
    }

    /// Reports a bin that the caller can't see as not found. Other refusals would reveal its name.
    fn check_bins(
        &self,
        by: Option<Actor>,
        bins: impl IntoIterator<Item = BinId>,
    ) -> Result<(), Rejection> {
        let mut bins = bins.into_iter().filter_map(|id| self.bin(id));
        match bins.find(|bin| !self.permissions_of(by).sees(bin.project)) {
            Some(bin) => Err(Rejection::not_found(format!("bin {}", bin.id))),
            None => Ok(()),
        }
    }

    /// Checks a change to a review link that offers originals. The caller needs permission to
    /// download originals, unless the change only disables the link.
    fn check_review_link_change(
        &self,
        permissions: &Permissions,
        change: &ChangeReviewLink,
    ) -> Result<(), Rejection> {
        let review_link = self.review_link(change.review_link);
        let review_link =
            review_link.filter(|review_link| review_link.downloads.contains(&Download::Original));
        let only_ends = *change
            == ChangeReviewLink {
                review_link: change.review_link,
                is_ended: Some(true),
                ..Default::default()
            };
        let project = review_link
            .filter(|_| !only_ends)
            .map(|review_link| review_link.project);
        self.require(permissions, Permission::DownloadOriginal, project)
    }

    /// Checks that the caller manages every project in which a token's role is raised. This keeps
    /// an administrator from using a token to gain access to a restricted project.
    fn check_grant(
        &self,
        permissions: &Permissions,
        scope: Option<&Scope>,
        before: Option<&Scope>,
    ) -> Result<(), Rejection> {
        let role_before = |id| before?.projects.as_ref()?.get(id);
        let granted = scope.and_then(|scope| scope.projects.as_ref());
        let mut granted = granted.into_iter().flatten();
        match granted
            .find(|(id, role)| role_before(*id) < Some(*role) && !self.manages(permissions, **id))
        {
            Some((project, _)) => Err(Rejection::not_found(format!("project {project}"))),
            None => Ok(()),
        }
    }
}

pub(crate) fn denied(why: &str) -> Rejection {
    Rejection::Denied(why.to_owned())
}
