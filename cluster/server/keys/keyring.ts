// The keyring is one record in the store. It has the keys that the members share, sealed to each
// member, and the step that a running `frontdesk keys` command has reached. Its types are stored
// data, so fields may only be added.
import { randomUUID } from 'node:crypto';
import type { ManagedKey } from '../../../apiserver/encryption/managed-encryption.ts';
import type { KeyCommand } from '../../../apiserver/http/endpoints/key-types.ts';
import type { KeyPair } from '../../../apiserver/pki/certificates.ts';
import { seal, unseal, type SealingKey } from '../../../apiserver/pki/sealing-key.ts';
import { decodeUtf8, encodeUtf8 } from '../../../runtime/text/utf8.ts';
import {
  keyringRecordKey as key,
  mayChangeKeyRecords,
  type KeyRecordTxn,
  type KeyValueStore,
  type Op,
} from '../../../store/index.ts';

/** Every member finishes a step before the leader starts the next. README.md has their order. */
export const stepDescriptions = {
  prepare: 'Preparing the members',
  trust: 'Handing out the new CA',
  use: 'Switching to the new CA and signing keys',
  revoke: 'Revoking the earlier keys',
  distribute: 'Handing out the new encryption key',
  rewrite: 'Encrypting the Secrets',
  compact: 'Compacting the history',
  erase: "Erasing earlier copies from each member's database, log and snapshots",
} as const;

export type Step = keyof typeof stepDescriptions;

export interface KeyTask {
  readonly id: string;
  readonly command: KeyCommand;
  readonly step: Step;
  /** Only these members may get the new CA. */
  readonly confirmedIds: readonly string[];
  /** True for `encrypt`, and for a `replace` that has taken the place of one. */
  readonly erases: boolean;
  /** The store's revision at the start of `compact`, and then at that of `erase`. */
  readonly revision?: number;
}

/** @param superseded The task whose place the new one takes, and whose work it must finish. */
export const createTask = (
  command: KeyCommand,
  confirmedIds: readonly string[],
  superseded: KeyTask | undefined,
): KeyTask => ({
  id: randomUUID(),
  command,
  step: 'prepare',
  confirmedIds,
  erases: command === 'encrypt' || superseded?.erases === true,
});

export interface Recipient {
  /** Empty after the member has lost its private key, so that a peer seals a new copy. */
  readonly memberId: string;
  readonly publicKey: string;
}

export interface Keyring {
  /** The --etcd-prefix of the cluster, because an external etcd can hold several. */
  readonly keyRoot: string;
  readonly task?: KeyTask | undefined;
  /** The name of the key that encrypts Secrets. */
  readonly writeKey?: string | undefined;
  /** Empty while there is nothing to share. */
  readonly copies: readonly (Recipient & { readonly ciphertext: string })[];
}

/** The content of each copy. */
export interface SharedKeys {
  /** The newest key comes first. */
  readonly encryptionKeys: readonly ManagedKey[];
  /** The new CA, until each member has stored it. */
  readonly ca?: KeyPair | undefined;
}

export const noSharedKeys: SharedKeys = { encryptionKeys: [] };

export interface KeyringRecord {
  readonly keyring: Keyring | undefined;
  /** The revision at which the record was written, or 0. */
  readonly modRevision: number;
  /** The store's revision at the read. */
  readonly revision: number;
}

export async function readKeyring(
  store: KeyValueStore,
  consistency: 'linearizable' | 'local',
): Promise<KeyringRecord> {
  const { kvs, revision } = await store.range({ key, linearizable: consistency !== 'local' });
  const [kv] = kvs;
  // Safe because the store lets only `writeKeyring` change this key.
  const keyring = kv && (JSON.parse(decodeUtf8(kv.value)) as Keyring);
  return { keyring, modRevision: kv?.modRevision ?? 0, revision };
}

/**
 * Resolves to false, and changes nothing, if the record has changed since `previous` was read.
 * @param keyring Undefined deletes the record.
 */
export async function writeKeyring(
  store: KeyValueStore,
  previous: KeyringRecord,
  keyring: Keyring | undefined,
  otherOps: readonly Op[] = [],
): Promise<boolean> {
  const op: Op = keyring
    ? { type: 'put', key, value: encodeUtf8(JSON.stringify(keyring)) }
    : { type: 'delete', key };
  const txn: KeyRecordTxn = {
    compare: [{ key, target: 'mod', result: 'equal', number: previous.modRevision }],
    success: [op, ...otherOps],
    failure: [],
    [mayChangeKeyRecords]: true,
  };
  return (await store.txn(txn)).succeeded;
}

export const sealCopies = (
  shared: SharedKeys,
  recipients: readonly Recipient[],
): Promise<Keyring['copies']> =>
  Promise.all(
    recipients.map(async (it) => ({ ...it, ciphertext: await seal(shared, it.publicKey) })),
  );

/**
 * Resolves to undefined if no copy is sealed to one of the keys. The member's ID does not matter,
 * because a recovery changes it.
 */
export async function openCopy(
  keyring: Keyring | undefined,
  memberKeys: readonly SealingKey[],
): Promise<SharedKeys | undefined> {
  if (keyring === undefined || keyring.copies.length === 0) return noSharedKeys;
  for (const { publicKey, ciphertext } of keyring.copies) {
    const memberKey = memberKeys.find((it) => it.publicKey === publicKey);
    // Safe because `sealCopies` has written it.
    if (memberKey) return (await unseal(ciphertext, memberKey)) as SharedKeys;
  }
  return undefined;
}
