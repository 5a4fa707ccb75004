// The columns of `kubectl get crd` from Kubernetes 1.37 on. Older releases have the default ones.
import { getBool, getObjects, getString, getStrings } from '../../apimachinery/field-accessors.ts';
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import { column, createdAtColumn, nameColumn, wideColumn } from '../columns/cells.ts';
import type { Column } from '../resource.ts';
import { isConditionTrue } from '../validation/status.ts';

const formatVersions = (crd: JsonObject): string =>
  getObjects(crd, 'spec', 'versions')
    .filter((version) => getBool(version, 'served'))
    .map((version) => getString(version, 'name') + (getBool(version, 'storage') ? '(storage)' : ''))
    .sort()
    .join(',');

export const crdColumns: readonly Column[] = [
  nameColumn,
  column('Scope', 'Cluster or Namespaced.', 'spec.scope'),
  column('Versions', 'Versions that are served.', formatVersions),
  createdAtColumn,
  wideColumn('Group', 'API group of the resource.', 'spec.group'),
  wideColumn('Kind', 'Kind of the resource.', 'spec.names.kind'),
  wideColumn('ShortNames', 'Short names of the resource.', (crd) =>
    getStrings(crd, 'spec', 'names', 'shortNames').join(','),
  ),
  column(
    'Established',
    'Whether the resource is served.',
    (crd) => isConditionTrue(crd, 'Established'),
    { type: 'boolean', wide: true },
  ),
];
