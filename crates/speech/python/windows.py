"""Pure: divides speech into Whisper's windows of 30 seconds, so that no word is cut or lost between two."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import NamedTuple

WINDOW_MS = 30_000
# A short window costs nearly as much as a full one, so a window ends at a pause only after this time.
WINDOW_MIN_MS = 20_000
# A pause counts as this many times its length later, which prefers the end of a sentence to a breath.
PAUSE_WEIGHT = 8
# If a window doesn't end at a pause, the next one repeats the words that end in this margin.
MARGIN_MS = 2000
# Whisper sometimes stops early. More speech than this after its last word is recognised again.
UNHEARD_MAX_MS = 1000
# Whisper's word times are this far off around a pause.
TOLERANCE_MS = 400
# For music, Whisper writes an annotation or a short phrase, such as "Thank you for watching".
INVENTED_MAX_WORDS = 4
# A result that ends within this time of its window's start is as doubtful as such a phrase.
ADVANCE_MIN_MS = 2000


class Span(NamedTuple):
    start_ms: int
    end_ms: int

    @property
    def middle_ms(self) -> int:
        return (self.start_ms + self.end_ms) // 2


class Word(NamedTuple):
    text: str
    end_ms: int


def recognise(
    speech: list[Span], duration_ms: int, words_in: Callable[[Span], list[Word]]
) -> Iterator[tuple[Span, list[Word]]]:
    """Yields each window with its words. `speech` has the runs of speech, in order."""
    pauses = [Span(left.end_ms, right.start_ms) for left, right in zip(speech, speech[1:])]
    start_ms = 0
    was_sparse = False
    while start_ms < duration_ms:
        pause_ms = duration_ms if duration_ms - start_ms <= WINDOW_MS else last_pause(pauses, start_ms)
        window = Span(start_ms, pause_ms or start_ms + WINDOW_MS)
        words = words_in(window)

        next_ms = window.end_ms
        if pause_ms is None:
            next_ms -= MARGIN_MS
            words = whole_words(words, next_ms)

        # One sparse result can be an early stop. Two in a row are music, which isn't worth repeating.
        is_sparse = len(words) <= INVENTED_MAX_WORDS or words[-1].end_ms < start_ms + ADVANCE_MIN_MS
        if words and words[-1].end_ms > start_ms and not (is_sparse and was_sparse):
            rest = Span(words[-1].end_ms, window.end_ms)
            if pause_ms is None or overlap_ms(speech, rest) > UNHEARD_MAX_MS:
                next_ms = snap(pauses, rest.start_ms)

        yield window, words
        start_ms = next_ms
        was_sparse = is_sparse


def segments(window: Span, words: list[Word]) -> Iterator[tuple[Span, list[Word]]]:
    """Splits a window into sentences. A lone phrase spans its window, by which the node knows that it is invented."""
    if len(words) <= INVENTED_MAX_WORDS:
        yield window, words
        return

    first = 0
    for end, word in enumerate(words, 1):
        if end == len(words) or word.text.endswith(tuple(".?!。？！")):
            yield Span(words[first].end_ms, word.end_ms), words[first:end]
            first = end


def last_pause(pauses: list[Span], start_ms: int) -> int | None:
    """Returns the best end for the window from `start_ms`. Speech over music has no detectable pauses."""
    late = [pause for pause in pauses if WINDOW_MIN_MS <= pause.middle_ms - start_ms <= WINDOW_MS]
    if not late:
        return None
    return max(late, key=lambda pause: pause.middle_ms + PAUSE_WEIGHT * (pause.end_ms - pause.start_ms)).middle_ms


def whole_words(words: list[Word], limit_ms: int) -> list[Word]:
    """Returns the words that end by `limit_ms`, up to a punctuation mark if there is a late one."""
    words = [word for word in words if word.end_ms <= limit_ms]
    for index, word in reversed(list(enumerate(words))):
        if word.text.endswith(tuple(".,?!。，、？！")) and limit_ms - word.end_ms <= WINDOW_MS - WINDOW_MIN_MS:
            return words[: index + 1]
    return words


def overlap_ms(runs: list[Span], span: Span) -> int:
    return sum(max(0, min(run.end_ms, span.end_ms) - max(run.start_ms, span.start_ms)) for run in runs)


def snap(pauses: list[Span], time_ms: int) -> int:
    """Moves the end of a word into the pause that follows it, if there is one."""
    near = (pause for pause in pauses if pause.start_ms - TOLERANCE_MS <= time_ms <= pause.end_ms)
    return next((max(pause.middle_ms, time_ms) for pause in near), time_ms)
