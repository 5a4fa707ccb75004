// Manages the keys of ServiceAccount tokens: this server's signing key, the verification keys from
// flags, and the public keys of other servers that share the store. Private keys are never shared.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { FindObject } from '../../../apiserver/auth/authentication/bound-object-lookup.ts';
import {
  parseServiceAccountKeys,
  parseSigningKey,
  type ServiceAccountKey,
  type ServiceAccountKeySet,
  type SigningKey,
} from '../../../apiserver/auth/authentication/service-account/keys.ts';
import { createEntryGetter } from '../../../apiserver/admission/listers.ts';
import type { Config } from '../../flags/config.ts';
import { apiServer } from '../../../apiserver/apimachinery/user-info.ts';
import { checkPrivateKey, readFileIfExists, writePrivate } from '../../../apiserver/pki/pki.ts';
import { localClient } from '../../../apiserver/rest/local-client.ts';
import type { ApiDeps } from '../../../apiserver/api-deps.ts';
import { ensureDirectory } from '../../../store/index.ts';
import {
  loadAndWatch,
  watchFiles,
  RetryableReloadError,
  type ReloadDeps,
} from '../file-watcher.ts';
import type { ReadText } from '../../../apiserver/apimachinery/settings-text.ts';
import { readFlagFile } from '../flag-files.ts';
import {
  publishNext,
  publishAndWatch,
  toOwnKey,
  type SharedPemType,
} from '../certs/shared-ca-bundle.ts';
import type { CaBundleDeps } from '../certs/ca-bundle.ts';
import { retryUntilStoreAvailable } from '../storage-backend/read-retry-store.ts';

interface KeysContext extends CaBundleDeps {
  /** Ends the wait for a quorum. */
  readonly starting: AbortSignal;
}

const publicKeys: SharedPemType = {
  keyPrefix: '.service-account-keys',
  nameOf: (pem) => parseKeysOrEmpty(pem)[0]?.id ?? '',
  isValid: (pem) => parseKeysOrEmpty(pem).length > 0,
};

function parseKeysOrEmpty(pem: string): readonly ServiceAccountKey[] {
  try {
    return parseServiceAccountKeys(pem);
  } catch {
    return [];
  }
}

/**
 * Enables issuing and verifying ServiceAccount tokens. It waits for a quorum.
 * @throws UsageError if a key file is unreadable or invalid.
 */
export async function openServiceAccountTokens(
  config: Config,
  context: KeysContext,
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
  context: KeysContext,
  root: string,
): Promise<() => ServiceAccountKeySet> {
  const { clock, lifetime, log, starting, keyUsers } = context;
  const initialKey = await openSigningKey(config);
  let { signing } = initialKey;
  const { signal } = lifetime;
  const keysFromFlags = await watchKeyFiles(config, { clock, log, signal }, () => {
    rebuildKeys();
  });
  /** Previous signing keys, so that tokens issued before a rotation stay valid. */
  let previousKeys: readonly SigningKey[] = [];
  let peerKeys: readonly ServiceAccountKey[] = [];
  let keys: ServiceAccountKeySet;
  const setPeerKeys = (shared: readonly string[]): void => {
    peerKeys = shared.flatMap(parseKeysOrEmpty);
    rebuildKeys();
  };
  const rebuildKeys = (): void => {
    const all = [signing, ...previousKeys, ...keysFromFlags().flat(), ...peerKeys];
    keys = { signing, all: [...new Map(all.map((key) => [key.id, key])).values()] };
  };
  rebuildKeys();
  const sharingOptions = {
    ...context,
    signal,
    root,
    dataDir: config.dataDir,
    pemType: publicKeys,
    getOwnPem: () => publicKeyPem(signing),
    onChange: setPeerKeys,
  };
  const rotateSigningKey = async (key: SigningKey): Promise<void> => {
    // Publish the key first, so that other servers can verify the first token that it signs.
    if (!config.inMemory)
      await publishNext(sharingOptions, publicKeyPem(key)).catch((cause: unknown) => {
        throw new RetryableReloadError('cannot publish the public key to the other servers', {
          cause,
        });
      });
    previousKeys = [...previousKeys, signing];
    signing = key;
    rebuildKeys();
  };
  const { path, pem } = initialKey;
  if (path !== undefined) {
    // The rotation runs in `read`, not `onChange`, because it is asynchronous and may need a retry.
    const read = async ([text = '']: readonly string[]) => rotateSigningKey(parseSigningKey(text));
    const flag = 'service-account-signing-key-file';
    const options = { clock, signal, log, flag, paths: [path], read, onChange: () => undefined };
    void watchFiles(options, [pem]);
  }
  // Only this step is retried, because each attempt at the others would add its file watchers.
  const publish = (): Promise<readonly string[]> => publishAndWatch(sharingOptions);
  if (!config.inMemory) setPeerKeys(await retryUntilStoreAvailable(publish, clock, starting));
  const replaceSigningKey = async (): Promise<void> => {
    ({ signing } = await openSigningKey(config));
    previousKeys = [];
  };
  keyUsers?.keys.push(toOwnKey(sharingOptions, replaceSigningKey, () => readWriteTimeMs(path)));
  return () => keys;
}

/** A key has no date of its own. */
const readWriteTimeMs = (path = ''): number | undefined =>
  statSync(path, { throwIfNoEntry: false })?.mtimeMs;

const publicKeyPem = ({ publicKey }: SigningKey): string =>
  publicKey.export({ type: 'spki', format: 'pem' });

interface LoadedSigningKey {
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
  accountTokens: { signingKeyFile },
}: Config): Promise<LoadedSigningKey> {
  if (signingKeyFile !== undefined) {
    const flag = 'service-account-signing-key-file';
    return readFlagFile(flag, signingKeyFile, (pem) => ({
      signing: parseSigningKey(pem),
      pem,
      path: signingKeyFile,
    }));
  }
  const directory = dataDir && join(dataDir, 'pki');
  const path = directory && join(directory, 'service-account.key');
  const storedPem = path && (await readFileIfExists(path));
  if (path && storedPem !== undefined)
    return { signing: parseStoredKey(path, storedPem), pem: storedPem, path };
  const { generatePrivateKey } = await import('../../../apiserver/pki/certificates.ts');
  const pem = generatePrivateKey();
  const isPersisted = directory !== undefined && path !== undefined && !inMemory;
  if (isPersisted) {
    ensureDirectory(directory);
    await writePrivate(path, pem, { flush: true });
  }
  return { signing: parseSigningKey(pem), pem, path: isPersisted ? path : undefined };
}

function parseStoredKey(path: string, pem: string): SigningKey {
  try {
    checkPrivateKey(pem);
    return parseSigningKey(pem);
  } catch (cause) {
    throw new Error(
      `${path} is damaged: it is not a valid signing key. ` +
        'Restore it from a backup, or remove it to generate a new one, which invalidates the ServiceAccount tokens that it signed',
      { cause },
    );
  }
}

function watchKeyFiles(
  { accountTokens: { keyFiles: paths } }: Config,
  deps: ReloadDeps,
  onChange: () => void,
): Promise<() => ReturnType<typeof parseServiceAccountKeys>[]> {
  const flag = 'service-account-key-file';
  const load = (read: ReadText) =>
    Promise.all(paths.map((path) => readFlagFile(flag, path, parseServiceAccountKeys, read)));
  return loadAndWatch({ flag, load, onChange }, deps);
}
