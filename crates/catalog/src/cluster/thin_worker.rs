//! Pure: the subset of the catalogue that a worker without a replica needs.
//!
//! It holds the worker's running jobs, its unpublished results, and every record they refer to. A
//! catalogue built from these records answers a job runner's queries just like the full one.
//!
//! A pool worker is trusted less, and gets only what its running jobs read.

use std::collections::BTreeMap;
use std::sync::Arc;

use protocol::cluster::settings::Settings;
use protocol::file::LutSource;
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, GenerationId, JobId, NodeId, ProxyId, SubclipId, VideoId};
use protocol::job::Unit;
use protocol::preset::{Lut, Preset};
use protocol::time::Timestamp;

use super::ca::CaState;
use super::node::{Node, Role};
use super::origin::OriginState;
use super::pool::{Pool, PoolRecord};
use crate::Catalog;
use crate::archive::{Archive, ArchiveRecord};
use crate::editing::audio_sync::{AudioSyncRecord, SyncedAudio};
use crate::editing::colour_transform::{ColourTransform, TransformScope};
use crate::editing::file::Reference;
use crate::editing::lut;
use crate::editing::proxy::{Proxy, ProxyRecord};
use crate::editing::subclip::Subclip;
use crate::legacy::rules::LevelRules;
use crate::library::in_place::{Folder, InPlaceRecord};
use crate::library::tags::Labels;
use crate::library::video::Video;
use crate::render::generation::Generation;
use crate::render::job::{Job, Kind};
use crate::render::units::Units;
use crate::sequence::settings::lut_of;
use crate::snapshot::Record;
use crate::transcript::recognition::RecognitionRecord;

/// The records that one node needs for its own work. Two such sets can be compared quickly if
/// little has changed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OwnWork {
    settings: Settings,
    level: FormatLevel,
    nodes: BTreeMap<NodeId, Arc<Node>>,
    videos: BTreeMap<VideoId, Arc<Video>>,
    generations: BTreeMap<GenerationId, OwnPart>,
    jobs: BTreeMap<JobId, Arc<Job>>,
    subclips: BTreeMap<SubclipId, Arc<Subclip>>,
    proxies: BTreeMap<ProxyId, Arc<Proxy>>,
    luts: BTreeMap<BlobHash, Arc<Lut>>,
    logos: BTreeMap<BlobHash, Arc<[u8]>>,
    colour_transforms: BTreeMap<TransformScope, ColourTransform>,
    synced_audio: BTreeMap<(VideoId, VideoId), SyncedAudio>,
    folders: BTreeMap<String, Folder>,
    archives: BTreeMap<String, Archive>,
    speech_model: Option<VideoId>,
    pool: Vec<PoolRecord>,
    ca: CaState,
    origin: OriginState,
}

/// A generation with only the units that this node is rendering or holds. Other nodes' units are
/// left out, because they change constantly and a long video has thousands.
#[derive(Debug, Clone)]
struct OwnPart {
    generation: Arc<Generation>,
    units: Units,
}

impl OwnPart {
    fn record(&self) -> Record {
        let mut own = (*self.generation).clone();
        own.units = self.units.clone();
        Record::Generation(own)
    }
}

impl PartialEq for OwnPart {
    /// Compares only the id, stage and units, because the other fields that a worker reads never
    /// change.
    fn eq(&self, other: &Self) -> bool {
        let (one, two) = (&self.generation, &other.generation);
        one.id == two.id && one.stage == two.stage && self.units == other.units
    }
}

impl Eq for OwnPart {}

impl OwnWork {
    /// The records. The catalogue's timestamp is omitted, because it changes with every log entry.
    pub fn records(&self) -> Vec<Record> {
        let head = Record::Head {
            settings: self.settings.clone(),
            at: Timestamp::default(),
        };
        let level = LevelRules(self.level)
            .stores_own_level()
            .then_some(Record::FormatLevel(self.level));
        // Videos come first, because the other records are indexed by video.
        let videos = self.videos.values().map(|v| Record::Video((**v).clone()));
        let generations = self.generations.values();
        let luts = self.luts.values();
        let audio_tracks = self
            .synced_audio
            .values()
            .copied()
            .map(AudioSyncRecord::Pair);
        let folders = self.folders.values().cloned().map(InPlaceRecord::Folder);
        let archives = self.archives.values().cloned().map(ArchiveRecord::Archive);
        let model = self.speech_model.map(RecognitionRecord::Model);
        let transforms = self.colour_transforms.clone().into_iter();
        std::iter::once(head)
            .chain(level)
            .chain(videos)
            .chain(generations.map(OwnPart::record))
            .chain(self.jobs.values().map(|j| Record::Job((**j).clone())))
            .chain(self.nodes.values().map(|n| Record::Node((**n).clone())))
            .chain(
                self.subclips
                    .values()
                    .map(|c| Record::Subclip((**c).clone())),
            )
            .chain(
                self.proxies
                    .values()
                    .map(|p| Record::Proxy(ProxyRecord::Proxy((**p).clone()))),
            )
            .chain(
                luts.flat_map(|lut| lut::records_of(lut, self.level))
                    .map(Record::Proxy),
            )
            .chain(
                self.logos
                    .values()
                    .map(|png| Record::Proxy(ProxyRecord::Logo(png.to_vec()))),
            )
            .chain(folders.map(Record::InPlace))
            .chain(archives.map(Record::Archive))
            .chain(audio_tracks.map(Record::SyncedAudio))
            .chain(transforms.map(|(scope, transform)| Record::ColourTransform(scope, transform)))
            .chain(model.map(Record::Recognition))
            .chain(self.pool.iter().map(|p| Record::Pool(p.clone())))
            .chain(self.ca.record())
            .chain(self.origin.record())
            .collect()
    }

    /// Adds a video, and the records needed to find the file that it is rendered from.
    fn take_video(&mut self, catalog: &Catalog, id: VideoId) {
        let Some(video) = catalog.video(id) else {
            return;
        };
        if self.videos.insert(id, Arc::clone(video)).is_some() {
            return;
        }
        for holder in catalog.holders(video) {
            self.take_node(catalog, holder);
        }
        let folder = video
            .in_place
            .as_deref()
            .map(|location| location.folder.as_str());
        if let Some(folder) = folder.and_then(|name| catalog.folder(name)) {
            self.folders.insert(folder.name.clone(), folder.clone());
        }
        for archive in video
            .archive_copies()
            .filter_map(|copy| catalog.archive(&copy.archive))
        {
            self.archives.insert(archive.name.clone(), archive.clone());
        }
        // Also add the video's camera proxy, because camera raw may be rendered from it.
        self.take_video(catalog, catalog.footage(video).id);
    }

    /// Adds a job and the records that it reads.
    fn take_job(&mut self, catalog: &Catalog, job: &Arc<Job>) {
        self.jobs.insert(job.id, Arc::clone(job));
        self.take_video(catalog, job.video);
        for file in catalog.inputs_of(job).chain(catalog.extra_inputs_of(job)) {
            self.take_video(catalog, file.id);
        }
        if let Some(model) = catalog.model_of_job(job) {
            self.speech_model = Some(model.id);
        }
        self.take_frames(catalog, job);
        if let Some(pair) = catalog.recording_of_job(job) {
            self.synced_audio
                .insert((pair.video, pair.recording), *pair);
        }
        let Kind::Unit { generation, unit } = job.kind else {
            return;
        };
        self.take_unit(catalog, generation, unit);
        // A LUT can take over a megabyte, so only the jobs that apply one get it.
        let spec = catalog.spec_of(generation);
        if let Some(LutSource::Uploaded(lut)) = spec.as_ref().and_then(|spec| spec.lut.as_ref()) {
            self.take_lut(catalog, *lut);
        }
        let preset = spec.as_ref().and_then(|spec| spec.preset());
        if let Some(hash) = preset.and_then(Preset::logo_image)
            && let Some(png) = catalog.logo(hash)
        {
            self.logos.insert(hash, Arc::clone(png));
        }

        let resolves_lut = (preset.is_some() && !self.level.stores_specs())
            || catalog.recipe_of_job(job).is_some();
        let video = catalog.video(job.video).filter(|_| resolves_lut);
        if let Some((transform, Some(of))) = video.and_then(|video| catalog.colour_transform(video))
        {
            if let ColourTransform::Lut(lut) = &transform {
                self.take_lut(catalog, *lut);
            }
            self.colour_transforms.insert(of, transform);
        }
    }

    /// If `job` belongs to an image sequence, adds where its frames are and the LUT of its view.
    fn take_frames(&mut self, catalog: &Catalog, job: &Job) {
        let video = catalog.video(job.video);
        let Some((video, sequence)) = video.and_then(|it| Some((it, it.sequence()?))) else {
            return;
        };
        for pack in catalog.packs_of(video.id).filter(|it| it.blob.is_some()) {
            self.take_video(catalog, pack.id);
        }
        if let Some(folder) = sequence.storage().and_then(|name| catalog.folder(name)) {
            self.folders.insert(folder.name.clone(), folder.clone());
        }
        for reader in catalog.frame_readers(video) {
            self.take_node(catalog, reader);
        }
        let Kind::Unit { generation, unit } = job.kind else {
            return;
        };
        let probe = catalog
            .generation(generation)
            .and_then(|it| catalog.probe_of(it));
        if let Some(lut) = probe.and_then(|it| lut_of(it.sequence()?.transform.view)) {
            self.take_lut(catalog, lut);
        }
        // `Catalog::frame_policy` compares an update with the published generation.
        if let Some(published) = video
            .published
            .filter(|_| video.building == Some(generation))
        {
            self.take_unit(catalog, published, unit);
        }
    }

    /// Adds a pool worker's membership and jobs. Leaves out the pool's tokens and projects, the
    /// playback URL, and how the videos are organised.
    fn take_pool_work(&mut self, catalog: &Catalog, id: NodeId) {
        self.settings.delivery_base_url.clear();
        if catalog.was_removed_from_pool(id) {
            // With this record, the worker's own catalogue shows that it was removed.
            self.pool.push(PoolRecord::LastWorker(id));
            return;
        }
        self.take_node(catalog, id);
        let receivers = catalog.voters_and_learners();
        self.nodes
            .extend(receivers.map(|node| (node.id, Arc::clone(node))));
        if let Some((worker, pool)) = catalog.pool_worker(id).zip(catalog.pool_of_worker(id)) {
            self.pool.push(PoolRecord::Pool(Pool {
                name: pool.name.clone(),
                site: pool.site.clone(),
                created_at: pool.created_at,
                ..Default::default()
            }));
            self.pool.push(PoolRecord::Worker(worker.clone()));
        }
        for job in catalog.permitted_jobs_of(id) {
            self.take_job(catalog, job);
        }
        for video in self.videos.values_mut() {
            if video.labels != Labels::default()
                || !video.slots.is_empty()
                || !video.rules.is_empty()
                || video.pairing.is_some()
                || !video.fields.is_empty()
                || video.folder.is_some()
                || video.destination.is_some()
                || !video.annotation.is_empty()
                || !video.source_folders.is_empty()
            {
                let video = Arc::make_mut(video);
                video.labels = Labels::default();
                video.slots.clear();
                video.rules = BTreeMap::new();
                video.pairing = None;
                video.fields.clear();
                video.field_labels = BTreeMap::default();
                video.annotation = crate::library::annotation::Annotation::default();
                video.source_folders.clear();
                video.folder = None;
                video.destination = None;
            }
        }
    }

    /// Adds a unit, its generation, and the records that the generation refers to.
    fn take_unit(&mut self, catalog: &Catalog, id: GenerationId, unit: Unit) {
        let Some(generation) = catalog.generation(id) else {
            return;
        };
        let is_new = !self.generations.contains_key(&id);
        let part = self.generations.entry(id).or_insert_with(|| OwnPart {
            generation: Arc::clone(generation),
            units: Units::default(),
        });
        if let Some(state) = generation.units.get(&unit) {
            part.units.insert(unit, *state);
        }
        if !is_new {
            return;
        }
        self.take_video(catalog, generation.video);
        // The task of an on-demand render is built from its parent's plan, that of a piece from its
        // file's, and that of a join from its pieces'.
        let file = catalog.file_of(id);
        let parent = generation.on_demand().map_or(file, |source| source.parent);
        let related = [catalog.generation(parent), catalog.pieces_of(id)];
        for related in related.into_iter().flatten() {
            self.generations
                .entry(related.id)
                .or_insert_with(|| OwnPart {
                    generation: Arc::clone(related),
                    units: Units::default(),
                });
        }
        // Without a stored specification, the worker resolves it from the file's reference.
        match catalog.references_to(file).next() {
            _ if self.level.stores_specs() => {}
            Some(Reference::Subclip(id)) => {
                self.subclips
                    .extend(catalog.subclip(id).map(|it| (id, Arc::clone(it))));
            }
            Some(Reference::Proxy(id)) => {
                self.proxies
                    .extend(catalog.proxy(id).map(|it| (id, Arc::clone(it))));
            }
            None => {}
        }
    }

    fn take_lut(&mut self, catalog: &Catalog, hash: BlobHash) {
        if let Some(lut) = catalog.lut(hash) {
            self.luts.insert(hash, Arc::clone(lut));
        }
    }

    fn take_node(&mut self, catalog: &Catalog, id: NodeId) {
        if let Some(node) = catalog.node(id) {
            self.nodes.insert(id, Arc::clone(node));
        }
    }
}

impl Catalog {
    /// The records that `node` needs for its own work, including the nodes it connects to.
    pub fn own_work(&self, node: NodeId) -> OwnWork {
        let mut own = OwnWork {
            settings: self.settings.clone(),
            level: self.level(),
            ..OwnWork::default()
        };
        if node.is_pool_worker() {
            own.take_pool_work(self, node);
            return own;
        }
        own.take_node(self, node);
        let voters = self.voters_and_learners().filter(|other| {
            // One of the nodes at its own site shares out the bandwidth limit.
            let is_near = self.node(node).is_some_and(|own| own.site == other.site);
            other.role == Role::Voter || (is_near && self.site(&other.site).is_some())
        });
        own.nodes
            .extend(voters.map(|voter| (voter.id, Arc::clone(voter))));
        let known: Vec<NodeId> = own.nodes.keys().copied().collect();
        own.ca = self.ca.subset(&known);

        own.origin.clone_from(&self.origin);
        // Any of them may serve the origin.
        let servers = self.voters_and_learners();
        own.nodes
            .extend(servers.map(|server| (server.id, Arc::clone(server))));
        for job in self.jobs_running_on(node) {
            own.take_job(self, job);
        }
        for (generation, unit, _) in self.rendered_units_on(node) {
            own.take_unit(self, generation.id, unit);
        }
        own
    }

    /// Sets the timestamp of a catalogue built from one node's records.
    #[must_use]
    pub fn with_time(mut self, at: Timestamp) -> Self {
        self.at = self.at.max(at);
        self
    }
}
