// The account menu in the top bar: settings, theme, keyboard help and signing out.

import "./account-menu.css";
import { Suspense, useLayoutEffect, useRef, useState, type RefObject } from "react";
import type { ApiError } from "../../api/client";
import { leaveSession, useSessionHold } from "../../api/session";
import { lazyOverlay } from "../../app/lazyPage";
import { SHELL } from "../../app/strings";
import { currentTheme, setTheme, THEMES } from "../../app/theme/theme";
import { withBase } from "../../lib/basePath";
import { hasKeyboard } from "../../lib/keyboard";
import { Link } from "../../lib/router";
import { discard, useOutbox } from "../../review/outbox/store";
import { Avatar } from "../../ui/Avatar";
import { Dialog } from "../../ui/dialogs/Dialog";
import { DialogActions } from "../../ui/dialogs/FormDialog";
import { Icon, type IconName } from "../../ui/Icon";
import { MENU_ITEMS, onMenuKey, onPressOutside } from "../../ui/menus/menuKeys";
import { notify } from "../../ui/notify";
import { NameCell } from "../../ui/Table";
import { useMe } from "../api";
import { signOut } from "../settingsApi";
import { ACCESS, ACCOUNT as A } from "../strings";
import { UserCell } from "../users/UserCell";

const KeySheet = lazyOverlay(() => import("../../playback/shortcuts/KeySheet"));

interface AccountMenuProps {
  isOpen: boolean;
  setOpen: (isOpen: boolean) => void;
  button: RefObject<HTMLButtonElement | null>;
  onPalette: () => void;
}

export default function AccountMenu({ isOpen, setOpen, button, onPalette }: AccountMenuProps) {
  const me = useMe().data;
  const menu = useRef<HTMLDivElement>(null);
  const [showsKeys, setShowsKeys] = useState(false);
  const unsent = useOutbox();
  const [confirmsSignOut, setConfirmsSignOut] = useState(false);
  /** Why the session couldn't be revoked. */
  const [signOutProblem, setSignOutProblem] = useState<string | null>(null);
  useLayoutEffect(() => {
    if (!isOpen) return;
    menu.current?.querySelector<HTMLElement>(MENU_ITEMS)?.focus();
    return onPressOutside(button.current?.parentElement, () => setOpen(false));
  }, [isOpen, setOpen, button]);

  const close = () => {
    setOpen(false);
    button.current?.focus();
  };
  const toSignIn = () => {
    for (const { key } of unsent) discard(key);
    leaveSession();
  };
  const leave = () =>
    signOut().then(toSignIn, (error: ApiError) => {
      // The session was ended elsewhere.
      if (error.status === 401) toSignIn();
      // A disconnected node still removes the cookie.
      else if (error.code === "not_leader") setSignOutProblem(error.message);
      else notify(error.message, { tone: "bad" });
    });
  const item = (icon: IconName, name: string, run: () => void, key?: string) => (
    <button
      type="button"
      role="menuitem"
      tabIndex={-1}
      onClick={() => {
        close();
        run();
      }}
    >
      <Icon name={icon} />
      {name}
      {key && hasKeyboard() && <kbd aria-hidden="true">{key}</kbd>}
    </button>
  );
  return (
    <>
      {isOpen && (
        <div className="menu-list account-menu" ref={menu}>
          {me?.person && <UserCell user={me.person} />}
          {me?.has_people === false && <NameCell image={<Avatar />}>{A.noSignIn}</NameCell>}
          <div role="menu" aria-label={SHELL.account} onKeyDown={(event) => onMenuKey(event, close)}>
            <Link to="/account" role="menuitem" tabIndex={-1} onClick={close}>
              <Icon name="gear" />
              {ACCESS.menu}
            </Link>
            {item("command", A.palette, onPalette, SHELL.searchKey)}
            {hasKeyboard() && item("keyboard", A.shortcuts, () => setShowsKeys(true))}
            <a
              href={withBase("/manual/")}
              target="_blank"
              rel="noreferrer"
              role="menuitem"
              tabIndex={-1}
              onClick={close}
            >
              <Icon name="info" />
              {A.manual}
            </a>
            <hr />
            <Themes />
            {me?.person && (
              <>
                <hr />
                {item("export", A.signOut, () =>
                  unsent.length > 0 ? setConfirmsSignOut(true) : void leave(),
                )}
              </>
            )}
          </div>
        </div>
      )}
      {showsKeys && (
        <Suspense fallback={null}>
          <KeySheet onClose={() => setShowsKeys(false)} />
        </Suspense>
      )}
      {(confirmsSignOut || signOutProblem) && (
        <SignOutDialog
          problem={signOutProblem}
          onConfirm={() => void leave()}
          onClose={signOutProblem ? toSignIn : () => setConfirmsSignOut(false)}
        />
      )}
    </>
  );
}

interface SignOutDialogProps {
  problem: string | null;
  onConfirm: () => void;
  onClose: () => void;
}

/** Asks before unsent comments are deleted, or says why the session couldn't be revoked. */
function SignOutDialog({ problem, onConfirm, onClose }: SignOutDialogProps) {
  useSessionHold();
  return (
    <Dialog title={problem ? A.signedOut : A.signOut} onClose={onClose}>
      <p>{problem ?? A.unsentComments}</p>
      <DialogActions close={problem ? A.toSignIn : ACCESS.cancel} onClose={onClose}>
        {!problem && (
          <button className="button button-primary" type="button" onClick={onConfirm}>
            {A.signOut}
          </button>
        )}
      </DialogActions>
    </Dialog>
  );
}

function Themes() {
  const [chosen, setChosen] = useState(currentTheme);
  return (
    <fieldset>
      <legend>{A.theme}</legend>
      {THEMES.map((theme) => (
        <button
          key={theme}
          type="button"
          role="menuitemradio"
          aria-checked={theme === chosen}
          tabIndex={-1}
          onClick={() => {
            setTheme(theme);
            setChosen(theme);
          }}
        >
          <Icon name="check" />
          {A.themes[theme]}
        </button>
      ))}
    </fieldset>
  );
}
