//! Ends each kind of access, and then tries everything that came from it.

use api_types::Page;
use api_types::access::api_token::NewApiToken;
use api_types::library::trash::AuditEntry;
use catalog::Command;
use catalog::playback::{AddKey, DeliveryCommand, Secret};
use node_storage::blob::fixture::propose;
use protocol::cluster::settings::Settings;
use serde_json::{Value, json};

use super::users::{secret, test_project, user};
use crate::tests::*;

/// A client that has played the video.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Client {
    Editor,
    Token,
    Guest,
    /// A guest of the link that the token has created.
    TokensGuest,
}

use Client::{Editor, Guest, Token, TokensGuest};

/// The role that sends a request, the request, and the clients whose access it ends. The editor has
/// created the guest's link.
#[rustfmt::skip]
const ENDINGS: &[(&str, &str, &[Client])] = &[
    ("editor", "DELETE /session", &[Editor]),
    ("admin", r#"PATCH /people/$editor {"is_disabled":true}"#, &[Editor, Guest]),
    ("admin", "DELETE /people/$editor", &[Editor, Guest]),
    ("admin", "DELETE /projects/$project/members/$editor", &[Editor, Guest]),
    ("admin", r#"PUT /projects/$project/members/$editor {"level":"viewer"}"#, &[Guest]),
    ("admin", "DELETE /api-tokens/farm", &[Token, TokensGuest]),
    ("admin", r#"POST /api-tokens/farm/secret {"previous_valid_for_s":0}"#, &[Token]),
    ("admin", r#"PUT /api-tokens/farm/access {"projects":{}}"#, &[Token, TokensGuest]),
    ("admin", r#"PUT /api-tokens/farm/access {"valid_until":"1970-01-01T00:00:00Z"}"#, &[Token, TokensGuest]),
    ("admin", r#"PUT /api-tokens/farm/access {"role":"viewer"}"#, &[TokensGuest]),
    ("manager", r#"PATCH /projects/$project {"is_sealed":true}"#, &[Token, TokensGuest]),
    ("manager", r#"PATCH /projects/$project {"is_closed":true}"#, &[Editor, Token, Guest, TokensGuest]),
    ("manager", r#"PATCH /shares/$link {"ended":true}"#, &[Guest]),
    ("manager", "DELETE /shares/$link", &[Guest]),
    ("manager", "DELETE /videos/$video", &[Editor, Token, Guest, TokensGuest]),
];

/// A video with an API token and two review links.
struct Studio {
    node: Node,
    video: VideoId,
    link: Value,
    tokens_link: Value,
    token: String,
}

impl Studio {
    async fn new() -> Self {
        let (node, video) = Box::pin(Node::studio()).await;
        let key = DeliveryCommand::AddKey(AddKey {
            after: 0,
            secret: Secret([1; 32]),
        });
        propose(&node.catalog, Command::Delivery(key)).await;

        let new = json!({ "title": "Cut", "items": [{ "video": video }] });
        let link = node
            .by("editor", "POST", "/api/v1/shares", &new.to_string())
            .await;
        let token = node.by("admin", "POST", "/api/v1/api-tokens", r#"{"name":"farm"}"#);
        let token: NewApiToken = token.await.json();
        Self {
            link: link.json(),
            tokens_link: create_with(&node, &token.token, "shares", new).await,
            token: token.token,
            node,
            video,
        }
    }

    /// Sends `METHOD /path BODY`, which must succeed.
    async fn send(&self, role: &str, request: &str) {
        let request = request
            .replace("$editor", &user("editor").to_string())
            .replace("$project", &test_project().to_string())
            .replace("$video", &self.video.to_string())
            .replace("$link", self.link["id"].as_str().unwrap());
        let mut words = request.splitn(3, ' ');
        let [method, path, body] = [(); 3].map(|()| words.next().unwrap_or_default());

        let path = format!("/api/v1{path}");
        let answer = self.node.by(role, method, &path, body).await;
        assert!(answer.status.is_success(), "{request}: {:?}", answer.body);
    }

    async fn call(&self, client: Client, method: Method, path: &str) -> Answer {
        let bearer = match client {
            Editor => format!("Bearer {}", secret("editor")),
            Token => format!("Bearer {}", self.token),
            Guest | TokensGuest => String::new(),
        };
        let headers = [("authorization", bearer.as_str())];
        self.node.call(method, path, &headers, "").await
    }

    /// The playlist that `client` is offered now.
    async fn playlist(&self, client: Client, query: &str) -> Option<String> {
        let link = match client {
            Guest => Some(&self.link),
            TokensGuest => Some(&self.tokens_link),
            Editor | Token => None,
        };
        let offer: Value = if let Some(link) = link {
            let (_, link) = link["url"].as_str()?.rsplit_once("/r/")?;
            let review: Value = self.node.get(&format!("/r/{link}/review")).await.json();
            review["videos"][0].clone()
        } else {
            let path = format!("/api/v1/videos/{}/grant{query}", self.video);
            self.call(client, Method::POST, &path).await.json()
        };
        offer["hls_url"].as_str().map(str::to_owned)
    }

    /// The URLs that a player of `client` has: two playlists and a segment.
    async fn played(&self, client: Client) -> Vec<String> {
        let mut urls = vec![self.playlist(client, "").await.unwrap()];
        for index in 0..2 {
            let playlist = self.node.get(&urls[index]).await;
            let text = String::from_utf8_lossy(&playlist.body);
            let name = text
                .lines()
                .find(|it| !it.is_empty() && !it.starts_with('#'));
            let (folder, _) = urls[index].rsplit_once('/').unwrap();
            urls.push(format!("{folder}/{}", name.unwrap()));
        }
        urls
    }
}

async fn create_with(node: &Node, token: &str, path: &str, new: Value) -> Value {
    let bearer = format!("Bearer {token}");
    let headers = [
        ("authorization", bearer.as_str()),
        ("content-type", "application/json"),
    ];
    let path = format!("/api/v1/{path}");
    let answer = node
        .call(Method::POST, &path, &headers, &new.to_string())
        .await;
    assert!(answer.status.is_success(), "{path}: {:?}", answer.body);
    answer.json()
}

#[tokio::test]
async fn ending_access_ends_everything_that_came_from_it() {
    for (role, request, ended) in ENDINGS {
        let studio = Box::pin(Studio::new()).await;
        let mut clients = Vec::new();
        for client in [Editor, Token, Guest, TokensGuest] {
            clients.push((client, studio.played(client).await));
        }

        studio.send(role, request).await;

        for (client, urls) in clients {
            let has_access = !ended.contains(&client);
            let offer = studio.playlist(client, "").await;
            assert_eq!(offer.is_some(), has_access, "{request}: {client:?}");
            for url in urls {
                let status = studio.node.get(&url).await.status;
                assert_eq!(status.is_success(), has_access, "{request}: {url}");
            }
        }
    }
}

#[tokio::test]
async fn a_tokens_links_and_webhooks_outlast_its_rotation_but_not_its_revocation() {
    let studio = Box::pin(Studio::new()).await;
    let (node, token, project) = (&studio.node, &studio.token, test_project());
    let access =
        r#"PUT /api-tokens/farm/access {"role":"manager","valid_until":"2100-01-01T00:00:00Z"}"#;
    studio.send("admin", access).await;
    let new = json!({
        "title": "Footage", "project": project,
        "expires_at": "2100-01-01T00:00:00Z", "limit_bytes": 1000,
    });
    let upload_link = create_with(node, token, "upload-links", new).await;
    let new = json!({ "url": "https://hooks.example/", "project": project });
    let webhook = create_with(node, token, "webhooks", new).await;
    let active = || {
        node.catalog.read(|all| {
            [
                all.review_links().all(|it| it.ended_at.is_none()),
                all.upload_links().all(|it| !it.is_disabled),
                all.webhooks().all(|it| it.off.is_none()),
            ]
        })
    };

    for _ in 0..2 {
        let rotate = r#"POST /api-tokens/farm/secret {"previous_valid_for_s":0}"#;
        studio.send("admin", rotate).await;
    }
    studio.send("admin", access).await;
    assert_eq!(active(), [true; 3]);
    let after_expiry = protocol::time::Timestamp::from_millis(5_000_000_000_000);
    assert!(
        node.catalog
            .read(|all| all.has_orphans(after_expiry) && !all.has_orphans(all.at()))
    );

    studio.send("admin", "DELETE /api-tokens/farm").await;
    assert_eq!(active(), [false; 3]);

    for (path, created, body) in [
        ("shares", &studio.tokens_link, r#"{"ended":false}"#),
        ("upload-links", &upload_link, r#"{"is_disabled":false}"#),
        ("webhooks", &webhook["webhook"], r#"{"is_on":true}"#),
    ] {
        let id = created["id"].as_str().unwrap();
        studio
            .send("manager", &format!("PATCH /{path}/{id} {body}"))
            .await;
    }
    let unrelated = r#"PATCH /projects/$project {"editors_share":false}"#;
    studio.send("manager", unrelated).await;
    assert_eq!(active(), [true; 3]);
    studio
        .send("admin", &format!("DELETE /people/{}", user("manager")))
        .await;
    assert_eq!(active(), [false; 3]);
}

#[tokio::test]
async fn a_deleted_videos_segments_are_refused_without_grants_too() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let path = format!("/api/v1/videos/{video}");
    let shown: Value = node.get(&path).await.json();
    let stored = shown["thumbnails"][0]["url"].as_str().unwrap();
    assert_eq!(node.get(stored).await.status, StatusCode::OK);

    node.call(Method::DELETE, &path, &[], "").await;
    assert_eq!(node.get(stored).await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_cdn_gets_a_short_grant_that_it_can_verify() {
    let studio = Studio::new().await;
    let settings = Settings {
        delivery_base_url: "https://cdn.example".to_owned(),
        ..Settings::default()
    };
    propose(&studio.node.catalog, Command::SetSettings { settings }).await;
    let minutes_left = |grant: &str| {
        let expiry_s: i64 = grant.split('.').nth(1).unwrap().parse().unwrap();
        (expiry_s - studio.node.catalog.time_of_day().as_millis() / 1000) / 60
    };

    let shared = studio.playlist(Editor, "").await.unwrap();
    let grant = shared.strip_prefix("https://cdn.example/hls/s/").unwrap();
    let (grant, _) = grant.split_once('/').unwrap();
    assert_eq!(grant.split('.').count(), 3);
    assert!(minutes_left(grant) < 10);

    let direct = studio.playlist(Editor, "?direct=true").await.unwrap();
    assert!(minutes_left(direct.strip_prefix("/hls/s/").unwrap()) >= 300);
}

#[tokio::test]
async fn a_restored_catalogue_accepts_no_earlier_secret() {
    let studio = Studio::new().await;
    let token = studio.token.parse::<protocol::api_token::Secret>().unwrap();
    let backup = studio.node.catalog.read(Catalog::clone);
    let restored = backup.without_access().for_new_cluster();

    for secret in [token, secret("editor")] {
        assert_eq!(restored.authenticate(&secret.hash(), restored.at()), None);
    }
    assert!(restored.signing_keys().is_empty());
    assert!(restored.review_links().all(|it| !it.is_open(restored.at())));
    assert!(restored.named_token("farm").is_ok(), "it can be rotated");
}

#[tokio::test]
async fn a_new_token_is_an_editor_and_removed_accounts_keep_their_names() {
    let studio = Studio::new().await;
    let video = studio.video;
    let (trash, purge) = (
        format!("/api/v1/videos/{video}"),
        format!("/api/v1/trash/{video}"),
    );
    let trashed = studio.call(Token, Method::DELETE, &trash).await;
    let purged = studio.call(Token, Method::DELETE, &purge).await;
    assert_eq!([trashed.status, purged.status], [204, 403]);

    studio.send("admin", "DELETE /api-tokens/farm").await;
    studio.send("admin", "DELETE /people/$editor").await;

    let log = studio.node.by("admin", "GET", "/api/v1/trail", "").await;
    let log: Page<AuditEntry> = log.json();
    for name in ["farm", "editor"] {
        assert!(log.items.iter().any(|it| it.who == name), "{name}");
    }
    assert!(log.items.iter().all(|it| !it.text.contains("removed user")));
}
