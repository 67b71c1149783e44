//! Tests of colour transforms for log footage.

use protocol::http::editing::colour_transform::{ChosenFor, ColourTransform};
use protocol::http::editing::proxy::Lut;
use protocol::http::library::video::Video;

use crate::tests::*;

#[tokio::test]
async fn a_colour_transform_is_set_and_downloaded_as_a_lut() {
    let node = Node::new().await;
    let mut probe = fixture::probe();
    probe.found.recording.log = Some("s-log3".to_owned());
    let (id, _) = fixture::probed_as(&node.catalog, 1, "a.mov", ORIGINAL, probe).await;
    let video = format!("/api/v1/videos/{id}");
    let transform = async || node.get(&video).await.json::<Video>().colour_transform;
    let of_file = ColourTransform {
        colour_transform: "s-log3".to_owned(),
        chosen_for: None,
    };
    assert_eq!(transform().await, Some(of_file.clone()));

    let path = format!("{video}/look");
    let put = async |body: &str| node.json(Method::PUT, &path, body).await;
    put(r#"{"look":"s-log9"}"#)
        .await
        .check_problem(422, "bad_look");
    put(r#"{"look":"off","chosen_for":"camera"}"#)
        .await
        .check_problem(422, "no_camera");
    let off: Option<ColourTransform> = put(r#"{"look":"off","chosen_for":"project"}"#).await.json();
    assert_eq!(off.unwrap().chosen_for, Some(ChosenFor::Project));
    let cube = "LUT_3D_SIZE 2\n".to_owned() + &"0 0 0\n".repeat(7) + "1 1 1\n";
    let lut: Lut = node
        .json(Method::POST, "/api/v1/luts?name=Night", &cube)
        .await
        .json();
    let chosen = put(&format!(r#"{{"look":"{}"}}"#, lut.blake3)).await;
    assert_eq!(chosen.status, StatusCode::OK);
    assert_eq!(transform().await.unwrap().colour_transform, lut.blake3);
    let path = format!("/api/v1/luts/{}", lut.blake3);
    let kept = node.json(Method::DELETE, &path, "").await;
    assert_eq!(kept.status, StatusCode::CONFLICT);
    let file = node.get(&path).await;
    assert!(file.header("content-disposition").contains("Night.cube"));
    assert!(
        file.body
            .starts_with(b"TITLE \"Night\"\nLUT_3D_SIZE 2\n0.000000 ")
    );

    put(r#"{"look":null}"#).await;
    let back = put(r#"{"look":null,"chosen_for":"project"}"#).await;
    assert_eq!(back.json::<Option<ColourTransform>>(), Some(of_file));
    let curve = node.get("/api/v1/luts/s-log3?points=3").await;
    let text = String::from_utf8(curve.body.to_vec()).unwrap();
    assert_eq!(text.lines().count(), 2 + 27);
    node.get("/api/v1/luts/none")
        .await
        .check_problem(404, "lut_not_found");
}
