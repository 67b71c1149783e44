// The filters for bin, tags, card, recording, frame rate, site and dates. The URL contains them.

import "../tags/labels.css";
import { useRef, useState } from "react";
import { flushSync } from "react-dom";
import { ORIGINAL_FILTERS, rateText, REVIEW_STATES, VIDEO_STATUSES, type OriginalFilter } from "./filter";
import type { ReviewState, VideoStatus } from "../../api/types";
import { useFacets } from "../tags/queries";
import { frameRate } from "../../lib/format";
import { BINS } from "../bins/strings";
import { FILTERS as F } from "./strings";
import { STATUS_WORDS, APPROVAL_WORDS } from "../../ui/statusStrings";
import { Icon } from "../../ui/Icon";
import { BinMenu } from "../bins/BinMenu";
import type { PlacedBin } from "../bins/binTree";
import { NameForm } from "../sidebar/NameForm";
import { useBinActions, useBins } from "../bins/useBins";
import type { View } from "./viewUrl";
import { ORIGINALS } from "../originals/strings";

interface FilterPanelProps {
  view: View;
  onChange: (part: Partial<View>) => void;
}

export default function FilterPanel({ view, onChange }: FilterPanelProps) {
  const facets = useFacets().data;
  const { hdr = 0, sdr = 0, bit_depths: depths = [] } = facets ?? {};
  const bins = useBins().all;
  const chosen = bins.find(({ id }) => id === view.bin) ?? null;
  const tags = (facets?.tags ?? []).filter(({ name }) => !view.tags.includes(name));
  return (
    <div className="filter-panel" role="group" aria-label={F.label}>
      <Select
        label={F.status}
        all={F.allStatuses}
        value={view.status}
        options={VIDEO_STATUSES.map((status) => [status, STATUS_WORDS[status]])}
        onChoose={(status) => onChange({ status: status as VideoStatus | null })}
      />
      <Select
        label={F.bin}
        all={F.allBins}
        value={view.bin}
        options={bins.map(({ id, path, videos }) => [id, F.counted(path, videos)])}
        onChoose={(bin) => onChange({ bin })}
      />
      <BinActions bins={bins} chosen={chosen} project={view.project} onChoose={(bin) => onChange({ bin })} />
      <Select
        label={F.tag}
        all={F.anyTag}
        value={null}
        options={tags.map(({ name, videos }) => [name, F.counted(name, videos)])}
        onChoose={(tag) => tag !== null && onChange({ tags: [...view.tags, tag] })}
      />
      {((facets?.cards ?? []).length > 0 || view.card !== null) && (
        <Select
          label={F.card}
          all={F.allCards}
          value={view.card}
          options={(facets?.cards ?? []).map(({ id, name, videos }) => [id, F.counted(name, videos)])}
          onChoose={(card) => onChange({ card })}
        />
      )}
      <NameSelect
        label={F.camera}
        all={F.allCameras}
        value={view.camera}
        names={facets?.cameras}
        onChoose={(camera) => onChange({ camera })}
      />
      <NameSelect
        label={F.reel}
        all={F.allReels}
        value={view.reel}
        names={facets?.reels}
        onChoose={(reel) => onChange({ reel })}
      />
      <Select
        label={F.rate}
        all={F.allRates}
        value={view.rate}
        options={(facets?.rates ?? []).map(({ frame_rate, videos }) => [
          rateText(frame_rate),
          F.counted(F.fps(frameRate(frame_rate)), videos),
        ])}
        onChoose={(rate) => onChange({ rate })}
      />
      {(hdr > 0 || view.hdr !== null) && (
        <Select
          label={F.range}
          all={F.anyRange}
          value={view.hdr === null ? null : String(view.hdr)}
          options={[
            ["true", F.counted(F.hdr, hdr)],
            ["false", F.counted(F.sdr, sdr)],
          ]}
          onChoose={(value) => onChange({ hdr: value === null ? null : value === "true" })}
        />
      )}
      {(depths.length > 1 || view.bits !== null) && (
        <Select
          label={F.depth}
          all={F.allDepths}
          value={view.bits === null ? null : String(view.bits)}
          options={depths.map(({ bits, videos }) => [String(bits), F.counted(F.bits(bits), videos)])}
          onChoose={(bits) => onChange({ bits: bits === null ? null : Number(bits) })}
        />
      )}
      {((facets?.sites ?? []).length > 1 || view.site !== null) && (
        <Select
          label={F.site}
          all={F.allSites}
          value={view.site}
          options={(facets?.sites ?? []).map(({ name, videos }) => [name, F.counted(name, videos)])}
          onChoose={(site) => onChange({ site })}
        />
      )}
      <Select
        label={ORIGINALS.filter}
        all={ORIGINALS.anyState}
        value={view.original}
        options={ORIGINAL_FILTERS.map((state) => [state, ORIGINALS.states[state]])}
        onChoose={(original) => onChange({ original: original as OriginalFilter | null })}
      />
      <Select
        label={F.approval}
        all={F.anyApproval}
        value={view.review}
        options={REVIEW_STATES.map((state) => [state, APPROVAL_WORDS[state]])}
        onChoose={(review) => onChange({ review: review as ReviewState | null })}
      />
      <Select
        label={F.versions}
        all={F.newest}
        value={view.versions}
        options={[["all", F.allVersions]]}
        onChoose={(versions) => onChange({ versions: versions === null ? null : "all" })}
      />
      <Day label={F.shot} value={view.shot} onChoose={(shot) => onChange({ shot })} />
      <Day label={F.from} value={view.from} onChoose={(from) => onChange({ from })} />
      <Day label={F.to} value={view.to} onChoose={(to) => onChange({ to })} />
    </div>
  );
}

interface SelectProps {
  label: string;
  all: string;
  value: string | null;
  options: readonly (readonly [value: string, name: string])[];
  onChoose: (value: string | null) => void;
}

function Select({ label, all, value, options, onChoose }: SelectProps) {
  const isListed = value === null || options.some(([each]) => each === value);
  return (
    <label className="select">
      <span className="sr-only">{label}</span>
      <select value={value ?? ""} onChange={(event) => onChoose(event.target.value || null)}>
        <option value="">{all}</option>
        {!isListed && value !== null && <option value={value}>{label}</option>}
        {options.map(([each, name]) => (
          <option key={each} value={each}>
            {name}
          </option>
        ))}
      </select>
      <Icon name="chevronDown" />
    </label>
  );
}

interface NameSelectProps extends Omit<SelectProps, "options"> {
  names: readonly { name: string; videos: number }[] | undefined;
}

/** Only shown if the library has such names. */
function NameSelect({ names = [], ...props }: NameSelectProps) {
  if (names.length === 0 && props.value === null) return null;
  return <Select {...props} options={names.map(({ name, videos }) => [name, F.counted(name, videos)])} />;
}

interface DayProps {
  label: string;
  value: string | null;
  onChoose: (day: string | null) => void;
}

function Day({ label, value, onChoose }: DayProps) {
  return (
    <label className="day">
      <span>{label}</span>
      <input type="date" value={value ?? ""} onChange={(event) => onChoose(event.target.value || null)} />
    </label>
  );
}

interface BinActionsProps {
  bins: readonly PlacedBin[];
  /** The bin by which the library is filtered. */
  chosen: PlacedBin | null;
  /** The project of new bins. */
  project: string | null;
  onChoose: (bin: string | null) => void;
}

/** Creates a bin, and has the menu of the chosen one. */
function BinActions({ bins, chosen, project, onChoose }: BinActionsProps) {
  const { create, rename } = useBinActions();
  const [form, setForm] = useState<"create" | "createInside" | "rename" | null>(null);
  const opener = useRef<HTMLButtonElement>(null);
  const menu = useRef<HTMLButtonElement>(null);
  const close = () => {
    // The form stands in the place of these buttons.
    flushSync(() => setForm(null));
    (form === "create" ? opener : menu).current?.focus();
  };
  const save = async (name: string) => {
    if (form === "rename" && chosen) {
      const isRenamed = (await rename(chosen, name)) !== undefined;
      if (isRenamed) close();
      return isRenamed;
    }
    const place = form === "createInside" && chosen ? { parent: chosen.id } : project ? { project } : {};
    const bin = await create({ name, ...place });
    if (!bin) return false;
    close();
    onChoose(bin.id);
    return true;
  };
  if (form) {
    return (
      <NameForm
        label={BINS.name}
        action={BINS.save}
        name={form === "rename" ? (chosen?.name ?? "") : ""}
        onSave={save}
        onCancel={close}
      />
    );
  }
  return (
    <>
      {chosen && (
        <BinMenu
          bin={chosen}
          all={bins}
          buttonRef={menu}
          chosen={chosen.id}
          onChoose={onChoose}
          onName={(what) => setForm(what === "create" ? "createInside" : what)}
        />
      )}
      <button ref={opener} className="button" type="button" onClick={() => setForm("create")}>
        <Icon name="plus" />
        {BINS.new}
      </button>
    </>
  );
}
