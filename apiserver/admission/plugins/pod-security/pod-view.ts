// A Pod as the checks of the pod security standards look at it, and how they name those who break one: `pod and containers "a", "b"`.
import { child, children, optionalFlag, text, textMap } from '../../../kinds/validation/field-accessors.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';

export interface PodView {
  readonly annotations: Readonly<Record<string, string>>;
  readonly spec: JsonObject;
  readonly securityContext: JsonObject;
  /** Those that prepare it first, those that look into it last. */
  readonly containers: readonly JsonObject[];
  readonly isWindows: boolean;
  /** `hostUsers: false` */
  readonly hasOwnUsers: boolean;
}

/** `pod`: a Pod, or the template of one. */
export function viewOf(pod: JsonObject | undefined): PodView {
  const spec = child(pod, 'spec') ?? {};
  return {
    annotations: textMap(pod, 'metadata', 'annotations'),
    spec,
    securityContext: child(spec, 'securityContext') ?? {},
    containers: ['initContainers', 'containers', 'ephemeralContainers'].flatMap((field) => [
      ...children(spec, field),
    ]),
    isWindows: text(spec, 'os', 'name') === 'windows',
    hasOwnUsers: optionalFlag(spec, 'hostUsers') === false,
  };
}

export const contextOf = (container: JsonObject): JsonObject =>
  child(container, 'securityContext') ?? {};

export interface Violation {
  readonly title: string;
  readonly detail: string;
}

export interface Control {
  /** One of `restricted` takes the place of that of `baseline`. */
  readonly name: string;
  /** Minor version. */
  readonly since?: number;
  /** The level at which it does not count, since 1.35, for a Pod whose root is nobody on the node (`hostUsers: false`). */
  readonly sparesOwnUsersAt?: 'baseline' | 'restricted';
  readonly find: (pod: PodView, version: number) => Violation | undefined;
}

export const quoted = (values: Iterable<string>): string =>
  [...values].map((value) => JSON.stringify(value)).join(', ');

/** Each once, in the order of their letters. */
export const distinct = (values: Iterable<string>): readonly string[] =>
  [...new Set(values)].sort();

export const namesOf = (items: readonly JsonObject[]): readonly string[] =>
  items.map((item) => text(item, 'name'));

/** `container "a"`, `containers "a", "b"`. */
export const counted = (word: string, items: readonly JsonObject[]): string =>
  `${word}${items.length === 1 ? '' : 's'} ${quoted(namesOf(items))}`;

/** Those that say it themselves. */
export interface Setters {
  readonly pod: boolean;
  readonly containers: readonly JsonObject[];
}

/** Who has something forbidden in his security context. */
export const settersOf = (
  { securityContext, containers }: PodView,
  isForbidden: (context: JsonObject) => boolean,
): Setters => ({
  pod: isForbidden(securityContext),
  containers: containers.filter((container) => isForbidden(contextOf(container))),
});

export const isAnybody = ({ pod, containers }: Setters): boolean => pod || containers.length > 0;

export const settersText = ({ pod, containers }: Setters): string =>
  [
    ...(pod ? ['pod'] : []),
    ...(containers.length > 0 ? [counted('container', containers)] : []),
  ].join(' and ');
