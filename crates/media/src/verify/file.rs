//! Verifies a rendered file, or a piece of one.
//!
//! The worker has read the file back and compared its frames, so this checks only that its report is
//! plausible and that the file is complete. A piece's index is checked by its join.

use std::fs::File;
use std::path::Path;

use protocol::file::{CopyMode, Output};
use protocol::media::FrameRange;
use protocol::media::isobmff::Header;
use protocol::media::manifest::{Manifest, Object, Proxy};
use protocol::subclip::Clock;
use protocol::worker::{FileTask, Step};

use super::{Error, facts, io_error, read_at};

pub(super) fn check(folder: &Path, manifest: &Manifest, task: &FileTask) -> Result<(), Error> {
    Error::unless_equal("the number of tracks", &0, &manifest.tracks.len())?;
    Error::unless_equal("the number of posters", &0, &manifest.stills.len())?;
    frames(manifest.frames, task)?;
    if task.is_piece() {
        let pieces = usize::from(manifest.piece.is_some());
        return Error::unless_equal("the number of pieces", &1, &pieces);
    }

    let found = match (&manifest.proxy, &manifest.subclip, task.spec.is_proxy) {
        (Some(proxy), None, true) => report(proxy, task).map(|()| &proxy.object)?,
        (None, Some(subclip), false) => subclip,
        _ => return Err(Error::WrongOutput),
    };
    match &manifest.layout {
        Some(layout) if is_pull(task) && layout.fits(found.size_bytes, task.size_bytes) => Ok(()),
        Some(_) => Err(Error::mismatch("the layout", "valid", "invalid")),
        None if task.probe.is_audio() => wave(folder, found),
        None => outline(folder, found),
    }
}

fn is_pull(task: &FileTask) -> bool {
    task.spec.output == Output::Copy(CopyMode::Gops)
}

/// Checks the frames of the result. A pulled file can have more, and lacks held frames, which aren't
/// in the original.
fn frames(found: Option<FrameRange>, task: &FileTask) -> Result<(), Error> {
    let expected = (task.step != Step::Audio).then(|| task.frames());
    let fits = match found.zip(expected).filter(|_| is_pull(task)) {
        Some((found, expected)) => {
            found.start <= expected.start
                && found.end >= expected.end.min(task.probe.frames_before_hold())
                && found.is_within(task.probe.video.frames)
        }
        None => found == expected,
    };
    if fits {
        return Ok(());
    }

    let [expected, found] = [expected, found].map(|frames| match frames {
        Some(FrameRange { start, end }) => format!("{start} to {end}"),
        None => "none".to_owned(),
    });
    Err(Error::mismatch("the range of frames", expected, found))
}

/// Checks what the worker reports about a proxy.
fn report(found: &Proxy, task: &FileTask) -> Result<(), Error> {
    let preset = task.preset().ok_or(Error::WrongOutput)?;
    facts(&found.facts)?;
    let encoded = task.encoded_frames();
    Error::unless_equal("the number of decoded frames", &encoded, &found.decoded)?;
    Error::unless_equal("the number of matching frames", &encoded, &found.alike)?;

    let (map, stored) = (found.frame_map.as_ref(), task.probe.source_frames());
    let mut sources = map.into_iter().flatten();
    if let Some(frame) = sources.find(|frame| u64::from(**frame) >= stored) {
        let (what, expected) = ("a frame of the frame map", format!("below {stored}"));
        return Err(Error::mismatch(what, expected, frame));
    }
    let shown = map.map_or(stored, |map| map.len() as u64) + preset.slate_frames();
    let video = &found.facts.video;
    Error::unless_equal("the number of displayed frames", &shown, &video.frames)?;

    if preset.slate_frames() > 0 {
        let start = Clock::of(&found.facts).map(|clock| clock.start());
        let [expected, start] = [preset.start_timecode(&task.probe), start]
            .map(|it| it.map(|it| it.to_string()).unwrap_or_default());
        Error::unless_equal("the timecode of the slate", &expected, &start)?;
    }

    let size = preset.size(&task.probe.video);
    let size = size.map_err(|error| Error::Probe(error.to_string()))?;
    Error::unless_equal("the frame size", &size, &video.coded)
}

/// Checks that the file is a WAV file.
fn wave(folder: &Path, found: &Object) -> Result<(), Error> {
    /// RIFF header: chunk id, size and form type.
    const HEAD: usize = 12;
    let path = folder.join(&found.name);
    let file = File::open(&path).map_err(|source| io_error(&path, source))?;
    let head = read_at(&file, &path, 0, HEAD)?;
    let is_wave = matches!(&head[..4], b"RIFF" | b"RF64") && head.ends_with(b"WAVE");
    let kind = if is_wave { "WAVE" } else { "unknown" };
    Error::unless_equal("the file type", &"WAVE", &kind)
}

/// Checks that the file consists of exactly the boxes `ftyp`, `moov` and `mdat`. A copy can also
/// have the camera's XML in a `meta` box.
fn outline(folder: &Path, found: &Object) -> Result<(), Error> {
    let path = folder.join(&found.name);
    let failed = |source| io_error(&path, source);
    let mut file = File::open(&path).map_err(failed)?;
    let mut kinds = Vec::new();
    let mut at = 0;
    // A valid file has at most four boxes; the limit only bounds the loop.
    while at < found.size_bytes && kinds.len() < 8 {
        let Some(header) = Header::read(&mut file, at, found.size_bytes).map_err(failed)? else {
            break;
        };
        kinds.push(String::from_utf8_lossy(&header.kind).into_owned());
        at = at.saturating_add(header.size_bytes);
    }
    Error::unless_equal(
        "the list of boxes",
        &"ftyp moov mdat".to_owned(),
        &kinds.join(" ").replacen("moov meta", "moov", 1),
    )?;
    Error::unless_equal("the end of the last box", &found.size_bytes, &at)
}
