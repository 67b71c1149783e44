//! Warns about the audio tracks of a transport stream that tsdemux doesn't expose.

use std::io::Read as _;
use std::path::Path;

use protocol::failure::Failure;

use super::notices::Notices;
use super::scan::Scan;
use crate::container::programme::audio::ListedAudio;
use crate::input::original::Original;
use crate::input::sample_reader::unreadable;

/// How much of a file is searched for packets of each track.
const HEAD_BYTES: u64 = 8 << 20;

/// Compares the programme table of the transport stream at `path` with the streams in `scan`.
pub(super) fn warn(path: &Path, scan: &Scan, notices: &mut Notices) -> Result<(), Failure> {
    // A rewrite depends on the whole file.
    let limit_bytes = if scan.is_rewritten {
        u64::MAX
    } else {
        HEAD_BYTES
    };
    let file = Original::open(path).map_err(|error| unreadable(&error))?;
    let listed = ListedAudio::read(file.take(limit_bytes), scan.is_rewritten);
    for ListedAudio { pid, is_certain } in listed.map_err(|error| unreadable(&error))? {
        if scan.streams.iter().all(|it| it.number != Some(pid.into())) {
            notices.warn(if is_certain {
                "An audio track was skipped because its codec is not supported in transport streams."
            } else {
                "A track in an unknown format was skipped. It may contain audio."
            });
        }
    }
    Ok(())
}
