//! Pure: the formats that files and string-outs have.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::format::{Format, Gamut, codec_name};
use protocol::media::probe::Probe;
use protocol::preset::EditCodec;
use protocol::subclip::{Clock, Method};

use super::method;
use crate::decode::elements::is_audio_decodable;
use crate::jobs::audio::pipeline::CHANNELS;
use crate::stage::keeps_fields;

/// The format of a file of `probe` that is made by `method`, without synced audio.
pub fn of(probe: &Probe, method: Method) -> Format {
    let (video, source) = (&probe.video, Format::of(probe));
    let mut format = match method {
        Method::Copy | Method::Smart => source,
        Method::H264 => Format {
            bit_depth: if video.hdr { 10 } else { 8 },
            is_interlaced: video.hdr && keeps_fields(video),
            colour: if video.hdr {
                Gamut::Hdr
            } else {
                Gamut::Standard
            },
            audio: source.audio,
            ..encoded(EditCodec::H264)
        },
        Method::Encode(codec) if codec.is_review() => encoded(codec),
        Method::Encode(codec) => Format {
            has_alpha: source.has_alpha && codec.keeps_alpha(),
            is_interlaced: source.is_interlaced,
            // The frames of a sequence are encoded after its view transform.
            colour: probe.sequence().map_or(source.colour, |_| Gamut::Standard),
            ..encoded(codec)
        },
    };
    format.is_encoded = method != Method::Copy;
    // The timecode track stores the nominal frame rate in one byte.
    format.has_timecode = Clock::of(probe)
        .is_some_and(|clock| u8::try_from(clock.start().counting().per_second()).is_ok());

    // Audio is copied by the sample tables of the source, and otherwise decoded.
    let uses_tables = match method {
        Method::Copy | Method::Smart => true,
        Method::H264 => method::is_trusted(probe) && video.held_frames == 0,
        Method::Encode(_) => false,
    };
    if !(probe.has_sample_index() && uses_tables) {
        let tracks = probe.audio.iter();
        let decodable = tracks.filter(|track| is_audio_decodable(&track.codec));
        format.audio = decodable.map(|track| track.channels).collect();
    }
    if matches!(method, Method::Encode(codec) if codec.is_review()) && !format.audio.is_empty() {
        format.audio = vec![CHANNELS];
    }
    format
}

/// The format of a string-out's MP4 file.
pub fn of_stringout() -> Format {
    encoded(EditCodec::H264)
}

/// Progressive SDR video in `codec`, with stereo audio.
fn encoded(codec: EditCodec) -> Format {
    Format {
        // As the probe of the file names it.
        codec: match codec {
            EditCodec::H264Intra | EditCodec::H264 => codec_name(codec.family()),
            _ => codec.name().to_owned(),
        },
        is_encoded: true,
        bit_depth: codec.bit_depth(),
        chroma: codec.chroma().to_owned(),
        has_alpha: false,
        is_interlaced: false,
        colour: Gamut::Standard,
        audio: vec![CHANNELS],
        has_timecode: false,
    }
}
