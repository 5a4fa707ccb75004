import type { Json } from '../../../apiserver/apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.ts';
import { kubernetesTypes, refName } from '../../../apiserver/schema/type-registry.ts';

/** Sample values for types that have custom serialization. */
const values: Readonly<Record<string, readonly Json[]>> = {
  Quantity: ['100m', '0'],
  Time: ['2026-03-04T05:06:07Z', '1970-01-01T00:00:00Z', '1969-12-31T23:59:59Z'],
  MicroTime: ['2026-03-04T05:06:07.000089Z', '2026-03-04T05:06:07.000000Z'],
  IntOrString: [80, 0, 'http', ''],
  RawExtension: [{ apiVersion: 'a/v1', kind: 'B', nothing: null }],
  FieldsV1: [{ 'f:metadata': { 'f:labels': {} } }],
  JSON: [{ a: [1, null] }, false, 0, '', [], 12345678901234567890n],
  JSONSchemaPropsOrArray: [{ type: 'string' }, [{ type: 'string' }, { type: 'integer' }]],
  JSONSchemaPropsOrBool: [{ type: 'string' }, true, false],
  JSONSchemaPropsOrStringArray: [{ type: 'string' }, ['a', 'b']],
};

/** Generates a value with every field of a schema set, varying the values between calls. */
export class Filler {
  #count = 0;
  readonly #within: string[] = [];

  fill(node: SchemaNode): Json {
    const name = refName(node);
    if (name === undefined) return this.#plain(node);
    const own = values[name.slice(name.lastIndexOf('.') + 1)];
    this.#count += 1;
    if (own !== undefined) return own[this.#count % own.length] ?? null;
    // Limit recursion, because JSONSchemaProps contains itself.
    if (this.#within.filter((outer) => outer === name).length > 1) return {};
    this.#within.push(name);
    const value = this.#plain(kubernetesTypes.get(name));
    this.#within.pop();
    return value;
  }

  #plain(node: SchemaNode): Json {
    const { type, format, items, properties, additionalProperties } = node;
    this.#count += 1;
    switch (type) {
      case 'boolean':
        return true;
      case 'integer':
        return format === 'int64' ? -9007199254740993n : -this.#count;
      case 'number':
        return this.#count + 0.5;
      case 'array':
        return [this.fill(items ?? {}), this.fill(items ?? {})];
      case 'object': {
        if (typeof additionalProperties === 'object')
          return { b: this.fill(additionalProperties), a: this.fill(additionalProperties) };
        // A nested kind has no kind or apiVersion in protobuf.
        const isKind = node['x-kubernetes-group-version-kind'] !== undefined;
        const members = Object.entries(properties ?? {}).filter(
          ([key]) => !isKind || (key !== 'kind' && key !== 'apiVersion'),
        );
        return Object.fromEntries(members.map(([key, member]) => [key, this.fill(member)]));
      }
      default:
        return format === 'byte' ? 'AP8=' : `tëxt ${this.#count}`;
    }
  }
}
