//! `[render]`: the ladder, edit proxy presets, and the limits and sandbox of workers.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use protocol::cluster::settings::RETRY_BACKOFF_MS;
use protocol::media::{KeepTop, Ladder, Lazy, Rung};
use protocol::preset::PRESETS_MAX;
use protocol::preset::{self, BurnIn, EditCodec};
use protocol::upload::card::is_raw;
use serde::{Deserialize, Serialize};

use super::units;
use super::units::{ByteSize, Span};
use super::{Error, Slots};

/// The default ladder. Its bit rates are 1.5 to 2 times apart, so that a player uses at least half
/// of the bandwidth it has.
const LADDER: [Rung; 4] = [
    rung(1080, 5000),
    rung(720, 2800),
    rung(480, 1500),
    rung(360, 800),
];

const fn rung(height: u32, video_kbps: u32) -> Rung {
    Rung { height, video_kbps }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Render {
    /// Highest rendition first; rungs above the source's resolution are left out.
    pub ladder: Vec<Rung>,
    /// Length of an HLS segment, rounded to whole GOPs.
    pub segment: Span,
    /// Time between two IDR frames.
    pub gop: Span,
    /// Whether a source that browsers can play is used as the top rendition without encoding.
    pub keep_top: KeepTop,
    /// Whether each rendition is also encoded in AV1.
    pub av1: bool,
    /// The videos whose larger renditions are rendered only when they are watched.
    pub lazy: Lazy,
    /// Bit rate of the stereo AAC track in kbit/s.
    pub audio_kbps: u32,
    /// Number of failed attempts after which a job fails permanently.
    pub max_attempts: u32,
    /// Job lease: how long a node can go without reporting on a job before the job is reassigned.
    pub lease: Span,
    /// Delay before the first retry; it doubles with each retry.
    pub retry_backoff: Span,
    /// A worker that produces no frame for this long is killed.
    pub stall_timeout: Span,
    /// Limit of one worker's address space. `None` derives it from each job.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub worker_memory: Option<ByteSize>,
    pub sandbox: Sandbox,
    /// Whether to use GPUs that pass a test.
    pub hardware: Hardware,
    /// Number of jobs that each GPU runs at once, in addition to the node's slots.
    pub gpu_slots: Slots,
    /// Path of the speech engine. Empty: search for it.
    pub whisper: PathBuf,
    /// Whether to keep the recording location in a video's metadata.
    pub keep_location: bool,
    /// Camera raw formats for which the machines have a decoder, by file extension.
    pub raw: BTreeSet<String>,
    /// Edit proxy presets in addition to the built-in ones.
    pub presets: Vec<Preset>,
}

/// An edit proxy preset.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Preset {
    pub name: String,
    pub codec: EditCodec,
    /// `None` stands for the codec's default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lines: Option<u32>,
    #[serde(default)]
    pub burn_in: BurnIn,
    /// Whether to apply the video's LUT or colour transform.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[serde(rename = "look")]
    pub colour_transform: bool,
    /// Whether to add the video's synced audio recording.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[serde(rename = "synced_sound")]
    pub synced_audio: bool,
}

/// What to do if the kernel does not fully support the sandbox.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Sandbox {
    /// Render anyway, and report it in the node's status.
    BestEffort,
    /// Do not render.
    Strict,
}

/// Whether a node uses its GPUs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Hardware {
    /// Working GPUs up to their capacity, and software for the rest.
    Auto,
    /// Only software.
    Never,
}

impl Default for Render {
    fn default() -> Self {
        let ladder = Ladder::default();
        Self {
            segment: Span::from_millis(ladder.segment_ms.into()),
            gop: Span::from_millis(ladder.gop_ms.into()),
            keep_top: ladder.keep_top,
            av1: ladder.av1,
            lazy: ladder.lazy,
            audio_kbps: ladder.audio_kbps,
            ladder: LADDER.to_vec(),
            max_attempts: 3,
            lease: Span::from_millis(15_000),
            retry_backoff: Span::from_millis(5000),
            stall_timeout: Span::from_millis(60_000),
            worker_memory: None,
            sandbox: Sandbox::Strict,
            hardware: Hardware::Auto,
            gpu_slots: Slots::Auto,
            whisper: PathBuf::new(),
            keep_location: false,
            raw: BTreeSet::new(),
            presets: Vec::new(),
        }
    }
}

impl Render {
    /// The configured path of the speech engine, if any.
    pub fn whisper(&self) -> Option<&Path> {
        Some(self.whisper.as_path()).filter(|path| !path.as_os_str().is_empty())
    }

    /// The ladder in the form used by render jobs.
    pub fn ladder(&self) -> Ladder {
        Ladder {
            rungs: self.ladder.clone(),
            segment_ms: u32::try_from(self.segment.as_millis()).unwrap_or(u32::MAX),
            gop_ms: u32::try_from(self.gop.as_millis()).unwrap_or(u32::MAX),
            audio_kbps: self.audio_kbps,
            keep_top: self.keep_top,
            av1: self.av1,
            lazy: self.lazy,
        }
    }

    /// The presets in the form used by the catalogue, which assigns their versions.
    pub fn presets(&self) -> Vec<preset::Preset> {
        let preset = |preset: &Preset| preset::Preset {
            name: preset.name.clone(),
            version: 0,
            codec: preset.codec,
            lines: preset.lines.unwrap_or_else(|| preset.codec.default_lines()),
            lut: None,
            burn_in: preset.burn_in,
            colour_transform: preset.colour_transform,
            synced_audio: preset.synced_audio,
            overlays: None,
        };
        self.presets.iter().map(preset).collect()
    }

    fn check_presets(&self) -> Result<(), Error> {
        let count = self.presets.len();
        units::within(
            "render.presets (number of presets)",
            &count,
            &(0..=PRESETS_MAX),
        )?;
        let built_in = preset::Preset::built_in();
        for (number, preset) in self.presets().iter().enumerate() {
            let problem = match preset.check() {
                Err(error) => error.to_string(),
                Ok(()) if built_in.iter().any(|known| known.name == preset.name) => {
                    "a built-in preset already has this name; choose another name".to_owned()
                }
                Ok(()) if self.presets[..number].iter().any(|p| p.name == preset.name) => {
                    "two presets have this name; names must be unique".to_owned()
                }
                Ok(()) => continue,
            };
            let key = format!("render.presets ({:?})", preset.name);
            return Err(Error::invalid(key, problem));
        }
        Ok(())
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        self.check_presets()?;
        let is_known = |ending: &String| is_raw(&format!("a.{ending}"));
        if let Some(unknown) = self.raw.iter().find(|ending| !is_known(ending)) {
            let problem = format!(
                "{unknown:?} is not a supported camera raw format; use braw, crm, nev or r3d"
            );
            return Err(Error::invalid("render.raw", problem));
        }
        let within = |key: &str, value: u64, low: u64, high: u64| {
            if (low..=high).contains(&value) {
                return Ok(());
            }
            Err(Error::invalid(
                key,
                format!("{value} is not between {low} and {high}"),
            ))
        };
        within(
            "render.ladder (number of rungs)",
            self.ladder.len() as u64,
            1,
            12,
        )?;
        for rung in &self.ladder {
            within("render.ladder.height", rung.height.into(), 64, 4320)?;
            within(
                "render.ladder.video_kbps",
                rung.video_kbps.into(),
                50,
                200_000,
            )?;
        }
        if !self.ladder.is_sorted_by(|a, b| a.height > b.height) {
            return Err(Error::invalid(
                "render.ladder",
                "list the rungs from highest to lowest, without repeating a height",
            ));
        }
        within("render.gop (ms)", self.gop.as_millis(), 250, 10_000)?;
        within(
            "render.segment (ms)",
            self.segment.as_millis(),
            1000,
            20_000,
        )?;
        if self.segment < self.gop {
            return Err(Error::invalid(
                "render.segment",
                "a segment must be at least one GOP long; increase render.segment or reduce render.gop",
            ));
        }
        if let Slots::Count(count) = self.gpu_slots {
            within("render.gpu_slots", count.into(), 1, 32)?;
        }
        within("render.audio_kbps", self.audio_kbps.into(), 32, 512)?;
        within("render.max_attempts", self.max_attempts.into(), 1, 100)?;
        within("render.lease (ms)", self.lease.as_millis(), 2000, 600_000)?;
        units::within(
            "render.retry_backoff",
            &self.retry_backoff,
            &units::spans(&RETRY_BACKOFF_MS),
        )?;
        within(
            "render.stall_timeout (ms)",
            self.stall_timeout.as_millis(),
            5000,
            3_600_000,
        )?;
        self.worker_memory.map_or(Ok(()), |limit| {
            within(
                "render.worker_memory (bytes)",
                limit.as_bytes(),
                1 << 30,
                1 << 40,
            )
        })
    }
}
