//! From format level 4, data leaves only through the trash, obeys locks, and is in the audit log.

use catalog::command::CreateSubclip;
use catalog::editing::stringout::StringoutCommand;
use catalog::review::carry_comments::{CarriedComment, CarryComments};
use catalog::review::comment::ChangeComment;
use catalog::sequence::Origin;
use catalog::upload::OpenUpload;
use catalog::{Catalog, invariant};
use protocol::id::{CommentId, NodeId, StringoutId};
use protocol::media::FrameRange;
use protocol::subclip::Mode;
use testkit::commands;
use testkit::world::{subclip_id, upload_id, video_id};

use super::*;

const FRAMES: FrameRange = FrameRange { start: 1, end: 9 };

fn at(level: FormatLevel) -> Studio {
    Studio::new(level, Proposer::Current, 0)
}

impl Studio {
    /// The actions in a video's audit log, oldest first.
    fn actions_on(&self, video: VideoId) -> Vec<&str> {
        let entries = self.catalog.audit_entries_after(0);
        let own = entries.filter(|entry| entry.video == Some(video));
        own.map(|entry| entry.action.as_str()).collect()
    }

    /// Uploads a video, and gives it a subclip and a comment with an editor's reply.
    fn reviewed(&mut self, project: u64) -> VideoId {
        let video = self.upload(project, None);
        let subclip = CreateSubclip {
            subclip: subclip_id(1),
            video,
            name: "Intro".to_owned(),
            frames: FRAMES,
            mode: Mode::Smart,
            ..Default::default()
        };
        self.must(None, Command::CreateSubclip(subclip));
        self.must(Some(actor(REVIEWER, project)), comment(video));
        self.must(Some(actor(EDITOR, project)), reply());
        video
    }
}

fn delete_subclip() -> Command {
    Command::DeleteSubclip {
        subclip: subclip_id(1),
    }
}

fn delete_reply() -> Command {
    let reply = reply_id(1);
    Command::Review(ReviewCommand::DeleteReply { reply })
}

#[test]
fn a_deleted_subclip_stays_until_its_expiry_and_the_end_of_the_lock() {
    for (project, periods) in [(OPEN, 1), (LOCKED, 3)] {
        let mut studio = at(FormatLevel::FOURTH);
        let (video, subclip) = (studio.reviewed(project), subclip_id(1));
        let before = studio.catalog.subclip(subclip_id(1)).cloned();
        studio.by(EDITOR, delete_subclip()).unwrap();
        assert_eq!(
            Catalog::from_records(studio.catalog.records()),
            studio.catalog
        );
        let restore = trash(TrashCommand::RestoreSubclip(video, subclip));
        assert!(is_denied(&studio.by(REVIEWER, restore.clone())));
        studio.by(EDITOR, restore).unwrap();
        assert_eq!(studio.catalog.subclip(subclip_id(1)).cloned(), before);
        studio.by(EDITOR, delete_subclip()).unwrap();
        let purge = trash(TrashCommand::DeleteSubclip(video, subclip));
        for _ in 0..periods {
            studio.apply(None, purge.clone()).unwrap_err();
            studio.wait(TRASH_KEPT_FOR);
        }
        studio.must(None, purge);
        assert_eq!(studio.last_action(), "clip.expire");
        assert_eq!(studio.catalog.trashed_subclips().count(), 0);
    }
}

#[test]
fn a_deleted_reply_returns_to_its_thread_or_outlives_it() {
    let mut studio = at(FormatLevel::FOURTH);
    let video = studio.reviewed(OPEN);
    let before = studio.catalog.reply(reply_id(1)).cloned();
    let id = CommentId::from_uuid(*reply_id(1).as_uuid());
    let restore = trash(TrashCommand::RestoreThread(video, id));
    studio.by(EDITOR, delete_reply()).unwrap();
    studio.by(EDITOR, restore.clone()).unwrap();
    assert_eq!(studio.catalog.reply(reply_id(1)).cloned(), before);

    studio.by(EDITOR, delete_reply()).unwrap();
    studio.by(MANAGER, delete_comment()).unwrap();
    studio.by(EDITOR, restore.clone()).unwrap_err();
    let purge = TrashCommand::DeleteThread(video, comment_id(1));
    studio.by(MANAGER, trash(purge)).unwrap();
    studio.by(EDITOR, restore).unwrap();
    assert_eq!(studio.catalog.comment(id).unwrap().text, "Internal");
    assert_eq!(invariant::check(&studio.catalog), []);
}

#[test]
fn a_comment_that_is_withdrawn_twice_keeps_both_texts() {
    let mut studio = at(FormatLevel::FOURTH);
    studio.reviewed(OPEN);
    let edit = Command::Review(ReviewCommand::ChangeComment(ChangeComment {
        comment: comment_id(1),
        text: Some("Second".to_owned()),
        ..Default::default()
    }));
    for command in [delete_comment(), edit, delete_comment()] {
        studio.by(REVIEWER, command).unwrap();
    }
    assert_eq!(studio.catalog.trashed_threads().count(), 2);
}

#[test]
fn unstacking_a_version_moves_its_carried_comments_to_the_trash() {
    let mut studio = at(FormatLevel::FOURTH);
    let (onto, video) = (studio.reviewed(OPEN), studio.upload(OPEN, None));
    let stack = StackId::derived(at_ms(0), 1, 1);
    let comments = vec![CarriedComment {
        from: comment_id(1),
        comment: comment_id(2),
        frames: Some(FRAMES),
        is_sure: true,
    }];
    let (from, to) = (onto, video);
    for command in [
        ReviewCommand::AddVersion(AddVersion { video, onto, stack }),
        ReviewCommand::CarryComments(CarryComments { from, to, comments }),
        ReviewCommand::RemoveVersion { video },
    ] {
        studio.wait(protocol::time::Span::from_secs(1));
        studio.must(None, Command::Review(command));
    }
    assert!(
        studio
            .catalog
            .trashed_thread(video, comment_id(2))
            .is_some()
    );
    assert_eq!(studio.last_action(), "comment.delete");
}

#[test]
fn a_full_trash_refuses_instead_of_dropping_its_oldest_comments() {
    for mut studio in [FormatLevel::FOURTH, FormatLevel::NEWEST].map(at) {
        let video = studio.upload(OPEN, None);
        let refused = (0..1000).find(|number| {
            let mut new = new_comment(*number, video);
            new.text = "名".repeat(4000);
            let comment = new.comment;
            studio.must(None, Command::Review(ReviewCommand::CreateComment(new)));
            let delete = Command::Review(ReviewCommand::DeleteComment { comment });
            studio.by(MANAGER, delete).is_err()
        });
        assert_eq!(refused, Some(684));
        assert_eq!(studio.catalog.trashed_threads().count(), 684);
    }
}

#[test]
fn a_project_with_stringouts_is_not_empty() {
    let id = StringoutId::derived(at_ms(0), 1, 1);
    let remove = users(UserCommand::RemoveProject {
        project: project(OPEN),
    });
    for mut studio in [FormatLevel::FOURTH, FormatLevel::NEWEST].map(at) {
        let create = StringoutCommand::Create {
            stringout: id,
            name: "Selects".to_owned(),
            edits: Vec::new(),
        };
        for step in [create, StringoutCommand::Trash(id)] {
            studio.by(MANAGER, Command::Stringout(step)).unwrap();
            let refused = studio.by(MANAGER, remove.clone()).unwrap_err();
            assert!(refused.to_string().contains("string-outs"), "{refused}");
        }
        let purge = Command::Stringout(StringoutCommand::Purge(id));
        studio.by(MANAGER, purge).unwrap();
        assert_eq!(studio.last_action(), "stringout.purge");
        studio.by(MANAGER, remove.clone()).unwrap();
    }
}

#[test]
fn frames_from_another_user_are_logged_at_once() {
    let mut studio = at(FormatLevel::FOURTH);
    let video = video_id(900);
    let open = commands::open_sequence(
        video,
        "sh010.####.exr".parse().unwrap(),
        "",
        Origin::Uploaded,
    );
    studio.must(Some(actor(EDITOR, LOCKED)), open.into());
    let uploads = [(EDITOR, 1), (MANAGER, 2), (MANAGER, 2), (EDITOR, 3)];
    for (number, (by, entries)) in (901..).zip(uploads) {
        let pack = Command::OpenUpload(OpenUpload {
            upload: upload_id(number),
            video: video_id(number),
            filename: "frames.tar".to_owned(),
            size_bytes: 2048,
            node: NodeId(1),
            sequence: Some(video),
            ..Default::default()
        });
        studio.by(by, pack).unwrap();
        assert_eq!(studio.actions_on(video).len(), entries);
    }
}

#[test]
fn the_audit_log_of_a_video_has_its_upload_its_moves_and_an_automatic_deletion() {
    let mut studio = at(FormatLevel::FOURTH);
    let videos = [(); 2].map(|()| studio.upload(OPEN, None));
    let moved = UserCommand::MoveVideos(MoveVideos {
        videos: videos.into(),
        to: project(LOCKED),
        into: None,
    });
    studio.by(MANAGER, users(moved)).unwrap();
    for video in videos {
        studio.must(None, trash(TrashCommand::Put { video }));
        let expected = [
            "video.upload",
            "video.move",
            "video.move_out",
            "video.delete",
        ];
        assert_eq!(studio.actions_on(video), expected);
    }
}
