//! Checks that this machine can render, while a pool worker is still joining its cluster.

use std::path::{Path, PathBuf};
use std::{fs, io};

use node_base::runtime::blocking;
use protocol::media::elements::{Needs, Requirement};
use protocol::worker::Encoder;
use tracing::debug;

use crate::Hardware;
use crate::process::{self, Launcher};

/// The result of the tests that must pass before the first job. GPUs are tested later.
#[derive(Debug, Clone)]
pub struct Preflight {
    pub(crate) sandbox: String,
    pub(crate) hardware: Hardware,
}

/// Why this machine can't render.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(
        "the render sandbox does not work ({0}). Use a kernel and container runtime that support Landlock and seccomp, or pass --sandbox best-effort"
    )]
    Sandbox(process::Error),
    #[error("cannot run a render process ({0}). Check that GStreamer is installed")]
    Process(#[from] process::Error),
    #[error(
        "this machine has no working H.264 encoder. Install gstreamer1.0-plugins-ugly and gstreamer1.0-libav"
    )]
    NoEncoder,
    #[error(
        "this machine lacks the GStreamer element {0}, which all rendering needs. Install GStreamer's base, good, bad, ugly and libav plugins"
    )]
    MissingElement(&'static str),
}

/// Tests the sandbox and the software encoders, and writes the plug-in registry.
///
/// `cache` is a registry that the workers of one user and machine share, to skip the plug-in scan.
/// Each worker uses its own copy, because the registry also lists the GPUs that it can see.
///
/// # Errors
/// This machine can't render.
pub async fn preflight(
    options: process::Options,
    cache: Option<PathBuf>,
) -> Result<Preflight, Error> {
    let registry = options.registry.clone();
    let launcher = Launcher::new(options);
    let is_cached = match &cache {
        Some(cache) => copy(cache, &registry).await,
        None => false,
    };
    let (sandbox, hardware) = tokio::join!(launcher.level(), Hardware::test(&launcher, false));
    let sandbox = match sandbox {
        Ok(confinement) => confinement.to_string(),
        Err(error @ process::Error::Ended { .. }) => return Err(Error::Sandbox(error)),
        Err(error) => return Err(error.into()),
    };
    let mut hardware = hardware?;
    if is_cached && check(&hardware).is_err() {
        // GStreamer doesn't retry a plug-in that failed to load, even if its library is there now.
        launcher.rescan().await?;
        hardware = Hardware::test(&launcher, false).await?;
    }
    check(&hardware)?;

    if let Some(cache) = &cache {
        copy(&registry, cache).await;
    }
    Ok(Preflight { sandbox, hardware })
}

fn check(hardware: &Hardware) -> Result<(), Error> {
    let unmet = Requirement::unmet(&hardware.missing_elements);
    if let Some(requirement) = Needs::default().first_of(&unmet) {
        return Err(Error::MissingElement(requirement.element));
    }
    if !hardware.software.contains(&Encoder::X264) {
        return Err(Error::NoEncoder);
    }

    Ok(())
}

/// Makes `to` a copy of `from`, atomically. Returns whether that succeeded.
async fn copy(from: &Path, to: &Path) -> bool {
    let (from, to) = (from.to_owned(), to.to_owned());
    let copy = move || -> io::Result<()> {
        let bytes = fs::read(from)?;
        if fs::read(&to).is_ok_and(|old| old == bytes) {
            return Ok(());
        }
        if let Some(folder) = to.parent() {
            fs::create_dir_all(folder)?;
        }
        let temp = to.with_extension(uuid::Uuid::now_v7().to_string());
        fs::write(&temp, bytes)
            .and_then(|()| fs::rename(&temp, &to))
            .inspect_err(|_| drop(fs::remove_file(&temp)))
    };
    let copied = blocking(copy).await;
    let failed = |error: &io::Error| debug!(%error, "cannot copy the GStreamer plugin registry");
    copied.inspect_err(failed).is_ok()
}
