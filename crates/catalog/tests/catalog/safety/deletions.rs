//! A catalogue or a clock that may be wrong destroys nothing.

use catalog::access::users::{ChangeProject, UserCommand};
use catalog::archive::{DeletionStage, Finding};
use catalog::cluster::node::{Node, Role};
use catalog::deletion::{DeletionCommand, Doubt, Resume};
use catalog::library::trash::TrashCommand;
use catalog::rejection::Reason;
use catalog::{Catalog, Command, Rejection, Reply};
use protocol::format_level::FormatLevel;
use protocol::id::{NodeId, ProjectId};
use protocol::time::Timestamp;
use testkit::commands;
use testkit::world::{World, at_ms, blob, node, upload_id, video_id};

use crate::archive::{details, mount, report, request};
use crate::users::{project, user};

const NODE: NodeId = NodeId(1);

fn day(number: i64) -> Timestamp {
    at_ms(number * 86_400_000)
}

/// A single node with users, whose video 1 is also in an archive.
struct Cluster {
    world: World,
    now: Timestamp,
}

impl Cluster {
    fn new() -> Self {
        let mut cluster = Self::at_level(FormatLevel::NEWEST);
        cluster.send(DeletionCommand::Tick);
        cluster
    }

    fn at_level(level: FormatLevel) -> Self {
        let mut cluster = Self {
            world: World::at_level(level),
            now: day(0),
        };

        cluster.must(commands::announce(node(1)));
        cluster.must(commands::open(1, "a.mov", 10, NODE));
        cluster.must(commands::complete(1, NODE));
        cluster.must(mount("nas", Some(details("nas"))));
        cluster.must(request(video_id(1), "nas", false));
        cluster.must(report(cluster.catalog(), Finding::Intact));
        cluster.must(Command::Users(commands::create_user(user(0), "ana", true)));
        cluster
    }

    const fn catalog(&self) -> &Catalog {
        &self.world.catalog
    }

    fn apply(&mut self, command: Command) -> Result<Reply, Rejection> {
        let reply = self.world.apply(self.now, command).reply;
        self.world.assert_invariants();
        reply
    }

    #[track_caller]
    fn must(&mut self, command: Command) {
        self.apply(command).expect("accepted");
    }

    #[track_caller]
    fn send(&mut self, command: DeletionCommand) {
        self.must(Command::Deletion(command));
    }

    /// The cluster is down, or its clock jumps.
    fn skip_to(&mut self, number: i64) {
        self.now = day(number);
        self.send(DeletionCommand::Tick);
    }

    /// Confirmed time passes.
    fn run_until(&mut self, number: i64) {
        let from = self.now;
        self.skip_to(number);
        self.send(DeletionCommand::ConfirmGap(from));
    }

    fn trash(&mut self) {
        self.must(Command::Trash(TrashCommand::Put { video: video_id(1) }));
    }

    fn delete(&mut self) -> Result<Reply, Rejection> {
        self.apply(Command::DeleteVideo { video: video_id(1) })
    }

    fn lock_until(&mut self, number: i64) {
        self.must(Command::Users(UserCommand::ChangeProject(ChangeProject {
            project: ProjectId::LIBRARY,
            locked_until: Some(day(number)),
            ..Default::default()
        })));
    }

    fn has_expired(&self) -> bool {
        !self.catalog().expired_trash(self.now).is_empty()
    }

    fn announce(&mut self) {
        let deletion = self
            .catalog()
            .pending_deletions()
            .next()
            .expect("pending")
            .clone();
        self.send(DeletionCommand::Announced(
            deletion.folder,
            vec![deletion.name],
        ));
    }

    fn stage(&self) -> Option<DeletionStage> {
        Some(self.catalog().pending_deletions().next()?.stage)
    }
}

fn confirm(time: Timestamp) -> Command {
    Command::Deletion(DeletionCommand::Resume(Resume {
        confirmed_time: Some(time),
        keeps_files: false,
    }))
}

#[test]
fn a_restore_restarts_the_trash_period() {
    for level in [FormatLevel::SIXTH, FormatLevel::NEWEST] {
        let mut cluster = Cluster::at_level(level);
        cluster.trash();

        let restored = cluster.world.catalog.for_new_cluster().restored_at(day(32));

        assert_eq!(restored.trashed(video_id(1)).unwrap().kept_until, day(62));
        assert!(restored.are_deletions_held());
    }
}

impl Cluster {
    /// Restores a backup of the current catalogue, and starts the new cluster.
    fn restore_on(&mut self, number: i64) {
        let backup = self.catalog().clone();
        self.world.catalog = backup.for_new_cluster().restored_at(day(number));
        self.now = day(number);
        self.must(commands::announce(node(1)));
    }

    fn trash_deadline(&self) -> Timestamp {
        let trashed = self.catalog().trashed(video_id(1)).expect("in the trash");
        self.catalog()
            .deadline(trashed.deleted_at, trashed.kept_until)
    }
}

#[test]
fn a_restore_does_not_add_the_age_of_the_backup_to_the_new_trash_period() {
    let mut cluster = Cluster::new();
    cluster.trash();

    cluster.restore_on(5);
    assert_eq!(cluster.trash_deadline(), day(35));

    cluster.must(confirm(day(5)));
    assert_eq!(cluster.trash_deadline(), day(35));
}

#[test]
fn the_age_of_a_backup_does_not_count_towards_locks_and_notice_periods() {
    for (locked_until, expected) in [(1, 1), (3, 8)] {
        let mut cluster = Cluster::new();
        cluster.delete().expect("not locked");
        cluster.announce();
        cluster.lock_until(locked_until);
        cluster.run_until(2);

        cluster.restore_on(7);

        let catalog = cluster.catalog();
        let project = catalog.project(ProjectId::LIBRARY).expect("exists");
        assert_eq!(catalog.end_of_lock(project), Some(day(expected)));
        let deletion = catalog.pending_deletions().next().expect("pending");
        assert_eq!(catalog.end_of_notice(deletion), Some(day(12)));
    }
}

#[test]
fn the_age_of_an_old_backup_needs_confirmation() {
    let mut cluster = Cluster::new();
    cluster.trash();

    cluster.restore_on(365);
    assert!(cluster.catalog().unexplained_gap().is_some());

    cluster.must(confirm(day(365)));
    assert_eq!(cluster.trash_deadline(), day(395));
}

#[test]
fn downtime_postpones_expiry_by_its_length_without_a_hold() {
    let mut cluster = Cluster::new();
    cluster.trash();
    cluster.skip_to(3);
    assert_eq!(cluster.catalog().unexplained_gap(), None);

    cluster.run_until(32);
    assert!(!cluster.has_expired());
    cluster.run_until(33);
    assert!(cluster.has_expired());
}

#[test]
fn a_year_ahead_expires_nothing_until_it_is_confirmed() {
    let mut cluster = Cluster::new();
    cluster.lock_until(180);
    cluster.trash();
    assert_eq!(cluster.catalog().expired_trash(day(365)), []);

    cluster.skip_to(365);
    let expire = Command::Trash(TrashCommand::Delete { video: video_id(1) });
    assert_eq!(
        cluster.apply(expire.clone()),
        Err(Reason::NotExpired.into())
    );
    assert!(cluster.catalog().unexplained_gap().is_some());

    // The clock was wrong, and has been corrected.
    assert_eq!(
        cluster.apply(confirm(day(1))),
        Err(Reason::CatalogueAhead(day(365)).into())
    );

    cluster.must(confirm(day(365)));
    cluster.must(expire);
}

#[test]
fn a_lock_counts_only_confirmed_time_also_after_a_move() {
    for is_moved in [false, true] {
        let mut cluster = Cluster::new();
        cluster.skip_to(5);
        cluster.lock_until(15);
        cluster.skip_to(7);
        if is_moved {
            cluster.must(Command::Users(commands::create_project(project(1), "Open")));
            cluster.must(Command::Users(commands::move_video(
                video_id(1),
                project(1),
            )));
        }

        cluster.skip_to(100);
        cluster.run_until(109);
        cluster.delete().unwrap_err();
        cluster.run_until(110);
        cluster.delete().unwrap();
    }
}

#[test]
fn a_tombstone_lasts_until_every_node_with_a_replica_has_confirmed_it() {
    let mut cluster = Cluster::new();
    cluster.must(commands::announce(Node {
        role: Role::Worker,
        ..node(2)
    }));
    cluster.delete().unwrap();

    for holder in [NODE, NodeId(2)] {
        assert!(cluster.catalog().tombstone(&blob(1)).is_some());
        cluster.send(DeletionCommand::Confirm(holder, vec![blob(1)]));
    }
    assert_eq!(cluster.catalog().tombstones().count(), 0);
}

#[test]
fn uploading_a_file_again_cancels_its_tombstone() {
    let mut cluster = Cluster::new();
    cluster.delete().unwrap();

    cluster.must(commands::open(2, "b.mov", 10, NODE));
    cluster.must(commands::complete_upload(upload_id(2), blob(1), NODE));

    assert_eq!(cluster.catalog().tombstones().count(), 0);
}

#[test]
fn an_archive_deletes_after_a_confirmed_week_of_notice() {
    let mut cluster = Cluster::new();
    cluster.delete().unwrap();
    cluster.announce();
    cluster.skip_to(10);

    for (number, stage) in [
        (16, DeletionStage::Announced(day(0))),
        (17, DeletionStage::Released),
    ] {
        cluster.run_until(number);
        cluster.send(DeletionCommand::Release);
        assert_eq!(cluster.stage(), Some(stage));
    }
}

#[test]
fn a_hold_stops_archives_and_the_files_can_be_kept() {
    let mut cluster = Cluster::new();
    cluster.delete().unwrap();
    cluster.announce();
    cluster.send(DeletionCommand::Hold(Doubt::Restored));

    cluster.run_until(8);
    cluster.send(DeletionCommand::Release);
    let purge = Command::Deletion(DeletionCommand::Purge(None));
    assert_eq!(cluster.apply(purge), Err(Reason::DeletionsHeld.into()));
    assert_eq!(cluster.stage(), Some(DeletionStage::Announced(day(0))));

    cluster.send(DeletionCommand::Resume(Resume {
        confirmed_time: None,
        keeps_files: true,
    }));
    assert_eq!(cluster.stage(), None);
    assert_eq!(cluster.catalog().tombstones().count(), 0);
}

#[test]
fn level_4_deletes_without_notice_or_tombstone() {
    let mut cluster = Cluster::at_level(FormatLevel::FOURTH);
    cluster.delete().unwrap();

    assert_eq!(cluster.stage(), Some(DeletionStage::Immediate));
    assert_eq!(cluster.catalog().tombstones().count(), 0);
}

#[test]
fn nothing_expires_during_a_hold() {
    let mut cluster = Cluster::new();
    cluster.trash();
    cluster.run_until(31);
    cluster.send(DeletionCommand::Hold(Doubt::ClockJump(day(400))));

    let expire = Command::Trash(TrashCommand::Delete { video: video_id(1) });
    assert_eq!(
        cluster.apply(expire.clone()),
        Err(Reason::DeletionsHeld.into())
    );

    cluster.send(DeletionCommand::Resume(Resume::default()));
    cluster.must(expire);
}
