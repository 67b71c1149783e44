//! Pure: validates the manifest of a rendered unit. The manifest is untrusted, because the worker
//! that wrote it decoded an untrusted file.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;

use protocol::job::Unit;
use protocol::media::manifest::{Manifest, Object, Segment, Sheet, Subtitles, Track, TrackKind};

use super::names::{self, Kind};

/// Maximum size of a manifest in bytes: a day of six-second segments in three renditions is 9 MB.
pub const BYTES_MAX: u64 = 64 << 20;

/// Maximum size of a single object in bytes.
pub const OBJECT_MAX_BYTES: u64 = 1 << 30;

/// Maximum size of a subclip file in bytes, as large as the largest original.
pub const SUBCLIP_MAX_BYTES: u64 = 1 << 60;

/// Maximum number of private ranges and of lost items. Each track can have a few.
const METADATA_ITEMS_MAX: usize = 8192;

/// Maximum side length of a sprite sheet: the limit of JPEG.
const SIDE_MAX: u32 = 65_500;

/// Why a manifest cannot be published.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("the manifest cannot be parsed: {0}")]
    Json(String),
    #[error("the manifest lists {name:?}, which is not a valid name in this unit")]
    Name { name: String },
    #[error("the manifest lists {name:?} twice")]
    Twice { name: String },
    #[error("the manifest lists {name:?} with an invalid size of {size_bytes} bytes")]
    Size { name: String, size_bytes: u64 },
    #[error("track {track:?} has {problem}")]
    Track {
        track: String,
        problem: &'static str,
    },
    #[error("the sprite sheet {name:?} has an invalid order or size")]
    Sheet { name: String },
    #[error("invalid manifest of {unit}: it contains {problem}")]
    Content { unit: Unit, problem: &'static str },
}

/// Parses the manifest of `unit` and checks every name, size and time.
///
/// # Errors
/// Anything that could write outside the generation's folder or lead to an invalid playlist.
pub fn parse(unit: Unit, bytes: &[u8]) -> Result<Manifest, Error> {
    let manifest: Manifest =
        serde_json::from_slice(bytes).map_err(|error| Error::Json(error.to_string()))?;
    check(unit, &manifest)?;
    Ok(manifest)
}

fn check(unit: Unit, manifest: &Manifest) -> Result<(), Error> {
    let content = |problem| Err(Error::Content { unit, problem });
    match unit {
        Unit::Piece(_) | Unit::Audio(_) if manifest.tracks.is_empty() => {
            return content("no track");
        }
        Unit::Piece(_) | Unit::Audio(_) if !manifest.stills.is_empty() => return content("stills"),
        Unit::Stills if !manifest.tracks.is_empty() => return content("tracks"),
        Unit::Stills if manifest.stills.is_empty() => return content("no poster image"),
        // With tracks, it is a piece or the audio of a string-out.
        Unit::Subclip if manifest.tracks.is_empty() && !manifest.stills.is_empty() => {
            return content("more than the output file");
        }
        Unit::Subclip if manifest.tracks.is_empty() && manifest.subclip.is_none() => {
            return content("no file");
        }
        Unit::Piece(_) | Unit::Audio(_) | Unit::Stills if manifest.subclip.is_some() => {
            return content("a subclip file");
        }
        Unit::Proxy
            if !manifest.tracks.is_empty()
                || !manifest.stills.is_empty()
                || manifest.subclip.is_some() =>
        {
            return content("more than the output file");
        }
        Unit::Proxy if manifest.proxy.is_none() => return content("no file"),
        Unit::Piece(_) | Unit::Audio(_) | Unit::Stills | Unit::Subclip
            if manifest.proxy.is_some() =>
        {
            return content("an edit proxy");
        }
        Unit::Subtitles
            if !manifest.tracks.is_empty()
                || !manifest.stills.is_empty()
                || manifest.subclip.is_some()
                || manifest.proxy.is_some() =>
        {
            return content("files other than subtitles");
        }
        Unit::Subtitles if manifest.subtitles.is_empty() => return content("no subtitles"),
        _ if unit != Unit::Subtitles && !manifest.subtitles.is_empty() => {
            return content("subtitles");
        }
        Unit::Piece(_)
        | Unit::Audio(_)
        | Unit::Stills
        | Unit::Subclip
        | Unit::Proxy
        | Unit::Subtitles
        | Unit::Speech(_)
        | Unit::FilePiece(_)
        | Unit::FileAudio => {}
    }
    let is_phrase = |text: &String| text.len() <= 64 && !text.contains(char::is_control);
    let (lost, private) = (&manifest.lost_metadata, &manifest.private);
    if lost.len().max(private.len()) > METADATA_ITEMS_MAX || !lost.iter().all(is_phrase) {
        return content("an invalid list of metadata");
    }
    check_words(unit, manifest)?;
    check_file_piece(unit, manifest)?;
    for track in &manifest.tracks {
        let audio = matches!(track.kind, TrackKind::Audio { .. });
        if unit != Unit::Subclip && audio != matches!(unit, Unit::Audio(_)) {
            return content("a track of the wrong type");
        }
        check_track(track)?;
    }
    let mut captions = manifest.captions.values().flatten();
    if !captions.all(|name| is_caption(name)) {
        return content("closed captions with an unknown name");
    }
    for track in &manifest.subtitles {
        check_subtitles(track)?;
    }
    for still in &manifest.stills {
        check_object(&still.object, &[Kind::Image, Kind::WebP])?;
    }
    if !manifest.sheets.is_empty() && !matches!(unit, Unit::Piece(_)) {
        return content("sprite sheets");
    }
    for sheet in &manifest.sheets {
        check_sheet(sheet)?;
    }
    check_outlines(unit, manifest)?;
    if manifest.raw_probe.is_some() && unit != Unit::Stills {
        return content("a raw probe");
    }
    if let Some(file) = &manifest.raw_probe {
        check_object(file, &[Kind::Manifest])?;
    }
    if let Some(file) = &manifest.subclip {
        check_object(file, subclip_kinds(manifest))?;
    }
    if let Some(proxy) = &manifest.proxy {
        check_object(&proxy.object, &[Kind::Init, Kind::Movie])?;
    }
    let mut seen = BTreeMap::new();
    for object in manifest.objects() {
        // A name can be listed twice, but only for identical objects, such as two segments with the
        // same content.
        if seen
            .insert(object.name.as_str(), object)
            .is_some_and(|other| other != object)
        {
            return Err(Error::Twice {
                name: object.name.clone(),
            });
        }
    }
    Ok(())
}

/// The kinds of file that [`Manifest::subclip`] can be: a subclip, or PCM beside a string-out's tracks.
fn subclip_kinds(manifest: &Manifest) -> &'static [Kind] {
    if manifest.tracks.is_empty() {
        &[Kind::Init, Kind::Movie, Kind::Wav]
    } else {
        &[Kind::Pcm]
    }
}

fn check_words(unit: Unit, manifest: &Manifest) -> Result<(), Error> {
    let content = |problem| Err(Error::Content { unit, problem });
    match (&manifest.words, matches!(unit, Unit::Speech(_))) {
        (None, false) => Ok(()),
        (None, true) => content("no recognised speech"),
        (Some(_), false) => content("recognised speech"),
        (Some(_), true) if manifest.objects().count() > 1 => content("more than the words"),
        // Playback routes don't serve this kind of file.
        (Some(words), true) => check_object(words, &[Kind::Manifest]),
    }
}

fn check_file_piece(unit: Unit, manifest: &Manifest) -> Result<(), Error> {
    let content = |problem| Err(Error::Content { unit, problem });
    let is_piece = matches!(unit, Unit::FilePiece(_) | Unit::FileAudio);
    let piece = match (&manifest.piece, is_piece) {
        (None, false) => return Ok(()),
        (None, true) => return content("no piece of a file"),
        (Some(_), false) => return content("a piece of a file"),
        (Some(piece), true) => piece,
    };
    if manifest.objects().count() != piece.samples.len() + 1 {
        return content("more than a piece of a file");
    }
    if unit != Unit::FileAudio && piece.samples.len() != 1 {
        return content("no single video track");
    }

    for samples in &piece.samples {
        check_object(samples, &[Kind::Samples])?;
    }
    check_object(&piece.index, &[Kind::Manifest])
}

fn check_outlines(unit: Unit, manifest: &Manifest) -> Result<(), Error> {
    let content = |problem| Err(Error::Content { unit, problem });
    if manifest.all_peaks().next().is_some() && !matches!(unit, Unit::Audio(_)) {
        return content("waveforms");
    }
    for peaks in manifest.all_peaks() {
        check_object(&peaks.object, &[Kind::Peaks])?;
        // Require the name of a track that was already validated, because the name is written to
        // the waveform index.
        let mut tracks = manifest.tracks.iter();
        if !tracks.any(|track| track.name == peaks.track) {
            return content("a waveform of another track");
        }
    }
    Ok(())
}

fn check_sheet(sheet: &Sheet) -> Result<(), Error> {
    check_object(&sheet.object, &[Kind::Image])?;
    let sane = |side: u32| (1..=SIDE_MAX).contains(&side);
    let size = sheet.resolution();
    let in_order = sheet
        .cells
        .windows(2)
        .all(|pair| pair[0].frame < pair[1].frame && pair[0].at_ns < pair[1].at_ns);
    if sheet.cells.is_empty() || !in_order || !sane(size.width) || !sane(size.height) {
        return Err(Error::Sheet {
            name: sheet.object.name.clone(),
        });
    }
    Ok(())
}

/// Checks an `INSTREAM-ID` (RFC 8216, 4.3.4.1).
fn is_caption(name: &str) -> bool {
    let number = |prefix| name.strip_prefix(prefix)?.parse::<u8>().ok();
    match (number("CC"), number("SERVICE")) {
        (Some(channel), _) => name.len() == 3 && (1..=4).contains(&channel),
        (_, Some(service)) => !name.contains('+') && (1..=63).contains(&service),
        _ => false,
    }
}

fn check_subtitles(track: &Subtitles) -> Result<(), Error> {
    let wrong = |problem| {
        Err(Error::Track {
            track: track.name.chars().take(80).collect(),
            problem,
        })
    };
    if !names::is_valid(&track.name) || track.name.contains(['/', '.']) {
        return wrong("a name that is not allowed");
    }
    let long = |text: &Option<String>| text.as_ref().is_some_and(|text| text.len() > 1024);
    if long(&track.language) || long(&track.label) {
        return wrong("a language or a title that is too long");
    }
    if track.segments.is_empty() {
        return wrong("no segments");
    }
    for segment in &track.segments {
        check_object(&segment.object, &[Kind::Text])?;
        if segment.duration_ms == 0 || segment.duration_ms > 86_400_000 {
            return wrong("a segment with an invalid duration");
        }
        let folder = segment
            .object
            .name
            .rsplit_once('/')
            .map(|(folder, _)| folder);
        if folder != Some(track.name.as_str()) {
            return wrong("a segment in another folder");
        }
    }
    Ok(())
}

fn check_track(track: &Track) -> Result<(), Error> {
    let wrong = |problem| {
        Err(Error::Track {
            track: track.name.chars().take(80).collect(),
            problem,
        })
    };
    if !names::is_valid(&track.name) || track.name.contains(['/', '.']) {
        return wrong("a name that is not allowed");
    }
    // Allow only safe characters, because the codec is written into a quoted playlist attribute.
    let codec = |b: u8| b.is_ascii_alphanumeric() || b == b'.';
    if track.codec.is_empty() || track.codec.len() > 64 || !track.codec.bytes().all(codec) {
        return wrong("a codec that is not an RFC 6381 name");
    }
    if track.timescale == 0 {
        return wrong("no timescale");
    }
    if track.segments.is_empty() {
        return wrong("no segments");
    }
    let day = u64::from(track.timescale) * 86_400;
    if track
        .segments
        .iter()
        .any(|s| s.duration == 0 || s.duration > day)
    {
        return wrong("a segment with an invalid duration");
    }
    if !track.segments.iter().all(keys_are_inside) {
        return wrong("a keyframe outside its segment");
    }
    let inside = |object: &Object| {
        let folder = object.name.strip_prefix(&track.name);
        folder
            .and_then(|rest| rest.strip_prefix('/'))
            .is_some_and(|file| !file.contains('/'))
    };
    check_object(&track.init, &[Kind::Init])?;
    for object in std::iter::once(&track.init).chain(track.segments.iter().map(|s| &s.object)) {
        if !inside(object) {
            return wrong("a file outside its folder");
        }
        check_object(object, &[Kind::Init, Kind::Segment])?;
    }
    Ok(())
}

/// Checks that keyframes are within the file and in order of time.
fn keys_are_inside(segment: &Segment) -> bool {
    let size = segment.object.size_bytes;
    let inside = segment.keys.iter().all(|key| {
        let end = key.offset.checked_add(key.size_bytes);
        key.size_bytes > 0 && end.is_some_and(|end| end <= size) && key.at < segment.duration
    });
    inside && segment.keys.windows(2).all(|pair| pair[0].at < pair[1].at)
}

fn check_object(object: &Object, kinds: &[Kind]) -> Result<(), Error> {
    let name = &object.name;
    let kind = Kind::of(name).is_some_and(|kind| kinds.contains(&kind));
    let hash = object.blake3.to_string();
    let named_by_hash = names::hash_in(name).is_some_and(|digits| hash.starts_with(digits));
    if !names::is_valid(name) || !kind || !named_by_hash {
        return Err(Error::Name {
            name: name.chars().take(names::NAME_MAX).collect(),
        });
    }
    let largest = if kinds.contains(&Kind::Movie) || kinds.contains(&Kind::Samples) {
        SUBCLIP_MAX_BYTES
    } else {
        OBJECT_MAX_BYTES
    };
    if object.size_bytes == 0 || object.size_bytes > largest {
        return Err(Error::Size {
            name: name.clone(),
            size_bytes: object.size_bytes,
        });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use protocol::id::BlobHash;
    use protocol::media::manifest::KeyframeRange;
    use protocol::media::{FrameRange, FrameRate};
    use testkit_base::samples;

    use super::*;

    fn piece() -> Manifest {
        Manifest {
            frames: Some(FrameRange { start: 0, end: 50 }),
            tracks: vec![Track {
                name: "360p".to_owned(),
                kind: TrackKind::Video {
                    resolution: samples::resolution(640, 360),
                    frame_rate: FrameRate::new(25, 1).unwrap(),
                },
                codec: "avc1.4d401e".to_owned(),
                timescale: 25,
                init: samples::hashed_object("360p/init", "mp4", b"init"),
                segments: vec![Segment {
                    object: samples::hashed_object("360p/000000", "m4s", b"segment"),
                    duration: 50,
                    frames: 50,
                    keys: Vec::new(),
                }],
            }],
            ..Manifest::default()
        }
    }

    fn refused(change: impl FnOnce(&mut Manifest)) -> Error {
        let mut manifest = piece();
        change(&mut manifest);
        let bytes = serde_json::to_vec(&manifest).unwrap();
        parse(Unit::Piece(0), &bytes).unwrap_err()
    }

    #[test]
    fn a_good_manifest_passes_for_its_own_unit_only() {
        let bytes = serde_json::to_vec(&piece()).unwrap();
        assert_eq!(parse(Unit::Piece(0), &bytes), Ok(piece()));
        assert!(parse(Unit::Audio(0), &bytes).is_err());
        assert!(parse(Unit::Stills, &bytes).is_err());
        assert!(matches!(parse(Unit::Audio(0), b"{"), Err(Error::Json(_))));
    }

    #[test]
    fn nothing_leads_out_of_the_folder_or_breaks_a_playlist() {
        let hash = BlobHash::of(b"segment").short();
        for name in [
            "../../../etc/passwd",
            "/etc/passwd",
            "360p/../master.m3u8",
            "master.m3u8",
        ] {
            refused(|m| m.tracks[0].segments[0].object.name = name.to_owned());
        }
        refused(|m| m.tracks[0].segments[0].object.name = format!("720p/000000-{hash}.m4s"));
        refused(|m| m.tracks[0].segments[0].object.name = format!("360p/a/000000-{hash}.m4s"));
        refused(|m| m.tracks[0].segments[0].object.blake3 = BlobHash::of(b"other"));
        refused(|m| m.tracks[0].segments[0].object.size_bytes = 0);
        refused(|m| m.tracks[0].segments[0].duration = 0);
        let key = |offset, size_bytes, at| KeyframeRange {
            offset,
            size_bytes,
            at,
        };
        refused(|m| m.tracks[0].segments[0].keys = vec![key(0, 8, 0)]);
        refused(|m| m.tracks[0].segments[0].keys = vec![key(u64::MAX, 2, 0)]);
        refused(|m| m.tracks[0].segments[0].keys = vec![key(0, 2, 25), key(2, 2, 25)]);
        refused(|m| m.tracks[0].segments.clear());
        refused(|m| m.tracks[0].timescale = 0);
        refused(|m| m.tracks[0].codec = "avc1\"\n#EXT-X".to_owned());
        refused(|m| m.tracks[0].name = "units".to_owned() + "/..");
        refused(|m| m.tracks.clear());
        refused(|m| {
            m.stills.push(samples::still(
                320,
                180,
                samples::hashed_object("thumb-320", "jpg", b"jpg"),
            ));
        });
    }
}
