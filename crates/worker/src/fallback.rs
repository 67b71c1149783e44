//! Renders a subclip or an edit proxy on one path after another, until one succeeds.

use protocol::failure::Failure;
use protocol::media::fallback::RenderPath;
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;

use crate::output::Output;

/// Reports the work that is done, and its total.
pub(crate) type Progress<'a> = &'a mut dyn FnMut(u64, u64);

/// Calls `render` with `probe`, and again on each safer path that can avoid its failure. Without
/// `can_fall_back`, only the first path is tried.
pub(crate) fn run(
    mut probe: Probe,
    can_fall_back: bool,
    output: &Output,
    progress: Progress<'_>,
    render: impl Fn(&Probe, Progress<'_>) -> Result<Manifest, Failure>,
) -> Result<Manifest, Failure> {
    // Progress must keep rising, or the node takes the worker for stalled.
    let mut reported = 0_u64;
    loop {
        let before = reported;
        let result = render(&probe, &mut |done, total| {
            reported = before.saturating_add(done);
            progress(reported, before.saturating_add(total));
        });
        let path = probe.render_path();
        match result {
            Err(failure) if can_fall_back && probe.fall_back(&failure) => {
                let Failure { code, detail, .. } = &failure;
                let (message, next) = (&failure.message, probe.render_path().describe());
                crate::log(&format!(
                    "The file will be {next}, because a faster method failed ({code}): {message} {detail}"
                ));
                output.clear()?;
            }
            result => {
                let path = (path != RenderPath::Copy).then_some(path);
                return result.map(|manifest| Manifest { path, ..manifest });
            }
        }
    }
}
