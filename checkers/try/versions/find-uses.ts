// Finds the features of the table in an object or a patch, as the user wrote it.
import { getObjects, isEmpty } from '../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  parseApiVersion,
  type Json,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import type { KindRef } from '../../../apiserver/apimachinery/local-client-types.js';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.js';
import { kubernetesTypes, refTo } from '../../../apiserver/schema/type-registry.js';
import { append } from '../../append.js';
import { findCelFeatures } from './cel-features.js';
import { findKindFeature, loadTable, type Feature } from './features.js';

export interface Use {
  readonly feature: Feature;
  /** The field, such as `spec.containers[0].resizePolicy`. It is empty for a kind. */
  readonly path: string;
  /** The words that follow "rejects" or "drops". */
  readonly subject: string;
  /** Whether the value asks for something, for what happens anyway, or is null or empty. */
  readonly content: 'effective' | 'no-effect' | 'empty';
}

/** The fields of each type that hold CEL. A CRD's rules are read together with their schema. */
const celFields: Readonly<Record<string, readonly string[]>> = {
  'admissionregistration.v1.AuditAnnotation': ['valueExpression'],
  'admissionregistration.v1.MatchCondition': ['expression'],
  'admissionregistration.v1.Validation': ['expression', 'messageExpression'],
  'admissionregistration.v1.Variable': ['expression'],
};

let featuresByKey: Map<string, Feature[]> | undefined;

/** `key` is the name of a type, or that of a part of CEL. */
function featuresOf(key: string): readonly Feature[] {
  if (featuresByKey === undefined) {
    featuresByKey = new Map();
    for (const it of loadTable().features) append(featuresByKey, it.type ?? it.cel, it);
  }
  return featuresByKey.get(key) ?? [];
}

/** Returns nothing for a custom resource. */
export function findUses({ apiVersion, kind }: KindRef, object: JsonObject): Use[] {
  const schemaName = kubernetesTypes.nameOf({ ...parseApiVersion(apiVersion), kind });
  if (schemaName === undefined) return [];
  const uses: Use[] = [];
  const feature = findKindFeature(apiVersion, kind);
  if (feature !== undefined)
    uses.push({
      feature,
      path: '',
      subject: `the kind ${kind} of ${apiVersion}`,
      content: 'effective',
    });
  // A write to the object itself does not set its status.
  visitStructs({ ...object, status: undefined }, refTo(schemaName), '', (type, struct, path) => {
    for (const candidate of featuresOf(type)) {
      const appliesToKind = candidate.kinds?.includes(kind) ?? true;
      const keys = candidate.field?.split('.') ?? [];
      if (appliesToKind) uses.push(...findFieldUses(candidate, struct, keys, path));
    }
    uses.push(...findCelUses(celFields[type] ?? [], struct, path));
    if (type !== 'apiextensions.v1.JSONSchemaProps') return;
    for (const [index, rule] of getObjects(struct, 'x-kubernetes-validations').entries()) {
      const rulePath = `${path}.x-kubernetes-validations[${index}]`;
      uses.push(...findCelUses(['rule', 'messageExpression'], rule, rulePath, struct));
    }
  });
  return uses;
}

const childPath = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`);

const namedTypes = new Map<string, { readonly name: string; readonly schema: SchemaNode }>();

/** The result is cached, because a large CRD has tens of thousands of values of one type. */
function namedTypeOf(ref: string) {
  if (!namedTypes.has(ref)) {
    // The unions in a CRD's schema, such as that of `items`, declare no fields of their own.
    const $ref = ref.replace(/(?<=JSONSchemaProps)Or\w+$/, '');
    const name = $ref.split('.').slice(-3).join('.');
    namedTypes.set(ref, { name, schema: kubernetesTypes.resolve({ $ref }) });
  }
  return namedTypes.get(ref);
}

/** Calls `visit` for each value of a named type, with a short name such as `core.v1.PodSpec`. */
function visitStructs(
  value: Json | undefined,
  node: SchemaNode,
  path: string,
  visit: (type: string, struct: JsonObject, path: string) => void,
): void {
  if (Array.isArray(value)) {
    for (const [index, item] of value.entries())
      visitStructs(item, node.items ?? node, `${path}[${index}]`, visit);
  }
  if (!isJsonObject(value)) return;
  const type = node.$ref === undefined ? undefined : namedTypeOf(node.$ref);
  if (type !== undefined) visit(type.name, value, path);
  const { properties, additionalProperties } = type?.schema ?? node;
  for (const [key, child] of Object.entries(value)) {
    if (typeof child !== 'object') continue;
    const schema = properties?.[key] ?? additionalProperties;
    if (typeof schema === 'object') visitStructs(child, schema, childPath(path, key), visit);
  }
}

/** Follows `keys` from `value`, which is at `path`, through any lists to the feature's field. */
function findFieldUses(
  feature: Feature,
  value: Json | undefined,
  keys: readonly string[],
  path: string,
): Use[] {
  const [key, ...rest] = keys;
  // A list at the end of the path is itself the field, unless the feature is about its values.
  if (Array.isArray(value) && (key !== undefined || feature.value !== undefined))
    return value.flatMap((item, index) => findFieldUses(feature, item, keys, `${path}[${index}]`));
  if (key !== undefined)
    return isJsonObject(value)
      ? findFieldUses(feature, value[key], rest, childPath(path, key))
      : [];
  if (value === undefined) return [];
  if (feature.value === undefined) {
    const content = value === feature.noEffect ? 'no-effect' : 'effective';
    return [{ feature, path, subject: path, content: isEmpty(value) ? 'empty' : content }];
  }
  if (typeof value === 'object' || !new RegExp(feature.value).test(String(value))) return [];
  return [{ feature, path, subject: `${JSON.stringify(value)} in ${path}`, content: 'effective' }];
}

/** `keys` are the fields of `struct` that hold CEL, and `schema` is that of `self` in a CRD's rule. */
const findCelUses = (
  keys: readonly string[],
  struct: JsonObject,
  structPath: string,
  schema?: JsonObject,
): Use[] =>
  keys.flatMap((key) => {
    const text = struct[key];
    const path = childPath(structPath, key);
    if (typeof text !== 'string') return [];
    return [...findCelFeatures(text, schema)].flatMap(([name, description]) =>
      featuresOf(name).map((feature): Use => ({
        feature,
        path,
        subject: `${description} in ${path}`,
        content: 'effective',
      })),
    );
  });
