//! Samples of intakes and of merged uploads.

pub(super) mod folders;
pub(super) mod sidecars;

use catalog::Command;
use catalog::library::video::Video;
use catalog::upload::duplicate::MergedUpload;
use catalog::upload::offline::{File, Item};
use catalog::upload::resume::{AdoptOriginal, IngestCommand};
use catalog::upload::{OpenUpload, Upload};
use protocol::id::{FolderId, NodeId};
use protocol::upload::{Destination, Detect, Intake};
use testkit::commands;
use testkit::golden::Golden;
use testkit::world::{at_ms, blob, offline_file, upload_id, video_id};

pub(super) fn command() -> Command {
    Command::Ingest(IngestCommand::AddSource {
        video: video_id(1),
        intake: Box::new(sample()),
    })
}

pub(super) fn check(golden: &mut Golden) {
    let intake = Some(Box::new(sample()));

    let open = OpenUpload {
        intake: intake.clone(),
        ..commands::upload(1, "a.mov", 10, NodeId(1))
    };
    golden.check("intake_open_upload", &open);

    let upload = Upload {
        intake: intake.clone(),
        ..Default::default()
    };
    golden.check("intake_upload", &upload);

    let adopt = AdoptOriginal {
        video: video_id(1),
        filename: "a.mov".to_owned(),
        size_bytes: 10,
        blob: blob(1),
        intake: intake.clone(),
    };
    golden.check("intake_adopt", &adopt);

    let file = File {
        intake,
        ..offline_file(1)
    };
    golden.check("intake_offline_file", &Item::File(file));

    let video = Video {
        detect: Some(Detect::FILE),
        merged_uploads: vec![MergedUpload {
            upload: upload_id(2),
            owner: Some(blob(3)),
            is_terminated: true,
        }],
        ..Default::default()
    };
    golden.check("intake_video", &video);
}

fn sample() -> Intake {
    Intake {
        source_folder: "/mnt/Coast/名".to_owned(),
        destination: Destination {
            into: Some(FolderId::derived(at_ms(0), 1, 2)),
            path: "Coast/名".to_owned(),
        },
        detect: Detect::CARD.with(Detect::DUPLICATES),
        ignores_source: true,
        is_sidecar: false,
        fields: [("shot".to_owned(), "sh010".to_owned())].into(),
    }
}
