//! Pure: checks, rule by rule, whether each NLE will relink a proxy to its original.
//!
//! Both sides are probe results of the actual files. Each NLE's requirements come from the vendor's
//! documentation where available, otherwise from user reports; the manual's editing page says
//! which.

use api_types::editing::proxy::{Editor, Rule};
use protocol::media::manifest::Proxy;
use protocol::media::probe::{Alpha, AudioTrack, Probe};
use protocol::subclip::Clock;

/// The original and its proxy.
#[derive(Debug, Clone, Copy)]
pub struct Pair<'a> {
    pub original: &'a Probe,
    pub original_name: &'a str,
    pub proxy: &'a Proxy,
    pub proxy_name: &'a str,
}

/// An NLE: its requirements, and how to attach a proxy in it.
struct Nle {
    name: &'static str,
    requires: &'static [&'static str],
    how: &'static str,
}

const NLES: [Nle; 4] = [
    Nle {
        name: "Premiere Pro",
        requires: &["audio", "pictures"],
        how: "Right-click the clip, choose Proxy > Attach Proxies, and select this file.",
    },
    Nle {
        name: "DaVinci Resolve",
        // Its manual asks for identical timecode, which a proxy of another duration doesn't have.
        requires: &["name", "timecode", "frame_rate", "duration", "pictures"],
        how: "Put this file in a folder named Proxy next to the original, or right-click the clip and choose Link Proxy Media.",
    },
    Nle {
        name: "Avid Media Composer",
        requires: &["timecode", "reel", "frame_rate", "duration", "pictures"],
        how: "Link to the file, then relink the sequence by tape name and timecode, or by file name.",
    },
    Nle {
        name: "Final Cut Pro",
        requires: &["name", "frame_rate", "duration", "audio", "pictures"],
        how: "Select the clip, choose File > Relink Files > Proxy Media, and select this file.",
    },
];

/// Evaluates every relinking rule, in the order in which the API description lists them.
pub fn rules(pair: &Pair<'_>) -> Vec<Rule> {
    let (original, proxy) = (pair.original, &pair.proxy.facts);
    let mut rules = vec![
        name(pair),
        timecode(original, proxy),
        duration(original, proxy),
        frame_rate(original, proxy),
        audio(&original.audio, &proxy.audio),
        reel(original, proxy),
        field_order(original, proxy),
        size(original, proxy),
        pixel_aspect(original, proxy),
        colour(original, proxy),
        frames_match(pair.proxy),
    ];
    if original.video.alpha != Alpha::None {
        rules.push(alpha(proxy));
    }
    rules
}

/// Evaluates the rules for a proxy that starts with a slate. Its timecode matches if the frame
/// after the slate has the original's start timecode.
pub fn rules_with_slate(pair: &Pair<'_>) -> Vec<Rule> {
    let mut rules = rules(pair);
    let after_slate = Clock::of(&pair.proxy.facts).map(|clock| clock.at(1));
    let is_aligned = after_slate == Clock::of(pair.original).map(|clock| clock.start());
    for rule in &mut rules {
        if rule.rule == "timecode" && is_aligned {
            rule.proxy.push_str(" (slate)");
            rule.holds = true;
            rule.note.clear();
        } else if rule.rule == "duration" {
            "The proxy starts with a slate, so it is one frame longer than the original. Timecode and audio are not shifted.".clone_into(&mut rule.note);
        }
    }
    rules
}

/// Whether each NLE accepts the proxy, given the results of `rules`.
pub fn editors(rules: &[Rule]) -> Vec<Editor> {
    let broken = |insisted: bool, program: &Nle| -> Vec<String> {
        let broken = rules.iter().filter(|rule| !rule.holds);
        let expected =
            broken.filter(|rule| program.requires.contains(&rule.rule.as_str()) == insisted);
        expected.map(|rule| rule.rule.clone()).collect()
    };
    let editor = |program: &Nle| {
        let blocked_by = broken(true, program);
        Editor {
            editor: program.name.to_owned(),
            relinks: blocked_by.is_empty(),
            blocked_by,
            warnings: broken(false, program),
            how: program.how.to_owned(),
        }
    };
    NLES.iter().map(editor).collect()
}

/// A probe without a source for its field order took it from the container. Workers of that time could
/// write bottom-field-first H.264 into a top-field-first container.
fn field_order(original: &Probe, proxy: &Probe) -> Rule {
    let (wanted, video) = (&original.video.field_order, &proxy.video);
    let is_unverified =
        video.field_order_source.is_none() && video.codec == "h264" && video.field_order == "tff";

    if is_unverified {
        let note = "Earlier versions of Reelmesh could reverse the fields of H.264 proxies, which makes motion judder. Delete this proxy and create it again.";
        return rule(
            "field_order",
            false,
            wanted.clone(),
            "unknown".to_owned(),
            note,
        );
    }
    let note = "The field order differs, so motion will judder.";
    equal("field_order", wanted, &video.field_order, note)
}

fn rule(name: &str, holds: bool, original: String, proxy: String, note: &str) -> Rule {
    Rule {
        rule: name.to_owned(),
        holds,
        original,
        proxy,
        note: if holds {
            String::new()
        } else {
            note.to_owned()
        },
    }
}

fn equal<T: PartialEq + ToString>(name: &str, original: &T, proxy: &T, note: &str) -> Rule {
    let holds = original == proxy;
    rule(name, holds, original.to_string(), proxy.to_string(), note)
}

fn name(pair: &Pair<'_>) -> Rule {
    let stem = |name: &str| {
        let stem = name.rsplit_once('.');
        stem.map_or(name, |(stem, _)| stem).to_owned()
    };
    rule(
        "name",
        stem(pair.original_name) == stem(pair.proxy_name),
        pair.original_name.to_owned(),
        pair.proxy_name.to_owned(),
        "The file names differ, so you need to rename the proxy or locate it manually.",
    )
}

/// Compares the start timecodes. A file without a timecode counts from zero.
fn timecode(original: &Probe, proxy: &Probe) -> Rule {
    let describe = |probe: &Probe| match (&probe.timecode, Clock::of(probe)) {
        (Some(_), Some(clock)) => clock.start().to_string(),
        (None, Some(clock)) => format!("none (starts at {})", clock.start()),
        (_, None) => "none".to_owned(),
    };
    let start = |probe: &Probe| Clock::of(probe).map(|clock| clock.start());
    rule(
        "timecode",
        start(original) == start(proxy),
        describe(original),
        describe(proxy),
        "Edits made with the proxy will conform to the wrong frames of the original.",
    )
}

fn duration(original: &Probe, proxy: &Probe) -> Rule {
    let frames = |probe: &Probe| probe.video.frames;
    let describe = |probe: &Probe| format!("{} frames", frames(probe));
    rule(
        "duration",
        frames(original) == frames(proxy),
        describe(original),
        describe(proxy),
        "The proxy is longer or shorter than the original, so edits near the end may not conform.",
    )
}

fn frame_rate(original: &Probe, proxy: &Probe) -> Rule {
    let describe = |probe: &Probe| {
        let rate = probe.video.frame_rate;
        if probe.video.variable_frame_rate {
            format!("about {rate}, variable")
        } else {
            rate.to_string()
        }
    };
    let holds = original.video.frame_rate == proxy.video.frame_rate
        && original.video.variable_frame_rate == proxy.video.variable_frame_rate;
    let note = if original.video.variable_frame_rate {
        "The original has a variable frame rate and the proxy has a constant one. NLEs convert the original in their own way, so some edits may be off by one frame."
    } else {
        "The frame rates differ, so edits made with the proxy will drift out of sync with the original."
    };
    rule(
        "frame_rate",
        holds,
        describe(original),
        describe(proxy),
        note,
    )
}

fn audio(original: &[AudioTrack], proxy: &[AudioTrack]) -> Rule {
    let describe = |tracks: &[AudioTrack]| -> String {
        let track = |track: &AudioTrack| {
            let label = track.label.as_ref();
            let label = label.map_or_else(String::new, |label| format!(" {label:?}"));
            format!("{} ch{label}", track.channels)
        };
        let tracks: Vec<String> = tracks.iter().map(track).collect();
        if tracks.is_empty() {
            "none".to_owned()
        } else {
            tracks.join(", ")
        }
    };
    let channels = |tracks: &[AudioTrack]| -> Vec<(u16, Option<String>)> {
        let track = |track: &AudioTrack| (track.channels, track.label.clone());
        tracks.iter().map(track).collect()
    };
    rule(
        "audio",
        channels(original) == channels(proxy),
        describe(original),
        describe(proxy),
        "The audio tracks or channels differ, so the audio cannot be relinked.",
    )
}

fn reel(original: &Probe, proxy: &Probe) -> Rule {
    let describe = |reel: &Option<String>| reel.clone().unwrap_or_else(|| "none".to_owned());
    rule(
        "reel",
        original.reel == proxy.reel,
        describe(&original.reel),
        describe(&proxy.reel),
        "The reel names differ, so the proxy cannot be relinked by reel.",
    )
}

fn size(original: &Probe, proxy: &Probe) -> Rule {
    let (whole, part) = (original.video.coded, proxy.video.coded);
    let holds = part.width > 0
        && part.height > 0
        && whole.width.is_multiple_of(part.width)
        && whole.height.is_multiple_of(part.height)
        && whole.width / part.width == whole.height / part.height;
    rule(
        "size",
        holds,
        whole.to_string(),
        part.to_string(),
        "The proxy is not an exact fraction (such as 1/2 or 1/4) of the original's frame size, so positioned effects may shift by less than a pixel.",
    )
}

fn pixel_aspect(original: &Probe, proxy: &Probe) -> Rule {
    let describe = |probe: &Probe| {
        let (num, den) = probe.video.pixel_aspect;
        match probe.video.rotation {
            0 => format!("{num}:{den}"),
            degrees => format!("{num}:{den}, rotated {degrees}°"),
        }
    };
    let (a, b) = original.video.pixel_aspect;
    let (c, d) = proxy.video.pixel_aspect;
    let turned = original.video.rotation == proxy.video.rotation
        && original.video.geometry.mirrored == proxy.video.geometry.mirrored;
    let same = u64::from(a) * u64::from(d) == u64::from(b) * u64::from(c);
    rule(
        "pixel_aspect",
        same && turned,
        describe(original),
        describe(proxy),
        "The pixel aspect ratio or rotation differs, so the image will look stretched or rotated.",
    )
}

/// Compares the colour tags. Players derive unspecified primaries and matrices from the frame size,
/// so these are compared as players read them.
fn colour(original: &Probe, proxy: &Probe) -> Rule {
    let tags = |probe: &Probe| {
        let stated = probe.video.colour;
        let read = probe.video.resolved_colour.map_or(stated, |it| it.values);
        [read.primaries, stated.transfer, read.matrix]
    };
    let is_full_range = |probe: &Probe| probe.video.is_full_range() && probe.video.chroma != "rgb";
    let describe = |probe: &Probe| {
        let stated = probe.video.colour;
        let [primaries, transfer, matrix] = [stated.primaries, stated.transfer, stated.matrix];
        let gamma = probe.found.gamma.map(|gamma| f64::from(gamma) / 65536.0);
        let gamma = gamma.map_or_else(String::new, |gamma| format!(", gamma {gamma:.2}"));
        let range = if is_full_range(probe) {
            ", full range"
        } else {
            ""
        };
        format!("{primaries}-{transfer}-{matrix}{gamma}{range}")
    };
    // Only an original that is RGB, or that an early release analysed, has values that aren't known.
    let fits = |one: u16, other: u16| one == 0 || one == other;
    // BT.709, BT.601 and both BT.2020 entries define the same curve (ITU-T H.273, table 3).
    let curve = |number: u16| match number {
        6 | 14 | 15 => 1,
        other => other,
    };

    let (one, other) = (tags(original), tags(proxy));
    let has_same_space = fits(one[0], other[0])
        && curve(one[1]) == curve(other[1])
        && original.found.gamma == proxy.found.gamma;
    let has_same_matrix = original.video.chroma == "rgb" || fits(one[2], other[2]);
    let has_same_range = is_full_range(original) == is_full_range(proxy);
    let note = if !has_same_space {
        "The colour space differs, so colours will not match the original."
    } else if !has_same_matrix {
        "The matrix differs, so colours match only in software that reads each file's tags."
    } else {
        "The range differs, so levels match only in software that reads each file's tags."
    };
    let holds = has_same_space && has_same_matrix && has_same_range;
    rule("colour", holds, describe(original), describe(proxy), note)
}

fn frames_match(proxy: &Proxy) -> Rule {
    rule(
        "pictures",
        proxy.alike == proxy.decoded && proxy.decoded > 0,
        format!("{} decoded", proxy.decoded),
        format!("{} matching", proxy.alike),
        "Some proxy frames cannot be decoded or do not match the original.",
    )
}

/// The rule for an original with an alpha channel.
fn alpha(proxy: &Probe) -> Rule {
    let holds = proxy.video.alpha != Alpha::None;
    rule(
        "alpha",
        holds,
        "alpha".to_owned(),
        if holds { "alpha" } else { "none" }.to_owned(),
        "The proxy has no alpha channel, so transparent areas are black and hide the tracks below. ProRes 4444 keeps the alpha channel.",
    )
}

#[cfg(test)]
mod tests {
    use protocol::id::BlobHash;
    use protocol::media::field_order::FieldOrderSource;
    use testkit_base::probe::{ProbeBuilder, stereo_track};
    use testkit_base::samples;

    use super::*;

    fn source() -> Probe {
        let mut probe = ProbeBuilder::new(1920, 1080, 100)
            .container("mxf")
            .frame_rate(30_000, 1001)
            .random_access(true)
            .audio(AudioTrack {
                label: Some("Boom".to_owned()),
                sample_bits: 24,
                ..stereo_track("pcm", 3_336_666_667)
            })
            .build();
        probe.video.colour = protocol::media::probe::Colour {
            primaries: 1,
            transfer: 1,
            matrix: 1,
            full_range: false,
        };
        probe
    }

    #[test]
    fn a_slate_keeps_the_timecode_and_is_reported_as_an_extra_frame() {
        let mut original = source();
        original.timecode = Some(protocol::media::probe::SourceTimecode {
            text: "01:00:00:00".to_owned(),
            drop_frame: false,
            source: "mxf".to_owned(),
        });
        let broken = |frames_earlier: u64| {
            let mut facts = original.clone();
            let start = Clock::of(&original).unwrap().start();
            let day = u64::from(start.counting().frames_in_day());
            facts.timecode.as_mut().unwrap().text = start.plus(day - frames_earlier).to_string();
            facts.video.frames += 1;
            let mut rules = rules_with_slate(&Pair {
                original: &original,
                original_name: "a.mxf",
                proxy: &proxy(facts),
                proxy_name: "a.mov",
            });
            rules.retain(|rule| !rule.holds);
            rules
        };
        let [duration] = &broken(1)[..] else {
            panic!("{:?}", broken(1));
        };
        assert!(duration.note.contains("one frame longer"));
        assert_eq!(broken(2)[0].rule, "timecode");
    }

    #[test]
    fn a_guessed_transfer_a_lost_gamma_and_another_range_are_differences() {
        let tagged = |transfer, gamma| {
            let mut probe = source();
            (probe.video.colour.transfer, probe.found.gamma) = (transfer, gamma);
            probe
        };
        let original = tagged(0, Some(157_286));

        assert_eq!(colour(&original, &original).original, "1-0-1, gamma 2.40");
        assert!(colour(&original, &original).holds);
        assert!(!colour(&original, &tagged(0, None)).holds);
        assert!(!colour(&tagged(0, None), &tagged(1, None)).holds);

        let mut full = source();
        full.video.colour.full_range = true;
        let rule = colour(&full, &source());
        assert_eq!(rule.original, "1-1-1, full range");
        assert!(rule.note.starts_with("The range differs"));
    }

    fn proxy(facts: Probe) -> Proxy {
        Proxy {
            object: samples::object("proxy.mov", 1, BlobHash::of(b"")),
            decoded: facts.video.frames,
            alike: facts.video.frames,
            facts,
            frame_map: None,
        }
    }

    /// Checks which rules fail, and which NLEs refuse to relink, after `change` is applied to the
    /// proxy.
    fn check(change: impl Fn(&mut Proxy), rules_broken: &[&str], refusing: &[&str]) {
        let original = source();
        let mut made = proxy(original.clone());
        made.facts.video.coded.width /= 2;
        made.facts.video.coded.height /= 2;
        change(&mut made);
        let rules = rules(&Pair {
            original: &original,
            original_name: "A001_C002 ü.mxf",
            proxy: &made,
            proxy_name: "A001_C002 ü.mov",
        });
        let broken: Vec<&str> = rules
            .iter()
            .filter(|rule| !rule.holds)
            .map(|rule| rule.rule.as_str())
            .collect();
        assert_eq!(broken, rules_broken);
        assert!(rules.iter().all(|rule| rule.holds == rule.note.is_empty()));
        let editors = editors(&rules);
        let refused: Vec<&str> = editors
            .iter()
            .filter(|editor| !editor.relinks)
            .map(|editor| editor.editor.as_str())
            .collect();
        assert_eq!(refused, refusing);
    }

    #[test]
    fn resolve_requires_the_name_of_the_original() {
        let rules = rules(&Pair {
            original: &source(),
            original_name: "C0001.MP4",
            proxy: &proxy(source()),
            proxy_name: "C0001-3fa9c2d1.mov",
        });
        assert_eq!(editors(&rules)[1].blocked_by, ["name"]);
    }

    #[test]
    fn a_flattened_alpha_channel_is_a_warning() {
        let mut original = source();
        original.video.alpha = Alpha::Premultiplied;
        for (alpha, warnings) in [(Alpha::None, &["alpha"][..]), (Alpha::Straight, &[])] {
            let mut facts = source();
            facts.video.alpha = alpha;
            let rules = rules(&Pair {
                original: &original,
                original_name: "title.mov",
                proxy: &proxy(facts),
                proxy_name: "title.mov",
            });

            for editor in editors(&rules) {
                assert!(editor.relinks);
                assert_eq!(editor.warnings, warnings);
            }
        }
    }

    #[test]
    fn an_h264_proxy_whose_stream_was_not_read_has_no_known_field_order() {
        let mut original = ProbeBuilder::new(1920, 1080, 25).build();
        original.video.field_order = "tff".to_owned();
        let mut proxy = original.clone();
        assert_eq!(field_order(&original, &proxy).proxy, "unknown");

        proxy.video.field_order_source = Some(FieldOrderSource::Bitstream);
        assert!(field_order(&original, &proxy).holds);
    }

    #[test]
    fn equivalent_transfer_curves_match() {
        check(|made| made.facts.video.colour.transfer = 6, &[], &[]);
        check(
            |made| made.facts.video.colour.transfer = 0,
            &["colour"],
            &[],
        );
        check(|made| made.facts.video.colour.matrix = 6, &["colour"], &[]);
        check(
            |made| made.facts.video.colour.transfer = 16,
            &["colour"],
            &[],
        );
    }

    #[test]
    fn a_broken_rule_blocks_the_programs_that_require_it() {
        let all = [
            "Premiere Pro",
            "DaVinci Resolve",
            "Avid Media Composer",
            "Final Cut Pro",
        ];
        check(|_| (), &[], &[]);
        check(
            |proxy| proxy.facts.audio.clear(),
            &["audio"],
            &["Premiere Pro", "Final Cut Pro"],
        );
        check(
            |proxy| proxy.facts.reel = Some("A001".to_owned()),
            &["reel"],
            &["Avid Media Composer"],
        );
        check(
            |proxy| proxy.facts.video.frames -= 1,
            &["duration"],
            &["DaVinci Resolve", "Avid Media Composer", "Final Cut Pro"],
        );
        check(|proxy| proxy.facts.video.coded.width += 1, &["size"], &[]);
        check(
            |proxy| proxy.facts.video.rotation = 90,
            &["pixel_aspect"],
            &[],
        );
        check(
            |proxy| proxy.facts.video.field_order = "tff".to_owned(),
            &["field_order"],
            &[],
        );
        check(|proxy| proxy.alike -= 1, &["pictures"], &all);
    }
}
