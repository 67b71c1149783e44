// The list of storage policies.

import { useState } from "react";
import { ACCESS } from "../access/strings";
import { useChange } from "../api/useChange";
import { SHELL } from "../app/strings";
import { span } from "../lib/format";
import { deleteWithUndo, useDeletedIds } from "../lib/undoableDelete";
import { ActionMenu } from "../ui/menus/ActionMenu";
import { Icon } from "../ui/Icon";
import { LoadFailed } from "../ui/LoadFailed";
import { Section } from "../ui/PageHeader";
import { NameCell, Table } from "../ui/Table";
import { deletePolicy, savePolicy, usePolicies, type ArchiveInfo, type StoragePolicy } from "./api";
import { PolicyDialog } from "./PolicyDialog";
import { POLICIES as P } from "./strings";

/** A manager sees only the policies of their restricted projects, and can disable and enable them. */
export function Policies({ archives, isAdmin }: { archives: readonly ArchiveInfo[]; isAdmin: boolean }) {
  const policies = usePolicies();
  const hidden = useDeletedIds();
  const { run } = useChange("storage-policies");
  const [edited, setEdited] = useState<StoragePolicy | "new" | null>(null);
  const rows = policies.data?.items.filter(({ id }) => !hidden.has(id));
  if ((!isAdmin || archives.length === 0) && !rows?.length) return null;
  const actions = (policy: StoragePolicy) => {
    const { id, settings } = policy;
    const toggle = () => void run(() => savePolicy(id, { ...settings, is_disabled: !settings.is_disabled }));
    const remove = () =>
      deleteWithUndo({
        ids: [id],
        send: deletePolicy,
        text: P.removed(settings.name),
        undo: SHELL.undo,
        failed: P.removeFailed,
      });
    const items = [
      { key: "edit", name: P.edit, run: () => setEdited(policy) },
      { key: "toggle", name: settings.is_disabled ? P.enable : P.disable, run: toggle },
      { key: "remove", name: ACCESS.remove, run: remove },
    ].filter(({ key }) => isAdmin || key === "toggle");
    return <ActionMenu label={P.actions(settings.name)} text="" icon="dots" down items={items} />;
  };
  return (
    <Section
      title={P.title}
      hint={P.hint}
      actions={
        isAdmin && (
          <button
            className="button"
            type="button"
            disabled={!archives.length}
            onClick={() => setEdited("new")}
          >
            <Icon name="plus" />
            {P.add}
          </button>
        )
      }
    >
      <LoadFailed query={policies} />
      {rows && (
        <Table
          label={P.title}
          rows={rows}
          keyOf={({ id }) => id}
          empty={P.none}
          columns={[
            {
              name: ACCESS.name,
              cell: ({ settings: { name, archive, keep_local } }) => (
                <NameCell detail={keep_local ? P.copies(archive) : P.moves(archive)}>{name}</NameCell>
              ),
            },
            { name: P.conditions, cell: conditionsOf },
            {
              name: ACCESS.status,
              cell: ({ settings, problem }) =>
                settings.is_disabled ? (
                  P.disabled
                ) : problem ? (
                  <span className="warn">{problem}</span>
                ) : (
                  P.enabled
                ),
            },
            { name: ACCESS.actions, kind: "actions", cell: actions },
          ]}
        />
      )}
      {edited && (
        <PolicyDialog
          policy={edited === "new" ? null : edited}
          archives={archives}
          onClose={() => setEdited(null)}
        />
      )}
    </Section>
  );
}

function conditionsOf({ project_name, settings: { older_than_ms, unused_for_ms } }: StoragePolicy): string {
  const age = (ms: number) => span(Math.floor(ms / 1000));
  const conditions = [
    project_name ?? P.allProjects,
    older_than_ms && P.olderThan(age(older_than_ms)),
    unused_for_ms && P.unusedFor(age(unused_for_ms)),
  ];
  return conditions.filter(Boolean).join(" · ");
}
