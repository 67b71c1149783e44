//! Loads real speech and music, and caches the takes generated from them as a camera would encode
//! them.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use super::scene::Material;
use super::take::{TAKES, Truth, take};

/// Length of one spoken line in samples: four seconds.
const LINE: usize = 64_000;

/// Whether this is the short size of the long test.
pub(crate) fn is_short() -> bool {
    std::env::var_os("REELMESH_TEST_SHORT").is_some()
}

/// Number of takes to generate and match. The first ten are all of different kinds.
pub(crate) fn take_count() -> usize {
    if is_short() { 10 } else { TAKES }
}

/// Returns the folder of a set of takes, and regenerates them if the generator code has changed.
pub(crate) fn takes(set: &str, seed: u64) -> PathBuf {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../target/takes")
        .join(set);
    // Several test processes use the same set. One generates it while the others wait.
    let lock = fs::File::open(&folder).expect("make long-test ONLY=takes fetches the audio");
    lock.lock().expect("the folder can be locked");
    let made = folder.join(if is_short() { "made-short" } else { "made" });
    let code = concat!(include_str!("take.rs"), include_str!("scene.rs"));
    if fs::read_to_string(made.join("code")).is_ok_and(|known| known == code) {
        return made;
    }
    let material = Material {
        speech: material(&folder.join("speech"))
            .iter()
            .flat_map(|voice| voice.chunks_exact(LINE).map(<[f32]>::to_vec))
            .collect(),
        music: material(&folder.join("music")),
    };
    fs::create_dir_all(&made).expect("writable");
    for number in 0..take_count() {
        let take = take(number, &material, seed);
        encode(
            &take.recording,
            &made.join(format!("{number}-recording.raw")),
        );
        encode(&take.video, &made.join(format!("{number}-video.raw")));
        let truth = take.truth;
        let (song, at) = truth.song.unwrap_or((usize::MAX, 0.0));
        let line = format!("{} {} {} {song} {at}", truth.kind, truth.start, truth.drift);
        fs::write(made.join(format!("{number}-truth")), line).expect("writable");
    }
    fs::write(made.join("code"), code).expect("writable");
    made
}

pub(crate) fn truth(folder: &Path, number: usize) -> Truth {
    let line = fs::read_to_string(folder.join(format!("{number}-truth"))).expect("made");
    let words: Vec<&str> = line.split(' ').collect();
    let number = |index: usize| words[index].parse::<f64>().expect("a number");
    let song = words[3].parse::<usize>().expect("a number");
    Truth {
        kind: words[0].to_owned(),
        start: number(1),
        drift: number(2),
        song: (song != usize::MAX).then(|| (song, number(4))),
    }
}

/// Reads 16-bit samples as floats between -1 and 1.
pub(crate) fn read(path: &Path) -> Vec<f32> {
    let bytes = fs::read(path).expect("readable");
    let samples = bytes.chunks_exact(2);
    samples
        .map(|two| f32::from(i16::from_le_bytes([two[0], two[1]])) / 32_768.0)
        .collect()
}

fn material(folder: &Path) -> Vec<Vec<f32>> {
    let entries = fs::read_dir(folder).expect("make long-test ONLY=takes fetches the sound");
    let mut paths: Vec<PathBuf> = entries
        .map(|entry| entry.expect("readable").path())
        .collect();
    paths.sort();
    paths.iter().map(|path| read(path)).collect()
}

/// Writes the samples after a round trip through AAC at 64 kbit/s per channel (128 kbit/s in
/// stereo).
fn encode(samples: &[f32], path: &Path) {
    let mut encoder = Command::new("ffmpeg")
        .args("-v error -f s16le -ar 16000 -ac 1 -i - -ar 48000 -c:a aac -aac_coder fast -b:a 64k -f matroska -".split(' '))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("ffmpeg");
    let encoded = encoder.stdout.take().expect("piped");
    let decoder = Command::new("ffmpeg")
        .args("-v error -y -i - -f s16le -ar 16000 -ac 1".split(' '))
        .arg(path)
        .stdin(encoded)
        .spawn();
    #[expect(clippy::cast_possible_truncation, reason = "saturates")]
    let bytes: Vec<u8> = samples
        .iter()
        .flat_map(|sample| ((sample * 32_767.0) as i16).to_le_bytes())
        .collect();
    let mut input = encoder.stdin.take().expect("piped");
    input.write_all(&bytes).expect("ffmpeg reads all");
    drop(input);
    let has_encoded = encoder.wait().expect("ffmpeg ends").success();
    let has_decoded = decoder
        .expect("ffmpeg")
        .wait()
        .expect("ffmpeg ends")
        .success();
    assert!(has_encoded && has_decoded);
}
