// The inputs of the import benchmark: the slowest and largest known ones for each importer, and large ordinary files.

const MIB = 2 ** 20;

/**
 * Returns a function that makes a file of at most `size` bytes from `head`, as many units as fit (at most `most`) and
 * `tail`. `unit` is a text, or a function of the unit's number. Each character stands for one byte.
 */
const file =
  (head, unit, tail = "", most = Infinity) =>
  (size) => {
    const bytes = Buffer.allocUnsafe(size);
    const room = size - tail.length;
    let end = bytes.write(head, "latin1");
    if (typeof unit === "string") {
      const length = unit.length * Math.min(most, Math.floor((room - end) / unit.length));
      bytes.fill(unit, end, end + length, "latin1");
      end += length;
    } else {
      for (let number = 0; number < most; number += 1) {
        const text = unit(number);
        if (end + text.length > room) break;
        end += bytes.write(text, end, "latin1");
      }
    }
    return bytes.subarray(0, end + bytes.write(tail, end, "latin1"));
  };

/** Marks a file that must be accepted. */
const accepted = (make) => Object.assign(make, { mustImport: true });

const many = (count, unit) => Array.from({ length: count }, (_, number) => unit(number)).join("");
const letters = (count) => "x".repeat(count);
const clock = (ms) => new Date(ms).toISOString().slice(11, 23);
const timecode = (seconds) => `${clock(seconds * 1000).slice(0, 8)}:00`;

const event = (n, track = "V") => `${n} A001 ${track} C ${`${timecode(n)} ${timecode(n + 1)} `.repeat(2)}\n`;
const ALE = "Heading\nFPS\t25\n\nColumn\nName\tStart\tEnd\n\nData\n";
const RATE = "<rate><timebase>25</timebase></rate>";
const TRACK = [`<xmeml><sequence>${RATE}<media><video><track>`, "</track></video></media></sequence></xmeml>"];
const PARAMETER = "\t\t\t\t\t\t\t<value>100</value>\r\n";
const clipItem = (n) =>
  `<clipitem><name>${n}.mov</name>${RATE}<in>0</in><out>9</out><file id="f"/>${PARAMETER.repeat(80)}</clipitem>${" ".repeat(1100)}`;

const EFFECT = "<parameter><parameterid>scale</parameterid><name>Scale</name><value>100</value></parameter>";
const denseItem = (n) =>
  `<clipitem><name>${n}.mov</name>${RATE}<in>0</in><out>9</out><file id="f"/>${EFFECT.repeat(40)}</clipitem>`;

const time = (value) => ({ OTIO_SCHEMA: "RationalTime.1", rate: 25, value });
const range = { OTIO_SCHEMA: "TimeRange.1", start_time: time(0), duration: time(9) };
const OTIO = '{"OTIO_SCHEMA":"Track.1","children":[';
const otioClip = (n) =>
  `${JSON.stringify({ OTIO_SCHEMA: "Clip.1", name: `${n}.mov`, source_range: range, metadata: { keys: Array(18).fill(range) } })},`;

/** The word by which the benchmark sees that a subtitle file has been indexed. */
export const INDEXED_WORD = "zeppelin";
const cue = (n, text) => `${clock(n * 100 + 100)} --> ${clock(n * 100 + 200)}\r\n${text}\r\n\r\n`;
const SRT = cue(-1, INDEXED_WORD);
const VTT = `WEBVTT\n\n${SRT}`;

const HASH_LIST = ["<hashlist>", "</hashlist>"];
const between = ([head, tail], unit, most) => file(head, unit, tail, most);

/** By importer: its route (`ID` is a video's), its size limit and its inputs. Checksum files are uploaded instead. */
export const IMPORTERS = {
  fields: {
    route: "fields/import",
    size: 32 * MIB,
    inputs: {
      "empty-rows": accepted(file("Name,Scene\r\nclip,1\r\n", `${",".repeat(30)}\r\n`)),
      "empty-columns": accepted(file(`Name,Scene${",".repeat(16_382)}\n`, (n) => `${n},1${",".repeat(16_382)}\n`)),
      full: accepted(file(`Name${many(32, (n) => `,f${n}`)}\r\n`, (n) => `${n}${`,${letters(104)}`.repeat(32)}\r\n`)),
      "short-rows": file("Name,Scene\n", "a,1\n"),
      "long-row": file("", "a,"),
      cells: file(`Name${many(198, (n) => `,f${n}`)}\n`, `a${`,${letters(16)}`.repeat(198)}\n`),
      "code-page": file("Name,Scene\r\n", `a,${"\x80".repeat(3400)}\r\n`),
    },
  },
  csv: {
    route: "imports",
    size: 32 * MIB,
    inputs: {
      "empty-rows": accepted(file("File,In,Out\n\xcc\xe8\xf0.mov,1,2\n", `${",".repeat(31)}\n`)),
      headings: file("File,In,Out\n", `${`${"timecode".repeat(9)}x,`.repeat(400)}\n`),
      "no-header": file("", `${`${letters(16)},`.repeat(999)}\n`),
    },
  },
  ale: {
    route: "imports",
    size: 32 * MIB,
    inputs: {
      full: accepted(file(ALE, (n) => `${n}\t${timecode(0)}\t${timecode(1)}${`\t${letters(17)}`.repeat(190)}\r\n`)),
      rows: file(ALE, `${letters(16)}\n`),
    },
  },
  edl: {
    route: "imports",
    size: 32 * MIB,
    inputs: {
      audio: accepted(file("", (n) => `${event(n, n % 2 ? "A" : "V")}* ${"a ".repeat(1700)}\n`)),
      events: file("", event(1)),
      locators: file("", (n) => `${event(1)}* FROM CLIP NAME: a\n* LOC: ${timecode(1)} RED ${letters(1500)}${n}\n`),
      speeds: file(event(1).repeat(1000), "M2 B 050.0 01:00:00:00\n"),
    },
  },
  xml: {
    route: "imports",
    size: 32 * MIB,
    inputs: {
      full: accepted(between(TRACK, clipItem)),
      unindented: accepted(between(TRACK, denseItem)),
      "most-nodes": between(TRACK, `<${letters(8)}/>`),
      escaped: between(TRACK, `<a>&lt;${letters(12)}</a>`),
      mixed: between(TRACK, `<${letters(11)}/>x`),
      elements: between(TRACK, "<a/>"),
      attributes: between(TRACK, `<a${many(64, (n) => ` attribute${n}="123"`)}/>`),
      nested: file(
        `<fcpxml>${'<ref-clip ref="m"/>'.repeat(2000)}<media id="m"><sequence><gap>`,
        `<${letters(15)}/>`,
        "</gap></sequence></media></fcpxml>",
      ),
    },
  },
  otio: {
    route: "imports",
    size: 32 * MIB,
    inputs: {
      compact: accepted(file(OTIO, otioClip, "{}]}", 10_000)),
      objects: file(OTIO, `[${'{"a":NaN},'.repeat(100)}0],\r\n`, "0]}"),
      strings: file(OTIO, `[${'"\\n",'.repeat(100)}0],`, "0]}"),
    },
  },
  markers: {
    route: "videos/ID/markers/import?dry_run=true",
    size: 32 * MIB,
    inputs: {
      cells: file("", `${`${letters(13)},;|\t`.repeat(999)}\n`),
      "long-text": file(`Ann\t${timecode(0)}\tV1\tred\ttext\n`, `${letters(700)}\n`),
      "one-frame": file("Name,In,Other\n", (n) => `${letters(1100)}${n},${timecode(0)},${letters(2300)}\n`),
      xml: file(
        `<xmeml><clip>${"<marker><in>0</in></marker>".repeat(9000)}`,
        `<${letters(15)}/>`,
        `${RATE}</clip></xmeml>`,
      ),
    },
  },
  grades: {
    route: "grades/import",
    size: 32 * MIB,
    inputs: {
      full: accepted(
        file("<a>", (n) => `<ColorCorrection id="${n}"><b>${letters(3400)}</b></ColorCorrection>`, "</a>"),
      ),
      siblings: file(`<ColorDecision>${"<ColorCorrection/>".repeat(9000)}`, `<${letters(15)}/>`, "</ColorDecision>"),
      numbers: file("<ColorCorrection><SOPNode><Slope>", "1 ", "</Slope></SOPNode></ColorCorrection>"),
    },
  },
  lut: {
    route: "luts",
    size: 80 * MIB,
    inputs: {
      // At a smaller scale, rows are missing.
      largest: file("LUT_3D_SIZE 129\r\n", "0,123456789 0,1234567891 0,1234567891\r\n", "", 129 ** 3),
      rows: file("LUT_3D_SIZE 129\n", "0.125 0.125 0.125\n"),
      "code-page": file("TITLE ", "\x80"),
    },
  },
  subtitles: {
    route: "videos/ID/transcripts/import",
    size: 16 * MIB,
    inputs: {
      full: accepted(file(SRT, (n) => cue(n, `This is line ${n} of the interview.`))),
      vocabulary: file(SRT, (n) =>
        cue(
          n,
          many(50, (word) => `${(n * 50 + word).toString(36)}'`),
        ),
      ),
      "same-times": file(SRT, (n) => cue(0, `${letters(32)} ${n}`)),
      "word-times": file(VTT, (n) => cue(n, `<v ${n}><${clock(n * 100 + 100)}>${letters(12)}`)),
      "code-page": file(SRT, (n) => cue(n, "Die T\xfcr \xf6ffnet sich f\xfcr M\xfcller. ".repeat(20))),
      tags: file(VTT, (n) => cue(n, "<i>a b c ".repeat(1000))),
      cues: file(SRT, "0:01-->0:02\na\n"),
    },
  },
  mhl: {
    size: 64 * MIB,
    inputs: {
      full: accepted(
        between(HASH_LIST, (n) => `<hash><file>${letters(270)}${n}</file><md5>${"0".repeat(32)}</md5></hash>`),
      ),
      hashes: between(HASH_LIST, (n) => `<hash><file>${n}</file>${`<${letters(16)}/>`.repeat(17)}</hash>`),
      elements: between(HASH_LIST, "<a/>"),
    },
  },
};
