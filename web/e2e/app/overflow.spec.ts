// Checks every page and dialog for overflowing or clipped text. The fixtures also check the focus of each dialog.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { runnerImport } from "vite";
import { expect, poll, test } from "../support/fixtures.mjs";
import { SPACED, UNBROKEN, USER_TEXT } from "../support/long-names.mjs";
import { findOverflow } from "../support/overflow.mjs";
import { NODE_NAME } from "../support/seeds.mjs";
import { IS_SHORT } from "../support/size.mjs";
import { button, dropFiles, navigate, nextPaint, press, selectVideos } from "../support/ui.mjs";

test.use({ seed: "longNames" });

const SOURCE = join(import.meta.dirname, "../../src");
const FILES = readdirSync(SOURCE, { recursive: true }).filter((file) => !file.includes(".test."));
const read = (file) => readFileSync(join(SOURCE, file), "utf8");

const OPENED_ELSEWHERE = [
  // These need the seed `recordings`: see `editing/audio-sync.spec.ts`.
  "ListenDialog",
  "RecordingDialog",
  // The only node can't be removed: see `cluster/nodes.spec.ts`.
  "NodeActions",
  // The recovery codes and the reset need an enrolled user: see `access/totp.spec.ts`.
  "TwoFactor",
  "UsersPage",
];

/** The name of a file, once for each dialog that it renders. */
const DIALOGS = FILES.filter((file) => /^(?!ui\/).*\.tsx$/.test(file)).flatMap((file) =>
  (read(file).match(/<(Dialog|FormDialog|dialog)\b/g) ?? []).map(() => /(\w+)\.tsx/.exec(file)[1]),
);

/** The paths and patterns in the routes. A path that ends in a slash is a prefix. */
const ROUTES = Array.from(read("app/routes.tsx").matchAll(/"(\/[^"]*)"|\/(\^.*\$)\//g), ([, path, pattern]) =>
  RegExp(pattern ?? `^${path}${/.\/$/.test(path) ? "" : "$"}`),
);

const FAULTS = {
  "overflows its box": `<p style="width: 20px">Unbroken</p>`,
  "is outside the window": `<p style="position: fixed; left: -9px">Label</p>`,
  "scrolls sideways": `<p style="width: 20px; overflow: auto">Unbroken</p>`,
  overlaps: `<p>One</p><p style="margin-top: -1.5em">Two</p>`,
  "has no tooltip": `<p class="row-title" style="width: 20px">Harbour</p>`,
  "is clipped": [
    `<div style="height: 9px; overflow: hidden"><p>Label</p></div>`,
    `<p class="row-title" style="width: 20px" title="Label">Label</p>`,
    `<h1 class="row-title" style="width: 20px" title="Harbour">Harbour</h1>`,
    `<input style="width: 20px" placeholder="Label">`,
  ],
};

/** Shows HTML in a dialog, and returns the problems in it. */
async function plant(page, html) {
  const dialog = await page.evaluateHandle((html) => {
    const dialog = document.body.appendChild(document.createElement("dialog"));
    // The content security policy blocks style attributes.
    dialog.innerHTML = html.replaceAll("style=", "data-style=").replace("<input", "<input readonly");
    for (const each of dialog.querySelectorAll("[data-style]")) each.style.cssText = each.dataset.style;
    dialog.showModal();
    return dialog;
  }, html);
  const problems = await page.evaluate(findOverflow, USER_TEXT);
  await dialog.evaluate((it) => it.remove());
  return problems.join();
}

/** Visits screens, and records what it has seen and found. */
function tourOf(page) {
  const [paths, dialogs, problems, loading] = [[], [...OPENED_ELSEWHERE], new Map(), new Set()];
  page.on(
    "request",
    (request) => /\/api\/v1\/(?!events)|\/assets\//.test(request.url()) && loading.add(request),
  );
  for (const event of ["requestfinished", "requestfailed"])
    page.on(event, (request) => loading.delete(request));
  const resize = (width) => page.setViewportSize({ width, height: 900 });
  const settle = () => poll(() => nextPaint(page).then(() => loading.size), "pending requests").toBe(0);

  async function check(name, widths = IS_SHORT ? [1280, 390] : [1280, 1440, 390]) {
    const dialogCount = await page.locator("dialog[open]").count();
    for (const width of new Set([page.viewportSize().width, ...widths])) {
      await resize(width);
      await settle();
      expect(await page.locator("dialog[open]").count(), `${name} stays open`).toBe(dialogCount);
      for (const problem of await page.evaluate(findOverflow, USER_TEXT))
        if (!problems.has(problem)) problems.set(problem, `${name} at ${width} px: ${problem}`);
    }
  }

  /** Checks a page once it shows `selector`. */
  async function visit(path, selector = "main h1") {
    // The guest UI is another app.
    await (/^\/(r|upload)\/./.test(path) || paths.length === 0 ? page.goto(path) : navigate(page, path));
    await expect(page.locator(selector).first(), path).toBeVisible();
    paths.push(path.split("?")[0]);
    await check(path);
  }

  async function otherTabs(name) {
    for (const tab of (await page.getByRole("tab").all()).slice(1)) {
      await tab.click();
      await check(`${name}, ${await tab.textContent()}`);
    }
  }

  /** A step is a function, or the name of a button or menu item in the topmost dialog or the page. */
  async function act(...steps) {
    if (page.viewportSize().width === 390) await resize(1440).then(settle);
    for (const step of steps) {
      const scope = page.locator("body:not(:has(dialog[open])), dialog[open]").last();
      if (typeof step === "function") await step();
      else
        await button(scope, step)
          .or(scope.getByRole("menuitem", { name: step }))
          .last()
          .click();
    }
  }

  /** Opens and checks a dialog of `file`. It stays open. No dialog is wider at 1440 than at 1280 px. */
  async function open(file, ...steps) {
    await act(...steps);
    await expect(page.locator("dialog[open]").last(), file).toBeVisible();
    dialogs.push(file);
    const { width } = page.viewportSize();
    await check(file, [390]);
    await resize(width);
  }

  async function dialog(file, ...steps) {
    await open(file, ...steps);
    await press(page, "Escape");
  }
  return { paths, dialogs, problems, check, otherTabs, visit, act, open, dialog };
}

for (const locale of ["en", "de", "fr"])
  test.describe(() => {
    test.use({ locale });
    test(
      `no text overflows in the language "${locale}"`,
      { tag: "@long" },
      async ({ page, node, api, videos, errors }) => {
        test.slow();
        // Closed links, a draining node, a failed sign-out, and a job from before the node started.
        errors.allow(/4\d\d .*\/r\/|422 .*\/(uploads|video)$|503 .*\/session|404 .*\/log/);
        const T = (await runnerImport(join(SOURCE, "../e2e/support/texts.mjs"))).module[locale];
        const { paths, dialogs, problems, check, otherTabs, visit, act, open, dialog } = tourOf(page);
        const { card, bin, project, stringout, links, still, audio, pdf } = node.seed.named;
        const key = (name) => () => press(page, name);
        const click = (selector) => () => page.locator(selector).first().click();
        const fill = (selector, text) => () => page.locator(selector).first().fill(text);
        const [submit, rowMenu] = [click("dialog [type=submit]"), click("td [aria-haspopup=menu]")];
        const field = UNBROKEN.slice(0, 32);
        await visit("/", "a.card");
        for (const [problem, examples] of Object.entries(FAULTS))
          for (const html of [examples].flat()) expect(await plant(page, html), html).toContain(problem);
        expect(
          await plant(page, `<p class="row-title" style="width: 20px" title="Harbour">Harbour</p>`),
        ).toBe("");

        await dialog("Palette", key("Control+k"), fill("[role=combobox]", "harbour"));
        await dialog("DestinationDialog", () => dropFiles(page, [[`${UNBROKEN}.mov`, "video"]]));
        await dialog("FilterMenu", T.FILTERS.label, `${T.FILTERS.dates}…`);
        await dialog("FieldFilterDialog", T.FILTERS.label, T.FILTERS.field, `${field}…`);
        await page.setViewportSize({ width: 1000, height: 900 });
        await open("SidebarDialog", T.LIBRARY.browse);
        await dialog("BinMenu", T.BINS.actions(UNBROKEN), T.BINS.move);
        await press(page, "Escape");
        await page.setViewportSize({ width: 1440, height: 900 });
        await visit(`/?card=${card}&folder=${UNBROKEN}`, ".folder-tiles");
        const main = await api.get(`/videos/${videos.main.id}`);
        const { ancestors } = await api.post(`/projects/${main.project}/folders`, {
          path: `${UNBROKEN}/${SPACED}`,
        });
        await visit(`/?project=${main.project}&in_folder=${ancestors.at(-1)}`, ".folder-tiles");
        await page.setViewportSize({ width: 1000, height: 900 });
        await act(T.LIBRARY.browse);
        const folderMenu = T.FOLDERS.actions(`${UNBROKEN}/${SPACED}`);
        await dialog("MoveToFolder", folderMenu, T.BINS.move);
        await dialog("FolderTree", folderMenu, T.BINS.delete);
        await press(page, "Escape");
        await page.setViewportSize({ width: 1440, height: 900 });
        await visit(`/?q=harbour&tag=${SPACED.slice(0, 40)}&field=${field}=${UNBROKEN}`, "a.card");
        await visit(`/?bin=${bin}&view=list`, "a.row");
        await act(T.LIST.chooseColumns, () => page.getByRole("menuitemcheckbox", { name: field }).click());
        await check("columns");
        await press(page, "Escape");
        const contextMenu = () => page.locator("a.row").first().click({ button: "right" });
        await dialog("ContextMenu", contextMenu, T.SELECTION.rename);
        await selectVideos(page, 0, 1);
        await check("selection");
        await dialog("LabelDialog", contextMenu, T.SELECTION.tags);
        await dialog("BulkFieldsDialog", contextMenu, T.FIELDS.edit);
        await dialog("useMove", contextMenu, T.SELECTION.project, UNBROKEN);
        await dialog("TransferDialog", contextMenu, T.STORAGE.kinds.originals, T.STORAGE.titles.archive);
        await dialog("VerifyDialog", contextMenu, T.STORAGE.kinds.originals, T.STORAGE.titles.verify);

        for (const id of [audio, still, videos.sameCamera.id, videos.second.id, videos.failed.id])
          await visit(`/videos/${id}`, "[role=tab]");
        await visit(`/videos/${pdf}`, ".document-file");
        await visit(`/videos/${videos.main.id}`, ".thread");
        await otherTabs("video");
        await dialog("ChoiceDialog", T.AUDIO_CHOICE.change);
        await act(click("#tab-subclips"));
        await dialog("RenderSubclipDialog", click(".clip-actions > button"), () =>
          page.locator("dialog select").waitFor(),
        );
        await act(click("#tab-transcript"));
        await dialog("Speech", T.TRANSCRIPT.more, T.TRANSCRIPT.transcribe);
        await dialog("ReplaceDialog", T.TRANSCRIPT.more, T.TRANSCRIPT.findAndReplace);
        await dialog("LanguageDialog", T.TRANSCRIPT.more, T.TRANSCRIPT.setLanguage);
        await dialog("Tab", T.TRANSCRIPT.more, T.TRANSCRIPT.remove);
        await dialog("KeySheet", key("?"));
        await dialog("ExportDialog", T.SUBCLIPS.export);
        await dialog("AddDialog", key("Shift+R"));
        await act(T.VIDEO.proxies, () => page.locator(".proxy").first().waitFor());
        await check("proxies");
        await dialog("RelinkReport", RegExp(T.PROXIES.reportLabel(".+")), () =>
          page.locator("dialog .report").waitFor(),
        );
        await press(page, "Escape");
        await open("ShareDialog", T.LINKS.share, T.LINKS.guests);
        await dialog("CreatedLink", submit, () =>
          page.locator("dialog [type=submit]").waitFor({ state: "detached" }),
        );
        await visit(`/videos/${videos.main.id}/notes`);

        await visit("/stringouts");
        await dialog("StringoutsPage", T.STRINGOUTS.new);
        await visit(`/stringouts/${stringout}`, "[role=tab]");
        await otherTabs("string-out");
        // The dialog would close when the render is complete.
        await api.post(`/nodes/${NODE_NAME}/drain`, { draining: true });
        await dialog("RenderDialog", T.VIDEO.more, T.STRINGOUTS.saveAsVideo);
        await dialog("StringoutExportDialog", T.SUBCLIPS.export);
        await dialog("FormatDialog", T.VIDEO.more, T.STRINGOUTS.format);
        await dialog("Bar", T.VIDEO.more, T.STRINGOUTS.trash);
        await visit("/import");
        const range = "01:00:01:00 01:00:02:00 ";
        const edl = `TITLE: ${SPACED}\n001 AX V C ${range}${range}\n* FROM CLIP NAME: ${UNBROKEN}_final_grade_v12.mov\n`;
        await dropFiles(page, [[`${UNBROKEN}.edl`, edl]]);
        await dialog("SaveDialog", T.IMPORT.save);
        await dialog("RenderFilesDialog", T.IMPORT.render, () => page.locator("dialog select").waitFor());
        await dialog("PullDialog", T.PULL.open, () => page.locator("dialog .data-table").waitFor());
        await check("imported timeline");

        for (const path of ["/subclips", "/inbox", "/sound", "/branding", "/history"]) await visit(path);
        await dialog("Verification", T.ACTIVITY.verifyLog);
        await visit("/jobs?state=done", ".work-row");
        await dialog("JobLog", click(".work-row [aria-expanded]"), click(".job [aria-haspopup]"), T.JOBS.log);
        await page.setViewportSize({ width: 390, height: 900 });
        await page.locator(".topbar nav button").click();
        await check("navigation menu", []);
        await press(page, "Escape");
        await visit("/nodes", ".node");
        await dialog("PoolActions", T.POOLS.limitsTitle("harbour-festival-opening-night"));
        await api.post("/storage/policies", { name: UNBROKEN, archive: "nas", unused_for_ms: 9e9 });
        await visit("/nodes/storage");
        await dialog("PolicyDialog", T.POLICIES.add);
        await visit("/trash");
        await dialog("PurgeDialog", T.TRASH.emptyTrash);
        await visit("/links");
        await dialog("LinkTable", rowMenu, T.REVIEW_LINKS.edit);
        await visit("/upload-links");
        await dialog("UploadLinkDialog", T.UPLOAD_LINKS.create);
        await visit("/rules");
        await dialog("RuleDialog", T.PROXY_RULES.add);
        await visit("/people");
        await dialog("Groups", T.GROUPS.add);
        await open("Invite", T.USERS.invite, fill("dialog [name=name]", `${UNBROKEN}@studio.example`));
        await dialog("Invite", submit, () =>
          page.locator("dialog [type=submit]").waitFor({ state: "detached" }),
        );
        await visit("/projects");
        await dialog("NewProject", T.PROJECTS.add);
        await visit(`/projects?project=${project}`, ".settings-fields");
        await dialog("ProjectMembers", T.PROJECTS.addMember);
        await dialog("Sealing", T.SEALING.seal);
        await dialog(
          "ProjectSettings",
          fill("[type=date]", "2099-12-31"),
          click(".settings-fields [type=submit]"),
        );

        // The node never sees this webhook, so it sends nothing.
        const webhook = {
          id: "1",
          url: `https://${UNBROKEN}.example`,
          kinds: [],
          format: "standard",
          off: null,
        };
        await page.route("**/api/v1/webhooks{,/1/*}", (route) => {
          const items = route.request().url().endsWith("deliveries") ? [] : [webhook];
          return route.fulfill({ json: { items, webhook, secret: UNBROKEN } });
        });
        await visit("/webhooks");
        await dialog("Deliveries", rowMenu, T.WEBHOOKS.deliveries);
        await dialog("WebhooksPage", rowMenu, T.WEBHOOKS.newSecret);
        await dialog("WebhooksPage", T.WEBHOOKS.add);
        await visit("/account");
        await dialog("AccountPage", T.ACCOUNT.password);
        await dialog("TwoFactor", T.TWO_FACTOR.setUp);
        await navigate(page, `/videos/${videos.main.id}`);
        await page.locator(".thread").first().waitFor();
        await dialog("DropDialog", () => dropFiles(page, [[`${UNBROKEN}.mov`, "video"]]));
        await visit("/upload", ".upload-row");
        await visit("/nowhere");
        const json = { code: "not_leader", detail: "This node is disconnected." };
        await page.route("**/api/v1/session", (route) => route.fulfill({ status: 503, json }));
        await open("AccountMenu", click(".topbar-account > button"), T.ACCOUNT.signOut);

        await page.goto("about:blank");
        await page.context().clearCookies();
        for (const { url } of Object.values(links).reverse()) await visit(new URL(url).pathname, "h1");
        await dialog("name", click(".verdict-approved"));

        expect(
          ROUTES.filter((route) => !paths.some((path) => route.test(path))),
          "routes to visit",
        ).toEqual([]);
        expect(dialogs.sort(), "dialogs to open").toEqual(DIALOGS.toSorted());
        expect([...problems.values()]).toEqual([]);
      },
    );
  });
