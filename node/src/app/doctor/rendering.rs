//! Checks the worker sandbox, the GStreamer elements, the encoders and the GPUs.

use std::collections::BTreeSet;

use api_types::cluster::node as body;
use node_base::config::{self, Config};
use node_cluster::node_status::sample::Share;
use node_render::Hardware;
use node_render::gpu::status;
use node_render::process::Launcher;
use node_render::sandbox::Confinement;
use protocol::gpu::Gpu;
use protocol::media::elements::{self, Purpose, Requirement};
use protocol::worker::Encoder;
use tempfile::TempDir;

use super::{CheckResult, failed, ok, speech, warning};
use crate::app::start::render;

const INSTALL_GSTREAMER: &str = "install GStreamer with its base, good, bad, ugly and libav plugins; in a source checkout, `scripts/setup.sh run` installs them";
const INSTALL_ELEMENT: &str = "install its plugin and restart the node; until then, only other nodes take the jobs that need it";
const INSTALL_RAW_DECODER: &str = "install a decoder on this machine (see docs/reference/rendering.md), or remove the format from render.raw";

/// Variables that can hide GPUs from the trial.
const VISIBLE_DEVICES: [&str; 3] = [
    "CUDA_VISIBLE_DEVICES",
    "NVIDIA_VISIBLE_DEVICES",
    "ROCR_VISIBLE_DEVICES",
];

/// A completed trial of this machine's hardware, with a plug-in registry of its own.
pub(super) struct Trial {
    pub(super) launcher: Launcher,
    pub(super) scratch: TempDir,
    pub(super) sandbox: Confinement,
    pub(super) hardware: Hardware,
}

impl Trial {
    /// Tests the software encoders and, with `gpus`, the GPUs.
    pub(super) async fn run(
        config: &Config,
        node: &config::Node,
        gpus: bool,
    ) -> Result<Self, CheckResult> {
        let scratch = tempfile::tempdir().map_err(|error| broken(&error))?;
        let at_work = tokio::sync::watch::channel(None).1;
        let share = Share {
            cores: 1,
            memory_bytes: None,
        };
        let options = render::options(config, node, scratch.path(), share, at_work);
        let launcher = Launcher::new(options.process);
        let sandbox = launcher.level().await.map_err(|error| {
            failed(
                format!("the worker sandbox does not work: {error}"),
                "use a kernel (and container runtime, if any) that supports Landlock and seccomp, or set sandbox = \"best-effort\" in [render]",
            )
        })?;
        let hardware = Hardware::test(&launcher, gpus).await;
        let hardware = hardware.map_err(|error| broken(&error))?;
        Ok(Self {
            launcher,
            scratch,
            sandbox,
            hardware,
        })
    }
}

fn broken(error: &dyn std::fmt::Display) -> CheckResult {
    failed(format!("cannot run a worker: {error}"), INSTALL_GSTREAMER)
}

/// Returns the result for the encoders, and named ones for each missing element, each GPU and the
/// speech engine.
pub(super) async fn check(
    config: &Config,
    node: &config::Node,
    disabled_gpus: &[String],
) -> (CheckResult, Vec<(&'static str, CheckResult)>) {
    let uses_gpus = config.render.hardware == config::Hardware::Auto;
    let trial = match Trial::run(config, node, uses_gpus).await {
        Ok(trial) => trial,
        Err(result) => return (result, Vec::new()),
    };
    let gpus = trial.hardware.gpus.iter();
    let mut gpus: Vec<_> = gpus
        .map(|gpu| check_gpu(&describe(config, gpu), disabled_gpus))
        .collect();
    let is_restricted = VISIBLE_DEVICES
        .iter()
        .any(|name| std::env::var_os(name).is_some());
    if uses_gpus && !is_restricted && gpus.is_empty() && !node_render::device_files().is_empty() {
        gpus.push(warning(
            "a GPU driver is loaded, but no GPU was found",
            "check that nvidia-smi lists the GPU and, in a container, that it is passed through; see docs/guides/gpu-nodes.md",
        ));
    }
    if !uses_gpus && !node_render::device_files().is_empty() {
        gpus.push(warning(
            "this machine has a GPU, but render.hardware is \"never\"",
            "to use it, set hardware = \"auto\" under [render] in cluster.toml",
        ));
    }
    let engine = (
        "speech_engine",
        speech::check(config, &node.data_dir, &trial.launcher).await,
    );
    let others = gpus.into_iter().map(|gpu| ("gpu", gpu)).chain([engine]);
    let missing = trial.hardware.missing_elements.iter();
    let missing = missing.filter_map(|element| check_missing(element, &config.render.raw));
    let others = missing.map(|result| ("element", result)).chain(others);

    (check_encoders(config, &trial), others.collect())
}

/// Describes a GPU as the API does.
pub(super) fn describe(config: &Config, gpu: &Gpu) -> body::Gpu {
    body::Gpu::from(&status::describe(gpu, render::ladder_sessions(config)))
}

fn check_gpu(described: &body::Gpu, disabled_gpus: &[String]) -> CheckResult {
    let name = format!("{} ({})", described.id, described.name);
    let is_usable = described.state == "available";
    if is_usable && disabled_gpus.contains(&described.id) {
        warning(
            format!("{name} passed this short test, but the running node has disabled it"),
            "run `reelmesh doctor --gpu` for a longer test",
        )
    } else if is_usable && described.problems.is_empty() {
        ok(described.summary())
    } else {
        warning(described.summary(), described.problems.join(" "))
    }
}

/// The result for an element that is not installed; `None` if it reads a camera raw format that is
/// not among `raw_formats`.
fn check_missing(element: &str, raw_formats: &BTreeSet<String>) -> Option<CheckResult> {
    let requirement = Requirement::all().find(|requirement| requirement.element == element)?;
    let seen = format!(
        "the GStreamer element {} is missing",
        elements::describe(element)
    );

    match requirement.purpose {
        Purpose::Always => Some(failed(seen, INSTALL_GSTREAMER)),
        purpose if !purpose.is_enabled(raw_formats) => None,
        Purpose::CameraRaw(_) => Some(failed(seen, INSTALL_RAW_DECODER)),
        _ => Some(warning(seen, INSTALL_ELEMENT)),
    }
}

/// Says why `encoder` didn't pass its trial.
fn encoder_problem(failures: &[(Encoder, String)], encoder: Encoder) -> String {
    let element = encoder.software_element().unwrap_or_default();
    match failures.iter().find(|(kind, _)| *kind == encoder) {
        Some((_, reason)) => format!("{element} failed its test ({reason})"),
        None => format!("{element} is not installed"),
    }
}

fn check_encoders(config: &Config, trial: &Trial) -> CheckResult {
    let Hardware {
        software,
        gpus,
        failures,
        missing_elements,
    } = &trial.hardware;
    if !software.contains(&Encoder::X264) {
        let problem = encoder_problem(failures, Encoder::X264);
        return failed(
            format!("no software encoder works on this machine: {problem}"),
            INSTALL_GSTREAMER,
        );
    }

    let mut names: Vec<String> = gpus
        .iter()
        .filter_map(|gpu| gpu.encoder.as_ref())
        .map(|encoder| format!("{} (session limit {})", encoder.element, encoder.sessions))
        .collect();
    let elements = software.iter().filter_map(|kind| kind.software_element());
    names.extend(elements.map(str::to_owned));
    let mut seen = format!(
        "{} passed the test; worker sandbox: {}",
        names.join(", "),
        trial.sandbox
    );
    if config.render.av1 && !software.contains(&Encoder::SvtAv1) {
        let problem = encoder_problem(failures, Encoder::SvtAv1);
        return warning(
            format!("{seen}; {problem}, so this node cannot create AV1 renditions"),
            "install or update the GStreamer elements svtav1enc, av1parse and av1dec (in gstreamer1.0-plugins-bad on Debian 13) on every machine that renders, or set render.av1 to false",
        );
    }

    let unmet = Requirement::unmet(missing_elements);
    for format in &config.render.raw {
        let is_missing = unmet.iter().any(|requirement| {
            matches!(requirement.purpose, Purpose::CameraRaw(name) if name.eq_ignore_ascii_case(format))
        });
        if is_missing {
            return failed(
                format!("no GStreamer decoder is installed for the camera raw format {format}"),
                INSTALL_RAW_DECODER,
            );
        }
        seen = format!("{seen}; decodes camera raw: {format}");
    }
    ok(seen)
}

#[cfg(test)]
mod tests {
    use super::super::Outcome;
    use super::*;

    #[test]
    fn a_missing_element_is_named_with_what_needs_it() {
        let check = |element| check_missing(element, &["braw".to_owned()].into());
        assert_eq!(
            check("textrender").unwrap().1,
            "the GStreamer element textrender (needed for burn-ins and slates) is missing"
        );
        assert_eq!(check("dvdemux").unwrap().0, Outcome::Warning);
        assert_eq!(check("jpegenc").unwrap().0, Outcome::Failed);
        assert_eq!(check("camera_raw_braw").unwrap().0, Outcome::Failed);
        assert!(check("camera_raw_r3d").is_none());
    }

    #[test]
    fn an_encoder_that_failed_its_trial_is_not_called_missing() {
        let failures = [(Encoder::SvtAv1, "it hangs".to_owned())];
        let problem = |encoder| encoder_problem(&failures, encoder);
        assert_eq!(
            problem(Encoder::SvtAv1),
            "svtav1enc failed its test (it hangs)"
        );
        assert_eq!(problem(Encoder::X264), "x264enc is not installed");
    }

    #[test]
    fn a_gpu_that_the_node_has_disabled_is_not_called_available() {
        let gpu = body::Gpu {
            id: "nvidia0".to_owned(),
            name: "T4".to_owned(),
            state: "available".to_owned(),
            slots: 0,
            encoder: None,
            decodes: Vec::new(),
            filters: Vec::new(),
            problems: Vec::new(),
        };
        let seen = |disabled: &str| check_gpu(&gpu, &[disabled.to_owned()]).1;
        assert!(seen("nvidia0").ends_with("has disabled it"));
        assert!(seen("nvidia1").ends_with("is available"));
    }
}
