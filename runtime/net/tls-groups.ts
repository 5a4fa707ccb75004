// The key exchange groups that our TLS servers accept. These are Go's groups, which take 1 to 5 ms.
// OpenSSL's default also includes finite field groups, and ffdhe8192 blocks the event loop for 150
// ms per handshake.
import { createSecureContext } from 'node:tls';

const curves = 'X25519:P-256:P-384:P-521';

/**
 * The first list that OpenSSL supports is used. The post-quantum group needs OpenSSL 3.5, and FIPS
 * builds lack some curves.
 */
const candidates = [`X25519MLKEM768:${curves}`, curves, 'P-256:P-384:P-521'];

let selected: string | undefined;

/** Returns the value for the `ecdhCurve` option. */
export function keyExchangeGroups(): string {
  selected ??= candidates.find(isSupported) ?? 'auto';
  return selected;
}

function isSupported(ecdhCurve: string): boolean {
  try {
    // Without `ca`, Node.js would load its root certificates.
    createSecureContext({ ecdhCurve, ca: [] });
    return true;
  } catch {
    return false;
  }
}
