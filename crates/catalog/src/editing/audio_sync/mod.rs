//! Pure: audio sync, which pairs separately recorded audio with its videos.
//!
//! The leader finds pairs by timecode and by waveform. Users confirm uncertain matches and correct
//! wrong ones.

pub mod search;
pub mod timecode;

use std::collections::{BTreeMap, BTreeSet};

use bincode::{Decode, Encode};
use protocol::id::VideoId;
use protocol::media::probe::Probe;

use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};

/// Maximum number of videos in one command from the leader.
pub const AT_ONCE: usize = 200;
/// Maximum number of recordings paired with one video.
const PER_VIDEO_MAX: usize = 64;

/// A confirmed or possible match between an audio recording and a video.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct SyncedSound {
    pub video: VideoId,
    pub recording: VideoId,
    /// Where the recording begins on the timeline of the video; negative if it began first.
    pub start_ns: i64,
    pub found_by: FoundBy,
    pub state: SoundState,
    /// Whether the video plays with this recording. A video uses at most one.
    pub is_used: bool,
}

/// How the offset of a recording was determined. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[repr(u8)]
pub enum FoundBy {
    Timecode = 0,
    /// Synced by waveform: the camera's audio matches the recording.
    Listening = 1,
    Person = 2,
}

/// Whether a recording belongs to a video. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[repr(u8)]
pub enum SoundState {
    /// Uncertain, so a user has to confirm it.
    Doubtful = 0,
    Right = 1,
    /// A user has rejected the match.
    Wrong = 2,
}

/// Changes to audio sync. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[repr(u8)]
pub enum SyncedSoundCommand {
    /// The leader has searched for the videos that match a recording.
    Found(FoundSound) = 0,
    /// A user has confirmed, corrected or rejected a match.
    Settle(SettleSound) = 1,
}

/// The matches found so far for a recording.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct FoundSound {
    pub recording: VideoId,
    /// All videos up to this id have been compared with the recording.
    pub until: VideoId,
    pub places: Vec<SoundPlace>,
}

/// A matching video, and the recording's offset in it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct SoundPlace {
    pub video: VideoId,
    pub start_ns: i64,
    pub found_by: FoundBy,
    pub is_sure: bool,
}

/// Confirms, corrects or rejects the match between a recording and a video.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct SettleSound {
    pub video: VideoId,
    pub recording: VideoId,
    /// `None` keeps the detected offset.
    pub start_ns: Option<i64>,
    pub choice: Choice,
}

/// A user's decision about a match. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[repr(u8)]
pub enum Choice {
    /// The match is correct, and the video plays with the recording.
    Use = 0,
    /// The match is correct, but the video plays with the camera's audio.
    Keep = 1,
    Wrong = 2,
}

/// One record of a snapshot. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[repr(u8)]
pub enum SyncedSoundRecord {
    Pair(SyncedSound) = 0,
    /// A recording, and the last video that it was compared with.
    Until(VideoId, VideoId) = 1,
}

/// Matches between recordings and videos.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct SyncedSoundTables {
    /// Keyed by video and recording.
    pairs: BTreeMap<(VideoId, VideoId), SyncedSound>,
    /// The same pairs by recording and video.
    by_recording: BTreeSet<(VideoId, VideoId)>,
    /// For each recording, the last video that it was compared with.
    until: BTreeMap<VideoId, VideoId>,
}

impl SyncedSoundTables {
    pub(crate) fn records(&self) -> impl Iterator<Item = SyncedSoundRecord> {
        let pairs = self.pairs.values().copied().map(SyncedSoundRecord::Pair);
        let until = self.until.iter();
        pairs.chain(until.map(|(recording, until)| SyncedSoundRecord::Until(*recording, *until)))
    }

    pub(crate) fn load(&mut self, record: SyncedSoundRecord) {
        match record {
            SyncedSoundRecord::Pair(pair) => self.put(pair),
            SyncedSoundRecord::Until(recording, until) => {
                self.until.insert(recording, until);
            }
        }
    }

    fn put(&mut self, pair: SyncedSound) {
        self.by_recording.insert((pair.recording, pair.video));
        self.pairs.insert((pair.video, pair.recording), pair);
    }

    /// Pairs in which `id` is the video.
    fn of_video(&self, id: VideoId) -> impl Iterator<Item = &SyncedSound> {
        let pairs = self.pairs.range((id, VideoId::LEAST)..);
        let own = pairs.take_while(move |((video, _), _)| *video == id);
        own.map(|(_, pair)| pair)
    }

    /// Pairs in which `id` is the recording.
    fn of_recording(&self, id: VideoId) -> impl Iterator<Item = &SyncedSound> {
        let pairs = self.by_recording.range((id, VideoId::LEAST)..);
        let own = pairs.take_while(move |(recording, _)| *recording == id);
        own.filter_map(|(recording, video)| self.pairs.get(&(*video, *recording)))
    }
}

impl Catalog {
    /// All confirmed and possible matches, with the newest videos last.
    pub fn synced_sounds(&self) -> impl Iterator<Item = &SyncedSound> {
        let pairs = self.synced_sound.pairs.values();
        pairs.filter(|pair| self.is_offered(pair))
    }

    /// The matches in which `id` is the video or the recording.
    pub fn synced_sounds_of(&self, id: VideoId) -> impl Iterator<Item = &SyncedSound> {
        let as_video = self.synced_sound.of_video(id);
        let pairs = as_video.chain(self.synced_sound.of_recording(id));
        pairs.filter(|pair| self.is_offered(pair))
    }

    /// The recording that a video plays with.
    pub fn used_sound(&self, video: VideoId) -> Option<&SyncedSound> {
        let mut pairs = self.synced_sound.of_video(video);
        pairs.find(|pair| pair.is_used && self.is_offered(pair))
    }

    pub fn synced_sound(&self, video: VideoId, recording: VideoId) -> Option<&SyncedSound> {
        self.synced_sound.pairs.get(&(video, recording))
    }

    /// Whether a match is visible: it was not rejected, and neither file is in the trash. Restoring
    /// a file brings its matches back.
    fn is_offered(&self, pair: &SyncedSound) -> bool {
        let is_there = |id| self.video(id).is_some();
        pair.state != SoundState::Wrong && is_there(pair.video) && is_there(pair.recording)
    }

    pub(crate) fn change_synced_sound(
        &mut self,
        context: &mut Context,
        command: SyncedSoundCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            SyncedSoundCommand::Found(command) => self.sound_found(context, command),
            SyncedSoundCommand::Settle(command) => self.settle_sound(context, command),
        }
    }

    fn sound_found(
        &mut self,
        context: &mut Context,
        command: FoundSound,
    ) -> Result<Reply, Rejection> {
        let FoundSound {
            recording,
            until,
            places,
        } = command;
        limits::at_most("the number of videos", count(places.len()), count(AT_ONCE))?;
        self.recording_or_refuse(recording)?;
        for place in places {
            let is_settled = self
                .synced_sound(place.video, recording)
                .is_some_and(|pair| {
                    pair.found_by == FoundBy::Person || pair.state == SoundState::Wrong
                });
            if is_settled
                || self
                    .check_place(place.video, recording, place.start_ns)
                    .is_err()
            {
                continue;
            }
            let state = if place.is_sure {
                SoundState::Right
            } else {
                SoundState::Doubtful
            };
            let before = self.used_sound(place.video).copied();
            let has_other = |pair: &SyncedSound| pair.is_used && pair.recording != recording;
            let is_free = !self.synced_sound.of_video(place.video).any(has_other);
            self.put_sound(
                context,
                SyncedSound {
                    video: place.video,
                    recording,
                    start_ns: place.start_ns,
                    found_by: place.found_by,
                    state,
                    is_used: place.is_sure && is_free,
                },
                before,
            );
        }
        let newest = self.synced_sound.until.entry(recording).or_insert(until);
        *newest = until.max(*newest);
        Ok(Reply::Done)
    }

    fn settle_sound(
        &mut self,
        context: &mut Context,
        command: SettleSound,
    ) -> Result<Reply, Rejection> {
        let SettleSound {
            video,
            recording,
            start_ns,
            choice,
        } = command;
        let known = self.synced_sound(video, recording).copied();
        let Some(start) = start_ns.or_else(|| Some(known?.start_ns)) else {
            let sound = self.video_or_refuse(recording)?.filename;
            let pictures = self.video_or_refuse(video)?.filename;
            return Err(Rejection::NotFound {
                what: format!("place of {sound:?} in {pictures:?}; say where it begins"),
            });
        };
        self.check_place(video, recording, start)?;
        let is_moved = known.is_none_or(|pair| pair.start_ns != start);
        let pair = SyncedSound {
            video,
            recording,
            start_ns: start,
            found_by: match known {
                Some(pair) if !is_moved => pair.found_by,
                _ => FoundBy::Person,
            },
            state: match choice {
                Choice::Use | Choice::Keep => SoundState::Right,
                Choice::Wrong => SoundState::Wrong,
            },
            is_used: choice == Choice::Use,
        };
        if known == Some(pair) {
            return Ok(Reply::Already);
        }
        let before = self.used_sound(video).copied();
        if pair.is_used {
            let others = self.synced_sound.of_video(video);
            let others: Vec<SyncedSound> = others.filter(|pair| pair.is_used).copied().collect();
            for other in others {
                self.synced_sound.put(SyncedSound {
                    is_used: false,
                    ..other
                });
            }
        }
        self.put_sound(context, pair, before);
        Ok(Reply::Done)
    }

    /// Stores a match. `before` is the recording that the video played with until now.
    fn put_sound(&mut self, context: &mut Context, pair: SyncedSound, before: Option<SyncedSound>) {
        self.synced_sound.put(pair);
        // The video's playback URL changes.
        context.wake(Effect::VideoChanged(pair.video));
        context.wake(Effect::VideoChanged(pair.recording));
        let place = |pair: &SyncedSound| (pair.recording, pair.start_ns);
        if self.used_sound(pair.video).map(place) != before.as_ref().map(place) {
            self.renew_sound_of_proxies(context, pair.video);
        }
    }

    /// Refuses an offset at which the recording and the video do not overlap.
    fn check_place(
        &self,
        video: VideoId,
        recording: VideoId,
        start_ns: i64,
    ) -> Result<(), Rejection> {
        let refused = |what: String, state: &str| Rejection::WrongState {
            what,
            state: state.to_owned(),
        };
        let pictures = self.video_or_refuse(video)?;
        let sound = self.recording_or_refuse(recording)?;
        let is_sound = |video: &Video| video.probe.as_deref().is_none_or(Probe::is_sound);
        if is_sound(&pictures) {
            return Err(refused(
                format!("{:?}", pictures.filename),
                "without pictures",
            ));
        }
        let ends = i128::from(start_ns) + i128::from(duration_ns(&sound));
        if ends <= 0 || i128::from(start_ns) >= i128::from(duration_ns(&pictures)) {
            return Err(refused(
                format!("{:?}", sound.filename),
                "over before the video begins, or begins after its end",
            ));
        }
        let pairs = self.synced_sound.of_video(video);
        let others = pairs.filter(|pair| pair.recording != recording).count();
        limits::at_most(
            "the number of recordings for a video",
            count(others + 1),
            count(PER_VIDEO_MAX),
        )
    }

    fn recording_or_refuse(&self, id: VideoId) -> Result<Video, Rejection> {
        let video = self.video_or_refuse(id)?;
        match video.probe.as_deref() {
            Some(probe) if probe.is_sound() => Ok(video),
            _ => Err(Rejection::WrongState {
                what: format!("{:?}", video.filename),
                state: "no recording with only sound".to_owned(),
            }),
        }
    }

    /// Reports a recording's videos as changed, so that viewers see that it was deleted or
    /// restored.
    pub(crate) fn wake_videos_of_sound(&self, context: &mut Context, recording: VideoId) {
        for pair in self.synced_sound.of_recording(recording) {
            context.wake(Effect::VideoChanged(pair.video));
        }
    }

    /// Removes the matches of a permanently deleted video or recording.
    pub(crate) fn forget_synced_sound(&mut self, id: VideoId) {
        let tables = &mut self.synced_sound;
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
