//! The elements that parse, decode and resample audio.

mod audio_decoders;
mod audio_gaps;
mod bluray_pcm;
mod dvd_pcm;

use protocol::media::probe::{AudioTrack, Probe};

use super::elements::entry;
use crate::base::pipeline::{Element, Pipeline, caps, chain, element, retag, unlinked};
use crate::source::audio::prepare_parser;
use crate::source::{Error, demux};

pub(crate) use self::audio_gaps::resampler;

/// The elements from [`Pipeline::entry`] `index` to the decoded samples of the track at `position`.
pub(crate) fn describe(probe: &Probe, position: u16, index: usize) -> Result<Pipeline, Error> {
    demux::check(&probe.container)?;
    let track = probe.audio.get(usize::from(position));
    let track = track.ok_or(Error::Track(position))?;

    let entry = entry().named(Pipeline::entry(index));
    Ok(chain![
        unlinked(),
        entry,
        decoder(&track.codec, track.channels)?
    ])
}

/// Parser and decoder of an audio codec. Add new codecs to `DECODABLE_CODECS` too.
pub(crate) fn decoder(codec: &str, channels: u16) -> Result<Pipeline, Error> {
    let (parser, decoder) = match codec {
        "aac" => ("aacparse", "avdec_aac"),
        "aac_latm" => ("aacparse", "avdec_aac_latm"),
        // One decoder handles all three MPEG audio layers. mpg123audiodec is not used, because it
        // needs a second frame to decode the first.
        "mp3" | "mp2" | "mp1" => ("mpegaudioparse", "avdec_mp3float"),
        // opusparse would damage the multistream packets of surround audio.
        "opus" => ("", "opusdec"),
        // vorbisparse would replace the timestamps with a sample count, which damage makes wrong.
        "vorbis" => ("", "vorbisdec"),
        // flacdec exchanges the centre and LFE of 7.1 with the rear channels.
        "flac" if channels == 8 => ("flacparse", "avdec_flac"),
        "flac" => ("flacparse", "flacdec"),
        "alac" => ("", "avdec_alac"),
        "ac3" | "private1-ac3" => ("ac3parse", "avdec_ac3"),
        "eac3" => ("ac3parse", "avdec_eac3"),
        "truehd" | "true-hd" => ("", "avdec_truehd"),
        "dts" => ("dcaparse", "avdec_dca"),
        // amrparse accepts only AMR files, not the output of a demuxer.
        "amr_nb" | "AMR" => ("", "avdec_amrnb"),
        // avdec_amrwb rejects its own output format in GStreamer 1.22.
        "amr_wb" | "AMR-WB" => ("", "amrwbdec"),
        "alaw" | "pcm_alaw" => ("", "alawdec"),
        "mulaw" | "pcm_mulaw" => ("", "mulawdec"),
        "private1-lpcm" | "private-ts-lpcm" => ("", "dvdlpcmdec"),
        AudioTrack::BLURAY_PCM => return Ok(bluray_pcm::element().into()),
        AudioTrack::ISO_PCM => ("", "identity"),
        "adpcm_ms" => ("", "avdec_adpcm_ms"),
        // avdec_adpcm_ima_wav fails to start with the caps of avidemux and qtdemux.
        "adpcm_ima_wav" => ("", "adpcmdec"),
        "adpcm_ima_qt" => ("", "avdec_adpcm_ima_qt"),
        "wma1" => ("", "avdec_wmav1"),
        "wma2" => ("", "avdec_wmav2"),
        "adpcm_g726" => ("", "avdec_g726"),
        "adpcm_swf" => ("", "avdec_adpcm_swf"),
        "nellymoser_asao" => ("", "avdec_nellymoser"),
        "s302m" => ("", "avdec_s302m"),
        "wma_lossless" => ("", "avdec_wmalossless"),
        "wma_pro" => ("", "avdec_wmapro"),
        // Demuxers output linear PCM of every width as raw audio.
        codec if codec.starts_with("pcm") => ("", "identity"),
        other => return Err(Error::AudioCodec(other.to_owned())),
    };

    // tsdemux mistakes the AC-3 of Blu-ray and AVCHD for E-AC-3. The parser detects the real format,
    // but without capssetter it would accept only the decoder's caps.
    let media_type = match decoder {
        "avdec_ac3" => Some("audio/x-ac3"),
        "avdec_eac3" => Some("audio/x-eac3"),
        _ => None,
    };
    Ok(chain![
        (!parser.is_empty()).then(|| with_workarounds(parser)),
        media_type.map(|name| retag(caps(name)).set("join", false)),
        with_workarounds(decoder),
    ])
}

/// An audio parser or decoder, with the workarounds that it needs.
pub(crate) fn with_workarounds(factory: &str) -> Element {
    let element = element(factory).with_workaround(prepare_parser);
    match factory {
        "dvdlpcmdec" => element.on_build(dvd_pcm::align_groups),
        _ if audio_decoders::IMMEDIATE_DECODERS.contains(&factory) => {
            element.on_build(audio_decoders::keep_in_sync)
        }
        _ => element,
    }
}
