// Decides which permission lets a kubelet client CSR be approved automatically: the requester must
// be allowed to `create` one of these subresources of certificatesigningrequests.
import type { CertificateRequest } from '../../pki/csr.ts';

export type CsrApprovalSubresource = 'selfnodeclient' | 'nodeclient';

/**
 * Returns the subresources that allow automatic approval; permission on any one is enough.
 * `selfnodeclient` applies only if the user requests a certificate for its own name.
 */
export const csrApprovalSubresources = (
  user: string,
  request: CertificateRequest | undefined,
): readonly CsrApprovalSubresource[] =>
  request?.commonName === user ? ['selfnodeclient', 'nodeclient'] : ['nodeclient'];
