//! Subclips of legacy `QuickTime` audio, whose sample tables count uncompressed samples.

use super::codecs::position;
use super::{H264, MODES, RATE, Source, VIDEO, decoded, floats, peak};
use crate::first_or_all;
use crate::render::probe;

/// Rewrites the tables of the last track, which has `per_packet` samples in each of its entries.
fn to_legacy(bytes: &mut [u8], per_packet: u32) {
    let at = |bytes: &[u8], kind: &str| position(bytes, kind.as_bytes()) + 8;
    let (stts, stsc, stsz) = (at(bytes, "stts"), at(bytes, "stsc"), at(bytes, "stsz"));
    let mut change = |at: usize, change: &dyn Fn(u32) -> u32| {
        let word = bytes[at..].first_chunk_mut().expect("a table entry");
        let old = u32::from_be_bytes(*word);
        *word = change(old).to_be_bytes();
        old
    };
    let in_samples = |packets| packets * per_packet;
    change(stts + 4, &in_samples);
    change(stts + 8, &|_| 1);
    change(stsz, &|_| 1);
    change(stsz + 4, &in_samples);
    for run in 0..change(stsc, &|runs| runs) as usize {
        change(stsc + 8 + 12 * run, &in_samples);
    }
    // Clear the compression id, which marks tables that count packets.
    let entry = position(bytes, b"stsd") + 12;
    bytes[entry + 28..entry + 30].fill(0);
}

#[test]
fn subclips_copy_legacy_audio_exactly() {
    let cases = [
        ("adpcm_ima_qt", 64, 1),
        ("adpcm_ms", 1, 2),
        ("pcm_mulaw", 1, 2),
        ("adpcm_ima_qt", 64, 2),
        ("pcm_mulaw", 1, 1),
        ("pcm_alaw", 1, 2),
        ("pcm_u8", 1, 2),
        ("pcm_s16be", 1, 2),
        ("pcm_s24le", 1, 2),
        ("adpcm_ima_wav", 1, 2),
    ];
    for (codec, per_packet, channels) in first_or_all(3, cases) {
        let sweep = "-f lavfi -i aevalsrc=0.5*sin(2*PI*(200+300*t)*t):s=48000:d=1";
        let arguments = format!("{VIDEO} {sweep} {H264} -ac {channels} -c:a {codec}");
        let name = format!("{codec}-{channels}.mov");
        let source = Source::changed(&name, &arguments, |_, bytes| to_legacy(bytes, per_packet));
        assert_eq!(source.probe.warnings, [""; 0], "{name}");
        assert!(peak(&source.rendition()[RATE / 2..]) > 0.3, "{name}");
        let all = floats(&decoded(&source.path, "-vn -f f32le"));
        let expected = &all[channels * RATE * 7 / 25..channels * RATE * 22 / 25];
        for mode in MODES {
            let (_folder, subclip) = source.subclip(7, 22, mode);
            let found = floats(&decoded(&subclip, "-vn -f f32le"));
            assert!(found.len() >= expected.len(), "{name} {mode:?}");
            let errors: Vec<f32> = found.iter().zip(expected).map(|(a, b)| a - b).collect();
            // An IMA4 packet stores only the top 9 bits of its predictor.
            assert!(peak(&errors) < 0.004, "{name} {mode:?}: {}", peak(&errors));
            let codec = &probe(&subclip).expect(&name).audio[0].codec;
            assert_eq!(*codec, source.probe.audio[0].codec);
        }
    }
}
