// Maps a storage key to its resource, because authorization and encryption are defined per
// resource.
import type { ResourceRegistry } from '../../../apiserver/kinds/resource-registry.ts';
import type { Resource } from '../../../apiserver/kinds/resource.ts';
import type { KeyLayout } from '../../../apiserver/storage/keys.ts';
import type { ResourceOfKey } from '../../../console/viewer-permissions.ts';

/** The mapper returns undefined for keys that hold no object, such as IP allocations. */
export function createKeyToResource(resources: ResourceRegistry, layout: KeyLayout): ResourceOfKey {
  let generation = -1;
  const byPath = new Map<string, Resource>();
  const rebuild = (): void => {
    generation = resources.generation;
    byPath.clear();
    for (const resource of resources.all()) {
      const path = layout.path(resource);
      // If two groups serve the same objects, the older one wins.
      if (!resource.virtual && !byPath.has(path)) byPath.set(path, resource);
    }
  };
  return (key) => {
    if (resources.generation !== generation) rebuild();
    const segments = key.slice(layout.root.length + 1).split('/');
    // A resource's storage path has two segments, such as `services/specs`, or one.
    for (const length of [2, 1]) {
      const resource = byPath.get(segments.slice(0, length).join('/'));
      if (resource === undefined) continue;
      const { group, version, plural, kind, scope } = resource;
      const namespace = scope === 'Namespaced' ? (segments[length] ?? '') : '';
      return { group, version, plural, kind, namespace };
    }
    return undefined;
  };
}
