//! Samples of review links, versions, approvals and drawings.

use std::collections::BTreeMap;

use catalog::Command;
use catalog::access::caller::AuthorId;
use catalog::library::annotation::Annotate;
use catalog::review::approval::{Approval, Reviewer, SetApproval};
use catalog::review::carry_comments::{CarriedComment, Carry, CarryComments};
use catalog::review::comment::{ChangeComment, Comment};
use catalog::review::drawing::{Draw, Stroke};
use catalog::review::inbox::{MarkRead, Post, ReadState, Reader};
use catalog::review::pending_approval::RequestApproval;
use catalog::review::review_link::{
    ChangeReviewLink, CreateReviewLink, Lead, Leading, LinkPasswordHash, LinkSecret, ReviewLink,
    ReviewLinkCommand, ReviewLinkItem, ReviewLinkOptions, Visit,
};
use catalog::review::version::{AddVersion, Stack};
use catalog::review::{ReviewCommand, ReviewRecord};
use catalog::snapshot::Record;
use protocol::id::{GuestId, ReviewLinkId, StackId, StrokeId};
use protocol::marker::Colour;
use protocol::media::FrameRange;
use protocol::review_link::{Decision, Download, Point, Shape};
use testkit::world::{at_ms, bin_id, comment_id, video_id};

use super::{project_id, subclip_id, user_id};

fn review_link_id() -> ReviewLinkId {
    ReviewLinkId::derived(at_ms(0), 1, 40)
}

fn guest_id() -> GuestId {
    GuestId::derived(at_ms(0), 1, 41)
}

fn stack_id() -> StackId {
    StackId::derived(at_ms(0), 1, 42)
}

fn stroke_id() -> StrokeId {
    StrokeId::derived(at_ms(0), 1, 43)
}

fn items() -> Vec<ReviewLinkItem> {
    vec![
        ReviewLinkItem::Video(video_id(3)),
        ReviewLinkItem::Subclip(subclip_id()),
        ReviewLinkItem::Bin(bin_id(1)),
        ReviewLinkItem::NewestOf(video_id(4)),
    ]
}

fn password() -> LinkPasswordHash {
    LinkPasswordHash("$argon2id$v=19$m=1,t=1,p=1$c2FsdA$aGFzaA".to_owned())
}

fn visit() -> Visit {
    Visit {
        review_link: review_link_id(),
        guest: guest_id(),
        name: "Ruth 名".to_owned(),
        first_at: at_ms(1),
        last_at: at_ms(2),
        watched: BTreeMap::from([(video_id(3), 940)]),
    }
}

fn approval_request() -> RequestApproval {
    RequestApproval {
        video: video_id(3),
        reviewer: Reviewer::User(user_id()),
        name: String::new(),
        is_requested: true,
    }
}

pub(super) fn commands() -> Vec<Command> {
    let (video, comment, review_link) = (video_id(3), comment_id(2), review_link_id());
    let review = [
        ReviewCommand::Draw(Draw {
            stroke: stroke_id(),
            comment,
            shape: Shape::Arrow,
            colour: Colour::Yellow,
            width: 300,
            points: vec![Point(0, 65_535), Point(300, 1)],
        }),
        ReviewCommand::DeleteStroke {
            stroke: (comment, stroke_id()),
        },
        ReviewCommand::AddVersion(AddVersion {
            video,
            onto: video_id(4),
            stack: stack_id(),
        }),
        ReviewCommand::RemoveVersion { video },
        ReviewCommand::SetApproval(SetApproval {
            video,
            name: "Ruth".to_owned(),
            decision: Some(Decision::NeedsChanges),
            revision: None,
        }),
        ReviewCommand::CarryComments(CarryComments {
            from: video_id(4),
            to: video,
            comments: vec![CarriedComment {
                from: comment,
                comment: comment_id(3),
                frames: Some(FrameRange { start: 3, end: 400 }),
                is_sure: true,
            }],
        }),
        ReviewCommand::RequestApproval(approval_request()),
        ReviewCommand::Annotate(Annotate {
            videos: vec![video_id(3)],
            rating: Some(4),
            description: Some("Pier".to_owned()),
            first_frame_number: None,
        }),
        ReviewCommand::MarkRead(MarkRead {
            reader: Reader::User(user_id()),
            until: Some(at_ms(5)),
            posts: vec![(Post::Comment(comment_id(2)), true)],
        }),
    ];
    let review_links = [
        ReviewLinkCommand::Create(Box::new(CreateReviewLink {
            review_link,
            secret: LinkSecret([7; 16]),
            title: "Cut 3 名".to_owned(),
            welcome: "Hello".to_owned(),
            items: items(),
            password: Some(password()),
            ends_at: Some(at_ms(9)),
            comments: true,
            options: ReviewLinkOptions::default(),
            approvals: false,
            downloads: Download::ALL.into(),
        })),
        ReviewLinkCommand::Change(Box::new(ChangeReviewLink {
            review_link,
            title: Some("Cut 4".to_owned()),
            items: Some(items()),
            password: Some(None),
            ends_at: Some(None),
            is_ended: Some(true),
            approvals: Some(true),
            downloads: Some([Download::Proxy].into()),
            ..Default::default()
        })),
        ReviewLinkCommand::Delete { review_link },
        ReviewLinkCommand::Visited {
            visits: vec![visit()],
        },
        ReviewLinkCommand::Lead(Lead {
            review_link,
            guest: guest_id(),
            name: "Ruth".to_owned(),
            video: Some(video),
            frame: 300,
            is_playing: true,
        }),
    ];
    let review = review.into_iter().map(Command::Review);
    let review_links = review_links.map(Command::ReviewLink);
    review.chain(review_links).collect()
}

fn approval() -> Approval {
    Approval {
        video: video_id(3),
        reviewer: Reviewer::Guest(guest_id()),
        name: "Ruth".to_owned(),
        decision: Decision::Approved,
        at: at_ms(4),
        link: Some("Cut 3".to_owned()),
        revision: None,
    }
}

pub(super) fn comment_to_all_links() -> Command {
    Command::Review(ReviewCommand::ChangeComment(ChangeComment {
        comment: comment_id(2),
        is_on_all_links: Some(true),
        ..Default::default()
    }))
}

pub(super) fn records() -> Vec<(&'static str, Record)> {
    let on_all_links = Record::Comment(Comment {
        id: comment_id(2),
        is_shared: true,
        is_on_all_links: true,
        ..Default::default()
    });
    let records = [
        (
            "share",
            ReviewRecord::ReviewLink(ReviewLink {
                id: review_link_id(),
                secret: LinkSecret([7; 16]),
                project: project_id(),
                title: "Cut 3 名".to_owned(),
                welcome: String::new(),
                items: items(),
                password: Some(password()),
                ends_at: None,
                ended_at: Some(at_ms(9)),
                comments: true,
                options: ReviewLinkOptions::default(),
                approvals: true,
                downloads: [Download::Original].into(),
                created_at: at_ms(0),
                created_by: Some(user_id()),
                approves_stringouts: false,
                created_with: None,
            }),
        ),
        ("visit", ReviewRecord::Visit(visit())),
        (
            "private_guest",
            ReviewRecord::PrivateGuest(guest_id(), review_link_id()),
        ),
        (
            "leading",
            ReviewRecord::Leading(Leading {
                review_link: review_link_id(),
                name: "Ruth".to_owned(),
                guest: guest_id(),
                video: video_id(3),
                frame: 300,
                is_playing: false,
                at: at_ms(3),
            }),
        ),
        (
            "stack",
            ReviewRecord::Stack(Stack {
                id: stack_id(),
                videos: vec![video_id(3), video_id(4)],
            }),
        ),
        ("verdict", ReviewRecord::Approval(approval())),
        (
            "stringout_approval",
            ReviewRecord::Approval(Approval {
                link: None,
                revision: Some(testkit::world::blob(1)),
                ..approval()
            }),
        ),
        (
            "stroke",
            ReviewRecord::Stroke(Stroke {
                id: stroke_id(),
                comment: comment_id(2),
                shape: Shape::Pen,
                colour: Colour::Red,
                width: 200,
                points: vec![Point(1, 300)],
                by: Some(AuthorId::Guest(guest_id())),
            }),
        ),
        (
            "carry",
            ReviewRecord::Carry(Carry {
                from: video_id(4),
                to: video_id(3),
                carried_at: Some(at_ms(5)),
                gone: vec![comment_id(2)],
            }),
        ),
        (
            "ask_for_verdict",
            ReviewRecord::ApprovalRequest(approval_request()),
        ),
        (
            "inbox",
            ReviewRecord::Inbox(
                Reader::Named("Sam".to_owned()),
                ReadState {
                    until: at_ms(5),
                    exceptions: [(at_ms(6), Post::Comment(comment_id(2)))].into(),
                },
            ),
        ),
    ];
    records
        .into_iter()
        .map(|(name, record)| (name, Record::Review(record)))
        .chain([("comment_on_all_links", on_all_links)])
        .collect()
}
