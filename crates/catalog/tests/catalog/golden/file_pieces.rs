//! Samples of a file, its specification and its pieces.

use catalog::Command;
use catalog::command::AssignJob;
use catalog::editing::file::{File, FileCommand};
use catalog::editing::proxy::ProxyCommand;
use catalog::playback::DeliveryCommand;
use catalog::render::file_pieces::{Join, LosePieces, Split, SplitFile};
use catalog::render::generation::{Generation, UnitState};
use catalog::render::job::Job;
use catalog::snapshot::Record;
use protocol::file::{Audio, CopyMode, LutSource, Output, Source, Spec};
use protocol::grade::Cdl;
use protocol::id::{JobId, NodeId};
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::media::fallback::RenderPath;
use protocol::media::probe::Colour;
use testkit::world::{at_ms, blob, preset, proxy_id, video_id};

const FRAMES: FrameRange = FrameRange { start: 3, end: 300 };

pub(super) fn commands() -> [Command; 4] {
    let (file, pieces) = (super::generation_id(), vec![FRAMES]);
    [
        Command::Delivery(DeliveryCommand::LosePieces(LosePieces {
            job: JobId::default(),
            epoch: 2,
            node: NodeId(3),
            units: vec![Unit::FilePiece(300), Unit::FileAudio],
        })),
        Command::File(FileCommand::Split(SplitFile { file, pieces })),
        Command::File(FileCommand::Replace(vec![file])),
        Command::Proxy(ProxyCommand::Render { proxy: proxy_id(1) }),
    ]
}

pub(super) fn assignment_with_companion() -> Command {
    Command::AssignJob(AssignJob {
        companion: Some(super::job_id()),
        ..AssignJob::new(JobId::default(), NodeId(2), at_ms(15_000))
    })
}

fn file_with(output: Output, lut: LutSource) -> Record {
    let spec = Spec {
        video: video_id(1),
        frames: FRAMES,
        output,
        is_proxy: false,
        keeps_metadata: true,
        source: Source {
            files: vec![video_id(1)],
            originals: vec![blob(1)],
            shown_by: Some(super::generation_id()),
            timecode: Some("10:00:00:00".to_owned()),
            reel: Some("A001".to_owned()),
            colour: Colour::default(),
            gamma: Some(144_179),
            field_order: "tff".to_owned(),
            render_path: RenderPath::OnePass,
        },
        audio: Audio {
            recording: vec![video_id(2)],
            start_ns: -5,
            tracks: Vec::new(),
        },
        name: Some("a.mov".to_owned()),
        lut: Some(lut),
        grade: Some(Cdl::IDENTITY),
        values: [("shot".to_owned(), "sh010".to_owned())].into(),
        transcript: Some(blob(2)),
    };
    let file = File {
        spec,
        is_unverified: true,
        is_one_job: false,
    };
    Record::Generation(Generation {
        file: Some(Box::new(file)),
        ..Generation::default()
    })
}

pub(super) fn records() -> [(&'static str, Record); 6] {
    let id = super::generation_id();
    let file = Generation {
        split: Some(Box::new(Split::File { pieces: id })),
        ..Generation::default()
    };
    let pieces = Generation {
        units: [(Unit::FilePiece(0), UnitState::Pending)].into(),
        split: Some(Box::new(Split::Pieces { file: id })),
        ..Generation::default()
    };
    let join = Job {
        join: Some(Join::Ready),
        ..Job::default()
    };
    let companion = Job {
        decodes_with: Some(super::job_id()),
        ..Job::default()
    };

    let (copy, encoded) = (
        Output::Copy(CopyMode::Gops),
        Output::of_preset(&preset("a", 540)),
    );
    let curve = LutSource::Curve("s-log3".to_owned());

    [
        ("copied_file", file_with(copy, LutSource::Uploaded(blob(3)))),
        ("encoded_file", file_with(encoded, curve)),
        ("companion_of_piece", Record::Job(companion)),
        ("file_with_pieces", Record::Generation(file)),
        ("pieces_of_file", Record::Generation(pieces)),
        ("join_of_pieces", Record::Job(join)),
    ]
}
