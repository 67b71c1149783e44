"""Pure: parses the patterns, frame lists and frame rates of image sequences as the CLI does."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from fractions import Fraction

FRAMES_MAX = 1_000_000
EXTENSIONS = (".exr", ".dpx", ".png", ".tif", ".tiff", ".jpg", ".jpeg")
PLACEHOLDER = re.compile(r"(#+|@+(?![@\d]))|%(\d*)d|\$F(\d*)")
RUN = re.compile(r"(-?\d+)(?:-(-?\d+)(?:(?:x|:|/|step|by|every)(-?0*[1-9]\d*))?)?")


@dataclass(frozen=True)
class Pattern:
    """What the file names of a sequence have in common."""

    prefix: str
    padding: int
    suffix: str

    @classmethod
    def parse(cls, name: str) -> Pattern | None:
        """The last placeholder is the frame number."""
        found = list(PLACEHOLDER.finditer(name))
        if not found or not name.lower().endswith(EXTENSIONS):
            return None
        marks, printf, houdini = found[-1].groups()
        padding = len(marks) if marks else int(printf or houdini or 1)
        return cls(name[: found[-1].start()], max(padding, 1), name[found[-1].end() :])

    def number_of(self, name: str) -> int | None:
        digits = name[len(self.prefix) : len(name) - len(self.suffix)]
        if not re.fullmatch(r"-?[0-9]{1,9}", digits):
            return None
        number = int(digits)
        # `sh-1.exr` is frame 1 of `sh-#.exr`, not frame -1 of `sh#.exr`.
        if number < 0 and self.prefix[-1:] not in ("", ".", "_"):
            return None
        return number if name == f"{self.prefix}{number:0{self.padding}d}{self.suffix}" else None


def parse_frames(frames: str | Iterable[int]) -> list[int]:
    """The numbers in ascending order. In a text such as `1001-1009x2,1020`, a range includes its end."""
    numbers: set[int] = set()
    if isinstance(frames, str):
        text = frames.lower().replace("–", "-").replace("..", "-").replace(" - ", "-")
        for item in text.replace(",", " ").split():
            run = _parse_run(item)
            if not run or len(numbers) + len(run) > FRAMES_MAX:
                raise ValueError(f"{item!r} is not a frame or a range of at most {FRAMES_MAX}, such as 1001-1100x2.")
            numbers.update(run)
    else:
        numbers.update(frames)
    if not numbers:
        raise ValueError("The frame list is empty.")
    return sorted(numbers)


def ranges_of(numbers: Sequence[int]) -> list[dict[str, int]]:
    """Joins ascending numbers into the API's inclusive ranges."""
    ranges: list[dict[str, int]] = []
    for number in numbers:
        if ranges and ranges[-1]["last"] + 1 == number:
            ranges[-1]["last"] = number
        else:
            ranges.append({"first": number, "last": number})
    return ranges


def format_ranges(ranges: Iterable[dict[str, int]]) -> str:
    return ",".join(str(it["first"]) if it["first"] == it["last"] else f"{it['first']}-{it['last']}" for it in ranges)


def parse_frame_rate(fps: float | str | Fraction) -> dict[str, int]:
    """Reads decimals such as 23.976 and 29.97 as NTSC rates, and others exactly."""
    rate = Fraction(str(fps))
    ntsc = Fraction(math.ceil(rate) * 1000, 1001)
    if "." in str(fps) and rate.denominator > 1 and abs(rate - ntsc) < Fraction(1, 10):
        rate = ntsc
    return {"num": rate.numerator, "den": rate.denominator}


def _parse_run(item: str) -> range | None:
    """A descending range is usually a typo, so it is empty unless its step is negative."""
    found = RUN.fullmatch(item)
    if not found:
        return None
    step = int(found[3] or 1)
    return range(int(found[1]), int(found[2] or found[1]) + (1 if step > 0 else -1), step)
