//! Pure: finds the image sequences in a listing, and their WAV files.

use std::collections::BTreeMap;

use api_types::upload::ingest::{IngestAction, IngestListing, IngestRole, PlannedFile};
use protocol::id::VideoId;
use protocol::sequence::name::{Arrival, Group, Pattern, Selection, group};
use protocol::sequence::{FILE_MAX_BYTES, FrameNumber};
use protocol::upload::card::camera_root;
use protocol::upload::{Detect, NAME_BYTES_MAX};

use crate::intakes::client_folder;
use crate::paths::{has_extension, join, split};
use crate::roles::Skip;

/// The files of one sequence in a listing.
#[derive(Debug, Clone)]
pub struct Shot {
    pub directory: String,
    pub pattern: Pattern,
    /// The number and the file's index of each frame that can be sent, in ascending order.
    pub frames: Vec<(FrameNumber, usize)>,
    /// Total size of its files.
    pub size_bytes: u64,
    /// The sequence that already has all its frames in packs, and its revision.
    pub stored_as: Option<(VideoId, i64)>,
    pub(crate) has_skipped_frames: bool,
}

/// Finds the shots whose paths `is_wanted` accepts, and marks their frames and audio in `files`.
pub(crate) fn find(
    listing: &IngestListing,
    detect: Detect,
    selection: Option<&Selection>,
    is_wanted: &dyn Fn(&str) -> bool,
    files: &mut [PlannedFile],
) -> Vec<Shot> {
    let mut directories: BTreeMap<&str, BTreeMap<&str, usize>> = BTreeMap::new();
    for (index, listed) in listing.files.iter().enumerate() {
        if files[index].action != IngestAction::Skip
            && (selection.is_some() || camera_root(&listed.path).is_none())
        {
            let (directory, name) = split(&listed.path);
            directories
                .entry(directory)
                .or_default()
                .insert(name, index);
        }
    }

    let mut shots = Vec::new();
    for (directory, names) in directories {
        let folder = client_folder(listing, directory);
        let audio_files: BTreeMap<String, usize> = names
            .iter()
            .filter(|(name, _)| detect.has(Detect::AUDIO) && has_extension(name, &["wav"]))
            .map(|(name, index)| (name.to_lowercase(), *index))
            .collect();

        for Group { pattern, numbers } in sequences(&folder, &names, selection) {
            if !is_wanted(&join(directory, &pattern.to_string())) {
                continue;
            }
            if let Some(index) = audio_of(&pattern, &folder, &audio_files) {
                files[index].role = IngestRole::ShotAudio;
            }

            let mut shot = Shot {
                directory: directory.to_owned(),
                pattern,
                frames: Vec::with_capacity(numbers.len()),
                size_bytes: 0,
                stored_as: None,
                has_skipped_frames: false,
            };
            for number in numbers {
                let Some(&index) = names.get(shot.pattern.filename(number).as_str()) else {
                    continue;
                };
                let file = &mut files[index];
                file.role = IngestRole::Frame;
                file.shot = Some(shots.len());
                file.frame_number = Some(number);

                let size_bytes = listing.files[index].size_bytes;
                match size_bytes {
                    0 => Skip::Incomplete.apply(file),
                    1..=FILE_MAX_BYTES => shot.frames.push((number, index)),
                    _ => Skip::TooLarge.apply(file),
                }
                shot.size_bytes = shot.size_bytes.saturating_add(size_bytes);
                shot.has_skipped_frames |= file.action == IngestAction::Skip;
            }
            shots.push(shot);
        }
    }
    shots
}

fn sequences(
    folder: &str,
    names: &BTreeMap<&str, usize>,
    selection: Option<&Selection>,
) -> Vec<Group> {
    let names = names.keys().copied();
    let Some(Selection { pattern, frames }) = selection else {
        return group(folder, names, &[], Arrival::Finished).sequences;
    };

    let mut numbers: Vec<FrameNumber> = names
        .filter_map(|name| pattern.number_of(name))
        .filter(|number| {
            frames
                .as_ref()
                .is_none_or(|frames| frames.contains(*number))
        })
        .collect();
    if numbers.is_empty() {
        return Vec::new();
    }
    numbers.sort_unstable();
    vec![Group {
        pattern: pattern.clone(),
        numbers,
    }]
}

/// The best match among WAV files with lower-case names. It tries each start of the shot's name
/// instead of each file, because one folder can have thousands of shots.
fn audio_of(pattern: &Pattern, folder: &str, files: &BTreeMap<String, usize>) -> Option<usize> {
    if files.is_empty() {
        return None;
    }

    let shot = pattern.shot(folder).to_lowercase();
    (1..=shot.len().min(NAME_BYTES_MAX))
        .rev()
        .find_map(|length| {
            let name = format!("{}.wav", shot.get(..length)?);
            let index = *files.get(&name)?;
            pattern.audio_match(folder, &name).map(|_| index)
        })
}
