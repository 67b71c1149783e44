//! Runs the engine on the speech that a worker has extracted, and writes the unit's result.
//!
//! The worker and the engine are not trusted, so their files are read with size limits.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use node_base::speech::engine::Installation;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::id::{BlobHash, JobId};
use protocol::job::Progress;
use protocol::media::manifest::{Manifest, Object};
use protocol::transcript::Word;
use protocol::transcript::speech::RecognisedPiece;
use protocol::worker::SpeechTask;
use speech::model::{HEADER_BYTES, Header};
use speech::{Layout, Recognised};
use tokio_util::sync::CancellationToken;

use super::attempt::{AttemptContext, StopReason, absolute, blocking, resource};
use crate::process::End;
use crate::speech_engine::Engine;
use crate::speech_engine::run::{Input, OUTPUT_FILE, Run};

/// Maximum size of the layout and of the engine's output, which has about 4 MB for an hour.
const JSON_MAX_BYTES: u64 = 32 << 20;

impl AttemptContext {
    /// Replaces the worker's files in `folder` with the recognised words and their manifest.
    pub(super) async fn recognise(
        &self,
        job: JobId,
        task: &SpeechTask,
        folder: &Path,
        on_progress: impl FnMut(Progress),
        stop: &CancellationToken,
    ) -> Result<(), StopReason> {
        let layout = read_start(folder.join(SpeechTask::LAYOUT_FILE), JSON_MAX_BYTES).await?;
        let layout: Layout =
            serde_json::from_slice(&layout).map_err(|error| no_result(&error.to_string()))?;
        let start_ms = layout.start_ms;
        let wav = read_start(folder.join(SpeechTask::WAV_FILE), 1).await?;
        let recognised = if wav.is_empty() {
            self.log_line(job, "This piece has no speech.");
            None
        } else {
            let json = self
                .run_engine(job, task, folder, on_progress, stop)
                .await?;
            let read = blocking(move || Ok(speech::read_output(&json, &layout))).await?;
            Some(read.map_err(|error| no_result(&error.to_string()))?)
        };
        let (piece, folder) = (piece(task, start_ms, recognised), folder.to_owned());
        Ok(blocking(move || write_result(&folder, &piece)).await?)
    }

    /// Runs the engine, and returns its JSON. After a failure it falls back from the GPU to the CPU,
    /// and then to coarser word times: whisper.cpp's alignment aborts on some inputs, and older
    /// versions don't know its options.
    async fn run_engine(
        &self,
        job: JobId,
        task: &SpeechTask,
        folder: &Path,
        mut on_progress: impl FnMut(Progress),
        stop: &CancellationToken,
    ) -> Result<Vec<u8>, StopReason> {
        let mut engine = Engine::find(&self.engine).await.ok_or_else(no_engine)?;
        let name = engine.installation.name();
        let mut input = self.engine_input(job, task, stop).await?;
        let folder = PathBuf::from(absolute(folder)?);

        let has_gpu = !engine.gpus.is_empty();
        // The job counts towards its GPU until this function returns.
        let device = self.speech_gpus.assign(&engine.cuda_devices);
        input.cuda_device = device.as_deref().map(str::to_owned);

        let mut done = 0;
        // The progress of an attempt never decreases, even if the engine starts again.
        let mut on_progress = |progress: Progress| {
            done = progress.done.max(done);
            on_progress(Progress { done, ..progress });
        };
        loop {
            let uses_gpu = !engine.gpus.is_empty();
            let processor = if uses_gpu { "GPU" } else { "CPU" };
            self.log_line(job, &format!("Starting {name} on the {processor}."));
            let run = Run::new(&engine, &folder, Some(&input)).await;
            let run = run.map_err(|error| no_result(&error.to_string()))?;
            let logs = self.logs.clone();
            let log = move |text: &str| logs.log_line(job, text);
            let (end, used_gpu) = run
                .finish(&self.supervisor.launcher, &mut on_progress, log, stop)
                .await;

            let result = match end {
                End::Done(_) => engine_output(&folder).await,
                End::Failed(failure) => Err(failure),
                End::Stopped => return Err(StopReason::Stopped),
            };
            match result {
                Ok(json) => {
                    if has_gpu {
                        self.speech_gpus.record(used_gpu);
                    }
                    return Ok(json);
                }
                Err(failure) if uses_gpu => {
                    self.log_line(job, &failure.message);
                    engine.gpus.clear();
                }
                Err(failure)
                    if failure.code == FailureCode::SpeechEngineFailed
                        && matches!(engine.installation, Installation::WhisperCpp { .. })
                        && input.header.alignment_preset().is_some() =>
                {
                    self.log_line(job, "whisper.cpp failed. Retrying without word alignment.");
                    input.header = input.header.without_alignment();
                }
                Err(failure) => return Err(failure.into()),
            }
        }
    }

    /// Fetches the model, unless this node has it already.
    async fn engine_input(
        &self,
        job: JobId,
        task: &SpeechTask,
        stop: &CancellationToken,
    ) -> Result<Input, StopReason> {
        let file = self.catalogue.read(|catalog| {
            let model = catalog.speech_model()?;
            Some((model.blob?, model.size_bytes))
        });
        let (blob, size_bytes) = file.ok_or_else(|| no_model("the cluster has none"))?;
        self.fetch(blob, job, stop).await?;
        let path = self.path_of(blob).await?;
        let head = read_start(PathBuf::from(&path), HEADER_BYTES as u64).await?;
        let header = Header::parse(&head).map_err(|error| no_model(&error.to_string()))?;

        // The model can have changed since the language was chosen.
        if let Some(language) = task.language.as_deref().filter(|code| !header.knows(code)) {
            return Err(unknown_language(language).into());
        }
        Ok(Input {
            model: path.into(),
            model_bytes: size_bytes,
            header,
            language: task.language.clone(),
            threads: task.threads,
            cuda_device: None,
        })
    }
}

/// Reads the engine's JSON. After some errors, it exits with status 0 and writes no file.
async fn engine_output(folder: &Path) -> Result<Vec<u8>, Failure> {
    let path = folder.join(OUTPUT_FILE);
    let json = read_start(path, JSON_MAX_BYTES).await;
    json.map_err(|failure| no_result(&failure.detail))
}

/// Converts the engine's result. Its times are estimates, which can be outside the audio.
fn piece(task: &SpeechTask, start_ms: u64, recognised: Option<Recognised>) -> RecognisedPiece {
    let decoded = task.decoded_ms();
    let within = |ms: u64| ms.min(decoded.end).max(decoded.start);
    let (language, words) = recognised
        .map(|it| (it.language, it.words))
        .unwrap_or_default();
    let word = |word: speech::Word| Word {
        text: word.text,
        start_ms: within(word.start_ms),
        end_ms: within(word.end_ms),
    };
    RecognisedPiece {
        start_ms: within(start_ms),
        language: language.filter(|_| !words.is_empty()),
        words: words.into_iter().map(word).collect(),
    }
}

/// Empties `folder`, and writes `piece` and its manifest.
fn write_result(folder: &Path, piece: &RecognisedPiece) -> io::Result<()> {
    fs::remove_dir_all(folder)?;
    fs::create_dir(folder)?;
    let json = serde_json::to_vec(piece)?;
    let blake3 = BlobHash::of(&json);
    let name = format!("words-{}.json", blake3.short());
    fs::write(folder.join(&name), &json)?;
    let manifest = Manifest {
        words: Some(Object {
            name,
            size_bytes: json.len() as u64,
            blake3,
        }),
        ..Manifest::default()
    };
    let manifest = serde_json::to_vec(&manifest)?;
    fs::write(folder.join(Manifest::FILE_NAME), manifest)
}

/// Reads at most `max_bytes` of a file. JSON that is cut off there doesn't parse.
async fn read_start(path: PathBuf, max_bytes: u64) -> Result<Vec<u8>, Failure> {
    blocking(move || {
        let mut bytes = Vec::new();
        File::open(path)?.take(max_bytes).read_to_end(&mut bytes)?;
        Ok(bytes)
    })
    .await
}

fn no_engine() -> Failure {
    let message = "The speech engine is no longer installed on the node. Run `reelmesh transcripts setup --engine-only` there.";
    resource(FailureCode::SpeechEngineMissing, message, "")
}

fn no_model(reason: &str) -> Failure {
    let message = format!(
        "The speech model cannot be used: {reason}. Add one with `reelmesh transcripts setup`."
    );
    resource(FailureCode::SpeechModelUnusable, &message, "")
}

fn unknown_language(code: &str) -> Failure {
    let message = format!(
        "The speech model doesn't know the language `{code}`. Choose another language, or a model such as large-v3-turbo."
    );
    Failure::new(
        FailureClass::Input,
        FailureCode::SpeechModelUnusable,
        message,
        "",
    )
}

fn no_result(detail: &str) -> Failure {
    let message = "Speech recognition gave no valid result. See the job's log for details.";
    Failure::new(
        FailureClass::Crashed,
        FailureCode::SpeechEngineFailed,
        message,
        detail,
    )
}

#[cfg(test)]
mod tests {
    use media::verify;
    use protocol::job::Unit;
    use protocol::worker::Task;
    use testkit::probe::ProbeBuilder;

    use super::*;

    #[tokio::test]
    async fn a_missing_output_file_is_a_failure_of_the_engine() {
        let dir = tempfile::tempdir().unwrap();
        let failure = engine_output(dir.path()).await.unwrap_err();
        assert_eq!(failure.code.name(), "speech_engine_failed");
    }

    #[test]
    fn a_result_passes_verification_only_for_its_own_piece() {
        let task = |piece_ms| SpeechTask {
            probe: ProbeBuilder::new(640, 360, 8).build(),
            start_ns: 0,
            piece_ms,
            duration_ms: 90_000,
            language: None,
            threads: 1,
        };
        let last = task(60_000..90_000);
        let recognised = Recognised {
            language: Some("en".to_owned()),
            words: vec![speech::Word {
                text: " Cut.".to_owned(),
                start_ms: 89_900,
                end_ms: 90_200,
            }],
        };
        let dir = tempfile::tempdir().unwrap();
        let folder = dir.path();
        for recognised in [None, Some(recognised)] {
            fs::write(folder.join(SpeechTask::WAV_FILE), "RIFF").unwrap();
            write_result(folder, &piece(&last, 58_000, recognised)).unwrap();
            verify::listing(folder, Unit::Speech(2)).unwrap();
            verify::unit(folder, &Task::Speech(Box::new(last.clone()))).unwrap();
            assert!(verify::listing(folder, Unit::Stills).is_err());
            assert!(verify::unit(folder, &Task::Speech(Box::new(task(0..30_000)))).is_err());
        }
    }
}
