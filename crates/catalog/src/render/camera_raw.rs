//! Pure: falls back to the camera's proxy for raw and other files that nodes can't decode.

use std::sync::Arc;

use protocol::failure::{Failure, FailureCode};
use protocol::id::VideoId;
use protocol::upload::card;

use super::job::{Job, Kind};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::upload::card::Slot;

/// Failure codes which mean that a file can't be decoded, so retrying won't help.
const UNDECODABLE: [FailureCode; 4] = [
    FailureCode::NotMedia,
    FailureCode::Undecodable,
    FailureCode::UnsupportedCodec,
    FailureCode::UnsupportedContainer,
];

impl Catalog {
    /// The file from which a video is rendered: either its own original or its camera proxy.
    pub fn footage<'a>(&'a self, video: &'a Video) -> &'a Video {
        let proxy = video.shown_from.and_then(|id| self.videos.get(&id));
        proxy.map_or(video, AsRef::as_ref)
    }

    /// If `video` is the camera proxy of a raw file, returns that file and its path on the card.
    pub fn raw_original_of(&self, video: &Video) -> Option<(&Slot, &Arc<Video>)> {
        let mut clips = video.slots.iter().flat_map(|slot| self.clips_of(slot));
        clips.find(|(slot, clip)| !clip.is_media() && card::is_raw(&slot.path))
    }

    /// The files that the camera recorded for `video`, in order. Unlike [`Self::sources`], they
    /// never include a camera proxy.
    pub fn camera_files<'a>(&'a self, video: &'a Video) -> Vec<&'a Video> {
        let parts = video.span().parts.iter().filter_map(|id| self.video(*id));
        let continuations = video.slots.first().into_iter().flat_map(|clip| {
            let folder = clip.path.rsplit_once('/').map_or("", |(folder, _)| folder);
            self.files_from(clip, vec![folder.to_owned()])
                .filter(|(slot, _)| card::is_continuation_of(&slot.path, &clip.path))
                .map(|(_, file)| file)
        });

        let mut files = vec![video];
        if video.span().parts.is_empty() && card::is_raw(&video.filename) {
            files.extend(continuations.map(AsRef::as_ref));
        }
        files.extend(parts.map(AsRef::as_ref));
        files
    }

    /// Whether `path` is the first file of a raw clip that the nodes have a decoder for.
    pub(crate) fn decodes_raw(&self, path: &str) -> bool {
        let mut formats = self.settings.raw.iter();
        let ending = path.rsplit_once('.').map_or("", |(_, ending)| ending);
        formats.any(|format| format.eq_ignore_ascii_case(ending))
            && !card::is_continuation_file(path)
    }

    /// Whether a raw clip has a camera proxy to render from.
    pub(crate) fn has_proxy(&self, clip: &Slot) -> bool {
        self.proxy_of(clip).is_some()
    }

    /// Switches a video to its camera proxy, if it has one and `failure` says that the original
    /// can't be decoded. Returns whether it did.
    pub(crate) fn fall_back_to_camera_proxy(
        &mut self,
        context: &mut Context,
        id: VideoId,
        failure: &Failure,
    ) -> bool {
        let is_undecodable = UNDECODABLE.contains(&failure.code)
            || (failure.code == FailureCode::MissingPlugin
                && self.level.uses_proxy_without_element());
        let found = self
            .videos
            .get(&id)
            .filter(|video| video.probe.is_none() && is_undecodable);
        let Some(found) = found else { return false };
        // A card's files can be in several projects.
        let is_allowed = |proxy: &VideoId| {
            !self.level.keeps_files_with_video()
                || self
                    .video(*proxy)
                    .is_some_and(|file| file.project == found.project)
        };
        let proxy = found
            .slots
            .iter()
            .find_map(|slot| self.proxy_of(slot).filter(is_allowed));
        let is_tried = |proxy: &VideoId| found.shown_from == Some(*proxy);
        let Some(proxy) = proxy.filter(|it| !is_tried(it) && !self.needs_approval(*it, id)) else {
            return false;
        };
        let mut video = (**found).clone();
        video.shown_from = Some(proxy);
        video.failure = None;
        for job in self.job_ids_of_video(id) {
            self.remove_job(context, job);
        }
        self.put_video(context, video);
        let job = context.job_id();
        self.put_job(context, Job::new(job, id, Kind::Probe, context.at));
        true
    }

    /// If the newly uploaded file is a camera proxy, starts rendering the raw clips that it belongs
    /// to from that proxy.
    pub(crate) fn proxy_arrived(&mut self, context: &mut Context, proxy: VideoId) {
        if !self.level.imports_audio_and_raw() {
            return;
        }
        let Some(proxy) = self.videos.get(&proxy).filter(|proxy| !proxy.is_media()) else {
            return;
        };
        let clips = proxy.slots.iter().flat_map(|slot| self.clips_of(slot));
        let clips: Vec<Video> = clips.map(|(_, clip)| (**clip).clone()).collect();
        for clip in clips {
            if let Some(failure) = &clip.failure {
                self.fall_back_to_camera_proxy(context, clip.id, failure);
            } else if !clip.is_media() {
                self.reclassify_file(context, clip);
            }
        }
    }

    /// The camera proxy of `clip`, once it is completely uploaded.
    fn proxy_of(&self, clip: &Slot) -> Option<VideoId> {
        let files = self.files_from(clip, card::proxy_path_prefixes(&clip.path));
        let mut proxies = files.filter(|(slot, file)| {
            !file.is_media() && file.blob.is_some() && card::is_proxy_of(&slot.path, &clip.path)
        });
        proxies.next().map(|(_, proxy)| proxy.id)
    }

    /// The clips for which `proxy` is the camera proxy.
    pub(crate) fn clips_of(&self, proxy: &Slot) -> impl Iterator<Item = (&Slot, &Arc<Video>)> {
        let path = proxy.path.clone();
        self.files_from(proxy, card::clip_path_prefixes(&proxy.path))
            .filter(move |(slot, _)| card::is_proxy_of(&path, &slot.path))
    }

    /// The files on the same card as `slot` whose paths start with one of the given prefixes.
    fn files_from(
        &self,
        slot: &Slot,
        begins: Vec<String>,
    ) -> impl Iterator<Item = (&Slot, &Arc<Video>)> {
        let card = slot.card;
        begins.into_iter().flat_map(move |begin| {
            let first = Slot {
                card,
                path: begin.clone(),
            };
            let slots = self.index.videos.by_slot.range(first..);
            slots
                .take_while(move |(slot, _)| slot.card == card && slot.path.starts_with(&begin))
                .filter_map(|(slot, id)| Some((slot, self.videos.get(id)?)))
        })
    }
}
