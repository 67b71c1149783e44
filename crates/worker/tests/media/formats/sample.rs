//! A test video: its name, the command that generates it, and the expected probe result.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use testkit_base::cache::lock_folder;

/// A test video.
#[derive(Debug, Clone)]
pub(crate) struct TestVideo {
    /// File name, including the extension.
    pub(crate) name: String,
    /// Shell command that writes `$OUT`; see [`SHELL_PRELUDE`].
    pub(crate) make: String,
    /// Expected probe results as `name=value` pairs, or `refused=CODE` for a video that must be
    /// rejected.
    pub(crate) expect: String,
    /// Whether the video is part of every `make test`.
    pub(crate) core: bool,
}

/// Shell prelude shared by the commands: a moving pattern in two sizes, a white flash at frame 50, a
/// beep at the same time, and an encoder.
const SHELL_PRELUDE: &str = r#"
MOVING="-f lavfi -i testsrc2=s=640x360:r=25:d=4"
SMALL="-f lavfi -i testsrc2=s=320x180:r=25:d=4"
FLASH="-f lavfi -i \"color=black:s=640x360:r=25:d=4,drawbox=c=white:t=fill:enable='eq(n,50)'\""
BEEP="-f lavfi -i \"aevalsrc='0.8*sin(6283*t)*between(t,2,2.04)':s=48000:d=4\""
TONE="-f lavfi -i sine=d=4:r=48000"
AVC="-c:v libx264 -preset veryfast -pix_fmt yuv420p"
ff() { eval ffmpeg -v error -nostdin -y "$*"; }
out() { ff "$* '$OUT'"; }
# FFmpeg 5 lacks the option, and FFmpeg 7 ignores the tag.
rotated() { out -display_rotation $2 -i $1 -c copy || out -i $1 -c copy -metadata:s:v rotate=$2; }
set -e
"#;

impl TestVideo {
    pub(crate) fn new(name: &str, make: &str, expect: &str) -> Self {
        Self {
            name: name.to_owned(),
            make: make.to_owned(),
            expect: expect.to_owned(),
            core: false,
        }
    }

    /// Where the file is, or will be made.
    fn folder(&self) -> PathBuf {
        let mut hasher = DefaultHasher::new();
        (SHELL_PRELUDE, &self.name, &self.make).hash(&mut hasher);
        Path::new(env!("CARGO_TARGET_TMPDIR"))
            .join("films")
            .join(format!("{:016x}", hasher.finish()))
    }

    /// Removes the file.
    pub(super) fn remove(&self) {
        std::fs::remove_dir_all(self.folder()).expect("a folder of our own");
    }

    /// The file, which is made if it does not exist.
    pub(super) fn file(&self) -> Result<PathBuf, String> {
        let folder = self.folder();
        let _lock = lock_folder(&folder);
        let path = folder.join(&self.name);
        if path.exists() {
            return Ok(path);
        }
        let draft = folder.join(format!("draft-{}", std::process::id()));
        std::fs::create_dir_all(&draft).map_err(|error| error.to_string())?;
        let made = Command::new("bash")
            .args(["-c", &format!("{SHELL_PRELUDE}{}", self.make)])
            .env("OUT", &self.name)
            .current_dir(&draft)
            .output()
            .map_err(|error| error.to_string())?;
        let file = draft.join(&self.name);
        if !made.status.success() || !file.exists() {
            let said = String::from_utf8_lossy(&made.stderr).into_owned();
            return Err(format!("ffmpeg does not make it: {said}"));
        }
        std::fs::rename(file, &path).map_err(|error| error.to_string())?;
        std::fs::remove_dir_all(&draft).map_err(|error| error.to_string())?;
        Ok(path)
    }
}
