// frontdesk explain, which reads the server's OpenAPI v3 document and so also covers CRDs.
import { ownValue } from '../../apiserver/apimachinery/json/json.ts';
import { parseApiVersion } from '../../apiserver/apimachinery/kube-object.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { groupVersionPath, RestMapper, type ServedResource } from '../../client/rest-mapper.ts';
import { switchFlag, textFlag } from '../../cluster/flags/parser/flag-builders.ts';
import { wrap } from '../../cluster/flags/parser/help.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { didYouMean } from '../../runtime/text/suggest.ts';
import { parseKubectlArguments } from '../client/flags.ts';
import { connect, type ClientHost } from '../client/host.ts';
import { namespacedFlags } from '../client/write-flags.ts';

export const explainFlags = {
  ...namespacedFlags,
  recursive: switchFlag('List the fields at every depth, without their descriptions.'),
  'api-version': textFlag('GROUP/VERSION', 'API version. Defaults to the preferred one.'),
};

/** The parts of an OpenAPI schema that are printed. */
interface Schema {
  readonly $ref?: string;
  readonly allOf?: readonly Schema[];
  readonly type?: string;
  readonly description?: string;
  readonly enum?: readonly unknown[];
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema | boolean;
  readonly 'x-kubernetes-group-version-kind'?: readonly Record<string, string>[];
}

type Schemas = Readonly<Record<string, Schema>>;

const maxColumns = 80;

export async function explain(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseKubectlArguments(explainFlags, 'explain', argv);
  const [subject = '', extra] = positionals;
  if (subject === '' || extra !== undefined)
    throw new UsageError('specify the type of resource to explain: RESOURCE[.FIELD...]');
  const client = await connect(host, flags);
  try {
    const words = subject.replace(/\.$/, '').split('.');
    const { resource, path } = await resolveSubject(client, words, flags['api-version']);
    // Safe because OpenAPI defines this shape.
    const { components } = (await client.json({
      path: `/openapi/v3${groupVersionPath(resource.groupVersion)}`,
    })) as { components: { schemas: Schemas } };
    const explainer = new Explainer(components.schemas, Math.min(host.screen.columns, maxColumns));
    const lines = explainer.explain(resource, path, flags.recursive === true);
    host.stdout(`${lines.join('\n')}\n`);
    return 0;
  } finally {
    client.close();
  }
}

/** Splits `deployments.apps.spec.replicas` into the resource, with its group, and the field's path. */
async function resolveSubject(
  client: ApiClient,
  [name = '', ...rest]: readonly string[],
  apiVersion: string | undefined,
): Promise<{ resource: ServedResource; path: readonly string[] }> {
  const mapper = new RestMapper(client);
  if (apiVersion !== undefined) {
    const { group, version } = parseApiVersion(apiVersion);
    const resource = await mapper.resolveName(`${name}.${version}.${group}`);
    return { resource, path: rest };
  }
  for (let length = rest.length; length > 0; length--) {
    try {
      const qualifier = rest.slice(0, length).join('.');
      const resource = await mapper.resolveName(`${name}.${qualifier}`);
      // The start of a group does not count, or `secrets.data` could mean `secrets.database.io`.
      const { group, version } = parseApiVersion(resource.groupVersion);
      if ([group, `${version}.${group}`].includes(qualifier.toLowerCase()))
        return { resource, path: rest.slice(length) };
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
    }
  }
  return { resource: await mapper.resolveName(name), path: rest };
}

/** Formats schemas in the layout of `kubectl explain`. */
class Explainer {
  readonly #schemas: Schemas;
  readonly #columns: number;

  constructor(schemas: Schemas, columns: number) {
    this.#schemas = schemas;
    this.#columns = columns;
  }

  explain(resource: ServedResource, path: readonly string[], isRecursive: boolean): string[] {
    const { group, version } = parseApiVersion(resource.groupVersion);
    const schema = path.reduce(
      (parent, name) => this.#fieldOf(parent, name),
      this.#schemaOf({ group, version, kind: resource.kind }),
    );
    const lines = [
      ...(group === '' ? [] : [`GROUP:      ${group}`]),
      `KIND:       ${resource.kind}`,
      `VERSION:    ${version}`,
      '',
    ];
    if (path.length > 0) {
      lines.push(`FIELD: ${path.at(-1) ?? ''} <${typeNameOf(schema)}>`);
      const values = schema.enum?.map((value) => `    ${printable(String(value))}`);
      lines.push(...(values === undefined ? [''] : ['ENUM:', ...values]), '');
    }
    const descriptions = this.#layersOf(schema).flatMap(({ description }) => description ?? []);
    lines.push('DESCRIPTION:', ...this.#paragraph(descriptions.join('\n') || '<empty>'), '');
    const fields = this.#listFields(schema, isRecursive, []);
    return fields.length === 0 ? lines : [...lines, 'FIELDS:', ...fields];
  }

  #schemaOf({ group, version, kind }: Record<'group' | 'version' | 'kind', string>): Schema {
    const found = Object.values(this.#schemas).find((schema) =>
      schema['x-kubernetes-group-version-kind']?.some(
        (it) => it['group'] === group && it['version'] === version && it['kind'] === kind,
      ),
    );
    if (found === undefined) throw new Error(`the server publishes no schema for ${kind}`);
    return found;
  }

  #fieldOf(parent: Schema, name: string): Schema {
    const { properties = {} } = this.#elementOf(parent);
    const field = ownValue(properties, name);
    if (field !== undefined) return field;
    throw new Error(`field "${name}" does not exist${didYouMean(name, Object.keys(properties))}`);
  }

  /** Follows references, lists and maps from a field to the type of its elements. */
  #layersOf(schema: Schema): Schema[] {
    const next =
      schema.$ref === undefined
        ? (schema.allOf?.[0] ?? schema.items ?? valuesOf(schema))
        : this.#schemas[schema.$ref.replace(/^.*\//, '')];
    return [schema, ...(next === undefined ? [] : this.#layersOf(next))];
  }

  #elementOf(schema: Schema): Schema {
    return this.#layersOf(schema).at(-1) ?? schema;
  }

  /** @param ancestors The enclosing types. A type that contains itself is listed only once. */
  #listFields(schema: Schema, isRecursive: boolean, ancestors: readonly Schema[]): string[] {
    const element = this.#elementOf(schema);
    if (ancestors.includes(element)) return [];
    const { properties = {}, required = [] } = element;
    const indent = '  '.repeat(ancestors.length + 1);
    return Object.keys(properties)
      .sort()
      .flatMap((name) => {
        const field = properties[name] ?? {};
        const suffix = required.includes(name) ? ' -required-' : '';
        const values = field.enum?.map(String).join(', ');
        return [
          `${indent}${printable(name)}\t<${typeNameOf(field)}>${suffix}`,
          ...(values === undefined ? [] : [`${indent}enum: ${printable(values)}`]),
          ...(isRecursive
            ? this.#listFields(field, true, [...ancestors, element])
            : [...this.#paragraph(field.description ?? '<no description>'), '']),
        ];
      });
  }

  #paragraph(text: string): string[] {
    const indent = '    ';
    return text
      .split('\n')
      .flatMap((line) => wrap(printable(line.replaceAll('\t', ' ')), this.#columns - indent.length))
      .map((line) => (indent + line).trimEnd());
  }
}

const valuesOf = ({ additionalProperties }: Schema): Schema | undefined =>
  typeof additionalProperties === 'object' ? additionalProperties : undefined;

/** Returns a name in Go's notation, such as `[]Container` or `map[string]string`. */
function typeNameOf(schema: Schema): string {
  const { $ref, allOf: [inner] = [], items, type = 'object' } = schema;
  const values = valuesOf(schema);
  if ($ref !== undefined) return $ref.replace(/^.*\./, '');
  if (inner !== undefined && schema.type === undefined) return typeNameOf(inner);
  if (items !== undefined) return `[]${typeNameOf(items)}`;
  if (values !== undefined) return `map[string]${typeNameOf(values)}`;
  return type === 'object' ? 'Object' : type;
}
