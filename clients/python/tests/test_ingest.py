"""Tests listings, half-written frames, and the failures of a folder upload against a scripted server."""

from __future__ import annotations

import json
import os
import threading
from unittest import mock

import reelmesh
from blake3 import blake3
from reelmesh.listing import Listing
from reelmesh.settle import unfinished_frames
from reelmesh.tus import File, Source
from test_transport import VIDEO, ScriptedTest, Step, problem, respond

CARD = {"id": "c", "key": "id:c", "name": "A", "files": 2}
SHOT = {"path": "a.#.exr", "pattern": "a.#.exr", "folder": "A", "intake": 0, "video": "v", "is_duplicate": False}
TUS = [respond([]), respond(b"", 201, Location="/u"), respond(b"", Upload_Offset="1", Reelmesh_Video_Id="v")]


def plan(*files: dict[str, object], **rest: object) -> Step:
    file = {"role": "sidecar", "intake": 0, "shot": None, "video": None}
    body = {"project": "p", "is_final": True, "card": CARD, "shots": [], "intakes": [{}], "warnings": []}
    return respond({**body, "files": [{**file, **own} for own in files], **rest})


class IngestTest(ScriptedTest):
    def write(self, name: str, data: bytes = b"x") -> File:
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data)
        return File.of(path)

    def test_a_listing_accounts_for_every_entry(self) -> None:
        for name in ["clip/a.mov", ".git/a", ".git/b", os.fsdecode(b"\xff.mov")]:
            self.write(name)
        (self.folder / "empty").mkdir()
        (self.folder / "loop").symlink_to(self.folder)
        with self.assertLogs("reelmesh", "WARNING"):
            listing = Listing.of_folder(self.folder)
        self.assertEqual(list(listing.files), [".git", "clip/a.mov"])
        self.assertEqual((len(listing.skipped), listing.empty_folders), (1, ["empty"]))

    def test_a_preallocated_frame_is_held_back_if_only_its_content_changes(self) -> None:
        black, growing = (self.write(name, b"SDPX" + bytes(400)) for name in ["1.dpx", "2.dpx"])

        def render(_seconds: int) -> None:
            growing.path.write_bytes(b"SDPXrows" + bytes(396))
            os.utime(growing.path, ns=(0, growing.modified_ns))

        with mock.patch("time.sleep", side_effect=render) as sleep, self.assertLogs("reelmesh"):
            self.assertEqual(unfinished_frames([black, growing]), {growing})
            os.utime(black.path, (7, 7))
            self.assertEqual(unfinished_frames([File.of(black.path)]), set())
        sleep.assert_called_once()

    def test_a_file_that_a_batch_declines_is_sent_by_itself(self) -> None:
        self.write("a.xml", b"a")
        self.write("b.xml", b"b")
        first = plan({"action": "sample"}, {"action": "hash"}, is_final=False)
        node = self.serve(first, plan(*[{"action": "batch"}] * 2), respond({"videos": ["a", None]}), *TUS)
        progress = mock.Mock()
        self.client(node).upload_folder(self.folder, progress=progress)

        a, b = json.loads(node.requests[1].body)["listing"]["files"]
        self.assertEqual((a["sample"], b["blake3"]), (blake3(b"aa").hexdigest(), blake3(b"b").hexdigest()))
        self.assertEqual((node.requests[2].body[-3:], node.requests[-1].body), (b"\nab", b"b"))
        progress.assert_called_with(2, 2)

    def test_the_next_chunk_is_read_while_one_is_sent_and_each_is_read_once(self) -> None:
        self.write("a.bin", b"abc")
        mock.patch("reelmesh.tus.CHUNK_BYTES", 1).start()
        reads, chunk = threading.Semaphore(0), Source.chunk
        read = mock.patch.object(Source, "chunk", autospec=True).start()
        read.side_effect = lambda source, offset: (chunk(source, offset), offset and reads.release())[0]

        def after_next_read(offset: str) -> Step:
            return lambda handler: reads.acquire(timeout=60) and respond(b"", Upload_Offset=offset)(handler)

        last = respond(b"", Upload_Offset="3", Reelmesh_Video_Id="v")
        node = self.serve(plan({"action": "send"}), *TUS[:2], after_next_read("1"), after_next_read("2"), last)
        self.client(node).upload_folder(self.folder)
        self.assertEqual(([request.body for request in node.requests[3:]], read.call_count), ([b"a", b"b", b"c"], 3))

    def test_batches_are_sent_together(self) -> None:
        self.write("a.xml")
        self.write("b.xml")
        mock.patch("reelmesh.ingest.BATCH_FILES", 1).start()
        meeting = threading.Barrier(2, timeout=60)
        batches = plan(*[{"action": "batch"}] * 2)
        node = self.serve(batches, lambda handler: (meeting.wait(), respond({"videos": ["a"]})(handler)))
        self.client(node).upload_folder(self.folder)
        self.assertEqual((len(node.requests), meeting.broken), (3, False))

    def test_system_files_that_are_left_out_are_named(self) -> None:
        for name in [".DS_Store", "Thumbs.db", "a.xml"]:
            self.write(name, b"a")
        system = {"action": "skip", "reason": "system"}
        node = self.serve(plan(system, system, {"action": "batch"}), respond({"videos": ["a"]}))
        with self.assertLogs("reelmesh", "WARNING") as logs:
            self.client(node).upload_folder(self.folder)
        expected = f"Left out operating system files in {self.folder.resolve()}: Thumbs.db, .DS_Store"
        self.assertEqual([record.getMessage() for record in logs.records], [expected])

    def test_a_skipped_file_or_an_incomplete_checksum_file_fails_the_folder_unless_it_is_accepted(self) -> None:
        self.write(".a.mov")
        self.write("a.mhl")
        hidden = {"action": "skip", "reason": "hidden", "detail": "it is hidden"}
        steps = [plan(hidden, {"action": "batch", "role": "checksums"}), respond({"videos": ["a"]})]
        client = self.client(self.serve(*[*steps, respond({"warnings": ["It lists b.mov."]})] * 2))

        with self.assertLogs("reelmesh") as logs:
            self.assertRaisesRegex(reelmesh.UploadError, "partial=True", client.upload_folder, self.folder)
        messages = [record.getMessage() for record in logs.records]
        self.assertEqual(messages, ["Missing: .a.mov: it is hidden", "Missing: It lists b.mov."])
        with self.assertLogs("reelmesh"):
            client.upload_folder(self.folder, partial=True)

    def test_a_refused_file_fails_the_folder_after_the_others(self) -> None:
        self.write("a.bin", b"a")
        self.write("b.bin", b"b")
        node = self.serve(plan(*[{"action": "send"}] * 2), respond([]), problem(413, "too_large"), *TUS)
        with self.assertLogs("reelmesh"), self.assertRaisesRegex(reelmesh.UploadError, "a.bin.*folder_incomplete"):
            self.client(node).upload_folder(self.folder)
        self.assertEqual(node.requests[-1].body, b"b")

    def test_frames_are_sent_again_if_their_sequence_was_deleted_after_the_plan(self) -> None:
        self.write("a.1.exr", b"pixels")
        frame = {"role": "frame", "action": "stored", "shot": 0, "frame_number": 1, "video": "v"}
        opening = [plan(frame, shots=[{**SHOT, "needs_confirmation": True}]), respond({"video": "new"})]
        node = self.serve(*opening, *TUS, problem(503, "busy"), respond(b"", 204), respond(VIDEO))
        self.client(node).upload_folder(self.folder)

        self.assertIsNone(json.loads(node.requests[1].body)["project"])
        self.assertIn(b"pixels", node.requests[4].body)
        frames = json.loads(node.requests[6].body)["frames"]
        self.assertEqual(frames, [{"number": 1, "blake3": blake3(b"pixels").hexdigest()}])

    def test_a_node_of_another_release_is_named_as_the_cause(self) -> None:
        self.write("a.mov")
        for headers, expected in [
            ({}, "too new for the node .0.4.0 or earlier.*node_too_old"),
            ({"Reelmesh_Version": "10.0.0"}, "too old for the node .10.0.0.*client_too_old"),
            ({"Reelmesh_Version": reelmesh.__version__}, "No route.*route_not_found"),
        ]:
            node = self.serve(respond({"code": "route_not_found", "detail": "No route."}, 404, **headers))
            self.assertRaisesRegex(reelmesh.ApiError, expected, self.client(node).upload_folder, self.folder)
