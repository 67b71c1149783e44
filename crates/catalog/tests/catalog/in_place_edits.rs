//! In-place files whose metadata is edited, or that are archived.

use catalog::Command;
use catalog::cluster::membership::{AddCopy, ClusterCommand};
use catalog::command::AssignJob;
use catalog::editing::proxy_rule::RuleCommand;
use catalog::library::in_place::{FoundFile, HashedFile, InPlaceCommand};
use catalog::library::relink::{Fingerprint, NewFile, NewFiles};
use catalog::library::trash::TrashCommand;
use catalog::library::video::Video;
use catalog::render::job::{Job, Kind, State};
use protocol::file::Change;
use protocol::format_level::FormatLevel;
use protocol::id::NodeId;
use protocol::media::probe::{Probe, SourceTimecode};
use protocol::upload::FileState;
use testkit::commands;
use testkit::world::{World, at_ms, blob, node, probe, rendered, video_id};

use crate::proxy::rules::rule;

struct Storage(World);

impl Storage {
    fn new() -> Self {
        Self::at_level(FormatLevel::THIRD)
    }

    fn at_level(level: FormatLevel) -> Self {
        let mut storage = Self(World::at_level(level));
        storage.apply(commands::announce(node(1)));
        storage.change(commands::mount("san", NodeId(1)));
        storage
    }

    /// A video that is being rendered, and whose file has since been edited.
    fn edited() -> Self {
        let mut storage = Self::new();
        storage.write(1, true);
        let videos = vec![video_id(1)];
        storage.change(InPlaceCommand::Render { videos });
        storage.finish_probe(probe(1920, 1080, 100, true));
        storage.write(2, true);
        storage
    }

    fn apply(&mut self, command: Command) {
        self.0.apply(at_ms(1000), command).reply.expect("accepted");
        self.0.assert_invariants();
    }

    fn change(&mut self, command: InPlaceCommand) {
        self.apply(Command::InPlace(command));
    }

    /// Reports a revision of the file. All revisions have the same essence.
    fn write(&mut self, revision: u64, is_read: bool) {
        let file = FoundFile {
            video: video_id(revision),
            path: "a.mov".to_owned(),
            state: state(revision),
        };
        let fingerprint = is_read.then(|| Fingerprint {
            hash: blob(revision),
            essence: blob(9),
            essence_end: 1,
            prefix: None,
        });
        self.change(InPlaceCommand::Added(NewFiles {
            folder: "san".to_owned(),
            files: vec![NewFile {
                file,
                fingerprint,
                intake: None,
            }],
        }));
    }

    fn queued_probe(&self) -> Job {
        let mut jobs = self.0.catalog.jobs();
        let job = jobs.find(|job| job.kind == Kind::Probe && job.state == State::Waiting);
        (**job.expect("a queued probe")).clone()
    }

    fn finish_probe(&mut self, found: Probe) {
        let job = self.queued_probe();
        let assign = AssignJob::new(job.id, NodeId(1), at_ms(60_000));
        self.apply(Command::AssignJob(assign));
        self.apply(commands::finish_probe(
            job.id,
            job.epoch + 1,
            NodeId(1),
            found,
        ));
    }

    fn video(&self) -> Video {
        (**self.0.catalog.video(video_id(1)).expect("exists")).clone()
    }
}

const fn state(size_bytes: u64) -> FileState {
    FileState {
        size_bytes,
        modified_ns: 0,
    }
}

fn with_reel(frames: u64) -> Probe {
    Probe {
        reel: Some("R002".to_owned()),
        ..probe(1920, 1080, frames, true)
    }
}

#[test]
fn an_edited_reel_is_adopted_without_rendering() {
    let mut storage = Storage::edited();
    let building = storage.video().building;
    storage.finish_probe(with_reel(100));
    let video = storage.video();
    assert_eq!(video.building, building);
    assert_eq!(video.probe.unwrap().reel.as_deref(), Some("R002"));
}

#[test]
fn a_corrected_timecode_replaces_the_proxy_of_a_rule() {
    let mut storage = Storage::at_level(FormatLevel::NEWEST);
    storage.write(1, true);
    let videos = vec![video_id(1)];
    storage.change(InPlaceCommand::Render { videos });
    storage.finish_probe(probe(1920, 1080, 100, true));

    let put = RuleCommand::Put(Box::new(rule(1, &[], "prores-proxy", true)));
    storage.apply(Command::Rule(put));
    let [due] = storage
        .0
        .catalog
        .due_rule_applications()
        .try_into()
        .unwrap();
    storage.apply(Command::Rule(RuleCommand::Apply(due)));
    let rendering = |it: &Storage| it.0.catalog.proxies().next().unwrap().rendering;
    let generation = rendering(&storage).unwrap();
    let job = storage.0.catalog.job_of_file(generation).unwrap();
    for command in rendered(&storage.0.catalog, job, at_ms(60_000)) {
        storage.apply(command);
    }
    storage.apply(Command::PublishGeneration { generation });

    // Other metadata isn't in a proxy.
    storage.write(2, true);
    storage.0.lead_files(at_ms(1000));
    assert_eq!(rendering(&storage), None);

    let mut corrected = probe(1920, 1080, 100, true);
    corrected.timecode = Some(SourceTimecode {
        text: "14:00:00:00".to_owned(),
        drop_frame: false,
        source: "tmcd".to_owned(),
    });
    storage.finish_probe(corrected);
    storage.0.lead_files(at_ms(1000));
    let catalog = &storage.0.catalog;
    assert_eq!(catalog.changes_of(generation), [Change::Timecode]);
    assert!(!catalog.is_outdated(rendering(&storage).unwrap()));
}

#[test]
fn edited_colour_tags_render_the_video_again() {
    let mut storage = Storage::edited();
    let building = storage.video().building;
    let mut found = with_reel(100);
    found.video.hdr = true;
    storage.finish_probe(found);
    let video = storage.video();
    assert_ne!(video.building, building);
    assert!(video.probe.unwrap().video.hdr);
}

#[test]
fn a_probe_with_other_frames_or_without_a_result_changes_nothing() {
    let mut storage = Storage::edited();
    let before = storage.video();
    storage.finish_probe(with_reel(101));
    assert_eq!(storage.video(), before);

    let mut storage = Storage::edited();
    let (before, job) = (storage.video(), storage.queued_probe().id);
    storage.apply(Command::CancelJob { job });
    assert_eq!(storage.video(), before);
}

#[test]
fn an_object_is_archived_until_it_is_read() {
    let mut storage = Storage::new();
    storage.write(1, false);
    storage.change(InPlaceCommand::Archived(video_id(1)));
    assert!(storage.video().is_archived());
    let files = vec![HashedFile {
        video: video_id(1),
        state: state(1),
        hash: blob(1),
        essence: None,
    }];
    storage.change(InPlaceCommand::Hashed { files });
    assert!(!storage.video().is_archived());
}

#[test]
fn the_clusters_copy_of_an_edited_file_goes_to_the_trash() {
    let mut storage = Storage::at_level(FormatLevel::NEWEST);
    storage.write(1, true);
    storage.apply(Command::Cluster(ClusterCommand::AddCopy(AddCopy {
        video: video_id(1),
        blob: blob(1),
        node: NodeId(1),
    })));

    storage.write(2, true);
    let video = storage.0.catalog.trash().next().unwrap().video.id;
    storage.apply(Command::Trash(TrashCommand::Restore { video }));

    let restored = storage.0.catalog.video(video).unwrap();
    assert_eq!(restored.blob, Some(blob(1)));
    assert_eq!(restored.copies, [NodeId(1)]);
    assert_eq!(storage.video().blob, Some(blob(2)));
}

#[test]
fn an_edited_file_without_copies_leaves_a_tombstone() {
    let mut storage = Storage::at_level(FormatLevel::NEWEST);
    storage.write(1, true);
    storage.write(2, true);

    assert_eq!(storage.0.catalog.trash().count(), 0);
    assert!(storage.0.catalog.tombstone(&blob(1)).is_some());
}

#[test]
fn the_clusters_copy_can_be_archived_once_the_file_is_gone() {
    let mut storage = Storage::at_level(FormatLevel::NEWEST);
    storage.write(1, true);
    storage.apply(Command::Cluster(ClusterCommand::AddCopy(AddCopy {
        video: video_id(1),
        blob: blob(1),
        node: NodeId(1),
    })));
    assert!(storage.0.catalog.stays_in_place(&storage.video()));

    storage.change(InPlaceCommand::Lost {
        folder: "san".to_owned(),
        videos: vec![video_id(1)],
    });
    assert!(!storage.0.catalog.stays_in_place(&storage.video()));
}
