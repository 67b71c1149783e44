//! Reads a file with a demuxer, and links the selected tracks to a pipeline.
//!
//! The demuxer is chosen by name. There is no auto-plugging, so a malicious file cannot choose the
//! code that reads it.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use container::mp4::demux_patch::{self, Patch};
use container::mp4::iso_pcm::IsoPcm;
use container::mp4::movie::Movie;
use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::{Failure, FailureClass};

use super::codec::VideoCodec;
use super::formats::Container;
use super::span::source::file;
use super::{Error, audio, camera_raw, matroska_time, read_index};
use crate::base::cpu_wait::Timeout;
use crate::base::parser_log::{IGNORED, OrFallBack as _};
use crate::base::pipeline::{
    FailureSlot, Pipeline, Running, caps_of, chain, element, internal, on_buffer, undecodable,
    unlinked, wake,
};

/// The size of the reads for a demuxer that doesn't choose them itself.
const BLOCK_BYTES: u32 = 1 << 20;
/// Time limit for a demuxer to expose its tracks in [`track_caps`].
const HEADERS_TIMEOUT: Duration = Duration::from_secs(30);

/// Which tracks of a demuxer are linked to which entries of a pipeline.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Selection {
    /// Links the first video track with this codec to [`Pipeline::ENTRY`].
    Video { codec: String },
    /// Links each audio track at these positions in the file to its [`Pipeline::entry`].
    Audio(Vec<u16>),
    /// Links each track with one of these ids to its [`Pipeline::entry`].
    Ids(Vec<u32>),
}

/// Checks that files of the type `container` can be read, with a demuxer or without one.
pub(crate) fn check(container: &str) -> Result<(), Error> {
    let is_image = matches!(
        container,
        "gif" | "jpeg" | "png" | "sequence" | "tiff" | "webp"
    );
    if is_image || camera_raw::is_raw(container) {
        return Ok(());
    }
    Container::named(container).map(drop)
}

/// The elements that read the file at `path`, and demux it.
pub(crate) fn describe(path: &Path, container: &str) -> Result<Pipeline, Error> {
    let demuxer = element(Container::named(container)?.demuxer).named(Pipeline::DEMUX);
    Ok(chain![
        file(path),
        demuxer.with_workaround(audio::prepare_parser),
        unlinked()
    ])
}

/// Builds `description` downstream of [`describe`], and links the selected tracks as the demuxer
/// exposes them. A track that is never exposed gets EOS immediately, but the pipeline fails if none
/// is exposed.
pub(crate) fn open(
    description: &Pipeline,
    path: &Path,
    container: &str,
    selection: Selection,
    patches: Vec<Patch>,
) -> Result<Running, Failure> {
    let running = Running::build(&chain![describe(path, container)?, description])?;
    patch(&running, patches)?;
    running
        .element(Pipeline::SOURCE)?
        .set_property("blocksize", BLOCK_BYTES);

    let names = match &selection {
        Selection::Video { .. } => vec![Pipeline::ENTRY.to_owned()],
        Selection::Audio(tracks) => (0..tracks.len()).map(Pipeline::entry).collect(),
        Selection::Ids(tracks) => (0..tracks.len()).map(Pipeline::entry).collect(),
    };
    let entries = names.iter().map(|name| running.pad(name, "sink"));
    let entries = entries.collect::<Result<Vec<_>, Failure>>()?;

    // A parser for a single-track file has a static source pad, unlike a demuxer.
    let demux = running.element(Pipeline::DEMUX)?;
    if let Some((pad, entry)) = demux.static_pad("src").zip(entries.first()) {
        pad.link(entry)
            .map_err(|error| internal(&error.to_string()))?;
        return Ok(running);
    }

    let linker = Arc::new(Linker {
        input: path.to_string_lossy().into_owned(),
        selection,
        entries,
        exposed: Mutex::default(),
        failure_slot: running.failure_slot(),
        is_unlinked: Arc::clone(&running.is_unlinked),
    });
    // Link pads as they appear, except for mxfdemux. It exposes its tracks in reverse order, but all
    // of them before the first sample.
    let at_once = container != "mxf";
    let adder = Arc::clone(&linker);
    demux.connect_pad_added(move |_, pad| {
        matroska_time::correct(pad);
        adder.exposed.lock().push(pad.clone());
        if at_once {
            adder.link(pad);
        }
    });
    demux.connect_no_more_pads(move |_| {
        if !at_once {
            let mut pads = std::mem::take(&mut *linker.exposed.lock());
            pads.sort_by_key(track_number);
            for pad in pads {
                linker.exposed.lock().push(pad.clone());
                linker.link(&pad);
            }
        }
        linker.finish();
    });
    Ok(running)
}

/// The id and the caps of each track that the demuxer exposes, if it reads the file with `patches`.
pub(super) fn track_caps(
    path: &str,
    container: &str,
    patches: Vec<Patch>,
) -> Result<Vec<(Option<u32>, gst::Caps)>, Failure> {
    let running = Running::build(&describe(path.as_ref(), container)?)?;
    patch(&running, patches)?;

    let tracks = Arc::new(Mutex::new(Vec::new()));
    let is_complete = Arc::new(AtomicBool::new(false));

    let demux = running.element(Pipeline::DEMUX)?;
    let (exposed, flag) = (Arc::clone(&tracks), Arc::clone(&is_complete));
    demux.connect_pad_added(move |_, pad| exposed.lock().push((track_id(pad), caps_of(pad))));
    demux.connect_no_more_pads(move |demux| {
        flag.store(true, Ordering::Release);
        wake(demux);
    });

    let mut timeout = Timeout::after(HEADERS_TIMEOUT);
    match running.run(|| !is_complete.load(Ordering::Acquire) && !timeout.has_expired()) {
        // The demuxer also reports that no track is linked, and damage after the headers.
        Err(failure) if failure.class == FailureClass::Resource => Err(failure),
        _ => Ok(std::mem::take(&mut *tracks.lock())),
    }
}

/// The caps of the first video track in [`track_caps`], with the codec data that its decoder needs.
pub(super) fn video_caps(
    path: &str,
    container: &str,
    patches: Vec<Patch>,
) -> Result<gst::Caps, Failure> {
    let tracks = track_caps(path, container, patches)?;
    let video = tracks.into_iter().map(|(_, caps)| caps).find(is_video);
    video.ok_or_else(|| internal("the demuxer does not expose the video track"))
}

/// Whether a demuxer's `caps` are those of a video track, even an encrypted one.
pub(crate) fn is_video(caps: &gst::Caps) -> bool {
    let name = caps.structure(0).map_or("", |first| first.name().as_str());
    name.starts_with("video/") || name.starts_with("image/") || name == "application/x-cenc"
}

/// Links the selected pads of a demuxer.
struct Linker {
    /// Path of the file.
    input: String,
    selection: Selection,
    entries: Vec<gst::Pad>,
    /// The pads exposed so far, in track order.
    exposed: Mutex<Vec<gst::Pad>>,
    failure_slot: FailureSlot,
    is_unlinked: Arc<AtomicBool>,
}

impl Linker {
    /// Links `pad`, the last of the exposed ones, if it is selected.
    fn link(&self, pad: &gst::Pad) {
        let Some(entry) = self.entry_for(pad).filter(|entry| !entry.is_linked()) else {
            return;
        };
        let linked = match iso_pcm_caps(&self.input, pad) {
            Some(caps) => {
                change_caps(entry, move |wrong| wrong.clone_from(&caps));
                pad.link_full(entry, gst::PadLinkCheck::HIERARCHY)
            }
            None => pad.link(entry),
        };
        if let Err(error) = linked {
            // Without this link nothing reaches the sinks, so record the failure and set
            // `is_unlinked`, which ends the run loop.
            let _ = self
                .failure_slot
                .set(undecodable(&format!("link: {error}")));
            self.is_unlinked.store(true, Ordering::Release);
        }
    }

    fn entry_for(&self, pad: &gst::Pad) -> Option<&gst::Pad> {
        match &self.selection {
            Selection::Video { codec } => {
                let caps = caps_of(pad);
                let found = VideoCodec::of(&caps);
                let matches = found.is_some_and(|found| found.name == codec.as_str());
                self.entries.first().filter(|_| matches)
            }
            Selection::Audio(positions) => {
                if !is_audio(pad) {
                    return None;
                }
                let exposed = self.exposed.lock();
                let position = exposed
                    .iter()
                    .filter(|pad| is_audio(pad))
                    .count()
                    .checked_sub(1)?;
                let index = positions.iter().position(|it| usize::from(*it) == position);
                self.entries.get(index?)
            }
            Selection::Ids(ids) => {
                let id = track_id(pad)?;
                let index = ids.iter().position(|it| *it == id);
                self.entries.get(index?)
            }
        }
    }

    /// Sends EOS to the entries whose tracks are missing.
    fn finish(&self) {
        if self.entries.iter().all(|entry| !entry.is_linked()) {
            self.is_unlinked.store(true, Ordering::Release);
            return;
        }
        for (number, entry) in self.entries.iter().enumerate() {
            if !entry.is_linked() {
                crate::log(&format!("the demuxer does not expose track {number}"));
                entry.send_event(gst::event::Eos::new());
            }
        }
    }
}

/// The correct caps for `pad` of qtdemux, if it outputs an `ipcm` or `fpcm` track of `input`.
fn iso_pcm_caps(input: &str, pad: &gst::Pad) -> Option<gst::Caps> {
    let caps = caps_of(pad);
    caps.structure(0)?
        .name()
        .strip_prefix("audio/x-gst-fourcc-")?;
    let (id, index) = (track_id(pad)?, read_index(input).ok()??);
    let movie = Movie::parse(&index).or_fall_back(IGNORED)?;
    let track = movie.tracks.iter().find(|track| track.id == id)?;
    IsoPcm::of(track)
        .or_fall_back(IGNORED)?
        .map(caps_of_iso_pcm)
}

/// The caps for samples in the format `pcm`.
pub(super) fn caps_of_iso_pcm(pcm: IsoPcm) -> gst::Caps {
    gst::Caps::builder("audio/x-raw")
        .field("format", pcm.format())
        .field("layout", "interleaved")
        .field("rate", pcm.sample_rate.cast_signed())
        .field("channels", i32::from(pcm.channels))
        .field_if("channel-mask", gst::Bitmask(0), pcm.channels > 2)
        .build()
}

/// Applies `change` to all caps that arrive at `entry`.
pub(super) fn change_caps(
    entry: &gst::Pad,
    change: impl Fn(&mut gst::Caps) + Send + Sync + 'static,
) {
    entry.add_probe(gst::PadProbeType::EVENT_DOWNSTREAM, move |_, info| {
        if let Some(gst::PadProbeData::Event(event)) = &mut info.data
            && let gst::EventView::Caps(caps) = event.view()
        {
            let mut caps = caps.caps_owned();
            change(&mut caps);
            *event = gst::event::Caps::new(&caps);
        }
        gst::PadProbeReturn::Ok
    });
}

fn is_audio(pad: &gst::Pad) -> bool {
    let caps = caps_of(pad);
    caps.structure(0)
        .is_some_and(|first| first.name().starts_with("audio/"))
}

/// The id of the track that qtdemux outputs at `pad`: the last part of its stream id.
pub(crate) fn track_id(pad: &gst::Pad) -> Option<u32> {
    let id = pad.stream_id()?;
    id.rsplit('/').next()?.parse().ok()
}

/// The number at the end of the pad's name, such as `track_2`.
pub(crate) fn track_number(pad: &gst::Pad) -> Option<u32> {
    pad.name().rsplit('_').next()?.parse().ok()
}

/// Replaces bytes of the file that `running` reads.
pub(crate) fn patch(running: &Running, patches: Vec<Patch>) -> Result<(), Failure> {
    if patches.is_empty() {
        return Ok(());
    }

    on_buffer(&running.pad(Pipeline::SOURCE, "src")?, move |_, buffer| {
        let offset = buffer.offset();
        if demux_patch::touches(&patches, offset, buffer.size() as u64)
            && let Ok(mut bytes) = buffer.make_mut().map_writable()
        {
            demux_patch::apply(&patches, offset, &mut bytes);
        }
    });
    Ok(())
}
