//! Renders a case in a child process, and compares the colours of its outputs.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use protocol::failure::{Failure, FailureCode};
use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::preset::Preset;
use protocol::subclip::Mode;
use tempfile::TempDir;

use super::case::{Case, FRAMES, PATCHES};
use crate::formats::subprocess::{report, run_ignored_test};
use crate::pieces::{self, Plan};
use crate::subclips::offered;

/// The largest allowed difference in red, green or blue, out of 255.
const DIFFERENCE_MAX: u8 = 3;
/// The files that the child process writes next to the source.
const OUTPUTS: [&str; 3] = ["rendition.mp4", "proxy.mov", "subclip.mov"];
const PROBE_FILE: &str = "probe.json";

/// Returns the errors of `case`.
pub(super) fn check(case: &Case) -> Vec<String> {
    let rendered = Rendered::new(case);
    let probe = match &rendered.probe {
        Ok(probe) => probe,
        Err(failure) if crate::platform::is_refusal(failure) => return Vec::new(),
        Err(failure) => {
            let is_named = |name: &String| failure.message.contains(name.as_str());
            let is_allowed = failure.code == FailureCode::UnsupportedCodec
                && case.refusal.as_ref().is_some_and(is_named);
            return Vec::from_iter((!is_allowed).then(|| format!("refused: {failure:?}")));
        }
    };
    assert_eq!(probe.video.frames, FRAMES, "the number of frames");
    if let Some(check_probe) = &case.check_probe {
        check_probe(probe);
    }

    let twin = case.twin.as_deref().map(Rendered::new);
    let mut files = Vec::from(rendered.outputs());
    // A proxy can keep an unspecified matrix, which FFmpeg takes for BT.601 at any size.
    let is_bt709 = probe
        .video
        .resolved_colour
        .is_some_and(|it| it.values.matrix == 1);
    if probe.video.colour.matrix == 0 && is_bt709 && twin.is_none() {
        files[1].1 = "in_color_matrix=bt709";
    }
    match &twin {
        Some(twin) => files.extend(twin.outputs()),
        None => files.push((rendered.source.clone(), case.read_as.as_str())),
    }
    let colours = patch_colours(&files);
    let (outputs, references) = colours.split_at(OUTPUTS.len());

    let mut errors = Vec::new();
    for ((name, found), expected) in OUTPUTS.iter().zip(outputs).zip(references.iter().cycle()) {
        assert_eq!(found.len(), expected.len(), "the patches of {name}");
        let wrong = found.iter().zip(expected).find(|(found, expected)| {
            (0..3).any(|channel| found[channel].abs_diff(expected[channel]) > DIFFERENCE_MAX)
        });
        if let Some((found, expected)) = wrong {
            errors.push(format!("{name}: {found:?} instead of {expected:?}"));
        }
    }
    errors
}

/// The source of a case, and its [`OUTPUTS`] unless it was refused.
struct Rendered {
    folder: TempDir,
    source: PathBuf,
    probe: Result<Probe, Failure>,
}

impl Rendered {
    fn new(case: &Case) -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let source = case.generate(folder.path());

        let errors = run_ignored_test("sweep::check::render_one_case", &source, "");
        assert!(errors.is_empty(), "{}", errors.join("; "));

        let json = fs::read(folder.path().join(PROBE_FILE)).expect("written by the child");
        Self {
            folder,
            source,
            probe: serde_json::from_slice(&json).expect("a probe result"),
        }
    }

    /// The outputs for [`patch_colours`]. They are tagged, so they need no options.
    fn outputs(&self) -> [(PathBuf, &'static str); 3] {
        OUTPUTS.map(|name| (self.folder.path().join(name), ""))
    }
}

#[test]
#[ignore = "run by the sweep, with a file in REELMESH_FILM"]
fn render_one_case() {
    report(|source, _| {
        let probe = crate::probe::probe(source);
        let json = serde_json::to_vec(&probe).expect("serialisable");
        fs::write(source.with_file_name(PROBE_FILE), json).expect("writable");

        if let Ok(probe) = probe {
            render(source, &probe);
        }
        Vec::new()
    });
}

fn render(source: &Path, probe: &Probe) {
    protocol::media::probe_check::check(probe).expect("a plausible probe result");

    let size = probe.video.display.even();
    let renditions = pieces::render(source, probe, size, Plan::Whole).expect("a rendition");
    let damage = &renditions.manifests[0].damage;
    assert!(damage.is_empty(), "called damaged: {damage:?}");

    let preset = Preset::built_in().pop().expect("there are presets");
    let (_proxy_folder, proxy, _) =
        crate::acceptance::proxy(source, probe, &preset).expect("a proxy");

    let frames = FrameRange {
        start: 0,
        end: probe.video.frames,
    };
    let mut modes = [Mode::Encode, Mode::Smart, Mode::Instant].into_iter();
    let mode = modes.find(|mode| offered(*mode, probe).is_ok());
    let mode = mode.expect("a subclip mode is offered");
    let (_subclip_folder, subclip) =
        crate::subclips::cut(source, probe, frames, mode).expect("a subclip");

    for (name, file) in OUTPUTS.iter().zip([&renditions.files[0], &proxy, &subclip]) {
        fs::copy(file, source.with_file_name(name)).expect("writable");
    }
}

/// The colour in the middle of each patch of each frame, for files with their [`Case::read_as`].
fn patch_colours(files: &[(PathBuf, &str)]) -> Vec<Vec<[u8; 3]>> {
    let mut command = Command::new("ffmpeg");
    command.args(["-v", "error", "-nostdin", "-vsync", "passthrough"]);
    for (file, _) in files {
        command.args(["-threads", "1", "-i"]).arg(file);
    }
    for (number, (file, read_as)) in files.iter().enumerate() {
        // Each patch becomes three by three pixels.
        let flags = "flags=area+accurate_rnd+full_chroma_int+full_chroma_inp";
        let convert = format!("scale={flags}:{read_as}");
        let convert = convert.trim_end_matches(':');
        let filter = format!("{convert},format=gbrp,scale=12:6:{flags},format=rgb24");
        command.args(["-map", &format!("{number}:v:0"), "-vf", &filter]);
        command
            .args(["-f", "rawvideo"])
            .arg(file.with_extension("rgb"));
    }
    let output = command.output().expect("ffmpeg is installed");
    assert!(output.status.success(), "{output:?}");

    let mut colours = Vec::new();
    for (file, _) in files {
        let bytes = fs::read(file.with_extension("rgb")).expect("decoded");
        let (pixels, _) = bytes.as_chunks::<3>();
        let middle_rows = pixels.chunks(12).skip(1).step_by(3);
        let middles: Vec<[u8; 3]> = middle_rows.flatten().skip(1).step_by(3).copied().collect();
        assert!(middles.len() >= PATCHES.len(), "{output:?}");
        colours.push(middles);
    }
    colours
}
