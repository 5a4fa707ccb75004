// Restores missing cluster IP and node port allocations of Services, like kube-apiserver's repair
// loops. A client can delete an IPAddress, and another Service could then get the same IP. Each
// leadership term starts with a full scan, because deletions are missed while there is no leader
// and kube-apiserver records node ports in a different format.
import { getObject, getString } from '../apiserver/apimachinery/field-accessors.ts';
import { listerFor, resourceFor } from './framework/listed-kinds.ts';
import type { ControllerContext } from './framework/types.ts';
import { WorkQueue } from '../runtime/concurrency/work-queue.ts';

/** Resolves when every Service's allocations exist. */
export async function startServiceAllocationRepair(context: ControllerContext): Promise<void> {
  const { api, signal } = context;
  const repair = api.storage.serviceAllocationRepair(resourceFor(api, 'Service'));
  const queue = new WorkQueue(repair.repairOne, context);
  await listerFor(api, 'IPAddress').watch({
    signal,
    onChange: ({ before, after }) => {
      if (before === undefined || after !== undefined) return;
      const parent = getObject(before.parse(), 'spec', 'parentRef');
      if (getString(parent, 'resource') !== 'services') return;
      const key = `${getString(parent, 'namespace')}/${getString(parent, 'name')}`;
      queue.add(key, key);
    },
  }).synced;
  await repair.repairAll();
}
