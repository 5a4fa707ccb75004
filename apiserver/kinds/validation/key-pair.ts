// Checks the certificate and key of a TLS Secret, in the words of Go's tls.X509KeyPair.
import { createPrivateKey } from 'node:crypto';
import { pemBlocks } from '../../apimachinery/pem.ts';
import { parseCertificate } from './certificate-data.ts';

const isKeyLabel = (label: string): boolean => /(^| )PRIVATE KEY$/.test(label);
const blocksOf = (encoded: string) => [
  ...pemBlocks(Buffer.from(encoded, 'base64').toString('latin1')),
];

function describeMissingCertificate(labels: readonly string[]): string {
  if (labels.length === 0) return 'tls: failed to find any PEM data in certificate input';
  if (labels.length === 1 && labels.some(isKeyLabel))
    return 'tls: failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched';
  return `tls: failed to find "CERTIFICATE" PEM block in certificate input after skipping PEM blocks of the following types: [${labels.join(' ')}]`;
}

function describeMissingKey(labels: readonly string[]): string {
  if (labels.length === 0) return 'tls: failed to find any PEM data in key input';
  if (labels.join() === 'CERTIFICATE')
    return 'tls: found a certificate rather than a key in the PEM for the private key';
  return `tls: failed to find PEM block with type ending in "PRIVATE KEY" in key input after skipping PEM blocks of the following types: [${labels.join(' ')}]`;
}

/** Takes base64-encoded PEM, and returns at most one warning. */
export function keyPairWarnings(certificateData: string, keyData: string): string[] {
  const [certificates, keys] = [blocksOf(certificateData), blocksOf(keyData)];
  const leaf = certificates.find(({ label }) => label === 'CERTIFICATE');
  if (leaf === undefined)
    return [describeMissingCertificate(certificates.map(({ label }) => label))];
  const keyBlock = keys.find(({ label }) => isKeyLabel(label));
  if (keyBlock === undefined) return [describeMissingKey(keys.map(({ label }) => label))];
  const certificate = parseCertificate(leaf.text);
  if (certificate === undefined) return ['x509: malformed certificate'];
  try {
    const key = createPrivateKey(keyBlock.text);
    if (key.asymmetricKeyType !== certificate.publicKey.asymmetricKeyType)
      return ['tls: private key type does not match public key type'];
    return certificate.checkPrivateKey(key) ? [] : ['tls: private key does not match public key'];
  } catch {
    return ['tls: failed to parse private key'];
  }
}
