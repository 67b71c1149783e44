// The frame of every page: skip link, navigation, state of the connection and the uploads, notifications.

import { Suspense, useEffect, useLayoutEffect, useState, type ReactNode } from "react";
import { Banner } from "../cluster/sites/Banner";
import { usePath } from "../lib/router";
import { runLatestAction } from "../ui/notify";
import { Toasts } from "../ui/Toasts";
import { TypeAhead } from "../ui/dialogs/TypeAhead";
import { PageDrop } from "../upload/PageDrop";
import { useUploadSummary } from "../upload/summary";
import { loadChunk, tab } from "./chunks";
import { ConnectionAlert } from "./Connection";
import { lazyOverlay } from "./lazyPage";
import { SHELL } from "./strings";
import { hasPlayer, TopBar } from "./TopBar";

const loadPalette = () => import("./command-palette/Palette");
const Palette = lazyOverlay(loadPalette);
const UploadPanel = lazyOverlay(() => import("../upload/UploadPanel"));
/** The palette is loaded before it is opened, so that it also opens while the node is down. */
const LOAD_PALETTE_AFTER_MS = 3000;

export function Shell({ children }: { children: ReactNode }) {
  const path = usePath();
  const [paletteOpen, setPaletteOpen] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => void loadChunk(loadPalette).catch(() => undefined), LOAD_PALETTE_AFTER_MS);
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
      <TopBar path={path} onPalette={() => setPaletteOpen(true)} />
      <Banner />
      <main id="main" className="main" tabIndex={-1}>
        {children}
      </main>
      <PageDrop />
      <ConnectionAlert />
      {paletteOpen && (
        <Suspense fallback={<TypeAhead onClose={() => setPaletteOpen(false)} />}>
          <Palette onClose={() => setPaletteOpen(false)} />
        </Suspense>
      )}
      <Uploads path={path} />
      <Toasts />
    </div>
  );
}

/** The uploads panel, which is loaded with the first file. The page of the uploads has the same list. */
function Uploads({ path }: { path: string }) {
  const summary = useUploadSummary();
  const listed = summary.listed + summary.ingests;
  useLayoutEffect(() => {
    tab.hasUploads = listed > 0;
  }, [listed]);
  if (listed === 0 || path === "/upload") return null;
  const isFolded = hasPlayer(path) || path === "/import";
  return (
    <Suspense fallback={null}>
      <UploadPanel key={String(isFolded)} startsFolded={isFolded} />
    </Suspense>
  );
}
