//! Pure: HTTP bodies for edit proxies, their presets and the relink check.

use protocol::grade::Cdl;
use protocol::id::{ProxyId, VideoId};
use protocol::media::Resolution;
use protocol::preset::{BurnIn, EditCodec, Overlays};
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::editing::file::FileState;

/// An edit proxy: a smaller file that an NLE can relink to the original, or a review file.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Proxy {
    pub id: ProxyId,
    pub video_id: VideoId,
    /// Name of the preset.
    pub preset: String,
    /// Version of the preset when the proxy was requested.
    pub preset_version: u32,
    pub codec: EditCodec,
    /// Whether downloading the file needs the permission to download originals, as a master does.
    pub needs_original_permission: bool,
    /// Frame size as stored in the file; `null` if unknown.
    pub resolution: Option<Resolution>,
    pub burn_in: BurnIn,
    /// The name of the LUT that is baked into the file; `null` if there is none, or if an earlier
    /// release rendered the file.
    pub lut_name: Option<String>,
    /// The grade that is baked into the file; `null` in the same cases.
    pub grade: Option<Cdl>,
    /// The file name that NLEs expect: the original's name with the extension `.mov`, or `.mp4`
    /// for a review file.
    pub filename: String,
    pub created_at: Timestamp,
    /// Whether the file starts with a slate, which makes it one frame longer than the original.
    pub slate: bool,
    #[serde(flatten)]
    pub file: FileState,
}

/// The edit proxy to create.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewProxy {
    /// Name of a preset. Defaults to the project's preset, or to `prores-proxy` if it has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preset: Option<String>,
}

/// All edit proxies of a video.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Proxies {
    /// Oldest first.
    pub items: Vec<Proxy>,
    pub total: u64,
}

/// A preset for edit proxies.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Preset {
    pub name: String,
    /// Increases with every change.
    pub version: u32,
    /// Built-in presets cannot be deleted or changed, but a saved preset can replace `h264`,
    /// `review` or one with a master codec.
    pub built_in: bool,
    pub codec: EditCodec,
    /// Maximum length of the shorter side in pixels. The proxy can be larger if that makes it an
    /// integer fraction of the original's size.
    pub lines: u32,
    /// Hash of the LUT that is applied; `null` for none.
    pub lut: Option<String>,
    pub burn_in: BurnIn,
    /// Whether the video's colour transform is applied.
    #[serde(rename = "look")]
    pub colour_transform: bool,
    /// Whether the video's synced audio is included.
    #[serde(rename = "synced_sound")]
    pub synced_audio: bool,
    pub overlays: Overlays,
    /// The logo's PNG file in Base64; `null` without a logo.
    pub logo_png: Option<String>,
}

/// All presets, sorted by name.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Presets {
    pub items: Vec<Preset>,
    pub total: u64,
}

/// The settings of a preset.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PresetChange {
    pub codec: EditCodec,
    /// Maximum length of the shorter side in pixels, 64 to 4320. If it is `null` or left out, it is
    /// 540, or 4320 with a master codec.
    pub lines: Option<u32>,
    /// Hash of the LUT to apply, as returned by `POST /luts`; none if `null` or left out.
    pub lut: Option<String>,
    #[serde(default)]
    pub burn_in: BurnIn,
    /// Whether to apply the video's colour transform. Ignored if `lut` is set.
    #[serde(default)]
    #[serde(rename = "look")]
    pub colour_transform: bool,
    /// Whether to include the video's synced audio, after the camera's audio tracks.
    #[serde(default)]
    #[serde(rename = "synced_sound")]
    pub synced_audio: bool,
    /// Replaces the text burn-ins, mask, logo and slate; `{}` removes them all. They stay as they
    /// are if this is `null` or left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub overlays: Option<Overlays>,
    /// A new image for the logo: a PNG file of at most 40 KiB and 2048x2048 pixels, in Base64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub logo_png: Option<String>,
}

/// An uploaded LUT.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Lut {
    /// Identifies the LUT. This is not the hash of the uploaded file.
    pub blake3: String,
    pub name: String,
    /// Number of points on each axis.
    pub size: u8,
    /// Problems with the file. Only the response to an upload has them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// Renames a LUT.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct LutChange {
    pub name: String,
}

/// The result of a relink check, which compares a proxy with its original to predict whether NLEs
/// will relink them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Report {
    pub proxy_id: ProxyId,
    /// File name of the original.
    pub original: String,
    /// File name of the proxy.
    pub proxy: String,
    pub rules: Vec<Rule>,
    pub editors: Vec<Editor>,
}

/// A property that NLEs compare when relinking.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Rule {
    /// `name`, `timecode`, `duration`, `frame_rate`, `audio`, `reel`, `field_order`, `size`,
    /// `pixel_aspect`, `colour`, `pictures`, and for an original with an alpha channel, `alpha`.
    pub rule: String,
    /// Whether the proxy matches the original.
    pub holds: bool,
    /// Value in the original.
    pub original: String,
    /// Value in the proxy.
    pub proxy: String,
    /// Consequence of the difference, as a full sentence; empty if the proxy matches.
    pub note: String,
}

/// Whether a particular NLE will relink the proxy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Editor {
    /// `Premiere Pro`, `DaVinci Resolve`, `Avid Media Composer`, `Final Cut Pro`.
    pub editor: String,
    pub relinks: bool,
    /// Failed rules that prevent relinking.
    pub blocked_by: Vec<String>,
    /// Failed rules that don't prevent relinking.
    pub warnings: Vec<String>,
    /// Instructions for relinking in this NLE.
    pub how: String,
}
