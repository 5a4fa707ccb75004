// Exclusive allocations, such as a Service's cluster IPs and node ports. Each is a key that is
// written and deleted in the transaction of its owner, so it can neither be shared nor leak.
import { encodeUtf8 } from '../../runtime/text/utf8.ts';
import { prefixEnd, type KeyValueStore, type Op } from '../../store/index.ts';
import { stringifyJson } from '../apimachinery/json/json.ts';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import { invalidObject } from '../apimachinery/validation/field-error.ts';
import { decodeKey, encodeKey, type KeyLayout } from './keys.ts';
import { nodePortKeyPrefix, portsInBitmap } from './node-port-bitmap.ts';
import { lockKeyOf, type WritePrecondition } from './preconditions.ts';
import type { Allocation, PreconditionHook, StoredResource } from './storage-types.ts';
import { mapStoreErrors } from './store-errors.ts';

/** The number of conflicts after which the error is returned to the client. */
const maxFailures = 16;

/** Returns the object's allocations with their full store keys. */
export function allocationsOf(
  { strategy }: StoredResource,
  { root }: KeyLayout,
  object: KubeObject | undefined,
): readonly Allocation[] {
  const relative = (object && strategy.allocations?.(object)) ?? [];
  return relative.map((allocation) => ({ ...allocation, key: root + allocation.key }));
}

/** Returns the hook that acquires an object's new allocations and releases its former ones. */
export function allocationHook(
  resource: StoredResource,
  layout: KeyLayout,
): PreconditionHook | undefined {
  if (resource.strategy.allocations === undefined) return undefined;
  const byKey = (object: KubeObject | undefined): Map<string, Allocation> =>
    new Map(allocationsOf(resource, layout, object).map((each) => [each.key, each]));
  return ({ location, before, after }): WritePrecondition => {
    const held = byKey(before);
    const desired = byKey(after);
    const acquired = [...desired.values()].filter(({ key }) => !held.has(key));
    const released = [...held.values()].filter(({ key }) => !desired.has(key));
    return {
      conditions: acquired.map(({ key }) => ({ key, revision: 0 })),
      extraOps: [...acquired.map(toPut), ...released.map(toDelete)],
      onFailure: (failed, failures) => {
        if (failures < maxFailures) return 'retry';
        const errors = failed.flatMap((each) => desired.get(lockKeyOf(each))?.conflictError ?? []);
        return invalidObject(resource, location.name, errors);
      },
    };
  };
}

const toPut = ({ key, value }: Allocation): Op => ({
  type: 'put',
  key: encodeKey(key),
  value: encodeUtf8(stringifyJson(value)),
});

const toDelete = ({ key }: Allocation): Op => ({ type: 'delete', key: encodeKey(key) });

/** Returns the allocated names below a prefix, and the node ports that kube-apiserver allocated. */
export async function listAllocated(
  store: KeyValueStore,
  { root, layout }: KeyLayout,
  keyPrefix: string,
): Promise<ReadonlySet<string>> {
  const names = await listKeySuffixes(store, root + keyPrefix);
  if (keyPrefix !== nodePortKeyPrefix || layout !== 'kubernetes') return names;
  const ports = (await portsInBitmap(store, root)) ?? [];
  return new Set([...names, ...ports.map(String)]);
}

export async function listKeySuffixes(
  store: KeyValueStore,
  prefix: string,
): Promise<ReadonlySet<string>> {
  const key = encodeKey(prefix);
  const { kvs } = await mapStoreErrors(store.range({ key, end: prefixEnd(key), keysOnly: true }));
  return new Set(kvs.map((kv) => decodeKey(kv.key, key.length)));
}
