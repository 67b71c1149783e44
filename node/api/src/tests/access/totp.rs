//! Tests of two-factor authentication and the sign-in policy.

use api_types::access::totp::{RecoveryCodes, TotpSecret};
use api_types::access::users::SignedIn;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::users::{Invitation, Invite, SetPassword, SignIn, UserCommand};
use node_auth::totp;
use node_base::runtime::Reading;
use protocol::api_token::Secret;
use protocol::cluster::settings::{RequireTotp, SignInPolicy};
use protocol::time::Span;
use serde_json::{Value, json};
use testkit::commands;

use super::users::{secret, user};
use crate::tests::*;

const PASSWORD: &str = "correct-horse-battery";
/// The hash of [`PASSWORD`] with the lowest cost.
const HASH: &str =
    "$argon2id$v=19$m=8,t=1,p=1$cmVlbG1lc2gtdGVzdGluZw$w0yG9iBm+E3glDMeeOiEgnxFHhJxnc4BR5uXINyNeqQ";
const FORM: (&str, &str) = ("content-type", "application/x-www-form-urlencoded");

/// A node with an administrator and an editor, who have a password and a session.
struct Studio(Node);

/// The editor's second factor, and the personal token from the enrolment.
struct Enrolled {
    secret: String,
    recovery_codes: Vec<String>,
    token: String,
}

impl Studio {
    async fn new() -> Self {
        let mut node = Node::new().await;
        for name in ["admin", "editor"] {
            node.users(commands::create_user(user(name), name, name == "admin"))
                .await;
            node.users(UserCommand::SetPassword(SetPassword {
                user: user(name),
                password: HASH.to_owned(),
                invitation: None,
            }))
            .await;
            node.users(UserCommand::SignIn(SignIn {
                credential: secret(name).hash(),
                user: user(name),
                valid_until: node.catalog.now() + Span::from_secs(3600),
                ..Default::default()
            }))
            .await;
        }

        node.api.catalog = node.catalog.with_local_view();
        node.api.offline_sign_in = Duration::from_hours(1);
        node.api.out_of_contact = Reading::new(|| Duration::ZERO);
        node.router = server::router(node.api.clone(), Router::new(), Router::new(), true);
        Self(node)
    }

    async fn set_policy(&self, require_totp: RequireTotp, disable_passwords: bool) {
        let mut settings = self.0.catalog.read(|catalog| catalog.settings().clone());
        settings.sign_in = SignInPolicy {
            require_totp,
            disable_passwords,
        };
        self.0
            .catalog
            .propose(Caller::Node, Command::SetSettings { settings })
            .await
            .unwrap();
    }

    /// The code that is `steps` after the current one.
    fn code(&self, secret: &str, steps: u64) -> String {
        let time = self.0.catalog.time_of_day() + Span::from_secs(30 * steps);
        totp::code_at(&totp::parse_secret(secret).unwrap(), time).unwrap()
    }

    async fn sign_in(&self, code: Option<&str>, secret: Option<&str>) -> Answer {
        let body = json!({"name": "editor", "password": PASSWORD, "token_name": "test", "code": code, "totp_secret": secret});
        self.0
            .json(Method::POST, "/api/v1/session", &body.to_string())
            .await
    }

    async fn with_code(&self, code: &str) -> Answer {
        self.sign_in(Some(code), None).await
    }

    async fn enrol(&self) -> Enrolled {
        let offer = self
            .0
            .json(
                Method::POST,
                "/api/v1/session/totp",
                r#"{"name": "editor"}"#,
            )
            .await;
        let secret = offer.json::<TotpSecret>().secret;
        let signed_in: SignedIn = self
            .sign_in(Some(&self.code(&secret, 0)), Some(&secret))
            .await
            .json();
        Enrolled {
            secret,
            recovery_codes: signed_in.recovery_codes,
            token: signed_in.token.unwrap(),
        }
    }

    async fn call(&self, token: &str, method: Method, path: &str, body: &Value) -> Answer {
        let bearer = format!("Bearer {token}");
        let headers = [
            ("authorization", bearer.as_str()),
            ("content-type", "application/json"),
        ];
        self.0.call(method, path, &headers, &body.to_string()).await
    }

    async fn works(&self, token: &str) -> bool {
        let bearer = format!("Bearer {token}");
        let answer = self
            .0
            .get_with("/api/v1/me", &[("authorization", bearer.as_str())])
            .await;
        answer.status == StatusCode::OK
    }

    /// Sets the editor's password through a reset link.
    async fn reset_password(&self) -> Answer {
        let link = Secret::from_bytes([99; 32]);
        let invitation = Invitation {
            hash: link.hash(),
            valid_until: self.0.catalog.now() + Span::from_secs(3600),
        };
        self.0
            .users(UserCommand::Invite(Invite {
                user: user("editor"),
                invitation,
            }))
            .await;

        let body = format!("code={link}&password={PASSWORD}&again={PASSWORD}");
        self.0
            .call(Method::POST, "/api/v1/invitation", &[FORM], &body)
            .await
    }

    /// Submits the form of `page`, which must not have signed the user in.
    async fn submit(&self, page: &Answer, code: &str) -> Answer {
        assert!(!has_session(page) && !text(page).contains(PASSWORD));
        let cookie = page.header("set-cookie").split(';').next().unwrap();
        let body = format!(
            "state={}&secret={}&code={code}",
            field(page, "state"),
            field(page, "secret")
        );
        self.0
            .call(
                Method::POST,
                "/api/v1/sign-in/totp",
                &[FORM, ("cookie", cookie)],
                &body,
            )
            .await
    }
}

fn text(answer: &Answer) -> String {
    String::from_utf8_lossy(&answer.body).into_owned()
}

fn field(page: &Answer, name: &str) -> String {
    let page = text(page);
    let (_, rest) = page
        .split_once(&format!("name=\"{name}\" value=\""))
        .unwrap();
    rest.split('"').next().unwrap().to_owned()
}

fn has_session(answer: &Answer) -> bool {
    let mut cookies = answer.headers.get_all("set-cookie").iter();
    cookies.any(|cookie| cookie.as_bytes().starts_with(b"reelmesh_token="))
}

#[tokio::test]
async fn each_code_works_once() {
    let studio = Studio::new().await;
    let enrolled = studio.enrol().await;
    assert!(studio.works(&enrolled.token).await);
    assert!(!studio.works(&secret("editor").to_string()).await);
    studio
        .sign_in(None, None)
        .await
        .check_problem(403, "totp_required");

    let next = studio.code(&enrolled.secret, 1);
    for (code, error) in [
        (&next, "totp_used"),
        (&enrolled.recovery_codes[0], "totp_incorrect"),
    ] {
        let (one, other) = tokio::join!(studio.with_code(code), studio.with_code(code));
        assert_ne!(one.status.is_success(), other.status.is_success());
        studio.with_code(code).await.check_problem(403, error);
    }

    let other = totp::new_secret().unwrap().0;
    studio
        .sign_in(Some(&studio.code(&other, 0)), Some(&other))
        .await
        .check_problem(409, "wrong_state");
}

#[tokio::test]
async fn an_interrupted_enrolment_can_be_repeated_and_gives_new_recovery_codes() {
    let studio = Studio::new().await;
    let lost = studio.enrol().await;
    let secret = Some(lost.secret.as_str());
    studio
        .sign_in(Some("12345"), secret)
        .await
        .check_problem(403, "totp_incorrect");
    let body = json!({"name": "editor", "password": "wrong", "code": studio.code(&lost.secret, 0), "totp_secret": secret});
    studio
        .call(&lost.token, Method::POST, "/api/v1/session", &body)
        .await
        .check_problem(401, "sign_in_refused");

    // The first retry has the code of the lost attempt.
    let mut recovery_codes = Vec::new();
    for code in [0, 1].map(|steps| studio.code(&lost.secret, steps)) {
        let repeated: SignedIn = studio.sign_in(Some(&code), secret).await.json();
        recovery_codes = repeated.recovery_codes;
        assert_eq!(recovery_codes.len(), 10);
        studio
            .with_code(&code)
            .await
            .check_problem(403, "totp_used");
    }

    studio
        .with_code(&lost.recovery_codes[0])
        .await
        .check_problem(403, "totp_incorrect");
    let signed_in: SignedIn = studio.with_code(&recovery_codes[0]).await.json();
    assert!(signed_in.recovery_codes.is_empty());
}

#[tokio::test]
async fn the_form_keeps_the_secret_of_an_interrupted_enrolment() {
    let studio = Studio::new().await;
    studio.set_policy(RequireTotp::All, false).await;
    let body = format!("name=editor&password={PASSWORD}");
    let page = studio
        .0
        .call(Method::POST, "/api/v1/sign-in", &[FORM], &body)
        .await;
    let code = studio.code(&field(&page, "secret"), 0);
    studio.submit(&page, &code).await;

    studio.0.catalog.simulate_outage(true);
    let failed = studio.submit(&page, &code).await;
    studio.0.catalog.simulate_outage(false);

    let done = studio.submit(&failed, &code).await;
    assert!(has_session(&done));
    assert_eq!(text(&done).matches("<li>").count(), 10);
}

#[tokio::test]
async fn wrong_codes_are_limited_without_writing_to_raft() {
    let studio = Studio::new().await;
    let enrolled = studio.enrol().await;
    let index = *studio.0.catalog.changes().borrow();

    for _ in 0..5 {
        studio
            .with_code("12345")
            .await
            .check_problem(403, "totp_incorrect");
    }
    studio
        .with_code(&studio.code(&enrolled.secret, 1))
        .await
        .check_problem(429, "too_many_codes");
    assert_eq!(*studio.0.catalog.changes().borrow(), index);
}

#[tokio::test]
async fn a_node_without_the_secret_accepts_only_recovery_codes() {
    let studio = Studio::new().await;
    let enrolled = studio.enrol().await;
    std::fs::remove_dir_all(studio.0.api.data_dir.join("totp")).unwrap();

    studio
        .with_code(&studio.code(&enrolled.secret, 1))
        .await
        .check_problem(503, "totp_unavailable");
    assert_eq!(
        studio.with_code(&enrolled.recovery_codes[0]).await.status,
        StatusCode::OK
    );
}

#[tokio::test]
async fn the_policy_also_applies_to_existing_sessions() {
    let studio = Studio::new().await;
    studio.set_policy(RequireTotp::Administrators, false).await;
    assert!(!studio.works(&secret("admin").to_string()).await);
    assert!(studio.works(&secret("editor").to_string()).await);

    studio.set_policy(RequireTotp::All, false).await;
    studio
        .sign_in(None, None)
        .await
        .check_problem(403, "totp_enrolment_required");
    let enrolled = studio.enrol().await;
    assert!(studio.works(&enrolled.token).await);

    studio.set_policy(RequireTotp::None, true).await;
    assert!(!studio.works(&enrolled.token).await);
    studio
        .with_code(&enrolled.recovery_codes[0])
        .await
        .check_problem(403, "passwords_disabled");
    assert_eq!(studio.reset_password().await.status, StatusCode::FORBIDDEN);

    studio.set_policy(RequireTotp::None, false).await;
    for revoked in [enrolled.token, secret("admin").to_string()] {
        assert!(!studio.works(&revoked).await);
    }
    let again = studio.with_code(&enrolled.recovery_codes[0]).await;
    assert_eq!(again.status, StatusCode::OK);
}

#[tokio::test]
async fn the_form_enrols_and_a_reset_link_still_needs_a_code() {
    let studio = Studio::new().await;
    studio.set_policy(RequireTotp::All, false).await;
    let body = format!("name=editor&password={PASSWORD}");
    let page = studio
        .0
        .call(Method::POST, "/api/v1/sign-in", &[FORM], &body)
        .await;
    let secret = field(&page, "secret");

    let again = studio.submit(&page, "1").await;
    let done = studio.submit(&again, &studio.code(&secret, 0)).await;
    assert!(has_session(&done));
    assert_eq!(text(&done).matches("<li>").count(), 10);

    let page = studio.reset_password().await;
    assert_eq!(field(&page, "secret"), "");
    assert!(has_session(
        &studio.submit(&page, &studio.code(&secret, 1)).await
    ));
}

#[tokio::test]
async fn changing_the_factor_needs_the_password_and_a_code() {
    let studio = Studio::new().await;
    let enrolled = studio.enrol().await;
    let old = &enrolled.recovery_codes;
    let post = async |action: &str, password: &str, code: &str| {
        let body = json!({"password": password, "code": code});
        studio
            .call(
                &enrolled.token,
                Method::POST,
                &format!("/api/v1/me/totp/{action}"),
                &body,
            )
            .await
    };

    for action in ["recovery-codes", "remove"] {
        post(action, "wrong", &old[0])
            .await
            .check_problem(401, "sign_in_refused");
        post(action, PASSWORD, "")
            .await
            .check_problem(403, "totp_incorrect");
    }
    let new: RecoveryCodes = post("recovery-codes", PASSWORD, &old[0]).await.json();
    post("remove", PASSWORD, &old[1])
        .await
        .check_problem(403, "totp_incorrect");
    post("remove", PASSWORD, &new.recovery_codes[0]).await;
    assert_eq!(studio.sign_in(None, None).await.status, StatusCode::OK);
}

#[tokio::test]
async fn a_password_change_keeps_an_enrolled_user_signed_in() {
    let studio = Studio::new().await;
    let token = studio.enrol().await.token;
    let change = json!({"old_password": PASSWORD, "password": "another-password"});
    assert!(has_session(
        &studio
            .call(&token, Method::PATCH, "/api/v1/me", &change)
            .await
    ));
}

#[tokio::test]
async fn only_administrators_see_and_reset_factors() {
    let studio = Studio::new().await;
    let editor = studio.enrol().await.token;
    let admin = secret("admin").to_string();
    for (token, is_shown) in [(&admin, true), (&editor, false)] {
        let list = studio
            .call(token, Method::GET, "/api/v1/people", &Value::Null)
            .await;
        let list: Value = list.json();
        assert_eq!(list["items"][0]["has_totp"].is_boolean(), is_shown);
        assert_eq!(list["items"][1]["has_totp"], true);
    }

    for (token, name, status) in [
        (&editor, "admin", 403),
        (&admin, "admin", 403),
        (&admin, "editor", 204),
    ] {
        let path = format!("/api/v1/people/{}/totp", user(name));
        let answer = studio
            .call(token, Method::DELETE, &path, &Value::Null)
            .await;
        assert_eq!(answer.status.as_u16(), status);
    }
    assert!(!studio.works(&editor).await);
    assert_eq!(studio.sign_in(None, None).await.status, StatusCode::OK);
}

#[tokio::test]
async fn a_code_that_was_used_offline_stays_used_after_the_sync() {
    let studio = Studio::new().await;
    let enrolled = studio.enrol().await;
    let catalog = &studio.0.catalog;
    let codes = [
        studio.code(&enrolled.secret, 1),
        enrolled.recovery_codes[0].clone(),
    ];

    catalog.simulate_outage(true);
    studio
        .sign_in(None, None)
        .await
        .check_problem(403, "totp_required");
    for code in &codes {
        let token = studio
            .with_code(code)
            .await
            .json::<SignedIn>()
            .token
            .unwrap();
        assert!(studio.works(&token).await);
        studio
            .call(&token, Method::DELETE, "/api/v1/session", &Value::Null)
            .await;
        assert_eq!(studio.with_code(code).await.status, StatusCode::FORBIDDEN);
    }

    catalog.simulate_outage(false);
    for item in catalog.pending().own_items() {
        for command in item.commands(catalog.node(), false, false) {
            catalog.propose(Caller::Node, command).await.unwrap();
        }
        catalog.pending().remove(item.id()).await.unwrap();
    }
    for code in &codes {
        assert_eq!(studio.with_code(code).await.status, StatusCode::FORBIDDEN);
    }
}
