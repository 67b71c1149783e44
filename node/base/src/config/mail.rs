//! `[mail]`: the SMTP server through which the cluster sends email.

use lettre::message::Mailbox;
use serde::{Deserialize, Serialize};

use super::{Error, address};

/// Not serialised if it has only defaults, like the other optional sections.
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
    /// Recipients of alerts.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub alerts_to: Vec<String>,
    /// Replaces the password.
    pub oauth: Option<MailOauth>,
}

/// `[mail.oauth]`: authentication with XOAUTH2 and OAuth client credentials.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct MailOauth {
    /// ID or domain of the Microsoft 365 tenant.
    pub tenant: String,
    /// Token endpoint of another provider, instead of `tenant`.
    pub token_url: String,
    pub client_id: String,
    pub client_secret_file: String,
    pub scope: String,
}

impl Default for MailOauth {
    fn default() -> Self {
        Self {
            tenant: String::new(),
            token_url: String::new(),
            client_id: String::new(),
            client_secret_file: String::new(),
            scope: "https://outlook.office365.com/.default".to_owned(),
        }
    }
}

impl MailOauth {
    /// URL of the token endpoint.
    pub fn endpoint(&self) -> String {
        if self.tenant.is_empty() {
            return self.token_url.clone();
        }
        let tenant = &self.tenant;
        format!("https://login.microsoftonline.com/{tenant}/oauth2/v2.0/token")
    }

    fn check(&self, mail: &Mail) -> Result<(), Error> {
        let is_name = |byte: u8| byte.is_ascii_alphanumeric() || b".-".contains(&byte);
        let (key, problem) = if self.tenant.is_empty() == self.token_url.is_empty() {
            (
                "mail.oauth",
                "set either `tenant` for Microsoft 365, or `token_url` for another provider",
            )
        } else if !self.tenant.bytes().all(is_name) {
            (
                "mail.oauth.tenant",
                "use the tenant's ID or domain, such as \"studio.onmicrosoft.com\"",
            )
        } else if !address::is_secure(&self.endpoint()) {
            ("mail.oauth.token_url", "must be an https:// URL")
        } else if self.client_id.is_empty() {
            (
                "mail.oauth.client_id",
                "is required; copy the client ID from the application that you registered",
            )
        } else if mail.user.is_empty() {
            (
                "mail.user",
                "is required with [mail.oauth]; set it to the address of the mailbox that sends the emails",
            )
        } else if !mail.password_file.is_empty() {
            (
                "mail.password_file",
                "is not used with [mail.oauth]; remove one of them",
            )
        } else {
            return Ok(());
        };
        Err(Error::invalid(key, problem))
    }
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
            alerts_to: Vec::new(),
            oauth: None,
        }
    }
}

impl Mail {
    pub(super) fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// Host and port of the server; `None` if there is none.
    pub fn address(&self) -> Option<(&str, u16)> {
        address::host_and_port(&self.server)
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        if self.digest_hour > 23 {
            return Err(Error::invalid(
                "mail.digest_hour",
                "must be between 0 and 23",
            ));
        }
        let mut recipients = self.alerts_to.iter();
        if let Some(to) = recipients.find(|to| to.parse::<lettre::Address>().is_err()) {
            let problem = format!("{to:?} is not an email address");
            return Err(Error::invalid("mail.alerts_to", problem));
        }
        if self.server.is_empty() {
            return Ok(());
        }
        if self.address().is_none() {
            let problem = address::problem(&self.server, "\"smtp.studio.example:587\"");
            return Err(Error::invalid("mail.server", problem));
        }
        if self.from.parse::<Mailbox>().is_err() {
            let problem = format!(
                "{:?} is not a valid sender; use an email address, such as \"Reels <reels@studio.example>\"",
                self.from
            );
            return Err(Error::invalid("mail.from", problem));
        }
        self.oauth
            .as_ref()
            .map_or(Ok(()), |oauth| oauth.check(self))
    }
}

#[cfg(test)]
mod tests {
    use super::super::Config;
    use super::super::tests::error;

    fn file(user: &str, oauth: &str) -> String {
        format!(
            "[mail]\nserver = \"a.example:587\"\nfrom = \"a@a.example\"\nuser = {user:?}\n[mail.oauth]\n{oauth}"
        )
    }

    #[test]
    fn a_tenant_selects_the_token_endpoint_of_microsoft() {
        let text = file("a@a.example", "tenant = \"a.example\"\nclient_id = \"7\"");
        let config: Config = toml::from_str(&text).unwrap();
        config.check().unwrap();
        assert_eq!(
            config.mail.oauth.unwrap().endpoint(),
            "https://login.microsoftonline.com/a.example/oauth2/v2.0/token"
        );
    }

    #[test]
    fn incomplete_oauth_settings_name_the_key() {
        for (user, oauth, key) in [
            ("a", "client_id = \"7\"", "mail.oauth:"),
            ("a", "tenant = \"a/b\"", "mail.oauth.tenant:"),
            (
                "a",
                "token_url = \"http://a.example\"",
                "mail.oauth.token_url:",
            ),
            ("a", "tenant = \"a\"", "mail.oauth.client_id:"),
            ("", "tenant = \"a\"\nclient_id = \"7\"", "mail.user:"),
        ] {
            let error = error(&file(user, oauth));
            assert!(error.starts_with(key), "{error}");
        }
    }
}
