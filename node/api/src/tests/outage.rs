//! Tests of a node that can't reach a majority: its state, refused edits and offline sign-in.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};

use api_types::Page;
use api_types::access::users::SignedIn;
use api_types::cluster::site::{Connection, Site};
use catalog::access::caller::Caller;
use catalog::access::users::{Group, SetPassword, UserCommand, account_of};
use catalog::upload::offline::{File, Item};
use node_auth::oidc::{Account, Flow, Groups, Provider};
use node_base::config::Oidc;
use node_base::runtime::{Reading, now};
use protocol::api_token::Secret;
use protocol::cluster::node_status::{Link, SiteTraffic, StatusReport};
use protocol::id::{BlobHash, CardId, GroupId, NodeId};
use protocol::time::{Span, Timestamp};
use protocol::upload::card::CardLocation;
use protocol::upload::{Detect, FileKey, Intake};
use serde_json::{Value, json};
use testkit::commands;
use testkit::world::offline_file;

use super::access::users::{test_project, user};
use super::*;
use crate::access::permissions::Access;
use crate::access::sign_in_log::ClientAddress;
use crate::access::sso;
use crate::events;

const BERLIN: NodeId = NodeId(2);
const PASSWORD: &str = "correct-horse-battery";
const FORM: (&str, &str) = ("content-type", "application/x-www-form-urlencoded");
const WEEK: Duration = Duration::from_hours(7 * 24);

/// The test studio with a second site, berlin. The manager has a password.
struct Studio {
    node: Node,
    video: VideoId,
    reports: watch::Sender<Arc<BTreeMap<NodeId, StatusReport>>>,
    /// Length of the outage so far.
    outage_s: Arc<AtomicU64>,
}

impl Studio {
    async fn new(offline_sign_in: Duration) -> Self {
        let (node, video) = Node::studio().await;
        let berlin = node.catalog.read(|catalog| catalog::cluster::node::Node {
            id: BERLIN,
            name: "beta".to_owned(),
            site: "berlin".to_owned(),
            ..catalog.members().next().unwrap().clone()
        });
        let announce = commands::announce(berlin);
        node.catalog.propose(Caller::Node, announce).await.unwrap();
        node.users(UserCommand::SetPassword(SetPassword {
            user: user("manager"),
            password: node.api.passwords.hash(PASSWORD.to_owned()).await.unwrap(),
            invitation: None,
        }))
        .await;
        let (reports, vitals) = watch::channel(Arc::default());
        let outage_s = Arc::new(AtomicU64::new(0));
        let elapsed = Arc::clone(&outage_s);
        let api = Api::from(crate::ApiState {
            catalog: node.catalog.with_local_view(),
            live: Live {
                vitals,
                ..Live::none()
            },
            offline_sign_in,
            stale_for: node.api.stale_for.max(offline_sign_in),
            out_of_contact: Reading::new(move || {
                Duration::from_secs(elapsed.load(Ordering::Relaxed))
            }),
            ..(*node.api).clone()
        });
        let router = server::router(api.clone(), Router::new(), Router::new(), true);
        let node = Node {
            api,
            router,
            ..node
        };
        let studio = Self {
            node,
            video,
            reports,
            outage_s,
        };
        studio.reconnect();
        studio
    }

    fn report(&self, report: StatusReport) {
        self.reports.send_modify(|reports| {
            Arc::make_mut(reports).insert(report.node, report);
        });
    }

    /// Makes the outage `elapsed` long. The catalogue's clock stays at the epoch.
    fn disconnect(&self, elapsed: Duration) {
        self.outage_s.store(elapsed.as_secs(), Ordering::Relaxed);
        self.report(StatusReport::empty(BERLIN, Timestamp::default()));
        self.node.catalog.simulate_outage(true);
    }

    fn reconnect(&self) {
        self.outage_s.store(0, Ordering::Relaxed);
        self.report(StatusReport::empty(BERLIN, later()));
        self.node.catalog.simulate_outage(false);
    }

    /// Adds a finished upload of the editor that is waiting to sync.
    async fn upload(&self) -> VideoId {
        let at = Timestamp::default();
        let (video, me) = (VideoId::derived(at, 48, 1), self.node.catalog.node());
        let account = account_of(user("editor"));
        let item = Item::File(File {
            upload: UploadId::derived(at, 48, 2),
            video,
            filename: "offline.mov".to_owned(),
            size_bytes: 7,
            blob: Some(BlobHash::of(b"offline")),
            by: Some(commands::actor(account, test_project())),
            token: Some(account),
            at,
            node: me,
            copies: vec![me],
            ..offline_file(1)
        });
        let pending = self.node.catalog.pending();
        pending.update(item.id(), |_| Some(item)).await.unwrap();
        video
    }

    async fn sign_in(&self, password: &str) -> Answer {
        let body = json!({"name": "manager", "password": password, "token_name": "test"});
        self.node
            .json(Method::POST, "/api/v1/session", &body.to_string())
            .await
    }

    async fn with_token(&self, token: &str, method: Method, path: &str, body: &str) -> Answer {
        let bearer = format!("Bearer {token}");
        let headers = [("authorization", bearer.as_str()), FORM];
        self.node.call(method, path, &headers, body).await
    }

    async fn works(&self, token: &str) -> bool {
        let answer = self.with_token(token, Method::GET, "/api/v1/me", "").await;
        answer.status == StatusCode::OK
    }
}

/// A report time that stays current however slowly the test runs.
fn later() -> Timestamp {
    now() + Span::from_secs(3600)
}

fn detail(answer: &Answer) -> String {
    answer.json::<Problem>().detail
}

fn text(answer: &Answer) -> String {
    String::from_utf8_lossy(&answer.body).into_owned()
}

#[tokio::test]
async fn the_connection_is_reported_even_after_access_has_ended() {
    let studio = Studio::new(Duration::ZERO).await;
    let get = async |role: &str, path: &str| studio.node.by(role, "GET", path, "").await;
    let connection = async |role: &str| get(role, "/api/v1/connection").await.json::<Connection>();
    let before = connection("viewer").await;
    assert!(before.connected && before.accepts_uploads && before.unreachable_sites.is_empty());
    assert!(!text(&get("viewer", "/jobs").await).contains("\"connected\""));

    studio.disconnect(Duration::from_mins(1));
    studio.upload().await;
    let during = connection("viewer").await;
    assert!(!during.connected && during.accepts_uploads);
    assert_eq!(during.unreachable_sites[0].name, "berlin");
    let since = studio.node.catalog.disconnected_since().unwrap();
    assert_eq!(during.access_until, Some(since + Span::from_secs(3600)));
    assert_eq!(during.waiting_to_sync, 1);
    assert_eq!(connection("outsider").await.waiting_to_sync, 0);
    for page in ["/", "/jobs"] {
        let page = text(&get("viewer", page).await);
        assert!(page.contains("\"connected\":false"), "{page}");
    }
    assert_eq!(get("stranger", "/readyz").await.status.as_u16(), 503);
    let offline = "/readyz?allow=disconnected";
    assert_eq!(get("stranger", offline).await.status, StatusCode::OK);

    studio.disconnect(Duration::from_hours(2));
    get("viewer", "/api/v1/videos")
        .await
        .check_problem(503, "out_of_contact");
    for link in ["/r/0/review", "/upload/0"] {
        let answer = get("stranger", link).await;
        answer.check_problem(503, "out_of_contact");
    }
    assert!(!connection("viewer").await.accepts_uploads);
    get("stranger", "/api/v1/connection")
        .await
        .check_problem(401, "token_missing");
    assert_eq!(get("stranger", offline).await.status.as_u16(), 503);
    let bearer = format!("Bearer {}", access::users::secret("viewer"));
    let headers = [("authorization", bearer.as_str()), ("accept", "text/html")];
    let page = studio.node.get_with("/", &headers).await;
    assert_eq!(page.status, StatusCode::OK);
    assert!(!text(&page).contains("id=\"first\""));

    let ping = get("stranger", "/api/v1/ping").await;
    assert_eq!(ping.header("access-control-allow-origin"), "*");
    let expected = json!({"connected": false, "accepts_uploads": false});
    assert_eq!(ping.json::<Value>(), expected);
}

#[tokio::test]
async fn a_stream_gets_each_change_of_the_connection_once() {
    let studio = Studio::new(Duration::ZERO).await;
    tokio::time::pause();
    let token = access::users::secret("viewer");
    let request = Request::get("/api/v1/events?about=library")
        .header(header::HOST, "localhost")
        .header(header::AUTHORIZATION, format!("Bearer {token}"));
    let router = studio.node.router.clone();
    let response = router.oneshot(request.body(Body::empty()).unwrap()).await;
    let frames = response.unwrap().into_body().into_data_stream();
    let shutdown = CancellationToken::new();
    tokio::spawn(events::run(studio.node.api.clone(), shutdown.clone()));
    let script = async {
        let pause = || tokio::time::sleep(Duration::from_secs(7));
        pause().await;
        studio.disconnect(Duration::from_mins(1));
        pause().await;
        studio.reconnect();
        pause().await;
        shutdown.cancel();
    };
    let (frames, ()) = tokio::join!(futures::StreamExt::collect::<Vec<_>>(frames), script);
    let frames = frames.into_iter().map(|frame| frame.unwrap().to_vec());
    let frames = frames.map(|frame| String::from_utf8(frame).unwrap());
    let states: Vec<bool> = frames
        .filter(|frame| frame.contains("event: connection\n"))
        .map(|frame| frame.contains("\"connected\":true"))
        .collect();
    assert_eq!(states, [false, true]);
}

#[tokio::test]
async fn edits_are_refused_with_the_reason_and_guests_get_no_site_names() {
    let studio = Studio::new(Duration::ZERO).await;
    let (node, video) = (&studio.node, studio.video);
    let new = json!({"items": [{"video": video}]}).to_string();
    let review_link: Value = node
        .by("editor", "POST", "/api/v1/shares", &new)
        .await
        .json();
    let id = review_link["id"].as_str().unwrap().parse().unwrap();
    let link = node
        .catalog
        .read(|it| crate::review::guest::link::path(it.review_link(id).unwrap()));
    studio.disconnect(Duration::from_mins(1));

    let (path, comment) = (
        format!("/api/v1/videos/{video}"),
        r#"{"in_frame":1,"text":"x"}"#,
    );
    let comments = format!("{path}/markers");
    let refused = node.by("editor", "POST", &comments, comment).await;
    refused.check_problem(503, "not_leader");
    assert_eq!(
        detail(&refused),
        "No connection to berlin since 00:00 UTC, so this change can't be saved. You can upload and watch."
    );
    node.by("viewer", "POST", &comments, comment)
        .await
        .check_problem(403, "forbidden");
    let download = node
        .by("editor", "GET", &format!("{path}/original"), "")
        .await;
    download.check_problem(503, "not_leader");
    assert!(detail(&download).contains("audit log"));
    for read in [path.as_str(), comments.as_str(), "/api/v1/videos"] {
        assert_eq!(
            node.by("viewer", "GET", read, "").await.status,
            StatusCode::OK
        );
    }

    assert_eq!(
        node.get(&format!("{link}/review")).await.status,
        StatusCode::OK
    );
    let comments_path = format!("{link}/videos/{video}/notes");
    let comment = r#"{"in_frame":1,"text":"x","name":"Guest"}"#;
    let refused = node.by("editor", "POST", &comments_path, comment).await;
    refused.check_problem(503, "not_leader");
    assert!(detail(&refused).starts_with("No connection to the rest of the cluster since"));
}

#[tokio::test]
async fn an_edit_of_a_video_that_is_waiting_to_sync_says_so_until_it_has_synced() {
    let studio = Studio::new(Duration::ZERO).await;
    studio.disconnect(Duration::from_mins(1));
    let (node, video) = (&studio.node, studio.upload().await);
    let path = format!("/api/v1/videos/{video}");
    let label = json!({"videos": [video], "add_tags": ["night"]}).to_string();
    let review_link = json!({"items": [{"video": video}]}).to_string();
    let edits = [
        ("PATCH", path.as_str(), r#"{"filename":"new.mov"}"#),
        ("DELETE", path.as_str(), ""),
        ("POST", "/api/v1/labels", label.as_str()),
        ("POST", "/api/v1/shares", review_link.as_str()),
    ];
    for _ in ["disconnected", "reconnected"] {
        for (method, path, body) in edits {
            let refused = node.by("editor", method, path, body).await;
            refused.check_problem(503, "disconnected");
            assert!(detail(&refused).contains("waiting to sync"));
        }
        node.by("outsider", "DELETE", &path, "")
            .await
            .check_problem(404, "video_not_found");
        assert_eq!(
            node.by("viewer", "GET", &path, "").await.status,
            StatusCode::OK
        );
        studio.reconnect();
    }
}

#[tokio::test]
async fn offline_sign_in_is_off_by_default() {
    let studio = Studio::new(Duration::ZERO).await;
    let notice =
        "No connection to the rest of the cluster since 00:00 UTC, so you can&apos;t sign in now.";
    assert!(!text(&studio.node.get("/api/v1/sign-in").await).contains(notice));
    studio.disconnect(Duration::ZERO);
    assert!(text(&studio.node.get("/api/v1/sign-in").await).contains(notice));
    studio
        .sign_in(PASSWORD)
        .await
        .check_problem(503, "not_leader");
    let form = format!("name=manager&password={PASSWORD}");
    let page = studio
        .node
        .call(Method::POST, "/api/v1/sign-in", &[FORM], &form)
        .await;
    assert!(text(&page).contains(notice));
    assert!(studio.node.catalog.pending().items().is_empty());
}

#[tokio::test]
async fn an_offline_sign_in_is_logged_once_although_its_session_has_ended() {
    let studio = Studio::new(WEEK).await;
    studio.disconnect(Duration::ZERO);
    let signed_in: SignedIn = studio.sign_in(PASSWORD).await.json();
    let token = signed_in.token.unwrap();
    studio
        .with_token(&token, Method::DELETE, "/api/v1/session", "")
        .await;

    studio.reconnect();
    let handle = &studio.node.catalog;
    let item = handle.pending().own_items().remove(0);
    for _ in 0..2 {
        let command = item.commands(handle.node(), false, false).remove(0);
        handle.propose(Caller::Node, command).await.unwrap();
    }

    assert!(!studio.works(&token).await);
    let path = "/api/v1/trail?sign_ins=true";
    let page: Value = studio.node.by("admin", "GET", path, "").await.json();
    assert_eq!(page["total"], 1);
    assert_eq!(page["items"][0]["sign_in"]["method"], "password");
    assert!(page["items"][0]["sign_in"]["offline_at"].is_string());
}

#[tokio::test]
async fn users_sign_in_and_out_offline_within_the_period() {
    let studio = Studio::new(WEEK).await;
    studio.disconnect(Duration::from_hours(6 * 24));
    studio
        .sign_in("wrong-password")
        .await
        .check_problem(401, "sign_in_refused");
    let token = studio
        .sign_in(PASSWORD)
        .await
        .json::<SignedIn>()
        .token
        .unwrap();
    assert!(studio.works(&token).await);

    // A CLI token that the browser authorises expires with the period.
    let cli = Secret::from_bytes([77; 32]);
    let form = format!("key={}&name=laptop", cli.hash());
    let allowed = studio
        .with_token(&token, Method::POST, "/terminal", &form)
        .await;
    assert_eq!(allowed.status, StatusCode::OK);
    assert!(studio.works(&cli.to_string()).await);
    let until = studio
        .node
        .api
        .catalog
        .read(|it| it.credential(&cli.hash()).unwrap().valid_until);
    let (first, last) = (Timestamp::default(), studio.node.api.catalog.now());
    let day = Span::from_secs(86_400);
    assert!((first + day..=last + day).contains(&until), "{until}");

    let signed_out = studio
        .with_token(&token, Method::DELETE, "/api/v1/session", "")
        .await;
    assert_eq!(signed_out.status, StatusCode::NO_CONTENT);
    assert!(!studio.works(&token).await);
    // A session from before the outage is in the catalogue, which can't change.
    let refused = studio
        .node
        .by("viewer", "DELETE", "/api/v1/session", "")
        .await;
    refused.check_problem(503, "not_leader");
    assert!(detail(&refused).contains("your session can't be revoked"));
    assert!(refused.header("set-cookie").starts_with("reelmesh_token=;"));

    studio.disconnect(WEEK + Duration::from_secs(1));
    studio
        .sign_in(PASSWORD)
        .await
        .check_problem(503, "not_leader");
    assert!(!studio.works(&cli.to_string()).await);
}

#[tokio::test]
async fn single_sign_on_works_offline_only_for_an_unchanged_user() {
    let studio = Studio::new(WEEK).await;
    let group = Group {
        id: GroupId::derived(Timestamp::default(), 1, 1),
        name: "Post".to_owned(),
        sso_name: Some("post".to_owned()),
        ..Default::default()
    };
    studio.node.users(UserCommand::PutGroup { group }).await;
    let issuer = "https://login.example";
    let provider = Provider::new(Oidc {
        issuer: issuer.to_owned(),
        client_id: "reelmesh".to_owned(),
        ..Oidc::default()
    });
    let provider = provider.unwrap();
    let enter = async |subject: &str, group: &str| {
        let account = Account {
            issuer: issuer.to_owned(),
            subject: subject.to_owned(),
            name: Some(subject.to_owned()),
            full_name: String::new(),
            groups: Groups::Listed(BTreeSet::from([group.to_owned()])),
            session: None,
        };
        let (flow, headers) = (Flow::begin("/".to_owned()).unwrap(), HeaderMap::new());
        let (api, access) = (&studio.node.api, Access::default());
        let entered = sso::enter(
            api,
            &provider,
            &access,
            &flow,
            account,
            &headers,
            ClientAddress::default(),
        )
        .await;
        entered.map_err(|error| error.detail().to_owned())
    };
    enter("ana", "post").await.unwrap();
    studio.disconnect(Duration::from_hours(2));
    assert!(
        studio
            .works(&enter("ana", "post").await.unwrap().to_string())
            .await
    );
    let changed = enter("ana", "sales").await.unwrap_err();
    assert!(changed.contains("your groups"), "{changed}");
    let unknown = enter("ben", "post").await.unwrap_err();
    assert!(
        unknown.contains("not connected to single sign-on"),
        "{unknown}"
    );
}

#[tokio::test]
async fn sites_show_their_link_and_backlog() {
    let studio = Studio::new(Duration::ZERO).await;
    let sites = async || {
        let answer = studio.node.by("viewer", "GET", "/api/v1/sites", "").await;
        answer.json::<Page<Site>>().items
    };
    let report = |at| StatusReport {
        links: vec![Link {
            to: studio.node.catalog.node(),
            rtt_us: Some(24_000),
            bytes_per_s: 0,
        }],
        site_traffic: SiteTraffic {
            sent_bytes_per_s: 1_000_000,
            originals_to_send_bytes: 50_000_000,
            renditions_to_send_bytes: 10_000_000,
            waiting_to_sync: 2,
            ..SiteTraffic::default()
        },
        ..StatusReport::empty(BERLIN, at)
    };
    studio.report(report(later()));
    let up = sites().await;
    assert!(up[1].is_local && up[1].rtt_us.is_none() && up[1].seconds_left.is_none());
    assert_eq!((up[0].name.as_str(), up[0].nodes_online), ("berlin", 1));
    assert_eq!((up[0].rtt_us, up[0].seconds_left), (Some(24_000), Some(60)));
    assert_eq!(up[0].waiting_to_sync, 2);

    studio.report(report(Timestamp::from_millis(5_000)));
    let down = sites().await.swap_remove(0);
    assert_eq!(down.unreachable_since, Some(Timestamp::from_millis(5_000)));
    assert_eq!(
        (down.reachable, down.rtt_us, down.seconds_left),
        (false, None, None)
    );
    assert_eq!(
        (down.sent_bytes_per_s, down.to_send.originals_bytes),
        (0, 50_000_000)
    );
}

#[tokio::test]
async fn an_offline_card_is_unsafe_unless_its_client_has_verified_it() {
    let list = "<hashlist><hash><file>a.mov</file><xxh32>00000000</xxh32></hash></hashlist>";
    for (sidecar, has_key, is_safe) in [
        ("day.mhl", false, false),
        ("day.mhl", true, true),
        ("day.xml", false, true),
    ] {
        let studio = Studio::new(WEEK).await;
        let node = &studio.node;
        let mut settings = node.catalog.read(|all| all.settings().clone());
        settings.copies = 1;
        let command = catalog::Command::SetSettings { settings };
        node.catalog.propose(Caller::Node, command).await.unwrap();
        studio.disconnect(Duration::ZERO);

        for (number, path, content) in [(41_u8, "a.mov", "video"), (42, sidecar, list)] {
            let blob = BlobHash::of(content.as_bytes());
            let spool = node.data.path().join("file");
            std::fs::write(&spool, content).unwrap();
            drop(node.api.blobs.adopt(&spool, &blob).unwrap());

            let item = Item::File(File {
                size_bytes: content.len() as u64,
                blob: Some(blob),
                key: has_key.then_some(FileKey::from_bytes([number; 32])),
                location: Some(CardLocation {
                    card: CardId::of_key("A001"),
                    name: "A001".to_owned(),
                    path: path.to_owned(),
                    files: Some(2),
                    expected: None,
                }),
                node: node.catalog.node(),
                copies: vec![node.catalog.node()],
                intake: Some(Box::new(Intake {
                    detect: Detect::CHECKSUMS,
                    ..Intake::default()
                })),
                ..offline_file(number.into())
            });
            let pending = node.catalog.pending();
            pending.update(item.id(), |_| Some(item)).await.unwrap();
        }

        let cards: Value = node.by("admin", "GET", "/api/v1/cards", "").await.json();
        let card = &cards["items"][0];
        assert_eq!(card["safe_to_erase"], is_safe, "{card}");
        let detail = card["safety_detail"].to_string();
        assert_eq!(detail.contains("once the upload has synced"), !is_safe);
    }
}

#[tokio::test]
async fn a_removed_node_marks_its_responses_even_if_it_refuses_the_token() {
    let (node, _) = Node::studio().await;
    let marks = async || {
        let response = node.get("/api/v1/videos").await;
        assert_eq!(response.status, StatusCode::UNAUTHORIZED);
        response.headers.contains_key("reelmesh-node-removed")
    };
    assert!(!marks().await);
    let removed = coordinator::raft::Exclusion::Removed;
    node.catalog.set_exclusion(Some(removed));
    assert!(marks().await);
}

#[tokio::test]
async fn a_removed_node_starts_no_upload_and_calls_no_card_safe() {
    let node = Node::new().await;
    let card =
        json!({ "key": "A001/1", "name": "A001", "path": "A.XML", "video": null, "files": 1 });
    let card = card.to_string();
    let card: Value = node.json(Method::POST, "/api/v1/cards", &card).await.json();
    assert_eq!(card["safe_to_erase"], true);

    // With one voter, another CA is the only sign of the removal.
    let suspected = coordinator::raft::Exclusion::OtherCa { voters: 1 };
    node.catalog.set_exclusion(Some(suspected));
    let listed: Value = node.get("/api/v1/cards").await.json();
    assert_eq!(listed["items"][0]["safe_to_erase"], false);

    let removed = coordinator::raft::Exclusion::Removed;
    node.catalog.set_exclusion(Some(removed));
    let path = format!("/api/v1/cards/{}", card["id"].as_str().unwrap());
    let shown: Value = node.get(&path).await.json();
    let listed: Value = node.get("/api/v1/cards").await.json();
    assert_eq!(shown["safe_to_erase"], false);
    assert_eq!(listed["items"][0]["safe_to_erase"], false);
    let quic = node.get("/api/v1/quic").await;
    quic.check_problem(503, "not_leader");
    let detail =
        "This node was removed from the cluster, so it accepts no uploads. Use another node.";
    assert_eq!(quic.json::<Value>()["detail"], detail);
}
