//! `reelmesh upload --verify`: reads the stored copies of the files that an upload didn't send.

use std::collections::BTreeSet;

use protocol::http::storage::originals::OriginalSelection;
use protocol::http::storage::verify::{CopyResult, VerifyOriginals};
use protocol::id::VideoId;
use serde_json::json;

use crate::client::Client;
use crate::progress::Bars;
use crate::storage::verify::{start, wait};
use crate::{Error, Kind, table};

/// Files per verification, so that its list of problems is complete.
const BATCH: usize = 100;

/// Verifies and repairs the copies of `videos`, and returns those that stay damaged. A copy that
/// can't be read is an error if `is_required`, and a warning otherwise.
pub(super) async fn damaged(
    client: &Client,
    bars: &Bars,
    videos: &[VideoId],
    is_required: bool,
) -> Result<BTreeSet<VideoId>, Error> {
    let files = table::count(videos.len() as u64, "file");
    bars.say(&format!("Verifying the stored copies of {files}"));
    let (mut damaged, mut failure) = (BTreeSet::new(), None);
    for batch in videos.chunks(BATCH) {
        let request = VerifyOriginals {
            selection: Some(OriginalSelection {
                videos: batch.to_vec(),
                ..OriginalSelection::default()
            }),
            ..VerifyOriginals::default()
        };
        let verified = async { wait(client, start(client, &request).await?, false).await };
        match verified.await {
            Ok(state) => {
                bars.event("verified", json!({ "results": state.results }));
                if state.results.offline > 0 {
                    failure = Some("a node with a copy is offline".to_owned());
                }
                let copies = state.problems.into_iter();
                let copies = copies.filter(|copy| copy.result == CopyResult::Damaged);
                damaged.extend(copies.filter_map(|copy| copy.video));
            }
            Err(error) => failure = Some(error.to_string()),
        }
    }
    match failure {
        Some(why) if is_required => {
            let message = format!("not all stored copies could be verified: {why}");
            return Err(Error::new(Kind::Failed, message).hint("keep the files, and try again"));
        }
        Some(why) => bars.warn(&format!("Not all stored copies could be verified: {why}")),
        None => {}
    }
    Ok(damaged)
}
