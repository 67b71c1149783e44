//! Samples of colour transforms for log footage.

use catalog::Command;
use catalog::editing::colour_transform::{
    Camera, ColourTransform, SetColourTransform, TransformScope,
};
use catalog::snapshot::Record;
use testkit::world::{blob, video_id};

use super::project_id;

fn camera() -> TransformScope {
    TransformScope::Camera(Camera {
        project: project_id(),
        name: "Sony ILME-FX6".to_owned(),
        log: "s-log3".to_owned(),
    })
}

pub(super) fn command() -> Command {
    Command::SetColourTransform(SetColourTransform {
        of: camera(),
        colour_transform: Some(ColourTransform::Lut(blob(1))),
    })
}

pub(super) fn records() -> Vec<(&'static str, Record)> {
    let record = |of, transform| Record::ColourTransform(of, transform);
    vec![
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
