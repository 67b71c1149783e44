// The groups of people, and the dialog for the name and members of one.

import { useState, type FormEvent } from "react";
import { deleteGroup, putGroup, useGroups, useMe } from "../api";
import type { Group, Person } from "../../api/types";
import { deleteWithUndo, useDeletedIds } from "../../lib/undoableDelete";
import { ACCESS, GROUPS as G, USERS } from "../strings";
import { SHELL } from "../../app/strings";
import { ActionMenu } from "../../ui/ActionMenu";
import { Dialog } from "../../ui/Dialog";
import { LoadFailed } from "../../ui/LoadFailed";
import { useChange } from "../../api/useChange";

export function Groups({ people }: { people: readonly Person[] }) {
  const groups = useGroups();
  const hidden = useDeletedIds();
  /** The group of the dialog; `null` for a new one. */
  const [edited, setEdited] = useState<Group | null>();
  const shown = (groups.data?.items ?? []).filter(({ id }) => !hidden.has(id));
  return (
    <section className="team-box" aria-labelledby="groups-title">
      <h2 id="groups-title">{G.title}</h2>
      <p className="hint">{G.hint}</p>
      <LoadFailed query={groups} />
      {shown.length > 0 && (
        <ul className="team-rows">
          {shown.map((group) => (
            <Row key={group.id} group={group} people={people} onEdit={() => setEdited(group)} />
          ))}
        </ul>
      )}
      <button className="button" type="button" onClick={() => setEdited(null)}>
        {G.add}
      </button>
      {edited !== undefined && (
        <GroupDialog group={edited} people={people} onClose={() => setEdited(undefined)} />
      )}
    </section>
  );
}

const nameOf = ({ name, full_name }: Person) => full_name || name;

interface RowProps {
  group: Group;
  people: readonly Person[];
  onEdit: () => void;
}

function Row({ group, people, onEdit }: RowProps) {
  const members = people.filter(({ id }) => group.members.includes(id)).map(nameOf);
  const remove = () =>
    deleteWithUndo({
      ids: [group.id],
      send: deleteGroup,
      text: G.removed(group.name),
      undo: SHELL.undo,
      failed: G.removeFailed,
    });
  return (
    <li>
      <span className="team-name">
        {group.name}
        <span className="hint">{members.join(", ") || G.empty}</span>
      </span>
      {group.directory_name && <span className="hint">{G.fromSso(group.directory_name)}</span>}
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
    </li>
  );
}

interface GroupDialogProps {
  group: Group | null;
  people: readonly Person[];
  onClose: () => void;
}

function GroupDialog({ group, people, onClose }: GroupDialogProps) {
  const hasDirectory = useMe().data?.has_directory ?? false;
  // Projects list the names of their groups.
  const { busy, run } = useChange("groups", "projects");
  const isMember = (id: string) => group?.members.includes(id) ?? false;
  const save = async (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    const directory = hasDirectory ? String(fields.get("directory")).trim() : group?.directory_name;
    const content = {
      name: String(fields.get("name")).trim(),
      members: fields.getAll("member").map(String),
      ...(directory && { directory_name: directory }),
    };
    if (await run(() => putGroup(group?.id ?? null, content))) onClose();
  };
  return (
    <Dialog title={group ? G.editTitle(group.name) : G.add} onClose={onClose}>
      <form className="team-form team-group" onSubmit={(event) => void save(event)}>
        <label>
          {ACCESS.name}
          <input
            className="text-field"
            name="name"
            defaultValue={group?.name ?? ""}
            maxLength={100}
            autoComplete="off"
            required
          />
        </label>
        <fieldset>
          <legend>{G.members}</legend>
          {people
            .filter(({ id, is_disabled }) => !is_disabled || isMember(id))
            .map((person) => (
              <label key={person.id} className="team-check">
                <input type="checkbox" name="member" value={person.id} defaultChecked={isMember(person.id)} />
                {nameOf(person)}
              </label>
            ))}
        </fieldset>
        {hasDirectory && (
          <div>
            <label>
              {G.ssoGroup}
              <input
                className="text-field"
                name="directory"
                defaultValue={group?.directory_name ?? ""}
                autoComplete="off"
              />
            </label>
            <p className="hint">{G.ssoGroupHint}</p>
          </div>
        )}
        <div className="dialog-actions">
          <button className="button" type="button" onClick={onClose}>
            {ACCESS.cancel}
          </button>
          <button className="button button-primary" type="submit" disabled={busy}>
            {ACCESS.save}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
