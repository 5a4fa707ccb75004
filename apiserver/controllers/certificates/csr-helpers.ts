// Helpers shared by the CertificateSigningRequest (CSR) controllers.
import { children, ensure, text } from '../../kinds/validation/field-accessors.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { LocalClient } from '../../apimachinery/local-client-types.js';
import { cacheOf } from '../../rest/rest-deps.js';
import { inform } from '../../storage/informer.js';
import type { ControllerContext } from '../framework/types.js';
import { unlessGone } from '../framework/client.js';
import { WorkQueue } from '../framework/work-queue.js';

export const group = 'certificates.k8s.io';

/** Calls `reconcile` for every CSR, and again whenever it changes. */
export async function followRequests(
  context: ControllerContext,
  work: (request: KubeObject) => Promise<void>,
): Promise<void> {
  const { rest } = context;
  const resource = rest.catalog.find(group, 'v1', 'certificatesigningrequests');
  if (resource === undefined) return;
  const look = async (name: string): Promise<void> => {
    const entry = await cacheOf(rest, resource).get(name, { type: 'fresh' });
    if (entry !== undefined) await work(entry.read());
  };
  const queue = new WorkQueue(look, context);
  await inform({
    ...context,
    cache: () => cacheOf(rest, resource),
    tell: ({ path, after }) => {
      if (after !== undefined) queue.add(path, path);
    },
  }).synced;
}

/**
 * Updates a CSR only if its UID is unchanged. A client could otherwise replace it with an unchecked
 * CSR of the same name.
 */
export const changeRequest = (
  client: LocalClient,
  judged: KubeObject,
  subresource: 'approval' | 'status',
  change: (now: KubeObject) => boolean,
): Promise<KubeObject | undefined> =>
  unlessGone(
    client.change(judged, (now) => now.metadata.uid === judged.metadata.uid && change(now), {
      subresource,
    }),
  );

export const hasCondition = (request: KubeObject, type: string): boolean =>
  children(request, 'status', 'conditions').some((condition) => text(condition, 'type') === type);

export function withCondition(
  request: KubeObject,
  condition: { readonly type: string; readonly reason: string; readonly message: string },
  now: string,
): void {
  const times = { lastUpdateTime: now, lastTransitionTime: now };
  ensure(request, 'status')['conditions'] = [
    ...children(request, 'status', 'conditions'),
    { ...condition, status: 'True', ...times },
  ];
}
