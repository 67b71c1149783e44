"""Compares the cuts in a string-out's exports with those in the API, for tests/system/stringout-exports.mjs."""

import csv
import json
import sys
from collections.abc import Iterable, Iterator
from fractions import Fraction
from functools import cache
from pathlib import Path
from xml.etree import ElementTree

import opentimelineio as otio
from opentimelineio.opentime import RationalTime, from_timecode

FOLDER = Path(sys.argv[1])
STRINGOUT = json.loads((FOLDER / "stringout.json").read_text())
ITEMS = [item for item in STRINGOUT["items"] if item["source"]]
RATE = STRINGOUT["frame_rate"]["num"] / STRINGOUT["frame_rate"]["den"]
HOUR = 3600 * round(RATE)
# OpenTimelineIO computes with floats.
EPSILON = 1e-4

# The file, record in, duration and source in point of an item, all in frames of the timeline.
Cut = tuple[str, float, float, float]


def frames(time: RationalTime) -> float:
    return time.value_rescaled_to(RATE)


def source_rate(source: dict) -> float:
    return source["frame_rate"]["num"] / source["frame_rate"]["den"]


def by_time(source: dict) -> float:
    return frames(from_timecode(source["in"], source_rate(source)))


def by_label(source: dict) -> float:
    """The in point with the same hours, minutes and seconds at the timeline's rate."""
    text = source["in"]
    mark = text[8] if round(RATE, 2) == 29.97 else ":"
    # Drop-frame timecode can skip frame 0, but never frame 10.
    second = from_timecode(f"{text[:8]}{mark}10", RATE).value - 10
    return second + int(text[9:]) * round(RATE) / round(source_rate(source))


def check(name: str, cuts: Iterable[Cut], tolerance: float = 0) -> None:
    """Record positions must be exact. `tolerance` applies to the in points of conformed items."""
    worst = 0.0
    for item, cut in zip(ITEMS, cuts, strict=True):
        source, (filename, start, duration, point) = item["source"], cut
        error = abs(point - (by_label if name in ("edl", "ale") else by_time)(source))
        assert filename == source["filename"], (name, cut, item)
        assert abs(start - item["start_frame"]) < EPSILON, (name, cut, item)
        assert abs(duration - item["duration_frames"]) < EPSILON, (name, cut, item)
        assert error < EPSILON + (0 if source_rate(source) == RATE else tolerance), (name, cut, item)
        worst = max(worst, error)
    print(f"ok: {name} at {RATE:.5g} fps has the same {len(ITEMS)} cuts, with in points within {worst:.2f} frames")


def read(name: str, adapter: str, **options: float) -> otio.schema.Timeline:
    found = otio.adapters.read_from_file(str(FOLDER / f"export.{name}"), adapter, **options)
    return found if isinstance(found, otio.schema.Timeline) else found[0]


def timeline_cuts(timeline: otio.schema.Timeline) -> Iterator[Cut]:
    for clip in timeline.video_tracks()[0].find_clips():
        if not isinstance(clip.media_reference, otio.schema.GeneratorReference):
            record, name = clip.range_in_parent(), clip.media_reference.name or clip.name
            yield name, frames(record.start_time), frames(record.duration), frames(clip.source_range.start_time)


def record_range(start: str, end: str) -> tuple[float, float]:
    first, last = (from_timecode(text, RATE).value for text in (start, end))
    return first - HOUR, last - first


def ale_cuts() -> Iterator[Cut]:
    # The iterator doesn't keep the collection alive.
    clips = otio.adapters.read_from_file(str(FOLDER / "export.ale"), "ale")
    for clip in clips:
        start, duration = record_range(clip.metadata["ALE"]["Record In"], clip.metadata["ALE"]["Record Out"])
        # Drop-frame sources skip numbers, which a list at another rate counts.
        assert abs(clip.duration().value - duration) <= 1 + RATE / 15, clip
        yield clip.media_reference.target_url, start, duration, clip.source_range.start_time.value


def csv_cuts() -> Iterator[Cut]:
    for row in csv.DictReader((FOLDER / "export.csv").read_text().splitlines()):
        if row["kind"] == "subclip":
            point = from_timecode(row["in"], float(Fraction(row["frame_rate"])))
            yield row["video"], *record_range(row["record_in"], row["record_out"]), frames(point)


def fcpxml_cuts(name: str) -> Iterator[Cut]:
    """The FCPXML adapter truncates rates and times to whole numbers, so it only confirms which clips there are."""
    root = ElementTree.parse(FOLDER / f"export.{name}")
    names = [clip.get("name") for clip in root.findall(".//spine/asset-clip")]
    assert sorted(clip.name for clip in read(name, "fcpx_xml").find_clips()) == sorted(names)
    end = HOUR
    for clip in root.find(".//spine"):
        offset, duration, start = (Fraction(clip.get(key, "0s")[:-1]) * RATE for key in ("offset", "duration", "start"))
        assert abs(offset - end) < EPSILON, clip.attrib
        end = offset + duration
        if clip.tag != "gap":
            yield root.find(f".//asset[@id='{clip.get('ref')}']").get("name"), offset - HOUR, duration, start
    assert round(end) == HOUR + STRINGOUT["duration_frames"]


native = read("otio", "otio_json")
assert {round(frames(track.duration())) for track in native.tracks} == {STRINGOUT["duration_frames"]}
check("otio", timeline_cuts(native))
check("edl", timeline_cuts(read("edl", "cmx_3600", rate=RATE)), 0.99)
check("fcp7xml", timeline_cuts(read("fcp7xml", "fcp_xml")), 0.5)
check("ale", ale_cuts(), 0.99)
check("csv", csv_cuts())
for variant in ("fcpxml", "fcpxml-resolve"):
    check(variant, fcpxml_cuts(variant))


# The cache keeps the clip alive, which its metadata doesn't.
@cache
def logged_clip(name: str, adapter: str, **options: float) -> otio.schema.Clip:
    """A clip of 50.mov, the only video with logging."""
    found = otio.adapters.read_from_file(str(FOLDER / f"export.{name}"), adapter, **options)
    take = next(item["source"]["name"] for item in ITEMS if item["source"]["filename"] == "50.mov")
    return next(clip for clip in found.find_clips() if clip.name in (take, "50.mov"))


DESCRIPTION = '=Marta & "Åsa" <on deck>'
LABELLED = ["Keywords: boats, dawn", "Rating: 4", "scene=12A", "shot=sh010", "tape=T9"]
CELLS = ["boats, dawn", "4", "12A", "sh010", "T9"]
own = logged_clip("otio", "otio_json").metadata["reelmesh"]
# The API stores a tab as a space.
assert (own["description"], own["rating"]) == ('=Marta & "Åsa"\n<on deck>', 4), own
assert (list(own["tags"]), own["fields"]["tape"]) == (["boats", "dawn"], "T9"), own
own = logged_clip("edl", "cmx_3600", rate=RATE).metadata["cmx_3600"]["comments"]
assert {f"COMMENT: {text}" for text in [f"Description: {DESCRIPTION}", *LABELLED]} <= set(own), own
own = logged_clip("fcp7xml", "fcp_xml").metadata["fcp_xml"]["logginginfo"]
assert [own[key] for key in ("description", "scene", "good")] == [DESCRIPTION, "12A", "TRUE"], own
assert own["lognote"] == "; ".join(LABELLED), own
own = logged_clip("ale", "ale").metadata["ALE"]
assert [own[key] for key in ("DESCRIPT", "Keywords", "Rating", "Scene", "shot", "field_tape")] == [DESCRIPTION, *CELLS]
own = next(row for row in csv.reader((FOLDER / "export.csv").read_text().splitlines()) if row[0] == "50.mov")
assert own[-6:] == [f"'{DESCRIPTION}", *CELLS], own
# The FCPXML adapter reads no metadata from version 1.9.
for variant in ("fcpxml", "fcpxml-resolve"):
    own = ElementTree.parse(FOLDER / f"export.{variant}").find(".//spine/asset-clip[keyword]")
    values = [node.get("value") for node in own.iter() if node.tag in ("rating", "keyword", "md")]
    assert values == ["favorite", CELLS[0], DESCRIPTION, *CELLS[1:]], values
print("ok: every export has the logging")
