// Relates the server's rejection of a manifest to the field and the line that caused it. The
// patterns match the messages of kube-apiserver.
import type { LeafKind, Type } from '../../apiserver/apimachinery/compiled-type.js';
import { stringifyJson } from '../../apiserver/apimachinery/json/json.js';
import { isJsonObject, type Json } from '../../apiserver/apimachinery/kube-object.js';
import {
  ManifestError,
  type SourceManifest,
} from '../../apiserver/apimachinery/manifest-reader.js';
import { redactIfSecret } from '../../apiserver/apimachinery/redacted.js';
import type { FieldPath } from '../../apiserver/apimachinery/yaml/field-line.js';
import { describeFailure } from '../describe-failure.js';
import { builtInTypeOf } from '../apply/apply-patch.js';
import { ServerError } from '../api-client.js';

/** The server could not decode a value. These messages name no list index, and some no field. */
const decodingError =
  /cannot (?:unmarshal|convert|restore)|: expected [\w ()]+, got|is invalid: patch: /;
const unknownField = /unknown field "([^"]+)"|: (\.\S+): field not declared/;
/** The rejection of a patch quotes the whole patch as a Go map. */
const quotedPatch = / +"" is invalid: patch: Invalid value: "map\[.*\]":/s;
/** A server-side apply quotes a value of the wrong type. Of several, this spans the first to the last. */
const quotedValue = /(?<=, got &(?:value\.valueUnstructured\{Value:|\{)).*(?=\})/s;

interface Cause {
  readonly path: FieldPath;
  /** The field and its expected type, which the server's message leaves out. */
  readonly hint?: string;
}

/** Returns the position of the first field that an error is about, or else of the manifest. */
export function sourceOfError(error: unknown, manifest: SourceManifest): string {
  return manifest.locate?.(findCause(error, manifest).path).source ?? manifest.source;
}

/** Returns an error whose message starts with that position. */
export function describeManifestError(error: unknown, manifest: SourceManifest): ManifestError {
  const { path, hint } = findCause(error, manifest);
  const { source, line } = manifest.locate?.(path) ?? { source: manifest.source };
  const reason = describeFailure(error)
    .line.replace(quotedPatch, '')
    .replace(quotedValue, (value) => redactIfSecret(manifest.object, () => value));
  const message = `${source}: ${reason}${hint === undefined ? '' : `; ${hint}`}`;
  return new ManifestError(message, { cause: error, line });
}

function findCause(error: unknown, { object }: SourceManifest): Cause {
  if (!(error instanceof ServerError)) return { path: [] };
  const [, strictField, declaredField = strictField] = unknownField.exec(error.message) ?? [];
  if (declaredField !== undefined) return { path: resolvePath(declaredField, object) };
  const mismatch = decodingError.test(error.message)
    ? findTypeMismatch(object, builtInTypeOf(object), [])
    : undefined;
  return mismatch ?? { path: resolvePath(error.fields[0] ?? '', object) };
}

/** Parses `spec.ports[0].port`, `data[key]` or `.spec.containers[name="web"].image`. */
function resolvePath(text: string, object: Json): FieldPath {
  const path: (string | number)[] = [];
  let value: Json | undefined = object;
  for (const [name, subscript = name] of text.matchAll(/\[([^\]]*)\]|[^.[]+/g)) {
    if (Array.isArray(value)) {
      const index: number = /^\d+$/.test(subscript)
        ? Number(subscript)
        : value.findIndex((item) => hasKeys(item, subscript));
      path.push(index);
      value = value[index];
    } else {
      path.push(subscript);
      value = isJsonObject(value) ? value[subscript] : undefined;
    }
  }
  return path;
}

/** Tests a list item against `port=80,protocol="TCP"`. A key that the item omits has its default. */
const hasKeys = (item: Json, keys: string): boolean =>
  isJsonObject(item) &&
  keys.split(',').every((pair) => {
    const value = item[pair.replace(/=.*/s, '')];
    return value === undefined || pair.endsWith(`=${stringifyJson(value)}`);
  });

const leafTypes: Readonly<Record<LeafKind, readonly string[] | 'any'>> = {
  string: ['a string'],
  bytes: ['a string'],
  time: ['a string'],
  'micro-time': ['a string'],
  int32: ['a number'],
  int64: ['a number'],
  double: ['a number'],
  bool: ['true or false'],
  quantity: ['a string', 'a number'],
  'int-or-string': ['a string', 'a number'],
  any: 'any',
  raw: 'any',
};

function jsonTypeOf(value: Json): string {
  if (Array.isArray(value)) return 'a list';
  if (isJsonObject(value)) return 'a map';
  if (typeof value === 'string') return 'a string';
  return typeof value === 'boolean' ? 'true or false' : 'a number';
}

function findTypeMismatch(
  value: Json | undefined,
  type: Type | undefined,
  path: FieldPath,
): Cause | undefined {
  if (value === undefined || value === null || type === undefined) return undefined;
  const { leaf, map, list } = type;
  const expected = leaf === undefined ? [map ? 'a map' : 'a list'] : leafTypes[leaf];
  if (expected === 'any') return undefined;
  if (!expected.includes(jsonTypeOf(value))) {
    const isScalar = !isJsonObject(value) && !Array.isArray(value);
    const advice = isScalar && leaf === 'string' ? ', so put its value in quotes' : '';
    return { path, hint: `${formatPath(path)} must be ${expected.join(' or ')}${advice}` };
  }
  for (const [key, member] of membersOf(value)) {
    const memberType =
      typeof key === 'number' ? list?.item : (map?.fields.get(key)?.type ?? map?.valueType);
    const mismatch = findTypeMismatch(member, memberType, [...path, key]);
    if (mismatch !== undefined) return mismatch;
  }
  return undefined;
}

function membersOf(value: Json): Iterable<[string | number, Json | undefined]> {
  if (Array.isArray(value)) return value.entries();
  return isJsonObject(value) ? Object.entries(value) : [];
}

const formatPath = (path: FieldPath): string =>
  path
    .map((key) => (typeof key === 'number' ? `[${key}]` : `.${key}`))
    .join('')
    .slice(1);
