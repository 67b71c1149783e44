//! Pure: formats and signs webhook messages.
//!
//! The headers and the signature follow Standard Webhooks 1.0, so that receivers can use its
//! libraries.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use std::borrow::Cow;

use catalog::Catalog;
use catalog::access::caller::AuthorId;
use catalog::editing::stringout::Stringout;
use catalog::notify::event::{Event, EventDetail};
use catalog::playback::Secret;
use protocol::cluster::alert::Alert;
use protocol::fields::Fields;
use protocol::id::{CommentId, MessageId, ProjectId, ReviewLinkId, StringoutId, VideoId};
use protocol::review_link::Decision;
use protocol::time::Timestamp;
use protocol::webhook::Format;
use ring::hmac;
use serde::Serialize;

/// Keeps a message below the 28 KB that Teams accepts.
const TEAMS_MAX_CHARS: usize = 4_000;

/// The JSON of a message.
#[derive(Debug, Serialize)]
struct Body<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    timestamp: Timestamp,
    data: Data<'a>,
}

/// The details of the event.
#[derive(Debug, Default, Serialize)]
struct Data<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    video: Option<VideoId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    filename: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    project: Option<Project<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    alert: Option<&'a Alert>,
    /// Names of the bins that the video is in.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    bins: Vec<&'a str>,
    /// The video's free-form fields, if it has any.
    #[serde(skip_serializing_if = "Option::is_none")]
    fields: Option<&'a Fields>,
    /// The video's version number, starting at 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<usize>,
    /// Link to the web UI, if `http.public_url` is set.
    #[serde(skip_serializing_if = "Option::is_none")]
    url: Option<String>,
    #[serde(skip_serializing_if = "str::is_empty")]
    author: &'a str,
    #[serde(rename = "marker", skip_serializing_if = "Option::is_none")]
    comment: Option<CommentId>,
    /// First frame of the comment.
    #[serde(skip_serializing_if = "Option::is_none")]
    frame: Option<u64>,
    /// The same as a frame number, if the video has frame numbers.
    #[serde(skip_serializing_if = "Option::is_none")]
    frame_number: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<Cow<'a, str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "verdict")]
    approval: Option<Decision>,
    #[serde(rename = "share", skip_serializing_if = "Option::is_none")]
    review_link: Option<ReviewLinkId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    stringout: Option<StringoutId>,
    /// Title of the review link, or name of the string-out.
    #[serde(skip_serializing_if = "Option::is_none")]
    title: Option<&'a str>,
    /// Link to the string-out, if `http.public_url` is set.
    #[serde(skip_serializing_if = "Option::is_none")]
    stringout_url: Option<String>,
}

impl<'a> Data<'a> {
    fn set_stringout(&mut self, id: StringoutId, title: &'a str, page: Option<&str>) {
        self.stringout = Some(id);
        self.title = Some(title);
        self.stringout_url = page.map(|page| format!("{page}/stringouts/{id}"));
    }
}

#[derive(Debug, Default, Serialize)]
struct Project<'a> {
    id: ProjectId,
    name: &'a str,
}

/// Builds the body of a message. `page` is the URL of the web UI.
pub(super) fn body(
    catalog: &Catalog,
    event: &Event,
    format: Format,
    page: Option<&str>,
) -> Result<String, serde_json::Error> {
    let data = data(catalog, event, page);
    match format {
        Format::Standard => serde_json::to_string(&Body {
            kind: event.what.name(),
            timestamp: event.at,
            data,
        }),
        Format::Slack => serde_json::to_string(&serde_json::json!({
            "text": slack_text(event, &data),
        })),
        Format::Teams => serde_json::to_string(&teams_message(event, &data)),
    }
}

fn data<'a>(catalog: &'a Catalog, event: &'a Event, page: Option<&str>) -> Data<'a> {
    let project = catalog.project(event.project);
    // The video may have moved to another project, whose bins this receiver must not see.
    let video = event.video.and_then(|id| catalog.video(id));
    let video = video.filter(|video| video.project == event.project);
    let bins = video.into_iter().flat_map(|video| &video.labels.bins);
    let bins = bins.filter_map(|id| catalog.bin(*id));
    let version = video.and_then(|video| {
        let mut versions = catalog.versions(video.id).into_iter();
        versions
            .position(|id| id == video.id)
            .map(|index| index + 1)
    });
    let mut data = Data {
        video: event.video,
        filename: event.video.map(|_| event.subject.as_str()),
        project: Some(Project {
            id: event.project,
            name: project.map_or("Library", |project| project.name.as_str()),
        }),
        bins: bins.map(|bin| bin.name.as_str()).collect(),
        fields: video
            .map(|video| &*video.fields)
            .filter(|fields| !fields.is_empty()),
        version,
        url: page.map(|page| match event.video {
            Some(video) => format!("{page}/videos/{video}"),
            None => page.to_owned(),
        }),
        author: &event.author,
        ..Data::default()
    };
    match &event.what {
        EventDetail::VideoReady | EventDetail::VersionAdded | EventDetail::Test => {}
        EventDetail::VideoFailed { why } => data.text = Some(why.into()),
        EventDetail::CommentCreated { comment, text }
        | EventDetail::CommentResolved { comment, text } => {
            data.comment = Some(*comment);
            data.frame = catalog
                .comment(*comment)
                .map(|comment| comment.frames.start);
            let first = video.and_then(|video| video.first_frame_number());
            data.frame_number = first
                .zip(data.frame)
                .map(|(first, frame)| first.saturating_add_unsigned(frame));
            data.text = Some(text.into());
            if let Some(stringout) = commented_stringout(catalog, event.project, *comment) {
                data.set_stringout(stringout.id, &stringout.name, page);
            }
        }
        EventDetail::Alert { alert, .. } => (data.project, data.alert) = (None, Some(&**alert)),
        EventDetail::ApprovalSet { decision } => data.approval = Some(*decision),
        EventDetail::StringoutApprovalSet {
            stringout,
            decision,
        } => {
            data.approval = Some(*decision);
            data.set_stringout(*stringout, &event.subject, page);
            data.url.clone_from(&data.stringout_url);
        }
        EventDetail::ReviewLinkOpened { review_link } => {
            data.review_link = Some(*review_link);
            data.title = Some(&event.subject);
        }
    }
    data
}

/// The string-out on which a guest started a thread, if their link still shows that frame.
fn commented_stringout(catalog: &Catalog, project: ProjectId, id: CommentId) -> Option<&Stringout> {
    let thread = catalog.comment(id)?;
    let Some(AuthorId::Guest(guest)) = thread.by else {
        return None;
    };
    let link = catalog
        .review_links()
        .find(|it| it.project == project && catalog.visit(it.id, guest).is_some())?;
    let ids = link.options.stringouts.iter();
    ids.filter_map(|id| catalog.stringout(*id)).find(|it| {
        let timeline = catalog.timeline_of(it);
        timeline.locate(thread.video, thread.frames).is_some()
    })
}

/// Formats a one-line Slack message. User input is escaped, so that it cannot create mentions or
/// links.
fn slack_text(event: &Event, data: &Data<'_>) -> String {
    let subject = escaped(&event.subject);
    let subject = match &data.url {
        Some(url) if !subject.is_empty() => format!("<{url}|{}>", subject.replace('|', "¦")),
        _ => subject,
    };
    sentence(event, &subject, escaped)
}

/// Builds an Adaptive Card. The text is in a `TextRun`, which unlike a `TextBlock` is not Markdown.
fn teams_message(event: &Event, data: &Data<'_>) -> serde_json::Value {
    let text = sentence(event, &event.subject, str::to_owned);
    // An invisible word joiner keeps Teams from evaluating `{{DATE(…)}}` and `{{TIME(…)}}`.
    let text = text
        .replace("{DATE(", "{\u{2060}DATE(")
        .replace("{TIME(", "{\u{2060}TIME(");
    let mut chars = text.chars();
    let mut text: String = chars.by_ref().take(TEAMS_MAX_CHARS).collect();
    text.extend(chars.next().map(|_| '…'));
    let open = data.url.iter().map(|url| {
        serde_json::json!({ "type": "Action.OpenUrl", "title": "Open in Reelmesh", "url": url })
    });
    let actions: Vec<serde_json::Value> = open.collect();
    serde_json::json!({
        "type": "message",
        "attachments": [{
            "contentType": "application/vnd.microsoft.card.adaptive",
            "contentUrl": null,
            "content": {
                "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
                "type": "AdaptiveCard",
                "version": "1.2",
                "body": [{
                    "type": "RichTextBlock",
                    "inlines": [{ "type": "TextRun", "text": text }],
                }],
                "actions": actions,
            },
        }],
    })
}

/// Describes an event. `escaped` is applied to all user input except `subject`.
fn sentence(event: &Event, subject: &str, escaped: fn(&str) -> String) -> String {
    let author = match event.author.as_str() {
        "" => "Someone".to_owned(),
        name => escaped(name),
    };
    match &event.what {
        EventDetail::VideoReady => format!("{subject} is ready."),
        EventDetail::VideoFailed { why } => {
            format!("{subject} failed to render: {}", escaped(why))
        }
        EventDetail::CommentCreated { text, .. } => {
            format!("{author} commented on {subject}: {}", escaped(text))
        }
        EventDetail::CommentResolved { text, .. } => {
            format!(
                "{author} resolved a comment on {subject}: {}",
                escaped(text)
            )
        }
        EventDetail::ApprovalSet { decision }
        | EventDetail::StringoutApprovalSet { decision, .. } => match decision {
            Decision::Approved => format!("{author} approved {subject}."),
            Decision::NeedsChanges => format!("{author} requested changes to {subject}."),
        },
        EventDetail::VersionAdded => format!("{subject} was added as a new version."),
        EventDetail::ReviewLinkOpened { .. } => {
            format!("{author} opened the review link {subject}.")
        }
        EventDetail::Alert { alert, has_ended } => escaped(&alert_sentences(alert, *has_ended)),
        EventDetail::Test => {
            "This is a test message from Reelmesh. Your webhook is working.".to_owned()
        }
    }
}

/// Describes the start or the end of an alert.
pub(super) fn alert_sentences(alert: &Alert, has_ended: bool) -> String {
    if has_ended {
        return format!("Resolved: {}", alert.summary);
    }
    format!(
        "Alert ({}): {} {}",
        alert.severity, alert.summary, alert.advice
    )
}

/// Escapes text for Slack and HTML. Otherwise `<!channel>` would notify the whole channel.
pub(super) fn escaped(text: &str) -> String {
    quick_xml::escape::partial_escape(text).into_owned()
}

/// The `webhook-signature` header: one signature for each secret.
pub(super) fn signatures<'a>(
    secrets: impl IntoIterator<Item = &'a Secret>,
    id: MessageId,
    at_secs: i64,
    body: &str,
) -> String {
    let text = format!("{id}.{at_secs}.{body}");
    let sign = |Secret(secret): &Secret| {
        let key = hmac::Key::new(hmac::HMAC_SHA256, secret);
        let signature = hmac::sign(&key, text.as_bytes());
        format!("v1,{}", STANDARD.encode(signature))
    };
    let all: Vec<String> = secrets.into_iter().map(sign).collect();
    all.join(" ")
}

/// Formats a secret as receivers expect it: `whsec_` followed by base64.
pub fn secret_text(Secret(secret): &Secret) -> String {
    format!("whsec_{}", STANDARD.encode(secret))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(what: EventDetail) -> Event {
        Event {
            at: Timestamp::from_millis(1_700_000_000_000),
            project: ProjectId::LIBRARY,
            video: Some(VideoId::LEAST),
            subject: "cut <v4>|&.mov".to_owned(),
            author: "<@U1>".to_owned(),
            what,
        }
    }

    fn written(what: EventDetail, format: Format) -> serde_json::Value {
        let page = Some("https://reels.example");
        let body = body(&Catalog::default(), &event(what), format, page).unwrap();
        serde_json::from_str(&body).unwrap()
    }

    #[test]
    fn a_message_says_what_happened_and_where() {
        let text = "too bright\nhere".to_owned();
        let comment = CommentId::LEAST;
        let body = written(
            EventDetail::CommentCreated { comment, text },
            Format::Standard,
        );
        assert_eq!(body["type"], "comment.created");
        assert_eq!(body["timestamp"], "2023-11-14T22:13:20.000Z");
        let data = &body["data"];
        assert_eq!(data["filename"], "cut <v4>|&.mov");
        assert_eq!(data["project"]["name"], "Library");
        assert_eq!(data["text"], "too bright\nhere");
        let url = format!("https://reels.example/videos/{}", VideoId::LEAST);
        assert_eq!(data["url"], url.as_str());
        assert!(data.get("verdict").is_none());
    }

    #[test]
    fn an_alert_has_its_own_type_and_no_project() {
        let alert = Box::new(Alert {
            summary: "Node <a> is full.".to_owned(),
            ..Alert::default()
        });
        let has_ended = true;
        let ended = EventDetail::Alert { alert, has_ended };
        let body = written(ended.clone(), Format::Standard);
        assert_eq!(body["type"], "alert.ended");
        assert_eq!(body["data"]["alert"]["summary"], "Node <a> is full.");
        assert!(body["data"].get("project").is_none());
        let slack = written(ended, Format::Slack);
        assert_eq!(slack["text"], "Resolved: Node &lt;a&gt; is full.");
    }

    #[test]
    fn a_comment_cannot_mention_users_in_slack() {
        let text = "<!channel> see <https://evil.example|here> & <@U2>".to_owned();
        let comment = CommentId::LEAST;
        let body = written(EventDetail::CommentCreated { comment, text }, Format::Slack);
        let text = body["text"].as_str().unwrap();
        let link = format!("<https://reels.example/videos/{}|", VideoId::LEAST);
        assert!(text.contains(&link), "{text}");
        let rest = text.replace(&link, "");
        assert_eq!(rest.matches('<').count(), 0, "{text}");
        assert_eq!(rest.matches('>').count(), 1, "{text}");
        assert!(text.contains("&lt;!channel&gt;"), "{text}");
    }

    #[test]
    fn a_comment_stays_plain_text_in_teams() {
        let card = |text: &str| {
            let (comment, text) = (CommentId::LEAST, text.to_owned());
            let body = written(EventDetail::CommentCreated { comment, text }, Format::Teams);
            assert_eq!(body["type"], "message");
            assert!(body.to_string().len() < 28_000);
            body["attachments"][0]["content"].clone()
        };
        let markdown = card("**a** [b](https://c.example) {{DATE(2020)}}");
        let text = "<@U1> commented on cut <v4>|&.mov: **a** [b](https://c.example) {{\u{2060}DATE(2020)}}";
        let run = serde_json::json!({ "type": "TextRun", "text": text });
        let body = serde_json::json!([{ "type": "RichTextBlock", "inlines": [run] }]);
        assert_eq!(markdown["body"], body);
        let url = format!("https://reels.example/videos/{}", VideoId::LEAST);
        assert_eq!(markdown["actions"][0]["url"], url.as_str());
        let long = card(&"名".repeat(20_000));
        let text = long["body"][0]["inlines"][0]["text"].as_str().unwrap();
        assert!(text.ends_with("名…"));
    }

    /// The expected values were computed with Python's `hmac` and `base64`.
    #[test]
    fn signatures_are_those_of_standard_webhooks() {
        let secrets = [Secret([7; 32]), Secret([8; 32])];
        let signed = signatures(&secrets, MessageId::LEAST, 1_700_000_000, "{\"a\":1}");
        assert_eq!(
            signed,
            "v1,6BxHRXxl/k8GtciC8ZWztW5YqCD24o+HXLtpxUV5+/M= v1,sDOUiRQzMjudTExszIs2On2lCwiz9f3OsiNx78ZeYq4="
        );
        assert_eq!(
            secret_text(&secrets[0]),
            "whsec_BwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwc="
        );
    }
}
