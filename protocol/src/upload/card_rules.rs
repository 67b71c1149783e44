//! Pure: decides from its path whether a file in a folder is imported.
//!
//! The other files of the folder are not considered, because they are uploaded in any order.

use super::card::{
    AUDIO_EXTENSIONS, RAW, VIDEO_EXTENSIONS, has_extension, is_sidecar_path, shortened, split, stem,
};
use crate::format_level::FormatLevel;

/// File extensions that are imported as videos from format level 3.
const LEVEL_3_VIDEO_EXTENSIONS: [&str; 12] = [
    "3g2", "asf", "divx", "dv", "f4v", "m2p", "mod", "mqv", "ogm", "tod", "trp", "vro",
];

const JPEG_EXTENSIONS: [&str; 3] = ["jfif", "jpeg", "jpg"];
/// The other formats in which image sequences are rendered.
const LOSSLESS_EXTENSIONS: [&str; 3] = ["png", "tif", "tiff"];
const ANIMATION_EXTENSIONS: [&str; 3] = ["apng", "gif", "webp"];

/// Top folders of the structures in which cameras record video.
const CAMERA_FOLDERS: [&str; 7] = [
    "avchd", "bpav", "m4root", "mp_root", "pana_grp", "pxroot", "xdroot",
];

/// Folders inside those structures, whose names alone don't show a camera.
const INNER_CAMERA_FOLDERS: [&str; 5] = ["bdmv", "clip", "clpr", "stream", "video"];

/// Folders with images that a camera, an operating system or a NAS has generated or deleted.
const GENERATED_FOLDERS: [&str; 11] = [
    "#recycle",
    "#snapshot",
    "$recycle.bin",
    "@eadir",
    "@recently-snapshot",
    "@recycle",
    "__macosx",
    "system volume information",
    "thm",
    "thmbnl",
    "~snapshot",
];

/// A version of the import rules. `Catalog::apply` uses them, so a released version never changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rules {
    /// Also the rules of format level 1.
    Level2,
    /// Adds images, more video extensions, and ordinary folders with names such as `Audio`.
    Level3,
}

impl Rules {
    /// The rules of a cluster at format level `level`.
    pub fn at(level: FormatLevel) -> Self {
        if level.imports_more_card_formats() {
            Self::Level3
        } else {
            Self::Level2
        }
    }

    /// See [`super::card::is_video`].
    pub fn is_video(self, path: &str) -> bool {
        let is_known = has_extension(path, &VIDEO_EXTENSIONS)
            || (self == Self::Level3 && has_extension(path, &LEVEL_3_VIDEO_EXTENSIONS));
        is_known && !self.is_sidecar(path)
    }

    /// See [`super::card::is_audio`].
    pub fn is_audio(self, path: &str) -> bool {
        has_extension(path, &AUDIO_EXTENSIONS) && !self.is_sidecar(path)
    }

    /// See [`super::card::is_image`].
    pub fn is_image(self, path: &str) -> bool {
        let is_known = has_extension(path, &JPEG_EXTENSIONS)
            || has_extension(path, &LOSSLESS_EXTENSIONS)
            || has_extension(path, &ANIMATION_EXTENSIONS);
        self == Self::Level3
            && is_known
            && !is_generated(path)
            && !self.is_sidecar(path)
            && !is_sequence_frame(path)
    }

    /// Whether `audio` is a file that the camera recorded separately for the clip at `video`. That
    /// is the case if both are in the same folder and have the same base name.
    pub fn is_audio_of(self, audio: &str, video: &str) -> bool {
        let of = stem(video);
        self.is_audio(audio)
            && self.is_recording(video)
            && split(audio).0 == split(video).0
            && shortened(&stem(audio)).any(|stem| stem == of)
    }

    pub(super) fn is_recording(self, path: &str) -> bool {
        self.is_video(path) || (has_extension(path, &RAW) && !is_sidecar_path(path))
    }

    fn is_sidecar(self, path: &str) -> bool {
        is_sidecar_path(path)
            && (self == Self::Level2
                || split(path).1.starts_with('.')
                || is_in_camera_structure(path)
                || is_below(path, &["dcim"])
                || is_named_like_sidecar(path))
    }
}

/// The start of a file's path that is its camera card; empty if the path starts inside the card.
///
/// `Catalog::apply` uses this, so it can't change once format level 5 is released.
pub fn camera_root(path: &str) -> Option<&str> {
    let (directory, name) = split(path);
    // The paths of the file's folders, outermost first.
    let folders = || path.match_indices('/').map(|(end, _)| &path[..end]);

    if let Some(structure) = folders().find(|folder| starts_structure(split(folder).1)) {
        return Some(split(structure).0);
    }
    if !Rules::Level3.is_recording(path) {
        return None;
    }

    reel(name)
        .and_then(|reel| folders().find(|folder| split(folder).1.starts_with(reel)))
        .or_else(|| has_extension(path, &RAW).then_some(directory))
}

/// Like [`camera_root`], for a path below a folder whose `name` may be that of a reel, or `DCIM`.
pub fn camera_root_in<'a>(name: &str, path: &'a str) -> Option<&'a str> {
    let length = camera_root(&format!("{name}/{path}"))?.len();
    path.get(..length.saturating_sub(name.len() + 1))
}

/// Whether cameras create a folder with this lower-case name on every card.
pub fn is_camera_folder_name(name: &str) -> bool {
    starts_structure(&name.to_ascii_uppercase()) || INNER_CAMERA_FOLDERS.contains(&name)
}

/// Whether a folder is the top of a camera's structure. Users name folders `Private` and `Contents`
/// too, but rarely in capitals.
fn starts_structure(name: &str) -> bool {
    matches!(name, "PRIVATE" | "CONTENTS")
        || name.eq_ignore_ascii_case("dcim")
        || CAMERA_FOLDERS
            .iter()
            .any(|known| name.eq_ignore_ascii_case(known))
        || has_extension(name, &["rdc", "rdm"])
}

/// The reel in a name such as `A001C003.mxf`, `A_0001C003.mxf` or `A001_08011200_C003.mov`.
fn reel(name: &str) -> Option<&str> {
    let is_digit = |character: char| character.is_ascii_digit();
    let number = name.strip_prefix(|camera: char| camera.is_ascii_uppercase())?;
    let number = number.strip_prefix('_').unwrap_or(number);
    let rest = number.trim_start_matches(is_digit);

    let has_clip = rest
        .split('_')
        .filter_map(|field| field.strip_prefix('C'))
        .any(|clip| clip.starts_with(is_digit));
    let is_reel = has_clip && (3..=4).contains(&(number.len() - rest.len()));
    name.strip_suffix(rest).filter(|_| is_reel)
}

/// Whether a file is hidden, or is in a folder that a camera, an operating system or a NAS manages.
pub(super) fn is_generated(path: &str) -> bool {
    path.split('/').any(|part| part.starts_with('.'))
        || is_below(path, &GENERATED_FOLDERS)
        || is_in_camera_structure(path)
}

/// Whether a folder of `path` has one of the lower-case `names`, in any case.
fn is_below(path: &str, names: &[&str]) -> bool {
    let mut folders = split(path).0.split('/');
    folders.any(|folder| names.iter().any(|name| folder.eq_ignore_ascii_case(name)))
}

fn is_in_camera_structure(path: &str) -> bool {
    // P2 and Canon XF use `CONTENTS`, and RED `NAME.RDC`. Users name folders `Contents` too.
    let is_camera_folder = |folder: &str| folder == "CONTENTS" || has_extension(folder, &["rdc"]);
    is_below(path, &CAMERA_FOLDERS) || split(path).0.split('/').any(is_camera_folder)
}

/// Recognises the files of a sidecar folder that was copied without the camera's top folder.
fn is_named_like_sidecar(path: &str) -> bool {
    let stem = stem(path);
    match split(split(path).0).1.to_ascii_lowercase().as_str() {
        "proxy" => !has_extension(path, &AUDIO_EXTENSIONS),
        // Sony: C0001S03.MP4.
        "sub" => matches!(stem.as_bytes(), [.., b's', b'0', b'0'..=b'9']),
        // P2: AUDIO/0001AB00.MXF, VOICE/0001AB00.WAV.
        "audio" => has_extension(path, &["mxf"]),
        "voice" => {
            let (name, number) = split_number(&stem);
            name.len() == 6 && number.len() == 2 && name.starts_with(|c: char| c.is_ascii_digit())
        }
        "thmbnl" => true,
        _ => false,
    }
}

/// Splits the trailing digits off `stem`.
fn split_number(stem: &str) -> (&str, &str) {
    stem.split_at(stem.trim_end_matches(|c: char| c.is_ascii_digit()).len())
}

/// Whether the image at `path` is named like a frame of an image sequence.
fn is_sequence_frame(path: &str) -> bool {
    if has_extension(path, &ANIMATION_EXTENSIONS) || is_below(path, &["dcim"]) {
        return false;
    }
    let stem = stem(path);
    let (name, number) = split_number(&stem);
    // Longer numbers are dates, times or IDs.
    if !(4..=7).contains(&number.len()) || is_named_like_photo(split(path).1) {
        return false;
    }
    if name.is_empty() || name.ends_with('.') || name.trim_end_matches(['_', '-']) == "frame" {
        return true;
    }
    if has_extension(path, &JPEG_EXTENSIONS) {
        // Photographers export `Wedding-0001.jpg`, and After Effects `Comp 1_00001.jpg`.
        return number.len() > 4 && number.starts_with('0');
    }
    let ends_with_size = name
        .strip_suffix('x')
        .is_some_and(|name| split_number(name).1.len() >= 3);
    !ends_with_size
}

/// Whether a camera, a phone or a screenshot tool gives a file such a `name`.
fn is_named_like_photo(name: &str) -> bool {
    let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
    // DCF, as in IMG_0001 and DSC00001.
    let is_dcf = stem.len() == 8
        && !stem.starts_with(|c: char| c.is_ascii_digit())
        && stem
            .bytes()
            .all(|byte| matches!(byte, b'A'..=b'Z' | b'0'..=b'9' | b'_'));
    let has_date_and_time = split_number(stem).1.len() == 6
        && stem
            .split(|c: char| !c.is_ascii_digit())
            .any(|digits| digits.len() == 8 && digits.starts_with("20"));
    is_dcf || has_date_and_time || stem.to_ascii_lowercase().starts_with("screenshot")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_imported(rules: Rules, path: &str) -> bool {
        rules.is_video(path) || rules.is_audio(path) || rules.is_image(path)
    }

    #[test]
    fn a_camera_card_is_the_folder_above_its_structure() {
        for (path, root) in [
            ("DCIM/100CANON/IMG_0001.JPG", Some("")),
            (
                "camera/A001/PRIVATE/M4ROOT/CLIP/C0001.MP4",
                Some("camera/A001"),
            ),
            ("名/A1.RDM/A1_C1.RDC/A1_C1_001.R3D", Some("名")),
            ("Day 1/take.braw", Some("Day 1")),
            (
                "Day 1/A001R1AB/A001C003_240131_R1AB.mxf",
                Some("Day 1/A001R1AB"),
            ),
            ("A001/A001C003/A001C003.0001.ari", Some("A001")),
            ("selects/A001C003.mov", None),
            ("A001C003/A001C003.1001.dpx", None),
            ("S010/S010_Comp.mov", None),
            ("Private/Contents/a.mov", None),
            ("ascmhl/0001.mhl", None),
        ] {
            assert_eq!(camera_root(path), root, "{path}");
        }
        assert_eq!(camera_root_in("A001", "A001C003.mxf"), Some(""));
        assert_eq!(camera_root_in("DCIM", "100/A.JPG"), Some(""));
        assert_eq!(camera_root_in("Day", "B/DCIM/A.JPG"), Some("B"));
    }

    #[test]
    fn ordinary_files_are_imported_from_format_level_3() {
        for path in [
            "Day 4/Audio/T01.WAV",
            "Audio/T01.wav",
            "Contents/Audio/T01.wav",
            "VOICE/narrator01.wav",
            "Proxy/guide.mp3",
            "Sub/dive.mov",
            "Edit/Subclip/best.mp4",
            "tape.dv",
            "old.ASF",
            "SD_VIDEO/PRG001/MOV001.MOD",
            "MOV002.TOD",
            "DCIM/100CANON/IMG_0001.JPG",
            "DCIM/100MEDIA/0001.jpg",
            "Set/DSC00001.JPG",
            "Set/IMG_0001.PNG",
            "Set/IMG_20240131_081500.jpg",
            "Set/Wedding-0001.jpg",
            "stock_1234567.jpg",
            "1706688900123.jpg",
            "Screenshot 2024-01-31 081500.png",
            "Icon/logo_v002.png",
            "Thumbnails/title_1920x1080.png",
            "scan.tiff",
            "loop_0001.gif",
            "名.webp",
        ] {
            assert!(is_imported(Rules::Level3, path), "{path}");
            assert!(!is_imported(Rules::Level2, path), "{path}");
        }
    }

    #[test]
    fn sidecars_thumbnails_and_sequence_frames_are_only_stored() {
        for path in [
            "CONTENTS/AUDIO/0001AB00.MXF",
            "AUDIO/0001AB00.MXF",
            "A/CONTENTS/VOICE/0001AB.WAV",
            "VOICE/0001AB00.WAV",
            "XDROOT/Sub/C0001.MP4",
            "Sub/C0001S03.MP4",
            "Day 4/Proxy/A001_C001.mp4",
            "Audio/._T01.WAV",
            "PRIVATE/M4ROOT/THMBNL/C0001T01.JPG",
            "THMBNL/C0001T01.JPG",
            "CONTENTS/CLIPS001/AA0001/AA0001.JPG",
            "A1.RDM/A1_C1.RDC/A1_C1.jpg",
            "Set/@eaDir/a.jpg/SYNOPHOTO_THUMB_M.jpg",
            "__MACOSX/a.jpg",
            ".Trashes/a.jpg",
            "._a.jpg",
            "shot.1001.png",
            "shot.1001.jpg",
            "render/0001.png",
            "00000.jpg",
            "sh010_comp_1001.tif",
            "Comp 1_00012.jpg",
            "frame0001.jpg",
            "IMG_0001.CR2",
        ] {
            assert!(!is_imported(Rules::Level3, path), "{path}");
            assert!(!is_imported(Rules::Level2, path), "{path}");
        }
    }
}
