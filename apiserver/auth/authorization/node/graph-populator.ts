// Populates the node authorizer's graph from the watch caches and keeps it up to date.
import type { KubeObject } from '../../../apimachinery/kube-object.js';
import { type AuthorizerInformerDeps, watchResource } from '../rbac/rbac-authorizer.js';
import type { NodeGraph } from './node-graph.js';

type GraphUpdater = (graph: NodeGraph, path: string, object: KubeObject | undefined) => void;

/** Returns the handler for a resource that names its node in `spec.nodeName`. */
const nodeNameUpdater =
  (plural: string): GraphUpdater =>
  (graph, path, object) => {
    graph.setNodeScopedObject(`${plural}/${path}`, object);
  };

const updaters: Readonly<Record<string, GraphUpdater>> = {
  pods: (graph, path, pod) => {
    graph.setPod(path, pod);
  },
  persistentvolumes: (graph, path, volume) => {
    graph.setVolume(path, volume);
  },
  'volumeattachments.storage.k8s.io': nodeNameUpdater('volumeattachments'),
  'resourceslices.resource.k8s.io': nodeNameUpdater('resourceslices'),
};

/** Starts the informers and resolves when they have synced. */
export async function populateNodeGraph(
  graph: NodeGraph,
  deps: AuthorizerInformerDeps,
): Promise<void> {
  const syncs = Object.entries(updaters).map(([kind, update]) => {
    const [plural = '', ...group] = kind.split('.');
    return watchResource(deps, group.join('.'), plural, ({ path, after }) => {
      update(graph, path, after?.read());
    });
  });
  await Promise.all(syncs);
}
