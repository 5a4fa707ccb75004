// Keeps a server without --encryption-provider-config from starting on encrypted data, where it would
// fail every list of those objects and write new ones as plain text.
//
// A search of all values would double the reads of every start. So a server with the flag leaves a
// marker, and only a marked store is searched in full. Data from kube-apiserver or from an earlier
// release has no marker. There, all Secrets and the first object of each other resource are checked.
import type { ApiDeps } from '../../../apiserver/api-deps.js';
import { loadKind } from '../../../apiserver/storage/cache/initial-list.js';
import { isEncrypted } from '../../../apiserver/storage/decryption-state.js';
import { listKeySuffixes } from '../../../apiserver/storage/allocations.js';
import { decodeKey, encodeKey } from '../../../apiserver/storage/keys.js';
import { BootstrapError, prefixEnd, type KeyValue, type Op } from '../../../store/index.js';

type StoreDeps = Pick<ApiDeps, 'store' | 'layout'>;

const markerKey = ({ layout }: StoreDeps): Uint8Array =>
  encodeKey(`${layout.root}/.encryption/configured`);

const isMarked = async (deps: StoreDeps): Promise<boolean> =>
  (await deps.store.range({ key: markerKey(deps), countOnly: true })).count > 0;

/** Pass false only after `refuseEncryptedData` has found nothing. */
export async function markEncryption(deps: StoreDeps, isConfigured: boolean): Promise<void> {
  if ((await isMarked(deps)) === isConfigured) return;
  const key = markerKey(deps);
  const op: Op = isConfigured
    ? { type: 'put', key, value: encodeKey('true') }
    : { type: 'delete', key };
  await deps.store.txn({ compare: [], success: [op], failure: [] });
}

/** @throws BootstrapError if the store has an encrypted value. */
export async function refuseEncryptedData(deps: ApiDeps): Promise<void> {
  const { store, layout, resources, caches } = deps;
  if (await isMarked(deps)) {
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
    `the store has encrypted objects, such as ${key}. Start this server with the --encryption-provider-config that has their key. ` +
      'If there is none, see "An encryption key is lost" in docs/guides/troubleshoot.md',
  );
