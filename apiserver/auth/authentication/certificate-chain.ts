// Decides which CA bundle a client certificate belongs to. OpenSSL verifies the certificate against
// the union of all bundles at the time of the handshake, which does not tell users from front
// proxies and does not notice that a CA was removed afterwards.
import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';

const maxChainLength = 8;

/** Returns the client's certificate and its issuers, as far as each has signed the previous one. */
export function verifiedChainOf(socket: TLSSocket, nowMs: number): readonly X509Certificate[] {
  const chain: X509Certificate[] = [];
  // Node.js returns an empty object, or nothing, where there is no certificate.
  let link: Partial<DetailedPeerCertificate> | undefined = socket.getPeerCertificate(true);
  while (link?.raw !== undefined && chain.length < maxChainLength) {
    const certificate = new X509Certificate(link.raw);
    const previous = chain.at(-1);
    if (previous && !(certificate.ca && isIssuedBy(previous, certificate, nowMs))) break;
    chain.push(certificate);
    link = link.issuerCertificate === link ? undefined : link.issuerCertificate;
  }
  return chain;
}

/** Reports whether a chain leads to a bundle. As in Go, the bundle may hold the leaf itself. */
export function chainsToBundle(
  chain: readonly X509Certificate[],
  bundle: readonly X509Certificate[],
  nowMs: number,
): boolean {
  return bundle.some((anchor) => {
    if (anchor.fingerprint256 === chain[0]?.fingerprint256) return true;
    // An X.509 v1 root is self-signed and has no CA flag.
    const canIssue = anchor.ca || anchor.checkIssued(anchor);
    return canIssue && chain.some((certificate) => isIssuedBy(certificate, anchor, nowMs));
  });
}

const isIssuedBy = (
  certificate: X509Certificate,
  issuer: X509Certificate,
  nowMs: number,
): boolean =>
  certificate.checkIssued(issuer) &&
  Date.parse(issuer.validFrom) <= nowMs &&
  nowMs <= Date.parse(issuer.validTo) &&
  certificate.verify(issuer.publicKey);

export const parsePemCertificates = (pem: string): readonly X509Certificate[] =>
  (pem.match(pemCertificate) ?? []).map((block) => new X509Certificate(block));

const pemCertificate = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
