"""Sends HTTP requests with time limits, and retries them on the next node."""

from __future__ import annotations

import functools
import logging
import math
import random
import re
import time
import uuid
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any, Callable, TypeVar

import requests
from urllib3.exceptions import ConnectTimeoutError

from . import __version__
from .errors import ApiError, Error, NetworkError, NotFoundError
from .once_only import ONCE_ONLY

T = TypeVar("T")
# A response, whose type depends on the route.
Json = Any
log = logging.getLogger("reelmesh")

CONNECT_SECONDS = 10.0
# A smaller body fits into the socket's buffer, so sending it never waits for the node.
LARGE_BODY_BYTES = 16 << 10
# A body is sent in blocks, so that a slow link doesn't exceed the time limit of one write.
BLOCK_BYTES = 256 << 10
# Threads that send requests at a time. A session keeps ten connections to a node.
PARALLEL = 8
FIRST_PAUSE_SECONDS = 0.25
LONGEST_PAUSE_SECONDS = 10.0


@dataclass(frozen=True)
class Request:
    """A request to a route below `/api/v1`. A mapping in `data` is sent as a form."""

    method: str
    route: str
    params: Mapping[str, object] = field(default_factory=dict)
    json: Json = None
    data: bytes | Mapping[str, str] | None = None
    headers: Mapping[str, str] = field(default_factory=dict)

    @property
    def path(self) -> str:
        return "/" + self.route.removeprefix("/api/v1/").lstrip("/")

    def can_retry(self, error: Error) -> bool:
        """A change that may have taken effect is retried only if every node honours its idempotency key."""
        name = f"{self.method} {self.path.partition('?')[0]}"
        is_once_only = any(re.fullmatch(route.replace("*", "[^/]+"), name) for route in ONCE_ONLY)
        is_repeatable = self.method == "GET" or ("Idempotency-Key" in self.headers and not is_once_only)
        return is_temporary(error) if is_repeatable else had_no_effect(error)


def had_no_effect(error: Error) -> bool:
    """Whether the error is temporary, and the node certainly didn't apply the request."""
    return error.code == "unreachable" or error.status in (429, 503)


def is_temporary(error: Error) -> bool:
    return had_no_effect(error) or error.code == "connection_lost" or error.status in (408, 502, 504)


class Transport:
    def __init__(self, urls: str, token: str, timeout: float, retry_for: float, ca_file: str | None) -> None:
        self._urls = [_base_url(url) for url in urls.split(",") if url.strip()]
        if not self._urls:
            raise ValueError("The URL is empty. Pass a node's address, or set REELMESH_URL.")
        if not (token.isascii() and token.isprintable()):
            raise ValueError("The API token contains a line break or another invalid character.")
        self._current = 0
        self._timeout = timeout
        self._retry_for = retry_for
        self._session = requests.Session()
        # Finding the proxy and the CA in the environment takes about as long as a small request.
        self._environment: Callable[[str], Any] = functools.cache(
            lambda url: self._session.merge_environment_settings(url, {}, None, ca_file or True, None)
        )
        self._session.headers["User-Agent"] = f"reelmesh/{__version__} python"

        # Unlike a plain header, this takes precedence over `~/.netrc`. Requests drops it on a redirect to another
        # host, port or scheme.
        def authorise(request: requests.PreparedRequest) -> requests.PreparedRequest:
            request.headers["Authorization"] = f"Bearer {token}"
            return request

        if token:
            self._session.auth = authorise

    def close(self) -> None:
        self._session.close()

    def get(self, route: str, **params: object) -> Json:
        return json_of(self.retry(lambda: self.send(Request("GET", route, params))))

    def change(
        self,
        method: str,
        route: str,
        json: object = None,
        *,
        data: bytes | None = None,
        key: str | None = None,
        **params: object,
    ) -> Json:
        """Makes a change that takes effect once, however often it is retried."""
        request = Request(method, route, params, json, data, {"Idempotency-Key": key or str(uuid.uuid4())})
        return json_of(self.retry(lambda: self.send(request), request.can_retry))

    def items(self, route: str, **params: object) -> Iterator[dict[str, Any]]:
        while True:
            page = self.get(route, **params)
            yield from page if isinstance(page, list) else page["items"]
            if isinstance(page, list) or not page.get("next_cursor"):
                return
            params = {**params, "cursor": page["next_cursor"], "offset": None}

    def retry(
        self, attempt: Callable[[], T], can_retry: Callable[[Error], bool] = is_temporary, deadline: float = math.inf
    ) -> T:
        """Repeats `attempt` with exponential backoff, for `retry_for` seconds after its first failure."""
        pause = FIRST_PAUSE_SECONDS
        while True:
            node = self._current
            try:
                return attempt()
            except Error as error:
                deadline = min(deadline, time.monotonic() + self._retry_for)
                # The jitter keeps the tasks of a farm from returning all at once.
                seconds = pause * random.uniform(1, 1.5)
                if not can_retry(error) or time.monotonic() + seconds > deadline:
                    raise
                log.info("Retrying in %.1f s: %s", seconds, error)
                if is_temporary(error):
                    self._current = (node + 1) % len(self._urls)
            time.sleep(seconds)
            pause = min(2 * pause, LONGEST_PAUSE_SECONDS)

    def send(self, request: Request, *, stream: bool = False, extra_seconds: float = 0) -> requests.Response:
        """Sends a request once, and raises an error unless it succeeds."""
        base = self._urls[self._current]
        headers = dict(request.headers)
        if isinstance(request.data, bytes):
            headers = {"Content-Type": "application/octet-stream", **headers}
        if stream:
            headers["Accept-Encoding"] = "identity"

        # urllib3 also applies the time limit for connecting while it sends.
        is_large = isinstance(request.data, bytes) and len(request.data) >= LARGE_BODY_BYTES
        connect_seconds = self._timeout if is_large else min(CONNECT_SECONDS, self._timeout)
        try:
            url = f"{base}/api/v1{request.path}"
            data: Any = _Blocks(request.data) if is_large and isinstance(request.data, bytes) else request.data
            message = requests.Request(
                request.method, url, headers, data=data, params=_query(request.params), json=request.json
            )
            response = self._session.send(
                self._session.prepare_request(message),
                timeout=(connect_seconds, self._timeout + extra_seconds),
                # Following a redirect would turn a change into a GET, or send its body to another host.
                allow_redirects=request.method == "GET",
                **{**self._environment(base), "stream": stream},
            )
            if response.status_code >= 300:
                with response:
                    raise _api_error(response)
        except requests.RequestException as error:
            raise network_error(base, error) from error
        return response


@dataclass(frozen=True)
class _Blocks:
    """A request body that isn't copied. A stream would be read in blocks of only 16 KiB."""

    data: bytes

    def __len__(self) -> int:
        return len(self.data)

    def __iter__(self) -> Iterator[memoryview]:
        view = memoryview(self.data)
        return (view[start : start + BLOCK_BYTES] for start in range(0, len(view), BLOCK_BYTES))


def body_of(response: requests.Response) -> Json:
    """The parsed JSON, the bytes of any other file, or `None` if there is no body."""
    is_json = response.headers.get("Content-Type", "").startswith("application/json")
    return json_of(response) if is_json else response.content or None


def json_of(response: requests.Response) -> Json:
    try:
        return response.json() if response.content else None
    except ValueError:
        detail = f"The response from {response.url} is not JSON. Check the URL, and any proxy that asks to sign in."
        raise ApiError("bad_response", detail, response.status_code) from None


def network_error(url: str, error: requests.RequestException) -> Error:
    reason = getattr(error.args[0], "reason", error) if error.args else error
    if isinstance(error, (ValueError, requests.TooManyRedirects)):
        return Error("invalid_request", f"The request to {url} can't be made: {reason}")
    if "CERTIFICATE_VERIFY_FAILED" in str(error):
        return NetworkError("bad_certificate", f"Can't verify {url}; set SSL_CERT_FILE to its CA's file: {reason}")
    # This class includes refused connections and unknown host names.
    if isinstance(reason, ConnectTimeoutError):
        return NetworkError("unreachable", f"Can't connect to {url}: {reason}")
    return NetworkError("connection_lost", f"No complete response from {url}: {reason}")


def _api_error(response: requests.Response) -> ApiError:
    status = response.status_code
    try:
        problem = response.json()
        code, detail = problem["code"], problem["detail"]
    except (ValueError, KeyError, TypeError):
        code, detail = f"http_{status}", f"The server responded with {status} {response.reason}."
        if response.is_redirect:
            detail += f" It redirects to {response.headers['Location']}, so correct the client's URL."
    if code == "token_missing" and "Authorization" not in response.request.headers:
        detail = "The node requires an API token. Set REELMESH_TOKEN, or pass `token` to `Client`."
    if mismatch := _version_mismatch(response):
        if code in ("route_not_found", "method_not_allowed"):
            return ApiError(*mismatch, status)
        if code in ("bad_query", "bad_body"):
            detail += f" Possible cause: {mismatch[1]}"
    return (NotFoundError if status == 404 else ApiError)(code, detail, status)


def _version_mismatch(response: requests.Response) -> tuple[str, str] | None:
    """The code and the detail of an error, if the node is from another release. Up to 0.4.0, it sends no version."""
    version = response.headers.get("Reelmesh-Version", "0.4.0 or earlier")
    own, node = ([int(number) for number in re.findall(r"\d+", text)[:2]] for text in (__version__, version))
    if own == node:
        return None

    code, age = ("node_too_old", "new") if node < own else ("client_too_old", "old")
    return code, f"This client ({__version__}) is too {age} for the node ({version}). Use the same version for both."


def _base_url(url: str) -> str:
    url = url.strip().rstrip("/").removesuffix("/api/v1")
    return url if "://" in url else f"http://{url}"


def _query(params: Mapping[str, object]) -> list[tuple[str, str]]:
    """Repeats the name for each item of a list, and leaves out `None`."""
    return [
        (name, str(item).lower() if isinstance(item, bool) else str(item))
        for name, value in params.items()
        for item in (value if isinstance(value, (list, tuple, set)) else [value])
        if item is not None
    ]
