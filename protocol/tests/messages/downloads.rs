//! Samples of the messages with which sites and clients fetch files.

use protocol::cluster::bandwidth::Class;
use protocol::cluster::check;
use protocol::cluster::rendition::ReadFile;
use protocol::download::{Head, Request};
use testkit_base::golden::Golden;

pub(super) fn check(golden: &mut Golden, read: ReadFile) {
    let fetch = Some(Class::Proxy);
    golden.check("rendition_fetch", &ReadFile { fetch, ..read });

    let request = check::Request {
        digest: Some("xxh64".to_owned()),
        ..Default::default()
    };
    golden.check("digest_request", &request);
    let response = check::Response {
        digest: Some("ef46db3751d8e999".to_owned()),
        ..Default::default()
    };
    golden.check("digest_response", &response);

    let headers = vec![("range".to_owned(), b"bytes=1-".to_vec())];
    let request = Request {
        ticket: "ticket".to_owned(),
        target: "/api/v1/proxies.zip".to_owned(),
        headers: headers.clone(),
        form: Some(b"video=1".to_vec()),
    };
    golden.check_since(6, "download_request", &request);
    let status = 206;
    golden.check_since(6, "download_head", &Head { status, headers });
}
