//! Pure: the audit log, which records who changed what.
//!
//! An entry is written atomically with the change that it describes. The entries form a hash chain:
//! each has a seal, which is a hash of the entry and the previous seal. This makes a missing or
//! altered entry detectable.

use std::fmt::Write as _;
use std::ops::Deref;
use std::sync::Arc;

use protocol::Record;
use protocol::id::{BlobHash, ProjectId, VideoId};
use protocol::time::Timestamp;

use super::audit_action::Action;
use super::audit_counts::AuditCounts;
use super::authorize::Authorization;
use super::caller::Principal;
use super::sign_in_log::SignInDetails;
use crate::Catalog;
use crate::context::Context;
use crate::outcome::{Effect, Rejection, Reply};
use crate::persistent::Map;
use crate::rejection::Reason;

/// Below format level 7, the maximum number of sign-ins, and of other entries.
const ENTRIES_MAX: usize = if cfg!(test) { 20 } else { 50_000 };
/// Number of entries at which changes and sign-ins are refused. The leader archives the oldest
/// entries long before that, unless the origin is unavailable.
const UNARCHIVED_MAX: usize = 10 * ENTRIES_MAX;
/// Maximum length of an entry's subject in bytes.
const SUBJECT_MAX_BYTES: usize = 300;
/// The seal that precedes entry 1.
pub(super) const FIRST_SEAL: BlobHash = BlobHash::from_bytes([0; 32]);

/// An entry of the audit log.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Entry {
    /// Sequence number, starting at 1, without gaps.
    pub number: u64,
    pub at: Timestamp,
    pub who: Principal,
    /// The action's stored name, such as `video.delete`.
    pub action: String,
    /// Name of the changed item at the time of the change.
    pub subject: String,
    pub project: ProjectId,
    pub video: Option<VideoId>,
    /// Hash of this entry and the previous entry's seal.
    pub seal: BlobHash,
    /// Whether the entry's webhook or rule belongs to a project. This is needed because
    /// cluster-wide entries are stored with the default project's id. The seal doesn't cover it.
    #[since(3)]
    pub is_of_project: bool,
    #[since(5)]
    pub sign_in: Option<Box<SignInDetails>>,
}

/// The entries by number.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct AuditTable {
    entries: Map<u64, Arc<Entry>>,
    /// Derived: how many of the entries are sign-ins.
    sign_ins: usize,
    pub(super) counts: AuditCounts,
}

impl Deref for AuditTable {
    type Target = Map<u64, Arc<Entry>>;

    fn deref(&self) -> &Self::Target {
        &self.entries
    }
}

impl AuditTable {
    pub(crate) fn insert(&mut self, entry: Entry) {
        self.sign_ins += usize::from(entry.sign_in.is_some());
        self.counts.add_newest(&entry);
        self.entries.insert(entry.number, Arc::new(entry));
    }

    fn remove_oldest(&mut self) {
        if let Some((_, entry)) = self.entries.pop_first() {
            self.sign_ins -= usize::from(entry.sign_in.is_some());
            self.counts.remove_oldest(&entry);
        }
    }
}

/// A command that affects only the audit log: it records a sensitive read, or trims archived
/// entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum AuditCommand {
    /// An original was downloaded.
    Original { video: VideoId } = 0,
    /// A backup of the catalogue was downloaded.
    Backup = 1,
    /// The signing keys for private playback were read.
    Keys = 2,
    /// The entries up to this number are archived in the origin, so the catalogue can drop them.
    Archived { last: u64 } = 3,
}

impl Entry {
    /// Computes this entry's seal, given the `previous` entry's seal.
    pub fn sealed(&self, previous: &BlobHash) -> BlobHash {
        let who = match &self.who {
            Principal::Account(account) => format!("account {account}"),
            Principal::Machine(node) => format!("machine {node}"),
            Principal::Guest { review_link, guest } => format!("guest {guest} of {review_link}"),
        };
        let video = self
            .video
            .map_or_else(String::new, |video| video.to_string());
        let fields = [
            previous.to_string(),
            self.number.to_string(),
            self.at.as_millis().to_string(),
            who,
            self.action.clone(),
            self.subject.clone(),
            self.project.to_string(),
            video,
        ];
        let sign_in = self.sign_in.as_deref().map(SignInDetails::sealed_fields);
        let mut text = String::new();
        for field in fields.iter().chain(sign_in.iter().flatten()) {
            // Writing to a string cannot fail.
            let _ = writeln!(text, "{}:{field}", field.len());
        }
        BlobHash::of(text.as_bytes())
    }
}

impl Catalog {
    /// The entries after `number`, oldest first.
    pub fn audit_entries_after(&self, number: u64) -> impl DoubleEndedIterator<Item = &Arc<Entry>> {
        self.audit_log
            .range(number.saturating_add(1)..)
            .map(|(_, entry)| entry)
    }

    /// Number of entries in the catalogue. Older ones are archived in the origin.
    pub fn audit_log_len(&self) -> usize {
        self.audit_log.len()
    }

    /// The entries before `number`, or all entries if it is `None`, newest first.
    pub fn audit_entries_before(&self, number: Option<u64>) -> impl Iterator<Item = &Arc<Entry>> {
        let entries = self.audit_log.range(..number.unwrap_or(u64::MAX)).rev();
        entries.map(|(_, entry)| entry)
    }

    /// Refuses a client's command that would add an entry to a full audit log.
    pub(super) fn check_audit_log_room(&self) -> Result<(), Rejection> {
        if self.level.keeps_audit_log() && self.audit_log.len() >= UNARCHIVED_MAX {
            return Err(Reason::AuditLogFull.into());
        }
        Ok(())
    }

    pub(crate) fn write_audit_log(
        &mut self,
        context: &mut Context,
        who: Principal,
        mut authorization: Authorization,
    ) {
        let Some(action) = authorization
            .action
            .filter(|action| action.since() <= self.level())
        else {
            return;
        };
        let requested_by = context.requested_by.filter(|_| who == Principal::CLUSTER);
        let who = requested_by.unwrap_or(who);

        crate::limits::cut(&mut authorization.subject, SUBJECT_MAX_BYTES);
        self.write_entry(context, who, &authorization, authorization.project, action);
        if self.level.has_detailed_audit_log() {
            for (project, action) in &authorization.also {
                self.write_entry(context, who, &authorization, *project, *action);
            }
        }
    }

    /// Records that this catalogue was restored from a backup.
    pub(crate) fn log_restore(&mut self, now: Timestamp) {
        if self.has_users() {
            let context = &mut Context::new(now, crate::Stamp::new(0, now), None);
            let entry = Authorization::admin(Action::BackupRestore, String::new());
            self.write_audit_log(context, Principal::CLUSTER, entry);
        }
    }

    fn write_entry(
        &mut self,
        context: &mut Context,
        who: Principal,
        authorization: &Authorization,
        project: ProjectId,
        action: Action,
    ) {
        let entry = Entry {
            number: 0,
            at: context.at,
            who,
            action: action.name().to_owned(),
            subject: authorization.subject.clone(),
            project,
            video: authorization.video,
            seal: FIRST_SEAL,
            is_of_project: authorization.is_of_project && self.level.has_detailed_audit_log(),
            sign_in: None,
        };
        self.append_entry(context, entry);
    }

    /// Gives `entry` its number and seal, and stores it.
    pub(super) fn append_entry(&mut self, context: &mut Context, mut entry: Entry) {
        // Any user can sign in repeatedly, which must never evict an entry.
        let evicts = !self.level.keeps_audit_log();
        if evicts && entry.sign_in.is_some() && self.audit_log.sign_ins >= ENTRIES_MAX {
            return;
        }

        let last = self.audit_log.values().next_back();
        entry.number = last.map_or(1, |last| last.number + 1);
        entry.seal = entry.sealed(&last.map_or(FIRST_SEAL, |last| last.seal));
        self.audit_log.insert(entry);

        while evicts && self.audit_log.len() > ENTRIES_MAX + self.audit_log.sign_ins {
            self.audit_log.remove_oldest();
        }
        context.wake(Effect::AuditLogChanged);
    }

    /// Applies an audit log command. Most variants have nothing to do here: they exist only for
    /// their audit log entry, which is written as for any other command.
    pub(crate) fn apply_audit_command(&mut self, audit: AuditCommand) -> Result<Reply, Rejection> {
        match audit {
            AuditCommand::Original { video } => drop(self.video_or_refuse(video)?),
            AuditCommand::Archived { last } => {
                // Keep the newest entry, because the next seal is computed from its seal.
                let newest = self
                    .audit_log
                    .last_key_value()
                    .map_or(0, |(newest, _)| *newest);
                let first_kept = last.saturating_add(1).min(newest);
                let archived = self.audit_log.range(..first_kept).count();
                if archived == 0 {
                    return Ok(Reply::Already);
                }
                for _ in 0..archived {
                    self.audit_log.remove_oldest();
                }
            }
            AuditCommand::Backup | AuditCommand::Keys => {}
        }
        Ok(Reply::Done)
    }
}

#[cfg(test)]
mod tests {
    use protocol::format_level::FormatLevel;

    use super::*;
    use crate::access::caller::Actor;
    use crate::{Command, Stamp};

    #[test]
    fn a_full_log_refuses_clients_and_drops_nothing() {
        let mut catalog = Catalog::at_level(FormatLevel::NEWEST);
        let mut read_keys = |who| {
            let project = ProjectId::LIBRARY;
            let command = Command::AuditCommand(AuditCommand::Keys);
            let stamp = Stamp::new(1, Timestamp::default());
            let outcome = catalog.apply_by(stamp, Some(Actor { who, project }), command);
            outcome.reply
        };
        let client = Principal::Account(FIRST_SEAL);

        for _ in 0..UNARCHIVED_MAX {
            read_keys(client).unwrap();
        }
        assert_eq!(read_keys(client), Err(Reason::AuditLogFull.into()));
        read_keys(Principal::CLUSTER).expect("commands on a node's machine still work");
        assert_eq!(catalog.audit_log_len(), UNARCHIVED_MAX + 1);
    }

    #[test]
    fn sign_ins_never_evict_other_entries() {
        let mut catalog = Catalog::at_level(FormatLevel::FIFTH);
        let stamp = Stamp::new(1, Timestamp::default());
        let context = &mut Context::new(stamp.at, stamp, None);
        let by = Actor {
            who: Principal::CLUSTER,
            project: ProjectId::LIBRARY,
        };

        for _ in 0..ENTRIES_MAX {
            let command = Command::AuditCommand(AuditCommand::Keys);
            catalog.apply_by(stamp, Some(by), command).reply.unwrap();
            for _ in 0..3 {
                catalog.log_sign_in_of(context, by.who, Box::default());
            }
        }
        assert!(catalog.audit_log.contains_key(&1));
        assert_eq!(catalog.audit_log_len(), 2 * ENTRIES_MAX);

        let archived = AuditCommand::Archived { last: 4 };
        catalog.apply_audit_command(archived).unwrap();
        assert_eq!(catalog.audit_log.sign_ins, ENTRIES_MAX - 3);
        let loaded = Catalog::from_records(catalog.records());
        assert_eq!(loaded.audit_log, catalog.audit_log);
    }
}
