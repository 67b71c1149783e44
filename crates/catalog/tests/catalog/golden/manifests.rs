//! Samples of the commands and the record of card manifests.

use catalog::Command;
use catalog::snapshot::Record;
use catalog::upload::card::CardCommand;
use catalog::upload::manifest::{ManifestEntry, ManifestPart, ManifestRecord};
use catalog::upload::offline::{PendingManifest, SyncStep};
use protocol::id::NodeId;
use testkit::world::{at_ms, blob, card_id, video_id};

pub(super) fn command() -> Command {
    Command::Card(CardCommand::Manifest(part()))
}

pub(super) fn offline_command() -> Command {
    let pending = PendingManifest {
        part: part(),
        at: at_ms(3),
        node: NodeId(1),
    };
    Command::Offline(vec![SyncStep::Manifest(Box::new(pending))])
}

pub(super) fn record() -> Record {
    Record::Manifest(ManifestRecord {
        card: card_id(1),
        entry: ManifestEntry {
            sequence: Some(video_id(1)),
            revision: Some(4),
            source: entry().hash,
            ..entry()
        },
        reported_at: at_ms(3),
    })
}

fn part() -> ManifestPart {
    ManifestPart {
        card: card_id(1),
        entries: vec![entry()],
    }
}

fn entry() -> ManifestEntry {
    ManifestEntry {
        path: "CLIP/名.MP4".to_owned(),
        size_bytes: 1000,
        hash: Some(blob(1)),
        modified_at: Some(at_ms(2)),
        is_folder: false,
        sequence: None,
        revision: None,
        source: None,
    }
}
