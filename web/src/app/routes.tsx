// Routes. The library is part of the first load; other pages are loaded when they are opened.

import { Component, Suspense, type ReactNode } from "react";
import { tab } from "./chunks";
import { Shell } from "./Shell";
import { useDelay, usePageTitle } from "../lib/hooks";
import { lazyPage, type LazyPage } from "./lazyPage";
import { Link, usePath } from "../lib/router";
import { Library } from "../library/LibraryPage";
import { loadVideoPage } from "../playback/video-page/load";
import { SHELL } from "./strings";
import { Notice } from "../ui/states";

const video = lazyPage(loadVideoPage);
const notes = lazyPage(() => import("../review/print/PrintPage"));
const upload = lazyPage(() => import("../upload/UploadPage"));
const jobs = lazyPage(() => import("../render/JobsPage"));
const nodes = lazyPage(() => import("../cluster/NodesPage"));
const stringout = lazyPage(() => import("../editing/stringouts/StringoutPage"));

/** Pages that need no preloading: nobody begins there. */
const OTHERS: Readonly<Record<string, LazyPage<object>>> = {
  "/stringouts": lazyPage(() => import("../editing/stringouts/StringoutsPage")),
  "/subclips": lazyPage(() => import("../library/subclips/SubclipsPage")),
  "/inbox": lazyPage(() => import("../review/inbox/InboxPage")),
  "/account": lazyPage(() => import("../access/account/AccountPage")),
  "/people": lazyPage(() => import("../access/users/UsersPage")),
  "/projects": lazyPage(() => import("../access/projects/ProjectsPage")),
  "/trash": lazyPage(() => import("../library/trash/TrashPage")),
  "/links": lazyPage(() => import("../review/links/LinksPage")),
  "/upload-links": lazyPage(() => import("../access/upload-links/UploadLinksPage")),
  "/branding": lazyPage(() => import("../access/branding/BrandingPage")),
  "/history": lazyPage(() => import("../access/audit-log/AuditLogPage")),
  "/import": lazyPage(() => import("../editing/timeline-import/ImportPage")),
  "/rules": lazyPage(() => import("../editing/proxy-rules/RulesPage")),
  "/sound": lazyPage(() => import("../editing/audio-sync/UncertainMatchesPage")),
  "/nodes/storage": lazyPage(() => import("../storage/StoragePage")),
  "/webhooks": lazyPage(() => import("../notify/webhooks/WebhooksPage")),
};

const NOTES_OF = /^\/videos\/([^/]+)\/notes\/?$/;

/** Preloads the page of a path, so that it renders without a fallback. */
export async function loadPage(path: string): Promise<void> {
  if (NOTES_OF.test(path)) return notes.load();
  if (path.startsWith("/videos/")) return video.load();
  if (path.startsWith("/stringouts/")) return stringout.load();
  if (path === "/upload") return upload.load();
  if (path === "/jobs") return jobs.load();
  if (path === "/nodes") return nodes.load();
  return OTHERS[path]?.load();
}

export function Site() {
  const path = usePath();
  return (
    <Shell>
      <PageBoundary key={path}>
        <Suspense fallback={<PageLoading />}>{pageFor(path)} </Suspense>
      </PageBoundary>
    </Shell>
  );
}

function pageFor(path: string): ReactNode {
  if (path === "/") return <Library />;
  if (path === "/upload") return <upload.Page />;
  if (path === "/jobs") return <jobs.Page />;
  if (path === "/nodes") return <nodes.Page />;
  const other = OTHERS[path];
  if (other) return <other.Page />;
  const notesOf = NOTES_OF.exec(path)?.[1];
  if (notesOf) return <notes.Page key={notesOf} id={decodeURIComponent(notesOf)} />;
  const [, kind, id] = /^\/(videos|stringouts)\/([^/]+)\/?$/.exec(path) ?? [];
  const { Page } = kind === "videos" ? video : stringout;
  if (id) return <Page key={id} id={decodeURIComponent(id)} />;
  return <NotFound />;
}

function PageLoading() {
  return useDelay(300) ? <p className="page-loading">{SHELL.loading}</p> : null;
}

function NotFound() {
  const heading = usePageTitle(SHELL.notFound);
  return (
    <Notice icon="search" title={SHELL.notFoundTitle} heading={heading}>
      <p>{SHELL.notFoundHint}</p>
      <Link className="button" to="/">
        {SHELL.toLibrary}
      </Link>
    </Notice>
  );
}

/** Shows an error and a reload button if a page throws or cannot be loaded. */
class PageBoundary extends Component<{ children: ReactNode }, { error: Error | null }> {
  override state = { error: null as Error | null };

  static getDerivedStateFromError(error: unknown) {
    return { error: error instanceof Error ? error : new Error(String(error)) };
  }

  override render() {
    if (!this.state.error) return this.props.children;
    return (
      <Notice icon="alert" title={SHELL.loadFailed} tone="bad">
        <p>{this.state.error.message}</p>
        {tab.hasUploads && <p>{SHELL.reloadHint}</p>}
        <button className="button" type="button" onClick={() => location.reload()}>
          {SHELL.reload}
        </button>
      </Notice>
    );
  }
}
