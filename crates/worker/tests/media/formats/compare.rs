//! Compares decoded frames and audio.
//!
//! Frames are compared on a coarse grid, which hides encoding artefacts but reveals wrong colours,
//! frames and rotations. Audio is compared by its level over time.

use protocol::media::probe::Probe;

use super::reference::{Frame, SAMPLE_RATE};

/// Maximum mean difference of a frame in one colour channel, in thousandths of an 8-bit step.
pub(super) const DIFFERENCE_MAX: u64 = 3000;
/// The limit for interlaced frames, where ffmpeg mixes the chroma of both fields, and for edit
/// proxies, which are encoded more coarsely.
pub(super) const COARSE_DIFFERENCE_MAX: u64 = 4000;
/// The limit for posters, which are lossy images.
pub(super) const POSTER_DIFFERENCE_MAX: u64 = 10_000;
/// Samples per level measurement: 10 ms.
const STEP: usize = SAMPLE_RATE / 100;

/// Compares frame `n` of `found` with the source frame that it has to show.
pub(super) fn same_frames(
    facts: &Probe,
    source: &[Frame],
    found: &[Frame],
    allowed: u64,
    shows: impl Fn(usize) -> usize,
) -> Result<(), String> {
    if source.is_empty() {
        return Ok(());
    }
    let mut worst = (0, [0; 3]);
    for (frame, image) in found.iter().enumerate() {
        let Some(expected) = source.get(shows(frame)) else {
            return Err(format!("ffmpeg has no frame {}", shows(frame)));
        };
        let differs = difference(expected, image);
        if differs.iter().max() > worst.1.iter().max() {
            worst = (frame, differs);
        }
    }
    let allowed = match facts.video.field_order.as_str() {
        "progressive" => allowed,
        _ => COARSE_DIFFERENCE_MAX,
    };
    if worst.1.iter().any(|value| *value > allowed) {
        let (frame, [red, green, blue]) = worst;
        return Err(format!(
            "frame {frame} differs by {red}, {green}, {blue} thousandths"
        ));
    }
    Ok(())
}

/// Mean difference of two frames per colour channel, in thousandths of an 8-bit step.
fn difference(one: &Frame, other: &Frame) -> [u64; 3] {
    let mut sums = [0_u64; 3];
    for (index, (one, other)) in one.iter().zip(other).enumerate() {
        sums[index % 3] += u64::from(one.abs_diff(*other));
    }
    let fields = one.len() as u64 / 3;
    sums.map(|sum| sum * 1000 / fields)
}

/// Compares the audio of a result with its source track.
pub(super) fn same_audio(facts: &Probe, expected: &[f32], heard: &[f32]) -> Result<(), String> {
    let length_ns = facts.video.duration_ns.max(1);
    let steps = usize::try_from(length_ns / 10_000_000).expect("short");
    let cut = |samples: &[f32]| {
        let mut levels = levels(samples);
        levels.resize(steps, 0.0);
        levels
    };
    let (shift, share) = compare_levels(&cut(expected), &cut(heard));
    let frame_ms = 1000 * i64::from(facts.video.frame_rate.den())
        / i64::from(facts.video.frame_rate.num()).max(1);
    if shift.abs() * 10 > frame_ms.clamp(30, 42) {
        return Err(format!("{} ms late", shift * 10));
    }
    // Allow the level to differ in 20 % of the steps, because encoding smears each change of level.
    if share > 0.2 {
        return Err(format!(
            "another level for {:.0} % of the time",
            share * 100.0
        ));
    }
    Ok(())
}

/// `samples` with the gain that a limiter at -1 dBFS gives them: each step of 10 ms is lowered
/// until its peak fits.
pub(super) fn limited(samples: &[f32]) -> Vec<f32> {
    const CEILING: f32 = 0.891;
    let steps = samples.chunks(STEP * 2).flat_map(|step| {
        let peak = step.iter().fold(CEILING, |peak, it| peak.max(it.abs()));
        step.iter().map(move |sample| sample * CEILING / peak)
    });
    steps.collect()
}

/// Root mean square of each step of 10 ms, both channels together.
fn levels(samples: &[f32]) -> Vec<f32> {
    let steps = samples.chunks(STEP * 2);
    #[allow(clippy::cast_precision_loss)]
    let level = |step: &[f32]| {
        let sum: f32 = step.iter().map(|sample| sample * sample).sum();
        (sum / step.len() as f32).sqrt()
    };
    steps.map(level).collect()
}

/// Returns the delay of `found` relative to `expected`, in steps, that aligns them best, and the
/// fraction of steps in which the levels still differ.
fn compare_levels(expected: &[f32], found: &[f32]) -> (i64, f64) {
    let at = |levels: &[f32], step: i64| {
        usize::try_from(step)
            .ok()
            .and_then(|step| levels.get(step))
            .copied()
            .unwrap_or(0.0)
    };
    let steps = i64::try_from(expected.len().max(found.len())).unwrap_or(0);
    let different = |shift: i64| {
        (0..steps)
            .filter(|step| {
                let (one, other) = (at(expected, *step), at(found, *step + shift));
                (one - other).abs() > 0.03 + 0.3 * one.max(other)
            })
            .count()
    };
    let best = (-100..=100).min_by_key(|shift| (different(*shift), shift.abs()));
    let best = best.unwrap_or(0);
    #[allow(clippy::cast_precision_loss)]
    let share = different(best) as f64 / steps.max(1) as f64;
    (best, share)
}

/// Compares the frequencies of all tracks, in hertz, with those that an expectation lists.
pub(super) fn same_tones(expected: Option<&str>, found: &[usize]) -> Result<(), String> {
    let Some(expected) = expected else {
        return Ok(());
    };
    let tones = expected.split(',').map(|tone| tone.parse().expect("hertz"));
    let tones: Vec<usize> = tones.collect();
    let is_same = |(one, other): (&usize, &usize)| one.abs_diff(*other) <= 2;
    if tones.len() == found.len() && tones.iter().zip(found).all(is_same) {
        return Ok(());
    }
    Err(format!("tones: {found:?} instead of {expected}"))
}

/// Frequency of a tone by its zero crossings, in hertz; 0 for silence.
pub(super) fn frequency(samples: &[f32]) -> usize {
    let left: Vec<f32> = samples.iter().step_by(2).copied().collect();
    let middle = &left[left.len() / 4..left.len() * 3 / 4];
    if middle.iter().all(|sample| sample.abs() < 0.001) {
        return 0;
    }
    let crossings = middle
        .windows(2)
        .filter(|pair| pair[0] <= 0.0 && pair[1] > 0.0)
        .count();
    (crossings * SAMPLE_RATE + middle.len() / 2) / middle.len().max(1)
}

/// Which stereo channels are audible: `l`, `r`, `b` for both, `-` for none.
pub(super) fn side(samples: &[f32]) -> char {
    let peak = |side: usize| {
        let samples = samples.iter().skip(side).step_by(2);
        samples.fold(0.0_f32, |peak, sample| peak.max(sample.abs()))
    };
    // Encoding causes a little crosstalk between the channels.
    let is_heard = |side: usize| peak(side) > 0.02_f32.max(0.2 * peak(1 - side));
    match (is_heard(0), is_heard(1)) {
        (true, true) => 'b',
        (true, false) => 'l',
        (false, true) => 'r',
        (false, false) => '-',
    }
}
