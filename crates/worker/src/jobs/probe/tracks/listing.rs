//! Lists the tracks of each kind of container, with our own parsers where demuxers omit some.

use std::io::{self, Read as _, Take};
use std::iter::repeat_n;
use std::path::Path;

use container::first_packets::FirstPackets;
use container::mp4::movie::Movie;
use container::mp4::timed_text;
use container::mxf::{self, DataTrack};
use container::programme::audio::Listing;
use container::track_list::{self, Content, Unsupported};
use protocol::media::probe::{SubtitleSource, SubtitleTrack};

use super::Tracks;
use crate::base::parser_log::{self, OrFallBack as _};
use crate::jobs::probe::headers::Headers;
use crate::jobs::probe::notices::Notices;
use crate::jobs::probe::scan::{Kind, Scan, Stream};
use crate::jobs::subtitles::caption_tracks::{CaptionTrack, Extent};
use crate::jobs::subtitles::text::TextFormat;
use crate::jobs::subtitles::{CAPTIONS, TIMED_TEXT, WEBM_TEXT, text_format};
use crate::source::original::{Original, head};
use crate::source::read_index;

/// How much of a file is searched for packets of each track.
const PACKETS_BYTES: u64 = 8 << 20;
/// How much of a Matroska file is searched for its track list.
const MATROSKA_BYTES: u64 = 1 << 20;

impl Tracks {
    pub(super) fn list(
        &mut self,
        path: &Path,
        headers: &Headers,
        scan: &Scan,
        notices: &mut Notices,
    ) -> io::Result<()> {
        self.listed = scan.streams.iter().filter_map(content).collect();
        self.subtitles = scan.streams.iter().filter_map(text_track).collect();
        if let Some(index) = &headers.index {
            return self.list_mp4(path, !index.locates_samples());
        }

        match headers.container.demuxer {
            _ if headers.atom.is_some() => {}
            "tsdemux" => self.list_programme(path, scan, notices)?,
            // A single unknown codec makes mxfdemux reject the file.
            "mxfdemux" if scan.of_kind(Kind::Video).all(|video| video.codec.is_none()) => {
                self.unsupported = track_list::mxf_unsupported(&head(path, mxf::HEAD_BYTES)?);
            }
            "mxfdemux" => self.list_mxf(path, &headers.mxf)?,
            "matroskademux" => self.list_matroska(&head(path, MATROSKA_BYTES)?, scan),
            "mpegpsdemux" => {
                // A DVD's first subtitle can be anywhere.
                let found = FirstPackets::of_program_stream(Original::open(path)?)?;
                self.at_least(found.audio_tracks, Content::Audio);
                self.at_least(found.subtitle_tracks, Content::ImageSubtitles);
            }
            "flvdemux" => {
                let found = FirstPackets::of_flv(packets(path, scan)?, &mut parser_log::skipped)?;
                self.at_least(found.audio_tracks, Content::Audio);
            }
            _ => {}
        }
        Ok(())
    }

    fn list_mp4(&mut self, path: &Path, is_fragmented: bool) -> io::Result<()> {
        let moov = read_index(&path.to_string_lossy())?.unwrap_or_default();
        let movie = Movie::parse(&moov).map_err(io::Error::other)?;
        self.listed = track_list::mp4(&movie, is_fragmented);
        if is_fragmented {
            return Ok(());
        }

        let texts = timed_text::tracks(&movie).map(|track| SubtitleTrack {
            codec: TIMED_TEXT.to_owned(),
            language: track.language.clone(),
            label: track.label(),
            source: None,
        });
        let texts: Vec<SubtitleTrack> = texts.collect();
        if !texts.is_empty() {
            self.subtitles = texts;
        }

        let file = Original::open(path)?;
        for track in timed_text::caption_tracks(&movie).filter(|_| is_complete(&file)) {
            let found =
                CaptionTrack::of_mp4(&file, track, movie.timescale, Extent::Excerpts, &mut |_| ())?;
            self.add_captions(track.id, track.language.clone(), &found);
        }
        Ok(())
    }

    fn list_mxf(&mut self, path: &Path, header: &mxf::HeaderMetadata) -> io::Result<()> {
        // The pad of a data track doesn't say whether it has captions or camera metadata.
        self.listed
            .retain(|content| matches!(content, Content::Video | Content::Still | Content::Audio));
        self.at_least(
            header.essence.as_ref().map_or(0, track_list::mxf_audio),
            Content::Audio,
        );

        let mut file = Original::open(path)?;
        for track in &header.data_tracks {
            match track.element_type() {
                DataTrack::VBI | DataTrack::ANCILLARY if is_complete(&file) => {
                    let found =
                        CaptionTrack::of_mxf(&mut file, *track, Extent::Excerpts, &mut |_| ())?;
                    self.add_captions(track.number, None, &found);
                }
                DataTrack::TIMED_TEXT => self.listed.push(Content::subtitles("TTML")),
                // Cameras use further types for their metadata.
                _ => {}
            }
        }
        Ok(())
    }

    fn list_matroska(&mut self, head: &[u8], scan: &Scan) {
        let Some(entries) =
            track_list::matroska(head).or_fall_back("Using GStreamer's list of tracks")
        else {
            return;
        };
        self.listed = entries.iter().map(|entry| entry.content.clone()).collect();
        self.subtitles.clear();

        // matroskademux numbers its subtitle pads in the order of the tracks.
        for (track, entry) in (0..).zip(entries.iter().filter(|entry| entry.is_subtitles)) {
            let mut streams = scan.of_kind(Kind::Text).chain(scan.of_kind(Kind::Other));
            let Some(stream) = streams.find(|stream| stream.number == Some(track)) else {
                continue;
            };

            // It exposes WebVTT as an unknown format.
            let webvtt = |codec: &str| SubtitleTrack {
                source: Some(SubtitleSource { track, channel: 0 }),
                ..tagged_track(stream, codec)
            };
            let mut found = match (text_track(stream), entry.codec.as_str()) {
                (Some(found), _) => found,
                (None, "S_TEXT/WEBVTT") => webvtt("webvtt"),
                (None, codec) if codec.starts_with("D_WEBVTT/") => webvtt(WEBM_TEXT),
                (None, _) => continue,
            };
            found.label = found.label.or_else(|| entry.label.map(str::to_owned));
            self.subtitles.push(found);
        }
        self.subtitles.sort_by_key(|track| track.source.is_some());
    }

    fn list_programme(
        &mut self,
        path: &Path,
        scan: &Scan,
        notices: &mut Notices,
    ) -> io::Result<()> {
        let listing = Listing::read(
            packets(path, scan)?,
            scan.is_rewritten,
            &mut parser_log::skipped,
        )?;
        if listing.is_guessed {
            notices.warn("The transport stream has no programme map table (PMT), so its tracks were identified by their content.");
        }

        self.listed
            .retain(|content| matches!(content, Content::Audio | Content::ImageSubtitles));
        self.listed.extend(listing.others);
        for track in listing.audio {
            let pid = Some(u32::from(track.pid));
            if scan.streams.iter().all(|stream| stream.number != pid) {
                self.listed.push(
                    track
                        .codec
                        .map_or(Content::Unknown, Content::TransportAudio),
                );
            }
        }

        if scan.of_kind(Kind::Video).next().is_none() {
            self.unsupported = listing.unknown_video.map(Unsupported::Video);
        }
        Ok(())
    }

    fn at_least(&mut self, count: usize, content: Content) {
        let known = self
            .listed
            .iter()
            .filter(|listed| **listed == content)
            .count();
        self.listed
            .extend(repeat_n(content, count.saturating_sub(known)));
    }

    /// Adds each channel as a subtitle track. Only the first is in the track's `language`.
    fn add_captions(&mut self, track: u32, mut language: Option<String>, found: &CaptionTrack) {
        for channel in found.channels() {
            self.listed.push(Content::Text);
            self.subtitles.push(SubtitleTrack {
                codec: CAPTIONS.to_owned(),
                language: language.take(),
                label: Some(format!("Captions CC{channel}")),
                source: Some(SubtitleSource { track, channel }),
            });
        }
        self.listed
            .extend(found.unsupported().into_iter().map(Content::subtitles));
    }
}

/// The content of a demuxer's pad; `None` for video without frames.
fn content(stream: &Stream) -> Option<Content> {
    let name = stream.caps.structure(0)?.name().as_str();
    Some(match (stream.kind, stream.codec.map(|_| stream.shown)) {
        (Kind::Video, Some(0)) => return None,
        (Kind::Video, Some(1)) => Content::Still,
        (Kind::Video, _) => Content::Video,
        (Kind::Audio, _) => Content::Audio,
        (Kind::Text, _) => Content::Text,
        _ if name.starts_with("subpicture/") => Content::ImageSubtitles,
        _ if name.contains("subtitle") => Content::subtitles(name),
        _ => Content::Data(name.to_owned()),
    })
}

fn text_track(stream: &Stream) -> Option<SubtitleTrack> {
    let codec = match text_format(&stream.caps)? {
        TextFormat::Ass => "ass",
        TextFormat::Markup | TextFormat::Plain => "text",
        TextFormat::WebVtt => "webvtt",
        TextFormat::WebmCue => WEBM_TEXT,
    };
    Some(tagged_track(stream, codec))
}

fn tagged_track(stream: &Stream, codec: &str) -> SubtitleTrack {
    let mut tags = stream.tags.iter();
    let language = tags.find_map(|tags| tags.get::<gst::tags::LanguageCode>());
    let mut tags = stream.tags.iter();
    let label = tags.find_map(|tags| tags.get::<gst::tags::Title>());

    SubtitleTrack {
        codec: codec.to_owned(),
        language: language.map(|tag| tag.get().to_owned()),
        label: label.map(|tag| tag.get().to_owned()),
        source: None,
    }
}

/// The preview of an upload must not wait for captions. The complete file is probed again.
fn is_complete(file: &Original) -> bool {
    file.has(0..file.size_bytes())
}

/// The part of the file that is searched for packets. A rewrite depends on all of it.
fn packets(path: &Path, scan: &Scan) -> io::Result<Take<Original>> {
    let limit_bytes = if scan.is_rewritten {
        u64::MAX
    } else {
        PACKETS_BYTES
    };
    Ok(Original::open(path)?.take(limit_bytes))
}
