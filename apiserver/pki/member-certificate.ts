// The certificate with which a member of a cluster identifies itself to the others, as a client and
// as a server. Each process issues its own from the cluster's CA, and keeps it only in memory.
//
// That CA also signs the CSRs of users and kubelets, so a valid chain does not make a member. The
// role consists of two things that no signer grants: the group, and both usages in one certificate.
// The second also excludes what a release that did not reserve the group has signed.
import { X509Certificate } from 'node:crypto';
import { mastersGroup, membersGroup } from '../apimachinery/user-info.ts';
import type { KeyPair } from './certificates.ts';
import { caCommonName } from './pki.ts';
import { subjectNames } from './subject-names.ts';

/**
 * The name in every member's certificate, and the TLS server name that asks for it. An address would
 * prove nothing more, because each member has the CA's key.
 */
export const memberServerName = 'member.frontdesk.invalid';

/** The OIDs of serverAuth and clientAuth. */
const requiredUsages = ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2'];

/**
 * The certificate is valid for as long as the CA, so that neither a long run nor a wrong clock
 * separates the members. Its chain includes the CA, which a joining member compares with its token.
 */
export async function issueMemberCertificate(ca: KeyPair): Promise<KeyPair> {
  const { createPeerCertificate } = await import('./certificates.ts');
  const { validFrom, validTo } = new X509Certificate(ca.certificate);
  const validity = { notBeforeMs: Date.parse(validFrom), notAfterMs: Date.parse(validTo) };
  const subject = { commonName: 'frontdesk:member', organizations: [membersGroup, mastersGroup] };
  const leaf = createPeerCertificate(ca, subject, memberServerName, validity);
  return { certificate: leaf.certificate + ca.certificate, key: leaf.key };
}

/** Returns the reason to reject a certificate from the cluster's CA, unless it is a member's. */
export function checkMemberRole(certificate: X509Certificate): string | undefined {
  const { subject, ext_key_usage: usages = [] } = certificate.toLegacyObject();
  const isMember =
    subjectNames(subject).organizations.includes(membersGroup) &&
    requiredUsages.every((usage) => usages.includes(usage));
  return isMember ? undefined : "its certificate is from the cluster's CA, but is not a member's";
}

/**
 * Returns the reason to reject a certificate that a user or kubelet can obtain with a CSR. An
 * operator's CA bundle for a peer or etcd port may include the cluster's CA, which signs those.
 * @param ownCa The CA in pki/, which the operator may have supplied. Undefined before it is generated.
 */
export function rejectUsersAndKubelets(
  certificate: X509Certificate,
  ownCa: X509Certificate | undefined,
): string | undefined {
  if (![`CN=${caCommonName}`, ownCa?.subject].includes(certificate.issuer)) return undefined;
  const { subject, ext_key_usage: usages = [] } = certificate.toLegacyObject();
  // Every signer grants exactly one extended usage, though a CSR may repeat it.
  if (new Set(usages).size !== 1) return undefined;
  return subjectNames(subject).organizations.includes(mastersGroup)
    ? undefined
    : "its certificate is a user's or a kubelet's from the cluster's CA";
}
