// Parses the directives in one map of a strategic merge patch. `$patch` and `$retainKeys` apply to
// the map itself; `$setElementOrder/NAME` and `$deleteFromPrimitiveList/NAME` apply to its list
// NAME.
import { badRequest } from '../apimachinery/api-error.js';
import type { Json, JsonObject } from '../apimachinery/kube-object.js';
import { eachInSteps, type Steps } from '../apimachinery/incremental.js';
import { goKind, goValue } from './managed-fields/go-format.js';
import { deleteMember, getMember } from './managed-fields/safe-properties.js';
import { unclassified } from './patch-errors.js';

export interface MemberChange {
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

const directiveNamed = (key: string): (typeof listDirectives)[number] | undefined =>
  listDirectives.find(([prefix]) => key.startsWith(prefix));

/**
 * Groups a patch's values and list directives by field name.
 * @throws 400 for a directive without a field name.
 */
export function* memberChanges(patch: JsonObject): Steps<Map<string, MemberChange>> {
  const changes = new Map<string, MemberChange>();
  const add = (name: string, part: MemberChange): void => {
    changes.set(name, { ...changes.get(name), ...part });
  };
  yield* eachInSteps(Object.keys(patch), (key) => {
    const value = patch[key];
    if (value === undefined || key === '$retainKeys') return;
    const directive = key.startsWith('$') ? directiveNamed(key) : undefined;
    const [prefix, part, malformed] = directive ?? [];
    if (part === undefined) add(key, { value });
    else if (key[prefix.length] === '/') add(key.slice(prefix.length + 1), { [part]: value });
    else throw badRequest(malformed);
  });
  return changes;
}

/** Returns the map that a `$patch` directive substitutes, or undefined if there is no directive. */
export function wholeMap(patch: JsonObject): JsonObject | undefined {
  const directive = getMember(patch, '$patch');
  if (directive === undefined) return undefined;
  if (directive === 'delete') return {};
  if (directive !== 'replace') throw unknownDirective(patch);
  const rest = { ...patch };
  deleteMember(rest, '$patch');
  return rest;
}

export const unknownDirective = (patch: JsonObject): Error =>
  unclassified(
    `unknown patch type: ${goText(getMember(patch, '$patch'))} in map: ${goValue(patch)}`,
  );

/**
 * Returns a copy of the target with only the keys in `$retainKeys`, if present.
 * @throws 400 if the patch sets any other key.
 */
export function* retained(
  target: JsonObject,
  patch: JsonObject,
  changes: ReadonlyMap<string, MemberChange>,
): Steps<JsonObject> {
  const result = { ...target };
  const keys = getMember(patch, '$retainKeys');
  if (keys === undefined) return result;
  const stays = new Set<Json>();
  yield* eachInSteps(Array.isArray(keys) ? keys : [], (name) => {
    stays.add(name);
  });
  const isForeign = ([name, { value }]: readonly [string, MemberChange]): boolean =>
    value !== undefined && value !== null && !stays.has(name);
  if (!Array.isArray(keys) || [...changes].some(isForeign))
    throw badRequest('invalid patch format of retainKeys');
  for (const name of Object.keys(target)) if (!stays.has(name)) deleteMember(result, name);
  return result;
}

/** Formats a value like Go's `%s`, including its error notation for non-strings. */
export function goText(value: Json | undefined): string {
  if (typeof value === 'string') return value;
  if (value === undefined || value === null) return '%!s(<nil>)';
  return typeof value === 'object' ? goValue(value) : `%!s(${goKind(value)}=${goValue(value)})`;
}
