//! Pure: audio sync, which pairs separately recorded audio with its videos.
//!
//! The leader finds pairs by timecode and by waveform. Users confirm uncertain matches and correct
//! wrong ones.

pub mod conflict;
pub mod search;
pub mod timecode;

mod name;
mod precedence;
mod take;

use protocol::Record;
use protocol::id::VideoId;
use protocol::media::probe::Probe;

use self::conflict::Conflict;
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::persistent::{Map, Set};
use crate::rejection::Reason;

/// Maximum number of videos in one command from the leader.
pub const AT_ONCE: usize = 200;
/// Maximum number of recordings paired with one video.
const PER_VIDEO_MAX: usize = 64;

/// A confirmed or possible match between an audio recording and a video.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct SyncedAudio {
    pub video: VideoId,
    pub recording: VideoId,
    /// Where the recording begins on the timeline of the video; negative if it began first.
    pub start_ns: i64,
    pub found_by: FoundBy,
    pub state: SyncState,
    /// Whether the video plays with this recording. A video uses at most one.
    pub is_used: bool,
    /// Whether no user has decided on the match, so that a better one can replace it.
    #[since(3)]
    pub is_automatic: bool,
    /// Why the match is doubtful, if something contradicts it.
    #[since(3)]
    pub conflict: Option<Conflict>,
}

/// How the offset of a recording was determined. Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum FoundBy {
    #[default]
    Timecode = 0,
    /// Synced by waveform: the camera's audio matches the recording.
    Waveform = 1,
    User = 2,
}

/// Whether a recording belongs to a video. Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum SyncState {
    /// Uncertain, so a user has to confirm it.
    #[default]
    Doubtful = 0,
    Accepted = 1,
    /// A user has rejected the match.
    Wrong = 2,
}

/// Changes to audio sync. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum AudioSyncCommand {
    /// The leader has searched for the videos that match a recording.
    Found(AudioMatches) = 0,
    /// A user has confirmed, corrected or rejected a match.
    Settle(DecideAudioMatch) = 1,
}

/// The matches found so far for a recording.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct AudioMatches {
    pub recording: VideoId,
    /// All videos up to this id have been compared with the recording.
    pub until: VideoId,
    pub matches: Vec<AudioMatch>,
}

/// A matching video, and the recording's offset in it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct AudioMatch {
    pub video: VideoId,
    pub start_ns: i64,
    pub found_by: FoundBy,
    pub is_sure: bool,
    #[since(3)]
    pub conflict: Option<Conflict>,
}

/// Confirms, corrects or rejects the match between a recording and a video.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct DecideAudioMatch {
    pub video: VideoId,
    pub recording: VideoId,
    /// `None` keeps the detected offset.
    pub start_ns: Option<i64>,
    pub choice: Choice,
}

/// A user's decision about a match. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Choice {
    /// The match is correct, and the video plays with the recording.
    Use = 0,
    /// The match is correct, but the video plays with the camera's audio.
    Keep = 1,
    Wrong = 2,
}

/// One record of a snapshot. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum AudioSyncRecord {
    Pair(SyncedAudio) = 0,
    /// A recording, and the last video that it was compared with.
    Until(VideoId, VideoId) = 1,
}

/// Matches between recordings and videos.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct AudioSyncTables {
    /// Keyed by video and recording.
    pairs: Map<(VideoId, VideoId), SyncedAudio>,
    /// The same pairs by recording and video.
    by_recording: Set<(VideoId, VideoId)>,
    /// For each recording, the last video that it was compared with.
    until: Map<VideoId, VideoId>,
}

impl AudioSyncTables {
    /// The videos whose recordings differ in `after`.
    pub(crate) fn changed_videos(&self, after: &Self) -> Vec<VideoId> {
        let pairs = self.pairs.differing(&after.pairs).into_iter();
        pairs.map(|(_, pair)| pair.video).collect()
    }

    pub(crate) fn records(&self) -> impl Iterator<Item = AudioSyncRecord> {
        let pairs = self.pairs.values().copied().map(AudioSyncRecord::Pair);
        let until = self.until.iter();
        pairs.chain(until.map(|(recording, until)| AudioSyncRecord::Until(*recording, *until)))
    }

    pub(crate) fn load(&mut self, record: AudioSyncRecord) {
        match record {
            AudioSyncRecord::Pair(pair) => self.put(pair),
            AudioSyncRecord::Until(recording, until) => {
                self.until.insert(recording, until);
            }
        }
    }

    fn put(&mut self, pair: SyncedAudio) {
        self.by_recording.insert((pair.recording, pair.video));
        self.pairs.insert((pair.video, pair.recording), pair);
    }

    /// Pairs in which `id` is the video.
    pub(crate) fn of_video(&self, id: VideoId) -> impl Iterator<Item = &SyncedAudio> {
        let pairs = self.pairs.range((id, VideoId::LEAST)..);
        let own = pairs.take_while(move |((video, _), _)| *video == id);
        own.map(|(_, pair)| pair)
    }

    /// Pairs in which `id` is the recording.
    pub(crate) fn of_recording(&self, id: VideoId) -> impl Iterator<Item = &SyncedAudio> {
        let pairs = self.by_recording.range((id, VideoId::LEAST)..);
        let own = pairs.take_while(move |(recording, _)| *recording == id);
        own.filter_map(|(recording, video)| self.pairs.get(&(*video, *recording)))
    }
}

impl Catalog {
    /// All confirmed and possible matches, with the newest videos last.
    pub fn audio_matches(&self) -> impl Iterator<Item = &SyncedAudio> {
        let pairs = self.synced_audio.pairs.values();
        pairs.filter(|pair| self.is_offered(pair))
    }

    /// The matches in which `id` is the video or the recording.
    pub fn audio_matches_of(&self, id: VideoId) -> impl Iterator<Item = &SyncedAudio> {
        let as_video = self.synced_audio.of_video(id);
        let pairs = as_video.chain(self.synced_audio.of_recording(id));
        pairs.filter(|pair| self.is_offered(pair))
    }

    /// The recording that a video plays with.
    pub fn active_recording(&self, video: VideoId) -> Option<&SyncedAudio> {
        let mut pairs = self.synced_audio.of_video(video);
        pairs.find(|pair| pair.is_used && self.is_offered(pair))
    }

    pub fn synced_audio(&self, video: VideoId, recording: VideoId) -> Option<&SyncedAudio> {
        self.synced_audio.pairs.get(&(video, recording))
    }

    /// Whether a match is visible: it was not rejected, and neither file is in the trash. Restoring
    /// a file brings its matches back.
    fn is_offered(&self, pair: &SyncedAudio) -> bool {
        let is_there = |id| self.video(id).is_some();
        pair.state != SyncState::Wrong && is_there(pair.video) && is_there(pair.recording)
    }

    pub(crate) fn change_audio_sync(
        &mut self,
        context: &mut Context,
        command: AudioSyncCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            AudioSyncCommand::Found(command) => self.store_audio_matches(context, command),
            AudioSyncCommand::Settle(command) => self.decide_audio_match(context, command),
        }
    }

    fn store_audio_matches(
        &mut self,
        context: &mut Context,
        command: AudioMatches,
    ) -> Result<Reply, Rejection> {
        let AudioMatches {
            recording,
            until,
            matches,
        } = command;
        limits::at_most("the number of videos", count(matches.len()), count(AT_ONCE))?;
        let project = self.recording_or_refuse(recording)?.project;
        for found in matches {
            // One of the two may have been moved during the search.
            let is_elsewhere = self
                .video(found.video)
                .is_some_and(|video| video.project != project);
            if is_elsewhere && self.level.keeps_files_with_video() {
                continue;
            }

            let is_settled = self
                .synced_audio(found.video, recording)
                .is_some_and(|pair| {
                    pair.found_by == FoundBy::User || pair.state == SyncState::Wrong
                });
            if is_settled
                || self
                    .check_offset(found.video, recording, found.start_ns)
                    .is_err()
            {
                continue;
            }
            if self.level.ranks_audio_matches() {
                self.rank_audio_match(context, recording, found);
            } else {
                self.put_unranked_audio_match(context, recording, found);
            }
        }
        let newest = self.synced_audio.until.entry(recording).or_insert(until);
        *newest = until.max(*newest);
        Ok(Reply::Done)
    }

    fn decide_audio_match(
        &mut self,
        context: &mut Context,
        command: DecideAudioMatch,
    ) -> Result<Reply, Rejection> {
        let DecideAudioMatch {
            video,
            recording,
            start_ns,
            choice,
        } = command;
        let known = self.synced_audio(video, recording).copied();
        let Some(start) = start_ns.or_else(|| Some(known?.start_ns)) else {
            let audio = self.video_or_refuse(recording)?.filename;
            let footage = self.video_or_refuse(video)?.filename;
            return Err(Rejection::not_found(format!(
                "sync point for {audio:?} in {footage:?}; specify where the audio starts"
            )));
        };
        self.check_offset(video, recording, start)?;
        let is_moved = known.is_none_or(|pair| pair.start_ns != start);
        let pair = SyncedAudio {
            video,
            recording,
            start_ns: start,
            found_by: match known {
                Some(pair) if !is_moved => pair.found_by,
                _ => FoundBy::User,
            },
            state: match choice {
                Choice::Use | Choice::Keep => SyncState::Accepted,
                Choice::Wrong => SyncState::Wrong,
            },
            is_used: choice == Choice::Use,
            ..Default::default()
        };
        if known == Some(pair) {
            return Ok(Reply::Already);
        }
        let before = self.active_recording(video).copied();
        if pair.is_used {
            let others = self.synced_audio.of_video(video);
            let others: Vec<SyncedAudio> = others.filter(|pair| pair.is_used).copied().collect();
            for other in others {
                self.synced_audio.put(SyncedAudio {
                    is_used: false,
                    ..other
                });
            }
        }
        self.put_audio_match(context, pair, before);
        Ok(Reply::Done)
    }

    /// If `pair` needs a user's approval, only suggests it, and returns `true`.
    fn hold_for_approval(&mut self, context: &mut Context, pair: SyncedAudio) -> bool {
        if !self.needs_approval(pair.recording, pair.video) {
            return false;
        }
        let before = self.active_recording(pair.video).copied();
        if before.is_none_or(|it| it.recording != pair.recording) {
            let suggestion = SyncedAudio {
                state: SyncState::Doubtful,
                is_used: false,
                conflict: pair.conflict.or(Some(Conflict::Uploader)),
                ..pair
            };
            self.put_audio_match(context, suggestion, before);
        }
        true
    }

    /// Stores a match. `before` is the recording that the video played with until now.
    pub(crate) fn put_audio_match(
        &mut self,
        context: &mut Context,
        pair: SyncedAudio,
        before: Option<SyncedAudio>,
    ) {
        self.synced_audio.put(pair);
        // Report both files as changed, because the match can change the video's playback URL.
        context.wake(Effect::VideoChanged(pair.video));
        context.wake(Effect::VideoChanged(pair.recording));
        let key = |pair: &SyncedAudio| (pair.recording, pair.start_ns);
        if self.active_recording(pair.video).map(key) != before.as_ref().map(key) {
            self.rerender_proxies(context, pair.video, |preset| preset.synced_audio);
        }
    }

    /// Refuses an offset at which the recording and the video do not overlap.
    fn check_offset(
        &self,
        video: VideoId,
        recording: VideoId,
        start_ns: i64,
    ) -> Result<(), Rejection> {
        let footage = self.video_or_refuse(video)?;
        let audio = self.recording_or_refuse(recording)?;
        let is_audio = |video: &Video| video.probe.as_deref().is_none_or(Probe::is_audio);
        if is_audio(&footage) {
            return Err(Reason::NoVideoTrack(footage.filename).into());
        }
        let ends = i128::from(start_ns) + i128::from(duration_ns(&audio));
        if ends <= 0 || i128::from(start_ns) >= i128::from(duration_ns(&footage)) {
            return Err(Reason::NoOverlap(audio.filename).into());
        }
        let pairs = self.synced_audio.of_video(video);
        let others = pairs.filter(|pair| pair.recording != recording).count();
        limits::at_most(
            "the number of audio files synced to this video",
            count(others + 1),
            count(PER_VIDEO_MAX),
        )
    }

    fn recording_or_refuse(&self, id: VideoId) -> Result<Video, Rejection> {
        let video = self.video_or_refuse(id)?;
        match video.probe.as_deref() {
            Some(probe) if probe.is_audio() => Ok(video),
            _ => Err(Rejection::wrong_state(
                format!("the file {:?}", video.filename),
                "not an audio-only file, or has not been analysed yet",
            )),
        }
    }

    /// Reports a recording's videos as changed, so that viewers see that it was deleted or
    /// restored.
    pub(crate) fn wake_videos_of_recording(&self, context: &mut Context, recording: VideoId) {
        for pair in self.synced_audio.of_recording(recording) {
            context.wake(Effect::VideoChanged(pair.video));
        }
    }

    /// Removes the matches of a permanently deleted video or recording.
    pub(crate) fn forget_audio_matches(&mut self, id: VideoId) {
        let tables = &mut self.synced_audio;
        let pairs = tables.of_video(id).chain(tables.of_recording(id));
        let pairs: Vec<_> = pairs.map(|pair| (pair.video, pair.recording)).collect();
        for (video, recording) in pairs {
            tables.pairs.remove(&(video, recording));
            tables.by_recording.remove(&(recording, video));
        }
        tables.until.remove(&id);
    }
}

/// Duration of a video or recording.
fn duration_ns(video: &Video) -> u64 {
    let probe = video.probe.as_deref();
    probe.map_or(0, |probe| probe.video.duration_ns)
}
