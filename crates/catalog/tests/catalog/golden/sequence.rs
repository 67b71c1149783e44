//! Samples of the commands and records of image sequences.

use catalog::Command;
use catalog::render::generation::Generation;
use catalog::sequence::command::{MergePacks, OpenSequence, SetFrames};
use catalog::sequence::pack::{Pack, PackState};
use catalog::sequence::source::SourceFolder;
use catalog::sequence::update::Update;
use catalog::sequence::{Contents, Origin, SequenceCommand};
use catalog::snapshot::Record;
use protocol::id::{NodeId, ProjectId};
use protocol::job::Unit;
use protocol::media::FrameRate;
use protocol::sequence::colour::{ColourSpace, View};
use protocol::sequence::{Difference, OddFrame, Settings};
use testkit::world::{World, at_ms, blob, node, video_id};

use crate::sequence::{header_probe_of_size, pattern, range};

pub(super) const fn name_of(command: &SequenceCommand) -> &'static str {
    match command {
        SequenceCommand::Open(_) => "sequence_open",
        SequenceCommand::SetFrames(_) => "sequence_set_frames",
        SequenceCommand::RefusePack { .. } => "sequence_refuse_pack",
        SequenceCommand::MergePacks(_) => "sequence_merge_packs",
        SequenceCommand::AbandonMerge { .. } => "sequence_abandon_merge",
        SequenceCommand::Locate { .. } => "sequence_locate",
        SequenceCommand::SetSettings { .. } => "sequence_set_settings",
        SequenceCommand::SetDefaults { .. } => "sequence_set_defaults",
        SequenceCommand::UnitsCopied { .. } => "sequence_units_copied",
        SequenceCommand::UnitsNotCopied { .. } => "sequence_units_not_copied",
        SequenceCommand::SetSource { .. } => "sequence_set_source",
        SequenceCommand::AddFolder { .. } => "sequence_add_folder",
    }
}

fn settings() -> Settings {
    Settings {
        frame_rate: FrameRate::new(24_000, 1001),
        colour_space: Some(ColourSpace::Acescg),
        log_colour_space: None,
        view: Some(View::Aces2),
        layer: Some("beauty".to_owned()),
    }
}

pub(super) fn compared_shot() -> Command {
    let open = OpenSequence {
        video: video_id(3),
        pattern: pattern("sh010"),
        folder: "renders".to_owned(),
        origin: Origin::Watched,
        expected: None,
        expected_frames: None,
        settings: Settings::default(),
        intake: None,
        compared: Some(vec![video_id(2)]),
    };
    SequenceCommand::Open(Box::new(open)).into()
}

pub(super) fn commands() -> [Command; 12] {
    let (video, pack, node) = (video_id(3), video_id(4), NodeId(1));
    let (generation, units) = (super::generation_id(), vec![Unit::Piece(2)]);
    [
        SequenceCommand::Open(Box::new(OpenSequence {
            video,
            pattern: pattern("sh010"),
            folder: "renders".to_owned(),
            origin: Origin::Watched,
            expected: Some(range(1001, 1100)),
            expected_frames: None,
            settings: settings(),
            intake: None,
            compared: None,
        })),
        SequenceCommand::SetFrames(Box::new(SetFrames {
            video,
            previous: None,
            list: blob(1),
            list_bytes: 300,
            node,
            contents: Contents {
                numbers: range(-2, 1010),
                files: 9,
                size_bytes: 9000,
                modified_ns: 7,
                gone: vec![range(5, 6)],
                gone_bytes: 2000,
                step: 1,
            },
            dirty: vec![range(3, 4)],
            packs: Vec::new(),
            leaves_storage: false,
            starts_revision: false,
        })),
        SequenceCommand::RefusePack {
            pack,
            reason: "It is cut short.".to_owned(),
        },
        SequenceCommand::MergePacks(MergePacks {
            video,
            pack,
            blob: blob(2),
            size_bytes: 9000,
            node,
            sources: vec![video_id(5)],
        }),
        SequenceCommand::AbandonMerge { pack },
        SequenceCommand::Locate {
            video,
            folder: Some("archive".to_owned()),
        },
        SequenceCommand::SetSettings {
            video,
            settings: settings(),
        },
        SequenceCommand::SetDefaults {
            project: ProjectId::LIBRARY,
            settings: settings(),
        },
        SequenceCommand::UnitsCopied {
            generation,
            units: units.clone(),
        },
        SequenceCommand::UnitsNotCopied { generation, units },
        SequenceCommand::SetSource {
            video,
            source: SourceFolder::new("/mnt/sh010".to_owned(), vec![range(1001, 1010)]),
        },
        SequenceCommand::AddFolder {
            video,
            folder: "/mnt/sh010".to_owned(),
        },
    ]
    .map(Command::from)
}

pub(super) fn leaving_storage() -> Command {
    let [_, mut command, ..] = commands();
    if let Command::Sequence(SequenceCommand::SetFrames(set)) = &mut command {
        set.leaves_storage = true;
        set.starts_revision = true;
    }
    command
}

pub(super) fn records() -> Vec<(&'static str, Record)> {
    let mut world = World::default();
    let node = Box::new(node(1));
    let commands = commands().into_iter().take(2);
    for command in [Command::AnnounceNode { node }].into_iter().chain(commands) {
        world.apply(at_ms(0), command).reply.expect("accepted");
    }
    let video = (**world.catalog.video(video_id(3)).expect("opened")).clone();
    let mut pack = video.clone();
    pack.sequence = None;
    pack.pack = Some(Box::new(Pack {
        sequence: video.id,
        number: 2,
        state: PackState::Merged {
            sources: vec![video_id(5)],
        },
    }));
    let mut with_fields = video.clone();
    *with_fields.fields = [("shot".to_owned(), "sh010".to_owned())].into();
    with_fields.annotation.rating = 4;
    with_fields.annotation.description.push_str("Pier");
    let mut numbered = with_fields.clone();
    numbered.annotation.first_frame_number = 1001;
    let defaults = Record::SequenceDefaults(ProjectId::LIBRARY, settings());
    let log_defaults = Settings {
        log_colour_space: Some(ColourSpace::Logc3),
        ..settings()
    };
    let log_defaults = Record::SequenceDefaults(ProjectId::LIBRARY, log_defaults);
    let (mut with_slate, mut probe) = (video.clone(), header_probe_of_size(1001, 1920, 1080));
    let header = &mut probe.found.sequence.as_mut().expect("a sequence").header;
    header.odd_frames = Some(vec![OddFrame {
        number: 1000,
        differences: vec![Difference::Size, Difference::Layer],
    }]);
    with_slate.probe = Some(Box::new(probe));
    let mut with_folders = video.clone();
    with_folders.source_folders.push("/mnt/sh010".to_owned());
    let mut document = video.clone();
    document.is_listed_as_document = true;
    let mut stored = video.clone();
    stored.sequence.as_mut().expect("a sequence").origin = Origin::Stored {
        storage: "san".to_owned(),
    };
    let mut records = vec![
        ("video_sequence_stored", Record::Video(stored)),
        ("video_document", Record::Video(document)),
        ("video_source_folders", Record::Video(with_folders)),
        ("video_sequence", Record::Video(video)),
        ("video_pack", Record::Video(pack)),
        ("video_fields", Record::Video(with_fields)),
        ("video_first_frame", Record::Video(numbered)),
        ("sequence_defaults", defaults),
        ("sequence_log_defaults", log_defaults),
        ("video_odd_frames", Record::Video(with_slate)),
    ];
    for (_, record) in super::records() {
        if let Record::Generation(generation) = record {
            let update = Some(Box::new(Update {
                probe: header_probe_of_size(1001, 1920, 1080),
                changed: vec![range(3, 4)],
                base: Some(super::generation_id()),
                inherited: [Unit::Stills].into(),
                is_forced: false,
            }));
            let generation = Generation {
                update,
                ..generation
            };
            records.push(("generation_update", Record::Generation(generation)));
        }
    }
    records
}
