//! `reelmesh transcripts setup`: installs the speech recognition engine, and adds a model.

mod engine;
mod model;

use std::path::{Path, PathBuf};

use api_types::transcript::{NewSpeechModel, SpeechModel, SpeechSetup};
use node_base::file_hash::hash_file;
use node_base::runtime::blocking;
use node_base::speech::engine::SUPPORTS_CUDA;
use reqwest::Method;
use speech::model::AUTO;

use crate::client::Client;
use crate::output::print;
use crate::output::{Part, interruptible};
use crate::progress::Bars;
use crate::{Error, Kind, Shared, prompt, table, upload};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// `auto` for a Whisper model that suits the hardware, a model on Hugging Face such as `small` or
    /// `openai/whisper-small`, a folder with its files, or a file in whisper.cpp's format [default:
    /// the cluster's current model; otherwise `auto`, or a prompt on a terminal].
    #[arg(long, value_name = "NAME|FOLDER|FILE")]
    model: Option<String>,
    /// Only install the engine on this machine. Use this on each further node.
    #[arg(long, conflicts_with_all = ["model", "model_only", "output"])]
    engine_only: bool,
    /// Only add the model. Use this on a machine that isn't a node.
    #[arg(long)]
    model_only: bool,
    /// Only write the converted model to this file, for a cluster without internet access.
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Replace an existing file.
    #[arg(long, requires = "output")]
    force: bool,
    /// Only download the engine into this folder, for nodes without internet access.
    #[arg(long, value_name = "FOLDER", conflicts_with_all = [
        "model", "model_only", "output", "engine_only", "engine_from", "engine_dir", "upgrade_engine",
    ])]
    download_engine: Option<PathBuf>,
    #[command(flatten)]
    engine: engine::EngineArgs,
}

pub(super) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let bars = Bars::new(shared);
    if let Some(folder) = &args.download_engine {
        return interruptible(engine::download(&bars, &args.engine, folder)).await;
    }
    if args.engine_only {
        return interruptible(async { engine::install(&bars, &args.engine).await.map(drop) }).await;
    }

    // A wrong name fails before the slow steps.
    let name = args.model.as_deref().unwrap_or(AUTO);
    let source = resolve(name, SUPPORTS_CUDA && engine::has_nvidia_gpu())?;
    let Some(path) = &args.output else {
        return Box::pin(set_up_cluster(shared, &bars, &args)).await;
    };

    interruptible(Box::pin(async {
        source.write(&bars, Part::named(path, args.force)?).await
    }))
    .await?;
    let fields = serde_json::json!({ "path": path.to_string_lossy() });
    bars.report(&format!("Wrote {}.", path.display()), "model", fields);
    Ok(())
}

async fn set_up_cluster(shared: &Shared, bars: &Bars, args: &Args) -> Result<(), Error> {
    // An unreachable cluster fails before the slow steps.
    let client = Client::new(shared)?;
    let setup: SpeechSetup = client.fetch("/speech", &[]).await?;
    let name = match &args.model {
        Some(name) => Some(name.clone()),
        None if stored_model(&setup).is_some() => None,
        None if prompt::is_interactive() && !shared.json => Some(ask_for_model()?),
        None => Some(AUTO.to_owned()),
    };

    interruptible(Box::pin(async {
        let mut has_gpu = setup.has_gpu;
        // Nodes run only on Linux.
        if !args.model_only && cfg!(target_os = "linux") {
            // This machine's node reports a new engine only after some seconds.
            let installed = engine::install(bars, &args.engine).await?;
            has_gpu |= installed.has_cublas() && engine::has_nvidia_gpu();
        }

        if let Some(name) = name {
            let source = resolve(&name, has_gpu)?;
            let is_current = stored_model(&setup).is_some_and(|model| model.name == source.name());
            if name != AUTO || !is_current {
                add_model(shared, &client, bars, source).await?;
            }
        }

        let setup: SpeechSetup = client.fetch("/speech", &[]).await?;
        print(shared, &setup, || {
            table::printable_lines(&super::describe(&setup))
        });
        Ok::<(), Error>(())
    }))
    .await
}

/// The cluster's model, unless its file is lost.
fn stored_model(setup: &SpeechSetup) -> Option<&SpeechModel> {
    setup.model.as_ref().filter(|model| !model.is_lost)
}

fn ask_for_model() -> Result<String, Error> {
    let answer = prompt::ask(
        "Speech model: auto (suits the hardware), small, large-v3-turbo or another name [auto]",
    )?;
    Ok(if answer.is_empty() {
        AUTO.to_owned()
    } else {
        answer
    })
}

fn resolve(name: &str, has_gpu: bool) -> Result<model::Source, Error> {
    if name == AUTO {
        let size = speech::model::auto(has_gpu);
        return Ok(model::Source::Hub(format!("openai/whisper-{size}")));
    }
    model::Source::parse(name)
}

async fn add_model(
    shared: &Shared,
    client: &Client,
    bars: &Bars,
    source: model::Source,
) -> Result<(), Error> {
    let folder = temporary_folder()?;
    let path = folder.path().join(format!("{}.ggml", source.name()));
    source.write(bars, Part::named(&path, true)?).await?;

    // The cluster's model may have changed during the download.
    let setup: SpeechSetup = client.fetch("/speech", &[]).await?;
    let converted = path.clone();
    if blocking(move || is_stored(&setup, &converted)).await {
        return Ok(());
    }

    let file = Box::pin(upload::store(shared, &path)).await?;
    let model = NewSpeechModel { file };
    client
        .send_json::<SpeechSetup>(Method::PUT, "/speech/model", &model)
        .await?;
    Ok(())
}

/// Whether the file at `path` is the cluster's stored model. Blocks on the disk.
fn is_stored(setup: &SpeechSetup, path: &Path) -> bool {
    let stored = stored_model(setup).and_then(|model| model.blake3.as_deref());
    // The upload reports an unreadable file.
    let hash = || hash_file(path).ok().map(|hash| hash.to_string());
    stored.is_some() && stored == hash().as_deref()
}

fn temporary_folder() -> Result<tempfile::TempDir, Error> {
    tempfile::tempdir().map_err(|error| {
        Error::new(
            Kind::Failed,
            format!("cannot create a temporary folder: {error}"),
        )
        .hint("set TMPDIR to a folder with 4 GB of free space")
    })
}

#[cfg(test)]
mod tests {
    use protocol::id::BlobHash;

    use super::{SpeechModel, SpeechSetup, is_stored};

    #[test]
    fn the_current_model_is_not_stored_again() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), "model").unwrap();

        for (content, is_lost, expected) in [
            (Some("model"), false, true),
            (Some("model"), true, false),
            (Some("other"), false, false),
            (None, false, false),
        ] {
            let setup = SpeechSetup {
                model: Some(SpeechModel {
                    name: "tiny".to_owned(),
                    size_bytes: 5,
                    blake3: content.map(|text| BlobHash::of(text.as_bytes()).to_string()),
                    is_lost,
                }),
                nodes: Vec::new(),
                has_gpu: false,
                missing: Vec::new(),
                rules: Vec::new(),
            };
            assert_eq!(is_stored(&setup, file.path()), expected, "{setup:?}");
        }
    }
}
