//! Completes a probe with the roles of its audio tracks. Those of MP4 and MOV come from the index.

mod data;

use std::io::{self, Read as _};
use std::path::Path;

use container::audio_roles::{matroska, mxf};
use container::mp4::channels;
use container::mxf::HEAD_BYTES;
use container::programme::audio::Listing;
use protocol::failure::Failure;
use protocol::media::audio_roles::{AudioChoice, NO_SPEAKER};
use protocol::media::probe::{AudioTrack, Probe};

use super::scan::{Kind, Scan};
use crate::base::parser_log::{self, OrFallBack as _};
use crate::source::Input;
use crate::source::original::{Original, head};
use crate::source::sample_reader::unreadable;

/// Adds the roles to `probe`, which describes the file at `path`. `scan` is `None` if no demuxer
/// has read the file.
pub(super) fn add(path: &str, scan: Option<&Scan>, mut probe: Probe) -> Result<Probe, Failure> {
    probe.found.audio_choice = Some(AudioChoice::default());
    if let Some(scan) = scan.filter(|_| !probe.audio.is_empty()) {
        read_headers(Path::new(path), scan, &mut probe).map_err(|error| unreadable(&error))?;
    }
    for source in data::find(Input::new(path, &probe)) {
        let track = &mut probe.audio[usize::from(source.track)];
        track.role.data_channels.extend(source.channel);
    }
    let tracks = (0..).zip(&probe.audio);
    let warnings = tracks.filter_map(|(position, track)| track.data_warning(position));
    let warnings: Vec<String> = warnings.take(data::WARNINGS_MAX).collect();
    for warning in warnings {
        probe.warn(warning);
    }
    Ok(probe)
}

/// Tracks are matched by position, so a list of another length is ignored.
fn read_headers(path: &Path, scan: &Scan, probe: &mut Probe) -> io::Result<()> {
    let count = probe.audio.len();
    match probe.container.as_str() {
        "mkv" | "webm" if count > 1 => {
            let roles = matroska::roles(&head(path, HEAD_BYTES)?)
                .or_fall_back("Ignoring the roles of the audio tracks")
                .filter(|roles| roles.len() == count);
            for (track, role) in probe.audio.iter_mut().zip(roles.unwrap_or_default()) {
                track.role = role;
            }
        }
        "mxf" => {
            let labels = mxf::labels(&head(path, HEAD_BYTES)?, &mut parser_log::skipped)
                .filter(|labels| labels.len() == count);
            for (track, labels) in probe.audio.iter_mut().zip(labels.unwrap_or_default()) {
                label(track, &labels);
            }
        }
        "ts" if count > 1 => {
            // A rewrite depends on the whole file.
            let limit_bytes = if scan.is_rewritten {
                u64::MAX
            } else {
                HEAD_BYTES
            };
            let listed = Listing::read(
                Original::open(path)?.take(limit_bytes),
                scan.is_rewritten,
                &mut parser_log::skipped,
            )?
            .audio;
            for (track, stream) in probe.audio.iter_mut().zip(scan.of_kind(Kind::Audio)) {
                let found = listed
                    .iter()
                    .find(|it| stream.number == Some(it.pid.into()));
                track.role.purpose = found.map(|it| it.purpose).unwrap_or_default();
            }
        }
        _ => {}
    }
    Ok(())
}

fn label(track: &mut AudioTrack, labels: &mxf::Labels) {
    track.role.purpose = labels.purpose;
    match labels.speakers.as_slice() {
        speakers if speakers.len() != usize::from(track.channels) => {}
        [speaker] => track.role.speaker = (*speaker != NO_SPEAKER).then(|| (*speaker).to_owned()),
        speakers => {
            if let Some(layout) = channels::named(speakers) {
                track.layout = layout;
            }
        }
    }
}
