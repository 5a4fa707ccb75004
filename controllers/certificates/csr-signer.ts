// Signs approved CSRs for the built-in signers with the server's CA. A CSR that cannot be signed
// gets the Failed condition. Equivalent to kube-controller-manager's CSR signing controller.
import { X509Certificate } from 'node:crypto';
import {
  getObject,
  getInt,
  getString,
  getStrings,
} from '../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { CertificateRequest } from '../../apiserver/pki/csr.ts';
import type { CertificateTemplate } from '../../apiserver/pki/certificates.ts';
import { subjectNames } from '../../apiserver/pki/subject-names.ts';
import type { ControllerContext } from '../framework/types.ts';
import { controllerIdentity } from '../framework/client.ts';
import {
  certificateControllerAccount,
  hasCsrCondition,
  parseX509Request,
  withCsrCondition,
} from './csr-helpers.ts';
import { validateCsrForSigner, signers } from './signers.ts';
import type { Listed, ListerReconciler } from '../framework/reconcile/reconciler.ts';
import { update } from '../framework/reconcile/writes.ts';
import type { CsrSigner } from '../../apiserver/pki/pki.ts';

const yearSeconds = 365 * 24 * 3600;
/** Certificates are backdated to tolerate clock skew on the verifying side. */
const backdateMs = 5 * 60 * 1000;
/** As in kube-controller-manager, the backdating counts toward a lifetime of at least this length. */
const longLifetimeMs = 8 * 3600 * 1000;

export function createCsrSigner({ csrSigner }: ControllerContext): ListerReconciler | undefined {
  if (csrSigner === undefined) return undefined;
  return {
    kind: 'CertificateSigningRequest',
    identity: controllerIdentity(certificateControllerAccount),
    concurrency: 8,
    filter: (entry) => needsSigning(entry.read()),
    reconcile: async (csr, time) => ({
      writes: [update(await signOrFail(csr, csrSigner, time), { subresource: 'status' })],
    }),
  };
}

const needsSigning = (csr: KubeObject): boolean =>
  Object.hasOwn(signers, getString(csr, 'spec', 'signerName')) &&
  hasCsrCondition(csr, 'Approved') &&
  !hasCsrCondition(csr, 'Failed') &&
  getString(csr, 'status', 'certificate') === '';

/** Returns a copy of the CSR that has either a certificate or the Failed condition. */
async function signOrFail(
  csr: Listed,
  sign: CsrSigner,
  { now, nowMs }: { readonly now: string; readonly nowMs: number },
): Promise<Listed> {
  const fail = (message: string): Listed =>
    withCsrCondition(csr, { type: 'Failed', reason: 'SignerValidationFailure', message }, now);
  const x509Request = parseX509Request(csr);
  if (x509Request === undefined) return fail('unable to parse the request');
  const signerName = getString(csr, 'spec', 'signerName');
  const rejection = validateCsrForSigner(
    signerName,
    x509Request,
    getStrings(csr, 'spec', 'usages'),
  );
  if (rejection !== undefined) return fail(rejection);
  const pem = await sign(buildCertificateTemplate(csr, x509Request, nowMs));
  if (!subjectMatchesRequest(pem, x509Request)) return fail('the subject is ambiguous');
  const certificate = Buffer.from(pem).toString('base64');
  return { ...csr, status: { ...getObject(csr, 'status'), certificate } };
}

function buildCertificateTemplate(
  csr: KubeObject,
  x509Request: CertificateRequest,
  nowMs: number,
): CertificateTemplate {
  const requestedSeconds = getInt(csr, 'spec', 'expirationSeconds') || yearSeconds;
  const lifetimeMs = Math.min(requestedSeconds, yearSeconds) * 1000;
  const { subject, publicKey, subjectAltNames } = x509Request;
  return {
    subject,
    publicKey,
    subjectAltNames,
    usages: getStrings(csr, 'spec', 'usages'),
    validity: {
      notBeforeMs: nowMs - backdateMs,
      notAfterMs: nowMs + lifetimeMs - (lifetimeMs < longLifetimeMs ? 0 : backdateMs),
    },
  };
}

/**
 * Returns true if the authenticator will read the same common name and organizations from the
 * certificate that were validated in the request.
 */
function subjectMatchesRequest(certificate: string, x509Request: CertificateRequest): boolean {
  const names = subjectNames(new X509Certificate(certificate).toLegacyObject().subject);
  return (
    names.commonName === x509Request.commonName &&
    names.organizations.join('\n') === x509Request.organizations.join('\n')
  );
}
