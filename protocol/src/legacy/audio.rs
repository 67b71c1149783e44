//! Pure: the default audio of videos that were probed below format level 4.

use crate::media::probe::AudioTrack;

/// The positions of those `tracks` that play by default, and the reason.
pub(crate) fn default_tracks(tracks: &[(u16, &AudioTrack)]) -> (Vec<u16>, &'static str) {
    let labelled = |word: &str| {
        let mut tracks = tracks.iter();
        tracks.find_map(|(position, track)| track.label_contains(word).then_some(*position))
    };
    if let Some(position) = labelled("mix") {
        return (vec![position], "it is labelled as a mix");
    }
    let mut languages = tracks.iter().filter_map(|(_, it)| it.language.as_deref());
    let one = languages.next();
    let are_mixed = languages.all(|language| Some(language) == one)
        && labelled("comment").or_else(|| labelled("descri")).is_none();
    let positions = tracks.iter().map(|(position, _)| *position);
    if are_mixed {
        (positions.collect(), "they aren't in different languages")
    } else {
        (positions.take(1).collect(), "the others are alternatives")
    }
}
