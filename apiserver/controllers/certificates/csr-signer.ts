// Signs approved CSRs for the built-in signers with the server's CA. A CSR that cannot be signed
// gets the Failed condition. Equivalent to kube-controller-manager's CSR signing controller.
import { X509Certificate } from 'node:crypto';
import { ensure, integer, text, texts } from '../../kinds/validation/field-accessors.js';
import { formatTime } from '../../apimachinery/time.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { readCertificateRequest, type CertificateRequest } from '../../pki/csr.js';
import type { Granted } from '../../pki/certificates.js';
import { subjectNames } from '../../pki/subject-names.js';
import type { ControllerContext } from '../framework/types.js';
import { controllerClient } from '../framework/client.js';
import { changeRequest, followRequests, hasCondition, withCondition } from './csr-helpers.js';
import { refusalOf, signers } from './signers.js';

export const signingName = 'certificatesigningrequest-signing-controller';

const yearSeconds = 365 * 24 * 3600;
/** Certificates are backdated to tolerate clock skew on the verifying side. */
const backdateMs = 5 * 60 * 1000;

export async function startSigning(context: ControllerContext): Promise<void> {
  const { rest, clock, signRequested } = context;
  if (signRequested === undefined) return;
  const client = controllerClient(rest, 'certificate-controller');
  await followRequests(context, async (request) => {
    const signerName = text(request, 'spec', 'signerName');
    const isDue =
      Object.hasOwn(signers, signerName) &&
      hasCondition(request, 'Approved') &&
      !hasCondition(request, 'Failed') &&
      text(request, 'status', 'certificate') === '';
    if (!isDue) return;
    const asked = readCertificateRequest(
      Buffer.from(text(request, 'spec', 'request'), 'base64').toString('latin1'),
    );
    const tell = (change: (now: KubeObject) => void) =>
      changeRequest(client, request, 'status', (now) => {
        change(now);
        return true;
      });
    const why =
      asked === undefined
        ? 'unable to parse the request'
        : refusalOf(signerName, asked, texts(request, 'spec', 'usages'));
    const certificate =
      asked === undefined || why !== undefined
        ? undefined
        : await signRequested(grantOf(request, asked, clock.now()));
    if (asked !== undefined && certificate !== undefined && isAsRead(certificate, asked)) {
      await tell((now) => {
        ensure(now, 'status')['certificate'] = Buffer.from(certificate).toString('base64');
      });
      return;
    }
    const message = why ?? 'the subject is ambiguous';
    await tell((now) => {
      withCondition(
        now,
        { type: 'Failed', reason: 'SignerValidationFailure', message },
        formatTime(clock.now()),
      );
    });
  });
}

function grantOf(request: KubeObject, asked: CertificateRequest, nowMs: number): Granted {
  const wanted = integer(request, 'spec', 'expirationSeconds') || yearSeconds;
  const { subject, publicKey, otherNames } = asked;
  return {
    ...{ subject, publicKey, otherNames, usages: texts(request, 'spec', 'usages') },
    validity: {
      notBeforeMs: nowMs - backdateMs,
      notAfterMs: nowMs + Math.min(wanted, yearSeconds) * 1000,
    },
  };
}

/**
 * Returns true if the authenticator will read the same common name and organizations from the
 * certificate that were validated in the request.
 */
function isAsRead(certificate: string, asked: CertificateRequest): boolean {
  const names = subjectNames(new X509Certificate(certificate).toLegacyObject().subject);
  return (
    names.commonName === asked.commonName &&
    names.organizations.join('\n') === asked.organizations.join('\n')
  );
}
