import { expect, it } from '@jest/globals';
import {
  chooseConnectionLimits,
  maxConnectionsFor,
} from '../../../../cluster/server/serving/connection-limits.js';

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

it('a server that owns its process sheds connections while its heap is full', () => {
  expect(choose(undefined, fullHeap).isOutOfMemory()).toBe(true);
  expect(choose(undefined, { ...fullHeap, isFull: false }).isOutOfMemory()).toBe(false);
});

it.each([
  [192, 512],
  [400, 2133],
  [2048, 10_000],
  [8192, 21_845],
])('%d MiB of memory allow %d connections', (memoryMiB, count) => {
  expect(maxConnectionsFor(memoryMiB * 2 ** 20)).toBe(count);
});
