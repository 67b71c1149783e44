//! Tests how `apply` handles users, projects and permissions.

use std::collections::BTreeSet;

use catalog::access::api_token::{AccessCommand, CreateApiToken, Scope, SetScope};
use catalog::access::audit_chain::{Break, Verifier};
use catalog::access::audit_log::AuditCommand;
use catalog::access::caller::{Actor, Principal};
use catalog::access::users::{
    ChangeProject, ChangeUser, CreateUser, Group, Identity, Invitation, Invite, Member, MoveVideos,
    Permission, SetMember, SetPassword, SignIn, SsoSignIn, UserCommand, account_of,
};
use catalog::editing::proxy::ProxyCommand;
use catalog::library::bins::MoveBin;
use catalog::library::query::VideoQuery;
use catalog::library::saved_search::SaveSearch;
use catalog::library::tags::SetLabels;
use catalog::library::trash::TrashCommand;
use catalog::render::job::Class;
use catalog::review::ReviewCommand;
use catalog::review::comment::CreateComment;
use catalog::upload::quota::OpenCharged;
use catalog::{Catalog, Command, Rejection, Reply, Stamp, invariant};
use proptest::prelude::*;
use protocol::id::{BlobHash, GroupId, NodeId, ProjectId, SearchId, UserId, VideoId};
use protocol::role::AccessLevel;
use testkit::commands;
use testkit::world::{at_ms, bin_id, blob, bytes_of, comment_id, video_id};

#[derive(Clone, Default)]
pub(crate) struct World {
    pub(crate) catalog: Catalog,
    index: u64,
}

pub(crate) fn user(number: u64) -> UserId {
    UserId::derived(at_ms(0), number, 20)
}

pub(crate) fn project(number: u64) -> ProjectId {
    ProjectId::derived(at_ms(0), number, 21)
}

fn group(number: u64) -> GroupId {
    GroupId::derived(at_ms(0), number, 22)
}

pub(crate) const ADMIN: u64 = 0;
pub(crate) const EDITOR: u64 = 2;

pub(crate) fn create(number: u64, is_admin: bool) -> UserCommand {
    UserCommand::CreateUser(CreateUser {
        user: user(number),
        name: format!("person{number}@studio.example"),
        is_admin,
        ..Default::default()
    })
}

pub(crate) fn member(of: u64, number: u64, level: impl Into<Option<AccessLevel>>) -> UserCommand {
    commands::set_member(project(of), user(number), level.into())
}

fn chain_breaks(catalog: &Catalog) -> Vec<Break> {
    let oldest = catalog.audit_entries_after(0).next();
    let mut verifier = Verifier::new(oldest.map_or(1, |entry| entry.number), None);
    for entry in catalog.audit_entries_after(0) {
        verifier.check(entry);
    }
    verifier.finish().breaks
}

impl World {
    /// Two projects with one video each. Users 1 to 4 are viewer, reviewer, editor and manager of
    /// the first project.
    pub(crate) fn studio() -> Self {
        let mut world = Self::default();
        world.users(create(ADMIN, true));
        for number in 1..=2 {
            world.users(commands::create_project(
                project(number),
                format!("Film {number}"),
            ));
            world.upload(number, project(number));
        }
        for (number, level) in (1..).zip(AccessLevel::ALL) {
            world.users(create(number, false));
            world.users(member(1, number, level));
        }
        world
    }

    pub(crate) fn apply(
        &mut self,
        by: Option<Actor>,
        command: Command,
    ) -> Result<Reply, Rejection> {
        self.index += 1;
        let stamp = Stamp::new(self.index, at_ms(i64::try_from(self.index).expect("few")));
        let reply = self.catalog.apply_by(stamp, by, command).reply;
        assert_eq!(invariant::check(&self.catalog), Vec::new());
        reply
    }

    /// Applies a user management command as the node itself, which needs no permission.
    pub(crate) fn users(&mut self, command: UserCommand) {
        let done = self.apply(None, Command::Users(command));
        done.expect("accepted");
    }

    pub(crate) fn upload(&mut self, number: u64, project: ProjectId) {
        let by = Actor {
            who: Principal::Machine(NodeId(1)),
            project,
        };
        let open = commands::open(number, format!("{number}.mov"), 1, NodeId(1));
        self.apply(Some(by), open).expect("opened");
        let complete = commands::complete(number, NodeId(1));
        self.apply(None, complete).expect("completed");
    }

    pub(crate) fn by(&mut self, number: u64, command: Command) -> Result<Reply, Rejection> {
        let by = commands::actor(account_of(user(number)), project(1));
        self.apply(Some(by), command)
    }

    fn sees(&self, account: &BlobHash) -> Vec<VideoId> {
        let permissions = self.catalog.permissions(account);
        let query = VideoQuery {
            projects: self.catalog.visible(&permissions),
            limit: 10,
            ..VideoQuery::default()
        };
        let page = self.catalog.page_of_videos(&query);
        page.items.iter().map(|video| video.id).collect()
    }
}

fn rename(number: u64, to: &str) -> Command {
    commands::rename(video_id(number), to)
}

pub(crate) fn is_denied(reply: &Result<Reply, Rejection>) -> bool {
    matches!(reply, Err(why) if why.kind() == catalog::rejection::Kind::Denied)
}

#[test]
fn each_role_includes_the_permissions_of_the_one_below() {
    let world = World::studio();
    let acts = [
        (Permission::Watch, 0),
        (Permission::Comment, 1),
        (Permission::DownloadFile, 2),
        (Permission::DownloadOriginal, 2),
        (Permission::Edit, 2),
        (Permission::Moderate, 3),
        (Permission::Manage, 3),
    ];
    for (act, least) in acts {
        for number in 1..=4 {
            let permissions = world.catalog.permissions(&account_of(user(number)));
            let may = world.catalog.permits(&permissions, act, project(1));
            assert_eq!(may, number > least, "{act:?} by {number}");
            assert!(!world.catalog.permits(&permissions, act, project(2)));
            assert!(!world.catalog.permits(&permissions, act, ProjectId::LIBRARY));
        }
        let admin = world.catalog.permissions(&account_of(user(ADMIN)));
        assert!(world.catalog.permits(&admin, act, project(2)));
    }
}

#[test]
fn permissions_are_checked_when_a_change_is_applied() {
    let mut world = World::studio();
    let editor = EDITOR + 1;
    assert_eq!(world.by(editor, rename(1, "a.mov")), Ok(Reply::Done));
    assert!(is_denied(&world.by(2, rename(1, "b.mov"))), "a reviewer");
    assert!(
        is_denied(&world.by(editor, rename(2, "b.mov"))),
        "another project"
    );
    world.users(member(1, editor, AccessLevel::Viewer));
    assert!(is_denied(&world.by(editor, rename(1, "b.mov"))));
    assert!(!is_denied(&world.by(ADMIN, rename(2, "c.mov"))));
    let unknown = commands::actor(blob(77), project(1));
    assert!(is_denied(&world.apply(Some(unknown), rename(1, "d.mov"))));
    // Commands from the node itself, such as those for rendering, need no permission.
    assert_eq!(world.apply(None, rename(1, "e.mov")), Ok(Reply::Done));
}

#[test]
fn lists_have_the_videos_of_own_projects() {
    let mut world = World::studio();
    world.upload(3, ProjectId::LIBRARY);
    assert_eq!(world.sees(&account_of(user(1))), [video_id(1)]);
    assert_eq!(world.sees(&account_of(user(ADMIN))).len(), 3);
    let team = Group {
        id: group(1),
        name: "Sound".to_owned(),
        members: [user(1)].into(),
        ..Default::default()
    };
    world.users(UserCommand::PutGroup {
        group: team.clone(),
    });
    world.users(UserCommand::SetMember(SetMember {
        project: project(2),
        member: Member::Group(group(1)),
        level: Some(AccessLevel::Reviewer),
    }));
    assert_eq!(world.sees(&account_of(user(1))).len(), 2);
    let members = BTreeSet::new();
    world.users(UserCommand::PutGroup {
        group: Group { members, ..team },
    });
    assert_eq!(world.sees(&account_of(user(1))), [video_id(1)]);
    world.users(commands::move_video(video_id(1), project(2)));
    assert_eq!(world.sees(&account_of(user(1))), []);
}

#[test]
fn unscoped_tokens_see_everything_and_scoped_ones_their_projects() {
    let mut world = World::studio();
    let make = |token, name: &str| {
        Command::Access(AccessCommand::CreateToken(CreateApiToken {
            token: blob(token),
            name: name.to_owned(),
            ..Default::default()
        }))
    };
    world.apply(None, make(100, "old")).expect("made");
    world.apply(None, make(101, "new")).expect("made");
    let scope = AccessCommand::SetScope(SetScope {
        name: "new".to_owned(),
        scope: Some(Scope {
            projects: Some([(project(2), AccessLevel::Viewer)].into()),
            valid_until: Some(at_ms(50_000)),
            ..Default::default()
        }),
    });
    world.apply(None, Command::Access(scope)).expect("limited");
    assert_eq!(world.sees(&blob(100)).len(), 2);
    assert_eq!(world.sees(&blob(101)), [video_id(2)]);
    assert!(!world.catalog.permissions(&blob(100)).is_admin);
    assert!(
        world
            .catalog
            .authenticate(&blob(101), at_ms(49_999))
            .is_some()
    );
    assert!(
        world
            .catalog
            .authenticate(&blob(101), at_ms(50_000))
            .is_none()
    );
    // A user's account hash is not a credential, so it doesn't authenticate.
    let account = account_of(user(1));
    assert_eq!(world.catalog.authenticate(&account, at_ms(0)), None);
}

#[test]
fn restricted_and_closed_projects_are_hidden() {
    let mut world = World::studio();
    let change = |is_restricted, is_closed| {
        UserCommand::ChangeProject(ChangeProject {
            project: project(1),
            is_restricted,
            is_closed,
            ..ChangeProject::default()
        })
    };
    world.users(change(Some(true), None));
    assert_eq!(world.sees(&account_of(user(ADMIN))), [video_id(2)]);
    assert_eq!(world.sees(&account_of(user(1))), [video_id(1)]);
    world.users(change(None, Some(true)));
    assert_eq!(world.sees(&account_of(user(4))), []);
    let open = Command::Users(change(None, Some(false)));
    assert!(is_denied(&world.by(3, open.clone())));
    assert_eq!(world.by(4, open), Ok(Reply::Done), "its manager opens it");
    assert_eq!(world.sees(&account_of(user(4))), [video_id(1)]);
}

#[test]
fn a_locked_project_keeps_its_originals() {
    let mut world = World::studio();
    let video = video_id(1);
    let lock = |until| {
        UserCommand::ChangeProject(ChangeProject {
            project: project(1),
            locked_until: Some(at_ms(until)),
            ..ChangeProject::default()
        })
    };
    world.users(lock(1_000_000));
    let trash = |command| Command::Trash(command);
    assert_eq!(
        world.by(3, trash(TrashCommand::Put { video })),
        Ok(Reply::Done)
    );
    let forever = trash(TrashCommand::Delete { video });
    assert!(is_denied(&world.by(3, forever.clone())));
    for number in [4, ADMIN] {
        let refused = world.by(number, forever.clone()).expect_err("locked");
        assert!(refused.to_string().contains("locked"), "{refused}");
    }
    let shorter = world.apply(None, Command::Users(lock(1)));
    assert!(shorter.is_err(), "a lock is only extended");
}

#[test]
fn bins_belong_to_a_project() {
    let mut world = World::studio();
    let bin = |number, name: &str| commands::create_bin(bin_id(number), name, None);
    assert_eq!(world.by(3, bin(1, "Day 1")), Ok(Reply::Done));
    // A bin in another project can have the same name. Refusing it would reveal that the first bin
    // exists.
    assert_eq!(world.apply(None, bin(2, "Day 1")), Ok(Reply::Done));
    let add = |bin| commands::add_to_bin(video_id(1), bin_id(bin));
    assert_eq!(world.by(3, add(1)), Ok(Reply::Done));
    assert!(world.by(3, add(2)).is_err());
}

#[test]
fn the_audit_log_records_changes_and_reveals_gaps() {
    let mut world = World::studio();
    assert_eq!(world.by(3, rename(1, "new.mov")), Ok(Reply::Done));
    assert_eq!(world.by(3, rename(1, "new.mov")), Ok(Reply::Already));
    assert!(world.by(1, rename(1, "x.mov")).is_err());
    let pin = Command::Review(ReviewCommand::CreateComment(CreateComment {
        comment: comment_id(1),
        video: video_id(1),
        frames: protocol::media::FrameRange { start: 0, end: 1 },
        colour: protocol::marker::Colour::Red,
        text: "x".to_owned(),
        ..Default::default()
    }));
    assert!(
        world.by(2, pin).is_err(),
        "not probed yet, so nothing is written"
    );
    let put = TrashCommand::Put { video: video_id(1) };
    world.by(4, Command::Trash(put)).expect("deleted");
    let entries: Vec<_> = world
        .catalog
        .audit_entries_before(None)
        .take(2)
        .map(|entry| (entry.who, entry.action.as_str(), entry.subject.as_str()))
        .collect();
    let who = |number| Principal::Account(account_of(user(number)));
    assert_eq!(
        entries,
        [
            (who(4), "video.delete", "new.mov"),
            (who(3), "video.rename", "1.mov → new.mov"),
        ]
    );
    assert!(chain_breaks(&world.catalog).is_empty());
    let last = world
        .catalog
        .audit_entries_before(None)
        .next()
        .expect("one")
        .number;
    let records = world.catalog.records().filter(|record| {
        !matches!(record, catalog::snapshot::Record::AuditEntry(entry) if entry.number == last - 1)
    });
    assert_eq!(
        chain_breaks(&Catalog::from_records(records)),
        [Break::Missing {
            first: last - 1,
            last: last - 1
        }]
    );
}

#[test]
fn an_invitation_works_once_and_a_new_password_signs_out() {
    let mut world = World::studio();
    let invitation = Invitation {
        hash: blob(50),
        valid_until: at_ms(1_000_000),
    };
    let invite = |number| {
        UserCommand::Invite(Invite {
            user: user(number),
            invitation,
        })
    };
    let choose = |number| {
        Command::Users(UserCommand::SetPassword(SetPassword {
            user: user(number),
            password: "$argon2id$".to_owned(),
            invitation: Some(invitation.hash),
        }))
    };
    let sign_in = |number| {
        UserCommand::SignIn(SignIn {
            credential: blob(60),
            user: user(number),
            label: "Firefox".to_owned(),
            valid_until: at_ms(2_000_000),
            ..Default::default()
        })
    };
    world.users(invite(1));
    assert!(world.apply(None, choose(2)).is_err(), "it is another's");
    assert_eq!(world.apply(None, choose(1)), Ok(Reply::Done));
    assert!(world.apply(None, choose(1)).is_err(), "used");
    world.users(sign_in(1));
    let account = account_of(user(1));
    assert_eq!(
        world.catalog.authenticate(&blob(60), at_ms(0)),
        Some(account)
    );
    world.users(invite(1));
    world.apply(None, choose(1)).expect("chosen again");
    assert_eq!(world.catalog.authenticate(&blob(60), at_ms(0)), None);
}

/// The first single sign-on of the identity provider's account `number`.
fn enter(number: u64) -> SsoSignIn {
    SsoSignIn {
        identity: Identity {
            issuer: "https://login.studio.example".to_owned(),
            subject: number.to_string(),
        },
        join: None,
        invitation: None,
        new: user(number + 50),
        name: format!("person{number}@studio.example"),
        full_name: "Ida".to_owned(),
        groups: None,
        is_admin: None,
    }
}

#[test]
fn single_sign_on_adds_users_but_never_takes_over_an_account() {
    let mut world = World::studio();
    let by_sso = |enter| Command::Users(UserCommand::SsoSignIn(enter));
    // An existing account with the same name is not taken over; its owner has to link it first.
    let taken = world.apply(None, by_sso(enter(1)));
    assert!(matches!(taken, Err(Rejection::Exists { .. })), "{taken:?}");
    let connect = SsoSignIn {
        join: Some(user(1)),
        ..enter(1)
    };
    assert_eq!(world.apply(None, by_sso(connect)), Ok(Reply::Done));
    let other = SsoSignIn {
        join: Some(user(2)),
        ..enter(1)
    };
    assert!(world.apply(None, by_sso(other)).is_err());
    world.users(UserCommand::PutGroup {
        group: Group {
            id: group(1),
            name: "Sound".to_owned(),
            sso_name: Some("snd".to_owned()),
            ..Default::default()
        },
    });
    let says = |groups: Option<&[&str]>, is_admin| SsoSignIn {
        groups: groups.map(|names| names.iter().map(|&name| name.to_owned()).collect()),
        is_admin,
        ..enter(9)
    };
    let team = |world: &World| world.catalog.group(group(1)).expect("there").members.len();
    let admin = |world: &World| world.catalog.user(user(59)).expect("there").is_admin;
    for (groups, is_admin, members, is_now_admin) in [
        (Some(&["snd", "x"][..]), Some(true), 1, true),
        (None, None, 1, true),
        (Some(&["x"][..]), Some(false), 0, false),
    ] {
        let entered = world.apply(None, by_sso(says(groups, is_admin)));
        assert_eq!(entered, Ok(Reply::Done));
        assert_eq!((team(&world), admin(&world)), (members, is_now_admin));
    }
    // Locally created administrators keep their role, regardless of the identity provider's claims.
    let first = SsoSignIn {
        join: Some(user(ADMIN)),
        is_admin: Some(false),
        ..enter(ADMIN)
    };
    assert_eq!(world.apply(None, by_sso(first)), Ok(Reply::Done));
    let first = world.catalog.user(user(ADMIN)).expect("there");
    assert!(first.is_admin);
}

#[test]
fn the_identity_provider_revokes_only_its_own_sessions() {
    let mut world = World::studio();
    let sign_in = |credential, is_sso| {
        UserCommand::SignIn(SignIn {
            credential: blob(credential),
            user: user(59),
            label: "Firefox".to_owned(),
            valid_until: at_ms(2_000_000),
            is_sso,
            ..Default::default()
        })
    };
    world.users(UserCommand::SsoSignIn(enter(9)));
    world.users(sign_in(1, true));
    world.users(sign_in(2, false));
    let identity = enter(9).identity;
    world.users(UserCommand::SsoSignOut { identity });
    let is_in = |secret| {
        world
            .catalog
            .authenticate(&blob(secret), at_ms(0))
            .is_some()
    };
    assert_eq!([is_in(1), is_in(2)], [false, true]);
}

#[test]
fn a_project_has_a_quota_and_copies_of_its_own() {
    let mut world = World::studio();
    let change = |quota_bytes, copies| {
        UserCommand::ChangeProject(ChangeProject {
            project: project(1),
            quota_bytes: Some(quota_bytes),
            copies: Some(copies),
            ..ChangeProject::default()
        })
    };
    world.users(change(1, 3));
    assert_eq!(world.catalog.bytes_in_project(project(1)), 1);
    assert_eq!(world.catalog.copies_in(project(1)), 3);
    assert_eq!(world.catalog.copies_in(project(2)), 2);
    let moved = |from, to| Command::Users(commands::move_video(video_id(from), project(to)));
    let full = world.apply(None, moved(2, 1));
    assert!(
        full.as_ref().is_err_and(Rejection::is_over_quota),
        "{full:?}"
    );
    assert_eq!(world.apply(None, moved(1, 1)), Ok(Reply::Already));
    // Videos in the trash don't count towards the quota.
    let put = TrashCommand::Put { video: video_id(1) };
    world.apply(None, Command::Trash(put)).expect("deleted");
    assert_eq!(world.apply(None, moved(2, 1)), Ok(Reply::Done));
    world.users(change(0, 0));
    assert_eq!(world.catalog.copies_in(project(1)), 2);
}

#[test]
fn projects_do_not_learn_how_others_write_a_tag() {
    let mut world = World::studio();
    let tag = |video, tag: &str| commands::add_tag(video_id(video), tag);
    for (video, name) in [(1, "Secret"), (2, "SECRET"), (1, "secret")] {
        drop(world.apply(None, tag(video, name)));
    }
    let seen = |of| {
        let scope = world.catalog.scope(Some(&[project(of)].into()));
        let tags = world.catalog.tags(&scope);
        tags.iter()
            .map(|(tag, count)| (tag.to_string(), *count))
            .collect::<Vec<_>>()
    };
    assert_eq!(seen(1), [("Secret".to_owned(), 1)]);
    assert_eq!(seen(2), [("SECRET".to_owned(), 1)]);

    // Each project keeps its own spelling when one command tags videos of both, and when a video is
    // moved or restored from the trash.
    let tags = |world: &World, number| {
        let video = world.catalog.video(video_id(number)).expect("a video");
        video.labels.tags.iter().cloned().collect::<Vec<_>>()
    };
    world.upload(3, project(1));
    world.upload(4, project(2));
    let both = Command::Review(ReviewCommand::Label(SetLabels {
        videos: vec![video_id(3), video_id(4)],
        add_tags: vec!["seCRet".to_owned()],
        ..Default::default()
    }));
    world.apply(None, both).expect("labelled");
    assert_eq!([tags(&world, 3), tags(&world, 4)], [["Secret"], ["SECRET"]]);
    let put = TrashCommand::Put { video: video_id(3) };
    let restore = TrashCommand::Restore { video: video_id(3) };
    for command in [put, restore] {
        let command = Command::Trash(command);
        world.apply(None, command).expect("deleted and restored");
    }
    assert_eq!(tags(&world, 3), ["Secret"]);
    world.users(commands::move_video(video_id(3), project(2)));
    assert_eq!(tags(&world, 3), ["SECRET"]);
}

#[test]
fn no_project_hides_the_waiting_jobs_of_another_one() {
    let mut world = World::studio();
    for number in 3..20 {
        world.upload(number, project(1));
    }
    let of_project = |world: &World, most| {
        let jobs = world.catalog.waiting_jobs(Class::Interactive, most);
        let videos = jobs.filter_map(|job| world.catalog.video(job.video));
        let projects: Vec<_> = videos.map(|video| video.project).collect();
        [1, 2].map(|one| projects.iter().filter(|of| **of == project(one)).count())
    };
    assert_eq!(of_project(&world, 8), [4, 1]);
    world.users(UserCommand::MoveVideos(MoveVideos {
        videos: (3..6).map(video_id).collect(),
        to: project(2),
        into: None,
    }));
    assert_eq!(of_project(&world, 8), [4, 4]);
    assert_eq!(of_project(&world, 100), [15, 4]);
}

#[test]
fn saved_searches_belong_to_a_project() {
    let mut world = World::studio();
    let save = |number, name: &str| {
        Command::Review(ReviewCommand::SaveSearch(SaveSearch {
            search: SearchId::derived(at_ms(0), number, 30),
            name: name.to_owned(),
            query: "q=night".to_owned(),
        }))
    };
    assert_eq!(world.by(EDITOR + 1, save(1, "Night")), Ok(Reply::Done));
    assert!(is_denied(&world.by(EDITOR - 1, save(2, "Day"))));
    let same = world.by(EDITOR + 1, save(2, "nIGHT"));
    assert!(matches!(same, Err(Rejection::Exists { .. })), "{same:?}");
    let delete = |number| {
        let search = SearchId::derived(at_ms(0), number, 30);
        Command::Review(ReviewCommand::DeleteSearch { search })
    };
    assert!(world.by(EDITOR + 1, delete(2)).is_err());
    assert!(is_denied(&world.by(EDITOR - 1, delete(1))));
    assert_eq!(world.by(EDITOR + 1, delete(1)), Ok(Reply::Done));
    assert_eq!(world.catalog.searches().count(), 0);
}

#[test]
fn the_preset_of_a_project_stays() {
    let mut world = World::studio();
    let preset = |name: &str| {
        UserCommand::ChangeProject(ChangeProject {
            project: project(1),
            preset: Some(name.to_owned()),
            ..ChangeProject::default()
        })
    };
    let save = ProxyCommand::SavePreset {
        preset: testkit::world::preset("dailies", 720),
    };
    let delete = || {
        Command::Proxy(ProxyCommand::DeletePreset {
            name: "dailies".to_owned(),
        })
    };
    world.apply(None, Command::Proxy(save)).expect("saved");
    world.users(preset("dailies"));
    assert!(world.apply(None, delete()).is_err());
    world.users(preset(""));
    world.apply(None, delete()).expect("deleted");
}

#[test]
fn an_upload_of_a_user_who_lost_access_goes_to_the_trash() {
    let mut world = World::studio();
    let open = |number| {
        Command::Access(AccessCommand::OpenUpload(OpenCharged {
            token: account_of(user(3)),
            open: commands::upload(number, format!("{number}.mov"), 1, NodeId(1)),
            key: None,
        }))
    };
    let complete = |number| commands::complete(number, NodeId(1));
    world.by(3, open(7)).expect("an editor uploads");
    world.by(3, open(8)).expect("an editor uploads");
    world.apply(None, complete(7)).expect("complete");
    world.users(member(1, 3, None));
    world.apply(None, complete(8)).expect("complete");
    assert!(world.catalog.video(video_id(7)).is_some());
    assert!(world.catalog.video(video_id(8)).is_none());
    assert!(world.catalog.trashed(video_id(8)).is_some());
    // Removing a user aborts their upload immediately.
    world.users(member(1, 3, AccessLevel::Editor));
    world.by(3, open(9)).expect("an editor uploads");
    world.users(UserCommand::RemoveUser { user: user(3) });
    assert!(world.apply(None, complete(9)).is_err());
    assert!(world.catalog.video(video_id(9)).is_none());
}

#[test]
fn a_restored_backup_has_no_sessions() {
    let mut world = World::studio();
    world.users(UserCommand::SignIn(SignIn {
        credential: blob(60),
        user: user(1),
        label: "Firefox".to_owned(),
        valid_until: at_ms(2_000_000),
        ..Default::default()
    }));
    let is_in = |catalog: &Catalog| catalog.authenticate(&blob(60), at_ms(0)).is_some();
    assert!(is_in(&world.catalog));
    assert!(!is_in(&world.catalog.for_new_cluster()));
}

#[test]
fn bins_are_inside_each_other() {
    let mut world = World::studio();
    let create = |number, name: &str, parent: Option<u64>| {
        commands::create_bin(bin_id(number), name, parent.map(bin_id))
    };
    let into = |number, parent: Option<u64>| {
        Command::Review(ReviewCommand::MoveBin(MoveBin {
            bin: bin_id(number),
            parent: parent.map(bin_id),
        }))
    };
    for (number, name, parent) in [
        (1, "Day 1", None),
        (2, "Day 2", None),
        (3, "A cam", Some(1)),
        (4, "A cam", Some(2)),
    ] {
        assert_eq!(world.by(3, create(number, name, parent)), Ok(Reply::Done));
    }
    assert!(world.by(3, create(5, "a CAM", Some(2))).is_err());
    assert!(world.by(3, into(4, Some(1))).is_err(), "the name is taken");
    assert!(world.by(3, into(1, Some(3))).is_err(), "inside itself");
    assert_eq!(world.by(3, into(2, Some(1))), Ok(Reply::Done));
    let label = commands::add_to_bin(video_id(1), bin_id(4));
    assert_eq!(world.by(3, label), Ok(Reply::Done));
    let query = |bin| VideoQuery {
        bin: Some(bin_id(bin)),
        limit: 9,
        ..VideoQuery::default()
    };
    let count = |world: &World, bin| world.catalog.page_of_videos(&query(bin)).total;
    assert_eq!([1, 2, 3, 4].map(|bin| count(&world, bin)), [1, 1, 0, 1]);
    assert_eq!(world.catalog.count_within_bin(bin_id(1)), 1);
    let delete = Command::Review(ReviewCommand::DeleteBin { bin: bin_id(1) });
    assert_eq!(world.by(3, delete), Ok(Reply::Done));
    assert_eq!(world.catalog.bins().count(), 0);
}

#[test]
fn archiving_audit_log_entries_keeps_the_hash_chain_intact() {
    let mut world = World::studio();
    for number in 0..6 {
        let name = format!("{number}.mov");
        world.by(3, rename(1, &name)).expect("renamed");
    }
    let newest = |world: &World| {
        let mut entries = world.catalog.audit_entries_before(None);
        entries.next().expect("one").number
    };
    let last = newest(&world);
    let archive = |last| Command::AuditCommand(AuditCommand::Archived { last });
    assert_eq!(world.apply(None, archive(last - 2)), Ok(Reply::Done));
    assert_eq!(world.apply(None, archive(last - 2)), Ok(Reply::Already));
    assert_eq!(world.catalog.audit_entries_before(None).count(), 2);
    assert_eq!(world.apply(None, archive(u64::MAX)), Ok(Reply::Done));
    assert_eq!(
        newest(&world),
        last,
        "the next seal follows from the newest"
    );
    world.by(3, rename(1, "last.mov")).expect("renamed");
    assert_eq!(newest(&world), last + 1);
    assert!(chain_breaks(&world.catalog).is_empty());
}

/// Builds a random change to one of a few users and projects.
fn some_command((verb, pick, twist): (u8, u8, u8)) -> UserCommand {
    let (id, of) = (u64::from(pick % 4), u64::from(twist % 3));
    let flag = |bit: u8| (twist >> bit & 3 != 0).then_some(twist >> bit & 3 == 1);
    match verb % 10 {
        9 => UserCommand::SsoSignIn(SsoSignIn {
            groups: flag(0).map(|is_one| [format!("group{}", u8::from(is_one))].into()),
            is_admin: flag(2),
            ..enter(id)
        }),
        0 | 1 => create(id, twist.is_multiple_of(2)),
        2 => UserCommand::ChangeUser(ChangeUser {
            user: user(id),
            is_admin: flag(0),
            is_disabled: flag(2),
            ..Default::default()
        }),
        3 => UserCommand::RemoveUser { user: user(id) },
        4 => commands::create_project(project(of), format!("Film {}", twist % 4)),
        5 => UserCommand::RemoveProject {
            project: project(of),
        },
        6 => UserCommand::PutGroup {
            group: Group {
                id: group(of),
                name: format!("Group {of}"),
                members: (0..id).map(user).collect(),
                sso_name: twist.is_multiple_of(2).then(|| format!("group{of}")),
                ..Default::default()
            },
        },
        7 => UserCommand::SetMember(SetMember {
            project: project(of),
            member: if twist.is_multiple_of(2) {
                Member::User(user(id))
            } else {
                Member::Group(group(of))
            },
            level: AccessLevel::ALL.get(usize::from(pick % 5)).copied(),
        }),
        _ => UserCommand::ChangeProject(ChangeProject {
            project: project(of),
            is_restricted: flag(0),
            is_closed: flag(2),
            ..ChangeProject::default()
        }),
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn there_is_always_an_administrator_and_snapshots_keep_everything(
        steps in proptest::collection::vec(any::<(u8, u8, u8)>(), 0..60),
    ) {
        let (mut world, mut other) = (World::default(), World::default());
        for step in steps {
            let command = Command::Users(some_command(step));
            drop(world.apply(None, command.clone()));
            drop(other.apply(None, command));
            let mut users = world.catalog.users();
            let is_admin = |one: &catalog::access::users::User| one.is_admin && !one.is_disabled;
            prop_assert!(!world.catalog.has_users() || users.any(is_admin));
        }
        prop_assert_eq!(bytes_of(&world.catalog), bytes_of(&other.catalog));
        prop_assert_eq!(Catalog::from_records(world.catalog.records()), world.catalog);
    }
}
