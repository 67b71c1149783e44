//! Pure: how subclips and proxies request, receive and lose their files.
//!
//! A reference has at most two files: the one that users download, and one that is being rendered to
//! take its place.

use protocol::failure::Failure;
use protocol::id::{GenerationId, ProxyId, SubclipId, VideoId};
use protocol::job::Priority;

use super::{Choice, Status};
use crate::Catalog;
use crate::context::Context;
use crate::editing::proxy::Proxy;
use crate::editing::subclip::Subclip;
use crate::outcome::Reply;
use crate::render::generation::Stage;
use crate::render::job::Job;

/// A record that refers to files.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reference {
    Subclip(SubclipId),
    Proxy(ProxyId),
}

/// The fields that [`Subclip`] and [`Proxy`] have in common.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Files {
    pub(crate) rendering: Option<GenerationId>,
    pub(crate) rendered: Option<GenerationId>,
    pub(crate) failure: Option<Failure>,
}

impl Files {
    pub(crate) fn ids(&self) -> impl Iterator<Item = GenerationId> + use<> {
        [self.rendering, self.rendered].into_iter().flatten()
    }

    pub(crate) fn newest(&self) -> Option<GenerationId> {
        self.rendering.or(self.rendered)
    }
}

macro_rules! refers_to_files {
    ($($record:ty),*) => {$(
        impl $record {
            pub(crate) fn files(&self) -> Files {
                Files {
                    rendering: self.rendering,
                    rendered: self.rendered,
                    failure: self.failure.clone(),
                }
            }

            pub(crate) fn with_files(&self, files: Files) -> Self {
                Self {
                    rendering: files.rendering,
                    rendered: files.rendered,
                    failure: files.failure,
                    ..self.clone()
                }
            }
        }
    )*};
}

refers_to_files!(Subclip, Proxy);

impl Catalog {
    /// The subclips and proxies whose file is, or will be, `file`.
    pub fn references_to(&self, file: GenerationId) -> impl Iterator<Item = Reference> {
        let video = self.generation(file).filter(|it| it.is_of_proxy());
        let proxies = video
            .into_iter()
            .flat_map(|it| self.proxies_of_video(it.video))
            .filter(move |proxy| [proxy.rendering, proxy.rendered].contains(&Some(file)));

        let subclips = self.index.subclips.with_file(file).map(Reference::Subclip);
        subclips.chain(proxies.map(|proxy| Reference::Proxy(proxy.id)))
    }

    /// Whether a request would render a file, because the newest is missing, failed or outdated.
    pub fn needs_render(&self, reference: Reference) -> bool {
        let files = self.files_of(reference);
        files.failure.is_some() || files.newest().is_none_or(|file| self.is_outdated(file))
    }

    pub(crate) fn is_referred_to(&self, file: GenerationId) -> bool {
        self.references_to(file).next().is_some()
    }

    pub(crate) fn references_of_video(&self, video: VideoId) -> impl Iterator<Item = Reference> {
        let subclips = self.subclips_of_video(video);
        let proxies = self.proxies_of_video(video);
        subclips
            .map(|subclip| Reference::Subclip(subclip.id))
            .chain(proxies.map(|proxy| Reference::Proxy(proxy.id)))
    }

    pub(crate) fn files_of(&self, reference: Reference) -> Files {
        let files = match reference {
            Reference::Subclip(id) => self.subclip(id).map(|subclip| subclip.files()),
            Reference::Proxy(id) => self.proxy(id).map(|proxy| proxy.files()),
        };
        files.unwrap_or_default()
    }

    pub(crate) fn status_of_files(&self, files: &Files) -> Status {
        match files.newest().and_then(|id| self.generation(id)) {
            Some(_) if files.failure.is_some() => Status::Failed,
            Some(file) => self.status_of_file(file),
            None => Status::Virtual,
        }
    }

    /// The video of `reference`, and what it asks of its file.
    pub(crate) fn choice_of(&self, reference: Reference) -> Option<(VideoId, Choice)> {
        match reference {
            Reference::Subclip(id) => {
                let subclip = self.subclip(id)?;
                let video = self.video(subclip.video)?;
                Some((video.id, Choice::of_subclip(self, video, subclip)))
            }
            Reference::Proxy(id) => {
                let proxy = self.proxy(id)?;
                let video = self.video(proxy.video)?;
                Some((video.id, Choice::of_proxy(video, &proxy.preset)))
            }
        }
    }

    /// Handles a user's request for the file of `reference`.
    pub(crate) fn request_file(&mut self, context: &mut Context, reference: Reference) -> Reply {
        if !self.needs_render(reference) {
            return Reply::Already;
        }

        let current = self.files_of(reference).rendering;
        let current = current.filter(|file| !self.is_outdated(*file));
        if !current.is_some_and(|file| self.resume_file(context, file)) {
            self.render_file(context, reference, Priority::default());
        }
        Reply::Done
    }

    /// Gives `reference` the file with its current inputs. The old one stays until that is ready.
    pub(crate) fn render_file(
        &mut self,
        context: &mut Context,
        reference: Reference,
        priority: Priority,
    ) {
        if let Some((video, choice)) = self.choice_of(reference) {
            self.render_choice(context, reference, (video, &choice), priority);
        }
    }

    pub(crate) fn render_choice(
        &mut self,
        context: &mut Context,
        reference: Reference,
        (video, choice): (VideoId, &Choice),
        priority: Priority,
    ) {
        let Some(video) = self.video(video).cloned() else {
            return;
        };
        let file = self.find_or_queue(context, &video, choice, priority);

        if let Reference::Proxy(id) = reference {
            self.record_burn_ins(context, id, &self.resolve(&video, choice, context.at));
        }
        if self.generation(file).map(|it| it.stage) == Some(Stage::Published) {
            self.receive_file(context, reference, file);
        } else {
            let files = Files {
                rendering: Some(file),
                failure: None,
                ..self.files_of(reference)
            };
            self.set_files(context, reference, files);
            self.split_in_apply(context, file);
        }
    }

    /// Hands a file that has reached the origin to its references.
    pub(crate) fn file_published(&mut self, context: &mut Context, file: GenerationId) {
        for reference in self.references_to(file).collect::<Vec<_>>() {
            self.receive_file(context, reference, file);
        }
    }

    /// Makes the references of a file that is missing from the origin wait for it, unless a newer file
    /// is being rendered for them.
    pub(crate) fn file_missing(&mut self, context: &mut Context, file: GenerationId) {
        for reference in self.references_to(file).collect::<Vec<_>>() {
            let mut files = self.files_of(reference);
            (files.rendering, files.rendered) = (files.rendering.or(Some(file)), None);
            self.set_files(context, reference, files);
        }
        self.split_in_apply(context, file);
    }

    /// Stores or clears the failure on the subclips, proxies or transcript that `job` renders. A
    /// string-out or a pull reads it from the job. Returns false if the job renders none of these.
    pub(crate) fn record_failure(
        &mut self,
        context: &mut Context,
        job: &Job,
        failure: Option<Failure>,
    ) -> bool {
        if job.is_speech() {
            self.record_speech_failure(context, job.video, failure);
            return true;
        }
        let Some(file) = self.file_of_job(job) else {
            return false;
        };

        for reference in self.references_to(file).collect::<Vec<_>>() {
            let mut files = self.files_of(reference);
            files.failure.clone_from(&failure);
            self.set_files(context, reference, files);
        }
        true
    }

    /// Stores the files of `reference`, and releases those that it had before.
    pub(crate) fn set_files(&mut self, context: &mut Context, reference: Reference, files: Files) {
        let before = self.files_of(reference);
        match reference {
            Reference::Subclip(id) => {
                if let Some(subclip) = self.subclip(id).map(|it| it.with_files(files)) {
                    self.put_subclip(context, subclip);
                }
            }
            Reference::Proxy(id) => {
                if let Some(proxy) = self.proxy(id).map(|it| it.with_files(files)) {
                    self.put_proxy(context, proxy);
                }
            }
        }
        self.release_files(context, &before);
    }

    fn receive_file(&mut self, context: &mut Context, reference: Reference, file: GenerationId) {
        let files = Files {
            rendered: Some(file),
            ..Files::default()
        };
        self.set_files(context, reference, files);

        if let Reference::Proxy(id) = reference
            && let Some((rule, video)) = self.proxy(id).and_then(|it| Some((it.rule?, it.video)))
        {
            self.delete_superseded(context, rule, video, id);
        }
    }
}
