//! Pure: groups the files of a take that was recorded as one file per track.

use std::collections::BTreeSet;

use protocol::id::VideoId;

use super::{SyncState, SyncedAudio};
use crate::Catalog;
use crate::library::video::Video;

/// Number of recordings added before and after a file that are searched for its other tracks.
const NEIGHBOURS: usize = 128;

impl Catalog {
    /// The files of the take that `pair.recording` belongs to, including itself, in track order.
    /// Files that a user has rejected for the video are left out.
    pub fn take_files(&self, pair: &SyncedAudio) -> Vec<&Video> {
        let Some(own) = self.video(pair.recording) else {
            return Vec::new();
        };
        let own: &Video = own;
        let recordings = &self.index.videos.recordings;
        let earlier = recordings.range(..own.id).rev().take(NEIGHBOURS);
        let later = recordings.range(own.id..).take(NEIGHBOURS);
        let matched = self.synced_audio.of_video(pair.video);
        let ids: BTreeSet<VideoId> = earlier
            .chain(later)
            .copied()
            .chain(matched.map(|pair| pair.recording))
            .collect();
        let mut files = vec![own];
        for file in ids.into_iter().filter_map(|id| self.video(id)) {
            let is_copy =
                |known: &&Video| known.blob == file.blob || known.filename == file.filename;
            let decided = self.synced_audio(pair.video, file.id);
            if is_same_take(own, file)
                && !files.iter().any(is_copy)
                && decided.is_none_or(|pair| pair.state != SyncState::Wrong)
            {
                files.push(file);
            }
        }
        // Shorter names come first, so that track 2 is before track 10.
        files.sort_by_key(|file| (file.filename.len(), file.filename.clone()));
        files
    }

    /// Whether two recordings are tracks of one take.
    pub(super) fn are_one_take(&self, one: VideoId, other: VideoId) -> bool {
        let both = self.video(one).zip(self.video(other));
        both.is_some_and(|(one, other)| is_same_take(one, other))
    }
}

/// The files of a take (an iXML file set) start at the same sample of the same day and have the
/// same length. Files without a time reference are grouped by name.
fn is_same_take(one: &Video, other: &Video) -> bool {
    let facts = |file: &Video| {
        let probe = file.probe.as_deref()?;
        let (track, recording) = (probe.audio.first()?, &probe.found.recording);
        let day = recording.at.as_deref().and_then(|at| at.get(..10));
        let slate = [day, recording.scene.as_deref(), recording.take.as_deref()];
        let slate = slate.map(|text| text.map(str::to_owned));
        Some((
            recording.first_sample,
            track.sample_rate,
            track.duration_ns,
            slate,
        ))
    };
    let length = |file: &Video| Some(file.probe.as_deref()?.audio.first()?.duration_ns);
    if one.project != other.project || length(one) != length(other) {
        return false;
    }
    let Some(own) = facts(one) else {
        return false;
    };
    let name = take_name(&one.filename);
    let is_linked = own.0.is_some() || (name.is_some() && name == take_name(&other.filename));
    is_linked && facts(other) == Some(own)
}

/// The file name without a track suffix such as `_Tr1` or `_LR`. A plain number isn't enough,
/// because it can also be a take number.
fn take_name(filename: &str) -> Option<String> {
    let name = filename.to_lowercase();
    let (stem, _) = name.rsplit_once('.')?;
    let (take, track) = stem.rsplit_once(['_', '-'])?;
    let label = track.trim_end_matches(|c: char| c.is_ascii_digit());
    let is_track = [
        "tr", "trl", "trr", "trlr", "trmic", "track", "ch", "l", "r", "lr",
    ]
    .contains(&label);
    is_track.then(|| take.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn track_suffixes_are_removed() {
        for name in ["T01_Tr1.WAV", "T01_Tr12.wav", "T01_TrLR.WAV", "t01-L.aif"] {
            assert_eq!(take_name(name).as_deref(), Some("t01"), "{name}");
        }
        for name in ["T01.WAV", "scene_2.wav", "T01_trailer.wav"] {
            assert_eq!(take_name(name), None, "{name}");
        }
    }
}
