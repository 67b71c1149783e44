//! The cluster-wide settings of `cluster.toml` as a map, for comparison with the cluster's.

use std::collections::BTreeMap;

use protocol::cluster::settings::{Settings, SignInPolicy, TRASH_KEPT_FOR};
use protocol::preset::Preset;
use serde_json::{Value, json};

use super::rule::Rule;
use super::site::{self, Site};
use super::{Auth, ByteSize, Cluster, Config, Delivery, Error, Limits, Render, Span};

/// Settings by key, such as `delivery.private`, with values as in the file. The preset named `x`
/// has the key `render.presets.x`, the rule named `x` the key `rule.x`.
pub type Shared = BTreeMap<String, Value>;

/// All cluster-wide keys except the presets, rules and sites.
pub const KEYS: [&str; 21] = [
    DISABLE_PASSWORDS,
    REQUIRE_TOTP,
    ARCHIVE_COPIES,
    "cluster.copies",
    "delivery.base_url",
    PRIVATE,
    "limits.filename_chars",
    "limits.trash",
    "limits.upload_expiry",
    "limits.upload_size",
    "render.audio_kbps",
    "render.av1",
    "render.gop",
    "render.keep_top",
    "render.ladder",
    "render.lazy",
    "render.lease",
    "render.max_attempts",
    "render.raw",
    "render.retry_backoff",
    "render.segment",
];

/// Their value is null for the default, and a client can omit them.
pub const OPTIONAL_KEYS: [&str; 3] = [ARCHIVE_COPIES, DISABLE_PASSWORDS, REQUIRE_TOTP];
const ARCHIVE_COPIES: &str = "cluster.archive_copies";
pub const DISABLE_PASSWORDS: &str = "auth.disable_passwords";
pub const REQUIRE_TOTP: &str = "auth.require_totp";
const PRIVATE: &str = "delivery.private";
const PRESETS: &str = "render.presets.";
/// Key prefix of rules. Unlike other settings, a rule can be absent.
pub const RULES: &str = "rule.";
/// Key of all `[[site]]` sections together, so that a section that is removed from the file is
/// removed from the cluster. Without sections its value is null.
pub const SITES: &str = "site";

impl Config {
    /// Converts the file's settings to those of the catalogue.
    pub fn settings(&self) -> Settings {
        Settings {
            ladder: self.render.ladder(),
            max_attempts: self.render.max_attempts,
            lease: self.render.lease.into(),
            retry_backoff: self.render.retry_backoff.into(),
            upload_expiry: self.limits.upload_expiry.into(),
            upload_max_bytes: self.limits.upload_size.as_bytes(),
            filename_max_chars: self.limits.filename_chars,
            copies: self.cluster.copies,
            archive_copies: self.cluster.archive_copies,
            delivery_base_url: self.delivery.base_url.clone(),
            delivery_private: self.delivery.private || self.requires_token(),
            // Store the default as `None`, as in a catalogue that has never had this setting.
            trash_kept_for: Some(self.limits.trash.into()).filter(|time| *time != TRASH_KEPT_FOR),
            raw: self.render.raw.clone(),
            sites: site::to_catalog(&self.sites),
            sign_in: self.auth.sign_in_policy(),
            ..Settings::default()
        }
    }

    /// The cluster-wide settings of the file.
    pub fn shared(&self) -> Shared {
        let settings = self.settings();
        let mut shared = by_key(self);
        shared.insert(PRIVATE.to_owned(), json!(settings.delivery_private));
        shared.extend([sites_entry(&settings)]);
        shared.extend(self.render.presets().iter().map(preset_entry));
        shared.extend(self.rules.iter().map(|rule| rule_entry(&rule.plain())));
        shared
    }
}

/// Converts the settings, presets and rules that a cluster has stored.
pub fn from_stored(settings: &Settings, presets: &[Preset], rules: &[Rule]) -> Shared {
    let mut shared = by_key(&sections(settings));
    shared.extend([sites_entry(settings)]);
    shared.extend(presets.iter().map(preset_entry));
    shared.extend(rules.iter().map(rule_entry));
    shared
}

/// Applies `changes`, including changed presets, to `settings`.
///
/// # Errors
/// A key is not cluster-wide, or the file would not accept the value.
pub fn change(settings: &Settings, changes: &Shared) -> Result<(Settings, Vec<Preset>), Error> {
    let mut file = to_json(&sections(settings));
    let mut presets = Vec::new();
    let mut sites = settings.sites.clone();
    for (key, value) in changes {
        if key == SITES {
            let sections: Option<Vec<Site>> = serde_json::from_value(value.clone())
                .map_err(|error| Error::invalid(key, error.to_string()))?;
            let sections = sections.unwrap_or_default();
            site::check(&sections)?;
            sites = site::to_catalog(&sections);
        } else if OPTIONAL_KEYS.contains(&key.as_str())
            && let Some((section, name)) = key.split_once('.')
            && let Some(section) = file[section].as_object_mut()
        {
            if value.is_null() {
                section.remove(name);
            } else {
                section.insert(name.to_owned(), value.clone());
            }
        } else if let Some(name) = key.strip_prefix(PRESETS) {
            let mut preset = value.clone();
            if let Some(preset) = preset.as_object_mut() {
                preset.insert("name".to_owned(), json!(name));
            }
            presets.push(preset);
            file["render"]["presets"] = json!(presets);
        } else if let (true, Some(slot)) = (
            KEYS.contains(&key.as_str()),
            file.pointer_mut(&pointer(key)),
        ) {
            *slot = value.clone();
        } else {
            let problem = "this is not a cluster-wide setting";
            return Err(Error::invalid(key, problem));
        }
        // Apply one change at a time, so that the error names its key.
        Config::read(&file).map_err(|error| Error::invalid(key, error.to_string()))?;
    }
    let config = Config::read(&file).expect("the last change was checked above");
    config.check()?;
    let changed = Settings {
        // Keep the current value, because `cluster.toml` has no key for this setting.
        max_lost_attempts: settings.max_lost_attempts,
        sites,
        ..config.settings()
    };
    Ok((changed, config.render.presets()))
}

/// The sign-in policy among the settings of a valid file.
pub fn sign_in_policy(file: &Shared) -> SignInPolicy {
    let value = |key: &str| file.get(key).cloned().unwrap_or_default();
    SignInPolicy {
        require_totp: serde_json::from_value(value(REQUIRE_TOTP)).unwrap_or_default(),
        disable_passwords: value(DISABLE_PASSWORDS).as_bool().unwrap_or_default(),
    }
}

/// Formats a value as in the file.
pub fn text(value: &Value) -> String {
    match toml::Value::try_from(value) {
        Ok(value) => value.to_string(),
        Err(_) if value.is_null() => "not set".to_owned(),
        Err(_) => value.to_string(),
    }
}

impl Config {
    fn read(file: &Value) -> Result<Self, serde_json::Error> {
        serde_json::from_value(file.clone())
    }
}

fn pointer(key: &str) -> String {
    format!("/{}", key.replace('.', "/"))
}

fn by_key(config: &Config) -> Shared {
    let file = to_json(config);
    let value = |key: &str| file.pointer(&pointer(key)).cloned().unwrap_or_default();
    KEYS.iter()
        .map(|key| ((*key).to_owned(), value(key)))
        .collect()
}

/// Converts the sections that have cluster-wide keys to JSON.
fn to_json(config: &Config) -> Value {
    json!({
        "cluster": config.cluster,
        "render": config.render,
        "limits": config.limits,
        "delivery": config.delivery,
        "auth": config.auth,
    })
}

fn preset_entry(preset: &Preset) -> (String, Value) {
    let mut value = json!({
        "codec": preset.codec,
        "lines": preset.lines,
        "burn_in": preset.burn_in,
    });
    if preset.colour_transform {
        value["look"] = json!(true);
    }
    if preset.synced_audio {
        value["synced_sound"] = json!(true);
    }
    // Only presets in the catalogue can have a LUT; those from a file never do.
    if let Some(lut) = preset.lut {
        value["lut"] = json!(lut.to_string());
    }
    (format!("{PRESETS}{}", preset.name), value)
}

fn sites_entry(settings: &Settings) -> (String, Value) {
    let sites = Some(site::from_catalog(&settings.sites)).filter(|sites| !sites.is_empty());
    (SITES.to_owned(), json!(sites))
}

fn rule_entry(rule: &Rule) -> (String, Value) {
    (format!("{RULES}{}", rule.name), json!(rule))
}

/// Builds the configuration that corresponds to `settings`.
fn sections(settings: &Settings) -> Config {
    let ladder = &settings.ladder;
    let span = |span: protocol::time::Span| Span::from_millis(span.as_millis());
    Config {
        cluster: Cluster {
            copies: settings.copies,
            archive_copies: settings.archive_copies,
            ..Cluster::default()
        },
        render: Render {
            ladder: ladder.rungs.clone(),
            segment: Span::from_millis(ladder.segment_ms.into()),
            gop: Span::from_millis(ladder.gop_ms.into()),
            keep_top: ladder.keep_top,
            av1: ladder.av1,
            lazy: ladder.lazy,
            audio_kbps: ladder.audio_kbps,
            max_attempts: settings.max_attempts,
            lease: span(settings.lease),
            retry_backoff: span(settings.retry_backoff),
            raw: settings.raw.clone(),
            ..Render::default()
        },
        limits: Limits {
            upload_size: ByteSize::from_bytes(settings.upload_max_bytes),
            upload_expiry: span(settings.upload_expiry),
            filename_chars: settings.filename_max_chars,
            trash: span(settings.trash_kept_for.unwrap_or(TRASH_KEPT_FOR)),
            ..Limits::default()
        },
        delivery: Delivery {
            base_url: settings.delivery_base_url.clone(),
            private: settings.delivery_private,
            ..Delivery::default()
        },
        auth: Auth {
            require_totp: settings.sign_in.require_totp,
            disable_passwords: settings.sign_in.disable_passwords,
            ..Auth::default()
        },
        ..Config::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_file_has_the_settings_of_a_new_catalogue_but_for_the_rungs() {
        let mut settings = Config::default().settings();
        let rungs = Settings::default().ladder.rungs;
        let rungs = std::mem::replace(&mut settings.ladder.rungs, rungs);
        assert_eq!(settings, Settings::default());
        for pair in rungs.windows(2) {
            let percent = pair[0].video_kbps * 100 / pair[1].video_kbps;
            assert!((150..=200).contains(&percent), "{pair:?}");
        }
    }

    /// A file in which every value differs from its default.
    const OTHER: &str = r#"
        [cluster]
        copies = 3
        archive_copies = 2
        [auth]
        require_totp = "administrators"
        disable_passwords = true
        [render]
        ladder = [{ height = 360, video_kbps = 800 }]
        segment = "4s"
        gop = "1s"
        keep_top = "never"
        av1 = true
        lazy = "in-place"
        audio_kbps = 96
        max_attempts = 5
        lease = "20s"
        retry_backoff = "0s"
        raw = ["braw"]
        presets = [{ name = "dailies", codec = "prores_lt", burn_in = { timecode = true } }]
        [limits]
        upload_size = "2TiB"
        upload_expiry = "2d"
        filename_chars = 100
        trash = "5d"
        [delivery]
        base_url = "https://cdn.example.com"
        private = true
        [[site]]
        name = "here"
        bandwidth = "100Mbit/s"
        schedule = [{ days = "mon-fri", hours = "08:00-19:00", bandwidth = "20Mbit/s" }]
    "#;

    #[test]
    fn every_setting_of_a_file_reaches_the_cluster() {
        let file: Config = toml::from_str(OTHER).unwrap();
        let expected = file.shared();
        let default = Config::default().shared();
        for key in KEYS {
            assert_ne!(expected[key], default[key], "{key}");
        }
        let (settings, presets) = change(&Settings::default(), &expected).unwrap();
        assert_eq!(settings, file.settings());
        assert_eq!(sign_in_policy(&expected), settings.sign_in);
        assert_eq!(presets, file.render.presets());
        assert_eq!(by_key(&sections(&settings)), by_key(&file));
        // Settings missing in the file are kept.
        let one = Shared::from([("delivery.private".to_owned(), json!(false))]);
        let (settings, _) = change(&settings, &one).unwrap();
        let expected = Settings {
            delivery_private: false,
            ..file.settings()
        };
        assert_eq!(settings, expected);
        assert!(OPTIONAL_KEYS.iter().all(|key| default[*key].is_null()));
        let (reset, _) = change(&settings, &default).unwrap();
        assert_eq!(reset.archive_copies, None);
        assert_eq!(reset.sign_in, SignInPolicy::default());
    }

    #[test]
    fn a_value_that_the_file_would_refuse_is_refused_with_its_key() {
        let refused = |key: &str, value: Value| {
            let changes = Shared::from([(key.to_owned(), value)]);
            let refused = change(&Settings::default(), &changes);
            let text = refused.expect_err(key).to_string();
            assert!(text.starts_with(key), "{text}");
        };
        refused("delivery.private", json!("yes"));
        refused("limits.upload_expiry", json!("500ms"));
        refused("limits.disk_reserve", json!("1GiB"));
        refused("node.name", json!("a"));
    }

    #[test]
    fn requiring_a_token_makes_playback_private() {
        let file: Config = toml::from_str("[auth]\nrequire_token = true").unwrap();
        let (settings, _) = change(&Settings::default(), &file.shared()).unwrap();
        assert!(settings.delivery_private);
    }

    #[test]
    fn values_are_formatted_as_in_the_file() {
        let file: Config = toml::from_str(OTHER).unwrap();
        let shared = file.shared();
        let text = |key: &str| text(&shared[key]);
        assert_eq!(text("delivery.private"), "true");
        assert_eq!(text("limits.upload_size"), r#""2TiB""#);
        let ladder = text("render.ladder");
        assert_eq!(ladder, "[{ height = 360, video_kbps = 800 }]");
    }
}
