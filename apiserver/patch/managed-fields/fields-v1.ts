// Field sets as managedFields has them (FieldsV1): written with their elements in the real server's order, read from
// what a client may have made of them.
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.js';
import type { Steps } from '../../apimachinery/incremental.js';
import {
  below,
  emptySet,
  isEmpty,
  startNode,
  type FieldSet,
  type GrowingSet,
} from './field-set.js';
import { canonicalElement, sortElements, sortManyElements } from './path-element.js';

/** Deeper sets than any object can be are refused (readFieldSet). */
const depthMax = 1000;

/** Most nodes are leaves: they are all this one. */
const wireLeaf: JsonObject = Object.freeze({});

const elementsPerStep = 1_000;

/**
 * The wire form with its elements in the order the real server writes. With `later`, large nodes are left empty and what
 * fills them is put there: only then is the result to be used.
 */
export function toFieldsV1(set: FieldSet, later?: Steps<void>[]): JsonObject {
  const result: JsonObject = {};
  const elements = Object.keys(set);
  if (later !== undefined && elements.length > elementsPerStep)
    later.push(fillNode(result, elements, set, later));
  else
    for (const element of sortElements(elements)) result[element] = wireNode(set, element, later);
  return result;
}

function* fillNode(
  result: JsonObject,
  elements: readonly string[],
  set: FieldSet,
  later: Steps<void>[],
): Steps<void> {
  for (const [index, element] of (yield* sortManyElements(elements)).entries()) {
    result[element] = wireNode(set, element, later);
    if (index % elementsPerStep === 0) yield;
  }
}

function wireNode(set: FieldSet, element: string, later: Steps<void>[] | undefined): JsonObject {
  const node = below(set, element);
  return isEmpty(node) ? wireLeaf : toFieldsV1(node, later);
}

/** Reads what a client may have written. Throws on malformed elements or anything but nested objects. */
export const readFieldSet = (fields: Json | undefined): FieldSet =>
  fields === undefined || fields === null ? emptySet : readNode(fields, false, depthMax);

function readNode(node: Json, inSet: boolean, depth: number): FieldSet {
  if (!isJsonObject(node)) throw new Error('fieldsV1 must be nested objects');
  if (depth === 0) throw new Error('fieldsV1 is nested too deeply');
  let result: GrowingSet | undefined;
  for (const text of Object.keys(node)) {
    const value = node[text];
    const element = value === undefined || text === '.' ? undefined : canonicalElement(text);
    if (value === undefined || element === undefined) continue;
    const hasSelf = isJsonObject(value) && '.' in value;
    (result ??= startNode(inSet))[element] = readNode(value, hasSelf, depth - 1);
  }
  return result ?? emptySet;
}
