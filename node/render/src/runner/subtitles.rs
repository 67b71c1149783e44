//! Reads the cues that are burned into a file.

use catalog::transcript::is_same_language;
use node_transcripts::Error;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::preset::Preset;
use protocol::transcript::Cue;
use protocol::worker::{FileTask, Step};

use super::attempt::AttemptContext;

/// Maximum size of the cues in a task, so that it fits into the worker's pipe together with the
/// largest LUT. It is enough for about twelve hours of speech.
const CUES_MAX_BYTES: usize = 1 << 20;
/// An upper bound for the encoded size of a cue without its text.
const CUE_BYTES: usize = 32;

impl AttemptContext {
    /// The cues that `task` burns in: those of the video's default transcript. There are none if it has
    /// just been removed, which has already outdated the file.
    pub(super) async fn subtitles(&self, task: &FileTask) -> Result<Vec<Cue>, Failure> {
        let draws =
            task.spec.transcript.is_some() && !matches!(task.step, Step::Audio | Step::Join);
        let Some(settings) = task.preset().and_then(Preset::subtitles).filter(|_| draws) else {
            return Ok(Vec::new());
        };
        let video = task.spec.video;

        let Some(transcripts) = &self.transcripts else {
            let reason = "this node has no access to transcripts";
            return Err(unreadable(FailureClass::Resource, reason));
        };
        let language = settings.language.as_deref();
        let found = self
            .catalogue
            .read(|all| all.default_transcript(video, language));
        let Some(transcript) = found else {
            return Ok(Vec::new());
        };
        match transcripts.text(video, transcript.id).await {
            Ok(text) if text.is_flight_data() && !self.keep_location => Ok(Vec::new()),
            Ok(text) => match language.zip(text.language.as_deref()) {
                Some((chosen, detected)) if !is_same_language(chosen, detected) => Ok(Vec::new()),
                _ => for_task(&text.cues),
            },
            Err(error @ (Error::Invalid { .. } | Error::TooLarge { .. })) => {
                Err(unreadable(FailureClass::Input, &error.to_string()))
            }
            Err(error) => Err(unreadable(FailureClass::Resource, &error.to_string())),
        }
    }
}

/// Keeps only the text and times of the cues that have any text.
fn for_task(cues: &[Cue]) -> Result<Vec<Cue>, Failure> {
    let cues = cues.iter().filter(|cue| !cue.text.is_empty());
    let size_bytes: usize = cues.clone().map(|cue| CUE_BYTES + cue.text.len()).sum();
    if size_bytes > CUES_MAX_BYTES {
        let reason = "the transcript is too long; use a preset without subtitles";
        return Err(unreadable(FailureClass::Input, reason));
    }
    let plain = |cue: &Cue| Cue {
        start_ms: cue.start_ms,
        end_ms: cue.end_ms,
        text: cue.text.clone(),
        ..Cue::default()
    };
    Ok(cues.map(plain).collect())
}

fn unreadable(class: FailureClass, reason: &str) -> Failure {
    let message = format!("The subtitles cannot be burned in: {reason}.");
    Failure::new(class, FailureCode::SubtitlesUnreadable, message, "")
}

#[cfg(test)]
mod tests {
    use protocol::preset::{LUT_SIZE_MAX, Lut};

    use super::*;

    #[test]
    fn the_longest_transcript_fits_into_a_task_with_the_largest_lut() {
        let cue = Cue {
            start_ms: u64::MAX - 1,
            end_ms: u64::MAX,
            text: "a".repeat(32),
            ..Cue::default()
        };
        let mut cues = vec![cue.clone(); CUES_MAX_BYTES / (CUE_BYTES + 32)];
        cues.push(Cue::default());
        let lut = Lut {
            name: "day".to_owned(),
            size: LUT_SIZE_MAX,
            input: protocol::preset::LutInput::Levels,
            table: vec![u16::MAX; usize::from(LUT_SIZE_MAX).pow(3) * 3],
        };
        let rest = vec![0_u8; 256 << 10];
        assert!(protocol::worker::frame(&(for_task(&cues).unwrap(), lut, rest)).is_ok());
        cues.push(cue);
        assert_eq!(for_task(&cues).unwrap_err().class, FailureClass::Input);
    }
}
