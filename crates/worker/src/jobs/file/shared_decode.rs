//! Encodes a piece of a ladder and the same frames of a proxy, from one decode.
//!
//! Each has its usual pipeline and checks, and the proxy runs on a second thread. The ladder uses the
//! proxy's decoder, so the proxy is the same as if it were rendered alone. The proxy is optional: if
//! anything goes wrong with it, or the source is damaged, only the ladder is returned.

use std::cell::Cell;
use std::thread;

use protocol::failure::Failure;
use protocol::media::manifest::Manifest;
use protocol::worker::{FileTask, LadderTask, Step};

use super::Job;
use crate::base::pipeline::{Pipeline, internal};
use crate::decode::shared_frames::{self, FrameSender};
use crate::jobs::{fallback, ladder};
use crate::write::output::Output;

/// The decoder of a ladder whose frames a proxy gets too.
#[derive(Debug)]
pub(crate) struct SharedDecoder {
    pub(crate) elements: Pipeline,
    pub(crate) sender: FrameSender,
}

/// Renders `task` into `output`, and `proxy` into its subfolder [`LadderTask::PROXY_FOLDER`].
pub(crate) fn run(
    task: &LadderTask,
    proxy: &FileTask,
    input: &str,
    output: &Output,
    progress: fallback::Progress<'_>,
) -> Result<Manifest, Failure> {
    let encoded = Cell::new(None);
    let manifest = fallback::run_piece(true, output, progress, &|progress| {
        let folder = output.subfolder(LadderTask::PROXY_FOLDER)?;
        let (manifest, of_proxy) = render_both(task, proxy, input, [output, &folder], progress);
        encoded.set(Some(of_proxy));
        manifest
    })?;

    let folder = output.subfolder(LadderTask::PROXY_FOLDER)?;
    match encoded.take().filter(|_| manifest.damage.is_empty()) {
        Some(Ok(mut of_proxy)) => {
            // Only the pipeline that decodes has the frames beyond the piece.
            if proxy.step != Step::Whole && of_proxy.seams.is_empty() {
                of_proxy.seams.clone_from(&manifest.seams);
            }
            folder.finish(&of_proxy)?;
        }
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
    proxy: &FileTask,
    input: &str,
    [output, folder]: [&Output; 2],
    progress: fallback::Progress<'_>,
) -> (Result<Manifest, Failure>, Result<Manifest, Failure>) {
    let (decoder, frames) = ladder::pipeline::shared_decoder(task, proxy)
        .map(|elements| {
            let (sender, frames) = shared_frames::channel();
            (SharedDecoder { elements, sender }, frames)
        })
        .unzip();

    thread::scope(|scope| {
        let job = Job {
            task: proxy,
            gpu: None,
            input,
            output: folder,
            part: None,
        };
        // It doesn't fall back, because the ladder would have to wait for a slower path.
        let encoding = scope.spawn(move || job.run_with(false, frames, &mut |_, _| ()));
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
