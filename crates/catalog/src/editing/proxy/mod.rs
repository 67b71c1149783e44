//! Pure: edit proxies and their presets.
//!
//! A proxy stores a copy of its preset, so later changes to the preset do not affect it.

mod overlays;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use imbl::OrdMap;
use protocol::Record;
use protocol::failure::Failure;
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, GenerationId, NodeId, ProxyId, RuleId, VideoId};
use protocol::job::{Priority, Unit};
use protocol::preset::template::Values;
use protocol::preset::{Lut, LutPart, PRESETS_MAX, Preset};
use protocol::time::Timestamp;

use super::file::{Reference, Status};
use super::lut::Luts;
use crate::Catalog;
use crate::access::users::Project;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::persistent::{Map, differing};
use crate::rejection::Reason;
use crate::render::generation::{Generation, UnitState};
use crate::render::job::Job;

/// An edit proxy.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Proxy {
    pub id: ProxyId,
    pub video: VideoId,
    /// The preset as it was when the proxy was requested.
    pub preset: Preset,
    pub created_at: Timestamp,
    /// The generation that is being rendered for its file.
    pub rendering: Option<GenerationId>,
    /// The generation with its finished file.
    pub rendered: Option<GenerationId>,
    /// Why the file could not be rendered; cleared by a retry.
    pub failure: Option<Failure>,
    /// The rule that created the proxy, if any.
    #[since(2)]
    pub rule: Option<RuleId>,
    /// The burn-ins of its newest file. [`Self::burn_ins`] reads them.
    #[since(3)]
    pub values: Values,
}

/// Changes to edit proxies, presets and LUTs. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum ProxyCommand {
    /// Makes an edit proxy of a video.
    Create(CreateProxy) = 0,
    /// Deletes an edit proxy. Its file is later deleted from the origin.
    Delete {
        proxy: ProxyId,
    } = 1,
    /// Saves a preset under its name; `apply` assigns the version.
    SavePreset {
        preset: Preset,
    } = 2,
    DeletePreset {
        name: String,
    } = 3,
    SaveLut {
        lut: Box<Lut>,
    } = 4,
    /// Deletes a LUT that no preset uses.
    DeleteLut {
        lut: BlobHash,
    } = 5,
    /// Saves a part of a LUT that is too large for one command.
    #[since(2)]
    SaveLutPart(LutPart) = 6,
    /// Saves a preset, and the PNG file of its logo.
    #[since(3)]
    SavePresetWithLogo(Preset, Vec<u8>) = 7,
    /// Changes the displayed name of a LUT, but not its hash.
    #[since(4)]
    RenameLut {
        lut: BlobHash,
        name: String,
    } = 8,
    /// Renders the file of a proxy again, if it is outdated or has failed.
    #[since(7)]
    Render {
        proxy: ProxyId,
    } = 9,
}

/// Makes an edit proxy of a video.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CreateProxy {
    pub proxy: ProxyId,
    pub video: VideoId,
    /// Name of a preset.
    pub preset: String,
}

/// One record of a snapshot. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum ProxyRecord {
    Proxy(Proxy) = 0,
    Preset(Preset) = 1,
    Lut(Lut) = 2,
    /// A part of a LUT. If the LUT is incomplete, the timestamp is the arrival of its newest part.
    #[since(2)]
    LutPart(Timestamp, LutPart) = 3,
    /// The PNG file of a logo.
    #[since(3)]
    Logo(Vec<u8>) = 4,
    /// The name of a LUT that was renamed.
    #[since(4)]
    LutName(BlobHash, String) = 5,
}

/// Edit proxies, presets and LUTs with their indexes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ProxyTables {
    proxies: OrdMap<ProxyId, Arc<Proxy>>,
    /// Saved presets by name.
    presets: BTreeMap<String, Preset>,
    pub(crate) luts: Luts,
    /// PNG files by their hash.
    logos: BTreeMap<BlobHash, Arc<[u8]>>,
    /// The edit proxies of each video, oldest first.
    by_video: Map<VideoId, BTreeSet<(Timestamp, ProxyId)>>,
}

impl ProxyTables {
    /// The videos whose edit proxies differ in `after`.
    pub(crate) fn changed_videos(&self, after: &Self) -> Vec<VideoId> {
        let proxies = differing(&self.proxies, &after.proxies).into_iter();
        proxies.map(|(_, proxy)| proxy.video).collect()
    }

    /// Updates the index when a proxy is replaced by `new` or removed.
    fn updated(&mut self, id: ProxyId, new: Option<Proxy>) -> Option<Arc<Proxy>> {
        let old = self.proxies.remove(&id);
        if let Some(old) = &old
            && let Some(set) = self.by_video.get_mut(&old.video)
        {
            set.remove(&(old.created_at, id));
            if set.is_empty() {
                self.by_video.remove(&old.video);
            }
        }
        if let Some(new) = new {
            let set = self.by_video.entry(new.video).or_default();
            set.insert((new.created_at, id));
            self.proxies.insert(id, Arc::new(new));
        }
        old
    }

    pub(crate) fn load(&mut self, record: ProxyRecord) {
        match record {
            ProxyRecord::Proxy(proxy) => {
                self.updated(proxy.id, Some(proxy));
            }
            ProxyRecord::Preset(preset) => {
                self.presets.insert(preset.name.clone(), preset);
            }
            ProxyRecord::Logo(png) => {
                self.logos.insert(BlobHash::of(&png), png.into());
            }
            ProxyRecord::Lut(lut) => self.luts.load(lut),
            ProxyRecord::LutName(lut, name) => self.luts.rename(lut, name),
            ProxyRecord::LutPart(at, part) => {
                self.luts.load_part(at, part);
            }
        }
    }

    pub(crate) fn records(&self, level: FormatLevel) -> impl Iterator<Item = ProxyRecord> {
        let proxies = self.proxies.values();
        let proxies = proxies.map(|proxy| ProxyRecord::Proxy((**proxy).clone()));
        let presets = self.presets.values().cloned().map(ProxyRecord::Preset);
        let logos = self
            .logos
            .values()
            .map(|png| ProxyRecord::Logo(png.to_vec()));
        proxies
            .chain(presets)
            .chain(logos)
            .chain(self.luts.records(level))
    }
}

impl Catalog {
    pub fn proxy(&self, id: ProxyId) -> Option<&Arc<Proxy>> {
        self.proxy_tables.proxies.get(&id)
    }

    pub fn proxies(&self) -> impl Iterator<Item = &Arc<Proxy>> {
        self.proxy_tables.proxies.values()
    }

    /// The edit proxies of one video, oldest first.
    pub fn proxies_of_video(&self, video: VideoId) -> impl Iterator<Item = &Arc<Proxy>> {
        let set = self.proxy_tables.by_video.get(&video);
        set.into_iter()
            .flatten()
            .filter_map(|(_, id)| self.proxy_tables.proxies.get(id))
    }

    /// Whether the video has a later proxy from the same rule, or with the same preset.
    pub fn has_successor(&self, proxy: &Proxy) -> bool {
        let proxies = self.proxies_of_video(proxy.video);
        let mut later = proxies.skip_while(|other| other.id != proxy.id).skip(1);
        later.any(|other| {
            other.preset.name == proxy.preset.name
                || (other.rule.is_some() && other.rule == proxy.rule)
        })
    }

    /// The proxies whose next file `job` works on.
    pub(crate) fn proxies_of_job(&self, job: &Job) -> impl Iterator<Item = &Arc<Proxy>> {
        let file = self.file_of_job(job);
        let proxies = self.proxies_of_video(job.video);
        proxies.filter(move |proxy| file.is_some() && proxy.rendering == file)
    }

    pub(crate) fn videos_with_proxies(&self) -> impl Iterator<Item = VideoId> {
        self.proxy_tables.by_video.keys().copied()
    }

    /// The proxy that a request for `preset` reuses. Its file may be outdated or have failed.
    pub fn proxy_with(&self, video: VideoId, preset: &Preset) -> Option<&Arc<Proxy>> {
        let all = || self.proxies_of_video(video);
        let is_reusable = |it: &&Arc<Proxy>| it.preset == *preset && self.level.stores_specs();
        let current = all().find(|proxy| self.is_proxy_current(proxy, preset));
        current.or_else(|| all().filter(is_reusable).last())
    }

    /// Whether `proxy` has `preset`, and its newest file is neither outdated nor failed.
    pub fn is_proxy_current(&self, proxy: &Proxy, preset: &Preset) -> bool {
        proxy.preset == *preset && !self.needs_render(Reference::Proxy(proxy.id))
    }

    /// The generation with the file that users can download.
    pub fn file_of_proxy(&self, proxy: &Proxy) -> Option<&Arc<Generation>> {
        let published = proxy.rendered.and_then(|id| self.generation(id));
        published.or_else(|| self.offline_file(proxy))
    }

    /// The generation whose file is finished but not in the origin yet, and the node that has it.
    pub fn unpublished_file(&self, proxy: &Proxy) -> Option<(&Arc<Generation>, NodeId)> {
        let file = self.generation(proxy.rendering?)?;
        match file.units.get(&Unit::Proxy)? {
            UnitState::Rendered { node, .. } => Some((file, *node)),
            UnitState::Pending | UnitState::Published { .. } => None,
        }
    }

    /// A file that a disconnected node has rendered. That node serves it until it is in the origin,
    /// which can take days.
    fn offline_file(&self, proxy: &Proxy) -> Option<&Arc<Generation>> {
        let (file, node) = self.unpublished_file(proxy)?;
        (file.rendered_offline_on == Some(node)).then_some(file)
    }

    pub fn status_of_proxy(&self, proxy: &Proxy) -> Status {
        match self.offline_file(proxy) {
            Some(_) => Status::Ready,
            None => self.status_of_files(&proxy.files()),
        }
    }

    /// The priority of a file that `reference` gets without a request.
    pub(crate) fn automatic_priority(&self, reference: Reference) -> Priority {
        let rule = match reference {
            Reference::Proxy(id) => self.proxy(id).and_then(|proxy| proxy.rule),
            Reference::Subclip(_) => None,
        };
        let of_rule = |id| self.rule(id).map_or(Priority::Low, |rule| rule.priority);
        rule.map(of_rule).unwrap_or_default()
    }

    /// The saved or built-in preset called `name`.
    pub fn preset(&self, name: &str) -> Option<Preset> {
        let saved = self.proxy_tables.presets.get(name).cloned();
        saved.or_else(|| self.built_in_presets().find(|preset| preset.name == name))
    }

    /// Whether the preset called `name` was saved, as opposed to built in.
    pub fn is_preset_saved(&self, name: &str) -> bool {
        self.proxy_tables.presets.contains_key(name)
    }

    /// The built-in presets at the cluster's format level, except those that a saved one replaces.
    fn built_in_presets(&self) -> impl Iterator<Item = Preset> {
        let review = self.level.has_review_files().then(Preset::built_in_review);
        let master = self.level.has_master_codecs().then(Preset::built_in_master);
        let all = Preset::built_in()
            .into_iter()
            .chain(review.into_iter().flatten())
            .chain(master.into_iter().flatten());
        all.filter(|preset| !self.is_preset_saved(&preset.name))
    }

    /// All presets, sorted by name.
    pub fn presets(&self) -> Vec<Preset> {
        let mut all: Vec<Preset> = self.built_in_presets().collect();
        all.extend(self.proxy_tables.presets.values().cloned());
        all.sort_by(|one, other| one.name.cmp(&other.name));
        all
    }

    pub(crate) fn change_proxies(
        &mut self,
        context: &mut Context,
        command: ProxyCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            ProxyCommand::Create(command) => self.create_proxy(context, command),
            ProxyCommand::Render { proxy } => {
                self.proxy_or_refuse(proxy)?;
                Ok(self.request_file(context, Reference::Proxy(proxy)))
            }
            ProxyCommand::Delete { proxy } => self.delete_proxy(context, proxy),
            ProxyCommand::SavePreset { preset } => self.save_preset(context, preset, None),
            ProxyCommand::SavePresetWithLogo(preset, png) => {
                self.save_preset_with_logo(context, preset, png)
            }
            ProxyCommand::DeletePreset { name } => self.delete_preset(&name),
            ProxyCommand::SaveLut { lut } => self.save_lut(*lut),
            ProxyCommand::DeleteLut { lut } => self.delete_lut(lut),
            ProxyCommand::RenameLut { lut, name } => self.rename_lut(lut, name),
            ProxyCommand::SaveLutPart(part) => self.save_lut_part(part),
        }
    }

    fn create_proxy(
        &mut self,
        context: &mut Context,
        command: CreateProxy,
    ) -> Result<Reply, Rejection> {
        let CreateProxy {
            proxy: id,
            video,
            preset,
        } = command;
        if let Some(known) = self.proxy_tables.proxies.get(&id) {
            // A repeated command: the proposer did not receive the first reply.
            return if known.video == video && known.preset.name == preset {
                Ok(Reply::Already)
            } else {
                Err(Rejection::exists(format!("proxy {id}")))
            };
        }
        let preset = self.preset_or_refuse(&preset)?;
        self.queue_proxy(context, id, video, &preset, None)?;
        Ok(Reply::Done)
    }

    /// Creates an edit proxy and the job for its file.
    pub(crate) fn queue_proxy(
        &mut self,
        context: &mut Context,
        id: ProxyId,
        video: VideoId,
        preset: &Preset,
        rule: Option<RuleId>,
    ) -> Result<(), Rejection> {
        self.check_not_document(video)?;
        let record = self.video_or_refuse(video)?;
        let probe = record.probe.as_deref();
        let probe = probe.ok_or(Reason::NotAnalysed)?;
        if probe.is_still() {
            return Err(Rejection::wrong_state(
                format!("{:?}", record.filename),
                "a still image, which needs no edit proxy",
            ));
        }
        // Refuse a preset that does not suit the source before a job is queued.
        preset
            .size(&probe.video)
            .map_err(|error| unfit(preset, &error))?;
        limits::at_most(
            "the video's number of edit proxies",
            count(self.proxies_of_video(video).count() + 1),
            count(limits::PROXIES_PER_VIDEO_MAX),
        )?;

        let proxy = Proxy {
            id,
            video,
            preset: preset.clone(),
            created_at: context.at,
            rendering: None,
            rendered: None,
            failure: None,
            rule,
            values: Values::new(),
        };
        self.put_proxy(context, proxy);
        let reference = Reference::Proxy(id);
        self.render_file(context, reference, self.automatic_priority(reference));
        Ok(())
    }

    pub(crate) fn delete_proxy(
        &mut self,
        context: &mut Context,
        id: ProxyId,
    ) -> Result<Reply, Rejection> {
        let proxy = self.proxy_or_refuse(id)?;
        self.remove_proxy(context, id);
        self.release_files(context, &proxy.files());
        Ok(Reply::Done)
    }

    /// Saves a preset. Its logo must be stored already, or be `new_logo`.
    fn save_preset(
        &mut self,
        context: &mut Context,
        mut preset: Preset,
        new_logo: Option<BlobHash>,
    ) -> Result<Reply, Rejection> {
        preset.check().map_err(|error| unfit(&preset, &error))?;
        if Preset::built_in()
            .iter()
            .any(|reserved| reserved.name == preset.name)
        {
            return Err(Rejection::wrong_state(
                format!("preset {:?}", preset.name),
                "built in and can't be changed or deleted",
            ));
        }
        if let Some(lut) = preset.lut
            && !self.proxy_tables.luts.contains(lut)
        {
            return Err(Rejection::not_found(format!("LUT {lut}")));
        }
        if let Some(logo) = preset.logo_image()
            && new_logo != Some(logo)
            && self.logo(logo).is_none()
        {
            return Err(Rejection::not_found(format!(
                "logo {logo}; upload its PNG file again"
            )));
        }
        let known = self.proxy_tables.presets.get(&preset.name);
        if known.is_some_and(|known| known.is_like(&preset)) {
            return Ok(Reply::Already);
        }
        let presets = self.proxy_tables.presets.len() + usize::from(known.is_none());
        limits::at_most("the number of presets", count(presets), count(PRESETS_MAX))?;
        let replaced = self.preset(&preset.name);
        preset.version = replaced.map_or(1, |known| known.version.saturating_add(1));
        self.preset_changed(context, &preset.name);
        self.proxy_tables
            .presets
            .insert(preset.name.clone(), preset);
        Ok(Reply::Done)
    }

    fn delete_preset(&mut self, name: &str) -> Result<Reply, Rejection> {
        let preset = self.preset_or_refuse(name)?;
        let is_in_use = |project: &Project| project.preset.as_ref() == Some(&preset.name);
        if self.projects().any(is_in_use) {
            return Err(Rejection::wrong_state(
                format!("preset {name:?}"),
                "a project's default; choose another preset for that project first",
            ));
        }
        if let Some(rule) = self.rules().find(|rule| rule.preset == preset.name) {
            return Err(Rejection::wrong_state(
                format!("preset {name:?}"),
                format!(
                    "used by the proxy rule {:?}; change or delete the rule first",
                    rule.name
                ),
            ));
        }
        if self.proxy_tables.presets.remove(&preset.name).is_none() {
            return Err(Rejection::wrong_state(
                format!("preset {name:?}"),
                "built in and can't be changed or deleted",
            ));
        }
        Ok(Reply::Done)
    }

    /// Finds a preset that uses the LUT. This is either a saved preset, or the copy held by an edit
    /// proxy that is not rendered yet.
    pub(crate) fn preset_with_lut(&self, hash: BlobHash) -> Option<&Preset> {
        let unmade = |proxy: &&Arc<Proxy>| proxy.rendered.is_none();
        let waiting = self.proxies().filter(unmade);
        let waiting = waiting.map(|proxy| &proxy.preset);
        self.proxy_tables
            .presets
            .values()
            .chain(waiting)
            .find(|preset| preset.lut == Some(hash))
    }

    pub(crate) fn remove_proxies_of_video(&mut self, context: &mut Context, video: VideoId) {
        let ids: Vec<_> = self.proxies_of_video(video).map(|proxy| proxy.id).collect();
        for id in ids {
            self.remove_proxy(context, id);
        }
    }

    /// Removes the edit proxies of a video and returns them.
    pub(crate) fn take_proxies(&mut self, context: &mut Context, video: VideoId) -> Vec<Proxy> {
        let proxies: Vec<Proxy> = self
            .proxies_of_video(video)
            .map(|proxy| (**proxy).clone())
            .collect();
        self.remove_proxies_of_video(context, video);
        proxies
    }

    pub(crate) fn put_proxy(&mut self, context: &mut Context, proxy: Proxy) {
        context.wake(Effect::ProxyChanged(proxy.id));
        self.proxy_tables.updated(proxy.id, Some(proxy));
    }

    fn remove_proxy(&mut self, context: &mut Context, id: ProxyId) {
        if let Some(old) = self.proxy_tables.updated(id, None) {
            context.wake(Effect::ProxyDeleted {
                proxy: id,
                video: old.video,
            });
        }
    }

    fn proxy_or_refuse(&self, id: ProxyId) -> Result<Proxy, Rejection> {
        let proxy = self.proxy(id).map(|proxy| (**proxy).clone());
        proxy.ok_or_else(|| Rejection::not_found(format!("proxy {id}")))
    }

    /// The preset called `name`, if subclips and pulls of `video` can use it.
    ///
    /// # Errors
    /// There is no such preset, or it doesn't suit ranges or this video.
    pub fn preset_for_range(&self, video: &Video, name: &str) -> Result<Preset, Rejection> {
        let preset = self.preset_or_refuse(name)?;
        if !preset.is_for_ranges() {
            return Err(Reason::PresetNotForRanges(preset.name).into());
        }
        if let Some(probe) = video.probe.as_deref() {
            let size = preset.size(&probe.video);
            size.map_err(|error| unfit(&preset, &error))?;
        }
        Ok(preset)
    }

    pub(crate) fn preset_or_refuse(&self, name: &str) -> Result<Preset, Rejection> {
        self.preset(name).ok_or_else(|| {
            Rejection::not_found(format!(
                "preset called {:?}",
                name.chars().take(40).collect::<String>()
            ))
        })
    }
}

fn unfit(preset: &Preset, error: &protocol::preset::Error) -> Rejection {
    let name = preset.name.chars().take(40).collect();
    let why = error.to_string();
    Reason::UnusablePreset { name, why }.into()
}
