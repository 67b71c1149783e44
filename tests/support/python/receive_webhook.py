"""Creates a webhook, receives its messages and verifies them with the `standardwebhooks` library.

Usage: receive_webhook.py NODE_URL RECEIVER_ADDRESS
"""

import json
import sys
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import urlsplit

import httpx
from standardwebhooks import Webhook, WebhookVerificationError

Message = tuple[bytes, dict[str, str]]


class Receiver(HTTPServer):
    timeout = 60
    message: Message | None = None

    def receive(self) -> Message:
        self.message = None
        self.handle_request()
        assert self.message, "no message arrived"
        return self.message


class Handler(BaseHTTPRequestHandler):
    server: Receiver

    def do_POST(self) -> None:
        self.server.message = (self.rfile.read(int(self.headers["content-length"])), dict(self.headers))
        self.send_response(HTTPStatus.NO_CONTENT)
        self.end_headers()


def is_valid(secret: str, body: bytes, headers: dict[str, str]) -> bool:
    try:
        Webhook(secret).verify(body, headers)
    except WebhookVerificationError:
        return False
    return True


def check_stringout_comment(url: str, api: httpx.Client, receiver: Receiver) -> None:
    """A new guest's first comment names the string-out as well as the source."""
    video = api.get("/videos").json()["items"][0]["id"]
    items = [{"video": video, "in_frame": 4, "out_frame": 8}]
    stringout = api.post("/stringouts", json={"name": "Cut", "items": items}).raise_for_status().json()["id"]
    link = api.post("/shares", json={"stringouts": [stringout]}).raise_for_status().json()
    notes = f"{url}{urlsplit(link['url']).path}/videos/{stringout}/notes"
    api.post(notes, json={"in_frame": 1, "name": "Mia", "text": "Shorter"}).raise_for_status()
    events = (json.loads(receiver.receive()[0]) for _ in range(3))
    data = next(event["data"] for event in events if event["type"] == "comment.created")
    assert [data[key] for key in ("video", "frame", "stringout", "title")] == [video, 5, stringout, "Cut"], data


def main(url: str, address: str) -> None:
    receiver = Receiver((address, 0), Handler)
    api = httpx.Client(base_url=f"{url}/api/v1", trust_env=False, timeout=60)

    def post_twice(path: str, body: dict[str, str] | None = None) -> dict:
        """Returns the response to a retry, whose secret must be the one that signs messages."""
        responses = [api.post(path, json=body, headers={"idempotency-key": path}) for _ in range(2)]
        return responses[1].raise_for_status().json()

    created = post_twice("/webhooks", {"url": f"http://{address}:{receiver.server_port}/hook"})
    path = f"/webhooks/{created['webhook']['id']}"
    assert api.get("/webhooks").json()["total"] == 1, "the retry created another webhook"

    api.post(f"{path}/test").raise_for_status()
    body, headers = receiver.receive()
    assert is_valid(created["secret"], body, headers)
    assert not is_valid(created["secret"], body + b" ", headers)

    replaced = post_twice(f"{path}/secret")
    assert not is_valid(replaced["secret"], body, headers)
    api.post(f"{path}/test").raise_for_status()
    body, headers = receiver.receive()
    assert is_valid(replaced["secret"], body, headers)
    assert is_valid(created["secret"], body, headers), "the previous secret stays valid for a day"
    print("standardwebhooks verified the deliveries, before and after replacing the secret")
    check_stringout_comment(url, api, receiver)


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2])
