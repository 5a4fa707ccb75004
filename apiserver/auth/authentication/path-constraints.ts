// Checks the extensions and algorithms of a client's certification path (RFC 5280 §6.1), with the
// rules of Go's x509.Certificate.Verify. A path with anything that is not checked here is refused.
import type { X509Certificate } from 'node:crypto';
import { loadAsn1 } from '../../pki/asn1.ts';

const basicConstraints = '2.5.29.19';
const extendedKeyUsage = '2.5.29.37';
/** Go ignores this extension, but old CAs use it to limit a certificate to servers. */
const netscapeType = '2.16.840.1.113730.1.1';
const netscapeClientBit = 0x80;
const clientPurposes = [
  '1.3.6.1.5.5.7.3.2', // clientAuth
  '2.5.29.37.0', // anyExtendedKeyUsage
];

/** Only these extensions may be critical. */
const understoodExtensions = [
  basicConstraints,
  extendedKeyUsage,
  '2.5.29.15', // keyUsage, which Go checks only for an issuer
  '2.5.29.17', // subjectAltName, which matters only under name constraints
  '2.5.29.32', // certificatePolicies, which matter only under policy constraints
];

/** These restrict a path even if they are not critical. */
const unsupportedExtensions = [
  '2.5.29.30', // nameConstraints
  '2.5.29.33', // policyMappings
  '2.5.29.36', // policyConstraints
];

const signatureAlgorithms = [
  '1.2.840.113549.1.1.11', // RSA with SHA-256
  '1.2.840.113549.1.1.12', // RSA with SHA-384
  '1.2.840.113549.1.1.13', // RSA with SHA-512
  '1.2.840.10045.4.3.2', // ECDSA with SHA-256
  '1.2.840.10045.4.3.3', // ECDSA with SHA-384
  '1.2.840.10045.4.3.4', // ECDSA with SHA-512
  '1.3.101.112', // Ed25519
];
const curves = ['prime256v1', 'secp384r1', 'secp521r1'];
const minRsaBits = 2048;

/** `path` leads from the leaf to the trust anchor. The caller has checked its signatures and dates. */
export function meetsPathConstraints(path: readonly X509Certificate[]): boolean {
  try {
    return path.every(
      (certificate, depth) =>
        hasStrongKey(certificate) && isUsableAt(certificate, depth, depth === path.length - 1),
    );
  } catch {
    // A key or an extension is malformed.
    return false;
  }
}

function hasStrongKey({ publicKey }: X509Certificate): boolean {
  const { modulusLength = 0, namedCurve = '' } = publicKey.asymmetricKeyDetails ?? {};
  if (publicKey.asymmetricKeyType === 'rsa') return modulusLength >= minRsaBits;
  return publicKey.asymmetricKeyType === 'ed25519' || curves.includes(namedCurve);
}

/** The leaf has the depth 0. */
function isUsableAt(certificate: X509Certificate, depth: number, isAnchor: boolean): boolean {
  const { AsnConvert, BitString } = loadAsn1('@peculiar/asn1-schema');
  const { BasicConstraints, Certificate, ExtendedKeyUsage, Version } =
    loadAsn1('@peculiar/asn1-x509');
  const { version, signature, extensions } = AsnConvert.parse(
    certificate.raw,
    Certificate,
  ).tbsCertificate;
  // The bundle vouches for an anchor, so its own signature does not matter.
  if (!isAnchor && !signatureAlgorithms.includes(signature.algorithm)) return false;
  // `ca` is also false for a key usage without keyCertSign. An X.509 v1 root has no extensions.
  const mayIssue = certificate.ca || (isAnchor && version === Version.v1);
  if (depth > 0 && !mayIssue) return false;
  if (extensions === undefined) return true;
  return extensions.every(({ extnID, extnValue, critical }) => {
    if (extnID === extendedKeyUsage)
      return AsnConvert.parse(extnValue, ExtendedKeyUsage).some((id) =>
        clientPurposes.includes(id),
      );
    if (extnID === basicConstraints) {
      const { pathLenConstraint = Infinity } = AsnConvert.parse(extnValue, BasicConstraints);
      const intermediatesBelow = depth - 1;
      return intermediatesBelow <= pathLenConstraint;
    }
    if (extnID === netscapeType && depth === 0 && !critical) {
      const { value } = AsnConvert.parse(extnValue, BitString);
      return (new DataView(value).getUint8(0) & netscapeClientBit) !== 0;
    }
    return critical
      ? understoodExtensions.includes(extnID)
      : !unsupportedExtensions.includes(extnID);
  });
}
