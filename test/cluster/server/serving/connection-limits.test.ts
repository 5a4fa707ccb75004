import { totalmem } from 'node:os';
import { expect, it } from '@jest/globals';
import { chooseConnectionLimits } from '../../../../cluster/server/serving/connection-limits.js';
import { readMemoryLimitBytes } from '../../../../runtime/container-memory.js';

const fullHeap = { isFull: true, usedBytes: 0, limitBytes: 0 };
const choose = (maxConnections, heap) =>
  chooseConnectionLimits({ maxConnections }, { heap, log: () => undefined });

it.each([
  ['a server inside another program keeps the limit of 10,000', undefined, undefined, 10_000],
  ['an explicit --max-connections applies whatever the memory', 50_000, fullHeap, 50_000],
])('%s', (_, flag, heap, count) => {
  const limits = choose(flag, heap);
  expect(limits).toMatchObject({ maxConnections: count, maxStreams: count });
  expect([limits.countExemptStreams, limits.isOutOfMemory]).toEqual([undefined, undefined]);
});

it('a server that owns its process follows the memory', () => {
  const memoryBytes = Math.min(totalmem(), readMemoryLimitBytes());
  const limits = choose(undefined, fullHeap);
  expect(limits.maxConnections).toBe(Math.max(10_000, Math.floor(memoryBytes / (384 * 1024))));
  expect(limits.isOutOfMemory()).toBe(true);
  expect(choose(undefined, { ...fullHeap, isFull: false }).isOutOfMemory()).toBe(false);
});
