//! A case of the sweep: how its file is generated, and what is expected of it.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use protocol::media::probe::Probe;

/// The colours of the patches, in two rows of four. The greys reveal a wrong range, and the others
/// a wrong matrix or order of components.
pub(super) const PATCHES: [[u8; 3]; 8] = [
    [176, 48, 48],
    [48, 176, 48],
    [48, 48, 176],
    [200, 152, 120],
    [32, 32, 32],
    [128, 128, 128],
    [224, 224, 224],
    [64, 160, 192],
];
pub(super) const FRAMES: u64 = 3;

type Edit = dyn Fn(&mut Vec<u8>) + Send + Sync;
type ProbeCheck = dyn Fn(&Probe) + Send + Sync;

/// Create it with [`Case::new`], and change its fields with struct update syntax.
pub(super) struct Case {
    /// File name, including the extension.
    pub(super) name: String,
    /// ffmpeg's output options, separated by spaces. Its input is RGB at 25 fps.
    pub(super) options: String,
    pub(super) size: (usize, usize),
    /// Changes the file that ffmpeg has written.
    pub(super) edit: Option<Box<Edit>>,
    /// Options of ffmpeg's `scale` filter for a source that it would misread, such as
    /// `in_color_matrix=bt709:in_range=pc`.
    pub(super) read_as: String,
    /// A case whose outputs are the reference instead of ffmpeg's decode, which isn't tone-mapped.
    pub(super) twin: Option<Box<Self>>,
    /// Makes assertions about the probe result.
    pub(super) check_probe: Option<Box<ProbeCheck>>,
    /// If the file can be refused, the name of the format that the message must contain.
    pub(super) refusal: Option<String>,
    /// Whether it is part of every `make test`.
    pub(super) is_core: bool,
}

impl Case {
    pub(super) fn new(name: &str, options: &str) -> Self {
        Self {
            name: name.to_owned(),
            options: options.to_owned(),
            size: (128, 96),
            edit: None,
            read_as: String::new(),
            twin: None,
            check_probe: None,
            refusal: None,
            is_core: false,
        }
    }

    /// Writes the file into `folder`.
    pub(super) fn generate(&self, folder: &Path) -> PathBuf {
        let (width, height) = self.size;
        let mut image = format!("P6 {width} {height} 255\n").into_bytes();
        for patches in PATCHES.chunks(4) {
            let row: Vec<u8> = (0..width).flat_map(|x| patches[x * 4 / width]).collect();
            image.extend(row.repeat(height / 2));
        }
        let input = folder.join("patches.ppm");
        fs::write(&input, image).expect("writable");

        let path = folder.join(&self.name);
        let output = Command::new("ffmpeg")
            .args(["-v", "error", "-nostdin", "-loop", "1", "-i"])
            .arg(input)
            .args(["-frames:v", &FRAMES.to_string()])
            .args(self.options.split_whitespace())
            .arg(&path)
            .output()
            .expect("ffmpeg is installed");
        assert!(output.status.success(), "{output:?}");

        if let Some(edit) = &self.edit {
            let mut bytes = fs::read(&path).expect("just written");
            edit(&mut bytes);
            fs::write(&path, bytes).expect("writable");
        }
        path
    }
}
