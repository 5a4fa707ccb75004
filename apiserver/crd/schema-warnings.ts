// Warnings about the schemas of a valid CRD.
import { equalJson } from '../apimachinery/json/json.ts';
import { getObject, getObjects } from '../apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.ts';
import type { SchemaNode } from '../apimachinery/schema-node.ts';
import type { Release } from '../releases/release.ts';
import { walkSchema, type LocatedNode } from '../schema/structural/schema-path.ts';
import {
  hasUnrecognizedFormat,
  numberFormat,
} from '../schema/structural/value-validation/formats.ts';
import { findUnfitBounds } from '../schema/structural/value-validation/number-range.ts';

function* schemaNodes(crd: KubeObject | undefined): Generator<LocatedNode> {
  for (const [index, version] of getObjects(crd, 'spec', 'versions').entries()) {
    // Safe because the value was decoded as JSONSchemaProps.
    const schema = getObject(version, 'schema', 'openAPIV3Schema') as SchemaNode | undefined;
    if (schema !== undefined)
      yield* walkSchema(schema, `spec.versions[${index}].schema.openAPIV3Schema`);
  }
}

function collectWarnings(crd: KubeObject | undefined, release: Release): Set<string> {
  const warnings = new Set<string>();
  for (const { node } of schemaNodes(crd)) {
    if (hasUnrecognizedFormat(node, release))
      warnings.add(`unrecognized format ${JSON.stringify(node.format)}`);
    const itemType = node['x-kubernetes-list-type'] === 'set' ? node.items?.type : undefined;
    if ((itemType === 'object' || itemType === 'array') && release.hasRule(37))
      warnings.add(
        `x-kubernetes-list-type: set for items of type "${itemType}" is not supported by server-side apply or CEL validation rules`,
      );
  }
  for (const warning of selectableFieldsWarnings(getObjects(crd, 'spec', 'versions')))
    warnings.add(warning);
  return warnings;
}

/**
 * kube-apiserver moves what all versions share to the top of the spec, and then looks for the schema
 * only beside the selectable fields (kubernetes/kubernetes#140689). frontdesk accepts such a CRD.
 */
function selectableFieldsWarnings(versions: readonly JsonObject[]): string[] {
  if (versions.every((version) => getObjects(version, 'selectableFields').length === 0)) return [];
  const isShared = (field: string): boolean =>
    versions.every((version) => equalJson(version[field], versions[0]?.[field]));
  const sharesSchema = isShared('schema');
  if (sharesSchema === isShared('selectableFields')) return [];
  return [
    sharesSchema
      ? 'spec.versions: all versions have the same schema but not the same selectableFields, which kube-apiserver 1.34 rejects; give all versions the same selectableFields, or one schema another description'
      : 'spec.versions: all versions have the same selectableFields but not the same schema, which kube-apiserver 1.34 rejects; give one version other selectableFields, or another order of them',
  ];
}

/** Returns the warnings of a write. An update gets only those that it introduces. */
export function schemaWarnings(
  crd: KubeObject,
  old: KubeObject | undefined,
  release: Release,
): string[] {
  const warnings = [...collectWarnings(crd, release)].sort();
  if (warnings.length === 0) return warnings;
  const existing = collectWarnings(old, release);
  return warnings.filter((warning) => !existing.has(warning));
}

/**
 * Returns a warning for each bound that does not fit its field's type. It is for `frontdesk validate`,
 * because kube-apiserver accepts such a CRD silently, and then rejects its objects.
 */
export const unfitBoundWarnings = (crd: KubeObject, release: Release): string[] =>
  [...schemaNodes(crd)].flatMap(({ node, path }) =>
    findUnfitBounds(node, release).map((keyword) => {
      const format = numberFormat(node, release) ?? 'int64';
      return `${path}.${keyword} is not a valid ${format}, so Kubernetes ${release.name} rejects every object that sets this field`;
    }),
  );
