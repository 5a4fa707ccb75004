// One consumer's watch, which outlives the gRPC streams that carry it. It tracks the next revision
// to deliver, so it resumes on any endpoint without a gap or a duplicate.
//
// A watch resumes one revision early, at the last revision that it delivered, for two reasons:
//   - A compaction at exactly the next revision drops a delete at that revision without any error
//     (etcd-io/etcd#18089). Starting earlier makes etcd report the compaction.
//   - If the repeated revision has other events, etcd was restored and its history has diverged.
import { setMaxListeners } from 'node:events';
import { StoreError } from '../errors.ts';
import type { KeyRange, Revision, WatchBatch, WatchEvent, WatchQuery } from '../kv.ts';
import { enums, type Event, type WatchCreateRequest } from '../etcd-server/messages.ts';
import { watchEvent } from './responses.ts';
import { BatchQueue } from './batch-queue.ts';
import { errorCodeFromMessage } from './error-mapping.ts';
import { rangeEndOf } from './requests.ts';
import { RevisionSplitter } from './revision-splitter.ts';

export interface WatchOwner {
  /** The range to watch so that other keys' events show progress. */
  readonly coverage: KeyRange;
  /** Called when etcd denies `denied`. Returns true if a narrower coverage is worth a retry. */
  narrowCoverage(denied: KeyRange): boolean;
  /** Cancels the server-side watch, permanently or until `resume`. */
  release(watch: RemoteWatch): void;
  /** Recreates the server-side watch. `wasRefused` means that the server has just canceled it. */
  resume(watch: RemoteWatch, wasRefused: boolean): void;
  /** Called when the server has created the watch, with the server's current revision. */
  created(watch: RemoteWatch, revision: Revision): void;
  /** Called when etcd's history differs from what the watch has delivered. */
  diverged(): void;
}

/** Above these limits, the server-side watch is canceled until the consumer has caught up. */
const maxQueueBytes = 8 * 2 ** 20;
const maxQueueCount = 1_000;

export class RemoteWatch {
  readonly query: WatchQuery;
  readonly #owner: WatchOwner;
  readonly #queue = new BatchQueue();
  readonly #splitter = new RevisionSplitter();
  readonly #signal: AbortSignal;
  /** The first revision not yet delivered. 0 means from when the server creates the watch. */
  #next: Revision;
  #clusterId: bigint | undefined;
  #isOver = false;
  /** True while the server-side watch is canceled because the queue is full. */
  #isParked = false;
  /** The range of the server-side watch, if it is wider than the query. */
  #covered: KeyRange | undefined;
  /** The batch delivered for the revision before `#next`, if there was one. */
  #last: WatchBatch | undefined;
  /** The batch that the server must repeat first after a resumption. */
  #expected: WatchBatch | undefined;

  constructor(query: WatchQuery, signal: AbortSignal, owner: WatchOwner) {
    this.query = query;
    this.#signal = signal;
    this.#owner = owner;
    this.#next = query.startRevision ?? 0;
    setMaxListeners(0, signal); // Many watches may share one signal.
    signal.addEventListener('abort', this.#abort);
  }

  get next(): Revision {
    return this.#next;
  }

  /** The last revision that etcd has reported to this watch, or 0. */
  get delivered(): Revision {
    return this.#last?.revision ?? 0;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  get wantsProgress(): boolean {
    return this.query.progress === true;
  }

  /**
   * Builds the create request. If the server's progress responses are unreliable, a watch that
   * needs progress covers more keys than its query and takes its progress from their events.
   */
  request(hasReliableProgress: boolean): WatchCreateRequest {
    const { query } = this;
    const end = rangeEndOf(query);
    const { coverage } = this.#owner;
    const isCovering = this.wantsProgress && !hasReliableProgress && contains(coverage, query);
    this.#covered = isCovering ? coverage : undefined;
    this.#expected = this.#last;
    const isResumed = this.#clusterId !== undefined && this.#next > 1;
    const filters: number[] = [];
    if (query.noPut === true) filters.push(enums.FilterType.NOPUT);
    if (query.noDelete === true) filters.push(enums.FilterType.NODELETE);
    return {
      key: isCovering ? coverage.key : query.key,
      // etcd rejects an inverted range. The store's contract gives it progress but no events.
      range_end: isCovering ? rangeEndOf(coverage) : isInverted(query) ? new Uint8Array(0) : end,
      start_revision: isResumed ? this.#next - 1 : this.#next,
      progress_notify: true,
      filters: isCovering ? [] : filters,
      prev_kv: query.prevKv ?? false,
      watch_id: 0n,
      fragment: true,
    };
  }

  created(clusterId: bigint, revision: Revision): void {
    this.#clusterId ??= clusterId;
    if (this.#clusterId !== clusterId) {
      this.fail(new StoreError('cluster-id-mismatch'));
      return;
    }
    if (this.#next === 0) this.#next = revision + 1;
    this.#owner.created(this, revision);
  }

  received(events: readonly Event[], isFragment: boolean): void {
    const known = events.map(watchEvent).filter((event) => event !== undefined);
    let lastEmptyRevision = 0;
    for (const batch of this.#splitter.add(known, isFragment)) {
      const filtered = this.#filterBatch(batch);
      if (!this.#continuesHistory(filtered)) return;
      if (batch.revision < this.#next) continue;
      this.#next = batch.revision + 1;
      this.#last = filtered;
      if (filtered.events.length > 0) this.#queue.push(filtered);
      else lastEmptyRevision = batch.revision;
    }
    // If the newest revision had no matching event, only a progress batch can report it.
    if (lastEmptyRevision + 1 === this.#next) this.#reportProgress(lastEmptyRevision);
    if (this.#queue.count <= maxQueueCount && this.#queue.sizeBytes <= maxQueueBytes) return;
    this.#isParked = true;
    this.#owner.release(this);
  }

  /** Called when the server reports that every event up to `revision` has been sent. */
  onProgress(revision: Revision): void {
    if (this.#next === 0 || revision < this.#next) return;
    const batch = { revision, events: [] };
    if (!this.#continuesHistory(batch)) return;
    this.#next = revision + 1;
    this.#last = batch;
    this.#reportProgress(revision);
  }

  /** Called when the server cancels the watch. A compaction sets `compactRevision`. */
  canceled(compactRevision: Revision, reason: string): void {
    const code = errorCodeFromMessage(reason);
    if (compactRevision > 0) this.fail(new StoreError('compacted', { compactRevision }));
    else if (
      code === 'permission-denied' &&
      this.#covered &&
      this.#owner.narrowCoverage(this.#covered)
    )
      this.#owner.resume(this, false);
    else if (code === 'compacted' || code === 'permission-denied' || code === 'user-empty') {
      this.fail(new StoreError(code, { cause: new Error(reason) }));
    } else this.#owner.resume(this, true);
  }

  /** Called when the watch leaves its stream, or the stream fails. */
  detached(): void {
    this.#splitter.reset();
  }

  fail(error: StoreError): void {
    this.#finish(error);
  }

  async *batches(): AsyncIterable<WatchBatch> {
    try {
      for (;;) {
        if (this.#signal.aborted) return;
        const batch = await this.#queue.take();
        if (batch === undefined) return;
        this.#unpark();
        yield batch;
      }
    } finally {
      this.#finish();
    }
  }

  /** Compares the first batch after a resumption with what was delivered before it. */
  #continuesHistory(batch: WatchBatch): boolean {
    const expected = this.#expected;
    if (expected === undefined) return true;
    this.#expected = undefined;
    const repeated = batch.revision === expected.revision ? batch.events : [];
    if (isRepeatOf(expected.events, repeated)) return true;
    this.#owner.diverged();
    return false;
  }

  /** Resumes a parked watch once the consumer has caught up. */
  #unpark(): void {
    if (!this.#isParked || this.#queue.count > 0 || this.#isOver) return;
    this.#isParked = false;
    this.#owner.resume(this, false);
  }

  readonly #abort = (): void => {
    this.#finish();
  };

  #finish(error?: StoreError): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#signal.removeEventListener('abort', this.#abort);
    this.#queue.end(error);
    this.#owner.release(this);
  }

  #reportProgress(revision: Revision): void {
    if (this.wantsProgress && revision > 0) this.#queue.push({ revision, events: [] });
  }

  #filterBatch(batch: WatchBatch): WatchBatch {
    const { query } = this;
    if (!this.#covered && !isInverted(query)) return batch;
    return { ...batch, events: batch.events.filter((event) => matches(query, event)) };
  }
}

const isInverted = ({ key, end }: WatchQuery): boolean =>
  end !== undefined && end.length > 0 && !isUnbounded(end) && Buffer.compare(end, key) <= 0;

const isUnbounded = (end: Uint8Array): boolean => end.length === 1 && end[0] === 0;

function contains(outer: KeyRange, { key, end }: KeyRange): boolean {
  if (outer.end === undefined || isUnbounded(outer.end)) return true;
  const last = end === undefined || end.length === 0 ? key : end;
  if (isUnbounded(last)) return false;
  return Buffer.compare(key, outer.key) >= 0 && Buffer.compare(last, outer.end) <= 0;
}

/** A compaction at a revision can drop its deletes, so only the puts must match. */
function isRepeatOf(delivered: readonly WatchEvent[], repeated: readonly WatchEvent[]): boolean {
  if (delivered.length === 0) return repeated.length === 0;
  const puts = (events: readonly WatchEvent[]) => events.filter(({ type }) => type === 'put');
  const [before, after] = [puts(delivered), puts(repeated)];
  return (
    before.length === after.length &&
    before.every(({ kv }, index) => {
      const other = after[index]?.kv;
      if (other === undefined || Buffer.compare(kv.key, other.key) !== 0) return false;
      return Buffer.compare(kv.value, other.value) === 0;
    })
  );
}

function matches({ key, end, noPut, noDelete }: WatchQuery, { type, kv }: WatchEvent): boolean {
  if (type === 'put' ? noPut : noDelete) return false;
  const fromStart = Buffer.compare(kv.key, key);
  if (end === undefined || end.length === 0) return fromStart === 0;
  return fromStart >= 0 && (isUnbounded(end) || Buffer.compare(kv.key, end) < 0);
}
