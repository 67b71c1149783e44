//! Feeds audio decoders a part of their tracks, starting at an exactly known sample.

use std::ops::Range;

use container::audio_clock::AudioClock;
use container::mp4::audio_packets::{Packet, Packets};
use container::mp4::demux_patch;
use container::mp4::iso_pcm::IsoPcm;
use container::mp4::movie::{Kind, Track};
use container::seek::ts;
use protocol::failure::Failure;

use super::{SAMPLE_RATE, set_little_endian};
use crate::base::parser_log::{AUDIO_FROM_START, IGNORED, OrFallBack as _};
use crate::base::pipeline::{Pipeline, Running, internal};
use crate::base::ticks_to_ns;
use crate::source::Input;
use crate::source::audio::pcm_reader::PcmFeed;
use crate::source::demux::{self, caps_of_iso_pcm};
use crate::source::index::{invalid_index, video_start};
use crate::source::original::Original;
use crate::source::sample_reader::unreadable;
use crate::source::window::{self, Seekable};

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
    source: Source<'a>,
}

#[derive(Debug)]
enum Source<'a> {
    /// A WAV or AIFF file.
    Pcm,
    /// The tracks of an MP4 or MOV file.
    Indexed(Vec<IndexedTrack>),
    /// An MXF file or a transport stream.
    Seekable(Seekable<'a>),
}

/// What the offsets of packets refer to.
#[derive(Debug)]
enum Bytes {
    File(Original),
    /// The payload of a transport stream.
    Memory(Vec<u8>),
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
#[derive(Debug)]
struct QueuedPacket {
    packet: Packet,
    source: gst_app::AppSrc,
    media_ns: Range<u64>,
    video_ns: i64,
}

impl<'a> AudioReader<'a> {
    /// Opens the tracks at `positions`; `None` if any of them can only be decoded from its start.
    pub(crate) fn of(input: Input<'a>, positions: &'a [u16]) -> Result<Option<Self>, Failure> {
        let reader = |source| Self {
            input,
            positions,
            source,
        };
        if input.has_pcm() {
            return Ok(Some(reader(Source::Pcm)));
        }
        if input.probe.found.seeking.audio {
            return Ok(Seekable::of(input)?.map(|it| reader(Source::Seekable(it))));
        }
        let Some(index) = input.index()?.filter(|index| index.moov.offset.is_some()) else {
            return Ok(None);
        };
        let movie = index.movie().map_err(invalid_index)?;
        let tracks: Vec<_> = movie.of_kind(Kind::Audio).collect();
        if tracks.len() != input.probe.audio.len() {
            return Ok(None);
        }
        let origin_ns = if input.probe.is_audio() {
            0
        } else {
            video_start(&movie)?
        };
        let ids: Vec<u32> = tracks.iter().map(|track| track.id).collect();
        let patches = demux_patch::for_caps(&movie, index.moov.offset.unwrap_or(0), Some(&ids));
        let caps = demux::track_caps(input.path, "mp4", patches)?;
        let indexed = positions.iter().map(|position| {
            let track = tracks.get(usize::from(*position))?;
            let facts = input.probe.audio.get(usize::from(*position))?;
            let demuxed = || Some(caps.iter().find(|(id, _)| *id == Some(track.id))?.1.clone());
            let pcm = IsoPcm::of(track).or_fall_back(IGNORED).flatten();
            let caps = pcm.map(caps_of_iso_pcm).or_else(demuxed)?;
            let clock =
                AudioClock::of(track, movie.timescale, origin_ns).or_fall_back(AUDIO_FROM_START)?;
            IndexedTrack::of(track, &facts.codec, caps, clock)
        });
        let indexed: Option<Vec<_>> = indexed.collect();
        Ok(indexed.map(|tracks| reader(Source::Indexed(tracks))))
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
        let ns = |sample| i64::try_from(ticks_to_ns(sample, SAMPLE_RATE)).unwrap_or(i64::MAX);
        let (running, clocks) = self.open(description, &(ns(samples.start)..ns(samples.end)))?;
        connect(&running, clocks)?;
        running.play()?;
        Ok(running)
    }

    /// Builds `description` with at least the range `ns` of the video's timeline as its input. Also
    /// returns the clock of each track.
    pub(crate) fn open(
        &self,
        description: &Pipeline,
        ns: &Range<i64>,
    ) -> Result<(Running, Vec<AudioClock>), Failure> {
        let file = Original::open(self.input.path).map_err(|error| unreadable(&error))?;
        let in_window;
        let (tracks, bytes) = match &self.source {
            Source::Pcm => {
                let feed = PcmFeed::of(self.input.path, &self.input.probe.audio, self.positions)?;
                let running = feed.covering(ns)?.open(description)?;
                return Ok((running, vec![AudioClock::starting(0); self.positions.len()]));
            }
            Source::Indexed(tracks) => (tracks, Bytes::File(file)),
            Source::Seekable(seekable) => {
                let payload;
                (in_window, payload) = self.in_window(seekable, ns)?;
                (&in_window, payload.map_or(Bytes::File(file), Bytes::Memory))
            }
        };
        let sources: Vec<_> = tracks.iter().map(IndexedTrack::source).collect();
        let queue = tracks.iter().zip(&sources);
        let queue = queue.flat_map(|(track, source)| track.queue(ns, source));
        let mut queue: Vec<QueuedPacket> = queue.collect();
        // Interleave the tracks, so that the mixer doesn't have to buffer any of them.
        queue.sort_by_key(|queued| queued.video_ns);
        if let Bytes::File(file) = &bytes {
            announce(file, &queue)?;
        }

        let running = Running::with_sources(description, &sources)?;
        running.feed(sources, move || push_all(&bytes, &queue))?;
        Ok((running, tracks.iter().map(|it| it.clock.clone()).collect()))
    }

    /// Prefetches the packets of an MP4 or MOV file that play until `end_ns`, for a demuxer.
    pub(crate) fn prefetch(&self, end_ns: i64) -> Result<(), Failure> {
        let Source::Indexed(tracks) = &self.source else {
            return Ok(());
        };
        let file = Original::open(self.input.path).map_err(|error| unreadable(&error))?;

        let queue = |track: &IndexedTrack| track.queue(&(i64::MIN / 2..end_ns), &track.source());
        announce(&file, &tracks.iter().flat_map(queue).collect::<Vec<_>>())
    }

    /// The parts of the tracks around `ns`, and their payload if they are in a transport stream.
    fn in_window(
        &self,
        seekable: &Seekable<'_>,
        ns: &Range<i64>,
    ) -> Result<(Vec<IndexedTrack>, Option<Vec<u8>>), Failure> {
        let is_mxf = seekable.index.packet_bytes == 0;
        let margins = self.input.probe.audio.iter().map(|track| {
            let rate = track.sample_rate;
            Packets::margins_ns(rate, period(rate).unwrap_or(1), is_mxf)
        });
        let (before, after) = margins.fold((0, 0), |(a, b), (c, d)| (c.max(a), d.max(b)));
        let wider = ns.start.saturating_sub(before)..ns.end.saturating_add(after);
        let window = seekable.audio(&wider, self.positions)?;
        let start_ns = |pts: u64| ts::nanoseconds(pts.cast_signed());
        let found = self
            .positions
            .iter()
            .zip(window.audio)
            .map(|(position, audio)| {
                let (track, audio) = seekable
                    .index
                    .audio
                    .get(usize::from(*position))
                    .zip(audio.ok())?;
                let caps = window::caps(&track.caps).ok()?;
                let pcm = window::pcm_track(track.id, &caps).filter(|_| is_mxf);
                let media_start_ns = start_ns(seekable.index.video.first_pts)
                    - start_ns(track.first_pts)
                    + seekable.pre_charge_ns();
                Some(IndexedTrack {
                    packets: Packets::new(audio.packets, audio.rate, pcm.map(|it| it.sample_bytes)),
                    caps,
                    clock: AudioClock::starting(media_start_ns).from(-ROUNDING_BIAS_NS),
                    media_start_ns,
                    period: period(audio.rate).unwrap_or(1),
                })
            });
        let tracks: Option<Vec<_>> = found.collect();
        let tracks = tracks.ok_or_else(|| internal("an audio track is not in the seek index"))?;
        Ok((tracks, (!is_mxf).then_some(window.audio_bytes)))
    }
}

fn announce(file: &Original, queue: &[QueuedPacket]) -> Result<(), Failure> {
    let ranges = queue.iter().map(|QueuedPacket { packet, .. }| {
        packet.offset..packet.offset.saturating_add(packet.size.into())
    });
    file.announce_exactly(ranges)
        .map_err(|error| unreadable(&error))
}

/// When each audio track starts and stops playing, in nanoseconds from the first video frame. The
/// result is empty unless the file has an index that locates all samples.
pub(crate) fn indexed_extents(input: Input<'_>) -> Result<Vec<Option<Range<i64>>>, Failure> {
    let Some(index) = input.index()? else {
        return Ok(Vec::new());
    };
    let movie = index.movie().map_err(invalid_index)?;
    if movie.of_kind(Kind::Audio).count() != input.probe.audio.len() {
        return Ok(Vec::new());
    }
    let origin_ns = input.video_start()?.unwrap_or(0);
    let extent = |track: &Track<'_>| {
        let ns = ticks_to_ns(track.duration, track.timescale);
        let clock =
            AudioClock::of(track, movie.timescale, origin_ns).or_fall_back(AUDIO_FROM_START)?;
        clock.extent(0..i64::try_from(ns).ok()?)
    };
    Ok(movie.of_kind(Kind::Audio).map(extent).collect())
}

impl Bytes {
    /// Reads `packet`; `None` if it is not in the file, as in a recording that was cut off.
    fn read(&self, packet: &Packet) -> Result<Option<Vec<u8>>, Failure> {
        let size = packet.size as usize;
        match self {
            Self::File(file) if packet.offset.saturating_add(size as u64) <= file.size_bytes() => {
                let data = file.bytes_at(packet.offset, packet.size);
                data.map(Some).map_err(|error| unreadable(&error))
            }
            Self::File(_) => Ok(None),
            Self::Memory(bytes) => {
                let from = usize::try_from(packet.offset).unwrap_or(usize::MAX);
                Ok(bytes
                    .get(from..from.saturating_add(size))
                    .map(<[u8]>::to_vec))
            }
        }
    }
}

/// Number of samples at `rate` after which the resampler's phase repeats.
fn period(rate: u32) -> Option<u32> {
    (1..=rate)
        .find(|samples| (u64::from(*samples) * u64::from(SAMPLE_RATE)).is_multiple_of(rate.into()))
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
            Packets::of_aac(track, rate)
        } else if structure.name() == "audio/x-raw" {
            Packets::of_pcm(
                track,
                rate,
                gst_audio::AudioInfo::from_caps(&caps).ok()?.bpf(),
            )
        } else {
            return None;
        };
        Some(Self {
            packets: packets.or_fall_back(AUDIO_FROM_START)?,
            caps,
            media_start_ns: clock.media_start_ns()?,
            clock: clock.from(-ROUNDING_BIAS_NS),
            period: period(rate)?,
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

fn push_all(bytes: &Bytes, queue: &[QueuedPacket]) -> Result<(), Failure> {
    for queued in queue {
        let size = queued.packet.size;
        if size > PACKET_MAX_BYTES {
            return Err(internal(&format!(
                "an audio packet is too large ({size} bytes)"
            )));
        }
        let Some(data) = bytes.read(&queued.packet)?.filter(|data| !data.is_empty()) else {
            continue;
        };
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
