// Downloads schemas in the background, so that a slow server delays no diagnostic in the editor.
//
// The first `get` of a URL starts the download and rejects at once, so the check goes on without that
// schema. When the download ends, `onResult` makes the editor check the open files again. This time,
// `get` returns the result. Canceling a check does not abort its downloads.
import { systemClock, type Clock } from '../../../runtime/time/clock.ts';
import { download } from '../../../runtime/net/download.ts';
import { DownloadPendingError, isOutage } from '../download-cache.ts';

/** A result that is older than this is downloaded again at the next `get` of its URL. */
const maxResultAgeMs = 60_000;

interface Result {
  /** A promise that is already fulfilled or rejected. */
  readonly body: Promise<Buffer>;
  /** Whether the server was unavailable, as opposed to answering that it has no such file. */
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

  /** Returns a recent result, or else starts a download and rejects without waiting for it. */
  get(url: string): Promise<Buffer> {
    const last = this.#results.get(url);
    if (last !== undefined && this.#clock.monotonic() - last.endedAtMs < maxResultAgeMs)
      return last.body;
    if (!this.#running.has(url)) void this.#download(url);
    // During the retry after an outage, the last failure is returned again. Otherwise the editor's
    // message would alternate between "pending" and the failure.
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
    // An outage that continues changes no diagnostic, so the files need no new check.
    const isStillDown = wasOutage && isDown;
    if (!signal.aborted && !isStillDown) this.#onResult();
  }
}
