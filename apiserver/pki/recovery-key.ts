// Seals a server's keys to the recovery key, so that a snapshot can carry them.
import type { SealedKeys } from '../../store/index.ts';
import type { KeyPair } from './certificates.ts';
import { seal, unseal, type PublicSealingKey, type SealingKey } from './sealing-key.ts';

/** The content of a snapshot's sealed keys. It is stored data, so fields may only be added. */
export interface ServerKeys {
  /** Absent if the operator has supplied the CA. */
  readonly ca?: KeyPair | undefined;
  readonly frontProxyCa?: KeyPair | undefined;
  readonly serviceAccountKey?: string | undefined;
  /** The text of the EncryptionConfiguration. */
  readonly encryptionConfig?: string | undefined;
  /** These open the server's copy in the snapshot's keyring. */
  readonly memberKeys?: readonly SealingKey[] | undefined;
}

export async function sealKeys(keys: ServerKeys, to: PublicSealingKey): Promise<SealedKeys> {
  return { recoveryKeyId: to.id, ciphertext: await seal(keys, to.publicKey) };
}

/** Rejects if the keys were sealed to another key, or have been changed. */
export async function unsealKeys({ ciphertext }: SealedKeys, key: SealingKey): Promise<ServerKeys> {
  // Safe because `sealKeys` has written it, and a recovery trusts its snapshot with all data anyway.
  return (await unseal(ciphertext, key)) as ServerKeys;
}
