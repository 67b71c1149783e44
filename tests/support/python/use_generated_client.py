"""Uses a node through the generated package `reelmesh_client`.

Usage: use_generated_client.py URL NAME PASSWORD VIDEO_FILE
"""

import sys
import time
from http import HTTPStatus
from pathlib import Path
from typing import TypeVar

from reelmesh_client import AuthenticatedClient, Client, models
from reelmesh_client.api.access import access_sign_in
from reelmesh_client.api.clips import clips_mark
from reelmesh_client.api.review import review_comment, review_pin
from reelmesh_client.api.uploads import uploads_append, uploads_create
from reelmesh_client.api.videos import videos_list, videos_one, videos_original
from reelmesh_client.types import File

T = TypeVar("T")


def expect(kind: type[T], result: object) -> T:
    assert isinstance(result, kind), result
    return result


def upload(client: AuthenticatedClient, file: Path) -> str:
    created = uploads_create.sync_detailed(client=client, tus_resumable="1.0.0", upload_length=file.stat().st_size)
    assert created.status_code == HTTPStatus.CREATED, created
    upload_id = created.headers["location"].rsplit("/", 1)[1]
    with file.open("rb") as data:
        sent = uploads_append.sync_detailed(
            upload_id, client=client, body=File(data), tus_resumable="1.0.0", upload_offset=0
        )
    assert sent.status_code == HTTPStatus.NO_CONTENT, sent
    return sent.headers["reelmesh-video-id"]


def wait_until_playable(client: AuthenticatedClient, video: str) -> None:
    deadline = time.monotonic() + 180
    while not expect(models.Video, videos_one.sync(video, client=client)).hls_url:
        assert time.monotonic() < deadline, "the video was not rendered in time"
        time.sleep(0.1)


def main(url: str, name: str, password: str, file: Path) -> None:
    anonymous = Client(url, raise_on_unexpected_status=True)
    assert expect(models.Problem, videos_list.sync(client=anonymous)).code == "token_missing"

    credentials = models.SignIn(name=name, password=password, token_name="generated client")
    session = expect(models.SignedIn, access_sign_in.sync(client=anonymous, body=credentials))
    client = AuthenticatedClient(url, token=session.token, raise_on_unexpected_status=True)

    video = upload(client, file)
    wait_until_playable(client, video)
    assert [item.id for item in videos_list.sync(client=client).items] == [video]
    assert expect(File, videos_original.sync(video, client=client)).payload.read() == file.read_bytes()

    comment = models.NewMarker(in_frame=3, text="Too dark")
    marker = expect(models.Marker, review_pin.sync(video, client=client, body=comment))
    reply = review_comment.sync_detailed(marker.id, client=client, body=models.NewComment(text="Agreed"))
    assert reply.status_code == HTTPStatus.CREATED, reply

    subclip = models.NewClip(in_frame=5, out_frame=20, name="Best take")
    first, retried = (
        expect(models.Clip, clips_mark.sync(video, client=client, body=subclip, idempotency_key="subclip-1"))
        for _ in range(2)
    )
    assert (first.name, first.id) == ("Best take", retried.id)
    print("signed in, uploaded, listed, downloaded, commented and created a subclip")


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], sys.argv[3], Path(sys.argv[4]))
