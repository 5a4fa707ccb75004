// Converts parsed JSON to a KubeObject in kube-apiserver's order: checks the GVK, checks types,
// handles unknown and duplicate fields according to fieldValidation, and applies defaults.
import { badRequest, entityTooLarge } from '../apimachinery/api-error.ts';
import {
  apiVersionOf,
  isJsonObject,
  parseApiVersion,
  stringOrEmpty,
  type GroupVersionKind,
  type JsonObject,
  type KubeObject,
  jsonKind,
} from '../apimachinery/kube-object.ts';
import { stringifyJson, type WholeFloat } from '../apimachinery/json/json.ts';
import type { UnknownFields } from '../apimachinery/compiled-type.ts';
import type { Incremental } from '../apimachinery/incremental.ts';
import { typeOf } from './compile-type.ts';
import { fillDefaults, maxDefaultBytes, smallDefaultBytes } from './defaults.ts';
import type { SchemaName, TypeRegistry } from './type-registry.ts';
import { prune } from './prune.ts';
import type { Validator } from './validator.ts';

export type FieldValidation = 'Ignore' | 'Warn' | 'Strict';

export interface ReadOptions {
  readonly gvk: GroupVersionKind;
  readonly schemaName: SchemaName;
  /** An equivalent apiVersion that is also accepted. */
  readonly olderVersion?: string | undefined;
  readonly fieldValidation: FieldValidation;
  /** Preserves a custom resource's non-nullable nulls, so that validation rejects them. */
  readonly keepsNulls?: boolean | undefined;
  readonly wholeFloats?: readonly WholeFloat[] | undefined;
  readonly unknownFields?: UnknownFields | undefined;
  /** Is told when defaults make a small body large. */
  readonly yielder?: { expect(bytes: number): void } | undefined;
  /** Becomes a Warning header. */
  readonly warn: (text: string) => void;
  readonly types: TypeRegistry;
  readonly validator: Validator;
}

/**
 * Converts `value` in place. `duplicates` comes from decodeBody. Constraints such as required
 * fields and enums are checked after admission, by Validator.validate.
 * @throws ApiError 400 if the value cannot be decoded.
 */
export function readObject(
  value: JsonObject,
  duplicates: readonly string[],
  options: ReadOptions,
): KubeObject {
  if (!checkKind(value, options)) return withMetadata(value);
  pruneAndReport(value, duplicates, options);
  return withDefaults(value, options, maxDefaultBytes);
}

/** The incremental form of `readObject`, which yields between passes. */
export function* readObjectInSteps(
  value: JsonObject,
  duplicates: readonly string[],
  options: ReadOptions,
): Incremental<KubeObject> {
  if (!checkKind(value, options)) return withMetadata(value);
  yield;
  pruneAndReport(value, duplicates, options);
  yield;
  const { schemaName, types, yielder } = options;
  if (types.isBuiltIn(schemaName)) return asObject(value, options);
  // Most objects gain few defaults. If there are more, the rest is added in a step of its own.
  const small = fillDefaults(value, typeOf(schemaName, types), smallDefaultBytes);
  if (small.isComplete) return asObject(value, options);
  yielder?.expect(maxDefaultBytes);
  yield;
  return withDefaults(value, options, maxDefaultBytes - small.addedBytes);
}

/**
 * Fills in and checks apiVersion and kind, and throws for a value that cannot be decoded. Returns
 * false for a custom resource of another kind, which validation rejects later.
 */
function checkKind(value: JsonObject, options: ReadOptions): boolean {
  const { schemaName, types, gvk, olderVersion } = options;
  const isBuiltIn = types.isBuiltIn(schemaName);
  if (olderVersion !== undefined && value['apiVersion'] === olderVersion)
    value['apiVersion'] = apiVersionOf(gvk.group, gvk.version);
  // Types such as DeleteOptions belong to every group version.
  const isShared = (types.get(schemaName)['x-kubernetes-group-version-kind'] ?? []).length > 1;
  if (!isShared) setKind(value, gvk, isBuiltIn);
  // Pruning checks the types of a built-in kind, but it cannot see how a number was written.
  if (!isBuiltIn || options.wholeFloats !== undefined) throwDecodeError(value, options);
  return isShared || value['kind'] === gvk.kind;
}

function throwDecodeError(value: JsonObject, options: ReadOptions): void {
  const { validator, schemaName, gvk, wholeFloats } = options;
  const error = validator.decodeError(value, schemaName, gvk.kind, wholeFloats);
  if (error !== undefined) throw error;
}

/** Drops unknown fields, and reports wrong types and unknown and duplicate fields. */
function pruneAndReport(
  value: JsonObject,
  duplicates: readonly string[],
  options: ReadOptions,
): void {
  const { schemaName, types } = options;
  const type = typeOf(schemaName, types);
  const isBuiltIn = types.isBuiltIn(schemaName);
  // A typed decoder reports duplicate and unknown fields in one pass. For YAML and custom
  // resources, duplicates are reported first.
  const reportsDuplicatesInOrder = isBuiltIn && !duplicates.some(isYamlError);
  const { problems, hasMismatch } = prune(value, type, {
    isBuiltIn,
    repeated: reportsDuplicatesInOrder && duplicates.length > 0 ? new Set(duplicates) : undefined,
    keepsNulls: options.keepsNulls === true && !isBuiltIn,
    unknownFields: options.unknownFields,
  });
  if (hasMismatch) throwDecodeError(value, options);
  reportProblems(problems, reportsDuplicatesInOrder ? [] : duplicates, options);
}

function withDefaults(value: JsonObject, options: ReadOptions, maxBytes: number): KubeObject {
  const { schemaName, types } = options;
  // Built-in kinds have their defaults in kinds/.
  if (
    !types.isBuiltIn(schemaName) &&
    !fillDefaults(value, typeOf(schemaName, types), maxBytes).isComplete
  )
    throw entityTooLarge(
      `Request entity too large: defaults of more than ${maxDefaultBytes} bytes`,
    );
  return asObject(value, options);
}

function asObject(value: JsonObject, { schemaName, types }: ReadOptions): KubeObject {
  const hasMetadata = typeOf(schemaName, types).map?.fields.has('metadata') === true;
  // Safe because types without metadata are only used as untyped JSON.
  return hasMetadata ? withMetadata(value) : (value as KubeObject);
}

function withMetadata(value: JsonObject): KubeObject {
  if (!isJsonObject(value['metadata'])) value['metadata'] = {};
  // Safe because setKind and decodeError checked apiVersion, kind and metadata.
  return value as KubeObject;
}

/** Fills in an omitted apiVersion and kind. Rejects a wrong version, or a wrong built-in kind. */
function setKind(value: JsonObject, gvk: GroupVersionKind, isBuiltIn: boolean): void {
  const expected = apiVersionOf(gvk.group, gvk.version);
  const { apiVersion, kind } = value;
  for (const field of ['apiVersion', 'kind']) {
    const actual = value[field];
    if (actual !== undefined && actual !== null && typeof actual !== 'string') {
      throw badRequest(
        `the object provided is unrecognized (must be of type ${gvk.kind}): couldn't get version/kind; json parse error: json: cannot unmarshal ${jsonKind(actual)} into Go struct field .${field} of type string`,
      );
    }
  }
  const actualVersion = stringOrEmpty(apiVersion);
  const actualKind = stringOrEmpty(kind);
  if (!isBuiltIn) requirePresent(value, actualVersion, actualKind);
  if (isBuiltIn && actualKind !== '' && actualKind !== gvk.kind) {
    const displayVersion = parseApiVersion(actualVersion === '' ? expected : actualVersion).version;
    throw badRequest(
      `${actualKind} in version ${JSON.stringify(displayVersion)} cannot be handled as a ${gvk.kind}: converting (${displayVersion}.${actualKind}) to (${internalPackage(gvk.group)}.${gvk.kind}): unknown conversion`,
    );
  }
  if (actualVersion !== '' && actualVersion !== expected) {
    throw badRequest(
      `the API version in the data (${actualVersion}) does not match the expected API version (${expected})`,
    );
  }
  value['apiVersion'] = expected;
  if (actualKind === '') value['kind'] = gvk.kind;
}

/** The Go package of a group's internal types. */
const internalPackage = (group: string): string =>
  group === '' ? 'core' : group.replace(/\..*/, '');

function requirePresent(value: JsonObject, apiVersion: string, kind: string): void {
  const missing = kind === '' ? 'Kind' : apiVersion === '' ? 'apiVersion' : undefined;
  if (missing === undefined) return;
  const details = stringifyJson(value).slice(0, 200);
  throw badRequest(`Object '${missing}' is missing in '${details}'`);
}

/** Recognizes a duplicate key in YAML, whose message is `line 4: key "x" already set in map`. */
const isYamlError = (text: string): boolean => text.startsWith('line ');

/** Ignores the problems, warns about them or throws, as `fieldValidation` says. */
function reportProblems(
  problems: readonly string[],
  leadingProblems: readonly string[],
  { fieldValidation, gvk, warn }: ReadOptions,
): void {
  if (fieldValidation === 'Ignore' || (problems.length === 0 && leadingProblems.length === 0))
    return;
  if (fieldValidation === 'Warn') {
    for (const problem of [...leadingProblems, ...problems]) warn(problem);
    return;
  }
  const details = leadingProblems.some(isYamlError)
    ? [`yaml: unmarshal errors:\n  ${leadingProblems.join('\n  ')}`, ...problems]
    : [...leadingProblems, ...problems];
  throw badRequest(
    `${gvk.kind} in version ${JSON.stringify(gvk.version)} cannot be handled as a ${gvk.kind}: strict decoding error: ${details.join(', ')}`,
  );
}
