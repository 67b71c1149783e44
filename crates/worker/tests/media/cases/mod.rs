//! Generates small test videos of many kinds, each with its expected probe result.
//!
//! Files are cached in cargo's temporary test folder under a hash of their recipe, so they are only
//! regenerated when the recipe changes.

mod table;

use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

use gst::prelude::*;
use parking_lot::Mutex;
use testkit_base::cache::lock_folder;

pub(crate) use self::table::cases;
use crate::platform;

/// One test file.
#[derive(Clone)]
pub(crate) struct Case {
    /// File name, including the extension.
    pub name: &'static str,
    pub recipe: Recipe,
    pub expect: Expect,
}

/// How a file is created.
#[derive(Clone, Hash)]
pub(crate) enum Recipe {
    /// A pipeline in `gst-launch` syntax; the output of the muxer `mux` becomes the file. `keep`
    /// drops frames at the element called `keep`: it holds the size of a group of frames, and the
    /// positions in each group that are kept.
    Pipeline {
        text: String,
        keep: Option<(u64, &'static [u64])>,
    },
    /// Muxes the same buffer several times, with caps that don't match its content.
    Frames {
        caps: &'static str,
        frame: Vec<u8>,
        count: u64,
        muxer: &'static str,
    },
    /// A changed copy of another case's file.
    Derived {
        from: &'static str,
        change: Change,
    },
    Bytes(Vec<u8>),
}

#[derive(Clone, Copy, Hash)]
pub(crate) enum Change {
    /// Truncates the file to this many thousandths of its size.
    Cut(usize),
    /// Removes the `moov` box, as in a recording that was never finalised.
    NoIndex,
    /// Replaces every occurrence of a four-character code.
    Replace([u8; 4], [u8; 4]),
    /// Adds an edit list, so that track 1 displays `duration` ticks of the movie timescale,
    /// starting at media time `from`. The audio is trimmed to the same duration.
    EditList { duration: u32, from: u32 },
    /// Transformation matrix of track 1.
    Matrix([i32; 4]),
}

#[derive(Clone)]
pub(crate) enum Expect {
    Probe(Box<Facts>),
    /// The file must be rejected with this error code.
    Refused(&'static str),
}

/// The expected probe result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Facts {
    pub container: &'static str,
    pub codec: &'static str,
    /// Display size.
    pub display: (u32, u32),
    pub rotation: u16,
    pub rate: (u32, u32),
    pub variable: bool,
    pub frames: u64,
    pub bit_depth: u8,
    pub chroma: &'static str,
    pub field_order: &'static str,
    pub hdr: bool,
    /// Codec, channels, language.
    pub audio: Vec<(&'static str, u16, Option<&'static str>)>,
    pub timecode: Option<&'static str>,
}

/// The case with this name.
pub(crate) fn case(name: &str) -> Case {
    cases()
        .into_iter()
        .find(|case| case.name == name)
        .unwrap_or_else(|| panic!("no case is called {name}"))
}

impl Case {
    /// The file, which is created if it does not exist.
    pub(crate) fn file(&self) -> PathBuf {
        self.try_file()
            .unwrap_or_else(|error| panic!("{}: {error}", self.name))
    }

    /// Like [`Self::file`], but returns errors of GStreamer.
    pub(crate) fn try_file(&self) -> Result<PathBuf, String> {
        gst::init().expect("GStreamer is installed");
        let mut hasher = DefaultHasher::new();
        self.recipe.hash(&mut hasher);
        if let Recipe::Derived { from, .. } = &self.recipe {
            case(from).recipe.hash(&mut hasher);
        }
        let cache = Path::new(env!("CARGO_TARGET_TMPDIR")).join("media");
        let folder = cache.join(format!("{:016x}", hasher.finish()));
        let path = folder.join(self.name);
        if path.is_file() {
            return Ok(path);
        }
        // Create the source before locking, because its creation takes the same lock.
        let source = match &self.recipe {
            Recipe::Derived { from, .. } => Some(case(from).file()),
            _ => None,
        };
        let _lock = lock_folder(&cache);
        if path.is_file() {
            return Ok(path);
        }
        fs::create_dir_all(&folder).expect("the folder for test files can be made");
        let draft = folder.join("draft");
        match &self.recipe {
            Recipe::Pipeline { text, keep } => run(text, *keep, &draft)?,
            Recipe::Frames {
                caps,
                frame,
                count,
                muxer,
            } => {
                frames(caps, frame, *count, muxer, &draft)?;
            }
            Recipe::Derived { change, .. } => {
                let bytes = fs::read(source.expect("made above")).expect("a file just made");
                fs::write(&draft, change.apply(bytes)).expect("the file can be written");
            }
            Recipe::Bytes(bytes) => fs::write(&draft, bytes).expect("the file can be written"),
        }
        fs::rename(&draft, &path).expect("a draft can be renamed");
        Ok(path)
    }
}

fn run(text: &str, keep: Option<(u64, &'static [u64])>, path: &Path) -> Result<(), String> {
    let text = format!("{text} mux. ! filesink name=file");
    let pipeline = platform::launch(&text).map_err(|error| error.to_string())?;
    let pipeline = pipeline.downcast::<gst::Pipeline>().expect("a pipeline");
    pipeline
        .by_name("file")
        .expect("named above")
        .set_property("location", path);
    if let Some((group, kept)) = keep {
        let element = pipeline.by_name("keep").expect("named in the recipe");
        let pad = element.static_pad("src").expect("identity has one");
        let number = Mutex::new(0);
        pad.add_probe(gst::PadProbeType::BUFFER, move |_, _| {
            let mut number = number.lock();
            *number += 1;
            if kept.contains(&((*number - 1) % group)) {
                gst::PadProbeReturn::Ok
            } else {
                gst::PadProbeReturn::Drop
            }
        });
    }
    finish(&pipeline)
}

fn frames(caps: &str, frame: &[u8], count: u64, muxer: &str, path: &Path) -> Result<(), String> {
    let text = format!("appsrc name=in format=time ! {caps} ! {muxer} ! filesink name=file");
    let pipeline = platform::launch(&text).map_err(|error| error.to_string())?;
    let pipeline = pipeline.downcast::<gst::Pipeline>().expect("a pipeline");
    pipeline
        .by_name("file")
        .expect("named above")
        .set_property("location", path);
    let source = pipeline.by_name("in").expect("named above");
    let source = source.downcast::<gst_app::AppSrc>().expect("an appsrc");
    source.set_caps(Some(&caps.parse().expect("caps")));
    for number in 0..count {
        let mut buffer = gst::Buffer::from_slice(frame.to_vec());
        let fields = buffer.get_mut().expect("not shared yet");
        let at = gst::ClockTime::from_mseconds(40);
        fields.set_pts(at * number);
        fields.set_duration(at);
        source.push_buffer(buffer).expect("the queue has room");
    }
    source.end_of_stream().expect("the stream can end");
    finish(&pipeline)
}

fn finish(pipeline: &gst::Pipeline) -> Result<(), String> {
    let bus = pipeline.bus().expect("a pipeline has one");
    let _started = pipeline.set_state(gst::State::Playing);
    let kinds = [gst::MessageType::Eos, gst::MessageType::Error];
    let message = bus.timed_pop_filtered(gst::ClockTime::from_seconds(60), &kinds);
    let _stopped = pipeline.set_state(gst::State::Null);
    match message.as_deref().map(gst::MessageRef::view) {
        None => Err("not finished in a minute".to_owned()),
        Some(gst::MessageView::Error(error)) => {
            Err(format!("{} {:?}", error.error(), error.debug()))
        }
        Some(_) => Ok(()),
    }
}

impl Change {
    fn apply(self, mut bytes: Vec<u8>) -> Vec<u8> {
        match self {
            Self::Cut(permille) => bytes.truncate(bytes.len() * permille / 1000),
            Self::NoIndex => {
                let at = position(&bytes, *b"moov");
                // A recorder that has not written the index has not written the end of the file
                // either.
                bytes.truncate(at - 4);
            }
            Self::Replace(from, to) => {
                let mut at = 0;
                let mut found = 0;
                while at + 4 <= bytes.len() {
                    if bytes[at..at + 4] == from {
                        bytes[at..at + 4].copy_from_slice(&to);
                        found += 1;
                    }
                    at += 1;
                }
                assert!(found > 0, "nothing to replace");
            }
            Self::EditList { from, duration } => return with_edit(bytes, from, duration),
            Self::Matrix([a, b, c, d]) => {
                // Version 0: the matrix starts 40 bytes after the type.
                let at = position(&bytes, *b"tkhd") + 4 + 40;
                for (offset, value) in [(0, a), (4, b), (12, c), (16, d)] {
                    bytes[at + offset..at + offset + 4].copy_from_slice(&value.to_be_bytes());
                }
            }
        }
        bytes
    }
}

fn position(bytes: &[u8], mark: [u8; 4]) -> usize {
    let at = bytes.windows(4).position(|window| *window == mark);
    at.unwrap_or_else(|| panic!("no {}", String::from_utf8_lossy(&mark)))
}

/// Adds an edit list of one edit to the first track. The index must be after the media data, so
/// that no offset changes.
fn with_edit(mut bytes: Vec<u8>, from: u32, duration: u32) -> Vec<u8> {
    let moov = position(&bytes, *b"moov") - 4;
    let trak = moov + position(&bytes[moov..], *b"trak") - 4;
    let mdia = trak + position(&bytes[trak..], *b"mdia") - 4;
    let edit = [
        &36_u32.to_be_bytes()[..],
        b"edts",
        &28_u32.to_be_bytes(),
        b"elst",
        &[0; 4],
        &1_u32.to_be_bytes(),
        &duration.to_be_bytes(),
        &from.to_be_bytes(),
        &0x1_0000_u32.to_be_bytes(),
    ]
    .concat();
    // An existing list is renamed to `free`, which readers skip.
    if let Some(at) = bytes[trak..mdia]
        .windows(4)
        .position(|window| window == b"edts")
    {
        bytes[trak + at..trak + at + 4].copy_from_slice(b"free");
    }
    for start in [moov, trak] {
        let size: [u8; 4] = bytes[start..start + 4].try_into().expect("four bytes");
        let size = u32::from_be_bytes(size) + 36;
        bytes[start..start + 4].copy_from_slice(&size.to_be_bytes());
    }
    bytes.splice(mdia..mdia, edit);
    let audio = bytes.windows(4).rposition(|window| window == b"elst");
    let at = audio.expect("the last track has an edit list") + 12;
    bytes[at..at + 4].copy_from_slice(&duration.to_be_bytes());
    bytes
}

/// Runs the check `complaint` on every case in parallel. If it returns any errors, the test fails
/// and lists them all. For a case that needs a missing element, only the refusal is checked.
pub(crate) fn for_each(complaint: impl Fn(&Case) -> Option<String> + Sync) {
    for_each_of(&cases(), complaint);
}

/// Like [`for_each`], for a selection of cases.
pub(crate) fn for_each_of(cases: &[Case], complaint: impl Fn(&Case) -> Option<String> + Sync) {
    let is_refused = |case: &Case| case.try_file().is_ok_and(|file| platform::refuses(&file));
    let cases: Vec<&Case> = cases.iter().filter(|case| !is_refused(case)).collect();

    let next = AtomicUsize::new(0);
    let complaints = Mutex::new(Vec::new());
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| {
        for _ in 0..cores {
            scope.spawn(|| {
                while let Some(&case) = cases.get(next.fetch_add(1, Ordering::Relaxed)) {
                    if let Some(text) = complaint(case) {
                        let text = format!("{}: {text}", case.name);
                        complaints.lock().push(text);
                    }
                }
            });
        }
    });
    let complaints = complaints.into_inner();
    assert!(complaints.is_empty(), "\n{}", complaints.join("\n"));
}
