//! Pure: the audit log, which records who changed what.
//!
//! An entry is written atomically with the change that it describes. The entries form a hash chain:
//! each has a seal, which is a hash of the entry and the previous seal. This makes a missing or
//! altered entry detectable.

use std::fmt::Write as _;
use std::sync::Arc;

use protocol::Record;
use protocol::id::{BlobHash, ProjectId, VideoId};
use protocol::time::Timestamp;

use super::audit_action::Action;
use super::authorize::Authorization;
use super::caller::Principal;
use crate::Catalog;
use crate::context::Context;
use crate::outcome::{Effect, Rejection, Reply};

/// Maximum number of entries. The leader archives the oldest ones to the origin before this limit
/// is reached.
const ENTRIES_MAX: usize = if cfg!(test) { 20 } else { 50_000 };
/// Maximum length of an entry's subject in bytes.
const SUBJECT_MAX_BYTES: usize = 300;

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
    /// cluster-wide entries are stored with the default project's id.
    #[since(3)]
    pub is_of_project: bool,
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
            Principal::Guest { share, guest } => format!("guest {guest} of {share}"),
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
        let mut text = String::new();
        for field in fields {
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

    /// The numbers of the entries at which the hash chain is broken.
    pub fn broken_seals(&self) -> Vec<u64> {
        let mut broken = Vec::new();
        let mut previous: Option<&Arc<Entry>> = None;
        for entry in self.audit_log.values() {
            if let Some(previous) = previous
                && (entry.number != previous.number + 1
                    || entry.seal != entry.sealed(&previous.seal))
            {
                broken.push(entry.number);
            }
            previous = Some(entry);
        }
        broken
    }

    pub(crate) fn write_audit_log(
        &mut self,
        context: &mut Context,
        who: Principal,
        mut authorization: Authorization,
    ) {
        let Some(action) = authorization
            .action
            .filter(|action| action.since() <= self.level)
        else {
            return;
        };
        crate::limits::cut(&mut authorization.subject, SUBJECT_MAX_BYTES);
        self.write_entry(context, who, &authorization, authorization.project, action);
        if self.level.has_detailed_audit_log() {
            for (project, action) in &authorization.also {
                self.write_entry(context, who, &authorization, *project, *action);
            }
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
        let last = self.audit_log.last_key_value();
        let (number, previous) = last
            .map_or((1, BlobHash::from_bytes([0; 32])), |(last, entry)| {
                (last + 1, entry.seal)
            });

        let mut entry = Entry {
            number,
            at: context.at,
            who,
            action: action.name().to_owned(),
            subject: authorization.subject.clone(),
            project,
            video: authorization.video,
            seal: previous,
            is_of_project: authorization.is_of_project && self.level.has_detailed_audit_log(),
        };
        entry.seal = entry.sealed(&previous);
        self.audit_log.insert(number, Arc::new(entry));
        while self.audit_log.len() > ENTRIES_MAX {
            self.audit_log.pop_first();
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
                let kept = self
                    .audit_log
                    .split_off(&last.saturating_add(1).min(newest));
                if std::mem::replace(&mut *self.audit_log, kept).is_empty() {
                    return Ok(Reply::Already);
                }
            }
            AuditCommand::Backup | AuditCommand::Keys => {}
        }
        Ok(Reply::Done)
    }
}
