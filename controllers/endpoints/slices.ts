// The code that the two controllers of EndpointSlices share.
import { keyFor } from '../../apiserver/apimachinery/object-key.ts';
import type { Objects } from '../../apiserver/kinds/objects.ts';
import type { Index } from '../framework/reconcile/object-cache.ts';

export type Slice = Objects['EndpointSlice'];
export type SliceContent = Pick<Slice, 'addressType' | 'ports' | 'endpoints'>;

const managedByLabel = 'endpointslice.kubernetes.io/managed-by';
const serviceNameLabel = 'kubernetes.io/service-name';

export const sliceLabels = (serviceName: string, manager: string): Record<string, string> => ({
  [serviceNameLabel]: serviceName,
  [managedByLabel]: manager,
});

/** As in Kubernetes, a Service's slices are found by their labels, whatever their owner is. */
export const indexByService =
  (manager: string): Index<Slice> =>
  ({ metadata: { namespace, labels = {} } }) => {
    const name = labels[serviceNameLabel];
    return name !== undefined && labels[managedByLabel] === manager
      ? [keyFor(namespace, name)]
      : [];
  };

/** An empty list is stored as null. */
export const listOf = <T>(list: T[] | null | undefined): T[] => list ?? [];
