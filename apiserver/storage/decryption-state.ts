// The encryption layer records here what the codec needs to know about a stored value. The notes
// are keyed by the byte array, so the caches in between do not have to carry them.
import { errorMessage } from '../../runtime/text/error-message.ts';
import { ApiError } from '../apimachinery/api-error.ts';
import type { KeyValue, KeyValueStore } from '../../store/index.ts';

/** The store as the API sees it. It has `decrypt` if encryption at rest is configured. */
export interface DecryptingStore extends KeyValueStore {
  decrypt?(kv: KeyValue): Uint8Array;
}

const stale = new WeakSet<Uint8Array>();
const failures = new WeakMap<Uint8Array, DecryptionFailure>();

export interface DecryptionFailure {
  readonly why: string;
  /** Decrypts with the current keys. Returns undefined if they have not changed. */
  readonly retry: () => Uint8Array | undefined;
}

/** Marks a value that was not encrypted with the current write key. */
export const markStale = (value: Uint8Array): void => {
  stale.add(value);
};

export const isStaleEncryption = (value: Uint8Array): boolean => stale.has(value);

export const markUndecryptable = (value: Uint8Array, note: DecryptionFailure): void => {
  failures.set(value, note);
};

export const isUndecryptable = (value: Uint8Array): boolean => failures.has(value);

/** Retries a failed decryption, because the keys may have been reloaded since. */
export const retryDecryption = (value: Uint8Array): Uint8Array =>
  failures.get(value)?.retry() ?? value;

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
  const note = failures.get(value);
  if (note !== undefined) return new UnreadableValue(note.why, cause, true);
  const parsing = errorMessage(cause);
  return new UnreadableValue(isEncrypted(value) ? encryptedMessage : parsing, cause, false);
}

/** Adds the key to an error of the codec, which sees only values. */
export const withStorageKey = (error: unknown, key: string): unknown =>
  error instanceof UnreadableValue ? error.withKey(key) : error;

/** An encrypted value without a note was read by a server that has no encryption configuration. */
const encryptedMessage =
  'identity transformer tried to read encrypted data: --encryption-provider-config is not set';
const encryptedPrefix = Buffer.from('k8s:enc:');

export const isEncrypted = (value: Uint8Array): boolean =>
  // Every cached value is checked, and the first byte already rules out JSON.
  value[0] === encryptedPrefix[0] &&
  encryptedPrefix.equals(value.subarray(0, encryptedPrefix.length));
