// kube-apiserver records allocated node ports in one bitmap, while frontdesk has a key per port.
// Where a store has that bitmap, frontdesk reads it and updates it in the Service's transaction, so
// that the two servers never allocate the same port.
import { internalError } from '../apimachinery/api-error.ts';
import { stringifyJson } from '../apimachinery/json/json.ts';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import type { KeyValueStore } from '../../store/index.ts';
import { requireUnchanged, type WritePrecondition } from './preconditions.ts';
import { mapStoreErrors } from './store-errors.ts';
import { decodeKey, encodeKey, type KeyLayout } from './keys.ts';
import type { PreconditionHook, StoredResource } from './storage-types.ts';
import { protobufToJson } from './stored-protobuf.ts';

/** The prefix of frontdesk's own keys, relative to the registry root. */
export const nodePortKeyPrefix = '/ranges/servicenodeports/';

interface Bitmap {
  readonly revision: number;
  readonly first: number;
  readonly last: number;
  /** Bit `n` is set if port `first + n` is allocated. */
  readonly bits: bigint;
}

const bitmapKeyOf = (root: string): string => `${root}/ranges/servicenodeports`;

/** Returns undefined if the bitmap is missing or malformed. */
async function readBitmap(store: KeyValueStore, root: string): Promise<Bitmap | undefined> {
  const [kv] = (await mapStoreErrors(store.range({ key: encodeKey(bitmapKeyOf(root)) }))).kvs;
  if (kv === undefined) return undefined;
  try {
    // Safe because any other shape throws below or fails the pattern.
    const { range, data } = JSON.parse(decodeKey(protobufToJson(kv.value))) as {
      range: string;
      data?: string | null;
    };
    const [, first, last] = /^(\d{1,5})-(\d{1,5})$/.exec(range) ?? [];
    if (first === undefined) return undefined;
    const bits = BigInt(`0x0${Buffer.from(data ?? '', 'base64').toString('hex')}`);
    return { revision: kv.modRevision, first: Number(first), last: Number(last), bits };
  } catch {
    return undefined;
  }
}

/** Returns undefined if the store has no bitmap. */
export async function portsInBitmap(
  store: KeyValueStore,
  root: string,
): Promise<number[] | undefined> {
  const bitmap = await readBitmap(store, root);
  if (bitmap === undefined) return undefined;
  const digits = Array.from(bitmap.bits.toString(2)).reverse();
  return digits.flatMap((digit, offset) => (digit === '1' ? [bitmap.first + offset] : []));
}

/** Returns the hook that keeps the bitmap current, if the resource and the layout need one. */
export function nodePortBitmapHook(
  { strategy: { allocations } }: StoredResource,
  { layout, root }: KeyLayout,
  store: KeyValueStore,
): PreconditionHook | undefined {
  if (allocations === undefined || layout !== 'kubernetes') return undefined;
  const portsOf = (service: KubeObject | undefined): number[] =>
    (service === undefined ? [] : allocations(service))
      .filter(({ key }) => key.startsWith(nodePortKeyPrefix))
      .map(({ key }) => Number(key.slice(nodePortKeyPrefix.length)));
  return ({ before, after }) => updateBitmap(store, root, portsOf(before), portsOf(after));
}

/**
 * Returns the update of the bitmap for a Service whose ports change from `before` to `after`. The
 * precondition fails if kube-apiserver has taken a port since it was chosen.
 */
async function updateBitmap(
  store: KeyValueStore,
  root: string,
  before: readonly number[],
  after: readonly number[],
): Promise<WritePrecondition | undefined> {
  const added = after.filter((port) => !before.includes(port));
  const removed = before.filter((port) => !after.includes(port));
  const bitmap = added.length + removed.length > 0 ? await readBitmap(store, root) : undefined;
  if (bitmap === undefined) return undefined;
  const { revision, first, last } = bitmap;
  const bitOf = (port: number): bigint =>
    port < first || port > last ? 0n : 1n << BigInt(port - first);
  const key = bitmapKeyOf(root);
  let { bits } = bitmap;
  for (const port of removed) bits &= ~bitOf(port);
  for (const port of added) {
    // kube-apiserver has taken the port, so the write must start again with the allocation.
    if ((bits & bitOf(port)) !== 0n) return portInUse(key, port);
    bits |= bitOf(port);
  }
  const hex = bits.toString(16);
  const value = stringifyJson({
    kind: 'RangeAllocation',
    apiVersion: 'v1',
    metadata: {},
    range: `${first}-${last}`,
    data: Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex').toString('base64'),
  });
  return {
    ...requireUnchanged({ key, revision }),
    extraOps: [{ type: 'put', key: encodeKey(key), value: encodeKey(value) }],
  };
}

const maxFailures = 16;

/** A precondition that always fails, because it requires that the bitmap's key does not exist. */
const portInUse = (key: string, port: number): WritePrecondition => ({
  ...requireUnchanged({ key, revision: 0 }),
  onFailure: (_failed, failures) =>
    failures < maxFailures ? 'retry' : internalError(`node port ${port} is already allocated`),
});
