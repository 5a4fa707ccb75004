import { totalmem } from 'node:os';
import { expect, it } from '@jest/globals';
import { chooseConnectionLimits } from '../../../../cluster/server/serving/connection-limits.js';

const fullHeap = { isFull: true, usedBytes: 0, limitBytes: 0 };
const choose = (maxConnections, heap) => {
  const limits = chooseConnectionLimits({ maxConnections }, { heap, log: () => undefined });
  return [limits.maxConnections, limits.maxStreams, limits.isOutOfMemory()];
};

it('a server inside another program keeps the limit of 10,000', () => {
  expect(choose(undefined, undefined)).toEqual([10_000, 10_000, false]);
});

it('an explicit --max-connections limits connections and streams, whatever the memory', () => {
  expect(choose(50_000, fullHeap)).toEqual([50_000, 50_000, false]);
});

it('a server that owns its process follows the memory', () => {
  const [maxConnections, maxStreams, isOutOfMemory] = choose(undefined, fullHeap);
  expect(maxConnections).toBe(Math.max(10_000, Math.floor(totalmem() / (384 * 1024))));
  expect(maxStreams).toBe(Math.max(10_000, Math.floor(totalmem() / (48 * 1024))));
  expect(isOutOfMemory).toBe(true);
  expect(choose(undefined, { ...fullHeap, isFull: false })[2]).toBe(false);
});
