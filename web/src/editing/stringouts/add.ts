// Adds footage to a string-out. The code and its dialog are loaded on first use.

import type { QueryClient } from "@tanstack/react-query";
import { loadChunk } from "../../app/chunks";
import { notify } from "../../ui/notify";
import type { Footage } from "./footage";

/** Adds to the project's current string-out. Asks for one if there is none, or if `choose` is set. */
export function addToStringout(client: QueryClient, footage: Footage, choose = false): void {
  loadChunk(() => import("./addFootage"))
    .then(({ addFootage }) => addFootage(client, footage, choose))
    .catch((error: Error) => notify(error.message, { tone: "bad" }));
}
