//! The files of cards, spanned recordings and sequences in archives, and uploading them again.

use catalog::sequence::SequenceCommand;
use catalog::upload::OpenUpload;
use catalog::upload::sidecar::SidecarCommand;
use protocol::upload::Detect;
use testkit::world::upload_id;

use super::*;
use crate::model::{frame_list, new_shot};

#[test]
fn cards_with_equal_names_get_their_own_folders_and_copies_of_a_shared_file() {
    let mut cluster = Cluster::new();
    for card in [1, 2] {
        cluster.upload(card, "C0001.MP4", Some(card));
    }
    cluster.upload(3, "STATUS.BIN", Some(1));
    cluster.put_on_card(3, "STATUS.BIN", 2);
    cluster.render();
    cluster.archive(1, "nas");
    assert_eq!(cluster.wait(3), Some(Wait::OtherCard));

    cluster.archive(2, "nas");
    assert_eq!(cluster.paths(1), ["A001/C0001.MP4"]);
    assert_eq!(cluster.paths(2), ["A001-2/C0001.MP4"]);
    assert_eq!(cluster.paths(3), ["A001/STATUS.BIN", "A001-2/STATUS.BIN"]);
    assert!((1..=3).all(|number| cluster.video(number).tier() == Tier::Archived));
}

#[test]
fn a_name_that_another_file_has_is_not_used() {
    let mut cluster = Cluster::archived("nas");
    cluster.upload(2, "A.MOV", None);
    cluster.begin(2, "nas");
    let first = cluster.paths(2);
    assert_ne!(first[0].to_lowercase(), cluster.paths(1)[0]);

    cluster.report(Finding::Taken);
    assert_ne!(cluster.paths(2), first);
}

#[test]
fn the_parts_of_a_spanned_recording_are_archived_with_it() {
    let mut cluster = Cluster::new();
    cluster.upload(1, "GX010007.MP4", Some(1));
    cluster.upload(2, "GX020007.MP4", Some(1));
    cluster.render();
    assert_eq!(cluster.video(1).span().parts, [video_id(2)]);

    cluster.archive(1, "tape");
    assert!(cluster.video(1).is_cold() && cluster.video(2).is_cold());
}

#[test]
fn a_pack_stays_on_the_nodes_until_its_frames_are_listed_and_the_list_always() {
    let (mut cluster, shot) = (Cluster::new(), video_id(1));
    cluster.must(SequenceCommand::Open(Box::new(new_shot("sh010", 1))).into());
    cluster.must(Command::OpenUpload(OpenUpload {
        sequence: Some(shot),
        ..commands::upload(2, "frames.tar", SIZE_BYTES, NODE)
    }));
    cluster.must(commands::complete(2, NODE));
    cluster.archive(1, "tape");
    assert_eq!(cluster.wait(2), Some(Wait::Jobs));

    let list = frame_list(cluster.catalog(), shot, 9).unwrap();
    cluster.must(SequenceCommand::SetFrames(Box::new(list)).into());
    let job = cluster.catalog().jobs_of_video(shot).next().unwrap().id;
    cluster.must(Command::CancelJob { job });
    cluster.free();
    let cold = cluster.catalog().cold_source(cluster.video(1));
    assert_eq!(cold.map(|it| it.id), Some(video_id(2)));
    assert_eq!(
        (&cluster.video(1).copies, cluster.safety(1)),
        (&vec![NODE], SafetyState::Safe)
    );
}

#[test]
fn uploading_an_archived_file_again_adds_no_video_and_repairs_its_copy() {
    for finding in [Finding::Intact, Finding::Damaged] {
        let (mut cluster, video) = (Cluster::archived("tape"), video_id(1));
        cluster.send(ArchiveCommand::Verify(vec![video], None));
        cluster.report(finding);
        let is_damaged = finding == Finding::Damaged;
        assert_eq!(cluster.safety(1) == SafetyState::Lost, is_damaged);

        cluster.must(commands::open(2, "a.mov", SIZE_BYTES, NODE));
        let reply = cluster.must(commands::complete_upload(upload_id(2), blob(1), NODE));
        assert_eq!(reply, Reply::UploadCompleted { video });
        assert_eq!(cluster.catalog().videos().count(), 1);
        assert_eq!(cluster.wait(1), is_damaged.then_some(Wait::Copying));
        cluster.report(Finding::Intact);
        cluster.free();
        assert!(cluster.video(1).is_cold());
    }
}

#[test]
fn a_subtitle_file_is_archived_with_its_video_and_stays_on_the_nodes() {
    let mut cluster = Cluster::with_video();
    cluster.upload(2, "a.srt", None);
    cluster.archive(1, "tape");
    assert!(cluster.video(1).is_cold());
    assert_eq!(cluster.paths(2).len(), 1);
    assert_eq!(cluster.video(2).copies, [NODE]);
    assert_eq!(cluster.catalog().transcripts(video_id(1)).len(), 1);
}

#[test]
fn a_late_checksum_file_applies_to_an_archived_file() {
    for (archive, is_cold) in [("nas", false), ("tape", true)] {
        let mut cluster = Cluster::at_level(FormatLevel::NEWEST);
        cluster.upload(1, "a.mov", Some(1));
        cluster.render();
        cluster.archive(1, archive);
        assert_eq!(cluster.video(1).tier(), Tier::Archived);

        cluster.must(crate::sidecars::open(2, "/A001/a.mhl", Detect::ALL));
        cluster.put_on_card(2, "a.mhl", 1);
        cluster.must(commands::complete(2, NODE));
        cluster.must(SidecarCommand::Verify(vec![video_id(1)]).into());

        let file = cluster.video(1);
        assert_eq!(cluster.catalog().awaits_checksum(file), !is_cold);
        assert_eq!(cluster.catalog().is_checksum_blocked(file), is_cold);
    }
}
