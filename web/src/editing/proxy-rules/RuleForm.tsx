// The form for a new rule, or for another version of one.

import { useId, useState, type FormEvent } from "react";
import { useMe } from "../../access/api";
import { changeRule, createRule, useEstimate } from "./api";
import type { NewProxyRule, Priority } from "../../api/types";
import { useFacets } from "../../library/tags/queries";
import { useChange } from "../../api/useChange";
import { useDebounced } from "../../lib/hooks";
import { bytes, span } from "../../lib/format";
import { usePresetsFor } from "../edit-proxies/usePresetsFor";
import { ACCESS } from "../../access/strings";
import { presetName } from "../edit-proxies/strings";
import { PROXY_RULES as R } from "./strings";
import { Select } from "../../ui/Select";
import { FIELDS, nameOfFilter, valueOfFilter, type Field, type RuleFilter } from "./filter";
import { usePlaceNames } from "./usePlaceNames";

export interface Draft {
  name: string;
  /** Empty: all projects. */
  project: string;
  filter: RuleFilter;
  /** `null`: that of the project. */
  preset: string | null;
  past: boolean;
  priority: Priority;
}

interface RuleFormProps {
  /** Of the rule that is changed. */
  id?: string;
  draft: Draft;
  onDone: () => void;
  onCancel?: () => void;
}

const TYPED_MS = 400;
const PRIORITIES: readonly Priority[] = ["low", "normal", "high"];

export function RuleForm({ id, draft, onDone, onCancel }: RuleFormProps) {
  const fields = useId();
  const me = useMe().data;
  const { busy, run } = useChange("rules");
  const projects = me?.projects.filter(({ level }) => level === "editor" || level === "manager") ?? [];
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
  const send = async (event: FormEvent) => {
    event.preventDefault();
    const { project: _, ...changed } = wanted;
    if (await run(() => (id ? changeRule(id, changed) : createRule(wanted)))) onDone();
  };
  return (
    <form className="team-box team-form rule-form" onSubmit={(event) => void send(event)}>
      <label>
        {R.name}
        <input
          className="text-field"
          maxLength={100}
          autoComplete="off"
          placeholder={R.nameExample}
          value={rule.name}
          onChange={(event) => change({ name: event.currentTarget.value })}
          required
        />
      </label>
      <Which filter={rule.filter} onChange={(filter) => change({ filter })} />
      <div className="rule-fields">
        {projects.length > 0 && !id && (
          <label htmlFor={`${fields}project`}>
            {R.project}
            <Select
              id={`${fields}project`}
              value={project}
              onChange={(event) => change({ project: event.currentTarget.value })}
            >
              {me?.is_admin && <option value="">{R.allProjects}</option>}
              {projects.map(({ id, name }) => (
                <option key={id} value={id}>
                  {name}
                </option>
              ))}
            </Select>
          </label>
        )}
        <label htmlFor={`${fields}preset`}>
          {R.preset}
          <Select
            id={`${fields}preset`}
            value={preset}
            onChange={(event) => change({ preset: event.currentTarget.value })}
          >
            {presets.map(({ name }) => (
              <option key={name} value={name}>
                {presetName(name)}
              </option>
            ))}
          </Select>
        </label>
        <label htmlFor={`${fields}priority`}>
          {R.when}
          <Select
            id={`${fields}priority`}
            value={rule.priority}
            onChange={(event) => change({ priority: event.currentTarget.value as Priority })}
          >
            {PRIORITIES.map((priority) => (
              <option key={priority} value={priority}>
                {R.priority[priority]}
              </option>
            ))}
          </Select>
        </label>
      </div>
      <label className="team-check">
        <input
          type="checkbox"
          checked={rule.past}
          onChange={(event) => change({ past: event.currentTarget.checked })}
        />
        {R.past}
      </label>
      {rule.past && <Estimate rule={wanted} />}
      <div className="rule-buttons">
        <button className="button button-primary" type="submit" disabled={busy}>
          {id ? ACCESS.save : R.add}
        </button>
        {onCancel && (
          <button className="button" type="button" onClick={onCancel}>
            {ACCESS.cancel}
          </button>
        )}
      </div>
    </form>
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
    <fieldset className="rule-which">
      <legend>{R.which}</legend>
      <div className="rule-fields">
        {FIELDS.map((name) => (
          <label key={name}>
            {nameOfFilter(name)}
            <input
              className="text-field"
              maxLength={500}
              autoComplete="off"
              list={known[name].length > 0 ? `${list}${name}` : undefined}
              value={valueOfField(name, filter, places)}
              onChange={(event) => onChange({ ...filter, [name]: event.currentTarget.value })}
            />
            <datalist id={`${list}${name}`}>
              {[...new Set(known[name])].map((value) => (
                <option key={value} value={value} />
              ))}
            </datalist>
          </label>
        ))}
      </div>
      {others.map((name) => (
        <label key={name} className="team-check">
          <input
            type="checkbox"
            checked
            onChange={() => {
              const { [name]: _, ...rest } = filter;
              onChange(rest);
            }}
          />
          {nameOfFilter(name)}: {valueOfFilter(name, filter[name] ?? "", places)}
        </label>
      ))}
      <p className="hint">{R.whichHint}</p>
    </fieldset>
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
