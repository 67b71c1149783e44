// Keeps the canvas over a video in step with it: one drawing for each picture that the browser shows, and none between them.

import type { FetchLut } from "./cache";
import { tableOfLook } from "./load";
import { Painter, type Picture } from "./Painter";
import { Captions } from "./Captions";
import type { Table } from "./table";

/** Why the picture is shown without its look. */
export type Problem = "unsupported" | "lost" | "missing";

export class LookView {
  private painter: Painter | null = null;
  /** A curve or the hash of a LUT, with or without a grade. */
  private look: string | null = null;
  /** Whether the painter has the table of a look. */
  private isReady = false;
  private isCovered = false;
  private callback = 0;
  private readonly captions: Captions;
  private readonly stopped = new AbortController();

  /** `canvas` lies over the video and over the image that covers it until it starts, in the same element. */
  constructor(
    private readonly canvas: HTMLCanvasElement,
    private readonly video: HTMLVideoElement,
    texts: HTMLElement,
    private readonly fetchLut: FetchLut,
    private readonly onProblem: (problem: Problem | null) => void,
  ) {
    const { signal } = this.stopped;
    this.captions = new Captions(video, texts, signal);
    canvas.addEventListener("webglcontextlost", (event) => this.lose(event), { signal });
    canvas.addEventListener("webglcontextrestored", () => this.begin(), { signal });
    // Another film begins: its first picture is not there yet.
    video.addEventListener("emptied", () => this.isCovered || this.hide(), { signal });
    // The frame callback can run while `readyState` still says that there is no frame, and it isn't repeated.
    // Capturing draws the frame before another listener starts a queued seek, which lowers `readyState` again.
    for (const event of ["loadeddata", "seeked"])
      video.addEventListener(event, () => this.draw(), { capture: true, signal });
    canvas.parentElement?.addEventListener("load", () => this.draw(), { capture: true, signal });
    this.begin();
  }

  /** `null` shows the plain picture. */
  show(look: string | null) {
    this.look = look;
    if (look === null || !this.painter) return this.rest();
    // Until it is there, the last look stays.
    tableOfLook(look, this.fetchLut).then(
      (table) => {
        if (this.look === look && this.painter) this.use(table);
      },
      () => {
        if (this.look !== look || !this.painter) return;
        this.rest();
        this.onProblem("missing");
      },
    );
  }

  private use(table: Table) {
    this.painter?.use(table);
    this.isReady = true;
    this.onProblem(null);
    this.video.cancelVideoFrameCallback?.(this.callback);
    this.follow();
    this.draw();
  }

  /** Whether an image covers the video. It is drawn instead, since log footage is grey there too. */
  cover(isCovered: boolean) {
    this.isCovered = isCovered;
    this.draw();
  }

  private draw() {
    if (!this.painter || !this.isReady) return;
    const picture = this.picture();
    if (!picture) return;
    try {
      this.painter.draw(picture);
    } catch {
      // Films of another node, in browsers that play the stream themselves.
      return this.isCovered ? this.hide() : this.fail("unsupported");
    }
    this.canvas.hidden = false;
    this.captions.show(true);
  }

  close() {
    this.look = null;
    this.stopped.abort();
    this.video.cancelVideoFrameCallback?.(this.callback);
    this.painter?.close();
  }

  private begin() {
    this.painter = "requestVideoFrameCallback" in this.video ? Painter.on(this.canvas) : null;
    if (!this.painter) return this.fail("unsupported");
    this.onProblem(null);
    this.show(this.look);
  }

  /** Shows the plain picture. */
  private rest() {
    this.isReady = false;
    this.video.cancelVideoFrameCallback?.(this.callback);
    this.hide();
  }

  private follow() {
    this.callback = this.video.requestVideoFrameCallback(() => {
      this.follow();
      this.draw();
    });
  }

  private picture(): Picture | null {
    if (this.isCovered) {
      const poster = this.canvas.parentElement?.querySelector<HTMLImageElement>(":scope > img");
      return poster?.complete && poster.naturalWidth > 0 ? poster : null;
    }
    return this.video.readyState >= HTMLMediaElement.HAVE_CURRENT_DATA ? this.video : null;
  }

  private hide() {
    this.canvas.hidden = true;
    this.captions.show(false);
  }

  private lose(event: Event) {
    // Otherwise the browser does not give it back.
    event.preventDefault();
    this.fail("lost");
  }

  private fail(problem: Problem) {
    this.painter = null;
    this.rest();
    this.onProblem(problem);
  }
}
