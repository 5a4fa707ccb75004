// Creates required objects that do not exist yet, many per transaction. They are written in their
// final form, with defaults and status, so that startup does not load any schema.
import { encodeUtf8 } from '../../runtime/text/utf8.ts';
import { parseApiVersion, type KubeObject } from '../apimachinery/kube-object.ts';
import { stringifyJson } from '../apimachinery/json/json.ts';
import { formatTime } from '../apimachinery/time.ts';
import type { Resource } from '../kinds/resource.ts';
import type { ApiDeps } from '../api-deps.ts';
import { mapStoreErrors } from '../storage/store-errors.ts';
import { decodeKey, encodeKey } from '../storage/keys.ts';
import { initialManagedFields } from './initial-managers.ts';
import type { Compare, Op } from '../../store/index.ts';

/** A placeholder for the startup time in an object passed to `asSeedTemplate`. */
export const nowPlaceholder = '%now%';
const uidPlaceholder = '%uid%';

/** The serialized form of each template, or '' until it is first serialized. */
const serializedTemplates = new WeakMap<KubeObject, string>();

/**
 * Marks an object as shared by all clusters in the process. It is serialized once, and each cluster
 * fills in its own UID and timestamps. It must have no IP or node port allocations.
 */
export function asSeedTemplate(object: KubeObject): KubeObject {
  serializedTemplates.set(object, '');
  return object;
}

/** The number of objects per transaction. etcd's default limit is 128 operations. */
const maxObjectsPerTxn = 120;

export async function seed(deps: ApiDeps, objects: readonly KubeObject[]): Promise<void> {
  const now = formatTime(deps.clock.now());
  const ops = objects.flatMap((object) => createOp(deps, object, now) ?? []);
  for (let start = 0; start < ops.length; start += maxObjectsPerTxn) {
    const success = ops.slice(start, start + maxObjectsPerTxn);
    await mapStoreErrors(deps.store.txn({ compare: [], success, failure: [] }));
  }
}

/** Like `seed`, but reads first, so that nothing is written to the log if the objects exist. */
export async function seedMissing(deps: ApiDeps, objects: readonly KubeObject[]): Promise<void> {
  const lookups = objects.map(async (object) => {
    const key = storageKeyOf(deps, object);
    if (key === undefined) return [];
    const { kvs } = await mapStoreErrors(deps.store.range({ key, keysOnly: true }));
    return kvs.length === 0 ? [object] : [];
  });
  const missing = (await Promise.all(lookups)).flat();
  if (missing.length > 0) await seed(deps, missing);
}

function storageKeyOf(
  deps: ApiDeps,
  { apiVersion, kind, metadata }: KubeObject,
): Uint8Array | undefined {
  const { group, version } = parseApiVersion(apiVersion);
  const resource = deps.resources.findKind(group, version, kind);
  const { namespace, name = '' } = metadata;
  return resource && encodeKey(deps.layout.key(resource, namespace, name));
}

/**
 * Returns a nested transaction that creates the object and its allocations if they are absent.
 * Returns undefined if the kind is not served.
 */
function createOp(deps: ApiDeps, object: KubeObject, now: string): Op | undefined {
  const { group, version } = parseApiVersion(object.apiVersion);
  const resource = deps.resources.findKind(group, version, object.kind);
  if (resource === undefined) return undefined;
  const { name = '', namespace } = object.metadata;
  const storage = deps.storage.for(resource);
  const uid = deps.newUid();
  const key = encodeKey(storage.locate(namespace, name).key);
  const compare: Compare[] = [{ key, target: 'create', result: 'equal', number: 0 }];
  const template = serializedTemplates.get(object);
  if (template !== undefined) {
    const text =
      template ||
      decodeKey(
        storage.codec.encode(withServerMetadata(object, resource, uidPlaceholder, nowPlaceholder)),
      );
    serializedTemplates.set(object, text);
    const value = encodeKey(text.replace(uidPlaceholder, uid).replaceAll(nowPlaceholder, now));
    return { type: 'txn', txn: { compare, success: [{ type: 'put', key, value }], failure: [] } };
  }
  const created = withServerMetadata(object, resource, uid, now);
  const success: Op[] = [{ type: 'put', key, value: storage.codec.encode(created) }];
  for (const allocation of storage.allocationsOf(created)) {
    const allocationKey = encodeKey(allocation.key);
    compare.push({ key: allocationKey, target: 'create', result: 'equal', number: 0 });
    const allocationValue = encodeUtf8(stringifyJson(allocation.value));
    success.push({ type: 'put', key: allocationKey, value: allocationValue });
  }
  return { type: 'txn', txn: { compare, success, failure: [] } };
}

function withServerMetadata(
  object: KubeObject,
  resource: Resource,
  uid: string,
  now: string,
): KubeObject {
  const { name = '', namespace, ...metadata } = object.metadata;
  const managedFields = initialManagedFields(object, now);
  return {
    ...object,
    metadata: {
      name,
      ...(namespace === undefined ? {} : { namespace }),
      uid,
      ...(resource.hasGeneration ? { generation: 1 } : {}),
      creationTimestamp: now,
      ...metadata,
      ...(managedFields && { managedFields }),
    },
  };
}
