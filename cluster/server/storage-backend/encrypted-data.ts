// Keeps a server from starting or reloading without the keys of its encrypted data. It would fail
// every list of those objects, and write new ones as plain text or with the wrong key. Its snapshots
// would also displace the ones that carry the right key.
//
// A search of all values would double the reads of every start. So a server with the flag leaves a
// marker with its keys' fingerprints, and the store is searched in full only if one of them is gone.
// Data from kube-apiserver or from an earlier release has no marker. There, a server without the flag
// checks all Secrets and the first object of each other resource.
import type { ApiDeps } from '../../../apiserver/api-deps.ts';
import {
  canReadAllWrites,
  lacksKeyOf,
  type KeySummary,
} from '../../../apiserver/encryption/key-summary.ts';
import type { EncryptedResource } from '../../../apiserver/encryption/value-transformer.ts';
import { loadKind } from '../../../apiserver/storage/cache/initial-list.ts';
import { isEncrypted, isUndecryptable } from '../../../apiserver/storage/decryption-state.ts';
import { listKeySuffixes } from '../../../apiserver/storage/allocations.ts';
import { decodeKey, encodeKey } from '../../../apiserver/storage/keys.ts';
import {
  BootstrapError,
  prefixEnd,
  StoreError,
  type KeyValue,
  type KeyValueStore,
  type Op,
} from '../../../store/index.ts';
import { RetryableReloadError } from '../file-watcher.ts';
import { createKeyToResource } from '../serving/key-to-resource.ts';
import type { Encryption, EncryptionKeys } from './encryption.ts';

type StoreDeps = Pick<ApiDeps, 'store' | 'layout'>;

const markerKey = ({ layout }: StoreDeps): Uint8Array =>
  encodeKey(`${layout.root}/.encryption/keys`);

async function readMarker(deps: StoreDeps): Promise<KeySummary | undefined> {
  const [kv] = (await deps.store.range({ key: markerKey(deps) })).kvs;
  // Safe because only `markEncryption` writes this key.
  return kv && (JSON.parse(decodeKey(kv.value)) as KeySummary);
}

/** Pass undefined only after `refuseEncryptedData` has found nothing. */
export async function markEncryption(deps: StoreDeps, keys: KeySummary | undefined): Promise<void> {
  if (JSON.stringify(await readMarker(deps)) === JSON.stringify(keys)) return;
  const key = markerKey(deps);
  const op: Op = keys
    ? { type: 'put', key, value: encodeKey(JSON.stringify(keys)) }
    : { type: 'delete', key };
  await deps.store.txn({ compare: [], success: [op], failure: [] });
}

/**
 * @param backend the store below the encryption layer.
 * @throws BootstrapError if a key has been removed, and an encrypted value is unreadable.
 */
export async function refuseRemovedKey(
  deps: ApiDeps,
  backend: KeyValueStore,
  encryption: Encryption,
): Promise<void> {
  const previous = await readMarker(deps);
  if (previous === undefined || encryption.declaresKeysLost()) return;
  if (!lacksKeyOf(encryption.summarize(), previous)) return;
  await searchUnreadable(deps, backend, encryption, (key) => {
    throw createRefusal(key);
  });
}

/**
 * @param backend the store below the encryption layer.
 * @throws Error if the reloaded keys lack one that is still needed.
 */
export async function refuseRemovedKeyAtReload(
  deps: ApiDeps,
  backend: KeyValueStore,
  inUse: KeySummary,
  reloaded: EncryptionKeys,
): Promise<void> {
  const keys = reloaded.summarize();
  if (!lacksKeyOf(keys, inUse)) return;
  const refuse = (reason: string): never => {
    throw new Error(
      `it lacks ${reason}. Put that key back, and follow "Change the keys" in docs/reference/security.md`,
    );
  };
  // A search would miss the objects that are written while it runs.
  if (!canReadAllWrites(keys, inUse)) refuse('the key with which this server writes');
  await searchUnreadable(deps, backend, reloaded, (key) =>
    refuse(`the key of stored objects, such as ${key}`),
  ).catch((cause: unknown) => {
    if (!(cause instanceof StoreError)) throw cause;
    throw new RetryableReloadError('the stored objects cannot be read', { cause });
  });
}

/** Calls `refuse` with the storage key of the first encrypted value that `keys` cannot decrypt. */
async function searchUnreadable(
  { layout, resources }: ApiDeps,
  backend: KeyValueStore,
  keys: EncryptionKeys,
  refuse: (key: string) => never,
): Promise<void> {
  const { root } = layout;
  const builtInResourceOf = createKeyToResource(resources, layout);
  const resourceOf = (key: string) => builtInResourceOf(key) ?? customResourceOf(key, root);
  await loadKind(keys.wrap(backend, resourceOf), `${root}/`, (kvs) => {
    const unreadable = kvs.find(({ value }) => isUndecryptable(value) && isEncrypted(value));
    if (unreadable) refuse(decodeKey(unreadable.key));
  });
}

/** The CRDs are not served yet, but their objects are under GROUP/PLURAL, and GROUP has a dot. */
function customResourceOf(key: string, root: string): EncryptedResource | undefined {
  const [group = '', plural = ''] = key.slice(root.length + 1).split('/');
  return group.includes('.') ? { group, plural } : undefined;
}

/** @throws BootstrapError if the store has an encrypted value. */
export async function refuseEncryptedData(deps: ApiDeps): Promise<void> {
  const { store, layout, resources, caches } = deps;
  if ((await readMarker(deps)) !== undefined) {
    await loadKind(store, `${layout.root}/`, refuseAnyEncrypted);
    return;
  }
  const firstObjects = (await listResourcePrefixes(deps)).map((prefix) => {
    const key = encodeKey(prefix);
    return store.range({ key, end: prefixEnd(key), limit: 1 });
  });
  refuseAnyEncrypted((await Promise.all(firstObjects)).flatMap(({ kvs }) => kvs));
  const secrets = resources.findKind('', 'v1', 'Secret');
  if (secrets === undefined) return;
  // The cache keeps what it reads, so the Secrets are not read a second time.
  const cache = caches.for(secrets);
  await cache.ready({ type: 'fresh' });
  const [path] = cache.undecryptablePaths;
  if (path !== undefined) throw createRefusal(layout.prefix(secrets) + path);
}

async function listResourcePrefixes({
  store,
  layout,
  resources,
}: ApiDeps): Promise<readonly string[]> {
  const crds = resources.findKind('apiextensions.k8s.io', 'v1', 'CustomResourceDefinition');
  const crdNames = crds ? await listKeySuffixes(store, layout.prefix(crds)) : [];
  // A CRD's name is PLURAL.GROUP, and its objects are under GROUP/PLURAL.
  const custom = [...crdNames].map(
    (name) => `${layout.root}/${name.replace(/^(.*?)\.(.*)$/, '$2/$1')}/`,
  );
  const builtIn = resources
    .all()
    .filter(({ virtual }) => !virtual)
    .map((resource) => layout.prefix(resource));
  return [...new Set([...builtIn, ...custom])];
}

function refuseAnyEncrypted(kvs: readonly KeyValue[]): void {
  const encrypted = kvs.find(({ value }) => isEncrypted(value));
  if (encrypted) throw createRefusal(decodeKey(encrypted.key));
}

const createRefusal = (key: string): BootstrapError =>
  new BootstrapError(
    `the store has encrypted objects that this server cannot read, such as ${key}. Start this server with the --encryption-provider-config that has their key. ` +
      'After frontdesk recover --recovery-key, that is the file that it wrote. ' +
      'If there is none, see "An encryption key is lost" in docs/guides/troubleshoot.md',
  );
