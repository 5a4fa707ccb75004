// Formats the TypeScript types of the stable API versions, for schemas/built-in-types.d.ts. They are
// type aliases, because an interface is not assignable to a JSON object.

/**
 * @typedef {{ group: string, version: string, kind: string }} GroupVersionKind
 * @typedef {{ $ref?: string, type?: string, format?: string, enum?: string[], required?: string[] }} Keywords
 * @typedef {Keywords & { items?: Schema, additionalProperties?: Schema, properties?: Record<string, Schema>, 'x-kubernetes-group-version-kind'?: GroupVersionKind[] }} Schema
 */

const header = `// Generated from kubernetes-types.json by \`node scripts/build-schemas.mjs\`. Do not edit.

type Json = null | boolean | number | bigint | string | Json[] | JsonObject;
type JsonObject = { [key: string]: Json | undefined };

/** Editors offer the known values, and any string is accepted. */
type Known<T> = T | (string & {});

declare const objectType: unique symbol;

/** Lets the client infer its result from a typed argument. No object has this property. */
export type TypeHint<T> = { readonly [objectType]?: T };
`;

/** @type {Record<string, string>} */
const scalars = { string: 'string', boolean: 'boolean', integer: 'number', number: 'number' };

/**
 * Returns `AppsV1` for `io.k8s.api.apps.v1.Deployment`, and undefined outside the stable versions.
 *
 * @param {string} name
 */
function namespaceOf(name) {
  const [, initial = '', rest, version] = /\.(\w)(\w*)\.v(\d+)\.\w+$/.exec(name) ?? [];
  return rest === undefined ? undefined : `${initial.toUpperCase()}${rest}V${version}`;
}

/** @param {string} name */
const typeNameOf = (name) => name.slice(name.lastIndexOf('.') + 1);

/** @param {Record<string, Schema>} definitions */
export function formatKindTypes(definitions) {
  /** @param {Schema} schema */
  const nameOf = ({ $ref = '' }) => $ref.replace('#/definitions/', '');

  /**
   * @param {Schema} schema
   * @returns {string}
   */
  function formatType(schema) {
    const name = nameOf(schema);
    const target = definitions[name];
    const namespace = namespaceOf(name);
    // A stable type may refer to a struct of an alpha version, which is declared as any object.
    if (target?.properties && namespace) return `${namespace}.${typeNameOf(name)}`;
    if (target) return formatType(target);
    const { type = '', items = {}, additionalProperties: values } = schema;
    if (schema.format === 'int-or-string') return '(number | string)';
    if (schema.enum) return `Known<${schema.enum.map((value) => `'${value}'`).join(' | ')}>`;
    if (type === 'array') return `${formatType(items)}[]`;
    if (type === 'object') return values ? `Record<string, ${formatType(values)}>` : 'JsonObject';
    return scalars[type] ?? 'Json';
  }

  /**
   * @param {string} name
   * @param {Schema} schema
   */
  function formatStruct(name, { properties = {}, required = [], ...extensions }) {
    const [gvk, other] = extensions['x-kubernetes-group-version-kind'] ?? [];
    const isKind = gvk !== undefined && other === undefined;
    const fields = Object.entries(properties).map(([field, schema]) => {
      const key = /^\w+$/.test(field) ? field : `'${field}'`;
      let type = formatType(schema);
      if (isKind && field === 'kind') type = `Known<'${gvk.kind}'>`;
      if (isKind && field === 'apiVersion')
        type = `Known<'${[gvk.group, gvk.version].filter(Boolean).join('/')}'>`;
      // An object without a spec is invalid if the spec has required fields.
      const needsSpec = isKind && field === 'spec' && definitions[nameOf(schema)]?.required;
      const isRequired = required.includes(field) || needsSpec;
      return `    ${key}${isRequired ? `: ${type}` : `?: ${type} | undefined`};\n`;
    });
    const hint = isKind ? `    readonly [objectType]?: ${typeNameOf(name)};\n` : '';
    return `  type ${typeNameOf(name)} = {\n${hint}${fields.join('')}  };\n`;
  }

  /** @type {Map<string, string>} */
  const namespaces = new Map();
  for (const [name, schema] of Object.entries(definitions)) {
    const namespace = namespaceOf(name);
    if (namespace === undefined || schema.properties === undefined) continue;
    namespaces.set(namespace, (namespaces.get(namespace) ?? '') + formatStruct(name, schema));
  }
  const blocks = [...namespaces].map(([name, body]) => `export namespace ${name} {\n${body}}\n`);
  // Without `export {}`, a declaration file exports all its declarations.
  return [header, ...blocks, 'export {};\n'].join('\n');
}
