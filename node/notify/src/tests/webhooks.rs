//! Tests of webhook delivery, against receivers on loopback.
//!
//! A fake resolver maps the test names to loopback. Tests in which a message must arrive also
//! replace the address check.

use std::collections::VecDeque;
use std::io;
use std::net::IpAddr;
use std::sync::{Arc, Mutex};

use axum::Router;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use catalog::access::caller::Caller;
use catalog::notify::webhook::{Answer, CreateWebhook, DeliveryState, TargetUrl};
use catalog::playback::Secret;
use futures::future::BoxFuture;
use protocol::id::NodeId;
use protocol::time::{Span, Timestamp};
use protocol::webhook::{EventKind, Format};
use tokio::net::TcpListener;
use tokio::sync::mpsc;

use super::proxy;
use crate::webhook_target::{self, Refused};
use crate::*;

/// A request that arrived at a receiver.
struct ReceivedRequest {
    headers: HeaderMap,
    body: String,
}

/// A receiver's responses, in order, each with its `Location` or `Retry-After` header. After these
/// it responds with 204.
type Answers = Arc<Mutex<VecDeque<(StatusCode, String)>>>;

struct Receiver {
    port: u16,
    got: mpsc::UnboundedReceiver<ReceivedRequest>,
}

impl Receiver {
    async fn start(address: &str, answers: &[(StatusCode, String)]) -> Self {
        let listener = TcpListener::bind((address, 0)).await.unwrap();
        let port = listener.local_addr().unwrap().port();
        Self::serve(listener, port, answers)
    }

    fn serve(listener: TcpListener, port: u16, answers: &[(StatusCode, String)]) -> Self {
        let (sender, got) = mpsc::unbounded_channel();
        let answers: Answers = Arc::new(Mutex::new(answers.iter().cloned().collect()));
        let take =
            |State((sender, answers)): State<(mpsc::UnboundedSender<ReceivedRequest>, Answers)>,
             headers: HeaderMap,
             body: String| async move {
                drop(sender.send(ReceivedRequest { headers, body }));
                let next = answers.lock().unwrap().pop_front();
                let (status, value) = next.unwrap_or((StatusCode::NO_CONTENT, String::new()));
                let name = if status.is_redirection() {
                    header::LOCATION
                } else {
                    header::RETRY_AFTER
                };
                (status, [(name, value)])
            };
        let routes = Router::new().fallback(take).with_state((sender, answers));
        tokio::spawn(async move { axum::serve(listener, routes).await });
        Self { port, got }
    }

    async fn next(&mut self) -> ReceivedRequest {
        self.got.recv().await.unwrap()
    }

    fn is_untouched(&mut self) -> bool {
        self.got.try_recv().is_err()
    }
}

/// A sender that resolves every name to `address`.
fn sender(
    address: &'static str,
    check: impl Fn(IpAddr, &[IpAddr]) -> Result<(), Refused> + Send + Sync + 'static,
) -> Sender {
    let lookup = move |_: String| -> BoxFuture<'static, io::Result<Vec<IpAddr>>> {
        Box::pin(async move { Ok(vec![address.parse().unwrap()]) })
    };
    Sender::with(Arc::new(Vec::new), Arc::new(lookup), Arc::new(check))
}

fn webhook_id() -> WebhookId {
    WebhookId::derived(Timestamp::from_millis(1), 1, 1)
}

async fn propose(catalog: &Handle, command: NotifyCommand) {
    let command = Command::Notify(command);
    catalog.propose(Caller::Node, command).await.unwrap();
}

/// A catalogue with a webhook at `url` and one queued message.
async fn catalog_with_message(url: String) -> Handle {
    let catalog = Handle::in_memory(NodeId(1));
    let webhook = webhook_id();
    let create = NotifyCommand::CreateWebhook(Box::new(CreateWebhook {
        webhook,
        url: TargetUrl(url),
        kinds: EventKind::ALL.into(),
        project: None,
        format: Format::Standard,
        secret: Secret([7; 32]),
        alerts: false,
    }));
    propose(&catalog, create).await;
    propose(&catalog, NotifyCommand::Test { webhook }).await;
    catalog
}

/// Runs the service until the message has a response.
async fn answer(catalog: &Handle, sender: Sender) -> Answer {
    let stop = CancellationToken::new();
    let service = run(catalog.clone(), sender, None, stop.clone());
    let mut changes = catalog.changes();
    let answered = async {
        loop {
            changes.mark_unchanged();
            let answer = catalog.read(|catalog| {
                let last = catalog.deliveries(webhook_id()).next_back().unwrap();
                last.answer.clone()
            });
            if let Some((_, answer)) = answer {
                return answer;
            }
            changes.changed().await.unwrap();
        }
    };
    tokio::select! {
        answer = answered => answer,
        () = service => panic!("the service has ended"),
    }
}

#[tokio::test]
async fn messages_are_signed_with_both_secrets() {
    let mut receiver = Receiver::start("127.0.0.1", &[]).await;
    let catalog = catalog_with_message(format!("http://hooks.test:{}/a?b", receiver.port)).await;
    let (webhook, secret) = (webhook_id(), Secret([8; 32]));
    propose(&catalog, NotifyCommand::ReplaceSecret { webhook, secret }).await;
    let sent = answer(&catalog, sender("127.0.0.1", |_, _| Ok(()))).await;
    assert_eq!(sent, Answer::Status(204));
    let got = receiver.next().await;
    let header = |name: &str| got.headers[name].to_str().unwrap().to_owned();
    let id = header("webhook-id").parse().unwrap();
    let at_secs = header("webhook-timestamp").parse().unwrap();
    let secrets = [Secret([8; 32]), Secret([7; 32])];
    let expected = webhook_payload::signatures(&secrets, id, at_secs, &got.body);
    assert_eq!(header("webhook-signature"), expected);
    assert!(
        got.body.contains("\"type\":\"webhook.test\""),
        "{}",
        got.body
    );
}

#[tokio::test]
async fn nothing_is_sent_to_the_cluster_itself() {
    let mut receiver = Receiver::start("127.0.0.1", &[]).await;
    for host in [
        "hooks.test",
        "127.0.0.1",
        "[::ffff:127.0.0.1]",
        "2130706433",
    ] {
        let catalog = catalog_with_message(format!("http://{host}:{}/", receiver.port)).await;
        let real = sender("127.0.0.1", |address, own| {
            webhook_target::check(address, own, &[])
        });
        let Answer::Error(error) = answer(&catalog, real).await else {
            panic!("{host} got an answer");
        };
        assert!(error.contains("can't be sent to this machine"), "{error}");
    }
    assert!(receiver.is_untouched());
}

#[tokio::test]
async fn a_redirection_is_a_failure() {
    let mut inside = Receiver::start("127.0.0.1", &[]).await;
    let location = format!("http://127.0.0.1:{}/", inside.port);
    let moved = [(StatusCode::TEMPORARY_REDIRECT, location)];
    let mut receiver = Receiver::start("127.0.0.1", &moved).await;
    let catalog = catalog_with_message(format!("http://hooks.test:{}/", receiver.port)).await;
    let sent = answer(&catalog, sender("127.0.0.1", |_, _| Ok(()))).await;
    assert_eq!(sent, Answer::Status(307));
    receiver.next().await;
    assert!(inside.is_untouched());
    let is_failing = catalog.read(|catalog| {
        let webhook = catalog.webhook(webhook_id()).unwrap();
        webhook.failing.is_some()
    });
    assert!(is_failing);
}

/// DNS rebinding: the name is resolved once per connection, and that same address is checked.
#[tokio::test]
async fn a_name_that_changes_is_checked_again() {
    let mut inside = Receiver::start("127.0.0.1", &[]).await;
    // Listen on the same port of 127.0.0.2. It is free, because nothing else uses that address.
    let listener = TcpListener::bind(("127.0.0.2", inside.port)).await;
    let mut outside = Receiver::serve(listener.unwrap(), inside.port, &[]);
    let catalog = catalog_with_message(format!("http://hooks.test:{}/", outside.port)).await;
    let addresses = Arc::new(Mutex::new(VecDeque::from(["127.0.0.2", "127.0.0.1"])));
    let lookup = move |_: String| -> BoxFuture<'static, io::Result<Vec<IpAddr>>> {
        let next = addresses.lock().unwrap().pop_front().unwrap();
        Box::pin(async move { Ok(vec![next.parse().unwrap()]) })
    };
    let check = |address: IpAddr, _: &[IpAddr]| {
        let is_allowed = address.to_string() == "127.0.0.2";
        is_allowed.then_some(()).ok_or(Refused::Never(address))
    };
    let sender = Sender::with(Arc::new(Vec::new), Arc::new(lookup), Arc::new(check));
    let sent = answer(&catalog, sender.clone()).await;
    assert_eq!(sent, Answer::Status(204));
    outside.next().await;
    let webhook = webhook_id();
    propose(&catalog, NotifyCommand::Test { webhook }).await;
    assert!(matches!(answer(&catalog, sender).await, Answer::Error(_)));
    assert!(inside.is_untouched() && outside.is_untouched());
}

#[tokio::test]
async fn the_next_leader_sends_what_the_last_one_did_not_record() {
    let mut receiver = Receiver::start("127.0.0.1", &[]).await;
    let catalog = catalog_with_message(format!("http://hooks.test:{}/", receiver.port)).await;
    let sender = sender("127.0.0.1", |_, _| Ok(()));
    let waiting = catalog.read(|catalog| next(catalog, &BTreeSet::new()));
    let (outgoing, _) = waiting.into_iter().next().unwrap();
    // The first leader dies after the message has arrived.
    let body = catalog.read(|catalog| {
        webhook_payload::body(catalog, &outgoing.event, Format::Standard, None).unwrap()
    });
    let now = catalog.now();
    let sent = sender
        .send(&outgoing.webhook, outgoing.message, body, now)
        .await;
    assert!(sent.answer.is_success());
    answer(&catalog, sender).await;
    let (first, second) = (receiver.next().await, receiver.next().await);
    assert_eq!(first.headers["webhook-id"], second.headers["webhook-id"]);
    assert_eq!(first.body, second.body);
    let state = catalog.read(|catalog| {
        let mut all = catalog.deliveries(webhook_id());
        all.next().unwrap().state
    });
    assert_eq!(state, DeliveryState::Sent);
}

#[tokio::test]
async fn retry_after_extends_the_backoff() {
    let busy = [(StatusCode::TOO_MANY_REQUESTS, "120".to_owned())];
    let receiver = Receiver::start("127.0.0.1", &busy).await;
    let catalog = catalog_with_message(format!("http://hooks.test:{}/", receiver.port)).await;
    let sender = sender("127.0.0.1", |_, _| Ok(()));
    let waiting = || {
        catalog
            .read(|catalog| next(catalog, &BTreeSet::new()))
            .remove(0)
    };
    let before = catalog.now();
    let (_, retry_at) = deliver(&catalog, &sender, None, waiting().0).await;
    let delay = Span::from_secs(120);
    assert!((before + delay..=catalog.now() + delay).contains(&retry_at.unwrap()));
    assert_eq!(next_attempt(waiting().1, retry_at), retry_at);
    assert_eq!(next_attempt(waiting().1, Some(before)), waiting().1);
    let webhook = webhook_id();
    propose(&catalog, NotifyCommand::Test { webhook }).await;
    assert_eq!(next_attempt(waiting().1, retry_at), None);
}

#[tokio::test]
async fn https_uses_the_proxy_even_if_the_name_does_not_resolve() {
    let (proxy, mut heads) = proxy::start().await;
    let lookup = |_: String| -> BoxFuture<'static, io::Result<Vec<IpAddr>>> {
        Box::pin(async { Err(io::ErrorKind::NotFound.into()) })
    };
    let check = |address: IpAddr, own: &[IpAddr]| webhook_target::check(address, own, &[]);
    let sender = Sender::with(Arc::new(Vec::new), Arc::new(lookup), Arc::new(check));
    let catalog = catalog_with_message("https://hooks.test/a".to_owned()).await;
    let Answer::Error(error) = answer(&catalog, sender.through(proxy)).await else {
        panic!("the mock proxy forwards nothing");
    };
    assert!(error.ends_with("(through the proxy 127.0.0.1)"), "{error}");
    let head = heads.try_recv().unwrap();
    assert!(head.starts_with("CONNECT hooks.test:443 "), "{head}");
    assert!(head.contains(proxy::CREDENTIALS), "{head}");
}

#[tokio::test]
async fn a_proxy_does_not_bypass_the_address_check() {
    let mut receiver = Receiver::start("127.0.0.1", &[]).await;
    let (proxy, mut heads) = proxy::start().await;
    for server in [
        "https://hooks.test",
        "https://127.0.0.1",
        "http://hooks.test",
    ] {
        let catalog = catalog_with_message(format!("{server}:{}/", receiver.port)).await;
        let real = sender("127.0.0.1", |address, own| {
            webhook_target::check(address, own, &[])
        });
        let Answer::Error(error) = answer(&catalog, real.through(proxy.clone())).await else {
            panic!("{server} responded");
        };
        assert!(error.contains("can't be sent to this machine"), "{error}");
    }
    assert!(heads.try_recv().is_err() && receiver.is_untouched());
}
