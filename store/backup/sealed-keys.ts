// The bucket in which a snapshot carries its server's keys. The store treats them as opaque text.
// etcd ignores a bucket that it does not know, so its tools still read the file.
import { Buffer } from 'node:buffer';
import type { BboltFile } from './bbolt-reader.ts';
import type { BucketSource } from './bbolt-writer.ts';

export interface SealedKeys {
  /** Names the recovery key that opens `ciphertext`. */
  readonly recoveryKeyId: string;
  readonly ciphertext: string;
}

/** Resolves to undefined if the cluster has no recovery key. */
export type SealKeys = () => Promise<SealedKeys | undefined>;

export const sealedKeysBucketName = 'frontdeskSealedKeys';

/** The bucket has one entry, whose key is the ID of the recovery key. */
export const sealedKeysBucket = ({ recoveryKeyId, ciphertext }: SealedKeys): BucketSource => ({
  name: sealedKeysBucketName,
  entries: () => [{ key: Buffer.from(recoveryKeyId), value: Buffer.from(ciphertext) }],
});

export function readSealedKeys(file: BboltFile): SealedKeys | undefined {
  const [entry] = file.entries(sealedKeysBucketName) ?? [];
  if (entry === undefined) return undefined;
  return {
    recoveryKeyId: Buffer.from(entry.key).toString(),
    ciphertext: Buffer.from(entry.value).toString(),
  };
}
