// Seals and unseals a project, and warns before a change locks users out of a sealed one.

import { useState, type ReactNode } from "react";
import { useMe, usePeople } from "../api";
import { changeProject, useGroups } from "../settingsApi";
import type { Project } from "../../api/types";
import { notify } from "../../ui/notify";
import { ACCESS, SEALING as S } from "../strings";
import { Dialog } from "../../ui/dialogs/Dialog";
import { DialogActions } from "../../ui/dialogs/FormDialog";
import { lockoutOf, type Accounts, type Lockout } from "./lockout";
import { useChange } from "../../api/useChange";

/** `null` until users and groups are loaded. */
export function useAccounts(): Accounts | null {
  const userId = useMe().data?.person?.id ?? null;
  const people = usePeople().data?.items;
  const groups = useGroups().data?.items;
  return people && groups ? { userId, people, groups } : null;
}

export function SealButton({ project }: { project: Project }) {
  const { id, name, is_sealed, members } = project;
  const { busy, run } = useChange("projects", "me", "videos", "facets");
  const accounts = useAccounts();
  const [asking, setAsking] = useState(false);
  const lockout = accounts && !is_sealed ? lockoutOf(members, accounts) : null;
  const action = is_sealed ? S.unseal : S.seal;
  const toggle = async () => {
    if (await run(() => changeProject(id, { is_sealed: !is_sealed })))
      notify(is_sealed ? S.unsealedNow(name) : S.sealedNow(name));
  };
  return (
    <>
      <button
        className="button"
        type="button"
        aria-haspopup="dialog"
        disabled={busy || !accounts}
        onClick={() => setAsking(true)}
      >
        {action}
      </button>
      {asking && (
        <LockoutDialog
          title={is_sealed ? S.unsealTitle(name) : S.sealTitle(name)}
          action={action}
          lockout={lockout}
          advice={lockout?.self ? S.joinFirst : null}
          needsManager
          onConfirm={() => void toggle()}
          onClose={() => setAsking(false)}
        >
          <p>{is_sealed ? S.unsealMeaning : `${S.meaning} ${S.audit}`}</p>
          {!is_sealed && <p>{S.policies}</p>}
        </LockoutDialog>
      )}
    </>
  );
}

interface LockoutDialogProps {
  title: string;
  /** Label of the button that confirms. */
  action: string;
  lockout: Lockout | null;
  advice?: string | null;
  /** The node refuses the change if it leaves no manager. */
  needsManager?: boolean;
  onConfirm: () => void;
  onClose: () => void;
  children: ReactNode;
}

export function LockoutDialog(props: LockoutDialogProps) {
  const { title, action, lockout, advice, needsManager, onConfirm, onClose, children } = props;
  const isRefused = Boolean(needsManager && lockout?.noManager);
  return (
    <Dialog title={title} onClose={onClose}>
      {children}
      {lockout?.self && !isRefused && (
        <p className="warn">
          {S.locksYouOut} {advice}
        </p>
      )}
      {lockout?.noManager && <p className="warn">{isRefused ? S.addManagerFirst : S.noManager}</p>}
      <DialogActions close={ACCESS.cancel} onClose={onClose}>
        <button
          className={lockout?.self || lockout?.noManager ? "button button-danger" : "button button-primary"}
          type="button"
          disabled={isRefused}
          onClick={() => {
            onClose();
            onConfirm();
          }}
        >
          {action}
        </button>
      </DialogActions>
    </Dialog>
  );
}
