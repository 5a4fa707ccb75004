// A cluster's CA, and the certificates that users and kubelets can obtain from it.
import { createPublicKey } from 'node:crypto';
import {
  createCa,
  generatePrivateKey,
  signPublicKey,
} from '../../../apiserver/pki/certificates.ts';
import { memberServerName } from '../../../apiserver/pki/member-certificate.ts';
import { caCommonName, validity } from '../../../apiserver/pki/pki.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';

export const createClusterCa = () => createCa(caCommonName, validity(systemTimeMs(), 3650));

function issue(ca, organization, usages) {
  const key = generatePrivateKey();
  const leaf = signPublicKey(ca, {
    subject: { commonName: 'system:node:a', organizations: [organization] },
    publicKey: createPublicKey(key).export({ type: 'spki', format: 'der' }),
    dnsNames: [memberServerName],
    ipAddresses: ['127.0.0.1'],
    usages: ['digital signature', ...usages],
    validity: validity(systemTimeMs(), 365),
    isCa: false,
  });
  return { certificate: leaf + ca.certificate, key };
}

/** Each has the members' server name, so only the check of the role can reject it. */
export const issueNonMembers = (ca) => ({
  user: issue(ca, 'developers', ['client auth']),
  kubelet: issue(ca, 'system:nodes', ['client auth']),
  kubeletServing: issue(ca, 'system:nodes', ['server auth']),
  /** A release that did not reserve the group could have signed this. */
  groupOnly: issue(ca, 'frontdesk:members', ['client auth']),
  usagesOnly: issue(ca, 'system:nodes', ['client auth', 'server auth']),
});
