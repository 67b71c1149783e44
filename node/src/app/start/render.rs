//! Starts the job runner, and the other services that use media workers.

use std::path::{Path, PathBuf};

use anyhow::Context;
use catalog::render::budget::Machine;
use coordinator::raft::leader_task;
use node_base::config::{self, ByteSize, Config};
use node_cluster::node_status::{self, sample::Share};
use node_render::gpu::pool::Sizing;
use node_render::preview::{rendering, uploading};
use node_render::runner::inspect::Inspector;
use node_render::{audio_sync, carry_comments, clip_metadata, offline, sidecar};
use protocol::cluster::node_status::PauseReason;
use tokio::sync::watch;

use super::core::Core;
use super::ingest::Ingest;
use crate::app::services::Services;
use crate::app::{binary_upgrade, pause, preview, slots};

pub(crate) struct Render {
    pub(crate) runner: node_render::Handle,
    pub(crate) adoption: offline::Adoption,
    pub(crate) inspector: Inspector,
    pub(crate) uploading: uploading::Handle,
    pub(crate) rendering: rendering::Handle,
}

pub(crate) fn start(
    core: &Core,
    ingest: &Ingest,
    services: &mut Services,
) -> anyhow::Result<Render> {
    let Core {
        catalog, origin, ..
    } = core;
    let (previews, uploading) = uploading::channel();
    let mut options = options(
        &core.config,
        &core.node,
        &core.data_dir,
        core.share,
        core.statuses.rest(),
    );
    options.status = core.render_status.clone();
    // A node without the catalogue accepts no uploads, so it has none to preview.
    if core.node.has_catalogue() {
        options.early = uploading.clone();
        options.transcripts = Some(core.transcripts.clone());
    }
    let origin = &origin.as_class(node_storage::bandwidth::Class::Proxy);
    options.origin = Some(origin.clone());
    let comments = carry_comments::Service::new(&options, catalog.clone(), origin.clone());
    let audio = audio_sync::Service::new(&options, catalog.clone(), origin.clone());
    let (jobs, runner) =
        node_render::Service::new(options.clone(), catalog.clone(), core.originals.clone())
            .context("cannot initialise rendering")?;
    let preview = uploading::Service::new(
        &options,
        catalog.clone(),
        runner.progress(),
        ingest.received_bytes.clone(),
        preview::find(&ingest.uploads),
        previews,
    )
    .context("cannot initialise rendering")?;
    let renditions = core.renditions.store();
    let offline_renders = offline::Service::new(
        &options,
        catalog,
        runner.progress(),
        core.originals.store().clone(),
        renditions.clone(),
    )
    .context("cannot initialise rendering")?;
    let frames = node_storage::sequence::Reader::new(core.originals.clone());
    let inspector = Inspector::new(&options, frames).context("cannot initialise rendering")?;
    let adoption = offline::Adoption {
        outbox: runner.outbox().clone(),
        renditions: renditions.clone(),
    };
    let switch = pause::Switch::new(pause::Folders::of_this_user(), options.status.hold.clone());
    let switch = switch.run(catalog.clone(), core.statuses.rest(), runner.progress());
    services.add("pause", |stop| async move {
        stop.run_until_cancelled(switch).await;
    });
    services.add("jobs", |stop| jobs.run(stop));
    services.add_on_replica("upload previews", |stop| preview.run(stop));
    services.add_on_replica("offline renders", |stop| offline_renders.run(stop));
    services.add_on_replica("carry comments", |stop| comments.run(stop));
    let (reader, handle) = (
        clip_metadata::Reader::new(core.originals.clone()),
        catalog.clone(),
    );
    services.add_on_replica("clip metadata", |stop| {
        leader_task::run(handle, reader, stop)
    });
    let grades = sidecar::grades::Reader::new(core.originals.clone());
    services.add_on_replica("grade files", |stop| {
        leader_task::run(catalog.clone(), grades, stop)
    });
    let checksums = sidecar::checksums::Service::new(catalog.clone(), core.originals.clone());
    services.add_on_replica("checksum files", |stop| checksums.run(stop));
    services.add_on_replica("audio sync", |stop| audio.run(stop));
    Ok(Render {
        runner,
        adoption,
        inspector,
        uploading,
        rendering: options.so_far,
    })
}

pub(crate) fn options(
    config: &Config,
    node: &config::Node,
    data_dir: &Path,
    share: Share,
    rest: watch::Receiver<Option<PauseReason>>,
) -> node_render::Options {
    let slots = node.slots.count(share.cores).max(1);
    let machine = Machine {
        cores: share.cores,
        memory_bytes: share.total_memory_bytes(),
        worker_memory_bytes: config.render.worker_memory.map(ByteSize::as_bytes),
    };
    let mut limits = node_render::sandbox::Limits::default();
    if let Some(bytes) = machine.worker_memory_bytes {
        limits.address_space_bytes = bytes;
    }
    if node_base::test_overrides::shares_machine() {
        // Outweighs the niceness that any task adds.
        limits.nice = -20;
    }
    node_render::Options {
        data_dir: data_dir.to_owned(),
        process: node_render::process::Options {
            program: PathBuf::from(binary_upgrade::OWN),
            registry: data_dir.join("gstreamer.registry"),
            enforcement: match config.render.sandbox {
                config::Sandbox::Strict => node_render::sandbox::Enforcement::Required,
                config::Sandbox::BestEffort => node_render::sandbox::Enforcement::BestEffort,
            },
            limits,
            spawner: node_render::process::Spawner::default(),
        },
        slots,
        allocator: node_render::Allocator::new(machine),
        disk_reserve_bytes: config.limits.disk_reserve.as_bytes(),
        stall: config.render.stall_timeout.into(),
        rest,
        yields: node.yields,
        hardware: config.render.hardware == config::Hardware::Auto,
        gpu_sizing: Sizing {
            ladder_sessions: ladder_sessions(config),
            slots: match config.render.gpu_slots {
                config::Slots::Auto => None,
                config::Slots::Count(count) => Some(count),
            },
            slots_by_memory: slots::left_for_gpus(slots, machine.memory_bytes),
        },
        status: node_status::Rendering::default(),
        keep_location: config.render.keep_location,
        early: uploading::Handle::none(),
        so_far: rendering::Handle::default(),
        handover: None,
        origin: None,
        transcripts: None,
        whisper: config.render.whisper().map(Path::to_owned),
    }
}

/// Number of encoder sessions that a full ladder needs on a GPU.
pub(crate) fn ladder_sessions(config: &Config) -> u16 {
    u16::try_from(config.render.ladder.len()).unwrap_or(u16::MAX)
}
