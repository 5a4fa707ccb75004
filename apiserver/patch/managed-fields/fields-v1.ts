// Encodes field sets as FieldsV1 in kube-apiserver's element order, and decodes FieldsV1 sent by
// clients.
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import {
  childSet,
  emptySet,
  isEmpty,
  createNode,
  type FieldSet,
  type MutableFieldSet,
} from './field-set.ts';
import { canonicalElement, sortElements } from './path-element.ts';

/** `parseFieldsV1` rejects sets that are nested deeper than any valid object. */
const maxDepth = 1000;

/** All leaves share this object, because most nodes are leaves. */
const wireLeaf: JsonObject = Object.freeze({});

/** Encodes a set in kube-apiserver's element order. */
export function toFieldsV1(set: FieldSet): JsonObject {
  const result: JsonObject = {};
  for (const element of sortElements(Object.keys(set))) {
    const node = childSet(set, element);
    result[element] = isEmpty(node) ? wireLeaf : toFieldsV1(node);
  }
  return result;
}

/**
 * Decodes FieldsV1 sent by a client.
 * @throws if an element is malformed or a value is not an object.
 */
export const parseFieldsV1 = (fields: Json | undefined): FieldSet =>
  fields === undefined || fields === null ? emptySet : readNode(fields, false, maxDepth);

function readNode(node: Json, inSet: boolean, depth: number): FieldSet {
  if (!isJsonObject(node)) throw new Error('fieldsV1 must be nested objects');
  if (depth === 0) throw new Error('fieldsV1 is nested too deeply');
  let result: MutableFieldSet | undefined;
  for (const text of Object.keys(node)) {
    const value = node[text];
    if (value === undefined || text === '.') continue;
    const element = canonicalElement(text);
    if (element === undefined) continue;
    const hasSelf = isJsonObject(value) && '.' in value;
    (result ??= createNode(inSet))[element] = readNode(value, hasSelf, depth - 1);
  }
  return result ?? emptySet;
}
