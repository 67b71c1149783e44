//! Verifies that recognised words can be read, and belong to their piece of the video.

use std::path::Path;

use protocol::media::manifest::Manifest;
use protocol::transcript::speech::{RECOGNISED_PIECE_MAX_BYTES, RecognisedPiece};
use protocol::worker::SpeechTask;

use super::{Error, read_bounded};

pub(super) fn check(folder: &Path, manifest: &Manifest, task: &SpeechTask) -> Result<(), Error> {
    Error::unless_equal("the number of files", &1, &manifest.objects().count())?;
    let words = manifest.words.as_ref().ok_or(Error::WrongOutput)?;
    let bytes = read_bounded(&folder.join(&words.name), RECOGNISED_PIECE_MAX_BYTES)?;
    // The parser's message is left out, because it can quote what was said.
    let piece: RecognisedPiece = serde_json::from_slice(&bytes)
        .map_err(|_| Error::mismatch(words.name.as_str(), "a list of words", "invalid"))?;
    let is_code = |code: &str| code.len() <= 3 && code.bytes().all(|it| it.is_ascii_lowercase());
    if !piece.language.as_deref().is_none_or(is_code) {
        return Err(Error::mismatch("the language", "an ISO 639 code", "not"));
    }
    let decoded = task.decoded_ms();
    let times = piece
        .words
        .iter()
        .flat_map(|word| [word.start_ms, word.end_ms]);
    let mut times = times.chain([piece.start_ms]);
    match times.find(|ms| !(decoded.start..=decoded.end).contains(ms)) {
        Some(ms) => {
            let expected = format!("between {} and {}", decoded.start, decoded.end);
            Err(Error::mismatch("a word's time in ms", expected, ms))
        }
        None => Ok(()),
    }
}
