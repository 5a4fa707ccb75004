// JSON Patch (RFC 6902) with kube-apiserver's deviations: `replace` and `copy` treat a missing
// property as null, `add` cannot replace the whole document, and negative indexes count from the
// end. Neither the target nor the patch is mutated.
import { ApiError, badRequest, entityTooLarge } from '../apimachinery/api-error.ts';
import {
  cloneJson,
  equalJson,
  maxManagedFieldsDepth,
  stringifyJson,
  ownValue,
} from '../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject, jsonKind } from '../apimachinery/kube-object.ts';
import type { Incremental } from '../apimachinery/incremental.ts';
import * as pointer from './json-pointer.ts';
import { inapplicablePatchError } from './patch-errors.ts';

export const maxJsonPatchOperations = 10_000;
/**
 * An operation takes at most about 0.1 ms, to shift the longest possible list. Operations for which
 * `isExpensive` is true get a step of their own.
 */
const operationsPerStep = 100;
/** Limits the total size of all `copy` operations in a patch to that of a request body. */
export const maxCopiedBytes = 3 * 1024 * 1024;

interface Operation {
  readonly op: string;
  readonly path: string | undefined;
  readonly from: string | undefined;
  /** An absent `value` counts as null. */
  readonly value: Json;
}

/** A `test` operation failed, so the patch's own precondition does not hold. */
class FailedTest extends pointer.PointerError {}

export const isFailedTest = (error: unknown): boolean =>
  error instanceof ApiError && error.cause instanceof FailedTest;

interface PatchState {
  document: pointer.Container;
  copiedBytes: number;
}

/**
 * Applies a JSON Patch.
 * @throws 400 for a malformed patch, 413 for too many operations, or 422 if an operation fails.
 */
export function* applyJsonPatch(target: Json, patch: Json): Incremental<Json> {
  const operations = readOperations(patch);
  if (typeof target !== 'object' || target === null)
    throw inapplicablePatchError('the document is neither an object nor an array');
  const state: PatchState = { document: cloneJson(target), copiedBytes: 0 };
  try {
    for (const [index, operation] of operations.entries()) {
      if (index % operationsPerStep === 0 || isExpensive(operation)) yield;
      if (operation.op === 'copy') yield* copy(state, operation);
      else applyOperation(state, operation);
    }
    yield;
    checkDepth(state.document);
  } catch (error) {
    if (error instanceof pointer.PointerError) throw inapplicablePatchError(error.message, error);
    throw error;
  }
  return state.document;
}

/** Returns an upper bound on the size after a patch. Each `copy` may double `bytes`. */
export const maxPatchedBytes = (patch: Json, bytes: number): number =>
  Array.isArray(patch)
    ? bytes * 2 ** patch.filter((item) => isJsonObject(item) && item['op'] === 'copy').length
    : bytes;

/**
 * Returns true for an operation that copies or compares a value that may be as large as a request
 * body.
 */
const isExpensive = ({ op, value }: Operation): boolean =>
  op === 'copy' || (typeof value === 'object' && value !== null);

function readOperations(patch: Json): readonly Operation[] {
  // Go decodes a null patch as no operations, and a null operation as an empty one.
  if (patch === null) return [];
  if (!Array.isArray(patch)) throw undecodable(patch, 'value of type []handlers.jsonPatchOp');
  if (patch.length > maxJsonPatchOperations)
    throw entityTooLarge(
      `Request entity too large: The allowed maximum operations in a JSON patch is ${maxJsonPatchOperations}, got ${patch.length}`,
    );
  return patch.map((raw) => {
    const item = raw ?? {};
    if (!isJsonObject(item)) throw undecodable(item, 'value of type handlers.jsonPatchOp');
    return {
      op: stringProperty(item, 'op') ?? 'unknown',
      path: stringProperty(item, 'path'),
      from: stringProperty(item, 'from'),
      value: ownValue(item, 'value') ?? null,
    };
  });
}

function stringProperty(item: JsonObject, key: string): string | undefined {
  const value = ownValue(item, key) ?? undefined;
  if (value === undefined || typeof value === 'string') return value;
  throw undecodable(value, `struct field jsonPatchOp.${key} of type string`);
}

function undecodable(value: Json, where: string): ApiError {
  return badRequest(
    `error decoding patch: json: cannot unmarshal ${jsonKind(value)} into Go ${where}`,
  );
}

function applyOperation(state: PatchState, operation: Operation): void {
  switch (operation.op) {
    case 'add':
      insert(state, operation, cloneJson(operation.value));
      return;
    case 'remove':
      remove(state, operation);
      return;
    case 'replace':
      replace(state, operation);
      return;
    case 'move':
      move(state, operation);
      return;
    case 'test':
      test(state, operation);
      return;
    default:
      throw new pointer.PointerError(`Unexpected kind: ${operation.op}`);
  }
}

const insert = (state: PatchState, operation: Operation, value: Json): void => {
  pointer.insert(resolvePointer(state, operation), value);
};

/**
 * Enforces the parser's depth limit on the patched document. It runs once at the end, because
 * checking after each operation would be quadratic. `copy` also checks first, since it traverses
 * its value anyway.
 */
function checkDepth(value: Json): void {
  if (isDeeper(value, maxManagedFieldsDepth)) throw new pointer.PointerError('exceeded max depth');
}

function isDeeper(value: Json, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return false;
  if (levels === 0) return true;
  if (Array.isArray(value)) return value.some((item) => isDeeper(item, levels - 1));
  // Iterates by key, because Object.values on a large map would double the time.
  return Object.keys(value).some((key) => isDeeper(value[key] ?? null, levels - 1));
}

function remove(state: PatchState, operation: Operation): void {
  const location = resolvePointer(state, operation);
  try {
    pointer.remove(location);
  } catch (error) {
    if (!(error instanceof pointer.PointerError)) throw error;
    throw new pointer.PointerError(
      `error in remove for path: '${operation.path ?? ''}': ${error.message}`,
    );
  }
}

function replace(state: PatchState, operation: Operation): void {
  if (operation.path !== '') {
    const location = resolvePointer(state, operation);
    pointer.overwrite(location, cloneJson(operation.value));
    return;
  }
  if (typeof operation.value !== 'object' || operation.value === null)
    throw new pointer.PointerError('replace operation value must be object or array');
  state.document = cloneJson(operation.value);
}

function move(state: PatchState, operation: Operation): void {
  const source = resolvePointer(state, operation, 'from');
  const value = pointer.read(source);
  pointer.remove(source);
  insert(state, operation, value ?? null);
}

/** Yields between traversals, because the copied value may be as large as a request body. */
function* copy(state: PatchState, operation: Operation): Incremental<void> {
  const value = pointer.read(resolvePointer(state, operation, 'from')) ?? null;
  checkDepth(value);
  if (typeof value === 'object') yield;
  state.copiedBytes += Buffer.byteLength(stringifyJson(value));
  if (state.copiedBytes > maxCopiedBytes)
    throw new pointer.PointerError(
      `Unable to complete the copy, the accumulated size increase of copy is ${state.copiedBytes}, exceeding the limit ${maxCopiedBytes}`,
    );
  if (typeof value === 'object') yield;
  insert(state, operation, cloneJson(value));
}

function test(state: PatchState, operation: Operation): void {
  const actual =
    operation.path === ''
      ? state.document
      : (pointer.read(resolvePointer(state, operation)) ?? null);
  if (!equalJson(actual, operation.value))
    throw new FailedTest(`testing value ${operation.path ?? ''} failed: test failed`);
}

function resolvePointer(
  state: PatchState,
  operation: Operation,
  property: 'path' | 'from' = 'path',
): pointer.PointerLocation {
  const { op } = operation;
  const path = operation[property];
  if (path === undefined)
    throw new pointer.PointerError(`${op} operation failed to decode ${property}: missing value`);
  const location = pointer.findLocation(state.document, path);
  if (location === undefined)
    throw new pointer.PointerError(
      `${op} operation does not apply: ${missingPathMessage(op, property, path)}: missing value`,
    );
  return location;
}

/** Returns kube-apiserver's message for a missing path. Authors of mutating webhooks see it. */
function missingPathMessage(op: string, property: 'path' | 'from', path: string): string {
  if (op === 'add' || op === 'remove') return `doc is missing path: "${path}"`;
  if (op === 'test') return `is missing path: ${path}`;
  if (op === 'replace') return `doc is missing path: ${path}`;
  return `doc is missing ${property === 'from' ? 'from' : 'destination'} path: ${path}`;
}
