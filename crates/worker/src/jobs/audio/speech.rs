//! Decodes one piece of a video for speech recognition, and keeps only its speech.

use protocol::failure::Failure;
use protocol::worker::SpeechTask;

use super::stringout::default_mix;
use super::{SAMPLE_RATE, pipeline};
use crate::base::pipeline::internal;
use crate::source::Input;
use crate::write::output::Output;

/// Samples of the mix in a millisecond.
const PER_MS: u64 = SAMPLE_RATE as u64 / 1000;

/// Writes the engine's WAV file and its layout.
pub(crate) fn run(
    task: &SpeechTask,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(), Failure> {
    // The number of decoded buffers isn't known in advance.
    let samples = decode(task, input, output, &mut |done| progress(done, u64::MAX))?;
    let prepared = speech::prepare(&samples, task.decoded_ms().start, task.piece_ms.clone());
    let layout = serde_json::to_vec(&prepared.layout);
    let layout = layout.map_err(|error| internal(&error.to_string()))?;
    output.write_unlisted(SpeechTask::WAV_FILE, &prepared.wav)?;
    output.write_unlisted(SpeechTask::LAYOUT_FILE, &layout)
}

/// The piece and its margins in mono. It is silent where the input has no audio.
fn decode(
    task: &SpeechTask,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64),
) -> Result<Vec<i16>, Failure> {
    let delay = pipeline::samples(task.start_ns.unsigned_abs()).cast_signed();
    let position = |ms: u64| (ms * PER_MS).cast_signed() - delay * task.start_ns.signum();
    let range = task.decoded_ms();
    let (start, end) = (position(range.start), position(range.end));
    let length = pipeline::samples(task.probe.video.duration_ns);
    let audible = start.max(0).unsigned_abs()..end.max(0).unsigned_abs().min(length);
    let input = Input::new(input, &task.probe);
    let quantise = pipeline::quantise_mono(speech::SAMPLE_RATE);
    let bytes = |samples| 2 * resampled(samples);
    let pcm = default_mix(input, &audible, &quantise, bytes, output, progress)?;
    let mut samples = vec![0; resampled(start.min(0).abs_diff(end.min(0)))];
    samples.extend(pcm.as_chunks().0.iter().copied().map(i16::from_le_bytes));
    samples.resize(resampled(start.abs_diff(end)), 0);
    Ok(samples)
}

/// The number of samples at the engine's rate that last as long as `samples` of the mix.
fn resampled(samples: u64) -> usize {
    let count = samples * u64::from(speech::SAMPLE_RATE) / u64::from(SAMPLE_RATE);
    usize::try_from(count).unwrap_or(usize::MAX)
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::process::Command;

    use protocol::worker::Task;
    use testkit_base::samples;

    use super::*;

    /// 20 s of audio with a short tone that peaks at 15 s.
    const PIP: &str =
        "-f lavfi -i aevalsrc=0.8*exp(-abs(t-15)*500)*cos(6283.185*(t-15)):s=44100:d=20";

    /// The millisecond of the video at which each of `starts_ms` puts the loudest sample.
    fn loudest_ms(name: &str, options: &str, starts_ms: &[i64]) -> Vec<Option<usize>> {
        gst::init().unwrap();
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join(name);
        let mut ffmpeg = Command::new("ffmpeg");
        ffmpeg.args(["-v", "error"]).args(PIP.split(' '));
        let status = ffmpeg.args(options.split_whitespace()).arg(&path).status();
        assert!(status.unwrap().success());
        let request = samples::request(&path, name, Path::new("/"), Task::Probe);
        let probe = crate::jobs::probe::run(&request).unwrap();
        let output = Output::new(folder.path().to_str().unwrap());
        let loudest = |start_ms: &i64| {
            let task = SpeechTask {
                probe: probe.clone(),
                start_ns: start_ms * 1_000_000,
                piece_ms: 22_000..25_000,
                duration_ms: 30_000,
                language: None,
                threads: 1,
            };
            let decoded = decode(&task, &request.input, &output, &mut |_| ()).unwrap();
            assert_eq!(decoded.len(), 18 * 16_000);
            let (at, peak) = decoded.iter().enumerate().max_by_key(|(_, it)| **it)?;
            (*peak > 8000).then_some(12_000 + (at + 8) / 16)
        };
        starts_ms.iter().map(loudest).collect()
    }

    #[test]
    fn a_recording_is_placed_on_the_timeline_of_the_video() {
        let found = loudest_ms("a.wav", "", &[0, -1500, 14_000, 40_000, -40_000]);
        assert_eq!(
            found,
            [Some(15_000), Some(13_500), Some(29_000), None, None]
        );
    }

    #[test]
    fn the_audio_of_a_video_is_aligned_with_and_without_an_index() {
        let video = "-f lavfi -i color=s=64x64:r=5:d=20 -c:v libx264";
        for (name, codec) in [("a.mp4", "aac"), ("a.mkv", "flac")] {
            let found = loudest_ms(name, &format!("{video} -c:a {codec}"), &[0]);
            assert!(found[0].unwrap().abs_diff(15_000) <= 2, "{name}: {found:?}");
        }
    }
}
