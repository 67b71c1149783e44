"""Tests pulls against a scripted node."""

from __future__ import annotations

import base64
import json
import os
import pickle
import subprocess
import threading
import unittest
from http.server import BaseHTTPRequestHandler
from unittest import mock

import reelmesh
from blake3 import blake3
from test_transport import ScriptedTest, problem, respond

MOVIE = bytes(range(256)) * 4
FRAMES = {"sh010/sh010.1001.exr": b"first", "sh010/sh010.1002.exr": b"second"}
UNMATCHED = {"event": "007", "media": "B002", "cause": "unmatched", "reason": "No video matches."}
# The code of `ascmhl-debug verify`, without the online update check of its launcher.
ASCMHL_VERIFY = "from ascmhl.commands import verify; verify()"


class Node:
    """Plans `files`, which maps each path to its downloads, and finishes some with each request."""

    def __init__(self) -> None:
        self.files = {"a.mov": {"a.mov": MOVIE}, "sh010": dict(FRAMES)}
        self.missing, self.bodies, self.downloads, self.faults = [], [], [], []
        self.has_hashes, self.files_per_request = True, 1

    def __call__(self, handler: BaseHTTPRequestHandler) -> None:
        step = respond(self.pull(json.loads(handler.body))) if handler.command == "POST" else self.download(handler)
        step(handler)

    def pull(self, body: dict) -> dict:
        self.bodies.append(body)
        finished = 0 if body.get("dry_run") else body.get("finished_files", 0) + self.files_per_request
        files = [self.file(path, body, index < finished) for index, path in enumerate(self.files)]
        return {
            "files": files,
            "events": [],
            "missing": self.missing + [{**UNMATCHED, "media": path} for path in body.get("failed_downloads", {})],
            "warnings": [],
            "finished_files": finished,
            "is_finished": finished >= len(files),
            "list_csv": "".join(f"{file['path']}\r\n" for file in files),
        }

    def file(self, path: str, body: dict, is_ready: bool) -> dict:
        file = {"video_id": path, "kind": "movie", "fingerprint": "f", "in_frame": 0, "out_frame": 2, "downloads": []}
        for existing in body.get("existing", []):
            if existing["video_id"] == path:
                return {**file, **existing, "status": "existing"}

        prefix = "2 " if path in body.get("taken_paths", []) else ""
        for name, content in self.files[path].items() if is_ready else []:
            checksum = blake3(content).hexdigest() if self.has_hashes else None
            url = f"/api/v1/files/{name}"
            file["downloads"].append(
                {"path": prefix + name, "url": url, "size_bytes": len(content), "blake3": checksum}
            )
        return {**file, "path": prefix + path, "status": "ready" if is_ready else "queued"}

    def download(self, handler: BaseHTTPRequestHandler) -> object:
        name = handler.path.removeprefix("/api/v1/files/")
        start = int(handler.headers.get("Range", "bytes=0-")[6:-1])
        self.downloads.append((name, start))
        content = next(files[name] for files in self.files.values() if name in files)
        fault = self.faults.pop(0) if self.faults else None
        return fault or respond(content[start:], 206 if start else 200)


class PullTest(ScriptedTest):
    def setUp(self) -> None:
        super().setUp()
        mock.patch("reelmesh.download.BLOCK_BYTES", 100).start()
        self.node, self.pulls = Node(), self.folder / "Pulls"
        self.reelmesh = self.client(self.serve(self.node))

    def pull(self, **options: object) -> reelmesh.Pull:
        self.node.downloads.clear()
        return self.reelmesh.pull(["subclip"], self.pulls, **options)

    def media(self) -> dict[str, bytes]:
        paths = [path for path in self.pulls.rglob("*") if path.suffix in (".mov", ".exr")]
        return {path.relative_to(self.pulls).as_posix(): path.read_bytes() for path in paths}

    def interrupt(self, start: bytes) -> None:
        self.node.faults = [respond(start, Content_Length=len(MOVIE)), problem(403, "forbidden")]
        self.assertRaises(reelmesh.ApiError, self.pull)
        self.assertEqual(self.media(), {})

    def test_files_are_saved_as_they_finish(self) -> None:
        timeline = self.folder / "cut.edl"
        timeline.write_bytes(b"TITLE: \xff")
        self.reelmesh.pull(str(timeline), self.pulls, handles=8, preset="prores-hq", name_template="{event}")
        self.assertEqual(self.media(), {"a.mov": MOVIE, **FRAMES})
        self.assertEqual((self.pulls / "pull list.csv").read_bytes(), b"a.mov\r\nsh010\r\n")
        self.assertEqual(len(self.node.downloads), 3)

        first, second = [body for body in self.node.bodies if not body.get("dry_run")]
        self.assertEqual(second, {**first, "finished_files": 1})
        self.assertEqual(base64.b64decode(first["timeline"]), timeline.read_bytes())
        self.assertEqual([first["handles"], first["preset"], first["name_template"]], [8, "prores-hq", "{event}"])

    def test_finished_files_are_downloaded_together_and_share_the_syncs_of_the_journal(self) -> None:
        self.node.files = {f"{number}.mov": {f"{number}.mov": MOVIE} for number in range(40)}
        self.node.files_per_request = 40
        meeting = threading.Barrier(4, timeout=60)
        self.node.faults = [lambda handler: (meeting.wait(), respond(MOVIE)(handler))] * 4
        mock.patch("reelmesh.pull_folder.RECORD_SECONDS", 3600).start()

        with mock.patch("os.fsync") as fsync:
            self.pull()
        self.assertEqual((len(self.media()), meeting.broken), (40, False))
        self.assertIn(fsync.call_count, range(40, 60))

    def test_the_first_error_is_raised_and_the_files_before_it_are_recorded(self) -> None:
        self.node.files = {name: {name: MOVIE} for name in ["a.mov", "b.mov", "c.mov"]}
        self.node.files_per_request = 3
        answers = {"a.mov": respond(MOVIE), "b.mov": problem(403, "first"), "c.mov": problem(403, "second")}
        self.node.faults = [lambda handler: answers[handler.path.rpartition("/")[2]](handler)] * 3
        self.assertEqual(self.code_of(self.pull, reelmesh.ApiError), "first")

        self.node.faults = []
        self.assertEqual([file.status for file in self.pull().files], ["existing", "ready", "ready"])

    def test_a_dry_run_writes_nothing(self) -> None:
        self.node.missing = [UNMATCHED]
        self.assertEqual(self.pull(dry_run=True).missing[0].cause, "unmatched")
        self.assertEqual(([body["dry_run"] for body in self.node.bodies], self.pulls.exists()), ([True], False))

    def test_a_repeat_or_a_recut_fetches_only_new_files(self) -> None:
        self.pull()
        os.utime(self.pulls / "a.mov", (7, 7))
        self.assertEqual([file.status for file in self.pull().files], ["existing"] * 2)
        self.node.files["b.mov"] = {"b.mov": b"new"}
        self.pull()
        self.assertEqual(self.node.downloads, [("b.mov", 0)])
        self.assertIn("b.mov", (self.pulls / "pull list.csv").read_text())
        self.assertEqual(len(list(self.pulls.glob("ascmhl/*.mhl"))), 2)

    @unittest.skipUnless(os.environ.get("ASCMHL_PYTHON"), "ASCMHL_PYTHON names no interpreter with ascmhl")
    def test_ascmhl_verifies_the_history(self) -> None:
        command = [os.environ["ASCMHL_PYTHON"], "-c", ASCMHL_VERIFY, self.pulls]
        self.pull()
        self.node.files["R&D.mov"] = {"R&D.mov": b"new"}
        self.pull()
        subprocess.run(command, check=True)
        (self.pulls / "a.mov").write_bytes(b"damaged")
        self.assertIn(b"hash mismatch", subprocess.run(command, capture_output=True).stderr)

    def test_an_interrupted_download_resumes(self) -> None:
        self.interrupt(MOVIE[:300])
        self.pull()
        self.assertEqual((self.node.downloads[0], self.media()["a.mov"]), (("a.mov", 300), MOVIE))
        self.assertEqual(list(self.pulls.rglob("*.part")), [])

    def test_a_damaged_start_is_downloaded_again(self) -> None:
        self.interrupt(bytes(300))
        self.pull()
        self.assertEqual((self.node.downloads[:2], self.media()["a.mov"]), ([("a.mov", 300), ("a.mov", 0)], MOVIE))

    def test_a_server_can_ignore_the_range(self) -> None:
        self.interrupt(MOVIE[:300])
        self.node.faults = [respond(MOVIE)]
        self.pull()
        self.assertEqual((len(self.node.downloads), self.media()["a.mov"]), (3, MOVIE))

    def test_a_wrong_or_lost_download_fails_only_its_file(self) -> None:
        faults = [(True, respond(MOVIE[::-1])), (False, respond(MOVIE[1:])), (True, problem(404, "not_found"))]
        for self.node.has_hashes, fault in faults:
            self.node.faults = [fault]
            self.assertRaisesRegex(reelmesh.IncompletePullError, r"\(a\.mov\)", self.pull)
            self.assertEqual(self.media(), FRAMES)

    def test_a_deleted_frame_is_fetched_again(self) -> None:
        self.pull()
        (self.pulls / "sh010/sh010.1002.exr").unlink()
        self.pull()
        self.assertEqual((self.node.downloads, len(self.media())), ([("sh010/sh010.1002.exr", 0)], 3))

    def test_other_and_changed_files_are_kept(self) -> None:
        self.pulls.mkdir()
        for name in ["a.mov", "pull list.csv"]:
            (self.pulls / name).write_bytes(b"mine")
        self.pull()
        (self.pulls / "sh010/sh010.1001.exr").write_bytes(b"painted")
        self.pull()
        kept = {"a.mov": b"mine", **FRAMES, "sh010/sh010.1001.exr": b"painted"}
        self.assertEqual(self.media(), {**kept, "2 a.mov": MOVIE, **{f"2 {name}": FRAMES[name] for name in FRAMES}})
        self.assertEqual([path.read_bytes()[:4] for path in sorted(self.pulls.glob("*.csv"))], [b"2 a.", b"mine"])

    def test_a_file_that_appears_during_the_download_is_kept(self) -> None:
        self.node.faults = [lambda handler: ((self.pulls / "a.mov").write_bytes(b"mine"), respond(MOVIE)(handler))]
        self.assertRaises(FileExistsError, self.pull)
        self.pull()
        self.assertEqual(self.media(), {"a.mov": b"mine", "2 a.mov": MOVIE, **FRAMES})

    def test_paths_stay_inside_the_folder(self) -> None:
        self.pulls.mkdir()
        (self.pulls / "link").symlink_to(self.folder)
        for path in ["../a.mov", str(self.path), "link/a.mov", "..\\a.mov"]:
            self.node.files = {"a.mov": {path: MOVIE}}
            self.assertEqual((self.code_of(self.pull, reelmesh.Error), self.path.exists()), ("unsafe_path", False))

    def test_a_folder_takes_one_pull_at_a_time(self) -> None:
        with reelmesh.pull_folder.PullFolder.open(self.pulls):
            self.assertEqual(self.code_of(self.pull, reelmesh.Error), "folder_in_use")

    def test_missing_events_are_an_error_unless_partial(self) -> None:
        self.node.missing = [UNMATCHED]
        with self.assertRaisesRegex(reelmesh.IncompletePullError, r"Event 007 \(B002\): No video matches") as caught:
            self.pull()
        self.assertEqual(pickle.loads(pickle.dumps(caught.exception)).pull.missing[0].media, "B002")
        self.assertEqual(len(self.media()), 3)
        with self.assertLogs("reelmesh", "WARNING"):
            self.assertEqual(len(self.pull(partial=True).missing), 1)

    def test_a_pull_without_progress_times_out(self) -> None:
        client = self.client(self.serve(respond(self.node.pull({"dry_run": True}))))
        self.assertRaises(reelmesh.WaitTimeoutError, client.pull, ["subclip"], self.pulls, timeout=0)
