// How things are called in a sentence: people, kinds, objects, members, times, sizes.
import { isPerson, programOf } from './client-kinds.js';
import type { Request } from '../state/records.js';

const kinds: Readonly<Record<string, string>> = {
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

const capital = (word: string): string => word.charAt(0).toUpperCase() + word.slice(1);

/** `deployments` -> `Deployment`. */
export const kindOf = (plural: string): string => kinds[plural] ?? capital(singular(plural));

/** `deployments` in the group apps -> `deployment.apps`, as kubectl prints it. */
export function typeOf({ plural, path }: Request): string {
  const group = /^\/apis\/([^/]+)\//.exec(path)?.[1];
  return group === undefined ? singular(plural) : `${singular(plural)}.${group}`;
}

/** A user with a person's name, else the program that speaks for somebody. */
export function whoOf(request: Request): string {
  const { user, agent } = request;
  if (isPerson(request))
    return user !== undefined && /^[a-z]{2,20}$/.test(user) ? user : programOf(agent);
  const account = /^system:serviceaccount:[^:]+:(.+)$/.exec(user ?? '')?.[1];
  return account ?? programOf(agent);
}

/** At the beginning of a sentence a person's name has a capital; a program's name stays as it is. */
export function subjectOf(request: Request): string {
  const who = whoOf(request);
  if (!isPerson(request)) return 'A controller';
  return who === request.user ? capital(who) : who;
}

/** A new object is sent to its collection: its name is known from the key that it asks for. */
export const nameOf = ({ name, asks }: Request): string =>
  name === '' && asks !== undefined ? asks.key.slice(asks.key.lastIndexOf('/') + 1) : name;

export const objectOf = (request: Request): string =>
  nameOf(request) === '' ? request.plural : `${kindOf(request.plural)} ${nameOf(request)}`;

/** 0.4 ms, 13 ms, 2.1 s. */
export function duration(ms: number): string {
  if (ms < 9.95) return `${ms.toFixed(1)} ms`;
  if (ms < 1000) return `${Math.round(ms)} ms`;
  return ms < 60_000 ? `${(ms / 1000).toFixed(1)} s` : `${Math.round(ms / 60_000)} min`;
}

export const size = (bytes: number): string =>
  bytes < 1000
    ? `${bytes} bytes`
    : bytes < 1e6
      ? `${(bytes / 1000).toFixed(1)} kB`
      : `${(bytes / 1e6).toFixed(1)} MB`;

const numbers = ['no', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine'];
export const numberWord = (value: number): string => numbers[value] ?? String(value);
export const startsSentence = capital;

/** `/registry/pods/default/web` -> `pods/default/web`. */
export const shortKey = (key: string): string => key.replace(/^\/registry\//, '');

export const plus = (count: number, one: string, many = `${one}s`): string =>
  `${count.toLocaleString('en')} ${count === 1 ? one : many}`;
