// People who sign in at a node.

import assert from "node:assert/strict";

/** The secret in the cookie by which `answer` signs a browser in. */
export const cookieOf = (answer) =>
  answer.headers
    .getSetCookie()
    .find((cookie) => cookie.startsWith("reelmesh_token="))
    .split(/[=;]/)[1];

/** Chooses a password by the link of an invitation, and returns the secret of the cookie. */
export const choosePassword = async (link, password) => {
  const { origin, pathname, searchParams } = new URL(link);
  const body = new URLSearchParams({ code: searchParams.get("code"), password, again: password });
  const answer = await fetch(`${origin}${pathname}`, { method: "POST", body, redirect: "manual" });
  assert.equal(answer.status, 303, await answer.text());
  return cookieOf(answer);
};
