// Tests the mapping from OpenAPI schemas to CEL types, including the sizes used to estimate costs.
import { formatCelType, types, type Type } from '../../../apiserver/cel/checker/types.ts';
import { compile } from '../../../apiserver/cel/environment.ts';
import { schemaToCelType } from '../../../apiserver/cel/schema/schema-type.ts';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.ts';

const text: SchemaNode = { type: 'string' };
const listOf = (items: SchemaNode, more: SchemaNode = {}): SchemaNode => ({
  type: 'array',
  items,
  ...more,
});
const objectOf = (
  properties: SchemaNode['properties'] = {},
  more: SchemaNode = {},
): SchemaNode => ({
  type: 'object',
  properties,
  ...more,
});
const mapOf = (additionalProperties: SchemaNode, more: SchemaNode = {}): SchemaNode => ({
  type: 'object',
  additionalProperties,
  ...more,
});
const sizeOf = (type: Type | undefined): number | undefined =>
  type !== undefined && 'maxSize' in type ? type.maxSize : undefined;

/** The longest string that fits in a 3 MiB request. */
const longest = 3 * 1024 * 1024 - 2;

describe('schema to CEL type', () => {
  it.each<[SchemaNode, string, number | undefined, number]>([
    [{ 'x-kubernetes-int-or-string': true, maxLength: 3 }, 'dyn', 12, 1],
    [text, 'string', longest, 2],
    [{ ...text, maxLength: 10 }, 'string', 40, 2],
    [{ ...text, maxLength: -1 }, 'string', 0, 2],
    [{ ...text, enum: ['a', 'éé'] }, 'string', 4, 2],
    [{ ...text, format: 'byte', maxLength: 10 }, 'bytes', 10, 2],
    [{ ...text, format: 'duration' }, 'duration', 32, 3],
    [{ ...text, format: 'date' }, 'timestamp', 12, 12],
    [{ ...text, format: 'date-time' }, 'timestamp', 32, 21],
    [{ type: 'boolean' }, 'bool', undefined, 4],
    [{ type: 'integer' }, 'int', undefined, 1],
    [{ type: 'number' }, 'double', undefined, 1],
    [listOf(text), 'list(string)', Math.floor(longest / 3), 2],
    [listOf(text, { maxItems: 5 }), 'list(string)', 5, 2],
    [mapOf(text), 'map(string, string)', Math.floor(longest / 8), 2],
    [mapOf(text, { maxProperties: 5 }), 'map(string, string)', 5, 2],
    [objectOf({ ab: text, c: text }, { required: ['ab'] }), 'object', undefined, 10],
    [objectOf({ ab: { ...text, default: '' } }, { required: ['ab'] }), 'object', undefined, 2],
    [listOf(objectOf({ ab: text })), 'list(object.@idx)', Math.floor(longest / 3), 2],
  ])('maps %j to %s', (node, typeName, maxSize, minBytes) => {
    const found = schemaToCelType(node);
    expect(found && formatCelType(found.type)).toBe(typeName);
    expect([sizeOf(found?.type), found?.minBytes]).toEqual([maxSize, minBytes]);
  });

  it.each<SchemaNode>([
    { 'x-kubernetes-preserve-unknown-fields': true },
    { type: 'array' },
    listOf({}),
    mapOf({}),
  ])('gives %j no CEL type', (node) => {
    expect(schemaToCelType(node)).toBeUndefined();
  });
});

const compiles = (text: string, node: SchemaNode, isResource = false): (() => unknown) => {
  const self = schemaToCelType(node, isResource)?.type ?? types.dyn;
  return () => compile(text, { variables: { self } });
};

describe('object types', () => {
  it('omit untyped fields and fields whose names cannot be escaped', () => {
    const node = objectOf({ open: {}, '1a': text, 'a-b': text });
    expect(compiles('self.open == 1', node)).toThrow("undefined field 'open'");
    expect(compiles(`self.a__dash__b == '' && has(self.a__dash__b)`, node)).not.toThrow();
  });

  it('are distinct for each schema path', () => {
    const node = objectOf({ a: objectOf({ x: text }), b: objectOf({ x: text }) });
    const message = "no matching overload for '_==_' applied to '(object.a, object.b)'";
    expect(compiles('self.a == self.b', node)).toThrow(message);
    expect(compiles('self.a.x == self.b.x', node)).not.toThrow();
  });
});

it('a resource always exposes apiVersion, kind, name and generateName, but no other metadata', () => {
  const node = objectOf({ metadata: objectOf({ labels: mapOf(text) }) });
  const names = `[self.apiVersion, self.kind, self.metadata.name, self.metadata.generateName]`;
  expect(compiles(`${names}.size() == 4`, node, true)).not.toThrow();
  expect(compiles(`${names}.size() == 4`, node)).toThrow("undefined field 'apiVersion'");
  expect(compiles('has(self.metadata.labels)', node, true)).toThrow("undefined field 'labels'");
  const inner = objectOf({ template: { ...node, 'x-kubernetes-embedded-resource': true } });
  expect(compiles(`self.template.kind == 'Pod'`, inner)).not.toThrow();
});
