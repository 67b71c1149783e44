// Creates or edits a storage policy, and shows what it would archive now.

import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { useMe } from "../access/api";
import { ACCESS } from "../access/strings";
import { request } from "../api/client";
import type { Body } from "../api/types";
import { bytes } from "../lib/format";
import { useDebounced } from "../lib/hooks";
import { Choice, Field } from "../ui/Field";
import { FormDialog } from "../ui/dialogs/FormDialog";
import { Select } from "../ui/Select";
import { savePolicy, UNCACHED, type ArchiveInfo, type PolicySettings, type StoragePolicy } from "./api";
import { withLocalDates } from "./figures";
import { Failure, Notes } from "./Notes";
import { POLICIES as P, STORAGE as S } from "./strings";
import { ArchiveField } from "./TransferDialog";

const DAY_MS = 86_400_000;
/** A dry run reads the whole library. */
const TYPING_MS = 500;

const DEFAULTS: Omit<PolicySettings, "archive"> = {
  name: "",
  project: null,
  older_than_ms: null,
  unused_for_ms: 90 * DAY_MS,
  keep_local: false,
  is_disabled: false,
  everything: false,
};

interface PolicyDialogProps {
  policy: StoragePolicy | null;
  archives: readonly ArchiveInfo[];
  onClose: () => void;
}

export function PolicyDialog({ policy, archives, onClose }: PolicyDialogProps) {
  const [initial] = useState(policy?.settings ?? { ...DEFAULTS, archive: archives[0]?.name ?? "" });
  const [settings, setSettings] = useState<PolicySettings>(initial);
  const set = (part: Partial<PolicySettings>) => setSettings((old) => ({ ...old, ...part }));
  const me = useMe().data;
  const managed = me?.has_people ? me.projects.filter(({ level }) => level === "manager") : [];
  const projects = new Map(managed.map(({ id, name }) => [id, name]));
  // The account doesn't list an archived project.
  if (initial.project) projects.set(initial.project, policy?.project_name ?? "");
  const { project, older_than_ms, unused_for_ms, keep_local } = settings;
  const everything = !project && !older_than_ms && !unused_for_ms && !keep_local;
  const days = (key: "older_than_ms" | "unused_for_ms") => (
    <input
      className="text-field"
      type="number"
      min={0}
      max={36_500}
      step="any"
      defaultValue={(initial[key] ?? 0) / DAY_MS || ""}
      onChange={(event) =>
        set({ [key]: Math.max(0, Math.round(Number(event.target.value) * DAY_MS)) || null })
      }
    />
  );
  return (
    <FormDialog
      title={policy ? P.edit : P.add}
      action={ACCESS.save}
      refetch={["storage-policies"]}
      onSubmit={(fields) =>
        savePolicy(policy?.id, { ...settings, name: String(fields.get("name")), everything })
      }
      onClose={onClose}
    >
      <Field label={ACCESS.name}>
        <input className="text-field" name="name" defaultValue={initial.name} autoComplete="off" required />
      </Field>
      <ArchiveField archives={archives} value={settings.archive} onChange={(archive) => set({ archive })} />
      {projects.size > 0 && (
        <Field label={P.project}>
          <Select value={project ?? ""} onChange={(event) => set({ project: event.target.value || null })}>
            <option value="">{P.allProjects}</option>
            {[...projects].map(([id, name]) => (
              <option key={id} value={id}>
                {name}
              </option>
            ))}
          </Select>
        </Field>
      )}
      <Field label={P.daysOld}>{days("older_than_ms")}</Field>
      <Field label={P.daysUnused}>{days("unused_for_ms")}</Field>
      <Choice label={S.keepLocal} checked={keep_local} onChange={() => set({ keep_local: !keep_local })} />
      {everything && <Choice label={P.confirmEverything} required />}
      <Preview settings={settings} />
    </FormDialog>
  );
}

function Preview({ settings }: { settings: PolicySettings }) {
  const settled = useDebounced(settings, TYPING_MS);
  const body = { ...settled, everything: true };
  const { data, error } = useQuery({
    ...UNCACHED,
    queryKey: ["policy-preview", body],
    queryFn: ({ signal }) =>
      request<Body<"PolicyPreview">>("POST", "/storage/policies/preview", { body, signal }),
  });
  if (error) return <Failure error={error} />;
  return (
    <div className="storage-result" role="status">
      {data && settled === settings ? (
        <>
          <p>{P.preview(data.videos, S.files(data.files, bytes(data.size_bytes)))}</p>
          {data.traffic && data.files > 0 && (
            <p className="hint">
              {S.traffic(bytes(data.traffic.written_bytes), bytes(data.traffic.read_bytes))}
            </p>
          )}
          <Notes
            tone="hint"
            notes={data.skipped.map(
              (it) => `${S.skipped(S.files(it.files, bytes(it.size_bytes)))} (${it.reason})`,
            )}
          />
          <Notes tone="warn" notes={data.notes.map(withLocalDates)} />
        </>
      ) : (
        S.calculating
      )}
    </div>
  );
}
