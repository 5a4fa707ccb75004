// Waits for an object to reach a state. It uses a watch, so no intermediate state is missed. A
// timeout error shows the object, its field managers and its Events.
import { inspect } from 'node:util';
import { ApiError, type LocalClient, type ObjectRef, type Stored } from '../index.js';

/**
 * Shorter than the five-second default of test frameworks, so that this error is reported first.
 */
const defaultTimeoutMs = 4000;

/** Resolves with the first state of the object that satisfies `predicate`. */
export async function until<T extends object>(
  client: LocalClient,
  ref: ObjectRef,
  predicate: (object: Stored<T>) => unknown = () => true,
  timeoutMs: number = defaultTimeoutMs,
): Promise<Stored<T>> {
  let cause: unknown;
  let last: Stored<T> | undefined;
  for await (const object of states<T>(client, toObjectKey(ref), AbortSignal.timeout(timeoutMs))) {
    last = object;
    cause = undefined;
    if (object === undefined) continue;
    try {
      if (await predicate(object)) return object;
    } catch (error) {
      cause = error;
    }
  }
  const reason = cause instanceof Error ? `: ${cause.message}` : '';
  return fail(
    client,
    toObjectKey(ref),
    `is not as expected after ${timeoutMs / 1000} s${reason}`,
    last,
  );
}

export async function untilGone(
  client: LocalClient,
  ref: ObjectRef,
  timeoutMs: number = defaultTimeoutMs,
): Promise<void> {
  let last: Stored<object> | undefined;
  for await (last of states(client, toObjectKey(ref), AbortSignal.timeout(timeoutMs))) {
    if (last === undefined) return;
  }
  await fail(client, toObjectKey(ref), `is still there after ${timeoutMs / 1000} s`, last);
}

async function fail(
  client: LocalClient,
  key: ObjectKey,
  what: string,
  last: Stored<object> | undefined,
): Promise<never> {
  const found =
    last === undefined
      ? await describeAlternatives(client, key)
      : await describeObject(client, last);
  throw new Error(`${key.kind} ${key.name} ${what}\n${found}`);
}

/** Yields the object's current state and every later one, or undefined while it does not exist. */
async function* states<T>(
  client: LocalClient,
  { name, ...kind }: ObjectKey,
  signal: AbortSignal,
): AsyncGenerator<Stored<T> | undefined> {
  const fieldSelector = `metadata.name=${name}`;
  while (!signal.aborted) {
    const { items, metadata } = await client.list<T>(kind, { fieldSelector });
    yield items[0];
    const options = { fieldSelector, resourceVersion: metadata.resourceVersion, signal };
    try {
      for await (const { type, object } of client.watch<T>(kind, options)) {
        yield type === 'DELETED' ? undefined : object;
      }
    } catch (error) {
      // On 410 Gone, list again and restart the watch.
      if (!(error instanceof ApiError) || error.code !== 410) throw error;
    }
  }
}

interface ObjectKey {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

function toObjectKey(ref: ObjectRef): ObjectKey {
  const { apiVersion = '', kind = '' } = ref;
  const { name = '', namespace = 'default' } = 'name' in ref ? ref : (ref.metadata ?? {});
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
    inspect({ ...object, metadata }, { depth: 10, breakLength: 100 }),
    `written by\n  ${writers.join('\n  ') || 'unknown'}`,
    `events\n  ${events.join('\n  ') || 'none'}`,
  ].join('\n');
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
  return `There is none. ${kind}s there are: ${names.join(', ') || 'none'}`;
}
