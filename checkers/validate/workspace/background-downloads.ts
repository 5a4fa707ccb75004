// Downloads schemas in the background, so that a slow server delays no diagnostic in the editor. A
// download continues when the check that started it is canceled.
import { systemClock, type Clock } from '../../../runtime/clock.js';
import { download } from '../../../runtime/net/download.js';
import { DownloadPendingError, isOutage } from '../download-cache.js';

/** After this time, a check that needs the URL starts another download. */
const maxResultAgeMs = 60_000;

interface Result {
  /** A promise that is already fulfilled or rejected. */
  readonly body: Promise<Buffer>;
  readonly isOutage: boolean;
  readonly endedAtMs: number;
}

export class BackgroundDownloads {
  readonly #onResult: () => void;
  readonly #clock: Clock;
  readonly #controller = new AbortController();
  readonly #running = new Set<string>();
  readonly #results = new Map<string, Result>();

  /** @param onResult Called when `get` has a new result for a URL. */
  constructor(onResult: () => void, clock = systemClock) {
    this.#onResult = onResult;
    this.#clock = clock;
  }

  /** Never waits. It rejects with DownloadPendingError if there is no result yet. */
  get(url: string): Promise<Buffer> {
    const last = this.#results.get(url);
    if (last !== undefined && this.#clock.monotonic() - last.endedAtMs < maxResultAgeMs)
      return last.body;
    if (!this.#running.has(url)) void this.#download(url);
    // During a retry, the last failure is returned again, so that the editor shows it only once.
    return last?.isOutage === true ? last.body : Promise.reject(new DownloadPendingError());
  }

  stop(): void {
    this.#controller.abort();
  }

  async #download(url: string): Promise<void> {
    const { signal } = this.#controller;
    const wasOutage = this.#results.get(url)?.isOutage === true;
    this.#running.add(url);
    const body = download(url, { signal, timer: this.#clock });
    const isDown = await body.then(() => false, isOutage);
    this.#running.delete(url);
    this.#results.set(url, { body, isOutage: isDown, endedAtMs: this.#clock.monotonic() });
    if (!signal.aborted && !(wasOutage && isDown)) this.#onResult();
  }
}
