//! End-to-end tests of email notifications, with a mock SMTP server on loopback.

mod server;

use api_types::access::users::{Invitation, Me};
use catalog::access::users::{ChangeUser, UserCommand};
use catalog::notify::NotifyCommand;
use catalog::notify::alert::AlertCommand;
use node_base::config::{Mail, MailTls, PublicUrl};
use node_notify::Mailer;
use node_notify::mail::Service;
use protocol::cluster::alert::Alert;
use protocol::role::MailChoice;
use protocol::time::{Span, Timestamp};
use server::{MailServer, PASSWORD, ReceivedMail, USER};
use testkit::commands;

use super::access::users::{test_project, user};
use super::*;

/// When the first emails are due. The test clock is frozen.
const DUE: Timestamp = Timestamp::from_millis(600_000);

/// The standard test studio, with email addresses for its viewer, reviewer and manager.
struct Studio {
    node: Node,
    video: VideoId,
    server: MailServer,
    service: Service,
}

fn mailer(port: u16, password: &str) -> Mailer {
    let settings = Mail {
        server: format!("127.0.0.1:{port}"),
        from: "Reels <reels@studio.example>".to_owned(),
        user: USER.to_owned(),
        tls: MailTls::None,
        alerts_to: vec!["ops@studio.example".to_owned()],
        ..Mail::default()
    };
    let page = PublicUrl::try_from("https://reels.example".to_owned()).unwrap();
    Mailer::new(&settings, Some(password.to_owned()), Some(&page)).unwrap()
}

impl Studio {
    async fn new() -> Self {
        let (mut node, video) = Node::studio().await;
        for (role, name) in [("viewer", "Ana Sá"), ("reviewer", "Ben"), ("manager", "Mo")] {
            node.users(UserCommand::ChangeUser(ChangeUser {
                user: user(role),
                name: Some(format!("{role}@studio.example")),
                full_name: Some(name.to_owned()),
                ..Default::default()
            }))
            .await;
        }
        let server = MailServer::start().await;
        let mailer = mailer(server.port, PASSWORD);
        node.api.mailer = Some(mailer.clone());
        node.router = crate::server::router(node.api.clone(), Router::new(), Router::new(), true);
        let mut service = Service::new(node.catalog.clone(), Some(mailer));
        service.send_due(Timestamp::default()).await.unwrap();
        Self {
            node,
            video,
            server,
            service,
        }
    }

    async fn comment(&self, role: &str, text: &str) {
        let path = format!("/api/v1/videos/{}/markers", self.video);
        let body = serde_json::json!({ "text": text, "in_frame": 1 }).to_string();
        let written = self.node.by(role, "POST", &path, &body).await;
        assert_eq!(written.status, StatusCode::CREATED);
    }

    async fn sent_at(&mut self, now: Timestamp) -> Vec<ReceivedMail> {
        self.service.send_due(now).await.unwrap();
        self.server.taken()
    }
}

#[tokio::test]
async fn notifications_within_ten_minutes_are_batched() {
    let mut studio = Studio::new().await;
    studio
        .comment("reviewer", "@Ana Sá <b>too</b> bright")
        .await;
    studio.comment("manager", "@ana sá, and here").await;
    assert_eq!(studio.sent_at(DUE - Span::from_millis(1)).await.len(), 0);
    let mails = studio.sent_at(DUE).await;
    let [ReceivedMail { to, headers, body }] = &mails[..] else {
        panic!("{mails:?}");
    };
    assert_eq!(to, "viewer@studio.example");
    let stop = "<https://reels.example/api/v1/mail/stop?code=";
    assert!(headers.contains(stop), "{headers}");
    assert!(headers.contains("List-Unsubscribe-Post: List-Unsubscribe=One-Click"));
    for part in ["> @Ana", "bright", "and here", "&lt;b&gt;too", "?comment="] {
        assert!(body.contains(part), "{part}: {body}");
    }
    assert_eq!(studio.sent_at(DUE + Span::from_secs(600)).await.len(), 0);
}

#[tokio::test]
async fn permissions_are_checked_when_an_email_is_sent() {
    let mut studio = Studio::new().await;
    studio.comment("reviewer", "@Ana Sá @Mo").await;
    studio
        .node
        .users(commands::set_member(test_project(), user("viewer"), None))
        .await;
    let mails = studio.sent_at(DUE).await;
    let to: Vec<&str> = mails.iter().map(|mail| mail.to.as_str()).collect();
    assert_eq!(to, ["manager@studio.example"]);
}

#[tokio::test]
async fn an_alert_is_sent_once_to_the_addresses_and_webhooks_that_opt_in() {
    let mut studio = Studio::new().await;
    for alerts in [false, true] {
        let hook = serde_json::json!({ "url": "https://a.example", "alerts": alerts }).to_string();
        let created = studio
            .node
            .by("admin", "POST", "/api/v1/webhooks", &hook)
            .await;
        assert_eq!(created.status, StatusCode::CREATED);
    }
    let start = AlertCommand::Start(Box::<Alert>::default());
    let (name, subject) = (String::new(), String::new());
    let end = AlertCommand::End { name, subject };
    for (change, mails) in [(&start, 1), (&start, 0), (&end, 1), (&end, 0)] {
        let command = catalog::Command::Notify(NotifyCommand::Alert(change.clone()));
        let caller = catalog::access::caller::Caller::Node;
        studio.node.catalog.propose(caller, command).await.unwrap();
        assert_eq!(studio.sent_at(DUE).await.len(), mails);
    }
    studio.node.catalog.read(|catalog| {
        for webhook in catalog.webhooks() {
            let messages = catalog.deliveries(webhook.id);
            let types: Vec<&str> = messages.map(|it| it.event.what.name()).collect();
            let expected = webhook.alerts.then_some("alert.started alert.ended");
            assert_eq!(types.join(" "), expected.unwrap_or_default());
        }
    });
}

#[tokio::test]
async fn the_next_leader_sends_what_the_last_one_did_not_record() {
    let mut studio = Studio::new().await;
    studio.comment("reviewer", "@Ana Sá").await;
    // The first leader dies after the email is delivered, but before it records the delivery.
    let first = tokio::select! {
        biased;
        first = studio.server.next() => first,
        _ = studio.service.send_due(DUE) => panic!("the leader lives on"),
    };
    let mailer = mailer(studio.server.port, PASSWORD);
    studio.service = Service::new(studio.node.catalog.clone(), Some(mailer));
    let second = &studio.sent_at(DUE).await[0];
    let id = |mail: &ReceivedMail| {
        let mut lines = mail.headers.lines();
        let id = lines.find(|line| line.starts_with("Message-ID"));
        id.unwrap().to_owned()
    };
    assert_eq!(id(&first), id(second));
    assert_eq!(studio.sent_at(DUE).await.len(), 0);
}

#[tokio::test]
async fn a_rejected_address_does_not_block_other_recipients() {
    let mut studio = Studio::new().await;
    let ana = "viewer@studio.example".to_owned();
    studio.server.refuses.lock().insert(ana.clone());
    studio.comment("reviewer", "@Ana Sá @Mo").await;
    assert_eq!(studio.sent_at(DUE).await[0].to, "manager@studio.example");
    studio.server.refuses.lock().clear();
    assert_eq!(studio.sent_at(DUE + Span::from_secs(60)).await.len(), 0);
    assert_eq!(studio.sent_at(DUE + Span::from_secs(3600)).await[0].to, ana);

    studio.server.refuses.lock().insert(ana);
    studio.comment("reviewer", "@Ana Sá").await;
    assert_eq!(
        studio
            .sent_at(DUE + Span::from_secs(3 * 86_400))
            .await
            .len(),
        0
    );
    let waiting = studio.node.catalog.read(|catalog| catalog.mails(6).count());
    assert_eq!(waiting, 0, "it is given up");
}

#[tokio::test]
async fn email_stays_queued_until_smtp_authentication_succeeds() {
    let mut studio = Studio::new().await;
    studio.comment("reviewer", "@Ana Sá").await;
    let wrong = mailer(studio.server.port, "wrong");
    assert!(!format!("{wrong:?}").contains("wrong"));
    let error = wrong.check().await.unwrap_err().to_string();
    assert!(error.contains("wrong password"), "{error}");
    let mut service = Service::new(studio.node.catalog.clone(), Some(wrong));
    assert!(service.send_due(DUE).await.is_err());
    let warnings = service.warnings().borrow().concat();
    assert!(
        warnings.contains("wrong password. Emails stay queued"),
        "{warnings}"
    );
    mailer(studio.server.port, PASSWORD).check().await.unwrap();
    assert_eq!(studio.sent_at(DUE).await.len(), 1);
}

#[tokio::test]
async fn the_link_in_a_mail_stops_it_without_signing_in() {
    let mut studio = Studio::new().await;
    studio.comment("reviewer", "@Ana Sá").await;
    let mails = studio.sent_at(DUE).await;
    let link = mails[0]
        .headers
        .split("<https://reels.example")
        .nth(1)
        .unwrap();
    let link = link.split('>').next().unwrap();
    let choice = async || {
        let me: Me = studio
            .node
            .by("viewer", "GET", "/api/v1/me", "")
            .await
            .json();
        me.mail
    };
    let page = studio.node.get(link).await;
    assert!(String::from_utf8_lossy(&page.body).contains("viewer@studio.example"));
    assert_eq!(
        choice().await,
        Some(MailChoice::Soon),
        "mail programs open every address"
    );
    let wrong = link.replace("?code=", "?code=0");
    let form = [("content-type", "application/x-www-form-urlencoded")];
    let click = "List-Unsubscribe=One-Click";
    let refused = studio.node.call(Method::POST, &wrong, &form, click).await;
    assert_eq!(refused.status, StatusCode::NOT_FOUND);
    let stopped = studio.node.call(Method::POST, link, &form, click).await;
    assert_eq!(stopped.status, StatusCode::OK);
    assert_eq!(choice().await, Some(MailChoice::Never));
    let path = "/api/v1/me";
    studio
        .node
        .by("viewer", "PATCH", path, r#"{"mail":"daily"}"#)
        .await;
    assert_eq!(choice().await, Some(MailChoice::Daily));
    // Use the confirmation page's button while another user is signed in.
    let stopped = studio.node.by("reviewer", "POST", link, "a=b").await;
    assert_eq!(stopped.status, StatusCode::OK);
    assert_eq!(choice().await, Some(MailChoice::Never));
}

#[tokio::test]
async fn invitations_are_sent_to_names_that_are_addresses() {
    let mut studio = Studio::new().await;
    for (name, is_mailed) in [("jan@studio.example", true), ("jan", false)] {
        let new = serde_json::json!({ "name": name }).to_string();
        let answer = studio
            .node
            .by("admin", "POST", "/api/v1/people", &new)
            .await;
        let invitation: Invitation = answer.json();
        assert_eq!(invitation.is_mailed, is_mailed);
        let mails = studio.server.taken();
        let link = format!("https://reels.example{}", invitation.path);
        let found = mails
            .iter()
            .filter(|mail| mail.to == name && mail.body.contains(&link));
        assert_eq!(found.count(), usize::from(is_mailed), "{mails:?}");
    }
}

#[tokio::test]
async fn a_video_lists_the_users_who_can_view_it() {
    let studio = Studio::new().await;
    let path = format!("/api/v1/videos/{}/people", studio.video);
    let page: api_types::Page<api_types::access::users::User> =
        studio.node.by("viewer", "GET", &path, "").await.json();
    let names: Vec<&str> = page.items.iter().map(|one| one.name.as_str()).collect();
    let expected = [
        "admin",
        "viewer@studio.example",
        "reviewer@studio.example",
        "editor",
        "manager@studio.example",
    ];
    assert_eq!(names, expected);
}
