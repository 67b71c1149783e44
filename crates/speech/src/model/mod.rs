//! Whisper models in whisper.cpp's file format, which both engines read.
//!
//! A file has a [`Header`], the mel filters, the vocabulary and the tensors, all little-endian.

mod convert;
mod mel;

pub use convert::convert;

/// Size of the magic number and the eleven hyperparameters.
pub const HEADER_BYTES: usize = 48;

const MAGIC: u32 = u32::from_be_bytes(*b"ggml");

const ENGLISH_VOCABULARY: u32 = 51_864;
/// large-v3 adds a token for Cantonese.
const V3_VOCABULARY: u32 = 51_866;

/// The name that stands for the result of [`auto`].
pub const AUTO: &str = "auto";

/// The model for a cluster's hardware. `small` is faster than real time on two cores.
pub fn auto(has_gpu: bool) -> &'static str {
    if has_gpu { "large-v3-turbo" } else { "small" }
}

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("the file is not a Whisper model in whisper.cpp's format")]
    NotWhisper,
    #[error("the model's {file} is invalid: {reason}")]
    Invalid { file: &'static str, reason: String },
    #[error("cannot read the model's weights: {0}")]
    Read(std::io::Error),
    #[error("cannot write the converted model: {0}")]
    Write(std::io::Error),
}

/// The properties of a model that decide how the engine is run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Header {
    vocabulary: u32,
    alignment_preset: Option<&'static str>,
}

impl Header {
    /// Parses the first [`HEADER_BYTES`] of a model file.
    pub fn parse(bytes: &[u8]) -> Result<Self, Error> {
        let bytes = bytes.get(..HEADER_BYTES).ok_or(Error::NotWhisper)?;
        let field = |index: usize| u32::from_le_bytes(bytes.as_chunks().0[index]);
        let (vocabulary, encoder_layers, decoder_layers) = (field(1), field(5), field(9));
        if field(0) != MAGIC
            || !(ENGLISH_VOCABULARY..=V3_VOCABULARY).contains(&vocabulary)
            || field(3) != field(7)
            || !matches!(field(10), 80 | 128)
        {
            return Err(Error::NotWhisper);
        }
        let is_multilingual = vocabulary > ENGLISH_VOCABULARY;
        let alignment_preset = match (encoder_layers, decoder_layers, is_multilingual) {
            (4, 4, true) => Some("tiny"),
            (4, 4, false) => Some("tiny.en"),
            (6, 6, true) => Some("base"),
            (6, 6, false) => Some("base.en"),
            (12, 12, true) => Some("small"),
            (12, 12, false) => Some("small.en"),
            (24, 24, true) => Some("medium"),
            (24, 24, false) => Some("medium.en"),
            (32, 4, _) if vocabulary == V3_VOCABULARY => Some("large.v3.turbo"),
            (32, 32, _) if vocabulary == V3_VOCABULARY => Some("large.v3"),
            // large-v1 has the same header, but v2 has replaced it.
            (32, 32, true) => Some("large.v2"),
            _ => None,
        };
        Ok(Self {
            vocabulary,
            alignment_preset,
        })
    }

    /// Whether the model knows other languages than English.
    pub fn is_multilingual(&self) -> bool {
        self.vocabulary > ENGLISH_VOCABULARY
    }

    /// Whether the model can transcribe the language with this one of Whisper's codes.
    pub fn knows(&self, language: &str) -> bool {
        match language {
            "en" => true,
            "yue" => self.vocabulary == V3_VOCABULARY,
            _ => self.is_multilingual(),
        }
    }

    /// whisper.cpp's name for the attention heads that align words with the audio. `None` for other
    /// architectures than Whisper's own, such as distilled ones, whose word times are rougher.
    pub fn alignment_preset(&self) -> Option<&'static str> {
        self.alignment_preset
    }

    /// Disables word alignment, for a second attempt after the engine has crashed: its alignment
    /// aborts if a window with text is shorter than 160 ms.
    #[must_use]
    pub fn without_alignment(self) -> Self {
        Self {
            alignment_preset: None,
            ..self
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn header(vocabulary: u32, encoder_layers: u32, decoder_layers: u32) -> Vec<u8> {
        let encoder = [MAGIC, vocabulary, 1500, 384, 6, encoder_layers];
        let decoder = [448, 384, 6, decoder_layers, 80, 1];
        let fields = encoder.into_iter().chain(decoder);
        fields.flat_map(u32::to_le_bytes).collect()
    }

    #[test]
    fn the_architecture_selects_the_alignment_heads() {
        let preset = |bytes: Vec<u8>| Header::parse(&bytes).unwrap().alignment_preset();
        assert_eq!(preset(header(51_865, 4, 4)), Some("tiny"));
        assert_eq!(preset(header(51_864, 12, 12)), Some("small.en"));
        assert_eq!(preset(header(51_866, 32, 4)), Some("large.v3.turbo"));
        assert_eq!(preset(header(51_866, 32, 2)), None);
    }

    #[test]
    fn the_vocabulary_limits_the_languages() {
        let known = |vocabulary| {
            let model = Header::parse(&header(vocabulary, 4, 4)).unwrap();
            ["en", "de", "yue"].map(|language| model.knows(language))
        };
        assert_eq!(known(51_864), [true, false, false]);
        assert_eq!(known(51_865), [true, true, false]);
        assert_eq!(known(51_866), [true, true, true]);
    }

    #[test]
    fn other_files_are_rejected() {
        assert!(Header::parse(&header(51_865, 4, 4)[..47]).is_err());
        assert!(Header::parse(&header(32_000, 4, 4)).is_err());
        assert!(Header::parse(&[0; HEADER_BYTES]).is_err());
    }
}
