//! The options that choose how the file of a subclip is rendered.

use api_types::editing::subclip::Subclip;
use clap::ValueEnum;
use protocol::subclip::Mode;

/// `--mode` and `--preset`, and the fields of a request that they stand for.
#[derive(Debug, clap::Args)]
pub(crate) struct QualityArgs {
    /// How to render the file [default: original, or encode if you can't download originals].
    #[arg(long, value_enum)]
    mode: Option<ModeArg>,
    /// Encode the file with this preset from `reelmesh proxies presets`, such as prores-hq.
    #[arg(long, value_name = "NAME", conflicts_with = "mode")]
    preset: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum ModeArg {
    /// Copy the original's frames where possible, and re-encode only around the cuts.
    Smart,
    /// Copy without re-encoding. Some players may show extra frames before the in point.
    Instant,
    /// Re-encode all frames.
    Encode,
    /// Keep the original's quality: copy its frames, or else encode them with its bit depth, chroma
    /// and alpha. An image sequence gives a ZIP archive of its frames.
    Original,
}

impl QualityArgs {
    /// The value of `mode` in a request.
    pub(crate) fn mode(&self) -> Option<Mode> {
        match self.mode? {
            ModeArg::Smart => Some(Mode::Smart),
            ModeArg::Instant => Some(Mode::Instant),
            ModeArg::Encode => Some(Mode::Encode),
            ModeArg::Original => None,
        }
    }

    pub(crate) fn is_original(&self) -> bool {
        self.mode == Some(ModeArg::Original)
    }

    pub(crate) fn preset(&self) -> Option<String> {
        self.preset.clone()
    }

    /// Whether the subclip is rendered as the user chose. Without a choice, every subclip is.
    pub(super) fn accepts(&self, subclip: &Subclip) -> bool {
        if self.preset.is_some() {
            return subclip.preset == self.preset;
        }
        if self.is_original() {
            return subclip.original_quality;
        }
        let has_mode = !subclip.original_quality && subclip.preset.is_none();
        self.mode()
            .is_none_or(|mode| has_mode && subclip.mode == mode)
    }
}

/// The subclip's value of `--mode`, or else its preset.
pub(super) fn name(subclip: &Subclip) -> String {
    match &subclip.preset {
        Some(preset) => format!("preset {preset}"),
        None if subclip.original_quality => "original".to_owned(),
        None => subclip.mode.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;
    use protocol::id::VideoId;
    use serde_json::json;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        quality: QualityArgs,
    }

    fn parse(options: &str) -> Option<QualityArgs> {
        let words = std::iter::once("download").chain(options.split_whitespace());
        Line::try_parse_from(words).ok().map(|line| line.quality)
    }

    fn subclip(mode: &str, is_original: bool, preset: Option<&str>) -> Subclip {
        let subclip = json!({
            "id": VideoId::LEAST, "video_id": VideoId::LEAST, "name": "", "mode": mode,
            "original_quality": is_original, "preset": preset, "made_by": "", "status": "ready",
            "progress_permille": 0, "in_frame": 0, "out_frame": 1, "duration_frames": 1,
            "created_at": "2026-01-01T00:00:00Z", "needs_original_permission": false,
        });
        serde_json::from_value(subclip).unwrap()
    }

    #[test]
    fn a_file_of_another_mode_is_not_accepted() {
        let subclips = [
            subclip("smart", false, None),
            subclip("instant", false, None),
            subclip("smart", true, None),
            subclip("smart", false, Some("prores-hq")),
        ];
        let accepted = |options: &str| -> Vec<String> {
            let quality = parse(options).unwrap();
            let all = subclips.iter();
            all.filter(|one| quality.accepts(one)).map(name).collect()
        };

        assert_eq!(accepted("").len(), 4);
        assert_eq!(accepted("--mode smart"), ["smart"]);
        assert_eq!(accepted("--mode instant"), ["instant"]);
        assert_eq!(accepted("--mode original"), ["original"]);
        assert_eq!(accepted("--preset prores-hq"), ["preset prores-hq"]);
        assert!(accepted("--preset dnxhr-hqx").is_empty());
        assert!(parse("--mode smart --preset prores-hq").is_none());
    }
}
