//! Collects the metadata of a file's audio tracks.

use container::bits::Bits;
use protocol::media::probe::AudioTrack;

use super::index::{Audio, Index};
use super::notices::Notices;
use super::scan::{Kind, Scan, Stream};
use crate::base::pipeline::codec_data;
use crate::decode::elements::is_audio_decodable;
use crate::source::formats::audio_name;

/// The codec name of a track without samples, which a demuxer doesn't expose.
const EMPTY: &str = "empty";

/// The audio tracks, combining metadata from the index and from the streams.
pub(super) fn tracks(scan: &Scan, index: Option<&Index>, notices: &mut Notices) -> Vec<AudioTrack> {
    let streams = || scan.of_kind(Kind::Audio);
    let tracks: Vec<AudioTrack> = match index {
        // List every track in the index, so that track positions do not depend on the demuxer.
        Some(index) if !index.patches.is_empty() => {
            let stream =
                |indexed: &Audio| streams().find(|stream| stream.track == Some(indexed.track));
            let tracks = index.audio.iter();
            tracks
                .map(|indexed| track(stream(indexed), Some(indexed)))
                .collect()
        }
        Some(index) => {
            // Match tracks by position only if the index and the demuxer report the same number of
            // them.
            let matches = index.audio.len() == streams().count();
            let indexed = |position: usize| index.audio.get(position).filter(|_| matches);
            let streams = streams().enumerate();
            streams
                .map(|(position, stream)| {
                    let mut candidates = index.audio.iter();
                    let by_id = candidates.find(|indexed| stream.track == Some(indexed.track));
                    let mut track = track(Some(stream), by_id.or_else(|| indexed(position)));
                    // The index of a fragmented file doesn't cover the fragments.
                    if !index.locates_samples() {
                        track.duration_ns = duration_ns(stream);
                    }
                    track
                })
                .collect()
        }
        None => streams().map(|stream| track(Some(stream), None)).collect(),
    };
    for (number, track) in (1..).zip(&tracks) {
        if !is_audio_decodable(&track.codec) {
            let why = match track.codec.as_str() {
                EMPTY => "it contains no audio".to_owned(),
                codec => format!("its codec ({codec}) is not supported"),
            };
            notices.warn(format!("Audio track {number} was skipped because {why}."));
        }
    }
    tracks
}

fn duration_ns(stream: &Stream) -> u64 {
    stream.span.map_or(0, |(first, last)| last - first)
}

fn track(stream: Option<&Stream>, indexed: Option<&Audio>) -> AudioTrack {
    let none = gst::Caps::new_empty();
    let container = stream.map_or(&none, |stream| &stream.caps);
    let caps = stream
        .and_then(|stream| stream.parsed.as_ref())
        .unwrap_or(container);
    let number = |field| {
        let of = |caps: &gst::Caps| caps.structure(0)?.get::<i32>(field).ok();
        of(caps).or_else(|| of(container)).unwrap_or(0)
    };
    // Prefer the sample rate and channel count in the AAC header, because the demuxers and parsers
    // of GStreamer 1.22 only guess them.
    let own = [caps, container].into_iter().find_map(aac_config);
    let iso_pcm = indexed.and_then(|audio| audio.iso_pcm);
    let own = own.or_else(|| iso_pcm.map(|pcm| (pcm.sample_rate, pcm.channels)));
    let (sample_rate, channels) = own.unwrap_or_else(|| {
        let channels = u16::try_from(number("channels")).unwrap_or(0);
        (u32::try_from(number("rate")).unwrap_or(0), channels)
    });
    // Unknown codecs may not report these values, so use a minimum of 1.
    let (sample_rate, channels) = (sample_rate.max(1), channels.max(1));
    let tags = || stream.into_iter().flat_map(|stream| &stream.tags);
    let tagged = tags().find_map(|tags| {
        let language = tags.get::<gst::tags::LanguageCode>()?;
        Some(language.get().to_owned())
    });
    let tagged = tagged.filter(|code| {
        (2..=3).contains(&code.len())
            && code.bytes().all(|b| b.is_ascii_lowercase())
            && code != "und"
    });
    let codec = match (stream, indexed) {
        (None, Some(audio)) if audio.duration_ns == 0 => EMPTY.to_owned(),
        _ if iso_pcm.is_some() => AudioTrack::ISO_PCM.to_owned(),
        (None, Some(audio)) if audio.codec.is_empty() => "unknown".to_owned(),
        (None, Some(audio)) => audio.codec.to_lowercase(),
        _ if audio_name(container) == "private-ts-lpcm" && sample_bits(caps) != 16 => {
            AudioTrack::BLURAY_PCM.to_owned()
        }
        // Use the container's codec name. The element that parses these streams also decodes them,
        // so the parsed caps would say PCM.
        (Some(stream), _) if stream.is_lpcm() => audio_name(container),
        _ => audio_name(caps),
    };
    let layout = match indexed {
        Some(audio) if audio.layout.is_some() => audio.layout.clone().unwrap_or_default(),
        // Some versions of qtdemux invent a layout for PCM.
        Some(_) if codec.contains("pcm") && channels > 2 => String::new(),
        _ => layout(caps, container, channels),
    };
    let indexed_bits = indexed.map_or(0, |audio| audio.sample_bits);
    AudioTrack {
        codec,
        channels,
        sample_rate,
        language: indexed.and_then(|audio| audio.language.clone()).or(tagged),
        duration_ns: indexed
            .map_or_else(|| stream.map_or(0, duration_ns), |audio| audio.duration_ns),
        label: indexed
            .and_then(|audio| audio.label.clone())
            .or_else(|| stream.and_then(title)),
        layout,
        sample_bits: match iso_pcm.map_or(indexed_bits, |pcm| pcm.sample_bits) {
            0 => sample_bits(caps),
            bits => bits,
        },
        role: indexed.map(|audio| audio.role.clone()).unwrap_or_default(),
    }
}

/// Takes the channels of a surround AAC track from the caps of its decoder. If they are described
/// in a programme config element, demuxers and parsers report two channels, or guess the layout.
pub(super) fn correct_channels(track: &mut AudioTrack, decoded: &gst::Caps) {
    let info = gst_audio::AudioInfo::from_caps(decoded).ok();
    let Some(info) = info.filter(|info| track.codec == "aac" && info.channels() > 2) else {
        return;
    };
    let channels = u16::try_from(info.channels()).unwrap_or(track.channels);
    if channels != track.channels || info.is_unpositioned() {
        track.layout = layout(decoded, decoded, channels);
        track.channels = channels;
    }
}

/// The bit depth of a decoder's output; 0 unless it has integers. Demuxers don't report the depth of
/// lossless codecs, and outputs with PCM audio must keep it.
pub(super) fn decoded_bits(decoded: &gst::Caps) -> u16 {
    let info = gst_audio::AudioInfo::from_caps(decoded).ok();
    let integers = info.filter(gst_audio::AudioInfo::is_integer);
    // libav's decoders put 24 bits into 32-bit integers.
    integers.map_or(0, |_| sample_bits(decoded).min(24))
}

/// Title of the track from its tags.
fn title(stream: &Stream) -> Option<String> {
    let title = stream.tags.iter().find_map(|tags| {
        let title = tags.get::<gst::tags::Title>()?;
        Some(title.get().trim().to_owned())
    });
    title.filter(|title| !title.is_empty() && !title.contains(char::is_control))
}

/// Channel layout, as in `AudioTrack::layout`.
fn layout(parsed: &gst::Caps, container: &gst::Caps, channels: u16) -> String {
    let mask = [parsed, container].into_iter().find_map(|caps| {
        let mask = caps
            .structure(0)?
            .get::<gst::Bitmask>("channel-mask")
            .ok()?;
        Some(mask.0).filter(|mask| *mask != 0)
    });
    // Layouts with side or with rear surrounds get the same name.
    let name = match (channels, mask) {
        (1, _) => "mono",
        (2, None | Some(0x3)) => "stereo",
        (6, Some(0x3f | 0x60f)) => "5.1",
        (8, Some(0xc3f | 0x63f | 0xff)) => "7.1",
        // The number of channels implies the layout in these codecs.
        (6, None) if has_fixed_layouts(parsed) => "5.1",
        (8, None) if has_fixed_layouts(parsed) => "7.1",
        _ => "",
    };
    name.to_owned()
}

/// Whether the codec's channel count determines its layout.
fn has_fixed_layouts(caps: &gst::Caps) -> bool {
    let codec = audio_name(caps);
    matches!(
        codec.as_str(),
        "aac" | "ac3" | "eac3" | "dts" | "opus" | "vorbis" | "flac"
    )
}

/// Bit depth of uncompressed samples; 0 if the codec has none.
fn sample_bits(caps: &gst::Caps) -> u16 {
    let fixed = Some(caps).filter(|caps| caps.is_fixed());
    let info = fixed.and_then(|caps| gst_audio::AudioInfo::from_caps(caps).ok());
    info.map_or(0, |info| u16::try_from(info.depth()).unwrap_or(0))
}

/// Sample rates by their index (ISO/IEC 14496-3, table 1.18).
const AAC_RATES: [u32; 13] = [
    96_000, 88_200, 64_000, 48_000, 44_100, 32_000, 24_000, 22_050, 16_000, 12_000, 11_025, 8_000,
    7_350,
];

/// Sample rate and channels from the `AudioSpecificConfig` of AAC (ISO/IEC 14496-3, 1.6.2.1).
fn aac_config(caps: &gst::Caps) -> Option<(u32, u16)> {
    let structure = caps.structure(0)?;
    if structure.name() != "audio/mpeg" || structure.get::<i32>("mpegversion").ok()? < 4 {
        return None;
    }
    aac_header(&codec_data(caps)?)
}

fn aac_rate(bits: &mut Bits<'_>) -> Option<u32> {
    match bits.read(4)? {
        15 => bits.read(24),
        number => AAC_RATES.get(number as usize).copied(),
    }
}

fn aac_header(config: &[u8]) -> Option<(u32, u16)> {
    const SBR: u32 = 5;
    const PARAMETRIC_STEREO: u32 = 29;
    /// Sync word of a backward-compatible extension, which older decoders take for padding.
    const SYNC_EXTENSION: u32 = 0x2b7;
    let mut bits = Bits::new(config);
    let object_type = bits.read(5)?;
    let mut rate = aac_rate(&mut bits)?;
    let mut channels = match bits.read(4)? {
        count @ 1..=6 => count,
        7 => 8,
        // The channels are described in a programme config element.
        _ => return None,
    };
    if object_type == SBR || object_type == PARAMETRIC_STEREO {
        rate = aac_rate(&mut bits)?;
        if object_type == PARAMETRIC_STEREO {
            channels = 2;
        }
    } else if bits.read(3) == Some(0)
        && bits.read(11) == Some(SYNC_EXTENSION)
        && bits.read(5) == Some(SBR)
        && bits.read(1) == Some(1)
    {
        let number = usize::try_from(bits.read(4)?).ok()?;
        rate = AAC_RATES.get(number).copied().unwrap_or(rate);
    }
    Some((rate, u16::try_from(channels).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sample_rate_and_channels_come_from_the_aac_config() {
        // Mono at 44.1 kHz as libav writes it, with an extension that signals no SBR. The MP4
        // header says two channels, and aacparse of GStreamer 1.22 reports 88.2 kHz.
        assert_eq!(
            aac_header(&[0x12, 0x08, 0x56, 0xe5, 0x00]),
            Some((44_100, 1))
        );
        // Stereo at 48 kHz, and 5.1.
        assert_eq!(aac_header(&[0x11, 0x90]), Some((48_000, 2)));
        assert_eq!(aac_header(&[0x11, 0xb0]), Some((48_000, 6)));
        // 24 kHz with SBR, which decodes to 48 kHz, in both forms of signalling.
        assert_eq!(aac_header(&[0x2b, 0x11, 0x88, 0x00]), Some((48_000, 2)));
        assert_eq!(
            aac_header(&[0x13, 0x10, 0x56, 0xe5, 0x98]),
            Some((48_000, 2))
        );
        for cut in [&[][..], &[0x12], &[0xff, 0xff, 0xff]] {
            assert_eq!(aac_header(cut), None, "{cut:?}");
        }
    }
}
