//! Pure: joins the files of a take that has one file per track into one recording.

use std::collections::{BTreeMap, BTreeSet};

use protocol::id::{CardId, ProjectId, VideoId};
use protocol::media::probe::{AudioTrack, LISTED_TRACKS_MAX, Probe};
use protocol::upload::Detect;
use protocol::upload::span::take::TrackName;

use super::group::Group;
use super::runs::Run;
use crate::Catalog;
use crate::context::Context;
use crate::editing::audio_sync::SyncedAudio;
use crate::library::video::{Status, Video};

impl Video {
    /// Whether the video is a take whose tracks are in several files.
    pub fn is_joined_take(&self) -> bool {
        self.span().take.is_some() && !self.span().parts.is_empty()
    }

    /// The audio tracks that are in this file itself. The probe of a joined take has those of all
    /// its files.
    pub fn own_audio(&self) -> &[AudioTrack] {
        match (&self.span().timing, self.probe.as_deref()) {
            (Some(own), _) if !own.audio.is_empty() => &own.audio,
            (_, Some(probe)) => &probe.audio,
            (_, None) => &[],
        }
    }

    pub(super) fn track_name(&self) -> Option<TrackName<'_>> {
        let path = match (self.slots.first(), self.in_place.as_deref()) {
            (Some(slot), _) => &slot.path,
            (None, Some(location)) => &location.path,
            (None, None) => &self.filename,
        };
        TrackName::of(path).filter(|_| self.detects(Detect::TAKES))
    }

    /// Whether the file is still being uploaded, or its own probe hasn't ended.
    fn is_pending(&self) -> bool {
        let has_result = self.probe.is_some() || self.span().failure.is_some();
        self.blob.is_none() || (self.status == Status::Probing && !has_result)
    }
}

impl Catalog {
    /// Whether `file` is named like one track of a take, and its ingest detects takes.
    pub(super) fn is_track_file(&self, file: &Video) -> bool {
        self.joins_recordings() && self.level.joins_takes() && file.track_name().is_some()
    }

    /// The runs of the takes in a group. A file with several paths counts only at its first.
    pub(super) fn take_runs(&self, group: &Group<'_>) -> Vec<Run> {
        let card = group.card;
        let mut takes: BTreeMap<(&str, u64, ProjectId), Vec<&Video>> = BTreeMap::new();
        let mut pending = BTreeSet::new();
        for (path, file) in &group.files {
            let path: &str = path;
            let first = file.slots.first();
            if first.is_some_and(|slot| Some(slot.card) != card || slot.path != path) {
                continue;
            }
            let take = || TrackName::of(path).map(|name| name.take);
            if file.is_pending() {
                pending.extend(take());
            } else if let Some(fingerprint) = file.span().take
                && let Some(take) = take()
            {
                let key = (take, fingerprint, file.project);
                takes.entry(key).or_default().push(file);
            }
        }
        let mut runs = Vec::new();
        for ((take, ..), mut files) in takes {
            files.sort_by_key(|&file| file.track_name().map(TrackName::order));
            runs.extend(self.runs_of_take(card, &files, pending.contains(take)));
        }
        runs
    }

    /// The run of the take that has these `files` in track order, and one for each file that has to
    /// stay separate.
    fn runs_of_take(&self, card: Option<CardId>, files: &[&Video], is_waiting: bool) -> Vec<Run> {
        // A file that is already in use represents the take, so that its work is kept.
        let videos = files.iter().copied().filter(|file| file.is_media());
        let first =
            videos.min_by_key(|file| (!file.is_joined_take(), !self.is_recording_in_use(file.id)));
        let Some(first) = first else {
            return Vec::new();
        };
        let alone = |id, warning| Run {
            videos: vec![id],
            parts: Vec::new(),
            is_waiting: false,
            warning,
        };
        // The parts of a video in the trash are free only for another upload of its file.
        let is_free = |file: &Video| {
            let owners = file.span().owners.iter();
            let mut owners = owners.filter_map(|id| self.original(*id));
            file.is_media() || owners.any(|owner| owner.filename == first.filename)
        };
        let others = files.iter().copied().filter(|file| file.id != first.id);
        let (joined, new): (Vec<&Video>, Vec<&Video>) =
            others.partition(|file| first.span().parts.contains(&file.id));
        let mut run = alone(first.id, None);
        run.parts.extend(joined.iter().map(|file| file.id));
        let mut runs = Vec::new();
        for file in new.into_iter().filter(|file| is_free(file)) {
            let obstacle = self
                .obstacle(card, first, &run, file, 0)
                .or_else(|| self.take_obstacle(first, &run, file).map(str::to_owned));
            match obstacle {
                None => run.parts.push(file.id),
                Some(why) if file.is_media() => {
                    let warning = format!(
                        "This file appears to be a track of the take in {:?}, but is a separate video. {why}",
                        first.filename
                    );
                    runs.push(alone(file.id, Some(warning)));
                }
                Some(_) => {}
            }
        }
        run.parts
            .sort_by_key(|id| files.iter().position(|file| file.id == *id));
        run.videos.extend(&run.parts);
        run.is_waiting = is_waiting;
        runs.push(run);
        runs
    }

    /// Why `file` can't be added to the take in `first`, for a reason that only applies to takes.
    fn take_obstacle(&self, first: &Video, run: &Run, file: &Video) -> Option<&'static str> {
        let parts = run.parts.iter().filter_map(|id| self.video(*id));
        let files = parts.map(AsRef::as_ref).chain([first, file]);
        let tracks: usize = files.map(|file: &Video| file.own_audio().len()).sum();
        let mut synced = self.matches_of_recording(first.id);
        if tracks > LISTED_TRACKS_MAX {
            Some("The take has too many tracks.")
        } else if self.is_recording_in_use(file.id) {
            Some("A video is synced to it.")
        } else if synced.any(|pair| pair.is_used && self.needs_approval(file.id, pair.video)) {
            Some("The take is synced to a video that the uploader can't change.")
        } else {
            None
        }
    }

    /// Whether a recording has work or audio sync that would be lost if it became a part.
    fn is_recording_in_use(&self, id: VideoId) -> bool {
        let mut matches = self.matches_of_recording(id);
        self.has_user_work(id) || matches.any(|pair| pair.is_used || !pair.is_automatic)
    }

    fn matches_of_recording(&self, id: VideoId) -> impl Iterator<Item = &SyncedAudio> {
        self.audio_matches_of(id)
            .filter(move |pair| pair.recording == id)
    }

    /// Labels the tracks of a joined `probe` that the recorder didn't name after their files. The
    /// worker doesn't know the file names.
    pub(super) fn label_tracks(&self, video: &Video, probe: &mut Probe) {
        let parts = video.span().joining.iter().filter_map(|id| self.video(*id));
        let mut labels = Vec::new();
        for file in std::iter::once(video).chain(parts.map(AsRef::as_ref)) {
            for track in file.own_audio() {
                let name = file.track_name().filter(|_| track.label.is_none());
                labels.extend(std::iter::repeat_n(name, track.channels.into()));
            }
        }
        let mut channel = 0;
        for track in &mut probe.audio {
            if let Some(Some(name)) = labels.get(channel) {
                track.label = Some(name.track.to_owned());
                if track.channels == 1 {
                    track.role.speaker = name.speaker().map(str::to_owned);
                }
            }
            channel += usize::from(track.channels);
        }
    }

    /// Gives the new tracks of a take to the edit proxies of the videos that play with it.
    pub(super) fn update_synced_videos(&mut self, context: &mut Context, take: VideoId) {
        let pairs = self.matches_of_recording(take).filter(|pair| pair.is_used);
        for video in pairs.map(|pair| pair.video).collect::<Vec<_>>() {
            self.rerender_proxies(context, video, |preset| preset.synced_audio);
        }
        self.wake_videos_of_recording(context, take);
    }
}
