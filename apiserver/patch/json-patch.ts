// JSON Patch (RFC 6902) with kube-apiserver's deviations: `replace` and `copy` treat a missing
// property as null, `add` cannot replace the whole document, and negative indexes count from the
// end. Neither the target nor the patch is mutated.
import { ApiError, badRequest, entityTooLarge } from '../apimachinery/api-error.js';
import { cloneJson, equalJson, ownedDepthMax, stringifyJson } from '../apimachinery/json/json.js';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.js';
import type { Steps } from '../apimachinery/incremental.js';
import * as pointer from './json-pointer.js';
import { getMember } from './managed-fields/safe-properties.js';
import { jsonKind, unfitPatch } from './patch-errors.js';

export const operationsMax = 10_000;
/**
 * An operation takes at most about 0.1 ms, to shift the longest possible list. Operations for which
 * `isExpensive` is true get a step of their own.
 */
const operationsPerStep = 100;
/** Limits the total size of all `copy` operations in a patch to that of a request body. */
export const copiedBytesMax = 3 * 1024 * 1024;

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

interface Run {
  document: pointer.Container;
  copiedBytes: number;
}

/**
 * Applies a JSON Patch.
 * @throws 400 for a malformed patch, 413 for too many operations, or 422 if an operation fails.
 */
export function* applyJsonPatch(target: Json, patch: Json): Steps<Json> {
  const operations = readOperations(patch);
  if (typeof target !== 'object' || target === null)
    throw unfitPatch('the document is neither an object nor an array');
  const run: Run = { document: cloneJson(target), copiedBytes: 0 };
  try {
    for (const [index, operation] of operations.entries()) {
      if (index % operationsPerStep === 0 || isLong(operation)) yield;
      if (operation.op === 'copy') yield* copy(run, operation);
      else applyOperation(run, operation);
    }
    yield;
    refuseDepth(run.document);
  } catch (error) {
    if (error instanceof pointer.PointerError) throw unfitPatch(error.message, error);
    throw error;
  }
  return run.document;
}

/** Returns an upper bound on the size after a patch. Each `copy` may double `bytes`. */
export const grownBytes = (patch: Json, bytes: number): number =>
  Array.isArray(patch)
    ? bytes * 2 ** patch.filter((item) => isJsonObject(item) && item['op'] === 'copy').length
    : bytes;

/**
 * Returns true for an operation that copies or compares a value that may be as large as a request
 * body.
 */
const isLong = ({ op, value }: Operation): boolean =>
  op === 'copy' || (typeof value === 'object' && value !== null);

function readOperations(patch: Json): readonly Operation[] {
  // Go decodes a null patch as no operations, and a null operation as an empty one.
  if (patch === null) return [];
  if (!Array.isArray(patch)) throw undecodable(patch, 'value of type []handlers.jsonPatchOp');
  if (patch.length > operationsMax)
    throw entityTooLarge(
      `Request entity too large: The allowed maximum operations in a JSON patch is ${operationsMax}, got ${patch.length}`,
    );
  return patch.map((given) => {
    const item = given ?? {};
    if (!isJsonObject(item)) throw undecodable(item, 'value of type handlers.jsonPatchOp');
    return {
      op: textMember(item, 'op') ?? 'unknown',
      path: textMember(item, 'path'),
      from: textMember(item, 'from'),
      value: getMember(item, 'value') ?? null,
    };
  });
}

function textMember(item: JsonObject, key: string): string | undefined {
  const value = getMember(item, key) ?? undefined;
  if (value === undefined || typeof value === 'string') return value;
  throw undecodable(value, `struct field jsonPatchOp.${key} of type string`);
}

function undecodable(value: Json, where: string): ApiError {
  return badRequest(
    `error decoding patch: json: cannot unmarshal ${jsonKind(value)} into Go ${where}`,
  );
}

function applyOperation(run: Run, operation: Operation): void {
  switch (operation.op) {
    case 'add':
      insert(run, operation, cloneJson(operation.value));
      return;
    case 'remove':
      remove(run, operation);
      return;
    case 'replace':
      replace(run, operation);
      return;
    case 'move':
      move(run, operation);
      return;
    case 'test':
      test(run, operation);
      return;
    default:
      throw new pointer.PointerError(`Unexpected kind: ${operation.op}`);
  }
}

const insert = (run: Run, operation: Operation, value: Json): void => {
  pointer.insert(placeAt(run, operation), value);
};

/**
 * Enforces the parser's depth limit on the patched document. It runs once at the end, because
 * checking after each operation would be quadratic. `copy` also checks first, since it traverses
 * its value anyway.
 */
function refuseDepth(value: Json): void {
  if (isDeeper(value, ownedDepthMax)) throw new pointer.PointerError('exceeded max depth');
}

function isDeeper(value: Json, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return false;
  if (levels === 0) return true;
  if (Array.isArray(value)) return value.some((item) => isDeeper(item, levels - 1));
  // Iterates by key, because Object.values on a large map would double the time.
  return Object.keys(value).some((key) => isDeeper(value[key] ?? null, levels - 1));
}

function remove(run: Run, operation: Operation): void {
  const place = placeAt(run, operation);
  try {
    pointer.remove(place);
  } catch (error) {
    if (!(error instanceof pointer.PointerError)) throw error;
    throw new pointer.PointerError(
      `error in remove for path: '${operation.path ?? ''}': ${error.message}`,
    );
  }
}

function replace(run: Run, operation: Operation): void {
  if (operation.path !== '') {
    const place = placeAt(run, operation);
    pointer.overwrite(place, cloneJson(operation.value));
    return;
  }
  if (typeof operation.value !== 'object' || operation.value === null)
    throw new pointer.PointerError('replace operation value must be object or array');
  run.document = cloneJson(operation.value);
}

function move(run: Run, operation: Operation): void {
  const source = placeAt(run, operation, 'from');
  const value = pointer.read(source);
  pointer.remove(source);
  insert(run, operation, value ?? null);
}

/** Yields between traversals, because the copied value may be as large as a request body. */
function* copy(run: Run, operation: Operation): Steps<void> {
  const value = pointer.read(placeAt(run, operation, 'from')) ?? null;
  refuseDepth(value);
  if (typeof value === 'object') yield;
  run.copiedBytes += Buffer.byteLength(stringifyJson(value));
  if (run.copiedBytes > copiedBytesMax)
    throw new pointer.PointerError(
      `Unable to complete the copy, the accumulated size increase of copy is ${run.copiedBytes}, exceeding the limit ${copiedBytesMax}`,
    );
  if (typeof value === 'object') yield;
  insert(run, operation, cloneJson(value));
}

function test(run: Run, operation: Operation): void {
  const actual =
    operation.path === '' ? run.document : (pointer.read(placeAt(run, operation)) ?? null);
  if (!equalJson(actual, operation.value))
    throw new FailedTest(`testing value ${operation.path ?? ''} failed: test failed`);
}

function placeAt(run: Run, operation: Operation, member: 'path' | 'from' = 'path'): pointer.Place {
  const { op } = operation;
  const path = operation[member];
  if (path === undefined)
    throw new pointer.PointerError(`${op} operation failed to decode ${member}: missing value`);
  const place = pointer.findPlace(run.document, path);
  if (place === undefined)
    throw new pointer.PointerError(
      `${op} operation does not apply: ${nowhere(op, member, path)}: missing value`,
    );
  return place;
}

/** Returns kube-apiserver's message for a missing path. Authors of mutating webhooks see it. */
function nowhere(op: string, member: 'path' | 'from', path: string): string {
  if (op === 'add' || op === 'remove') return `doc is missing path: "${path}"`;
  if (op === 'test') return `is missing path: ${path}`;
  if (op === 'replace') return `doc is missing path: ${path}`;
  return `doc is missing ${member === 'from' ? 'from' : 'destination'} path: ${path}`;
}
