// The members of a project and what they may do there, with a form to add one.

import { useState, type FormEvent } from "react";
import { setMember, useGroups, usePeople } from "../api";
import type { AccessLevel, Project } from "../../api/types";
import { notify } from "../../ui/notify";
import { useDeletedIds } from "../../lib/undoableDelete";
import { ACCESS, GROUPS, PROJECTS as P, SEALING } from "../strings";
import { SHELL } from "../../app/strings";
import { Icon } from "../../ui/Icon";
import { Select } from "../../ui/Select";
import { lockoutOf, type Lockout } from "./lockout";
import { LockoutDialog, useAccounts } from "./Sealing";
import { useChange } from "../../api/useChange";

const LEVELS: readonly AccessLevel[] = ["viewer", "reviewer", "editor", "manager"];

interface ProjectMembersProps {
  project: Project;
  isManager: boolean;
}

export function ProjectMembers({ project, isManager }: ProjectMembersProps) {
  const { busy, run } = useChange("projects", "me");
  const accounts = useAccounts();
  const [pending, setPending] = useState<{ lockout: Lockout; apply: () => void } | null>(null);
  const set = (member: string, level: AccessLevel) => run(() => setMember(project.id, member, level));
  const remove = async ({ id, name, level }: Project["members"][number]) => {
    const isRemoved = await run(async () => {
      await setMember(project.id, id, null);
      return true;
    });
    if (isRemoved)
      notify(P.memberRemoved(name, project.name), {
        action: { name: SHELL.undo, run: () => void set(id, level) },
      });
  };
  /** Changes a member's role, or removes the member. Asks first if that locks users out of a sealed project. */
  const change = (member: Project["members"][number], level: AccessLevel | null) => {
    const apply = () => void (level ? set(member.id, level) : remove(member));
    const others = project.members.filter((each) => each !== member);
    const members = level ? [...others, { ...member, level }] : others;
    const lockout = project.is_sealed && accounts ? lockoutOf(members, accounts) : null;
    if (lockout?.self || lockout?.noManager) setPending({ lockout, apply });
    else apply();
  };
  return (
    <>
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
      {project.members.length === 0 && <p className="hint">{P.noMembers}</p>}
      <ul className="team-rows">
        {project.members.map((member) => (
          <li key={member.id}>
            <span className="team-name">
              {member.name}
              {member.is_group && <span className="hint">{GROUPS.one}</span>}
            </span>
            {isManager ? (
              <>
                <Select
                  aria-label={P.role(member.name)}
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
                <button
                  className="icon-button"
                  type="button"
                  aria-label={P.removeMember(member.name)}
                  title={P.removeMember(member.name)}
                  disabled={busy}
                  onClick={() => change(member, null)}
                >
                  <Icon name="cancel" />
                </button>
              </>
            ) : (
              <span className="hint">{P.roles[member.level]}</span>
            )}
          </li>
        ))}
      </ul>
      {isManager && <AddMember project={project} busy={busy} onAdd={(member) => set(member, "viewer")} />}
    </>
  );
}

interface AddMemberProps {
  project: Project;
  busy: boolean;
  onAdd: (member: string) => Promise<unknown>;
}

/** With a button, since the arrow keys already change what is selected. */
function AddMember({ project, busy, onAdd }: AddMemberProps) {
  const hidden = useDeletedIds();
  const isNew = ({ id }: { id: string }) =>
    !hidden.has(id) && !project.members.some((member) => member.id === id);
  const people = (usePeople().data?.items ?? []).filter((person) => !person.is_disabled && isNew(person));
  const groups = (useGroups().data?.items ?? []).filter(isNew);
  if (people.length + groups.length === 0) return null;
  const add = async (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const form = event.currentTarget;
    if (await onAdd(String(new FormData(form).get("member")))) form.reset();
  };
  return (
    <form className="team-settings" onSubmit={(event) => void add(event)}>
      <Select name="member" aria-label={P.addMember} required>
        <option value="">{P.addMember}</option>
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
      <button className="button button-small" type="submit" disabled={busy}>
        {ACCESS.add}
      </button>
    </form>
  );
}
