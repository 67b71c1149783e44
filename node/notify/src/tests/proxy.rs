//! A mock HTTP proxy that records requests and forwards none.

use node_base::config::Notify;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;
use tokio::sync::mpsc;

use crate::Proxy;

/// `reels:p%41 @ss` in base64.
pub(super) const CREDENTIALS: &str = "Basic cmVlbHM6cCU0MSBAc3M=";

/// Returns the proxy's settings, and the heads of the requests that it receives.
pub(super) async fn start() -> (Option<Proxy>, mpsc::UnboundedReceiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let settings = Notify {
        proxy: format!(
            "http://reels@{}",
            listener.local_addr().expect("an address")
        ),
        ..Notify::default()
    };
    let (sender, heads) = mpsc::unbounded_channel();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let (mut stream, mut head) = (BufReader::new(stream), String::new());
            while stream.read_line(&mut head).await.expect("a line") > 2 {}
            drop(sender.send(head));
            drop(stream.write_all(b"HTTP/1.1 403 Forbidden\r\n\r\n").await);
        }
    });
    (
        Proxy::new(&settings, |_| Some("p%41 @ss".to_owned())),
        heads,
    )
}
