// A typed view of a stored CRD. Absent fields read as Go's zero values. The object was validated
// before it was stored.
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.js';
import type { SchemaNode } from '../apimachinery/schema-node.js';
import type { ScalePaths } from '../kinds/resource.js';
import {
  child,
  children,
  flag,
  integer,
  optionalText,
  text,
  texts,
} from '../kinds/validation/field-accessors.js';

export interface CustomNames {
  readonly plural: string;
  readonly singular: string;
  readonly kind: string;
  readonly listKind: string;
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
}

export interface CustomColumn {
  readonly name: string;
  readonly type: string;
  readonly format: string;
  readonly description: string;
  readonly priority: number;
  readonly jsonPath: string;
}

export interface CustomVersion {
  readonly name: string;
  readonly isServed: boolean;
  readonly isStorage: boolean;
  readonly isDeprecated: boolean;
  readonly deprecationWarning: string | undefined;
  readonly schema: SchemaNode | undefined;
  readonly hasStatus: boolean;
  readonly scale: ScalePaths | undefined;
  readonly columns: readonly CustomColumn[];
  /** JSONPaths, each with a leading dot. */
  readonly selectableFields: readonly string[];
}

export interface CustomDefinition {
  readonly name: string;
  readonly group: string;
  readonly scope: 'Namespaced' | 'Cluster';
  readonly names: CustomNames;
  readonly acceptedNames: CustomNames;
  /**
   * The kind used in the names of this CRD's schemas. It is the accepted kind, unless another CRD's
   * schemas already use that name.
   */
  readonly typeKind: string;
  readonly versions: readonly CustomVersion[];
  /** Undefined for the None strategy, where versions differ only in `apiVersion`. */
  readonly conversion:
    { readonly client: JsonObject; readonly reviewVersions: readonly string[] } | undefined;
  /** `spec.preserveUnknownFields`, which disables pruning. Only v1beta1 CRDs could set it. */
  readonly keepsUnknown: boolean;
  readonly isEstablished: boolean;
}

export function readDefinition(object: KubeObject): CustomDefinition {
  const spec = child(object, 'spec');
  const acceptedNames = readNames(child(object, 'status', 'acceptedNames'));
  return {
    name: object.metadata.name ?? '',
    group: text(spec, 'group'),
    scope: text(spec, 'scope') === 'Cluster' ? 'Cluster' : 'Namespaced',
    names: readNames(child(spec, 'names')),
    acceptedNames,
    typeKind: acceptedNames.kind,
    versions: children(spec, 'versions').map(readVersion),
    conversion: readConversion(child(spec, 'conversion')),
    keepsUnknown: flag(spec, 'preserveUnknownFields'),
    isEstablished: isConditionTrue(object, 'Established'),
  };
}

const readConversion = (conversion: JsonObject | undefined): CustomDefinition['conversion'] =>
  text(conversion, 'strategy') === 'Webhook'
    ? {
        client: child(conversion, 'webhook', 'clientConfig') ?? {},
        reviewVersions: texts(conversion, 'webhook', 'conversionReviewVersions'),
      }
    : undefined;

export const readNames = (names: JsonObject | undefined): CustomNames => ({
  plural: text(names, 'plural'),
  singular: text(names, 'singular'),
  kind: text(names, 'kind'),
  listKind: text(names, 'listKind'),
  shortNames: texts(names, 'shortNames'),
  categories: texts(names, 'categories'),
});

export const isConditionTrue = (object: KubeObject, type: string): boolean =>
  text(conditionOf(object, type), 'status') === 'True';

export const conditionOf = (object: KubeObject, type: string): JsonObject | undefined =>
  children(object, 'status', 'conditions').find((condition) => text(condition, 'type') === type);

function readVersion(version: JsonObject): CustomVersion {
  const subresources = child(version, 'subresources');
  // Safe because the value was decoded as JSONSchemaProps, which SchemaNode mirrors.
  const schema = child(version, 'schema', 'openAPIV3Schema') as SchemaNode | undefined;
  return {
    name: text(version, 'name'),
    isServed: flag(version, 'served'),
    isStorage: flag(version, 'storage'),
    isDeprecated: flag(version, 'deprecated'),
    deprecationWarning: optionalText(version, 'deprecationWarning'),
    schema,
    hasStatus: child(subresources, 'status') !== undefined,
    scale: readScale(child(subresources, 'scale')),
    columns: children(version, 'additionalPrinterColumns').map((column) => ({
      name: text(column, 'name'),
      type: text(column, 'type'),
      format: text(column, 'format'),
      description: text(column, 'description'),
      priority: integer(column, 'priority'),
      jsonPath: text(column, 'jsonPath'),
    })),
    selectableFields: children(version, 'selectableFields').map((field) => text(field, 'jsonPath')),
  };
}

function readScale(scale: JsonObject | undefined): ScalePaths | undefined {
  if (scale === undefined) return undefined;
  const labelSelectorPath = text(scale, 'labelSelectorPath');
  return {
    specReplicasPath: text(scale, 'specReplicasPath'),
    statusReplicasPath: text(scale, 'statusReplicasPath'),
    labelSelectorPath: labelSelectorPath === '' ? undefined : labelSelectorPath,
  };
}
