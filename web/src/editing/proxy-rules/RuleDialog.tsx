// The dialog that adds or edits a proxy rule.

import { Fragment, useId, useState } from "react";
import { encode } from "../../api/client";
import { useMe } from "../../access/api";
import { hasRole } from "../../access/projectRole";
import { changeRule, createRule, useEstimate } from "./api";
import type { NewProxyRule, Priority } from "../../api/types";
import { useFacets } from "../../library/tags/queries";
import { useDebounced } from "../../lib/hooks";
import { bytes, span } from "../../lib/format";
import { usePresetsFor } from "../edit-proxies/usePresetsFor";
import { ACCESS } from "../../access/strings";
import { PresetOptions } from "../edit-proxies/PresetOptions";
import { useImpact } from "../formats/impact";
import { PROXY_RULES as R } from "./strings";
import { Choice, Choices, Field as FormField } from "../../ui/Field";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { Select } from "../../ui/Select";
import { FIELDS, nameOfFilter, valueOfFilter, type Field, type RuleFilter } from "./filter";
import { usePlaceNames } from "./usePlaceNames";

export interface Draft {
  /** Set for an existing rule. */
  id?: string;
  name: string;
  /** `null`: all projects. */
  project: string | null;
  filter: RuleFilter;
  /** `null`: that of the project. */
  preset: string | null;
  past: boolean;
  priority: Priority;
}

const TYPED_MS = 400;
const PRIORITIES: readonly Priority[] = ["low", "normal", "high"];

export function RuleDialog({ draft, onClose }: { draft: Draft; onClose: () => void }) {
  const { id } = draft;
  const me = useMe().data;
  const projects = me?.projects.filter((project) => hasRole(me, "editor", project.id)) ?? [];
  const [rule, setRule] = useState(draft);
  const change = (part: Partial<Draft>) => setRule((before) => ({ ...before, ...part }));
  const project = rule.project || (me?.is_admin === false ? (projects[0]?.id ?? "") : "");
  const { presets, usual } = usePresetsFor(project ? [project] : []);
  const preset = rule.preset ?? usual ?? "prores-proxy";
  const filter = Object.fromEntries(Object.entries(rule.filter).filter(([, value]) => value.trim() !== ""));
  const wanted: NewProxyRule = {
    name: rule.name.trim(),
    ...(project && { project }),
    filter,
    preset,
    past: rule.past,
    priority: rule.priority,
  };
  const { project: _, ...changed } = wanted;
  const impact = useImpact(`/rules/${encode(id ?? "")}`, id && preset !== draft.preset ? { preset } : null);
  return (
    <FormDialog
      title={id ? R.editTitle(draft.name) : R.add}
      action={id ? ACCESS.save : ACCESS.add}
      refetch={["rules"]}
      wide
      onSubmit={() => (id ? changeRule(id, changed) : createRule(wanted))}
      onClose={onClose}
    >
      <div className="rule-fields">
        <FormField label={R.name}>
          <input
            className="text-field"
            maxLength={100}
            autoComplete="off"
            placeholder={R.nameExample}
            value={rule.name}
            onChange={(event) => change({ name: event.currentTarget.value })}
            required
          />
        </FormField>
        {projects.length > 0 && !id && (
          <FormField label={R.project}>
            <Select value={project} onChange={(event) => change({ project: event.currentTarget.value })}>
              {me?.is_admin && <option value="">{R.allProjects}</option>}
              {projects.map(({ id, name }) => (
                <option key={id} value={id}>
                  {name}
                </option>
              ))}
            </Select>
          </FormField>
        )}
        <FormField label={R.preset}>
          <Select value={preset} onChange={(event) => change({ preset: event.currentTarget.value })}>
            <PresetOptions presets={presets} />
          </Select>
        </FormField>
        <FormField label={R.when}>
          <Select
            value={rule.priority}
            onChange={(event) => change({ priority: event.currentTarget.value as Priority })}
          >
            {PRIORITIES.map((priority) => (
              <option key={priority} value={priority}>
                {R.priority[priority]}
              </option>
            ))}
          </Select>
        </FormField>
      </div>
      <Which filter={rule.filter} onChange={(filter) => change({ filter })} />
      <Choice
        label={R.past}
        checked={rule.past}
        onChange={(event) => change({ past: event.currentTarget.checked })}
      />
      {rule.past && <Estimate rule={wanted} />}
      {impact && (
        <p className="warn" role="status">
          {impact}
        </p>
      )}
    </FormDialog>
  );
}

/** A field for each filter; those that came from a search and have no field can be removed. */
function Which({ filter, onChange }: { filter: RuleFilter; onChange: (filter: RuleFilter) => void }) {
  const list = useId();
  const facets = useFacets().data;
  const places = usePlaceNames();
  const known: Readonly<Record<Field, readonly string[]>> = {
    camera: facets?.cameras.map(({ name }) => name) ?? [],
    card: facets?.cards.map(({ name }) => name) ?? [],
    reel: facets?.reels.map(({ name }) => name) ?? [],
    tags: facets?.tags.map(({ name }) => name) ?? [],
    bin: facets?.bins.map(({ name }) => name) ?? [],
    folder: [],
    q: [],
  };
  const isField = (name: string) => FIELDS.some((field) => field === name);
  const others = Object.keys(filter).filter((name) => !isField(name));
  return (
    <Choices label={R.which}>
      <p className="hint rule-hint">{R.whichHint}</p>
      <div className="rule-fields">
        {FIELDS.map((name) => (
          <Fragment key={name}>
            <FormField label={nameOfFilter(name)}>
              <input
                className="text-field"
                maxLength={500}
                autoComplete="off"
                list={known[name].length > 0 ? `${list}${name}` : undefined}
                value={valueOfField(name, filter, places)}
                onChange={(event) => onChange({ ...filter, [name]: event.currentTarget.value })}
              />
            </FormField>
            <datalist id={`${list}${name}`}>
              {[...new Set(known[name])].map((value) => (
                <option key={value} value={value} />
              ))}
            </datalist>
          </Fragment>
        ))}
      </div>
      {others.map((name) => (
        <Choice
          key={name}
          label={`${nameOfFilter(name)}: ${valueOfFilter(name, filter[name] ?? "", places)}`}
          checked
          onChange={() => {
            const { [name]: _, ...rest } = filter;
            onChange(rest);
          }}
        />
      ))}
    </Choices>
  );
}

/** An id from a search is shown as the name of its bin or card, until somebody types. */
function valueOfField(name: Field, filter: RuleFilter, places: ReadonlyMap<string, string>): string {
  const value = filter[name] ?? "";
  return name === "bin" || name === "card" ? (places.get(value) ?? value) : value;
}

/** What the rule makes of the videos that are there already. */
function Estimate({ rule }: { rule: NewProxyRule }) {
  // The name does not matter, and must not be empty.
  const typed = useDebounced(JSON.stringify({ ...rule, name: "-" }), TYPED_MS);
  const estimate = useEstimate(JSON.parse(typed) as NewProxyRule, true);
  const { proxies, duration_ms, size_bytes } = estimate.data ?? { proxies: 0, duration_ms: 0, size_bytes: 0 };
  return (
    <p className={estimate.isError ? "bad" : "hint"} role="status">
      {estimate.isError
        ? estimate.error.message
        : estimate.data && R.estimate(proxies, span(duration_ms / 1000), bytes(size_bytes))}
    </p>
  );
}
