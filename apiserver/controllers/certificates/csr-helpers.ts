// Helpers shared by the CertificateSigningRequest (CSR) controllers.
import {
  getObjects,
  getOrCreateObject,
  getString,
} from '../../kinds/validation/field-accessors.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { LocalClient } from '../../apimachinery/local-client-types.js';
import { cacheOf } from '../../rest/rest-deps.js';
import { startInformer } from '../../storage/informer.js';
import type { ControllerContext } from '../framework/types.js';
import { ignoreNotFoundOrConflict } from '../framework/client.js';
import { WorkQueue } from '../framework/work-queue.js';

export const certificatesGroup = 'certificates.k8s.io';

/** Calls `reconcile` for every CSR, and again whenever it changes. */
export async function watchCsrs(
  context: ControllerContext,
  reconcile: (request: KubeObject) => Promise<void>,
): Promise<void> {
  const { deps } = context;
  const resource = deps.resources.find(certificatesGroup, 'v1', 'certificatesigningrequests');
  if (resource === undefined) return;
  const reconcileByName = async (name: string): Promise<void> => {
    const entry = await cacheOf(deps, resource).get(name, { type: 'fresh' });
    if (entry !== undefined) await reconcile(entry.read());
  };
  const queue = new WorkQueue(reconcileByName, context);
  await startInformer({
    ...context,
    cache: () => cacheOf(deps, resource),
    onChange: ({ path, after }) => {
      if (after !== undefined) queue.add(path, path);
    },
  }).synced;
}

/**
 * Updates a CSR only if its UID is unchanged. A client could otherwise replace it with an unchecked
 * CSR of the same name.
 */
export const updateCsr = (
  client: LocalClient,
  checked: KubeObject,
  subresource: 'approval' | 'status',
  change: (current: KubeObject) => boolean,
): Promise<KubeObject | undefined> =>
  ignoreNotFoundOrConflict(
    client.change(
      checked,
      (current) => current.metadata.uid === checked.metadata.uid && change(current),
      {
        subresource,
      },
    ),
  );

export const hasCsrCondition = (request: KubeObject, type: string): boolean =>
  getObjects(request, 'status', 'conditions').some(
    (condition) => getString(condition, 'type') === type,
  );

export function addCsrCondition(
  request: KubeObject,
  condition: { readonly type: string; readonly reason: string; readonly message: string },
  now: string,
): void {
  const times = { lastUpdateTime: now, lastTransitionTime: now };
  getOrCreateObject(request, 'status')['conditions'] = [
    ...getObjects(request, 'status', 'conditions'),
    { ...condition, status: 'True', ...times },
  ];
}
