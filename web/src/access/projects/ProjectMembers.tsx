// The members of a project and their roles, with a dialog to add one.

import { useState } from "react";
import type { AccessLevel, Project } from "../../api/types";
import { useChange } from "../../api/useChange";
import { SHELL } from "../../app/strings";
import { compareNames } from "../../lib/text/compareNames";
import { useDeletedIds } from "../../lib/undoableDelete";
import { Field } from "../../ui/Field";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { Icon } from "../../ui/Icon";
import { notify } from "../../ui/notify";
import { Section } from "../../ui/PageHeader";
import { Select } from "../../ui/Select";
import { Badge, Table, type Column } from "../../ui/Table";
import { usePeople } from "../api";
import { LEVELS } from "../projectRole";
import { setMember, useGroups } from "../settingsApi";
import { ACCESS, GROUPS, PROJECTS as P, SEALING } from "../strings";
import { displayName } from "../users/displayName";
import { UserCell } from "../users/UserCell";
import { lockoutOf, type Lockout } from "./lockout";
import { RoleField } from "./RoleField";
import { LockoutDialog, useAccounts } from "./Sealing";

type Member = Project["members"][number] & { full_name: string };

interface ProjectMembersProps {
  project: Project;
  isManager: boolean;
}

export function ProjectMembers({ project, isManager }: ProjectMembersProps) {
  const { busy, run } = useChange("projects", "me");
  const accounts = useAccounts();
  const [pending, setPending] = useState<{ lockout: Lockout; apply: () => void } | null>(null);
  const [adding, setAdding] = useState(false);
  const people = usePeople().data?.items ?? [];
  const rows = project.members
    .map((member) => ({ ...member, full_name: people.find(({ id }) => id === member.id)?.full_name ?? "" }))
    .sort((a, b) => compareNames(displayName(a), displayName(b)));
  const set = (member: string, level: AccessLevel, expected?: string) =>
    run(() => setMember(project.id, member, level, expected));
  const remove = async (member: Member) => {
    const { id, level } = member;
    const isRemoved = await run(async () => {
      await setMember(project.id, id, null);
      return true;
    });
    if (isRemoved)
      notify(P.memberRemoved(displayName(member), project.name), {
        action: { name: SHELL.undo, run: () => void set(id, level, "none") },
      });
  };
  /** Changes a member's role, or removes the member. Asks first if that locks users out of a sealed project. */
  const change = (member: Member, level: AccessLevel | null) => {
    const apply = () => void (level ? set(member.id, level) : remove(member));
    const others = project.members.filter(({ id }) => id !== member.id);
    const members = level ? [...others, { ...member, level }] : others;
    const lockout = project.is_sealed && accounts ? lockoutOf(members, accounts) : null;
    if (lockout?.self || lockout?.noManager) setPending({ lockout, apply });
    else apply();
  };
  const roleField = (member: Member) => (
    <Select
      aria-label={P.role(displayName(member))}
      value={member.level}
      disabled={busy}
      onChange={(event) => change(member, event.currentTarget.value as AccessLevel)}
    >
      {LEVELS.map((level) => (
        <option key={level} value={level} title={P.roleHints[level]}>
          {P.roles[level]}
        </option>
      ))}
    </Select>
  );
  const removeButton = (member: Member) => (
    <button
      className="icon-button"
      type="button"
      aria-label={P.removeMember(displayName(member))}
      title={P.removeMember(displayName(member))}
      disabled={busy}
      onClick={() => change(member, null)}
    >
      <Icon name="cancel" />
    </button>
  );
  const columns: Column<Member>[] = [
    {
      name: ACCESS.name,
      cell: (member) => <UserCell user={member} badge={member.is_group && <Badge>{GROUPS.one}</Badge>} />,
    },
    { name: ACCESS.role, cell: isManager ? roleField : ({ level }) => P.roles[level] },
  ];
  if (isManager) columns.push({ name: ACCESS.actions, kind: "actions", cell: removeButton });
  return (
    <Section
      title={GROUPS.members}
      actions={
        isManager && (
          <button className="button button-primary" type="button" onClick={() => setAdding(true)}>
            <Icon name="plus" />
            {P.addMember}
          </button>
        )
      }
    >
      <Table
        label={GROUPS.members}
        rows={rows}
        columns={columns}
        keyOf={({ id }) => id}
        empty={P.noMembers}
      />
      {adding && <AddMember project={project} onClose={() => setAdding(false)} />}
      {pending && (
        <LockoutDialog
          title={SEALING.memberTitle(project.name)}
          action={SEALING.memberConfirm}
          lockout={pending.lockout}
          onConfirm={pending.apply}
          onClose={() => setPending(null)}
        >
          <p>{SEALING.meaning}</p>
        </LockoutDialog>
      )}
    </Section>
  );
}

function AddMember({ project, onClose }: { project: Project; onClose: () => void }) {
  const hidden = useDeletedIds();
  const isNew = ({ id }: { id: string }) =>
    !hidden.has(id) && !project.members.some((member) => member.id === id);
  const people = (usePeople().data?.items ?? []).filter((person) => !person.is_disabled && isNew(person));
  const groups = (useGroups().data?.items ?? []).filter(isNew);
  const add = (fields: FormData) =>
    setMember(project.id, String(fields.get("member")), fields.get("role") as AccessLevel);
  return (
    <FormDialog
      title={P.addMember}
      action={ACCESS.add}
      refetch={["projects", "me"]}
      onSubmit={add}
      onClose={onClose}
    >
      <Field label={P.member}>
        <Select name="member" required>
          <option value="">{P.choose}</option>
          {people.map(({ id, name, full_name }) => (
            <option key={id} value={id}>
              {full_name ? `${full_name} (${name})` : name}
            </option>
          ))}
          {groups.length > 0 && (
            <optgroup label={GROUPS.title}>
              {groups.map(({ id, name }) => (
                <option key={id} value={id}>
                  {name}
                </option>
              ))}
            </optgroup>
          )}
        </Select>
      </Field>
      <RoleField />
    </FormDialog>
  );
}
