//! The safety rules that must hold after every step.
//!
//! The checks derive roles, locks and authors from public reads, independently of the catalogue's
//! own guards.

mod access;
mod archive;
mod guests;
mod ingest;
mod projects;
mod trash;

use std::collections::{BTreeMap, BTreeSet};

use catalog::access::audit_log::Entry;
use catalog::access::caller::{Actor, Principal};
use catalog::access::users::Member;
use catalog::idempotency::IdempotencyKey;
use catalog::request_dedup::{RequestId, SessionId};
use catalog::upload::offline::SyncStep;
use catalog::{Catalog, Command, Rejection, Reply, Request, Stamp};
use protocol::id::{BlobHash, ProjectId, RuleId, VideoId};
use protocol::role::AccessLevel;
use protocol::time::{Span, Timestamp};
use testkit::world::blob;

use super::pipeline::NODE;
pub(super) use access::is_comment;
pub(super) use projects::crossing_fields;
pub(super) use trash::Sort;

/// A broken rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Broken {
    // Guests get only what a user with permission has shared.
    LinkChangedWithoutPermission,
    LinkMissedByGuard,
    ChangedAutomatically,
    OriginalsOfferedWithoutPermission,
    GuestWroteOutsideLink,
    // Data leaves only through the trash.
    LostWithoutTrash(Sort),
    PurgedEarly,
    PurgedUnderLock,
    DeletedWithoutEntry,
    DeletedWithoutTombstone,
    OriginalWithoutProject,
    FreedWithoutArchives,
    // Whatever belongs to a video is in that video's project.
    PurgedByOtherProject,
    // Folders and duplicates.
    ItemWithoutFolder,
    MergedWithoutPermission,
    MergedUploadLost,
    ItemTakenByDuplicate,
    // The leader notices every change that outdates a file.
    FileMissedByLeader,
    // A request takes effect completely and once, or not at all.
    RefusalChangedSomething,
    TransactionDiffersFromParts,
    RetryChangedSomething,
    // Roles and the audit log.
    ReplyOfAnotherDeleted,
    TextOfAnotherEdited,
    StackSplitByMove,
    ChangedWithoutRole,
    RefusalNamesHiddenObject,
    ChangeWithoutEntry,
    EntryShownToOthers,
}

/// What the checks remember of earlier steps.
#[derive(Clone, Default)]
pub(super) struct Ledger {
    /// For each video, the latest lock expiry of any project that it has been in.
    locks: BTreeMap<VideoId, Timestamp>,
    /// For each file, the client that brought it into its project.
    uploaders: BTreeMap<VideoId, Principal>,
    rule_authors: BTreeMap<RuleId, Principal>,
}

impl Ledger {
    pub(super) fn record(&mut self, before: &Catalog, after: &Catalog, by: Option<Principal>) {
        for video in after.originals_after(None) {
            if let Some(until) = after.project(video.project).and_then(|it| it.locked_until) {
                let lock = self.locks.entry(video.id).or_insert(until);
                *lock = until.max(*lock);
            }
        }
        let Some(by) = by else { return };
        let videos = after.videos();
        let added = videos.filter(|new| {
            before
                .video(new.id)
                .is_none_or(|it| it.project != new.project)
        });
        self.uploaders.extend(added.map(|it| (it.id, by)));
        let saved = after.rules().filter(|it| before.rule(it.id) != Some(it));
        self.rule_authors.extend(saved.map(|it| (it.id, by)));
    }
}

/// One command, with its reply and the catalogue before and after it.
pub(super) struct Step<'a> {
    pub(super) before: &'a Catalog,
    pub(super) after: &'a Catalog,
    /// The caller, or `None` if a node proposed the command.
    pub(super) by: Option<Actor>,
    /// `None` for a round of the pipeline, which consists of many commands.
    pub(super) command: Option<&'a Command>,
    pub(super) reply: &'a Result<Reply, Rejection>,
    pub(super) ledger: &'a Ledger,
}

impl Step<'_> {
    pub(super) fn broken(&self) -> BTreeSet<Broken> {
        let mut rules = Vec::new();
        if let Err(rejection) = self.reply {
            // Catalogues are equal only if their indexes are too.
            rules.push((self.before == self.after, Broken::RefusalChangedSomething));
            rules.push((
                self.hides_names(rejection),
                Broken::RefusalNamesHiddenObject,
            ));
        } else if self.before != self.after {
            self.check_links(&mut rules);
            self.check_reach(&mut rules);
            rules.push((self.finds_outdated_files(), Broken::FileMissedByLeader));
            // The other rules are checked for each part of a transaction.
            if !matches!(self.command, Some(Command::Transaction(_))) {
                self.check_guest(&mut rules);
                self.check_trash(&mut rules);
                self.check_tombstones(&mut rules);
                self.check_shared_inputs(&mut rules);
                self.check_archives(&mut rules);
                self.check_ingest(&mut rules);
                self.check_access(&mut rules);
            }
        }
        let broken = rules.into_iter().filter(|(holds, _)| !holds);
        broken.map(|(_, rule)| rule).collect()
    }

    /// Whether the leader counts every finished file that this step has outdated, although it checks
    /// only some videos.
    fn finds_outdated_files(&self) -> bool {
        let proxies = self.after.proxies().map(|it| it.rendered);
        let files = proxies.chain(self.after.subclips().map(|it| it.rendered));
        let outdated = files.flatten().filter(|file| {
            self.before.generation(*file).is_some()
                && self.after.is_outdated(*file)
                && !self.before.is_outdated(*file)
        });

        let count = outdated.count() as u64;
        count == 0 || self.before.impact_of(self.after).outdated >= count
    }

    /// The client that is responsible for this step, even if a node relays it.
    pub(super) fn author(&self) -> Option<Principal> {
        let by = match self.command {
            Some(Command::Offline(steps)) => match steps.first()? {
                SyncStep::File { file, .. } => file.by,
                _ => None,
            },
            _ => self.by,
        };
        Some(by?.who)
    }

    /// The caller's role, whether or not the project is closed.
    fn role(&self, project: ProjectId) -> Option<AccessLevel> {
        let who = self.by.map_or(Principal::CLUSTER, |by| by.who);
        role_of(self.before, who, project)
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
}

/// Rules, each with whether it holds.
type Rules = Vec<(bool, Broken)>;

/// Whether a repeated request gets its first reply and changes nothing. The request has either an
/// idempotency key or a request id.
pub(super) fn is_retry_harmless(
    mut catalog: Catalog,
    by: Option<Actor>,
    command: &Command,
    has_key: bool,
) -> bool {
    let request = Request {
        id: (!has_key).then_some(RequestId {
            session: SessionId {
                node: NODE,
                start: 1,
            },
            number: 1,
            answered_below: 0,
        }),
        once: has_key.then(|| IdempotencyKey {
            key: blob(1),
            request: blob(2),
            number: 0,
        }),
        by,
        command: command.clone(),
    };
    let first = catalog.apply_once(next_stamp(&catalog), request.clone());
    // A key doesn't remember a refusal, because the retry can succeed.
    if has_key && first.reply.is_err() {
        return true;
    }
    let applied = catalog.clone();
    let retry = catalog.apply_once(next_stamp(&applied), request);
    retry.reply == first.reply && retry.effects.is_empty() && catalog == applied
}

/// A stamp for a command on a copy of the catalogue.
fn next_stamp(catalog: &Catalog) -> Stamp {
    Stamp::new(1 << 40, catalog.at() + Span::from_secs(1))
}

fn role_of(catalog: &Catalog, who: Principal, project: ProjectId) -> Option<AccessLevel> {
    match who {
        Principal::Machine(_) => Some(AccessLevel::Manager),
        Principal::Account(account) => role(catalog, &account, project),
        Principal::Guest { .. } => None,
    }
}

fn role(catalog: &Catalog, account: &BlobHash, project: ProjectId) -> Option<AccessLevel> {
    let (token, project) = (catalog.account(account)?, catalog.project(project)?);
    let Some(user) = token.user().and_then(|id| catalog.user(id)) else {
        return token.scope()?.projects.as_ref()?.get(&project.id).copied();
    };
    let includes = |member: &Member| match member {
        Member::User(id) => *id == user.id,
        Member::Group(id) => catalog
            .group(*id)
            .is_some_and(|group| group.members.contains(&user.id)),
    };
    let own = project
        .members
        .iter()
        .filter(|(member, _)| includes(member));
    let own = own.map(|(_, role)| *role).max();
    let manages = user.is_admin && (own.is_some() || !project.is_restricted);
    (if manages {
        Some(AccessLevel::Manager)
    } else {
        own
    })
    .filter(|_| !user.is_disabled)
}
