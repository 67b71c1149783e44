//! Pure: the formats that proxies, review files and string-outs have.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::format::{Format, Gamut, codec_name};
use protocol::media::probe::Probe;
use protocol::preset::EditCodec;
use protocol::subclip::Clock;

use crate::decode::elements::is_audio_decodable;
use crate::jobs::audio::pipeline::CHANNELS;

/// The format of a proxy or a review file of `probe`, without synced audio.
pub fn of(probe: &Probe, codec: EditCodec) -> Format {
    let source = Format::of(probe);
    let tracks = probe.audio.iter();
    let decodable = tracks.filter(|track| is_audio_decodable(&track.codec));
    let mut audio: Vec<u16> = decodable.map(|track| track.channels).collect();
    if codec.is_review() && !audio.is_empty() {
        audio = vec![CHANNELS];
    }

    // The frames of a sequence are encoded after its view transform.
    let keeps_gamut = !codec.is_review() && probe.sequence().is_none();
    // The timecode track stores the nominal frame rate in one byte.
    let has_timecode = Clock::of(probe)
        .is_some_and(|clock| u8::try_from(clock.start().counting().per_second()).is_ok());

    Format {
        codec: name(codec),
        is_encoded: true,
        bit_depth: codec.bit_depth(),
        chroma: codec.chroma().to_owned(),
        has_alpha: source.has_alpha && codec.keeps_alpha(),
        is_interlaced: source.is_interlaced && !codec.is_review(),
        colour: if keeps_gamut {
            source.colour
        } else {
            Gamut::Standard
        },
        audio,
        has_timecode,
    }
}

/// The format of a string-out's MP4 file.
pub fn of_stringout() -> Format {
    let codec = EditCodec::H264;
    Format {
        codec: name(codec),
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

/// The codec as the probe of the file names it.
fn name(codec: EditCodec) -> String {
    match codec {
        EditCodec::H264Intra | EditCodec::H264 => codec_name(codec.family()),
        _ => codec.name().to_owned(),
    }
}
