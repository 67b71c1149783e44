//! Pure: assigns audio channels to the tracks of FCP 7 XML, which have one channel each.
//!
//! Premiere joins two adjacent tracks into a stereo track, and reads both channels for every clip on
//! it. A mono clip would play on one side only, so mono and stereo never share a track.

use super::Event;

/// Maximum number of audio tracks in a sequence.
pub(super) const TRACKS_MAX: usize = 64;

/// The audio tracks of a sequence, or of a clip in a bin.
#[derive(Debug, Default)]
pub(super) struct AudioTracks {
    pub(super) tracks: Vec<AudioTrack>,
    /// Whether channels were left out because of [`TRACKS_MAX`].
    pub(super) is_truncated: bool,
}

#[derive(Debug)]
pub(super) struct AudioTrack {
    pub(super) side: Side,
    /// Whether the track plays separate recordings instead of the events' own files.
    pub(super) is_recorded: bool,
    /// The one-based channel that each event has on this track.
    pub(super) channels: Vec<Option<u64>>,
}

/// The position of a channel in its file's audio track.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Side {
    /// Also each channel of a track with more than two.
    Mono,
    Left,
    Right,
}

impl AudioTracks {
    /// The tracks for the events' own files.
    pub(super) fn of(events: &[Event<'_>]) -> Self {
        let files = events.iter().map(|event| event.named.source.audio.clone());

        let mut tracks = Self::default();
        tracks.add(&files.collect::<Vec<_>>(), false);
        tracks
    }

    /// The tracks for the events' own files, followed by those for their recordings.
    pub(super) fn with_recordings(events: &[Event<'_>]) -> Self {
        let recordings = events.iter().map(|event| {
            let recording = event.recording().into_iter();
            let files = recording.flat_map(|(recording, _)| &recording.files);
            files.flat_map(|file| &file.audio).copied().collect()
        });

        let mut tracks = Self::of(events);
        tracks.add(&recordings.collect::<Vec<Vec<u16>>>(), true);
        tracks
    }

    pub(super) fn has_stereo(&self) -> bool {
        self.tracks.iter().any(|track| track.side != Side::Mono)
    }

    /// Puts each channel on the first free track of its kind. `events` has the number of channels in
    /// each audio track of each event.
    fn add(&mut self, events: &[Vec<u16>], is_recorded: bool) {
        for (event, audio) in events.iter().enumerate() {
            for (side, channel) in sides(audio).zip(1..) {
                let free = self.tracks.iter_mut().find(|track| {
                    track.side == side
                        && track.is_recorded == is_recorded
                        && track.channels[event].is_none()
                });
                if let Some(track) = free {
                    track.channels[event] = Some(channel);
                    continue;
                }

                let needed = if side == Side::Left { 2 } else { 1 };
                if self.tracks.len() + needed > TRACKS_MAX {
                    self.is_truncated = true;
                    break;
                }

                let mut channels = vec![None; events.len()];
                channels[event] = Some(channel);
                self.tracks.push(AudioTrack {
                    side,
                    is_recorded,
                    channels,
                });
            }
        }
    }
}

fn sides(audio: &[u16]) -> impl Iterator<Item = Side> {
    audio.iter().flat_map(|&count| {
        (0..count).map(move |channel| match (count, channel) {
            (2, 0) => Side::Left,
            (2, _) => Side::Right,
            _ => Side::Mono,
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mono_and_stereo_never_share_a_track() {
        let mut audio = AudioTracks::default();
        audio.add(&[vec![1], vec![2, 1], vec![1, 2]], false);

        let tracks = audio.tracks.into_iter();
        let tracks: Vec<_> = tracks.map(|track| (track.side, track.channels)).collect();
        let expected = [
            (Side::Mono, vec![Some(1), Some(3), Some(1)]),
            (Side::Left, vec![None, Some(1), Some(2)]),
            (Side::Right, vec![None, Some(2), Some(3)]),
        ];
        assert_eq!(tracks, expected);
    }

    #[test]
    fn the_limit_never_splits_a_stereo_pair() {
        for (mono, expected) in [(62, (64, false)), (63, (63, true))] {
            let mut audio = AudioTracks::default();
            audio.add(&[vec![mono, 2]], false);
            assert_eq!((audio.tracks.len(), audio.is_truncated), expected);
        }
    }
}
