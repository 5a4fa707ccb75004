// Signs approved CSRs for the built-in signers with the server's CA. A CSR that cannot be signed
// gets the Failed condition. Equivalent to kube-controller-manager's CSR signing controller.
import { X509Certificate } from 'node:crypto';
import {
  getOrCreateObject,
  getInt,
  getString,
  getStrings,
} from '../../kinds/validation/field-accessors.js';
import { formatTime } from '../../apimachinery/time.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { parseCsr, type CertificateRequest } from '../../pki/csr.js';
import type { CertificateTemplate } from '../../pki/certificates.js';
import { subjectNames } from '../../pki/subject-names.js';
import type { ControllerContext } from '../framework/types.js';
import { controllerClient } from '../framework/client.js';
import { updateCsr, watchCsrs, hasCsrCondition, addCsrCondition } from './csr-helpers.js';
import { validateCsrForSigner, signers } from './signers.js';

export const csrSignerName = 'certificatesigningrequest-signing-controller';

const yearSeconds = 365 * 24 * 3600;
/** Certificates are backdated to tolerate clock skew on the verifying side. */
const backdateMs = 5 * 60 * 1000;

export async function startCsrSigner(context: ControllerContext): Promise<void> {
  const { deps, clock, signRequested } = context;
  if (signRequested === undefined) return;
  const client = controllerClient(deps, 'certificate-controller');
  await watchCsrs(context, async (request) => {
    const signerName = getString(request, 'spec', 'signerName');
    const needsSigning =
      Object.hasOwn(signers, signerName) &&
      hasCsrCondition(request, 'Approved') &&
      !hasCsrCondition(request, 'Failed') &&
      getString(request, 'status', 'certificate') === '';
    if (!needsSigning) return;
    const x509Request = parseCsr(
      Buffer.from(getString(request, 'spec', 'request'), 'base64').toString('latin1'),
    );
    const updateStatus = (change: (current: KubeObject) => void) =>
      updateCsr(client, request, 'status', (current) => {
        change(current);
        return true;
      });
    const rejection =
      x509Request === undefined
        ? 'unable to parse the request'
        : validateCsrForSigner(signerName, x509Request, getStrings(request, 'spec', 'usages'));
    const certificate =
      x509Request === undefined || rejection !== undefined
        ? undefined
        : await signRequested(buildCertificateTemplate(request, x509Request, clock.now()));
    if (
      x509Request !== undefined &&
      certificate !== undefined &&
      subjectMatchesRequest(certificate, x509Request)
    ) {
      await updateStatus((current) => {
        getOrCreateObject(current, 'status')['certificate'] =
          Buffer.from(certificate).toString('base64');
      });
      return;
    }
    const message = rejection ?? 'the subject is ambiguous';
    await updateStatus((current) => {
      addCsrCondition(
        current,
        { type: 'Failed', reason: 'SignerValidationFailure', message },
        formatTime(clock.now()),
      );
    });
  });
}

function buildCertificateTemplate(
  request: KubeObject,
  x509Request: CertificateRequest,
  nowMs: number,
): CertificateTemplate {
  const requestedSeconds = getInt(request, 'spec', 'expirationSeconds') || yearSeconds;
  const { subject, publicKey, subjectAltNames } = x509Request;
  return {
    subject,
    publicKey,
    subjectAltNames,
    usages: getStrings(request, 'spec', 'usages'),
    validity: {
      notBeforeMs: nowMs - backdateMs,
      notAfterMs: nowMs + Math.min(requestedSeconds, yearSeconds) * 1000,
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
