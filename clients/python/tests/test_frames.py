"""Tests patterns, frame lists and packs."""

import io
import json
import tarfile
import tempfile
import unittest
from fractions import Fraction
from pathlib import Path

from reelmesh import UploadError
from reelmesh.frames import Pattern, parse_frame_rate, parse_frames
from reelmesh.sequence import Shot, expected_frames
from reelmesh.tus import File, Source

CASES = json.loads((Path(__file__).parents[3] / "protocol/src/sequence/name/cases.json").read_text("utf-8"))


class NamesTest(unittest.TestCase):
    def test_patterns_select_the_same_files_as_on_the_server(self) -> None:
        for case in CASES["groups"]:
            for text, first, last, count in case["sequences"]:
                numbers = sorted({Pattern.parse(text).number_of(name) for name in case["names"]} - {None})
                self.assertEqual([numbers[0], numbers[-1], len(numbers)], [first, last, count], case["title"])

    def test_placeholders(self) -> None:
        for text, same, frames in CASES["patterns"]:
            if same and not frames:
                self.assertEqual(Pattern.parse(text), Pattern.parse(same), text)
        for name in ["icon@2x.png", "take #2.mov"]:
            self.assertIsNone(Pattern.parse(name))

    def test_frame_lists_include_their_ends(self) -> None:
        self.assertEqual(parse_frames("1001-1005x2, 1003,-2--1"), [-2, -1, 1001, 1003, 1005])
        self.assertEqual(expected_frames(range(1, 4)), {"expected": {"first": 1, "last": 3}})
        self.assertEqual(expected_frames([5, 1, 2]), {"expected_frames": "1-2,5"})
        for text in ["", "9-1", "1-9x0", "1-9x-2", "1:10", "one", "1-2000000"]:
            self.assertRaises(ValueError, parse_frames, text)

    def test_frame_lists_have_the_syntax_of_the_cli(self) -> None:
        for text in ["1..9x2", "1 - 9:2", "1–9BY2", "9-1x-2", "9-0x-2"]:
            self.assertEqual(parse_frames(text), [1, 3, 5, 7, 9], text)
        self.assertEqual(parse_frames("1001..1100"), list(range(1001, 1101)))

    def test_frame_rates(self) -> None:
        for fps, num, den in [(24, 24, 1), (23.976, 24000, 1001), ("29.97", 30000, 1001), (12.5, 25, 2), (1.0, 1, 1)]:
            self.assertEqual(parse_frame_rate(fps), {"num": num, "den": den})
        self.assertEqual(parse_frame_rate(Fraction(24000, 1001)), {"num": 24000, "den": 1001})


class FilesTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def write(self, name: str, data: bytes = b"x") -> File:
        (self.folder / name).write_bytes(data)
        return File.of(self.folder / name)

    def test_a_pack_is_a_tar_file_at_any_chunk_size(self) -> None:
        contents = {"a.1.exr": b"a" * 512, "é.2.exr": b"b" * 700, f"{'long' * 40}.3.exr": b"c"}
        pack = Source.pack([self.write(name, data) for name, data in contents.items()])
        for length in [100, 512, pack.size]:
            data = b"".join(pack.read(offset, length) for offset in range(0, pack.size, length))
            with tarfile.open(fileobj=io.BytesIO(data)) as tar:
                self.assertEqual({member.name: tar.extractfile(member).read() for member in tar}, contents)

    def test_empty_and_missing_frames_are_reported(self) -> None:
        self.write("a.1.exr")
        self.write("a.2.exr", b"")
        shot = Shot.find(self.folder / "a.#.exr", "1-3")
        self.assertEqual(list(shot.frames), [1])
        self.assertRaisesRegex(UploadError, "frames: 2-3", shot.check, None, set(), partial=False)
        self.assertRaisesRegex(UploadError, "frames: 3", shot.check, "1-3x2", set(), partial=False)
        with self.assertLogs("reelmesh"):
            shot.check(None, set(), partial=True)
        self.assertRaises(UploadError, Shot.find, self.folder / "a.####.exr", None)
