// Finds the paths from a client certificate to a CA bundle. OpenSSL verifies the certificate against
// the union of all bundles at the time of the handshake, which does not tell users from front
// proxies and does not notice that a CA was removed afterwards. It also tries only one of several
// CAs with the same subject.
import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';

/** Starts with the client's own certificate. */
type Chain = readonly X509Certificate[];

const maxChainLength = 8;

/** Returns the client's certificate and its presented issuers. None of them is verified. */
export function presentedChainOf(socket: TLSSocket): Chain {
  const chain: X509Certificate[] = [];
  // Node.js returns an empty object, or nothing, where there is no certificate.
  let link: Partial<DetailedPeerCertificate> | undefined = socket.getPeerCertificate(true);
  while (link?.raw !== undefined && chain.length < maxChainLength) {
    chain.push(new X509Certificate(link.raw));
    link = link.issuerCertificate === link ? undefined : link.issuerCertificate;
  }
  return chain;
}

/**
 * Reports whether the chain has a path to the bundle whose signatures and dates are valid, and that
 * `isAcceptable`. As in Go, the bundle may hold the leaf itself.
 */
export function chainsToBundle(
  chain: Chain,
  bundle: readonly X509Certificate[],
  nowMs: number,
  isAcceptable: (path: Chain) => boolean,
): boolean {
  const isCurrent = ({ validFrom, validTo }: X509Certificate): boolean =>
    Date.parse(validFrom) <= nowMs && nowMs <= Date.parse(validTo);
  const isValid = (path: Chain): boolean => path.every(isCurrent) && isAcceptable(path);
  return bundle.some((anchor) => {
    if (anchor.fingerprint256 === chain[0]?.fingerprint256) return isValid([anchor]);
    // An X.509 v1 root is self-signed and has no CA flag.
    if (!anchor.ca && !anchor.checkIssued(anchor)) return false;
    return chain.some((_, index) => {
      const below = chain.slice(0, index + 1);
      return descendsFrom(below, anchor) && isValid([...below, anchor]);
    });
  });
}

/** Starts at the issuer, so that no signature is checked with an untrusted public key. */
function descendsFrom(chain: Chain, issuer: X509Certificate): boolean {
  const last = chain.at(-1);
  if (last === undefined || !isSignedBy(last, issuer)) return false;
  return chain.length === 1 || (last.ca && descendsFrom(chain.slice(0, -1), last));
}

/** As in Go, the key identifiers need not match if the names do. They can change when a CA is renewed. */
const isSignedBy = (certificate: X509Certificate, issuer: X509Certificate): boolean =>
  (certificate.issuer === issuer.subject || certificate.checkIssued(issuer)) &&
  certificate.verify(issuer.publicKey);

export const parsePemCertificates = (pem: string): readonly X509Certificate[] =>
  (pem.match(pemCertificate) ?? []).map((block) => new X509Certificate(block));

const pemCertificate = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
