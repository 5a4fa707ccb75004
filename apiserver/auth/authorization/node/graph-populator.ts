// Populates the node authorizer's graph from the watch caches and keeps it up to date.
import type { KubeObject } from '../../../apimachinery/kube-object.js';
import { inform } from '../../../storage/informer.js';
import type { Followed } from '../rbac/rbac-authorizer.js';
import type { NodeGraph } from './node-graph.js';

type Tell = (graph: NodeGraph, path: string, object: KubeObject | undefined) => void;

/** Returns the handler for a resource that names its node in `spec.nodeName`. */
const named =
  (plural: string): Tell =>
  (graph, path, object) => {
    graph.setNamed(`${plural}/${path}`, object);
  };

const tells: Readonly<Record<string, Tell>> = {
  pods: (graph, path, pod) => {
    graph.setPod(path, pod);
  },
  persistentvolumes: (graph, path, volume) => {
    graph.setVolume(path, volume);
  },
  'volumeattachments.storage.k8s.io': named('volumeattachments'),
  'resourceslices.resource.k8s.io': named('resourceslices'),
};

/** Starts the informers and resolves when they have synced. */
export async function followNodes(
  graph: NodeGraph,
  { catalog, caches, signal }: Followed,
): Promise<void> {
  const starting = Object.entries(tells).map(([kind, tell]) => {
    const [plural = '', ...group] = kind.split('.');
    const cache = () => {
      const row = catalog.find(group.join('.'), 'v1', plural);
      return row && caches.for(row);
    };
    const told = inform({
      ...{ cache, clock: caches.clock, signal },
      tell: ({ path, after }) => {
        tell(graph, path, after?.read());
      },
    });
    return told.synced;
  });
  await Promise.all(starting);
}
