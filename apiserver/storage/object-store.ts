// ObjectStore: writes objects under optimistic concurrency. The caller gives a function of the current object;
// a lost race comes back with the newer one and the function runs again (in turn: key-locks.ts). What else must hold, or be written, goes
// into the object's own transaction: preconditions.ts. So do claims (an IP, a port): two objects never hold one.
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

/** What an object is, as far as writing it goes. */
export interface ObjectPlace {
  readonly key: string;
  readonly codec: Codec;
  /** Undefined: the codec knows the stored form. */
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
  /** Where its writers stand in line, if others write it beside their own objects. Default: its key. */
  readonly line?: string | undefined;
}

/**
 * What else is written with every change of an object, whoever makes it; `after` undefined: it goes. `guards`: what the change
 * rests on already.
 */
export type Ledger = (
  before: KubeObject | undefined,
  after: KubeObject | undefined,
  guards: readonly Guard[],
) => Guard | undefined | Promise<Guard | undefined>;

/** The outcome, if what it rests on still holds when it is written. */
export const guardedBy = (guards: readonly Guard[], outcome: Outcome): Outcome => ({
  ...outcome,
  guards,
});

/** `attempt` counts from 0; above 0 a race was lost, over the object or over a guard. */
export type ChangeFunction = (
  current: StoredObject | undefined,
  attempt: number,
) => Promise<Outcome> | Outcome;

export interface WriteOptions {
  readonly dryRun: boolean;
  /** Does not stand in line for the object: the caller does so already, or is too late once others were before. */
  readonly isInTurn?: boolean | undefined;
  /** Whose id the trace tells of it by. */
  readonly request?: string | undefined;
  /** Whose write it is. */
  readonly user?: string | undefined;
}

/** The watch caches, from which the next try decides: it must see at least what refused this one. */
export interface Followers {
  reached(revision: number): Promise<void>;
}

interface AskedWrite {
  readonly place: ObjectPlace;
  readonly change: ChangeFunction;
  readonly options: WriteOptions;
}

/** Each lost one is somebody's success; kube-apiserver goes on until the request's time is up. */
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

  /** `make` runs again only when a guard or a claim was lost. 409 when the object exists. */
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

  /** For who reads and writes an object in steps of his own, too. */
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
      // Who is fast enough to win each race would otherwise never let the line move.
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

  /** Waits for the writer's turn with what was lost. The result is the object as it is then. */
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

  /** The object as it is when it is the writer's turn, and the caches have seen what those before him wrote. */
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

  /** A create that is only tried must still fail when the object is there. */
  private async refuseExisting(place: ObjectPlace): Promise<void> {
    if ((await this.read(place)) !== undefined) throw alreadyExists(place, place.name);
  }
}

const lineOf = ({ line, key }: ObjectPlace): string => line ?? key;

/** Undefined: all of it has to be decided anew. What was `entered` is, each time. */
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

/** An update that changes nothing still moves an object to the version that is stored now. */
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

/** What is stored of it. */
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

/** What is converted is answered as whoever reads it gets it: defaults of the stored version and all. */
async function asRead(place: ObjectPlace, write: Write, modRevision: number): Promise<Write> {
  const { outcome, value } = write;
  if (outcome.type === 'delete') return write;
  const { object = outcome.object } = (await toStored(place, { value, modRevision })) ?? {};
  return { ...write, outcome: { ...outcome, object } };
}

/** So that the trace can tell of it, when it does. */
const toldBy = (request: string | undefined, txn: Txn): Txn =>
  request === undefined ? txn : { ...txn, [doneFor]: request };

function refuseLost(losses: readonly Loss[], times: number): void {
  for (const { guard, lost } of losses) {
    const verdict = guard.lost(lost, times);
    if (verdict !== 'retry') throw verdict;
  }
}

/** Reading it is a turn's work. */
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
  // A webhook may make much of little.
  return conversion.fromStored(read).then((object) => {
    const sizeBytes = isFromLongAnswer(object) ? Infinity : rest.sizeBytes;
    return { object, ...rest, sizeBytes };
  });
}

function rangeOf(result: TxnResult, at: number): KeyValue | undefined {
  const response = result.responses[at];
  return response?.type === 'range' ? response.kvs[0] : undefined;
}
