// Deletes CSRs an hour after they were approved, denied or failed, after a day if they are still
// pending, or once their certificate has expired. Equivalent to kube-controller-manager's CSR
// cleaner.
import { X509Certificate } from 'node:crypto';
import { hourMs } from '../../../runtime/time-units.js';
import { getObjects, getString } from '../../kinds/validation/field-accessors.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { cacheOf } from '../../rest/rest-deps.js';
import { sleep } from '../../../runtime/clock.js';
import type { ControllerContext } from '../framework/types.js';
import { controllerClient, objectRef, ignoreNotFoundOrConflict } from '../framework/client.js';
import { certificatesGroup } from './csr-helpers.js';
import { yieldBeforeItem } from '../../../runtime/scheduler/yield.js';

export const csrCleanerName = 'certificatesigningrequest-cleaner-controller';

const pendingTtlMs = 24 * hourMs;

export function startCsrCleaner(context: ControllerContext): void {
  void cleanEachHour(context);
}

async function cleanEachHour(context: ControllerContext): Promise<void> {
  const { clock, signal, report } = context;
  for (;;) {
    await sleep(clock, hourMs, signal);
    if (signal.aborted) return;
    await clean(context).catch(report);
  }
}

async function clean({ deps, clock }: ControllerContext): Promise<void> {
  const resource = deps.resources.find(certificatesGroup, 'v1', 'certificatesigningrequests');
  if (resource === undefined) return;
  const client = controllerClient(deps, 'certificate-controller');
  const cache = cacheOf(deps, resource);
  await cache.ready({ type: 'any' });
  for (const entry of cache.all()) {
    await yieldBeforeItem(entry.sizeBytes);
    const request = entry.read();
    const { name = '', uid = '' } = request.metadata;
    if (shouldDelete(request, clock.now()))
      await ignoreNotFoundOrConflict(
        client.delete(objectRef(resource, undefined, name), { preconditions: { uid } }),
      );
  }
}

function shouldDelete(request: KubeObject, nowMs: number): boolean {
  const certificate = getString(request, 'status', 'certificate');
  if (certificate !== '' && isCertificateExpired(certificate, nowMs)) return true;
  const conditions = getObjects(request, 'status', 'conditions');
  const isOlder = (time: string, ms: number): boolean => Date.parse(time) < nowMs - ms;
  return conditions.length === 0
    ? isOlder(request.metadata.creationTimestamp ?? '', pendingTtlMs)
    : conditions.some((condition) => isOlder(getString(condition, 'lastUpdateTime'), hourMs));
}

function isCertificateExpired(certificate: string, nowMs: number): boolean {
  try {
    return Date.parse(new X509Certificate(Buffer.from(certificate, 'base64')).validTo) < nowMs;
  } catch {
    return false;
  }
}
