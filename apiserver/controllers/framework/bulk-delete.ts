// Sweep: deletes all objects of some kinds, in one namespace or everywhere, many at a time, and tells what stays behind:
// held by finalizers, a grace period, or somebody who objects. What is on its way out already is not asked again.
import { ApiError, staleObject } from '../../apimachinery/api-error.js';
import type { LocalClient } from '../../apimachinery/local-client-types.js';
import type { Resource } from '../../kinds/resource.js';
import { cacheOf, pathOf, type RestDeps } from '../../rest/rest-deps.js';
import type { StoredEntry } from '../../storage/cache/entry.js';
import type { Codec } from '../../storage/codec.js';
import { inParallel, Slices } from '../../../runtime/scheduler/work-budget.js';
import { guarded } from '../../storage/store-errors.js';
import { decodeKey, encodeKey } from '../../storage/store-keys.js';
import { pause, prefixEnd, StoreError, type KeyValue } from '../../../store/index.js';
import type { ControllerContext } from './types.js';
import { isRefusal, refOf, type ObjectRef } from './client.js';

export interface Left {
  readonly resource: Resource;
  readonly finalizers: readonly string[];
  /** Why it cannot be deleted: a webhook or a policy says no, or does not answer. */
  readonly objection?: ApiError;
}

const pageSize = 5_000;
/** Of a kind. Then the rest of it waits for another time; other kinds go on. */
const objectionsMax = 100;

export async function sweep(
  rest: RestDeps,
  client: LocalClient,
  kinds: readonly Resource[],
  namespace?: string,
): Promise<Left[]> {
  const left: Left[] = [];
  const objections = new Map<Resource, number>();
  const slices = new Slices();
  await inParallel(contentOf(rest, kinds, namespace), async (ref) => {
    const path = pathOf(ref.resource, ref.namespace, ref.name);
    const entry = cacheOf(rest, ref.resource).at(path);
    await slices.step(entry?.sizeBytes);
    const { resource } = ref;
    const finalizers = heldBy(entry);
    if (finalizers !== undefined) {
      left.push({ resource, finalizers });
      return;
    }
    if ((objections.get(resource) ?? 0) >= objectionsMax) return;
    const kept = await deleteOne(rest, client, ref);
    if (kept === undefined) return;
    left.push(kept);
    if (kept.objection) objections.set(resource, (objections.get(resource) ?? 0) + 1);
  });
  return left;
}

/** Few are looked at again at once. */
const fewMax = 100;
const restMsEach = 0.5;
const restMaxMs = 10_000;

/** Each change among those that are left asks for another look at all of them: it comes after several times what one takes. */
export async function restAfter(
  { length }: readonly Left[],
  { clock, signal }: Pick<ControllerContext, 'clock' | 'signal'>,
): Promise<void> {
  if (length > fewMax) await pause(clock, Math.min(length * restMsEach, restMaxMs), signal);
}

/** Nothing that happens here says when they change their mind: it has to be tried again. */
export function throwObjection(left: readonly Left[]): void {
  for (const { objection } of left) if (objection !== undefined) throw objection;
}

const mark = Buffer.from('"deletionTimestamp"');

/** The finalizers of what is being deleted already; undefined: it is not, or cannot be read. */
function heldBy(entry: StoredEntry | undefined): readonly string[] | undefined {
  try {
    if (entry === undefined || !viewOf(entry.bytes).includes(mark)) return undefined;
    const { deletionTimestamp, finalizers = [] } = entry.metadata;
    return deletionTimestamp === undefined ? undefined : finalizers;
  } catch {
    return undefined;
  }
}

const viewOf = ({ buffer, byteOffset, length }: Uint8Array): Buffer =>
  Buffer.from(buffer, byteOffset, length);

/** Undefined: it is gone. */
async function deleteOne(
  rest: RestDeps,
  client: LocalClient,
  ref: ObjectRef,
): Promise<Left | undefined> {
  const { resource } = ref;
  try {
    const left = await client.delete(ref, { propagationPolicy: 'Background' });
    return left && { resource, finalizers: left.metadata.finalizers ?? [] };
  } catch (error) {
    const code = error instanceof ApiError ? error.code : 500;
    if (error instanceof ApiError && isRefusal(error))
      return { resource, finalizers: [], objection: error };
    if (code === 404) return undefined;
    // No finalizer can hold what is no object; its key would keep the namespace for ever.
    if (code === 500 && (await removeUnreadable(rest, ref))) return undefined;
    if (error instanceof ApiError && !isOfAll(error))
      return { resource, finalizers: [], objection: error };
    throw error;
  }
}

/**
 * What would befall all others as well: the owner is not as it was, or the store has no time. The code alone does not tell: a webhook
 * may refuse with any.
 */
const isOfAll = ({ code, cause, message }: ApiError): boolean =>
  code === 409 ? message.endsWith(staleObject) : busy.has(code) && cause instanceof StoreError;
const busy: ReadonlySet<number> = new Set([429, 503, 504]);

/** A value that somebody wrote past the API, as long as it is still there. False: it is an object, or was just written. */
async function removeUnreadable(
  rest: RestDeps,
  { resource, namespace, name }: ObjectRef,
): Promise<boolean> {
  const key = encodeKey(rest.layout.key(resource, namespace, name));
  const [found] = (await guarded(rest.store.range({ key }))).kvs;
  if (found === undefined || isObject(cacheOf(rest, resource).kind.codec, found)) return false;
  const { succeeded } = await guarded(
    rest.store.txn({
      compare: [{ key, target: 'mod', result: 'equal', number: found.modRevision }],
      success: [{ type: 'delete', key }],
      failure: [],
    }),
  );
  return succeeded;
}

function isObject(codec: Codec, { value, modRevision }: KeyValue): boolean {
  try {
    codec.decode(value, modRevision);
    return true;
  } catch {
    return false;
  }
}

async function* contentOf(
  rest: RestDeps,
  kinds: readonly Resource[],
  namespace: string | undefined,
): AsyncGenerator<ObjectRef> {
  // Most kinds have nothing here: all are asked at once.
  const first = await Promise.all(
    kinds.map((resource) => {
      const prefix = rest.layout.prefix(resource, namespace);
      return pageOf(rest, prefix, prefix);
    }),
  );
  for (const [index, resource] of kinds.entries()) {
    const prefix = rest.layout.prefix(resource);
    for (let page = first[index]; page !== undefined;) {
      for (const key of page.keys) yield refAt(resource, key.slice(prefix.length));
      const { next } = page;
      page =
        next === undefined
          ? undefined
          : await pageOf(rest, rest.layout.prefix(resource, namespace), next);
    }
  }
}

interface Page {
  readonly keys: readonly string[];
  /** Where the next one begins, if there is one. */
  readonly next: string | undefined;
}

async function pageOf(rest: RestDeps, prefix: string, from: string): Promise<Page> {
  const end = prefixEnd(encodeKey(prefix));
  const query = { key: encodeKey(from), end, keysOnly: true, limit: pageSize };
  const { kvs, more } = await guarded(rest.store.range(query));
  const keys = kvs.map(({ key }) => decodeKey(key));
  return { keys, next: more ? `${keys.at(-1) ?? from}\0` : undefined };
}

function refAt(resource: Resource, path: string): ObjectRef {
  if (resource.scope === 'Cluster') return refOf(resource, undefined, path);
  const slash = path.indexOf('/');
  return refOf(resource, path.slice(0, slash), path.slice(slash + 1));
}
