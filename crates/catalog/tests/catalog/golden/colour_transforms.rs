//! Samples of colour transforms and grades.

use catalog::Command;
use catalog::editing::colour_transform::{
    Camera, ColourTransform, SetColourTransform, TransformScope,
};
use catalog::editing::grade::SetGrade;
use catalog::editing::proxy::{ProxyCommand, ProxyRecord};
use catalog::library::video::Video;
use catalog::snapshot::Record;
use protocol::grade::Cdl;
use protocol::preset::{Lut, LutInput, LutPart};
use protocol::time::Timestamp;
use testkit::world::{blob, video_id};

use super::project_id;

fn camera() -> TransformScope {
    TransformScope::Camera(Camera {
        project: project_id(),
        name: "Sony ILME-FX6".to_owned(),
        log: "s-log3".to_owned(),
    })
}

fn grade() -> Cdl {
    let sop = "(1.1 1 0.9)(-0.02 0 0.01)(1 1.2 0.8)";
    Cdl::parse(Some(sop), Some("0.85")).expect("valid")
}

pub(super) fn commands() -> [Command; 3] {
    [
        Command::SetColourTransform(SetColourTransform {
            of: camera(),
            colour_transform: Some(ColourTransform::Lut(blob(1))),
        }),
        Command::SetGrade(SetGrade {
            video: video_id(1),
            grade: Some(grade()),
        }),
        Command::Proxy(ProxyCommand::RenameLut {
            lut: blob(1),
            name: "Night".to_owned(),
        }),
    ]
}

pub(super) fn records() -> Vec<(&'static str, Record)> {
    let record = |of, transform| Record::ColourTransform(of, transform);
    let graded = Video {
        grade: Some(Box::new(grade())),
        ..super::video()
    };
    let name = ProxyRecord::LutName(blob(1), "Night".to_owned());
    let mut with_gamma = super::video();
    if let Some(probe) = &mut with_gamma.probe {
        probe.found.gamma = Some(157_286);
        probe.video.is_plain_hevc = true;
    }
    let [first, last] = ["-0.073", "1.095"].map(|level| level.parse().expect("valid"));
    let lut = Lut {
        input: LutInput::Range(first, last),
        ..Lut::identity()
    };
    let part = LutPart {
        input: LutInput::CodeValues,
        ..lut.parts().remove(0)
    };
    let part = ProxyRecord::LutPart(Timestamp::default(), part);
    vec![
        ("video_with_gamma", Record::Video(with_gamma)),
        ("lut_with_range", Record::Proxy(ProxyRecord::Lut(lut))),
        ("lut_part_with_input", Record::Proxy(part)),
        ("video_graded", Record::Video(graded)),
        ("lut_name", Record::Proxy(name)),
        (
            "look_of_camera",
            record(camera(), ColourTransform::Curve("s-log3-cine".to_owned())),
        ),
        (
            "look_of_project",
            record(
                TransformScope::Project(project_id()),
                ColourTransform::Lut(blob(2)),
            ),
        ),
        (
            "look_of_video",
            record(TransformScope::Video(video_id(3)), ColourTransform::Off),
        ),
    ]
}
