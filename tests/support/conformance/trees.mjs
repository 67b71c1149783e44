// Folder trees as studios have them, with the items that an ingest must make of them.
//
// `grade` is a CDL's saturation, and `audio` a path in the tree. Names don't repeat between the trees, so that these can
// share a project.

import { avchd, cdl, document, jpeg, mhl, pdf, shot, subtitles, text, unlisted, video, wav } from "./files.mjs";

const SONY = "camera/A001/PRIVATE/M4ROOT";

export const TREES = {
  Coast: {
    "ep01/sh010/v001/sh010_comp_v001.####.exr": shot(6, { grade: 0.8, audio: "ep01/sh010/sh010.wav", version: "1/2" }),
    "ep01/sh010/v002/sh010_comp_v002.####.exr": shot(7, { grade: 0.8, audio: "ep01/sh010/sh010.wav", version: "2/2" }),
    "ep01/sh010/sh010.wav": wav(),
    "ep01/sh010/sh010.cdl": cdl("sh010", 0.8),
    "ep01/edit/cut_v001.mov": video({ subtitles: ["cut_v001.srt"] }),
    "ep01/edit/cut_v001.srt": subtitles(),
    "ep01/edit/cut_v002.mov": video({ content: "cut" }),
    "ep02/sh010/v001/sh010_comp_v001.####.exr": shot(8, { grade: 0.5, audio: "ep02/sh010/v001/sh010.wav" }),
    "ep02/sh010/v001/sh010.wav": wav(),
    "ep02/sh010/v001/sh010.cdl": cdl("sh010", 0.5),
    "ep02/edit/cut_v001.mov": video({ subtitles: ["cut_v001.srt"] }),
    "ep02/edit/cut_v001.srt": subtitles(),
    "docs/call sheet.pdf": pdf(),
    "to_client/cut_v002.mov": video({ content: "cut" }),
    [`${SONY}/MEDIAPRO.XML`]: text("<MediaProfile/>"),
    [`${SONY}/CLIP/C0001.MP4`]: video(),
    [`${SONY}/CLIP/C0001M01.XML`]: text("<NonRealTimeMeta/>"),
    [`${SONY}/SUB/C0001S03.MP4`]: unlisted(video()),
    [`${SONY}/THMBNL/C0001T01.JPG`]: unlisted(jpeg()),
    "camera/A001/A001.mhl": mhl(),
  },
  "Harbour Film": {
    "Interviews/ana.mp4": video({ subtitles: ["ana.srt"] }),
    "Interviews/ana.srt": subtitles(),
    "Interviews/ben.mp4": video({ subtitles: ["ben.srt"] }),
    "Interviews/ben.srt": subtitles(),
    "Interviews/chloe.mp4": video({ subtitles: ["chloe.srt"] }),
    "Interviews/chloe.srt": subtitles(),
    "Day 1/reel1.mp4": video(),
    "Day 1/cranes.mp4": video(),
    "Day 2/reel1.mp4": video(),
    "Day 2/ferry.mp4": video(),
    "poster.jpg": jpeg(),
    "Music/theme.wav": wav(),
    "release form.pdf": pdf(),
  },
  "Two Cards": {
    "CARD_A/DCIM/100CANON/MVI_0001.MP4": video(),
    "CARD_A/SAME.TXT": document("The same on both cards.\n"),
    "CARD_B/DCIM/100CANON/MVI_0001.MP4": video(),
    "CARD_B/SAME.TXT": document("The same on both cards.\n"),
  },
  Camcorder: {
    "PRIVATE/AVCHD/BDMV/STREAM/00000.MTS": avchd(0, { parts: ["00001.MTS"] }),
    "PRIVATE/AVCHD/BDMV/STREAM/00001.MTS": unlisted(avchd(1)),
    "PRIVATE/AVCHD/BDMV/INDEX.BDM": text(),
    "PRIVATE/AVCHD/AVCHDTN/THUMB.TID": text(""),
  },
  Recorder: {
    "ZOOM0001/ZOOM0001_Tr1.WAV": wav({ firstSample: 1_728_000_000, parts: ["ZOOM0001_Tr2.WAV"] }),
    "ZOOM0001/ZOOM0001_Tr2.WAV": unlisted(wav({ firstSample: 1_728_000_000 })),
    "ZOOM0002/ZOOM0002_Tr1.WAV": wav({ firstSample: 1_900_800_000 }),
  },
  Lighting: {
    "lt020/lt020_beauty.####.exr": shot(4, { audio: "lt020/lt020.wav" }),
    "lt020/lt020.wav": wav(),
    "lt030/lt030_key.####.exr": shot(3),
    "lt030/lt030_fill.####.exr": shot(3),
  },
  Plates: {
    "pl040/pl040_bg.####.exr": shot(5, { grade: 0.7 }),
    "pl040/pl040.cc": cdl("pl040", 0.7),
    "pl040/reference.mov": video(),
    "delivery.mhl": mhl(),
  },
  Dailies: {
    "Monday/slate.mov": video({ grade: 0.6 }),
    "Monday/slate.cdl": cdl("slate", 0.6),
    "Tuesday/slate.mov": video({ grade: 0.9 }),
    "Tuesday/slate.cdl": cdl("slate", 0.9),
    "Wednesday/slate.mov": video(),
  },
  Scouting: {
    "DCIM/100NIKON/DSC_0001.JPG": jpeg(),
    "DCIM/100NIKON/DSC_0002.JPG": jpeg(),
    "DCIM/100NIKON/DSC_0003.JPG": jpeg(),
    "DCIM/100NIKON/DSC_0004.MOV": video(),
  },
  "Día 3": {
    "Entrega 100%/tráiler #1.mp4": video({ subtitles: ["tráiler #1.en.srt", "tráiler #1.es.srt"] }),
    "Entrega 100%/tráiler #1.en.srt": subtitles(),
    "Entrega 100%/tráiler #1.es.srt": subtitles(),
    "Entrega 100%/._tráiler #1.mp4": text(),
    "a/b/c/d/東京.MOV": video(),
    "montaje.prproj": document(),
    ".DS_Store": text(),
  },
};

/** Its checksum file is wrong about one video and one frame. */
export const DAMAGED = {
  "good.mov": video(),
  "bad.mov": video(),
  "scan/dm050.####.exr": shot(3),
  "offload.mhl": mhl("bad.mov", "scan/dm050.1002.exr"),
};
