// Manages the keys of ServiceAccount tokens: this server's signing key, the verification keys from
// flags, and the public keys of other servers that share the store. Private keys are never shared.
import { join } from 'node:path';
import type { FindObject } from '../../auth/authentication/bound-object-lookup.js';
import {
  readAccountKeys,
  signingKey,
  type AccountKey,
  type AccountKeys,
  type SigningKey,
} from '../../auth/authentication/service-account/keys.js';
import { lookupIn } from '../../admission/listers.js';
import type { Config } from '../../flags/config.js';
import { apiServer } from '../../apimachinery/user-info.js';
import { readIfThere, writePrivate } from '../../pki/pki.js';
import { localClient } from '../../rest/local-client.js';
import type { RestDeps } from '../../rest/rest-deps.js';
import { makeFolder } from '../../../store/index.js';
import { followFiles, NotUsableYet } from '../file-watcher.js';
import { readNamed } from '../flag-files.js';
import { publishNext, shareTrust, type Shared } from '../certs/shared-ca-bundle.js';
import type { TrustGround } from '../certs/ca-bundle.js';

const publicKeys: Shared = {
  folder: '.service-account-keys',
  nameOf: (pem) => keysIn(pem)[0]?.id ?? '',
  isGood: (pem) => keysIn(pem).length > 0,
};

function keysIn(pem: string): readonly AccountKey[] {
  try {
    return readAccountKeys(pem);
  } catch {
    return [];
  }
}

/**
 * Enables issuing and verifying ServiceAccount tokens.
 * @throws UsageError if a key file is unreadable or invalid.
 */
export async function openAccountTokens(
  config: Config,
  ground: TrustGround,
  deps: RestDeps,
): Promise<void> {
  const client = localClient(deps, apiServer, { manager: 'kube-apiserver' });
  const keys = await openKeys(config, ground, deps.layout.root);
  deps.accountTokens.open(keys, findIn(deps), (secret, labels) => {
    const { uid, name, namespace } = secret.metadata;
    const ref = { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace } };
    return client.patch(ref, { metadata: { uid, labels } });
  });
}

/** Returns a lookup of current core/v1 objects in the watch caches. */
export function findIn({ catalog, caches }: RestDeps): FindObject {
  const look = lookupIn(catalog, caches);
  return (plural, path) => look({ group: '', version: 'v1', plural }, path);
}

async function openKeys(
  config: Config,
  { store, clock, lifetime, log }: TrustGround,
  root: string,
): Promise<() => AccountKeys> {
  const { keyFiles } = config.accountTokens;
  const own = await openSigningKey(config);
  let { signing } = own;
  const named = await Promise.all(
    keyFiles.map((path) => readNamed('service-account-key-file', path, readAccountKeys)),
  );
  /** Previous signing keys, so that tokens issued before a rotation stay valid. */
  const former: SigningKey[] = [];
  let ofOthers: readonly AccountKey[] = [];
  let keys: AccountKeys;
  const learn = (shared: readonly string[]): void => {
    ofOthers = shared.flatMap(keysIn);
    renew();
  };
  const renew = (): void => {
    const all = [signing, ...former, ...named.flat(), ...ofOthers];
    keys = { signing, all: [...new Map(all.map((key) => [key.id, key])).values()] };
  };
  renew();
  const { signal } = lifetime;
  const sharing = {
    ...{ store, clock, signal, root, log, dataDir: config.dataDir },
    ...{ shared: publicKeys, own: () => publicHalf(signing), changed: learn },
  };
  const changed = async (key: SigningKey): Promise<void> => {
    // Publish the key first, so that other servers can verify the first token that it signs.
    if (!config.inMemory)
      await publishNext(sharing, publicHalf(key)).catch((cause: unknown) => {
        throw new NotUsableYet('cannot publish the public key to the other servers', { cause });
      });
    former.push(signing);
    signing = key;
    renew();
  };
  const { path, pem } = own;
  if (path !== undefined) {
    const read = async ([text = '']: readonly string[]) => changed(signingKey(text));
    const flag = 'service-account-signing-key-file';
    const following = { clock, signal, log, flag, paths: [path], read, changed: () => undefined };
    void followFiles(following, [pem]);
  }
  if (!config.inMemory) learn(await shareTrust(sharing));
  return () => keys;
}

const publicHalf = ({ publicKey }: SigningKey): string =>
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
    return readNamed(flag, named, (pem) => ({ signing: signingKey(pem), pem, path: named }));
  }
  const folder = dataDir && join(dataDir, 'pki');
  const path = folder && join(folder, 'service-account.key');
  const found = path && (await readIfThere(path));
  if (found) return { signing: signingKey(found), pem: found, path };
  const { newKey } = await import('../../pki/certificates.js');
  const pem = newKey();
  const isKept = folder !== undefined && path !== undefined && !inMemory;
  if (isKept) {
    makeFolder(folder);
    await writePrivate(path, pem);
  }
  return { signing: signingKey(pem), pem, path: isKept ? path : undefined };
}
