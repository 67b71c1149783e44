//! Short videos get the same quality and the same posters as long ones.

use std::path::Path;

use protocol::media::FrameRange;
use protocol::subclip::Mode;
use protocol::worker::Task;
use testkit_base::samples;

use super::render::{ffmpeg, joined, probe, rendered, stills};
use super::subclips::cut;

const DETAILED_STILL: &str = "mandelbrot=s=640x360:r=24,trim=end_frame=1,noise=alls=25,gblur=sigma=0.7,crop=320:180:100:80,format=yuv420p,loop=30:1";
const PIXELS: u32 = 320 * 180;

/// The luma PSNR in dB of the last frame of `file`, against the still image in `source`.
fn last_psnr(file: &Path, source: &Path) -> f64 {
    let [found, expected] = [file, source].map(|path| {
        let input = ["-i", path.to_str().expect("a plain path")];
        ffmpeg(&input, "-vf extractplanes=y -f rawvideo", Path::new("-"))
    });
    let pairs = found.iter().rev().zip(expected.iter().rev());
    let squares = pairs.map(|(a, b)| u32::from(a.abs_diff(*b)).pow(2));
    let error: u32 = squares.take(PIXELS as usize).sum();
    10.0 * (255.0 * 255.0 * f64::from(PIXELS) / f64::from(error)).log10()
}

#[test]
fn posters_reuse_the_frame_that_the_ladder_has_decoded() {
    gst::init().expect("GStreamer is installed");
    let folder = tempfile::tempdir().expect("a temporary folder");
    let input = folder.path().join("input.mp4");
    let write = |pattern: &str| {
        let options = "-y -frames:v 3 -pix_fmt yuv420p -c:v libx264 -preset ultrafast";
        ffmpeg(&["-f", "lavfi", "-i", pattern], options, &input);
    };
    let run = |name: &str, task: &Task| {
        rendered(&input, &folder.path().join(name), task).expect("rendered")
    };

    write("testsrc2=s=320x180");
    let source = probe(&input).expect("readable");
    let posters = stills(&source);
    let alone = run("alone", &posters);

    worker::jobs::thumbnails::poster::first_frame::enable();
    let renditions = vec![samples::rendition("full", source.video.display, 800)];
    let frames = FrameRange { start: 0, end: 3 };
    run(
        "piece",
        &Task::Ladder(samples::ladder_task(source, frames, renditions, 24)),
    );

    // A second decode would now give other posters.
    write("smptebars=s=320x180");
    assert_eq!(run("shared", &posters).stills, alone.stills);
}

#[test]
fn a_short_last_gop_looks_as_good_as_a_whole_one() {
    gst::init().expect("GStreamer is installed");
    let folder = tempfile::tempdir().expect("a temporary folder");
    let mut inits = Vec::new();
    // Measured: 45.6, 45.9, 45.9 and 46.7 dB. Uncorrected, the last three have 29.4, 36.6 and 40.1.
    for (end, container) in [(24, "mp4"), (1, "mp4"), (3, "mov"), (25, "mkv")] {
        let input = folder.path().join(format!("{end}.{container}"));
        let options = format!("-frames:v {end} -c:v libx264 -preset ultrafast -qp 1");
        ffmpeg(&["-f", "lavfi", "-i", DETAILED_STILL], &options, &input);
        let source = probe(&input).expect("readable");
        let renditions = vec![samples::rendition("full", source.video.display, 800)];
        let frames = FrameRange { start: 0, end };
        let task = Task::Ladder(samples::ladder_task(source.clone(), frames, renditions, 24));
        let output = folder.path().join(end.to_string());
        let manifest = rendered(&input, &output, &task).expect("rendered");
        let file = joined(&output, &manifest.tracks[0]);
        let psnr = last_psnr(&file, &input);
        assert!(psnr > 44.0, "{end} frames: {psnr} dB");
        // At most half a second of bits is added.
        let size_bytes = file.metadata().expect("written").len();
        assert!(size_bytes < 100_000 * (end + 12) / 24, "{size_bytes}");
        inits.push(manifest.tracks[0].init.name.clone());
        if end == 24 {
            let first_two = FrameRange { start: 0, end: 2 };
            let (_folder, subclip) = cut(&input, &source, first_two, Mode::Encode).expect("cut");
            let psnr = last_psnr(&subclip, &input);
            // Measured: 43.1 dB, and 33.8 uncorrected.
            assert!(psnr > 40.0, "a subclip: {psnr} dB");
        }
    }
    assert!(inits.iter().all(|init| *init == inits[0]), "{inits:?}");
}
