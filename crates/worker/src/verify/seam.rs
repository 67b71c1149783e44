//! Verifies the seam between the encoded and the copied frames of a subclip.
//!
//! Once the file is written, the frames around the seam are decoded and compared with the source.

use std::os::unix::fs::FileExt;

use container::mp4::cut::Seam;
use container::mp4::movie::Track;
use container::mp4::samples::Sample;
use protocol::failure::Failure;

use super::verify::mismatch;
use crate::base::pipeline::internal;
use crate::decode::fingerprint::Fingerprint;
use crate::verify::frame_check;

/// Number of copied frames to check: the keyframe and the frames displayed right after it.
const FRAMES_AFTER: usize = 5;
/// Largest coded frame that is read.
const FRAME_MAX_BYTES: u32 = 64 << 20;

/// Fingerprints of the frames that the file must contain around its seam.
#[derive(Debug)]
pub(super) struct SeamCheck {
    /// Every encoded frame, in presentation order.
    head: Vec<Fingerprint>,
    /// The first copied frames, in presentation order.
    body: Vec<Fingerprint>,
}

/// Fingerprints of the first frames after `seam`, decoded from the source.
pub(super) fn frames_after(
    video: &Track<'_>,
    seam: &Seam,
    source: &impl FileExt,
) -> Result<Vec<Fingerprint>, Failure> {
    let avcc = avcc(video)?;
    let (first, last) = seam.samples;
    let samples = video
        .samples
        .iter()
        .take(last)
        .skip(first)
        .take(FRAMES_AFTER);
    let samples = samples.map(|sample| read(&sample, source));
    let samples = samples.collect::<Result<Vec<_>, Failure>>()?;
    frame_check::decode(&avcc, samples)
}

impl SeamCheck {
    /// `head` has the fingerprints of the encoded frames, and `body` is the result of
    /// [`frames_after`].
    pub(super) const fn of(head: Vec<Fingerprint>, body: Vec<Fingerprint>) -> Self {
        Self { head, body }
    }

    /// Decodes the frames around the seam from the written `file`: its first frame, the last GOP
    /// that was encoded, and the first frames that were copied.
    pub(super) fn check(&self, video: &Track<'_>, file: &impl FileExt) -> Result<(), Failure> {
        let samples: Vec<Sample> = video.samples.iter().collect();
        let seam = self.head.len();
        let Some((head, body)) = samples.split_at_checked(seam) else {
            return Err(mismatch(&format!("it has only {} frames", samples.len())));
        };
        let last_gop = head.iter().rposition(|sample| sample.sync).unwrap_or(0);
        let copied = body.iter().take(self.body.len());
        let first = head.iter().take(1.min(last_gop));
        let around: Vec<Sample> = first
            .chain(&head[last_gop..])
            .chain(copied)
            .copied()
            .collect();
        let coded = around.iter().map(|sample| read(sample, file));
        let coded = coded.collect::<Result<Vec<_>, Failure>>()?;
        let shown = frame_check::decode(&avcc(video)?, coded)?;
        // All encoded frames are displayed before the copied ones.
        let mut presentation_order: Vec<(i64, usize)> = head
            .iter()
            .enumerate()
            .map(|(number, sample)| (sample.time, number))
            .collect();
        presentation_order.sort_unstable();
        let rank = |number: usize| {
            presentation_order
                .iter()
                .position(|(_, other)| *other == number)
        };
        let mut expected: Vec<usize> = (0..1.min(last_gop))
            .chain(last_gop..seam)
            .filter_map(rank)
            .collect();
        expected.sort_unstable();
        let expected: Vec<&Fingerprint> = expected
            .iter()
            .filter_map(|position| self.head.get(*position))
            .chain(&self.body)
            .collect();
        if shown.len() != expected.len() {
            return Err(mismatch(&format!(
                "only {} of the {} frames around the splice point can be decoded",
                shown.len(),
                expected.len()
            )));
        }
        let mut pairs = shown.iter().zip(&expected);
        match pairs.position(|(shown, expected)| !shown.is_similar_to(expected)) {
            Some(position) => Err(mismatch(&format!(
                "frame {position} of the {} around the splice point does not match",
                expected.len()
            ))),
            None => Ok(()),
        }
    }
}

fn avcc(video: &Track<'_>) -> Result<Vec<u8>, Failure> {
    let avcc = video.box_of_entry(*b"avcC");
    let avcc = avcc.ok_or_else(|| internal("the video track has no parameter sets"))?;
    Ok(avcc.to_vec())
}

/// Reads the data of a sample, and returns it with a timestamp for sorting.
fn read(sample: &Sample, file: &impl FileExt) -> Result<(Vec<u8>, u64), Failure> {
    if sample.size > FRAME_MAX_BYTES {
        return Err(internal(&format!(
            "a coded frame is too large ({} bytes)",
            sample.size
        )));
    }
    let mut bytes = vec![0; sample.size as usize];
    file.read_exact_at(&mut bytes, sample.offset)
        .map_err(|error| internal(&error.to_string()))?;
    // The timestamp only has to preserve the order and be non-negative, so one tick becomes one
    // microsecond.
    let at = sample.time.saturating_add(1 << 20).saturating_mul(1000);
    Ok((bytes, u64::try_from(at).unwrap_or(0)))
}
