"""Reads a still and an audio file from a string-out's exports, for tests/system/stringout-exports.mjs."""

import csv
import json
import sys
from pathlib import Path

import opentimelineio as otio

FOLDER = Path(sys.argv[1])
ITEMS = json.loads((FOLDER / "stringout.json").read_text())["items"]
EXPECTED = {(item["source"]["filename"], item["duration_frames"]) for item in ITEMS}
# The rate of a string-out without videos.
RATE = 25
ADAPTERS = {"otio": "otio_json", "edl": "cmx_3600", "fcp7xml": "fcp_xml", "ale": "ale"}

for name in (*ADAPTERS, "fcpxml", "fcpxml-resolve"):
    options = {"rate": RATE} if name == "edl" else {}
    document = otio.adapters.read_from_file(str(FOLDER / f"export.{name}"), ADAPTERS.get(name, "fcpx_xml"), **options)
    found = {(clip.name, round(clip.duration().value_rescaled_to(RATE))) for clip in document.find_clips()}
    assert found == EXPECTED, (name, found, EXPECTED)
rows = csv.DictReader((FOLDER / "export.csv").read_text("utf-8-sig").splitlines())
assert [row["video"] for row in rows] == [item["source"]["filename"] for item in ITEMS]
print("ok: every export has the still and the audio file")
