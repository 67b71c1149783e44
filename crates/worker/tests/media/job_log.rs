//! The worker's standard error, which becomes the job's log, says why a parser gave up on a file.

use std::fs;
use std::process::Command;

use protocol::failure::Failure;
use protocol::worker::{Output, Request, Task};

use crate::worker_process;

const H264: &str = "-c:v libx264 -preset ultrafast -pix_fmt yuv420p";

/// Generates the file `name` with these ffmpeg `options`, changes it, and probes it in a worker
/// process. Returns the result and the log.
fn probe(
    name: &str,
    options: &str,
    change: impl FnOnce(&mut Vec<u8>),
) -> (Result<Output, Failure>, String) {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join(name);
    let inputs = "-f lavfi -i testsrc2=s=320x240:r=25:d=1 -f lavfi -i sine=r=48000:d=1";
    let status = Command::new("ffmpeg")
        .args(format!("-v error -nostdin {inputs} {options}").split_whitespace())
        .arg(&path)
        .status();
    assert!(status.expect("ffmpeg is installed").success(), "{name}");

    let mut bytes = fs::read(&path).expect("generated");
    change(&mut bytes);
    fs::write(&path, bytes).expect("writable");

    let request = Request {
        input: path.display().to_string(),
        parts: Vec::new(),
        filename: name.to_owned(),
        output: folder.path().display().to_string(),
        task: Task::Probe,
        gpu: None,
    };
    let program = std::env::current_exe().expect("this program");
    worker_process::run(Command::new(program), &request)
}

#[test]
fn healthy_files_have_an_empty_log() {
    let h264_with_aac = format!("{H264} -c:a aac");
    for (name, options) in [
        ("video.mp4", &*h264_with_aac),
        ("video.mkv", &h264_with_aac),
        ("video.ts", &h264_with_aac),
        (
            "video.mov",
            "-c:v prores -c:a pcm_s24le -timecode 01:00:00:00",
        ),
        ("video.mxf", "-c:v mpeg2video"),
        ("video.dv", "-s 720x576 -pix_fmt yuv420p -ac 2"),
        ("audio.wav", "-vn"),
        ("audio.mka", "-vn -c:a flac"),
    ] {
        let (result, log) = probe(name, options, |_| ());
        if !result.as_ref().is_err_and(crate::platform::is_refusal) {
            assert!(result.is_ok(), "{name}: {result:?}");
            assert_eq!(log, "", "{name}");
        }
    }
}

#[test]
fn a_fallback_is_logged_once_with_its_reason() {
    const PACKET_BYTES: usize = 188;
    let mut offset = 0;
    let (result, log) = probe("video.ts", &format!("{H264} -an"), |bytes| {
        offset = bytes.len() / PACKET_BYTES / 2 * PACKET_BYTES;
        bytes[offset] = 0;
    });

    assert!(result.is_ok(), "{result:?}");
    let expected = format!(
        "Reading the video from its start with GStreamer: packet at byte {offset}: its sync byte or adaptation field is invalid."
    );
    assert_eq!(log.matches(&expected).count(), 1, "{log}");
}

#[test]
fn a_refusal_is_logged_with_its_reason() {
    let (result, log) = probe("video.mp4", H264, |bytes| {
        let at = bytes
            .windows(4)
            .rposition(|kind| kind == b"mvhd")
            .expect("an index");
        bytes[at..at + 4].copy_from_slice(b"free");
    });

    assert_eq!(result.expect_err("refused").code.name(), "damaged");
    assert_eq!(log, "Cause of the failure: the `mvhd` box is missing\n");
}
