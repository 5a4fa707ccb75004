// The built-in Kubernetes signers and the restrictions that each places on a CSR. See
// https://kubernetes.io/docs/reference/access-authn-authz/certificate-signing-requests/#kubernetes-signers
import { kubeletClient } from '../../kinds/validation/signer-name.js';
import type { CertificateRequest, SortOfName } from '../../pki/csr.js';

/** Returns an error message, or undefined if the signer accepts the request. */
type Signer = (request: CertificateRequest, usages: readonly string[]) => string | undefined;

const signing = 'digital signature';
const encrypting = 'key encipherment';

function ofUser(usages: readonly string[]): string | undefined {
  const wanted = 'client auth';
  const more = usages.find((usage) => ![wanted, signing, encrypting].includes(usage));
  if (more !== undefined) return `invalid usage for client certificate: ${more}`;
  return usages.includes(wanted)
    ? undefined
    : `missing required usage for client certificate: ${wanted}`;
}

const foreignGroup = ({ organizations }: CertificateRequest): string | undefined =>
  organizations.length === 1 && organizations[0] === 'system:nodes'
    ? undefined
    : 'subject organization is not system:nodes';

const foreignName = ({ commonName }: CertificateRequest): string | undefined =>
  commonName.startsWith('system:node:')
    ? undefined
    : 'subject common name does not begin with system:node:';

/**
 * A kubelet must request exactly these usages. Key encipherment is optional, because only some key
 * types support it.
 */
function wrongUsages(usages: readonly string[], wanted: string): string | undefined {
  const asked = new Set(usages);
  asked.delete(encrypting);
  return asked.size === 2 && asked.has(signing) && asked.has(wanted)
    ? undefined
    : `usages did not match [${[signing, encrypting, wanted].sort().join(' ')}]`;
}

function unwantedName(
  { sortsOfNames }: CertificateRequest,
  ...unwanted: readonly SortOfName[]
): string | undefined {
  const found = unwanted.find((sort) => sortsOfNames.has(sort));
  return found && `${found === 'other' ? '' : `${found} `}subjectAltNames are not allowed`;
}

const missingHost = ({ sortsOfNames }: CertificateRequest): string | undefined =>
  sortsOfNames.has('DNS') || sortsOfNames.has('IP')
    ? undefined
    : 'DNS or IP subjectAltName is required';

export const signers: Readonly<Record<string, Signer>> = {
  'kubernetes.io/kube-apiserver-client': (_request, usages) => ofUser(usages),
  [kubeletClient]: (request, usages) =>
    foreignGroup(request) ??
    unwantedName(request, 'DNS', 'Email', 'IP', 'URI', 'other') ??
    foreignName(request) ??
    wrongUsages(usages, 'client auth'),
  'kubernetes.io/kubelet-serving': (request, usages) =>
    foreignGroup(request) ??
    missingHost(request) ??
    unwantedName(request, 'Email', 'URI') ??
    wrongUsages(usages, 'server auth') ??
    foreignName(request),
};

/** Returns the reason that a signer rejects a request, or undefined if it accepts it. */
export function refusalOf(
  signerName: string,
  request: CertificateRequest,
  usages: readonly string[],
): string | undefined {
  const signer = signers[signerName];
  return signer === undefined ? 'unknown signer' : signer(request, usages);
}
