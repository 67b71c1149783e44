//! Pure: the alerts that are firing. They are stored so that each start and end is announced once,
//! whichever node is the leader.

use std::collections::BTreeMap;

use protocol::Record;
use protocol::cluster::alert::Alert;
use protocol::id::{MessageId, ProjectId};
use protocol::time::Timestamp;

use super::NotifyRecord;
use super::event::{Event, EventDetail};
use super::mail::NOTICES_MAX;
use crate::Catalog;
use crate::context::Context;
use crate::outcome::Reply;

/// Proposed by the leader. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum AlertCommand {
    Start(Box<Alert>) = 0,
    End {
        name: String,
        subject: String,
    } = 1,
    /// Records that the changes up to `last` were emailed, or have no recipients.
    Mailed {
        last: MessageId,
    } = 2,
}

/// The start or the end of an alert, queued for the next email.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct AlertChange {
    pub id: MessageId,
    pub at: Timestamp,
    pub alert: Alert,
    pub has_ended: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct AlertTables {
    /// By name and subject.
    firing: BTreeMap<(String, String), Alert>,
    /// Oldest first.
    pub(super) unmailed: Vec<AlertChange>,
}

impl AlertTables {
    pub(super) fn records(&self) -> impl Iterator<Item = NotifyRecord> {
        let firing = self.firing.values().cloned().map(Box::new);
        let unmailed = self.unmailed.iter().cloned().map(Box::new);
        firing
            .map(NotifyRecord::Alert)
            .chain(unmailed.map(NotifyRecord::AlertChange))
    }

    pub(super) fn insert(&mut self, alert: Alert) {
        let key = (alert.name.clone(), alert.subject.clone());
        self.firing.insert(key, alert);
    }
}

impl Catalog {
    pub fn firing_alerts(&self) -> impl Iterator<Item = &Alert> {
        self.notify.alerts.firing.values()
    }

    pub fn unmailed_alerts(&self) -> &[AlertChange] {
        &self.notify.alerts.unmailed
    }

    pub(super) fn change_alert(&mut self, context: &mut Context, command: AlertCommand) -> Reply {
        let tables = &mut self.notify.alerts;
        match command {
            AlertCommand::Start(alert) => {
                let key = (alert.name.clone(), alert.subject.clone());
                if tables.firing.contains_key(&key) {
                    return Reply::Already;
                }
                tables.firing.insert(key, Alert::clone(&alert));
                self.announce_alert(context, *alert, false);
            }
            AlertCommand::End { name, subject } => {
                let Some(alert) = tables.firing.remove(&(name, subject)) else {
                    return Reply::Already;
                };
                self.announce_alert(context, alert, true);
            }
            AlertCommand::Mailed { last } => {
                let Some(index) = tables.unmailed.iter().position(|it| it.id == last) else {
                    return Reply::Already;
                };
                tables.unmailed.drain(..=index);
            }
        }
        Reply::Done
    }

    fn announce_alert(&mut self, context: &mut Context, alert: Alert, has_ended: bool) {
        if self.has_mail() {
            let unmailed = &mut self.notify.alerts.unmailed;
            unmailed.push(AlertChange {
                id: context.message_id(),
                at: context.at,
                alert: alert.clone(),
                has_ended,
            });
            if unmailed.len() > NOTICES_MAX {
                unmailed.remove(0);
            }
        }
        let event = Event {
            at: context.at,
            project: ProjectId::LIBRARY,
            video: None,
            subject: alert.summary.clone(),
            author: String::new(),
            what: EventDetail::Alert {
                alert: Box::new(alert),
                has_ended,
            },
        };
        self.dispatch_event(context, event);
    }
}
