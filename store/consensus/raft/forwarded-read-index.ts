// The follower's side of ReadIndex. It requests the read index from the leader, with one message
// per batch of reads. Contexts increase within a process and have a random upper half, so a
// response meant for a previous run is never mistaken for a current one. See read-index.ts for the
// leader's side.

import { noMember } from './message.ts';
import type { Core } from './core.ts';

/** Reads beyond this limit are reported in `Ready.droppedReads`. */
export const maxPendingReads = 65_536;

interface Batch {
  readonly context: bigint;
  readonly ids: readonly bigint[];
}

export class ForwardedReadIndex {
  readonly #core: Core;
  #waiting: bigint[] = [];
  #inflight: Batch[] = [];
  #inflightCount = 0;
  #ticksSinceRequest = 0;
  #context: bigint;

  constructor(core: Core) {
    this.#core = core;
    this.#context = BigInt(Math.floor(core.config.random() * 2 ** 32)) << 32n;
  }

  add(id: bigint): void {
    const isFull = this.#waiting.length + this.#inflightCount >= maxPendingReads;
    if (isFull || this.#core.leader === noMember) this.#core.droppedReads.push(id);
    else this.#waiting.push(id);
  }

  flush(): void {
    if (this.#waiting.length === 0) return;
    this.#context++;
    this.#inflight.push({ context: this.#context, ids: this.#waiting });
    this.#inflightCount += this.#waiting.length;
    this.#waiting = [];
    this.#sendRequest(this.#context);
  }

  /** Retries in case a message was lost. The latest context covers all earlier batches. */
  tick(): void {
    const last = this.#inflight.at(-1);
    if (last === undefined) return;
    this.#ticksSinceRequest++;
    if (this.#ticksSinceRequest >= this.#core.config.heartbeatTicks)
      this.#sendRequest(last.context);
  }

  /**
   * An index that the leader confirmed after receiving `context` also serves all earlier batches.
   */
  handleReply(context: bigint, index: number): void {
    const last = this.#inflight.at(-1);
    if (last === undefined || context > last.context) return;
    while (this.#inflight[0] !== undefined && this.#inflight[0].context <= context) {
      for (const id of this.#inflight[0].ids) this.#core.reads.push({ id, index });
      this.#inflightCount -= this.#inflight[0].ids.length;
      this.#inflight.shift();
    }
  }

  drop(): void {
    for (const { ids } of [...this.#inflight, { ids: this.#waiting }])
      for (const id of ids) this.#core.droppedReads.push(id);
    this.#inflight = [];
    this.#inflightCount = 0;
    this.#waiting = [];
  }

  #sendRequest(context: bigint): void {
    this.#ticksSinceRequest = 0;
    this.#core.sendNow(this.#core.leader, { type: 'read-index', readContext: context });
  }
}
