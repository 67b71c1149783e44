// The users and their groups.

import { useState } from "react";
import type { Person } from "../../api/types";
import { useChange } from "../../api/useChange";
import { compareNames } from "../../lib/text/compareNames";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { Icon } from "../../ui/Icon";
import { LoadFailed } from "../../ui/LoadFailed";
import { Badge, Table } from "../../ui/Table";
import { TWO_FACTOR as T } from "../account/strings";
import { useMe, usePeople, useProjects } from "../api";
import { Settings } from "../Settings";
import { changePerson, newLink, resetTotp, useGroups } from "../settingsApi";
import { ACCESS, USERS as U } from "../strings";
import { displayName } from "./displayName";
import { Groups } from "./Groups";
import { InviteDialog, LinkDialog, type Invited } from "./Invite";
import { UserCell } from "./UserCell";

export default function Users() {
  const isAdmin = useMe().data?.is_admin;
  const people = usePeople();
  const projects = useProjects().data?.items;
  const groups = useGroups().data?.items ?? [];
  const [inviting, setInviting] = useState(false);
  const [invited, setInvited] = useState<Invited | null>(null);
  const [resetting, setResetting] = useState<Person | null>(null);
  const sorted = people.data?.items.toSorted((a, b) => compareNames(displayName(a), displayName(b)));
  const projectsOf = ({ id }: Person) => {
    const ids = [id, ...groups.filter(({ members }) => members.includes(id)).map((group) => group.id)];
    const own = projects?.filter(({ members }) => members.some((member) => ids.includes(member.id)));
    return own?.map(({ name }) => name).join(", ") || null;
  };
  return (
    <Settings
      title={ACCESS.users}
      hint={U.hint}
      actions={
        isAdmin && (
          <button className="button button-primary" type="button" onClick={() => setInviting(true)}>
            <Icon name="plus" />
            {U.invite}
          </button>
        )
      }
    >
      <LoadFailed query={people} />
      {sorted && (
        <>
          <Table
            label={ACCESS.users}
            rows={sorted}
            keyOf={({ id }) => id}
            columns={[
              {
                name: ACCESS.name,
                cell: (user) => (
                  <UserCell user={user} badge={user.is_admin && <Badge tone="accent">{U.admin}</Badge>} />
                ),
              },
              { name: ACCESS.projects, cell: projectsOf },
              { name: ACCESS.status, cell: statusOf },
              { name: T.column, cell: ({ has_totp }) => (has_totp ? T.on : T.off) },
              {
                name: ACCESS.actions,
                kind: "actions",
                cell: (user) => (
                  <Actions user={user} onInvited={setInvited} onResetTotp={() => setResetting(user)} />
                ),
              },
            ]}
          />
          <Groups people={sorted} />
        </>
      )}
      {inviting && <InviteDialog onInvited={setInvited} onClose={() => setInviting(false)} />}
      {invited && !inviting && <LinkDialog invited={invited} onClose={() => setInvited(null)} />}
      {resetting && (
        <FormDialog
          title={T.reset}
          action={T.resetAction}
          refetch={["people"]}
          onSubmit={() => resetTotp(resetting.id)}
          onClose={() => setResetting(null)}
        >
          <p>{T.resetHint(displayName(resetting))}</p>
        </FormDialog>
      )}
    </Settings>
  );
}

function statusOf({ is_disabled, is_invited }: Person) {
  if (is_disabled) return <Badge>{U.disabled}</Badge>;
  return is_invited ? <Badge tone="warn">{U.invited}</Badge> : U.active;
}

interface ActionsProps {
  user: Person;
  onInvited: (invited: Invited) => void;
  onResetTotp: () => void;
}

function Actions({ user, onInvited, onResetTotp }: ActionsProps) {
  const me = useMe().data;
  const linkName = user.is_invited || me?.passwords_disabled ? U.newLink : U.resetLink;
  const { run } = useChange("people", "me");
  const change = (part: { is_admin?: boolean; is_disabled?: boolean }) => () =>
    void run(() => changePerson(user.id, part));
  const link = async () => {
    const invitation = await run(() => newLink(user.id));
    if (invitation) onInvited({ invitation });
  };
  return (
    <ActionMenu
      label={U.actions(displayName(user))}
      text=""
      icon="dots"
      down
      items={[
        { key: "link", name: linkName, run: () => void link() },
        ...(user.has_totp && user.id !== me?.person?.id
          ? [{ key: "totp", name: T.reset, run: onResetTotp }]
          : []),
        user.is_admin
          ? { key: "admin", name: U.removeAdmin, run: change({ is_admin: false }) }
          : { key: "admin", name: U.makeAdmin, run: change({ is_admin: true }) },
        user.is_disabled
          ? { key: "disable", name: U.enable, run: change({ is_disabled: false }) }
          : { key: "disable", name: U.disable, note: U.disableNote, run: change({ is_disabled: true }) },
      ]}
    />
  );
}
