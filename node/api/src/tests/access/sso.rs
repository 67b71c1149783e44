//! Tests of complete sign-ins against a mock identity provider.

use axum::routing::{get, post};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use catalog::access::users::{ChangeUser, Group, SignIn, User, UserCommand};
use node_auth::oidc::Provider;
use node_base::config::Oidc;
use parking_lot::Mutex;
use protocol::id::{BlobHash, GroupId};
use protocol::time::{Span, Timestamp};
use ring::signature::{Ed25519KeyPair, KeyPair as _};
use serde_json::{Value, json};

use super::users::user;
use crate::tests::*;

fn signing_key() -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[7; 32]).unwrap()
}

#[derive(Default)]
struct Responses {
    id_token: String,
    /// `None` makes the endpoint fail.
    user_info: Option<Value>,
}

/// A node and its identity provider, which has one user.
struct Fixture {
    node: Node,
    issuer: String,
    responses: Arc<Mutex<Responses>>,
}

impl Fixture {
    async fn new(groups_claim: &str, allowed: &[&str], admins: &[&str]) -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let issuer = format!("http://{}", listener.local_addr().unwrap());
        let description = json!({
            "issuer": issuer,
            "authorization_endpoint": format!("{issuer}/authorize"),
            "token_endpoint": format!("{issuer}/token"),
            "userinfo_endpoint": format!("{issuer}/userinfo"),
            "jwks_uri": format!("{issuer}/keys"),
            "claims_supported": ["sub", "email"],
        });
        let x = URL_SAFE_NO_PAD.encode(signing_key().public_key());
        let keys = json!({ "keys": [{ "kty": "OKP", "crv": "Ed25519", "x": x }] });
        let responses = Arc::new(Mutex::new(Responses::default()));
        let (for_token, for_info) = (Arc::clone(&responses), Arc::clone(&responses));
        let token = async move || {
            let id_token = for_token.lock().id_token.clone();
            axum::Json(json!({ "id_token": id_token, "access_token": "a" }))
        };
        let user_info = async move || {
            let found = for_info.lock().user_info.clone();
            found.map(axum::Json).ok_or(StatusCode::BAD_GATEWAY)
        };
        let router = Router::new()
            .route(
                "/.well-known/openid-configuration",
                get(async move || axum::Json(description)),
            )
            .route("/keys", get(async move || axum::Json(keys)))
            .route("/authorize", get(async || StatusCode::OK))
            .route("/token", post(token))
            .route("/userinfo", get(user_info));
        tokio::spawn(async move { axum::serve(listener, router).await });
        let owned = |names: &[&str]| names.iter().map(|&name| name.to_owned()).collect();
        let settings = Oidc {
            issuer: issuer.clone(),
            client_id: "reelmesh".to_owned(),
            allowed_groups: owned(allowed),
            admin_groups: owned(admins),
            groups_claim: groups_claim.to_owned(),
            ..Oidc::default()
        };
        let (node, _) = Node::studio().await;
        let api = Api::from(crate::ApiState {
            oidc: Provider::new(settings),
            ..(*node.api).clone()
        });
        let router = server::router(api.clone(), Router::new(), Router::new(), true);
        Self {
            node: Node {
                api,
                router,
                ..node
            },
            issuer,
            responses,
        }
    }

    /// Signs in an administrator who is also in a mapped group.
    async fn with_admin(allowed: &[&str]) -> Self {
        let fixture = Self::new("groups", allowed, &["it"]).await;
        let group = Group {
            id: GroupId::derived(Timestamp::from_millis(1), 1, 3),
            name: "Post".to_owned(),
            sso_name: Some("post".to_owned()),
            ..Default::default()
        };
        fixture.node.users(UserCommand::PutGroup { group }).await;
        fixture
            .sign_in(json!({ "groups": ["post", "it"] }))
            .await
            .unwrap();
        assert_eq!(fixture.access(), (true, 1, 1));
        fixture
    }

    fn sign(&self, mut claims: Value) -> String {
        let now_s = self.node.catalog.time_of_day().as_millis() / 1000;
        claims["iss"] = json!(self.issuer);
        claims["aud"] = json!("reelmesh");
        claims["iat"] = json!(now_s);
        claims["exp"] = json!(now_s + 300);
        let part = |value: &Value| URL_SAFE_NO_PAD.encode(value.to_string());
        let signed = format!("{}.{}", part(&json!({ "alg": "EdDSA" })), part(&claims));
        let signature = signing_key().sign(signed.as_bytes());
        format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature))
    }

    async fn sign_in(&self, claims: Value) -> Result<(), String> {
        let user_info = json!({ "sub": "ida", "email": "ida@studio.example" });
        self.sign_in_with(claims, Some(user_info)).await
    }

    /// Returns the error page if the sign-in is denied.
    async fn sign_in_with(
        &self,
        mut claims: Value,
        user_info: Option<Value>,
    ) -> Result<(), String> {
        let begun = self.node.get("/api/v1/sign-in/oidc").await;
        let url = reqwest::Url::parse(begun.header("location")).unwrap();
        let query = |key: &str| {
            let found = url.query_pairs().find(|(name, _)| name == key);
            found.unwrap().1.into_owned()
        };
        claims["sub"] = json!("ida");
        claims["nonce"] = json!(query("nonce"));
        let id_token = self.sign(claims);
        *self.responses.lock() = Responses {
            id_token,
            user_info,
        };
        let cookie = begun.header("set-cookie").split(';').next().unwrap();
        let state = query("state");
        let path = format!("/api/v1/sign-in/oidc/callback?code=c&state={state}");
        let response = self.node.get_with(&path, &[("cookie", cookie)]).await;
        if response.status.is_redirection() {
            return Ok(());
        }
        assert_eq!(response.status, StatusCode::FORBIDDEN);
        Err(String::from_utf8_lossy(&response.body).into_owned())
    }

    fn user(&self) -> Option<User> {
        let find = |catalog: &Catalog| catalog.user_by_name("ida@studio.example").cloned();
        self.node.catalog.read(find)
    }

    /// Whether the user is an administrator, their number of groups, and their number of sessions.
    fn access(&self) -> (bool, usize, usize) {
        let user = self.user().unwrap();
        self.node.catalog.read(|catalog| {
            let groups = catalog
                .groups()
                .filter(|group| group.members.contains(&user.id));
            (
                user.is_admin,
                groups.count(),
                catalog.credentials_of(user.id).count(),
            )
        })
    }
}

#[tokio::test]
async fn a_denied_sign_in_revokes_what_the_provider_granted() {
    let fixture = Fixture::with_admin(&["post"]).await;
    for (claims, hint) in [
        (json!({}), "a member of any group"),
        (json!({ "groups": [] }), "a member of any group"),
        (json!({ "groups": ["it"] }), "a member of any group"),
        (json!({ "hasgroups": true }), "too many groups"),
        (
            json!({ "_claim_names": { "groups": "src1" } }),
            "too many groups",
        ),
    ] {
        let page = fixture.sign_in(claims.clone()).await.unwrap_err();
        assert!(page.contains(hint), "{claims}: {page}");
        assert_eq!(fixture.access(), (false, 0, 0), "{claims}");
        fixture
            .sign_in(json!({ "groups": ["post", "it"] }))
            .await
            .unwrap();
        assert_eq!(fixture.access(), (true, 1, 1), "{claims}");
    }
}

#[tokio::test]
async fn a_missing_claim_revokes_groups_when_all_users_are_allowed() {
    for claims in [json!({}), json!({ "hasgroups": true })] {
        let fixture = Fixture::with_admin(&[]).await;
        fixture.sign_in(claims).await.unwrap();
        assert_eq!(fixture.access(), (false, 0, 2));
    }
}

#[tokio::test]
async fn the_last_administrator_keeps_the_role_and_password_sessions() {
    let fixture = Fixture::with_admin(&["post"]).await;
    let demote = ChangeUser {
        user: user("admin"),
        is_admin: Some(false),
        ..Default::default()
    };
    fixture.node.users(UserCommand::ChangeUser(demote)).await;
    let credential = BlobHash::of(b"password session");
    let session = SignIn {
        credential,
        user: fixture.user().unwrap().id,
        label: "browser".to_owned(),
        valid_until: fixture.node.catalog.now() + Span::from_secs(3600),
        ..Default::default()
    };
    fixture.node.users(UserCommand::SignIn(session)).await;
    fixture.sign_in(json!({})).await.unwrap_err();
    assert_eq!(fixture.access(), (true, 0, 1));
    assert!(
        fixture
            .node
            .catalog
            .read(|catalog| catalog.credential(&credential).is_some())
    );
}

#[tokio::test]
async fn a_user_info_outage_neither_grants_nor_revokes() {
    let fixture = Fixture::with_admin(&["post"]).await;
    let user_info = json!({ "sub": "ida", "groups": ["post", "it"] });
    fixture
        .sign_in_with(json!({}), Some(user_info))
        .await
        .unwrap();
    let page = fixture.sign_in_with(json!({}), None).await.unwrap_err();
    assert!(page.contains("UserInfo"), "{page}");
    assert_eq!(fixture.access(), (true, 1, 2));
    fixture
        .sign_in_with(json!({ "groups": ["post"] }), None)
        .await
        .unwrap();
    assert_eq!(fixture.access(), (false, 1, 3));
}

#[tokio::test]
async fn a_new_user_needs_a_name_during_a_user_info_outage() {
    let fixture = Fixture::new("groups", &[], &[]).await;
    fixture.sign_in_with(json!({}), None).await.unwrap_err();
    let claims = json!({ "email": "ida@studio.example" });
    fixture.sign_in_with(claims, None).await.unwrap();
    assert_eq!(fixture.access(), (false, 0, 1));
}

#[tokio::test]
async fn the_hd_claim_restricts_google_to_one_domain() {
    let fixture = Fixture::new("hd", &["studio.example"], &[]).await;
    for claims in [json!({}), json!({ "hd": "other.example" })] {
        fixture.sign_in(claims).await.unwrap_err();
        assert_eq!(fixture.user(), None);
    }
    fixture
        .sign_in(json!({ "hd": "studio.example" }))
        .await
        .unwrap();
}

#[tokio::test]
async fn doctor_accepts_a_provider_that_does_not_advertise_groups() {
    let fixture = Fixture::new("groups", &["post"], &[]).await;
    let provider = fixture.node.api.oidc.as_ref().unwrap();
    assert_eq!(provider.check("http://localhost/callback").await, Ok(()));
}

#[tokio::test]
async fn a_logout_token_with_only_a_session_id_signs_the_user_out() {
    let fixture = Fixture::new("groups", &[], &[]).await;
    fixture.sign_in(json!({ "sid": "s1" })).await.unwrap();
    for (sid, sessions) in [("another", 1), ("s1", 0)] {
        let events = json!({ "http://schemas.openid.net/event/backchannel-logout": {} });
        let form = format!(
            "logout_token={}",
            fixture.sign(json!({ "sid": sid, "events": events }))
        );
        let answer = fixture
            .node
            .by("stranger", "POST", "/api/v1/sign-in/oidc/logout", &form)
            .await;
        assert_eq!(answer.status, StatusCode::OK);
        let user = fixture.user().unwrap().id;
        assert_eq!(
            fixture
                .node
                .catalog
                .read(|catalog| catalog.credentials_of(user).count()),
            sessions
        );
    }
}
