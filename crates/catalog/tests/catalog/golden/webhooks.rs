//! Samples of webhooks and their messages.

use catalog::Command;
use catalog::notify::alert::{AlertChange, AlertCommand};
use catalog::notify::event::{Event, EventDetail};
use catalog::notify::mail::{Notice, NoticeSubject};
use catalog::notify::webhook::{
    Answer, Answered, ChangeWebhook, CreateWebhook, Delivery, DeliveryState, Failing, Off,
    TargetUrl, Webhook,
};
use catalog::notify::{NotifyCommand, NotifyRecord};
use catalog::playback::Secret;
use catalog::snapshot::Record;
use protocol::cluster::alert::Alert;
use protocol::id::{MessageId, ReviewLinkId, WebhookId};
use protocol::review_link::Decision;
use protocol::role::{Concern, MailChoice};
use protocol::webhook::{EventKind, Format};
use testkit::world::{at_ms, comment_id, reply_id, video_id};

use super::{project_id, user_id};

fn webhook_id() -> WebhookId {
    WebhookId::derived(at_ms(0), 1, 50)
}

fn message_id() -> MessageId {
    MessageId::derived(at_ms(0), 1, 51)
}

fn url() -> TargetUrl {
    TargetUrl("https://hooks.example/a?b=名".to_owned())
}

fn alert() -> Alert {
    Alert {
        name: "ReelmeshDiskLow".to_owned(),
        subject: "a".to_owned(),
        severity: "warning".to_owned(),
        summary: "Low.".to_owned(),
        advice: "Add a disk.".to_owned(),
        since: at_ms(1),
    }
}

fn alert_records(webhook: Webhook) -> [(&'static str, NotifyRecord); 3] {
    let change = AlertChange {
        id: message_id(),
        at: at_ms(2),
        alert: alert(),
        has_ended: true,
    };
    let webhook = Webhook {
        alerts: true,
        ..webhook
    };
    [
        ("alert", NotifyRecord::Alert(Box::new(alert()))),
        ("alert_change", NotifyRecord::AlertChange(Box::new(change))),
        ("webhook_alerts", NotifyRecord::Webhook(Box::new(webhook))),
    ]
}

pub(super) fn commands() -> Vec<Command> {
    let (webhook, message) = (webhook_id(), message_id());
    let commands = [
        NotifyCommand::CreateWebhook(Box::new(CreateWebhook {
            webhook,
            url: url(),
            kinds: EventKind::ALL.into(),
            project: Some(project_id()),
            format: Format::Slack,
            secret: Secret([7; 32]),
            alerts: false,
        })),
        NotifyCommand::ChangeWebhook(Box::new(ChangeWebhook {
            webhook,
            url: Some(url()),
            kinds: Some([EventKind::VideoReady].into()),
            format: None,
            is_on: Some(false),
            alerts: None,
        })),
        NotifyCommand::DeleteWebhook { webhook },
        NotifyCommand::ReplaceSecret {
            webhook,
            secret: Secret([8; 32]),
        },
        NotifyCommand::Test { webhook },
        NotifyCommand::SendAgain { webhook, message },
        NotifyCommand::Answered(Box::new(Answered {
            webhook,
            message,
            answer: Answer::Status(404),
        })),
        NotifyCommand::SetMail {
            is_on: true,
            key: Secret([8; 32]),
        },
        NotifyCommand::ChooseMail {
            user: user_id(),
            choice: MailChoice::Daily,
        },
        NotifyCommand::Mailed {
            user: user_id(),
            last: message,
        },
        NotifyCommand::Alert(AlertCommand::Start(Box::new(alert()))),
        NotifyCommand::Alert(AlertCommand::End {
            name: alert().name,
            subject: alert().subject,
        }),
        NotifyCommand::Alert(AlertCommand::Mailed { last: message }),
    ];
    commands.into_iter().map(Command::Notify).collect()
}

fn notice(reason: Concern, subject: NoticeSubject) -> NotifyRecord {
    NotifyRecord::Notice(Box::new(Notice {
        id: message_id(),
        user: user_id(),
        at: at_ms(1),
        reason,
        video: video_id(3),
        author: "Ruth".to_owned(),
        subject,
    }))
}

fn webhook() -> Webhook {
    Webhook {
        id: webhook_id(),
        url: url(),
        kinds: [EventKind::CommentCreated, EventKind::ReviewLinkOpened].into(),
        project: None,
        format: Format::Standard,
        secret: Secret([7; 32]),
        previous: Some((Secret([8; 32]), at_ms(9))),
        created_at: at_ms(0),
        off: Some(Off::Failing),
        failing: Some(Failing {
            since: at_ms(1),
            last_at: at_ms(2),
            tries: 300,
        }),
        dropped: 3,
        alerts: false,
        created_by: None,
        created_with: None,
    }
}

pub(super) fn records() -> Vec<(&'static str, Record)> {
    let delivery = |what| {
        let delivery = Delivery {
            webhook: webhook_id(),
            message: message_id(),
            event: Event {
                at: at_ms(1),
                project: project_id(),
                video: Some(video_id(3)),
                subject: "cut_v4 名.mov".to_owned(),
                author: "Ruth".to_owned(),
                what,
            },
            state: DeliveryState::Waiting,
            tries: 2,
            answer: Some((at_ms(2), Answer::Error("no answer".to_owned()))),
        };
        NotifyRecord::Delivery(Box::new(delivery))
    };
    let (comment, text) = (comment_id(2), "Zu dunkel".to_owned());
    let review_link = ReviewLinkId::derived(at_ms(0), 1, 40);
    let decision = Decision::Approved;
    let why = text.clone();
    let orphan = Webhook {
        off: Some(Off::CreatorLeft),
        created_by: Some(user_id()),
        created_with: Some(protocol::id::BlobHash::of(b"token")),
        ..webhook()
    };
    let records = [
        ("webhook", NotifyRecord::Webhook(Box::new(webhook()))),
        ("webhook_orphaned", NotifyRecord::Webhook(Box::new(orphan))),
        ("told_ready", delivery(EventDetail::VideoReady)),
        ("told_failed", delivery(EventDetail::VideoFailed { why })),
        (
            "told_comment",
            delivery(EventDetail::CommentCreated {
                comment,
                text: text.clone(),
            }),
        ),
        (
            "told_resolved",
            delivery(EventDetail::CommentResolved { comment, text }),
        ),
        (
            "told_verdict",
            delivery(EventDetail::ApprovalSet { decision }),
        ),
        (
            "event_stringout_approval",
            delivery(EventDetail::StringoutApprovalSet {
                stringout: protocol::id::StringoutId::LEAST,
                decision,
            }),
        ),
        ("told_version", delivery(EventDetail::VersionAdded)),
        (
            "told_opened",
            delivery(EventDetail::ReviewLinkOpened { review_link }),
        ),
        ("told_test", delivery(EventDetail::Test)),
        (
            "mail",
            NotifyRecord::Mail {
                is_on: true,
                key: Secret([8; 32]),
            },
        ),
        (
            "mail_choice",
            NotifyRecord::MailChoice {
                user: user_id(),
                choice: MailChoice::Never,
            },
        ),
        (
            "notice_note",
            notice(Concern::Mentioned, NoticeSubject::Comment(comment_id(1))),
        ),
        (
            "notice_reply",
            notice(Concern::Replied, NoticeSubject::Reply(reply_id(1))),
        ),
        (
            "notice_verdict",
            notice(Concern::Guest, NoticeSubject::Approval(Decision::Approved)),
        ),
        (
            "notice_asked",
            notice(Concern::ApprovalRequest, NoticeSubject::ApprovalRequest),
        ),
    ];
    records
        .into_iter()
        .chain(alert_records(webhook()))
        .map(|(name, record)| (name, Record::Notify(record)))
        .collect()
}
