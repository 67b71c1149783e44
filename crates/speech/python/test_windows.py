"""Tests the windows with an engine that cuts the words at their edges, as Whisper does."""

import random
import unittest

from windows import WINDOW_MS, Span, Word, recognise


class Windows(unittest.TestCase):
    def check(self, seed: int, has_pauses: bool, words_max: int) -> None:
        generator = random.Random(seed)
        spoken: list[Span] = []
        runs = []
        time_ms = 0
        for _ in range(30):
            start_ms = time_ms
            for _ in range(generator.randint(1, 40)):
                spoken.append(Span(time_ms, time_ms + generator.randint(410, 900)))
                time_ms = spoken[-1].end_ms
            runs.append(Span(start_ms, time_ms))
            time_ms += generator.randint(130, 640)

        def words_in(window: Span) -> list[Word]:
            self.assertLessEqual(window.end_ms - window.start_ms, WINDOW_MS)
            words = []
            for number, word in enumerate(spoken):
                heard = Span(max(word.start_ms, window.start_ms), min(word.end_ms, window.end_ms))
                if heard.start_ms < heard.end_ms:
                    words.append(Word(str(number) if heard == word else "cut", heard.end_ms))
            return words[:words_max] if len(words) > words_max + 2 else words

        windows = recognise(runs if has_pauses else [Span(0, time_ms)], time_ms, words_in)
        texts = [word.text for _, words in windows for word in words]
        self.assertEqual(texts, [str(number) for number in range(len(spoken))], f"seed {seed}")

    def test_every_word_is_heard_once_and_whole(self) -> None:
        for seed in range(5):
            self.check(seed, has_pauses=True, words_max=1000)
            self.check(seed, has_pauses=False, words_max=1000)

    def test_speech_after_an_early_stop_is_recognised(self) -> None:
        self.check(0, has_pauses=True, words_max=20)

    def test_music_is_repeated_only_once(self) -> None:
        windows = recognise([Span(0, 80_000)], 80_000, lambda window: [Word(" [Music]", window.start_ms + 1000)])
        self.assertEqual([window.start_ms for window, _ in windows], [0, 1000, 29_000, 57_000])
