//! The SMTP transaction for one email. It tells the rejection of that email from a failure that
//! affects all of them.

use lettre::Message;
use lettre::transport::smtp;
use lettre::transport::smtp::client::AsyncSmtpConnection;
use lettre::transport::smtp::commands::{Data, Mail, Rcpt};
use lettre::transport::smtp::extension::{Extension, MailBodyParameter, MailParameter};
use lettre::transport::smtp::response::Category;

/// Enhanced status codes (RFC 3463), without their class, that reject the sender or the account.
/// Servers often report these only after `RCPT TO` or `DATA`.
const SENDER_CODES: [&str; 14] = [
    // The sender's address or domain is not valid.
    "1.7", "1.8", // Authentication is required, has failed or is disabled.
    "7.8", "7.9", "7.30", "7.57", "7.139",
    // Microsoft 365: the account can't send as this address, or the tenant is blocked.
    "2.252", "7.60", "7.705", "7.708", "7.750",
    // The daily limits of Microsoft 365 and Gmail.
    "1.90", "4.5",
];

/// The same rejections from servers that report them with a general code, in lower case.
const SENDER_PHRASES: [&str; 5] = [
    "sender address rejected",
    "sender verify failed",
    "client host rejected",
    "sendasdenied",
    "submissionquotaexceeded",
];

#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    /// The server rejected this email, but may accept others.
    #[error("the mail server rejected the email: {0}")]
    Refused(String),
    /// No email can be sent at the moment.
    #[error("cannot send email: {0:#}")]
    Unavailable(#[from] anyhow::Error),
}

/// Sends `message` over a connection that is already authenticated.
pub(crate) async fn send(server: &mut AsyncSmtpConnection, message: &Message) -> Result<(), Error> {
    let (envelope, bytes) = (message.envelope(), message.formatted());
    let mut parameters = Vec::new();
    let mut addresses = envelope.to().iter().chain(envelope.from());
    if addresses.any(|address| !address.to_string().is_ascii()) {
        if !server
            .server_info()
            .supports_feature(Extension::SmtpUtfEight)
        {
            let reason = "it does not support non-ASCII addresses (SMTPUTF8)";
            return Err(Error::Refused(reason.to_owned()));
        }
        parameters.push(MailParameter::SmtpUtfEight);
    }
    if !bytes.is_ascii() {
        parameters.push(MailParameter::Body(MailBodyParameter::EightBitMime));
    }
    let sender = Mail::new(envelope.from().cloned(), parameters);
    server.command(sender).await.map_err(plain)?;
    for to in envelope.to() {
        let recipient = Rcpt::new(to.clone(), Vec::new());
        server.command(recipient).await.map_err(classify)?;
    }
    server.command(Data).await.map_err(classify)?;
    server.message(&bytes).await.map(drop).map_err(classify)
}

/// Classifies an error that follows `MAIL FROM`.
fn classify(error: smtp::Error) -> Error {
    let category = error.status().map(|code| code.category);
    let reply = error.to_string();
    if category == Some(Category::MailSystem) && !rejects_sender(&reply) {
        Error::Refused(reply)
    } else {
        Error::Unavailable(plain(error))
    }
}

fn rejects_sender(reply: &str) -> bool {
    let reply = reply.to_lowercase();
    let words = reply.split_whitespace();
    let mut codes = words.filter_map(|word| word.strip_prefix(['4', '5'])?.strip_prefix('.'));
    codes
        .next()
        .is_some_and(|code| SENDER_CODES.contains(&code))
        || SENDER_PHRASES.iter().any(|phrase| reply.contains(phrase))
}

/// Reduces an error to its root cause, such as a refused connection.
pub(crate) fn plain(error: smtp::Error) -> anyhow::Error {
    let error = anyhow::Error::from(error);
    anyhow::anyhow!("{}", error.root_cause())
}
