// Encrypts Secrets with the keys that the cluster manages. `frontdesk keys encrypt` can add the first
// key at any time, so the store is wrapped from the start.
import type { KeyValueStore } from '../../store/index.ts';
import { aesGcm } from './ciphers.ts';
import { EncryptingStore, type EncryptionDeps } from './encrypting-store.ts';
import { identityKey, type EncryptionKey, type EncryptionKeyLookup } from './value-transformer.ts';

/** It is stored data, so fields may only be added. */
export interface ManagedKey {
  readonly name: string;
  /** 32 bytes, in base64. */
  readonly secret: string;
  readonly createdAtMs: number;
}

export const managedKeyPrefix = 'frontdesk-managed-';

export const secretsResource = { group: '', plural: 'secrets' } as const;

/** Takes the provider and the name that a stored value has, such as `aesgcm:key1`. */
export const isManagedKey = (name: string | undefined): boolean =>
  name?.startsWith(`aesgcm:${managedKeyPrefix}`) === true;

const noFile: EncryptionKeyLookup = () => undefined;

export class ManagedEncryption {
  /** The first one encrypts. It is empty until the cluster has a key. */
  #keys: readonly EncryptionKey[] = [];

  get hasKeys(): boolean {
    return this.#keys.length > 0;
  }

  /** @param writeKey The name of the key that encrypts. Without one, the keys only decrypt. */
  setKeys(keys: readonly ManagedKey[], writeKey: string | undefined): void {
    const writing = keys.filter(({ name }) => name === writeKey).map(toEncryptionKey);
    const reading = keys.filter(({ name }) => name !== writeKey).map(toEncryptionKey);
    this.#keys = keys.length === 0 ? [] : [...writing, identityKey, ...reading];
  }

  /**
   * Adds the managed keys to those of --encryption-provider-config. The file's key encrypts unless it
   * is `identity`. All keys decrypt, so that a cluster can move from either to the other.
   */
  combine(file: EncryptionKeyLookup): EncryptionKeyLookup {
    const managed = this.#keys;
    if (managed.length === 0) return file;
    return (resource) => {
      const fromFile = file(resource);
      const { group, plural } = secretsResource;
      if (resource.group !== group || resource.plural !== plural) return fromFile;
      if (fromFile?.[0]?.cipher === undefined) return [...managed, ...(fromFile ?? [])];
      return [...fromFile, ...managed.filter(({ cipher }) => cipher !== undefined)];
    };
  }

  /** Wraps the store of a server without --encryption-provider-config. */
  wrap(store: KeyValueStore, resourceOf: EncryptionDeps['resourceOf']): KeyValueStore {
    const isOff = (): boolean => !this.hasKeys;
    return new EncryptingStore(store, { keys: () => this.combine(noFile), resourceOf, isOff });
  }
}

const toEncryptionKey = ({ name, secret }: ManagedKey): EncryptionKey => ({
  prefix: Buffer.from(`k8s:enc:aesgcm:v1:${name}:`),
  cipher: aesGcm(Buffer.from(secret, 'base64')),
});
