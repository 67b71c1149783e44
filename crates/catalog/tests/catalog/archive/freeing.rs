//! When the nodes' copies are removed, and what permanent deletion does to an archive.

use catalog::access::users::{ChangeProject, CreateProject, MoveVideos, UserCommand};
use catalog::archive::Refusal;
use catalog::cluster::node::Node;
use catalog::library::trash::TrashCommand;
use catalog::placement::SiteRulesChange;
use catalog::playback::DeliveryCommand;
use protocol::id::ProjectId;
use protocol::media::Lazy;

use super::*;
use crate::model::{Proposer, Studio, actor};
use crate::users::{create, is_denied};

#[test]
fn an_original_leaves_the_nodes_once_it_is_verified_and_comes_back_on_request() {
    let mut cluster = Cluster::with_video();
    cluster.begin(1, "nas");
    assert_eq!(
        (cluster.wait(1), cluster.free()),
        (Some(Wait::Copying), Reply::Already)
    );

    cluster.report(Finding::Intact);
    cluster.free();
    let (catalog, video) = (cluster.catalog(), cluster.video(1));
    assert!(video.copies.is_empty() && video.published.is_some());
    assert_eq!(
        (catalog.holders(video), cluster.safety(1)),
        (vec![NODE], SafetyState::Safe)
    );
    let warnings = catalog.removal(NODE, &|_| true).warnings;
    assert!(
        warnings.iter().any(|it| it.contains("the archive nas")),
        "{warnings:?}"
    );

    cluster.send(ArchiveCommand::Restore(vec![video_id(1)]));
    assert_eq!(cluster.video(1).tier(), Tier::Restoring);
    cluster.add_copy(1);
    assert_eq!(
        (cluster.video(1).tier(), cluster.free()),
        (Tier::Nodes, Reply::Already)
    );
    assert_eq!(cluster.video(1).intact_archives(), ["nas"].into());
}

#[test]
fn a_report_from_before_a_cancellation_is_ignored() {
    let mut cluster = Cluster::with_video();
    cluster.begin(1, "nas");
    let stale = report(cluster.catalog(), Finding::Intact);
    cluster.send(ArchiveCommand::Cancel(vec![video_id(1)]));
    assert!(!cluster.video(1).leaves_nodes() && cluster.paths(1).is_empty());
    assert_eq!(cluster.must(stale.clone()), Reply::Already);

    cluster.begin(1, "nas");
    assert_eq!(
        (cluster.must(stale), cluster.free()),
        (Reply::Already, Reply::Already)
    );
}

#[test]
fn a_copy_that_was_verified_long_ago_is_verified_again_first() {
    let mut cluster = Cluster::with_video();
    cluster.begin(1, "nas");
    cluster.report(Finding::Intact);
    cluster.now = cluster.now + DAY + DAY;
    cluster.free();
    assert_eq!(cluster.wait(1), Some(Wait::Copying));

    cluster.report(Finding::Damaged);
    assert_eq!(cluster.free(), Reply::Already);
    cluster.report(Finding::Intact);
    cluster.free();
    assert_eq!(cluster.video(1).tier(), Tier::Archived);
}

#[test]
fn two_required_archives_must_both_have_the_original() {
    let mut cluster = Cluster::with_video();
    cluster.configure(|settings| settings.archive_copies = Some(2));
    cluster.archive(1, "nas");
    let (found, required) = (1, 2);
    assert_eq!(cluster.wait(1), Some(Wait::Archives { found, required }));
    // A backup of this state must not let the nodes delete their files.
    let restored = cluster.catalog().clone().for_new_cluster();
    assert_eq!(
        restored.video(video_id(1)).map(|it| it.tier()),
        Some(Tier::Nodes)
    );

    cluster.archive(1, "tape");
    assert!(cluster.video(1).copies.is_empty() && !cluster.video(1).is_cold());
}

/// Video 1 is ready, and `cluster.archive_copies` isn't set.
fn with_default_archive_copies(level: FormatLevel) -> Cluster {
    let mut cluster = Cluster::at_level(level);
    cluster.configure(|settings| settings.archive_copies = None);
    cluster.upload(1, "a.mov", None);
    cluster.render();
    cluster
}

#[test]
fn archiving_keeps_the_copies_of_the_cluster_or_the_project() {
    let mut cluster = with_default_archive_copies(FormatLevel::NEWEST);
    let lacks = |found, required| Some(Wait::Archives { found, required });
    cluster.archive(1, "nas");
    assert_eq!(cluster.wait(1), lacks(1, 2));

    cluster.must(Command::Users(create(0, true)));
    cluster.must(Command::Users(UserCommand::ChangeProject(ChangeProject {
        project: ProjectId::LIBRARY,
        copies: Some(3),
        ..ChangeProject::default()
    })));
    cluster.archive(1, "tape");
    assert_eq!(cluster.wait(1), lacks(2, 3));
    assert_eq!(cluster.video(1).tier(), Tier::Nodes);

    cluster.configure(|settings| settings.archive_copies = Some(2));
    cluster.free();
    assert_eq!(cluster.video(1).tier(), Tier::Archived);
}

#[test]
fn an_upgrade_reports_a_single_archived_copy_and_restores_nothing() {
    let sixth = FormatLevel::FIFTH.next();
    let mut cluster = with_default_archive_copies(sixth);
    cluster.archive(1, "nas");
    assert_eq!(cluster.safety(1), SafetyState::Safe);

    cluster.must(commands::raise_level(sixth.next()));
    assert_eq!(cluster.safety(1), SafetyState::AtRisk);
    assert_eq!(cluster.video(1).tier(), Tier::Archived);

    cluster.configure(|settings| settings.archive_copies = Some(1));
    assert_eq!(cluster.safety(1), SafetyState::Safe);
}

#[test]
fn a_tape_is_not_read_again_because_another_copy_is_stale() {
    let mut cluster = Cluster::with_video();
    cluster.configure(|settings| settings.archive_copies = Some(2));
    cluster.archive(1, "nas");
    cluster.now = cluster.now + DAY + DAY;
    cluster.archive(1, "tape");
    let due = cluster.video(1).archive_copies().filter(|it| it.is_due);
    assert_eq!(due.map(|it| &it.archive).collect::<Vec<_>>(), ["nas"]);

    cluster.report(Finding::Intact);
    cluster.free();
    assert_eq!(cluster.video(1).tier(), Tier::Archived);
}

#[test]
fn site_rules_apply_to_archives() {
    let mut cluster = Cluster::with_video();
    let site = "lyon".to_owned();
    cluster.must(commands::announce(Node { site, ..node(2) }));
    cluster.must(Command::Users(create(0, true)));
    cluster.must(Command::Users(UserCommand::ChangeProject(ChangeProject {
        project: ProjectId::LIBRARY,
        sites: SiteRulesChange {
            originals: Some(["here".to_owned()].into()),
            excluded: Some(["lyon".to_owned()].into()),
            renditions: None,
        },
        ..ChangeProject::default()
    })));
    for name in ["here", "lyon"] {
        let site = Some(name.to_owned());
        cluster.must(mount(
            name,
            Some(Details {
                site,
                ..details(name)
            }),
        ));
    }
    let (catalog, video) = (cluster.catalog(), cluster.video(1));
    let refused = catalog.needs_archiving(video, None, catalog.archive("lyon").unwrap(), true);
    assert_eq!(refused, Err(Refusal::ExcludedSite("lyon".to_owned())));

    cluster.archive(1, "nas");
    assert_eq!(cluster.wait(1), Some(Wait::Site("here".to_owned())));
    cluster.archive(1, "here");
    assert_eq!(cluster.video(1).tier(), Tier::Archived);
}

/// Adds the site and the archive `lyon`, which only node 2 can read, and a second project.
fn with_lyon() -> (Cluster, ProjectId) {
    let (mut cluster, name) = (Cluster::with_video(), "lyon".to_owned());
    let site = name.clone();
    cluster.must(commands::announce(Node { site, ..node(2) }));
    cluster.send(ArchiveCommand::Mount(Mount {
        archive: name.clone(),
        node: NodeId(2),
        details: Some(Details {
            site: Some(name.clone()),
            ..details("lyon")
        }),
    }));
    cluster.must(Command::Users(create(0, true)));
    let project = ProjectId::from_uuid(*video_id(77).as_uuid());
    let create_project = UserCommand::CreateProject(CreateProject { project, name });
    cluster.must(Command::Users(create_project));
    (cluster, project)
}

/// Makes the project of video 1 exclude `lyon`, by a move to `other` or by a new rule.
fn exclude_lyon(cluster: &mut Cluster, other: ProjectId, is_moved: bool) {
    let to = if is_moved { other } else { ProjectId::LIBRARY };
    cluster.must(Command::Users(UserCommand::ChangeProject(ChangeProject {
        project: to,
        sites: SiteRulesChange {
            excluded: Some(["lyon".to_owned()].into()),
            ..SiteRulesChange::default()
        },
        ..ChangeProject::default()
    })));
    let videos = vec![video_id(1)];
    let move_video = UserCommand::MoveVideos(MoveVideos {
        videos,
        to,
        into: None,
    });
    cluster.must(Command::Users(move_video));
}

#[test]
fn a_copy_in_an_excluded_archive_does_not_count_but_stays_readable() {
    for is_moved in [false, true] {
        let (mut cluster, other) = with_lyon();
        cluster.archive(1, "lyon");
        exclude_lyon(&mut cluster, other, is_moved);
        let (catalog, video) = (cluster.catalog(), cluster.video(1));
        let safety = catalog.safety(video, &|_| true).unwrap();
        assert_eq!(safety.state, SafetyState::AtRisk);
        assert!(safety.detail.contains("still have the file: lyon"));
        assert_eq!(catalog.holders(video), [NodeId(2)]);

        cluster.archive(1, "nas");
        assert_eq!(cluster.safety(1), SafetyState::Safe);
    }
}

#[test]
fn the_only_copy_in_an_archive_is_flagged_unless_one_copy_or_one_archive_was_chosen() {
    let mut cluster = Cluster::with_video();
    cluster.begin(1, "nas");
    cluster.report(Finding::Intact);
    cluster.free();

    for (copies, archive_copies, is_flagged) in
        [(2, None, true), (2, Some(1), false), (1, None, false)]
    {
        cluster.configure(|it| (it.copies, it.archive_copies) = (copies, archive_copies));
        let (catalog, video) = (cluster.catalog(), cluster.video(1));
        let safety = catalog.safety(video, &|_| true).unwrap();
        assert_eq!((safety.state, safety.shortfall), (SafetyState::Safe, None));
        assert_eq!(safety.is_single_copy, is_flagged);
        assert_eq!(catalog.would_leave_single_copy(video, "nas"), copies > 1);
        assert!(!catalog.would_leave_single_copy(video, "tape"));
    }
}

#[test]
fn archiving_stops_when_the_site_is_excluded() {
    for is_moved in [false, true] {
        let (mut cluster, other) = with_lyon();
        cluster.begin(1, "lyon");
        exclude_lyon(&mut cluster, other, is_moved);
        assert!(cluster.catalog().due_archive_folders().is_empty());
        assert!(!cluster.video(1).leaves_nodes());
    }
    let (mut cluster, other) = with_lyon();
    cluster.begin(1, "lyon");
    cluster.report(Finding::Intact);
    exclude_lyon(&mut cluster, other, true);
    assert_eq!(cluster.wait(1), Some(Wait::Excluded("lyon".to_owned())));
    assert_eq!(cluster.free(), Reply::Already);
}

#[test]
fn a_lazy_video_gets_all_its_renditions_first() {
    let mut cluster = Cluster::new();
    cluster.frames = 101;
    cluster.configure(|settings| settings.ladder.lazy = Lazy::Always);
    cluster.upload(1, "a.mov", None);
    cluster.run_jobs();
    cluster.archive(1, "tape");
    assert_eq!(cluster.wait(1), Some(Wait::Jobs), "it isn't published yet");
    cluster.render();
    assert_eq!(cluster.wait(1), Some(Wait::Renditions(video_id(1))));

    let video = video_id(1);
    cluster.must(Command::Trash(TrashCommand::Put { video }));
    assert_eq!(cluster.wait(1), Some(Wait::InTrash));
    assert_eq!(cluster.free(), Reply::Already);
    cluster.must(Command::Trash(TrashCommand::Restore { video }));

    cluster.must(Command::Delivery(DeliveryCommand::RenderAllRenditions(
        video_id(1),
    )));
    assert_eq!(cluster.free(), Reply::Already);
    cluster.render();
    cluster.free();
    assert!(cluster.video(1).is_cold());
}

#[test]
fn permanent_deletion_reaches_an_archive_unless_it_is_retained() {
    for is_retained in [false, true] {
        let (mut cluster, video) = (Cluster::archived("nas"), video_id(1));
        cluster.must(mount(
            "nas",
            Some(Details {
                is_retained,
                ..details("nas")
            }),
        ));
        cluster.must(Command::Trash(TrashCommand::Put { video }));
        assert!(cluster.catalog().due_archive_folders().is_empty());

        cluster.must(Command::Trash(TrashCommand::Delete { video }));
        let due = cluster.catalog().due_archive_folders();
        assert_eq!(due.len(), usize::from(!is_retained));
        for folder in due {
            cluster.send(ArchiveCommand::Deleted(folder, vec!["a.mov".to_owned()]));
        }
        assert!(cluster.catalog().due_archive_folders().is_empty());
    }
}

#[test]
fn only_a_manager_archives_and_a_lock_protects_the_archived_file() {
    let mut studio = Studio::new(FormatLevel::FOURTH, Proposer::Current, 0);
    studio.must(None, mount("nas", Some(details("nas"))));
    let video = studio.upload(2, None);
    let [reviewer, editor, manager] = [2, 3, 4].map(|user| Some(actor(user, 2)));
    assert!(is_denied(
        &studio.apply(editor, request(video, "nas", true))
    ));
    studio.must(manager, request(video, "nas", true));

    let intact = report(&studio.catalog, Finding::Intact);
    assert!(is_denied(&studio.apply(manager, intact.clone())));
    studio.must(None, intact);
    let restore = Command::Archive(ArchiveCommand::Restore(vec![video]));
    assert!(is_denied(&studio.apply(reviewer, restore.clone())));
    studio.must(editor, restore);

    drop(studio.apply(manager, Command::Trash(TrashCommand::Put { video })));
    assert!(
        studio
            .apply(manager, Command::Trash(TrashCommand::Delete { video }))
            .is_err()
    );
    assert!(studio.catalog.due_archive_folders().is_empty());
}
