//! Pure: decides from its path what a file becomes, or why it is skipped.

use std::collections::BTreeSet;

use api_types::upload::ingest::{IngestAction, IngestListing, IngestRole, PlannedFile};
use protocol::sequence::FILE_MAX_BYTES;
use protocol::transcript::name::is_subtitle_file;
use protocol::upload::card::{self, Clips};
use protocol::upload::document::{is_card_document, is_document};
use protocol::upload::{Detect, span};

use crate::draft::is_of_shot;
use crate::paths::{DEPTH_MAX, has_extension, is_system_file, split};

/// Why a file is not sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Skip {
    System,
    Hidden,
    TooDeep,
    BadPath,
    Repeated,
    Empty,
    Incomplete,
    TooLarge,
    CameraFile,
    NotSelected,
    RestrictedShot,
}

impl Skip {
    pub(crate) fn apply(self, file: &mut PlannedFile) {
        file.action = IngestAction::Skip;
        file.reason = Some(self.code().to_owned());
        file.detail = Some(self.detail());
    }

    pub(crate) fn is_reason_of(self, file: &PlannedFile) -> bool {
        file.reason.as_deref() == Some(self.code())
    }

    fn of_path(path: &str, skips_system_files: bool) -> Option<Self> {
        if skips_system_files && path.split('/').any(is_system_file) {
            Some(Self::System)
        } else if card::check_path(path).is_err() {
            Some(Self::BadPath)
        } else if let Some(hidden) = path.split('/').find(|name| name.starts_with('.')) {
            Some(if is_system_file(hidden) {
                Self::System
            } else {
                Self::Hidden
            })
        } else {
            (path.matches('/').count() > DEPTH_MAX).then_some(Self::TooDeep)
        }
    }

    const fn code(self) -> &'static str {
        match self {
            Self::System => "system",
            Self::Hidden => "hidden",
            Self::TooDeep => "too_deep",
            Self::BadPath | Self::Repeated => "bad_path",
            Self::Empty => "empty",
            Self::Incomplete => "incomplete",
            Self::TooLarge => "too_large",
            Self::CameraFile => "camera_file",
            Self::NotSelected => "not_selected",
            Self::RestrictedShot => "restricted_shot",
        }
    }

    fn detail(self) -> String {
        let text = match self {
            Self::System => "the operating system created it",
            Self::Hidden => "it is hidden",
            Self::TooDeep => "it is nested too deeply",
            Self::BadPath => {
                "its path is too long, leaves the folder, or has a backslash or an unprintable character"
            }
            Self::Repeated => "another file has the same path",
            Self::Empty => "it is empty",
            Self::Incomplete => "it is incomplete, and may still be rendering",
            Self::TooLarge => return format!("it is larger than {} GiB", FILE_MAX_BYTES >> 30),
            Self::CameraFile => "it is a camera's proxy or thumbnail",
            Self::NotSelected => "the options don't select it",
            Self::RestrictedShot => {
                "the shot beside it was moved to a restricted project, so upload its folder to that project"
            }
        };
        text.to_owned()
    }
}

/// Starts the plan of each file, and skips the paths that a folder can't have. Also returns how many
/// of those may hold data.
pub(crate) fn check_paths(
    listing: &IngestListing,
    is_folder: bool,
    skips_system_files: bool,
) -> (Vec<PlannedFile>, usize) {
    let sent = PlannedFile {
        role: IngestRole::Sidecar,
        action: IngestAction::Send,
        intake: None,
        shot: None,
        frame_number: None,
        is_off_card: false,
        video: None,
        reason: None,
        detail: None,
    };
    let mut files = vec![sent; listing.files.len()];
    if !is_folder {
        return (files, 0);
    }

    let mut seen = BTreeSet::new();
    let mut with_data = 0;
    for (file, listed) in files.iter_mut().zip(&listing.files) {
        let repeated = (!seen.insert(listed.path.as_str())).then_some(Skip::Repeated);
        if let Some(skip) = Skip::of_path(&listed.path, skips_system_files).or(repeated) {
            skip.apply(file);
            with_data += usize::from(skip != Skip::System);
        }
    }
    (files, with_data)
}

/// Sets the role of each file that belongs to no shot.
pub(crate) fn assign(listing: &IngestListing, is_folder: bool, files: &mut [PlannedFile]) {
    let others: Vec<(&mut PlannedFile, &str)> = files
        .iter_mut()
        .zip(&listing.files)
        .filter(|(file, _)| file.action != IngestAction::Skip && !is_of_shot(file))
        .map(|(file, listed)| (file, listed.path.as_str()))
        .collect();
    let clips = is_folder.then(|| Clips::of(others.iter().map(|(_, path)| *path)));

    for (file, path) in others {
        file.role = role(path, clips.as_ref());
    }
}

/// `clips` is `None` for a file that a user chose by itself, which is analysed if its type is unknown.
fn role(path: &str, clips: Option<&Clips>) -> IngestRole {
    let is_media = clips.map_or_else(
        || !is_document(path),
        |clips| card::is_video(path) || card::is_image(path) || clips.is_standalone_audio(path),
    );

    if is_subtitle_file(path) {
        IngestRole::Subtitles
    } else if has_extension(path, &["cdl", "cc"]) {
        IngestRole::Grade
    } else if has_extension(path, &["mhl"]) {
        IngestRole::Checksums
    } else if is_media {
        IngestRole::Media
    } else if clips.is_none() || is_card_document(path) {
        IngestRole::Document
    } else {
        IngestRole::Sidecar
    }
}

/// Skips the files that a scan doesn't import.
pub(crate) fn select(listing: &IngestListing, detect: Detect, files: &mut [PlannedFile]) {
    let paths = || listing.files.iter().map(|listed| listed.path.as_str());
    let videos: BTreeSet<&str> = paths().filter(|path| card::is_video(path)).collect();

    for (file, path) in files.iter_mut().zip(paths()) {
        if file.action == IngestAction::Skip {
            continue;
        }
        let is_selected = match file.role {
            IngestRole::Media | IngestRole::Frame | IngestRole::ShotAudio => {
                detect.has(Detect::STILLS) || !card::is_image(path)
            }
            IngestRole::Document => detect.has(Detect::DOCUMENTS),
            IngestRole::Subtitles => detect.has(Detect::SUBTITLES),
            IngestRole::Grade => detect.has(Detect::GRADES),
            IngestRole::Checksums => detect.has(Detect::CHECKSUMS),
            IngestRole::Sidecar if span::is_relevant(path) && !span::is_candidate(path) => {
                detect.has(Detect::SPANS)
            }
            IngestRole::Sidecar if is_camera_file(path, &videos) => {
                Skip::CameraFile.apply(file);
                continue;
            }
            IngestRole::Sidecar => false,
        };
        if !is_selected {
            Skip::NotSelected.apply(file);
        }
    }
}

/// Whether a sidecar file is a proxy or a thumbnail. Outside a camera's structure, a proxy needs its
/// video, because it may otherwise be all that the user has.
fn is_camera_file(path: &str, videos: &BTreeSet<&str>) -> bool {
    let name = split(path).1;
    if card::camera_root(path).is_some() {
        return card::is_video(name) || card::is_image(name);
    }

    card::clip_path_prefixes(path).iter().any(|prefix| {
        videos
            .range(prefix.as_str()..)
            .take_while(|video| video.starts_with(prefix.as_str()))
            .any(|video| card::is_proxy_of(path, video))
    })
}
