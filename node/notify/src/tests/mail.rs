//! Tests of OAuth and of SMTP errors, against mock mail and token servers.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use axum::Router;
use axum::http::StatusCode;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use node_base::config::{Mail, MailOauth, MailTls, PublicUrl};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;

use super::proxy;
use crate::mailer::{Email, Mailer};
use crate::smtp::Error;

const USER: &str = "reels@studio.example";
const SECRET: &str = "a+b&c";

/// The reply of the mock mail server to one command. The command `.` ends the message.
type Reply = (&'static str, &'static str);
const ACCEPT_ALL: Reply = ("NOOP", "250 ok");

/// Starts a mail server. Returns its address, and the credentials of each `AUTH` command.
async fn mail_server(reply: Reply) -> (String, mpsc::UnboundedReceiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    let (sender, logins) = mpsc::unbounded_channel();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            drop(session(stream, reply, &sender).await);
        }
    });
    (address, logins)
}

async fn session(
    stream: TcpStream,
    reply: Reply,
    logins: &mpsc::UnboundedSender<String>,
) -> std::io::Result<()> {
    let (reader, mut writer) = stream.into_split();
    let mut lines = BufReader::new(reader).lines();
    writer.write_all(b"220 mail.test\r\n").await?;
    let mut is_in_message = false;
    while let Some(line) = lines.next_line().await? {
        if is_in_message && line != "." {
            continue;
        }
        let words: Vec<&str> = line.split(' ').collect();
        if let ["AUTH", _, login] = words[..] {
            let login = STANDARD.decode(login).expect("base64");
            drop(logins.send(String::from_utf8_lossy(&login).into_owned()));
        }
        let text = match words[0] {
            verb if verb == reply.0 => reply.1,
            "EHLO" => "250-mail.test\r\n250 AUTH PLAIN XOAUTH2",
            "AUTH" => "235 ok",
            "DATA" => "354 continue",
            _ => "250 ok",
        };
        is_in_message = text.starts_with("354");
        writer.write_all(format!("{text}\r\n").as_bytes()).await?;
    }
    Ok(())
}

/// Starts a token server that issues the tokens `t0`, `t1` and so on. Returns its URL.
async fn token_server(expires_in: u32) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address");
    let issued = Arc::new(AtomicUsize::new(0));
    let issue = move |form: String| async move {
        let expected = "grant_type=client_credentials&client_id=7&client_secret=a%2Bb%26c\
                        &scope=https%3A%2F%2Foutlook.office365.com%2F.default";
        if form != expected {
            let reason = "AADSTS7000215: Invalid client secret.\r\nTrace ID: 1";
            let json =
                serde_json::json!({ "error": "invalid_client", "error_description": reason });
            return (StatusCode::UNAUTHORIZED, json.to_string());
        }
        let token = format!("t{}", issued.fetch_add(1, Ordering::Relaxed));
        let json = serde_json::json!({ "access_token": token, "expires_in": expires_in });
        (StatusCode::OK, json.to_string())
    };
    let routes = Router::new().fallback(issue);
    tokio::spawn(async move { axum::serve(listener, routes).await });
    format!("http://{address}/token")
}

fn mailer(server: String, token_url: Option<String>, secret: Option<&str>) -> Mailer {
    let settings = Mail {
        server,
        from: USER.to_owned(),
        user: USER.to_owned(),
        tls: MailTls::None,
        oauth: token_url.map(|token_url| MailOauth {
            token_url,
            client_id: "7".to_owned(),
            ..MailOauth::default()
        }),
        ..Mail::default()
    };
    let page = PublicUrl::try_from("https://reels.example".to_owned()).expect("a URL");
    Mailer::new(&settings, secret.map(str::to_owned), Some(&page)).expect("a mailer")
}

fn email() -> Email {
    Email {
        to: "ana@studio.example".parse().expect("an address"),
        id: "1".to_owned(),
        subject: "Comment".to_owned(),
        text: "text".to_owned(),
        html: "<p>text</p>".to_owned(),
        stop: None,
    }
}

#[tokio::test]
async fn a_token_is_reused_until_it_expires_or_is_rejected() {
    for (expires_in, reply, tokens) in [
        (3599, ACCEPT_ALL, ["t0", "t0"]),
        (30, ACCEPT_ALL, ["t0", "t1"]),
        (
            3599,
            ("AUTH", "535 5.7.3 Authentication unsuccessful"),
            ["t0", "t1"],
        ),
    ] {
        let (server, mut logins) = mail_server(reply).await;
        let mailer = mailer(server, Some(token_server(expires_in).await), Some(SECRET));
        for token in tokens {
            let sent = mailer.send(email()).await;
            assert_eq!(sent.is_ok(), reply == ACCEPT_ALL, "{sent:?}");
            let expected = format!("user={USER}\x01auth=Bearer {token}\x01\x01");
            assert_eq!(logins.try_recv().unwrap(), expected);
        }
    }
}

#[tokio::test]
async fn a_failed_token_request_is_explained() {
    let (server, _) = mail_server(ACCEPT_ALL).await;
    let url = token_server(3599).await;
    for (secret, reason) in [
        (
            Some("wrong"),
            "status 401: AADSTS7000215: Invalid client secret.",
        ),
        (
            None,
            "neither mail.oauth.client_secret_file nor REELMESH_MAIL_CLIENT_SECRET is set",
        ),
    ] {
        let mailer = mailer(server.clone(), Some(url.clone()), secret);
        let error = mailer.check().await.unwrap_err().to_string();
        assert_eq!(
            error,
            format!("cannot get an OAuth token from {url}: {reason}")
        );
        assert!(matches!(
            mailer.send(email()).await,
            Err(Error::Unavailable(_))
        ));
    }
}

#[tokio::test]
async fn the_token_request_uses_the_proxy() {
    let (server, _) = mail_server(ACCEPT_ALL).await;
    let (proxy, mut heads) = proxy::start().await;
    let url = "https://login.test/token".to_owned();
    let mailer = mailer(server, Some(url), Some(SECRET)).through(proxy);
    let error = mailer.check().await.unwrap_err().to_string();
    assert!(error.ends_with("(through the proxy 127.0.0.1)"), "{error}");
    let head = heads.try_recv().unwrap();
    assert!(head.starts_with("CONNECT login.test:443 "), "{head}");
}

#[tokio::test]
async fn only_a_rejected_recipient_or_message_counts_against_an_email() {
    for (command, reply, is_refused) in [
        ("EHLO", "554 5.7.1 Not from this network", false),
        (
            "AUTH",
            "550 5.7.30 Basic authentication is not supported",
            false,
        ),
        ("AUTH", "454 4.7.0 Temporary authentication failure", false),
        ("MAIL", "550 5.7.1 Not your address", false),
        (
            "RCPT",
            "553 5.7.1 <a>: Sender address rejected: not owned",
            false,
        ),
        (
            ".",
            "554 5.2.252 Not allowed to send as this address",
            false,
        ),
        (".", "550 5.4.5 Daily user sending limit exceeded", false),
        ("RCPT", "550 5.1.1 No such mailbox", true),
        ("RCPT", "452 4.2.2 Mailbox full", true),
        (".", "552 5.3.4 Message too big", true),
    ] {
        let (server, _) = mail_server((command, reply)).await;
        let mailer = mailer(server, None, Some(SECRET));
        let error = mailer.send(email()).await.unwrap_err();
        assert_eq!(matches!(error, Error::Refused(_)), is_refused, "{error}");
        let error = error.to_string();
        assert!(error.contains(&reply[4..]), "{error}");
        assert_eq!(error.contains("[mail.oauth]"), reply.contains("5.7.30"));
    }
}
