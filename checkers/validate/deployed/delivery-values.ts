// Finds a chart's value in the HelmRelease or the Application that sets it. The value is either inline
// (in a map, in YAML text or in a parameter), or in an object that `valuesFrom` refers to.
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import type { Json, JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { fieldAt, type SourceField, parseFields } from '../../repository/files/source-files.js';
import type { KustomizationIndex } from '../../repository/kustomize/kustomization-index.js';
import { isKustomizationFile } from '../../repository/kustomize/program.js';
import {
  findPaths,
  isSamePath,
  memberAt,
  type FieldPath,
} from '../../../client/diagnostics/problem.js';
import { readInline } from '../kustomize/edits.js';

const valuesField = /^spec\.(?:values|sources?\.(?:\d+\.)?helm\.values(?:Object)?)$/;
/** The deepest of those fields is `spec.sources[0].helm.values`. */
const maxValuesDepth = 5;

/** Returns the owner's fields that have values, as a map or as YAML text. */
const listValuesFields = (owner: Json): FieldPath[] =>
  findPaths(owner, [], (_, at) => at.length <= maxValuesDepth && valuesField.test(at.join('.')));

/** Returns the `value` field of the Argo CD parameter for a path, such as that named `hosts[0].name`. */
function findParameter(owner: Json, path: FieldPath): FieldPath | undefined {
  const setsPath = (item: Json | undefined, at: FieldPath): boolean =>
    at.at(-2) === 'parameters' &&
    at.at(-3) === 'helm' &&
    getString(item, 'name').replaceAll(/\[(\d+)\]/g, '.$1') === path.join('.');
  const last = findPaths(owner, [], setsPath).at(-1);
  return last && [...last, 'value'];
}

/** Returns the content of an inline value. A parameter overrides the other forms. */
export function readInlineValue(owner: Json, path: FieldPath): Json | undefined {
  const parameter = findParameter(owner, path);
  if (parameter !== undefined) return memberAt(owner, parameter);
  return listValuesFields(owner)
    .map((field) => memberAt(owner, field))
    .map((values) => (typeof values === 'string' ? parseFields('', values)[0]?.value : values))
    .map((values) => memberAt(values, path))
    .find((value) => value !== undefined);
}

/**
 * Returns where an inline value is written.
 * @param locate Returns where a field of the owner is written, which may be in a patch.
 */
export function locateInlineValue(
  owner: KubeObject,
  path: FieldPath,
  locate: (field: FieldPath) => SourceField | undefined,
): SourceField | undefined {
  const parameter = findParameter(owner, path);
  if (parameter !== undefined) return locate(parameter);
  const locateIn = (field: FieldPath): SourceField | undefined => {
    const values = memberAt(owner, field);
    if (typeof values === 'string') return findInText(locate(field), path);
    return memberAt(values, path) === undefined ? undefined : locate([...field, ...path]);
  };
  return listValuesFields(owner)
    .map(locateIn)
    .find((it) => it !== undefined);
}

/**
 * Returns where an entry of `valuesFrom` sets a value.
 * @param key The key that the entry names: in a ConfigMap, in a Secret, or in a generator of one.
 */
export function locateReferencedValue(
  reference: JsonObject,
  key: SourceField,
  path: FieldPath,
  index: KustomizationIndex,
): SourceField | undefined {
  if (getString(reference, 'targetPath') === path.join('.')) return key;
  const found = isKustomizationFile(key.file)
    ? findInGeneratorFile(key, path, index)
    : findInText(key, path);
  // For a Secret, the key is returned, because an excerpt from inside its text would show values.
  return found !== undefined && reference['kind'] === 'Secret' ? key : found;
}

/** Returns the YAML documents in the key that an entry of `valuesFrom` names. */
export function readReferencedValues(key: SourceField, index: KustomizationIndex): SourceField[] {
  if (!isKustomizationFile(key.file)) return readInline(key);
  const values = findInGeneratorFile(key, [], index);
  return values === undefined ? [] : [values];
}

/**
 * Finds a value in the file that an item of a generator's `files` names. The build has already
 * checked that this file is inside the repository.
 */
function findInGeneratorFile(
  item: SourceField,
  path: FieldPath,
  index: KustomizationIndex,
): SourceField | undefined {
  const { references } = index.read(item.file);
  const target = references.find(({ at }) => isSamePath(at.path, item.path))?.target;
  const [values] = target?.type === 'file' ? index.sources.documentsOf(target.file) : [];
  const field = values && fieldAt(values, ...path);
  return field?.value === undefined ? undefined : field;
}

/** @param field A string that holds YAML. */
function findInText(field: SourceField | undefined, path: FieldPath): SourceField | undefined {
  const [values] = field === undefined ? [] : readInline(field);
  if (values === undefined || memberAt(values.value, path) === undefined) return undefined;
  // Only a block scalar has a line for each of its fields. Any other string is returned as a whole.
  return values.path.length === 0 ? fieldAt(values, ...path) : field;
}
