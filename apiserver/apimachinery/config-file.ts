// Reads kube-apiserver's configuration files (apiserver.config.k8s.io) as strictly as it does: an
// unknown or duplicate field is an error. The messages follow kube-apiserver's.
import { ownValue, stringifyJson } from './json/json.ts';
import { isJsonObject, jsonKind, type Json, type JsonObject } from './kube-object.ts';
import { parseYamlDocument } from './yaml/yaml.ts';

/** The type that a field must have. */
export type Shape =
  | 'string'
  | 'bool'
  | 'any'
  | { readonly list: Shape }
  /** A map with arbitrary keys. */
  | { readonly map: Shape }
  | Struct;

interface Struct {
  /** The name of the type in error messages. */
  readonly struct: string;
  readonly fields: Readonly<Record<string, Shape>>;
}

export const struct = (name: string, fields: Readonly<Record<string, Shape>>): Struct => ({
  struct: name,
  fields,
});

export const stringFields = (...names: readonly string[]): Readonly<Record<string, Shape>> =>
  Object.fromEntries(names.map((name) => [name, 'string']));

export const configApiVersions = (...versions: readonly string[]): readonly string[] =>
  versions.map((version) => `apiserver.config.k8s.io/${version}`);

export interface ConfigKind {
  /** The accepted kinds, each with its apiVersions. */
  readonly kinds: Readonly<Record<string, readonly string[]>>;
  readonly shape: Struct;
}

/** Parses and checks a configuration file. Throws an Error if it is invalid. */
export function readConfigFile(text: string, expected: ConfigKind): JsonObject {
  if (text === '') throw new Error('empty config data');
  const duplicates: string[] = [];
  const document = parseYamlDocument(text, {
    onDuplicate: (message) => duplicates.push(message),
  });
  if (!isJsonObject(document)) throw new Error(`expected ${expected.shape.struct}`);
  checkKind(document, expected);
  const duplicatesError = `yaml: unmarshal errors:\n  ${duplicates.join('\n  ')}`;
  checkFields(document, expected.shape, duplicates.length === 0 ? [] : [duplicatesError]);
  return document;
}

/** Throws an Error for unknown fields, for a value of the wrong type, or for `earlierErrors`. */
export function checkFields(
  document: JsonObject,
  shape: Struct,
  earlierErrors: readonly string[] = [],
): void {
  const errors = [...earlierErrors, ...unknownFields(document, shape)];
  if (errors.length > 0) throw new Error(`strict decoding error: ${errors.join(', ')}`);
}

/** Returns a message for each unknown field. Throws an Error for a value of the wrong type. */
export function unknownFields(document: JsonObject, shape: Struct): readonly string[] {
  const unknown: string[] = [];
  const fields = { ...stringFields('apiVersion', 'kind'), ...shape.fields };
  checkShape(document, { ...shape, fields }, '', unknown);
  return unknown.map((path) => `unknown field ${JSON.stringify(path)}`);
}

/** The messages do not quote the file, because it may contain secrets. */
function checkKind({ apiVersion, kind }: JsonObject, { kinds }: ConfigKind): void {
  if (kind === undefined) throw new Error("Object 'Kind' is missing");
  if (apiVersion === undefined) throw new Error("Object 'apiVersion' is missing");
  const versions = typeof kind === 'string' ? ownValue(kinds, kind) : undefined;
  if (versions?.some((version) => version === apiVersion) === true) return;
  const known = Object.entries(kinds).map(
    ([name, kindVersions]) => `${name} of ${kindVersions.join(', ')}`,
  );
  throw new Error(
    `no kind ${stringifyJson(kind)} is registered for version ${stringifyJson(apiVersion)}: there is ${known.join('; ')}`,
  );
}

/** Allows unknown fields, as in a webhook's response. Throws an Error for a value of the wrong type. */
export function checkTypes(value: Json | undefined, shape: Shape): void {
  checkShape(value, shape, '', []);
}

/** Collects the paths of unknown fields. Throws an Error for a value of the wrong type. */
function checkShape(value: Json | undefined, shape: Shape, path: string, unknown: string[]): void {
  if (value === undefined || value === null || shape === 'any') return;
  if (typeof shape === 'string') {
    if (typeof value !== (shape === 'bool' ? 'boolean' : shape))
      throw typeError(value, path, shape);
    return;
  }
  if ('list' in shape) {
    if (!Array.isArray(value)) throw typeError(value, path, 'list');
    for (const [index, item] of value.entries())
      checkShape(item, shape.list, `${path}[${index}]`, unknown);
    return;
  }
  if (!isJsonObject(value)) throw typeError(value, path, 'struct' in shape ? shape.struct : 'map');
  if ('map' in shape) {
    for (const [key, inner] of Object.entries(value))
      checkShape(inner, shape.map, `${path}.${key}`, unknown);
    return;
  }
  for (const [name, inner] of Object.entries(value)) {
    const fieldPath = path === '' ? name : `${path}.${name}`;
    const fieldShape = Object.hasOwn(shape.fields, name) ? shape.fields[name] : undefined;
    if (fieldShape === undefined) unknown.push(fieldPath);
    else checkShape(inner, fieldShape, fieldPath, unknown);
  }
}

const typeError = (value: Json, path: string, expected: string): Error =>
  new Error(`json: cannot unmarshal ${jsonKind(value)} into field ${path} of type ${expected}`);
