// Traces a field of a built object back to its source, which is either the object's own file or an
// edit such as a patch.
import { equalJson } from '../../../apiserver/apimachinery/json/json.js';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.js';
import { memberAt, type FieldPath } from '../../../client/diagnostics/problem.js';
import { fieldAt, type SourceField } from '../../repository/files/source-files.js';
import type { Edit, EditedField } from './edits.js';

/**
 * How much of a field's path one source contains. For `spec.ports[0].name`, a patch that has only
 * `spec.ports` gives the depth 2.
 */
export interface Trace {
  readonly edit: Edit;
  /** The deepest field on the path that the source has. */
  readonly at: SourceField;
  /** The number of keys of the path that lead there. */
  readonly depth: number;
}

/**
 * Returns the last source that sets the field. For a missing field, it returns the source that
 * removed it, or else the one that introduced its parent. So a missing image is reported where the
 * container is defined, and not in a patch that only adds a variable to it.
 * @param edits The edits that may apply to the object, in the order of the build.
 */
export function traceField(field: EditedField, origin: SourceField, edits: readonly Edit[]): Trace {
  const { object, path } = field;
  const own = descend({ type: 'merge', at: origin, match: () => 0 }, 0, field);
  const traces = [own, ...edits.flatMap((edit) => traceEdit(edit, field) ?? [])];
  const deepest = traces.reduce((best, next) => (next.depth > best.depth ? next : best));
  const value = memberAt(object, path);
  if (value !== undefined) {
    const setters = traces.filter(({ depth }) => depth === path.length);
    const setsThisValue = ({ edit, at }: Trace): boolean =>
      edit.type === 'copy' || equalJson(at.value, value);
    return setters.findLast(setsThisValue) ?? setters.at(-1) ?? deepest;
  }
  const parentDepth = path.findIndex(
    (_, end) => memberAt(object, path.slice(0, end + 1)) === undefined,
  );
  const lastWithField = traces.findLast(({ depth }) => depth > parentDepth);
  if (lastWithField !== undefined && isRemoval(lastWithField)) return lastWithField;
  // If a source sets the field and the built object lacks it, a later source has replaced its
  // parent.
  const later = traces.slice(lastWithField === undefined ? 0 : traces.indexOf(lastWithField) + 1);
  return later.find(({ depth }) => depth === parentDepth) ?? lastWithField ?? deepest;
}

/** Whether an edit may replace or remove a field of an object as it is written. */
export function mayOverride(edit: Edit, field: EditedField): boolean {
  if (edit.type !== 'merge') return edit.match(field) !== undefined;
  const trace = traceEdit(edit, field);
  if (trace === undefined) return false;
  const { at, depth } = trace;
  const hasDirective = at.path.some((_, end) => {
    const ancestor = memberAt(at.document.value, at.path.slice(0, end));
    return hasPatchDirective(ancestor);
  });
  return (
    depth === field.path.length || isRemoval(trace) || hasDirective || hasPatchDirective(at.value)
  );
}

/** Whether a map has a `$patch` directive, or a list has the item `$patch: replace`. */
const hasPatchDirective = (value: Json | undefined): boolean =>
  Array.isArray(value)
    ? value.some((item) => memberAt(item, ['$patch']) === 'replace')
    : memberAt(value, ['$patch']) !== undefined;

const isRemoval = ({ edit, at }: Trace): boolean => edit.type === 'remove' || at.value === null;

function traceEdit(edit: Edit, field: EditedField): Trace | undefined {
  const { object, path } = field;
  const start = edit.match(field);
  if (start === undefined) return undefined;
  const isItem = typeof path[start - 1] === 'number';
  // After a list item is removed, its index refers to the next item, which the edit did not touch.
  if (edit.type === 'remove' && isItem) return undefined;
  if (edit.type === 'copy' || edit.type === 'remove')
    return { edit, at: edit.at, depth: path.length };
  // The index `-` of a JSON patch matches every item, so the item's content must match too.
  if (isItem && !isSameItem(edit.at.value, memberAt(object, path.slice(0, start))))
    return undefined;
  return descend(edit, start, field);
}

/**
 * Follows the field's path into the edit's value, from the depth `start`, as far as it exists
 * there.
 */
function descend(edit: Edit, start: number, { object, path }: EditedField): Trace {
  let { at } = edit;
  let depth = start;
  for (const key of path.slice(start)) {
    const list = memberAt(object, path.slice(0, depth));
    const ownKey = typeof key === 'number' ? findItem(at.value, list, key) : key;
    if (ownKey === undefined || memberAt(at.value, [ownKey]) === undefined) break;
    at = fieldAt(at, ownKey);
    depth++;
  }
  return { edit, at, depth };
}

/**
 * Returns the index that an item of the built list has in a written list. Patches can reorder
 * items.
 */
function findItem(
  written: Json | undefined,
  built: Json | undefined,
  index: number,
): number | undefined {
  if (!Array.isArray(written) || !Array.isArray(built)) return undefined;
  for (const isSame of [equalJson, isSameItem]) {
    const indexesIn = (list: readonly Json[]): number[] =>
      list.flatMap((item, each) => (isSame(item, built[index]) ? each : []));
    const matches = indexesIn(written);
    // Equal items are paired in order, so that a duplicate is reported at its second occurrence.
    if (matches.length > 0) return matches[indexesIn(built).indexOf(index)] ?? matches.at(-1);
  }
  // No item matches if kustomize has changed its name, as in `envFrom`. The index is the best
  // guess.
  return written.length === built.length ? index : undefined;
}

/** The merge keys of Kubernetes' lists. A port or a mount has a name too, so `name` comes later. */
const identityKeys: FieldPath = [
  'mountPath',
  'devicePath',
  'containerPort',
  'port',
  'name',
  'ip',
  'topologyKey',
];

function isSameItem(written: Json | undefined, built: Json | undefined): boolean {
  const key = identityKeys.find((it) => isJsonObject(built) && it in built);
  if (key === undefined) return equalJson(written, built);
  return equalJson(memberAt(written, [key]), memberAt(built, [key]));
}
