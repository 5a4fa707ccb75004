// Writes objects with optimistic concurrency. The caller supplies a function of the current object,
// which is rerun under a lock (key-locks.ts) after a lost race. Preconditions and allocations such
// as IPs and ports are part of the same transaction, so two objects never hold the same one.
import { alreadyExists, tooManyRequests } from '../apimachinery/api-error.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { isFromLongAnswer } from '../apimachinery/json/large-value-marker.js';
import type { Timeline } from './revision-timeline.js';
import type { Codec } from './codec.js';
import {
  claiming,
  guardedTxn,
  lossesOf,
  type Guard,
  type GuardedWrite,
  type HeldClaim,
  type Loss,
} from './preconditions.js';
import type { Conversion } from './conversion.js';
import type { WrittenStore } from './traced-store.js';
import { largeBytes, laterTurn, shareTurn } from '../../runtime/scheduler/yield.js';
import { guarded, toApiError } from './store-errors.js';
import { encodeKey } from './store-keys.js';
import { isDated, namingKey } from './decryption-state.js';
import { Turn, WriteQueues } from './key-locks.js';
import {
  withoutWriting,
  written,
  type Outcome,
  type StoredObject,
  type Written,
} from './write-result.js';
import { doneFor, StoreError, type KeyValue, type Txn, type TxnResult } from '../../store/index.js';

export type { Outcome, StoredObject, Written } from './write-result.js';

/** Describes where and how one object is stored. */
export interface ObjectPlace {
  readonly key: string;
  readonly codec: Codec;
  /** Undefined if the codec converts to the storage version itself. */
  readonly conversion?: Conversion;
  readonly group: string;
  readonly plural: string;
  readonly kind: string;
  readonly name: string;
  readonly claims?: ((object: KubeObject) => readonly HeldClaim[]) | undefined;
  readonly ledger?: Ledger | undefined;
  /** Updates kube-apiserver's own record of the claims in the same transaction. */
  readonly mirrorClaims?: (
    before: KubeObject | undefined,
    after: KubeObject | undefined,
  ) => Promise<Guard | undefined>;
  /** The size of the object in a real cluster's etcd, for kinds that it stores as protobuf. */
  readonly protobufBytes?: ((object: KubeObject) => number) | undefined;
  /** The lock key, if writes also update a shared object. Defaults to the object's key. */
  readonly line?: string | undefined;
}

/**
 * Returns the quota usage update to commit with a change. `after` is undefined for a deletion, and
 * `guards` are the write's existing preconditions.
 */
export type Ledger = (
  before: KubeObject | undefined,
  after: KubeObject | undefined,
  guards: readonly Guard[],
) => Guard | undefined | Promise<Guard | undefined>;

/** Attaches preconditions to an outcome. */
export const guardedBy = (guards: readonly Guard[], outcome: Outcome): Outcome => ({
  ...outcome,
  guards,
});

/** `attempt` counts from 0, and increases after a conflict on the object or a precondition. */
export type ChangeFunction = (
  current: StoredObject | undefined,
  attempt: number,
) => Promise<Outcome> | Outcome;

export interface WriteOptions {
  readonly dryRun: boolean;
  /** Skips the object's lock, because the caller holds it or would fail after waiting anyway. */
  readonly isInTurn?: boolean | undefined;
  /** The request ID, for tracing. */
  readonly request?: string | undefined;
  /** The user who makes the write. */
  readonly user?: string | undefined;
}

/** The watch caches. A retry waits until they reflect the write that caused the conflict. */
export interface Followers {
  reached(revision: number): Promise<void>;
}

interface AskedWrite {
  readonly place: ObjectPlace;
  readonly change: ChangeFunction;
  readonly options: WriteOptions;
}

/** Each conflict means that another write succeeded. kube-apiserver retries until the timeout. */
const attemptsMax = 10_000;
const noValue = new Uint8Array();
/** etcd's default limit of a request, which is what a real cluster's objects must fit in. */
export const objectBytesMax = 1.5 * 2 ** 20;

export class ObjectStore {
  private readonly store: WrittenStore;
  private readonly followers: Followers;
  private readonly timeline: Timeline | undefined;
  private readonly queues = new WriteQueues();

  constructor(store: WrittenStore, followers: Followers, timeline?: Timeline) {
    this.store = store;
    this.followers = followers;
    this.timeline = timeline;
  }

  async read(place: ObjectPlace): Promise<StoredObject | undefined> {
    return (await this.look(place)).found;
  }

  /**
   * Throws 409 if the object exists. `make` is rerun only after a precondition or allocation fails.
   */
  async create(
    place: ObjectPlace,
    make: (attempt: number) => Promise<GuardedWrite> | GuardedWrite,
    options: WriteOptions,
  ): Promise<Written> {
    const change: ChangeFunction = async (current, attempt) => {
      if (current !== undefined) throw alreadyExists(place, place.name);
      return { type: 'put', ...(await make(attempt)) };
    };
    const asked = { place, change, options: { ...options, isInTurn: true } };
    return this.inTurn((turn) => this.write(asked, turn, undefined));
  }

  async update(
    place: ObjectPlace,
    change: ChangeFunction,
    options: WriteOptions,
  ): Promise<Written> {
    return this.inTurn(async (turn) => {
      if (options.isInTurn !== true && !options.dryRun) await turn.comeAfter(lineOf(place));
      return this.write({ place, change, options }, turn, await this.read(place));
    });
  }

  /** Runs `work` with a lock handle, also for callers that do their own read-modify-write. */
  async inTurn<T>(work: (turn: Turn) => Promise<T>): Promise<T> {
    const turn = new Turn(this.queues);
    try {
      return await work(turn);
    } finally {
      turn.end();
    }
  }

  private async write(
    asked: AskedWrite,
    turn: Turn,
    first: StoredObject | undefined,
  ): Promise<Written> {
    const { place, change, options } = asked;
    let current = first;
    let timesLost = 0;
    let renewed: Outcome | undefined;
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      const outcome = renewed ?? settled(place, current, await change(current, attempt));
      if (outcome.type === 'unchanged' || options.dryRun) {
        if (current === undefined) await this.refuseExisting(place);
        return withoutWriting(place, current, outcome);
      }
      const value = valueOf(place, outcome);
      const stored = value instanceof Promise ? await value : value;
      const after = outcome.type === 'put' ? outcome.object : undefined;
      const entered = place.ledger?.(current?.object, after, outcome.guards ?? []);
      const also = entered instanceof Promise ? await entered : entered;
      // Queue behind waiting writers, or a fast writer that wins every race would starve them.
      if (also?.line !== undefined && turn.isBehindOthers(also.line)) {
        const now = await this.afterOthers(place, turn, also.line);
        const dated = (outcome.guards ?? []).filter((guard) => guard.renew !== undefined);
        renewed =
          now?.revision === current?.revision ? await renew(outcome, dated, also) : undefined;
        current = now;
        continue;
      }
      const mirrored = place.mirrorClaims && (await place.mirrorClaims(current?.object, after));
      const write = planWrite(place, current, outcome, stored, [also, mirrored]);
      const result = await guarded(this.store.txn(toldBy(options.request, write.txn)));
      if (result.succeeded) {
        if (options.user !== undefined) this.timeline?.written(result.revision, options.user);
        const { revision } = result;
        const made = place.conversion === undefined ? write : await asRead(place, write, revision);
        return written(place, current, made, revision);
      }
      const losses = lossesOf(write.guards, result);
      if (losses.length > 0) {
        timesLost += 1;
        refuseLost(losses, timesLost);
      }
      const now = await this.nextTry(asked, turn, result, losses);
      const lost = losses.map(({ guard }) => guard);
      renewed = now?.revision === current?.revision ? await renew(outcome, lost, also) : undefined;
      current = now;
    }
    throw tooManyRequests(`too many concurrent writes to ${place.plural} "${place.name}"`, 1);
  }

  /** Acquires the lock on the conflicting key, and returns the current object. */
  private async nextTry(
    { place, options }: AskedWrite,
    turn: Turn,
    result: TxnResult,
    losses: readonly Loss[],
  ): Promise<StoredObject | undefined> {
    const lost = losses[0]?.lost[0];
    const hasWaited =
      lost === undefined
        ? options.isInTurn !== true && (await turn.take(lineOf(place)))
        : await turn.take('key' in lost ? lost.key : lost.below);
    const { found, revision } = hasWaited
      ? await this.look(place)
      : { found: await toStored(place, rangeOf(result, 0)), revision: result.revision };
    if (lost !== undefined) await this.followers.reached(revision);
    return found;
  }

  /** Acquires the lock, waits for the caches to catch up, and returns the current object. */
  private async afterOthers(
    place: ObjectPlace,
    turn: Turn,
    line: string,
  ): Promise<StoredObject | undefined> {
    await turn.take(line);
    const { found, revision } = await this.look(place);
    await this.followers.reached(revision);
    return found;
  }

  private async look(
    place: ObjectPlace,
  ): Promise<{ readonly found: StoredObject | undefined; readonly revision: number }> {
    const { kvs, revision } = await guarded(this.store.range({ key: encodeKey(place.key) }));
    const [kv] = kvs;
    const bytes = kv === undefined ? 0 : place.codec.servedBytes(kv.value);
    const isLarge = bytes > largeBytes;
    const waits = shareTurn(bytes);
    if (waits !== undefined) await waits;
    const found = isLarge && kv !== undefined ? largeStored(place, kv) : toStored(place, kv);
    return { found: found instanceof Promise ? await found : found, revision };
  }

  /** A dry-run create must still fail if the object exists. */
  private async refuseExisting(place: ObjectPlace): Promise<void> {
    if ((await this.read(place)) !== undefined) throw alreadyExists(place, place.name);
  }
}

const lineOf = ({ line, key }: ObjectPlace): string => line ?? key;

/**
 * Renews stale preconditions, or returns undefined if the whole change must be rerun. `usage` is
 * recomputed on every attempt anyway.
 */
async function renew(
  outcome: Outcome,
  dated: readonly Guard[],
  entered: Guard | undefined,
): Promise<Outcome | undefined> {
  const lost = new Set(dated);
  for (const guard of lost) if (guard !== entered && guard.renew === undefined) return undefined;
  const guards: Guard[] = [];
  for (const guard of outcome.guards ?? [])
    guards.push(lost.has(guard) ? ((await guard.renew?.()) ?? guard) : guard);
  return { ...outcome, guards };
}

/** Turns a no-op update into a write if the stored version or encryption key is outdated. */
function settled(
  { codec }: ObjectPlace,
  current: StoredObject | undefined,
  asked: Outcome,
): Outcome {
  const isKept = asked.type !== 'unchanged' || asked.object !== undefined || current === undefined;
  return isKept || (codec.isStoredForm(current.value) && !isDated(current.value))
    ? asked
    : { type: 'put', object: current.object, guards: asked.guards ?? [] };
}

interface Write {
  readonly outcome: Exclude<Outcome, { type: 'unchanged' }>;
  readonly value: Uint8Array;
  readonly guards: readonly Guard[];
  readonly txn: Txn;
}

/** Returns the bytes to store. */
function valueOf(
  { codec, conversion }: ObjectPlace,
  outcome: Write['outcome'],
): Uint8Array | Promise<Uint8Array> {
  if (outcome.type === 'delete') return noValue;
  if (conversion === undefined) return codec.encode(outcome.object);
  return conversion.toStored(outcome.object).then((object) => conversion.codec.encode(object));
}

function planWrite(
  place: ObjectPlace,
  current: StoredObject | undefined,
  outcome: Write['outcome'],
  value: Uint8Array,
  others: readonly (Guard | undefined)[],
): Write {
  const key = encodeKey(place.key);
  const isPut = outcome.type === 'put';
  const isTooLarge =
    value.length > objectBytesMax &&
    (place.protobufBytes?.(outcome.object) ?? Infinity) > objectBytesMax;
  if (isTooLarge) throw toApiError(new StoreError('request-too-large'));
  const write = isPut ? ({ type: 'put', key, value } as const) : ({ type: 'delete', key } as const);
  const { claims } = place;
  const held = current === undefined ? [] : (claims?.(current.object) ?? []);
  const wanted = isPut ? (claims?.(outcome.object) ?? []) : [];
  const guards = [
    ...(outcome.guards ?? []),
    ...(claims === undefined ? [] : [claiming(place, held, wanted)]),
    ...others.filter((guard) => guard !== undefined),
  ];
  const txn = guardedTxn(write, current?.revision ?? 0, guards);
  return { outcome, value, guards, txn };
}

/** Converts the stored value back, so that the response matches a read, including its defaults. */
async function asRead(place: ObjectPlace, write: Write, modRevision: number): Promise<Write> {
  const { outcome, value } = write;
  if (outcome.type === 'delete') return write;
  const { object = outcome.object } = (await toStored(place, { value, modRevision })) ?? {};
  return { ...write, outcome: { ...outcome, object } };
}

/** Attaches the request ID for tracing. */
const toldBy = (request: string | undefined, txn: Txn): Txn =>
  request === undefined ? txn : { ...txn, [doneFor]: request };

function refuseLost(losses: readonly Loss[], times: number): void {
  for (const { guard, lost } of losses) {
    const verdict = guard.lost(lost, times);
    if (verdict !== 'retry') throw verdict;
  }
}

/** Decodes a large object in an event-loop iteration of its own. */
async function largeStored(place: ObjectPlace, kv: KeyValue): Promise<StoredObject | undefined> {
  await laterTurn();
  const stored = await toStored(place, kv);
  await laterTurn();
  return stored;
}

function toStored(
  { codec, conversion, key }: ObjectPlace,
  kv: Pick<KeyValue, 'value' | 'modRevision'> | undefined,
): StoredObject | undefined | Promise<StoredObject> {
  if (kv === undefined) return undefined;
  const { value, modRevision: revision } = kv;
  let read: KubeObject;
  try {
    read = (conversion?.codec ?? codec).decode(value, revision);
  } catch (error) {
    throw namingKey(error, key);
  }
  const rest = { revision, value, sizeBytes: codec.servedBytes(value) };
  if (conversion === undefined) return { object: read, ...rest };
  // A conversion webhook may return a much larger object.
  return conversion.fromStored(read).then((object) => {
    const sizeBytes = isFromLongAnswer(object) ? Infinity : rest.sizeBytes;
    return { object, ...rest, sizeBytes };
  });
}

function rangeOf(result: TxnResult, at: number): KeyValue | undefined {
  const response = result.responses[at];
  return response?.type === 'range' ? response.kvs[0] : undefined;
}
