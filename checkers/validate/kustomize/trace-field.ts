// Traces a field of an object that kustomize has built back to the YAML that the user must correct.
// That source is either the object's own file or an edit, such as a patch.
//
// Suppose that `spec.containers[0].image` is invalid in the output. The path is followed into each
// source, as far as that source has it. The result is a `Trace`, with the number of keys found:
//
//   base/pod.yaml     spec: {containers: [{name: web, image: nginx}]}     depth 4
//   prod/image.yaml   spec: {containers: [{name: web, image: 5}]}         depth 4
//   prod/env.yaml     spec: {containers: [{name: web, env: [...]}]}       depth 3
//
// The last source that sets the built value, 5, is blamed: prod/image.yaml. A missing field has
// other rules, which are in `findCauseOfAbsence`.
import { equalJson } from '../../../apiserver/apimachinery/json/json.ts';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { memberAt, type FieldPath } from '../../../client/diagnostics/problem.ts';
import { fieldAt, type SourceField } from '../../repository/files/source-files.ts';
import type { Edit, EditedField } from './edits.ts';

/** How much of a field's path one source contains. */
export interface Trace {
  /** The source. The object's own file is represented as a `merge` edit too. */
  readonly edit: Edit;
  /** The deepest field on the path that the source has. */
  readonly at: SourceField;
  /** The number of keys of the path that lead to `at`. */
  readonly depth: number;
}

/**
 * Returns the source to blame for a field of a built object. The field may be wrong or missing.
 * @param origin The object in its own file.
 * @param edits The edits that may apply to the object, in the order of the build.
 */
export function traceField(field: EditedField, origin: SourceField, edits: readonly Edit[]): Trace {
  // `match` returns the number of keys that lead to an edit's value, which is 0 for a whole object.
  const ownFile: Edit = { type: 'merge', at: origin, match: () => 0 };
  const traces = [
    followPath(ownFile, 0, field),
    ...edits.flatMap((edit) => traceEdit(edit, field) ?? []),
  ];
  const deepest = traces.reduce((best, next) => (next.depth > best.depth ? next : best));
  const isMissing = memberAt(field.object, field.path) === undefined;
  return (isMissing ? findCauseOfAbsence(field, traces) : findSetter(field, traces)) ?? deepest;
}

/**
 * Returns the last source that sets a field. A source whose value equals the built value is
 * preferred, because `traces` may include a patch that kustomize did not apply to this object.
 */
function findSetter({ object, path }: EditedField, traces: readonly Trace[]): Trace | undefined {
  const builtValue = memberAt(object, path);
  const setters = traces.filter(({ depth }) => depth === path.length);
  // A `derive` edit, such as a replacement, does not contain its value, so it may have set any.
  const maySetBuiltValue = ({ edit, at }: Trace): boolean =>
    edit.type === 'derive' || equalJson(at.value, builtValue);
  return setters.findLast(maySetBuiltValue) ?? setters.at(-1);
}

/**
 * Returns the source that has removed a missing field, or else the source of the field's parent. So
 * a missing image is reported where the container is defined, and not in a patch of its `env`.
 */
function findCauseOfAbsence(
  { object, path }: EditedField,
  traces: readonly Trace[],
): Trace | undefined {
  // The parent is the deepest field on the path that the built object has.
  const parentDepth = path.findIndex(
    (_, end) => memberAt(object, path.slice(0, end + 1)) === undefined,
  );
  const endsAtParent = ({ depth }: Trace): boolean => depth === parentDepth;
  // A source that goes deeper than the parent either sets the missing field or removes it.
  const lastWithField = traces.findLast(({ depth }) => depth > parentDepth);
  if (lastWithField === undefined) return traces.find(endsAtParent);
  if (isRemoval(lastWithField)) return lastWithField;
  // A source sets the field, but the built object lacks it. So a later source has replaced the
  // parent.
  const laterTraces = traces.slice(traces.indexOf(lastWithField) + 1);
  return laterTraces.find(endsAtParent) ?? lastWithField;
}

/**
 * Whether an edit may replace or remove a field of an object that was not built. A wrong value in
 * that field then may never reach the cluster.
 */
export function mayOverride(edit: Edit, field: EditedField): boolean {
  // An edit other than a merge patch has a path, and overrides everything at or below that path.
  if (edit.type !== 'merge') return edit.match(field) !== undefined;
  const trace = traceEdit(edit, field);
  if (trace === undefined) return false;
  const { at, depth } = trace;
  const setsField = depth === field.path.length;
  // `$patch: replace` and `$patch: delete` also affect the fields that the patch does not mention.
  const isBelowDirective = at.path.some((_, end) => {
    const ancestor = memberAt(at.document.value, at.path.slice(0, end));
    return hasPatchDirective(ancestor);
  });
  return setsField || isRemoval(trace) || isBelowDirective || hasPatchDirective(at.value);
}

/** Whether a map has a `$patch` directive, or a list has the item `$patch: replace`. */
const hasPatchDirective = (value: Json | undefined): boolean =>
  Array.isArray(value)
    ? value.some((item) => memberAt(item, ['$patch']) === 'replace')
    : memberAt(value, ['$patch']) !== undefined;

/** A JSON patch removes a field with `op: remove`, and a strategic merge patch with null. */
const isRemoval = ({ edit, at }: Trace): boolean => edit.type === 'remove' || at.value === null;

/** Returns how much of a field's path an edit has, or undefined if the edit does not apply to it. */
function traceEdit(edit: Edit, field: EditedField): Trace | undefined {
  const { object, path } = field;
  const startDepth = edit.match(field);
  if (startDepth === undefined) return undefined;
  // This is true for an edit with a path such as `/spec/containers/0`.
  const addressesItem = typeof path[startDepth - 1] === 'number';
  // After a list item is removed, its index refers to the next item, which the edit did not touch.
  if (edit.type === 'remove' && addressesItem) return undefined;
  // A `derive` or a `remove` contains no value to follow, so it is blamed for all below its path.
  if (edit.type === 'derive' || edit.type === 'remove')
    return { edit, at: edit.at, depth: path.length };
  // A JSON patch appends with the index `-`, which `match` accepts for every item. Only the item's
  // content shows whether this edit has added it.
  if (addressesItem && !isSameItem(edit.at.value, memberAt(object, path.slice(0, startDepth))))
    return undefined;
  return followPath(edit, startDepth, field);
}

/**
 * Follows a field's path into the value of an edit, as far as the path exists there.
 * @param startDepth The number of keys that lead to the edit's value, such as 2 for `/spec/ports`.
 */
function followPath(edit: Edit, startDepth: number, { object, path }: EditedField): Trace {
  let { at } = edit;
  let depth = startDepth;
  for (const key of path.slice(startDepth)) {
    const builtParent = memberAt(object, path.slice(0, depth));
    const writtenKey = typeof key === 'number' ? findWrittenIndex(at.value, builtParent, key) : key;
    if (writtenKey === undefined || memberAt(at.value, [writtenKey]) === undefined) break;
    at = fieldAt(at, writtenKey);
    depth++;
  }
  return { edit, at, depth };
}

/**
 * Returns the index that an item of a built list has in the list of one source. The two can differ,
 * because patches add and reorder items.
 */
function findWrittenIndex(
  written: Json | undefined,
  built: Json | undefined,
  builtIndex: number,
): number | undefined {
  if (!Array.isArray(written) || !Array.isArray(built)) return undefined;
  // An item that is equal in all fields is preferred to one that only has the same merge key.
  for (const isMatch of [equalJson, isSameItem]) {
    const listMatchingIndexes = (list: readonly Json[]): number[] =>
      list.flatMap((item, index) => (isMatch(item, built[builtIndex]) ? index : []));
    const writtenIndexes = listMatchingIndexes(written);
    if (writtenIndexes.length === 0) continue;
    // Equal items are paired in order, so that a duplicate is reported at its second occurrence.
    const occurrence = listMatchingIndexes(built).indexOf(builtIndex);
    return writtenIndexes[occurrence] ?? writtenIndexes.at(-1);
  }
  // No item matches if kustomize has changed it, as by adding a hash to a name in `envFrom`. If
  // both lists are equally long, the same index is the best guess.
  return written.length === built.length ? builtIndex : undefined;
}

/**
 * The fields that identify a list item in a strategic merge patch. The first one that an item has
 * is used. A port or a volume mount has a `name` too, so `name` comes after their merge keys.
 */
const mergeKeys: FieldPath = [
  'mountPath',
  'devicePath',
  'containerPort',
  'port',
  'name',
  'ip',
  'topologyKey',
];

/** Whether two list items have the same merge key. Items without one must be equal. */
function isSameItem(written: Json | undefined, built: Json | undefined): boolean {
  const key = mergeKeys.find((it) => isJsonObject(built) && it in built);
  if (key === undefined) return equalJson(written, built);
  return equalJson(memberAt(written, [key]), memberAt(built, [key]));
}
