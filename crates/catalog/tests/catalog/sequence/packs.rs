//! Packs belong to their sequence, and are only ever replaced by a safe copy.

use catalog::Command;
use catalog::cluster::membership::{AddCopy, ClusterCommand};
use catalog::library::trash::TrashCommand;
use catalog::sequence::SequenceCommand;
use catalog::sequence::command::MergePacks;
use protocol::id::{NodeId, VideoId};
use testkit::world::{blob, node, video_id};

use super::{NODE, Shot};

const fn trash(command: TrashCommand) -> Command {
    Command::Trash(command)
}

fn pending(shot: &Shot) -> Vec<VideoId> {
    shot.world.catalog.pending_packs().map(|it| it.id).collect()
}

#[test]
fn packs_are_deleted_with_their_sequence_and_never_before() {
    let mut shot = Shot::new();
    let video = shot.id;
    let packs = [11, 10].map(|number| shot.upload(number, "frames.tar", Some(video)));
    assert_eq!(pending(&shot), packs);
    shot.apply(trash(TrashCommand::Put { video: packs[0] }))
        .unwrap_err();
    shot.must(trash(TrashCommand::Put { video }));
    assert_eq!(pending(&shot), []);
    let refusal = shot.open_file(12, "frames.tar", Some(video)).unwrap_err();
    assert!(refusal.to_string().contains("in the trash"), "{refusal}");
    shot.must(trash(TrashCommand::Restore { video }));
    assert_eq!(pending(&shot), packs);
    shot.must(trash(TrashCommand::Put { video }));
    shot.must(trash(TrashCommand::Delete { video }));
    assert_eq!(shot.world.catalog.originals_after(None).count(), 0);
}

#[test]
fn a_merged_pack_replaces_its_sources_once_it_has_its_copies() {
    let mut shot = Shot::new();
    let (video, pack) = (shot.id, video_id(99));
    let second = Box::new(node(2));
    shot.must(Command::AnnounceNode { node: second });
    let sources = (10..26).map(|number| shot.upload(number, "frames.tar", Some(video)));
    let sources: Vec<VideoId> = sources.collect();
    let new = shot.with_frames(1001..=1016);
    let command = shot.list_command(new, sources.clone());
    shot.must(command);
    let (_, run) = shot.world.catalog.packs_to_merge().next().unwrap();
    assert!(run.iter().map(|it| &it.id).eq(&sources));
    shot.must(SequenceCommand::MergePacks(MergePacks {
        video,
        pack,
        blob: blob(99),
        size_bytes: 16_000,
        node: NODE,
        sources,
    }));
    assert_eq!(shot.world.catalog.packs_to_merge().count(), 0);
    let replace = shot.list_command(shot.list.clone(), vec![pack]);
    shot.apply(replace.clone()).unwrap_err();
    shot.must(Command::Cluster(ClusterCommand::AddCopy(AddCopy {
        video: pack,
        blob: blob(99),
        node: NodeId(2),
    })));
    shot.must(replace);
    assert!(
        shot.world
            .catalog
            .packs_of(video)
            .map(|it| it.id)
            .eq([pack])
    );
}

#[test]
fn a_restored_catalogue_keeps_a_sequence_that_is_being_updated() {
    let mut shot = Shot::playing(1001, 1096);
    shot.write([1090]);
    let pack = shot.upload(10, "frames.tar", Some(shot.id));
    shot.world.catalog = shot.world.catalog.clone().for_new_cluster();
    shot.world.assert_invariants();
    assert_eq!(
        (pending(&shot), shot.queued_pieces()),
        (vec![pack], vec![3])
    );
}
