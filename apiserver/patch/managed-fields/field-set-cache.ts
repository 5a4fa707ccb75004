// Returns the fields that an object's creator owns, with a small cache per type. Most new objects
// have the same fingerprint as a recent one, and the field set depends only on the type, the
// fingerprint and the field filters.
import { withoutManagedFields } from '../../apimachinery/without-managed-fields.ts';
import { type KubeObject } from '../../apimachinery/kube-object.ts';
import { internJson } from '../../apimachinery/json/interned.ts';
import type { Type } from '../../apimachinery/compiled-type.ts';
import type { FieldSet } from './field-set.ts';
import { newFields } from './new-fields.ts';
import { createFieldFilter, stripUnownedFields, type WriteInput } from './ownership.ts';
import { matchesFingerprint, computeFingerprint, type Fingerprint } from './object-fingerprint.ts';

const maxEntriesPerType = 8;

interface CachedFieldSet extends Pick<WriteInput, 'ignoreFields' | 'onlyFields'> {
  readonly fingerprint: Fingerprint;
  readonly fields: FieldSet;
}

const cache = new WeakMap<Type, CachedFieldSet[]>();

export function getCreatedFields(input: WriteInput, object: KubeObject): FieldSet {
  const { type, ignoreFields, onlyFields } = input;
  const entries = cache.get(type) ?? [];
  const value = withoutManagedFields(object);
  const hit = entries.find(
    (entry) =>
      entry.ignoreFields === ignoreFields &&
      entry.onlyFields === onlyFields &&
      matchesFingerprint(value, entry.fingerprint),
  );
  if (hit !== undefined) return hit.fields;
  const fields = stripUnownedFields(createFieldFilter(input)(newFields(type, value)));
  const fingerprint = computeFingerprint(type, value);
  if (fingerprint !== undefined) {
    internJson(fields);
    entries.unshift({ ignoreFields, onlyFields, fingerprint, fields });
    entries.length = Math.min(entries.length, maxEntriesPerType);
    cache.set(type, entries);
  }
  return fields;
}
