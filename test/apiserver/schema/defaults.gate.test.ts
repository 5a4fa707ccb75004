// Tests the size limits and cost of CRD schema defaults.
import { setImmediate } from 'node:timers/promises';
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import type { Json, JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.ts';
import { coerceStored } from '../../../apiserver/schema/structural/coerce-stored.ts';
import { yieldBeforeItem } from '../../../runtime/scheduler/yield.ts';
import { read, types } from './reading.ts';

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

  it('add at most 16 KiB and 16 times the stored size when a stored object is read', () => {
    const schemaName = registerRowType('stored', 1, () => ({
      type: 'string',
      default: 'a'.repeat(1_000),
    }));
    const countDefaulted = (storedBytes: number) => {
      const object = withRows(100);
      expect(coerceStored(object, schemaName, types, storedBytes)).toBe(true);
      return object.rows.filter((row) => 'm0' in row).length;
    };
    expect([0, 1_250, 6_250].map(countDefaulted)).toEqual([16, 36, 100]);
  });

  it('that a read adds are charged to the budget of the event loop', async () => {
    const schemaName = registerRowType('charged', 1, () => ({
      type: 'string',
      default: 'a'.repeat(1_000),
    }));
    await setImmediate();
    await setImmediate();
    expect(yieldBeforeItem()).toBeUndefined();
    for (let count = 0; count < 10; count++) coerceStored(withRows(16), schemaName, types, 0);
    const yielded = yieldBeforeItem();
    expect(yielded).toBeInstanceOf(Promise);
    await yielded;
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
