// Traces a field of a built object back to the place that is responsible for it.
import { equalJson } from '../../../apiserver/apimachinery/json/json.js';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.js';
import { memberAt, type FieldPath } from '../../../client/diagnostics/problem.js';
import { fieldAt, type SourceField } from '../../repository/files/source-files.js';
import type { Edit, EditedField } from './edits.js';

/** How far one source has the path of a field. */
export interface Trace {
  readonly edit: Edit;
  /** The deepest field on the path that the source has. */
  readonly at: SourceField;
  /** The number of keys of the path that lead there. */
  readonly depth: number;
}

/**
 * Returns the last source that sets the field. For a missing field, that is the source that removed
 * it, or else the one that introduced its parent: a patch that only adds to a container is not to
 * blame if that container has no image.
 * @param edits Those that may apply to the object, in their order.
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
  // If a source has the field, then a later one has replaced the parent.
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

/** `$patch: delete` and `$patch: replace` stand in a map, or in an item of a list. */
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
  // The index of a removed item is now that of the next one.
  if (edit.type === 'remove' && isItem) return undefined;
  if (edit.type === 'copy' || edit.type === 'remove')
    return { edit, at: edit.at, depth: path.length };
  // An item that a JSON patch appends could be any item of the list.
  if (isItem && !isSameItem(edit.at.value, memberAt(object, path.slice(0, start))))
    return undefined;
  return descend(edit, start, field);
}

/** Follows the path from its key at `start`, for as long as the edit's value has it. */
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

/** Returns the index in a written list of an item of the built list, in which patches reorder items. */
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
    // If two items are equal, the second is the duplicate.
    if (matches.length > 0) return matches[indexesIn(built).indexOf(index)] ?? matches.at(-1);
  }
  // Kustomize may have renamed a reference, which is all that identifies the item.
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
