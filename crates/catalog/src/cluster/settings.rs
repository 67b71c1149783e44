//! Pure: changes the cluster-wide settings, and finds the changes that loosen a protection.

use protocol::cluster::settings::{Error, RequireTotp, Settings, SignInPolicy, TRASH_KEPT_FOR};
use protocol::format_level::FormatLevel;
use protocol::time::Span;

use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::authorize::Authorization;
use crate::access::caller::Principal;
use crate::context::Context;
use crate::outcome::{Effect, Rejection, Reply};

impl Catalog {
    pub(crate) fn set_settings(
        &mut self,
        context: &mut Context,
        settings: Settings,
    ) -> Result<Reply, Rejection> {
        settings.check().map_err(rejection)?;
        if self.settings == settings {
            return Ok(Reply::Already);
        }
        if self.settings.sign_in != settings.sign_in {
            if self.level.protects_by_default() {
                self.revoke_refused_sessions();
            }
            context.wake(Effect::AccessChanged);
        }

        // A reload or a restart has no caller, and so no other entry.
        if self.level.audits_loosened_settings() {
            let who = context.by.map_or(Principal::CLUSTER, |by| by.who);
            for subject in loosened(self.level(), &self.settings, &settings) {
                let entry = Authorization::admin(Action::SettingsLoosen, subject);
                self.write_audit_log(context, who, entry);
            }
        }

        self.settings = settings;
        Ok(Reply::Done)
    }
}

/// The value of `cluster.archive_copies` if it isn't set, for originals with this many `copies`.
pub(crate) fn default_archive_copies(level: FormatLevel, copies: u32) -> u32 {
    if level.archives_follow_copies() {
        copies
    } else {
        1
    }
}

/// Describes each security or retention setting that is weaker in `new`, such as
/// `cluster.copies from 3 to 2`. The audit log stores these texts, so changing one needs a format level.
pub fn loosened(level: FormatLevel, old: &Settings, new: &Settings) -> Vec<String> {
    // The first settings of a new cluster replace values that were never in use.
    if *old == Settings::default() {
        return Vec::new();
    }

    // One default for both, so that a lower `copies` is reported only once.
    let default_archives = default_archive_copies(level, new.copies);
    protections(old, default_archives)
        .into_iter()
        .zip(protections(new, default_archives))
        .filter(|(old, new)| new.strength < old.strength)
        .map(|(old, new)| format!("{} from {} to {}", old.key, old.value, new.value))
        .collect()
}

/// The value of a security or retention setting.
struct Protection {
    /// The key in `cluster.toml`.
    key: &'static str,
    value: String,
    /// A higher number protects more.
    strength: u64,
}

impl Protection {
    fn new(key: &'static str, value: impl std::fmt::Display, strength: u64) -> Self {
        Self {
            key,
            value: value.to_string(),
            strength,
        }
    }

    fn number(key: &'static str, value: impl std::fmt::Display + Into<u64> + Copy) -> Self {
        Self::new(key, value, value.into())
    }

    fn span(key: &'static str, span: Span) -> Self {
        let millis = span.as_millis();
        let units = [
            ("d", 86_400_000),
            ("h", 3_600_000),
            ("m", 60_000),
            ("s", 1000),
        ];
        let (unit, unit_ms) = units
            .into_iter()
            .find(|(_, unit_ms)| millis.is_multiple_of(*unit_ms))
            .unwrap_or(("ms", 1));
        Self::new(key, format!("{}{unit}", millis / unit_ms), millis)
    }
}

fn protections(settings: &Settings, default_archives: u32) -> [Protection; 7] {
    // This lists every field, so that a new setting doesn't compile until it is classified.
    let Settings {
        sign_in: SignInPolicy {
            require_totp,
            disable_passwords,
        },
        delivery_private,
        copies,
        archive_copies,
        trash_kept_for,
        upload_expiry,
        ladder: _,
        max_attempts: _,
        max_lost_attempts: _,
        lease: _,
        retry_backoff: _,
        upload_max_bytes: _,
        filename_max_chars: _,
        delivery_base_url: _,
        raw: _,
        sites: _,
    } = *settings;
    let (totp, totp_strength) = match require_totp {
        RequireTotp::None => ("none", 0),
        RequireTotp::Administrators => ("administrators", 1),
        RequireTotp::All => ("all", 2),
    };

    [
        Protection::new("auth.require_totp", totp, totp_strength),
        Protection::number("auth.disable_passwords", disable_passwords),
        Protection::number("delivery.private", delivery_private),
        Protection::number("cluster.copies", copies),
        Protection::number(
            "cluster.archive_copies",
            archive_copies.unwrap_or(default_archives),
        ),
        Protection::span("limits.trash", trash_kept_for.unwrap_or(TRASH_KEPT_FOR)),
        Protection::span("limits.upload_expiry", upload_expiry),
    ]
}

fn rejection(error: Error) -> Rejection {
    match error {
        Error::Limit { what, given, limit } => Rejection::Limit { what, given, limit },
        Error::Invalid { what, state } => Rejection::wrong_state(what, state),
    }
}

#[cfg(test)]
mod tests {
    use protocol::time::Timestamp;

    use super::*;
    use crate::{Command, Stamp};

    fn strict() -> Settings {
        Settings {
            sign_in: SignInPolicy {
                require_totp: RequireTotp::All,
                disable_passwords: true,
            },
            delivery_private: true,
            copies: 3,
            archive_copies: Some(3),
            trash_kept_for: Some(Span::from_secs(365 * 86_400)),
            upload_expiry: Span::from_secs(180 * 3600),
            ..Settings::default()
        }
    }

    /// The subjects of the audit log after a node has applied each of `steps`.
    fn logged(level: FormatLevel, steps: [Settings; 2]) -> Vec<String> {
        let mut catalog = Catalog::at_level(level);
        for (index, settings) in (1..).zip(steps) {
            let stamp = Stamp::new(index, Timestamp::default());
            let outcome = catalog.apply(stamp, Command::SetSettings { settings });
            outcome.reply.expect("valid");
        }
        let entries = catalog.audit_entries_after(0);
        entries.map(|entry| entry.subject.clone()).collect()
    }

    #[test]
    fn each_loosened_setting_is_logged_from_format_level_6() {
        let steps = [strict(), Settings::default()];
        assert_eq!(
            logged(FormatLevel::NEWEST, steps.clone()),
            [
                "auth.require_totp from all to none",
                "auth.disable_passwords from true to false",
                "delivery.private from true to false",
                "cluster.copies from 3 to 2",
                "cluster.archive_copies from 3 to 2",
                "limits.trash from 365d to 30d",
                "limits.upload_expiry from 180h to 7d",
            ]
        );
        assert_eq!(logged(FormatLevel::FIFTH, steps), [""; 0]);
    }

    #[test]
    fn one_archive_loosens_the_default_from_format_level_7() {
        let steps = [None, Some(1)].map(|archive_copies| Settings {
            archive_copies,
            ..strict()
        });
        assert_eq!(
            logged(FormatLevel::NEWEST, steps.clone()),
            ["cluster.archive_copies from 3 to 1"]
        );
        assert_eq!(logged(FormatLevel::FIFTH.next(), steps), [""; 0]);
    }

    #[test]
    fn first_settings_and_stricter_ones_are_not_logged() {
        let first = Settings {
            copies: 1,
            ..Settings::default()
        };
        assert_eq!(logged(FormatLevel::NEWEST, [first, strict()]), [""; 0]);
    }
}
