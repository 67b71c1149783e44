//! `[mail]`: the SMTP server through which the cluster sends email.

use lettre::message::Mailbox;
use serde::{Deserialize, Serialize};

use super::Error;

/// Not serialised if it has only defaults, because older versions reject a file with an unknown
/// section.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Mail {
    /// Host and port. Empty: no email is sent.
    pub server: String,
    /// Sender, such as `Reels <reels@studio.example>`.
    pub from: String,
    /// SMTP user name. Empty: no authentication.
    pub user: String,
    pub password_file: String,
    pub tls: MailTls,
    /// Hour at which daily digests are sent, in UTC.
    pub digest_hour: u8,
}

/// How the connection to the mail server is encrypted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MailTls {
    /// STARTTLS: upgrades a plain connection, usually on port 587.
    #[default]
    Starttls,
    /// Implicit TLS, usually on port 465.
    Tls,
    None,
}

impl Default for Mail {
    fn default() -> Self {
        Self {
            server: String::new(),
            from: String::new(),
            user: String::new(),
            password_file: String::new(),
            tls: MailTls::default(),
            digest_hour: 6,
        }
    }
}

impl Mail {
    pub(super) fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// Host and port of the server; `None` if there is none.
    pub fn address(&self) -> Option<(&str, u16)> {
        let (host, port) = self.server.rsplit_once(':')?;
        Some((host, port.parse().ok()?)).filter(|_| !host.is_empty())
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        if self.digest_hour > 23 {
            return Err(Error::invalid(
                "mail.digest_hour",
                "must be between 0 and 23",
            ));
        }
        if self.server.is_empty() {
            return Ok(());
        }
        if self.address().is_none() {
            let problem = format!(
                "{:?} is not a valid address; use HOST:PORT, such as \"smtp.studio.example:587\"",
                self.server
            );
            return Err(Error::invalid("mail.server", problem));
        }
        if self.from.parse::<Mailbox>().is_err() {
            let problem = format!(
                "{:?} is not a valid sender; use an email address, such as \"Reels <reels@studio.example>\"",
                self.from
            );
            return Err(Error::invalid("mail.from", problem));
        }
        Ok(())
    }
}
