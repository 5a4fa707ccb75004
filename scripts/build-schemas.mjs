// Regenerates schemas/ from the published data files of a Kubernetes release.
// schemas/SOURCE.md gives the procedure and the source of each fact.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { formatKindTypes } from './kind-types.mjs';
import { readJsonFile, readRelease, shortName } from './kubernetes-release.mjs';
import { fromRoot } from './project.mjs';

/**
 * @import { Field, Messages, OpenApi, Schema } from './kubernetes-release.mjs'
 * @typedef {'omitempty' | 'nilable' | { zero: unknown }} GoEncoding
 * @typedef {Record<string, Record<string, (number | string)[]>>} Descriptors
 * @typedef {{ source: string, definitions: Record<string, Schema> }} Types
 *
 * @typedef {object} Overrides
 * @property {Record<string, string>} jsonNames
 * @property {string[]} extraMessages
 * @property {Record<string, unknown>} constants
 * @property {Record<string, GoEncoding>} goEncodings
 * @property {Record<string, string[]>} pinned
 *
 * @typedef {object} Inputs
 * @property {OpenApi} openApi
 * @property {Messages} messages
 * @property {Overrides} overrides
 * @property {Types} currentTypes
 * @property {Descriptors} currentDescriptors
 * @property {Set<string>} undecided Collects the new fields that have no entry in `goEncodings`.
 */

/** The markers that OpenAPI expresses as keywords, or that say nothing about a valid value. */
const ignoredMarker =
  /^(?:optional|default|featureGate|list|patch|mapType|structType|protobuf|k8s:(?:alpha|beta|optional|list|if))/;

const resourcePath =
  /^\/(?:api|apis\/(?<group>[^/]+))\/(?<version>[^/]+)(?<scope>\/namespaces\/\{namespace\})?\/(?<plural>\w+)(?:\/\{name\}(?:\/(?<subresource>\w+))?)?$/;

/** @param {OpenApi} openApi */
function buildResources({ paths }) {
  /** @type {Map<string, { namespaced: boolean, verbs: string[], [key: string]: unknown }>} */
  const resources = new Map();
  for (const [path, operations] of Object.entries(paths)) {
    const { group, version, scope, plural, subresource } = resourcePath.exec(path)?.groups ?? {};
    for (const operation of Object.values(operations)) {
      const verb = operation['x-kubernetes-action'];
      const kind = operation['x-kubernetes-group-version-kind'];
      if (plural === undefined || verb === undefined || kind === undefined) continue;
      const key = [group, version, plural, subresource].join('/');
      const known = resources.get(key);
      resources.set(key, {
        group,
        version,
        plural,
        subresource,
        namespaced: scope !== undefined || known?.namespaced === true,
        verbs: [...new Set([...(known?.verbs ?? []), verb])].sort(),
        kind: kind.kind,
        kindGroup: kind.group === '' ? undefined : kind.group,
        kindVersion: kind.version,
      });
    }
  }
  return [...resources.values()];
}

/**
 * Returns the messages that the kinds of stable versions reach. List kinds share one encoding.
 *
 * @param {Inputs} inputs
 */
function selectMessages({ openApi, messages, overrides }) {
  const kinds = Object.entries(openApi.definitions)
    .filter(([, schema]) => 'x-kubernetes-group-version-kind' in schema)
    .filter(([, schema]) => schema.properties?.['items'] === undefined)
    .map(([name]) => shortName(name))
    .filter((name) => /\.v\d+\./.test(name) && name !== 'meta.v1.WatchEvent');
  const names = new Set([...kinds, ...overrides.extraMessages]);
  for (const name of names) {
    const fields = messages.get(name);
    if (fields === undefined) throw new Error(`no generated.proto file declares ${name}`);
    for (const { type } of fields) if (type.includes('.')) names.add(type);
  }
  return [...names].sort();
}

/** @param {Inputs} inputs */
function buildDescriptors(inputs) {
  const { messages, overrides, currentDescriptors, undecided } = inputs;
  /** @type {Descriptors} */
  const descriptors = {};
  for (const message of selectMessages(inputs)) {
    const fields = messages.get(message) ?? [];
    const known = currentDescriptors[message] ?? {};
    // A message keeps its current order until its set of fields changes.
    const isSame =
      fields.length === Object.keys(known).length && fields.every(({ name }) => name in known);
    const descriptor = (descriptors[message] = isSame ? { ...known } : {});
    for (const { name, number, type, shape } of fields) {
      const encoding = overrides.goEncodings[`${message}.${name}`];
      const current = known[name];
      if (encoding === undefined && current === undefined && shape !== 'inline')
        undecided.add(`${message}.${name}`);
      const keepsZero = encoding === undefined ? current?.[2] === 'keep' : encoding !== 'omitempty';
      const mark = shape ?? (keepsZero && !type.includes('.') ? 'keep' : undefined);
      descriptor[name] = mark === undefined ? [number, type] : [number, type, mark];
    }
  }
  return descriptors;
}

/**
 * Returns the fields that a message has in JSON, each with the name that overrides use for it.
 *
 * @param {Messages} messages
 * @param {string} message
 * @returns {(Field & { path: string })[]}
 */
const jsonFields = (messages, message) =>
  (messages.get(message) ?? []).flatMap((field) =>
    field.shape === 'inline'
      ? jsonFields(messages, field.type)
      : [{ ...field, path: `${message}.${field.name}` }],
  );

/**
 * Parses the value of a `default` marker: JSON, or `ref(Name)` for a Go constant.
 *
 * @param {string} text
 * @param {Overrides} overrides
 * @returns {unknown}
 */
function parseDefault(text, { constants }) {
  const name = /^ref\((.*)\)$/.exec(text)?.[1];
  if (name === undefined) return JSON.parse(text);
  if (name in constants) return constants[name];
  throw new Error(`the default ${text} needs an entry in "constants" in overrides.json`);
}

/**
 * @param {string[]} markers
 * @param {Overrides} overrides
 * @returns {Schema}
 */
function markerKeywords(markers, overrides) {
  const value = markers.find((marker) => marker.startsWith('default='))?.slice('default='.length);
  const kept = markers.filter((marker) => !ignoredMarker.test(marker));
  return {
    default: value === undefined ? undefined : parseDefault(value, overrides),
    'x-markers': kept.length > 0 ? kept : undefined,
  };
}

/**
 * Returns `schema` with the value that `keyword` has in `current`, also for items and map values.
 *
 * @param {Schema} schema
 * @param {Schema} current
 * @param {string} keyword
 * @returns {Schema}
 */
function withCurrentKeyword(schema, current, keyword) {
  const result = { ...schema, [keyword]: current[keyword] };
  for (const key of /** @type {const} */ (['items', 'additionalProperties']))
    if (schema[key] && current[key])
      result[key] = withCurrentKeyword(schema[key], current[key], keyword);
  return result;
}

/**
 * Keeps the current value of each pinned keyword, and reports where the release has another.
 *
 * @param {string} path
 * @param {Schema} published
 * @param {Schema} current
 * @param {Overrides} overrides
 */
function applyPins(path, published, current, { pinned }) {
  let schema = published;
  for (const [keyword, prefixes] of Object.entries(pinned)) {
    if (!prefixes.some((prefix) => `${path}.`.startsWith(`${prefix}.`))) continue;
    const kept = withCurrentKeyword(schema, current, keyword);
    if (JSON.stringify(kept) !== JSON.stringify(schema))
      console.log(`pinned: ${keyword} of ${path} differs from the release`);
    schema = kept;
  }
  return schema;
}

/**
 * @param {string} name
 * @param {Schema} published
 * @param {Descriptors} descriptors
 * @param {Inputs} inputs
 * @returns {Schema}
 */
function buildDefinition(name, published, descriptors, inputs) {
  const { messages, overrides, currentTypes, undecided } = inputs;
  const definition = { ...published, description: undefined };
  if (published.properties === undefined) return definition;
  const message = shortName(name);
  const fields = jsonFields(messages, message);
  const current = currentTypes.definitions[name];
  const omitted = new Set(/** @type {string[] | undefined} */ (current?.['x-omitted-zeros']));
  const currentZeros = /** @type {Schema | undefined} */ (current?.['x-zero-values']);
  const zeros = new Map(Object.entries(currentZeros ?? {}));
  /** @type {Record<string, Schema>} */
  const properties = {};
  for (const [property, schema] of Object.entries(published.properties)) {
    const field = fields.find((candidate) => candidate.name === property);
    const path = `${message}.${property}`;
    const markers = field?.path === path ? field.markers : [];
    const built = { ...schema, description: undefined, ...markerKeywords(markers, overrides) };
    const known = current?.properties?.[property];
    properties[property] = known === undefined ? built : applyPins(path, built, known, overrides);

    // The protobuf envelope holds apiVersion and kind.
    if (field === undefined && message in descriptors && !['apiVersion', 'kind'].includes(property))
      throw new Error(`${path} has no protobuf field. Add it to "jsonNames" in overrides.json.`);
    if (field === undefined) continue;
    const encoding = overrides.goEncodings[field.path];
    if (encoding === undefined) {
      if (known === undefined && message in descriptors) undecided.add(field.path);
      continue;
    }
    omitted.delete(property);
    zeros.delete(property);
    if (encoding === 'omitempty') omitted.add(property);
    else if (encoding !== 'nilable') zeros.set(property, encoding.zero);
  }
  const omittedNames = Object.keys(properties).filter((property) => omitted.has(property));
  // Zero values are served in the order of the Go struct, which the protobuf message follows.
  const zeroValues = fields
    .filter((f) => zeros.has(f.name))
    .map((f) => /** @type {const} */ ([f.name, zeros.get(f.name)]));
  return {
    ...definition,
    properties,
    'x-omitted-zeros': omittedNames.length > 0 ? omittedNames : undefined,
    'x-zero-values': zeroValues.length > 0 ? Object.fromEntries(zeroValues) : undefined,
  };
}

/**
 * @param {Descriptors} descriptors
 * @param {Inputs} inputs
 */
function formatTypes(descriptors, inputs) {
  const definitions = Object.entries(inputs.openApi.definitions).map(
    ([name, schema]) =>
      /** @type {const} */ ([name, buildDefinition(name, schema, descriptors, inputs)]),
  );
  const types = { ...inputs.currentTypes, definitions: Object.fromEntries(definitions) };
  return `${JSON.stringify(types, sortKeys)}\n`;
}

/**
 * @param {string} key
 * @param {unknown} value
 */
function sortKeys(key, value) {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  if (key === 'x-zero-values') return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** @param {Descriptors} descriptors */
function formatDescriptors(descriptors) {
  const lines = Object.entries(descriptors).map(
    ([name, fields]) => `  "${name}": ${JSON.stringify(fields)}`,
  );
  return `{\n${lines.join(',\n')}\n}\n`;
}

function main() {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { schemas: { type: 'string', default: fromRoot('schemas') } },
  });
  const [directory] = positionals;
  if (directory === undefined || positionals.length > 1)
    throw new Error('usage: npm run schemas -- DIR [--schemas DIR]');
  /** @param {string} file */
  const read = (file) => readJsonFile(join(values.schemas, file));
  const overrides = /** @type {Overrides} */ (read('overrides.json'));
  for (const [path, encoding] of Object.entries(overrides.goEncodings))
    if (!/^(?:"omitempty"|"nilable"|\{"zero":.+\})$/.test(JSON.stringify(encoding)))
      throw new Error(`the encoding of ${path} must be "omitempty", "nilable" or {"zero": VALUE}`);
  /** @type {Inputs} */
  const inputs = {
    undecided: new Set(),
    ...readRelease(directory, overrides.jsonNames),
    overrides,
    currentTypes: /** @type {Types} */ (read('kubernetes-types.json')),
    currentDescriptors: /** @type {Descriptors} */ (read('protobuf.json')),
  };
  // All files are built before any is written, so that an error leaves them unchanged.
  const descriptors = buildDescriptors(inputs);
  const types = formatTypes(descriptors, inputs);
  /** @type {unknown} */
  const parsed = JSON.parse(types);
  const files = {
    'protobuf.json': formatDescriptors(descriptors),
    'kubernetes-types.json': types,
    'built-in-types.d.ts': formatKindTypes(/** @type {Types} */ (parsed).definitions),
    'resources.json': JSON.stringify(buildResources(inputs.openApi), null, 1).replace(/^ +/gm, ''),
  };
  if (inputs.undecided.size > 0) {
    const list = [...inputs.undecided].sort().join('\n  ');
    throw new Error(
      `these new fields need an entry in "goEncodings" in overrides.json:\n  ${list}`,
    );
  }
  for (const [file, text] of Object.entries(files)) writeFileSync(join(values.schemas, file), text);
}

try {
  main();
} catch (error) {
  console.error(`error: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
}
