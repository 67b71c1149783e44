//! Pure: upgrades a probe that an earlier release has stored.

use crate::format_level::FormatLevel;
use crate::media::probe::{LISTED_TRACKS_MAX, Probe, SourceTimecode};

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
        let is_hevc = matches!(&*self.video.codec, "h265" | "hevc");
        let may_be_plain = level.records_plain_hevc() && is_hevc && !self.video.is_plain_hevc;

        let lacks_colour = self.video.resolved_colour.is_none() || lacks_gamma;
        is_video && (lacks_colour || lacks_fields || may_be_plain)
    }

    /// Takes the corrections from `new`, a later probe of the same file, that keep frame numbers and
    /// transcript IDs valid. `apply` uses it, so a change needs a new format level.
    pub fn upgrade(&mut self, new: &Self) {
        self.take_colour(new);
        self.take_field_order(new);
        self.take_caption_tracks(new);
        self.video.is_plain_hevc = new.video.is_plain_hevc;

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
}
