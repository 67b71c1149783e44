//! Samples for audio sync.

use catalog::Command;
use catalog::editing::audio_sync::{
    AudioMatch, AudioMatches, AudioSyncCommand, AudioSyncRecord, Choice, DecideAudioMatch, FoundBy,
    SyncState, SyncedAudio,
};
use catalog::snapshot::Record;
use testkit::world::video_id;

pub(super) fn commands() -> Vec<Command> {
    let found = AudioSyncCommand::Found(AudioMatches {
        recording: video_id(4),
        until: video_id(5),
        matches: vec![AudioMatch {
            video: video_id(3),
            start_ns: -1_500_000_000,
            found_by: FoundBy::Waveform,
            is_sure: true,
            conflict: None,
        }],
    });
    let settle = AudioSyncCommand::Settle(DecideAudioMatch {
        video: video_id(3),
        recording: video_id(4),
        start_ns: Some(40_000_000),
        choice: Choice::Keep,
    });
    let commands = [found, settle].into_iter();
    commands.map(Command::SyncedAudio).collect()
}

pub(super) const fn name_of(command: &AudioSyncCommand) -> &'static str {
    match command {
        AudioSyncCommand::Found(_) => "synced_sound_found",
        AudioSyncCommand::Settle(_) => "synced_sound_settle",
    }
}

pub(super) fn records() -> Vec<(&'static str, Record)> {
    let pair = AudioSyncRecord::Pair(SyncedAudio {
        video: video_id(3),
        recording: video_id(4),
        start_ns: -1_500_000_000,
        found_by: FoundBy::User,
        state: SyncState::Wrong,
        ..Default::default()
    });
    let until = AudioSyncRecord::Until(video_id(4), video_id(5));
    vec![
        ("synced_sound", Record::SyncedAudio(pair)),
        ("synced_sound_until", Record::SyncedAudio(until)),
    ]
}
