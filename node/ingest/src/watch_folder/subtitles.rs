//! Attaches the subtitle files in a watched folder to the videos beside them, below format level 5.
//!
//! The catalogue matches files by name too, but it then doesn't know the subfolder of a file that
//! is on no card, so it can't tell `Day 1/INT.mov` from `Day 2/INT.mov`.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::path::PathBuf;

use catalog::Command;
use catalog::transcript::TranscriptCommand;
use protocol::format_level::FormatLevel;
use protocol::id::VideoId;
use protocol::transcript::name;
use protocol::upload::card::{is_audio, is_image};
use tracing::warn;

use super::Service;
use super::imported_files::ImportedFiles;

impl Service {
    /// Attaches the pairs of which at least one file has just been `added`.
    pub(super) async fn attach_subtitles(&self, known: &ImportedFiles, added: &BTreeSet<PathBuf>) {
        let level = self.handle.catalogue().level();
        if added.is_empty() || !level.has_transcripts() || level.pairs_sidecars() {
            return;
        }
        for attach in pairs(known, added, level) {
            let reply = self
                .handle
                .try_propose(self.caller, Command::Transcript(attach));
            // The file is in the library, where it can still be matched by name.
            if let Err(error) = Box::pin(reply).await {
                warn!(%error, "cannot attach a subtitle file to the video beside it");
            }
        }
    }
}

fn pairs(
    known: &ImportedFiles,
    added: &BTreeSet<PathBuf>,
    level: FormatLevel,
) -> Vec<TranscriptCommand> {
    let folders: BTreeSet<_> = added.iter().map(|path| path.parent()).collect();
    let mut videos: BTreeMap<_, Vec<(VideoId, bool)>> = BTreeMap::new();
    let mut subtitles = Vec::new();
    for (path, file) in known.files() {
        let folder = path.parent();
        let id = file
            .video
            .filter(|_| file.card.is_none() && folders.contains(&folder));
        let Some((id, filename)) = id.zip(path.file_name().and_then(OsStr::to_str)) else {
            continue;
        };
        // A file that a user has deleted is no candidate, unlike one that was put away.
        if file.gone_since.is_some() && file.aside.is_none() {
            continue;
        }
        let entry = (id, added.contains(path));
        if name::is_subtitle_file(filename) {
            subtitles.push((folder, filename, entry));
        } else if !is_audio(filename) && !is_image(filename) {
            for key in name::video_names(filename) {
                videos.entry((folder, key)).or_default().push(entry);
            }
        }
    }
    let mut commands = Vec::new();
    for (folder, filename, (file, is_added)) in subtitles {
        let mut readings = name::readings(filename, level).into_iter();
        let found = readings.find_map(|it| Some((videos.get(&(folder, it.video))?, it.language)));
        if let Some((candidates, language)) = found
            && let [(video, is_video_added)] = candidates[..]
            && (is_added || is_video_added)
        {
            commands.push(TranscriptCommand::Attach {
                video,
                file,
                language,
            });
        }
    }
    commands
}
