//! Reads a Whisper model from Hugging Face, a folder or a file, in whisper.cpp's format.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use node_base::runtime::blocking;
use node_base::speech::hub::{self, WEIGHTS};
use speech::model::{self, HEADER_BYTES, Header};

use crate::output::Part;
use crate::progress::{Bars, Progress};
use crate::{Error, Kind};

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Source {
    /// `OWNER/NAME` on Hugging Face.
    Hub(String),
    Folder(PathBuf),
    File(PathBuf),
}

impl Source {
    pub(super) fn parse(text: &str) -> Result<Self, Error> {
        let path = Path::new(text);
        let is_file_name = path
            .extension()
            .is_some_and(|it| it == "ggml" || it == "bin");
        if path.is_dir() {
            Ok(Self::Folder(
                path.canonicalize().map_err(cannot_read(path))?,
            ))
        } else if path.exists() {
            Ok(Self::File(path.to_owned()))
        } else if let Some(repository) = hub::repository(text).filter(|_| !is_file_name) {
            Ok(Self::Hub(repository))
        } else {
            let message = format!("{text} is neither a file, a folder nor the name of a model");
            Err(Error::new(Kind::Usage, message))
        }
    }

    pub(super) fn name(&self) -> String {
        let name = match self {
            Self::Hub(repository) => Path::new(repository).file_name(),
            Self::Folder(path) => path.file_name(),
            Self::File(path) => path.file_stem(),
        };
        name.unwrap_or_default().to_string_lossy().into_owned()
    }

    /// Writes the model to `part`, and commits that.
    pub(super) async fn write(self, bars: &Bars, mut part: Part) -> Result<(), Error> {
        let work = super::temporary_folder()?;
        let name = self.name();
        let converted = work.path().join("converted");
        let path = match self {
            Self::File(path) => path,
            Self::Folder(folder) => convert(bars, &name, folder, converted).await?,
            Self::Hub(repository) => {
                bars.say(&format!("Downloading {repository} from Hugging Face."));
                download(bars, &repository, work.path()).await?;
                let path = convert(bars, &name, work.path().to_owned(), converted).await?;
                // Frees the space for the copy below.
                drop(fs::remove_file(work.path().join(WEIGHTS)));
                path
            }
        };
        let mut file = File::open(&path).map_err(cannot_read(&path))?;
        let mut chunk = vec![0; 1 << 20];
        let header = &mut chunk[..HEADER_BYTES];
        if file.read_exact(header).is_err() || Header::parse(header).is_err() {
            let message = format!(
                "cannot use {}: {}",
                path.display(),
                model::Error::NotWhisper
            );
            let hint = format!("for a Hugging Face checkpoint, name the folder that has {WEIGHTS}");
            return Err(Error::new(Kind::Usage, message).hint(hint));
        }
        let mut size_bytes = HEADER_BYTES;
        while size_bytes > 0 {
            part.write(&chunk[..size_bytes])?;
            size_bytes = file.read(&mut chunk).map_err(cannot_read(&path))?;
        }
        part.commit()
    }
}

/// Converts the checkpoint in `folder`, and returns `output`.
async fn convert(
    bars: &Bars,
    name: &str,
    folder: PathBuf,
    output: PathBuf,
) -> Result<PathBuf, Error> {
    bars.say(&format!("Converting {name}."));
    let converted = blocking(move || hub::convert(&folder, &output).map(|()| output));
    converted.await.map_err(|error| explain(&error))
}

/// Downloads a checkpoint into `folder`.
async fn download(bars: &Bars, repository: &str, folder: &Path) -> Result<(), Error> {
    let mut bar: Option<Progress> = None;
    let mut shown_bytes = 0;
    let mut on_progress = |progress: hub::Progress| {
        if progress.done_bytes == 0 {
            let next = Progress::new(
                bars,
                Path::new(progress.file),
                progress.file,
                progress.size_bytes,
            );
            if let Some(finished) = bar.replace(next) {
                finished.clear();
            }
        } else if let Some(bar) = &bar {
            bar.advance(progress.done_bytes - shown_bytes);
        }
        shown_bytes = progress.done_bytes;
    };

    let result = hub::download(repository, folder, &mut on_progress).await;
    if let Some(bar) = bar {
        bar.clear();
    }
    result.map_err(|error| explain(&error))
}

fn cannot_read(path: &Path) -> impl Fn(io::Error) -> Error {
    move |error| {
        Error::new(
            Kind::Usage,
            format!("cannot read {}: {error}", path.display()),
        )
    }
}

fn explain(error: &hub::Error) -> Error {
    let of_kind = |kind| Error::new(kind, error.to_string());
    match error {
        hub::Error::NotFound { .. } => {
            of_kind(Kind::NotFound).hint("check the model's name; for a private model, set HF_TOKEN")
        }
        hub::Error::Download { .. } => of_kind(Kind::Failed).hint(
            "without internet access, run this command with `--output FILE` on another machine, then here with `--model FILE`",
        ),
        hub::Error::Write { .. } => {
            of_kind(Kind::Failed).hint("set TMPDIR to a folder with more free space")
        }
        hub::Error::Read { .. } => of_kind(Kind::Usage),
        hub::Error::Convert(_) => of_kind(Kind::Failed),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_names_are_openai_models_and_missing_files_are_errors() {
        for text in ["small.en", "whisper-small.en", "openai/whisper-small.en"] {
            let source = Source::parse(text).unwrap();
            assert_eq!(source, Source::Hub("openai/whisper-small.en".to_owned()));
            assert_eq!(source.name(), "whisper-small.en");
        }
        for text in ["", "missing.ggml", "./missing", "/missing", "a/b/c"] {
            assert_eq!(Source::parse(text).unwrap_err().kind(), Kind::Usage);
        }
    }
}
