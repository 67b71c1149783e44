//! Sends email through the SMTP server configured in `cluster.toml`.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use lettre::message::header::{HeaderName, HeaderValue};
use lettre::message::{Mailbox, MultiPart};
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS, Mechanism};
use lettre::transport::smtp::client::{AsyncSmtpConnection, TlsParameters};
use lettre::transport::smtp::extension::ClientId;
use lettre::{Address, Message};
use node_base::config::{Mail, MailOauth, MailTls, PublicUrl};
use node_base::runtime;
use tokio::time::timeout;

use super::http::Proxy;
use super::oauth::{self, TokenCache};
use super::secret::Source;
use super::smtp::{self, Error, plain};

/// Timeout for each of: connecting, authenticating, and sending an email.
const STEP_TIMEOUT: Duration = Duration::from_secs(30);
/// Timeout for the response to `QUIT`.
const QUIT_TIMEOUT: Duration = Duration::from_secs(2);
const PASSWORD_VARIABLE: &str = "REELMESH_MAIL_PASSWORD";

/// Sends email. Cheap to clone.
#[derive(Clone)]
pub struct Mailer {
    settings: Arc<Mail>,
    /// The password or OAuth client secret, if it is not in a file.
    secret: Option<Arc<str>>,
    token: Arc<TokenCache>,
    proxy: Option<Proxy>,
    /// URL of the web UI, which is the base of all links.
    page: PublicUrl,
}

impl fmt::Debug for Mailer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut mailer = f.debug_struct("Mailer");
        mailer.field("server", &self.settings.server);
        mailer.finish_non_exhaustive()
    }
}

/// An email to one user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Email {
    pub to: Address,
    /// The `Message-ID`. It is the same for the same content, so that mail clients can hide
    /// duplicates.
    pub id: String,
    pub subject: String,
    pub text: String,
    pub html: String,
    /// The one-click unsubscribe URL (RFC 8058).
    pub stop: Option<String>,
}

impl Mailer {
    /// Creates a mailer. Returns `None` if no mail server is configured, or no public URL for the
    /// links. `secret` is the value of [`Self::secret_variable`].
    pub fn new(settings: &Mail, secret: Option<String>, page: Option<&PublicUrl>) -> Option<Self> {
        settings.address()?;
        Some(Self {
            settings: Arc::new(settings.clone()),
            secret: secret.map(Arc::from),
            token: Arc::default(),
            proxy: None,
            page: page?.clone(),
        })
    }

    /// The environment variable with the password or client secret, if the settings name no file.
    pub const fn secret_variable(settings: &Mail) -> &'static str {
        if settings.oauth.is_some() {
            oauth::SECRET_VARIABLE
        } else {
            PASSWORD_VARIABLE
        }
    }

    /// Requests OAuth tokens through `proxy`.
    #[must_use]
    pub fn through(self, proxy: Option<Proxy>) -> Self {
        Self { proxy, ..self }
    }

    pub(crate) fn digest_hour(&self) -> u8 {
        self.settings.digest_hour
    }

    pub(crate) fn alert_recipients(&self) -> Vec<Address> {
        let recipients = self.settings.alerts_to.iter();
        recipients.filter_map(|to| to.parse().ok()).collect()
    }

    /// URL of the web UI.
    pub fn page(&self) -> &str {
        self.page.as_str()
    }

    pub(crate) async fn send(&self, letter: Email) -> Result<(), Error> {
        let message = self.message(letter)?;
        let mut server = self.open().await?;
        let sent = timeout(STEP_TIMEOUT, smtp::send(&mut server, &message)).await;
        close(server).await;
        sent.map_err(timed_out)?
    }

    /// Connects and authenticates to the server without sending anything.
    ///
    /// # Errors
    /// The server is unreachable or rejects the cluster.
    pub async fn check(&self) -> anyhow::Result<()> {
        close(self.open().await?).await;
        Ok(())
    }

    /// Returns an authenticated connection.
    async fn open(&self) -> anyhow::Result<AsyncSmtpConnection> {
        if self.settings.user.is_empty() {
            return self.connect().await;
        }
        if let Some(oauth) = &self.settings.oauth {
            return self.open_with_token(oauth).await;
        }
        let mailer = self.clone();
        let password = runtime::blocking(move || mailer.password()).await?;
        let server = self.connect().await?;
        let opened = self
            .authenticate(server, DEFAULT_MECHANISMS, password)
            .await;
        opened.map_err(|error| {
            let text = error.to_string();
            // Microsoft 365 responds with these codes if password authentication is disabled.
            if text.contains("5.7.30") || text.contains("5.7.139") {
                anyhow::anyhow!(
                    "{text} (if the server no longer accepts passwords, configure [mail.oauth])"
                )
            } else {
                error
            }
        })
    }

    async fn open_with_token(&self, oauth: &MailOauth) -> anyhow::Result<AsyncSmtpConnection> {
        let (secret, proxy) = (self.secret.as_deref(), self.proxy.as_ref());
        let token = self.token.get(oauth, secret, proxy).await?;
        let server = self.connect().await?;
        let opened = self
            .authenticate(server, &[Mechanism::Xoauth2], token)
            .await;
        if opened.is_err() {
            // The token may be revoked, or older than a permission that was granted since.
            self.token.clear().await;
        }
        opened
    }

    async fn authenticate(
        &self,
        mut server: AsyncSmtpConnection,
        mechanisms: &[Mechanism],
        secret: String,
    ) -> anyhow::Result<AsyncSmtpConnection> {
        let user = &self.settings.user;
        let credentials = Credentials::new(user.clone(), secret);
        let reply = timeout(STEP_TIMEOUT, server.auth(mechanisms, &credentials)).await;
        if let Err(error) = reply.map_err(timed_out)? {
            close(server).await;
            anyhow::bail!("cannot authenticate as {user}: {}", plain(error));
        }
        Ok(server)
    }

    async fn connect(&self) -> anyhow::Result<AsyncSmtpConnection> {
        let address = self.settings.address();
        let (host, port) = address.context("no mail server is configured")?;
        let (implicit, upgrade) = match self.settings.tls {
            MailTls::Starttls => (None, Some(tls_parameters(host).await?)),
            MailTls::Tls => (Some(tls_parameters(host).await?), None),
            MailTls::None => (None, None),
        };
        let name = ClientId::Domain(self.domain().to_owned());
        // Boxed, because the futures of TLS connections are large.
        let connect = Box::pin(async {
            let address = (host.to_owned(), port);
            let mut server =
                AsyncSmtpConnection::connect_tokio1(address, None, &name, implicit, None).await?;
            if let Some(parameters) = upgrade {
                server.starttls(parameters, &name).await?;
            }
            Ok(server)
        });
        let connected = timeout(STEP_TIMEOUT, connect).await.map_err(timed_out)?;
        connected.map_err(plain)
    }

    fn password(&self) -> anyhow::Result<String> {
        let password = Source {
            key: "mail.password_file",
            file: &self.settings.password_file,
            variable: PASSWORD_VARIABLE,
            value: self.secret.as_deref(),
        };
        password.read()
    }

    /// The web UI's host name, without the port.
    fn domain(&self) -> &str {
        let authority = self.page.authority();
        authority
            .rsplit_once(':')
            .filter(|(_, port)| !port.ends_with(']'))
            .map_or(authority, |(host, _)| host)
    }

    fn message(&self, letter: Email) -> anyhow::Result<Message> {
        let Email {
            to,
            id,
            subject,
            text,
            html,
            stop,
        } = letter;
        // The subject contains file and user names, in which a newline could inject a header.
        let subject = subject.replace(char::is_control, " ");
        let mut message = Message::builder()
            .from(self.settings.from.parse::<Mailbox>()?)
            .to(Mailbox::new(None, to))
            .message_id(Some(format!("<{id}@{}>", self.domain())))
            .subject(subject)
            .multipart(MultiPart::alternative_plain_html(text, html))?;
        let mut add = |name: &'static str, value: String| {
            let name = HeaderName::new_from_ascii_str(name);
            message
                .headers_mut()
                .insert_raw(HeaderValue::new(name, value));
        };
        // Suppresses out-of-office replies (RFC 3834).
        add("Auto-Submitted", "auto-generated".to_owned());
        if let Some(stop) = stop {
            add("List-Unsubscribe", format!("<{stop}>"));
            add(
                "List-Unsubscribe-Post",
                "List-Unsubscribe=One-Click".to_owned(),
            );
        }
        Ok(message)
    }
}

async fn tls_parameters(host: &str) -> anyhow::Result<TlsParameters> {
    let host = host.to_owned();
    // This blocks while it reads the system's certificates.
    runtime::blocking(move || TlsParameters::new(host).map_err(anyhow::Error::from)).await
}

async fn close(mut server: AsyncSmtpConnection) {
    timeout(QUIT_TIMEOUT, server.abort())
        .await
        .unwrap_or_default();
}

fn timed_out(_: tokio::time::error::Elapsed) -> anyhow::Error {
    anyhow::anyhow!("no response within {} seconds", STEP_TIMEOUT.as_secs())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_feed_in_a_title_adds_no_header() {
        let settings = Mail {
            server: "127.0.0.1:25".to_owned(),
            from: "Reels <reels@studio.example>".to_owned(),
            ..Mail::default()
        };
        let page = PublicUrl::try_from("https://reels.example:8443".to_owned()).unwrap();
        let mailer = Mailer::new(&settings, None, Some(&page)).unwrap();
        let letter = Email {
            to: "ana@studio.example".parse().unwrap(),
            id: "1".to_owned(),
            subject: "cut\r\nBcc: eve@evil.example\n\nhello".to_owned(),
            text: "text".to_owned(),
            html: "<p>text</p>".to_owned(),
            stop: Some("https://reels.example/stop".to_owned()),
        };
        let message = mailer.message(letter).unwrap().formatted();
        let message = String::from_utf8(message).unwrap();
        let (headers, _) = message.split_once("\r\n\r\n").unwrap();
        let lines = headers.lines().filter(|line| !line.starts_with(' '));
        let mut names: Vec<&str> = lines.map(|line| line.split(':').next().unwrap()).collect();
        names.sort_unstable();
        let expected = [
            "Auto-Submitted",
            "Content-Type",
            "Date",
            "From",
            "List-Unsubscribe",
            "List-Unsubscribe-Post",
            "MIME-Version",
            "Message-ID",
            "Subject",
            "To",
        ];
        assert_eq!(names, expected, "{headers}");
        assert!(
            headers.contains("Message-ID: <1@reels.example>"),
            "{headers}"
        );
    }
}
