//! The command line of `whisper-cli`, and the JSON output and the log of both engines.

use std::ffi::OsString;
use std::fmt;
use std::path::Path;

use serde::{Deserialize, Deserializer};

use crate::model::Header;
use crate::words::{self, Token};
use crate::{Layout, timing};

/// Music passes the detector. Whisper then writes an annotation, or stretches a phrase such as
/// "Thank you." over its whole window of 30 seconds.
const INVENTED_MIN_MS: u64 = 20_000;
const INVENTED_MAX_TOKENS: usize = 8;

/// No text token has this ID or a higher one, in any model.
const FIRST_SPECIAL_TOKEN: u32 = 50_256;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("cannot read the output of the speech engine: {0}")]
    Output(#[from] serde_json::Error),
}

/// The speech in one piece.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Recognised {
    /// Whisper's language code; `None` if there are no words.
    pub language: Option<String>,
    /// In order, and without overlaps.
    pub words: Vec<Word>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Word {
    /// Includes its punctuation, and the space that precedes it, if any.
    pub text: String,
    pub start_ms: u64,
    pub end_ms: u64,
}

/// Returns the arguments with which `whisper-cli` writes `output_stem` + `.json`. Without a
/// `language`, it detects one in the first 30 seconds.
pub fn engine_arguments(
    model: &Path,
    header: &Header,
    wav: &Path,
    output_stem: &Path,
    language: Option<&str>,
    threads: u16,
    use_gpu: bool,
) -> Vec<OsString> {
    let mut arguments = Vec::new();
    for (option, path) in [
        ("--model", model),
        ("--file", wav),
        ("--output-file", output_stem),
    ] {
        arguments.extend([option.into(), path.into()]);
    }
    let threads = threads.max(1).to_string();
    let language = if header.is_multilingual() {
        language.unwrap_or("auto")
    } else {
        "en"
    };
    let mut options = vec![
        "--output-json-full",
        "--threads",
        &threads,
        "--language",
        language,
    ];
    // With the previous text as a prompt, one error can repeat for minutes.
    options.extend(["--max-context", "0"]);
    if let Some(preset) = header.alignment_preset() {
        // Alignment reads the attention weights, which flash attention never stores.
        options.extend(["--dtw", preset, "--no-flash-attn"]);
    }
    if !use_gpu {
        options.push("--no-gpu");
    }
    arguments.extend(options.into_iter().map(OsString::from));
    arguments
}

/// Whether an engine's log says that it runs on a GPU. whisper.cpp uses the CPU if it finds none.
pub fn used_gpu(log: &str) -> bool {
    let says = |text: &str| log.contains(text);
    says("faster-whisper: using CUDA")
        || (says("whisper_backend_init_gpu: using") && !says("whisper_backend_init_gpu: failed"))
}

/// Returns the words in the engine's output, on the recording's timeline.
pub fn read_output(json: &[u8], layout: &Layout) -> Result<Recognised, Error> {
    // The engine doesn't escape control characters.
    let json: Vec<u8> = json.iter().map(|byte| b' '.max(*byte)).collect();
    let output: Output = serde_json::from_slice(&json)?;
    let mut words = Vec::new();
    let mut previous_ms = 0;
    let speech_end_ms = layout.runs.last().map_or(0, |run| run.wav_ms.end);
    for mut segment in output.transcription {
        // A last segment without a closing timestamp lasts 30 seconds, however short the audio is.
        segment.offsets.to = segment.offsets.to.min(speech_end_ms);
        let duration_ms = segment.offsets.to.saturating_sub(segment.offsets.from);
        if duration_ms >= INVENTED_MIN_MS && segment.tokens.len() <= INVENTED_MAX_TOKENS {
            continue;
        }
        let tokens = segment.tokens.into_iter();
        let tokens = tokens.filter(|token| token.id < FIRST_SPECIAL_TOKEN);
        let tokens = tokens.map(|token| {
            // Alignment gives the time at which the decoder moves on to the next token.
            let aligned_ms = u64::try_from(token.t_dtw).map(|time| time.saturating_mul(10));
            let estimated_ms = token.offsets.unwrap_or(segment.offsets).to;
            let start_ms = previous_ms;
            previous_ms = aligned_ms.unwrap_or(estimated_ms).max(start_ms);
            Token {
                bytes: token.text,
                wav_ms: start_ms..previous_ms,
            }
        });
        words::append(&mut words, tokens);
    }
    let words = timing::place(words, &layout.runs);
    let language = (!words.is_empty()).then_some(output.result.language);
    Ok(Recognised { language, words })
}

#[derive(Deserialize)]
struct Output {
    result: Detected,
    transcription: Vec<Segment>,
}

#[derive(Deserialize)]
struct Detected {
    language: String,
}

#[derive(Deserialize)]
struct Segment {
    offsets: Offsets,
    tokens: Vec<OutputToken>,
}

#[derive(Clone, Copy, Deserialize)]
struct Offsets {
    from: u64,
    to: u64,
}

#[derive(Deserialize)]
struct OutputToken {
    /// Absent for faster-whisper, whose tokens are whole words.
    #[serde(default)]
    id: u32,
    /// May be a part of a UTF-8 character.
    #[serde(deserialize_with = "bytes")]
    text: Vec<u8>,
    offsets: Option<Offsets>,
    /// In hundredths of a second; -1 without alignment.
    t_dtw: i64,
}

fn bytes<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
    struct Bytes;
    impl serde::de::Visitor<'_> for Bytes {
        type Value = Vec<u8>;

        fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
            formatter.write_str("a string")
        }

        fn visit_bytes<E>(self, bytes: &[u8]) -> Result<Vec<u8>, E> {
            Ok(bytes.to_vec())
        }
    }
    deserializer.deserialize_bytes(Bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::piece::Run;

    /// Reads one segment that ends at `to_ms`, whose tokens have texts and aligned times.
    fn read(to_ms: u64, tokens: &[(&[u8], i64)]) -> Recognised {
        let token = |(text, time): &(&[u8], i64)| {
            [
                br#"{"text":""#,
                *text,
                format!(r#"","t_dtw":{time}}}"#).as_bytes(),
            ]
            .concat()
        };
        let tokens = tokens.iter().map(token).collect::<Vec<_>>().join(&b',');
        let segment = format!(r#"{{"offsets":{{"from":0,"to":{to_ms}}},"tokens":["#);
        let start = format!(r#"{{"result":{{"language":"zh"}},"transcription":[{segment}"#);
        let run = Run {
            wav_ms: 0..to_ms,
            start_ms: 7000,
        };
        let layout = Layout {
            start_ms: 0,
            runs: vec![run],
        };
        read_output(&[start.as_bytes(), &tokens, b"]}]}"].concat(), &layout).unwrap()
    }

    #[test]
    fn tokens_can_split_a_character() {
        let tokens: [(&[u8], i64); 3] = [(b"\xe4\xbd", 10), (b"\xa0", 30), ("好".as_bytes(), 60)];
        let Recognised { language, words } = read(600, &tokens);
        let words = words
            .iter()
            .map(|it| (it.text.as_str(), it.start_ms, it.end_ms));
        assert_eq!(
            words.collect::<Vec<_>>(),
            [("你", 7000, 7300), ("好", 7300, 7600)]
        );
        assert_eq!(language.as_deref(), Some("zh"));
    }

    #[test]
    fn a_last_segment_without_a_timestamp_keeps_its_words_and_loses_its_end_token() {
        let json = br#"{"result":{"language":"en"},"transcription":[{
            "offsets":{"from":0,"to":30000},
            "tokens":[
                {"id":50364,"text":"[_BEG_]","t_dtw":-1},
                {"id":9431,"text":" Cut","t_dtw":50},
                {"id":50257,"text":"<|endoftext|>","t_dtw":-1}]}]}"#;
        let layout = Layout {
            start_ms: 0,
            runs: vec![Run {
                wav_ms: 0..600,
                start_ms: 0,
            }],
        };

        let words = read_output(json, &layout).unwrap().words;
        let texts: Vec<_> = words.into_iter().map(|word| word.text).collect();
        assert_eq!(texts, [" Cut"]);
    }

    #[test]
    fn the_log_names_the_device() {
        assert!(used_gpu("faster-whisper: using CUDA backend"));
        assert!(used_gpu("whisper_backend_init_gpu: using Vulkan0 backend"));
        assert!(!used_gpu("faster-whisper: using CPU backend"));
        assert!(!used_gpu("whisper_backend_init_gpu: no GPU found"));
        assert!(!used_gpu("whisper_backend_init: using BLAS backend"));
    }

    #[test]
    fn a_phrase_that_fills_a_window_is_dropped() {
        let tokens: [(&[u8], i64); 2] = [(b" Thank", -1), (b" you", -1)];
        assert_eq!(read(30_000, &tokens), Recognised::default());
        assert_eq!(read(1000, &tokens).words.len(), 2);
    }
}
