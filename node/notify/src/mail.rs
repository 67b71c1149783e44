//! Sends notification emails to users. Runs on the leader.
//!
//! A notification stays in the catalogue until it is sent, so the next leader resumes where this
//! one stopped. At worst, an email is sent twice.

use std::collections::BTreeMap;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::notify::NotifyCommand;
use catalog::notify::alert::AlertCommand;
use catalog::playback::Secret;
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use coordinator::raft::leader_task::{self, LeaderTask, Next};
use lettre::Address;
use node_base::authority;
use protocol::id::{MessageId, UserId};
use protocol::time::{Span, Timestamp};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::mail_template;
use super::mailer::{Email, Mailer};
use super::smtp::Error;

/// Interval for polling the queued notifications.
const TICK: Duration = Duration::from_secs(5);
/// Retry delay when the mail server is unavailable.
const UNAVAILABLE_PAUSE: Duration = Duration::from_mins(2);
/// Retry delay after the server rejects an email to one user.
const REFUSED_PAUSE: Span = Span::from_secs(15 * 60);
/// Timeout for sending an invitation.
const INVITATION_TIMEOUT: Duration = Duration::from_secs(10);
/// An email that is still rejected after this long is dropped, as mail servers do.
const GIVEN_UP_AFTER: Span = Span::from_secs(3 * 86_400);

/// The next email for a user.
#[derive(Debug)]
struct Outgoing {
    user: UserId,
    due: Timestamp,
    last: MessageId,
    /// `None` if there is nothing left to send.
    letter: Option<Email>,
}

/// Background service that sends the queued notification emails.
#[derive(Debug)]
pub struct Service {
    catalog: Handle,
    mailer: Option<Mailer>,
    /// Users whose email was rejected, and when to retry.
    refused: BTreeMap<UserId, Timestamp>,
    /// When to retry the email about alerts, if it was rejected.
    alerts_again_at: Timestamp,
    warnings: watch::Sender<Vec<String>>,
}

impl LeaderTask for Service {
    type Error = anyhow::Error;
    const NAME: &'static str = "mail";
    const BACKOFF: Option<Duration> = Some(UNAVAILABLE_PAUSE);

    fn next(&self, _: &Handle) -> Next {
        Next::After(TICK)
    }

    async fn step(&mut self, catalog: &Handle) -> anyhow::Result<()> {
        if catalog.is_clock_confirmed() {
            self.send_due(catalog.now()).await?;
        }
        Ok(())
    }
}

impl Service {
    /// Creates the service. Without a mailer, the cluster queues no notifications.
    pub fn new(catalog: Handle, mailer: Option<Mailer>) -> Self {
        Self {
            catalog,
            mailer,
            refused: BTreeMap::new(),
            alerts_again_at: Timestamp::default(),
            warnings: watch::Sender::new(Vec::new()),
        }
    }

    /// The warning for `/readyz` while this node is the leader and can't send email.
    pub fn warnings(&self) -> watch::Receiver<Vec<String>> {
        self.warnings.subscribe()
    }

    /// Sends the queued emails while this node is the leader, until `shutdown`.
    pub async fn run(self, shutdown: CancellationToken) {
        let (catalog, warnings) = (self.catalog.clone(), self.warnings.clone());
        // A former leader sends nothing, so it would never notice that the server is back.
        let clear_unless_leader = async {
            while !shutdown.is_cancelled() {
                tokio::time::sleep(TICK).await;
                if !catalog.is_leader() {
                    warnings.send_replace(Vec::new());
                }
            }
        };
        tokio::select! {
            () = leader_task::run(catalog.clone(), self, shutdown.clone()) => {}
            () = clear_unless_leader => {}
        }
    }

    /// Sends all emails that are due.
    pub async fn send_due(&mut self, now: Timestamp) -> anyhow::Result<()> {
        let is_on = self.mailer.is_some();
        if self.catalog.read(Catalog::has_mail) != is_on {
            let key = Secret(authority::random_secret()?);
            self.propose(NotifyCommand::SetMail { is_on, key }).await?;
        }
        let Some(mailer) = self.mailer.clone() else {
            return Ok(());
        };
        self.send_alerts(&mailer, now).await?;
        self.refused.retain(|_, again_at| *again_at > now);
        for outgoing in due(&self.catalog, &mailer, now) {
            let Outgoing {
                user,
                due,
                last,
                letter,
            } = outgoing;
            if self.refused.contains_key(&user) {
                continue;
            }
            if let Some(letter) = letter {
                match mailer.send(letter).await {
                    Ok(()) => {}
                    Err(Error::Unavailable(error)) => return Err(self.unavailable(error)),
                    Err(error) if now < due + GIVEN_UP_AFTER => {
                        warn!(person = %user, %error, "cannot send an email, will retry");
                        self.refused.insert(user, now + REFUSED_PAUSE);
                        continue;
                    }
                    Err(error) => warn!(person = %user, %error, "cannot send an email, giving up"),
                }
            }
            self.propose(NotifyCommand::Mailed { user, last }).await?;
        }
        self.warnings.send_replace(Vec::new());
        Ok(())
    }

    /// Emails the queued starts and ends of alerts. It is retried only if no recipient got it.
    async fn send_alerts(&mut self, mailer: &Mailer, now: Timestamp) -> anyhow::Result<()> {
        let changes = self.catalog.read(|it| it.unmailed_alerts().to_vec());
        let Some(last) = changes.last().filter(|_| self.alerts_again_at <= now) else {
            return Ok(());
        };
        let recipients = mailer.alert_recipients();
        let mut is_done = recipients.is_empty() || now >= last.at + GIVEN_UP_AFTER;
        for to in recipients {
            let Some(letter) = mail_template::alerts(to, &changes, mailer.page()) else {
                continue;
            };
            match mailer.send(letter).await {
                Ok(()) => is_done = true,
                Err(Error::Unavailable(error)) => return Err(self.unavailable(error)),
                Err(error) => warn!(%error, "cannot send an email about alerts"),
            }
        }
        if !is_done {
            self.alerts_again_at = now + REFUSED_PAUSE;
            return Ok(());
        }
        let mailed = AlertCommand::Mailed { last: last.id };
        self.propose(NotifyCommand::Alert(mailed)).await
    }

    /// Reports in `/readyz` that the mail server is unavailable, and returns `error`.
    fn unavailable(&self, error: anyhow::Error) -> anyhow::Error {
        let reason = format!("{error:#}");
        self.warnings.send_replace(vec![format!(
            "Email can't be sent: {}. Emails stay queued; check [mail] in cluster.toml and run `reelmesh doctor`.",
            reason.trim_end_matches('.')
        )]);
        error
    }

    async fn propose(&self, command: NotifyCommand) -> anyhow::Result<()> {
        self.catalog
            .propose(Caller::Node, Command::Notify(command))
            .await?;
        Ok(())
    }
}

fn due(catalog: &Handle, mailer: &Mailer, now: Timestamp) -> Vec<Outgoing> {
    catalog.read(|catalog| {
        let mails = catalog.mails(mailer.digest_hour());
        let due = mails.filter(|(_, due, _)| *due <= now);
        let due = due.filter_map(|(user, due, notices)| {
            Some(Outgoing {
                user,
                due,
                last: notices.last()?.id,
                letter: mail_template::about(catalog, user, notices, mailer.page()),
            })
        });
        due.collect()
    })
}

/// Whether the user name `name` is an email address.
pub fn reaches(name: &str) -> bool {
    name.parse::<Address>().is_ok()
}

/// Emails a user the link for choosing a password. Returns `false` on failure, which is not fatal
/// because the inviter also gets the link.
pub async fn invite(mailer: &Mailer, to: &str, path: &str) -> bool {
    let Ok(to) = to.parse::<Address>() else {
        return false;
    };
    let id = uuid::Uuid::now_v7().to_string();
    let letter = mail_template::invitation(to, id, path, mailer.page());
    match tokio::time::timeout(INVITATION_TIMEOUT, mailer.send(letter)).await {
        Ok(Ok(())) => return true,
        Ok(Err(error)) => warn!(%error, "cannot send an invitation email"),
        Err(_) => warn!("timed out sending an invitation email"),
    }
    false
}
