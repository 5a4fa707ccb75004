// Parses the directives in one map of a strategic merge patch. `$patch` and `$retainKeys` apply to
// the map itself; `$setElementOrder/NAME` and `$deleteFromPrimitiveList/NAME` apply to its list
// NAME.
import { badRequest } from '../apimachinery/api-error.ts';
import { ownValue } from '../apimachinery/json/json.ts';
import type { Json, JsonObject } from '../apimachinery/kube-object.ts';
import { forEachIncrementally, type Incremental } from '../apimachinery/incremental.ts';
import { goKind, goValue } from './managed-fields/go-format.ts';
import { unclassifiedError } from './patch-errors.ts';

export interface FieldPatch {
  /** The patch's value for the field itself. */
  readonly value?: Json;
  readonly order?: Json;
  readonly removed?: Json;
}

/** Each list directive's prefix, the FieldPatch property that it sets, and its error message. */
const listDirectives = [
  ['$setElementOrder', 'order', 'invalid patch format of setElementOrder list'],
  ['$deleteFromPrimitiveList', 'removed', 'invalid patch format of primitive list'],
] as const;

const findListDirective = (key: string): (typeof listDirectives)[number] | undefined =>
  listDirectives.find(([prefix]) => key.startsWith(prefix));

/**
 * Groups a patch's values and list directives by field name.
 * @throws 400 for a directive without a field name.
 */
export function* parseFieldPatches(patch: JsonObject): Incremental<Map<string, FieldPatch>> {
  const changes = new Map<string, FieldPatch>();
  const add = (name: string, part: FieldPatch): void => {
    changes.set(name, { ...changes.get(name), ...part });
  };
  yield* forEachIncrementally(Object.keys(patch), (key) => {
    const value = patch[key];
    if (value === undefined || key === '$retainKeys') return;
    const directive = key.startsWith('$') ? findListDirective(key) : undefined;
    const [prefix, part, malformed] = directive ?? [];
    if (part === undefined) add(key, { value });
    else if (key[prefix.length] === '/') add(key.slice(prefix.length + 1), { [part]: value });
    else throw badRequest(malformed);
  });
  return changes;
}

/** Returns the map that a `$patch` directive substitutes, or undefined if there is no directive. */
export function applyPatchDirective(patch: JsonObject): JsonObject | undefined {
  const directive = ownValue(patch, '$patch');
  if (directive === undefined) return undefined;
  if (directive === 'delete') return {};
  if (directive !== 'replace') throw unknownDirective(patch);
  const rest = { ...patch };
  Reflect.deleteProperty(rest, '$patch');
  return rest;
}

export const unknownDirective = (patch: JsonObject): Error =>
  unclassifiedError(
    `unknown patch type: ${formatGoString(ownValue(patch, '$patch'))} in map: ${goValue(patch)}`,
  );

/**
 * Returns a copy of the target with only the keys in `$retainKeys`, if present.
 * @throws 400 if the patch sets any other key.
 */
export function* applyRetainKeys(
  target: JsonObject,
  patch: JsonObject,
  changes: ReadonlyMap<string, FieldPatch>,
): Incremental<JsonObject> {
  const result = { ...target };
  const keys = ownValue(patch, '$retainKeys');
  if (keys === undefined) return result;
  const retainedKeys = new Set<Json>();
  yield* forEachIncrementally(Array.isArray(keys) ? keys : [], (name) => {
    retainedKeys.add(name);
  });
  const setsUnretainedKey = ([name, { value }]: readonly [string, FieldPatch]): boolean =>
    value !== undefined && value !== null && !retainedKeys.has(name);
  if (!Array.isArray(keys) || [...changes].some(setsUnretainedKey))
    throw badRequest('invalid patch format of retainKeys');
  for (const name of Object.keys(target))
    if (!retainedKeys.has(name)) Reflect.deleteProperty(result, name);
  return result;
}

/** Formats a value like Go's `%s`, including its error notation for non-strings. */
export function formatGoString(value: Json | undefined): string {
  if (typeof value === 'string') return value;
  if (value === undefined || value === null) return '%!s(<nil>)';
  return typeof value === 'object' ? goValue(value) : `%!s(${goKind(value)}=${goValue(value)})`;
}
