//! Verifies the seam between the encoded and the copied frames of a subclip.
//!
//! Once the file is written, the frames around the seam are decoded and compared with the source.

use std::os::unix::fs::FileExt;

use container::mp4::lead_in;
use container::mp4::movie::Track;
use container::mp4::samples::Sample;
use protocol::failure::Failure;

use super::file::mismatch;
use super::frame_check;
use crate::base::pipeline::internal;
use crate::decode::fingerprint::Fingerprint;

/// Number of copied frames to check: the keyframe and the frames displayed right after it.
const FRAMES_AFTER: usize = 5;
/// Largest coded frame that is read.
pub(crate) const FRAME_MAX_BYTES: u32 = 64 << 20;

/// Fingerprints of the frames that the file must contain around its seam.
#[derive(Debug)]
pub(crate) struct SeamCheck {
    /// Every encoded frame, in presentation order.
    head: Vec<Fingerprint>,
    /// The first copied frames, in presentation order.
    body: Vec<Fingerprint>,
}

impl SeamCheck {
    /// `head` has the fingerprints of the encoded frames. The copied `body` is decoded from `source`.
    pub(crate) fn new(
        head: Vec<Fingerprint>,
        video: &Track<'_>,
        body: &[Sample],
        source: &impl FileExt,
    ) -> Result<Self, Failure> {
        let body = decode(video, body.iter().copied().take(FRAMES_AFTER), source)?;
        Ok(Self { head, body })
    }

    /// Decodes the frames around the seam from the written `file`: its first frame, the last GOP
    /// that was encoded, and the first frames that were copied.
    pub(crate) fn check(&self, video: &Track<'_>, file: &impl FileExt) -> Result<(), Failure> {
        let samples: Vec<Sample> = video.samples.iter().collect();
        let seam = self.head.len();
        let Some((head, body)) = samples.split_at_checked(seam) else {
            return Err(mismatch(format!("it has only {} frames", samples.len())));
        };

        // The encoded GOPs are closed, so they start at the same position in both orders.
        let last_gop = head.iter().rposition(|sample| sample.sync).unwrap_or(0);
        let checked = || (0..last_gop.min(1)).chain(last_gop..seam);
        let around = checked()
            .map(|at| &head[at])
            .chain(body.iter().take(self.body.len()));
        let shown = decode(video, around.copied(), file)?;
        let expected: Vec<_> = checked()
            .map(|at| &self.head[at])
            .chain(&self.body)
            .collect();

        if shown.len() != expected.len() {
            return Err(mismatch(format!(
                "only {} of the {} frames around the splice point can be decoded",
                shown.len(),
                expected.len()
            )));
        }
        let mut pairs = shown.iter().zip(&expected);
        match pairs.position(|(shown, expected)| !shown.is_similar_to(expected)) {
            Some(position) => Err(mismatch(format!(
                "frame {position} of the {} around the splice point does not match",
                expected.len()
            ))),
            None => Ok(()),
        }
    }
}

/// The fingerprints of `samples` of `video`, in presentation order.
fn decode(
    video: &Track<'_>,
    samples: impl Iterator<Item = Sample>,
    file: &impl FileExt,
) -> Result<Vec<Fingerprint>, Failure> {
    let record = video
        .box_of_entry(*b"avcC")
        .or_else(|| video.box_of_entry(*b"hvcC"));
    let record = record.ok_or_else(|| internal("the video track has no parameter sets"))?;
    let coded = samples.map(|sample| read(&sample, file));
    let coded = coded.collect::<Result<_, _>>()?;
    frame_check::decode(lead_in::codec(video), record, coded)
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
