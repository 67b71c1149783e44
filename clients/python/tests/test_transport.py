"""Tests retries, redirects, downloads and waiting against scripted servers."""

from __future__ import annotations

import json
import os
import pickle
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Callable
from unittest import mock

import reelmesh
import requests

Step = Callable[[BaseHTTPRequestHandler], object]
VIDEO = {"id": "v", "filename": "a.mov", "status": "ready"}
PROXY = reelmesh.Proxy.parse({"id": "p"})


def respond(body: object, status: int = 200, **headers: str) -> Step:
    def step(handler: BaseHTTPRequestHandler) -> None:
        is_file = isinstance(body, bytes)
        data = body if is_file else json.dumps(body).encode()
        defaults = {"Content_Length": len(data), "Content_Type": "video/mp4" if is_file else "application/json"}
        handler.send_response(status)
        for name, value in {**defaults, **headers}.items():
            handler.send_header(name.replace("_", "-"), str(value))
        handler.end_headers()
        handler.wfile.write(data)

    return step


def problem(status: int, code: str) -> Step:
    return respond({"code": code, "detail": "It failed."}, status)


def hang_up(handler: BaseHTTPRequestHandler) -> None:
    handler.close_connection = True


def stall(handler: BaseHTTPRequestHandler) -> None:
    """Returns when the client gives up."""
    handler.rfile.read(1)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append(self)
        steps = self.server.steps
        (steps.pop(0) if len(steps) > 1 else steps[0])(self)

    do_PATCH = do_POST = do_GET

    def log_message(self, *_: object) -> None:
        pass


class Server(ThreadingHTTPServer):
    """Responds with the given steps, and then repeats the last one."""

    def __init__(self, steps: list[Step]) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.steps, self.requests = steps, []
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()


class ScriptedTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(mock.patch.stopall)
        mock.patch("reelmesh.transport.FIRST_PAUSE_SECONDS", 0.001).start()
        self.folder = Path(folder.name)
        self.path = self.folder / "a.mov"

    def serve(self, *steps: Step) -> Server:
        server = Server(list(steps))
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def client(self, *servers: Server, **options: float) -> reelmesh.Client:
        client = reelmesh.Client(",".join(server.url for server in servers), "secret\n", **options)
        self.addCleanup(client.close)
        return client

    def code_of(self, call: Callable[[], object], kind: type[reelmesh.Error]) -> str:
        with self.assertRaises(kind) as caught:
            call()
        return pickle.loads(pickle.dumps(caught.exception)).code


class TransportTest(ScriptedTest):
    def test_the_whole_timeout_applies_while_a_large_body_is_sent(self) -> None:
        client = self.client(self.serve(respond({})), timeout=45)
        with mock.patch.object(requests.Session, "send", autospec=True, side_effect=requests.Session.send) as send:
            for size in [1, 1 << 20]:
                client.request("POST", "/luts", data=bytes(size))
        self.assertEqual([call.kwargs["timeout"] for call in send.call_args_list], [(10, 45), (45, 45)])

    def test_an_unknown_status_is_not_taken_for_ready(self) -> None:
        client = self.client(self.serve(respond({**VIDEO, "status": "shelved"})))
        self.assertRaisesRegex(reelmesh.RenderError, "shelved.*unknown_status", client.wait, "v")

    def test_a_missing_token_names_its_variable(self) -> None:
        with reelmesh.Client(self.serve(problem(401, "token_missing")).url, "") as client:
            self.assertRaisesRegex(reelmesh.ApiError, "REELMESH_TOKEN.*token_missing", client.list_links)

    def test_a_download_names_its_missing_folder(self) -> None:
        with self.assertRaises(FileNotFoundError) as caught:
            self.client(self.serve(respond(b"x"))).download(PROXY, self.folder / "editorial/a.mov")
        self.assertEqual(caught.exception.filename, str(self.folder / "editorial"))

    def test_a_change_is_retried_on_the_next_node_with_the_same_key(self) -> None:
        first, second = self.serve(hang_up, problem(504, "timeout")), self.serve(respond(b"", 502), respond({}))
        client = self.client(first, second)
        client.create_comment("v", "Too dark")
        client.create_comment("v", "Too dark")
        keys = [request.headers["Idempotency-Key"] for request in first.requests + second.requests]
        self.assertEqual((len(keys), len(set(keys[:4])), len(set(keys))), (5, 1, 2))

    def test_a_node_that_is_down_is_skipped(self) -> None:
        down, up = self.serve(hang_up), self.serve(respond({"id": "b"}))
        down.shutdown()
        down.server_close()
        self.assertEqual(self.client(down, up).request("POST", "/bins"), {"id": "b"})

    def test_a_generic_change_is_repeated_only_if_that_is_safe(self) -> None:
        client = self.client(self.serve(problem(503, "starting"), hang_up, hang_up, respond({"id": "b"})))
        code = self.code_of(lambda: client.request("POST", "/bins"), reelmesh.NetworkError)
        self.assertEqual(code, "connection_lost")
        self.assertEqual(client.request("POST", "/bins", idempotency_key="key"), {"id": "b"})

    def test_a_change_whose_key_a_node_can_ignore_is_not_repeated(self) -> None:
        for route in ["/api-tokens", "people/7/invitation", "/api/v1/cluster/apply?force=true"]:
            client = self.client(self.serve(problem(503, "starting"), hang_up, respond({})))
            with self.assertRaises(reelmesh.NetworkError):
                client.request("POST", route, idempotency_key="key")

    def test_errors_have_codes_and_retries_end(self) -> None:
        for step, kind, code in [
            (problem(404, "video_not_found"), reelmesh.NotFoundError, "video_not_found"),
            (problem(503, "not_leader"), reelmesh.ApiError, "not_leader"),
            (respond(b"<html>", 502), reelmesh.ApiError, "http_502"),
            (respond(b"<html>", 200), reelmesh.ApiError, "bad_response"),
        ]:
            client = self.client(self.serve(step), retry_for=0.05)
            self.assertEqual(self.code_of(lambda client=client: client.get_video("v"), kind), code)
        client = self.client(self.serve(stall), timeout=0.1, retry_for=0)
        self.assertRaises(reelmesh.NetworkError, client.get_video, "v")

    def test_the_token_stays_with_its_node(self) -> None:
        other = self.serve(respond(b"data"))
        node = self.serve(respond(b"", 302, Location="/moved"), respond(b"", 307, Location=other.url))
        client = self.client(node)
        self.assertEqual(client.download(PROXY, self.path).read_bytes(), b"data")
        self.assertEqual(self.code_of(lambda: client.create_link("v"), reelmesh.ApiError), "http_307")
        self.assertEqual([request.headers["Authorization"] for request in node.requests], ["Bearer secret"] * 3)
        self.assertEqual([request.headers["Authorization"] for request in other.requests], [None])

    def test_a_broken_download_leaves_nothing(self) -> None:
        broken = respond(b"half", Content_Length="8")
        client = self.client(self.serve(broken), retry_for=0)
        self.assertRaises(reelmesh.NetworkError, client.download, PROXY, self.path)
        self.assertEqual(list(self.folder.iterdir()), [])
        self.client(self.serve(broken, respond(b"complete"))).download(PROXY, self.path)
        self.assertRaises(reelmesh.NetworkError, client.download, PROXY, self.path, overwrite=True)
        self.assertEqual([path.read_bytes() for path in self.folder.iterdir()], [b"complete"])

    def test_a_download_keeps_a_file_that_appears_meanwhile(self) -> None:
        client = self.client(self.serve(lambda it: (self.path.write_bytes(b"mine"), respond(b"new")(it))))
        for link in [mock.DEFAULT, PermissionError()]:
            self.path.unlink(missing_ok=True)
            with mock.patch("os.link", wraps=os.link, side_effect=[link]):
                self.assertRaises(FileExistsError, client.download, PROXY, self.path)
            self.assertEqual([path.read_bytes() for path in self.folder.iterdir()], [b"mine"])
        self.assertEqual(client.download(PROXY, self.path, overwrite=True).read_bytes(), b"new")

    def test_a_spanned_recording_is_downloaded_whole_or_with_partial(self) -> None:
        video = respond({**VIDEO, "parts": [{"filename": "b.mov"}]})
        node = self.serve(video, video, respond(b"first"), video, respond(b"both"))
        client = self.client(node)

        self.assertRaisesRegex(reelmesh.IncompleteError, "b.mov", client.download, "v", self.path)
        self.assertEqual(client.download("v", self.path, partial=True).read_bytes(), b"first")
        client.download("v", self.folder / "a.zip")
        self.assertEqual((node.requests[-1].path, node.requests[-1].body), ("/api/v1/archive.zip", b"videos=v"))

    def test_a_download_is_verified_and_an_outdated_one_is_logged(self) -> None:
        node = self.serve(respond(b"x", Reelmesh_Blake3="0" * 64), respond(b"x", Reelmesh_Outdated="lut"))
        client = self.client(node)
        self.assertEqual(self.code_of(lambda: client.download(PROXY, self.path), reelmesh.Error), "download_damaged")
        with self.assertLogs("reelmesh", "WARNING") as logs:
            client.download(PROXY, self.path)
        self.assertRegex(logs.output[0], "is outdated.*lut")

    def test_warnings_in_headers_are_logged(self) -> None:
        client = self.client(self.serve(respond(b"x", Reelmesh_Remarks="Cut to 100%25.", Reelmesh_Missing_Files="2")))
        self.assertRaises(reelmesh.IncompleteError, client.export, "v", "edl", self.path)
        with self.assertLogs("reelmesh", "WARNING") as logs:
            client.export("v", "edl", self.path, partial=True)
        self.assertRegex("".join(logs.output), "Cut to 100%\\..*lacks 2")

    def test_waiting_tolerates_newer_nodes(self) -> None:
        pending = respond({**VIDEO, "status": "thawing"}, Reelmesh_Pending="true")
        node = self.serve(pending, respond({**VIDEO, "mood": "calm", "warnings": ["It is dark."]}))
        with self.assertLogs("reelmesh", "WARNING") as logs:
            video = self.client(node).wait(reelmesh.Video.parse(VIDEO))
        self.assertEqual((video.status, video.data["mood"], video.fields), ("ready", "calm", {}))
        self.assertEqual(logs.output, ["WARNING:reelmesh:a.mov: It is dark."])
        self.assertEqual(node.requests[0].path, "/api/v1/videos/v?wait=25")

    def test_waiting_fails_for_bad_frames_unless_partial(self) -> None:
        shot = {**VIDEO, "sequence": {"bad_frames": 1}}
        steps = [respond(shot), respond({"missing": [], "bad": [{"filename": "a.1.exr", "reason": "It is cut off."}]})]
        client, video = self.client(self.serve(*steps * 2)), reelmesh.Video.parse(shot)
        with self.assertLogs("reelmesh", "WARNING"):
            self.assertEqual(self.code_of(lambda: client.wait(video), reelmesh.IncompleteError), "bad_frames")
            self.assertEqual(client.wait(video, partial=True).id, "v")

    def test_waiting_ends_with_a_failed_update_or_the_time_limit(self) -> None:
        failed = {**VIDEO, "error": {"code": "undecodable", "message": "It is damaged."}}
        client = self.client(self.serve(respond(failed)))
        self.assertEqual(self.code_of(lambda: client.wait("v"), reelmesh.RenderError), "undecodable")
        client = self.client(self.serve(respond(VIDEO, Reelmesh_Pending="true")))
        self.assertEqual(self.code_of(lambda: client.wait("v", timeout=0), reelmesh.WaitTimeoutError), "wait_timeout")
