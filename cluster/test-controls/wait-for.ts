// Waits for an object to reach a state. It uses a watch, so no intermediate state is missed. A
// timeout error shows the cluster's diagnosis, the object, its field managers and its Events.
import { setTimeout as delay } from 'node:timers/promises';
import { inspect } from 'node:util';
import type {
  LocalClient,
  ObjectRef,
  Stored,
} from '../../apiserver/apimachinery/local-client-types.ts';
import { checkRef } from '../../apiserver/object-client/check-arguments.ts';
import { nameOf } from '../../apiserver/object-client/target.ts';
import type { WatchedCollection } from '../../client/list-watch/list-and-watch.ts';
import { watchStates } from '../../client/list-watch/watch-states.ts';
import { toMs } from './durations.ts';
import { observeAssertions } from './observe-assertions.ts';
import type { Waits } from './wait-types.ts';

interface Cluster {
  client(): LocalClient;
  diagnose(): Promise<string[]>;
}

/**
 * Shorter than the five-second default of test frameworks, so that this error is reported first.
 */
const defaultTimeoutMs = 4000;

const pollMs = 20;

/** `settled` takes an options object, so callers also pass one to the other waits. */
function readTimeoutMs(timeout: unknown = defaultTimeoutMs): number {
  const ms = toMs(timeout);
  if (ms !== undefined) return Math.ceil(ms);
  throw new TypeError(
    `the timeout must be a number of milliseconds, not ${inspect(timeout)} (or a duration such as "30s")`,
  );
}

/** A running wait. `report` describes its present state, for a test that ends before it does. */
export interface Wait<T> {
  readonly result: Promise<T>;
  readonly report: () => Promise<string>;
}

/** Implements the waits. `run` starts each one, and resolves to its result. */
export function createWaits(run: <T>(start: (cluster: Cluster) => Wait<T>) => Promise<T>): Waits {
  const eventually = (
    refOrAssertion: ObjectRef | (() => unknown),
    assertionOrTimeout?: unknown,
    timeout?: unknown,
  ): Promise<unknown> =>
    run<unknown>((cluster) => {
      if (typeof refOrAssertion === 'function' && typeof assertionOrTimeout !== 'function')
        return poll(cluster, refOrAssertion, readTimeoutMs(assertionOrTimeout));
      if (typeof refOrAssertion === 'function' || typeof assertionOrTimeout !== 'function')
        throw new Error('expected eventually(ref, assertion) or eventually(assertion)');
      // Safe because the assertion may take any object.
      const check = fromAssertion(assertionOrTimeout as (object: unknown) => unknown);
      return until(cluster, refOrAssertion, check, readTimeoutMs(timeout));
    });
  return {
    until: (ref, predicate, timeout) =>
      run((cluster) => until(cluster, ref, fromPredicate(predicate), readTimeoutMs(timeout))),
    // Safe because the function implements both overloads.
    eventually: eventually as Waits['eventually'],
    untilGone: (ref, timeout) => run((cluster) => untilGone(cluster, ref, readTimeoutMs(timeout))),
  };
}

const undefinedHint =
  ': the predicate returned undefined, which counts as false (for assertions, use eventually)';

/** Returns a check that resolves to true, or to the text that follows "is not as expected". */
const fromPredicate =
  <T>(predicate: (object: T) => unknown = () => true) =>
  async (object: T): Promise<true | string> => {
    const result = await predicate(object);
    return result ? true : result === undefined ? undefinedHint : '';
  };

const noAssertionHint =
  ": the function returned undefined, and no call of Jest's or Vitest's expect was seen; if it has other assertions, such as those of node:assert, end it with `return true`";

/** An assertion returns `undefined`, but so does a predicate that reads a missing field. */
const fromAssertion =
  <T>(assertion: (object: T) => unknown) =>
  async (object: T): Promise<true | string> => {
    const { result, hasAsserted } = await observeAssertions(() => assertion(object));
    if (result === undefined) return hasAsserted || noAssertionHint;
    return Boolean(result) || `: the function returned ${inspect(result)}`;
  };

/** Errors of test frameworks can come from another realm, so `instanceof` would miss them. */
const errorToReason = (error: unknown): string =>
  `: ${String(typeof error === 'object' && error !== null && 'message' in error ? error.message : error)}`;

/** Resolves with the first state of the object that passes `check`. */
function until<T extends object>(
  cluster: Cluster,
  ref: ObjectRef,
  check: (object: Stored<T>) => Promise<true | string>,
  timeoutMs: number,
): Wait<Stored<T>> {
  const key = toObjectKey(ref);
  let lastSeen: Stored<T> | undefined;
  let reason = '';
  const report = (elapsed = '') =>
    buildReport(cluster, key, `is not as expected${elapsed}${reason}`, lastSeen);
  const run = async (): Promise<Stored<T>> => {
    for await (lastSeen of followObject<T>(cluster.client(), key, timeoutMs)) {
      const outcome = lastSeen === undefined ? '' : await check(lastSeen).catch(errorToReason);
      if (outcome !== true) reason = outcome;
      else if (lastSeen !== undefined) return lastSeen;
    }
    throw new Error(await report(` after ${timeoutMs / 1000} s`));
  };
  return { result: run(), report };
}

function untilGone(cluster: Cluster, ref: ObjectRef, timeoutMs: number): Wait<void> {
  const key = toObjectKey(ref);
  let lastSeen: Stored<object> | undefined;
  const report = (elapsed = '') => buildReport(cluster, key, `is still there${elapsed}`, lastSeen);
  const run = async (): Promise<void> => {
    for await (lastSeen of followObject<object>(cluster.client(), key, timeoutMs))
      if (lastSeen === undefined) return;
    throw new Error(await report(` after ${timeoutMs / 1000} s`));
  };
  return { result: run(), report };
}

/** Repeats `assertion` until it passes. It polls, because the function can depend on anything. */
function poll(cluster: Cluster, assertion: () => unknown, timeoutMs: number): Wait<void> {
  let reason = '';
  const report = (elapsed = '') =>
    withDiagnosis(cluster, `the assertion still fails${elapsed}${reason}`);
  const run = async (): Promise<void> => {
    const deadline = AbortSignal.timeout(timeoutMs);
    for (;;) {
      const outcome = await fromAssertion(assertion)(undefined).catch(errorToReason);
      if (outcome === true) return;
      reason = outcome;
      if (deadline.aborted) throw new Error(await report(` after ${timeoutMs / 1000} s`));
      await delay(pollMs);
    }
  };
  return { result: run(), report };
}

export const withDiagnosis = async (cluster: Cluster, heading: string): Promise<string> =>
  [heading, ...(await cluster.diagnose())].join('\n  ');

async function buildReport(
  cluster: Cluster,
  key: ObjectKey,
  problem: string,
  lastSeen: Stored<object> | undefined,
): Promise<string> {
  const client = cluster.client();
  const details =
    lastSeen === undefined
      ? await describeAlternatives(client, key)
      : await describeObject(client, lastSeen);
  return `${await withDiagnosis(cluster, `${key.kind} ${key.name} ${problem}`)}\n${details}`;
}

function followObject<T>(
  client: LocalClient,
  { name, ...kind }: ObjectKey,
  timeoutMs: number,
): AsyncGenerator<Stored<T> | undefined> {
  const collection: WatchedCollection<T> = {
    list: (options) => client.list<T>(kind, options),
    watch: (options) => client.watch<T>(kind, options),
  };
  return watchStates(collection, name, AbortSignal.timeout(timeoutMs));
}

interface ObjectKey {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

function toObjectKey(ref: ObjectRef): ObjectKey {
  // No object matches a mistaken ref, so `untilGone` would pass at once.
  checkRef('a wait', ref);
  const { apiVersion, kind } = ref;
  const { name = '', namespace = 'default' } = nameOf(ref);
  return { apiVersion, kind, namespace, name };
}

async function describeObject(client: LocalClient, object: Stored<object>): Promise<string> {
  const { managedFields = [], ...metadata } = object.metadata;
  const writers = managedFields.map(({ manager = '', subresource, time = '' }) =>
    [time, manager, subresource ?? ''].join(' ').trim(),
  );
  const { items } = await client.list<Event>(
    { apiVersion: 'v1', kind: 'Event' },
    { fieldSelector: `involvedObject.uid=${metadata.uid}` },
  );
  const events = items.map(({ type, reason, message }) => `${type} ${reason}: ${message}`);
  return [
    format(withShortSpec({ ...object, metadata })),
    `written by\n  ${writers.join('\n  ') || 'unknown'}`,
    `events\n  ${events.join('\n  ') || 'none'}`,
  ].join('\n');
}

const format = (value: unknown, depth = 10): string => inspect(value, { depth, breakLength: 100 });
const maxSpecLines = 15;

/** Shows only the top level of a long spec, such as a Pod template, which would hide the status. */
function withShortSpec(object: object): object {
  if (!('spec' in object) || format(object.spec).split('\n').length <= maxSpecLines) return object;
  return { ...object, spec: { [inspect.custom]: () => format(object.spec, 0) } };
}

interface Event {
  readonly type: string;
  readonly reason: string;
  readonly message: string;
}

const maxListedNames = 20;

/** Lists existing objects of the kind, to reveal a typo or a wrong namespace. */
async function describeAlternatives(
  client: LocalClient,
  { apiVersion, kind }: ObjectKey,
): Promise<string> {
  const { items } = await client.list({ apiVersion, kind }, { limit: maxListedNames });
  const names = items.map(({ metadata: { namespace, name } }) =>
    namespace === undefined ? name : `${namespace}/${name}`,
  );
  return `The object does not exist. Existing ${kind} objects: ${names.join(', ') || 'none'}`;
}
