// Checks every playlist and segment of a video against RFC 8216 and Apple's HLS Authoring Specification. Does
// not access the network itself: `fetch` returns the content of a URL.

import { captioned, fragments, init as readInit, startsDecoding } from "./boxes.mjs";
import { attributes, parse } from "./m3u8.mjs";

const PLAYLIST_TYPE = "application/vnd.apple.mpegurl";

/**
 * Checks the video at `url`. Resolves to `{ checks, must, should }`: the number of checks, and descriptions
 * of all violations. `fetch(url, range?)` resolves to `{ bytes, headers }`.
 */
export async function lint(url, fetch, options = {}) {
  const report = { checks: 0, must: [], should: [] };
  const context = { fetch, report, growing: options.growing ?? false, inits: new Map(), lists: [] };
  try {
    await multivariant(url, context);
  } catch (error) {
    report.must.push(`${url}: ${error.message}`);
  }
  return report;
}

function must(context, where, holds, what) {
  context.report.checks += 1;
  if (!holds) context.report.must.push(`${where}: ${what}`);
}

function should(context, where, holds, what) {
  context.report.checks += 1;
  if (!holds) context.report.should.push(`${where}: ${what}`);
}

async function playlist(url, context) {
  const { bytes, headers } = await context.fetch(url);
  if (headers) {
    must(context, url, headers["content-type"] === PLAYLIST_TYPE, `its type is ${headers["content-type"]}`);
    must(context, url, headers["access-control-allow-origin"] !== undefined, "pages of other sites may not read it");
    must(context, url, headers["cache-control"] !== undefined, "no cache is told how long it holds");
  }
  const list = parse(bytes.toString("utf8"));
  must(context, url, list.unknown.length === 0, `unknown tags ${list.unknown.join(" ")}`);
  must(context, url, Number(list.tags.get("EXT-X-VERSION")) >= 6, "EXT-X-MAP wants version 6 or later");
  must(context, url, list.tags.has("EXT-X-INDEPENDENT-SEGMENTS"), "EXT-X-INDEPENDENT-SEGMENTS is missing");
  return list;
}

async function multivariant(url, context) {
  const list = await playlist(url, context);
  must(context, url, list.variants.length > 0, "there is no variant");
  // Full playlists are listed before their segments exist, so their variants state planned values.
  context.planned = list.variants.some((variant) => variant.uri.endsWith("/full.m3u8"));
  await steering(list, url, context);
  const groups = new Map();
  for (const media of list.media) {
    const key = media["GROUP-ID"];
    groups.set(key, [...(groups.get(key) ?? []), media]);
  }
  const sound = new Map();
  for (const [group, all] of groups) {
    const names = all.map((media) => media.NAME);
    must(context, url, new Set(names).size === names.length, `group ${group} has two tracks of one name`);
    const defaults = all.filter((media) => media.DEFAULT === "YES");
    const most = all.every((media) => media.TYPE === "SUBTITLES") ? 0 : 1;
    must(context, url, defaults.length === most, `group ${group} has ${defaults.length} defaults`);
    for (const media of all) {
      must(context, url, media.TYPE !== "AUDIO" || /^\d+$/.test(media.CHANNELS ?? ""), `${media.NAME}: no CHANNELS`);
      must(context, url, media.DEFAULT !== "YES" || media.AUTOSELECT === "YES", `${media.NAME}: default, not AUTOSELECT`);
      should(context, url, media.TYPE !== "AUDIO" || all.length === 1 || media.LANGUAGE, `${media.NAME}: no LANGUAGE`);
      if (media.TYPE === "AUDIO") {
        const track = await rendition(new URL(media.URI, url).href, context, "soun");
        sound.set(group, [...(sound.get(group) ?? []), track]);
      }
    }
  }
  const texted = list.media.filter((media) => media.TYPE === "SUBTITLES");
  const spoken = new Map();
  for (const media of texted) spoken.set(media, await subtitles(new URL(media.URI, url).href, context));
  let reference = null;
  let captions = false;
  for (const variant of list.variants) {
    const named = texted.some((media) => media["GROUP-ID"] === variant.SUBTITLES);
    must(context, url, named === texted.length > 0, `${variant.uri}: SUBTITLES=${variant.SUBTITLES}`);
    const at = new URL(variant.uri, url).href;
    const track = await rendition(at, context, "vide");
    checkVariant(variant, track, sound.get(variant.AUDIO) ?? [], context, at);
    captions ||= track.captioned;
    must(context, at, !variant.AUDIO || groups.has(variant.AUDIO), `there is no group ${variant.AUDIO}`);
    for (const heard of sound.get(variant.AUDIO) ?? []) {
      const apart = Math.abs(heard.us - track.us);
      // While a video grows, its audio may be up to one segment ahead of the video track.
      const slack = context.growing ? 7_000_000 : 300_000;
      must(context, at, apart <= slack, `sound and pictures differ by ${apart} µs`);
    }
    reference ??= { at, track };
    must(context, at, same(reference.track.starts, track.starts), `its segments do not begin where those of ${reference.at} do`);
    must(context, at, same(reference.track.keys, track.keys), `its key pictures are not where those of ${reference.at} are`);
  }
  checkCaptions(list, captions, context, url);
  for (const [media, us] of spoken) {
    // Subtitles are complete while the video is still being rendered.
    const apart = context.growing ? 0 : Math.abs(us - reference.track.us);
    must(context, url, apart <= 300_000, `subtitles ${media.NAME} and pictures differ by ${apart} µs`);
  }
  // The keyframes of a piece are indexed only when it is finished.
  must(context, url, context.planned || context.growing || list.iframeVariants.length > 0, "there is no I-frame playlist");
  for (const variant of list.iframeVariants) await iframes(new URL(variant.URI, url).href, variant, reference.track, context);
  checkAlike(context, url);
}

/** Content steering (RFC 8216bis, 4.4.6.6 and 7): the first pathway has variants, and clones copy a known one. */
async function steering(list, url, context) {
  const tag = list.tags.get("EXT-X-CONTENT-STEERING");
  if (tag === undefined) return;
  const { "SERVER-URI": server, "PATHWAY-ID": first = "." } = attributes(tag);
  const pathways = new Set(list.variants.map((variant) => variant["PATHWAY-ID"] ?? "."));
  must(context, url, pathways.has(first), `pathway ${first} has no variants`);
  const at = new URL(server, url).href;
  const { bytes } = await context.fetch(at);
  const manifest = JSON.parse(bytes.toString("utf8"));
  must(context, at, manifest.VERSION === 1, `its version is ${manifest.VERSION}`);
  for (const clone of manifest["PATHWAY-CLONES"] ?? []) {
    must(context, at, pathways.has(clone["BASE-ID"]), `${clone.ID} is a clone of ${clone["BASE-ID"]}`);
    pathways.add(clone.ID);
  }
  const priority = manifest["PATHWAY-PRIORITY"] ?? [];
  must(context, at, priority.length > 0 && priority.every((id) => pathways.has(id)), `its pathways are ${priority}`);
}

/** RFC 8216, 4.3.4.2: either all variants declare that there are no captions, or none does. */
function checkCaptions(list, captions, context, url) {
  const groups = list.media.filter((media) => media.TYPE === "CLOSED-CAPTIONS").map((media) => media["GROUP-ID"]);
  const said = list.variants.map((variant) => variant["CLOSED-CAPTIONS"]);
  const none = said.filter((group) => group === "NONE").length;
  must(context, url, none === 0 || none === said.length, "only some variants say that there are no closed captions");
  must(context, url, captions || context.growing || context.planned || none > 0, "it does not say that there are no closed captions");
  const known = said.every((group) => group === undefined || group === "NONE" || groups.includes(group));
  must(context, url, known, `closed captions of a group that is not there: ${said}`);
}

/**
 * RFC 8216, 6.2.4: all media playlists have the same type and target duration; subtitles and I-frame
 * playlists may differ if their type is VOD.
 */
function checkAlike(context, url) {
  const kinds = new Set(context.lists.map((list) => list.kind));
  must(context, url, kinds.size === 1, `its playlists are of several kinds: ${[...kinds].join(", ")}`);
  const bound = context.lists.filter((list) => !list.apart || list.kind !== "VOD");
  const targets = new Set(bound.map((list) => list.target));
  must(context, url, targets.size === 1, `its playlists have several target durations: ${[...targets].join(", ")}`);
}

/** Records the common properties of a media playlist, and returns its target duration. */
function noted(list, context, apart) {
  const target = Number(list.tags.get("EXT-X-TARGETDURATION"));
  context.lists.push({ kind: list.tags.get("EXT-X-PLAYLIST-TYPE"), target, apart });
  return target;
}

function same(one, other) {
  return one.length === other.length && one.every((value, index) => value === other[index]);
}

function checkVariant(variant, track, sound, context, at) {
  const loudest = (of) => sound.reduce((most, heard) => Math.max(most, of(heard)), 0);
  const average = track.average + loudest((heard) => heard.average);
  const peak = track.peak + loudest((heard) => heard.peak);
  const said = Number(variant["AVERAGE-BANDWIDTH"]);
  // Later segments of a growing video may exceed the rates measured so far.
  const most = (measured) => (context.growing ? Infinity : measured * 1.1);
  const stated = context.planned ? should : must;
  stated(context, at, said >= average * 0.9 && said <= most(average), `AVERAGE-BANDWIDTH ${said}, measured ${Math.round(average)}`);
  const top = Number(variant.BANDWIDTH);
  stated(context, at, top >= peak * 0.99 && top <= most(peak), `BANDWIDTH ${top}, measured ${Math.round(peak)}`);
  should(context, at, context.growing || peak <= average * 2, `its peak is ${(peak / average).toFixed(1)} times its average`);
  const codecs = new Set(variant.CODECS?.split(","));
  const found = new Set([...track.codecs, ...sound.flatMap((heard) => [...heard.codecs])]);
  stated(context, at, same([...codecs].sort(), [...found].sort()), `CODECS ${[...codecs]}, in the files ${[...found]}`);
  must(context, at, variant.RESOLUTION === `${track.width}x${track.height}`, `RESOLUTION ${variant.RESOLUTION}`);
  const rate = Number(variant["FRAME-RATE"]);
  must(context, at, Math.abs(rate - track.rate) < 0.02 * track.rate, `FRAME-RATE ${rate}, measured ${track.rate.toFixed(3)}`);
  must(context, at, rate <= 60, `${rate} pictures a second`);
  must(context, at, ["SDR", "HLG", "PQ"].includes(variant["VIDEO-RANGE"]), "no VIDEO-RANGE");
  const captions = variant["CLOSED-CAPTIONS"];
  must(context, at, !track.captioned || captions !== "NONE", "it has closed captions, and the variant says NONE");
}

async function initOf(map, base, context) {
  const url = new URL(map.uri, base).href;
  if (!context.inits.has(url)) {
    const { bytes, headers } = await context.fetch(url);
    mediaHeaders(headers, url, context);
    context.inits.set(url, { ...readInit(bytes), bytes });
  }
  return context.inits.get(url);
}

function mediaHeaders(headers, url, context) {
  if (!headers) return;
  must(context, url, /^(video|audio)\/mp4$/.test(headers["content-type"]), `its type is ${headers["content-type"]}`);
  must(context, url, headers["content-encoding"] === undefined, "media is compressed a second time");
  must(context, url, /^"[^"]+"$/.test(headers.etag ?? ""), `no strong ETag: ${headers.etag}`);
  must(context, url, headers["access-control-allow-origin"] !== undefined, "pages of other sites may not read it");
}

/** Checks a media playlist with all its segments. */
async function rendition(url, context, handler) {
  const list = await playlist(url, context);
  const target = noted(list, context, false);
  const kind = list.tags.get("EXT-X-PLAYLIST-TYPE");
  must(context, url, list.segments.length > 0, "there is no segment");
  must(context, url, kind === "EVENT" || (list.ended && kind === "VOD"), `type ${kind}, ended: ${list.ended}`);
  must(context, url, list.ended || context.growing, "EXT-X-ENDLIST is missing");
  const track = { starts: [], keys: [], codecs: new Set(), us: 0, ticks: 0, sizes: [], width: 0, height: 0, rate: 0, captioned: false };
  let pictures = 0;
  for (const [index, segment] of list.segments.entries()) {
    const at = new URL(segment.uri, url).href;
    must(context, at, segment.map !== null, "no EXT-X-MAP");
    must(context, at, Math.round(segment.duration / 1e6) <= target, `${segment.duration} µs, the target is ${target} s`);
    const last = index === list.segments.length - 1;
    should(context, at, segment.duration >= 500_000 || (last && index === 0), `it has only ${segment.duration} µs`);
    const init = await initOf(segment.map, url, context);
    must(context, at, init.handler === handler, `it is ${init.handler}, not ${handler}`);
    must(context, at, track.timescale === undefined || track.timescale === init.timescale, "the timescale changes");
    track.timescale = init.timescale;
    track.codecs.add(init.codec);
    [track.width, track.height] = [init.width, init.height];
    const { bytes, headers } = await context.fetch(at);
    mediaHeaders(headers, at, context);
    pictures += segmentTimes(bytes, init, segment, track, context, at);
    track.sizes.push([bytes.length, segment.duration]);
  }
  track.rate = (pictures * track.timescale) / track.ticks;
  track.average = rate(track.sizes);
  track.peak = peak(track.sizes, target * 1e6);
  return track;
}

/** Checks a WebVTT track (RFC 8216, 3.5), and returns its duration. */
async function subtitles(url, context) {
  const list = await playlist(url, context);
  const target = noted(list, context, true);
  must(context, url, list.ended, "subtitles are not complete");
  let us = 0;
  for (const segment of list.segments) {
    const at = new URL(segment.uri, url).href;
    must(context, at, Math.round(segment.duration / 1e6) <= target, `${segment.duration} µs, the target is ${target} s`);
    const { bytes, headers } = await context.fetch(at);
    if (headers) must(context, at, headers["content-type"] === "text/vtt", `its type is ${headers["content-type"]}`);
    const text = bytes.toString("utf8");
    const head = /^WEBVTT\nX-TIMESTAMP-MAP=MPEGTS:0,LOCAL:00:00:00\.000\n/.test(text);
    must(context, at, head, "it does not begin as WebVTT in HLS does");
    let last = 0;
    for (const block of text.trimEnd().split("\n\n").slice(1)) {
      const [, start, end, said] = /^([\d:.]+) --> ([\d:.]+)\n([^]*)$/.exec(block) ?? [];
      const [from, to] = [start, end].map((time) => microseconds(time));
      must(context, at, from < to && from >= last, `a cue from ${start} to ${end}`);
      must(context, at, from < us + segment.duration && to > us, `the cue at ${start} is not shown in it`);
      must(context, at, Boolean(said?.trim()), `the cue at ${start} says nothing`);
      last = from;
    }
    us += segment.duration;
  }
  return us;
}

function microseconds(time) {
  const [, hours, minutes, seconds, ms] = /^(\d+):(\d\d):(\d\d)\.(\d{3})$/.exec(time ?? "") ?? [];
  return ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1e6 + Number(ms) * 1e3;
}

/** Adds the times of a segment to those of its track, and returns its number of samples. */
function segmentTimes(bytes, init, segment, track, context, at) {
  const parts = fragments(bytes, init.defaults);
  // Sound that was recorded apart begins with its first whole AAC frame.
  if (track.ticks === 0 && init.handler === "soun" && parts[0]?.time < 1024) track.ticks = parts[0].time;
  const began = track.ticks;
  const shown = [];
  must(context, at, parts.length > 0, "there is no fragment");
  must(context, at, parts[0]?.time === track.ticks, `it begins at ${parts[0]?.time}, the one before ended at ${track.ticks}`);
  track.starts.push(`${track.ticks}/${init.timescale}`);
  for (const part of parts) {
    must(context, at, part.time === track.ticks, `a gap: ${part.time} after ${track.ticks}`);
    const data = part.samples.reduce((sum, sample) => sum + sample.size, 0);
    must(context, at, data === part.mdat.end - part.mdat.body, "the samples do not fill the data");
    let offset = part.mdat.body;
    for (const sample of part.samples) {
      if (sample.sync && init.handler === "vide") {
        const isEntry = startsDecoding(init, bytes.subarray(offset, offset + sample.size));
        must(context, at, isEntry, "a key picture without an IDR or a sequence header");
        track.keys.push(`${track.ticks + sample.offset}/${init.timescale}`);
      }
      if (init.entry === "avc1") track.captioned ||= captioned(bytes.subarray(offset, offset + sample.size));
      shown.push(track.ticks + sample.offset);
      offset += sample.size;
      track.ticks += sample.duration;
    }
  }
  must(context, at, parts[0]?.samples[0]?.sync === true, "its first picture does not decode alone");
  must(context, at, Math.min(...shown) === began, `shown from ${Math.min(...shown)} on, not ${began}`);
  must(context, at, new Set(shown).size === shown.length, "two pictures are shown at one time");
  const us = (track.ticks * 1e6) / init.timescale;
  track.us += segment.duration;
  must(context, at, Math.abs(track.us - us) <= 1, `EXTINF adds up to ${track.us} µs, the samples to ${Math.round(us)}`);
  return shown.length;
}

function rate(sizes) {
  const bytes = sizes.reduce((sum, [size]) => sum + size, 0);
  const us = sizes.reduce((sum, [, duration]) => sum + duration, 0);
  return (bytes * 8e6) / us;
}

/** RFC 8216, 4.1: the highest bit rate of consecutive segments that last 0.5 to 1.5 target durations. */
function peak(sizes, target) {
  let most = 0;
  for (let from = 0; from < sizes.length; from += 1) {
    for (let to = from + 1; to <= sizes.length; to += 1) {
      const us = sizes.slice(from, to).reduce((sum, [, duration]) => sum + duration, 0);
      if (us > target * 1.5) break;
      if (us >= target * 0.5) most = Math.max(most, rate(sizes.slice(from, to)));
    }
  }
  return Math.max(most, rate(sizes));
}

/** Checks an I-frame playlist: every byte range must have one frame that can be decoded alone. */
async function iframes(url, variant, reference, context) {
  const list = await playlist(url, context);
  must(context, url, list.tags.has("EXT-X-I-FRAMES-ONLY"), "EXT-X-I-FRAMES-ONLY is missing");
  must(context, url, list.segments.length > 0, "there is no picture");
  const times = [];
  const sizes = [];
  let us = 0;
  for (const picture of list.segments) {
    const at = `${new URL(picture.uri, url).href} ${JSON.stringify(picture.range)}`;
    must(context, at, picture.range !== null, "no EXT-X-BYTERANGE");
    const init = await initOf(picture.map, url, context);
    const { bytes } = await context.fetch(new URL(picture.uri, url).href, picture.range);
    must(context, at, bytes.length === picture.range.length, `${bytes.length} bytes came`);
    const [part, ...rest] = fragments(bytes, init.defaults, true);
    const sample = part.samples[0];
    must(context, at, rest.length === 0 && sample.sync, "it is not one picture that decodes alone");
    must(context, at, part.mdat.body + sample.size === bytes.length, "the range does not end with its picture");
    const coded = bytes.subarray(part.mdat.body, part.mdat.body + sample.size);
    must(context, at, startsDecoding(init, coded), "it holds no IDR and no sequence header");
    const shown = part.time + sample.offset;
    must(context, at, Math.abs((shown * 1e6) / init.timescale - us) <= 1, `shown at ${shown}, listed at ${us} µs`);
    times.push(`${shown}/${init.timescale}`);
    us += picture.duration;
    sizes.push([bytes.length, picture.duration]);
    must(context, at, variant.CODECS.split(",").includes(init.codec), `CODECS ${variant.CODECS}, in the file ${init.codec}`);
  }
  const known = new Set(reference.keys);
  must(context, url, times.every((time) => known.has(time)), "it lists a picture that no segment has as a key picture");
  must(context, url, Math.abs(us - reference.us) <= 1, `it has ${us} µs, the segments ${reference.us}`);
  const top = peak(sizes, noted(list, context, true) * 1e6);
  const said = Number(variant.BANDWIDTH);
  must(context, url, said >= top * 0.99 && said <= top * 1.1, `BANDWIDTH ${said}, measured ${Math.round(top)}`);
}
