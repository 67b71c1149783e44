// Streams one source video into an element, and follows changes to its stream and its LUT.
// A still is loaded as an image instead.

import { QueryObserver, type QueryClient } from "@tanstack/react-query";
import type Hls from "hls.js";
import { hasRole } from "../../../access/projectRole";
import { at } from "../../../api/endpoint";
import type { Me, StringoutSource, Video } from "../../../api/types";
import { videoQuery } from "../../../library/useVideo";
import { largeImage } from "../../../playback/still/image";
import { GrantRenewal, requestGrant } from "../../../playback/streaming/grant";
import { needsReload, sourceOf, type StreamSource } from "../../../playback/streaming/source";
import { PROBLEMS } from "../../../playback/strings";
import { fetchLut } from "../../luts/api";
import { tableOfLook } from "../../luts/load";
import { recall } from "../../luts/preferences";
import { footageOf, shownWith } from "../../luts/selection";
import type { Table } from "../../luts/table";

/** In bit/s. All feeds share the estimate, so that the quality doesn't drop at each cut. */
let bandwidth = 8_000_000;
/** Stills are reduced to this width and height, because every deck can hold one. */
const STILL_MAX_PX = 1920;

export class Feed {
  /** `undefined` while loading, and `null` if the video can't be played yet. */
  stream: StreamSource | null | undefined;
  /** The image of a still, once it is loaded. */
  still: HTMLCanvasElement | null = null;
  lut: Table | "loading" | "failed" | null = null;
  /** Where to start loading, in seconds. */
  position = 0;
  /** Changes whenever the element gets a stream; `null` while it has none. */
  attachment: object | null = null;
  problem: string | null = null;
  isRendering = false;
  private lutName: string | null = null;
  private stillUrl: string | null = null;
  private hls: Hls | null = null;
  private stopped = new AbortController();
  private readonly unsubscribe: () => void;

  constructor(
    readonly video: string,
    /** The position of the audio rendition in the playlist. */
    readonly audio: number,
    private readonly element: HTMLVideoElement,
    private readonly client: QueryClient,
    private readonly onChange: () => void,
  ) {
    const observer = new QueryObserver(client, videoQuery(video));
    const update = () => {
      const { data, error } = observer.getCurrentResult();
      if (data) this.follow(data);
      else this.problem = error?.message ?? null;
      onChange();
    };
    this.unsubscribe = observer.subscribe(update);
    update();
  }

  /** Whether it has an item's video and audio. Switching the audio instead would flush the buffer at a cut. */
  plays(source: StringoutSource | null): boolean {
    return this.video === source?.video_id && this.audio === (source.audio_rendition ?? 0);
  }

  limitBuffer(seconds: number): void {
    if (this.hls) this.hls.config.maxBufferLength = seconds;
  }

  close(): void {
    this.unsubscribe();
    this.detach();
  }

  private follow(video: Video): void {
    void this.loadLut(video);
    if (video.is_still) {
      this.loadStill(video).catch(() => this.report(PROBLEMS.network));
      return;
    }
    const stream = sourceOf(video);
    if (this.stream !== undefined && !needsReload(this.stream, stream)) return;
    this.stream = stream;
    this.detach();
    if (stream) this.attach(stream).catch(() => this.report(PROBLEMS.network));
  }

  private async loadStill(video: Video): Promise<void> {
    const url = largeImage(video.thumbnails)?.webp_url ?? null;
    this.stream = url === null ? null : undefined;
    if (url === null || url === this.stillUrl) return;
    this.stillUrl = url;
    const image = new Image();
    image.crossOrigin = "anonymous";
    image.src = at(url);
    await image.decode();
    if (url !== this.stillUrl) return;
    const scale = Math.min(1, STILL_MAX_PX / Math.max(image.width, image.height));
    const canvas = document.createElement("canvas");
    [canvas.width, canvas.height] = [Math.ceil(image.width * scale), Math.ceil(image.height * scale)];
    canvas.getContext("2d")?.drawImage(image, 0, 0, canvas.width, canvas.height);
    this.still = canvas;
    this.report(null);
  }

  private async loadLut(video: Video): Promise<void> {
    const footage = footageOf(video);
    const isEditor = hasRole(this.client.getQueryData<Me>(["me"]), "editor", video.project);
    const shown = footage && shownWith(footage, isEditor ? null : recall(video.id, video.look));
    const name = shown?.isOn ? shown.look : null;
    if (name === this.lutName) return;
    this.lutName = name;
    this.lut = name === null ? null : "loading";
    if (name === null) return;
    const lut = await tableOfLook(name, fetchLut).catch(() => "failed" as const);
    if (name === this.lutName) this.lut = lut;
    this.onChange();
  }

  private async attach(stream: StreamSource): Promise<void> {
    const { element } = this;
    const { signal } = this.stopped;
    const [{ Hls, createHls }, { OnDemand }, grant] = await Promise.all([
      import("../../../playback/streaming/createHls"),
      import("../../../playback/streaming/onDemand"),
      stream.privateId === null ? null : requestGrant(stream.privateId),
    ]);
    if (signal.aborted) return;
    const renewal = grant && new GrantRenewal(this.video, grant);
    signal.addEventListener("abort", () => renewal?.stop());
    const signed = (url: string) => renewal?.url(url) ?? url;
    const onProblem = (problem: string | null) => this.report(problem);
    if (Hls.isSupported()) {
      const hls = createHls(
        element,
        { ...stream, signed, onProblem },
        {
          startPosition: this.position,
          abrEwmaDefaultEstimate: bandwidth,
          testBandwidth: false,
          // Leaves the limit to `limitBuffer`.
          maxBufferSize: 0,
          backBufferLength: 20,
          // CMAF needs no transmuxing.
          enableWorker: false,
        },
      );
      this.hls = hls;
      new OnDemand(hls, element, {
        onFailure: onProblem,
        onRendering: (isRendering) => {
          this.isRendering = isRendering;
        },
      });
      hls.on(Hls.Events.FRAG_BUFFERED, () => {
        bandwidth = hls.bandwidthEstimate;
      });
      hls.on(Hls.Events.AUDIO_TRACKS_UPDATED, (_event, { audioTracks }) => {
        if (this.audio > 0 && this.audio < audioTracks.length) hls.audioTrack = this.audio;
      });
      // Error recovery attaches the element again.
      hls.on(Hls.Events.MEDIA_ATTACHED, () => this.onAttached());
      hls.loadSource(signed(stream.url));
      hls.attachMedia(element);
    } else if (element.canPlayType("application/vnd.apple.mpegurl")) {
      const load = () => {
        element.src = at(signed(stream.url));
        this.onAttached();
      };
      if (renewal) renewal.onRenew = load;
      element.addEventListener("error", () => onProblem(PROBLEMS.network), { signal });
      load();
    } else onProblem(PROBLEMS.noHls);
  }

  private onAttached(): void {
    this.attachment = {};
    this.report(null);
  }

  private report(problem: string | null): void {
    this.problem = problem;
    this.onChange();
  }

  private detach(): void {
    this.stopped.abort();
    this.stopped = new AbortController();
    this.hls?.destroy();
    this.hls = null;
    this.attachment = null;
    this.element.removeAttribute("src");
    this.element.load();
  }
}
