//! Encodes a piece of a ladder and the same frames of a proxy, from one decode.
//!
//! Each has its usual pipeline and checks, and the proxy runs on a second thread. The ladder uses the
//! proxy's decoder, so the proxy is the same as if it were rendered alone. The proxy is optional: if
//! anything goes wrong with it, or the source is damaged, only the ladder is returned.

use std::cell::Cell;
use std::thread;

use protocol::failure::Failure;
use protocol::media::manifest::Manifest;
use protocol::worker::{FileStep, LadderTask, ProxyTask, Request, Task};

use self::frames::FrameSender;
use crate::base::pipeline::internal;
use crate::decode::shared_frames;
use crate::jobs::{fallback, ladder, proxy};
use crate::write::output::Output;

/// The decoder of a ladder whose frames a proxy gets too.
#[derive(Debug)]
pub(crate) struct SharedDecoder {
    /// Its elements, in the syntax of a pipeline.
    pub(crate) elements: String,
    pub(crate) sender: FrameSender,
}

/// Renders `task` into `output`, and `proxy` into its subfolder [`LadderTask::PROXY_FOLDER`].
pub(crate) fn run(
    task: &LadderTask,
    proxy: &ProxyTask,
    request: &Request,
    output: &Output,
    progress: fallback::Progress<'_>,
) -> Result<Manifest, Failure> {
    let encoded = Cell::new(None);
    let manifest = fallback::run_piece(true, output, progress, &|progress| {
        let folder = output.subfolder(LadderTask::PROXY_FOLDER)?;
        let (manifest, of_proxy) = render_both(task, proxy, request, [output, &folder], progress);
        encoded.set(Some(of_proxy));
        manifest
    })?;

    let folder = output.subfolder(LadderTask::PROXY_FOLDER)?;
    match encoded.take().filter(|_| manifest.damage.is_empty()) {
        Some(Ok(of_proxy)) => folder.finish(&complete(of_proxy, proxy, &manifest, request))?,
        Some(Err(failure)) => {
            let (message, detail) = (&failure.message, &failure.detail);
            crate::log(&format!(
                "The proxy's own job will render it, because it failed here: {message} {detail}"
            ));
            folder.remove()?;
        }
        None => folder.remove()?,
    }
    Ok(manifest)
}

/// Returns the results of the ladder and of the proxy, which are written to the two `folders`.
fn render_both(
    task: &LadderTask,
    proxy: &ProxyTask,
    request: &Request,
    [output, folder]: [&Output; 2],
    progress: fallback::Progress<'_>,
) -> (Result<Manifest, Failure>, Result<Manifest, Failure>) {
    let (input, filename) = (&request.input, &request.filename);
    let (decoder, frames) = ladder::pipeline::shared_decoder(task, proxy)
        .map(|elements| {
            let (sender, frames) = shared_frames::channel();
            (SharedDecoder { elements, sender }, frames)
        })
        .unzip();

    thread::scope(|scope| {
        let encoding = scope.spawn(|| proxy::run_beside(proxy, frames, input, filename, folder));
        let manifest = ladder::run(task, None, decoder.as_ref(), input, output, progress);
        // Without its sender, the proxy fails instead of waiting for more frames.
        if let Some(decoder) = decoder.filter(|_| manifest.is_ok()) {
            decoder.sender.finish();
        }

        let of_proxy = encoding.join();
        let of_proxy = of_proxy.unwrap_or_else(|_| Err(internal("the proxy's thread panicked")));
        (manifest, of_proxy)
    })
}

/// Adds what a join needs to the `manifest` of a proxy's piece.
fn complete(
    mut manifest: Manifest,
    proxy: &ProxyTask,
    ladder: &Manifest,
    request: &Request,
) -> Manifest {
    if let (FileStep::Video(_), Some(piece)) = (proxy.step, &mut manifest.piece) {
        let task = Task::Proxy(Box::new(proxy.clone()));
        piece.fingerprint = task.fingerprints(&request.filename).video;
        if manifest.seams.is_empty() {
            manifest.seams.clone_from(&ladder.seams);
        }
    }
    manifest
}
