//! Reads S3 credentials from `~/.aws/credentials` and `~/.aws/config`.
//!
//! Also reports unsupported settings in these files and in Google's credentials file. All other
//! sources (environment, web identity, container and instance metadata) are handled by
//! `object_store`.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use media::text;
use object_store::CredentialProvider;
use object_store::aws::AwsCredential;
use parking_lot::Mutex;
use serde::Deserialize;

use super::Error;
use super::open::Environment;

/// Maximum size of a credentials file.
const BYTES_MAX: u64 = 1 << 20;

/// The file is read again after this long, since other tools renew the credentials in it.
const FRESH: Duration = Duration::from_secs(30);

/// Settings of a profile for kinds of authentication that are not supported.
const OTHER_WAYS: [&str; 5] = [
    "role_arn",
    "credential_process",
    "sso_session",
    "sso_start_url",
    "login_session",
];

/// Result of reading a profile.
#[derive(Debug)]
pub(super) enum Profile {
    Keys(SharedFile),
    /// The profile uses an unsupported setting instead of keys. Holds the explanation, as part of a
    /// sentence.
    Unsupported(String),
    Nothing,
}

impl Profile {
    /// Reads the profile in `AWS_PROFILE`, or the default one.
    pub(super) fn of(environment: Environment<'_>) -> Self {
        let profile = environment("AWS_PROFILE").unwrap_or_else(|| "default".to_owned());
        let usual = |name: &str| {
            let home = environment("HOME")?;
            Some(PathBuf::from(home).join(".aws").join(name))
        };
        let file = |variable: &str, name: &str| {
            let named = environment(variable).map(PathBuf::from);
            named.or_else(|| usual(name))
        };
        // In `~/.aws/config`, sections are named `[profile NAME]`, except for `[default]`.
        let section = match profile.as_str() {
            "default" => profile.clone(),
            _ => format!("profile {profile}"),
        };
        let sources = [
            (file("AWS_SHARED_CREDENTIALS_FILE", "credentials"), &profile),
            (file("AWS_CONFIG_FILE", "config"), &section),
        ];
        let sources = sources
            .iter()
            .filter_map(|(path, section)| Some((path.as_ref()?, *section)));
        for (path, section) in sources.clone() {
            if let Some(keys) = SharedFile::open(path, section) {
                return Self::Keys(keys);
            }
        }
        for (path, section) in sources {
            let text = text(path).unwrap_or_default();
            let mut keys = pairs(&text, section).map(|(key, _)| key);
            if let Some(way) = keys.find(|key| OTHER_WAYS.contains(key)) {
                return Self::Unsupported(format!(
                    "profile {profile:?} in {} uses {way}, which is not supported; use access keys, or set AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN",
                    path.display()
                ));
            }
        }
        Self::Nothing
    }
}

/// Rejects a Google credentials file of an unsupported type.
///
/// # Errors
/// The file has another type.
pub(super) fn check_google(path: &str) -> Result<(), Error> {
    #[derive(Deserialize)]
    struct File {
        #[serde(rename = "type")]
        kind: String,
    }
    let file: Option<File> =
        text(Path::new(path)).and_then(|text| serde_json::from_str(&text).ok());
    match file.map(|file| file.kind) {
        Some(kind) if !matches!(kind.as_str(), "service_account" | "authorized_user") => {
            let kind: String = kind.chars().take(60).collect();
            Err(Error::Described {
                text: format!(
                    "GOOGLE_APPLICATION_CREDENTIALS points to a file of type {kind:?}, but only \"service_account\" and \"authorized_user\" are supported, not workload identity federation; use a service account key, or run the node on a Google Cloud machine with an attached service account"
                ),
            })
        }
        // `object_store` reports files that are invalid in other ways.
        _ => Ok(()),
    }
}

/// The credentials of one profile.
#[derive(Debug)]
pub(super) struct SharedFile {
    path: PathBuf,
    profile: String,
    read: Mutex<(Instant, Arc<AwsCredential>)>,
}

impl SharedFile {
    /// Opens the profile if the file has credentials for it.
    pub(super) fn open(path: &Path, profile: &str) -> Option<Self> {
        let keys = Arc::new(read(path, profile)?);
        Some(Self {
            path: path.to_owned(),
            profile: profile.to_owned(),
            read: Mutex::new((Instant::now(), keys)),
        })
    }
}

impl CredentialProvider for SharedFile {
    type Credential = AwsCredential;

    fn get_credential<'life0, 'async_trait>(
        &'life0 self,
    ) -> BoxFuture<'async_trait, object_store::Result<Arc<AwsCredential>>>
    where
        'life0: 'async_trait,
        Self: 'async_trait,
    {
        Box::pin(async move {
            let mut standing = self.read.lock();
            if standing.0.elapsed() > FRESH {
                // If the file is being rewritten right now, keep the previous credentials.
                let keys = read(&self.path, &self.profile).map(Arc::new);
                let keys = keys.unwrap_or_else(|| Arc::clone(&standing.1));
                *standing = (Instant::now(), keys);
            }
            Ok(Arc::clone(&standing.1))
        })
    }
}

fn text(path: &Path) -> Option<String> {
    let size = std::fs::metadata(path).ok()?.len();
    let bytes = (size <= BYTES_MAX).then(|| std::fs::read(path).ok())??;
    Some(text::decode(&bytes).ok()?.text)
}

fn read(path: &Path, profile: &str) -> Option<AwsCredential> {
    parse(&text(path)?, profile)
}

/// Keys and values of one section.
fn pairs<'a>(text: &'a str, section: &'a str) -> impl Iterator<Item = (&'a str, &'a str)> {
    let mut inside = false;
    text.lines().filter_map(move |line| {
        let line = line.trim();
        if let Some(name) = line.strip_prefix('[').and_then(|l| l.strip_suffix(']')) {
            inside = name.trim() == section;
            return None;
        }
        let (key, value) = line.split_once('=').filter(|_| inside)?;
        Some((key.trim(), value.trim()))
    })
}

fn parse(text: &str, profile: &str) -> Option<AwsCredential> {
    let (mut key_id, mut secret_key, mut token) = (None, None, None);
    for (key, value) in pairs(text, profile) {
        let value = Some(value.to_owned()).filter(|value| !value.is_empty());
        match key {
            "aws_access_key_id" => key_id = value,
            "aws_secret_access_key" => secret_key = value,
            "aws_session_token" => token = value,
            _ => {}
        }
    }
    Some(AwsCredential {
        key_id: key_id?,
        secret_key: secret_key?,
        token,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_selected_profile_is_used() {
        let text = "# mine\n[default]\naws_access_key_id = A\naws_secret_access_key=B=\n\n[other]\naws_access_key_id=C\naws_secret_access_key = D\naws_session_token = E\n[half]\naws_access_key_id = F\n";
        let found =
            |profile| parse(text, profile).map(|keys| (keys.key_id, keys.secret_key, keys.token));
        let own = |a: &str, b: &str, c: Option<&str>| {
            Some((a.to_owned(), b.to_owned(), c.map(str::to_owned)))
        };
        assert_eq!(found("default"), own("A", "B=", None));
        assert_eq!(found("other"), own("C", "D", Some("E")));
        assert_eq!(found("half"), None);
        assert_eq!(found("none"), None);
    }

    #[test]
    fn unsupported_settings_of_a_profile_are_reported() {
        let home = tempfile::tempdir().unwrap();
        std::fs::create_dir(home.path().join(".aws")).unwrap();
        let config = "[default]\nregion = x\n[profile a]\nrole_arn = arn:aws:iam::1:role/x\nsource_profile = default\n[profile b]\ncredential_process = /bin/keys\n[profile c]\nsso_session = s\n[profile d]\naws_access_key_id = K\naws_secret_access_key = S\n";
        std::fs::write(home.path().join(".aws/config"), config).unwrap();
        let of = |profile: &str| {
            Profile::of(&|name| match name {
                "HOME" => Some(home.path().to_string_lossy().into_owned()),
                "AWS_PROFILE" => Some(profile.to_owned()),
                _ => None,
            })
        };
        for (profile, way) in [
            ("a", "role_arn"),
            ("b", "credential_process"),
            ("c", "sso_session"),
        ] {
            let Profile::Unsupported(why) = of(profile) else {
                panic!("{profile} has no keys");
            };
            assert!(why.contains(way) && why.contains(profile), "{why}");
            assert!(!why.contains("arn:") && !why.contains("/bin/keys"), "{why}");
        }
        assert!(matches!(of("d"), Profile::Keys(_)));
        assert!(matches!(of("default"), Profile::Nothing));
    }

    #[test]
    fn googles_federation_files_are_refused_by_type() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let check = |text: &str| {
            std::fs::write(file.path(), text).unwrap();
            check_google(&file.path().to_string_lossy()).map_err(|error| error.to_string())
        };
        let text = "{\"type\": \"external_account\", \"token_url\": \"https://sts.example\"}";
        let error = check(text).unwrap_err();
        assert!(
            error.contains("external_account") && error.contains("federation"),
            "{error}"
        );
        assert_eq!(check("{\"type\": \"service_account\"}"), Ok(()));
        assert_eq!(check("nonsense"), Ok(()));
    }
}
