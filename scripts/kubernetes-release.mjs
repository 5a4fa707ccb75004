// Reads the published data files of a Kubernetes release, for build-schemas.mjs: the OpenAPI v2
// document and the generated.proto files.
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import protobuf from 'protobufjs';

/**
 * @typedef {{ properties?: Record<string, Schema>, items?: Schema, additionalProperties?: Schema, [keyword: string]: unknown }} Schema
 * @typedef {{ group: string, version: string, kind: string }} GroupVersionKind
 * @typedef {{ 'x-kubernetes-action'?: string, 'x-kubernetes-group-version-kind'?: GroupVersionKind }} Operation
 * @typedef {{ definitions: Record<string, Schema>, paths: Record<string, Record<string, Operation>> }} OpenApi
 *
 * @typedef {object} Field
 * @property {string} name The JSON name, or the protobuf name of an embedded struct.
 * @property {number} number
 * @property {string} type A scalar type, or a message such as `core.v1.Pod`.
 * @property {'list' | 'map' | 'inline' | undefined} shape
 * @property {string[]} markers The comment lines that start with `+`, without it.
 *
 * @typedef {Map<string, Field[]>} Messages
 */

/**
 * Shortens `io.k8s.api.core.v1.Pod` and `.k8s.io.api.core.v1.Pod` to `core.v1.Pod`, and the name of
 * an unversioned type to two parts, such as `resource.Quantity`.
 *
 * @param {string} name
 */
export function shortName(name) {
  const parts = name.split('.');
  return parts.slice(/^v\d/.test(parts.at(-2) ?? '') ? -3 : -2).join('.');
}

/**
 * @template T
 * @param {string} path
 * @param {(text: string) => T} parse
 */
export function parseFile(path, parse) {
  try {
    return parse(readFileSync(path, 'utf8').replace(/^\uFEFF/, ''));
  } catch (cause) {
    throw new Error(`cannot read ${path}: ${String(cause)}`, { cause });
  }
}

/** @param {string} path */
export const readJsonFile = (path) =>
  parseFile(path, (text) => /** @type {unknown} */ (JSON.parse(text)));

/**
 * @param {string} directory
 * @param {Record<string, string>} jsonNames The JSON names that differ from the protobuf names.
 */
export function readRelease(directory, jsonNames) {
  const path = join(directory, 'swagger.json');
  const openApi = /** @type {OpenApi} */ (readJsonFile(path));
  if (!JSON.stringify(openApi).includes('"enum":['))
    throw new Error(`${path} has no enums. schemas/SOURCE.md names the document to use.`);

  /** @type {Messages} */
  const messages = new Map();
  for (const file of readdirSync(directory, { recursive: true, encoding: 'utf8' }))
    if (basename(file) === 'generated.proto') addMessages(messages, join(directory, file));
  for (const [message, fields] of messages)
    for (const field of fields) field.name = jsonNames[`${message}.${field.name}`] ?? field.name;

  // Protobuf has a field for an embedded Go struct, while JSON has only the struct's fields.
  for (const [name, { properties }] of Object.entries(openApi.definitions)) {
    if (properties === undefined) continue;
    for (const field of messages.get(shortName(name)) ?? [])
      if (!(field.name in properties) && messages.has(field.type)) field.shape ??= 'inline';
  }
  return { openApi, messages };
}

/**
 * @param {Messages} messages
 * @param {string} path
 */
function addMessages(messages, path) {
  const options = { keepCase: true, alternateCommentMode: true };
  const { root, package: prefix = '' } = parseFile(path, (text) => protobuf.parse(text, options));
  const namespace = root.lookup(prefix);
  if (!(namespace instanceof protobuf.Namespace)) return;
  /** @param {string} type */
  const qualify = (type) =>
    type in protobuf.types.basic
      ? type
      : shortName(type.includes('.') ? type : `${prefix}.${type}`);
  for (const message of namespace.nestedArray) {
    if (!(message instanceof protobuf.Type)) continue;
    /** @type {Field[]} */
    const fields = message.fieldsArray.map(({ name, id, type, repeated, map, comment }) => ({
      name,
      number: id,
      type: qualify(type),
      shape: map ? 'map' : repeated ? 'list' : undefined,
      markers: (comment ?? '').match(/(?<=^\+).*/gm) ?? [],
    }));
    messages.set(qualify(message.name), fields);
  }
}
