//! Samples for comments and subclips in the trash, moves, and additions.

use catalog::Command;
use catalog::access::account::{Account, AccountKind};
use catalog::access::api_token::Scope;
use catalog::access::audit_log::Entry;
use catalog::access::caller::{AuthorId, Principal};
use catalog::access::users::{Moved, UserRecord};
use catalog::command::CreateSubclip;
use catalog::editing::bulk_add::Addition;
use catalog::library::trash::{ItemRecord, TrashCommand, TrashedSubclip, TrashedThread};
use catalog::review::comment::{Comment, Reply};
use catalog::snapshot::Record;
use protocol::marker::Colour;
use protocol::media::FrameRange;
use protocol::role::AccessLevel;
use protocol::subclip::Mode;
use protocol::time::Timestamp;
use testkit::world::{at_ms, bin_id, blob, comment_id, reply_id, subclip_id, video_id};

use super::project_id;
use crate::model::generate::new_comment;

const FRAMES: FrameRange = FrameRange { start: 1, end: 300 };

pub(super) fn commands() -> [Command; 5] {
    let thread = (video_id(3), comment_id(2));
    let ids = (video_id(3), subclip_id(1));
    let subclip = CreateSubclip {
        subclip: subclip_id(1),
        video: video_id(3),
        name: "Take 名".to_owned(),
        frames: FRAMES,
        mode: Mode::Smart,
        ..Default::default()
    };
    let comment = Addition::Comment(new_comment(2, video_id(3)), Vec::new());
    [
        Command::Trash(TrashCommand::RestoreThread(thread.0, thread.1)),
        Command::Trash(TrashCommand::DeleteThread(thread.0, thread.1)),
        Command::Trash(TrashCommand::RestoreSubclip(ids.0, ids.1)),
        Command::Trash(TrashCommand::DeleteSubclip(ids.0, ids.1)),
        Command::Add(vec![Addition::Subclip(subclip), comment]),
    ]
}

pub(super) fn records() -> [(&'static str, Record); 9] {
    let by = Some(AuthorId::Token(blob(1)));
    let comment = Comment {
        id: comment_id(2),
        video: video_id(3),
        frames: FRAMES,
        colour: Colour::Cyan,
        text: "Too dark 名".to_owned(),
        author: "Robot".to_owned(),
        created_at: at_ms(0),
        by,
        is_shared: true,
        ..Default::default()
    };
    let reply = Reply {
        id: reply_id(3),
        video: video_id(3),
        comment: comment_id(2),
        text: "Agreed".to_owned(),
        created_at: at_ms(1),
        by,
        ..Default::default()
    };
    let thread = TrashedThread {
        comment,
        replies: Vec::new(),
        drawings: Vec::new(),
        deleted_at: at_ms(2),
        deleted_by: Some(Principal::Account(blob(1))),
        kept_until: at_ms(3),
        reply_to: None,
    };
    let single_reply = TrashedThread {
        reply_to: Some(comment_id(1)),
        ..thread.clone()
    };
    let subclip = TrashedSubclip {
        subclip: super::subclip(),
        deleted_at: thread.deleted_at,
        deleted_by: thread.deleted_by,
        kept_until: thread.kept_until,
    };
    let moved = Moved {
        video: video_id(3),
        locked_until: Some(at_ms(4)),
        locked_at: Timestamp::default(),
        bins: [bin_id(1)].into(),
    };
    let entry = Entry {
        number: 300,
        at: at_ms(5),
        who: Principal::CLUSTER,
        action: "rule.create".to_owned(),
        subject: "Dailies".to_owned(),
        project: project_id(),
        video: None,
        seal: blob(2),
        is_of_project: true,
        sign_in: None,
    };
    let editor = AccountKind::ApiToken {
        previous: None,
        scope: Some(Scope {
            role: Some(AccessLevel::Editor),
            ..Default::default()
        }),
    };
    [
        (
            "trashed_thread",
            Record::TrashedItem(ItemRecord::Thread(Box::new(thread))),
        ),
        (
            "trashed_reply",
            Record::TrashedItem(ItemRecord::Reply(reply)),
        ),
        (
            "trashed_single_reply",
            Record::TrashedItem(ItemRecord::Thread(Box::new(single_reply))),
        ),
        (
            "trashed_clip",
            Record::TrashedItem(ItemRecord::Subclip(Box::new(subclip))),
        ),
        ("moved", Record::Moved(moved)),
        (
            "was_sealed",
            Record::Users(UserRecord::WasRestricted(project_id())),
        ),
        ("entry_of_project", Record::AuditEntry(entry)),
        (
            "former_name",
            Record::Users(UserRecord::FormerName(blob(1), "ana".to_owned())),
        ),
        (
            "token_with_role",
            Record::Account(Account::new(blob(1), "farm".to_owned(), at_ms(1), editor)),
        ),
    ]
}
