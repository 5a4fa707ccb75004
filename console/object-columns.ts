// Finds the `kubectl get` columns for a key prefix. This module is loaded when a table is first
// requested.
import { customResourceDefinition } from '../apiserver/crd/crd-strategy.ts';
import { builtInResources } from '../apiserver/kinds/built-in-resources.ts';
import { defaultColumns } from '../apiserver/kinds/columns/cells.ts';
import { builtInKinds } from '../apiserver/kinds/built-in-kinds.ts';
import type { Column } from '../apiserver/kinds/resource.ts';
import { defaultRelease } from '../apiserver/releases/release.ts';

/** The IP and port ranges are placeholders, because no objects are created here. */
const kinds = builtInKinds({
  serviceIpRanges: ['10.0.0.0/24'],
  nodePortRange: [30_000, 32_767],
  customResourceDefinition,
  release: defaultRelease,
  storageMigration: true,
});

/**
 * `path` is relative to the key root, such as `deployments/default/`. Resources that are not built
 * in get the name and age columns.
 */
export function columnsFor(path: string): readonly Column[] {
  const resource = builtInResources(kinds).find(({ storage }) =>
    [storage.path, storage.kubernetesPath].some((prefix) => path.startsWith(`${prefix}/`)),
  );
  const columns = resource?.columns ?? defaultColumns;
  return columns.filter(({ priority }) => priority === 0);
}
