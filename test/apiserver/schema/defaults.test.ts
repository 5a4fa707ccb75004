// Tests the size limits and cost of CRD schema defaults.
import { describe, expect, it } from '@jest/globals';
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import type { Json, JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.js';
import { Codec } from '../../../apiserver/storage/codec.js';
import { coerceStored } from '../../../apiserver/schema/structural/coerce-stored.js';
import { maxDefaultBytes } from '../../../apiserver/schema/defaults.js';
import { read, types } from './reading.js';

const gvk = { group: 'example.com', version: 'v1', kind: 'Row' };

/** Registers a type whose `rows` items have `count` properties with schemas from `member`. */
function registerRowType(name: string, count: number, member: (n: number) => SchemaNode): string {
  const properties = Object.fromEntries(
    Array.from({ length: count }, (_, n) => [`m${n}`, member(n)]),
  );
  const rows: SchemaNode = { type: 'array', items: { type: 'object', properties } };
  types.put(name, { type: 'object', properties: { rows } });
  return name;
}

const withRows = (count: number): JsonObject => ({
  apiVersion: 'example.com/v1',
  kind: gvk.kind,
  metadata: { name: 'a' },
  rows: Array.from({ length: count }, (): Json => ({})),
});

describe('defaults', () => {
  it('are rejected if applying them to a long list exceeds the object size limit', () => {
    const schemaName = registerRowType('many', 300, () => ({ type: 'string', default: 'a' }));
    const readOversized = (): unknown => read(withRows(200_000), { gvk, schemaName });
    expect(readOversized).toThrow(ApiError);
    expect(readOversized).toThrow('Request entity too large: defaults of more than 1572864 bytes');
  });

  it('are applied only up to the size limit when a stored object is read', () => {
    const schemaName = registerRowType('stored', 300, () => ({ type: 'string', default: 'a' }));
    const object = withRows(10_000);
    expect(coerceStored(object, schemaName, types)).toBe(true);
    expect(JSON.stringify(object).length).toBeLessThan(2 * maxDefaultBytes);
    expect(object['rows']).toContainEqual(expect.objectContaining({ m299: 'a' }));
  });

  it('that are large serialize as if they were stored in the object', () => {
    const large: SchemaNode = { type: 'string', default: 'é"'.repeat(3_000) };
    const below: SchemaNode = {
      type: 'object',
      properties: { x: { type: 'integer', default: 1 } },
      default: { y: 'y'.repeat(5_000) },
      'x-kubernetes-preserve-unknown-fields': true,
    };
    const open = { ...below, properties: {}, default: { z: 'z'.repeat(5_000) } };
    const members: readonly SchemaNode[] = [large, below, { type: 'string' }, open];
    const schema = registerRowType('printed', 4, (n) => members[n] ?? large);
    const codec = new Codec({
      kind: 'Row',
      apiVersion: 'example.com/v1',
      storedKind: 'Row',
      storedApiVersion: 'example.com/v1',
      repair: (object, gaps) => coerceStored(object, schema, types, gaps),
    });
    const object = { ...withRows(2), after: { big: 2n ** 60n }, rows: [{ m2: 'a' }, { m0: 'b' }] };
    // Safe because withRows returns a KubeObject.
    const value = codec.encode(object as unknown as KubeObject);
    const served = Buffer.from(codec.finish(value, 7)).toString();
    expect(served).toBe(Buffer.from(codec.print(codec.decode(value, 7), 7)).toString());
    expect(served).toContain('"m0":"é');
    const shared = codec.decode(value, 7, 'shared');
    expect(shared).toEqual(codec.decode(value, 7));
    const [row] = shared['rows'] as JsonObject[]; // Safe because rows is set above.
    expect(Object.isFrozen(row?.['m3'])).toBe(true);
  });

  it('cost nothing under properties that no item has', () => {
    const inner: SchemaNode = {
      type: 'object',
      properties: { x: { type: 'integer', default: 1 } },
    };
    const schemaName = registerRowType('sparse', 20_000, () => inner);
    const body = withRows(200_000);
    const rows = [{ m7: {} }, ...(body['rows'] as Json[])]; // Safe because withRows sets rows.
    const { object } = read({ ...body, rows }, { gvk, schemaName });
    // Safe because rows was sent as a list.
    expect((object['rows'] as Json[])[0]).toEqual({ m7: { x: 1 } });
  });
});
