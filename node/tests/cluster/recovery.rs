//! Test of `reelmesh cluster recover` after the permanent loss of most nodes.

use std::fs;

use api_types::library::video::{Video, VideoStatus};
use protocol::id::VideoId;

use super::{Cluster, check_playlists, done, eventually, refused};

/// Recovers the cluster from the node `left`. Initially `left` and `other` are the two of the three
/// nodes that are still running.
pub(super) fn goes_on_alone(cluster: &mut Cluster, left: usize, other: usize, video: VideoId) {
    let (file, name) = (cluster.file(), cluster.machines[left].name);
    let recover = ["cluster", "recover", "--config", &file, "--node", name];
    // Without a majority, a restarted node applies only the entries that it knows to be committed.
    // It stores that position with the next entry.
    cluster.token(left);
    cluster.machines[left].kill();
    let needless = refused(&recover);
    assert!(needless.contains("is still running"), "{needless}");
    cluster.machines[other].kill();
    cluster.start(left, None);

    let path = format!("/api/v1/videos/{video}");
    let shown: Video = cluster.json(left, &path).expect("it can be read");
    let playlist = shown.hls_url.expect("it plays");
    check_playlists(cluster, left, &playlist);
    cluster.machines[left].kill();

    let response = refused(&recover);
    assert!(response.contains("nothing was changed"), "{response}");
    let recovered = done(&[&recover[..], &["--confirm-nodes-lost"]].concat());
    assert!(
        recovered.contains("This node has the catalogue"),
        "{recovered}"
    );
    assert!(fs::exists(cluster.path(name).join("replaced")).expect("readable"));
    cluster.start(left, None);
    eventually("it decides alone", || cluster.fetch(left, "/readyz"));
    let shown: Video = cluster.json(left, &path).expect("it is still there");
    assert_eq!(shown.status, VideoStatus::Ready);
    check_playlists(cluster, left, &playlist);
    eventually("its original is found", || {
        cluster.fetch(left, &format!("{path}/original"))
    });
    // A lost machine joins the new cluster.
    let token = cluster.token(left);
    let gone = cluster.machines[other].name;
    fs::remove_dir_all(cluster.path(gone)).expect("there");
    cluster.start(other, Some(&token));
    eventually("it belongs to the cluster", || {
        cluster.json::<Video>(other, &path)
    });
}
