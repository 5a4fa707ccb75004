// Checks documents after a pause in typing, one batch at a time.
import { setTimeout as delay } from 'node:timers/promises';

/** It may reject only if the signal is aborted. */
type Check = (uris: readonly string[], signal: AbortSignal) => Promise<void>;

export class CheckQueue {
  readonly #check: Check;
  readonly #pauseMs: number;
  #pending = new Set<string>();
  #controller = new AbortController();
  #running: Promise<void> | undefined;
  #isStopped = false;

  constructor(check: Check, pauseMs: number) {
    this.#check = check;
    this.#pauseMs = pauseMs;
  }

  /** Lets the running batch finish, so that frequent changes on the disk cannot starve it. */
  add(uris: readonly string[]): void {
    for (const uri of uris) this.#pending.add(uri);
    this.#running ??= this.#run();
  }

  /** Aborts the running batch, and repeats it after a new pause, with this document first. */
  interrupt(uri: string): void {
    this.#pending = new Set([uri, ...this.#pending]);
    if (this.#running === undefined) this.#running = this.#run();
    else this.#controller.abort();
  }

  async untilIdle(): Promise<void> {
    await this.#running;
  }

  /** Resolves when the builds have ended and their temporary files are removed. */
  stop(): Promise<void> {
    this.#isStopped = true;
    this.#controller.abort();
    return this.untilIdle();
  }

  async #run(): Promise<void> {
    do await this.#runBatch();
    while (this.#pending.size > 0 && !this.#isStopped);
    this.#running = undefined;
  }

  async #runBatch(): Promise<void> {
    if (this.#isStopped) return;
    const { signal } = (this.#controller = new AbortController());
    let batch: string[] = [];
    try {
      await delay(this.#pauseMs, undefined, { signal });
      batch = [...this.#pending];
      this.#pending.clear();
      await this.#check(batch, signal);
    } catch (error) {
      if (!signal.aborted) throw error;
      for (const uri of batch) this.#pending.add(uri);
    }
  }
}
