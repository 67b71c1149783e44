// The groups of users, and the dialog for a group's name and members.

import { useState } from "react";
import type { Group, Person } from "../../api/types";
import { SHELL } from "../../app/strings";
import { deleteWithUndo, useDeletedIds } from "../../lib/undoableDelete";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { Choice, Choices, Field } from "../../ui/Field";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { LoadFailed } from "../../ui/LoadFailed";
import { Section } from "../../ui/PageHeader";
import { NameCell, Table } from "../../ui/Table";
import { useMe } from "../api";
import { deleteGroup, putGroup, useGroups } from "../settingsApi";
import { ACCESS, GROUPS as G, USERS } from "../strings";
import { displayName } from "./displayName";

export function Groups({ people }: { people: readonly Person[] }) {
  const groups = useGroups();
  const hidden = useDeletedIds();
  /** The group of the dialog; `null` for a new one. */
  const [edited, setEdited] = useState<Group | null>();
  const membersOf = ({ members }: Group) => people.filter(({ id }) => members.includes(id)).map(displayName);
  return (
    <Section
      title={G.title}
      hint={G.hint}
      actions={
        <button className="button" type="button" onClick={() => setEdited(null)}>
          {G.add}
        </button>
      }
    >
      <LoadFailed query={groups} />
      {groups.data && (
        <Table
          label={G.title}
          rows={groups.data.items.filter(({ id }) => !hidden.has(id))}
          keyOf={({ id }) => id}
          empty={G.none}
          columns={[
            {
              name: ACCESS.name,
              cell: ({ name, directory_name }) => (
                <NameCell detail={directory_name && G.fromSso(directory_name)}>{name}</NameCell>
              ),
            },
            { name: G.members, cell: (group) => membersOf(group).join(", ") || G.empty },
            {
              name: ACCESS.actions,
              kind: "actions",
              cell: (group) => <Actions group={group} onEdit={() => setEdited(group)} />,
            },
          ]}
        />
      )}
      {edited !== undefined && (
        <GroupDialog group={edited} people={people} onClose={() => setEdited(undefined)} />
      )}
    </Section>
  );
}

function Actions({ group, onEdit }: { group: Group; onEdit: () => void }) {
  const remove = () =>
    deleteWithUndo({
      ids: [group.id],
      send: deleteGroup,
      text: G.removed(group.name),
      undo: SHELL.undo,
      failed: G.removeFailed,
    });
  return (
    <ActionMenu
      label={USERS.actions(group.name)}
      text=""
      icon="dots"
      down
      items={[
        { key: "edit", name: G.edit, run: onEdit },
        { key: "remove", name: ACCESS.remove, note: G.removeNote, run: remove },
      ]}
    />
  );
}

interface GroupDialogProps {
  group: Group | null;
  people: readonly Person[];
  onClose: () => void;
}

function GroupDialog({ group, people, onClose }: GroupDialogProps) {
  const hasDirectory = useMe().data?.has_directory ?? false;
  const isMember = (id: string) => group?.members.includes(id) ?? false;
  const save = (fields: FormData) => {
    const directory = hasDirectory ? String(fields.get("directory")).trim() : group?.directory_name;
    return putGroup(group?.id ?? null, {
      name: String(fields.get("name")).trim(),
      members: fields.getAll("member").map(String),
      ...(directory && { directory_name: directory }),
    });
  };
  return (
    <FormDialog
      title={group ? G.editTitle(group.name) : G.add}
      action={ACCESS.save}
      // Projects list the names of their groups.
      refetch={["groups", "projects"]}
      onSubmit={save}
      onClose={onClose}
    >
      <Field label={ACCESS.name}>
        <input
          className="text-field"
          name="name"
          defaultValue={group?.name ?? ""}
          maxLength={100}
          autoComplete="off"
          required
        />
      </Field>
      <Choices label={G.members}>
        <div className="settings-scroll">
          {people
            .filter(({ id, is_disabled }) => !is_disabled || isMember(id))
            .map((person) => (
              <Choice
                key={person.id}
                label={displayName(person)}
                name="member"
                value={person.id}
                defaultChecked={isMember(person.id)}
              />
            ))}
        </div>
      </Choices>
      {hasDirectory && (
        <Field label={G.ssoGroup} hint={G.ssoGroupHint}>
          <input
            className="text-field"
            name="directory"
            defaultValue={group?.directory_name ?? ""}
            autoComplete="off"
          />
        </Field>
      )}
    </FormDialog>
  );
}
