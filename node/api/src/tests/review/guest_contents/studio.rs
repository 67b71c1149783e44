//! A project whose editors can't share, and a review link with each kind of item and download.

use std::collections::BTreeMap;

use catalog::Command;
use catalog::editing::stringout::StringoutCommand;
use catalog::editing::stringout::timeline::TimelineId;
use catalog::playback::{AddKey, DeliveryCommand, Secret};
use catalog::transcript::recognition::RecognitionCommand;
use node_storage::blob::fixture::propose;
use protocol::id::{BlobHash, StringoutId};
use protocol::media::probe::{Probe, SubtitleTrack, VideoTrack};
use serde_json::Value;
use testkit::commands;

use crate::tests::access::users::{test_project, user};
use crate::tests::playback::cmaf;
use crate::tests::*;

/// The manager's requests, each with a name for the ID that it returns, if that is needed.
#[rustfmt::skip]
const SETUP: &[(&str, &str)] = &[
    ("", r#"PATCH /projects/$project {"editors_share":false}"#),
    ("$srt", "POST /videos/$video/transcripts/import?filename=a.de.srt 1\n00:00:00,100 --> 00:00:00,400\nimported\n"),
    ("$quote", "POST /videos/$source/transcripts/import?filename=b.en.srt 1\n00:00:05,000 --> 00:00:07,000\nquoted\n"),
    ("", r#"PATCH /videos/$video/transcripts/track-1 {"cues":[{"start_ms":500,"end_ms":900,"text":""}]}"#),
    ("", r#"PUT /videos/$video/synced-sound/$recording {"start_ns":0}"#),
    ("", r#"PUT /videos/$video/grade {"slope":[1,1,1],"offset":[0,0,0],"power":[1,1,1],"saturation":0.5}"#),
    ("$clip", r#"POST /videos/$video/clips {"in_frame":0,"out_frame":40,"render":false}"#),
    ("$proxy", r#"POST /videos/$video/proxies {"preset":"prores-proxy"}"#),
    ("$bin", r#"POST /bins {"name":"Client","project":"$project"}"#),
    ("$nested", r#"POST /bins {"name":"Day 1","parent":"$bin","project":"$project"}"#),
    ("", r#"POST /labels {"videos":["$video","$trashed"],"add_bins":["$nested"]}"#),
    ("", "DELETE /videos/$trashed"),
    ("$stringout", r#"POST /stringouts {"name":"Selects","items":[{"video":"$source","in_frame":100,"out_frame":300},{"video":"$source","in_frame":400,"out_frame":470}]}"#),
];

const REVIEW_LINK: &str = r#"POST /shares {
    "title":"Cut","items":[{"bin":"$bin"},{"clip":"$clip"}],"stringouts":["$stringout"],
    "restrict_subclips":false,"download":["original","proxy","subclip"],"download_mp4":true
}"#;

/// The link shows `$video` through a bin and a subclip, and `$source` through a string-out.
/// `$recording` is synced to `$video`, and `$spare` isn't shared.
pub(super) struct Studio {
    pub(super) node: Node,
    pub(super) variables: BTreeMap<&'static str, String>,
}

impl Studio {
    pub(super) async fn new() -> Self {
        let (node, spare) = Box::pin(Node::studio()).await;
        let mut studio = Self {
            node: node.with_spool(),
            variables: BTreeMap::from([
                ("$project", test_project().to_string()),
                ("$reviewer", user("reviewer").to_string()),
                ("$spare", spare.to_string()),
            ]),
        };
        studio.configure_cluster().await;

        let mut subtitled = fixture::probe();
        subtitled.subtitles.push(SubtitleTrack {
            source: None,
            codec: "tx3g".to_owned(),
            language: Some("eng".to_owned()),
            label: None,
        });
        let mut audio = fixture::probe();
        audio.video = VideoTrack::plain(audio.video.frame_rate, 2_002_000_000);
        audio.timecode = None;

        let video = studio.add("$video", 2, "cut.mov", subtitled).await;
        let source = studio
            .add("$source", 3, "interview.mov", fixture::long_probe())
            .await;
        let recording = studio.add("$recording", 4, "boom.wav", audio).await;
        studio
            .add("$trashed", 5, "outtake.mov", fixture::probe())
            .await;
        for id in [video, source] {
            Box::pin(cmaf::render(&studio.node, id, |_, _| true)).await;
        }
        for id in [video, source, recording] {
            Box::pin(studio.node.play(id)).await;
        }

        for &(name, request) in SETUP {
            studio.must(request).await;
            if !name.is_empty() {
                studio.variables.insert(name, studio.expand("$new"));
            }
        }
        Box::pin(studio.render_files(video, source)).await;

        studio.share(REVIEW_LINK).await;
        studio
    }

    /// Creates a review link, which becomes `$link`.
    pub(super) async fn share(&mut self, request: &str) {
        let review_link: Value = self.must(request).await.json();
        let (_, link) = review_link["url"]
            .as_str()
            .unwrap()
            .split_once("/r/")
            .unwrap();
        self.variables.insert("$link", link.to_owned());
    }

    /// Sends a request of the form `METHOD PATH [BODY]`. If it is a `POST` that returns an ID, that
    /// becomes `$new`.
    pub(super) async fn send(&mut self, role: &str, request: &str) -> Answer {
        let request = self.expand(request);
        let (method, rest) = request.split_once(' ').unwrap();
        let (path, body) = rest.split_once(' ').unwrap_or((rest, ""));
        let path = format!("/api/v1{path}");
        let answer = self.node.by(role, method, &path, body).await;

        let returned: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
        if method == "POST"
            && let Some(id) = returned["id"].as_str()
        {
            self.variables.insert("$new", id.to_owned());
        }
        answer
    }

    /// Sends a request as the manager.
    pub(super) async fn must(&mut self, request: &str) -> Answer {
        let answer = self.send("manager", request).await;
        assert!(answer.status.is_success(), "{request}: {:?}", answer.body);
        answer
    }

    /// Replaces the variables in `text`.
    pub(super) fn expand(&self, text: &str) -> String {
        self.variables
            .iter()
            .fold(text.to_owned(), |text, (name, value)| {
                text.replace(*name, value)
            })
    }

    /// Adds a signing key and a speech model.
    async fn configure_cluster(&self) {
        let handle = &self.node.catalog;
        let (file, upload) = fixture::open(handle, 9, "tiny.ggml", 5).await;
        let key = AddKey {
            after: 0,
            secret: Secret([1; 32]),
        };

        for command in [
            Command::Delivery(DeliveryCommand::AddKey(key)),
            commands::complete_upload(upload, BlobHash::of(b"model"), handle.node()),
            Command::Recognition(RecognitionCommand::SetModel { file }),
        ] {
            propose(handle, command).await;
        }
    }

    async fn add(
        &mut self,
        name: &'static str,
        number: u128,
        filename: &str,
        probe: Probe,
    ) -> VideoId {
        let node = &self.node;
        let bytes = filename.as_bytes();
        let (id, _) = Box::pin(fixture::probed_as(
            &node.catalog,
            number,
            filename,
            bytes,
            probe,
        ))
        .await;
        node.users(commands::move_video(id, test_project())).await;

        let spooled = node.data.path().join("spooled");
        std::fs::write(&spooled, bytes).unwrap();
        drop(
            node.api
                .blobs
                .adopt(&spooled, &BlobHash::of(bytes))
                .unwrap(),
        );

        self.variables.insert(name, id.to_string());
        id
    }

    /// Renders the proxy and the string-out.
    async fn render_files(&self, video: VideoId, source: VideoId) {
        let node = &self.node;
        fixture::render(&node.catalog, video, &node.outbox()).await;
        node.publish_until(|all| all.proxies().all(|proxy| proxy.rendered.is_some()))
            .await;

        let id: StringoutId = self.expand("$stringout").parse().unwrap();
        // The first command queues the pieces, and the second the audio.
        for command in [
            StringoutCommand::Render(id),
            StringoutCommand::Advance(TimelineId::Stringout(id)),
        ] {
            propose(&node.catalog, Command::Stringout(command)).await;
            Box::pin(cmaf::render(node, source, |_, _| true)).await;
        }
    }
}
