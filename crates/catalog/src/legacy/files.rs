//! Pure: rendered files below format level 7, and their migration.
//!
//! There, a file has no stored specification and only one reference. Its inputs are resolved when a
//! job starts, `apply` plans its pieces, and some commands render proxies again.

use std::collections::BTreeSet;

use protocol::file::Spec;
use protocol::id::{BlobHash, GenerationId, ProxyId, VideoId};
use protocol::media::FrameRange;
use protocol::preset::{EditCodec, Preset};
use protocol::time::Timestamp;

use crate::Catalog;
use crate::context::Context;
use crate::editing::file::{Choice, File, Files, Reference, Status};
use crate::editing::stringout::timeline::hash;
use crate::library::video::Video;
use crate::render::generation::{Generation, Stage};
use crate::render::job::State;
use crate::render::plan::file::Tuning;
use crate::sequence::switch::Change;

/// The figures with which `apply` plans the pieces of a file.
pub(crate) const TUNING: Tuning = Tuning {
    machines_min: 2,
    long_ms: 60_000,
    long_pixels: 1920 * 1080 * 25 * 60,
    delay_max_percent: 20,
    proxy_percent: 100,
    decoding_percent: 30,
    slow_decoding_percent: 100,
};

/// The IDs to leave for the review files of one video.
const IDS_PER_VIDEO: u16 = 256;

impl Catalog {
    /// The specification of a file that has none stored: its inputs as they are now, with the
    /// burn-ins that its proxy has recorded.
    pub(crate) fn unstored_spec(&self, file: &Generation) -> Option<Spec> {
        let (video, reference) = (self.video(file.video)?, self.references_to(file.id).next());
        let choice = match file.pull.as_deref() {
            Some(pull) => Choice::of_pull(*file.pieces.first()?, pull.preset.as_ref()),
            None => self.choice_of(reference?)?.1,
        };
        let choice = Choice {
            counts_as_original: file.counts_as_original,
            ..choice
        };

        let mut spec = self.resolve(video, &choice, file.created_at);
        if let Some(Reference::Proxy(id)) = reference {
            (spec.values, spec.transcript) = self.proxy(id)?.burn_ins();
        }
        Some(spec)
    }

    pub(crate) fn unstored_pull_key(
        &self,
        video: &Video,
        frames: FrameRange,
        preset: Option<&Preset>,
    ) -> Option<BlobHash> {
        let key = || hash(&(video.id, self.pull_fingerprint(video, preset), frames));
        (!self.level.stores_specs()).then(key)
    }

    pub(crate) fn split_in_apply(&mut self, context: &mut Context, file: GenerationId) {
        if self.level.renders_files_in_pieces()
            && !self.level.stores_specs()
            && let Some(plan) = self.plan_split(file, &|_| true, &BTreeSet::new())
        {
            self.queue_pieces(context, plan);
        }
    }

    /// Renders the video's proxies again whose preset is affected by a change.
    pub(crate) fn rerender_proxies(
        &mut self,
        context: &mut Context,
        video: VideoId,
        is_affected: fn(&Preset) -> bool,
    ) {
        for id in self.proxies_to_rerender(video, is_affected) {
            let reference = Reference::Proxy(id);
            self.render_file(context, reference, self.automatic_priority(reference));
        }
    }

    /// Renders the review files again that have the default audio of `id`.
    pub(crate) fn rerender_review_files(&mut self, context: &mut Context, id: VideoId) {
        self.rerender_proxies(context, id, |preset| preset.codec.is_review());
        for video in self.videos_synced_to(id).collect::<Vec<_>>() {
            if context.can_derive(IDS_PER_VIDEO) {
                self.rerender_proxies(context, video, |preset| {
                    preset.codec.is_review() && preset.synced_audio
                });
            }
        }
    }

    /// Replaces the proxies of a recording that has other parts.
    pub(crate) fn recreate_proxies(&mut self, context: &mut Context, video: VideoId) {
        for id in self.proxies_to_rerender(video, |_| true) {
            if let Some(old) = self.proxy(id).cloned() {
                // The proxy exists, and its preset suited a file of the same format.
                drop(self.delete_proxy(context, id));
                let new = context.proxy_id();
                drop(self.queue_proxy(context, new, video, &old.preset, old.rule));
            }
        }
    }

    /// Renders the files of a sequence again, which is about to have `frames` frames.
    pub(crate) fn rerender_sequence_files(
        &mut self,
        context: &mut Context,
        video: VideoId,
        change: &Change<'_>,
        frames: u64,
    ) {
        for old in self.subclips_of_video(video).cloned().collect::<Vec<_>>() {
            let shifted = change.shift(old.frames);
            let is_unfinished = shifted == old.frames && old.rendered.is_none();
            if change.keeps(old.frames)
                || (is_unfinished && self.defer_file(context, old.rendering))
            {
                continue;
            }

            let mut subclip = old.with_files(Files::default());
            subclip.frames = shifted;
            self.put_subclip(context, subclip);
            self.release_files(context, &old.files());
            if old.files().newest().is_some() && self.render_subclip(context, old.id).is_ok() {
                self.defer_file(context, self.files_of(Reference::Subclip(old.id)).rendering);
            }
        }
        if change.keeps_all() {
            return;
        }

        for id in self.proxies_to_rerender(video, |_| true) {
            let reference = Reference::Proxy(id);
            let rendering = self.files_of(reference).rendering;
            let queued = rendering.and_then(|id| self.generation(id)?.pieces.first());
            if queued.map(|it| it.end) == Some(frames) && self.defer_file(context, rendering) {
                continue;
            }

            if let Some((_, mut choice)) = self.choice_of(reference) {
                choice.frames.end = frames;
                let priority = self.automatic_priority(reference);
                self.render_choice(context, reference, (video, &choice), priority);
                self.defer_file(context, self.files_of(reference).rendering);
            }
        }
    }

    pub(super) fn store_all_specs(&mut self, context: &mut Context) {
        let files = self.generations().map(|generation| generation.id).collect();
        self.store_specs(context, files);
    }

    /// Gives those of `files` that are from an earlier format level the specification that they would
    /// have now, so that nothing replaces them. Marks the ones that may not match it.
    pub(crate) fn store_specs(&mut self, context: &mut Context, mut files: Vec<GenerationId>) {
        files.retain(|id| {
            self.generation(*id).is_some_and(|it| {
                let is_file = it.is_of_subclip() || it.is_of_proxy();
                let lacks_spec = it.file.is_none() && self.level.stores_specs();
                is_file && lacks_spec && it.stage != Stage::Retired
            })
        });

        for id in files {
            self.restart_pieces(context, id);
            if let Ok(mut generation) = self.generation_or_refuse(id) {
                generation.file = self.migrated(&generation).map(Box::new);
                self.load_generation(generation);
            }
        }
    }

    /// Discards the pieces of an unfinished file, because they have another format.
    fn restart_pieces(&mut self, context: &mut Context, file: GenerationId) {
        let join = self.job_of_file(file).filter(|job| job.join.is_some());
        let Some(mut job) = join.map(|job| (**job).clone()) else {
            return;
        };

        self.discard_pieces(context, file);
        if matches!(job.state, State::Running { .. }) {
            job.join = None;
            job.wait(context.at);
            self.put_job(context, job);
        }
    }

    fn migrated(&self, file: &Generation) -> Option<File> {
        let (recorded, video) = (self.unstored_spec(file)?, self.video(file.video)?);
        let spec = self.spec_now(&recorded)?;

        let reference = self.references_to(file.id).next();
        let wanted = reference.and_then(|reference| self.choice_of(reference));
        let is_misfiled =
            wanted.is_some_and(|it| it.1.counts_as_original != file.counts_as_original);
        let is_superseded = reference.is_some_and(|it| self.files_of(it).newest() != Some(file.id));
        let has_started = self.status_of_file(file) != Status::Queued;
        let is_doubtful = spec != recorded || is_superseded || self.may_differ(file, video, &spec);

        Some(File {
            is_unverified: is_misfiled || (has_started && is_doubtful),
            is_one_job: false,
            spec,
        })
    }

    /// Whether 0.4.0 rendered `file` wrongly, or an input may have changed without it being rendered
    /// again.
    fn may_differ(&self, file: &Generation, video: &Video, spec: &Spec) -> bool {
        let preset = spec.preset();
        // A video without a LUT may have had one when the file was rendered.
        let follows_lut = preset.is_some_and(|it| it.colour_transform);
        let is_wrong = spec.keeps_metadata
            || spec.lut.is_some()
            || follows_lut
            || preset.is_some_and(|it| {
                it.codec == EditCodec::DnxhrHqx || had_other_transfer(video, it.codec)
            });

        // Proxies followed their grade and their audio, but the files of subclips didn't.
        let has_audio_match = self.audio_matches_of(video.id).next().is_some();
        let has_other_inputs =
            spec.name.is_some() || (!spec.is_proxy && (spec.grade.is_some() || has_audio_match));

        // Rendering a video again can correct its probe result. A sequence's files followed that.
        let ladder = video.building.or(video.published);
        let ladder = ladder.and_then(|id| self.generation(id));
        let rendered_at = ladder.filter(|_| video.sequence.is_none());
        let modified_ms = video.in_place.as_ref().map(|it| it.modified_ns / 1_000_000);
        let has_other_source = rendered_at.is_some_and(|it| it.created_at > file.created_at)
            || modified_ms.is_some_and(|ms| Timestamp::from_millis(ms) > file.created_at);

        is_wrong || has_other_inputs || has_other_source
    }

    fn proxies_to_rerender(&self, video: VideoId, filter: fn(&Preset) -> bool) -> Vec<ProxyId> {
        let is_probed = self.video(video).is_some_and(|it| it.probe.is_some());
        self.proxies_of_video(video)
            .filter(|proxy| is_probed && !self.level.stores_specs() && filter(&proxy.preset))
            .map(|proxy| proxy.id)
            .collect()
    }
}

/// Whether 0.4.0 tagged a file of `video` with another transfer function than its frames have. The
/// code points are those of ITU-T H.273.
fn had_other_transfer(video: &Video, codec: EditCodec) -> bool {
    let transfer = video.probe.as_deref().map(|it| it.video.colour.transfer);
    if codec.is_review() {
        // Only an image sequence kept another SDR curve than that of BT.709, such as sRGB.
        return video.sequence().is_none() && matches!(transfer, Some(4 | 5 | 7..=10 | 13));
    }

    // An unspecified curve, with or without a gamma, and SMPTE ST 428 became BT.709.
    matches!(transfer, Some(0 | 17))
}
