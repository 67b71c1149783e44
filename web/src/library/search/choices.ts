// Pure: the filters that can be added to a view, each with the values that the library has.

import type { Facets } from "../../api/types";
import { frameRate } from "../../lib/format";
import { APPROVAL_WORDS, STATUS_WORDS } from "../../ui/statusStrings";
import type { PlacedBin } from "../bins/binTree";
import type { IconName } from "../../ui/Icon";
import { ORIGINALS } from "../originals/strings";
import { KINDS, ORIGINAL_FILTERS, rateText, REVIEW_STATES, VIDEO_STATUSES } from "./filter";
import { FILTERS as F } from "./strings";
import type { View } from "./viewUrl";
import { RATING, ratingFilter } from "../rating/strings";

type Value = [name: string, part: Partial<View>, videos?: number];
type Choice = [name: string, icon: IconName, values: Value[]];

/** Leaves out filters that have no values, or that couldn't narrow the list. */
export function filterChoices(view: View, facets: Partial<Facets>, bins: readonly PlacedBin[]): Choice[] {
  const { tags = [], cards = [], cameras = [], reels = [], rates = [], sites = [] } = facets;
  const { hdr = 0, sdr = 0, bit_depths: depths = [] } = facets;
  const several = (values: Value[]) => (values.length > 1 ? values : []);
  const ranges: Value[] = [
    [F.hdr, { hdr: true }, hdr],
    [F.sdr, { hdr: false }, sdr],
  ];
  const choices: Choice[] = [
    [F.kind, "grid", KINDS.map((kind) => [F.kinds[kind], { kind }])],
    [F.status, "progress", VIDEO_STATUSES.map((status) => [STATUS_WORDS[status], { status }])],
    [F.approval, "check", REVIEW_STATES.map((review) => [APPROVAL_WORDS[review], { review }])],
    [RATING.title, "star", [5, 4, 3, 2, 1, 0].map((rating) => [ratingFilter(rating), { rating }])],
    [
      F.tag,
      "tag",
      tags
        .filter(({ name }) => !view.tags.includes(name))
        .map(({ name, videos }) => [name, { tags: [...view.tags, name] }, videos]),
    ],
    [F.bin, "folder", bins.map(({ id, path, videos }) => [path, { bin: id }, videos])],
    [F.card, "card", cards.map(({ id, name, videos }) => [name, { card: id, folder: null }, videos])],
    [F.camera, "camera", cameras.map(({ name, videos }) => [name, { camera: name }, videos])],
    [F.reel, "reel", reels.map(({ name, videos }) => [name, { reel: name }, videos])],
    [
      F.rate,
      "speed",
      rates.map(({ frame_rate: rate, videos }) => [F.fps(frameRate(rate)), { rate: rateText(rate) }, videos]),
    ],
    [F.range, "look", hdr > 0 ? ranges : []],
    [F.depth, "gear", several(depths.map(({ bits, videos }) => [F.bits(bits), { bits }, videos]))],
    [F.site, "node", several(sites.map(({ name, videos }) => [name, { site: name }, videos]))],
    [
      ORIGINALS.filter,
      "alert",
      [
        ...ORIGINAL_FILTERS.map((original): Value => [ORIGINALS.states[original], { original }]),
        [ORIGINALS.archiveStates.archived, { archived: true }],
      ],
    ],
    [
      F.versions,
      "film",
      [
        [F.newest, { versions: null }],
        [F.allVersions, { versions: "all" }],
      ],
    ],
  ];
  return choices.filter(([, , values]) => values.length > 0);
}
