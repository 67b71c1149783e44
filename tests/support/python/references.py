"""Compares our exports, cut lists, hash lists and LUTs with the programs that define these formats:
OpenTimelineIO, ascmhl and OpenColorIO. What we write they have to read with the same values, and the
other way round. tests/system/long/media/references.sh runs it with PROGRAM, the example `references`.
"""

import json
import subprocess
import sys
import tempfile
from fractions import Fraction
from pathlib import Path

import opentimelineio as otio
import PyOpenColorIO as ocio

PROGRAM = sys.argv[1]
# Our adapter for each format of the exports that OpenTimelineIO reads.
ADAPTERS = {"ale": "ale", "edl": "cmx_3600", "fcp7xml": "fcp_xml", "fcpxml": "fcpx_xml", "otio": "otio_json"}
failures = 0


def check(what, wanted, found):
    global failures
    if wanted != found:
        failures += 1
        print(f"FAILED: {what}: {found} instead of {wanted}")


def ours(*words):
    return json.loads(subprocess.run([PROGRAM, *map(str, words)], check=True, capture_output=True).stdout)


def close(folder, *words):
    """Adds a hash list of `folder`, with our program or with `words`."""
    subprocess.run([*words, folder] if words else [PROGRAM, "seal", folder], check=True, capture_output=True)


def clips_of(timeline):
    """Name, first and last frame of all clips with pictures, on the clock of their media."""
    tracks = [track for track in timeline.tracks if track.kind == otio.schema.TrackKind.Video]
    for clip in (clip for track in tracks for clip in track.find_clips()):
        start = clip.source_range.start_time
        yield clip, round(start.value), round(start.value + clip.duration().value)


def exports(folder):
    for one in ours("write", folder):
        adapter = ADAPTERS.get(one["format"])
        if adapter is None:
            continue
        path = folder / one["file"]
        rate = one["rate"][0] / one["rate"][1]
        if adapter == "fcpx_xml" and one["rate"][1] > 1:
            # The adapter rounds such rates down.
            continue
        options = {"rate": rate} if adapter == "cmx_3600" else {}
        timeline = otio.adapters.read_from_file(str(path), adapter, **options)
        if adapter == "ale":
            timeline = otio.schema.timeline_from_clips([clip.clone() for clip in timeline])
        if not isinstance(timeline, otio.schema.Timeline):
            timeline = next(iter(timeline.find_children(descended_from_type=otio.schema.Timeline)))
        start = one["start"]
        wanted = [(start + begin, start + end) for _, begin, end in one["clips"]]
        found = list(clips_of(timeline))
        check(f"clips of {path.name}", wanted, [(begin, end) for _, begin, end in found])
        for clip, *_ in found:
            check(f"rate of {path.name}", round(rate, 3), round(clip.source_range.start_time.rate, 3))
        # The adapter for EDLs reads locators only where a list does not count drop-frame.
        is_read = adapter not in ("ale", "fcpx_xml") and not (adapter == "cmx_3600" and ";" in path.read_text(encoding="utf-8"))
        if is_read:
            markers = [marker.name for clip, *_ in found for marker in clip.markers]
            check(f"markers of {path.name}", ["darker"], markers)
        if adapter in ("fcp_xml", "otio_json"):
            recording(path, timeline, [(begin - start) / rate for _, begin, _ in found], 1 / rate)


def recording(path, timeline, begins, frame):
    """The recording began 1.5 s before the video. The adapter for XML reads whole frames."""
    tracks = [track for track in timeline.tracks if track.kind == otio.schema.TrackKind.Audio]
    is_recording = lambda clip: clip.media_reference.target_url.endswith("A001T003.wav")
    tracks = [list(filter(is_recording, track.find_clips())) for track in tracks]
    tracks = [track for track in tracks if track]
    check(f"tracks of the recording in {path.name}", [len(begins)] * 2, [len(track) for track in tracks])
    for clip, begin in ((clip, begin) for track in tracks for clip, begin in zip(track, begins)):
        late = clip.source_range.start_time.to_seconds() - begin - 1.5
        check(f"place of the recording in {path.name}", True, abs(late) <= frame)


def timeline_of(rate, start, clips):
    time = lambda frame: otio.opentime.RationalTime(frame, float(rate))
    timeline = otio.schema.Timeline("Reel", global_start_time=time(round(rate) * 3600))
    timeline.tracks.append(otio.schema.Track("V1", kind=otio.schema.TrackKind.Video))
    for name, begin, end in clips:
        media = otio.schema.ExternalReference(
            "file:///cards/A001C003.mov", otio.opentime.TimeRange(time(start), time(100_000))
        )
        media.name = "A001C003.mov"
        used = otio.opentime.TimeRange(time(start + begin), time(end - begin))
        clip = otio.schema.Clip(name, media, used)
        clip.metadata["cmx_3600"] = {"reel": "A001R1AB"}
        timeline.tracks[0].append(clip)
    return timeline


def cut_lists(folder):
    clips = [("first", 100, 150), ("second", 3000, 3001)]
    for rate in [Fraction(24000, 1001), Fraction(25), Fraction(30000, 1001), Fraction(60)]:
        # OpenTimelineIO counts drop-frame at 29.97.
        begin = "10:00:00;00" if rate == Fraction(30000, 1001) else "10:00:00:00"
        start = round(otio.opentime.from_timecode(begin, float(rate)).value)
        timeline = timeline_of(rate, start, clips)
        for ending, adapter in [("otio", "otio_json"), ("edl", "cmx_3600"), ("xml", "fcp_xml")]:
            path = folder / f"list.{ending}"
            options = {"rate": float(rate)} if adapter == "cmx_3600" else {}
            otio.adapters.write_to_file(timeline, str(path), adapter, **options)
            found = ours("cuts", path, f"{rate.numerator}/{rate.denominator}", begin)
            what = f"cuts of a list by {adapter} at {float(rate):.3f}"
            check(what, [[begin, end] for _, begin, end in clips], [cut["frames"] for cut in found])


def hash_lists(folder):
    programs = Path(sys.executable).parent
    create = [programs / "ascmhl", "create", "-h", "xxh128"]
    verify = lambda: subprocess.run([programs / "ascmhl-debug", "verify", folder], capture_output=True)
    (folder / "A001C003.mov").write_bytes(b"pictures" * 1000)
    (folder / "Täke <2> & more.mov").write_bytes(b"more")
    # Both programs extend the lists and the chain of the other.
    for generation, words in enumerate([[], create, [], create], 1):
        close(folder, *words)
        check(f"hash lists after generation {generation}", 0, verify().returncode)
    for path in sorted((folder / "ascmhl").glob("*.mhl")):
        found = {file["path"]: [file["size"], dict(file["hashes"]).get("xxh128")] for file in ours("hashes", path)}
        wanted = {}
        for file in folder.glob("*.mov"):
            command = [programs / "ascmhl-debug", "hash", "-h", "xxh128", file]
            said = subprocess.run(command, check=True, capture_output=True, text=True).stdout
            wanted[file.name] = [file.stat().st_size, said.split()[-1]]
        check(f"hashes of {path.name}", wanted, found)
    (folder / "A001C003.mov").write_bytes(b"Pictures" * 1000)
    check("a changed file is noticed", True, verify().returncode != 0)


def looks(folder):
    config = ocio.Config.CreateRaw()
    matrix = [0.8, 0.1, 0.1, 0, 0.05, 0.9, 0.05, 0, 0, 0.1, 0.9, 0, 0, 0, 0, 1]
    curve = ocio.ExponentTransform([2.2, 2.0, 1.8, 1.0])
    spaces = {"scene": [], "camera": [curve], "show": [ocio.MatrixTransform(matrix), curve]}
    for name, transforms in spaces.items():
        space = ocio.ColorSpace(name=name)
        if transforms:
            space.setTransform(ocio.GroupTransform(transforms), ocio.COLORSPACE_DIR_TO_REFERENCE)
        config.addColorSpace(space)
    kinds = [("iridas_cube", 17, 0), ("iridas_cube", 33, 0), ("resolve_cube", 33, 0), ("resolve_cube", 17, 1024)]
    for kind, size, shaper in kinds:
        baker = ocio.Baker()
        baker.setConfig(config)
        baker.setFormat(kind)
        baker.setInputSpace("camera")
        baker.setTargetSpace("show")
        baker.setCubeSize(size)
        if shaper:
            baker.setShaperSpace("scene")
            baker.setShaperSize(shaper)
        # OpenColorIO keeps files in memory by their names.
        path = folder / f"{kind}-{size}-{shaper}.cube"
        path.write_text(baker.bake())
        found = ours("look", path)
        processor = ocio.Config.CreateRaw().getProcessor(
            ocio.FileTransform(str(path), interpolation=ocio.INTERP_LINEAR)
        )
        cpu = processor.getDefaultCPUProcessor()
        points, last = found["size"], found["size"] - 1
        worst = 0
        for at in range(0, points**3, 101):
            colour = [at % points / last, at // points % points / last, at // points**2 / last]
            wanted = cpu.applyRGB(colour)
            for value, number in zip(wanted, found["table"][3 * at : 3 * at + 3]):
                worst = max(worst, abs(min(max(value, 0), 1) - number / 65535))
        check(f"{kind} of {size} points, curve of {shaper}: differs by {worst:.6f}", True, worst < 0.0001)


for part in [exports, cut_lists, hash_lists, looks]:
    before = failures
    with tempfile.TemporaryDirectory() as folder:
        part(Path(folder))
    print(f"{part.__name__.replace('_', ' ')}: {'as the reference program' if failures == before else 'FAILED'}")
sys.exit(failures > 0)
