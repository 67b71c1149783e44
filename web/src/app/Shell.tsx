// The frame of every page: skip link, navigation, state of the connection and the uploads, notifications.

import { onlineManager } from "@tanstack/react-query";
import { lazy, Suspense, useEffect, useLayoutEffect, useState, type ReactNode } from "react";
import { useMe } from "../access/api";
import { useConnection } from "../api/connection";
import { isOffline, useEndpoint } from "../api/endpoint";
import { percent } from "../lib/format";
import { PageBarSlot } from "./pageBar";
import { isPlainClick, Link, openedFrom, usePath } from "../lib/router";
import { runLatestAction } from "../ui/notify";
import { SHELL } from "./strings";
import { Icon } from "../ui/Icon";
import { Toasts } from "../ui/Toasts";
import { useUploadSummary } from "../upload/summary";
import { PageDrop } from "../upload/PageDrop";
import { Banner } from "../cluster/sites/Banner";
import { useIsLockedOut } from "../cluster/sites/api";

const loadPalette = () => import("./command-palette/Palette");
const Palette = lazy(loadPalette);
const UploadPanel = lazy(() => import("../upload/UploadPanel"));
/** The palette is loaded before it is opened, so that letters typed right after Ctrl K are not lost. */
const LOAD_PALETTE_AFTER_MS = 3000;

const PAGES = [
  ["/", "library"],
  ["/jobs", "jobs"],
  ["/nodes", "nodes"],
] as const;

const TEAM = ["/account", "/people", "/projects", "/links", "/trash", "/history", "/rules", "/webhooks"];

export function Shell({ children }: { children: ReactNode }) {
  const path = usePath();
  const me = useMe().data;
  const [paletteOpen, setPaletteOpen] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => void loadPalette().catch(() => undefined), LOAD_PALETTE_AFTER_MS);
    return () => clearTimeout(timer);
  }, []);
  // `useEffect` runs after the next paint, so it would miss a key that is pressed as the page appears.
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      if (event.key.toLowerCase() === "k" && (event.ctrlKey || event.metaKey) && !event.altKey) {
        event.preventDefault();
        setPaletteOpen((open) => !open);
        return;
      }
      const field = (event.target as HTMLElement).closest("input:not([type=checkbox]), textarea, select");
      if (event.key !== "z" || !(event.ctrlKey || event.metaKey) || event.shiftKey || field) return;
      if (runLatestAction()) event.preventDefault();
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, []);
  return (
    <div className="shell">
      <a className="skip" href="#main">
        {SHELL.skip}
      </a>
      <header className="topbar">
        <div className="topbar-inner">
          <Link className="brand" to="/" aria-label={SHELL.home}>
            <svg viewBox="0 0 32 32" aria-hidden="true">
              <path className="brand-frame" d="M7 10.5 16 6l9 4.5v11L16 26l-9-4.5z" />
              <path className="brand-play" d="m13.5 12 6.5 4-6.5 4z" />
            </svg>
            <span>Reelmesh</span>
          </Link>
          <nav aria-label={SHELL.main}>
            {PAGES.map(([to, name]) =>
              to === "/" && path.startsWith("/videos/") ? (
                <BackToLibrary key={to} name={SHELL.pages[name]} />
              ) : (
                <Link key={to} to={to} aria-current={isCurrent(path, to) ? "page" : undefined}>
                  {SHELL.pages[name]}
                </Link>
              ),
            )}
            {me?.has_people && (
              <Link
                className="team-link"
                to="/account"
                aria-current={TEAM.includes(path) ? "page" : undefined}
                title={me.person?.name}
              >
                {SHELL.team}
              </Link>
            )}
          </nav>
          <PageBarSlot />
          <span className="topbar-space" />
          <ConnectionNote />
          <button
            className="find"
            type="button"
            aria-keyshortcuts="Control+K Meta+K"
            title={SHELL.search}
            onClick={() => setPaletteOpen(true)}
          >
            <Icon name="search" />
            <span>{SHELL.search}</span>
            <kbd aria-hidden="true">{SHELL.searchKey}</kbd>
          </button>
          <UploadButton />
        </div>
      </header>
      <Banner />
      <main id="main" className="main" tabIndex={-1}>
        {children}
      </main>
      <PageDrop />
      <ConnectionAlert />
      {paletteOpen && (
        <Suspense fallback={null}>
          <Palette onClose={() => setPaletteOpen(false)} />
        </Suspense>
      )}
      <Uploads path={path} />
      <Toasts />
    </div>
  );
}

/** Leads from a video to the search from which it was opened, at the same place. */
function BackToLibrary({ name }: { name: string }) {
  const from = openedFrom() ?? "";
  const isLibrary = /^\/(\?.*)?$/.test(from);
  return (
    <Link
      to={isLibrary ? from : "/"}
      onClick={(event) => {
        if (!isLibrary || !isPlainClick(event)) return;
        event.preventDefault();
        history.back();
      }}
    >
      <Icon name="arrowLeft" />
      <span className="nav-word">{name}</span>
    </Link>
  );
}

function isCurrent(path: string, page: string): boolean {
  return page === "/" ? ["/", "/import", "/sound"].includes(path) : path.startsWith(page);
}

/** A short note in the top bar, after a delay that hides brief interruptions. */
function ConnectionNote() {
  const lost = useConnection() === "lost";
  const { node } = useEndpoint();
  const [shown, setShown] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setShown(lost), lost ? 1500 : 0);
    return () => clearTimeout(timer);
  }, [lost]);
  return (
    <span className="connection" role="status">
      {shown && (
        <>
          <Icon name="retry" />
          <span>{SHELL.reconnecting}</span>
        </>
      )}
      {!shown && node !== null && (
        <span className="connection-elsewhere" title={SHELL.elsewhereHint(node)}>
          {SHELL.elsewhere(node)}
        </span>
      )}
    </span>
  );
}

/** Explains longer interruptions. It overlays the page, so that the layout does not shift. */
function ConnectionAlert() {
  const connection = useConnection();
  const isLockedOut = useIsLockedOut();
  // A node that has ended access refuses the event stream, but still responds. The banner explains that.
  const lost = connection === "lost" && !isLockedOut;
  const { signIn } = useEndpoint();
  const [shown, setShown] = useState(false);
  const [offline, setOffline] = useState(false);
  // biome-ignore lint/correctness/useExhaustiveDependencies: checks again when the event stream changes state
  useLayoutEffect(() => {
    let latest = 0;
    const update = () => {
      const check = ++latest;
      void isOffline().then((found) => {
        if (check !== latest) return;
        setOffline(found);
        // React Query would otherwise pause all requests whenever the browser has no network.
        onlineManager.setOnline(!found);
      });
    };
    // The network may have gone before anything listened. Without one, a change of the event stream's state is the
    // only sign that the node has gone or come back.
    update();
    addEventListener("online", update);
    addEventListener("offline", update);
    return () => {
      latest += 1;
      removeEventListener("online", update);
      removeEventListener("offline", update);
    };
  }, [connection]);
  useEffect(() => {
    const timer = setTimeout(() => setShown(lost), lost ? 6000 : 0);
    return () => clearTimeout(timer);
  }, [lost]);
  return (
    <div className="line-note" role="status">
      {(offline || shown) && (
        <p>
          <Icon name="alert" />
          {offline ? SHELL.offline : SHELL.notResponding}
          {!offline && signIn?.node && (
            <a href={signIn.origin + location.pathname + location.search}>{SHELL.signIn(signIn.node)}</a>
          )}
        </p>
      )}
    </div>
  );
}

/** The uploads panel, which is loaded with the first file. The page of the uploads has the same list. */
function Uploads({ path }: { path: string }) {
  const { listed } = useUploadSummary();
  if (listed === 0 || path === "/upload") return null;
  const isFolded = path.startsWith("/videos/") || path === "/import";
  return (
    <Suspense fallback={null}>
      <UploadPanel key={String(isFolded)} startsFolded={isFolded} />
    </Suspense>
  );
}

function UploadButton() {
  const { active, permille } = useUploadSummary();
  return (
    <Link className="button button-primary" to="/upload" aria-label={active > 0 ? undefined : SHELL.upload}>
      <Icon name="upload" />
      {active > 0 ? (
        <span className="numeric">
          <span className="button-word">{SHELL.uploading} </span>
          {percent(permille)}
        </span>
      ) : (
        <span className="button-word">{SHELL.upload}</span>
      )}
    </Link>
  );
}
