// Gives a starting server its copy of the cluster's keys, before it reads or writes any object.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  isManagedKey,
  secretsResource,
  ManagedEncryption,
} from '../../../apiserver/encryption/managed-encryption.ts';
import { memberKeyPath, readMemberKeys } from '../../../apiserver/pki/member-keys.ts';
import {
  caCommonName,
  frontProxyCaName,
  isGeneratedCa,
  readFileIfExists,
} from '../../../apiserver/pki/pki.ts';
import { BootstrapError, isStoreError, type KeyValueStore } from '../../../store/index.ts';
import type { Config } from '../../flags/config.ts';
import { peerCasPath } from '../certs/member-tls.ts';
import type { ClusterKeys, ServerContext } from '../server-context.ts';
import { isReplacingCa, reportOf } from './decide-keys.ts';
import { KeyCommands } from './key-commands.ts';
import { KeyManager, type OpenedKeyring } from './key-manager.ts';
import { KeyUsers } from './key-users.ts';
import { createTask, openCopy, readKeyring, writeKeyring } from './keyring.ts';
import { performStep, switchKeyFiles, trustOnlyOwnCa } from './member-steps.ts';
import { countSecretsByKey, rewriteSecrets } from './stored-secrets.ts';

export interface KeyContext {
  readonly dataDir: string;
  readonly managedEncryption: ManagedEncryption;
  readonly keyUsers: KeyUsers;
}

export const createKeyContext = (dataDir: string): KeyContext => ({
  dataDir,
  managedEncryption: new ManagedEncryption(),
  keyUsers: new KeyUsers(),
});

/**
 * Resolves to undefined with an external etcd, which has no `keys` commands.
 * @throws BootstrapError if the server lacks the key of its Secrets.
 */
export async function openKeys(
  config: Config,
  context: ServerContext,
  { dataDir, managedEncryption: encryption, keyUsers }: KeyContext,
): Promise<ClusterKeys | undefined> {
  const { keyRoot } = config;
  const { store, node, log, lifetime } = context;
  if (node === undefined) {
    await loadFromEtcd(config, context, dataDir, encryption);
    return undefined;
  }
  let keptFiles: readonly string[] = [];
  const suppliedKey = await findSuppliedKey(config, dataDir);
  const describe = () => ({
    ownKeys: keyUsers.keys.map((key) => key.describe()),
    encryptsWithFile: context.encryption?.keys()(secretsResource)?.[0]?.cipher !== undefined,
    suppliedKey,
    otherCredentials: listOtherCredentials(config),
    keptFiles: keptFiles.filter((path) => existsSync(path)),
  });
  const manager = new KeyManager({ ...context, node, dataDir, encryption, describe });
  context.sharedSettings?.reportKeysWith(() => manager.report);
  const opened = await obtainCopy(config, context, dataDir, manager);

  const onKeptFiles = (paths: readonly string[]): void => {
    keptFiles = paths;
    if (paths.length > 0) log('files may hold earlier copies of Secrets', { paths: paths.join() });
  };
  const stepDeps = { ...context, dataDir, keyUsers, onKeptFiles };
  const task = opened.keyring?.task;
  // The server must not publish its old keys again once the others have switched.
  if (task?.step === 'use' && opened.shared?.ca) await switchKeyFiles(opened.shared.ca, stepDeps);
  // The restore of an earlier snapshot ends a replacement.
  if (!isReplacingCa(task) && existsSync(peerCasPath(dataDir))) await trustOnlyOwnCa(stepDeps);
  return {
    operations: new KeyCommands({ store, node, keyRoot, manager }),
    start: ({ store: apiStore, caches }) =>
      void manager.run(
        {
          performStep: (current, shared) => performStep(current, shared, stepDeps, caches),
          rewriteSecrets: (keyName, onProgress) =>
            rewriteSecrets({ backend: store, store: apiStore, keyRoot }, keyName, onProgress),
        },
        lifetime.signal,
      ),
  };
}

/**
 * Loads the keys of data that has left its cluster, in which they cannot change any more. Resolves
 * to false if the data directory lacks a member's key.
 */
export async function loadEncryptionKeys(
  store: KeyValueStore,
  keyRoot: string,
  dataDir: string | undefined,
  encryption: ManagedEncryption,
): Promise<boolean> {
  const { keyring } = await readKeyring(store, 'linearizable');
  if (keyring?.keyRoot !== keyRoot || keyring.writeKey === undefined) return true;
  const shared = await openCopy(
    keyring,
    dataDir === undefined ? [] : await readMemberKeys(dataDir),
  );
  if (shared) encryption.setKeys(shared.encryptionKeys, keyring.writeKey);
  return shared !== undefined;
}

async function loadFromEtcd(
  config: Config,
  context: ServerContext,
  dataDir: string,
  encryption: ManagedEncryption,
): Promise<void> {
  try {
    const isLoaded = await loadEncryptionKeys(context.store, config.keyRoot, dataDir, encryption);
    if (!isLoaded) await refuseLostKeys(config, context, dataDir);
  } catch (error) {
    // An etcd user may have access only to --etcd-prefix. A later check refuses unreadable Secrets.
    if (!isStoreError(error, 'permission-denied')) throw error;
  }
}

/** The result lacks the shared keys only if the operator has declared them lost. */
async function obtainCopy(
  config: Config,
  context: ServerContext,
  dataDir: string,
  manager: KeyManager,
): Promise<OpenedKeyring> {
  const { store, log, starting } = context;
  for (let attempt = 1; ; attempt++) {
    const opened = await manager.load();
    if (opened.shared) return opened;
    const members = await manager.readMembers();
    if (members.every((member) => reportOf(member)?.lacksCopy)) {
      if (await refuseLostKeys(config, context, dataDir)) return opened;
      // Nothing needs the lost keys, so encryption stays on with a new one.
      const task = createTask('encrypt', [], undefined);
      const keyring = { keyRoot: config.keyRoot, copies: [], task };
      await writeKeyring(store, opened, opened.keyring?.writeKey ? keyring : undefined);
      continue;
    }
    if (attempt === 1) log("waiting for another member to hand over the cluster's keys");
    await manager.requestCopy(opened);
    await manager.waitForChange(opened, starting);
    starting.throwIfAborted();
  }
}

/**
 * Resolves to true if Secrets need the lost keys, but the operator has declared them lost.
 * @throws BootstrapError if Secrets need them otherwise.
 */
async function refuseLostKeys(
  { keyRoot }: Config,
  { store, encryption }: ServerContext,
  dataDir: string,
): Promise<boolean> {
  const areNeeded = (await countSecretsByKey(store, keyRoot)).keys().some(isManagedKey);
  if (!areNeeded || encryption?.declaresKeysLost() === true) return areNeeded;
  throw new BootstrapError(
    `the Secrets are encrypted with a key that the cluster manages, but ${memberKeyPath(dataDir)} is missing or cannot open it. ` +
      'Copy that file from a backup, or from the directory that frontdesk recover --data-dir=NEW --from=SNAPSHOT --recovery-key=FILE creates. ' +
      'See "An encryption key is lost" in docs/guides/troubleshoot.md',
  );
}

async function findSuppliedKey(config: Config, dataDir: string): Promise<string | undefined> {
  if (config.accountTokens.signingKeyFile !== undefined)
    return '--service-account-signing-key-file';
  if (await isSuppliedCa(join(dataDir, 'pki', 'ca.crt'), caCommonName)) return 'pki/ca.crt';
  const proxyCaPath = join(dataDir, 'pki', 'front-proxy-ca.crt');
  return (await isSuppliedCa(proxyCaPath, frontProxyCaName)) ? 'pki/front-proxy-ca.crt' : undefined;
}

async function isSuppliedCa(path: string, commonName: string): Promise<boolean> {
  const certificate = await readFileIfExists(path);
  try {
    return certificate !== undefined && !isGeneratedCa({ certificate }, commonName);
  } catch {
    return false; // The start reports a damaged certificate with its remedy.
  }
}

function listOtherCredentials(config: Config): readonly string[] {
  const isSetByFlag = {
    '--client-ca-file': config.clientCaFile !== undefined,
    '--enable-bootstrap-token-auth': config.bootstrapTokens,
    '--peer-trusted-ca-file': config.store.peers.tls.trusted !== undefined,
    '--requestheader-client-ca-file': config.frontProxy.caFile !== undefined,
    '--service-account-key-file': config.accountTokens.keyFiles.length > 0,
    '--token-auth-file': config.tokenFile !== undefined,
    '--trusted-ca-file': config.store.clients.tls.trusted !== undefined,
  };
  return Object.entries(isSetByFlag).flatMap(([flag, isSet]) => (isSet ? [flag] : []));
}
