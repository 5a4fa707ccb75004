// Lists the edits of a tree: the patches, replacements, labels and other entries that set fields of
// objects. They are used to find the line that causes a mistake. Only kustomize applies them.
import { parseDocument } from '../../../apiserver/apimachinery/document-stream.js';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { stringOrEmpty, type Json } from '../../../apiserver/apimachinery/kube-object.js';
import { findFieldLine } from '../../../apiserver/apimachinery/yaml/field-line.js';
import { isSamePath, memberAt, type FieldPath } from '../../../client/diagnostics/problem.js';
import type { Layer, Tree } from '../../repository/kustomize/tree.js';
import {
  fieldAt,
  fieldNameOf,
  membersOf,
  parseFields,
  selectFields,
  selectString,
  type SourceField,
  type SourceFiles,
} from '../../repository/files/source-files.js';
import { isSelected, type Candidate } from './target.js';

/** One field of one object, against which an edit is matched. */
export interface EditedField extends Candidate {
  readonly path: FieldPath;
}

export interface Edit {
  /**
   * - `merge`: the members of `at` are added, as by a strategic merge patch.
   * - `set`: `at` replaces the field, as by a JSON patch.
   * - `copy`: the field gets a value from elsewhere, as by a replacement.
   * - `remove`: the field is deleted.
   */
  readonly type: 'merge' | 'set' | 'copy' | 'remove';
  /** Where the edit is written. */
  readonly at: SourceField;
  /** The `target` of a patch or a replacement, which may add fields to the objects that it chooses. */
  readonly target?: Json | undefined;
  /**
   * Returns the depth at which the edit applies to a field's path, or undefined if it does not
   * apply. For example, an edit of `/spec/ports` gives 2 for `spec.ports[0].name`.
   */
  readonly match: (field: EditedField) => number | undefined;
}

/** An edit with the files to whose objects it can apply. */
export interface ScopedEdit extends Edit {
  readonly scope: Layer['scope'];
}

/** Returns the edits in the order in which kustomize applies them. */
export const listEdits = (tree: Tree, sources: SourceFiles): ScopedEdit[] =>
  tree.layers.flatMap((layer) =>
    listEditsOf(layer, sources).map((edit) => ({ ...edit, scope: layer.scope })),
  );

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

/** Returns the items of `patches` and the like, and the configurations of the layer's plugins. */
export const listPatchEntries = ({ kustomization, plugins }: Layer): SourceField[] => [
  ...['patchesStrategicMerge', 'patches', 'patchesJson6902'].flatMap((name) =>
    selectFields(kustomization.content, name),
  ),
  ...plugins,
];

/** Whether a layer has a plugin whose edits `listEdits` does not know. */
export const hasOpaquePlugin = ({ plugins }: Layer): boolean =>
  plugins.some(({ value }) => !/^(?:Patch|Replacement)/.test(getString(value, 'kind')));

/** Whether a layer also adds its labels to selectors or to templates. */
export const setsSelectors = ({ kustomization: { content } }: Layer): boolean =>
  ['commonLabels', 'labels.includeSelectors', 'labels.includeTemplates']
    .flatMap((name) => selectFields(content, name))
    .some(({ value }) => value !== false);

/** The resolved paths of a layer, in which the file of a patch or a replacement is looked up. */
type Paths = Pick<Layer, 'references'>;

type TargetReader = (written: Json | undefined) => Json | undefined;

/** @param entries Items of `patches` or the like, or configurations of plugins. */
export const listPatchEdits = (
  entries: readonly SourceField[],
  layer: Paths,
  sources: SourceFiles,
  readTarget: TargetReader = (written) => written,
): Edit[] =>
  entries.flatMap((entry) =>
    readPatches(entry, layer, sources).flatMap((patch) => toPatchEdits(patch, entry, readTarget)),
  );

/** Returns the documents of the file that a field names, or of the text that it holds. */
function readNamed(field: SourceField, layer: Paths, sources: SourceFiles): readonly SourceField[] {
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
  const { file, document, path } = field;
  const text = stringOrEmpty(field.value).trimEnd();
  const inlineLines = text.split('\n');
  const lines = document.text.split('\n');
  const keyIndex = (findFieldLine(document.text, 1, path) ?? 1) - 1;
  const start = lines.findIndex(
    (_, index) =>
      index > keyIndex && inlineLines.every((line, n) => lines[index + n]?.trim() === line.trim()),
  );
  return parseFields(file, text).map(({ value, document: inline }) => {
    if (start < 0) return { ...field, value };
    const from = start + inline.firstLine - 1;
    const indented = lines.slice(from, from + inline.text.trimEnd().split('\n').length).join('\n');
    const firstLine = document.firstLine + from;
    const source = { text: `${indented}\n`, format: 'yaml', firstLine, firstColumn: 1 } as const;
    return { file, document: parseDocument(source), path: [], value };
  });
}

/** @param entry An item of `patches` or the like, or the configuration of a plugin. */
export function readPatches(entry: SourceField, layer: Paths, sources: SourceFiles): SourceField[] {
  const fields =
    typeof entry.value === 'string'
      ? [entry]
      : ['path', 'paths', 'patch', 'patches', 'jsonOp'].flatMap((key) => selectFields(entry, key));
  return fields.flatMap((field) => readNamed(field, layer, sources));
}

export const readReplacements = (
  holder: SourceField,
  layer: Layer,
  sources: SourceFiles,
): SourceField[] =>
  selectFields(holder, 'replacements').flatMap((entry) => {
    const [path] = selectFields(entry, 'path');
    if (path === undefined) return entry;
    return readNamed(path, layer, sources).flatMap((it) =>
      Array.isArray(it.value) ? membersOf(it) : it,
    );
  });

function toPatchEdits(patch: SourceField, entry: SourceField, readTarget: TargetReader): Edit[] {
  const target = readTarget(selectFields(entry, 'target')[0]?.value);
  if (Array.isArray(patch.value))
    return membersOf(patch).flatMap((operation) => toOperationEdit(operation, target));
  const selector =
    target ??
    readTarget({
      kind: getString(patch.value, 'kind'),
      name: getString(patch.value, 'metadata', 'name').replaceAll(/\W/g, '\\$&'),
      namespace: getString(patch.value, 'metadata', 'namespace'),
    });
  // The kind, name and namespace of a patch only select its object, so they are not edits.
  const isIdentity = ([first, second]: FieldPath): boolean =>
    first === 'metadata'
      ? second === 'name' || second === 'namespace'
      : first === undefined || first === 'kind' || first === 'apiVersion';
  const match: Edit['match'] = (field) =>
    isSelected(field, selector) && !isIdentity(field.path) ? 0 : undefined;
  return [{ type: 'merge', at: patch, target: selector, match }];
}

/** Converts an operation of a JSON patch (RFC 6902). */
function toOperationEdit(operation: SourceField, target: Json | undefined): Edit[] {
  const name = getString(operation.value, 'op');
  if (name === 'test') return [];
  const keys = getString(operation.value, 'path')
    .split('/')
    .slice(1)
    .map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'));
  const match: Edit['match'] = (field) =>
    isSelected(field, target) ? matchKeys(keys, field) : undefined;
  // An operation without a value sets null.
  const { value = null, ...place } = fieldAt(operation, 'value');
  if (name === 'add' || name === 'replace')
    return [{ type: 'set', at: { ...place, value }, target, match }];
  return [
    { type: name === 'remove' ? 'remove' : 'copy', at: fieldAt(operation, 'path'), target, match },
  ];
}

function toReplacementEdits(replacement: SourceField): Edit[] {
  return selectFields(replacement, 'targets').flatMap((target) => {
    const selector = selectFields(target, 'select')[0]?.value;
    const fieldPaths = selectFields(target, 'fieldPaths');
    return (fieldPaths.length > 0 ? fieldPaths : [target]).map((at): Edit => {
      // A path such as `.spec.containers.[name=web].image` has its special keys in brackets.
      const text = stringOrEmpty(at.value) || 'metadata.name';
      const keys = [...text.matchAll(/\[([^\]]*)\]|[^.]+/g)].map(([all, inner]) => inner ?? all);
      const match: Edit['match'] = (field) =>
        isSelected(field, selector) ? matchKeys(keys, field) : undefined;
      return { type: 'copy', at, target: selector, match };
    });
  });
}

/**
 * Implements `Edit.match` for the keys of a JSON pointer or of a replacement's path. A list item is
 * matched by its index, by `-`, by `*` or by a key such as `name=web`.
 */
function matchKeys(keys: readonly string[], { object, path }: EditedField): number | undefined {
  const matchesAt = (key: string, index: number): boolean => {
    const own = path[index];
    if (typeof own !== 'number') return key === own;
    const [, member, value] = /^([^=]+)=(.*)$/.exec(key) ?? [];
    if (member === undefined) return key === '-' || key === '*' || key === String(own);
    return memberAt(object, [...path.slice(0, index + 1), member]) === value;
  };
  return keys.length <= path.length && keys.every(matchesAt) ? keys.length : undefined;
}

function listMetadataEdits(content: SourceField): Edit[] {
  const setting = (at: SourceField, isEdited: (field: EditedField) => boolean): Edit => ({
    type: 'set',
    at,
    match: (field) => (isEdited(field) ? field.path.length : undefined),
  });
  const entriesOf = (name: string, maps: readonly unknown[]): Edit[] =>
    selectFields(content, name)
      .flatMap(membersOf)
      .map((at) =>
        setting(at, ({ path }) => path.at(-1) === fieldNameOf(at) && maps.includes(path.at(-2))),
      );
  // A prefix or suffix counts as an edit only if it is invalid itself. Otherwise, an invalid name
  // is reported where the name is written.
  const affixOf = (name: string, valid: RegExp): Edit[] =>
    selectFields(content, name)
      .filter(({ value }) => !valid.test(stringOrEmpty(value)))
      .map((at) => ({ ...setting(at, ({ path }) => isName(path)), type: 'copy' }));
  const labelMaps = ['labels', 'matchLabels', 'selector'];
  return [
    ...selectFields(content, 'namespace')
      .filter(({ value }) => value !== '')
      .map((at) => setting(at, isNamespaceField)),
    ...affixOf('namePrefix', /^(?:[a-z][a-z\d-]*)?$/),
    ...affixOf('nameSuffix', /^(?:[a-z\d-]*[a-z\d])?$/),
    ...entriesOf('labels.pairs', labelMaps),
    ...entriesOf('commonLabels', labelMaps),
    ...entriesOf('commonAnnotations', ['annotations']),
  ];
}

const isName = (path: FieldPath): boolean => isSamePath(path, ['metadata', 'name']);

/** The `namespace` of a kustomization also renames a Namespace. */
const isNamespaceField = ({ object, path }: EditedField): boolean =>
  isSamePath(path, ['metadata', 'namespace']) || (object['kind'] === 'Namespace' && isName(path));

const toReplicasEdit = (entry: SourceField): Edit => ({
  type: 'set',
  at: fieldAt(entry, 'count'),
  match: (field) =>
    isSelected(field, { name: selectString(entry, 'name') })
      ? matchKeys(['spec', 'replicas'], field)
      : undefined,
});

/** Returns an edit for the name of each generated object, and for each of its data keys. */
function listGeneratorEdits(content: SourceField, kind: string): Edit[] {
  return selectFields(content, `${kind}Generator`).flatMap((entry) => {
    const selector = { kind, name: selectString(entry, 'name').replaceAll(/\W/g, '\\$&') };
    const copying = (at: SourceField, keys: readonly string[]): Edit => ({
      type: 'copy',
      at,
      match: (field) => (isSelected(field, selector) ? matchKeys(keys, field) : undefined),
    });
    const dataKeyOf = ({ value }: SourceField): string =>
      /^[^=]*(?==)|[^/]*$/.exec(stringOrEmpty(value))?.[0] ?? '';
    return [
      ...selectFields(entry, 'name').map((at) => copying(at, ['metadata', 'name'])),
      ...[...selectFields(entry, 'literals'), ...selectFields(entry, 'files')].map((at) =>
        copying(at, ['data', dataKeyOf(at)]),
      ),
    ];
  });
}
