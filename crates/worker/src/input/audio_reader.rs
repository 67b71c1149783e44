//! Feeds audio decoders a part of their tracks, starting at an exactly known sample.

use std::ops::Range;
use std::path::Path;

use gst::prelude::*;
use protocol::failure::Failure;

use super::original::Original;
use super::pcm_reader::PcmFeed;
use super::sample_reader::unreadable;
use super::{Input, set_little_endian, video_start};
use crate::audio::pipeline::SAMPLE_RATE;
use crate::container::audio_clock::AudioClock;
use crate::container::mp4::audio_packets::{Packet, Packets};
use crate::container::mp4::movie::{Kind, Track};
use crate::pipeline::{Pipeline, Running, internal};
use crate::probe;

/// Maximum number of bytes queued for each track.
const QUEUE_BYTES: u64 = 1 << 20;
/// Largest packet that is read. Real AAC frames and blocks of PCM are much smaller.
const PACKET_MAX_BYTES: u32 = 16 << 20;
/// Added to all timestamps. They are rounded to nanoseconds, so a track that starts halfway between
/// two output samples would otherwise be placed a sample earlier by some pieces than by others.
const ROUNDING_BIAS_NS: i64 = 4;

/// Selected audio tracks of a file in which every sample can be located.
#[derive(Debug)]
pub(crate) struct AudioReader<'a> {
    input: Input<'a>,
    positions: &'a [u16],
    /// The tracks of an MP4 or MOV file; `None` for WAV and AIFF.
    indexed: Option<Vec<IndexedTrack>>,
}

#[derive(Debug)]
struct IndexedTrack {
    packets: Packets,
    caps: gst::Caps,
    clock: AudioClock,
    /// The media time that plays at the start of the video.
    media_start_ns: i64,
    /// Number of source samples after which the resampler's phase repeats.
    period: u32,
}

/// A packet to read, and where and when it is played.
struct QueuedPacket {
    packet: Packet,
    source: gst_app::AppSrc,
    media_ns: Range<u64>,
    video_ns: i64,
}

impl<'a> AudioReader<'a> {
    /// Opens the tracks at `positions`; `None` if any of them can only be decoded from its start.
    pub(crate) fn of(input: Input<'a>, positions: &'a [u16]) -> Result<Option<Self>, Failure> {
        let reader = |indexed| Self {
            input,
            positions,
            indexed,
        };
        if input.has_pcm() {
            return Ok(Some(reader(None)));
        }
        let Some(index) = input.index()?.filter(|index| index.moov.offset.is_some()) else {
            return Ok(None);
        };
        let movie = index.movie();
        let movie = movie.map_err(|error| internal(&error.to_string()))?;
        let tracks: Vec<_> = movie.of_kind(Kind::Sound).collect();
        if tracks.len() != input.probe.audio.len() {
            return Ok(None);
        }
        let origin_ns = if input.probe.is_audio() {
            0
        } else {
            video_start(&movie)?
        };
        let ids: Vec<u32> = tracks.iter().map(|track| track.id).collect();
        let caps = probe::audio_caps(Path::new(input.path), index.patches(Some(&ids)))?;
        let indexed = positions.iter().map(|position| {
            let track = tracks.get(usize::from(*position))?;
            let facts = input.probe.audio.get(usize::from(*position))?;
            let (_, caps) = caps.iter().find(|(id, _)| *id == track.id)?;
            let clock = AudioClock::of(track, movie.timescale, origin_ns)?;
            IndexedTrack::of(track, &facts.codec, caps.clone(), clock)
        });
        let indexed: Option<Vec<_>> = indexed.collect();
        Ok(indexed.map(|tracks| reader(Some(tracks))))
    }

    /// Builds `description` and starts decoding at least the range `samples` of the video's
    /// timeline. `connect` is called first, with the clock of each track.
    ///
    /// Two runs whose ranges start at the same sample decode identical samples.
    pub(crate) fn play(
        &self,
        description: &Pipeline,
        samples: &Range<u64>,
        connect: impl Fn(&Running, Vec<AudioClock>) -> Result<(), Failure>,
    ) -> Result<Running, Failure> {
        let ns = |sample: u64| {
            let ns = u128::from(sample) * 1_000_000_000 / u128::from(SAMPLE_RATE);
            i64::try_from(ns).unwrap_or(i64::MAX)
        };
        let ns = ns(samples.start)..ns(samples.end);
        let Some(tracks) = &self.indexed else {
            let feed = PcmFeed::of(self.input.path, &self.input.probe.audio, self.positions)?;
            let running = Running::with_pcm_feed(description, feed.covering(&ns)?)?;
            connect(
                &running,
                vec![AudioClock::starting(0); self.positions.len()],
            )?;
            running.play()?;
            return Ok(running);
        };
        let sources: Vec<_> = tracks.iter().map(IndexedTrack::source).collect();
        let queue = tracks.iter().zip(&sources);
        let queue = queue.flat_map(|(track, source)| track.queue(&ns, source));
        let mut queue: Vec<QueuedPacket> = queue.collect();
        // Interleave the tracks, so that the mixer doesn't have to buffer any of them.
        queue.sort_by_key(|queued| queued.video_ns);
        let file = Original::open(self.input.path).map_err(|error| unreadable(&error))?;
        let ranges = queue.iter().map(|QueuedPacket { packet, .. }| {
            packet.offset..packet.offset.saturating_add(packet.size.into())
        });
        file.announce(ranges).map_err(|error| unreadable(&error))?;

        let elements: Vec<gst::Element> = sources.iter().map(|it| it.clone().upcast()).collect();
        let running = Running::with_sources(description, &elements)?;
        connect(&running, tracks.iter().map(|it| it.clock.clone()).collect())?;
        running.play()?;
        let failure_slot = running.failure_slot();
        let feed = move || {
            if let Err(failure) = push_all(&file, &queue) {
                let _ = failure_slot.set(failure);
            }
            // Send EOS after an error too: it stops the pipeline, which then reports the error.
            for source in sources {
                let _ended = source.end_of_stream();
            }
        };
        let thread = std::thread::Builder::new().name("feed".to_owned());
        let spawned = thread.spawn(feed);
        spawned.map_err(|error| internal(&error.to_string()))?;
        Ok(running)
    }
}

impl IndexedTrack {
    fn of(track: &Track<'_>, codec: &str, mut caps: gst::Caps, clock: AudioClock) -> Option<Self> {
        if track.entries() != 1 {
            return None;
        }
        if track.audio_entry().unwrap_or_default().is_little_float {
            set_little_endian(&mut caps);
        }
        let structure = caps.structure(0)?;
        let rate = u32::try_from(structure.get::<i32>("rate").ok()?).ok()?;
        let packets = if codec == "aac" {
            Packets::of_aac(track, rate)?
        } else if structure.name() == "audio/x-raw" {
            Packets::of_pcm(
                track,
                rate,
                gst_audio::AudioInfo::from_caps(&caps).ok()?.bpf(),
            )?
        } else {
            return None;
        };
        let is_period = |samples: &u32| {
            (u64::from(*samples) * u64::from(SAMPLE_RATE)).is_multiple_of(rate.into())
        };
        Some(Self {
            packets,
            caps,
            media_start_ns: clock.media_start_ns()?,
            clock: clock.from(-ROUNDING_BIAS_NS),
            period: (1..=rate).find(is_period)?,
        })
    }

    fn source(&self) -> gst_app::AppSrc {
        gst_app::AppSrc::builder()
            .caps(&self.caps)
            .format(gst::Format::Time)
            .block(true)
            .max_bytes(QUEUE_BYTES)
            .build()
    }

    /// The packets for the range `ns` of the video's timeline.
    fn queue(&self, ns: &Range<i64>, source: &gst_app::AppSrc) -> Vec<QueuedPacket> {
        let in_media = |ns: i64| ns.saturating_add(self.media_start_ns);
        let range = in_media(ns.start)..in_media(ns.end);
        let mut latest = i64::MIN;
        let queued = |packet: Packet| {
            let start = self.packets.ns(packet.start);
            let end = packet.start.saturating_add(packet.samples.into());
            // Timestamps can jump back, but sorting must not reorder the packets of a track.
            latest = latest.max(start.cast_signed().saturating_sub(self.media_start_ns));
            QueuedPacket {
                packet,
                source: source.clone(),
                media_ns: start..self.packets.ns(end),
                video_ns: latest,
            }
        };
        let packets = self.packets.covering(&range, self.period);
        packets.into_iter().map(queued).collect()
    }
}

fn push_all(file: &Original, queue: &[QueuedPacket]) -> Result<(), Failure> {
    for queued in queue {
        let Packet { offset, size, .. } = queued.packet;
        if size > PACKET_MAX_BYTES {
            return Err(internal(&format!(
                "an audio packet is too large ({size} bytes)"
            )));
        }
        // A recording that was cut off can list packets that are not in the file.
        if size == 0 || offset.saturating_add(size.into()) > file.size_bytes() {
            continue;
        }
        let mut data = vec![0; size as usize];
        let read = file.read_exact_at(&mut data, offset);
        read.map_err(|error| unreadable(&error))?;
        let mut buffer = gst::Buffer::from_mut_slice(data);
        if let Some(fields) = buffer.get_mut() {
            let Range { start, end } = queued.media_ns;
            fields.set_pts(gst::ClockTime::from_nseconds(start));
            fields.set_duration(gst::ClockTime::from_nseconds(end.saturating_sub(start)));
            if queued.packet.follows_gap {
                fields.set_flags(gst::BufferFlags::DISCONT);
            }
        }
        // The push fails when the pipeline is shutting down.
        if queued.source.push_buffer(buffer).is_err() {
            break;
        }
    }
    Ok(())
}
