// Finds where a Flux HelmRelease or an Argo CD Application, here called the owner, sets one value
// of its chart. If that value makes the chart's output invalid, the mistake is then reported at the
// line that the user must change. For example, an owner can set `image.tag` in four ways:
//
//   inline, in a map:         values: {image: {tag: v1}}   (Argo CD: `helm.valuesObject`)
//   inline, in YAML text:     helm: {values: "image: {tag: v1}"}
//   inline, in a parameter:   helm: {parameters: [{name: image.tag, value: v1}]}
//   by reference:             valuesFrom: [{kind: ConfigMap, name: web-values}]
//
// `valuePath` is always a path in the chart's values, such as `['image', 'tag']`. A `SourceField`
// is a field of a YAML file, with its position.
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { Json, JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { fieldAt, type SourceField, parseFields } from '../../repository/files/source-files.ts';
import type { KustomizationIndex } from '../../repository/kustomize/kustomization-index.ts';
import { isKustomizationFile } from '../../repository/kustomize/program.ts';
import {
  findPaths,
  isSamePath,
  memberAt,
  type FieldPath,
} from '../../../client/diagnostics/problem.ts';
import { readInline } from '../kustomize/edits.ts';

/** Matches each field with values, such as `spec.values` or `spec.source.helm.valuesObject`. */
const valuesField = /^spec\.(?:values|sources?\.(?:\d+\.)?helm\.values(?:Object)?)$/;
/** The longest match of `valuesField`, `spec.sources.0.helm.values`, has this many keys. */
const maxValuesDepth = 5;

/** Returns the value that an owner sets inline. A parameter overrides the other forms. */
export function readInlineValue(owner: Json, valuePath: FieldPath): Json | undefined {
  const parameter = findParameter(owner, valuePath);
  if (parameter !== undefined) return memberAt(owner, parameter);
  return listValuesFields(owner)
    .map((field) => memberAt(owner, field))
    .map((values) => (typeof values === 'string' ? parseFields('', values)[0]?.value : values))
    .map((values) => memberAt(values, valuePath))
    .find((value) => value !== undefined);
}

/**
 * Returns where an inline value is written.
 * @param locateField Returns where a field of the owner is written, which may be in a patch.
 */
export function locateInlineValue(
  owner: KubeObject,
  valuePath: FieldPath,
  locateField: (field: FieldPath) => SourceField | undefined,
): SourceField | undefined {
  const parameter = findParameter(owner, valuePath);
  if (parameter !== undefined) return locateField(parameter);
  const locateIn = (field: FieldPath): SourceField | undefined => {
    const values = memberAt(owner, field);
    if (typeof values === 'string') return findInYamlText(locateField(field), valuePath);
    const hasValue = memberAt(values, valuePath) !== undefined;
    return hasValue ? locateField([...field, ...valuePath]) : undefined;
  };
  return listValuesFields(owner)
    .map(locateIn)
    .find((it) => it !== undefined);
}

const listValuesFields = (owner: Json): FieldPath[] =>
  findPaths(owner, [], (_, at) => at.length <= maxValuesDepth && valuesField.test(at.join('.')));

/**
 * Returns the path of the Argo CD parameter's `value` that sets a chart value, such as
 * `spec.source.helm.parameters[0].value`. If several parameters have the same name, the last one
 * wins.
 */
function findParameter(owner: Json, valuePath: FieldPath): FieldPath | undefined {
  const isMatchingParameter = (item: Json | undefined, at: FieldPath): boolean => {
    const isParameter = at.at(-3) === 'helm' && at.at(-2) === 'parameters';
    return isParameter && toDottedPath(getString(item, 'name')) === valuePath.join('.');
  };
  const parameter = findPaths(owner, [], isMatchingParameter).at(-1);
  return parameter && [...parameter, 'value'];
}

/** Turns the parameter name `hosts[0].name` into `hosts.0.name`. */
const toDottedPath = (name: string): string => name.replaceAll(/\[(\d+)\]/g, '.$1');

/**
 * Returns where an entry of `valuesFrom` sets a value, or undefined if that entry does not set it.
 * @param reference The entry, such as `{kind: ConfigMap, name: web-values}`.
 * @param dataKey The field that the entry reads. It is a key of a ConfigMap or a Secret, such as
 *   `data["values.yaml"]`, or an item of a generator in a kustomization.yaml.
 */
export function locateReferencedValue(
  reference: JsonObject,
  dataKey: SourceField,
  valuePath: FieldPath,
  index: KustomizationIndex,
): SourceField | undefined {
  // With `targetPath`, the key holds that single value, and not a YAML document.
  if (getString(reference, 'targetPath') === valuePath.join('.')) return dataKey;
  const found = isKustomizationFile(dataKey.file)
    ? findInGeneratorFile(dataKey, valuePath, index)
    : findInYamlText(dataKey, valuePath);
  // The report shows the lines around a finding. For a Secret, those would reveal other values, so
  // the key is returned in place of a line inside its text.
  return found !== undefined && reference['kind'] === 'Secret' ? dataKey : found;
}

/**
 * Returns the YAML documents that an entry of `valuesFrom` reads.
 * @param dataKey The same as for `locateReferencedValue`.
 */
export function readReferencedValues(
  dataKey: SourceField,
  index: KustomizationIndex,
): SourceField[] {
  if (!isKustomizationFile(dataKey.file)) return readInline(dataKey);
  const wholeDocument = findInGeneratorFile(dataKey, [], index);
  return wholeDocument === undefined ? [] : [wholeDocument];
}

/**
 * Finds a value in the file that an item of a `configMapGenerator` or a `secretGenerator` names, as
 * in `files: [values.yaml]`. The file is safe to read, because the build has already checked that
 * it is inside the repository.
 */
function findInGeneratorFile(
  item: SourceField,
  valuePath: FieldPath,
  index: KustomizationIndex,
): SourceField | undefined {
  const { references } = index.read(item.file);
  const target = references.find(({ at }) => isSamePath(at.path, item.path))?.target;
  const [values] = target?.type === 'file' ? index.sources.documentsOf(target.file) : [];
  const field = values && fieldAt(values, ...valuePath);
  return field?.value === undefined ? undefined : field;
}

/**
 * Finds a value in a string that holds YAML. In a block scalar (`|`), the value has a line of its
 * own. In any other string it has none, so the whole string is returned.
 */
function findInYamlText(
  text: SourceField | undefined,
  valuePath: FieldPath,
): SourceField | undefined {
  const [values] = text === undefined ? [] : readInline(text);
  if (values === undefined || memberAt(values.value, valuePath) === undefined) return undefined;
  // `readInline` parses the string. For a block scalar, it returns a document of its own with the
  // right line numbers, so the path is empty. For any other string, it keeps the string's path.
  const isBlockScalar = values.path.length === 0;
  return isBlockScalar ? fieldAt(values, ...valuePath) : text;
}
