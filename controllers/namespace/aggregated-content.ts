// Deletes a namespace's objects from extension API servers.
import { ApiError } from '../../apiserver/apimachinery/api-error.ts';
import { inParallel } from '../../runtime/concurrency/in-parallel.ts';
import {
  resourcesWithVerbs,
  type AggregatedApis,
  type AggregatedClient,
  type AggregatedResource,
} from '../framework/aggregated-apis.ts';
import type { RemainingObject } from '../framework/bulk-delete.ts';
import { ignoreNotFoundOrConflict } from '../framework/client.ts';

/** Returns the objects that remain. It skips the group versions in `unavailable`. */
export async function deleteAggregatedContent(
  apis: AggregatedApis,
  client: AggregatedClient,
  namespace: string,
  unavailable: readonly string[],
): Promise<RemainingObject[]> {
  const resources = [...resourcesWithVerbs(apis, ['list', 'delete']).values()].filter(
    ({ scope, group, version }) =>
      scope === 'Namespaced' && !unavailable.includes(`${group}/${version}`),
  );
  const deletions = resources.map((resource) =>
    deleteAll(client, resource, namespace).catch((error: unknown) => {
      if (error instanceof ApiError) return [{ resource, finalizers: [], deletionError: error }];
      throw error;
    }),
  );
  return (await Promise.all(deletions)).flat();
}

async function deleteAll(
  client: AggregatedClient,
  resource: AggregatedResource,
  namespace: string,
): Promise<RemainingObject[]> {
  const { items } = await client.list(resource, namespace).catch((error: unknown) => {
    // Discovery can announce a verb that the backend does not serve.
    if (error instanceof ApiError && [404, 405].includes(error.code)) return { items: [] };
    throw error;
  });
  const live = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  await inParallel(live, async ({ metadata: { name = '' } }) => {
    const ref = { resource, namespace, name };
    await ignoreNotFoundOrConflict(client.delete(ref, { propagationPolicy: 'Background' }));
  });
  const left = live.length === 0 ? items : (await client.list(resource, namespace)).items;
  return left.map(({ metadata }) => ({ resource, finalizers: metadata.finalizers ?? [] }));
}
