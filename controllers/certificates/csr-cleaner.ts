// Deletes CSRs an hour after they were approved, denied or failed, after a day if they are still
// pending, or once their certificate has expired. Equivalent to kube-controller-manager's CSR
// cleaner.
import { X509Certificate } from 'node:crypto';
import { hourMs } from '../../runtime/time/time-units.ts';
import { getObjects, getString } from '../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { ControllerContext } from '../framework/types.ts';
import { controllerClient, objectRef, ignoreNotFoundOrConflict } from '../framework/client.ts';
import { certificateControllerAccount } from './csr-helpers.ts';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.ts';
import { anyVersion } from '../framework/controller-api.ts';
import { resourceFor } from '../framework/listed-kinds.ts';
import { runPeriodically } from '../framework/periodic.ts';

const pendingTtlMs = 24 * hourMs;

export function startCsrCleaner(context: ControllerContext): void {
  runPeriodically(context, hourMs, () => clean(context));
}

async function clean({ api, clock }: ControllerContext): Promise<void> {
  const resource = resourceFor(api, 'CertificateSigningRequest');
  const client = controllerClient(api, certificateControllerAccount);

  for (const entry of await api.lister(resource).list(undefined, anyVersion)) {
    await yieldBeforeItem(entry.sizeBytes);
    const csr = entry.read();
    const { name = '', uid = '' } = csr.metadata;
    if (shouldDelete(csr, clock.now()))
      await ignoreNotFoundOrConflict(
        client.delete(objectRef(resource, undefined, name), { preconditions: { uid } }),
      );
  }
}

function shouldDelete(csr: KubeObject, nowMs: number): boolean {
  const certificate = getString(csr, 'status', 'certificate');
  if (certificate !== '' && isCertificateExpired(certificate, nowMs)) return true;
  const conditions = getObjects(csr, 'status', 'conditions');
  const isOlder = (time: string, ms: number): boolean => Date.parse(time) < nowMs - ms;
  return conditions.length === 0
    ? isOlder(csr.metadata.creationTimestamp ?? '', pendingTtlMs)
    : conditions.some((condition) => isOlder(getString(condition, 'lastUpdateTime'), hourMs));
}

function isCertificateExpired(certificate: string, nowMs: number): boolean {
  try {
    return Date.parse(new X509Certificate(Buffer.from(certificate, 'base64')).validTo) < nowMs;
  } catch {
    return false;
  }
}
