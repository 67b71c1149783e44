//! Pure: recognises the files of a take that an audio recorder wrote as one file per track.
//!
//! Their names and their Broadcast Wave metadata must both agree, because the versions and languages
//! of a mix also have the same time reference and length.

use crate::media::probe::Probe;

/// The name of a WAV file that ends with a track, such as `ZOOM0001_Tr1.WAV`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TrackName<'a> {
    /// The path before the track, which all files of the take share.
    pub take: &'a str,
    pub track: &'a str,
}

impl<'a> TrackName<'a> {
    pub fn of(path: &'a str) -> Option<Self> {
        let (stem, extension) = path.rsplit_once('.')?;
        if !extension.eq_ignore_ascii_case("wav") {
            return None;
        }
        let mut starts = stem.match_indices(['_', '-', '.', 'S']);
        starts.find_map(|(at, found)| {
            // Tascam appends the track to the take's number, without a separator.
            let is_tascam = found == "S" && stem[..at].ends_with(|c: char| c.is_ascii_digit());
            let (take, track) = stem.split_at(if is_tascam { at } else { at + 1 });
            ((is_tascam || found != "S") && is_track(track)).then_some(Self { take, track })
        })
    }

    /// The speaker that a mono file is named after, as in `Music.L.wav` or `T001_TrR.WAV`.
    pub fn speaker(self) -> Option<&'static str> {
        speaker(self.track)
    }

    /// The sort key within a take. Shorter names come first, so that track 2 is before track 10.
    pub const fn order(self) -> (usize, &'a str) {
        (self.track.len(), self.track)
    }
}

fn speaker(track: &str) -> Option<&'static str> {
    let name = track.strip_prefix("Tr").unwrap_or(track);
    let mut speakers = ["L", "R", "C", "LFE", "Ls", "Rs"].into_iter();
    speakers.find(|speaker| speaker.eq_ignore_ascii_case(name))
}

fn is_track(text: &str) -> bool {
    const NUMBERED: [&str; 8] = ["", "a", "ch", "s", "tr", "track", "trk", "x"];
    const NAMED: [&str; 5] = ["lr", "trl_r", "trlr", "trmic", "trms"];
    if speaker(text).is_some() {
        return true;
    }
    let text = text.to_ascii_lowercase();
    // Zoom names a linked pair of inputs `Tr1_2`.
    let is_number = |c: char| c.is_ascii_digit() || (c == '_' && text.starts_with("tr"));
    let name = text.trim_end_matches(is_number);
    // Longer plain numbers count takes.
    let digits_max = if name == "tr" { 5 } else { 2 };
    NAMED.contains(&text.as_str())
        || (NUMBERED.contains(&name) && (1..=digits_max).contains(&(text.len() - name.len())))
}

/// Hashes what the files of a take have in common; `None` unless `probe` is of a mono or stereo
/// Broadcast Wave file.
pub fn fingerprint(probe: &Probe) -> Option<u64> {
    let (track, recording) = (probe.audio.first()?, &probe.found.recording);
    let channels = probe.audio.iter().map(|track| u32::from(track.channels));
    let has_time = recording.first_sample.is_some() || recording.at.is_some();
    if probe.container != "wav" || track.codec != "pcm" || channels.sum::<u32>() > 2 || !has_time {
        return None;
    }
    let numbers = [
        recording.first_sample.unwrap_or(0),
        track.duration_ns,
        track.sample_rate.into(),
        track.sample_bits.into(),
    ];
    let mut hasher = blake3::Hasher::new();
    hasher.update(numbers.map(u64::to_le_bytes).as_flattened());
    for text in [&recording.at, &recording.scene, &recording.take] {
        hasher.update(text.as_deref().unwrap_or_default().as_bytes());
        hasher.update(&[0]);
    }
    let mut hash = [0; 8];
    hasher.finalize_xof().fill(&mut hash);
    Some(u64::from_le_bytes(hash))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_track_is_found_in_the_names_of_recorders() {
        for (take, track) in [
            ("ZOOM0001/ZOOM0001_", "Tr1"),
            ("12A-T001_", "TrL_R"),
            ("12A-T001_", "Tr1_2"),
            ("Día_1/12_S1_", "10"),
            ("TASCAM_0001", "S12"),
            ("TASCAM_0001_", "S1"),
            ("12A_03.", "A1"),
            ("Music.", "LFE"),
        ] {
            let path = format!("{take}{track}.WAV");
            assert_eq!(TrackName::of(&path), Some(TrackName { take, track }));
        }
        for path in ["12A-003.WAV", "mix_v2.wav", "VOICES1.wav", "T01_1.mp3"] {
            assert_eq!(TrackName::of(path), None, "{path}");
        }
    }
}
