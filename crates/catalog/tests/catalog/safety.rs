//! Regression tests for data loss and excess access, at each format level that has the fix.

mod deletions;
mod trash;

use catalog::access::api_token::{AccessCommand, CreateApiToken, ReplaceSecret, Scope};
use catalog::access::audit_log::AuditCommand;
use catalog::access::caller::{Actor, Principal};
use catalog::access::users::{
    ChangeProject, Invitation, Invite, MoveVideos, UserCommand, account_of,
};
use catalog::editing::bulk_add::Addition;
use catalog::editing::proxy::ProxyCommand;
use catalog::library::tags::SetLabels;
use catalog::library::trash::TrashCommand;
use catalog::review::ReviewCommand;
use catalog::review::comment::WITHDRAWN_TEXT;
use catalog::review::drawing::{Draw, POINTS_PER_VIDEO_MAX};
use catalog::review::review_link::{ReviewLinkCommand, ReviewLinkItem};
use catalog::review::version::AddVersion;
use catalog::upload::card::{AddFile, CardCommand};
use catalog::{Command, Rejection, Reply};
use protocol::cluster::settings::TRASH_KEPT_FOR;
use protocol::format_level::FormatLevel;
use protocol::id::{GuestId, ProjectId, StackId, StrokeId, VideoId};
use protocol::preset::Lut;
use protocol::review_link::{Point, Shape};
use protocol::role::AccessLevel;
use protocol::upload::card::CardLocation;
use testkit::world::{at_ms, bin_id, blob, card_id, comment_id, reply_id};
use testkit::{commands, samples};

use crate::model::generate::{new_comment, new_review_link};
use crate::model::{Proposer, Studio, actor};
use crate::users::{is_denied, member, project, user};

const ADMIN: u64 = 0;
const VIEWER: u64 = 1;
const REVIEWER: u64 = 2;
const EDITOR: u64 = 3;
const MANAGER: u64 = 4;
const OUTSIDER: u64 = 5;
const OPEN: u64 = 1;
const LOCKED: u64 = 2;
const RESTRICTED: u64 = 3;

fn studio() -> Studio {
    Studio::new(FormatLevel::THIRD, Proposer::Current, 0)
}

fn at_both_levels() -> [Studio; 2] {
    [FormatLevel::THIRD, FormatLevel::PREVIOUS]
        .map(|level| Studio::new(level, Proposer::Current, 0))
}

impl Studio {
    fn by(&mut self, number: u64, command: Command) -> Result<Reply, Rejection> {
        self.apply(Some(actor(number, OPEN)), command)
    }

    /// The audit log entries that a user can see, oldest first.
    fn log(&self, number: u64) -> Vec<String> {
        let permissions = self.catalog.permissions(&account_of(user(number)));
        let entries = self
            .catalog
            .audit_entries_after(0)
            .filter(|entry| self.catalog.can_see_entry(&permissions, entry));
        entries
            .map(|entry| format!("{} {}", entry.action, self.catalog.subject_of(entry)))
            .collect()
    }

    fn last_action(&self) -> &str {
        &self
            .catalog
            .audit_entries_before(None)
            .next()
            .expect("an entry")
            .action
    }

    /// Creates a review link to `video` and returns a guest of it.
    fn guest(&mut self, video: VideoId) -> Actor {
        let new = new_review_link(1, vec![ReviewLinkItem::NewestOf(video)], [].into());
        let who = Principal::Guest {
            review_link: new.review_link,
            guest: GuestId::derived(at_ms(0), 1, 1),
        };
        self.by(
            EDITOR,
            Command::ReviewLink(ReviewLinkCommand::Create(Box::new(new))),
        )
        .expect("accepted");
        Actor {
            who,
            project: project(OPEN),
        }
    }

    fn token(&mut self, by: Option<Actor>, of: u64) -> Result<Actor, Rejection> {
        let projects = Some([(project(of), AccessLevel::Editor)].into());
        let scope = Some(Scope {
            projects,
            ..Default::default()
        });
        let create = CreateApiToken {
            token: blob(7),
            name: "robot".to_owned(),
            scope,
            ..Default::default()
        };
        self.apply(by, Command::Access(AccessCommand::CreateToken(create)))?;
        Ok(commands::actor(blob(7), project(of)))
    }
}

fn trash(command: TrashCommand) -> Command {
    Command::Trash(command)
}

fn users(command: UserCommand) -> Command {
    Command::Users(command)
}

fn move_to(video: VideoId, to: u64) -> Command {
    users(commands::move_video(video, project(to)))
}

fn comment(video: VideoId) -> Command {
    Command::Review(ReviewCommand::CreateComment(new_comment(1, video)))
}

fn reply() -> Command {
    commands::create_reply(reply_id(1), comment_id(1), "Internal")
}

fn delete_comment() -> Command {
    Command::Review(ReviewCommand::DeleteComment {
        comment: comment_id(1),
    })
}

fn renew() -> Command {
    Command::Access(AccessCommand::ReplaceSecret(ReplaceSecret {
        name: "robot".to_owned(),
        token: blob(8),
        previous_until: at_ms(0),
    }))
}

fn drawing(number: u64, points: usize) -> Draw {
    Draw {
        stroke: StrokeId::derived(at_ms(0), number, 1),
        comment: comment_id(0),
        shape: Shape::Pen,
        colour: protocol::marker::Colour::default(),
        width: 1,
        points: vec![Point(1, 1); points],
    }
}

#[test]
fn a_lock_follows_a_video_into_another_project() {
    let mut studio = studio();
    let video = studio.upload(LOCKED, None);
    studio.by(MANAGER, move_to(video, OPEN)).unwrap();
    assert!(studio.by(MANAGER, Command::DeleteVideo { video }).is_err());
    studio
        .by(MANAGER, trash(TrashCommand::Put { video }))
        .unwrap();
    let purge = trash(TrashCommand::Delete { video });
    let refused = studio.by(MANAGER, purge.clone()).unwrap_err();
    assert!(
        refused
            .to_string()
            .contains("locked against permanent deletion until"),
        "{refused}"
    );
    studio.wait(TRASH_KEPT_FOR);
    assert!(
        studio.apply(None, purge.clone()).is_err(),
        "expiry waits too"
    );
    studio.wait(TRASH_KEPT_FOR);
    studio.wait(TRASH_KEPT_FOR);
    studio.must(None, purge);
    assert_eq!(studio.last_action(), "video.expire");
}

#[test]
fn forgetting_a_card_moves_its_camera_raw_to_the_trash() {
    for mut studio in at_both_levels() {
        let raw = studio.upload(LOCKED, Some("A001.braw"));
        let video = studio.upload(LOCKED, Some("B001.mov"));
        let card = card_id(LOCKED);
        studio
            .by(EDITOR, Command::Card(CardCommand::Delete { card }))
            .unwrap();
        assert!(studio.catalog.card(card).is_none() && studio.catalog.video(video).is_some());
        studio
            .by(EDITOR, trash(TrashCommand::Restore { video: raw }))
            .unwrap();
        let paths: Vec<&str> = studio
            .catalog
            .files_of_card(card)
            .map(|file| file.0)
            .collect();
        assert_eq!(paths, ["A001.braw"]);
    }
}

#[test]
fn a_replaced_card_file_goes_to_the_trash() {
    for mut studio in at_both_levels() {
        let first = studio.upload(LOCKED, Some("A001.braw"));
        let second = studio.upload(LOCKED, Some("A001.braw"));
        assert!(studio.catalog.trashed(first).is_some());
        assert_eq!(
            studio
                .catalog
                .files_of_card(card_id(LOCKED))
                .next()
                .unwrap()
                .1
                .id,
            second
        );
    }
}

#[test]
fn an_empty_card_file_needs_the_permission_to_edit_and_replaces_no_recording() {
    for mut studio in at_both_levels() {
        let raw = studio.upload(OPEN, Some("A001.braw"));
        let empty = |path: &str| {
            let location = CardLocation {
                name: "card".to_owned(),
                ..samples::location(card_id(OPEN), path)
            };
            Command::Card(CardCommand::File(AddFile {
                video: None,
                location,
            }))
        };
        assert!(is_denied(&studio.by(VIEWER, empty("e.txt"))));
        assert!(is_denied(&studio.by(OUTSIDER, empty("A001.braw"))));
        assert!(studio.by(EDITOR, empty("A001.braw")).is_err());
        assert!(studio.by(EDITOR, empty("e.txt")).is_ok() && studio.catalog.video(raw).is_some());
    }
}

#[test]
fn a_guest_who_deletes_a_comment_leaves_the_replies_of_the_team() {
    for mut studio in at_both_levels() {
        let video = studio.upload(OPEN, None);
        let guest = Some(studio.guest(video));
        studio.must(guest, comment(video));
        studio.by(EDITOR, reply()).unwrap();
        studio.must(guest, delete_comment());
        let kept = studio.catalog.comment(comment_id(1)).unwrap();
        assert_eq!(
            (kept.text.as_str(), kept.is_shared),
            (WITHDRAWN_TEXT, false)
        );
        assert!(studio.catalog.reply(reply_id(1)).is_some());
        studio.by(MANAGER, delete_comment()).unwrap();
        studio
            .by(
                MANAGER,
                trash(TrashCommand::RestoreThread(video, comment_id(1))),
            )
            .unwrap();
        assert_eq!(studio.catalog.comment(comment_id(1)).unwrap().text, "n1x");
        assert!(studio.catalog.reply(reply_id(1)).is_some());
    }
}

#[test]
fn a_deleted_thread_can_be_restored_and_is_kept_by_a_lock() {
    let mut studio = studio();
    let video = studio.upload(LOCKED, None);
    studio.by(REVIEWER, comment(video)).unwrap();
    studio.by(EDITOR, reply()).unwrap();
    studio.by(MANAGER, delete_comment()).unwrap();
    assert!(studio.catalog.reply(reply_id(1)).is_none());
    let thread = comment_id(1);
    assert!(
        studio
            .by(MANAGER, trash(TrashCommand::DeleteThread(video, thread)))
            .is_err()
    );
    assert!(is_denied(
        &studio.by(EDITOR, trash(TrashCommand::RestoreThread(video, thread)))
    ));
    studio
        .by(REVIEWER, trash(TrashCommand::RestoreThread(video, thread)))
        .unwrap();
    assert!(studio.catalog.reply(reply_id(1)).is_some());
}

#[test]
fn a_stack_moves_whole_and_a_move_back_restores_bins_and_links() {
    let mut studio = studio();
    let videos = [(); 3].map(|()| studio.upload(OPEN, None));
    for pair in videos.windows(2) {
        let add = AddVersion {
            video: pair[1],
            onto: pair[0],
            stack: StackId::derived(at_ms(0), 1, 1),
        };
        studio
            .by(EDITOR, Command::Review(ReviewCommand::AddVersion(add)))
            .unwrap();
    }
    let bin = commands::create_bin(bin_id(1), "Selects", None);
    studio.by(EDITOR, bin).unwrap();
    let labels = SetLabels {
        videos: videos.into(),
        add_bins: vec![bin_id(1)],
        ..Default::default()
    };
    studio
        .by(EDITOR, Command::Review(ReviewCommand::Label(labels)))
        .unwrap();
    studio.guest(videos[2]);
    studio
        .by(EDITOR, trash(TrashCommand::Put { video: videos[0] }))
        .unwrap();

    let plan = studio.catalog.plan_move(&videos[2..], project(RESTRICTED));
    let (bins, links) = studio.catalog.left_by(&plan, at_ms(0));
    assert_eq!((plan.videos.len(), bins.len(), links.len()), (2, 1, 1));
    studio.by(MANAGER, move_to(videos[2], RESTRICTED)).unwrap();
    studio
        .by(EDITOR, trash(TrashCommand::Restore { video: videos[0] }))
        .unwrap();
    assert_eq!(studio.catalog.count_in_project(project(RESTRICTED)), 3);
    assert_eq!(studio.catalog.count_in_bin(bin_id(1)), 0);

    studio.by(MANAGER, move_to(videos[2], OPEN)).unwrap();
    assert_eq!(studio.catalog.versions(videos[0]), videos);
    assert_eq!(studio.catalog.count_in_bin(bin_id(1)), 3);
    let link = studio.catalog.review_link(links[0]).unwrap();
    assert_eq!(studio.catalog.shared(link), [(videos[2], None)]);
}

#[test]
fn a_restricted_project_stays_hidden_from_administrators_when_closed_or_removed() {
    for mut studio in at_both_levels() {
        let change = |is_closed, is_restricted| {
            users(UserCommand::ChangeProject(ChangeProject {
                project: project(RESTRICTED),
                is_closed: Some(is_closed),
                is_restricted,
                ..ChangeProject::default()
            }))
        };
        studio.by(MANAGER, change(true, None)).unwrap();
        assert!(is_denied(&studio.by(ADMIN, change(false, Some(false)))));
        assert_eq!(studio.log(MANAGER), ["project.change Project 3"]);
        assert_eq!(studio.log(ADMIN), [""; 0]);
        studio
            .by(
                MANAGER,
                users(UserCommand::RemoveProject {
                    project: project(RESTRICTED),
                }),
            )
            .unwrap();
        assert_eq!(studio.log(ADMIN), [""; 0]);
    }
}

#[test]
fn an_administrators_ways_into_a_restricted_project_are_refused_or_logged_there() {
    let mut studio = studio();
    assert!(studio.token(Some(actor(ADMIN, OPEN)), RESTRICTED).is_err());
    studio.token(None, RESTRICTED).unwrap();
    studio.by(ADMIN, renew()).unwrap();
    let invitation = Invitation {
        hash: blob(9),
        valid_until: at_ms(9),
    };
    studio
        .by(
            ADMIN,
            users(UserCommand::Invite(Invite {
                user: user(EDITOR),
                invitation,
            })),
        )
        .unwrap();
    assert_eq!(
        studio.log(MANAGER),
        ["sealed.token robot", "sealed.invite person3@studio.example"]
    );
}

#[test]
fn a_manager_of_the_library_sees_no_entries_about_the_cluster() {
    for mut studio in at_both_levels() {
        let UserCommand::SetMember(mut set) = member(0, MANAGER, AccessLevel::Manager) else {
            unreachable!()
        };
        set.project = ProjectId::LIBRARY;
        studio.users(UserCommand::SetMember(set));
        studio
            .by(ADMIN, Command::AuditCommand(AuditCommand::Backup))
            .unwrap();
        let lut = Box::new(Lut {
            name: "day".to_owned(),
            size: 2,
            input: protocol::preset::LutInput::Levels,
            table: vec![0; 24],
        });
        studio
            .by(ADMIN, Command::Proxy(ProxyCommand::SaveLut { lut }))
            .unwrap();
        assert_eq!((studio.log(ADMIN).len(), studio.log(MANAGER).len()), (2, 0));
    }
}

#[test]
fn a_large_lut_is_authorised_and_logged_like_a_small_one() {
    let mut studio = studio();
    let lut = Lut {
        name: "day".to_owned(),
        size: 33,
        input: protocol::preset::LutInput::Levels,
        table: vec![60_000; 33 * 33 * 33 * 3],
    };
    for part in lut.parts() {
        let save = Command::Proxy(ProxyCommand::SaveLutPart(part));
        assert!(is_denied(&studio.by(MANAGER, save.clone())));
        studio.by(ADMIN, save).unwrap();
    }
    assert_eq!(studio.log(ADMIN), ["lut.save day"]);
}

#[test]
fn editors_upload_luts_from_level_4_but_only_administrators_rename_them() {
    let mut studio = Studio::new(FormatLevel::FOURTH, Proposer::Current, 0);
    let (lut, _) = crate::sequence::lut_view();
    let rename = Command::Proxy(ProxyCommand::RenameLut {
        lut: lut.hash(),
        name: "Night".to_owned(),
    });
    let save = Command::Proxy(ProxyCommand::SaveLut { lut: Box::new(lut) });
    assert!(is_denied(&studio.by(REVIEWER, save.clone())));
    studio.by(EDITOR, save).unwrap();
    assert!(is_denied(&studio.by(MANAGER, rename.clone())));
    studio.by(ADMIN, rename).unwrap();
}

#[test]
fn a_removed_users_name_is_lost_below_level_7() {
    for level in [FormatLevel::SECOND, FormatLevel::THIRD] {
        let mut studio = Studio::new(level, Proposer::Current, 0);
        studio
            .by(ADMIN, users(crate::users::create(9, false)))
            .unwrap();
        assert_eq!(studio.log(ADMIN), ["person.create person9@studio.example"]);
        studio
            .by(ADMIN, users(UserCommand::RemoveUser { user: user(9) }))
            .unwrap();
        assert_eq!(
            studio.log(ADMIN),
            [
                "person.create a removed user",
                "person.remove a removed user"
            ]
        );
        let stored = format!(
            "{:?}",
            studio.catalog.audit_entries_after(0).collect::<Vec<_>>()
        );
        assert_eq!(
            stored.contains("person9"),
            studio.catalog.level() < FormatLevel::THIRD
        );
    }
}

#[test]
fn a_token_can_delete_its_own_comment_also_with_a_new_secret() {
    let mut studio = studio();
    let video = studio.upload(OPEN, None);
    let token = studio.token(None, OPEN).unwrap();
    studio.must(Some(token), comment(video));
    studio.must(None, renew());
    studio.must(
        Some(Actor {
            who: Principal::Account(blob(8)),
            ..token
        }),
        delete_comment(),
    );
    assert!(studio.catalog.comment(comment_id(1)).is_none());
}

#[test]
fn drawings_are_limited_per_video_and_a_refused_one_takes_its_comment_along() {
    for mut studio in at_both_levels() {
        let video = studio.upload(OPEN, None);
        let mut add = |number, points| {
            let addition =
                Addition::Comment(new_comment(number, video), vec![drawing(number, points)]);
            studio.by(REVIEWER, Command::Add(vec![addition]))
        };
        assert!(add(0, 0).is_err());
        let fit = (POINTS_PER_VIDEO_MAX / 8_000) as u64;
        for number in 1..=fit {
            add(number, 8_000).unwrap();
        }
        assert!(matches!(add(99, 1), Err(Rejection::Limit { .. })));
        assert_eq!(studio.catalog.comments().count() as u64, fit);
    }
}

#[test]
fn a_project_with_only_card_files_is_not_empty() {
    for mut studio in at_both_levels() {
        studio.upload(LOCKED, Some("A001.braw"));
        let remove = users(UserCommand::RemoveProject {
            project: project(LOCKED),
        });
        assert!(studio.by(MANAGER, remove).is_err());
    }
}

#[test]
fn sidecar_files_move_with_their_video() {
    for mut studio in at_both_levels() {
        let [video, own, other] =
            ["C01.mov", "C01M01.xml", "C010.xml"].map(|path| studio.upload(OPEN, Some(path)));
        studio.by(MANAGER, move_to(video, RESTRICTED)).unwrap();
        let projects = [own, other].map(|id| studio.catalog.video(id).unwrap().project);
        assert_eq!(projects, [project(RESTRICTED), project(OPEN)]);
    }
}

#[test]
fn a_link_to_the_newest_version_outlives_the_version_that_it_was_created_for() {
    let mut studio = studio();
    let [onto, video] = [(); 2].map(|()| studio.upload(OPEN, None));
    studio.guest(onto);
    let add = AddVersion {
        video,
        onto,
        stack: StackId::derived(at_ms(0), 1, 1),
    };
    studio.must(None, Command::Review(ReviewCommand::AddVersion(add)));
    studio.must(None, Command::DeleteVideo { video: onto });
    let link = studio.catalog.review_links().next().unwrap();
    assert_eq!(studio.catalog.shared(link), [(video, None)]);
}

#[test]
fn purging_the_newest_version_leaves_the_one_before_in_the_library() {
    let mut studio = studio();
    let [onto, video] = [(); 2].map(|()| studio.upload(OPEN, None));
    let add = AddVersion {
        video,
        onto,
        stack: StackId::derived(at_ms(0), 1, 1),
    };
    studio.must(None, Command::Review(ReviewCommand::AddVersion(add)));
    studio.must(None, trash(TrashCommand::Put { video }));
    studio.must(None, trash(TrashCommand::Delete { video }));
    assert_eq!(catalog::invariant::check(&studio.catalog), []);
}
