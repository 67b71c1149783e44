//! A grade is rendered into a sequence, like its view.

use catalog::Command;
use catalog::editing::grade::SetGrade;
use catalog::review::ReviewCommand;
use catalog::review::approval::SetApproval;
use protocol::format_level::FormatLevel;
use protocol::grade::Cdl;
use protocol::review_link::Decision;
use testkit::commands;

use super::Shot;

#[test]
fn a_grade_renders_all_pieces_and_keeps_approvals() {
    let mut shot = Shot::new();
    shot.must(commands::raise_level(FormatLevel::FOURTH));
    let (video, grade) = (shot.id, Some(Cdl::parse(None, Some("0.5")).unwrap()));
    let rendered = |shot: &Shot| shot.probe().sequence().unwrap().transform.grade;
    // A pipeline can set the grade before the first frame.
    shot.must(SetGrade { video, grade });
    shot.write(1001..=1048);
    shot.settle();
    assert_eq!(rendered(&shot), grade);
    assert_eq!(shot.video().grade_before_lut(), None);

    shot.must(Command::Review(ReviewCommand::SetApproval(SetApproval {
        video,
        name: "Ana".to_owned(),
        decision: Some(Decision::Approved),
        revision: None,
    })));
    shot.must(SetGrade { video, grade: None });
    assert_eq!(shot.queued_pieces(), [0, 1]);
    assert_eq!(rendered(&shot), grade);
    shot.settle();
    assert_eq!(rendered(&shot), None);
    assert_eq!(shot.world.catalog.approvals(video).len(), 1);
}
