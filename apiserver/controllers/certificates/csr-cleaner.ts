// Deletes CSRs an hour after they were approved, denied or failed, after a day if they are still
// pending, or once their certificate has expired. Equivalent to kube-controller-manager's CSR
// cleaner.
import { X509Certificate } from 'node:crypto';
import { children, text } from '../../kinds/validation/field-accessors.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { cacheOf } from '../../rest/rest-deps.js';
import { pause } from '../../../store/index.js';
import type { ControllerContext } from '../framework/types.js';
import { controllerClient, refOf, unlessGone } from '../framework/client.js';
import { group } from './csr-helpers.js';

export const cleaningName = 'certificatesigningrequest-cleaner-controller';

const hourMs = 3600 * 1000;
const pendingMs = 24 * hourMs;

export function startCleaning(context: ControllerContext): void {
  void cleanEachHour(context);
}

async function cleanEachHour(context: ControllerContext): Promise<void> {
  const { clock, signal, report } = context;
  for (;;) {
    await pause(clock, hourMs, signal);
    if (signal.aborted) return;
    await clean(context).catch(report);
  }
}

async function clean({ rest, clock }: ControllerContext): Promise<void> {
  const resource = rest.catalog.find(group, 'v1', 'certificatesigningrequests');
  if (resource === undefined) return;
  const client = controllerClient(rest, 'certificate-controller');
  const cache = cacheOf(rest, resource);
  await cache.ready({ type: 'any' });
  for (const entry of cache.all()) {
    await cache.slices.step(entry.sizeBytes);
    const request = entry.read();
    const { name = '', uid = '' } = request.metadata;
    if (isOver(request, clock.now()))
      await unlessGone(client.delete(refOf(resource, undefined, name), { preconditions: { uid } }));
  }
}

function isOver(request: KubeObject, nowMs: number): boolean {
  const certificate = text(request, 'status', 'certificate');
  if (certificate !== '' && hasEnded(certificate, nowMs)) return true;
  const conditions = children(request, 'status', 'conditions');
  const isOlder = (time: string, ms: number): boolean => Date.parse(time) < nowMs - ms;
  return conditions.length === 0
    ? isOlder(request.metadata.creationTimestamp ?? '', pendingMs)
    : conditions.some((condition) => isOlder(text(condition, 'lastUpdateTime'), hourMs));
}

function hasEnded(certificate: string, nowMs: number): boolean {
  try {
    return Date.parse(new X509Certificate(Buffer.from(certificate, 'base64')).validTo) < nowMs;
  } catch {
    return false;
  }
}
