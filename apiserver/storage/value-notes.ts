// What is known of a stored value beside its bytes, told by who read it out of an encrypted store (encryption/) to who makes
// objects of it. By the bytes themselves: a value passes through many hands that have no business with this.
import { ApiError } from '../object/api-error.js';
import type { KeyValue, KeyValueStore } from '../../store/index.js';

/** The store as the API sees it. It has `decrypt` if encryption at rest is configured. */
export interface DecryptingStore extends KeyValueStore {
  decrypt?(kv: KeyValue): Uint8Array;
}

const dated = new WeakSet<Uint8Array>();
const unread = new WeakMap<Uint8Array, Unread>();

export interface Unread {
  readonly why: string;
  /** By the keys that there are now; undefined: they are the same. */
  readonly openAgain: () => Uint8Array | undefined;
}

/** It lies there in another way than it would be written now. */
export const noteDated = (value: Uint8Array): void => {
  dated.add(value);
};

export const isDated = (value: Uint8Array): boolean => dated.has(value);

/** Nobody could decrypt it. */
export const noteUnread = (value: Uint8Array, note: Unread): void => {
  unread.set(value, note);
};

/** What nobody could decrypt may be readable by now: the keys may have been changed since. */
export const asReadNow = (value: Uint8Array): Uint8Array => unread.get(value)?.openAgain() ?? value;

/** A stored value cannot be decrypted or decoded. */
export class UnreadableValue extends ApiError {
  /** Undefined once the message names the key. */
  readonly #reason: string | undefined;

  constructor(message: string, cause: unknown, namesKey: boolean) {
    super(500, 'InternalError', `Internal error occurred: ${message}`, {
      details: { causes: [{ message }] },
      cause,
    });
    this.#reason = namesKey ? undefined : message;
  }

  withKey(key: string): UnreadableValue {
    if (this.#reason === undefined) return this;
    const message = `unable to decode key ${JSON.stringify(key)}: ${this.#reason}`;
    return new UnreadableValue(message, this.cause, true);
  }
}

export function unreadable(value: Uint8Array, cause: unknown): UnreadableValue {
  const note = unread.get(value);
  if (note !== undefined) return new UnreadableValue(note.why, cause, true);
  const parsing = cause instanceof Error ? cause.message : String(cause);
  return new UnreadableValue(isEncrypted(value) ? encryptedMessage : parsing, cause, false);
}

/** Adds the key to an error of the codec, which sees only values. */
export const namingKey = (error: unknown, key: string): unknown =>
  error instanceof UnreadableValue ? error.withKey(key) : error;

/** Who reads it out of a store that knows no keys has most likely left out the flag. */
const encryptedMessage =
  'identity transformer tried to read encrypted data: --encryption-provider-config is not set';
const encryptedPrefix = Buffer.from('k8s:enc:');

export const isEncrypted = (value: Uint8Array): boolean =>
  encryptedPrefix.equals(value.subarray(0, encryptedPrefix.length));
