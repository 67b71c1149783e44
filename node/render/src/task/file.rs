//! Pure: builds the task that renders a file, or a piece of one, from the file's specification.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::Catalog;
use catalog::render::job::Job;
use media::interchange::reel;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::file::{CopyMode, LutSource, Output, Spec};
use protocol::id::GenerationId;
use protocol::job::Unit;
use protocol::preset::{Lut, Preset};
use protocol::worker::{FileTask, Step};

use super::{Resources, missing, no_encoder, recording};
use crate::colour_transform;

/// Builds the task for `unit` of `generation`, which is a file or has the pieces of one.
pub(crate) fn task(
    catalog: &Catalog,
    generation: GenerationId,
    unit: Unit,
    resources: &Resources,
) -> Result<FileTask, Failure> {
    let spec = catalog.spec_of(generation);
    let spec = spec.ok_or_else(|| missing("its file"))?.into_owned();
    let video = catalog.video(spec.video);
    let video = video.ok_or_else(|| missing("its video"))?;
    let probe = video.probe.as_deref();
    let probe = probe.ok_or_else(|| missing("its probe result"))?;

    worker::jobs::file::check(probe, &spec.output)?;
    if let Output::H264 | Output::Copy(CopyMode::Smart | CopyMode::Original) = spec.output {
        resources.encoder.ok_or_else(no_encoder)?;
    }

    let size_bytes = match video.sequence() {
        Some(_) => video.media_bytes(),
        None => catalog.size_of_sources(video),
    };
    let logo = spec.preset().and_then(Preset::logo_image);
    let logo = logo.map(|hash| catalog.logo(hash).ok_or_else(|| missing("its logo")));
    let step = step(catalog, generation, unit)?;
    let synced = spec.audio.recording.first();
    let synced = synced.filter(|_| !matches!(step, Step::Video(_)));
    let synced = synced.map(|id| recording(catalog, *id, spec.audio.start_ns));

    let mut task = FileTask {
        lut: lut(catalog, &spec)?,
        logo: logo.transpose()?.map(|png| png.to_vec()),
        recording: synced.transpose()?,
        step,
        threads: resources.budget.threads,
        ..FileTask::new(spec, probe.clone(), size_bytes)
    };

    // The reel is in the timecode track.
    if task.spec.keeps_metadata && task.probe.reel.is_none() && task.start_timecode().is_some() {
        let reel = task.spec.name.as_deref().map(reel::for_copy);
        task.probe.reel = reel.filter(|reel| !reel.is_empty());
    }
    Ok(task)
}

/// Checks that this node can run `task`, which was built for `job`.
pub(super) fn check_runnable(catalog: &Catalog, job: &Job, task: &FileTask) -> Result<(), Failure> {
    if !catalog.has_inputs_of(job) {
        return Err(Failure::new(
            FailureClass::Resource,
            FailureCode::JobIncomplete,
            "The job cannot run because its video has changed since the file was requested.",
            "",
        ));
    }

    // Such a node gives its pieces other pixels, and would request ours again until its join fails.
    if task.step != Step::Whole && !catalog.level().stores_specs() {
        return Err(one_job(
            "the cluster can have nodes of the previous release",
        ));
    }
    Ok(())
}

/// The failure that makes the catalogue discard the pieces of a file, and render it as one job.
pub(crate) fn one_job(reason: &str) -> Failure {
    let message = format!("The file is rendered as one job, because {reason}.");
    Failure::new(FailureClass::Input, FailureCode::IndexMismatch, message, "")
}

fn step(catalog: &Catalog, generation: GenerationId, unit: Unit) -> Result<Step, Failure> {
    Ok(match unit {
        Unit::FilePiece(number) => {
            let pieces = catalog.generation(generation);
            let frames = pieces.and_then(|it| it.pieces.get(number as usize));
            Step::Video(*frames.ok_or_else(|| missing("its piece"))?)
        }
        Unit::FileAudio => Step::Audio,
        _ if catalog.pieces_of(generation).is_some() => Step::Join,
        _ => Step::Whole,
    })
}

fn lut(catalog: &Catalog, spec: &Spec) -> Result<Option<Lut>, Failure> {
    let lut = match &spec.lut {
        Some(LutSource::Uploaded(hash)) => catalog.lut(*hash).map(AsRef::as_ref),
        Some(LutSource::Curve(name)) => colour_transform::of_curve(name),
        None => return Ok(spec.grade.map(|_| Lut::identity())),
    };
    lut.cloned().map(Some).ok_or_else(|| missing("its LUT"))
}

#[cfg(test)]
mod tests {
    use catalog::render::budget::Budget;
    use protocol::format_level::FormatLevel;
    use protocol::id::NodeId;
    use testkit::commands;
    use testkit::probe::{ProbeBuilder, stereo_track};
    use testkit::world::{self, World, at_ms, proxy_id, video_id};

    use super::*;
    use crate::task::AttemptTask;

    /// Two nodes, and a queued proxy of a video of ten minutes.
    fn with_long_proxy(level: FormatLevel) -> World {
        let mut world = World::at_level(level);
        for node in [1, 2] {
            let node = testkit::cluster::render_node(NodeId(node));
            world
                .apply(at_ms(0), commands::announce(node))
                .reply
                .unwrap();
        }

        let probe = ProbeBuilder::new(1920, 1080, 15_000).random_access(true);
        let probe = probe.audio(stereo_track("aac", 600_000_000_000)).build();
        world::add(&mut world, 1, "interview.mp4", 0);
        world::complete(&mut world, 1);
        world::finish_probe(&mut world, 1, probe);

        let create = commands::create_proxy(proxy_id(1), video_id(1), "prores-proxy");
        world.apply(at_ms(0), create).reply.unwrap();
        world.lead_files(at_ms(0));
        world
    }

    /// The task of each job of the proxy, starting with its own.
    fn tasks(catalog: &Catalog) -> Vec<Result<FileTask, Failure>> {
        let file = catalog.jobs().find_map(|job| catalog.file_of_job(job));
        let resources = Resources::with_x264(Budget::SMALLEST);

        let task = |job: &Job| {
            let attempt = AttemptTask::to_run(catalog, job, &resources)?;
            Ok(attempt.task.as_file().unwrap().clone())
        };
        catalog
            .jobs_of_file(file.unwrap())
            .map(|job| task(job))
            .collect()
    }

    #[test]
    fn the_pieces_and_the_join_of_a_file_have_one_specification() {
        let world = with_long_proxy(FormatLevel::NEWEST);

        let tasks: Vec<_> = tasks(&world.catalog)
            .into_iter()
            .map(Result::unwrap)
            .collect();

        let (join, pieces) = tasks.split_first().unwrap();
        assert_eq!(join.step, Step::Join);
        assert!(pieces.iter().all(|piece| piece.spec == join.spec));
        let (audio, video): (Vec<_>, Vec<_>) = pieces.iter().partition(|it| it.step == Step::Audio);
        assert_eq!(audio.len(), 1);
        assert_eq!(
            video.iter().map(|it| it.frames().len()).sum::<u64>(),
            15_000
        );
    }

    #[test]
    fn beside_the_previous_release_a_file_becomes_one_job() {
        let mut world = with_long_proxy(FormatLevel::PREVIOUS);
        let refused = tasks(&world.catalog);
        assert!(refused.len() > 2 && refused.iter().all(Result::is_err));

        let catalog = &world.catalog;
        let is_piece =
            |job: &&std::sync::Arc<Job>| catalog.file_of_job(job).is_some() && job.join.is_none();
        let (job, node) = (catalog.jobs().find(is_piece).unwrap().id, NodeId(1));
        let assign = catalog::command::AssignJob::new(job, node, at_ms(15_000));
        let fail = commands::fail_job(job, 1, node, refused[1].clone().unwrap_err());
        for command in [catalog::Command::AssignJob(assign), fail] {
            world.apply(at_ms(0), command).reply.unwrap();
        }

        let steps = tasks(&world.catalog)
            .into_iter()
            .map(|task| task.unwrap().step);
        assert_eq!(steps.collect::<Vec<_>>(), [Step::Whole]);
    }
}
