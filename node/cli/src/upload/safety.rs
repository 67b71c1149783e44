//! `reelmesh upload --wait-safe`: waits until uploaded files have all their required copies.

use std::path::Path;
use std::time::{Duration, Instant};

use api_types::upload::card::Card;
use protocol::id::VideoId;
use protocol::safety::{CopyShortfall, OriginalSafety, SafetyState};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::json;

use super::folder::Folder;
use super::{Args, RetryTimer};
use crate::client::Client;
use crate::progress::Bars;
use crate::{Error, Kind, table};

/// Limits of the time between two polls of one file.
const POLL_EVERY: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(2));

/// How long a file can be unknown or only in place on the polled node, which may lag behind.
const UNKNOWN_MAX: Duration = Duration::from_secs(30);

/// How long the polled node can lag behind the one that has reported all files as safe.
const LAG_MAX: Duration = Duration::from_secs(10);

/// A backup is not a required copy, and its archive may be failing. The wait for it ends after this
/// time, plus the time to copy the files at the rate below.
const BACKUP_WITHIN: Duration = Duration::from_mins(1);
const BACKUP_BYTES_PER_S: u64 = 10_000_000;

const TOO_FEW_COPIES: &str = "keep the files, and add a node or a backup policy; to accept one copy, set `copies = 1` under [cluster] in cluster.toml, or `archive_copies = 1` for archived files";

/// The part of a video that says whether it is safe.
#[derive(Debug, Deserialize)]
struct Polled {
    /// `None` until the polled node knows that the upload is complete.
    original: Option<OriginalSafety>,
    in_place: Option<IgnoredAny>,
    sequence: Option<PolledSequence>,
}

#[derive(Debug, Deserialize)]
struct PolledSequence {
    is_updating: bool,
}

impl Polled {
    /// Whether the node still describes the in-place media that the upload is a duplicate of.
    fn is_only_in_place(&self) -> bool {
        let state = self.original.as_ref().map(|original| original.state);
        state == Some(SafetyState::External) || (self.sequence.is_some() && self.in_place.is_some())
    }

    /// Whether the node shows no sign of the upload, not even frames that are being indexed.
    fn lacks_upload(&self) -> bool {
        self.is_only_in_place()
            && self
                .sequence
                .as_ref()
                .is_none_or(|frames| !frames.is_updating)
    }

    /// Why the file at `path` is not safe yet; `None` once it is. Fails if waiting can't help.
    fn waiting_for(self, path: &Path, awaits_backup: bool) -> Result<Option<String>, Error> {
        let is_only_in_place = self.is_only_in_place();
        let Some(original) = self.original.filter(|_| !is_only_in_place) else {
            return Ok(Some(
                "The node has not seen the complete upload yet.".to_owned(),
            ));
        };
        match original.state {
            SafetyState::Safe if original.is_backup_pending && awaits_backup => {
                Ok(Some("It is being copied to an archive.".to_owned()))
            }
            SafetyState::Safe => Ok(None),
            SafetyState::AtRisk | SafetyState::External => Ok(Some(original.detail)),
            SafetyState::Unreachable => Ok(Some(format!(
                "{} To send it to another node, run the command again.",
                original.detail
            ))),
            SafetyState::Lost => {
                let message = format!("no node has a copy of {} any more", path.display());
                Err(Error::new(Kind::Failed, message).hint("upload the file again to repair it"))
            }
        }
    }
}

/// The copies of the uploaded files, once no more are expected.
#[derive(Debug, Default)]
pub(super) struct Copies {
    files: usize,
    shortfall: Option<CopyShortfall>,
    is_single_copy: bool,
}

impl Copies {
    /// Fails if a file has fewer copies than configured.
    pub(super) fn check(&self, bars: &Bars) -> Result<(), Error> {
        let single = || self.is_single_copy.then(|| "only 1 copy".to_owned());
        if let Some(copies) = self
            .shortfall
            .map(CopyShortfall::with_reason)
            .or_else(single)
        {
            let message = format!("every uploaded file is stored, but with {copies}");
            return Err(Error::new(Kind::Failed, message).hint(TOO_FEW_COPIES));
        }

        let fields = json!({ "files": self.files, "shortfall": null, "is_single_copy": false });
        bars.report(
            "Every uploaded file has its required copies.",
            "safe",
            fields,
        );
        Ok(())
    }
}

/// Fails unless the folder is safe to erase, apart from the missing files that `--partial` can accept.
/// `card` is `None` if the folder has none, or it can't be fetched.
pub(super) fn check(folder: &Folder, card: Option<&Card>) -> Result<(), Error> {
    let (kind, detail) = match card {
        Some(card) if card.safe_to_erase || card.is_partial => return Ok(()),
        Some(card) if card.mismatched_files > 0 => (Kind::Refused, card.safety_detail.as_str()),
        Some(card) => (Kind::Failed, card.safety_detail.as_str()),
        None if folder.card.is_some() => (Kind::Failed, "The node didn't report its status."),
        None if folder.skipped.values().any(|skipped| skipped.may_hold_data) => {
            (Kind::Failed, "Some of its files were skipped.")
        }
        None => return Ok(()),
    };

    let message = format!(
        "{} was uploaded, but is not safe to erase. {detail}",
        folder.name
    );
    let hint = if card.is_some_and(has_too_few_copies) {
        TOO_FEW_COPIES
    } else {
        "keep the files; run the command again to check them"
    };
    Err(Error::new(kind, message).hint(hint))
}

/// Whether a card has all the copies that it will get, but fewer than configured.
const fn has_too_few_copies(card: &Card) -> bool {
    card.shortfall.is_some() || card.is_single_copy
}

/// Fetches the card of a folder. With `--wait` or `--wait-safe`, this waits for its verification with
/// checksum files, but no longer than for a backup of `files`, because a file may be unreadable.
pub(super) async fn final_card(
    client: &Client,
    bars: &Bars,
    args: &Args,
    folder: &Folder,
    files: &[(&Path, VideoId)],
) -> Option<Card> {
    let path = format!("/cards/{}", folder.card?);
    let waits = args.wait || args.wait_safe;
    let began = Instant::now();
    let mut limit = None;
    let mut card: Option<Card> = None;

    loop {
        // A failed poll keeps the last status, so that it can't pass for a finished verification.
        card = client.fetch::<Card>(&path, &[]).await.ok().or(card);

        let is_final =
            check(folder, card.as_ref()).is_ok() || card.as_ref().is_some_and(has_too_few_copies);
        let wait = if waits && card.as_ref().is_some_and(|card| card.verifying_files > 0) {
            *limit.get_or_insert_with(|| backup_time(files))
        } else if args.wait_safe && !is_final {
            LAG_MAX
        } else {
            return card;
        };
        if began.elapsed() > wait {
            return card;
        }
        if let Some(card) = &card {
            let reason = std::slice::from_ref(&card.safety_detail);
            bars.waiting(&folder.name, card.verifying_files, reason);
        }
        tokio::time::sleep((began.elapsed() / 4).clamp(POLL_EVERY.0, POLL_EVERY.1)).await;
    }
}

/// Returns once each of `files` has been reported as safe. `clients` are tried in order.
pub(super) async fn wait(
    clients: &[&Client; 2],
    bars: &Bars,
    files: &[(&Path, VideoId)],
) -> Result<Copies, Error> {
    let mut reported = None;
    let mut copies = Copies {
        files: files.len(),
        ..Copies::default()
    };
    let backup_deadline = Instant::now() + backup_time(files);

    for (done, &(path, video)) in files.iter().enumerate() {
        let began = Instant::now();
        let mut known_at = began;
        let mut backoff = RetryTimer::new();
        loop {
            let reason = match poll(clients, video).await {
                Ok(polled) => {
                    backoff = RetryTimer::new();
                    if !polled.lacks_upload() {
                        known_at = Instant::now();
                    } else if known_at.elapsed() >= UNKNOWN_MAX {
                        return Err(not_stored(path, video));
                    }

                    let original = polled.original.clone();
                    let awaits_backup = Instant::now() < backup_deadline;
                    let Some(reason) = polled.waiting_for(path, awaits_backup)? else {
                        if let Some(original) = original {
                            copies.shortfall =
                                CopyShortfall::worst(copies.shortfall, original.shortfall);
                            copies.is_single_copy |= original.is_single_copy;
                        }
                        break;
                    };
                    reason
                }
                Err(error) if error.kind() == Kind::Unreachable => {
                    backoff.pause().await;
                    known_at = Instant::now();
                    format!("The node can't be reached ({error}).")
                }
                Err(error) if error.kind() != Kind::NotFound => return Err(error),
                Err(_) if known_at.elapsed() < UNKNOWN_MAX => {
                    "The node doesn't list the video. It may be too new, deleted or held."
                        .to_owned()
                }
                Err(_) => return Err(not_found(path, video)),
            };
            if began.elapsed() > POLL_EVERY.1 {
                check_member(clients[0], path).await?;
            }
            bars.waiting_with_json(&path.to_string_lossy(), 0, std::slice::from_ref(&reason));
            if reported.as_ref() != Some(&reason) {
                let (left, name) = (files.len() - done, path.to_string_lossy());
                let fields =
                    json!({ "path": name, "video": video, "files_left": left, "detail": reason });
                let left = table::count(left as u64, "file");
                let text = format!("Waiting for copies ({left} left). {name}: {reason}");
                bars.report(&text, "waiting_for_copies", fields);
                reported = Some(reason);
            }
            tokio::time::sleep((began.elapsed() / 4).clamp(POLL_EVERY.0, POLL_EVERY.1)).await;
        }
    }
    if let Some((path, _)) = files.first() {
        check_member(clients[0], path).await?;
    }
    Ok(copies)
}

fn backup_time(files: &[(&Path, VideoId)]) -> Duration {
    let sizes = files
        .iter()
        .filter_map(|(path, _)| Some(path.metadata().ok()?.len()));
    BACKUP_WITHIN + Duration::from_secs(sizes.sum::<u64>() / BACKUP_BYTES_PER_S)
}

/// Fails if the node was removed from its cluster, because its own copies then don't count.
async fn check_member(client: &Client, path: &Path) -> Result<(), Error> {
    let readiness = client.readiness().await.unwrap_or_default();
    let Some(why) = readiness.rejection() else {
        return Ok(());
    };
    let message = format!("{} can't get its required copies", path.display());
    let error = Error::new(Kind::Refused, message).hint(table::printable(why));
    Err(error.hint("keep the files, and upload them to another node"))
}

async fn poll([first, second]: &[&Client; 2], video: VideoId) -> Result<Polled, Error> {
    let path = format!("/videos/{video}");
    match first.fetch(&path, &[]).await {
        // The second client may point to another cluster, so only its success counts.
        Err(error) if error.kind() == Kind::Unreachable => {
            second.fetch(&path, &[]).await.map_err(|_| error)
        }
        polled => polled,
    }
}

fn not_stored(path: &Path, video: VideoId) -> Error {
    let message = format!(
        "{} was uploaded to video {video}, but that video still depends on external storage",
        path.display()
    );
    Error::new(Kind::Failed, message).hint("keep the files, and upload all of them again")
}

fn not_found(path: &Path, video: VideoId) -> Error {
    let message = format!(
        "{} was uploaded as video {video}, but it is not in the library, so its copies can't be checked",
        path.display()
    );
    Error::new(Kind::NotFound, message).hint(
        "keep the file; the video may have been deleted, or held for a manager (see `reelmesh trash ls`)",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn waiting_for(video: serde_json::Value) -> Result<Option<String>, Error> {
        let polled: Polled = serde_json::from_value(video).unwrap();
        polled.waiting_for(Path::new("a.mov"), true)
    }

    fn video(state: &str) -> serde_json::Value {
        json!({  "original": {
            "state": state, "required_copies": 2, "available_copies": 1, "missing_sites": [],
            "detail": "It has 1 of 2 copies.",
        }})
    }

    #[test]
    fn only_a_safe_original_ends_the_wait() {
        assert_eq!(waiting_for(video("safe")).unwrap(), None);
        let reason = |state| waiting_for(video(state)).unwrap().unwrap();
        assert_eq!(reason("at_risk"), "It has 1 of 2 copies.");
        assert!(reason("unreachable").ends_with("run the command again."));
        let unfinished = json!({  "original": null });
        assert!(waiting_for(unfinished).unwrap().is_some());
        assert_eq!(waiting_for(video("lost")).unwrap_err().kind(), Kind::Failed);
    }

    #[test]
    fn media_that_is_still_in_place_is_awaited() {
        assert!(waiting_for(video("external")).unwrap().is_some());

        let mut missing = video("lost");
        missing["in_place"] = json!({ "state": "missing" });
        missing["sequence"] = json!({ "is_updating": true });
        assert!(waiting_for(missing).unwrap().is_some());
    }

    #[test]
    fn a_card_that_is_not_safe_to_erase_fails() {
        let folder = Folder {
            card: Some(protocol::id::CardId::of_key("A001")),
            ..Folder::default()
        };
        let kind = |card: Option<&Card>| check(&folder, card).err().map(|error| error.kind());

        for (field, value, expected) in [
            ("safe_to_erase", json!(true), None),
            ("safe_to_erase", json!(false), Some(Kind::Failed)),
            ("verifying_files", json!(1), Some(Kind::Failed)),
            ("mismatched_files", json!(1), Some(Kind::Refused)),
        ] {
            let mut card = json!({
                "id": folder.card, "name": "A001", "created_at": protocol::time::Timestamp::default(),
                "videos": 1, "other_files": 1, "size_bytes": 2, "safe_to_erase": false,
                "is_single_copy": false, "safety_detail": "", "is_camera_card": false,
                "verifying_files": 0, "mismatched_files": 0,
            });
            card[field] = value;
            let card: Card = serde_json::from_value(card).unwrap();
            assert_eq!(kind(Some(&card)), expected, "{field}");
        }
        assert_eq!(kind(None), Some(Kind::Failed));
    }

    #[test]
    fn a_pending_backup_is_awaited() {
        let mut video = video("safe");
        video["original"]["is_backup_pending"] = json!(true);
        assert!(waiting_for(video).unwrap().is_some());
    }
}
