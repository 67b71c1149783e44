//! `reelmesh proxies presets`: lists, saves and deletes the presets for proxies and review files.

use std::io::Read as _;
use std::path::{Path, PathBuf};

use api_types::editing::proxy::{Lut, Preset, PresetChange, Presets};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use protocol::preset::overlays::{self, Logo, Mask, Position, Slate, SlateLine, SubtitleBurnIn};
use protocol::preset::{BurnIn, EditCodec, Overlays};
use reqwest::Method;

use super::colour_transform::by_name;
use super::impact;
use crate::client::{Client, unknown};
use crate::progress::confirm;
use crate::{Error, Kind, Shared, examples, output, table};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Action {
    /// Create a preset, or change one. Settings that you leave out stay as they are.
    #[command(after_help = examples!(
        "proxies presets set dailies --from review --mask 2.39 --logo studio.png",
        "proxies presets set dailies --text 'top-left={shot} {artist}' --text top-centre=",
        "proxies presets set conform --codec prores-hq --lines 2160",
        "proxies presets set client --codec h264 --slate '{shot}' --slate-line 'Notes={notes}'"
    ))]
    Set(Box<SetArgs>),
    /// Delete a preset. Proxies that were created with it are kept.
    #[command(after_help = examples!("proxies presets rm dailies"))]
    Rm {
        /// Name of the preset.
        #[arg(value_parser = name)]
        name: String,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct SetArgs {
    /// Name of the preset.
    #[arg(value_parser = name)]
    name: String,
    /// Start from the settings of this preset.
    #[arg(long, value_name = "NAME")]
    from: Option<String>,
    /// Codec: h264 (an MP4 for review), h264-intra, prores-proxy, prores-lt or dnxhr-lb, or a master
    /// codec: prores-422, prores-hq, prores-4444, dnxhr-sq, dnxhr-hq or dnxhr-hqx.
    #[arg(long, value_parser = codec)]
    codec: Option<EditCodec>,
    /// Maximum length of the shorter side of a frame, in pixels.
    #[arg(long, value_name = "PIXELS")]
    lines: Option<u32>,
    /// Apply the LUT and the grade that each video plays with, or stop that with `--look=false`.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    look: Option<bool>,
    /// Apply this uploaded LUT instead of each video's own. `off` removes it from the preset.
    #[arg(long, value_name = "NAME")]
    lut: Option<String>,
    /// Add the tracks of the synced audio, or stop that with `--synced-audio=false`.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    synced_audio: Option<bool>,
    /// Burn in text at top-left, top-centre, top-right, bottom-left, bottom-centre or bottom-right.
    /// Placeholders include `{frame}`, `{timecode}`, `{name}` and any field. Empty text removes it.
    #[arg(long, value_name = "POSITION=TEMPLATE", value_parser = text)]
    text: Vec<(Position, String)>,
    /// Mask the image to an aspect ratio, such as 2.39 or 4:3.
    #[arg(long, value_name = "RATIO", value_parser = ratio)]
    mask: Option<(u16, u16)>,
    /// Opacity of the mask [default: 100].
    #[arg(long, value_name = "PERCENT")]
    mask_opacity: Option<u8>,
    /// Add a logo from a PNG file of at most 40 KiB.
    #[arg(long, value_name = "FILE")]
    logo: Option<PathBuf>,
    /// Position of the logo [default: top-right].
    #[arg(long, value_name = "POSITION", value_parser = position)]
    logo_position: Option<Position>,
    /// Opacity of the logo [default: 100].
    #[arg(long, value_name = "PERCENT")]
    logo_opacity: Option<u8>,
    /// Start the file with a one-frame slate that has this title.
    #[arg(long, value_name = "TEMPLATE")]
    slate: Option<String>,
    /// A line on the slate. Repeat for more lines; they replace the existing ones.
    #[arg(long, value_name = "LABEL=TEMPLATE", value_parser = slate_line)]
    slate_line: Vec<SlateLine>,
    /// Whether the slate shows a thumbnail [default: true].
    #[arg(long, value_name = "BOOL")]
    slate_thumbnail: Option<bool>,
    /// Burn in the video's default transcript as subtitles.
    #[arg(long)]
    subtitles: bool,
    /// Burn in the transcript in this language, such as en, instead of the default one.
    #[arg(long, value_name = "LANGUAGE")]
    subtitle_language: Option<String>,
    /// Remove an overlay before the other options are applied. Can be repeated.
    #[arg(long, value_name = "OVERLAY")]
    remove: Vec<Overlay>,
    #[command(flatten)]
    impact: impact::Args,
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
enum Overlay {
    Text,
    Mask,
    Logo,
    Slate,
    Subtitles,
}

pub(super) async fn run(
    shared: &Shared,
    client: &Client,
    action: Option<Action>,
) -> Result<(), Error> {
    match action {
        None => list(shared, client).await,
        Some(Action::Set(args)) => Box::pin(set(shared, client, *args)).await,
        Some(Action::Rm { name }) => {
            client.delete(&format!("/presets/{name}")).await?;
            confirm(shared, &format!("Deleted preset {name}."));
            Ok(())
        }
    }
}

async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let presets: Presets = client.fetch("/presets", &[]).await?;
    let head = ["NAME", "CODEC", "MAX HEIGHT", "VERSION", "TYPE"];
    table::print_list(shared, &presets.items, "No presets.", head, |preset| {
        let source = if preset.built_in {
            "built-in"
        } else {
            "custom"
        };
        [
            preset.name.clone(),
            unknown::value(&preset.name, "codec")
                .unwrap_or_else(|| preset.codec.as_str().to_owned()),
            preset.lines.to_string(),
            preset.version.to_string(),
            source.to_owned(),
        ]
    });
    Ok(())
}

async fn set(shared: &Shared, client: &Client, args: SetArgs) -> Result<(), Error> {
    let presets: Presets = client.fetch("/presets", &[]).await?;
    let start = args.from.as_ref().unwrap_or(&args.name);
    let base = presets.items.iter().find(|it| it.name == *start);
    if base.is_none() && args.from.is_some() {
        let message = format!("preset {start:?} was not found; see `reelmesh proxies presets`");
        return Err(Error::new(Kind::NotFound, message));
    }
    let codec = args.codec.or_else(|| base.map(|base| base.codec));
    let codec = codec.ok_or_else(|| usage("a new preset needs --codec or --from"))?;
    let is_review = codec == EditCodec::H264;
    let mut overlays = base.map(|base| base.overlays.clone()).unwrap_or_default();
    args.apply(&mut overlays)?;
    let lut = match args.lut.as_deref() {
        None => base.and_then(|base| base.lut.clone()),
        Some("off") => None,
        Some(name) => {
            let luts: Vec<Lut> = client.fetch("/luts", &[]).await?;
            Some(by_name(&luts, name.to_owned())?)
        }
    };
    let look = args.look.or_else(|| Some(base?.colour_transform));
    let synced_audio = args.synced_audio.or_else(|| Some(base?.synced_audio));

    let change = PresetChange {
        codec,
        lines: args.lines.or_else(|| base.map(|base| base.lines)),
        lut,
        burn_in: base.map_or_else(BurnIn::default, |it| it.burn_in),
        colour_transform: look.unwrap_or(is_review),
        synced_audio: synced_audio.unwrap_or(is_review),
        overlays: Some(overlays),
        logo_png: args.logo.as_deref().map(read_logo).transpose()?,
    };
    let path = format!("/presets/{}", args.name);
    if !args.impact.announce(shared, client, &path, &change).await? {
        return Ok(());
    }
    let saved: Preset = client.send_json(Method::PUT, &path, &change).await?;
    if shared.json {
        output::report(None, crate::json!(saved));
    } else {
        let (name, version) = (saved.name, saved.version);
        confirm(shared, &format!("Saved preset {name}, version {version}."));
    }
    Ok(())
}

impl SetArgs {
    fn apply(&self, overlays: &mut Overlays) -> Result<(), Error> {
        for overlay in &self.remove {
            match overlay {
                Overlay::Text => overlays.text = overlays::TextBurnIns::default(),
                Overlay::Mask => overlays.mask = None,
                Overlay::Logo => overlays.logo = None,
                Overlay::Slate => overlays.slate = None,
                Overlay::Subtitles => overlays.subtitles = None,
            }
        }
        for (position, template) in &self.text {
            overlays.text.at_mut(*position).clone_from(template);
        }
        if let Some((width, height)) = self.mask {
            overlays.mask = Some(Mask {
                width,
                height,
                opacity_percent: overlays.mask.map_or(100, |mask| mask.opacity_percent),
            });
        }
        if let Some(percent) = self.mask_opacity {
            existing(overlays.mask.as_mut(), "mask")?.opacity_percent = percent;
        }
        if self.logo.is_some() {
            overlays.logo.get_or_insert(Logo {
                image: None,
                position: Position::TopRight,
                opacity_percent: 100,
            });
        }
        if let Some(position) = self.logo_position {
            existing(overlays.logo.as_mut(), "logo")?.position = position;
        }
        if let Some(percent) = self.logo_opacity {
            existing(overlays.logo.as_mut(), "logo")?.opacity_percent = percent;
        }
        if let Some(title) = &self.slate {
            let slate = overlays.slate.get_or_insert_with(|| Slate {
                thumbnail: true,
                ..Slate::default()
            });
            slate.title.clone_from(title);
        }
        if !self.slate_line.is_empty() {
            let slate = existing(overlays.slate.as_mut(), "slate")?;
            slate.lines.clone_from(&self.slate_line);
        }
        if let Some(thumbnail) = self.slate_thumbnail {
            existing(overlays.slate.as_mut(), "slate")?.thumbnail = thumbnail;
        }
        if self.subtitles || self.subtitle_language.is_some() {
            let language = self.subtitle_language.clone();
            overlays.subtitles = Some(SubtitleBurnIn { language });
        }
        Ok(())
    }
}

fn existing<T>(overlay: Option<T>, name: &str) -> Result<T, Error> {
    overlay.ok_or_else(|| usage(&format!("the preset has no {name}; add one with --{name}")))
}

fn usage(message: &str) -> Error {
    Error::new(Kind::Usage, message.to_owned())
}

/// Reads a logo, and returns it in Base64.
fn read_logo(path: &Path) -> Result<String, Error> {
    let mut png = Vec::new();
    let limit = overlays::LOGO_MAX_BYTES as u64 + 1;
    std::fs::File::open(path)
        .and_then(|file| file.take(limit).read_to_end(&mut png))
        .map_err(|error| usage(&format!("cannot read {}: {error}", path.display())))?;
    overlays::check_logo(&png)
        .map_err(|error| usage(&format!("cannot use {}: {error}", path.display())))?;
    Ok(BASE64.encode(png))
}

fn name(text: &str) -> Result<String, &'static str> {
    let is_plain = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-');
    let is_valid = !text.is_empty() && text.bytes().all(is_plain);
    is_valid
        .then(|| text.to_owned())
        .ok_or("use only a-z, 0-9 and -")
}

fn codec(text: &str) -> Result<EditCodec, &'static str> {
    let mut all = EditCodec::ALL.into_iter();
    all.find(|codec| codec.as_str() == text.replace('-', "_"))
        .ok_or("use h264, h264-intra, prores-proxy, prores-lt, prores-422, prores-hq, prores-4444, dnxhr-lb, dnxhr-sq, dnxhr-hq or dnxhr-hqx")
}

fn position(text: &str) -> Result<Position, &'static str> {
    let name = text.replace('-', "_").replace("center", "centre");
    serde_json::from_value(name.into()).map_err(
        |_| "use top-left, top-centre, top-right, bottom-left, bottom-centre or bottom-right",
    )
}

fn text(text: &str) -> Result<(Position, String), &'static str> {
    let parts = text.split_once('=');
    let (at, template) = parts.ok_or("use POSITION=TEMPLATE, such as top-left={shot}")?;
    Ok((position(at)?, template.to_owned()))
}

fn slate_line(text: &str) -> Result<SlateLine, &'static str> {
    let parts = text.split_once('=');
    let (label, text) = parts.ok_or("use LABEL=TEMPLATE, such as Artist={artist}")?;
    Ok(SlateLine {
        label: label.to_owned(),
        text: text.to_owned(),
    })
}

/// Parses `4:3`, `2.39` or `2.39:1` as a fraction.
fn ratio(text: &str) -> Result<(u16, u16), &'static str> {
    let (width, height) = text.split_once([':', '/']).unwrap_or((text, "1"));
    let (whole, decimals) = width.split_once('.').unwrap_or((width, ""));
    let fraction = || {
        let scale = 10_u16.checked_pow(u32::try_from(decimals.len()).ok()?)?;
        let height = height.parse::<u16>().ok()?.checked_mul(scale)?;
        Some((format!("{whole}{decimals}").parse::<u16>().ok()?, height))
    };
    fraction().ok_or("use a ratio such as 2.39 or 4:3")
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        args: SetArgs,
    }

    fn applied(overlays: &Overlays, options: &[&str]) -> Option<Overlays> {
        let line = Line::try_parse_from([&["set", "dailies"], options].concat()).ok()?;
        let mut overlays = overlays.clone();
        line.args.apply(&mut overlays).ok().map(|()| overlays)
    }

    #[test]
    fn options_change_only_their_own_settings() {
        let none = Overlays::default();
        let options = [
            "--mask",
            "2.39",
            "--text",
            "top-center=a={b}",
            "--slate",
            "{shot}",
        ];
        let first = applied(&none, &options).unwrap();
        assert_eq!(first.text.top_centre, "a={b}");
        let second = applied(&first, &["--mask-opacity", "50", "--remove", "slate"]).unwrap();
        let mask = second.mask.unwrap();
        assert_eq!(
            (mask.width, mask.height, mask.opacity_percent),
            (239, 100, 50)
        );
        assert_eq!((second.text, second.slate), (first.text, None));
        assert_eq!(applied(&none, &["--logo-opacity", "50"]), None);
    }

    #[test]
    fn ratios_are_exact_fractions() {
        assert_eq!(ratio("4:3"), Ok((4, 3)));
        assert_eq!(ratio("1.85:1"), Ok((185, 100)));
        for bad in ["", "wide", "1.777778", "-2"] {
            assert!(ratio(bad).is_err(), "{bad}");
        }
    }
}
