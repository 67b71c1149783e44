//! A minimal SMTP server on loopback, for tests.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use parking_lot::Mutex;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;

/// The credentials that the server accepts.
pub(super) const USER: &str = "reels";
pub(super) const PASSWORD: &str = "correct horse";

pub(super) struct MailServer {
    pub(super) port: u16,
    /// Recipient addresses that the server rejects.
    pub(super) refuses: Arc<Mutex<BTreeSet<String>>>,
    taken: mpsc::UnboundedReceiver<ReceivedMail>,
}

/// An email that the server has accepted.
#[derive(Debug)]
pub(super) struct ReceivedMail {
    pub(super) to: String,
    pub(super) headers: String,
    pub(super) body: String,
}

impl MailServer {
    pub(super) async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let refuses = Arc::<Mutex<BTreeSet<String>>>::default();
        let (sender, taken) = mpsc::unbounded_channel();
        let refused = Arc::clone(&refuses);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                // Ignore errors: a client can disconnect at any time.
                drop(serve(stream, &refused, &sender).await);
            }
        });
        Self {
            port,
            refuses,
            taken,
        }
    }

    /// Waits for the next email, and returns it before the client learns that it was accepted.
    pub(super) async fn next(&mut self) -> ReceivedMail {
        self.taken.recv().await.unwrap()
    }

    /// Returns the emails received since the last call.
    pub(super) fn taken(&mut self) -> Vec<ReceivedMail> {
        std::iter::from_fn(|| self.taken.try_recv().ok()).collect()
    }
}

/// Serves one client, which must authenticate first.
async fn serve(
    stream: TcpStream,
    refuses: &Mutex<BTreeSet<String>>,
    taken: &mpsc::UnboundedSender<ReceivedMail>,
) -> io::Result<()> {
    let mut stream = BufReader::new(stream);
    let login = STANDARD.encode(format!("\0{USER}\0{PASSWORD}"));
    let (mut is_signed_in, mut to) = (false, String::new());
    stream.write_all(b"220 mail.test\r\n").await?;
    loop {
        let line = line(&mut stream).await?;
        let (verb, rest) = line.split_once([' ', ':']).unwrap_or((&line, ""));
        let answer = match verb {
            "" => return Ok(()),
            "QUIT" => return stream.write_all(b"221 bye\r\n").await,
            "EHLO" => "250-mail.test\r\n250 AUTH PLAIN",
            "AUTH" => {
                is_signed_in = rest == format!("PLAIN {login}");
                if is_signed_in {
                    "235 welcome"
                } else {
                    "535 5.7.8 wrong password"
                }
            }
            "MAIL" if !is_signed_in => "530 5.7.0 sign in first",
            "RCPT" => {
                let address = rest.trim_start_matches("TO:").trim_matches(['<', '>']);
                to = address.to_owned();
                if refuses.lock().contains(&to) {
                    "550 5.1.1 no such mailbox"
                } else {
                    "250 known"
                }
            }
            "DATA" => {
                stream.write_all(b"354 go on\r\n").await?;
                let mail = data(&mut stream).await?;
                let (headers, body) = mail.split_once("\r\n\r\n").unwrap_or((&mail, ""));
                drop(taken.send(ReceivedMail {
                    to: to.clone(),
                    // Unfold long header lines.
                    headers: headers.replace("\r\n ", " "),
                    body: body.to_owned(),
                }));
                "250 taken"
            }
            _ => "250 fine",
        };
        stream.write_all(format!("{answer}\r\n").as_bytes()).await?;
    }
}

async fn line(stream: &mut BufReader<TcpStream>) -> io::Result<String> {
    let mut line = String::new();
    stream.read_line(&mut line).await?;
    Ok(line.trim_end().to_owned())
}

/// Reads the message up to the terminating `.` line, and removes soft line breaks (RFC 2045, 6.7).
async fn data(stream: &mut BufReader<TcpStream>) -> io::Result<String> {
    let mut text = String::new();
    while !text.ends_with("\r\n.\r\n") {
        if stream.read_line(&mut text).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    }
    Ok(text.replace("=\r\n", "").replace("=3D", "="))
}
