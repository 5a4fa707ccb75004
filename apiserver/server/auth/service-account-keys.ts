// Manages the keys of ServiceAccount tokens: this server's signing key, the verification keys from
// flags, and the public keys of other servers that share the store. Private keys are never shared.
import { join } from 'node:path';
import type { FindObject } from '../../auth/authentication/bound-object-lookup.js';
import {
  parseServiceAccountKeys,
  parseSigningKey,
  type ServiceAccountKey,
  type ServiceAccountKeySet,
  type SigningKey,
} from '../../auth/authentication/service-account/keys.js';
import { createEntryGetter } from '../../admission/listers.js';
import type { Config } from '../../flags/config.js';
import { apiServer } from '../../apimachinery/user-info.js';
import { readFileIfExists, writePrivate } from '../../pki/pki.js';
import { localClient } from '../../rest/local-client.js';
import type { ApiDeps } from '../../api-deps.js';
import { ensureDirectory } from '../../../store/index.js';
import { watchFiles, RetryableReloadError } from '../file-watcher.js';
import { readFlagFile } from '../flag-files.js';
import { publishNext, publishAndWatch, type SharedPemType } from '../certs/shared-ca-bundle.js';
import type { CaBundleDeps } from '../certs/ca-bundle.js';

const publicKeys: SharedPemType = {
  keyPrefix: '.service-account-keys',
  nameOf: (pem) => keysIn(pem)[0]?.id ?? '',
  isValid: (pem) => keysIn(pem).length > 0,
};

function keysIn(pem: string): readonly ServiceAccountKey[] {
  try {
    return parseServiceAccountKeys(pem);
  } catch {
    return [];
  }
}

/**
 * Enables issuing and verifying ServiceAccount tokens.
 * @throws UsageError if a key file is unreadable or invalid.
 */
export async function openServiceAccountTokens(
  config: Config,
  context: CaBundleDeps,
  deps: ApiDeps,
): Promise<void> {
  const client = localClient(deps, apiServer, { manager: 'kube-apiserver' });
  const keys = await openKeys(config, context, deps.layout.root);
  deps.accountTokens.open(keys, createObjectFinder(deps), (secret, labels) => {
    const { uid, name, namespace } = secret.metadata;
    const ref = { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace } };
    return client.patch(ref, { metadata: { uid, labels } });
  });
}

/** Returns a lookup of current core/v1 objects in the watch caches. */
export function createObjectFinder({
  resources,
  caches,
}: Pick<ApiDeps, 'resources' | 'caches'>): FindObject {
  const getEntry = createEntryGetter(resources, caches);
  return (plural, path) => getEntry({ group: '', version: 'v1', plural }, path);
}

async function openKeys(
  config: Config,
  { store, clock, lifetime, log }: CaBundleDeps,
  root: string,
): Promise<() => ServiceAccountKeySet> {
  const { keyFiles } = config.accountTokens;
  const own = await openSigningKey(config);
  let { signing } = own;
  const named = await Promise.all(
    keyFiles.map((path) => readFlagFile('service-account-key-file', path, parseServiceAccountKeys)),
  );
  /** Previous signing keys, so that tokens issued before a rotation stay valid. */
  const former: SigningKey[] = [];
  let peerKeys: readonly ServiceAccountKey[] = [];
  let keys: ServiceAccountKeySet;
  const setPeerKeys = (shared: readonly string[]): void => {
    peerKeys = shared.flatMap(keysIn);
    rebuildKeys();
  };
  const rebuildKeys = (): void => {
    const all = [signing, ...former, ...named.flat(), ...peerKeys];
    keys = { signing, all: [...new Map(all.map((key) => [key.id, key])).values()] };
  };
  rebuildKeys();
  const { signal } = lifetime;
  const sharing = {
    store,
    clock,
    signal,
    root,
    log,
    dataDir: config.dataDir,
    shared: publicKeys,
    own: () => publicKeyPem(signing),
    changed: setPeerKeys,
  };
  const changed = async (key: SigningKey): Promise<void> => {
    // Publish the key first, so that other servers can verify the first token that it signs.
    if (!config.inMemory)
      await publishNext(sharing, publicKeyPem(key)).catch((cause: unknown) => {
        throw new RetryableReloadError('cannot publish the public key to the other servers', {
          cause,
        });
      });
    former.push(signing);
    signing = key;
    rebuildKeys();
  };
  const { path, pem } = own;
  if (path !== undefined) {
    const read = async ([text = '']: readonly string[]) => changed(parseSigningKey(text));
    const flag = 'service-account-signing-key-file';
    const following = { clock, signal, log, flag, paths: [path], read, changed: () => undefined };
    void watchFiles(following, [pem]);
  }
  if (!config.inMemory) setPeerKeys(await publishAndWatch(sharing));
  return () => keys;
}

const publicKeyPem = ({ publicKey }: SigningKey): string =>
  publicKey.export({ type: 'spki', format: 'pem' }).toString();

interface OwnKey {
  readonly signing: SigningKey;
  readonly pem: string;
  /** Undefined if the key exists only in memory. */
  readonly path: string | undefined;
}

/**
 * Unless a flag provides the key, it is generated on the first start and stored with the
 * certificates.
 */
async function openSigningKey({
  dataDir,
  inMemory,
  accountTokens: { signingKeyFile: named },
}: Config): Promise<OwnKey> {
  if (named !== undefined) {
    const flag = 'service-account-signing-key-file';
    return readFlagFile(flag, named, (pem) => ({
      signing: parseSigningKey(pem),
      pem,
      path: named,
    }));
  }
  const directory = dataDir && join(dataDir, 'pki');
  const path = directory && join(directory, 'service-account.key');
  const found = path && (await readFileIfExists(path));
  if (found) return { signing: parseSigningKey(found), pem: found, path };
  const { generatePrivateKey: newKey } = await import('../../pki/certificates.js');
  const pem = newKey();
  const isPersisted = directory !== undefined && path !== undefined && !inMemory;
  if (isPersisted) {
    ensureDirectory(directory);
    await writePrivate(path, pem);
  }
  return { signing: parseSigningKey(pem), pem, path: isPersisted ? path : undefined };
}
