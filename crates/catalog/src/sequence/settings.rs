//! Pure: the settings of sequences and projects, and the probe that follows from them.

use std::collections::BTreeMap;

use protocol::id::{BlobHash, ProjectId, VideoId};
use protocol::media::FrameRate;
use protocol::media::probe::{Keyframes, Probe, SourceTimecode};
use protocol::media::timecode::{Counting, Timecode};
use protocol::sequence::colour::{Transform, View};
use protocol::sequence::{AppliedSettings, FrameNumber, Header, NumberRange, Settings, Source};

use super::{Sequence, index, ranges, refusal};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits;
use crate::outcome::{Rejection, Reply};

/// Maximum frame rate of a sequence, in frames per second. The minimum is 1.
pub const FRAME_RATE_MAX: u32 = 240;
const ASSUMED_RATE: FrameRate = FrameRate::new(24, 1).expect("not zero");
const LAYER_CHARS: usize = 255;
/// The [`SourceTimecode::source`] of a timecode that was derived from the frame number.
pub const FROM_FRAME_NUMBER: &str = "frame_number";

/// The settings of the projects that have any.
pub(crate) type DefaultsTable = BTreeMap<ProjectId, Settings>;

impl Sequence {
    /// The settings in effect, each with its source; `None` until a frame has been probed.
    pub fn applied(&self) -> Option<AppliedSettings> {
        let header = self.header()?;
        let (own, project) = (&self.settings, &self.defaults);
        let (colour_space, colour_space_source) = self.colour_space()?;
        // A project's view is meant for renders, and would spoil frames that are ready for display.
        let project_view = project.view.filter(|_| !colour_space.is_display_referred());
        let views = [own.view, None, project_view];
        let (view, view_source) = choose(views, colour_space.default_view());
        let existing = |layer: Option<String>| layer.filter(|it| header.layers.contains(it));
        let layers = [own.layer.clone(), None, project.layer.clone()];
        let (layer, layer_source) = choose(layers.map(|it| existing(it).map(Some)), None);
        Some(AppliedSettings {
            frame_rate_source: self.frame_rate(header).1,
            colour_space,
            colour_space_source,
            view,
            view_source,
            layer,
            layer_source: (!header.layers.is_empty()).then_some(layer_source),
            layers: header.layers.clone(),
        })
    }

    /// The header that the settings come from; `None` until a frame has been probed.
    pub fn header(&self) -> Option<&Header> {
        Some(&self.probed.as_deref()?.sequence()?.header)
    }

    fn frame_rate(&self, header: &Header) -> (FrameRate, Source) {
        let found = header.frame_rate.filter(|rate| is_supported(*rate));
        let rates = [self.settings.frame_rate, found, self.defaults.frame_rate];
        choose(rates, ASSUMED_RATE)
    }

    /// The probe of the frames `numbers` with the current settings.
    pub(super) fn derive_probe(&self, numbers: NumberRange) -> Option<Probe> {
        let (header, applied) = (self.header()?, self.applied()?);
        let mut probe = self.probed.as_deref()?.clone();
        let (rate, frames) = (self.frame_rate(header).0, ranges::length(numbers));
        let track = &mut probe.video;
        (track.frame_rate, track.frames) = (rate, frames);
        (track.duration_ns, track.random_access) = (rate.frame_to_ns(frames), true);
        probe.found.keyframes = Keyframes {
            count: frames,
            longest_gap: 1,
            frames: Vec::new(),
        };
        probe.timecode = timecode(header, rate, numbers.first);
        if let Some(layer) = &self.settings.layer
            && !header.layers.contains(layer)
        {
            let warning = format!("The frames have no layer {layer:?}, so another one is shown.");
            probe.notices.push(warning.clone());
            probe.warnings.push(warning);
        }
        let details = probe.found.sequence.as_deref_mut()?;
        (details.first, details.layer) = (numbers.first, applied.layer);
        details.transform = Transform::new(applied.colour_space, applied.view);
        Some(probe)
    }
}

/// Returns the first of the sequence's, the header's and the project's value.
pub(super) fn choose<T>(values: [Option<T>; 3], assumed: T) -> (T, Source) {
    let sources = [Source::Video, Source::Header, Source::Project];
    let mut given = values.into_iter().zip(sources);
    let found = given.find_map(|(value, source)| Some((value?, source)));
    found.unwrap_or((assumed, Source::Assumed))
}

/// Refuses a new layer that the frames don't have.
fn check_layer(video: &Video, sequence: &Sequence, settings: &Settings) -> Result<(), Rejection> {
    match (&settings.layer, sequence.header()) {
        (Some(layer), Some(header))
            if settings.layer != sequence.settings.layer && !header.layers.contains(layer) =>
        {
            Err(Rejection::not_found(format!(
                "layer {layer:?} in {:?}",
                video.filename
            )))
        }
        _ => Ok(()),
    }
}

fn is_supported(rate: FrameRate) -> bool {
    rate.num() >= rate.den() && rate.num().div_ceil(rate.den()) <= FRAME_RATE_MAX
}

/// The timecode of the frame `first`.
fn timecode(header: &Header, rate: FrameRate, first: FrameNumber) -> Option<SourceTimecode> {
    let found = header.timecode.as_deref();
    let (frame, counting, source) = match found.and_then(|it| Timecode::parse(it, rate).ok()) {
        Some(found) => {
            let offset = i128::from(first) - i128::from(header.number);
            (i128::from(found.frame()) + offset, found.counting(), "tag")
        }
        None => (first.into(), Counting::new(rate, false)?, FROM_FRAME_NUMBER),
    };
    let frame = u64::try_from(frame.rem_euclid(counting.frames_in_day().into())).ok()?;
    Some(SourceTimecode {
        text: Timecode::from_frame(frame, counting).to_string(),
        drop_frame: counting.is_drop_frame(),
        source: source.to_owned(),
    })
}

pub(crate) const fn lut_of(view: View) -> Option<BlobHash> {
    match view {
        View::Lut { lut, .. } => Some(lut),
        View::Srgb | View::Aces2 | View::Aces1 => None,
    }
}

impl Catalog {
    /// A project's settings for its sequences.
    pub fn sequence_defaults(&self, project: ProjectId) -> Settings {
        let settings = self.sequence_defaults.get(&project);
        settings.cloned().unwrap_or_default()
    }

    /// Whether a project or a sequence, even one in the trash, uses this LUT as its view.
    pub(crate) fn is_view(&self, lut: BlobHash) -> bool {
        let is_lut = |view: Option<View>| view.and_then(lut_of) == Some(lut);
        let shows = |probe: &Probe| is_lut(probe.sequence().map(|it| it.transform.view));
        let uses = |video: &Video| {
            let building = video.building.and_then(|id| self.generation(id));
            video
                .sequence()
                .is_some_and(|it| is_lut(it.settings.view) || is_lut(it.defaults.view))
                || video.probe.as_deref().is_some_and(shows)
                || building.and_then(|it| self.probe_of(it)).is_some_and(shows)
        };
        self.sequence_defaults.values().any(|it| is_lut(it.view))
            || self.sequences().any(uses)
            || self.trash().any(|trashed| uses(&trashed.video))
    }

    pub(super) fn set_sequence_settings(
        &mut self,
        context: &mut Context,
        id: VideoId,
        settings: Settings,
    ) -> Result<Reply, Rejection> {
        let (video, mut sequence) = self.sequence_or_refuse(id)?;
        if sequence.settings == settings {
            return Ok(Reply::Already);
        }
        self.check_own_settings(&video, &sequence, &settings)?;
        check_layer(&video, &sequence, &settings)?;
        sequence.settings = settings;
        sequence.is_outdated |= sequence.probed.is_some();
        self.put_sequence(context, video, sequence);
        Ok(Reply::Done)
    }

    pub(super) fn set_sequence_defaults(
        &mut self,
        context: &mut Context,
        project: ProjectId,
        settings: &Settings,
    ) -> Result<Reply, Rejection> {
        if project != ProjectId::LIBRARY {
            self.project_or_refuse(project)?;
        }
        self.check_settings(settings)?;
        let ids = index::starting_with(&self.index.sequences.shots, project, "");
        let ids: Vec<VideoId> = ids.map(|(_, id)| id).collect();
        let mut sequences = ids.iter().filter_map(|id| self.video(*id)?.sequence());
        if self.sequence_defaults(project) == *settings
            && !sequences.any(|it| self.can_correct_colour_space(it))
        {
            return Ok(Reply::Already);
        }
        if *settings == Settings::default() {
            self.sequence_defaults.remove(&project);
        } else {
            self.sequence_defaults.insert(project, settings.clone());
        }
        for id in ids {
            let Ok((video, mut sequence)) = self.sequence_or_refuse(id) else {
                continue;
            };
            let (before, rate) = (sequence.applied(), sequence.defaults.frame_rate);
            sequence.defaults = settings.clone();
            sequence.matches_defaults = self.level.matches_colour_defaults();
            if let Some((before, after)) = before.zip(sequence.applied()) {
                // Users have already reviewed this shot at its rate.
                sequence.defaults.frame_rate = rate;
                let appearance = |it: AppliedSettings| (it.colour_space, it.view, it.layer);
                sequence.is_outdated |= appearance(before) != appearance(after);
            }
            self.put_sequence(context, video, sequence);
        }
        Ok(Reply::Done)
    }

    pub(super) fn check_own_settings(
        &self,
        video: &Video,
        sequence: &Sequence,
        settings: &Settings,
    ) -> Result<(), Rejection> {
        if *settings == sequence.settings {
            return Ok(());
        }
        self.check_settings(settings)?;
        if video.published.is_some() && !sequence.gone().is_empty() {
            let state = "missing frames on external storage. Restore them first";
            return Err(refusal(&video.filename, state));
        }
        // The only frame so far may be a slate, without the layers of the frames that follow.
        if self.level.samples_frames() && sequence.files() == 1 {
            return Ok(());
        }
        check_layer(video, sequence, settings)
    }

    fn check_settings(&self, settings: &Settings) -> Result<(), Rejection> {
        if settings.frame_rate.is_some_and(|rate| !is_supported(rate)) {
            return Err(Rejection::wrong_state(
                "the frame rate",
                format!("not between 1 and {FRAME_RATE_MAX} frames per second"),
            ));
        }
        if let Some(layer) = &settings.layer {
            limits::check_line("the layer", layer, LAYER_CHARS)?;
        }
        match settings.view.and_then(lut_of) {
            Some(lut) if self.lut(lut).is_none() => Err(Rejection::not_found(format!("LUT {lut}"))),
            _ => Ok(()),
        }
    }
}
