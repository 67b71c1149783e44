"""Opens an HLS URL in GStreamer's playbin3, then seeks to each of the given positions.

    seek-gst.py URL [SECOND...]

Prints the seconds until video and audio are decoded, on one line for the start and one for each seek.
"""

import sys
import time

import gi

gi.require_version("Gst", "1.0")
from gi.repository import Gst  # noqa: E402

TIMEOUT_S = 60


def wait_for_preroll(player: Gst.Element, since: float) -> None:
    kinds = Gst.MessageType.ASYNC_DONE | Gst.MessageType.ERROR
    message = player.get_bus().timed_pop_filtered(TIMEOUT_S * Gst.SECOND, kinds)
    if message is None:
        sys.exit(f"nothing was decoded within {TIMEOUT_S} s")
    if message.type == Gst.MessageType.ERROR:
        sys.exit(str(message.parse_error()))
    print(time.monotonic() - since, flush=True)


def main(url: str, positions: list[int]) -> None:
    Gst.init(None)
    player = Gst.ElementFactory.make("playbin3")
    player.set_property("uri", url)
    sinks = {name: Gst.ElementFactory.make("fakesink") for name in ("video", "audio")}
    for name, sink in sinks.items():
        player.set_property(f"{name}-sink", sink)
    since = time.monotonic()
    player.set_state(Gst.State.PAUSED)
    wait_for_preroll(player, since)
    for second in positions:
        since = time.monotonic()
        assert player.seek_simple(Gst.Format.TIME, Gst.SeekFlags.FLUSH | Gst.SeekFlags.ACCURATE, second * Gst.SECOND)
        wait_for_preroll(player, since)
        for name, sink in sinks.items():
            sample = sink.get_property("last-sample")
            at_ns = sample.get_segment().to_stream_time(Gst.Format.TIME, sample.get_buffer().pts)
            assert abs(at_ns - second * Gst.SECOND) < Gst.SECOND // 10, f"the {name} is at {at_ns} ns, not {second} s"
    player.set_state(Gst.State.NULL)


if __name__ == "__main__":
    main(sys.argv[1], [int(second) for second in sys.argv[2:]])
