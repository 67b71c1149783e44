//! Adds to a probe result whether its file is joined with others, or could be.

use container::join::ts::{END_BYTES, Edges};
use protocol::media::probe::{Ends, Probe};
use protocol::worker::Request;

use crate::source::original::Original;

/// Completes the result of probing `request`.
pub(crate) fn complete_probe(request: &Request, mut probe: Probe) -> Probe {
    let parts = request.parts.len();
    if parts > 0 {
        probe.found.parts = u32::try_from(parts).unwrap_or(u32::MAX);
        probe.notices.push(format!(
            "This video was recorded in {} files, which are played as one.",
            parts + 1
        ));
    } else if !probe.is_audio() && matches!(&*probe.container, "ts" | "mp4" | "mov" | "mxf") {
        let is_ts = probe.container == "ts";
        probe.found.ends = Some(Ends {
            format: format_hash(&probe),
            timestamps: is_ts.then(|| timestamps(&request.input)).flatten(),
        });
    }
    probe
}

/// Hashes the properties that all files of a recording have in common.
fn format_hash(probe: &Probe) -> u64 {
    let video = &probe.video;
    let numbers = [
        video.coded.width,
        video.coded.height,
        video.frame_rate.num(),
        video.frame_rate.den(),
        video.bit_depth.into(),
        video.rotation.into(),
    ];
    let mut hasher = blake3::Hasher::new();
    hasher.update(format!("{} {} {}", probe.container, video.codec, video.chroma).as_bytes());
    hasher.update(numbers.map(u32::to_le_bytes).as_flattened());
    for track in &probe.audio {
        let text = format!(" {} {} {}", track.codec, track.channels, track.sample_rate);
        hasher.update(text.as_bytes());
    }
    let mut hash = [0; 8];
    hasher.finalize_xof().fill(&mut hash);
    u64::from_le_bytes(hash)
}

/// The first and last timestamps of a transport stream; `None` while its end is still uploading.
fn timestamps(path: &str) -> Option<(u64, u64)> {
    let mut file = Original::open(path).ok()?;
    let size_bytes = file.size_bytes();
    if !file.has(size_bytes.saturating_sub(END_BYTES)..size_bytes) {
        return None;
    }
    Edges::read(&mut file).ok()??.timestamps()
}
