// Helpers that run objects through a strategy in the same order as a request does.
import type { FieldError } from '../../../apiserver/apimachinery/validation/field-error.ts';
import { cloneJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { Json, JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { Strategy, AllocationContext } from '../../../apiserver/kinds/resource.ts';
import { kinds } from '../../support/objects/kinds.ts';

/** A Pod template for workloads. */
export const template: JsonObject = {
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ name: 'web', image: 'nginx:1.27' }] },
};

export function strategyOf(name: string): Strategy {
  const strategy = kinds[name];
  if (strategy === undefined) throw new Error(`no strategy for ${name}`);
  return strategy;
}

/** Builds an allocation context whose random source returns `numbers` in order, then 0. */
export function contextOf(
  taken: Readonly<Record<string, readonly string[]>> = {},
  numbers: number[] = [],
): AllocationContext {
  return {
    now: '2026-01-02T03:04:05Z',
    random: () => numbers.shift() ?? 0,
    user: 'admin',
    listAllocated: (prefix) => Promise.resolve(new Set(taken[prefix] ?? [])),
    stored: () => Promise.resolve([]),
    preconditions: [],
  };
}

export function objectOf(kind: string, name: string, rest: JsonObject = {}): KubeObject {
  return cloneJson<KubeObject>({
    apiVersion: 'v1',
    kind,
    metadata: {
      name,
      namespace: 'default',
      uid: 'uid-1',
      ...(rest['metadata'] as JsonObject | undefined),
    },
    ...Object.fromEntries(Object.entries(rest).filter(([key]) => key !== 'metadata')),
  });
}

/** Applies defaults and prepareForCreate, as a POST does. */
export function created(strategy: Strategy, object: KubeObject): KubeObject {
  const next = cloneJson(object);
  strategy.applyDefaults?.(next);
  strategy.prepareForCreate?.(next, contextOf());
  return next;
}

export function createErrors(strategy: Strategy, object: KubeObject): string[] {
  const next = created(strategy, object);
  return lines([...(strategy.validate?.(next) ?? []), ...(strategy.validateCreate?.(next) ?? [])]);
}

/** Returns the validation errors for an update of a created object. */
export function updateErrors(
  strategy: Strategy,
  old: KubeObject,
  change: (object: KubeObject) => void,
): string[] {
  const next = updated(strategy, old, change);
  return lines([
    ...(strategy.validate?.(next) ?? []),
    ...(strategy.validateUpdate?.(next, old) ?? []),
  ]);
}

export function updated(
  strategy: Strategy,
  old: KubeObject,
  change: (object: KubeObject) => void,
): KubeObject {
  const next = cloneJson(old);
  change(next);
  strategy.applyDefaults?.(next);
  strategy.prepareForUpdate?.(next, old, contextOf());
  return next;
}

export const lines = (errors: readonly FieldError[]): string[] =>
  errors.map(({ field, message }) => `${field}: ${message}`);

/** Sets the value at a path such as `spec.containers.0.image`; undefined removes it. */
export function set(object: JsonObject, path: string, value: Json | undefined): void {
  const keys = path.split('.');
  const last = keys.pop() ?? '';
  let parent: Record<string, unknown> = object;
  for (const key of keys) {
    parent[key] ??= {};
    parent = parent[key] as Record<string, unknown>;
  }
  if (value === undefined) Reflect.deleteProperty(parent, last);
  else parent[last] = value;
}

export type Change = readonly [path: string, value: Json | undefined];

/** Applies the changes to a valid object and expects exactly these errors on create. */
export function expectErrors(
  strategy: Strategy,
  valid: KubeObject,
  changes: readonly Change[],
  expected: readonly string[],
): void {
  const object = cloneJson(valid);
  for (const [path, value] of changes) set(object, path, value);
  expect(createErrors(strategy, object)).toEqual(expected);
}

export const nginxPod = objectOf('Pod', 'nginx', {
  spec: { containers: [{ name: 'nginx', image: 'nginx:1.27', ports: [{ containerPort: 80 }] }] },
});

export const labelRule =
  "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')";

/** A valid object of a kind, with changes that its strategy must reject. */
export interface StrategyCase {
  readonly strategy: string;
  readonly valid: KubeObject;
  /** The fields that defaulting and prepareForCreate add. */
  readonly becomes?: JsonObject;
  readonly refused: readonly (readonly [Change[], string[]])[];
  readonly fixed?: readonly (readonly [path: string, value: Json, error: string])[];
}
