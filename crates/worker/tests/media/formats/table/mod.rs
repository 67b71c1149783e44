//! The table of test videos: name, generating command and expected probe result.
//!
//! `out` runs ffmpeg with the given arguments and writes the video. `ff` takes an explicit output
//! file.

mod audio;
mod containers;
mod reports;
mod video;

use self::audio::AUDIO;
use self::containers::{CONTAINERS, EDITS, RECORDINGS, TIMECODES, TRACKS};
use self::reports::{BROADCASTS, EXPORTS, RECORDERS};
use self::video::{CODECS, COLOURS, RATES, SHAPES};
use super::sample::TestVideo;

/// All test videos, grouped by the feature they cover.
pub(crate) fn test_videos() -> Vec<TestVideo> {
    let groups: [&[Row]; 13] = [
        COLOURS, TRACKS, EDITS, TIMECODES, RECORDINGS, AUDIO, CODECS, CONTAINERS, RATES, SHAPES,
        BROADCASTS, RECORDERS, EXPORTS,
    ];
    let rows = groups.into_iter().flatten();
    rows.map(|(core, name, make, expect)| TestVideo {
        core: *core,
        ..TestVideo::new(name, make, expect)
    })
    .collect()
}

/// One test video: whether it is part of every `make test`, its name, its command and its expected
/// probe result.
type Row = (bool, &'static str, &'static str, &'static str);
