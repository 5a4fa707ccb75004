// Reads the entries of a kustomization that change objects (patches, replacements, labels,
// generators and so on), and describes them all in one form, the `Edit`. For example, this entry
//
//   patches:
//     - target: {kind: Deployment}
//       patch: '[{op: replace, path: /spec/replicas, value: two}]'
//
// becomes an edit of the type `set`, whose `match` accepts `spec.replicas` of any Deployment.
//
// Nothing here applies an edit. Only kustomize does. When a built object has a wrong field,
// trace-field.ts asks each edit whether it matches that field, to find the line to report.
import { parseDocument } from '../../../apiserver/apimachinery/document-stream.ts';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { stringOrEmpty, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { findFieldLine } from '../../../apiserver/apimachinery/yaml/field-line.ts';
import { isSamePath, memberAt, type FieldPath } from '../../../client/diagnostics/problem.ts';
import type { Layer, Tree } from '../../repository/kustomize/tree.ts';
import {
  fieldAt,
  fieldNameOf,
  membersOf,
  parseFields,
  selectFields,
  selectString,
  type SourceField,
  type SourceFiles,
} from '../../repository/files/source-files.ts';
import { isSelected, type Candidate } from './target.ts';
import { escapeRegExp } from '../../../runtime/text/escape-regexp.ts';

/** One field of one object, against which an edit is matched. */
export interface EditedField extends Candidate {
  readonly path: FieldPath;
}

export interface Edit {
  /**
   * - `merge`: the value of `at` is merged into the object, as by a strategic merge patch.
   * - `set`: the value of `at` replaces the field, as by a JSON patch.
   * - `derive`: kustomize computes the field's value, as for a replacement or a name prefix.
   * - `remove`: the field is deleted.
   */
  readonly type: 'merge' | 'set' | 'derive' | 'remove';
  /** Where the edit is written. */
  readonly at: SourceField;
  /**
   * The objects that a patch or a replacement chooses, and to which it may add required fields.
   * Other edits, such as `namespace`, have no target.
   */
  readonly target?: Json | undefined;
  /**
   * Returns the depth in the object at which the edit puts its value, or undefined if the edit does
   * not affect the field. The caller looks up the rest of the field's path inside that value. For
   * `spec.ports[0].name`, a JSON patch of `/spec/ports` gives 2, and a strategic merge patch gives 0.
   */
  readonly match: (field: EditedField) => number | undefined;
}

/**
 * An edit with the files whose objects it can change. An edit in a base, for example, cannot change
 * the resources that an overlay adds.
 */
export interface ScopedEdit extends Edit {
  readonly scope: Layer['scope'];
}

/** Returns the edits of a whole tree, in the order in which kustomize applies them. */
export const listEdits = (tree: Tree, sources: SourceFiles): ScopedEdit[] =>
  tree.layers.flatMap((layer) =>
    listEditsOf(layer, sources).map((edit) => ({ ...edit, scope: layer.scope })),
  );

/**
 * Returns the edits of one kustomization, in the order in which kustomize applies them.
 * `layer.plugins` has the configurations from its `generators`, `transformers` and `validators`,
 * such as a PatchTransformer.
 */
function listEditsOf(layer: Layer, sources: SourceFiles): Edit[] {
  const { content } = layer.kustomization;
  const patchesOf = (entries: readonly SourceField[]): Edit[] =>
    listPatchEdits(entries, layer, sources);
  const replacementsOf = (holder: SourceField): Edit[] =>
    readReplacements(holder, layer, sources).flatMap(toReplacementEdits);
  return [
    ...['ConfigMap', 'Secret'].flatMap((kind) => listGeneratorEdits(content, kind)),
    ...patchesOf(selectFields(content, 'patchesStrategicMerge')),
    ...patchesOf(selectFields(content, 'patches')),
    ...listMetadataEdits(content),
    ...patchesOf(selectFields(content, 'patchesJson6902')),
    ...selectFields(content, 'replicas').map(toReplicasEdit),
    ...replacementsOf(content),
    ...layer.plugins.flatMap((plugin) => [...patchesOf([plugin]), ...replacementsOf(plugin)]),
  ];
}

/** Returns all entries of a kustomization that may hold or name a patch, including its plugins. */
export const listPatchEntries = ({ kustomization, plugins }: Layer): SourceField[] => [
  ...['patchesStrategicMerge', 'patches', 'patchesJson6902'].flatMap((name) =>
    selectFields(kustomization.content, name),
  ),
  ...plugins,
];

/** Whether a kustomization has a plugin other than a patch or a replacement transformer. */
export const hasOpaquePlugin = ({ plugins }: Layer): boolean =>
  plugins.some(({ value }) => !/^(?:Patch|Replacement)/.test(getString(value, 'kind')));

/**
 * Whether a kustomization adds its labels to selectors or Pod templates, and not only to
 * `metadata`. `commonLabels` always does, and `labels` does if one of its two options is true.
 */
export const setsSelectors = ({ kustomization: { content } }: Layer): boolean =>
  ['commonLabels', 'labels.includeSelectors', 'labels.includeTemplates']
    .flatMap((name) => selectFields(content, name))
    .some(({ value }) => value !== false);

/** The paths that a kustomization names, each resolved to its file. */
type ResolvedPaths = Pick<Layer, 'references'>;

/** Changes a patch's target before it is matched, for example to turn variables into wildcards. */
type TargetReader = (written: Json | undefined) => Json | undefined;

/**
 * Returns the edits of some patches.
 * @param entries Items of `patches` or the like, or configurations of plugins.
 */
export const listPatchEdits = (
  entries: readonly SourceField[],
  layer: ResolvedPaths,
  sources: SourceFiles,
  readTarget: TargetReader = (written) => written,
): Edit[] =>
  entries.flatMap((entry) =>
    readPatches(entry, layer, sources).flatMap((patch) => toPatchEdits(patch, entry, readTarget)),
  );

/** Returns the documents of the file that a string field names, or else of the YAML in the string. */
function readFileOrInline(
  field: SourceField,
  layer: ResolvedPaths,
  sources: SourceFiles,
): readonly SourceField[] {
  const target = layer.references.find(
    ({ at }) => at.document === field.document && isSamePath(at.path, field.path),
  )?.target;
  return target?.type === 'file' ? sources.documentsOf(target.file) : readInline(field);
}

/**
 * Parses the YAML in a string field, such as an inline patch. In a block scalar (`|`), each field
 * keeps its own line in the file. In any other string, all fields get the position of the string.
 */
export function readInline(field: SourceField): SourceField[] {
  const { file, document } = field;
  const text = stringOrEmpty(field.value).trimEnd();
  const outerLines = document.text.split('\n');
  const blockStart = findBlockStart(field, text.split('\n'), outerLines);
  return parseFields(file, text).map(({ value, document: inline }) => {
    if (blockStart === undefined) return { ...field, value };
    // The inline document is parsed again from the file's own lines, which are indented. Its
    // positions then have the lines and the columns of the file.
    const start = blockStart + inline.firstLine - 1;
    const lineCount = inline.text.trimEnd().split('\n').length;
    const indented = outerLines.slice(start, start + lineCount).join('\n');
    const firstLine = document.firstLine + start;
    const source = { text: `${indented}\n`, format: 'yaml', firstLine, firstColumn: 1 } as const;
    return { file, document: parseDocument(source), path: [], value };
  });
}

/**
 * Returns the index in `outerLines` at which a block scalar starts, or undefined for a quoted
 * string. It searches for `stringLines` below the field's key, and ignores indentation.
 */
function findBlockStart(
  { document, path }: SourceField,
  stringLines: readonly string[],
  outerLines: readonly string[],
): number | undefined {
  const keyLineNumber = findFieldLine(document.text, 1, path) ?? 1;
  const keyIndex = keyLineNumber - 1;
  const startsAt = (index: number): boolean =>
    stringLines.every((line, offset) => outerLines[index + offset]?.trim() === line.trim());
  const start = outerLines.findIndex((_, index) => index > keyIndex && startsAt(index));
  return start < 0 ? undefined : start;
}

/** The keys under which a kustomization's entry or a patch transformer holds or names its patches. */
const patchKeys = ['path', 'paths', 'patch', 'patches', 'jsonOp'];

/**
 * Returns the patches of one entry, whether they are in a file or inline.
 * @param entry An item of `patches` or the like, or the configuration of a plugin. An item of
 *   `patchesStrategicMerge` is a plain string.
 */
export function readPatches(
  entry: SourceField,
  layer: ResolvedPaths,
  sources: SourceFiles,
): SourceField[] {
  const fields =
    typeof entry.value === 'string'
      ? [entry]
      : patchKeys.flatMap((key) => selectFields(entry, key));
  return fields.flatMap((field) => readFileOrInline(field, layer, sources));
}

/**
 * Returns the `replacements` of a kustomization or of a ReplacementTransformer. An entry is either
 * a replacement, or the `path` of a file with one replacement or a list of them.
 */
export const readReplacements = (
  holder: SourceField,
  layer: Layer,
  sources: SourceFiles,
): SourceField[] =>
  selectFields(holder, 'replacements').flatMap((entry) => {
    const [path] = selectFields(entry, 'path');
    if (path === undefined) return entry;
    return readFileOrInline(path, layer, sources).flatMap((it) =>
      Array.isArray(it.value) ? membersOf(it) : it,
    );
  });

/** Converts a patch. A JSON patch gives one edit for each operation, and a merge patch gives one. */
function toPatchEdits(patch: SourceField, entry: SourceField, readTarget: TargetReader): Edit[] {
  const explicitTarget = readTarget(selectFields(entry, 'target')[0]?.value);
  if (Array.isArray(patch.value))
    return membersOf(patch).flatMap((operation) => toOperationEdit(operation, explicitTarget));
  // Without a `target`, a strategic merge patch applies to the object with its own kind and name.
  const target =
    explicitTarget ??
    readTarget({
      kind: getString(patch.value, 'kind'),
      // The name of a target is a regular expression.
      name: escapeRegExp(getString(patch.value, 'metadata', 'name')),
      namespace: getString(patch.value, 'metadata', 'namespace'),
    });
  // A merge patch mirrors the whole object, so no keys lead to its value.
  const match: Edit['match'] = (field) =>
    isSelected(field, target) && !identifiesObject(field.path) ? 0 : undefined;
  return [{ type: 'merge', at: patch, target, match }];
}

/**
 * Whether a path is that of the whole object, or of its apiVersion, kind, name or namespace. A
 * merge patch has those fields only to select its object, so it is not blamed for them.
 */
const identifiesObject = ([first, second]: FieldPath): boolean =>
  first === 'metadata'
    ? second === 'name' || second === 'namespace'
    : first === undefined || first === 'kind' || first === 'apiVersion';

/** Converts an operation of a JSON patch (RFC 6902). A `test` changes nothing, and gives no edit. */
function toOperationEdit(operation: SourceField, target: Json | undefined): Edit[] {
  const op = getString(operation.value, 'op');
  if (op === 'test') return [];
  // The path is a JSON pointer (RFC 6901), in which `~1` stands for `/`, and `~0` for `~`.
  const keys = getString(operation.value, 'path')
    .split('/')
    .slice(1)
    .map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'));
  const match = createMatcher(target, keys);
  if (op === 'add' || op === 'replace') {
    // An operation without a value sets null.
    const { value = null, ...position } = fieldAt(operation, 'value');
    return [{ type: 'set', at: { ...position, value }, target, match }];
  }
  // The operations `copy` and `move` both take their value from another field.
  const type = op === 'remove' ? 'remove' : 'derive';
  return [{ type, at: fieldAt(operation, 'path'), target, match }];
}

/** Returns one edit for each of the `fieldPaths` in each of a replacement's `targets`. */
function toReplacementEdits(replacement: SourceField): Edit[] {
  return selectFields(replacement, 'targets').flatMap((entry) => {
    const target = selectFields(entry, 'select')[0]?.value;
    const fieldPaths = selectFields(entry, 'fieldPaths');
    // An entry without `fieldPaths` changes `metadata.name`, and is itself the place to report.
    return (fieldPaths.length > 0 ? fieldPaths : [entry]).map((at): Edit => {
      const keys = splitFieldPath(stringOrEmpty(at.value) || 'metadata.name');
      return { type: 'derive', at, target, match: createMatcher(target, keys) };
    });
  });
}

/** Splits `spec.containers.[name=web].image` into `spec`, `containers`, `name=web` and `image`. */
const splitFieldPath = (fieldPath: string): string[] =>
  [...fieldPath.matchAll(/\[([^\]]*)\]|[^.]+/g)].map(([key, inBrackets]) => inBrackets ?? key);

/** Returns the `match` of an edit that changes the field at `keys` in each object of a target. */
function createMatcher(target: Json | undefined, keys: readonly string[]): Edit['match'] {
  return (field) =>
    isSelected(field, target) && startsWithKeys(field, keys) ? keys.length : undefined;
}

/**
 * Whether a field's path starts with the keys of a JSON pointer or of a replacement's field path. A
 * list item is matched by its index, by `*` or by a condition such as `name=web`. The key `-`, with
 * which a JSON patch appends, matches every item, because the index of the new item is unknown.
 */
function startsWithKeys({ object, path }: EditedField, keys: readonly string[]): boolean {
  const matchesAt = (key: string, depth: number): boolean => {
    const pathKey = path[depth];
    if (typeof pathKey !== 'number') return key === pathKey;
    const [, member, value] = /^([^=]+)=(.*)$/.exec(key) ?? [];
    if (member === undefined) return key === '-' || key === '*' || key === String(pathKey);
    return memberAt(object, [...path.slice(0, depth + 1), member]) === value;
  };
  return keys.length <= path.length && keys.every(matchesAt);
}

// These match prefixes and suffixes that are valid in the names of all kinds, such as `prod-` and `-v2`.
const validPrefix = /^(?:[a-z][a-z\d-]*)?$/;
const validSuffix = /^(?:[a-z\d-]*[a-z\d])?$/;
/** The keys of the maps to which kustomize may add a label. */
const labelMaps = ['labels', 'matchLabels', 'selector'];

/** Returns the edits for a kustomization's namespace, name affixes, labels and annotations. */
function listMetadataEdits(content: SourceField): Edit[] {
  const namespaces = selectFields(content, 'namespace').filter(({ value }) => value !== '');
  return [
    ...namespaces.map((at) => toFieldEdit('set', at, isNamespaceField)),
    ...listAffixEdits(selectFields(content, 'namePrefix'), validPrefix),
    ...listAffixEdits(selectFields(content, 'nameSuffix'), validSuffix),
    ...listPairEdits(selectFields(content, 'labels.pairs'), labelMaps),
    ...listPairEdits(selectFields(content, 'commonLabels'), labelMaps),
    ...listPairEdits(selectFields(content, 'commonAnnotations'), ['annotations']),
  ];
}

/**
 * A prefix or a suffix counts as an edit only if it is invalid itself, such as `Prod_`. Otherwise,
 * an invalid name is reported where the name is written.
 */
const listAffixEdits = (affixes: readonly SourceField[], valid: RegExp): Edit[] =>
  affixes
    .filter(({ value }) => !valid.test(stringOrEmpty(value)))
    .map((at) => toFieldEdit('derive', at, ({ path }) => isName(path)));

/**
 * Returns an edit for each label or annotation in `maps`. With the parent key `matchLabels`, the
 * pair `app: web` matches every field whose path ends with `matchLabels.app`.
 */
const listPairEdits = (maps: readonly SourceField[], parentKeys: readonly unknown[]): Edit[] =>
  maps.flatMap(membersOf).map((pair) => {
    const isEdited = ({ path }: EditedField): boolean =>
      path.at(-1) === fieldNameOf(pair) && parentKeys.includes(path.at(-2));
    return toFieldEdit('set', pair, isEdited);
  });

/** Returns an edit without a target, which applies to each field that `isEdited` accepts. */
const toFieldEdit = (
  type: Edit['type'],
  at: SourceField,
  isEdited: (field: EditedField) => boolean,
): Edit => ({ type, at, match: (field) => (isEdited(field) ? field.path.length : undefined) });

const isName = (path: FieldPath): boolean => isSamePath(path, ['metadata', 'name']);

/** The `namespace` of a kustomization also renames a Namespace. */
const isNamespaceField = ({ object, path }: EditedField): boolean =>
  isSamePath(path, ['metadata', 'namespace']) || (object['kind'] === 'Namespace' && isName(path));

/** Converts an entry of `replicas`, such as `{name: web, count: 3}`. */
const toReplicasEdit = (entry: SourceField): Edit => ({
  type: 'set',
  at: fieldAt(entry, 'count'),
  match: createMatcher({ name: selectString(entry, 'name') }, ['spec', 'replicas']),
});

/**
 * Returns an edit for the name of each generated object, and for each of its data keys.
 * @param kind `ConfigMap` or `Secret`. The name `ConfigMapGenerator` finds the field
 *   `configMapGenerator`, because `selectFields` ignores case.
 */
function listGeneratorEdits(content: SourceField, kind: string): Edit[] {
  return selectFields(content, `${kind}Generator`).flatMap((entry) => {
    const target = { kind, name: escapeRegExp(selectString(entry, 'name')) };
    const toEdit = (at: SourceField, keys: readonly string[]): Edit => ({
      type: 'derive',
      at,
      match: createMatcher(target, keys),
    });
    const dataItems = [...selectFields(entry, 'literals'), ...selectFields(entry, 'files')];
    return [
      ...selectFields(entry, 'name').map((at) => toEdit(at, ['metadata', 'name'])),
      ...dataItems.map((at) => toEdit(at, ['data', dataKeyOf(at)])),
    ];
  });
}

/** Returns the `KEY` of `KEY=value`, or the `app.conf` of a file such as `config/app.conf`. */
const dataKeyOf = ({ value }: SourceField): string =>
  /^[^=]*(?==)|[^/]*$/.exec(stringOrEmpty(value))?.[0] ?? '';
