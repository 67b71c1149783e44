//! Samples for comments and subclips in the trash, moves, and additions.

use catalog::Command;
use catalog::access::audit_log::Entry;
use catalog::access::caller::{AuthorId, Principal};
use catalog::access::users::{Moved, UserRecord};
use catalog::command::CreateClip;
use catalog::editing::bulk_add::Addition;
use catalog::library::trash::{ItemRecord, TrashCommand, TrashedClip, TrashedThread};
use catalog::review::comment::{Comment, Marker};
use catalog::snapshot::Record;
use protocol::marker::Colour;
use protocol::media::FrameRange;
use protocol::subclip::Mode;
use protocol::time::Timestamp;
use testkit::world::{at_ms, bin_id, blob, clip_id, comment_id, marker_id, video_id};

use super::project_id;
use crate::model::generate::new_marker;

const FRAMES: FrameRange = FrameRange { start: 1, end: 300 };

pub(super) fn commands() -> [Command; 5] {
    let thread = (video_id(3), marker_id(2));
    let subclip = (video_id(3), clip_id(1));
    let clip = CreateClip {
        clip: clip_id(1),
        video: video_id(3),
        name: "Take 名".to_owned(),
        frames: FRAMES,
        mode: Mode::Smart,
        ..Default::default()
    };
    let marker = Addition::Marker(new_marker(2, video_id(3)), Vec::new());
    [
        Command::Trash(TrashCommand::RestoreThread(thread.0, thread.1)),
        Command::Trash(TrashCommand::DeleteThread(thread.0, thread.1)),
        Command::Trash(TrashCommand::RestoreClip(subclip.0, subclip.1)),
        Command::Trash(TrashCommand::DeleteClip(subclip.0, subclip.1)),
        Command::Add(vec![Addition::Clip(clip), marker]),
    ]
}

pub(super) fn records() -> [(&'static str, Record); 7] {
    let by = Some(AuthorId::Token(blob(1)));
    let marker = Marker {
        id: marker_id(2),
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
    let reply = Comment {
        id: comment_id(3),
        video: video_id(3),
        marker: marker_id(2),
        text: "Agreed".to_owned(),
        created_at: at_ms(1),
        by,
        ..Default::default()
    };
    let thread = TrashedThread {
        marker,
        replies: Vec::new(),
        drawings: Vec::new(),
        deleted_at: at_ms(2),
        deleted_by: Some(Principal::Account(blob(1))),
        kept_until: at_ms(3),
        reply_to: None,
    };
    let single_reply = TrashedThread {
        reply_to: Some(marker_id(1)),
        ..thread.clone()
    };
    let subclip = TrashedClip {
        clip: super::clip(),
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
            Record::TrashedItem(ItemRecord::Clip(Box::new(subclip))),
        ),
        ("moved", Record::Moved(moved)),
        (
            "was_sealed",
            Record::Users(UserRecord::WasSealed(project_id())),
        ),
        ("entry_of_project", Record::AuditEntry(entry)),
    ]
}
