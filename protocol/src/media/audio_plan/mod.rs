//! Pure: decides which audio tracks belong together, and which renditions are published.
//!
//! Every output that mixes audio follows this decision, and all pieces of a video must agree on it.
//! Once released, it can change only for probes that have a new field.

#[cfg(test)]
mod tests;

use super::audio_roles::{AudioChoice, AudioSource, NO_SPEAKER, Purpose};
use super::probe::{AudioTrack, Probe};
use crate::legacy;
use crate::worker::AudioOutput;

/// Maximum number of audio renditions; further tracks are only in the mix.
const OUTPUTS_MAX: usize = 17;
/// Folder of the first rendition. The other renditions append their number to it.
const FOLDER: &str = "audio";

/// The audio renditions of a video.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AudioPlan {
    /// The default rendition, other mixes, each track by itself, and then the solos. Empty if no
    /// track can be decoded.
    pub outputs: Vec<AudioOutput>,
    /// A sentence for users that says which audio plays by default, and why.
    pub reason: String,
}

impl AudioPlan {
    /// The positions of the outputs that together equal the default one. Empty if it has only one
    /// track, or a part without an output of its own.
    pub fn mix_parts(&self) -> Vec<u16> {
        let Some(mix) = self.outputs.first().filter(|mix| mix.tracks.len() > 1) else {
            return Vec::new();
        };
        let part = |track: &u16| {
            let channels = || mix.channels.iter().filter(|it| it.track == *track);
            let is_part = |it: &AudioOutput| it.tracks == [*track] && channels().eq(&it.channels);
            u16::try_from(self.outputs.iter().position(is_part)?).ok()
        };
        let parts: Option<Vec<u16>> = mix.tracks.iter().map(part).collect();
        parts.unwrap_or_default()
    }
}

/// Channels that are never separated: a track, or mono tracks with different speaker labels.
struct Group<'a> {
    sources: Vec<AudioSource>,
    tracks: Vec<&'a AudioTrack>,
    /// The speaker of each channel; empty if they are unknown.
    speakers: Vec<&'a str>,
}

/// Decides which audio renditions `probe` has.
pub fn decide(probe: &Probe) -> AudioPlan {
    let tracks = (0..).zip(&probe.audio);
    let tracks: Vec<(u16, &AudioTrack)> = tracks.filter(|(_, it)| it.is_decodable()).collect();
    let Some((first, _)) = tracks.first() else {
        return AudioPlan {
            outputs: Vec::new(),
            reason: "The file has no audio that can be played.".to_owned(),
        };
    };
    let whole = |position: u16| vec![AudioSource::whole(position)];
    let (default, why, others, solo);
    if let Some(choice) = &probe.found.audio_choice {
        // A choice may not fit a file that was probed again.
        let automatic = AudioChoice::default();
        let choice = choice.check(probe).map_or(&automatic, |()| choice);
        let groups = groups(&tracks);
        (default, why) = if !choice.default.is_empty() {
            (normalised(probe, &choice.default), "of a manual choice")
        } else if let Some(found) = default_sources(probe, &groups) {
            found
        } else {
            // The video still needs an audio rendition. Data channels are silent in it.
            (whole(*first), "")
        };
        others = alternatives(&groups, &default);
        let normalise = |source: &AudioSource| normalised(probe, &[*source]);
        solo = choice.solo.iter().map(normalise).collect();
    } else {
        let positions;
        (positions, why) = legacy::audio::default_tracks(&tracks);
        default = positions.into_iter().map(AudioSource::whole).collect();
        others = tracks.iter().map(|(at, _)| whole(*at)).collect();
        solo = Vec::new();
    }
    let reason = match (default.as_slice(), tracks.len()) {
        _ if why.is_empty() => "The audio is silent, because it contains only data.".to_owned(),
        ([AudioSource { channel: None, .. }], 1) => "The only audio track plays.".to_owned(),
        ([_], _) => format!("{} plays, because {why}.", describe(&default)),
        _ => format!("{} are mixed, because {why}.", describe(&default)),
    };
    let renditions = (1..).zip(renditions(default, others, solo));
    let outputs = renditions.map(|(number, it)| output(probe, number, &it, tracks.len() == 1));
    AudioPlan {
        outputs: outputs.collect(),
        reason,
    }
}

/// Sorts `sources`, and removes those that others contain. A mono track is always named as a whole.
fn normalised(probe: &Probe, sources: &[AudioSource]) -> Vec<AudioSource> {
    let widen = |source: &AudioSource| {
        let whole = AudioSource::whole(source.track);
        let is_mono = probe.audio[usize::from(source.track)].channels == 1;
        if is_mono || sources.contains(&whole) {
            whole
        } else {
            *source
        }
    };
    let mut sources: Vec<AudioSource> = sources.iter().map(widen).collect();
    sources.sort_unstable();
    sources.dedup();
    sources
}

/// Groups the audio in `tracks`. A new group starts where a speaker repeats, so 5.1 followed by
/// stereo is two groups, whether they are in eight tracks or in one.
fn groups<'a>(tracks: &[(u16, &'a AudioTrack)]) -> Vec<Group<'a>> {
    let mut groups: Vec<Group<'a>> = Vec::new();
    for (position, track) in tracks.iter().copied().filter(|(_, it)| !it.is_data()) {
        let names = track.channel_names();
        let whole = AudioSource::whole(position);
        if track.channels == 1 {
            // Muxers label the centre track of a set as plain mono.
            let speaker = front_name(names.first().copied().unwrap_or("C"));
            match groups.last_mut() {
                Some(last) if last.takes(track, speaker) => last.add(whole, track, speaker),
                _ => groups.push(Group::of(whole, track, vec![speaker])),
            }
            continue;
        }
        let speakers: Vec<&str> = names.into_iter().map(front_name).collect();
        if speakers.iter().filter(|it| **it == "L").count() < 2 {
            groups.push(Group::of(whole, track, speakers));
            continue;
        }
        let own = groups.len();
        for (channel, speaker) in (0..).zip(speakers) {
            if track.role.data_channels.contains(&channel) {
                continue;
            }
            let source = AudioSource {
                channel: Some(channel),
                ..whole
            };
            match groups[own..].last_mut() {
                Some(last) if !last.has(speaker) => last.add(source, track, speaker),
                _ => groups.push(Group::of(source, track, vec![speaker])),
            }
        }
    }
    groups
}

/// Gives the channels of a matrix-encoded pair the names of their speakers.
fn front_name(speaker: &str) -> &str {
    match speaker {
        "Lt" => "L",
        "Rt" => "R",
        other => other,
    }
}

impl<'a> Group<'a> {
    fn of(source: AudioSource, track: &'a AudioTrack, speakers: Vec<&'a str>) -> Self {
        Self {
            sources: vec![source],
            tracks: vec![track],
            speakers,
        }
    }

    fn add(&mut self, source: AudioSource, track: &'a AudioTrack, speaker: &'a str) {
        self.sources.push(source);
        self.tracks.push(track);
        self.speakers.push(speaker);
    }

    fn first(&self) -> &'a AudioTrack {
        self.tracks[0]
    }

    fn has(&self, speaker: &str) -> bool {
        speaker != NO_SPEAKER && self.speakers.contains(&speaker)
    }

    /// Whether the mono `track` continues this group.
    fn takes(&self, track: &AudioTrack, speaker: &str) -> bool {
        let first = self.first();
        first.channels == 1
            && !self.has(speaker)
            && first.language == track.language
            && first.purpose() == track.purpose()
    }

    fn is_default(&self) -> bool {
        self.tracks.iter().any(|track| track.role.is_default)
    }

    fn is_disabled(&self) -> bool {
        self.tracks.iter().all(|track| track.role.is_disabled)
    }

    /// Whether it is a surround mix, which is complete without other tracks.
    fn is_surround(&self) -> bool {
        let (first, front) = (self.first(), ["L", "R", "C", NO_SPEAKER]);
        if self.speakers.is_empty() {
            first.channels == 6 || first.channels > 2 && !first.is_pcm()
        } else {
            self.has("L") && self.speakers.iter().any(|it| !front.contains(it))
        }
    }

    /// Whether it consists of separate channels that are labelled as left and right.
    fn is_labelled_pair(&self) -> bool {
        self.sources.len() > 1 && self.has("L") && self.has("R")
    }

    /// Whether it has the form of a delivered soundtrack, not that of a camera's microphones.
    fn is_soundtrack(&self) -> bool {
        self.first().channels > 1 && !self.first().is_pcm()
    }

    /// Why `other` is an alternative to this group; `None` if they belong together.
    fn excludes(&self, other: &Self, file: FileFacts) -> Option<&'static str> {
        let (own, theirs) = (self.first(), other.first());
        let is_preferred =
            self.is_default() && !other.is_default() || !self.is_disabled() && other.is_disabled();
        let are_soundtracks = self.is_soundtrack() && other.is_soundtrack();
        let group = own.role.alternate_group;
        let are_grouped = group != 0 && group == theirs.role.alternate_group;
        if own.purpose() != theirs.purpose() {
            Some("other tracks have a special purpose, such as a commentary")
        } else if is_preferred && (are_soundtracks || file.has_chosen_flags) {
            Some("of the file's default flags")
        } else if file.has_several_languages && own.language != theirs.language {
            Some("other tracks are in other languages")
        } else {
            let are_versions = self.is_surround()
                || other.is_surround()
                || self.is_labelled_pair() && other.is_labelled_pair()
                || are_soundtracks && (are_grouped || own.codec != theirs.codec);
            are_versions.then_some("the rest of the audio is an alternative version")
        }
    }
}

#[derive(Clone, Copy)]
struct FileFacts {
    has_several_languages: bool,
    /// False if only the first track is flagged. ffmpeg does that in every file, even with the mono
    /// tracks of a camera.
    has_chosen_flags: bool,
}

impl FileFacts {
    fn of(probe: &Probe) -> Self {
        let mut languages = probe.audio.iter().filter_map(|it| it.language.as_deref());
        let language = languages.next();
        let mut roles = probe.audio.iter().map(|track| &track.role);
        let is_plain = roles.next().is_some_and(|first| first.is_default)
            && roles.all(|it| !it.is_default && (!it.is_disabled || it.alternate_group != 0));
        Self {
            has_several_languages: languages.any(|other| Some(other) != language),
            has_chosen_flags: !is_plain,
        }
    }
}

/// The audio that plays by default, and the reason; `None` if there are no groups.
fn default_sources(
    probe: &Probe,
    groups: &[Group<'_>],
) -> Option<(Vec<AudioSource>, &'static str)> {
    let file = FileFacts::of(probe);
    let is_mix = |group: &Group<'_>| group.first().label_contains("mix");
    let rank = |group: &&Group<'_>| {
        let is_special = group.first().purpose() != Purpose::Main;
        let flags = (group.is_disabled(), !group.is_default());
        let chosen_flags = file.has_chosen_flags.then_some(flags);
        (is_special, chosen_flags, !is_mix(group), flags)
    };
    let lead = groups.iter().min_by_key(rank)?;
    if is_mix(lead) {
        return Some((lead.sources.clone(), "of the label \"mix\""));
    }
    let (mut sources, mut why) = (Vec::new(), None);
    for group in groups {
        let is_lead = group.sources == lead.sources;
        match lead.excludes(group, file).filter(|_| !is_lead) {
            None => sources.extend(&group.sources),
            Some(reason) => why = why.or(Some(reason)),
        }
    }
    let otherwise = match sources.len() {
        1 => "the other tracks contain data",
        _ => "they belong together",
    };
    Some((sources, why.unwrap_or(otherwise)))
}

/// The renditions after the default one: the mixes of other groups, and each track by itself.
fn alternatives(groups: &[Group<'_>], default: &[AudioSource]) -> Vec<Vec<AudioSource>> {
    let is_other = |group: &&Group<'_>| group.sources.iter().any(|it| !default.contains(it));
    let mixes = groups.iter().filter(is_other);
    let mixes = mixes.filter(|it| it.sources.len() > 1 || it.sources[0].channel.is_some());
    let sources = groups.iter().flat_map(|group| &group.sources);
    let tracks = sources.filter(|source| source.channel.is_none());
    let mixes = mixes.map(|group| group.sources.clone());
    mixes.chain(tracks.map(|source| vec![*source])).collect()
}

/// Joins the lists without duplicates. Only entries of `others` are left out to meet the limit.
fn renditions(
    default: Vec<AudioSource>,
    others: Vec<Vec<AudioSource>>,
    solo: Vec<Vec<AudioSource>>,
) -> Vec<Vec<AudioSource>> {
    let mut all = vec![default];
    for (list, limit) in [(others, OUTPUTS_MAX - solo.len()), (solo, OUTPUTS_MAX)] {
        for sources in list {
            if all.len() < limit && !all.contains(&sources) {
                all.push(sources);
            }
        }
    }
    all
}

/// The rendition `number`, counted from 1. `is_only_track` is set if the video has one track.
fn output(probe: &Probe, number: u16, sources: &[AudioSource], is_only_track: bool) -> AudioOutput {
    let first = &probe.audio[usize::from(sources[0].track)];
    let label = match sources {
        [AudioSource { channel: None, .. }] => {
            let is_named = first.language.is_some() || is_only_track;
            let numbered = || (!is_named).then(|| describe(sources));
            first.label.clone().or_else(numbered)
        }
        [_, _, ..] if number == 1 => Some("Mix".to_owned()),
        _ => Some(describe(sources)),
    };
    let mut tracks: Vec<u16> = sources.iter().map(|source| source.track).collect();
    tracks.dedup();
    let channels = sources.iter().filter(|source| source.channel.is_some());
    AudioOutput {
        name: match number {
            1 => FOLDER.to_owned(),
            _ => format!("{FOLDER}{number}"),
        },
        label,
        language: first.language.clone(),
        tracks,
        channels: channels.copied().collect(),
    }
}

/// Names `sources` for users: `Track 2`, `Track 1 channel 2`, `Tracks 7, 8` or `Tracks 1.7, 1.8`.
fn describe(sources: &[AudioSource]) -> String {
    if let [source] = sources {
        return source.to_string().replacen('t', "T", 1);
    }
    let number = |source: &AudioSource| match source.channel {
        Some(channel) => format!("{}.{}", source.track + 1, channel + 1),
        None => (source.track + 1).to_string(),
    };
    let numbers: Vec<String> = sources.iter().map(number).collect();
    format!("Tracks {}", numbers.join(", "))
}

impl AudioTrack {
    /// Whether the label contains the lower-case `word`.
    pub(crate) fn label_contains(&self, word: &str) -> bool {
        let label = self.label.as_deref();
        label.is_some_and(|label| label.to_lowercase().contains(word))
    }

    /// The purpose according to the track's flags, or else its label.
    pub fn purpose(&self) -> Purpose {
        match self.role.purpose {
            Purpose::Main if self.label_contains("comment") => Purpose::Commentary,
            Purpose::Main if self.label_contains("descri") => Purpose::Description,
            purpose => purpose,
        }
    }
}
