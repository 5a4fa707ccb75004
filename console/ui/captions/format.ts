// Formats kinds, durations and sizes for captions, and classifies keys.
import { inflect } from '../../../runtime/text/pluralize.ts';

const kindByResource: Readonly<Record<string, string>> = {
  configmaps: 'ConfigMap',
  cronjobs: 'CronJob',
  customresourcedefinitions: 'CustomResourceDefinition',
  daemonsets: 'DaemonSet',
  horizontalpodautoscalers: 'HorizontalPodAutoscaler',
  limitranges: 'LimitRange',
  networkpolicies: 'NetworkPolicy',
  persistentvolumeclaims: 'PersistentVolumeClaim',
  persistentvolumes: 'PersistentVolume',
  replicasets: 'ReplicaSet',
  resourcequotas: 'ResourceQuota',
  rolebindings: 'RoleBinding',
  serviceaccounts: 'ServiceAccount',
  statefulsets: 'StatefulSet',
  storageclasses: 'StorageClass',
  clusterroles: 'ClusterRole',
  clusterrolebindings: 'ClusterRoleBinding',
};

const singular = (plural: string): string =>
  plural.endsWith('ies')
    ? `${plural.slice(0, -3)}y`
    : plural.replace(/(ss|x|ch)es$/, '$1').replace(/s$/, '');

export const capitalize = (word: string): string => word.charAt(0).toUpperCase() + word.slice(1);

/** Converts a resource such as `deployments` to its kind, `Deployment`. */
export const kindOf = (plural: string): string =>
  kindByResource[plural] ?? capitalize(singular(plural));

/** Formats a duration, such as 0.4 ms, 13 ms or 2.1 s. */
export function formatDuration(ms: number): string {
  if (ms < 9.95) return `${ms.toFixed(1)} ms`;
  if (ms < 1000) return `${Math.round(ms)} ms`;
  return ms < 60_000 ? `${(ms / 1000).toFixed(1)} s` : `${Math.round(ms / 60_000)} min`;
}

const numberWords = ['no', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine'];
export const numberWord = (value: number): string => numberWords[value] ?? String(value);

/** Strips the `/registry/` prefix from a key. */
export const shortKey = (key: string): string => key.replace(/^\/registry\//, '');

/** Unlike the commands, the console groups the digits, as in `2,000 keys`. */
export const pluralize = (count: number, one: string, many?: string): string =>
  `${count.toLocaleString('en')} ${inflect(count, one, many)}`;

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
