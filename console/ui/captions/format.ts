// Formats users, kinds, objects, durations and sizes for captions.
import { isInteractive, clientNameOf, shortUserName } from './client-kinds.js';
import type { RequestRecord } from '../state/records.js';
import { isResponsive, type MemberView } from '../view-model/members.js';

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

const capitalize = (word: string): string => word.charAt(0).toUpperCase() + word.slice(1);

/** Converts a resource such as `deployments` to its kind, `Deployment`. */
export const kindOf = (plural: string): string =>
  kindByResource[plural] ?? capitalize(singular(plural));

/**
 * Returns a display name for the requester, which is its user. The commands of the default
 * administrator are named after their client, such as kubectl.
 */
export function requesterName(request: RequestRecord): string {
  const { user, agent } = request;
  const isOwnCommand = isInteractive(request) && user === 'kubernetes-admin';
  return user === undefined || isOwnCommand ? clientNameOf(agent) : shortUserName(user);
}

/**
 * Returns the requester as the subject of a sentence. A person's name is capitalized, but a client
 * name is not.
 */
export function subjectOf(request: RequestRecord): string {
  const requester = requesterName(request);
  if (!isInteractive(request)) return 'A controller';
  return requester === request.user && /^[a-z]+$/.test(requester)
    ? capitalize(requester)
    : requester;
}

/**
 * Returns the object's name. A create has no name in its URL, so the name comes from the key that
 * it writes.
 */
export const nameOf = ({ name, txn }: RequestRecord): string =>
  name === '' && txn !== undefined ? txn.key.slice(txn.key.lastIndexOf('/') + 1) : name;

export const describeObject = (request: RequestRecord): string =>
  nameOf(request) === '' ? request.plural : `${kindOf(request.plural)} ${nameOf(request)}`;

/** Formats a duration, such as 0.4 ms, 13 ms or 2.1 s. */
export function formatDuration(ms: number): string {
  if (ms < 9.95) return `${ms.toFixed(1)} ms`;
  if (ms < 1000) return `${Math.round(ms)} ms`;
  return ms < 60_000 ? `${(ms / 1000).toFixed(1)} s` : `${Math.round(ms / 60_000)} min`;
}

export const formatBytes = (bytes: number): string =>
  bytes < 1000
    ? `${bytes} bytes`
    : bytes < 1e6
      ? `${(bytes / 1000).toFixed(1)} kB`
      : `${(bytes / 1e6).toFixed(1)} MB`;

const numberWords = ['no', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine'];
export const numberWord = (value: number): string => numberWords[value] ?? String(value);

/** Strips the `/registry/` prefix from a key. */
export const shortKey = (key: string): string => key.replace(/^\/registry\//, '');

export const pluralize = (count: number, one: string, many = `${one}s`): string =>
  `${count.toLocaleString('en')} ${count === 1 ? one : many}`;

/** Returns a clause such as "1 of 3 members is up". */
export function describeAvailability(members: readonly MemberView[]): string {
  const count = members.filter(isResponsive).length;
  return `${count} of ${members.length} members ${count === 1 ? 'is' : 'are'} up`;
}
