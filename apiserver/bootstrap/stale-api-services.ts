// Deletes the APIServices of built-in group versions that an earlier start served and this one does
// not, as kube-aggregator's autoregister controller does.
import type { ApiDeps } from '../api-deps.ts';
import { autoManagedLabel, localApiServices } from '../kinds/apiregistration/local-api-services.ts';
import { listKeySuffixes } from '../storage/allocations.ts';
import { UnreadableValue } from '../storage/decryption-state.ts';
import { encodeKey } from '../storage/keys.ts';
import { mapStoreErrors } from '../storage/store-errors.ts';

export async function deleteStaleApiServices(deps: ApiDeps): Promise<void> {
  const { resources, storage, store, layout } = deps;
  const resource = resources.findKind('apiregistration.k8s.io', 'v1', 'APIService');
  if (resource === undefined) return;
  const served = localApiServices(resources.served, '').map(({ metadata }) => metadata.name);
  for (const name of await listKeySuffixes(store, layout.prefix(resource))) {
    if (served.includes(name)) continue;
    const entry = await storage.for(resource).get(undefined, name, { type: 'fresh' });
    try {
      if (entry?.labels[autoManagedLabel] !== 'onstart') continue;
    } catch (error) {
      if (error instanceof UnreadableValue) continue;
      throw error;
    }
    const key = encodeKey(layout.key(resource, undefined, name));
    await mapStoreErrors(
      store.txn({
        compare: [{ key, target: 'mod', result: 'equal', number: entry.revision }],
        success: [{ type: 'delete', key }],
        failure: [],
      }),
    );
  }
}
