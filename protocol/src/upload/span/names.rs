//! Pure: the naming schemes of cameras that split recordings.

use crate::upload::card::split;

/// The role of a file, according to its path. All text is in lower case.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Name {
    /// An AVCHD file. Takes and their parts share one sequence of numbers.
    Stream { folder: String, number: u32 },
    /// A file whose name has a recording and a part number. The first part is number 0.
    Chapter { recording: String, number: u32 },
    /// A P2 or XDCAM video file, which only its metadata links to others.
    Clip { clip: Clip },
    /// The metadata file of such a clip.
    Metadata { clip: Clip },
    /// An audio file of a P2 clip.
    Audio { clip: Clip, channel: u8 },
    /// An XDCAM take, which lists the clips of one recording.
    Take,
}

/// What the files of one P2 or XDCAM clip have in common.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Clip {
    root: String,
    stem: String,
    is_p2: bool,
}

impl Name {
    pub(super) fn of(path: &str) -> Option<Self> {
        let path = path.to_ascii_lowercase();
        let (folder, file) = split(&path);
        let (stem, extension) = file.rsplit_once('.').filter(|_| file.is_ascii())?;
        let (root, parent) = split(folder);
        let (above, grandparent) = split(root);
        let clip = |stem: &str, is_p2| Clip {
            root: root.to_owned(),
            stem: stem.to_owned(),
            is_p2,
        };
        let chapter = |folder: &str, name: &str, number: &str| {
            Some(Self::Chapter {
                recording: format!("{folder}/{name}"),
                number: digits(number)?.checked_sub(1)?,
            })
        };
        let (head, last_two) = stem.split_at(stem.len().saturating_sub(2));
        match (parent, extension) {
            _ if stem.starts_with('.') => None,
            (_, "mts" | "m2ts") if stem.len() == 5 => Some(Self::Stream {
                folder: folder.to_owned(),
                number: digits(stem)?,
            }),
            // P2: VIDEO/0001AB.MXF, AUDIO/0001AB00.MXF and CLIP/0001AB.XML.
            ("video", "mxf") if stem.len() == 6 => Some(Self::Clip {
                clip: clip(stem, true),
            }),
            ("audio", "mxf") if stem.len() == 8 => Some(Self::Audio {
                clip: clip(head, true),
                channel: u8::try_from(digits(last_two)?).ok()?,
            }),
            // XDCAM and XAVC: XDROOT/Clip/C0001.MXF, C0001M01.XML and a SMIL file in XDROOT/Take.
            ("clip", "mxf") if grandparent == "xdroot" => Some(Self::Clip {
                clip: clip(stem, false),
            }),
            ("clip", "xml") if grandparent == "xdroot" => Some(Self::Metadata {
                clip: clip(stem.strip_suffix("m01")?, false),
            }),
            ("clip", "xml") if stem.len() == 6 => Some(Self::Metadata {
                clip: clip(stem, true),
            }),
            (_, "smi") if format!("/{path}").contains("/xdroot/take/") => Some(Self::Take),
            // XDCAM EX: CLPR/709_0001_01/709_0001_01.MP4.
            (_, "mp4") if grandparent == "clpr" && parent == stem && head.ends_with('_') => {
                chapter(above, head, last_two)
            }
            // Canon XF: CLIPS001/AA0001/AA000101.MXF.
            (_, "mxf") if is_canon_folder(grandparent) && parent == head => {
                chapter(folder, head, last_two)
            }
            // Canon XF-AVC: CLIPS001/A001C001_200101AB_CANON01.MXF.
            (_, "mxf") if is_canon_folder(parent) && is_canon_clip(head) => {
                chapter(folder, head, last_two)
            }
            (_, "mp4") if stem.len() == 8 => gopro(folder, stem),
            _ => None,
        }
    }

    pub(super) const fn is_video(&self) -> bool {
        matches!(
            self,
            Self::Stream { .. } | Self::Chapter { .. } | Self::Clip { .. }
        )
    }

    /// The name whose number is higher by `step`.
    pub(super) fn step(&self, step: i32) -> Option<Self> {
        let mut name = self.clone();
        let (Self::Stream { number, .. } | Self::Chapter { number, .. }) = &mut name else {
            return None;
        };
        *number = number.checked_add_signed(step)?;
        Some(name)
    }

    /// The name of a clip's metadata file.
    pub(super) fn metadata(&self) -> Option<Self> {
        match self {
            Self::Clip { clip } => Some(Self::Metadata { clip: clip.clone() }),
            _ => None,
        }
    }

    /// The name of an audio file of a P2 clip.
    pub(super) fn audio(&self, channel: u8) -> Option<Self> {
        match self {
            Self::Clip { clip } if clip.is_p2 => Some(Self::Audio {
                clip: clip.clone(),
                channel,
            }),
            _ => None,
        }
    }
}

/// Parses GX010123 and GX020123, or GOPR0123 and GP010123 from cameras before the HERO6.
fn gopro(folder: &str, stem: &str) -> Option<Name> {
    let take = digits(&stem[4..])?;
    let (family, number) = match &stem[..2] {
        "go" if stem.starts_with("gopr") => ("gp", 0),
        "gp" => ("gp", digits(&stem[2..4])?),
        family @ ("gh" | "gx") => (family, digits(&stem[2..4])?.checked_sub(1)?),
        _ => return None,
    };
    Some(Name::Chapter {
        recording: format!("{folder}/{family}{take}"),
        number,
    })
}

fn is_canon_folder(name: &str) -> bool {
    name.strip_prefix("clips").and_then(digits).is_some()
}

/// Whether `name` is a complete XF-AVC clip name: reel and clip, date and random characters, and a
/// user-defined field of five characters.
fn is_canon_clip(name: &str) -> bool {
    let fields = name.trim_end_matches('_').split('_');
    fields.map(str::len).eq([8, 8, 5])
}

fn digits(text: &str) -> Option<u32> {
    let is_number = text.bytes().all(|byte| byte.is_ascii_digit());
    text.parse().ok().filter(|_| is_number)
}
