//! Opens the audio tracks of a source file for a pipeline.

mod adts;
pub(crate) mod audio_reader;
mod flac;
mod loas;
pub(crate) mod pcm_reader;

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU32, Ordering};

use container::audio_clock::AudioClock;
use container::mp4::demux_patch::{self, Patch};
use container::mp4::movie::Kind;
use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::probe::AudioTrack;

use self::audio_reader::AudioReader;
use self::pcm_reader::PcmFeed;
use super::demux::{Selection, change_caps};
use super::index::{invalid_index, read_moov, video_start};
use super::original::Original;
use super::sample_reader::unreadable;
use super::{Input, camera_raw, dv, matroska_time};
use crate::base::parser_log::OrFallBack as _;
use crate::base::pipeline::{
    Pipeline, Running, audio_info, element, factory_name, filter_buffers, on_buffer, segment_at,
    stream_time,
};
use crate::base::ticks_to_ns;

/// Sample rate of all published audio.
pub const SAMPLE_RATE: u32 = 48_000;
/// Coded frames that are searched for the earliest presentation time; more than any reorder depth.
const ORIGIN_FRAMES: u32 = 40;

impl Input<'_> {
    /// Builds `description` with the audio tracks at `positions` as its inputs, each linked to its
    /// own entry. Also returns a clock per track that maps its samples to the video's timeline.
    pub(crate) fn open_audio(
        self,
        description: &Pipeline,
        positions: &[u16],
    ) -> Result<(Running, Vec<AudioClock>), Failure> {
        if self.has_pcm() {
            let feed = PcmFeed::of(self.path, &self.probe.audio, positions)?;
            let running = feed.open(description)?;
            return Ok((running, vec![AudioClock::starting(0); positions.len()]));
        }
        if camera_raw::is_raw(&self.probe.container) {
            let running = camera_raw::open_audio(description, self.path, self.probe, positions)?;
            return Ok((running, vec![AudioClock::starting(0); positions.len()]));
        }
        if self.avoids_demuxer()
            && self.probe.found.seeking.audio
            && let Some(reader) = AudioReader::of(self, positions)?
        {
            return reader.open(description, &(0..i64::MAX / 2));
        }
        if self
            .probe
            .audio
            .iter()
            .any(|it| it.codec == AudioTrack::DV_PCM)
        {
            let clock = AudioClock::starting(self.origin_ns()?);
            let running = dv::open_pairs(self, description, positions)?;
            return Ok((running, vec![clock; positions.len()]));
        }
        if let Some(tracks) = dv::tracks(self)? {
            let running = dv::open_audio(description, self.path, &tracks, positions)?;
            return Ok((running, vec![AudioClock::starting(0); positions.len()]));
        }
        if let Some(index) = self.index()? {
            let movie = index.movie().map_err(invalid_index)?;
            let tracks: Vec<_> = movie.of_kind(Kind::Audio).collect();
            let mut selected = positions
                .iter()
                .filter_map(|it| tracks.get(usize::from(*it)));
            if selected.any(|track| demux_patch::needs_reader(track))
                && let Some(reader) = AudioReader::of(self, positions)?
            {
                return reader.open(description, &(0..i64::MAX / 2));
            }
            let origin_ns = if self.probe.is_audio() {
                0
            } else {
                video_start(&movie)?
            };
            let chosen: Option<Vec<_>> = positions
                .iter()
                .map(|position| {
                    let track = tracks.get(usize::from(*position))?;
                    let clock = match index.moov.offset {
                        Some(_) => AudioClock::of(track, movie.timescale, origin_ns)
                            .or_fall_back("Letting GStreamer apply the audio's edit list")?,
                        None => AudioClock::starting(origin_ns),
                    };
                    let entry = track.audio_entry().unwrap_or_default();
                    Some((track.id, clock, entry.is_little_float))
                })
                .collect();
            // Use the index only if it has as many audio tracks as the probe result. An older
            // Reelmesh version may have numbered the tracks differently.
            if let Some(chosen) = chosen.filter(|_| tracks.len() == self.probe.audio.len()) {
                let ids: Vec<u32> = chosen.iter().map(|(id, _, _)| *id).collect();
                let patches = index.patches(Some(&ids));
                let running = self.demux(description, Selection::Ids(ids), patches)?;
                for (number, (_, _, is_little_float)) in chosen.iter().enumerate() {
                    let entry = running.pad(&Pipeline::entry(number), "sink")?;
                    if *is_little_float {
                        change_caps(&entry, set_little_endian);
                    }
                    time_pcm(&entry);
                }
                let clocks = chosen.into_iter().map(|(_, clock, _)| clock);
                return Ok((running, clocks.collect()));
            }
        }
        self.demux_audio(description, positions)
    }

    /// Like [`Self::open_audio`], but the demuxer numbers the tracks and applies any edit lists.
    fn demux_audio(
        self,
        description: &Pipeline,
        positions: &[u16],
    ) -> Result<(Running, Vec<AudioClock>), Failure> {
        let origin_ns = self.origin_ns()?;
        let delays_ns = matroska_time::audio_delays_ns(
            self.path.as_ref(),
            &self.probe.container,
            &self.probe.audio,
        )
        .map_err(|error| unreadable(&error))?;
        let clocks = positions.iter().map(|position| {
            let late_ns = delays_ns.get(usize::from(*position)).copied().unwrap_or(0);
            AudioClock::starting(origin_ns.saturating_add(i64::from(late_ns)))
        });

        let patches = match self.probe.container.as_str() {
            "mp3" => mp3_patches(self.path.as_ref()),
            _ => self.channel_order_patches(),
        };
        let patches = patches.map_err(|error| unreadable(&error))?;
        let running = self.demux(description, Selection::Audio(positions.to_vec()), patches)?;
        Ok((running, clocks.collect()))
    }

    /// The patches that stop qtdemux from reordering PCM channels, also in a fragmented file.
    fn channel_order_patches(self) -> io::Result<Vec<Patch>> {
        let has_pcm = self
            .probe
            .audio
            .iter()
            .any(|track| track.codec.starts_with("pcm"));
        if !has_pcm || !matches!(self.probe.container.as_str(), "mp4" | "mov") {
            return Ok(Vec::new());
        }

        let moov = read_moov(self.path, |_| true)?;
        let patches =
            moov.and_then(|moov| Some(demux_patch::for_channel_order(&moov.bytes, moov.offset?)));
        Ok(patches.unwrap_or_default())
    }

    /// Whether the file is a WAV or AIFF file that the worker reads itself.
    pub(crate) fn has_pcm(self) -> bool {
        let is_pcm = |track: &AudioTrack| track.codec.starts_with("pcm");
        matches!(self.probe.container.as_str(), "wav" | "aiff")
            && self.probe.audio.iter().all(is_pcm)
    }

    /// Stream time of the first displayed video frame. Audio is placed relative to it.
    pub(crate) fn origin_ns(self) -> Result<i64, Failure> {
        if let Some(start_ns) = self.video_start()? {
            return Ok(start_ns);
        }

        // An audio-only file is timed from its first audio track.
        let (selection, entry) = if self.probe.is_audio() {
            (Selection::Audio(vec![0]), Pipeline::entry(0))
        } else {
            let codec = self.probe.video.codec.clone();
            (Selection::Video { codec }, Pipeline::ENTRY.to_owned())
        };
        let sink = element("fakesink")
            .named(&entry)
            .set("sync", false)
            .set("async", false);
        let running = self.demux(&sink.into(), selection, Vec::new())?;

        let (earliest, seen) = (
            Arc::new(AtomicI64::new(i64::MAX)),
            Arc::new(AtomicU32::new(0)),
        );
        let (lowest, counted, wake) = (Arc::clone(&earliest), Arc::clone(&seen), running.waker());
        filter_buffers(&running.pad(&entry, "sink")?, move |pad, buffer| {
            let time = segment_at(pad)
                .and_then(|segment| stream_time(&segment, buffer.pts().or_else(|| buffer.dts())));
            // Frames before 0 are references for others, and are not displayed.
            if let Some(time) = time.filter(|time| *time >= 0) {
                lowest.fetch_min(time, Ordering::Relaxed);
            }

            let is_enough = counted.fetch_add(1, Ordering::Release) >= ORIGIN_FRAMES;
            if is_enough {
                wake();
            }
            !is_enough
        });
        running.run(|| seen.load(Ordering::Acquire) <= ORIGIN_FRAMES)?;

        let earliest = earliest.load(Ordering::Relaxed);
        Ok(if earliest == i64::MAX { 0 } else { earliest })
    }
}

/// Applies the workarounds for AAC and FLAC to `element`, or to the elements that a bin gets later.
pub(crate) fn prepare_parser(element: &gst::Element) {
    if let Some(bin) = element.downcast_ref::<gst::Bin>() {
        bin.connect_deep_element_added(|_, _, added| work_around(added));
    }
    work_around(element);
}

fn work_around(element: &gst::Element) {
    let Some((sink, source)) = element.static_pad("sink").zip(element.static_pad("src")) else {
        return;
    };

    match factory_name(element).as_str() {
        "aacparse" => {
            loas::prime(&sink, &source);
            adts::allow_config_elements(&sink, &source);
        }
        "flacparse" => flac::blank_damaged_packets(&sink),
        "flacdec" => flac::allow_32_bits(&sink),
        _ => {}
    }
}

/// Calls [`container::mp3::patches`] for the file at `path`.
pub(crate) fn mp3_patches(path: &Path) -> io::Result<Vec<Patch>> {
    let mut file = Original::open(path)?;
    let size_bytes = file.size_bytes();
    container::mp3::patches(&mut file, size_bytes)
}

fn set_little_endian(caps: &mut gst::Caps) {
    for structure in caps.make_mut().iter_mut() {
        let format = structure.get::<&str>("format").unwrap_or_default();
        let little = format.replace("BE", "LE");
        structure.set("format", little);
    }
}

/// Timestamps the PCM that arrives at `entry` from its sample count. qtdemux 1.22 can give
/// every buffer of an `lpcm` track the timestamp 0 if [`demux_patch`] cannot patch the index.
fn time_pcm(entry: &gst::Pad) {
    use gst_audio::AudioFormat::{Encoded, Unknown};

    let arrived = Mutex::new(0_u64);
    on_buffer(entry, move |pad, buffer| {
        if let Some(format) = audio_info(pad).filter(|it| !matches!(it.format(), Encoded | Unknown))
        {
            let mut arrived = arrived.lock();
            let ns = ticks_to_ns(*arrived, format.rate());
            *arrived += buffer.size() as u64 / u64::from(format.bpf().max(1));
            buffer.make_mut().set_pts(gst::ClockTime::from_nseconds(ns));
        }
    });
}
