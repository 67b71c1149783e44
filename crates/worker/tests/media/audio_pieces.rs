//! Renders audio in independent pieces, and compares the seams with a single pass and the source.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use media::hls::waveform;
use protocol::job::Unit;
use protocol::media::manifest::Manifest;
use protocol::worker::{AudioTask, Task};
use worker::jobs::audio::pipeline::first_frame;

use super::audio_files::made;
use super::render::{amplitude, audio, left_channel, probe, rendered};
use super::{first_or_all, named_or_all};

const VIDEO: &str = "-f lavfi -i color=s=64x36:r=25:d=9";
/// Where pieces start, in seconds.
const SEAMS: [u64; 3] = [1, 4, 7];
/// Its period is long, so a shift by any number of samples is a large error.
const TONES: &str = "0.3*sin(2*PI*441.3*t)+0.2*sin(2*PI*3001.7*t)";
const NOISE: &str = "0.4*(random(0)-0.5)";
/// Decaying bursts of noise, like plosives. They fall differently on the frames at each seam.
const BURSTS: &str = "(random(0)-0.5)*(0.02+exp(-mod(t\\,0.0999)*150))";

fn signal(expression: &str, rate: u32, seconds: u32) -> String {
    format!("-f lavfi -i aevalsrc={expression}:s={rate}:d={seconds}")
}

fn whole_task(input: &Path) -> AudioTask {
    match audio(&probe(input).expect("readable")).expect("offered") {
        Task::Audio(task) => task,
        other => panic!("{other:?}"),
    }
}

/// Renders independent pieces that start at `seams`, in seconds.
pub(super) fn render_pieces(
    input: &Path,
    folder: &Path,
    seams: &[u64],
) -> BTreeMap<Unit, Manifest> {
    let whole = whole_task(input);
    let mut bounds = vec![0];
    bounds.extend(seams.iter().map(|s| first_frame(s * 1_000_000_000)));
    bounds.push(whole.frames_in_all);
    let render = |(number, pair): (u32, &[u64])| {
        let task = Task::Audio(AudioTask {
            frames: pair[0]..pair[1],
            is_independent: true,
            ..whole.clone()
        });
        let own = folder.join(number.to_string());
        let manifest = rendered(input, &own, &task).expect("rendered and verified");
        for object in manifest.objects() {
            let to = folder.join(&object.name);
            fs::create_dir_all(to.parent().expect("a folder")).expect("created");
            fs::copy(own.join(&object.name), to).expect("copied");
        }
        (Unit::Audio(number), manifest)
    };
    (0..).zip(bounds.windows(2)).map(render).collect()
}

/// The left channel of the first rendition, as a player decodes it.
pub(super) fn played(folder: &Path, pieces: &BTreeMap<Unit, Manifest>) -> Vec<f32> {
    let mut tracks = pieces.values().map(|piece| piece.tracks[0].clone());
    let mut track = tracks.next().expect("a piece");
    track.segments.extend(tracks.flat_map(|it| it.segments));
    left_channel(folder, &track)
}

/// Root mean square of the difference in each block of 1024 samples.
fn errors(one: &[f32], other: &[f32]) -> Vec<f32> {
    let rms = |(one, other): (&[f32], &[f32])| {
        let squares = one.iter().zip(other).map(|(a, b)| (a - b).powi(2));
        (squares.sum::<f32>() / 1024.0).sqrt()
    };
    one.chunks(1024).zip(other.chunks(1024)).map(rms).collect()
}

fn largest(errors: &[f32]) -> f32 {
    errors.iter().copied().fold(0.0, f32::max)
}

/// Renders `input` in pieces and in a single pass, and returns both.
fn pieces_and_single_pass(input: &Path) -> (Vec<f32>, Vec<f32>) {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (folder, whole) = (folder.path(), folder.path().join("whole"));
    let pieces = played(folder, &render_pieces(input, folder, &SEAMS));
    let manifest = rendered(input, &whole, &Task::Audio(whole_task(input))).expect("rendered");
    let single = left_channel(&whole, &manifest.tracks[0]);
    assert_eq!(pieces.len(), single.len());
    (pieces, single)
}

#[test]
fn the_error_at_a_seam_is_no_larger_than_in_a_single_pass() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let make = |name: &str, arguments: &str| made(folder.path(), name, arguments);
    let cases = [
        (BURSTS, "aac"),
        (TONES, "pcm_s16le"),
        (NOISE, "pcm_s16le"),
        (BURSTS, "pcm_s16le"),
        (BURSTS, "aac -aac_pns 0"),
        ("0", "aac"),
    ];
    for (expression, codec) in first_or_all(2, cases) {
        let signal = signal(expression, 48_000, 9);
        let input = make("in.mov", &format!("{VIDEO} {signal} -c:a {codec}"));
        let source = make("in.raw", &format!("-i {} -f f32le", input.display()));
        let source = fs::read(source).expect("decoded");
        let source = source.as_chunks().0.iter().copied();
        let source: Vec<f32> = source.map(f32::from_le_bytes).collect();
        let (pieces, single) = pieces_and_single_pass(&input);
        let (pieces, single) = (errors(&pieces, &source), errors(&single, &source));
        let blocks = SEAMS.map(|seam| {
            let at = usize::try_from(first_frame(seam * 1_000_000_000)).expect("small");
            at - 2..at + 2
        });

        // Noise substitution (PNS) depends on where a decoder starts, so only the single pass has
        // the same random noise as `source`. Such seams are compared with the rest of their pieces.
        let reference = if (expression, codec) == (BURSTS, "aac") {
            let mut rest = pieces.clone();
            for range in blocks.clone() {
                rest[range].fill(0.0);
            }
            rest
        } else {
            single
        };
        let usual = largest(&reference[2..reference.len() - 2]);

        for (seam, range) in SEAMS.into_iter().zip(blocks) {
            let found = largest(&pieces[range]);
            // Both are maxima of coding noise, which varies a little with the encoder's version.
            assert!(
                found <= usual * 1.05,
                "{expression} {codec} at {seam} s: {found} > {usual}"
            );
        }
    }
}

#[test]
fn pieces_place_every_sample_where_a_single_pass_does() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let tones = |rate| signal(TONES, rate, 9);
    let (usual, cd, short) = (tones(48_000), tones(44_100), signal(TONES, 48_000, 3));
    let jitter = "-bsf:a setts=ts=TS+gt(N\\,1)*(mod(N\\,3)-1)*20+gt(N\\,100)*N";
    let gap = "-bsf:a setts=ts=TS+gt(N\\,100)*4410";
    let cases = [
        ("resampled.mp4", format!("{VIDEO} {cd}")),
        ("resampled.mov", format!("{VIDEO} {cd} -c:a pcm_s24be")),
        (
            "float.mov",
            format!("{VIDEO} {} -c:a pcm_f32le", tones(96_000)),
        ),
        ("resampled.wav", cd.clone()),
        ("late.mp4", format!("{VIDEO} -itsoffset 5.5 {short}")),
        ("jitter.mp4", format!("{VIDEO} {usual} {jitter}")),
        ("gap.mp4", format!("{VIDEO} {usual} {gap}")),
        (
            "mix.mov",
            format!("{VIDEO} {usual} {short} -map 0 -map 1 -map 2 -af volume=2 -c:a pcm_s16le"),
        ),
        (
            "fragments.mp4",
            format!("{VIDEO} {usual} -movflags frag_keyframe+empty_moov"),
        ),
    ];
    let names = ["resampled.mp4", "gap.mp4"];
    for (name, arguments) in named_or_all(&names, cases, |case| case.0) {
        check_placement(&made(folder.path(), name, &arguments), name);
    }
}

fn check_placement(input: &Path, name: &str) {
    let (pieces, single) = pieces_and_single_pass(input);
    assert!(largest(&single) > 0.3, "{name} is silent");
    // A shift by a quarter of a sample is an error of 0.014 in every block. The median ignores the
    // encoder's own errors in single blocks.
    for (second, errors) in errors(&pieces, &single).chunks_mut(47).enumerate() {
        errors.sort_by(f32::total_cmp);
        let median = errors[errors.len() / 2];
        assert!(median < 0.01, "{name} at {second} s: {median}");
    }
}

#[test]
fn pieces_of_mxf_files_and_transport_streams_match_a_single_pass() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let video = "-f lavfi -i color=s=64x48:r=30000/1001:d=9";
    let usual = signal(TONES, 48_000, 9);
    // tsdemux cuts off audio before the video, which can shift a single pass by a sample.
    let delayed = |rate| format!("-itsoffset 0.1 {}", signal(TONES, rate, 9));
    let (cd, delayed) = (delayed(44_100), delayed(48_000));
    let late = format!("-itsoffset 4.5 {}", signal(TONES, 48_000, 2));
    let cases = [
        ("pcm.mxf", &usual, "pcm_s24le", true),
        ("aac.ts", &usual, "aac", true),
        ("resampled.ts", &cd, "aac", true),
        ("late.ts", &late, "aac", true),
        ("mp2.ts", &usual, "mp2", true),
        ("ac3.m2ts", &delayed, "ac3", true),
        (
            "lpcm.m2ts",
            &usual,
            "pcm_bluray -ac 2 -sample_fmt s16 -pes_payload_size 0",
            true,
        ),
        ("eac3.ts", &usual, "eac3", false),
        ("flac.mkv", &usual, "flac", false),
    ];
    let names = ["pcm.mxf", "resampled.ts"];
    for (name, audio, codec, is_seeked) in named_or_all(&names, cases, |case| case.0) {
        let arguments = format!("{video} {audio} -c:v mpeg2video -c:a {codec}");
        let input = made(folder.path(), name, &arguments);
        let found = probe(&input).expect("readable");
        assert_eq!(found.found.seeking.audio, is_seeked, "{name}");
        check_placement(&input, name);
    }
}

#[test]
fn pieces_of_a_transport_stream_are_in_sync_to_the_sample() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (folder, tones) = (folder.path(), signal(TONES, 48_000, 9));
    let input = made(folder, "in.m2ts", &format!("{VIDEO} {tones} -c:a ac3"));
    let source = fs::read(made(folder, "in.raw", &format!("{tones} -f f32le"))).expect("made");
    let source = source.as_chunks().0.iter().copied();
    let source: Vec<f32> = source.map(f32::from_le_bytes).collect();
    let pieces = played(folder, &render_pieces(&input, folder, &SEAMS));
    let errors = errors(&pieces, &source);
    // A shift by one sample is an error of 0.057.
    let largest = largest(&errors[2..errors.len() - 2]);
    assert!(largest < 0.04, "{largest}");
}

#[test]
fn long_pcm_at_96_khz_in_a_mov_file_is_rendered() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let folder = folder.path();
    let sources = "-f lavfi -i color=s=64x36:r=1:d=72 -f lavfi -i sine=r=96000:d=72";
    let input = made(folder, "in.mov", &format!("{sources} -c:a pcm_s16le"));
    let whole = whole_task(&input);
    for (second, is_independent) in [(0, false), (70, true)] {
        let task = Task::Audio(AudioTask {
            frames: first_frame(second * 1_000_000_000)..first_frame((second + 1) * 1_000_000_000),
            is_independent,
            ..whole.clone()
        });
        let own = folder.join(second.to_string());
        let manifest = rendered(&input, &own, &task).expect("rendered");
        let level = amplitude(&left_channel(&own, &manifest.tracks[0]), 440.0);
        assert!((level - 0.125).abs() < 0.01, "{level} at {second} s");
    }
}

#[test]
fn a_piece_does_not_read_the_audio_long_before_it() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let folder = folder.path();
    let input = made(
        folder,
        "in.mp4",
        &format!("{VIDEO} {}", signal(NOISE, 48_000, 9)),
    );
    let whole = whole_task(&input);
    let task = Task::Audio(AudioTask {
        frames: first_frame(7_000_000_000)..whole.frames_in_all,
        is_independent: true,
        ..whole
    });
    let intact = rendered(&input, &folder.join("intact"), &task);
    let file = fs::File::options().write(true).open(&input).expect("made");
    let third = file.metadata().expect("a file").len() / 3;
    let garbage = vec![0x55; usize::try_from(third).expect("small")];
    file.write_all_at(&garbage, 4096).expect("written");
    let damaged = rendered(&input, &folder.join("damaged"), &task);
    assert_eq!(damaged.expect("rendered"), intact.expect("rendered"));
}

#[test]
fn the_joined_waveform_is_that_of_a_single_pass() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (folder, whole) = (folder.path(), folder.path().join("whole"));
    let input = made(folder, "in.wav", &signal(BURSTS, 48_000, 9));
    let mut pieces = render_pieces(&input, folder, &SEAMS);
    let single = rendered(&input, &whole, &Task::Audio(whole_task(&input))).expect("rendered");
    let (joined, single) = (&waveform::list(&pieces)[0], &single.peaks[0]);
    assert_eq!(
        (&*joined.name, &joined.levels),
        ("audio/peaks.dat", &single.levels)
    );
    let parts = joined.parts.iter();
    let parts = parts.map(|part| fs::read(folder.join(&part.object.name)).expect("written"));
    let parts: Vec<Vec<u8>> = parts.collect();
    assert!(joined.join(&parts) == fs::read(whole.join(&single.object.name)).ok());
    assert_eq!(joined.join(&parts[1..]), None);
    pieces.pop_last();
    assert_eq!(waveform::list(&pieces), []);
}
