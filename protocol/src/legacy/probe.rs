//! Pure: limits a probe to an older format level, and upgrades it afterwards.

use crate::format_level::FormatLevel;
use crate::media::audio_fit::{HELD_NOTICE, seconds};
use crate::media::audio_roles::TrackRole;
use crate::media::probe::{Alpha, AudioTrack, LISTED_TRACKS_MAX, Probe, SourceTimecode};
use crate::media::{lead_in::LeadIn, programme::Programme};

// Stored probes contain this text, so it can't change.
const CAPTIONS_SKIPPED: &str =
    "The file's caption or WebVTT tracks were skipped because reading them needs format level 5.";

impl Probe {
    /// Whether it lacks what a probe has at `level`, and [`Self::upgrade`] may therefore change it.
    pub fn can_be_upgraded(&self, level: FormatLevel) -> bool {
        let is_video = !self.is_audio() && !self.is_image_file() && self.sequence().is_none();
        let lacks_fields = level.resolves_field_order() && self.video.field_order_source.is_none();
        let may_have_gamma = self.container == "mov" && self.video.colour.transfer == 0;
        let lacks_gamma = level.records_gamma() && may_have_gamma && self.found.gamma.is_none();
        is_video && (self.video.resolved_colour.is_none() || lacks_fields || lacks_gamma)
    }

    /// Takes the corrections from `new`, a later probe of the same file, that keep frame numbers and
    /// transcript IDs valid. `apply` uses it, so a change needs a new format level.
    pub fn upgrade(&mut self, new: &Self) {
        self.take_colour(new);
        self.take_field_order(new);
        self.take_caption_tracks(new);

        // Earlier releases took Sony's non-drop-frame timecode for drop-frame, or missed it.
        let is_sony = |timecode: &SourceTimecode| timecode.source == "rtmd";
        if new.timecode.as_ref().is_some_and(is_sony)
            && self.timecode.as_ref().is_none_or(is_sony)
            && self.video.frame_rate == new.video.frame_rate
        {
            self.timecode.clone_from(&new.timecode);
        }
    }

    /// Only appends tracks, because corrections refer to a track by its position.
    fn take_caption_tracks(&mut self, new: &Self) {
        if self.subtitles.iter().any(|track| track.source.is_some()) {
            return;
        }

        let added = new.subtitles.iter().filter(|track| track.source.is_some());
        self.subtitles.extend(added.cloned());
        self.subtitles.truncate(LISTED_TRACKS_MAX);

        self.notices.retain(|text| text != CAPTIONS_SKIPPED);
        self.warnings.retain(|text| text != CAPTIONS_SKIPPED);
    }

    /// Removes what the nodes of a cluster at format level `level` may not be able to use.
    pub fn limit_to(&mut self, level: FormatLevel) {
        if !level.records_gamma() {
            self.found.gamma = None;
        }
        if !level.records_formats() {
            self.found.profile = None;
        }
        if !level.resolves_field_order() {
            self.video.field_order_source = None;
        }
        if !level.reads_dv_pairs() {
            self.remove_dv_pairs();
        }
        if !level.reads_caption_tracks() {
            self.remove_level_5_subtitles();
        }
        if !level.has_audio_roles() {
            self.remove_audio_roles();
        }
        if !level.probes_locate_damage() {
            self.found.damage = None;
        }
        if !level.reads_late_tracks() {
            self.remove_level_4_tracks();
        }
        if !level.samples_frames()
            && let Some(sequence) = self.found.sequence.as_deref_mut()
        {
            sequence.header.odd_frames = None;
        }
        if !level.has_detailed_probes() {
            self.remove_seeking();
            if std::mem::take(&mut self.found.lead_in).skips_frames() {
                self.notices.push(LeadIn::BELOW_LEVEL_3.to_owned());
            }
            if std::mem::take(&mut self.found.programme) == Programme::Rewritten {
                self.notices.push(Programme::BELOW_LEVEL_3.to_owned());
            }
            self.remove_level_3_audio();
            self.remove_geometry_and_alpha();
            self.warnings.clear();
            self.found.ends = None;
        }
        // Binaries at format level 1 can seek only in MP4, MOV and MXF files with a constant frame
        // rate, so mark other files as not seekable.
        let is_found = matches!(self.container.as_str(), "mp4" | "mov" | "mxf")
            && !self.video.variable_frame_rate;
        if !level.reads_partial_originals() && !is_found {
            self.video.random_access = false;
        }
    }

    /// Workers at format level 5 find no audio in type 1 AVI files, and mix the pairs of raw DV.
    fn remove_dv_pairs(&mut self) {
        let Some(first) = self
            .audio
            .first_mut()
            .filter(|it| it.codec == AudioTrack::DV_PCM)
        else {
            return;
        };

        if self.container == "dv" {
            "pcm".clone_into(&mut first.codec);
            self.audio.truncate(1);
        } else {
            self.audio.clear();
            self.warn(
                "The audio in the DV frames was skipped because playing it needs format level 6."
                    .to_owned(),
            );
        }
    }

    /// Skips the subtitles that workers at format level 4 can't read.
    fn remove_level_5_subtitles(&mut self) {
        if self.subtitles.iter().any(|track| track.source.is_some()) {
            self.subtitles.retain(|track| track.source.is_none());
            self.warn(CAPTIONS_SKIPPED.to_owned());
        }
    }

    /// Removes the roles of the audio tracks, which workers at format level 3 ignore.
    fn remove_audio_roles(&mut self) {
        self.found.audio_choice = None;
        for (position, track) in (0..).zip(&mut self.audio) {
            if let Some(warning) = track.data_warning(position) {
                let texts = self.notices.iter_mut().chain(&mut self.warnings);
                for text in texts.filter(|text| **text == warning) {
                    *text = format!(
                        "Audio track {} contains data, such as Dolby E, which plays as loud noise. Silencing it needs format level 4.",
                        position + 1
                    );
                }
            }
            track.role = TrackRole::default();
        }
    }

    /// Skips the audio tracks that workers at format level 3 can't find or decode.
    fn remove_level_4_tracks(&mut self) {
        const CODECS: [&str; 6] = [
            "adpcm_g726",
            "adpcm_swf",
            "nellymoser_asao",
            "s302m",
            "wma_lossless",
            "wma_pro",
        ];
        let has_late_track = matches!(self.container.as_str(), "flv" | "ps")
            && self.found.programme == Programme::Rewritten;
        // A track's start isn't stored, but a late one is shorter than the video.
        let late_ns = self.video.duration_ns.saturating_sub(1_000_000_000);
        let mut warnings = Vec::new();
        for (number, track) in (1..).zip(&mut self.audio) {
            if CODECS.contains(&track.codec.as_str())
                || has_late_track && track.duration_ns < late_ns
            {
                track.skip("unsupported");
                warnings.push(format!(
                    "Audio track {number} was skipped because playing it needs format level 4."
                ));
            }
        }
        if warnings.len() == self.audio.len() {
            self.audio.clear();
        }
        for warning in warnings {
            self.warn(warning);
        }
    }

    /// Removes the crop, mirroring and alpha, which workers at format level 2 don't apply.
    fn remove_geometry_and_alpha(&mut self) {
        let geometry = std::mem::take(&mut self.video.geometry);
        let alpha = std::mem::take(&mut self.video.alpha);
        if !geometry.crop.is_empty() {
            self.video.display = self.video.display_size();
        }
        let features = [
            (!geometry.crop.is_empty(), "crop"),
            (geometry.mirrored, "mirroring"),
            (alpha == Alpha::Straight, "alpha channel"),
        ];
        for (_, name) in features.into_iter().filter(|(is_used, _)| *is_used) {
            self.notices.push(format!(
                "The video's {name} is ignored, because it was added before the cluster was upgraded to format level 3."
            ));
        }
    }

    /// Removes the held frames and the audio codecs that workers below format level 3 don't support.
    fn remove_level_3_audio(&mut self) {
        let held = self.video.held_frames;
        if held > 0 {
            self.set_held_frames(0);
            self.notices.retain(|notice| notice != HELD_NOTICE);
            self.notices.push(format!(
                "The audio continues for {} after the last frame. That part is left out, because holding the last frame needs format level 3.",
                seconds(self.video.frame_rate.frame_to_ns(held))
            ));
        }
        let mut skipped = 0;
        for (number, track) in (1..).zip(&mut self.audio) {
            if [AudioTrack::ISO_PCM, AudioTrack::BLURAY_PCM].contains(&track.codec.as_str()) {
                self.notices.push(format!(
                    "Audio track {number} was skipped because its codec ({}) needs format level 3.",
                    track.codec
                ));
                track.skip("unsupported");
                skipped += 1;
            }
        }
        if skipped == self.audio.len() {
            self.audio.clear();
        }
    }
}

impl Programme {
    /// The notice for a video that workers at format level 2 can't read completely.
    pub const BELOW_LEVEL_3: &'static str = "The cluster is below format level 3, so this recording with changing tracks or gaps may fail to render or have its audio out of sync. Upgrade the cluster and upload the file again.";
}
