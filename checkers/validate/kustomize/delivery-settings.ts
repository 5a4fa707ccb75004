// Reads settings such as `path` and `components` from a delivery that was not rendered. The "holder"
// of a setting is a Flux or Argo CD object, or a patch of one.
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { isJsonObject, stringOrEmpty } from '../../../apiserver/apimachinery/kube-object.js';
import { membersOf, selectFields, type SourceField } from '../../repository/files/source-files.js';

/** A delivery with none of these fields adds no field to an object, apart from a namespace. */
const completingField = /\b(?:patches|components)["']?\s*:/;

/**
 * Whether a template may produce a delivery with patches, which cannot be read before it is
 * rendered. The template is a document of a chart, or a string in an ApplicationSet or a
 * ResourceSet.
 */
export function hasTemplatedEdits({ document, value }: SourceField): boolean {
  const templates =
    document.error === undefined
      ? ['templatePatch', 'resourcesTemplate'].map((name) => getString(value, 'spec', name))
      : [document.text];
  return templates.some((text) => completingField.test(text));
}

export const listPaths = (object: SourceField): string[] =>
  findSettings(object, 'spec.path', 'source.path', 'sources.path').map(({ value }) =>
    stringOrEmpty(value),
  );

export const namespaceSettings = ['targetNamespace', 'kustomize.namespace'];

export const namespaceOf = (owner: SourceField): string =>
  stringOrEmpty(findSettings(owner, ...namespaceSettings)[0]?.value);

/** The settings below these keys apply only to a chart. */
const helmKeys: ReadonlySet<string | number> = new Set(['helm', 'values', 'postRenderers']);

/**
 * Returns the maps at every depth of a field. Settings are searched in all of them, because
 * `patches`, for example, is below `spec` in Flux and below `spec.source.kustomize` in Argo CD.
 */
export function listMaps(field: SourceField): SourceField[] {
  const { value, path } = field;
  if (typeof value !== 'object' || path.some((key) => helmKeys.has(key))) return [];
  const nested = membersOf(field).flatMap(listMaps);
  return isJsonObject(value) ? [field, ...nested] : nested;
}

export function findSettings(holder: SourceField, ...names: string[]): SourceField[] {
  const maps = listMaps(holder);
  return names.flatMap((name) => maps.flatMap((field) => selectFields(field, name)));
}

/** Whether a JSON patch sets the setting, as with `path: /spec/components`. */
export const isOperationOn = ({ document }: SourceField, name: string): boolean =>
  document.text.includes(`/spec/${name}`);
