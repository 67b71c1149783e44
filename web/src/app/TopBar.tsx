// The top bar: navigation, the open page's controls, the command palette, uploads, the inbox and the account.

import { Suspense, useRef, useState } from "react";
import { useMe } from "../access/api";
import { canUpload } from "../access/projectRole";
import { percent } from "../lib/format";
import { hasKeyboard } from "../lib/keyboard";
import { isPlainClick, Link, navigate, openedFrom } from "../lib/router";
import { Avatar } from "../ui/Avatar";
import { Icon } from "../ui/Icon";
import { useUploadSummary } from "../upload/summary";
import { ConnectionNote } from "./Connection";
import { lazyOverlay } from "./lazyPage";
import { mainPages } from "./mainPages";
import { PageBarSlot } from "./pageBar";
import { LIBRARY } from "../library/strings";
import { SHELL } from "./strings";
import { useMedia } from "../lib/hooks";
import { AfterPoster } from "../lib/posterPainted";
import { ActionMenu } from "../ui/menus/ActionMenu";

const AccountMenu = lazyOverlay(() => import("../access/account/AccountMenu"));
const UnreadCount = lazyOverlay(() => import("../review/inbox/UnreadCount"));

/** Whether a page has a player, and puts its own controls into the top bar. */
export const hasPlayer = (path: string): boolean => /^\/(videos|stringouts)\//.test(path);

export function TopBar({ path, onPalette }: { path: string; onPalette: () => void }) {
  // The library has a search field of its own.
  const paletteName = path === "/" ? SHELL.commands : SHELL.search;
  return (
    <header className="topbar">
      <div className="topbar-inner">
        <Link className="brand" to="/" aria-label={SHELL.home}>
          <svg viewBox="0 0 32 32" aria-hidden="true">
            <path className="brand-frame" d="M7 10.5 16 6l9 4.5v11L16 26l-9-4.5z" />
            <path className="brand-play" d="m13.5 12 6.5 4-6.5 4z" />
          </svg>
          <span>Reelmesh</span>
        </Link>
        <nav aria-label={SHELL.main}>{hasPlayer(path) ? <Back path={path} /> : <Pages path={path} />}</nav>
        <PageBarSlot />
        <span className="topbar-space" />
        <ConnectionNote />
        <button
          className="topbar-palette"
          type="button"
          aria-keyshortcuts="Control+K Meta+K"
          title={paletteName}
          onClick={onPalette}
        >
          <Icon name={path === "/" ? "command" : "search"} />
          <span>{path === "/" ? SHELL.commands : LIBRARY.searchShort}</span>
          {hasKeyboard() && <kbd aria-hidden="true">{SHELL.searchKey}</kbd>}
        </button>
        <UploadButton isPrimary={path === "/"} />
        <InboxButton isCurrent={path === "/inbox"} />
        <Account onPalette={onPalette} />
      </div>
    </header>
  );
}

function Pages({ path }: { path: string }) {
  const pages = mainPages(useMe().data, path);
  const current = pages.find(([to]) => isCurrent(path, to));
  const text = current ? SHELL.pages[current[1]] : SHELL.menu;
  return useMedia("(max-width: 899px)") ? (
    <ActionMenu
      label={current ? `${SHELL.menu}: ${text}` : text}
      text={text}
      icon="chevronDown"
      down
      items={pages.map(([to, name]) => ({ key: to, name: SHELL.pages[name], run: () => navigate(to) }))}
    />
  ) : (
    pages.map(([to, name]) => (
      <Link key={to} to={to} aria-current={to === current?.[0] ? "page" : undefined}>
        {SHELL.pages[name]}
      </Link>
    ))
  );
}

/** Leads back to the list from which a video was opened, at the same place. */
function Back({ path }: { path: string }) {
  const isVideo = path.startsWith("/videos/");
  const from = isVideo ? /^\/(|subclips|inbox)(\?.*)?$/.exec(openedFrom() ?? "") : null;
  const name = isVideo ? (from?.[1] as "subclips" | "inbox" | undefined) || "library" : "stringouts";
  return (
    <>
      <Link
        to={from?.[0] ?? (isVideo ? "/" : "/stringouts")}
        onClick={(event) => {
          if (!from || !isPlainClick(event)) return;
          event.preventDefault();
          history.back();
        }}
      >
        <Icon name="arrowLeft" />
        <span className="nav-word">{SHELL.pages[name]}</span>
      </Link>
      <Link to={isVideo ? "/stringouts" : "/"}>{SHELL.pages[isVideo ? "stringouts" : "library"]}</Link>
    </>
  );
}

function InboxButton({ isCurrent }: { isCurrent: boolean }) {
  return (
    <Link
      className="icon-button topbar-inbox"
      to="/inbox"
      title={SHELL.pages.inbox}
      aria-current={isCurrent ? "page" : undefined}
    >
      <Icon name="inbox" />
      <span className="sr-only">{SHELL.pages.inbox}</span>
      <AfterPoster>
        <Suspense fallback={null}>
          <UnreadCount />
        </Suspense>
      </AfterPoster>
    </Link>
  );
}

function isCurrent(path: string, page: string): boolean {
  // Storage is a settings page, despite its path.
  if (path === "/nodes/storage") return false;
  return page === "/" ? ["/", "/import", "/rules", "/sound", "/trash"].includes(path) : path.startsWith(page);
}

function UploadButton({ isPrimary }: { isPrimary: boolean }) {
  const { active, permille } = useUploadSummary();
  const me = useMe();
  if (!canUpload(me.data) && active === 0) return null;
  return (
    <Link
      className={isPrimary ? "button button-primary topbar-upload" : "button topbar-upload"}
      to="/upload"
      title={SHELL.upload}
      // Keeps its space until the user's roles are known.
      data-pending={me.isPending || undefined}
    >
      <Icon name="upload" />
      <span className="topbar-word">{active > 0 ? SHELL.uploading : SHELL.upload} </span>
      {active > 0 && <span className="numeric">{percent(permille)}</span>}
    </Link>
  );
}

function Account({ onPalette }: { onPalette: () => void }) {
  const person = useMe().data?.person;
  const name = person?.full_name || person?.name;
  const button = useRef<HTMLButtonElement>(null);
  /** `undefined` until the menu is first opened, and its code loaded. */
  const [isOpen, setOpen] = useState<boolean>();
  return (
    <div className="menu menu-down topbar-account">
      <button
        ref={button}
        type="button"
        aria-haspopup="menu"
        aria-expanded={isOpen ?? false}
        aria-label={name ? `${SHELL.account}: ${name}` : SHELL.account}
        onClick={() => setOpen(!isOpen)}
      >
        <Avatar name={name} />
        {name && (
          <span className="topbar-name" title={name}>
            {name}
          </span>
        )}
      </button>
      {isOpen !== undefined && (
        <Suspense fallback={null}>
          <AccountMenu isOpen={isOpen} setOpen={setOpen} button={button} onPalette={onPalette} />
        </Suspense>
      )}
    </div>
  );
}
