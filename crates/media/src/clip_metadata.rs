//! Reads which clips continue each other from the metadata files of P2 and XDCAM cards.

use protocol::upload::span::{ClipMetadata, LINKS_MAX};
use roxmltree::Node;

use crate::interchange::read::xml;
use crate::text;

/// Parses a P2 clip file, a Sony clip file or a Sony take. Any other content gives no links.
pub fn parse(bytes: &[u8]) -> ClipMetadata {
    let text = text::decode(bytes)
        .map(|decoded| decoded.text)
        .unwrap_or_default();
    let Ok(document) = xml::parse(&text) else {
        return ClipMetadata::default();
    };
    let root = document.root_element();
    match root.tag_name().name() {
        "P2Main" => p2(root).unwrap_or_default(),
        "NonRealTimeMeta" => ClipMetadata {
            clip: find(root, &["TargetMaterial"]).and_then(|it| id(it.attribute("umidRef")?)),
            ..ClipMetadata::default()
        },
        "smil" => take(root),
        _ => ClipMetadata::default(),
    }
}

fn p2(root: Node<'_, '_>) -> Option<ClipMetadata> {
    let content = find(root, &["ClipContent"])?;
    let id_at = |path: &[&str]| id(find(content, path)?.text()?);
    let clip = id_at(&["GlobalClipID"])?;
    let neighbour = |side| id_at(&["Relation", "Connection", side, "GlobalClipID"]);
    let previous = neighbour("Previous").map(|previous| (previous, clip));
    let next = neighbour("Next").map(|next| (clip, next));
    let essences = find(content, &["EssenceList"])?.children();
    let audio = essences.filter(|node| node.tag_name().name() == "Audio");
    Some(ClipMetadata {
        clip: Some(clip),
        links: previous.into_iter().chain(next).collect(),
        audio_files: u8::try_from(audio.count()).ok()?,
    })
}

fn take(root: Node<'_, '_>) -> ClipMetadata {
    let references = root.descendants();
    let references = references.filter(|node| node.tag_name().name() == "ref");
    let mut clips: Vec<u64> = references
        .filter_map(|node| id(node.attribute("src")?.strip_prefix("urn:smpte:umid:")?))
        .collect();
    clips.dedup();
    let links = clips.iter().copied().zip(clips.iter().copied().skip(1));
    ClipMetadata {
        links: links.take(LINKS_MAX).collect(),
        ..ClipMetadata::default()
    }
}

fn id(umid: &str) -> Option<u64> {
    (!umid.trim().is_empty()).then(|| ClipMetadata::id(umid))
}

fn find<'a, 'input>(from: Node<'a, 'input>, path: &[&str]) -> Option<Node<'a, 'input>> {
    path.iter().try_fold(from, |node, name| {
        node.children()
            .find(|child| child.tag_name().name() == *name)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_p2_clip_names_its_neighbours_and_its_audio_files() {
        let xml = r#"<?xml version="1.0"?>
            <P2Main xmlns="urn:schemas-Professional-Plug-in:P2:ClipMetadata:v3.1"><ClipContent>
              <GlobalClipID>0B</GlobalClipID>
              <EssenceList><Video/><Audio/><Audio/></EssenceList>
              <Relation><Connection>
                <Top><GlobalClipID>09</GlobalClipID></Top>
                <Previous><GlobalClipID>0A</GlobalClipID></Previous>
                <Next><GlobalClipID>0C</GlobalClipID></Next>
              </Connection></Relation>
            </ClipContent></P2Main>"#;
        let [a, b, c] = ["0a", "0b", "0c"].map(ClipMetadata::id);
        let expected = ClipMetadata {
            clip: Some(b),
            links: vec![(a, b), (b, c)],
            audio_files: 2,
        };
        assert_eq!(parse(xml.as_bytes()), expected);
    }

    #[test]
    fn a_sony_take_lists_its_clips() {
        let clip = br#"<NonRealTimeMeta><TargetMaterial umidRef="0A"/></NonRealTimeMeta>"#;
        let take = br#"<smil><body><par><ref src="urn:smpte:umid:0A"/></par>
            <par><ref src="urn:smpte:umid:0B"/></par></body></smil>"#;
        let [a, b] = ["0A", "0B"].map(ClipMetadata::id);
        assert_eq!(parse(clip).clip, Some(a));
        assert_eq!(parse(take).links, [(a, b)]);
    }

    #[test]
    fn other_content_has_no_links() {
        for bytes in [&b"\xff\xfe"[..], b"<P2Main>", b"<P2Main/>", b"<other/>"] {
            assert_eq!(parse(bytes), ClipMetadata::default());
        }
    }
}
