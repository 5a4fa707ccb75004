// Returns the fields that an object's creator owns, with a small cache per type. Most new objects
// have the same fingerprint as a recent one, and the field set depends only on the type, the
// fingerprint and the field filters.
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { shareJson } from '../../apimachinery/json/interned.js';
import type { Steps } from '../../apimachinery/incremental.js';
import type { Type } from '../../apimachinery/compiled-type.js';
import type { FieldSet } from './field-set.js';
import { newFields } from './new-fields.js';
import { filterOf, ownable, withoutManagedFields, type WriteInput } from './ownership.js';
import { hasShape, shapeOf, type Shape } from './object-fingerprint.js';

const shapesMax = 8;

interface KnownShape extends Pick<WriteInput, 'ignoreFields' | 'onlyFields'> {
  readonly shape: Shape;
  readonly fields: FieldSet;
}

const knownShapes = new WeakMap<Type, KnownShape[]>();

export function* fieldsOfNew(input: WriteInput, object: KubeObject): Steps<FieldSet> {
  const { type, ignoreFields, onlyFields } = input;
  const known = knownShapes.get(type) ?? [];
  const value = withoutManagedFields(object);
  const same = known.find(
    (one) =>
      one.ignoreFields === ignoreFields &&
      one.onlyFields === onlyFields &&
      hasShape(value, one.shape),
  );
  if (same !== undefined) return same.fields;
  const fields = ownable(filterOf(input)(yield* newFields(type, value)));
  const shape = shapeOf(type, value);
  if (shape !== undefined) {
    shareJson(fields);
    known.unshift({ ignoreFields, onlyFields, shape, fields });
    known.length = Math.min(known.length, shapesMax);
    knownShapes.set(type, known);
  }
  return fields;
}
