// Checks that an object still matches its type after a strategic merge patch. kube-apiserver
// detects mismatches when it converts the result to a Go struct, and the messages match: "cannot
// restore map from string".
import { ownValue } from '../apimachinery/json/json.ts';
import { invalid, invalidObject } from '../apimachinery/validation/field-error.ts';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.ts';
import { entriesPerStep, type Incremental } from '../apimachinery/incremental.ts';
import { redactIfSecret } from '../apimachinery/redacted.ts';
import type { LeafKind, MapType, Type } from '../apimachinery/compiled-type.ts';
import { goKind, goValue } from './managed-fields/go-format.ts';

/**
 * Checks the patched object. Values that it shares with `target` are skipped as already valid.
 * @throws 422 on the field `patch`, with the whole patch as the invalid value, as kube-apiserver
 * does.
 */
export function* assertPatchedType(
  patched: JsonObject,
  target: JsonObject,
  type: Type,
  patch: JsonObject,
): Incremental<void> {
  const mismatch = yield* new TypeChecker().value(patched, target, type);
  if (mismatch === undefined) return;
  const formattedPatch = redactIfSecret(target, () => goValue(patch));
  throw invalidObject({ group: '', kind: '' }, '', [invalid('patch', formattedPatch, mismatch)]);
}

/** Each method returns the first mismatch. */
class TypeChecker {
  #visitedCount = 0;

  *value(value: Json, before: Json | undefined, type: Type): Incremental<string | undefined> {
    if (value === before || value === null) return undefined;
    const { leaf, map, list } = type;
    if (leaf !== undefined) return leafMismatch(value, leaf, type.goType);
    if (map !== undefined) return yield* this.#map(value, isJsonObject(before) ? before : {}, map);
    if (list === undefined) return undefined;
    if (!Array.isArray(value)) return `cannot restore slice from ${goKind(value)}`;
    const old = new Set(Array.isArray(before) ? before : []);
    for (const item of value) {
      if (++this.#visitedCount % entriesPerStep === 0) yield;
      const mismatch = old.has(item) ? undefined : yield* this.value(item, undefined, list.item);
      if (mismatch !== undefined) return mismatch;
    }
    return undefined;
  }

  *#map(value: Json, before: JsonObject, map: MapType): Incremental<string | undefined> {
    if (map.isStruct && map.fields.size === 0) return undefined;
    if (!isJsonObject(value))
      return map.isStruct
        ? `cannot restore struct from: ${goKind(value)}`
        : `cannot restore map from ${goKind(value)}`;
    for (const name of Object.keys(value)) {
      if (++this.#visitedCount % entriesPerStep === 0) yield;
      const type = map.isStruct ? map.fields.get(name)?.type : map.valueType;
      const fieldValue = value[name];
      if (type === undefined || fieldValue === undefined) continue;
      const mismatch = yield* this.value(fieldValue, ownValue(before, name), type);
      if (mismatch !== undefined) return mismatch;
    }
    return undefined;
  }
}

/**
 * The leaf kinds checked here. Quantities, times, int-or-string and raw JSON have their own
 * decoders.
 */
const scalars: Readonly<Partial<Record<LeafKind, ScalarRule>>> = {
  string: { accepts: ['string'], failsToConvert: 'int64' },
  int32: { accepts: ['int64'], failsToConvert: 'float64' },
  int64: { accepts: ['int64'], failsToConvert: 'float64' },
  double: { accepts: ['int64', 'float64'] },
  bool: { accepts: ['bool'] },
};

interface ScalarRule {
  readonly accepts: readonly string[];
  /** The kind that Go could convert, but not without a change of value. It has its own message. */
  readonly failsToConvert?: string;
}

function leafMismatch(value: Json, leaf: LeafKind, fieldType: string): string | undefined {
  const rule = scalars[leaf];
  const kind = goKind(value);
  if (rule === undefined || rule.accepts.includes(kind)) return undefined;
  if (kind === rule.failsToConvert) return `cannot convert ${kind} to ${fieldType}`;
  return `unrecognized type: ${leaf === 'double' ? 'float64' : leaf}`;
}
