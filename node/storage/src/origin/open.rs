//! Creates a store's client from its configuration and the environment's credentials.

use std::path::Path as FilePath;
use std::sync::Arc;
use std::time::Duration;

use node_base::config;
use node_base::config::Provider;
use node_base::url_text::without_scheme;
use object_store::aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey, Checksum, S3ConditionalPut};
use object_store::azure::{MicrosoftAzure, MicrosoftAzureBuilder};
use object_store::gcp::{GoogleCloudStorage, GoogleCloudStorageBuilder};
use object_store::multipart::MultipartStore;
use object_store::path::Path;
use object_store::signer::Signer;
use object_store::{BackoffConfig, ClientOptions, ObjectStore, RetryConfig};
use tracing::warn;

use super::Error;
use super::client::{CONNECT_TIMEOUT, Connector};
use super::credentials;
use super::credentials::Profile;
use super::folder::FolderStore;
use super::listing::exact_path;
use super::pacing::SharedLink;
use super::peer::PeerStore;
use crate::mount::Mount;

/// Initial and maximum delay of the exponential backoff, which has random jitter.
const BACKOFF_INIT: Duration = Duration::from_millis(100);
const BACKOFF_MAX: Duration = Duration::from_secs(5);

/// Looks up an environment variable; replaced in tests.
pub type Environment<'a> = &'a (dyn Fn(&str) -> Option<String> + Sync);

/// A store and its optional capabilities.
pub(super) struct Opened {
    pub(super) store: Arc<dyn ObjectStore>,
    pub(super) prefix: Path,
    /// Signs requests that `object_store` does not support.
    pub(super) signer: Option<Arc<dyn Signer>>,
    /// Sends signed requests.
    pub(super) client: Option<reqwest::Client>,
    /// Accesses multipart uploads by id.
    pub(super) multiparts: Option<Arc<dyn MultipartStore>>,
    /// Fallback client that deletes one object per request. Set only if `store` uses bulk deletes.
    pub(super) single_deletes: Option<Arc<dyn ObjectStore>>,
    /// Whether objects keep their media type and cache lifetime.
    pub(super) keeps_headers: bool,
    /// Whether the store supports conditional puts.
    pub(super) conditional_put: bool,
    pub(super) folder: Option<Mount>,
    pub(super) provider: Option<Provider>,
    /// Why configured credentials are not used.
    pub(super) unused_credentials: Option<String>,
    pub(super) link: SharedLink,
    pub(super) is_forwarded: bool,
}

/// Environment variables from which `object_store` reads S3 credentials.
const AWS_VARIABLES: [&str; 12] = [
    "AWS_ACCESS_KEY_ID",
    "AWS_SECRET_ACCESS_KEY",
    "AWS_SESSION_TOKEN",
    "AWS_WEB_IDENTITY_TOKEN_FILE",
    "AWS_ROLE_ARN",
    "AWS_ROLE_SESSION_NAME",
    "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
    "AWS_CONTAINER_CREDENTIALS_FULL_URI",
    "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
    "AWS_ENDPOINT_URL_STS",
    "AWS_IMDSV1_FALLBACK",
    "AWS_METADATA_ENDPOINT",
];

/// Environment variables from which `object_store` reads Azure credentials.
const AZURE_VARIABLES: [&str; 10] = [
    "AZURE_STORAGE_ACCOUNT_NAME",
    "AZURE_STORAGE_ACCOUNT_KEY",
    "AZURE_STORAGE_SAS_TOKEN",
    "AZURE_STORAGE_CLIENT_ID",
    "AZURE_STORAGE_CLIENT_SECRET",
    "AZURE_STORAGE_TENANT_ID",
    "AZURE_CLIENT_ID",
    "AZURE_CLIENT_SECRET",
    "AZURE_TENANT_ID",
    "AZURE_FEDERATED_TOKEN_FILE",
];

/// Opens the store that `section` describes.
pub(super) fn open(
    section: &config::Origin,
    data_dir: &FilePath,
    environment: Environment<'_>,
) -> Result<Opened, Error> {
    open_as(section, Purpose::Origin { data_dir }, environment)
}

/// Describes the store of `section` as other nodes serve it. They add the prefix, and the
/// connections to them apply the sites' limits.
pub(super) fn through_peers(section: &config::Origin, store: PeerStore) -> Result<Opened, Error> {
    let described = describe(section)?;
    Ok(Opened {
        store: Arc::new(store),
        prefix: Path::default(),
        signer: None,
        client: None,
        multiparts: None,
        single_deletes: None,
        keeps_headers: !matches!(described, config::Store::Folder(_)),
        conditional_put: match described {
            config::Store::Folder(_) => false,
            config::Store::S3(s3) => s3.conditional_put,
            config::Store::Gcs { .. } | config::Store::Azure { .. } => true,
        },
        folder: None,
        provider: None,
        unused_credentials: None,
        link: SharedLink::default(),
        is_forwarded: true,
    })
}

fn describe(section: &config::Origin) -> Result<config::Store, Error> {
    section.store().map_err(|error| Error::Described {
        text: error.to_string(),
    })
}

/// Opens the store of an archive.
pub(super) fn archive(
    section: &config::Archive,
    environment: Environment<'_>,
) -> Result<Opened, Error> {
    let is_tape = section.is_tape();
    open_as(&section.store(), Purpose::Archive { is_tape }, environment)
}

#[derive(Clone, Copy)]
enum Purpose<'a> {
    Origin { data_dir: &'a FilePath },
    Archive { is_tape: bool },
}

fn open_as(
    section: &config::Origin,
    purpose: Purpose<'_>,
    environment: Environment<'_>,
) -> Result<Opened, Error> {
    match describe(section)? {
        config::Store::Folder(path) => Ok(folder(match purpose {
            Purpose::Origin { data_dir } => FolderStore::open(Mount::new(data_dir.join(path)))?,
            Purpose::Archive { is_tape } => {
                FolderStore::for_archive(Mount::new(path).with_tape(is_tape))
            }
        })),
        config::Store::S3(s3) => {
            let is_archive = matches!(purpose, Purpose::Archive { .. });
            bucket(section, &s3, environment, is_archive)
        }
        config::Store::Gcs {
            bucket,
            prefix,
            endpoint,
        } => google(section, bucket, &prefix, endpoint.as_deref(), environment),
        config::Store::Azure {
            container,
            prefix,
            endpoint,
        } => azure(section, container, &prefix, endpoint, environment),
    }
}

fn folder(store: FolderStore) -> Opened {
    let mount = store.mount.clone();
    Opened {
        store: Arc::new(store),
        // A folder needs no prefix.
        prefix: Path::default(),
        signer: None,
        client: None,
        multiparts: None,
        single_deletes: None,
        keeps_headers: false,
        conditional_put: false,
        folder: Some(mount),
        link: SharedLink::default(),
        is_forwarded: false,
        provider: None,
        unused_credentials: None,
    }
}

/// Creates an S3 client for `s3`.
pub(super) fn s3_client(
    section: &config::Origin,
    s3: &config::S3,
    connector: &Connector,
    environment: Environment<'_>,
) -> Result<AmazonS3, Error> {
    let builder = s3_builder(section, s3, connector, environment)?;
    builder.build().map_err(Error::of("open", &section.url))
}

fn s3_builder(
    section: &config::Origin,
    s3: &config::S3,
    connector: &Connector,
    environment: Environment<'_>,
) -> Result<AmazonS3Builder, Error> {
    let region = s3.region.clone();
    let region = region
        .or_else(|| environment("AWS_REGION"))
        .or_else(|| environment("AWS_DEFAULT_REGION"));
    let endpoint = s3.endpoint_in(region.as_deref());
    let mut builder = AmazonS3Builder::new()
        .with_http_connector(connector.clone())
        .with_bucket_name(&s3.bucket)
        .with_virtual_hosted_style_request(s3.host_style)
        .with_disable_tagging(true)
        .with_client_options(client_options(endpoint.as_deref())?)
        .with_retry(retries(section));
    if let Some(region) = region.as_deref().filter(|region| region.starts_with("cn-")) {
        let sts = format!("https://sts.{region}.amazonaws.com.cn");
        builder = builder.with_config(AmazonS3ConfigKey::StsEndpoint, sts);
    }
    for variable in AWS_VARIABLES {
        if let (Some(value), Ok(key)) = (environment(variable), variable.to_lowercase().parse()) {
            builder = builder.with_config(key, value);
        }
    }
    if let Some(Profile::Keys(keys)) = profile(environment) {
        builder = builder.with_credentials(Arc::new(keys));
    }
    if let Some(region) = region {
        builder = builder.with_region(region);
    }
    if let Some(endpoint) = endpoint {
        builder = builder.with_endpoint(endpoint);
    }
    if s3.sha256 {
        builder = builder.with_checksum_algorithm(Checksum::SHA256);
    }
    Ok(builder.with_conditional_put(if s3.conditional_put {
        S3ConditionalPut::ETagMatch
    } else {
        S3ConditionalPut::Disabled
    }))
}

/// The profile to use if the environment contains no credentials.
fn profile(environment: Environment<'_>) -> Option<Profile> {
    let own = ["AWS_ACCESS_KEY_ID", "AWS_WEB_IDENTITY_TOKEN_FILE"];
    let has_own = own.iter().any(|name| environment(name).is_some());
    (!has_own).then(|| Profile::of(environment))
}

fn bucket(
    section: &config::Origin,
    s3: &config::S3,
    environment: Environment<'_>,
    is_archive: bool,
) -> Result<Opened, Error> {
    let connector = Connector::new(section)?;
    let builder = s3_builder(section, s3, &connector, environment)?;
    // An archive's files are read back, so hashing them for the signature would only cost time.
    let builder = builder.with_unsigned_payload(is_archive);
    let built = |builder: AmazonS3Builder| builder.build().map_err(Error::of("open", &section.url));
    let store = Arc::new(built(builder.clone())?);
    // Shares the credentials, so that they are fetched only once.
    let single_deletes = builder
        .with_credentials(Arc::clone(store.credentials()))
        .with_disable_bulk_delete(true);
    Ok(Opened {
        single_deletes: Some(Arc::new(built(single_deletes)?)),
        store: Arc::clone(&store) as _,
        prefix: exact_path(&s3.prefix).unwrap_or_else(|| s3.prefix.as_str().into()),
        signer: Some(Arc::clone(&store) as _),
        client: Some(connector.plain()?),
        multiparts: Some(store),
        keeps_headers: true,
        conditional_put: s3.conditional_put,
        folder: None,
        link: connector.link.clone(),
        is_forwarded: false,
        provider: Some(s3.provider),
        unused_credentials: match profile(environment) {
            Some(Profile::Unsupported(why)) => {
                warn!("{why}; using the machine's own credentials instead");
                Some(why)
            }
            _ => None,
        },
    })
}

fn google(
    section: &config::Origin,
    bucket: String,
    prefix: &str,
    endpoint: Option<&str>,
    environment: Environment<'_>,
) -> Result<Opened, Error> {
    let connector = Connector::new(section)?;
    let mut builder = GoogleCloudStorageBuilder::new()
        .with_http_connector(connector.clone())
        .with_bucket_name(bucket)
        .with_client_options(client_options(endpoint)?)
        .with_retry(retries(section));
    if let Some(endpoint) = endpoint {
        builder = builder.with_base_url(endpoint);
    }
    if let Some(path) = environment("GOOGLE_APPLICATION_CREDENTIALS") {
        credentials::check_google(&path)?;
        builder = builder.with_application_credentials(path);
    }
    let store: GoogleCloudStorage = builder.build().map_err(Error::of("open", &section.url))?;
    let store = Arc::new(store);
    Ok(Opened {
        store: Arc::clone(&store) as _,
        prefix: exact_path(prefix).unwrap_or_else(|| prefix.into()),
        signer: Some(Arc::clone(&store) as _),
        client: Some(connector.plain()?),
        multiparts: Some(store),
        single_deletes: None,
        keeps_headers: true,
        conditional_put: true,
        folder: None,
        link: connector.link.clone(),
        is_forwarded: false,
        provider: Some(Provider::Gcs),
        unused_credentials: None,
    })
}

fn azure(
    section: &config::Origin,
    container: String,
    prefix: &str,
    endpoint: Option<String>,
    environment: Environment<'_>,
) -> Result<Opened, Error> {
    let connector = Connector::new(section)?;
    let mut builder = MicrosoftAzureBuilder::new()
        .with_http_connector(connector.clone())
        .with_container_name(container)
        .with_disable_tagging(true)
        .with_client_options(client_options(endpoint.as_deref())?)
        .with_retry(retries(section));
    for variable in AZURE_VARIABLES {
        if let (Some(value), Ok(key)) = (environment(variable), variable.to_lowercase().parse()) {
            builder = builder.with_config(key, value);
        }
    }
    let named = environment("AZURE_STORAGE_ACCOUNT_NAME");
    let account = named.or_else(|| account(endpoint.as_deref()?));
    let account = account.ok_or_else(|| Error::Described {
        text: "origin.endpoint: no storage account is specified; use https://ACCOUNT.blob.core.windows.net, or set AZURE_STORAGE_ACCOUNT_NAME in the node's environment".to_owned(),
    })?;
    builder = builder.with_account(account);
    if let Some(endpoint) = endpoint {
        builder = builder.with_endpoint(endpoint);
    }
    let store: MicrosoftAzure = builder.build().map_err(Error::of("open", &section.url))?;
    let store = Arc::new(store);
    Ok(Opened {
        store: Arc::clone(&store) as _,
        prefix: exact_path(prefix).unwrap_or_else(|| prefix.into()),
        signer: Some(store),
        client: Some(connector.plain()?),
        // No cleanup of multipart uploads is needed: Azure deletes uncommitted blocks after a week.
        multiparts: None,
        single_deletes: None,
        keeps_headers: true,
        conditional_put: true,
        folder: None,
        link: connector.link.clone(),
        is_forwarded: false,
        provider: Some(Provider::Azure),
        unused_credentials: None,
    })
}

/// Reads the account from `https://ACCOUNT.blob.core.windows.net`, or `http://host:port/ACCOUNT` of
/// an emulator.
fn account(endpoint: &str) -> Option<String> {
    let rest = without_scheme(endpoint)?;
    match rest.split_once('/') {
        Some((_, account)) => Some(account.to_owned()),
        None => Some(rest.split_once(".blob.")?.0.to_owned()),
    }
}

/// Builds the HTTP client options, which both [`Connector`] and `object_store` read.
fn client_options(endpoint: Option<&str>) -> Result<ClientOptions, Error> {
    // `object_store` panics if it cannot parse the endpoint.
    if let Some(endpoint) = endpoint
        && let Err(error) = reqwest::Url::parse(endpoint)
    {
        return Err(Error::Described {
            text: format!(
                "origin.endpoint: {endpoint} is not a valid URL ({error}); use a URL such as \"https://minio.example:9000\", and set addressing = \"path\" if the host is an IP address"
            ),
        });
    }
    Ok(ClientOptions::new()
        .with_allow_http(endpoint.is_some_and(|endpoint| endpoint.starts_with("http://")))
        .with_connect_timeout(CONNECT_TIMEOUT))
}

/// The retry settings. No other layer retries requests.
fn retries(section: &config::Origin) -> RetryConfig {
    let timeout: Duration = section.request_timeout.into();
    RetryConfig {
        backoff: BackoffConfig {
            init_backoff: BACKOFF_INIT,
            max_backoff: BACKOFF_MAX,
            base: 2.0,
        },
        max_retries: section.retries as usize,
        retry_timeout: timeout * 2,
    }
}
