// The columns with which `kubectl get` shows objects, by the folder that their keys are in. Loaded when somebody asks for a table.
import { customResourceDefinition } from '../crd/crd-strategy.js';
import { builtInResources } from '../kinds/built-in-resources.js';
import { plainColumns } from '../kinds/columns/cells.js';
import { builtInKinds } from '../kinds/built-in-kinds.js';
import type { Column } from '../kinds/resource.js';

/** Nothing is made here: addresses and ports play no part. */
const kinds = builtInKinds({
  serviceIpRanges: ['10.0.0.0/24'],
  nodePortRange: [30_000, 32_767],
  customResourceDefinition,
  storageMigration: true,
});

/** `path`: below the root, such as `deployments/default/`. What is not built in shows its name and age. */
export function columnsFor(path: string): readonly Column[] {
  const resource = builtInResources(kinds).find(({ storage }) =>
    [storage.path, storage.kubernetesPath].some((folder) => path.startsWith(`${folder}/`)),
  );
  const columns = resource?.columns ?? plainColumns;
  return columns.filter(({ priority }) => priority === 0);
}
