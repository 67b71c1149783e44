// The checklist that leads the administrator of an empty installation through sign-in, a project and an invitation.

import "./first-run.css";
import type { ReactNode } from "react";
import { useQueryClient } from "@tanstack/react-query";
import type { Me } from "../../api/types";
import { Link } from "../../lib/router";
import { showDialog } from "../../ui/dialogs/showDialog";
import { Section, SettingRow } from "../../ui/PageHeader";
import { Chip } from "../../ui/StateChip";
import { usePeople } from "../api";
import { NewProject } from "../projects/NewProject";
import { ACCESS, ACCOUNT, PROJECTS, USERS } from "../strings";
import { InviteDialog, LinkDialog, type Invited } from "../users/Invite";
import { FIRST_RUN as F } from "./strings";

export function FirstRun({ me }: { me: Me }) {
  const users = usePeople(me.has_people).data?.items;
  const client = useQueryClient();
  if (me.has_people && !users) return null;

  // Every cluster has the default project, whose ID is the lowest.
  const [, project] = me.projects.map(({ id }) => id).sort();
  const hasInvited = (users?.length ?? 0) > 1;

  // The first video removes the checklist, but must not close its dialogs.
  const addProject = () => showDialog(client, (close) => <NewProject onClose={close} />);
  const invite = async () => {
    const showLink = (invited: Invited) =>
      void closed.then(() => showDialog(client, (close) => <LinkDialog invited={invited} onClose={close} />));
    const closed: Promise<void> = showDialog(client, (close) => (
      <InviteDialog initialProject={project} onInvited={showLink} onClose={close} />
    ));
    await closed;
  };
  const opener = (open: () => Promise<void>, label: string, isNext: boolean) => (
    <button
      className={me.has_people && isNext ? "button button-primary" : "button"}
      type="button"
      aria-haspopup="dialog"
      disabled={!me.has_people}
      onClick={() => void open()}
    >
      {label}
    </button>
  );

  return (
    <div className="first-run">
      {!(project && hasInvited) && (
        <Section title={F.title}>
          <ol className="settings-card">
            <Step title={F.signIn} hint={ACCOUNT.signInOff} isDone={me.has_people}>
              <Link className="button button-primary" to="/account">
                {F.setUp}
              </Link>
            </Step>
            <Step title={F.project} hint={PROJECTS.hint} isDone={project !== undefined}>
              {opener(addProject, PROJECTS.add, true)}
            </Step>
            <Step title={F.invite} hint={F.inviteHint} isDone={hasInvited}>
              {opener(invite, USERS.invite, project !== undefined)}
            </Step>
          </ol>
        </Section>
      )}
    </div>
  );
}

interface StepProps {
  title: string;
  hint: string;
  isDone: boolean;
  children: ReactNode;
}

function Step({ title, hint, isDone, children }: StepProps) {
  return (
    <li>
      <SettingRow title={title} hint={!isDone && hint}>
        {isDone ? (
          <Chip tone="good" icon="check">
            {ACCESS.done}
          </Chip>
        ) : (
          children
        )}
      </SettingRow>
    </li>
  );
}
