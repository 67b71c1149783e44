// What the library is filtered by, each with a button that removes it.

import "../tags/labels.css";
import { useMe } from "../../access/api";
import type { Video } from "../../api/types";
import { useCardOfFolder } from "../cards/queries";
import { rateText } from "./filter";
import { useFacets } from "../tags/queries";
import { useFieldLabel } from "../fields/api";
import { projectsOf } from "../folders/projects";
import { useFolder } from "../folders/queries";
import { frameRate } from "../../lib/format";
import { Link } from "../../lib/router";
import { ruleUrl } from "../../editing/proxy-rules/filter";
import { FILTERS as F } from "./strings";
import { STATUS_WORDS, APPROVAL_WORDS } from "../../ui/statusStrings";
import { Icon } from "../../ui/Icon";
import { hasRole } from "../../access/projectRole";
import { useBins } from "../bins/useBins";
import { NO_FILTERS, type View } from "./viewUrl";
import { ORIGINALS } from "../originals/strings";
import { RATING, ratingFilter } from "../rating/strings";

interface ChipsProps {
  view: View;
  /** The loaded items, with gaps. */
  videos: readonly Video[];
  /** Shows only the actions, because the heading and the breadcrumb name the folder. */
  isWholeFolder: boolean;
  onChange: (part: Partial<View>) => void;
}

export default function Chips({ view, videos, isWholeFolder, onChange }: ChipsProps) {
  const { status, tags, bin, card, folder, rate, site, project, from, to } = view;
  const { camera, reel, shot, hdr, bits, review, waits_for, versions, original } = view;
  const me = useMe().data;
  const projects = me && projectsOf(me);
  const mayEdit = hasRole(me, "editor", project);
  const facets = useFacets(bin !== null || card !== null || rate !== null).data;
  const fieldLabel = useFieldLabel(view.fields.length > 0);
  const bins = useBins(bin !== null).all;
  const openFolder = useFolder(view.in_folder && project, view.in_folder).data?.folder;
  const folderCard = useCardOfFolder(view, videos.filter(Boolean));
  const nameOf = (all: readonly { id: string; name: string }[] | undefined, id: string) =>
    all?.find((each) => each.id === id)?.name ?? "…";
  const known = facets?.rates.find(({ frame_rate }) => rateText(frame_rate) === rate)?.frame_rate;
  const chips: [kind: string, value: string, without: Partial<View>][] = [];
  if (project) chips.push([F.project, nameOf(projects, project), { project: null }]);
  if (view.in_folder) chips.push([F.folder, openFolder?.name ?? "…", { in_folder: null }]);
  if (view.kind) chips.push([F.kind, F.kinds[view.kind], { kind: null }]);
  if (status) chips.push([F.status, STATUS_WORDS[status], { status: null }]);
  if (bin) chips.push([F.bin, bins.find(({ id }) => id === bin)?.path ?? "…", { bin: null }]);
  if (card) chips.push([F.card, nameOf(facets?.cards, card), { card: null, folder: null }]);
  if (folder && !card) chips.push([F.folder, folder, { folder: null }]);
  for (const tag of tags) chips.push([F.tag, tag, { tags: tags.filter((other) => other !== tag) }]);
  for (const field of view.fields) {
    const at = field.indexOf("=");
    const fields = view.fields.filter((other) => other !== field);
    chips.push([fieldLabel(field.slice(0, at)), field.slice(at + 1), { fields }]);
  }
  if (rate) chips.push([F.rate, F.fps(known ? frameRate(known) : rate), { rate: null }]);
  if (site) chips.push([F.site, site, { site: null }]);
  if (original) chips.push([F.status, ORIGINALS.states[original], { original: null }]);
  if (view.archived) chips.push([ORIGINALS.filter, ORIGINALS.archiveStates.archived, { archived: null }]);
  if (camera) chips.push([F.camera, camera, { camera: null }]);
  if (reel) chips.push([F.reel, reel, { reel: null }]);
  if (shot) chips.push([F.shot, shot, { shot: null }]);
  if (hdr !== null) chips.push([F.range, hdr ? F.hdr : F.sdr, { hdr: null }]);
  if (bits !== null) chips.push([F.depth, F.bits(bits), { bits: null }]);
  if (view.rating !== null) chips.push([RATING.title, ratingFilter(view.rating), { rating: null }]);
  if (review) chips.push([F.approval, APPROVAL_WORDS[review], { review: null }]);
  if (waits_for) chips.push([F.waitsFor, waits_for === "me" ? F.me : waits_for, { waits_for: null }]);
  if (versions) chips.push([F.versions, F.allVersions, { versions: null }]);
  if (from) chips.push([F.from, from, { from: null }]);
  if (to) chips.push([F.until, to, { to: null }]);
  return (
    <>
      {(isWholeFolder ? [] : chips).map(([kind, value, without]) => (
        <button
          key={`${kind} ${value}`}
          className="label"
          type="button"
          aria-label={F.remove(`${kind} ${value}`)}
          title={F.remove(`${kind} ${value}`)}
          onClick={() => onChange(without)}
        >
          <span className="hint">{kind}</span> {value}
          <Icon name="cancel" />
        </button>
      ))}
      {/* A rule can't filter by a folder of a card or project, rating, archive state, kind or field, so it would apply to other videos too. */}
      {mayEdit &&
        view.rating === null &&
        !view.archived &&
        !(card && folder) &&
        (!view.in_folder || folderCard) &&
        !view.kind &&
        view.fields.length === 0 && (
          <Link
            className="button button-small button-quiet"
            to={ruleUrl({ ...view, card: card ?? folderCard?.id ?? null })}
          >
            {F.rule}
          </Link>
        )}
      {!isWholeFolder && (
        <button
          className="button button-small button-quiet"
          type="button"
          onClick={() => onChange(NO_FILTERS)}
        >
          {F.clear}
        </button>
      )}
    </>
  );
}
