// Ends this browser's session: deletes what the user left in its storage, and opens the sign-in page.

import { useEffect } from "react";
import { routePath, withBase } from "../lib/basePath";
import type { Me } from "./types";

/** The user whose data the storage has. */
const OWNER_KEY = "reelmesh-user";

/** Other applications can share the origin, so only these keys are deleted. `tus::` has unfinished uploads. */
const OWN_KEYS = /^(reelmesh-|tus::|author$)/;
/** The device's preferences, guests' data, and queued comments, which only their author sees and can discard. */
const KEPT_KEYS = /^reelmesh-(theme|nearest|nle|import|single-keys|tile-size|columns|review:.*|outbox:.*)$/;

/** The user of this page, once it is known. */
let user: string | null = null;
let holds = 0;
let isLeaving = false;

function clearStorage() {
  try {
    for (const storage of [localStorage, sessionStorage]) {
      const keys = Object.keys(storage).filter((key) => OWN_KEYS.test(key) && !KEPT_KEYS.test(key));
      for (const key of keys) storage.removeItem(key);
    }
  } catch {
    // The browser blocks storage.
  }
}

/** Deletes the data of a previous user, whose session expired while no page was open. */
export function claimStorage({ person }: Me) {
  if (!person || isLeaving) return;
  try {
    if ((localStorage.getItem(OWNER_KEY) ?? person.id) !== person.id) clearStorage();
    localStorage.setItem(OWNER_KEY, person.id);
    user ??= person.id;
  } catch {
    // The browser blocks storage.
  }
}

function leave(url: string) {
  if (isLeaving) return;
  isLeaving = true;
  document.body.hidden = true;
  // An upload can't continue, so it must not keep the page open.
  addEventListener("beforeunload", (event) => event.stopImmediatePropagation(), { capture: true });
  location.replace(url);
}

export function leaveSession(query = "") {
  clearStorage();
  // The page can still save a draft until it is unloaded.
  addEventListener("pagehide", clearStorage);
  leave(withBase(`/api/v1/sign-in${query}`));
}

/** Opens the sign-in page if the page's own node no longer accepts the session. */
export async function checkSession() {
  if (holds > 0) return;
  const response = await fetch(withBase("/api/v1/me"), { cache: "no-store" }).catch(() => null);
  if (response?.status === 401 && holds === 0)
    leaveSession(`?ended=true&next=${encodeURIComponent(routePath() + location.search)}`);
}

/** Keeps the page open for a dialog that revokes the session itself, such as by changing the password. */
export function useSessionHold() {
  useEffect(() => {
    holds += 1;
    return () => {
      holds -= 1;
    };
  }, []);
}

/** Another tab may have signed out, while this one was hidden or in the back-forward cache. */
function reloadIfReplaced() {
  if (user !== null && localStorage.getItem(OWNER_KEY) !== user) leave(location.pathname + location.search);
}

globalThis.addEventListener?.("storage", ({ key }) => key === OWNER_KEY && reloadIfReplaced());
globalThis.addEventListener?.("pageshow", ({ persisted }) => persisted && reloadIfReplaced());
