//! The safety rules that must hold after every step.
//!
//! The checks derive roles and locks from the records, independently of the catalogue's own
//! permission checks.

use std::collections::{BTreeMap, BTreeSet};

use catalog::access::audit_log::Entry;
use catalog::access::caller::{Actor, AuthorId, Principal};
use catalog::access::users::{Member, UserCommand};
use catalog::editing::bulk_add::Addition;
use catalog::editing::proxy::ProxyCommand;
use catalog::library::trash::TrashCommand;
use catalog::review::ReviewCommand;
use catalog::{Catalog, Command, Rejection, Reply};
use protocol::cluster::format_level::{FormatLevel, Only};
use protocol::id::{BlobHash, ProjectId, VideoId};
use protocol::review_link::Download;
use protocol::role::AccessLevel;
use protocol::time::Timestamp;

/// A broken rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Broken {
    OriginalLostWithoutPurge,
    LockedOriginalPurged,
    OriginalWithoutProject,
    ThreadLostWithoutPurge,
    ReplyOfAnotherDeleted,
    TextOfAnotherEdited,
    StackSplitByMove,
    ChangedWithoutRole,
    OriginalsOfferedWithoutPermission,
    RefusalChangedSomething,
    RefusalNamesHiddenObject,
    ChangeWithoutEntry,
    EntryShownToOthers,
}

/// One command, with its reply and the catalogue before and after it.
pub(super) struct Step<'a> {
    pub(super) before: &'a Catalog,
    pub(super) after: &'a Catalog,
    /// The caller, or `None` if the node itself proposed the command.
    pub(super) by: Option<Actor>,
    pub(super) command: &'a Command,
    pub(super) reply: &'a Result<Reply, Rejection>,
    /// For each video, the latest lock expiry of any project that it has been in.
    pub(super) locks: &'a BTreeMap<VideoId, Timestamp>,
}

impl Step<'_> {
    pub(super) fn broken(&self) -> BTreeSet<Broken> {
        let mut broken = BTreeSet::new();
        let mut unless = |holds: bool, rule| {
            if !holds {
                broken.insert(rule);
            }
        };
        if let Err(rejection) = self.reply {
            unless(self.before == self.after, Broken::RefusalChangedSomething);
            let text = rejection.to_string();
            let hidden = self
                .projects()
                .filter(|id| self.role(*id).is_none() && !self.is_guest_of(*id));
            let mut names = hidden.flat_map(|id| names_in(self.before, id));
            unless(
                !names.any(|name| text.contains(&name)),
                Broken::RefusalNamesHiddenObject,
            );
            return broken;
        }
        for video in self.before.originals_after(None) {
            if video.blob.is_some() && self.after.original(video.id).is_none() {
                unless(self.purges(video.id), Broken::OriginalLostWithoutPurge);
                unless(!self.is_locked(video.id), Broken::LockedOriginalPurged);
            }
        }
        let mut originals = self.after.originals_after(None);
        unless(
            originals.all(|one| self.after.project(*one.project).is_some()),
            Broken::OriginalWithoutProject,
        );
        unless(self.keeps_threads(), Broken::ThreadLostWithoutPurge);
        unless(self.keeps_replies(), Broken::ReplyOfAnotherDeleted);
        unless(self.keeps_texts(), Broken::TextOfAnotherEdited);
        unless(self.keeps_stacks(), Broken::StackSplitByMove);
        unless(
            self.offers_no_originals(),
            Broken::OriginalsOfferedWithoutPermission,
        );
        let entries = self.entries();
        // Adding an unfinished upload to a card needs no audit log entry, because the upload
        // already has one.
        let is_upload = matches!(self.command, Command::Card(catalog::upload::card::CardCommand::File(file)) if file.video.and_then(|id| self.before.video(id)).is_some_and(|video| video.blob.is_none()));
        let is_client = self.by.is_some() && !is_upload;
        for id in self.projects().filter(|id| self.changes(*id)) {
            unless(self.can_change(id), Broken::ChangedWithoutRole);
            // Removing a user aborts their uploads. The audit log entry for the removal covers
            // that.
            let is_logged =
                entries.iter().any(|entry| entry.project == id) || self.is_about_accounts();
            unless(!is_client || is_logged, Broken::ChangeWithoutEntry);
        }
        let is_part = matches!(self.command, Command::Proxy(ProxyCommand::SaveLutPart(_)));
        let is_purge = matches!(self.command, Command::Trash(_));
        let needs_entry = (is_client || is_purge) && !is_part && self.before != self.after;
        unless(
            !needs_entry || !entries.is_empty(),
            Broken::ChangeWithoutEntry,
        );
        unless(self.grants_no_pool(), Broken::ChangedWithoutRole);
        unless(
            entries.iter().all(|entry| self.is_private(entry)),
            Broken::EntryShownToOthers,
        );
        broken
    }

    fn projects(&self) -> impl Iterator<Item = ProjectId> {
        self.before.projects().map(|project| project.id)
    }

    /// The caller's role, whether or not the project is closed.
    fn role(&self, project: ProjectId) -> Option<AccessLevel> {
        match self.by.map(|by| by.who) {
            None | Some(Principal::Machine(_)) => Some(AccessLevel::Manager),
            Some(Principal::Account(account)) => role(self.before, &account, project),
            Some(Principal::Guest { .. }) => None,
        }
    }

    fn is_guest_of(&self, project: ProjectId) -> bool {
        let Some(Principal::Guest { share, .. }) = self.by.map(|by| by.who) else {
            return false;
        };
        let share = self.before.open_share(share, self.before.at());
        share.is_some_and(|share| share.project == project)
    }

    fn manages_video(&self, video: VideoId) -> bool {
        let video = self.before.original(video).expect("checked by the caller");
        self.role(*video.project) == Some(AccessLevel::Manager)
    }

    fn is_locked(&self, video: VideoId) -> bool {
        self.locks
            .get(&video)
            .is_some_and(|until| self.before.at() < *until)
    }

    fn purges(&self, id: VideoId) -> bool {
        let (Command::Trash(Only(TrashCommand::Delete { video })) | Command::DeleteVideo { video }) =
            self.command
        else {
            return false;
        };
        *video == id && self.manages_video(id)
    }

    fn keeps_threads(&self) -> bool {
        let live = self
            .before
            .markers()
            .filter(|marker| !marker.text.is_empty());
        let live = live.filter(|marker| self.after.trashed(marker.video).is_none());
        let mut threads = live.chain(self.before.trashed_threads().map(|one| &one.marker));
        threads.all(|marker| {
            let (video, id) = (marker.video, marker.id);
            let purge = Command::Trash(Only(TrashCommand::DeleteThread(Only((video, id)))));
            self.after.marker(id).is_some()
                || self.after.trashed_thread(video, id).is_some()
                || self.after.original(video).is_none()
                || (*self.command == purge && self.manages_video(video) && !self.is_locked(video))
        })
    }

    fn is_author(&self, author: Option<AuthorId>) -> bool {
        match (self.by.map(|by| by.who), author) {
            (Some(Principal::Guest { guest, .. }), Some(AuthorId::Guest(author))) => {
                guest == author
            }
            (Some(Principal::Account(account)), Some(AuthorId::Person(author))) => {
                account == catalog::access::users::account_of(author)
            }
            (Some(Principal::Account(account)), Some(AuthorId::Token(_))) => self
                .before
                .api_token(&account)
                .is_some_and(|token| token.person.is_none()),
            _ => false,
        }
    }

    fn keeps_replies(&self) -> bool {
        self.before.comments().all(|reply| {
            self.after.comment(reply.id).is_some()
                || self.after.video(reply.video).is_none()
                || self.is_author(*reply.by)
                || self.manages_video(reply.video)
        })
    }

    fn keeps_texts(&self) -> bool {
        let markers = self.before.markers().filter(|old| {
            self.after
                .marker(old.id)
                .is_some_and(|new| new.text != old.text)
        });
        let replies = self.before.comments().filter(|old| {
            self.after
                .comment(old.id)
                .is_some_and(|new| new.text != old.text)
        });
        let mut authors = markers.map(|one| *one.by).chain(replies.map(|one| *one.by));
        let restores = matches!(
            self.command,
            Command::Trash(Only(TrashCommand::RestoreThread(_)))
        );
        restores
            || authors.all(|by| matches!(by, None | Some(AuthorId::Token(_))) || self.is_author(by))
    }

    fn keeps_stacks(&self) -> bool {
        let is_move = matches!(
            self.command,
            Command::People(Only(UserCommand::MoveVideos(_)))
        );
        !is_move
            || self.before.videos().all(|video| {
                let versions = self.before.versions(video.id);
                // Below format level 3, a stack can already span projects, because a version in the
                // trash is not moved with the others. A move can then split the stack.
                let is_apart = |id: &VideoId| {
                    self.before
                        .video(*id)
                        .is_some_and(|one| one.project != video.project)
                };
                versions == self.after.versions(video.id)
                    || (self.before.level() < FormatLevel::THIRD && versions.iter().any(is_apart))
            })
    }

    fn offers_no_originals(&self) -> bool {
        self.after.shares().all(|share| {
            let project = self.before.project(share.project);
            let editors_can = project.is_none_or(|project| project.editors_download_originals);
            let least = if editors_can {
                AccessLevel::Editor
            } else {
                AccessLevel::Manager
            };
            !share.downloads.contains(&Download::Original)
                || share.ended_at.is_some()
                || self.before.share(share.id) == Some(share)
                || self.role(share.project) >= Some(least)
        })
    }

    /// Whether only a project's managers have allowed a pool on it.
    fn grants_no_pool(&self) -> bool {
        self.before.projects().all(|old| {
            let new = self.after.project(old.id);
            new.is_none_or(|new| new.pools.is_subset(&old.pools))
                || self.role(old.id) == Some(AccessLevel::Manager)
        })
    }

    fn changes(&self, project: ProjectId) -> bool {
        content(self.before, project) != content(self.after, project)
    }

    fn is_about_accounts(&self) -> bool {
        matches!(
            self.command,
            Command::People(Only(UserCommand::RemoveUser { .. }))
        )
    }

    fn can_change(&self, project: ProjectId) -> bool {
        let is_comment = matches!(
            self.command,
            Command::Trash(Only(TrashCommand::RestoreThread(_)))
                | Command::Review(
                    ReviewCommand::CreateMarker(_)
                        | ReviewCommand::ChangeMarker(_)
                        | ReviewCommand::DeleteMarker { .. }
                        | ReviewCommand::CreateComment(_)
                        | ReviewCommand::ChangeComment(_)
                        | ReviewCommand::DeleteComment { .. }
                        | ReviewCommand::Draw(_)
                        | ReviewCommand::DeleteStroke { .. }
                        | ReviewCommand::SetApproval(_)
                )
        );
        let is_in = |video| {
            self.before
                .video(video)
                .is_some_and(|one| *one.project == project)
        };
        let has_clip = |one: &Addition| matches!(one, Addition::Clip(clip) if is_in(clip.video));
        let least = match self.command {
            Command::People(_) => AccessLevel::Manager,
            Command::Add(Only(additions)) if !additions.iter().any(has_clip) => {
                AccessLevel::Reviewer
            }
            _ if is_comment => AccessLevel::Reviewer,
            _ => AccessLevel::Editor,
        };
        self.role(project) >= Some(least)
            || (is_comment && self.is_guest_of(project))
            || self.is_about_accounts()
    }

    fn entries(&self) -> Vec<&Entry> {
        let last = self
            .before
            .audit_entries_before(None)
            .next()
            .map_or(0, |entry| entry.number);
        self.after
            .audit_entries_after(last)
            .map(AsRef::as_ref)
            .collect()
    }

    /// Whether an audit log entry is visible only to administrators and the managers of its
    /// project, and reveals no name that is hidden from them.
    fn is_private(&self, entry: &Entry) -> bool {
        let catalog = self.after;
        catalog.api_tokens().all(|token| {
            if !catalog.can_see_entry(&catalog.rights(&token.hash), entry) {
                return true;
            }
            let role = |project| role(catalog, &token.hash, project);
            let is_admin = token
                .person
                .and_then(|id| catalog.person(id))
                .is_some_and(|user| user.is_admin);
            let is_of_cluster = entry.project == ProjectId::LIBRARY
                && is_of_cluster(self.command)
                && !entry.action.starts_with("sealed.");
            let is_allowed = if is_of_cluster {
                is_admin
            } else {
                is_admin || role(entry.project) == Some(AccessLevel::Manager)
            };
            // Collect the names that the entry must not reveal. A project's managers already know
            // the names of its contents, including an item that this step moved out.
            let hidden = catalog.projects().filter(|one| role(one.id).is_none());
            let known = if role(entry.project).is_some() {
                names_in(self.before, entry.project)
            } else {
                Vec::new()
            };
            let mut hidden = hidden
                .flat_map(|one| names_in(catalog, one.id))
                .filter(|name| !known.contains(name));
            is_allowed && !hidden.any(|name| entry.subject.contains(&name))
        })
    }
}

fn is_of_cluster(command: &Command) -> bool {
    match command {
        Command::Notify(Only(catalog::notify::NotifyCommand::CreateWebhook(new))) => {
            new.project.is_none()
        }
        Command::Rule(Only(catalog::editing::proxy_rule::RuleCommand::Put(put))) => {
            put.project.is_none()
        }
        Command::Proxy(command) => !matches!(
            command,
            ProxyCommand::Create(_) | ProxyCommand::Delete { .. }
        ),
        Command::AuditCommand(Only(note)) => !matches!(
            note,
            catalog::access::audit_log::AuditCommand::Original { .. }
        ),
        Command::Access(command) => !matches!(
            command,
            catalog::access::api_token::AccessCommand::OpenUpload(_)
                | catalog::access::api_token::AccessCommand::UploadLink(_)
        ),
        Command::SetSettings { .. } | Command::Cluster(_) | Command::Pool(_) => true,
        _ => false,
    }
}

fn role(catalog: &Catalog, account: &BlobHash, project: ProjectId) -> Option<AccessLevel> {
    let (token, project) = (catalog.api_token(account)?, catalog.project(project)?);
    let Some(user) = token.person.and_then(|id| catalog.person(id)) else {
        return token
            .scope
            .as_ref()?
            .projects
            .as_ref()?
            .get(&project.id)
            .copied();
    };
    let includes = |member: &Member| match member {
        Member::Person(id) => *id == user.id,
        Member::Group(id) => catalog
            .group(*id)
            .is_some_and(|group| group.members.contains(&user.id)),
    };
    let own = project
        .members
        .iter()
        .filter(|(member, _)| includes(member));
    let own = own.map(|(_, role)| *role).max();
    let manages = user.is_admin && (own.is_some() || !project.is_sealed);
    (if manages {
        Some(AccessLevel::Manager)
    } else {
        own
    })
    .filter(|_| !user.is_disabled)
}

/// The names of a project's videos, subclips, bins and review links.
fn names_in(catalog: &Catalog, project: ProjectId) -> Vec<String> {
    let videos = catalog
        .originals_after(None)
        .filter(|video| *video.project == project);
    let videos = videos.flat_map(|video| {
        let clips = catalog
            .clips_of_video(video.id)
            .map(|clip| clip.name.clone());
        clips.chain([video.filename.clone()])
    });
    let bins = catalog
        .bins()
        .filter(|bin| *bin.project == project)
        .map(|bin| bin.name.clone());
    let links = catalog
        .shares()
        .filter(|share| share.project == project)
        .map(|share| share.title.clone());
    videos.chain(bins).chain(links).collect()
}

/// Everything in a project, in a form that can be compared.
fn content(catalog: &Catalog, project: ProjectId) -> impl PartialEq {
    let is_in = |video| {
        catalog
            .original(video)
            .is_some_and(|video| *video.project == project)
    };
    let settings = catalog
        .project(project)
        .map(|one| (one.is_sealed, one.is_closed, one.locked_until));
    let markers: Vec<_> = catalog.markers().filter(|one| is_in(one.video)).collect();
    let stringouts = catalog.stringouts().filter(|one| one.project == project);
    (
        (settings, stringouts.collect::<Vec<_>>()),
        catalog
            .videos()
            .filter(|one| is_in(one.id))
            .collect::<Vec<_>>(),
        catalog
            .trash()
            .filter(|one| is_in(one.video.id))
            .collect::<Vec<_>>(),
        catalog
            .trashed_threads()
            .filter(|one| is_in(one.marker.video))
            .collect::<Vec<_>>(),
        catalog
            .clips()
            .filter(|one| is_in(one.video))
            .collect::<Vec<_>>(),
        catalog
            .jobs()
            .filter(|one| is_in(one.video))
            .collect::<Vec<_>>(),
        catalog
            .comments()
            .filter(|one| is_in(one.video))
            .collect::<Vec<_>>(),
        markers
            .iter()
            .flat_map(|one| catalog.strokes(one.id))
            .collect::<Vec<_>>(),
        markers,
        catalog
            .bins()
            .filter(|one| *one.project == project)
            .collect::<Vec<_>>(),
        catalog
            .shares()
            .filter(|one| one.project == project)
            .collect::<Vec<_>>(),
    )
}
