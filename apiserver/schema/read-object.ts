// readObject: from decoded JSON to a KubeObject of the expected kind, in the order of the real server: group,
// version and kind, types, unknown and repeated members (dropped, warned of or refused), defaults.
import { badRequest, entityTooLarge } from '../apimachinery/api-error.js';
import {
  apiVersionOf,
  isJsonObject,
  parseApiVersion,
  type GroupVersionKind,
  type JsonObject,
  type KubeObject,
} from '../apimachinery/kube-object.js';
import { stringifyJson, type WholeFloat } from '../apimachinery/json/json.js';
import type { Steps } from '../apimachinery/incremental.js';
import { typeOf } from './compile-type.js';
import { defaultBytesMax, fillDefaults } from './defaults.js';
import type { SchemaName, TypeRegistry } from './type-registry.js';
import { prune } from './prune.js';
import type { Validator } from './validator.js';

export type FieldValidation = 'Ignore' | 'Warn' | 'Strict';

export interface ReadOptions {
  readonly gvk: GroupVersionKind;
  readonly schemaName: SchemaName;
  /** An apiVersion that is taken as well, and means the same. */
  readonly olderVersion?: string | undefined;
  readonly fieldValidation: FieldValidation;
  /** Custom resources: a null where the schema allows none is not taken for absent, but left to be refused. */
  readonly keepsNulls?: boolean | undefined;
  readonly wholeFloats?: readonly WholeFloat[] | undefined;
  /** Becomes a Warning header. */
  readonly warn: (text: string) => void;
  readonly types: TypeRegistry;
  readonly validator: Validator;
}

/**
 * Changes `value` and returns it as an object of `options.gvk`. `duplicates` are decodeBody's. Throws ApiError (400).
 * Constraints (required, enums, ...) are checked later, by Validator.validate, after admission.
 */
export function readObject(
  value: JsonObject,
  duplicates: readonly string[],
  options: ReadOptions,
): KubeObject {
  if (!isOfKind(value, options)) return withMetadata(value);
  settleMembers(value, duplicates, options);
  return withDefaults(value, options);
}

/** As readObject, one pass over the value after the other. */
export function* readObjectInSteps(
  value: JsonObject,
  duplicates: readonly string[],
  options: ReadOptions,
): Steps<KubeObject> {
  if (!isOfKind(value, options)) return withMetadata(value);
  yield;
  settleMembers(value, duplicates, options);
  yield;
  return withDefaults(value, options);
}

/** False: a custom resource of another kind. Its validation will say so, and this schema has nothing to say of it. */
function isOfKind(value: JsonObject, options: ReadOptions): boolean {
  const { schemaName, types, validator, gvk, olderVersion } = options;
  if (olderVersion !== undefined && value['apiVersion'] === olderVersion)
    value['apiVersion'] = apiVersionOf(gvk.group, gvk.version);
  // DeleteOptions and its like belong to every group version.
  const isShared = (types.get(schemaName)['x-kubernetes-group-version-kind'] ?? []).length > 1;
  if (!isShared) setKind(value, gvk, types.isBuiltIn(schemaName));
  const misfit = validator.decodeError(value, schemaName, gvk.kind, options.wholeFloats);
  if (misfit !== undefined) throw misfit;
  return isShared || value['kind'] === gvk.kind;
}

/** Drops unknown members and tells of them, and of repeated ones. */
function settleMembers(
  value: JsonObject,
  duplicates: readonly string[],
  options: ReadOptions,
): void {
  const { schemaName, types } = options;
  const type = typeOf(schemaName, types);
  const isBuiltIn = types.isBuiltIn(schemaName);
  // A typed decoder meets repeated and unknown members in one go; YAML's, and those of a custom resource, are found
  // before any member is looked up in a type.
  const isTyped = isBuiltIn && !duplicates.some(isOfYaml);
  if (isTyped) {
    const repeated = duplicates.length === 0 ? undefined : new Set(duplicates);
    reportProblems(prune(value, type, { isBuiltIn, repeated }).problems, [], options);
  } else {
    const keepsNulls = options.keepsNulls === true && !isBuiltIn;
    reportProblems(prune(value, type, { isBuiltIn, keepsNulls }).problems, duplicates, options);
  }
}

function withDefaults(value: JsonObject, { schemaName, types }: ReadOptions): KubeObject {
  const type = typeOf(schemaName, types);
  if (!fillDefaults(value, type).isComplete)
    throw entityTooLarge(
      `Request entity too large: defaults of more than ${defaultBytesMax} bytes`,
    );
  const hasMetadata = type.map?.fields.has('metadata') === true;
  return hasMetadata ? withMetadata(value) : (value as KubeObject); // as: see there
}

function withMetadata(value: JsonObject): KubeObject {
  if (!isJsonObject(value['metadata'])) value['metadata'] = {};
  // setKind and decodeError have made sure of apiVersion, kind and metadata.
  return value as KubeObject;
}

/** Fills in what a typed client may leave out; refuses another version, and of a built-in type another kind. */
function setKind(value: JsonObject, gvk: GroupVersionKind, isBuiltIn: boolean): void {
  const expected = apiVersionOf(gvk.group, gvk.version);
  const { apiVersion, kind } = value;
  for (const [member, found] of [
    ['apiVersion', apiVersion],
    ['kind', kind],
  ] as const) {
    if (found !== undefined && found !== null && typeof found !== 'string') {
      throw badRequest(
        `the object provided is unrecognized (must be of type ${gvk.kind}): couldn't get version/kind; json parse error: json: cannot unmarshal ${goWord(found)} into Go struct field .${member} of type string`,
      );
    }
  }
  const givenVersion = typeof apiVersion === 'string' ? apiVersion : '';
  const givenKind = typeof kind === 'string' ? kind : '';
  if (!isBuiltIn) requirePresent(value, givenVersion, givenKind);
  const shownVersion = parseApiVersion(givenVersion === '' ? expected : givenVersion).version;
  if (isBuiltIn && givenKind !== '' && givenKind !== gvk.kind) {
    throw badRequest(
      `${givenKind} in version ${JSON.stringify(shownVersion)} cannot be handled as a ${gvk.kind}: converting (${shownVersion}.${givenKind}) to (${internalPackage(gvk.group)}.${gvk.kind}): unknown conversion`,
    );
  }
  if (givenVersion !== '' && givenVersion !== expected) {
    throw badRequest(
      `the API version in the data (${givenVersion}) does not match the expected API version (${expected})`,
    );
  }
  value['apiVersion'] = expected;
  if (givenKind === '') value['kind'] = gvk.kind;
}

/** The Go package of a group's internal types. */
const internalPackage = (group: string): string =>
  group === '' ? 'core' : group.replace(/\..*/, '');

function requirePresent(value: JsonObject, apiVersion: string, kind: string): void {
  const missing = kind === '' ? 'Kind' : apiVersion === '' ? 'apiVersion' : undefined;
  if (missing === undefined) return;
  const shown = stringifyJson(value).slice(0, 200);
  throw badRequest(`Object '${missing}' is missing in '${shown}'`);
}

function goWord(value: unknown): string {
  if (Array.isArray(value)) return 'array';
  if (typeof value === 'boolean') return 'bool';
  return typeof value === 'object' ? 'object' : 'number';
}

const isOfYaml = (text: string): boolean => text.startsWith('line ');

/** `first` were found before `problems`. */
function reportProblems(
  problems: readonly string[],
  first: readonly string[],
  { fieldValidation, gvk, warn }: ReadOptions,
): void {
  if (fieldValidation === 'Ignore' || (problems.length === 0 && first.length === 0)) return;
  if (fieldValidation === 'Warn') {
    for (const problem of [...first, ...problems]) warn(problem);
    return;
  }
  const shown = first.some(isOfYaml)
    ? [`yaml: unmarshal errors:\n  ${first.join('\n  ')}`, ...problems]
    : [...first, ...problems];
  throw badRequest(
    `${gvk.kind} in version ${JSON.stringify(gvk.version)} cannot be handled as a ${gvk.kind}: strict decoding error: ${shown.join(', ')}`,
  );
}
