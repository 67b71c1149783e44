//! Pure: finds the waveforms of a generation, and joins those that were rendered in pieces.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;

use protocol::job::Unit;
use protocol::media::manifest::{Manifest, PeakLevel, Peaks};
use protocol::media::waveform::{self, HEADER_BYTES};

/// The waveform of a whole audio rendition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Waveform {
    /// Name of its file in the generation's folder.
    pub name: String,
    /// Name of the audio rendition.
    pub track: String,
    pub sample_rate: u32,
    pub channels: u16,
    /// The zoom levels, coarsest first.
    pub levels: Vec<PeakLevel>,
    /// The files that it is joined from, in order. Empty if a worker wrote the whole file.
    pub parts: Vec<Peaks>,
}

/// Lists the waveforms; none until `manifests` has the last audio piece. It must then have all
/// earlier audio pieces too.
pub fn list(manifests: &BTreeMap<Unit, Manifest>) -> Vec<Waveform> {
    let describe = |last: &Peaks| {
        // Units are ordered by piece number.
        let earlier = manifests.values().flat_map(|piece| &piece.partial_peaks);
        let earlier = earlier.filter(|part| part.track == last.track);
        let mut parts: Vec<Peaks> = earlier.cloned().collect();
        let (name, levels) = if parts.is_empty() {
            (last.object.name.clone(), last.levels.clone())
        } else {
            parts.push(last.clone());
            let finest = parts.iter().filter_map(|part| part.levels.last());
            let buckets = finest.fold(0, |sum, level| level.buckets.saturating_add(sum));
            let samples = last.levels.last().map_or(0, |it| it.samples_per_bucket);
            let levels = waveform::levels(samples, buckets, last.channels);
            (format!("{}/peaks.dat", last.track), levels)
        };
        Waveform {
            name,
            track: last.track.clone(),
            sample_rate: last.sample_rate,
            channels: last.channels,
            levels,
            parts,
        }
    };
    let last = manifests.values().flat_map(|piece| &piece.peaks);
    last.map(describe).collect()
}

impl Waveform {
    /// Builds the file from the contents of [`Self::parts`]; `None` if they don't match their
    /// manifests.
    pub fn join(&self, files: &[impl AsRef<[u8]>]) -> Option<Vec<u8>> {
        let mut finest = Vec::new();
        for (part, file) in self.parts.iter().zip(files) {
            let offset = usize::try_from(part.levels.last()?.offset).ok()?;
            finest.extend_from_slice(file.as_ref().get(offset.checked_add(HEADER_BYTES)?..)?);
        }
        let samples = self.levels.last()?.samples_per_bucket;
        let (file, levels) = waveform::file(&finest, samples, self.sample_rate, self.channels);
        (levels == self.levels).then_some(file)
    }
}
