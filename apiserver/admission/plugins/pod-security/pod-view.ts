// The view of a Pod that Pod Security checks use, and helpers that name the violators in messages,
// such as `pod and containers "a", "b"`.
import { inflect } from '../../../../runtime/text/pluralize.ts';
import {
  getObject,
  getObjects,
  getOptionalBool,
  getString,
  getStringMap,
} from '../../../apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../apimachinery/kube-object.ts';

export interface PodView {
  readonly annotations: Readonly<Record<string, string>>;
  readonly spec: JsonObject;
  readonly securityContext: JsonObject;
  /** Init containers, then regular containers, then ephemeral containers. */
  readonly containers: readonly JsonObject[];
  readonly isWindows: boolean;
  /** True if the Pod runs in a user namespace (`hostUsers: false`). */
  readonly usesUserNamespace: boolean;
}

export function toPodView(pod: JsonObject | undefined): PodView {
  const spec = getObject(pod, 'spec') ?? {};
  return {
    annotations: getStringMap(pod, 'metadata', 'annotations'),
    spec,
    securityContext: getObject(spec, 'securityContext') ?? {},
    containers: ['initContainers', 'containers', 'ephemeralContainers'].flatMap((field) =>
      getObjects(spec, field),
    ),
    isWindows: getString(spec, 'os', 'name') === 'windows',
    usesUserNamespace: getOptionalBool(spec, 'hostUsers') === false,
  };
}

export const securityContextOf = (container: JsonObject): JsonObject =>
  getObject(container, 'securityContext') ?? {};

export interface Violation {
  readonly title: string;
  readonly detail: string;
}

/** One check of the Pod Security Standards, which call their checks controls. */
export interface Control {
  /** A `restricted` check overrides the `baseline` check with the same name. */
  readonly name: string;
  /** The Kubernetes minor version that introduced the check. */
  readonly since?: number;
  /** The level at which, since 1.35, the check is skipped for Pods in a user namespace. */
  readonly relaxedForUserNamespaceAt?: 'baseline' | 'restricted';
  readonly find: (pod: PodView, version: number) => Violation | undefined;
}

export const joinQuoted = (values: Iterable<string>): string =>
  [...values].map((value) => JSON.stringify(value)).join(', ');

export const sortedUnique = (values: Iterable<string>): readonly string[] =>
  [...new Set(values)].sort();

export const namesOf = (items: readonly JsonObject[]): readonly string[] =>
  items.map((item) => getString(item, 'name'));

/** Formats named items as `container "a"` or `containers "a", "b"`. */
export const formatNames = (noun: string, items: readonly JsonObject[]): string =>
  `${inflect(items.length, noun)} ${joinQuoted(namesOf(items))}`;

/** Reports the items in which `findValues` finds any: `container "a" uses hostPorts 80, 81`. */
export function reportUses(
  { title, subject, noun }: Readonly<Record<'title' | 'subject' | 'noun', string>>,
  items: readonly JsonObject[],
  findValues: (item: JsonObject) => readonly string[],
  formatValues: (values: readonly string[]) => string = joinQuoted,
): Violation | undefined {
  const offenders = items.filter((item) => findValues(item).length > 0);
  if (offenders.length === 0) return undefined;
  const values = sortedUnique(offenders.flatMap(findValues));
  const uses = `${offenders.length === 1 ? 'uses' : 'use'} ${inflect(values.length, noun)}`;
  return { title, detail: `${formatNames(subject, offenders)} ${uses} ${formatValues(values)}` };
}

/** Records whether the Pod itself sets a value, and which containers do. */
export interface Setters {
  readonly pod: boolean;
  readonly containers: readonly JsonObject[];
}

/** Finds the securityContexts that contain a forbidden value. */
export const findSetters = (
  { securityContext, containers }: PodView,
  isForbidden: (context: JsonObject) => boolean,
): Setters => ({
  pod: isForbidden(securityContext),
  containers: containers.filter((container) => isForbidden(securityContextOf(container))),
});

export const hasSetters = ({ pod, containers }: Setters): boolean => pod || containers.length > 0;

export const formatSetters = ({ pod, containers }: Setters): string =>
  [
    ...(pod ? ['pod'] : []),
    ...(containers.length > 0 ? [formatNames('container', containers)] : []),
  ].join(' and ');
