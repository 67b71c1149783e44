"""Uses a real node. `tests/system/python-client.mjs` starts it, and creates the files in the working directory."""

from __future__ import annotations

import logging
import os
import shutil
import subprocess
import sys
import time
import unittest
import wave
import zipfile
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta
from pathlib import Path
from unittest import mock

import reelmesh
import requests
from blake3 import blake3

PROJECT = "Coast"
CHUNK_BYTES = 4096
SUBTITLES = "1\n00:00:00,000 --> 00:00:00,500\nAhoy\n"
KILLED_UPLOAD = f"""
import os, sys, reelmesh
reelmesh.tus.CHUNK_BYTES = {CHUNK_BYTES}
reelmesh.Client().upload(sys.argv[1], project="{PROJECT}", progress=lambda sent, total: sent and os._exit(9))
"""

client = reelmesh.Client()
logging.getLogger("reelmesh").addHandler(logging.NullHandler())


def copy_of_take(name: str) -> Path:
    """A video with content of its own, which the node doesn't recognise as a duplicate."""
    box = (len(name) + 8).to_bytes(4, "big") + b"free" + name.encode()
    Path(name).write_bytes(Path("take.mp4").read_bytes() + box)
    return Path(name)


def copy_of_shot(folder: str, name: str) -> Path:
    os.makedirs(folder, exist_ok=True)
    for frame in Path("frames").iterdir():
        shutil.copy(frame, Path(folder, frame.name.replace("frame", name)))
    return Path(folder, f"{name}.####.exr")


def upload(path: Path, **options: object) -> tuple[reelmesh.Video, list[int]]:
    """Returns the video, and the progress that was reported."""
    steps: list[int] = []
    method = client.upload_sequence if options else client.upload
    return method(path, project=PROJECT, progress=lambda sent, _: steps.append(sent), **options), steps


def write_wav(path: Path, level: int) -> None:
    with wave.open(str(path), "wb") as audio:
        audio.setparams((1, 2, 48_000, 0, "NONE", ""))
        audio.writeframes(bytes([level, 0]) * 12_000)


def audio_hashes(video: reelmesh.Video) -> list[str]:
    matches = client.paginate("/synced-sound", video=video.id)
    return [client.get_video(match["recording"]["id"]).data["blake3"] for match in matches if match["is_used"]]


def kill_upload(path: Path) -> None:
    assert subprocess.run([sys.executable, "-c", KILLED_UPLOAD, path]).returncode == 9


class UploadTest(unittest.TestCase):
    def test_another_process_resumes_an_upload(self) -> None:
        path, pattern = copy_of_take("resumed.mp4"), copy_of_shot("resumed", "sh020")
        for source in [path, pattern]:
            kill_upload(source)
            self.assertEqual(upload(source)[1][0], CHUNK_BYTES)
        [video] = client.search("resumed.mp4")
        self.assertEqual(client.download(video, "resumed-copy.mp4").read_bytes(), path.read_bytes())
        [shot] = client.search("sh020")
        with zipfile.ZipFile(client.download(client.wait(shot), "sh020.zip")) as archive:
            frames = [archive.read(name) for name in sorted(archive.namelist())]
        self.assertEqual(frames, [frame.read_bytes() for frame in sorted(pattern.parent.iterdir())])

    def test_another_file_with_the_same_name_and_size_is_not_resumed(self) -> None:
        path = copy_of_take("twin.mp4")
        kill_upload(path)
        path.write_bytes(path.read_bytes()[:-1] + b"5")
        self.assertEqual(upload(path)[1][0], 0)

    def test_the_start_of_a_faulty_copy_is_discarded(self) -> None:
        path = copy_of_take("faulty.mp4")
        good = path.read_bytes()
        path.write_bytes(bytes([good[0] ^ 1]) + good[1:])
        os.utime(path, (7, 7))
        kill_upload(path)
        path.write_bytes(good)
        os.utime(path, (7, 7))
        self.assertEqual(client.download(upload(path)[0], "faulty-copy.mp4").read_bytes(), good)

    def test_a_repeated_upload_finds_its_video(self) -> None:
        path = copy_of_take("again.mp4")
        ids = [client.upload(path, project=PROJECT, fields={"episode": episode}).id for episode in "112"]
        path.write_bytes(path.read_bytes()[:-1] + b"5")
        ids.append(upload(path)[0].id)
        self.assertEqual([ids.index(it) for it in ids], [0, 0, 2, 3])

    def test_the_same_file_from_another_folder_is_another_video(self) -> None:
        take, paths = copy_of_take("sh080.mp4"), []
        for episode in ["ep01", "ep02"]:
            os.makedirs(f"{episode}/mov")
            paths.append(shutil.copy(take, f"{episode}/mov"))
        ids = [upload(path)[0].id for path in [*paths, *paths]]
        self.assertEqual([ids.index(it) for it in ids], [0, 1, 0, 1])

    def test_a_repeated_upload_keeps_a_corrected_grade(self) -> None:
        first, corrected = reelmesh.Grade(slope=(1.1, 1, 0.9), saturation=0.8), reelmesh.Grade(saturation=0.5)
        for path in [copy_of_take("regraded.mp4"), copy_of_shot("regraded", "sh090")]:
            video = client.upload(path, project=PROJECT, grade=first)
            for grade in [first, "grades/sh010.cdl"]:
                client.set_grade(video, first)
                with mock.patch("reelmesh.client.log") as log:
                    client.upload(path, project=PROJECT, grade=grade)
                    log.warning.assert_not_called()
                    client.set_grade(video, corrected)
                    self.assertEqual(client.upload(path, project=PROJECT, grade=grade).grade, corrected)
                    log.warning.assert_called_once()

    def test_the_grade_beside_a_video_or_shot_is_applied(self) -> None:
        grade = reelmesh.Grade(slope=(1.1, 1, 0.9), saturation=0.8)
        sources = {"sh110.cdl": copy_of_shot("beside", "sh110_v002"), "beside.cc": copy_of_take("beside.mp4")}
        for name, path in sources.items():
            Path(name).write_text("<ColorCorrection")
            with self.assertLogs("reelmesh", "WARNING"):
                self.assertIsNone(client.upload(path, project=PROJECT).grade)
            shutil.copy("grades/sh010.cdl", name)
            self.assertIsNone(client.upload(path, project=PROJECT, detect="sequences,duplicates").grade)
            self.assertEqual(client.upload(path, project=PROJECT).grade, grade)

    def test_lost_responses_create_nothing_twice(self) -> None:
        send, seen = requests.Session.send, set()

        def lose_first(session: requests.Session, request: requests.PreparedRequest, **options: object) -> object:
            response = send(session, request, **options)
            if request.method in ("POST", "PATCH") and request.url not in seen:
                seen.add(request.url)
                raise requests.ConnectionError("lost")
            return response

        with mock.patch.object(requests.Session, "send", lose_first):
            video = client.wait(upload(copy_of_take("lossy.mp4"))[0])
            client.create_subclip(video, 0, 5)
        self.assertEqual([it.id for it in client.search("lossy")], [video.id])
        self.assertEqual(len(client.list_subclips(video)), 1)

    def test_a_file_that_changes_is_not_stored(self) -> None:
        path = copy_of_take("growing.mp4")
        with self.assertRaisesRegex(reelmesh.UploadError, "file_changed"):
            client.upload(path, project=PROJECT, progress=lambda *_: path.write_bytes(b"shorter"))
        self.assertEqual(list(client.paginate("/uploads", filename=path.name)), [])

    def test_a_subtitle_file_is_stored_once_and_reported_if_unattached(self) -> None:
        Path("lonely.srt").write_text(SUBTITLES)
        with self.assertLogs("reelmesh", "WARNING") as logs:
            ids = {client.upload("lonely.srt", project=PROJECT).id for _ in range(2)}
        self.assertEqual(len(ids), 1)
        self.assertIn("lonely.srt was uploaded, but is not attached", logs.output[0])

    def test_a_subtitle_file_attaches_to_the_video_from_its_folder(self) -> None:
        videos = []
        for episode in ["ep71", "ep72"]:
            os.makedirs(episode)
            videos.append(upload(copy_of_take(f"{episode}/finale.mp4"))[0])
            subtitles = Path(episode, "finale.srt")
            subtitles.write_text(SUBTITLES.replace("Ahoy", episode))
            upload(subtitles)
        self.assertEqual([len(client.list_transcripts(client.wait(video))) for video in videos], [1, 1])
        self.assertIn("ep72", client.export_transcript(videos[1], "vtt", "finale.vtt").read_text("utf-8"))

    def test_a_bad_field_leaves_no_video(self) -> None:
        with self.assertRaisesRegex(reelmesh.ApiError, "bad_field"):
            client.upload(copy_of_take("misnamed.mp4"), project=PROJECT, fields={"Shot Name": "a"})
        self.assertEqual(list(client.search("misnamed")), [])

    def test_errors_have_the_nodes_codes(self) -> None:
        Path("broken.mov").write_bytes(b"not a video" * 100)
        self.assertRaises(reelmesh.RenderError, client.wait, upload(Path("broken.mov"))[0])
        with self.assertRaisesRegex(reelmesh.NotFoundError, "Coast.*project_not_found"):
            client.upload("take.mp4", project="Cost")
        with reelmesh.Client(token="") as anonymous, self.assertRaisesRegex(reelmesh.ApiError, "token_missing"):
            anonymous.list_links()


class FolderTest(unittest.TestCase):
    def test_a_folder_is_uploaded_once_and_can_be_rearranged(self) -> None:
        copy_of_shot("Day 2/plates", "pl010")
        copy_of_take("Day 2/quay.mp4")
        Path("Day 2/quay.srt").write_text(SUBTITLES)
        video, shot = client.upload_folder("Day 2", project=PROJECT, into="Shoot", fields={"day": "2"})
        self.assertEqual((video.folder_path, shot.folder_path), ("Shoot/Day 2", "Shoot/Day 2/plates"))
        self.assertEqual([video.fields, shot.fields], [{"day": "2"}] * 2)
        self.assertEqual(len(client.list_transcripts(client.wait(video))), 1)

        selects = client.rename_folder(client.create_folder(PROJECT, "Picks"), "Selects")
        client.move_videos(video, client.move_folder(selects, client.get_folder(PROJECT, "Shoot")))
        again = client.upload_folder("Day 2", project=PROJECT, into="Shoot")
        self.assertEqual(([item.id for item in again], again[0].folder_path), ([video.id, shot.id], "Shoot/Selects"))

        client.delete_folder(client.create_folder(PROJECT, "Shoot/Unused"))
        self.assertEqual([folder.name for folder in client.list_folders(PROJECT, "Shoot")], ["Day 2", "Selects"])


class SequenceTest(unittest.TestCase):
    def test_tasks_and_the_cli_upload_to_one_shot(self) -> None:
        pattern = copy_of_shot("tasks", "sh030")
        video, _ = upload(pattern, frames="1001-1002", expect=range(1001, 1007), fps=23.976, colour_space="acescg")
        with self.assertLogs("reelmesh", "WARNING") as logs:
            client.wait(video)
        self.assertIn("missing frames: 1003-1006", "".join(logs.output))
        subprocess.run([os.environ["REELMESH"], "upload", pattern, "--project", PROJECT, "--wait"], check=True)
        again, steps = upload(pattern.with_name("sh030.%04d.exr"))
        self.assertEqual((again.id, steps, again.sequence["files"]), (video.id, [], 6))
        self.assertEqual(again.data["frame_rate"], {"num": 24000, "den": 1001})
        self.assertEqual(client.create_comment(video, "Flicker", in_frame_number=1003).in_frame, 2)

    def test_shots_with_one_name_keep_their_own_frames_and_audio(self) -> None:
        patterns = [copy_of_shot(f"{episode}/sh040", "sh040") for episode in ["ep01", "ep02"]]
        for index, pattern in enumerate(patterns):
            write_wav(pattern.with_name("sh040.wav"), index)
        shots = [upload(pattern)[0] for pattern in patterns]
        own = [[blake3(pattern.with_name("sh040.wav").read_bytes()).hexdigest()] for pattern in patterns]
        deadline = time.monotonic() + 60
        while [audio_hashes(shot) for shot in shots] != own:
            self.assertLess(time.monotonic(), deadline, "the shots don't have their own audio")
            time.sleep(0.1)
        upload(patterns[0])
        self.assertEqual([video.filename for video in client.search("sh040.wav")].count("sh040.wav"), 2)
        with self.assertRaisesRegex(reelmesh.ApiError, "would replace"):
            upload(patterns[1], folder=shots[0].sequence["folder"])

    def test_a_shot_that_exceeds_a_plan_is_sent_in_parts(self) -> None:
        pattern = copy_of_shot("long", "sh045")
        write_wav(pattern.with_name("sh045.wav"), 45)
        with mock.patch("reelmesh.sequence.PLANNED_FILES", 3):
            shot, _ = upload(pattern)
        client.wait(shot)
        self.assertEqual(len(list(client.paginate(f"/videos/{shot.id}/frames"))), 6)
        self.assertEqual([video.filename for video in client.search("sh045.wav")].count("sh045.wav"), 1)

    def test_an_empty_file_is_refused(self) -> None:
        Path("empty.mov").touch()
        self.assertRaisesRegex(reelmesh.ApiError, "empty", client.upload, "empty.mov", project=PROJECT)

    def test_the_audio_arrives_once_without_the_first_frame(self) -> None:
        def with_cli(pattern: Path, frames: str) -> None:
            command = [os.environ["REELMESH"], "upload", pattern, "--project", PROJECT, "--frames", frames]
            subprocess.run(command, check=True)

        def with_python(pattern: Path, frames: str) -> None:
            with reelmesh.Client() as own:
                own.upload_sequence(pattern, project=PROJECT, frames=frames)

        for level, send in enumerate([with_cli, with_python], 70):
            pattern, name = copy_of_shot(f"chunks{level}", f"sh0{level}"), f"sh0{level}.wav"
            write_wav(pattern.with_name(name), level)
            with ThreadPoolExecutor() as pool:
                list(pool.map(send, [pattern] * 3, ["1002-1003", "1004", "1005-1006"]))
            self.assertEqual([video.filename for video in client.search(name)].count(name), 1)

    def test_grades_and_luts(self) -> None:
        grade = reelmesh.Grade(slope=(1.1, 1, 0.9), saturation=0.8)
        Path("invert.cube").write_text("LUT_1D_SIZE 2\n1 1 1\n0 0 0\n")
        lut = client.upload_lut("invert.cube", name="Show")
        shot, _ = upload(copy_of_shot("graded", "sh050"), grade=grade, lut="show", lut_input="acescct", fps=25)
        self.assertEqual((shot.grade, shot.sequence["settings"]["view"]["lut"]), (grade, lut.id))
        client.set_grade(shot, None)
        client.set_lut(shot, None)
        shot = client.wait(shot)
        settings = shot.sequence["settings"]
        self.assertEqual((shot.grade, settings["view"], settings["frame_rate"]["num"]), (None, None, 25))
        video = client.wait(upload(copy_of_take("log.mp4"))[0])
        client.set_lut(video, lut)
        self.assertEqual(client.get_video(video).data["look"]["look"], lut.id)


class PullTest(unittest.TestCase):
    def test_subclips_are_pulled_once(self) -> None:
        sources = [copy_of_take("pulled.mp4"), copy_of_shot("pulled", "sh110")]
        subclips = [client.create_subclip(client.wait(upload(path)[0]), 2, 4) for path in sources]
        movie, frames = client.pull(subclips, "Pulls", handles=1).files
        self.assertEqual([movie.kind, frames.kind], ["movie", "frames"])
        self.assertEqual(Path("Pulls", movie.path).stat().st_size, movie.size_bytes)
        self.assertEqual(
            [path.read_bytes() for path in sorted(Path("Pulls", frames.path).iterdir())],
            [path.read_bytes() for path in sorted(Path("pulled").iterdir())[1:5]],
        )
        self.assertEqual([file.status for file in client.pull(subclips, "Pulls", handles=1).files], ["existing"] * 2)

    def test_an_unmatched_event_is_an_error(self) -> None:
        client.wait(upload(copy_of_take("matched.mp4"))[0])
        event = "{}  AX V C 00:00:00:05 00:00:00:10 01:00:0{}:00 01:00:0{}:05\n* FROM CLIP NAME: {}\n"
        Path("cut.edl").write_text(event.format("001", 0, 0, "matched.mp4") + event.format("002", 1, 1, "zebra.mov"))
        with self.assertRaisesRegex(reelmesh.IncompletePullError, "Event 002"):
            client.pull("cut.edl", "Partial")
        pull = client.pull("cut.edl", "Partial", partial=True)
        self.assertEqual(([it.cause for it in pull.missing], pull.files[0].status), (["unmatched"], "existing"))


class LibraryTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        paths = [copy_of_take("cut.mp4"), copy_of_take("recut.mp4")]
        videos = [client.upload(path, project="coast", fields={"scene": "12 & é", "take": "1"}) for path in paths]
        cls.video, cls.recut = map(client.wait, videos)

    def test_search_fields_and_versions(self) -> None:
        found = client.search(project=PROJECT, fields={"scene": "12 & é", "take": "1"}, hdr=False, limit=1)
        self.assertEqual([video.filename for video in found], ["recut.mp4", "cut.mp4"])
        self.assertEqual(client.set_fields(self.recut, {"take": None}).fields, {"scene": "12 & é"})
        # The node carries comments over in the background, so `awaits_notes` can differ between the two responses.
        for versions in client.add_version(self.video, self.recut), client.list_versions(self.recut.id):
            self.assertEqual(
                [(version.video_id, version.filename, version.status) for version in versions],
                [(self.video.id, "cut.mp4", "ready"), (self.recut.id, "recut.mp4", "ready")],
            )

    def test_comments_and_approvals(self) -> None:
        comment = client.create_comment(self.video, "Too dark", in_frame=3, author="Ana")
        client.reply(comment, "Fixed")
        client.resolve_comment(comment.id)
        [comment] = client.list_comments(self.video)
        self.assertEqual((comment.in_frame, comment.replies[0]["text"], bool(comment.resolved_at)), (3, "Fixed", True))
        for decide, decision in [(client.request_changes, "needs_changes"), (client.approve, "approved")]:
            decide(self.video, name="Ana")
            self.assertEqual([it.decision for it in client.list_approvals(self.video)], [decision])

    def test_subclips_proxies_links_and_exports(self) -> None:
        subclip = client.create_subclip(self.video, "00:00:00:05", 20, name="Best take")
        subclip, proxy = client.render_subclip(subclip), client.create_proxy(self.video)
        for item, name in [(subclip, "subclip.mp4"), (proxy, "proxy.mov")]:
            size = client.wait(item).data["size_bytes"]
            self.assertEqual(client.download(item, name).stat().st_size, size)
        self.assertEqual([it.id for it in client.list_proxies(self.video)], [proxy.id])
        self.assertIn("Best take", client.export(self.video, "csv", "one.csv").read_text("utf-8"))
        self.assertIn("Best take", client.export([self.video, self.recut], "otio", "all.otio").read_text("utf-8"))

        link = client.create_link(subclip, password="open sesame", expires_at=datetime.now() + timedelta(days=1))
        self.assertTrue(link.is_open and link.data["restrict_subclips"] and link.data["has_passphrase"])
        client.delete_link(link)
        self.assertNotIn(link.id, [it.id for it in client.list_links() if it.is_open])

    def test_an_outdated_proxy_is_rendered_again_on_request(self) -> None:
        old = client.wait(client.create_proxy(self.recut, "h264"))
        client._http.change("PUT", f"/videos/{self.recut.id}/look", {"look": "s-log3"})
        self.addCleanup(client.set_lut, self.recut, None)
        self.assertTrue(client.wait(old).outdated)
        with self.assertLogs("reelmesh", "WARNING") as logs:
            before = client.download(old, "before.mp4").read_bytes()
        self.assertIn("outdated", logs.output[0])

        new = client.wait(client.create_proxy(self.recut, "h264"))
        self.assertEqual((new.id, new.outdated), (old.id, False))
        self.assertNotEqual(client.download(new, "after.mp4").read_bytes(), before)

    def test_subclips_at_original_quality_and_with_a_preset(self) -> None:
        subclip = client.wait(client.create_subclip(self.recut, 0, 10, render=True))
        self.assertEqual((subclip.original_quality, subclip.preset, subclip.format.warning), (True, None, None))
        subclip = client.wait(client.render_subclip(subclip, preset="prores-hq"))
        self.assertEqual((subclip.original_quality, subclip.preset), (False, "prores-hq"))
        self.assertIn("ProRes", subclip.format.name)
        self.assertIn("H.264", client.render_subclip(subclip, mode="encode").format.name)

        with self.assertRaisesRegex(reelmesh.IncompleteError, "no finished edit proxy"):
            client.export(self.recut, "otio", "proxies.otio", media="proxies")
        client.export(self.recut, "otio", "proxies.otio", media="proxies", partial=True)

    def test_tags_and_stringouts(self) -> None:
        client.add_tags(self.video, "night", "rain")
        client.remove_tags(self.video, "night")
        self.assertEqual(client.get_video(self.video).tags, ["rain"])

        stringout = client.create_stringout("Assembly", self.video, self.recut, project=PROJECT)
        self.assertEqual([item.duration_frames for item in client.list_stringouts(project=PROJECT)], [50])
        self.assertIn("Assembly", client.export(stringout, "otio", "assembly.otio").read_text("utf-8"))

    def test_any_route(self) -> None:
        self.assertEqual(client.request("PATCH", f"/videos/{self.video.id}", json={"rating": 4})["rating"], 4)
        self.assertIsInstance(client.request("GET", f"/videos/{self.video.id}/thumbnail"), bytes)
        path = client.request("POST", "/archive.zip", data={"videos": self.video.id}, save_as="cut.zip")
        with zipfile.ZipFile(path) as archive:
            self.assertEqual(archive.namelist(), ["cut.mp4"])
