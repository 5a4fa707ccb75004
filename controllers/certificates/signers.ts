// The built-in Kubernetes signers and the restrictions that each places on a CSR. See
// https://kubernetes.io/docs/reference/access-authn-authz/certificate-signing-requests/#kubernetes-signers
import { membersGroup } from '../../apiserver/apimachinery/user-info.ts';
import { kubeletClientSigner } from '../../apiserver/kinds/validation/signer-name.ts';
import type { CertificateRequest, SanType } from '../../apiserver/pki/csr.ts';

/** Returns an error message, or undefined if the signer accepts the request. */
type SignerValidator = (
  request: CertificateRequest,
  usages: readonly string[],
) => string | undefined;

const digitalSignature = 'digital signature';
const keyEncipherment = 'key encipherment';

function validateClientUsages(usages: readonly string[]): string | undefined {
  const requiredUsage = 'client auth';
  const invalidUsage = usages.find(
    (usage) => ![requiredUsage, digitalSignature, keyEncipherment].includes(usage),
  );
  if (invalidUsage !== undefined) return `invalid usage for client certificate: ${invalidUsage}`;
  return usages.includes(requiredUsage)
    ? undefined
    : `missing required usage for client certificate: ${requiredUsage}`;
}

const validateNodeOrganization = ({ organizations }: CertificateRequest): string | undefined =>
  organizations.length === 1 && organizations[0] === 'system:nodes'
    ? undefined
    : 'subject organization is not system:nodes';

const validateNodeCommonName = ({ commonName }: CertificateRequest): string | undefined =>
  commonName.startsWith('system:node:')
    ? undefined
    : 'subject common name does not begin with system:node:';

/**
 * A kubelet must request exactly these usages. Key encipherment is optional, because only some key
 * types support it.
 */
function validateKubeletUsages(
  usages: readonly string[],
  requiredUsage: string,
): string | undefined {
  const requested = new Set(usages);
  requested.delete(keyEncipherment);
  return requested.size === 2 && requested.has(digitalSignature) && requested.has(requiredUsage)
    ? undefined
    : `usages did not match [${[digitalSignature, keyEncipherment, requiredUsage].sort().join(' ')}]`;
}

function forbidSanTypes(
  { sanTypes }: CertificateRequest,
  ...forbidden: readonly SanType[]
): string | undefined {
  const found = forbidden.find((sanType) => sanTypes.has(sanType));
  return found && `${found === 'other' ? '' : `${found} `}subjectAltNames are not allowed`;
}

const requireDnsOrIpSan = ({ sanTypes }: CertificateRequest): string | undefined =>
  sanTypes.has('DNS') || sanTypes.has('IP') ? undefined : 'DNS or IP subjectAltName is required';

export const signers: Readonly<Record<string, SignerValidator>> = {
  'kubernetes.io/kube-apiserver-client': (_request, usages) => validateClientUsages(usages),
  [kubeletClientSigner]: (request, usages) =>
    validateNodeOrganization(request) ??
    forbidSanTypes(request, 'DNS', 'Email', 'IP', 'URI', 'other') ??
    validateNodeCommonName(request) ??
    validateKubeletUsages(usages, 'client auth'),
  'kubernetes.io/kubelet-serving': (request, usages) =>
    validateNodeOrganization(request) ??
    requireDnsOrIpSan(request) ??
    forbidSanTypes(request, 'Email', 'URI') ??
    validateKubeletUsages(usages, 'server auth') ??
    validateNodeCommonName(request),
};

/** Returns the reason that a signer rejects a request, or undefined if it accepts it. */
export function validateCsrForSigner(
  signerName: string,
  request: CertificateRequest,
  usages: readonly string[],
): string | undefined {
  if (request.organizations.includes(membersGroup))
    return `the group ${membersGroup} is reserved for the members of the cluster`;
  const signer = signers[signerName];
  return signer === undefined ? 'unknown signer' : signer(request, usages);
}
