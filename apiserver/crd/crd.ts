// A typed view of a stored CRD. Absent fields read as Go's zero values. The object was validated
// before it was stored.
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.ts';
import type { SchemaNode } from '../apimachinery/schema-node.ts';
import type { ScalePaths } from '../kinds/resource.ts';
import {
  getObject,
  getObjects,
  getBool,
  getInt,
  getOptionalString,
  getString,
  getStrings,
} from '../apimachinery/field-accessors.ts';

export interface CrdNames {
  readonly plural: string;
  readonly singular: string;
  readonly kind: string;
  readonly listKind: string;
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
}

export interface CrdPrinterColumn {
  readonly name: string;
  readonly type: string;
  readonly format: string;
  readonly description: string;
  readonly priority: number;
  readonly jsonPath: string;
}

export interface CrdVersion {
  readonly name: string;
  readonly isServed: boolean;
  readonly isStorage: boolean;
  readonly isDeprecated: boolean;
  readonly deprecationWarning: string | undefined;
  readonly schema: SchemaNode | undefined;
  readonly hasStatus: boolean;
  readonly scale: ScalePaths | undefined;
  readonly columns: readonly CrdPrinterColumn[];
  /** JSONPaths, each with a leading dot. */
  readonly selectableFields: readonly string[];
}

export interface ParsedCrd {
  readonly name: string;
  readonly group: string;
  readonly scope: 'Namespaced' | 'Cluster';
  readonly names: CrdNames;
  readonly acceptedNames: CrdNames;
  /**
   * The kind used in the names of this CRD's schemas. It is the accepted kind, unless another CRD's
   * schemas already use that name.
   */
  readonly typeKind: string;
  readonly versions: readonly CrdVersion[];
  /** Undefined for the None strategy, where versions differ only in `apiVersion`. */
  readonly conversion:
    | { readonly client: JsonObject; readonly reviewVersions: readonly string[] }
    | undefined;
  /** `spec.preserveUnknownFields`, which disables pruning. Only v1beta1 CRDs could set it. */
  readonly preservesUnknownFields: boolean;
  readonly isEstablished: boolean;
}

export function parseCrd(object: KubeObject): ParsedCrd {
  const spec = getObject(object, 'spec');
  const acceptedNames = parseCrdNames(getObject(object, 'status', 'acceptedNames'));
  return {
    name: object.metadata.name ?? '',
    group: getString(spec, 'group'),
    scope: getString(spec, 'scope') === 'Cluster' ? 'Cluster' : 'Namespaced',
    names: parseCrdNames(getObject(spec, 'names')),
    acceptedNames,
    typeKind: acceptedNames.kind,
    versions: getObjects(spec, 'versions').map(readVersion),
    conversion: readConversion(getObject(spec, 'conversion')),
    preservesUnknownFields: getBool(spec, 'preserveUnknownFields'),
    isEstablished: isConditionTrue(object, 'Established'),
  };
}

const readConversion = (conversion: JsonObject | undefined): ParsedCrd['conversion'] =>
  getString(conversion, 'strategy') === 'Webhook'
    ? {
        client: getObject(conversion, 'webhook', 'clientConfig') ?? {},
        reviewVersions: getStrings(conversion, 'webhook', 'conversionReviewVersions'),
      }
    : undefined;

export const parseCrdNames = (names: JsonObject | undefined): CrdNames => ({
  plural: getString(names, 'plural'),
  singular: getString(names, 'singular'),
  kind: getString(names, 'kind'),
  listKind: getString(names, 'listKind'),
  shortNames: getStrings(names, 'shortNames'),
  categories: getStrings(names, 'categories'),
});

export const isConditionTrue = (object: KubeObject, type: string): boolean =>
  getString(findCrdCondition(object, type), 'status') === 'True';

export const findCrdCondition = (object: KubeObject, type: string): JsonObject | undefined =>
  getObjects(object, 'status', 'conditions').find(
    (condition) => getString(condition, 'type') === type,
  );

function readVersion(version: JsonObject): CrdVersion {
  const subresources = getObject(version, 'subresources');
  // Safe because the value was decoded as JSONSchemaProps, which SchemaNode mirrors.
  const schema = getObject(version, 'schema', 'openAPIV3Schema') as SchemaNode | undefined;
  return {
    name: getString(version, 'name'),
    isServed: getBool(version, 'served'),
    isStorage: getBool(version, 'storage'),
    isDeprecated: getBool(version, 'deprecated'),
    deprecationWarning: getOptionalString(version, 'deprecationWarning'),
    schema,
    hasStatus: getObject(subresources, 'status') !== undefined,
    scale: readScale(getObject(subresources, 'scale')),
    columns: getObjects(version, 'additionalPrinterColumns').map((column) => ({
      name: getString(column, 'name'),
      type: getString(column, 'type'),
      format: getString(column, 'format'),
      description: getString(column, 'description'),
      priority: getInt(column, 'priority'),
      jsonPath: getString(column, 'jsonPath'),
    })),
    selectableFields: getObjects(version, 'selectableFields').map((field) =>
      getString(field, 'jsonPath'),
    ),
  };
}

function readScale(scale: JsonObject | undefined): ScalePaths | undefined {
  if (scale === undefined) return undefined;
  const labelSelectorPath = getString(scale, 'labelSelectorPath');
  return {
    specReplicasPath: getString(scale, 'specReplicasPath'),
    statusReplicasPath: getString(scale, 'statusReplicasPath'),
    labelSelectorPath: labelSelectorPath === '' ? undefined : labelSelectorPath,
  };
}
