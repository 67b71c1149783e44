//! Sends email through the SMTP server configured in `cluster.toml`.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use lettre::message::header::{HeaderName, HeaderValue};
use lettre::message::{Mailbox, MultiPart};
use lettre::transport::smtp;
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Tls, TlsParameters};
use lettre::transport::smtp::extension::ClientId;
use lettre::transport::smtp::response::Category;
use lettre::{Address, AsyncSmtpTransport, AsyncTransport as _, Message, Tokio1Executor};
use node_base::config::{Mail, MailTls, WebOrigin};
use node_base::runtime;

/// Timeout for each response from the server.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(20);

type Server = AsyncSmtpTransport<Tokio1Executor>;

/// Sends email. Cheap to clone.
#[derive(Clone)]
pub struct Mailer {
    settings: Arc<Mail>,
    /// The password, if it is not in a file.
    password: Option<Arc<str>>,
    /// URL of the web UI, which is the base of all links.
    page: WebOrigin,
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
pub struct Email {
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

#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The server rejected this email, but may accept others.
    #[error("the mail server rejected the email: {0:#}")]
    Refused(#[source] smtp::Error),
    /// No email can be sent at the moment.
    #[error("cannot send email: {0:#}")]
    Unavailable(#[from] anyhow::Error),
}

impl Mailer {
    /// Creates a mailer. Returns `None` if no mail server is configured, or no public URL for the
    /// links. `password` is used if the settings name no password file.
    pub fn new(
        settings: &Mail,
        password: Option<String>,
        page: Option<&WebOrigin>,
    ) -> Option<Self> {
        settings.address()?;
        Some(Self {
            settings: Arc::new(settings.clone()),
            password: password.map(Arc::from),
            page: page?.clone(),
        })
    }

    pub(crate) fn digest_hour(&self) -> u8 {
        self.settings.digest_hour
    }

    /// URL of the web UI.
    pub fn page(&self) -> &str {
        self.page.as_str()
    }

    pub async fn send(&self, letter: Email) -> Result<(), Error> {
        let message = self.message(letter)?;
        let sent = self.server().await?.send(message).await;
        sent.map(drop).map_err(|error| {
            let category = error.status().map(|code| code.category);
            if category == Some(Category::MailSystem) {
                Error::Refused(error)
            } else {
                Error::Unavailable(plain(error))
            }
        })
    }

    /// Connects and authenticates to the server without sending anything.
    ///
    /// # Errors
    /// The server is unreachable or rejects the cluster.
    pub async fn check(&self) -> anyhow::Result<()> {
        let server = self.server().await?;
        let is_ready = server.test_connection().await.map_err(plain)?;
        anyhow::ensure!(is_ready, "it did not respond as an SMTP server");
        Ok(())
    }

    async fn server(&self) -> anyhow::Result<Server> {
        let mailer = self.clone();
        // This blocks while it reads the system's certificates and the password file.
        runtime::blocking(move || mailer.open()).await
    }

    fn open(&self) -> anyhow::Result<Server> {
        let (host, port) = self
            .settings
            .address()
            .context("no mail server is configured")?;
        let encryption = || TlsParameters::new(host.to_owned());
        let tls = match self.settings.tls {
            MailTls::Starttls => Tls::Required(encryption()?),
            MailTls::Tls => Tls::Wrapper(encryption()?),
            MailTls::None => Tls::None,
        };
        let mut server = Server::builder_dangerous(host)
            .port(port)
            .tls(tls)
            .hello_name(ClientId::Domain(self.domain().to_owned()))
            .timeout(Some(RESPONSE_TIMEOUT));
        if !self.settings.user.is_empty() {
            let credentials = Credentials::new(self.settings.user.clone(), self.password()?);
            server = server.credentials(credentials);
        }
        Ok(server.build())
    }

    fn password(&self) -> anyhow::Result<String> {
        let file = &self.settings.password_file;
        if file.is_empty() {
            let password = self.password.as_deref().map(str::to_owned);
            return password
                .context("neither mail.password_file nor REELMESH_MAIL_PASSWORD is set");
        }
        let password = std::fs::read_to_string(file);
        let password =
            password.with_context(|| format!("cannot read mail.password_file {file}"))?;
        Ok(password.trim_end_matches(['\r', '\n']).to_owned())
    }

    /// The web UI's host name, without the port.
    fn domain(&self) -> &str {
        let authority = self.page.authority();
        authority
            .rsplit_once(':')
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

/// Reduces an error to its root cause, such as a refused connection.
fn plain(error: smtp::Error) -> anyhow::Error {
    let error = anyhow::Error::from(error);
    anyhow::anyhow!("{}", error.root_cause())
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
        let page = WebOrigin::try_from("https://reels.example:8443".to_owned()).unwrap();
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
