// Classifies keys, to decide which ones the timeline shows.
import type { KeyChange } from '../../events.js';

/** Events and Lease renewals are written all the time, and would push other changes out of view. */
export const isBackgroundChange = ({ key, version }: Pick<KeyChange, 'key' | 'version'>): boolean =>
  key.startsWith('/registry/events/') || (key.startsWith('/registry/leases/') && version > 1);

/** The key of a custom resource starts with its API group. Few built-in resources do that. */
export const isCustomResourceKey = (key: string): boolean =>
  /^\/registry\/(?!api(?:extensions|registration)\.k8s\.io\/)[^/]+\.[^/]+\//.test(key);

export const isWorkloadKey = (key: string): boolean =>
  /^\/registry\/(?:deployments|replicasets|statefulsets|daemonsets|jobs|pods)\//.test(key);

export const nameInKey = (key: string): string => key.slice(key.lastIndexOf('/') + 1);

/** Returns the resource of a key, such as `pods`. Kubernetes stores Nodes under `minions`. */
export const resourceInKey = (key: string): string => {
  const [, , first = '', second = ''] = key.split('/');
  return first.includes('.') ? second : first === 'minions' ? 'nodes' : first;
};
