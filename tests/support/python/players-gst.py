"""One way through GStreamer's playbin with one of its HLS demuxers; prints what came out as JSON.

    players-gst.py hlsdemux|hlsdemux2 play URL
    players-gst.py hlsdemux|hlsdemux2 seek URL NANOSECONDS
    players-gst.py hlsdemux|hlsdemux2 switch URL BITS_PER_SECOND

The last begins on a line of that rate, and has a fast one once the second segment is there.

For tests/system/long/playback/players.mjs: pictures carry their number as web/e2e/support/numbered.mjs paints it.
"""

import json
import sys

import gi

gi.require_version("Gst", "1.0")
from gi.repository import Gst  # noqa: E402

BITS, SIDE, WIDTH, HEIGHT = 12, 48, 640, 360
LIMIT = 170 * Gst.SECOND
FAST = 50_000_000


def number_in(buffer):
    """The number that is painted into a picture of grey."""
    stride = (WIDTH + 3) // 4 * 4
    fine, data = buffer.map(Gst.MapFlags.READ)
    assert fine
    number = 0
    for bit in range(BITS):
        x = 32 + bit * SIDE + SIDE // 2
        upper, lower = (data.data[y * stride + x] for y in (100 + SIDE // 2, 100 + SIDE * 3 // 2))
        if upper > lower:
            number |= 1 << bit
    buffer.unmap(data)
    return number


class Player:
    def __init__(self, demuxer, url, line=None):
        # The old playbin selects the old demuxer, the new one the new demuxer.
        self.bin = Gst.ElementFactory.make("playbin3" if demuxer == "hlsdemux2" else "playbin")
        self.line = line
        self.wanted = demuxer
        self.demuxer = None
        self.frames = 0
        self.sound = 0
        self.sound_from = None
        self.first = None
        self.last = None
        # Positions where the frame numbers are not consecutive.
        self.jumps = []
        self.lines = []
        self.bin.set_property("uri", url)
        if line and demuxer == "hlsdemux":
            # The old playbin passes its own limit to the demuxer.
            self.bin.set_property("connection-speed", line // 1000)
        picture = Gst.parse_bin_from_description(
            f"videoconvert name=in ! videoscale ! video/x-raw,format=GRAY8,width={WIDTH},height={HEIGHT}"
            " ! fakesink name=out enable-last-sample=true",
            True,
        )
        sound = Gst.parse_bin_from_description("audioconvert name=in ! fakesink name=out", True)
        for name, sink, probe in (("video", picture, self.on_picture), ("audio", sound, self.on_sound)):
            sink.get_by_name("out").set_property("sync", False)
            pad = sink.get_by_name("in").get_static_pad("sink")
            pad.add_probe(Gst.PadProbeType.BUFFER, probe)
            self.bin.set_property(f"{name}-sink", sink)
        self.picture = picture.get_by_name("out")
        self.picture.get_static_pad("sink").add_probe(Gst.PadProbeType.BUFFER, self.on_grey)
        self.bin.connect("deep-element-added", self.on_element)
        self.fetched = 0
        bus = self.bin.get_bus()
        bus.enable_sync_message_emission()
        bus.connect("sync-message::element", self.on_fetched)

    def on_element(self, _bin, _parent, element):
        factory = element.get_factory()
        if factory is not None and factory.list_is_type(Gst.ELEMENT_FACTORY_TYPE_DECODER | Gst.ELEMENT_FACTORY_TYPE_MEDIA_VIDEO):
            element.get_static_pad("src").add_probe(Gst.PadProbeType.EVENT_DOWNSTREAM, self.on_decoded)
        if factory is not None and factory.get_name() == self.wanted:
            self.demuxer = element
            if self.line:
                self.limit(self.line)
                if self.wanted == "hlsdemux2":
                    # Buffer as little as possible, so that the switch happens in the middle of the
                    # video.
                    element.set_property("max-buffering-time", Gst.SECOND)

    def on_fetched(self, _bus, message):
        # The old demuxer posts this message before it selects the rendition of the next segment.
        content = message.get_structure()
        is_segment = content.has_field("fragment-size") and "/audio/" not in (content.get_string("uri") or "")
        if self.line and is_segment:
            self.fetched += 1
            if self.fetched == 2:
                self.limit(FAST)

    def limit(self, bits_per_second):
        name = "connection-bitrate" if self.wanted == "hlsdemux2" else "connection-speed"
        value = bits_per_second if self.wanted == "hlsdemux2" else bits_per_second // 1000
        self.demuxer.set_property(name, value)

    def on_grey(self, _pad, info):
        number = number_in(info.get_buffer())
        if self.first is None:
            self.first = number
        elif number != self.last + 1:
            self.jumps.append([self.last, number])
        self.last = number
        return Gst.PadProbeReturn.OK

    def on_decoded(self, _pad, info):
        # Not at the sink, because playbin scales later frames to the size of the first one.
        event = info.get_event()
        if event.type == Gst.EventType.CAPS:
            lines = event.parse_caps().get_structure(0).get_value("height")
            if not self.lines or self.lines[-1] != lines:
                self.lines.append(lines)
        return Gst.PadProbeReturn.OK

    def on_picture(self, _pad, _info):
        self.frames += 1
        if self.line and self.frames == 1 and self.wanted == "hlsdemux2":
            self.limit(FAST)
        return Gst.PadProbeReturn.OK

    def on_sound(self, _pad, info):
        buffer = info.get_buffer()
        if self.sound_from is None:
            self.sound_from = buffer.pts
        self.sound += buffer.duration
        return Gst.PadProbeReturn.OK

    def wait(self, kinds, limit=LIMIT):
        message = self.bin.get_bus().timed_pop_filtered(limit, kinds | Gst.MessageType.ERROR)
        if message is None:
            sys.exit(f"nothing came within {limit // Gst.SECOND} s; {self.frames} pictures")
        if message.type == Gst.MessageType.ERROR:
            error, detail = message.parse_error()
            sys.exit(f"{error.message}: {detail}")
        return message

    def start(self, state):
        self.bin.set_state(state)
        self.wait(Gst.MessageType.ASYNC_DONE | Gst.MessageType.EOS)
        if self.demuxer is None:
            sys.exit(f"{self.wanted} was not used")


def main():
    Gst.init(None)
    demuxer, what, url = sys.argv[1:4]
    # Without a clock, the audio ends long before a video that is still rendering. The old demuxer
    # hangs if it switches renditions after that, so it gets a fixed speed.
    fixed = FAST if (demuxer, what) == ("hlsdemux", "play") else None
    player = Player(demuxer, url, line=int(sys.argv[4]) if what == "switch" else fixed)
    if what == "play":
        player.bin.set_state(Gst.State.PLAYING)
        player.wait(Gst.MessageType.EOS)
        if player.demuxer is None:
            sys.exit(f"{demuxer} was not used")
        seen = {"first": player.first, "last": player.last, "jumps": player.jumps}
        result = {"frames": player.frames, "sound_ms": player.sound // Gst.MSECOND, **seen}
        result["sound_from_ms"] = (player.sound_from or 0) // Gst.MSECOND
    elif what == "seek":
        player.start(Gst.State.PAUSED)
        flags = Gst.SeekFlags.FLUSH | Gst.SeekFlags.ACCURATE
        assert player.bin.seek_simple(Gst.Format.TIME, flags, int(sys.argv[4]))
        player.wait(Gst.MessageType.ASYNC_DONE)
        result = {"number": number_in(player.picture.get_property("last-sample").get_buffer())}
    else:
        player.start(Gst.State.PLAYING)
        player.wait(Gst.MessageType.EOS)
        result = {"lines": player.lines, "frames": player.frames}
    player.bin.set_state(Gst.State.NULL)
    print(json.dumps(result))


main()
