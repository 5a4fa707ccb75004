import type { KeyObject } from 'node:crypto';

/**
 * Compares two asymmetric keys. If their types differ, `KeyObject.equals` leaves an error in
 * OpenSSL's queue, and the next `createPrivateKey` in the process throws it, even for a valid key.
 */
export const isSameKey = (first: KeyObject, second: KeyObject): boolean =>
  first.asymmetricKeyType === second.asymmetricKeyType && first.equals(second);
