//! The table of films: a name, the command that makes it, and the facts that the probe must find.
//!
//! `out` runs ffmpeg with these arguments and writes the film; `ff` names its own output.

mod audio;
mod containers;
mod video;

use self::audio::SOUNDS;
use self::containers::{CONTAINERS, EDITS, RECORDINGS, TIMECODES, TRACKS};
use self::video::{CODECS, COLOURS, RATES, SHAPES};
use super::sample::Film;

/// Every film, grouped by what is special about it.
pub(crate) fn films() -> Vec<Film> {
    let groups: [&[Row]; 10] = [
        COLOURS, TRACKS, EDITS, TIMECODES, RECORDINGS, SOUNDS, CODECS, CONTAINERS, RATES, SHAPES,
    ];
    let rows = groups.into_iter().flatten();
    rows.map(|(core, name, make, expect)| Film {
        core: *core,
        ..Film::new(name, make, expect)
    })
    .collect()
}

/// Whether it is part of every `make test`, name, command, expected facts.
type Row = (bool, &'static str, &'static str, &'static str);
