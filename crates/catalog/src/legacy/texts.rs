//! Pure: the texts in records that format level 7 has reworded.
//!
//! `apply` stores them, so it writes the released words until the migration replaces them.

use std::fmt::Display;

use protocol::failure::Failure;
use protocol::format_level::FormatLevel;

use crate::Catalog;
use crate::editing::proxy::{Proxy, ProxyRecord};
use crate::editing::subclip::Subclip;
use crate::library::video::Video;
use crate::render::generation::Generation;
use crate::render::job::Job;

/// Today's words and the released ones, with `{}` for each value.
pub(crate) struct Text(&'static str, &'static str);

// Job failures.
pub(crate) const CANCELLED: Text = Text(
    "The job was cancelled. Retry it to continue.",
    "The work was cancelled; retry it to go on.",
);
pub(crate) const NO_FRAMES: Text = Text(
    "The file's video track has no frames. Export the file again.",
    "The file has a video track without pictures; export it again.",
);
pub(crate) const OUTPUT_LOST_TOO_OFTEN: Text = Text(
    "The job's output was lost too many times ({}). Check the nodes, then retry the job.",
    "Its finished files were lost {} times; look at the nodes, then retry.",
);
pub(crate) const INTERRUPTED_TOO_OFTEN: Text = Text(
    "The job was interrupted too many times ({}), because its node went offline or released it. Check the nodes, then retry the job.",
    "Its node was lost or gave it back {} times; look at the nodes, then retry.",
);
pub(crate) const OUTPUT_LOST: Text = Text("the job's output was lost", "its files were lost");

// Why a source is encoded instead of copied.
pub(crate) const NO_SMALLER_RENDITION: Text = Text(
    "there is no smaller rendition to verify it against",
    "there is no smaller rendition to check it by",
);
pub(crate) const OTHER_RESOLUTION: Text = Text(
    "the source is {}, but the top rendition is {}",
    "the source has {} pixels and the rung {}",
);
pub(crate) const NOT_SEEKABLE: Text = Text(
    "it is HDR, has a variable frame rate or is not seekable",
    "it cannot be entered at its key pictures",
);
pub(crate) const BIT_RATE_TOO_HIGH: Text = Text(
    "its bit rate of {} kbit/s is above the limit of {} kbit/s",
    "it has {} kbit/s, more than {}",
);
pub(crate) const NO_FIRST_KEYFRAME: Text = Text(
    "it does not start with an independent keyframe",
    "its first picture is no key picture that stands alone",
);
pub(crate) const KEYFRAMES_TOO_FAR_APART: Text = Text(
    "its keyframes are up to {}.{} s apart",
    "its key pictures lie up to {}.{} s apart",
);

const ALL: [Text; 11] = [
    CANCELLED,
    NO_FRAMES,
    OUTPUT_LOST_TOO_OFTEN,
    INTERRUPTED_TOO_OFTEN,
    OUTPUT_LOST,
    NO_SMALLER_RENDITION,
    OTHER_RESOLUTION,
    NOT_SEEKABLE,
    BIT_RATE_TOO_HIGH,
    NO_FIRST_KEYFRAME,
    KEYFRAMES_TOO_FAR_APART,
];

impl Text {
    /// The text to store at `level`.
    pub(crate) fn at(&self, level: FormatLevel, values: &[&dyn Display]) -> String {
        let template = if level.rewords_texts() {
            self.0
        } else {
            self.1
        };
        let fill = |text: String, value: &&dyn Display| text.replacen("{}", &value.to_string(), 1);
        values.iter().fold(template.to_owned(), fill)
    }

    /// Today's words for `stored`, if it is this text in the released ones.
    fn reword(&self, stored: &str) -> Option<String> {
        let mut parts = self.0.split("{}").zip(self.1.split("{}"));
        let (new, old) = parts.next()?;
        let (mut text, mut rest) = (new.to_owned(), stored.strip_prefix(old)?);
        for (new, old) in parts {
            let (value, after) = if old.is_empty() {
                (rest, "")
            } else {
                rest.split_once(old)?
            };
            text.extend([value, new]);
            rest = after;
        }
        rest.is_empty().then_some(text)
    }
}

impl Catalog {
    /// Replaces the released words. Records in the trash keep them.
    pub(super) fn reword_texts(&mut self) {
        let before = self.clone();
        for job in before.jobs() {
            if let Some(failure) = reword_failure(job.failure.as_ref()) {
                let mut job = Job::clone(job);
                job.failure = Some(failure);
                self.load_job(job);
            }
        }
        for video in before.videos() {
            if let Some(failure) = reword_failure(video.failure.as_deref()) {
                let mut video = Video::clone(video);
                video.failure = Some(Box::new(failure));
                self.load_video(video);
            }
        }
        for subclip in before.subclips() {
            if let Some(failure) = reword_failure(subclip.failure.as_ref()) {
                let mut subclip = Subclip::clone(subclip);
                subclip.failure = Some(failure);
                self.load_subclip(subclip);
            }
        }
        for proxy in before.proxies() {
            if let Some(failure) = reword_failure(proxy.failure.as_ref()) {
                let mut proxy = Proxy::clone(proxy);
                proxy.failure = Some(failure);
                self.proxy_tables.load(ProxyRecord::Proxy(proxy));
            }
        }
        for generation in before.generations() {
            if let Some(text) = reword(&generation.encoded_because) {
                let mut generation = Generation::clone(generation);
                generation.encoded_because = text;
                self.load_generation(generation);
            }
        }
    }
}

fn reword(stored: &str) -> Option<String> {
    ALL.iter().find_map(|text| text.reword(stored))
}

fn reword_failure(stored: Option<&Failure>) -> Option<Failure> {
    let mut failure = stored?.clone();
    failure.message = reword(&failure.message)?;
    failure.detail = reword(&failure.detail).unwrap_or(failure.detail);
    Some(failure)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_migration_gives_the_text_that_level_7_stores() {
        for text in ALL {
            let [old, new] = [6, 7].map(|level| text.at(FormatLevel::new(level), &[&1920, &25]));
            assert_eq!(reword(&old), Some(new));
            assert_eq!(reword(&format!("Because {old}")), None);
        }
    }
}
