//! A short English recording for testing an engine.
//!
//! Piper synthesised it with its `ljspeech` voice, whose training data is in the public domain.

use crate::{Prepared, Recognised};

/// 8-bit samples at 8 kHz, which keeps it small.
const WAV: &[u8] = include_bytes!("../sample.wav");
const HEADER_BYTES: usize = 44;

pub const DURATION_MS: u64 = (WAV.len() - HEADER_BYTES) as u64 / 8;

/// Words from its start to its end. An engine that works recognises most of them.
const WORDS: [&str; 5] = ["morning", "river", "village", "father", "street"];

pub fn prepare() -> Prepared {
    let levels = WAV[HEADER_BYTES..]
        .iter()
        .map(|byte| i16::from(*byte) - 128);
    let pairs = levels.clone().zip(levels.skip(1));
    let samples: Vec<i16> = pairs
        .flat_map(|(level, next)| [level * 256, (level + next) * 128])
        .collect();
    crate::prepare(&samples, 0, 0..DURATION_MS)
}

pub fn is_understood(recognised: &Recognised) -> bool {
    let text: String = recognised
        .words
        .iter()
        .map(|word| word.text.to_lowercase())
        .collect();
    WORDS
        .into_iter()
        .filter(|word| text.contains(*word))
        .count()
        > WORDS.len() / 2
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_detector_finds_its_speech() {
        let runs = prepare().layout.runs;
        let speech_ms: u64 = runs
            .iter()
            .map(|run| run.wav_ms.end - run.wav_ms.start)
            .sum();
        assert!(speech_ms > DURATION_MS / 2, "{speech_ms}");
        assert!(!is_understood(&Recognised::default()));
    }
}
