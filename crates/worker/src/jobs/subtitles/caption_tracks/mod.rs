//! Reads the closed caption tracks of MOV, MP4 and MXF files.
//!
//! No demuxer is involved: qtdemux omits short and disabled tracks, and the output of mxfdemux
//! depends on its version.

mod cea608;
mod packets;

use std::collections::BTreeSet;
use std::io;

use container::mp4::movie::Track;
use container::mp4::timed_text;
use container::mxf::DataTrack;
use container::seek::mxf_elements::Elements;

use self::cea608::{Caption, Field};
use self::packets::Packets;
use super::{SAMPLE_MAX_BYTES, rounded_ms};
use crate::base::parser_log;
use crate::source::original::Original;

/// The interval between CEA-608 byte pairs: one frame at 29.97 fps.
const PAIR_NS: i64 = 33_366_667;

const EXCERPTS: u16 = 32;
/// The number of frames or samples in an excerpt.
const EXCERPT_LENGTH: usize = 150;
/// An excerpt ends after this many frames if the track has had no caption packet. Most such tracks
/// contain camera metadata.
const METADATA_LENGTH: usize = 4;
/// MXF files up to this size are always read completely.
const SMALL_BYTES: u64 = 16 << 20;

/// How much of a track to read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extent {
    /// Enough to find its channels. Reading all of it can take a disk seek per frame.
    Excerpts,
    Whole,
}

/// The content of a caption track.
#[derive(Debug, Default)]
pub(crate) struct CaptionTrack {
    fields: [Field; 2],
    services: BTreeSet<u8>,
    other_formats: BTreeSet<&'static str>,
    has_captions: bool,
    is_partial: bool,
}

impl CaptionTrack {
    /// Reads a `c608` or `c708` track. `progress` gets the time that has been reached, in
    /// milliseconds.
    pub(crate) fn of_mp4(
        file: &Original,
        track: &Track<'_>,
        movie_timescale: u32,
        extent: Extent,
        progress: &mut dyn FnMut(i64),
    ) -> io::Result<Self> {
        let mut found = Self::default();
        let interval = (track.samples.count() / usize::from(EXCERPTS)).max(1);
        for (number, sample) in track.samples.iter().enumerate() {
            if extent == Extent::Excerpts && number % interval >= EXCERPT_LENGTH {
                found.is_partial = true;
                continue;
            }

            let bytes = read(file, sample.offset, sample.size.into())?;
            let [start_ns, end_ns] = [0, sample.duration].map(|ticks| {
                timed_text::file_time(
                    track,
                    movie_timescale,
                    sample.time.saturating_add(ticks.into()),
                )
            });
            found.push(Packets::of_sample(&bytes), start_ns, end_ns);
            progress(rounded_ms(start_ns));
        }

        if !found.has_captions {
            found.other_formats.insert("closed captions");
        }
        Ok(found)
    }

    /// Like [`Self::of_mp4`], for an ST 436 track. The times in excerpts are meaningless.
    pub(crate) fn of_mxf(
        file: &mut Original,
        track: DataTrack,
        extent: Extent,
        progress: &mut dyn FnMut(i64),
    ) -> io::Result<Self> {
        let size_bytes = file.size_bytes();
        let is_partial = extent == Extent::Excerpts && size_bytes > SMALL_BYTES;
        let parts = if is_partial { u64::from(EXCERPTS) } else { 1 };
        let mut found = Self {
            is_partial,
            ..Self::default()
        };

        for part in 0..parts {
            let mut elements = Elements::new(size_bytes / parts * part..size_bytes);
            let mut frame = 0;
            while let Some((number, value)) = elements.read(file, &mut parser_log::skipped)? {
                let length = if found.has_captions {
                    EXCERPT_LENGTH
                } else {
                    METADATA_LENGTH
                };
                if is_partial && elements.video_frames() > length {
                    break;
                }
                if number != track.number {
                    continue;
                }

                let bytes = read(file, value.start, value.end - value.start)?;
                let start_ns = track.time_ns(frame);
                frame += 1;
                if track.element_type() == DataTrack::ANCILLARY {
                    found.push(
                        Packets::of_ancillary(&bytes),
                        start_ns,
                        track.time_ns(frame),
                    );
                } else if bytes.iter().any(|byte| *byte != 0) {
                    found.other_formats.insert("VBI lines");
                }
                progress(rounded_ms(start_ns));
            }
        }
        Ok(found)
    }

    /// The CEA-608 channels that have text, from 1 to 4.
    pub(crate) fn channels(&self) -> Vec<u8> {
        let screens = self.fields.iter().flat_map(|field| &field.screens);
        let with_text = (1..).zip(screens).filter(|(_, screen)| screen.has_text);
        let mut channels: Vec<u8> = with_text.map(|(channel, _)| channel).collect();

        // The text can be between the excerpts.
        if channels.is_empty() && self.is_partial && self.has_captions && self.services.is_empty() {
            channels.push(1);
        }
        channels
    }

    /// The formats of the subtitles that aren't converted. Each CEA-608 channel is assumed to
    /// duplicate one CEA-708 service.
    pub(crate) fn unsupported(&self) -> Vec<&'static str> {
        let further = (self.services.len() > self.channels().len()).then_some("CEA-708");
        self.other_formats.iter().copied().chain(further).collect()
    }

    /// Removes and returns the captions of one of the [`Self::channels`].
    pub(crate) fn take(&mut self, channel: u8) -> Vec<Caption> {
        let mut screens = self.fields.iter_mut().flat_map(|field| &mut field.screens);
        let screen = screens.nth(channel.saturating_sub(1).into());
        screen.map(cea608::Screen::finish).unwrap_or_default()
    }

    fn push(&mut self, packets: Packets, start_ns: i64, end_ns: i64) {
        self.has_captions |= packets.has_captions;
        self.services.extend(packets.services);
        self.other_formats.extend(packets.other_formats);

        // A MOV sample can hold the pairs of many consecutive frames.
        for (field, pairs) in self.fields.iter_mut().zip(packets.pairs) {
            let count = i64::try_from(pairs.len().max(1)).unwrap_or(i64::MAX);
            let step_ns = (end_ns.saturating_sub(start_ns) / count).clamp(0, PAIR_NS);
            for (number, pair) in (0..count).zip(pairs) {
                field.push(pair, rounded_ms(start_ns.saturating_add(number * step_ns)));
            }
        }
    }
}

fn read(file: &Original, offset: u64, size_bytes: u64) -> io::Result<Vec<u8>> {
    let size = u32::try_from(size_bytes).unwrap_or(u32::MAX);
    file.bytes_at(offset, size.min(SAMPLE_MAX_BYTES))
}
