// How a TLS client may agree on a key with a server of ours. OpenSSL by itself offers finite fields, too: a client that asked for the
// largest (ffdhe8192) kept everybody waiting for 150 ms with each handshake. These are the groups of programs in Go, which take 1 to 5 ms.
import { createSecureContext } from 'node:tls';

const curves = 'X25519:P-256:P-384:P-521';

/** The first that this OpenSSL knows: 3.5 and up have the one that holds against quantum computers, FIPS has not all of the curves. */
const lists = [`X25519MLKEM768:${curves}`, curves, 'P-256:P-384:P-521'];

let known: string | undefined;

/** For `ecdhCurve`. */
export function keyExchange(): string {
  known ??= lists.find(isKnown) ?? 'auto';
  return known;
}

function isKnown(ecdhCurve: string): boolean {
  try {
    createSecureContext({ ecdhCurve });
    return true;
  } catch {
    return false;
  }
}
