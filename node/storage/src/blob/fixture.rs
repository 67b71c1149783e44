//! Test fixture: commands that fill a catalogue with nodes and originals.

use catalog::Command;
use catalog::cluster::node::Node;
use catalog::command::CompleteUpload;
use catalog::upload::OpenUpload;
use protocol::id::{BlobHash, NodeId, UploadId, VideoId};
use protocol::time::Timestamp;
use testkit::cluster::voter;

/// Returns the command that announces a voter named `n{id}`.
pub fn announce(id: NodeId, address: &str) -> Command {
    let node = Box::new(Node {
        name: format!("n{id}"),
        address: address.to_owned(),
        ..voter(id)
    });
    Command::AnnounceNode { node }
}

/// Adds a video whose original is on `node`. Its ids are derived from `number`.
pub fn upload(
    number: u64,
    blob: BlobHash,
    size_bytes: u64,
    node: NodeId,
) -> (VideoId, [Command; 2]) {
    let at = Timestamp::from_millis(1);
    let upload = UploadId::derived(at, number, 1);
    let video = VideoId::derived(at, number, 2);
    let open = Command::OpenUpload(OpenUpload {
        upload,
        video,
        filename: "a.mov".to_owned(),
        size_bytes,
        node,
        ..Default::default()
    });
    let complete = Command::CompleteUpload(CompleteUpload { upload, blob, node });
    (video, [open, complete])
}
