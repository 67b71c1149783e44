//! Pure: gives each sequence the nearest WAV file with its name, or suggests several.

use std::collections::{BTreeMap, BTreeSet};

use protocol::id::{ProjectId, VideoId};
use protocol::upload::Detect;

use super::names::wav_name;
use super::place::{self, Claim, Nearest, Place};
use super::{Sequence, index};
use crate::Catalog;
use crate::context::Context;
use crate::editing::audio_sync::SyncedAudio;
use crate::library::video::Video;

/// Number of files that are suggested for one sequence.
const SUGGESTED: usize = 8;

/// The WAV files with one name, and the claims to them by sequence.
#[derive(Debug, Default)]
struct Named {
    files: Vec<VideoId>,
    claims: BTreeMap<VideoId, Vec<(VideoId, Claim)>>,
}

impl Sequence {
    /// The names that its WAV file can have, longest first, in lower case and without extension.
    pub(crate) fn audio_names(&self) -> Vec<String> {
        let shot = self.pattern.shot(&self.folder).to_lowercase();
        let names = (1..=shot.len()).rev().filter_map(|end| shot.get(..end));
        let names = names.filter(|name| self.matches_audio(name));
        names.map(str::to_owned).collect()
    }

    fn matches_audio(&self, name: &str) -> bool {
        let filename = format!("{name}.wav");
        self.pattern.audio_match(&self.folder, &filename).is_some()
    }
}

impl Catalog {
    /// The playable WAV files with this name, oldest first.
    pub(crate) fn audio_named(&self, project: ProjectId, name: &str) -> Vec<VideoId> {
        index::named(&self.index.sequences.audio, project, name).collect()
    }

    /// The sequences that a WAV file with this name matches.
    pub(crate) fn shots_named(&self, project: ProjectId, name: &str) -> Vec<&Video> {
        let ids = index::starting_with(&self.index.sequences.shots, project, name);
        let shots = ids.filter_map(|(_, id)| self.media_file(id));
        let matches = |shot: &&Video| shot.sequence().is_some_and(|it| it.matches_audio(name));
        shots.filter(matches).collect()
    }

    /// Chooses the audio of the sequences that `changed` affects. That is a new sequence, or a WAV
    /// file that is new or has a new folder.
    pub(crate) fn match_audio(&mut self, context: &mut Context, changed: &Video) {
        let (project, mut known) = (changed.project, BTreeMap::<String, Named>::new());
        for id in self.shots_sharing_names(changed) {
            let shot = self.media_file(id).filter(|it| it.published.is_some());
            let Some(names) = shot.and_then(Video::sequence).map(Sequence::audio_names) else {
                continue;
            };
            let pairs = self.synced_audio.of_video(id).filter(|it| it.is_by_name());
            let paired: Vec<VideoId> = pairs.map(|it| it.recording).collect();
            let mut claims: Vec<(VideoId, Claim)> = Vec::new();
            let mut withdrawn: Vec<VideoId> = Vec::new();
            for name in names {
                let entry = known.entry(name);
                let named = entry.or_insert_with_key(|name| self.audio_claims(project, name));
                let own = named.claims.get(&id).cloned().unwrap_or_default();
                // A file keeps playing if a new shot makes it doubtful, but not if its folder does.
                let keeps = |file: VideoId| {
                    let mut own = own.iter().filter(|(other, _)| *other == file);
                    own.any(|(_, claim)| claim.is_sure() || file != changed.id)
                };
                let files = paired.iter().copied();
                withdrawn.extend(files.filter(|it| named.files.contains(it) && !keeps(*it)));
                claims.extend(own);
            }
            if !withdrawn.is_empty() && id != changed.id && self.needs_approval(changed.id, id) {
                withdrawn.clear();
            }
            let is_affected = id == changed.id || claims.iter().any(|it| it.0 == changed.id);
            if is_affected || !withdrawn.is_empty() {
                for recording in withdrawn {
                    self.unpair_by_name(context, id, recording);
                }
                self.choose_audio(context, id, claims);
            }
        }
    }

    /// The sequences that can use the same WAV files as `changed`, or `changed` as their WAV file.
    fn shots_sharing_names(&self, changed: &Video) -> BTreeSet<VideoId> {
        let names = match changed.sequence() {
            Some(sequence) => sequence.audio_names(),
            None => wav_name(changed).into_iter().collect(),
        };
        let names = names.iter();
        let names = names.filter(|name| !self.audio_named(changed.project, name).is_empty());
        let shots = names.flat_map(|name| self.shots_named(changed.project, name));
        shots.map(|shot| shot.id).collect()
    }

    fn audio_claims(&self, project: ProjectId, name: &str) -> Named {
        let files = self.audio_named(project, name);
        if files.is_empty() {
            return Named::default();
        }
        let shots = self.shots_named(project, name).into_iter();
        let shots = shots.filter_map(|shot| Some((shot.sequence()?.place(), shot.id)));
        let shots: Vec<(Place, VideoId)> = shots.collect();
        let mut claims: BTreeMap<VideoId, Vec<(VideoId, Claim)>> = BTreeMap::new();
        let records = files.iter().filter_map(|id| self.media_file(*id));
        for file in records.filter(|file| file.detects(Detect::AUDIO)) {
            for folder in self.places_of(file) {
                for (shot, claim) in place::claims(&folder, name, &shots) {
                    claims.entry(shot).or_default().push((file.id, claim));
                }
            }
        }
        Named { files, claims }
    }

    fn choose_audio(
        &mut self,
        context: &mut Context,
        shot: VideoId,
        mut claims: Vec<(VideoId, Claim)>,
    ) {
        loop {
            let file = match place::nearest(&claims) {
                Nearest::None => return,
                Nearest::One(file) => file,
                Nearest::Ambiguous(mut files) => {
                    let Some(file) = self.confirmed_audio(shot, &files) else {
                        files.truncate(SUGGESTED);
                        self.suggest_by_name(context, shot, &files);
                        return;
                    };
                    file
                }
            };
            self.suggest_by_name(context, shot, &[]);
            let active = self.active_recording(shot).map(|pair| pair.recording);
            if active != Some(file) {
                self.pair_by_name(context, shot, file);
            }
            // A file that needs approval is only suggested, so the next one plays meanwhile.
            if active == Some(file) || !self.needs_approval(file, shot) {
                return;
            }
            claims.retain(|(other, _)| *other != file);
        }
    }

    /// The one of `files` that a user has chosen for another version of the shot.
    fn confirmed_audio(&self, shot: VideoId, files: &[VideoId]) -> Option<VideoId> {
        let video = self.media_file(shot)?;
        let sequence = video.sequence().filter(|it| !it.lacks_shot())?;
        let key = sequence.pattern.version(&sequence.folder)?.key;
        let versions = index::named(&self.index.sequences.versions, video.project, &key);
        let pairs = versions.filter_map(|id| self.active_recording(id));
        let is_chosen = |pair: &&SyncedAudio| !pair.is_automatic && files.contains(&pair.recording);
        let newest = pairs.filter(is_chosen).max_by_key(|pair| pair.video);
        newest.map(|pair| pair.recording)
    }
}
