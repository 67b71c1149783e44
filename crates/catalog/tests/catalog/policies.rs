//! Tests which files storage policies archive, and when.

use catalog::access::users::{ChangeProject, UserCommand};
use catalog::archive::policy::{Policy, PolicyCommand, SCAN_AT_ONCE, Skip};
use catalog::archive::{ArchiveCommand, Details, Mount, Refusal, Removal, Scope};
use catalog::library::trash::TrashCommand;
use catalog::upload::card::{AddFile, CardCommand};
use catalog::upload::offline::Item;
use catalog::{Command, Outcome, Reply};
use protocol::id::{CardId, NodeId, ProjectId, UserId};
use protocol::time::{Span, Timestamp};
use protocol::upload::card::CardLocation;
use testkit::commands;
use testkit::world::{World, at_ms, blob, node, offline_file, video_id};

const NODE: NodeId = NodeId(1);

fn days(count: u64) -> Span {
    Span::from_secs(count * 24 * 3600)
}

fn frees() -> Policy {
    Policy {
        name: "Old".to_owned(),
        archive: "nas".to_owned(),
        ..Default::default()
    }
}

fn copies() -> Policy {
    Policy {
        keep_local: true,
        ..frees()
    }
}

struct Library {
    world: World,
    now: Timestamp,
    policy: Policy,
}

impl Library {
    /// A library with one video on day 0, and the archive and policy from `day`.
    fn new(policy: Policy, day: u64) -> Self {
        let mut library = Self {
            world: World::at_level(protocol::format_level::FormatLevel::NEWEST),
            now: at_ms(0),
            policy: frees(),
        };
        library.apply(commands::announce(node(1)));
        library.upload(1, "a.mov");
        library.on_day(day);
        library.apply(Command::Archive(ArchiveCommand::Mount(Mount {
            archive: "nas".to_owned(),
            node: NODE,
            details: Some(Details::default()),
        })));
        library.put(policy);
        library
    }

    fn apply(&mut self, command: Command) -> Outcome {
        let outcome = self.world.apply(self.now, command);
        assert!(outcome.reply.is_ok(), "{outcome:?}");
        outcome
    }

    fn put(&mut self, policy: Policy) {
        self.apply(Command::Policy(PolicyCommand::Put(Box::new(
            policy.clone(),
        ))));
        self.policy = policy;
    }

    fn restrict(&mut self, project: ProjectId, is_restricted: bool) {
        self.apply(Command::Users(UserCommand::ChangeProject(ChangeProject {
            project,
            is_restricted: Some(is_restricted),
            ..Default::default()
        })));
    }

    fn on_day(&mut self, day: u64) -> &mut Self {
        self.now = at_ms(0) + days(day);
        self
    }

    fn upload(&mut self, number: u64, name: &str) {
        self.apply(commands::open(number, name, 1, NODE));
        self.apply(commands::complete(number, NODE));
    }

    /// Uploads one of the three files of a card.
    fn upload_to_card(&mut self, number: u64, path: &str) {
        self.apply(commands::open(number, path, 1, NODE));
        self.apply(Command::Card(CardCommand::File(AddFile {
            video: Some(video_id(number)),
            location: CardLocation {
                card: CardId::of_key("A001"),
                name: "A001".to_owned(),
                path: path.to_owned(),
                files: Some(3),
                expected: None,
            },
        })));
        self.apply(commands::complete(number, NODE));
    }

    /// `None` if the policy has nothing to do for the file.
    fn plan(&self, number: u64) -> Option<Result<(), Skip>> {
        let catalog = &self.world.catalog;
        let mut planned = catalog.plan_policy(&self.policy, &[video_id(number)], self.now);
        planned.pop().map(|it| it.outcome.map(drop))
    }

    /// The commands of a complete scan.
    fn scan(&self) -> Vec<Command> {
        let (catalog, mut all, mut after) = (&self.world.catalog, Vec::new(), None);
        loop {
            let (files, next) = catalog.scan_batch(after);
            all.extend(catalog.policy_commands(&self.policy, &files, self.now));
            after = next;
            if after.is_none() {
                return all;
            }
        }
    }

    fn run(&mut self) {
        for command in self.scan() {
            assert_eq!(self.apply(command).reply, Ok(Reply::Done));
        }
        assert_eq!(self.scan(), []);
    }
}

#[test]
fn an_old_video_is_freed_with_an_audit_entry() {
    let older_than = Some(days(10));
    let mut library = Library::new(
        Policy {
            older_than,
            ..frees()
        },
        0,
    );
    assert_eq!(library.on_day(9).plan(1), None);
    library.on_day(10).run();
    let catalog = &library.world.catalog;
    assert!(catalog.video(video_id(1)).unwrap().leaves_nodes());
    let entry = catalog.audit_entries_before(None).next().unwrap();
    assert_eq!(entry.action, "policy.apply");
    assert_eq!(entry.subject, "Old, which archived a.mov to nas");
}

#[test]
fn a_held_upload_is_backed_up_but_not_moved() {
    let mut library = Library::new(frees(), 0);
    let (deleted, held) = (video_id(1), video_id(2));
    library.apply(Command::Trash(TrashCommand::Put { video: deleted }));
    let mut file = offline_file(2);
    // An unknown token counts as revoked.
    file.token = Some(blob(50));
    for command in Item::File(file).commands(NODE, true, true) {
        library.apply(command);
    }

    assert_eq!(library.scan(), []);
    let stale = Command::Policy(PolicyCommand::Apply(Box::new(frees()), vec![(held, None)]));
    assert_eq!(library.apply(stale).reply, Ok(Reply::Already));

    library.put(copies());
    library.run();
    let catalog = &library.world.catalog;
    let file = catalog.original(held).unwrap();
    let folder = file.archive_copies().next().unwrap().folder;
    assert_eq!(catalog.due_copies(folder).count(), 1);
    assert!(catalog.is_held_upload(held));
    assert!(!file.leaves_nodes());
    assert!(catalog.original(deleted).unwrap().archival.is_none());
}

#[test]
fn a_restricted_project_keeps_its_backup_and_no_other_policy() {
    for (shared, expected) in [(copies(), &["Old (Library)"][..]), (frees(), &[])] {
        let mut library = Library::new(shared, 0);
        let ada = commands::create_user(UserId::derived(at_ms(0), 1, 51), "ada", true);
        library.apply(Command::Users(ada));
        for is_restricted in [true, false, true] {
            library.restrict(ProjectId::LIBRARY, is_restricted);
        }
        library.upload(2, "b.mov");

        let (catalog, now) = (&library.world.catalog, library.now);
        let copying: Vec<&str> = catalog
            .active_storage_policies()
            .filter(|policy| !catalog.plan_policy(policy, &[video_id(2)], now).is_empty())
            .map(|policy| policy.name.as_str())
            .collect();
        assert_eq!(copying, expected);
    }
}

#[test]
fn only_its_own_policy_backs_up_a_held_upload_of_a_removed_restricted_project() {
    let mut library = Library::new(copies(), 0);
    let project = ProjectId::derived(at_ms(0), 1, 50);
    for command in [
        commands::create_user(UserId::derived(at_ms(0), 1, 51), "ada", true),
        commands::create_project(project, "Secret"),
    ] {
        library.apply(Command::Users(command));
    }
    library.put(Policy {
        project: Some(project),
        ..copies()
    });
    library.restrict(project, true);
    library.apply(Command::Users(UserCommand::RemoveProject { project }));
    assert_eq!(library.world.catalog.active_storage_policies().count(), 0);

    let mut file = offline_file(2);
    file.by = Some(commands::actor(blob(50), project));
    for command in Item::File(file).commands(NODE, true, true) {
        library.apply(command);
    }
    let (catalog, held) = (&library.world.catalog, video_id(2));
    assert_eq!(catalog.storage_policies().count(), 0);
    assert!(catalog.active_storage_policies().eq([&library.policy]));
    assert_eq!(catalog.policy_commands(&copies(), &[held], library.now), []);

    library.run();
    let file = library.world.catalog.original(held).unwrap();
    assert_eq!(file.archive_copies().count(), 1);

    library.apply(Command::Archive(ArchiveCommand::Remove(Removal {
        archive: "nas".to_owned(),
        is_lost: true,
    })));
    assert_eq!(library.world.catalog.active_storage_policies().count(), 0);
}

#[test]
fn use_counts_from_the_first_archive_and_wakes_nothing() {
    let unused_for = Some(days(10));
    let mut library = Library::new(
        Policy {
            unused_for,
            ..frees()
        },
        100,
    );
    assert_eq!(library.on_day(109).plan(1), None);
    assert_eq!(library.on_day(110).plan(1), Some(Ok(())));
    let used = Command::Policy(PolicyCommand::Used(vec![video_id(1)]));
    assert_eq!(library.apply(used.clone()).effects, []);
    assert_eq!(library.apply(used).reply, Ok(Reply::Already));
    assert_eq!(library.on_day(120).plan(1), None);
    assert_eq!(library.on_day(121).plan(1), Some(Ok(())));
}

#[test]
fn a_restore_or_a_cancellation_lasts_for_30_days() {
    let restore = ArchiveCommand::Restore(vec![video_id(1)]);
    let cancel = ArchiveCommand::Cancel(vec![video_id(1)]);
    for (policy, choice) in [
        (frees(), restore),
        (frees(), cancel.clone()),
        (copies(), cancel),
    ] {
        let mut library = Library::new(policy, 0);
        let late = library.scan().remove(0);
        library.run();
        library.apply(Command::Archive(choice));
        assert_eq!(library.apply(late).reply, Ok(Reply::Already));
        assert_eq!(library.on_day(29).plan(1), Some(Err(Skip::UserChoice)));
        assert_eq!(library.on_day(30).plan(1), Some(Ok(())));
    }
}

#[test]
fn the_trash_and_unfinished_uploads_are_skipped() {
    let mut library = Library::new(frees(), 0);
    let late = library.scan().remove(0);
    library.apply(Command::Trash(TrashCommand::Put { video: video_id(1) }));
    library.apply(commands::open(2, "b.mov", 1, NODE));
    assert_eq!(library.apply(late).reply, Ok(Reply::Already));
    assert_eq!(library.plan(1), None);
    assert_eq!(
        library.plan(2),
        Some(Err(Skip::Refused(Refusal::Incomplete)))
    );
}

#[test]
fn a_card_is_copied_as_it_arrives_and_freed_when_it_is_complete() {
    let mut library = Library::new(copies(), 0);
    library.upload_to_card(2, "index.xml");
    assert_eq!(library.plan(2), Some(Ok(())));
    library.put(frees());
    library.upload_to_card(3, "c1.mov");
    assert_eq!(library.plan(3), Some(Err(Skip::UnfinishedCard)));
    library.upload_to_card(4, "c2.mov");
    let scope = Scope {
        videos: [1, 3, 4].map(video_id).into(),
        ..Default::default()
    };
    let files = library.world.catalog.files_in(&scope, |_| false);
    let expected = PolicyCommand::Apply(Box::new(frees()), files.into_iter().collect());
    assert_eq!(library.scan(), [Command::Policy(expected)]);

    // The card's other file waits for its last video.
    let unused_for = Some(days(10));
    library.put(Policy {
        unused_for,
        ..frees()
    });
    let used = Command::Policy(PolicyCommand::Used(vec![video_id(4)]));
    library.on_day(5).apply(used);
    library.on_day(10).run();
    assert!(
        !library
            .world
            .catalog
            .video(video_id(2))
            .unwrap()
            .leaves_nodes()
    );
    assert_eq!(library.on_day(16).plan(2), Some(Ok(())));
}

#[test]
fn a_policy_is_deleted_with_its_project() {
    let mut library = Library::new(frees(), 0);
    let late = library.scan().remove(0);
    let project = ProjectId::derived(at_ms(0), 1, 50);
    let admin = UserId::derived(at_ms(0), 1, 51);
    library.apply(Command::Users(commands::create_user(admin, "ada", true)));
    library.apply(Command::Users(commands::create_project(project, "Coast")));
    library.put(Policy {
        project: Some(project),
        ..frees()
    });
    assert_eq!(library.plan(1), None);
    assert_eq!(library.apply(late).reply, Ok(Reply::Already));
    let remove = UserCommand::RemoveProject { project };
    library.apply(Command::Users(remove));
    assert_eq!(library.world.catalog.storage_policies().count(), 0);
}

#[test]
fn a_scan_reaches_every_batch() {
    let mut library = Library::new(copies(), 0);
    for number in 2..=SCAN_AT_ONCE as u64 + 1 {
        library.upload(number, &format!("{number}.mov"));
    }
    library.run();
    let mut videos = library.world.catalog.videos();
    assert!(videos.all(|video| video.archive_copies().count() == 1 && !video.leaves_nodes()));
}
