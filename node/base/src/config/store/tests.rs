//! Tests of the stores that `[origin]` describes.

use super::*;

fn section(text: &str) -> Result<Store, String> {
    let origin: Origin = toml::from_str(text).map_err(|error| error.to_string())?;
    origin.store().map_err(|error| error.to_string())
}

fn s3(text: &str) -> S3 {
    match section(text) {
        Ok(Store::S3(s3)) => s3,
        other => panic!("{text}: {other:?}"),
    }
}

#[test]
fn each_provider_has_defaults_for_all_keys_that_can_be_derived() {
    let aws = s3("url = \"s3://films/house\"");
    assert_eq!(
        (aws.bucket.as_str(), aws.prefix.as_str()),
        ("films", "house")
    );
    assert!(aws.host_style && aws.conditional_put && aws.sha256);
    assert_eq!((aws.region.as_deref(), aws.endpoint()), (None, None));
    let dotted = s3("url = \"s3://films.example\"");
    assert!(!dotted.host_style, "no certificate covers it");

    let minio = s3("url = \"s3://films\"\nprovider = \"minio\"\nendpoint = \"http://minio:9000/\"");
    assert_eq!(minio.endpoint().as_deref(), Some("http://minio:9000"));
    assert_eq!(minio.region.as_deref(), Some("us-east-1"));
    assert!(!minio.host_style && minio.conditional_put && !minio.sha256);
    assert_eq!(
        minio.other_style().endpoint().as_deref(),
        Some("http://films.minio:9000")
    );

    let r2 = s3("url = \"s3://films\"\nendpoint = \"https://a1.r2.cloudflarestorage.com\"");
    assert_eq!(
        (r2.provider, r2.region.as_deref()),
        (Provider::R2, Some("auto"))
    );
    let b2 = s3("url = \"s3://films\"\nendpoint = \"https://s3.eu-central-003.backblazeb2.com\"");
    assert_eq!(
        (b2.provider, b2.region.as_deref()),
        (Provider::B2, Some("eu-central-003"))
    );
    assert!(!b2.conditional_put);
    let ceph = s3("url = \"s3://films\"\nprovider = \"ceph\"\nendpoint = \"https://rgw:8443\"");
    assert!(!ceph.conditional_put && !ceph.host_style);
    let other = s3(
        "url = \"s3://films\"\nendpoint = \"https://notbackblazeb2.com\"\nregion = \"here\"\naddressing = \"host\"\nconditional_put = \"etag\"\nchecksum = \"sha256\"",
    );
    assert_eq!(other.provider, Provider::Other);
    assert_eq!(other.region.as_deref(), Some("here"));
    assert!(other.host_style && other.conditional_put && other.sha256);

    assert_eq!(
        section("url = \"gs://films/a/b\"").unwrap(),
        Store::Gcs {
            bucket: "films".to_owned(),
            prefix: "a/b".to_owned(),
            endpoint: None,
        }
    );
    assert!(matches!(
        section("url = \"az://films\"\nendpoint = \"https://house.blob.core.windows.net\""),
        Ok(Store::Azure {
            endpoint: Some(_),
            ..
        })
    ));
}

#[test]
fn a_region_in_china_uses_the_endpoint_of_its_partition() {
    let check = |text: &str, region: Option<&str>, endpoint: Option<&str>| {
        let s3 = s3(&format!("url = \"s3://films\"\n{text}"));
        assert_eq!(s3.provider, Provider::Aws, "{text}");
        assert_eq!(s3.region.as_deref(), region, "{text}");
        let found = s3.endpoint_in(s3.region.as_deref());
        assert_eq!(found.as_deref(), endpoint, "{text}");
    };
    let china = Some("https://films.s3.cn-north-1.amazonaws.com.cn");
    let region = Some("cn-north-1");
    check(
        "endpoint = \"https://s3.cn-north-1.amazonaws.com.cn\"",
        region,
        china,
    );
    check("region = \"cn-north-1\"", region, china);
    check("region = \"eu-west-1\"", Some("eu-west-1"), None);
    check("", None, None);
    check(
        "endpoint = \"https://s3.dualstack.eu-west-1.amazonaws.com\"",
        Some("eu-west-1"),
        Some("https://films.s3.dualstack.eu-west-1.amazonaws.com"),
    );
    check(
        "endpoint = \"https://s3.amazonaws.com\"",
        None,
        Some("https://films.s3.amazonaws.com"),
    );
}

#[test]
fn errors_of_an_invalid_store_name_the_key() {
    for (text, key) in [
        ("url = \"\"", "origin.url"),
        ("url = \"http://host/\"", "origin.url"),
        ("url = \"s3://\"", "origin.url"),
        ("url = \"s3://b/../c\"", "origin.url"),
        ("url = \"s3://b u\"", "origin.url"),
        ("url = \"file://\"", "origin.url"),
        ("url = \"file://../x\"", "origin.url"),
        ("url = \"s3://b\"\nprovider = \"minio\"", "origin.endpoint"),
        ("url = \"s3://b\"\nprovider = \"azure\"", "origin.provider"),
        ("url = \"az://b\"\nprovider = \"minio\"", "origin.provider"),
        (
            "url = \"s3://b\"\nendpoint = \"minio:9000\"",
            "origin.endpoint",
        ),
        (
            "url = \"s3://b\"\nendpoint = \"https://u:p@minio\"",
            "origin.endpoint",
        ),
        ("region = \"eu-west-1\"", "origin.region"),
    ] {
        let error = section(text).unwrap_err();
        assert!(error.starts_with(key), "{text}: {error}");
    }
    let error = section("url = \"s3://KEYID:S3CRET@bucket\"").unwrap_err();
    assert!(error.contains("environment"), "{error}");
    for url in [
        "s3://KEYID:S3CRET@bucket",
        "KEYID:S3CRET@bucket",
        "az://films?sv=1&sig=S3CRET",
        "az://films/a?sig=S3CRET",
    ] {
        let error = section(&format!("url = \"{url}\"")).unwrap_err();
        assert!(!error.contains("S3CRET"), "{error}");
    }
}
