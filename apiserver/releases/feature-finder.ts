// Finds the uses of features in an object. Each write is searched, so the finder first works out
// which fields of a type can lead to a feature, and then visits only those.
import { getObjects } from '../apimachinery/field-accessors.ts';
import { keyPath } from '../apimachinery/json/util.ts';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.ts';
import type { SchemaNode } from '../apimachinery/schema-node.ts';
import { kubernetesTypes, refName, type SchemaName } from '../schema/type-registry.ts';
import { findCelFeatures, mayUseCelFeature } from './cel-features.ts';
import type { Feature } from './features.ts';

export interface Use {
  readonly feature: Feature;
  /** The field, such as `spec.containers[0].resizePolicy`. */
  readonly path: string;
  readonly value: Json;
  /** The object that has the field, and the field's name. */
  readonly parent: JsonObject;
  readonly key: string;
  /** The objects around `parent`, the innermost first. */
  readonly ancestors: readonly JsonObject[];
  /** For CEL, words such as `the CEL function isIP()`. */
  readonly description?: string;
}

/** The features to look for in the values of one type. */
interface Plan {
  readonly checks: { readonly feature: Feature; readonly keys: readonly string[] }[];
  readonly celFields: readonly string[];
  readonly children: { readonly key: string; readonly plan: Plan; readonly isMap: boolean }[];
}

const crdRules = 'x-kubernetes-validations';

/** The fields of each type that hold CEL. A CRD's rules are read together with their schema. */
const celFields: Readonly<Record<string, readonly string[]>> = {
  'admissionregistration.v1.AuditAnnotation': ['valueExpression'],
  'admissionregistration.v1.MatchCondition': ['expression'],
  'admissionregistration.v1.Validation': ['expression', 'messageExpression'],
  'admissionregistration.v1.Variable': ['expression'],
  'apiextensions.v1.JSONSchemaProps': [crdRules],
};

/** Returns the name that the table uses, such as `core.v1.PodSpec`. */
export const shortTypeName = (name: SchemaName): string => name.split('.').slice(-3).join('.');

const isIdle = ({ checks, celFields: cel, children }: Plan): boolean =>
  checks.length === 0 && cel.length === 0 && children.length === 0;

const noUses: readonly Use[] = [];

export class FeatureFinder {
  readonly #fieldFeatures: readonly Feature[];
  readonly #celFeatures: readonly Feature[];
  readonly #plans = new Map<SchemaName, Plan>();

  constructor(features: readonly Feature[]) {
    this.#fieldFeatures = features.filter(({ type }) => type !== undefined);
    this.#celFeatures = features.filter(({ cel }) => cel !== undefined);
  }

  /**
   * Searches an object of a built-in type, which need not be valid. A null counts as a use. It skips
   * the top-level fields that the object shares with `stored`.
   */
  find(schemaName: SchemaName, object: JsonObject, stored?: JsonObject): readonly Use[] {
    if (this.#fieldFeatures.length === 0 && this.#celFeatures.length === 0) return noUses;
    const plan = this.#planOf(schemaName);
    if (isIdle(plan)) return noUses;
    const search = new Search(schemaName, this.#celFeatures);
    search.visitObject(object, plan, stored);
    return search.uses;
  }

  #planOf(name: SchemaName): Plan {
    const known = this.#plans.get(name);
    if (known !== undefined) return known;
    const type = shortTypeName(name);
    const plan: Plan = {
      checks: this.#fieldFeatures
        .filter((feature) => feature.type === type)
        .map((feature) => ({ feature, keys: feature.field?.split('.') ?? [] })),
      celFields: this.#celFeatures.length === 0 ? [] : (celFields[type] ?? []),
      children: [],
    };
    // It is registered first, because JSONSchemaProps contains itself.
    this.#plans.set(name, plan);
    for (const [key, node] of Object.entries(kubernetesTypes.get(name).properties ?? {})) {
      const { additionalProperties } = node;
      const isMap = typeof additionalProperties === 'object';
      const childName = elementTypeOf(isMap ? additionalProperties : node);
      const child = childName === undefined ? undefined : this.#planOf(childName);
      if (child !== undefined && !isIdle(child)) plan.children.push({ key, plan: child, isMap });
    }
    return plan;
  }
}

/** The unions in a CRD's schema, such as that of `items`, declare no fields of their own. */
const elementTypeOf = (node: SchemaNode): SchemaName | undefined =>
  refName(node.items ?? node)?.replace(/(?<=JSONSchemaProps)Or\w+$/, '');

class Search {
  readonly uses: Use[] = [];
  readonly #schemaName: SchemaName;
  readonly #celFeatures: readonly Feature[];
  readonly #path: (string | number)[] = [];
  readonly #objects: JsonObject[] = [];

  constructor(schemaName: SchemaName, celFeatures: readonly Feature[]) {
    this.#schemaName = schemaName;
    this.#celFeatures = celFeatures;
  }

  visitObject(object: JsonObject, plan: Plan, stored?: JsonObject): void {
    for (const { feature, keys } of plan.checks) this.#check(feature, object, keys, 0);
    for (const key of plan.celFields) this.#checkCel(object, key);
    this.#objects.push(object);
    for (const { key, plan: child, isMap } of plan.children) {
      const value = object[key];
      if (value === undefined || value === stored?.[key]) continue;
      this.#path.push(key);
      if (!isMap) this.#visit(value, child);
      else if (isJsonObject(value))
        for (const name in value) this.#visitAt(name, value[name], child);
      this.#path.pop();
    }
    this.#objects.pop();
  }

  #visit(value: Json | undefined, plan: Plan): void {
    if (isJsonObject(value)) this.visitObject(value, plan);
    else if (Array.isArray(value))
      for (let index = 0; index < value.length; index++) this.#visitAt(index, value[index], plan);
  }

  #visitAt(step: string | number, value: Json | undefined, plan: Plan): void {
    this.#path.push(step);
    this.#visit(value, plan);
    this.#path.pop();
  }

  /** Follows `keys` from `depth` on, through lists. */
  #check(feature: Feature, parent: JsonObject, keys: readonly string[], depth: number): void {
    const key = keys[depth] ?? '';
    const value = parent[key];
    if (value === undefined) return;
    const isLast = depth === keys.length - 1;
    this.#path.push(key);
    if (isLast && feature.value === undefined) this.#add({ feature, parent, key, value });
    else {
      const isList = Array.isArray(value);
      for (const [index, item] of (isList ? value : [value]).entries()) {
        if (isList) this.#path.push(index);
        if (!isLast && isJsonObject(item)) this.#check(feature, item, keys, depth + 1);
        else if (isLast && typeof item !== 'object' && feature.value?.test(String(item)) === true)
          this.#add({ feature, parent, key, value: item });
        if (isList) this.#path.pop();
      }
    }
    this.#path.pop();
  }

  /** `schema` is that of `self` in a CRD's rule. */
  #checkCel(parent: JsonObject, key: string, schema?: JsonObject): void {
    const value = parent[key];
    this.#path.push(key);
    if (key === crdRules) {
      for (const [index, rule] of getObjects(parent, key).entries()) {
        this.#path.push(index);
        for (const name of ['rule', 'messageExpression']) this.#checkCel(rule, name, parent);
        this.#path.pop();
      }
    } else if (
      typeof value === 'string' &&
      this.#celFeatures.some(({ cel = '' }) => mayUseCelFeature(value, cel))
    ) {
      for (const [name, description] of findCelFeatures(value, schema)) {
        const feature = this.#celFeatures.find(({ cel }) => cel === name);
        if (feature !== undefined) this.#add({ feature, parent, key, value, description });
      }
    }
    this.#path.pop();
  }

  #add(use: Omit<Use, 'path' | 'ancestors'>): void {
    if (use.feature.kinds?.some((kind) => this.#schemaName.endsWith(`.${kind}`)) === false) return;
    this.uses.push({ ...use, path: keyPath(this.#path), ancestors: this.#objects.toReversed() });
  }
}
