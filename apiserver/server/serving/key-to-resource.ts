// Which resource a key of the store holds an object of: what a user may read is said of resources.
import type { Catalog } from '../../kinds/resource-registry.js';
import type { Resource } from '../../kinds/resource.js';
import type { KeyLayout } from '../../storage/keys.js';
import type { ResourceOfKey } from '../../console/viewer-permissions.js';

/** Undefined for keys that are no objects, such as claimed addresses. */
export function resourcesOfKeys(catalog: Catalog, layout: KeyLayout): ResourceOfKey {
  let generation = -1;
  const byPath = new Map<string, Resource>();
  const renew = (): void => {
    generation = catalog.generation;
    byPath.clear();
    for (const row of catalog.all()) {
      const path = layout.path(row);
      // Two groups may serve the same objects: the older one counts.
      if (!row.virtual && !byPath.has(path)) byPath.set(path, row);
    }
  };
  return (key) => {
    if (catalog.generation !== generation) renew();
    const segments = key.slice(layout.root.length + 1).split('/');
    for (const length of [2, 1]) {
      const row = byPath.get(segments.slice(0, length).join('/'));
      if (row === undefined) continue;
      const { group, version, plural, scope } = row;
      const namespace = scope === 'Namespaced' ? (segments[length] ?? '') : '';
      return { group, version, plural, namespace };
    }
    return undefined;
  };
}
