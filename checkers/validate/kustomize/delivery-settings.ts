// Reads settings such as `path`, `components` and `targetNamespace` from a delivery (a Flux
// Kustomization, an Argo CD Application or a template of those) without rendering it.
//
// Each kind keeps a setting in another place. For example, `components` is below `spec` in Flux,
// below `spec.source.kustomize` in an Application, and below `spec.template.spec.source.kustomize`
// in an ApplicationSet. So a setting is searched by its name, at every depth of the object. The
// same search works on a patch that changes a delivery.
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { isJsonObject, stringOrEmpty } from '../../../apiserver/apimachinery/kube-object.ts';
import { membersOf, selectFields, type SourceField } from '../../repository/files/source-files.ts';

/**
 * Matches `patches:` or `"components":`. Only these two settings let a delivery add any field to an
 * object. The others add particular fields, such as labels or a namespace.
 */
const patchesOrComponentsKey = /\b(?:patches|components)["']?\s*:/;

/**
 * Whether an object has a template that may produce a delivery with patches or components. The
 * templates are an ApplicationSet's `templatePatch` and a ResourceSet's `resourcesTemplate`. A
 * document that is not valid YAML counts as a Helm template. Only a template's text is searched.
 */
export function hasTemplatedEdits({ document, value }: SourceField): boolean {
  const templates =
    document.error === undefined
      ? ['templatePatch', 'resourcesTemplate'].map((name) => getString(value, 'spec', name))
      : [document.text];
  return templates.some((text) => patchesOrComponentsKey.test(text));
}

/** Returns the directories that a delivery applies, as they are written, such as `./apps`. */
export const listPaths = (object: SourceField): string[] =>
  findSettings(object, 'spec.path', 'source.path', 'sources.path').map(({ value }) =>
    stringOrEmpty(value),
  );

/** The settings with which Flux and Argo CD, respectively, override each object's namespace. */
export const namespaceSettings = ['targetNamespace', 'kustomize.namespace'];

/** Returns the namespace that a delivery gives its objects, or an empty string if it sets none. */
export const namespaceOf = (delivery: SourceField): string =>
  stringOrEmpty(findSettings(delivery, ...namespaceSettings)[0]?.value);

/** The search skips these keys, because what is below them applies only to a Helm chart. */
const helmKeys: ReadonlySet<string | number> = new Set(['helm', 'values', 'postRenderers']);

/** Returns a field's maps at any depth, including the field itself, but not Helm's settings. */
export function listMaps(field: SourceField): SourceField[] {
  const { value, path } = field;
  if (typeof value !== 'object' || path.some((key) => helmKeys.has(key))) return [];
  const nested = membersOf(field).flatMap(listMaps);
  return isJsonObject(value) ? [field, ...nested] : nested;
}

/**
 * Returns the settings with any of the names, at any depth. A name may have several keys, such as
 * `source.path`. A setting that is a list is returned item by item.
 */
export function findSettings(deliveryOrPatch: SourceField, ...names: string[]): SourceField[] {
  const maps = listMaps(deliveryOrPatch);
  return names.flatMap((name) => maps.flatMap((field) => selectFields(field, name)));
}

/**
 * Whether a JSON patch of a delivery mentions a setting, as with `path: /spec/components`.
 * `findSettings` finds only keys, and would miss it.
 */
export const isOperationOn = ({ document }: SourceField, name: string): boolean =>
  document.text.includes(`/spec/${name}`);
