//! `reelmesh upload --verify`: reads the stored copies of the files that an upload didn't send.

use std::collections::BTreeSet;

use api_types::storage::originals::OriginalSelection;
use api_types::storage::verify::{Verification, VerifyOriginals};
use protocol::cluster::check::CopyResult;
use protocol::id::VideoId;
use serde_json::json;

use crate::client::Client;
use crate::progress::Bars;
use crate::storage::verify::{in_place_notice, start, wait};
use crate::{Error, Kind, table};

/// Files per verification, so that its lists of copies are usually complete.
const BATCH: usize = 100;

/// Verifies and repairs the copies of `videos`, and returns those that must be sent again.
/// A copy that can't be read is an error if `is_required`, and a warning otherwise.
pub(super) async fn to_send(
    client: &Client,
    bars: &Bars,
    videos: &[VideoId],
    is_required: bool,
) -> Result<BTreeSet<VideoId>, Error> {
    let files = table::count(videos.len() as u64, "file");
    bars.say(&format!("Verifying the stored copies of {files}"));
    let (mut found, mut failure) = (BTreeSet::new(), None);
    for batch in videos.chunks(BATCH) {
        match Box::pin(verify(client, batch)).await {
            Ok(state) => {
                bars.event("verified", json!({ "results": state.results }));
                if let Some(notice) = in_place_notice(&state) {
                    bars.warn(&notice);
                }
                if state.results.offline > 0 {
                    failure = Some("a node or an archive with a copy is offline".to_owned());
                }
                failure = state.error.clone().or(failure);
                let videos = batch.iter().copied();
                found.extend(videos.filter(|video| must_send(&state, *video)));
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
    Ok(found)
}

/// Includes the copies in archives, because they count towards safety.
async fn verify(client: &Client, videos: &[VideoId]) -> Result<Verification, Error> {
    let request = VerifyOriginals {
        selection: Some(OriginalSelection {
            videos: videos.to_vec(),
            ..OriginalSelection::default()
        }),
        check_archives: true,
        ..VerifyOriginals::default()
    };

    let started = start(client, &request).await?;
    wait(client, started, false).await
}

/// Whether no intact copy of `video` was read, and it has a damaged copy or one in an archive.
///
/// Buckets and tapes aren't read here, because that can cost money or take hours. A node that
/// receives an archived file keeps it until the archives have checked their copies.
fn must_send(state: &Verification, video: VideoId) -> bool {
    let listed = state.copies.iter().chain(&state.problems);
    let copies: Vec<_> = listed.filter(|copy| copy.video == Some(video)).collect();
    let has = |result| copies.iter().any(|copy| copy.result == result);
    if has(CopyResult::Intact) || has(CopyResult::Repaired) {
        return false;
    }
    let is_truncated = (state.copies.len() as u64) < state.done.files;
    has(CopyResult::Damaged)
        || copies.iter().any(|copy| copy.archive.is_some())
        || (is_truncated && state.results.not_read > 0)
}

#[cfg(test)]
mod tests {
    use api_types::storage::verify::VerifiedCopy;

    use super::*;

    #[test]
    fn a_file_is_sent_unless_an_intact_copy_was_read() {
        let video: VideoId = "01a2c3be-5d9f-71e3-87a3-872e938b9ea1".parse().unwrap();
        let is_sent = |on_node: Option<CopyResult>, in_archive: Option<CopyResult>| {
            let mut state = Verification::default();
            for (result, archive) in [(on_node, None), (in_archive, Some("nas".to_owned()))] {
                let Some(result) = result else { continue };
                state.add(VerifiedCopy {
                    video: Some(video),
                    archive,
                    result,
                    ..VerifiedCopy::default()
                });
            }
            must_send(&state, video)
        };
        let (intact, damaged) = (Some(CopyResult::Intact), Some(CopyResult::Damaged));
        assert!(is_sent(None, Some(CopyResult::NotRead)));
        assert!(is_sent(damaged, None));
        assert!(!is_sent(intact, damaged));
        // In-place media has no copies.
        assert!(!is_sent(None, None));
    }
}
