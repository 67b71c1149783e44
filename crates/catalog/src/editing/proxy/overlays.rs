//! Pure: the logos of presets, and the values that a proxy shows in its burn-ins and slate.

use std::collections::BTreeSet;
use std::sync::Arc;

use protocol::file::Spec;
use protocol::id::{BlobHash, ProxyId};
use protocol::preset::template::{
    DATE, FIRST_FRAME_NUMBER, FRAME_NUMBERS, FROM_PROBE, VALUE_MAX_CHARS, Values,
};
use protocol::preset::{Preset, overlays};
use protocol::time::Timestamp;

use super::{Proxy, unfit};
use crate::Catalog;
use crate::access::users::LIBRARY_NAME;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::{Rejection, Reply};

/// Number of stored logos above which unused ones are deleted. They are kept until then, because a
/// proxy that is restored from the trash may need one again.
const LOGOS_KEPT: usize = 256;

/// The key of the burned-in transcript's revision in [`Proxy::values`]. No placeholder can have this
/// name.
const TRANSCRIPT_REVISION: &str = "transcript revision";

impl Proxy {
    /// The values of the placeholders, and the revision of the transcript.
    pub(crate) fn burn_ins(&self) -> (Values, Option<BlobHash>) {
        let mut values = self.values.clone();
        let revision = values.remove(TRANSCRIPT_REVISION);
        (values, revision.and_then(|text| text.parse().ok()))
    }

    /// The [`Self::values`] for a file with `spec`.
    pub(crate) fn values_of(spec: &Spec) -> Values {
        let revision = spec.transcript.iter();
        let revision = revision.map(|it| (TRANSCRIPT_REVISION.to_owned(), it.to_string()));
        spec.values.clone().into_iter().chain(revision).collect()
    }
}

impl Catalog {
    /// The PNG file of a logo.
    pub fn logo(&self, hash: BlobHash) -> Option<&Arc<[u8]>> {
        self.proxy_tables.logos.get(&hash)
    }

    /// Saves a preset together with the PNG file of its logo.
    pub(super) fn save_preset_with_logo(
        &mut self,
        context: &mut Context,
        preset: Preset,
        png: Vec<u8>,
    ) -> Result<Reply, Rejection> {
        let hash = BlobHash::of(&png);
        overlays::check_logo(&png).map_err(|error| unfit(&preset, &error.into()))?;
        if preset.logo_image() != Some(hash) {
            return Err(unfit(&preset, &overlays::Error::LogoMissing.into()));
        }
        let reply = self.save_preset(context, preset, Some(hash))?;
        if self.logo(hash).is_none() {
            self.delete_unused_logos();
            self.proxy_tables.logos.insert(hash, png.into());
        }
        Ok(reply)
    }

    fn delete_unused_logos(&mut self) {
        if self.proxy_tables.logos.len() < LOGOS_KEPT {
            return;
        }
        let copies = self.proxies().map(|proxy| &proxy.preset);
        let presets = self.proxy_tables.presets.values().chain(copies);
        let used: BTreeSet<BlobHash> = presets.filter_map(Preset::logo_image).collect();
        self.proxy_tables
            .logos
            .retain(|hash, _| used.contains(hash));
    }

    /// The values of the placeholders in `preset` at the time `at`. Empty values are left out, as
    /// are those that the worker derives from the probe result.
    pub(crate) fn placeholder_values(
        &self,
        video: &Video,
        preset: &Preset,
        at: Timestamp,
    ) -> Values {
        let names = preset.overlays.iter().flat_map(|it| it.placeholders());
        let entry = |name: &str| {
            let field = video.fields.get(name).cloned();
            let value = match name {
                "name" => video.stem(),
                "project" => {
                    let project = self.project(video.project);
                    project.map_or(LIBRARY_NAME, |it| &it.name).to_owned()
                }
                "version" => field.unwrap_or_else(|| self.version_label(video)),
                DATE => at.to_string().split('T').next()?.to_owned(),
                _ => field?,
            };
            let value: String = value.chars().take(VALUE_MAX_CHARS).collect();
            (!value.is_empty()).then(|| (name.to_owned(), value))
        };
        let names = names.filter(|name| !FROM_PROBE.contains(name));
        let mut shown = preset.overlays.iter().flat_map(|it| it.placeholders());
        let number = video.annotation.first_frame_number;
        let is_numbered = number != 0 && shown.any(|name| FRAME_NUMBERS.contains(&name));
        let first = is_numbered.then(|| (FIRST_FRAME_NUMBER.to_owned(), number.to_string()));
        names.filter_map(entry).chain(first).collect()
    }

    /// The version in the video's name or its sequence's folder, such as `v002`. Otherwise, its
    /// position among its versions.
    fn version_label(&self, video: &Video) -> String {
        let is_version = |word: &&str| {
            let digits = word.strip_prefix(['v', 'V']).unwrap_or_default();
            !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit())
        };
        let folder = video.sequence.iter().map(|it| it.folder.as_str());
        let words = folder
            .chain([video.filename.as_str()])
            .flat_map(|text| text.split(|letter: char| !letter.is_alphanumeric()));
        if let Some(version) = words.rev().find(is_version) {
            return version.to_owned();
        }
        let position = self
            .versions(video.id)
            .iter()
            .position(|id| *id == video.id);
        format!("v{}", position.unwrap_or(0) + 1)
    }

    /// Records the burn-ins of a proxy's new file, which the sharing guard compares.
    pub(crate) fn record_burn_ins(&mut self, context: &mut Context, id: ProxyId, spec: &Spec) {
        if let Ok(mut proxy) = self.proxy_or_refuse(id) {
            proxy.values = Proxy::values_of(spec);
            self.put_proxy(context, proxy);
        }
    }
}

impl Video {
    /// The file name without its extension, and for a sequence also without the frame number.
    pub fn stem(&self) -> String {
        const SEPARATORS: [char; 4] = ['.', '_', '-', ' '];
        let stem = self.filename.rsplit_once('.');
        let stem = stem.map_or(self.filename.as_str(), |(stem, _)| stem);
        let Some((before, after)) = stem.rsplit_once('#').filter(|_| self.sequence.is_some())
        else {
            return stem.to_owned();
        };
        let before = before.trim_end_matches('#').trim_end_matches(SEPARATORS);
        match format!("{before}{after}").trim_start_matches(SEPARATORS) {
            // Frames with bare numbers are named after their folder.
            "" => self
                .sequence()
                .map(|sequence| sequence.pattern.shot(&sequence.folder))
                .filter(|name| !name.is_empty())
                .unwrap_or("frames")
                .to_owned(),
            name => name.to_owned(),
        }
    }
}
