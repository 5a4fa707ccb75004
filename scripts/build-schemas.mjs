// Adds the types and fields of a Kubernetes release to schemas/. One schema serves all releases, so
// nothing that exists is changed or removed: the script only reports where the release differs.
// schemas/SOURCE.md gives the procedure and the source of each fact.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { formatKindTypes } from './kind-types.mjs';
import { readDefinitions, readJsonFile, readMessages, shortName } from './kubernetes-release.mjs';
import { fromRoot } from './project.mjs';

/**
 * @import { Definitions, Field, GroupVersionKind, Messages, Schema } from './kubernetes-release.mjs'
 * @typedef {Record<string, Record<string, (number | string)[]>>} Descriptors
 * @typedef {{ group?: string, version: string, kind: string }} Resource
 *
 * @typedef {object} Overrides
 * @property {Record<string, string>} jsonNames
 * @property {string[]} extraMessages
 * @property {Record<string, unknown>} constants
 * @property {Record<string, string[]>} enums
 * @property {Record<string, Omit<Field, 'name' | 'markers'>>} fields
 *
 * @typedef {object} Release
 * @property {Definitions} definitions
 * @property {Messages} messages
 * @property {Overrides} overrides
 */

/** The markers that OpenAPI expresses as keywords, or that say nothing about a valid value. */
const ignoredMarker =
  /^(?:optional|default|featureGate|list|patch|mapType|structType|protobuf|k8s:(?:alpha|beta|optional|list|if))/;

/** The keywords that come from markers and Go declarations, and not from the definitions. */
const addedKeywords = ['default', 'x-markers', 'x-omitted-zeros', 'x-zero-values'];

/** @param {string} name */
const isStable = (name) => /\.v\d+\./.test(name);

/**
 * Returns the names of the stable definitions, and of the others that they refer to.
 *
 * @param {Definitions} definitions
 */
function selectDefinitions(definitions) {
  const names = new Set(Object.keys(definitions).filter(isStable));
  for (const name of names)
    for (const [target] of JSON.stringify(definitions[name]).matchAll(
      /(?<=#\/definitions\/)[^"]+/g,
    ))
      names.add(target);
  return names;
}

/**
 * Returns the messages that the kinds of stable versions reach. List kinds share one encoding.
 *
 * @param {Release} release
 */
function selectMessages({ definitions, messages, overrides }) {
  const kinds = Object.entries(definitions)
    .filter(([, schema]) => 'x-kubernetes-group-version-kind' in schema)
    .filter(([, schema]) => schema.properties?.['items'] === undefined)
    .map(([name]) => shortName(name))
    .filter((name) => isStable(name) && name !== 'meta.v1.WatchEvent');
  const names = new Set([...kinds, ...overrides.extraMessages]);
  for (const name of names) {
    const fields = messages.get(name);
    if (fields === undefined) throw new Error(`no generated.proto file declares ${name}`);
    for (const { type } of fields) if (type.includes('.')) names.add(type);
  }
  return names;
}

/**
 * @param {Field} field
 * @param {string} message
 */
function requireEncoding({ name, encoding }, message) {
  if (encoding !== undefined) return encoding;
  throw new Error(
    `no Go file declares ${message}.${name}. If its JSON name differs, add it to "jsonNames" in overrides.json.`,
  );
}

/**
 * Field numbers are never reused, so a message keeps its removed fields and suits every release.
 *
 * @param {Descriptors} descriptors Modified in place.
 * @param {Release} release
 */
function addDescriptors(descriptors, release) {
  for (const message of selectMessages(release)) {
    const descriptor = (descriptors[message] ??= {});
    for (const field of release.messages.get(message) ?? []) {
      const { name, number, type, shape } = field;
      if (name in descriptor) continue;
      const isScalar = shape === undefined && !type.includes('.');
      const mark = isScalar && requireEncoding(field, message) !== 'omitempty' ? 'keep' : shape;
      descriptor[name] = mark === undefined ? [number, type] : [number, type, mark];
    }
  }
}

/**
 * Returns the fields that a message has in JSON, which include those of its embedded structs.
 *
 * @param {Messages} messages
 * @param {string} message
 * @returns {Field[]}
 */
const jsonFields = (messages, message) =>
  (messages.get(message) ?? []).flatMap((field) =>
    field.shape === 'inline' ? jsonFields(messages, field.type) : [field],
  );

/**
 * @param {string[]} markers
 * @param {string} name
 */
const markerValue = (markers, name) =>
  markers.find((marker) => marker.startsWith(`${name}=`))?.slice(name.length + 1);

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
 * @param {Schema} published
 * @param {string[]} markers
 * @param {Overrides} overrides
 * @returns {Schema}
 */
function buildProperty(published, markers, overrides) {
  const value = markerValue(markers, 'default');
  const kept = markers.filter((marker) => !ignoredMarker.test(marker));
  return {
    ...published,
    description: undefined,
    default: value === undefined ? undefined : parseDefault(value, overrides),
    'x-markers': kept.length > 0 ? kept : undefined,
  };
}

/**
 * Returns the definition `current` with the fields that the release adds, or a new definition.
 *
 * @param {string} message
 * @param {Schema} published
 * @param {Schema | undefined} current
 * @param {Release} release
 * @returns {Schema}
 */
function buildDefinition(message, published, current, { messages, overrides }) {
  const definition = current ?? { ...published, description: undefined };
  if (published.properties === undefined) return definition;
  const fields = jsonFields(messages, message);
  const properties = { ...current?.properties };
  const omitted = [.../** @type {string[]} */ (current?.['x-omitted-zeros'] ?? [])];
  for (const [name, schema] of Object.entries(published.properties)) {
    if (name in properties) continue;
    const field = fields.find((candidate) => candidate.name === name);
    // The protobuf envelope holds apiVersion and kind.
    if (field === undefined && name !== 'apiVersion' && name !== 'kind')
      throw new Error(
        `${message}.${name} has no protobuf field. Add it to "jsonNames" or "fields" in overrides.json.`,
      );
    const markers = field?.markers ?? [];
    properties[name] = buildProperty(schema, markers, overrides);
    if (field !== undefined && requireEncoding(field, message) === 'omitempty') omitted.push(name);
    const gate = markerValue(markers, 'featureGate');
    if (current !== undefined)
      console.log(`new field: ${message}.${name}${gate === undefined ? '' : ` (gate ${gate})`}`);
  }
  for (const [name, property] of Object.entries(properties))
    properties[name] = {
      ...property,
      enum: overrides.enums[`${message}.${name}`] ?? property['enum'],
    };
  return {
    ...definition,
    properties,
    'x-omitted-zeros': omitted.length > 0 ? omitted.sort() : undefined,
    // An existing type gains no zero value, because older releases would serve it too.
    'x-zero-values': current === undefined ? zeroValues(fields) : current['x-zero-values'],
  };
}

/**
 * Zero values are served in the order of the Go struct, which the protobuf message follows.
 *
 * @param {Field[]} fields
 */
function zeroValues(fields) {
  const entries = fields.flatMap(({ name, encoding }) =>
    typeof encoding === 'object' ? [/** @type {const} */ ([name, encoding.zero])] : [],
  );
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

/**
 * Prints each keyword and field of an existing type that the release changed or removed.
 *
 * @param {string} path
 * @param {Schema} published
 * @param {Schema} current
 */
function reportDifferences(path, published, current) {
  for (const keyword of Object.keys({ ...current, ...published })) {
    if (['description', 'properties', 'items', 'additionalProperties'].includes(keyword)) continue;
    // Not every document has enums.
    if (addedKeywords.includes(keyword) || (keyword === 'enum' && !('enum' in published))) continue;
    if (!isDeepStrictEqual(published[keyword], current[keyword]))
      console.log(`differs: ${keyword} of ${path}`);
  }
  for (const key of /** @type {const} */ (['items', 'additionalProperties']))
    if (published[key] && current[key]) reportDifferences(path, published[key], current[key]);
  for (const [name, property] of Object.entries(current.properties ?? {})) {
    const next = published.properties?.[name];
    if (next === undefined) console.log(`removed: ${path}.${name}`);
    else reportDifferences(`${path}.${name}`, next, property);
  }
}

/**
 * @param {Definitions} definitions Modified in place.
 * @param {Release} release
 */
function addDefinitions(definitions, release) {
  const selected = selectDefinitions(release.definitions);
  for (const [name, published] of Object.entries(release.definitions)) {
    if (!selected.has(name)) continue;
    const current = definitions[name];
    // JSON Schema describes types without properties, such as Quantity, differently from OpenAPI.
    if (current?.properties !== undefined) reportDifferences(shortName(name), published, current);
    definitions[name] = buildDefinition(shortName(name), published, current, release);
  }
}

/**
 * The definitions do not give a kind's plural or scope, so resources.json is edited directly.
 *
 * @param {Definitions} definitions
 * @param {Resource[]} resources
 */
function checkResources(definitions, resources) {
  const listed = new Set(resources.map((it) => `${it.group ?? ''}/${it.version} ${it.kind}`));
  const missing = Object.entries(definitions)
    .filter(([name]) => name.startsWith('io.k8s.api.') && `${name}List` in definitions)
    .flatMap(
      ([, schema]) =>
        /** @type {GroupVersionKind[]} */ (schema['x-kubernetes-group-version-kind'] ?? []),
    )
    .map(({ group, version, kind }) => `${group}/${version} ${kind}`)
    .filter((kind) => !listed.has(kind));
  if (missing.length > 0)
    throw new Error(`these kinds need an entry in resources.json:\n  ${missing.join('\n  ')}`);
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
  const lines = Object.keys(descriptors)
    .sort()
    .map((name) => `  "${name}": ${JSON.stringify(descriptors[name])}`);
  return `{\n${lines.join(',\n')}\n}\n`;
}

/**
 * @param {string} directory
 * @param {Overrides} overrides
 * @returns {Release}
 */
function readRelease(directory, overrides) {
  const definitions = readDefinitions(directory);
  const messages = readMessages(directory, definitions, overrides.jsonNames);
  for (const [path, field] of Object.entries(overrides.fields)) {
    const dot = path.lastIndexOf('.');
    const message = path.slice(0, dot);
    const added = { ...field, name: path.slice(dot + 1), markers: [] };
    messages.set(message, [...(messages.get(message) ?? []), added]);
  }
  return { definitions, messages, overrides };
}

function main() {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { schemas: { type: 'string', default: fromRoot('schemas') } },
  });
  const [directory] = positionals;
  if (directory === undefined || positionals.length > 1)
    throw new Error('usage: node scripts/build-schemas.mjs DIR [--schemas DIR]');
  /** @param {string} file */
  const read = (file) => readJsonFile(join(values.schemas, file));
  const release = readRelease(directory, /** @type {Overrides} */ (read('overrides.json')));
  const descriptors = /** @type {Descriptors} */ (read('protobuf.json'));
  const types = /** @type {{ definitions: Definitions }} */ (read('kubernetes-types.json'));
  addDescriptors(descriptors, release);
  addDefinitions(types.definitions, release);
  checkResources(types.definitions, /** @type {Resource[]} */ (read('resources.json')));

  // All files are built before any is written, so that an error leaves them unchanged.
  const typesText = `${JSON.stringify(types, sortKeys)}\n`;
  /** @type {unknown} */
  const sorted = JSON.parse(typesText);
  const files = {
    'protobuf.json': formatDescriptors(descriptors),
    'kubernetes-types.json': typesText,
    'built-in-types.d.ts': formatKindTypes(/** @type {typeof types} */ (sorted).definitions),
  };
  for (const [file, text] of Object.entries(files)) writeFileSync(join(values.schemas, file), text);
}

try {
  main();
} catch (error) {
  console.error(`error: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
}
