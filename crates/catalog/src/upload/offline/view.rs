//! Pure: the local view, which is a copy of the catalogue with the pending items inserted as
//! ordinary records. It is never stored or replicated.

use imbl::OrdSet;
use protocol::id::VideoId;

use super::{File, Item, Render};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::Stamp;
use crate::render::generation::{Stage, UnitState};

/// Ids that a view derives start at this log index, which no log reaches.
const FIRST_INDEX: u64 = 1 << 45;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct LocalView {
    waiting: OrdSet<VideoId>,
    /// Number of calls to [`Catalog::show`].
    steps: u64,
}

impl Item {
    /// Whether [`Catalog::show`] can update a view that shows `older`, instead of rebuilding it.
    pub fn continues(&self, older: &Self) -> bool {
        let (Self::File(new), Self::File(old)) = (self, older) else {
            return self == older;
        };
        let generation = |file: &File| file.render.as_ref().map(|render| render.generation);
        (new.upload, &new.filename, new.size_bytes, new.at)
            == (old.upload, &old.filename, old.size_bytes, old.at)
            && (new.by, new.token, new.key) == (old.by, old.token, old.key)
            && new.intake == old.intake
            && (old.location.is_none() || new.location == old.location)
            && (old.blob.is_none() || new.blob == old.blob)
            && (old.render.is_none() || generation(new) == generation(old))
    }
}

impl Catalog {
    /// Whether a video is shown from a pending item. Always false outside a local view.
    pub fn is_waiting_to_sync(&self, video: VideoId) -> bool {
        self.offline
            .view
            .as_ref()
            .is_some_and(|view| view.waiting.contains(&video))
    }

    /// The videos and card files that are shown from pending items, including unfinished uploads.
    pub fn waiting_to_sync(&self) -> impl Iterator<Item = &Video> {
        let waiting = self.offline.view.iter().flat_map(|view| &view.waiting);
        waiting.filter_map(|id| self.video(*id).map(AsRef::as_ref))
    }

    pub(crate) const fn is_local_view(&self) -> bool {
        self.offline.view.is_some()
    }

    /// Whether a view of this replica needs `item`, because the replica doesn't have all of it.
    pub fn lacks(&self, item: &Item) -> bool {
        let Item::File(file) = item else {
            return !self.has_imported(item);
        };
        match self.original(file.video).map(|video| video.blob) {
            // A removed project has no restriction left that would hide the video.
            None => !self.has_imported(item) && !self.was_restricted(file.project()),
            Some(None) => file.blob.is_some() && self.has_open_upload(file),
            Some(blob) => {
                blob == file.blob && file.render.is_some() && self.is_being_adopted(file.video)
            }
        }
    }

    /// Number of videos and card files.
    pub fn file_count(&self) -> usize {
        self.videos.len()
    }

    /// Inserts or updates `item`, which turns this catalogue into a local view. It checks no
    /// permissions or limits, and queues no jobs, webhook messages or audit log entries.
    pub fn show(&mut self, item: &Item) {
        let is_shown = item
            .as_file()
            .is_some_and(|file| self.is_waiting_to_sync(file.video));
        if !is_shown && !self.lacks(item) {
            return;
        }
        let view = self.offline.view.get_or_insert_default();
        view.steps += 1;
        view.waiting.extend(item.as_file().map(|file| file.video));
        let (_, at) = item.order();
        let stamp = Stamp::new(FIRST_INDEX + view.steps, at);
        let context = &mut Context::new(at, stamp, None);
        match item {
            Item::File(file) => self.show_file(context, file),
            Item::EmptyFile(empty) => self.put_on_card(context, None, None, &empty.location, None),
            Item::CardReport(report) => {
                self.apply_report(&report.location, report.location.expected);
            }
            // A rejection means that the code is already invalid.
            Item::UsedCode(used) => drop(self.use_code(used.code)),
            Item::Manifest(manifest) => self.merge_manifest(&manifest.part, manifest.at),
            Item::SignIn(sign_in) => self.add_session(context, sign_in),
            Item::Proxy(proxy) => drop(self.insert_proxy(context, proxy)),
        }
    }

    fn show_file(&mut self, context: &mut Context, file: &File) {
        let id = file.video;
        if self.original(id).is_none() {
            self.open_file(context, file, file.key.filter(|_| file.blob.is_none()));
        }
        if let Some(location) = &file.location {
            self.put_on_card(context, None, Some(id), location, Some(file.at));
        }
        let Some(blob) = file.blob else { return };
        if let Ok(video) = self.video_or_refuse(id)
            && video.blob.is_none()
        {
            self.record_arrival(id, blob);
            self.store_original(context, video, blob, Vec::new());
        }
        for job in self.job_ids_of_video(id) {
            self.remove_job(context, job);
        }
        let Ok(mut video) = self.video_or_refuse(id) else {
            return;
        };
        video.copies.clone_from(&file.copies);
        video.copies.sort_unstable();
        if video.is_media() {
            video.failure = file.failure.clone().map(Box::new);
            if let Some(render) = &file.render {
                self.show_render(context, file, render, &mut video);
            }
        }
        self.put_video(context, video);
    }

    fn show_render(
        &mut self,
        context: &mut Context,
        file: &File,
        render: &Render,
        video: &mut Video,
    ) {
        let Ok(mut generation) = render.plan() else {
            return;
        };
        generation.rendered_offline_on = Some(file.node);
        for (&unit, &totals) in &render.finished {
            if generation.units.contains_key(&unit) {
                let state = UnitState::Published { totals };
                generation.units.insert(unit, state);
            }
        }
        let is_ready = render.is_complete && generation.is_whole();
        if is_ready {
            generation.stage = Stage::Published;
        }
        video.probe = Some(render.probe.clone());
        video.published = is_ready.then_some(generation.id);
        video.building = (!is_ready).then_some(generation.id);
        self.put_generation(context, generation);
    }
}
