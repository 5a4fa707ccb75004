// Decides what `frontdesk recover` does about the server's keys: which ones it restores from the
// snapshot, which are missing, and whether that is a reason to refuse. It never overwrites a key.
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { join, resolve, sep } from 'node:path';
import { parseSigningKey } from '../../apiserver/auth/authentication/service-account/keys.ts';
import { listEncryptionKeys } from '../../apiserver/encryption/encryption-config.ts';
import { isManagedKey } from '../../apiserver/encryption/managed-encryption.ts';
import { addMemberKeys, memberKeyPath } from '../../apiserver/pki/member-keys.ts';
import { readFileIfExists, savePair, writePrivate } from '../../apiserver/pki/pki.ts';
import { unsealKeys, type ServerKeys } from '../../apiserver/pki/recovery-key.ts';
import { parseSealingKeys, type SealingKey } from '../../apiserver/pki/sealing-key.ts';
import { recordRestoredKey } from '../../cluster/server/certs/published-keys.ts';
import { caCertificates } from '../../cluster/server/certs/shared-ca-bundle.ts';
import { ignoreInGit, writtenNames } from '../../runtime/files/git-ignore.ts';
import { writeOutput } from '../../runtime/files/write-output.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { ensureDirectory, type RecoveryPlan, type RecoverySource } from '../../store/index.ts';

export interface RecoveryKeyFile {
  readonly path: string;
  readonly keys: readonly SealingKey[];
}

export interface KeyPlanOptions {
  readonly dataDir: string;
  readonly from: string;
  readonly keyFile: RecoveryKeyFile | undefined;
}

export interface KeyPlan extends RecoveryPlan {
  readonly warnings: readonly string[];
  /** The file to which `writeFiles` writes the snapshot's encryption configuration. */
  readonly encryptionConfigPath?: string | undefined;
}

/** No error repeats the argument or the content, because either may be a key. */
export function readRecoveryKeyFile(path: string): RecoveryKeyFile {
  if (parseSealingKeys('recovery', Buffer.from(path)).length > 0)
    throw new Error('--recovery-key takes a file. Save the key in one, and name that');
  const keys = parseSealingKeys('recovery', readFileSync(path));
  if (keys.length > 0) return { path, keys };
  throw new Error(
    `${path} is damaged, or is not a recovery key. It must have the whole line that frontdesk snapshot key printed, which starts with frontdesk-recovery-key-`,
  );
}

/** @throws Error if the recovery key does not open the snapshot, which --force does not override. */
export async function planKeys(source: RecoverySource, options: KeyPlanOptions): Promise<KeyPlan> {
  const { keyFile, from } = options;
  if (keyFile === undefined) return planWithoutKey(source, options);
  const { sealedKeys } = source;
  if (sealedKeys === undefined)
    throw new Error(
      `${from} has no sealed keys. Name a snapshot that was taken after frontdesk snapshot key, or repeat without --recovery-key`,
    );
  const key = keyFile.keys.find(({ id }) => id === sealedKeys.recoveryKeyId);
  if (key === undefined)
    throw new Error(
      `${from} needs the recovery key ${sealedKeys.recoveryKeyId}, but ${keyFile.path} has ${keyFile.keys.map(({ id }) => id).join(' and ')}. ` +
        'The snapshot is from another cluster, or from before or after a replacement of the key. Check --from and --recovery-key',
    );
  const keys = await unsealKeys(sealedKeys, key).catch((cause: unknown) => {
    throw new Error(`the sealed keys of ${from} cannot be opened: ${errorMessage(cause)}`, {
      cause,
    });
  });
  return planRestoredKeys(source, keys, options);
}

const hasCa = (dataDir: string): boolean => existsSync(join(dataDir, 'pki', 'ca.key'));

/** The data has those keys itself, sealed to each member's key. */
const withoutManagedKeys = (names: readonly string[]): readonly string[] =>
  names.filter((name) => !isManagedKey(name));

function planWithoutKey(source: RecoverySource, { dataDir, from }: KeyPlanOptions): KeyPlan {
  const { sealedKeys, encryptionKeys, replaced } = source;
  const keyAdvice =
    sealedKeys && `repeat with --recovery-key and the key ${sealedKeys.recoveryKeyId}`;
  const warnings: string[] = [];
  const objections: string[] = [];
  if (!hasCa(dataDir))
    warnings.push(
      `${dataDir} has no pki/ca.key. To keep existing kubeconfigs valid, ${keyAdvice ?? 'copy pki/ from a backup or another member'} ` +
        'before you start the server. Otherwise, it creates a new CA, and users and --join need its new kubeconfig',
    );
  if (encryptionKeys.some(isManagedKey) && !existsSync(memberKeyPath(dataDir)))
    objections.push(
      `the Secrets in ${from} are encrypted with a key that the cluster manages, and ${memberKeyPath(dataDir)} is missing. ` +
        `To read them, ${keyAdvice ?? 'copy that file from a member of the cluster'}`,
    );
  const ownKeys = withoutManagedKeys(replaced?.encryptionKeys ?? []);
  const missing = withoutManagedKeys(encryptionKeys).filter((name) => !ownKeys.includes(name));
  if (missing.length > 0) {
    const need = `${from} has values that only the encryption key ${missing.join(' and ')} can read`;
    warnings.push(`${need}, so the file of --encryption-provider-config must have it`);
    // A machine that has kept its files probably has its configuration too, unless that has changed.
    const isNewMachine = replaced?.isSameCluster !== true && !hasCa(dataDir);
    const newKeys = ownKeys.filter((name) => !encryptionKeys.includes(name));
    const remedy =
      (keyAdvice ? `To restore the key from the snapshot, ${keyAdvice}. ` : '') +
      'If your encryption configuration has the key, use --force';
    if (newKeys.length > 0)
      objections.push(
        `${need}, but the data in ${dataDir} uses ${newKeys.join(' and ')}. ${remedy}`,
      );
    else if (isNewMachine)
      objections.push(`${need}, and existing kubeconfigs need its CA. ${remedy}`);
  }
  return { objections, warnings, writeFiles: () => Promise.resolve([]) };
}

async function planRestoredKeys(
  { encryptionKeys, replaced }: RecoverySource,
  keys: ServerKeys,
  { dataDir, from }: KeyPlanOptions,
): Promise<KeyPlan> {
  const { ca, encryptionConfig } = keys;
  const pki = join(dataDir, 'pki');
  const warnings: string[] = [];
  const objections: string[] = [];
  const ownCaKey = await readFileIfExists(join(pki, 'ca.key'));
  if (ca === undefined && ownCaKey === undefined)
    warnings.push(
      `${from} lacks the CA, because you supplied that. To keep existing kubeconfigs valid, copy its ca.crt and ca.key to ${pki} before you start the server`,
    );
  if (ca !== undefined && ownCaKey !== undefined && ownCaKey !== ca.key) {
    const conflict =
      `${pki} has another CA than ${from}, and a recovery never overwrites a key. ` +
      `For the snapshot's kubeconfigs to work, move ${pki} aside and repeat`;
    warnings.push(conflict);
    // A cluster that has replaced its CA since the snapshot must not return to a compromised one.
    if (replaced?.isSameCluster !== true) objections.push(`${conflict}. --force keeps that CA`);
  }
  const configured = encryptionConfig === undefined ? [] : listEncryptionKeys(encryptionConfig);
  const missing = withoutManagedKeys(encryptionKeys).filter((name) => !configured.includes(name));
  if (missing.length > 0)
    warnings.push(
      `the server that took ${from} lacked the encryption key ${missing.join(' and ')}, so the values that it encrypts stay unreadable until you add it`,
    );
  const config =
    encryptionConfig === undefined
      ? undefined
      : { text: encryptionConfig, path: await chooseConfigPath(encryptionConfig, dataDir) };
  return {
    objections,
    warnings,
    encryptionConfigPath: config?.path,
    // The configuration goes first, because its directory may turn out not to be writable.
    writeFiles: async () => [
      ...(config ? await writeConfig(config) : []),
      ...(await writePki(keys, dataDir)),
    ],
  };
}

/** The file goes into the working directory, because a data directory must not reveal its own keys. */
async function chooseConfigPath(text: string, dataDir: string): Promise<string> {
  if ((realpathSync('.') + sep).startsWith(realpathSync(dataDir) + sep))
    throw new Error(
      `the encryption configuration is written to the working directory, and must not be stored with the data. Repeat this outside ${resolve(dataDir)}`,
    );
  for (let count = 1; ; count++) {
    const path = resolve(`recovered-encryption${count === 1 ? '' : `-${count}`}.yaml`);
    if (((await readFileIfExists(path)) ?? text) === text) return path;
  }
}

async function writeConfig({ path, text }: Record<'path' | 'text', string>): Promise<string[]> {
  if (existsSync(path)) return [];
  await writeOutput(path, text, { holdsSecrets: true }).catch((cause: unknown) => {
    throw new Error(`${errorMessage(cause)}. Repeat this in a writable directory`, { cause });
  });
  return [path];
}

/** Writes the keys that the directory lacks, and resolves to the paths that it has written. */
async function writePki(keys: ServerKeys, dataDir: string): Promise<readonly string[]> {
  const pki = join(dataDir, 'pki');
  const created = existsSync(pki) ? [] : [pki];
  ensureDirectory(pki);
  const cas = [
    { name: 'ca', keyType: 'authorities', pair: keys.ca },
    { name: 'front-proxy-ca', keyType: 'front-proxy-cas', pair: keys.frontProxyCa },
  ] as const;
  for (const { name, keyType, pair } of cas) {
    const certificatePath = join(pki, `${name}.crt`);
    const keyPath = join(pki, `${name}.key`);
    if (pair === undefined || existsSync(keyPath)) continue;
    await savePair(certificatePath, keyPath, pair);
    const id = caCertificates.nameOf(pair.certificate);
    created.push(certificatePath, keyPath, ...(await recordRestoredKey(dataDir, keyType, id)));
  }
  const signingKeyPath = join(pki, 'service-account.key');
  if (keys.serviceAccountKey !== undefined && !existsSync(signingKeyPath)) {
    await writePrivate(signingKeyPath, keys.serviceAccountKey, { flush: true });
    const { id } = parseSigningKey(keys.serviceAccountKey);
    created.push(signingKeyPath, ...(await recordRestoredKey(dataDir, 'service-account-keys', id)));
  }
  const { memberKeys = [] } = keys;
  if (memberKeys.length > 0) {
    await addMemberKeys(dataDir, memberKeys);
    created.push(memberKeyPath(dataDir));
  }
  ignoreInGit(dataDir, writtenNames.pki);
  return created;
}
