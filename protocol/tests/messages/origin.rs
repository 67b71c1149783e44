//! Samples of the messages about the origin.

use protocol::cluster::bandwidth::Class;
use protocol::cluster::node_status::StatusReport;
use protocol::cluster::origin::{MoveReport, OriginReport};
use protocol::cluster::origin_peer::{
    Condition, End, Failure, FailureKind, Headers, Object, Operation, Request, Response, Version,
};
use testkit_base::golden::Golden;

pub(super) fn check(golden: &mut Golden, report: &StatusReport) {
    let origin = OriginReport {
        second_copies_bytes: 1 << 33,
        missing_copies_bytes: 2,
        moving: Some(MoveReport {
            number: 3,
            is_ready: true,
            problem: Some("it is full".to_owned()),
            done_bytes: 4,
            total_bytes: 5,
        }),
        through: vec!["berlin-1".to_owned()],
    };
    let report = StatusReport {
        origin,
        ..report.clone()
    };
    golden.check("vitals_origin", &report);

    let requests = operations().map(|operation| Request {
        version: 1,
        class: Class::Proxy,
        operation,
    });
    golden.check_since(6, "origin_requests", &requests.to_vec());
    let upload = Operation::Upload {
        key: key(),
        headers: Headers::default(),
        size_bytes: 1 << 39,
    };
    golden.check_since(7, "origin_upload_with_size", &upload);
    golden.check_since(6, "origin_ends", &vec![End::Complete, End::Abort]);
    golden.check_since(6, "origin_responses", &responses().to_vec());
}

fn key() -> String {
    "hls/a".to_owned()
}

fn version() -> Version {
    Version {
        entity_tag: Some("tag".to_owned()),
        version: Some("1".to_owned()),
    }
}

fn operations() -> [Operation; 7] {
    let headers = Headers {
        content_type: Some("video/mp4".to_owned()),
        cache_control: None,
    };
    [
        Operation::Read {
            key: key(),
            offset: 1,
            length: 2,
        },
        Operation::Write {
            key: key(),
            headers: headers.clone(),
            condition: Condition::Unchanged(version()),
            length: 3,
        },
        Operation::Upload {
            key: key(),
            headers,
            size_bytes: 0,
        },
        Operation::Part {
            upload: 4,
            number: 5,
            length: 6,
        },
        Operation::Delete(vec![key()]),
        Operation::List(key()),
        Operation::Copy {
            from: key(),
            to: "hls/b".to_owned(),
        },
    ]
}

fn responses() -> [Response; 6] {
    let object = Object {
        key: key(),
        size_bytes: 1,
        modified_ms: 2,
        version: version(),
    };
    [
        Response::Failed(Failure {
            kind: FailureKind::Unavailable,
            message: "it is full".to_owned(),
            remedy: Some("add space".to_owned()),
        }),
        Response::Done,
        Response::Read {
            object: object.clone(),
            length: 1,
        },
        Response::Written(version()),
        Response::Begun(3),
        Response::Page(vec![object]),
    ]
}
