// Deletes each PodCertificateRequest half an hour after its creation, whatever its state. By then
// the kubelet has read the certificate or made a new request.
import { controllerIdentity } from '../framework/client.ts';
import type { ListerReconciler } from '../framework/reconcile/reconciler.ts';
import { remove } from '../framework/reconcile/writes.ts';
import type { ControllerContext } from '../framework/types.ts';

const kind = 'PodCertificateRequest';
const ttlMs = 30 * 60_000;

export function createPodCertificateCleaner({
  api,
}: ControllerContext): ListerReconciler | undefined {
  if (!api.release.serves('certificates.k8s.io/v1', kind)) return undefined;
  return {
    kind,
    identity: controllerIdentity('podcertificaterequestcleaner'),
    filter: ({ metadata }) => metadata.deletionTimestamp === undefined,
    reconcile: (request, { nowMs }) => {
      const expiresAtMs = Date.parse(request.metadata.creationTimestamp) + ttlMs;
      return nowMs < expiresAtMs ? { requeueAtMs: expiresAtMs } : { writes: [remove(request)] };
    },
  };
}
