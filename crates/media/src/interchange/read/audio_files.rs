//! Pure: finds the events of audio files that a string-out can play between the other events.

use super::Cut;

/// This fraction of an event can overlap a neighbour, because tracks at different frame rates
/// round their positions differently.
const MARGIN_DIVISOR: i64 = 20;

/// The `audio` events during which nothing else plays, in timeline order. Of those that play
/// together, such as the two tracks of a stereo file, the first is kept.
pub(super) fn standalone(mut audio: Vec<Cut>, others: &[Cut]) -> Vec<Cut> {
    // Each start, with the latest end of the events that have started by then.
    let mut busy: Vec<(i64, i64)> = others.iter().filter_map(|cut| cut.record).collect();
    busy.sort_unstable();
    let mut latest = i64::MIN;
    for (_, end) in &mut busy {
        latest = latest.max(*end);
        *end = latest;
    }

    audio.sort_by_key(|cut| cut.record);
    let mut previous_end = i64::MIN;
    audio.retain(|cut| {
        let Some((start, end)) = cut.record.filter(|(start, end)| start < end) else {
            return false;
        };
        let margin = end.saturating_sub(start) / MARGIN_DIVISOR;
        let started = busy.partition_point(|other| other.0 < end - margin);
        let busy_until = busy[..started].last().map_or(i64::MIN, |other| other.1);

        let is_alone = busy_until.max(previous_end) <= start + margin;
        if is_alone {
            previous_end = end;
        }
        is_alone
    });
    audio
}

/// Inserts each of the sorted `audio` events before the first of `others` that starts later.
pub(super) fn interleave(audio: Vec<Cut>, others: Vec<Cut>) -> Vec<Cut> {
    let mut audio = audio.into_iter().peekable();
    let mut cuts = Vec::new();
    for other in others {
        while let Some(earlier) = audio.next_if(|cut| cut.record < other.record) {
            cuts.push(earlier);
        }
        cuts.push(other);
    }
    cuts.extend(audio);
    cuts
}

#[cfg(test)]
mod tests {
    use super::*;

    fn events(records: &[(i64, i64)]) -> Vec<Cut> {
        let event = |record: &(i64, i64)| Cut {
            record: Some(*record),
            ..Cut::default()
        };
        records.iter().map(event).collect()
    }

    #[test]
    fn only_audio_between_the_videos_is_kept() {
        let video = events(&[(0, 101), (200, 300)]);
        let audio = events(&[(0, 400), (300, 400), (100, 200), (100, 200), (210, 220)]);

        let kept = standalone(audio, &video);
        let expected = events(&[(0, 101), (100, 200), (200, 300), (300, 400)]);
        assert_eq!(interleave(kept, video), expected);
    }
}
