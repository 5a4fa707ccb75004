import {
  chooseConnectionLimits,
  maxConnectionsFor,
} from '../../../../cluster/server/serving/connection-limits.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

const choose = (maxConnections, memory) =>
  chooseConnectionLimits({ maxConnections }, { memory, log: () => undefined });

it.each([
  ['a server inside another program keeps the limit of 10,000', undefined, false, 10_000],
  ['an explicit --max-connections applies whatever the memory', 50_000, true, 50_000],
])('%s', (_, flag, isMonitored, count) => {
  const limits = choose(flag, new Memory({ isMonitored }));
  expect(limits).toMatchObject({ maxConnections: count, maxStreams: count });
  expect([limits.countExemptStreams, limits.isOutOfMemory]).toEqual([undefined, undefined]);
});

it.each([
  ['its memory is full', (memory) => (memory.level = 'full'), true],
  ['its watch budget is exhausted', (memory) => memory.watches.shedTo(0), true],
  ['its memory is only short', (memory) => (memory.level = 'short'), false],
])('whether a server that owns its process sheds connections while %s', (_, change, isShed) => {
  const memory = new Memory({ isMonitored: true });
  const { isOutOfMemory } = choose(undefined, memory);
  expect(isOutOfMemory()).toBe(false);
  change(memory);
  expect(isOutOfMemory()).toBe(isShed);
});

it.each([
  [192, 512],
  [400, 2133],
  [2048, 10_000],
  [8192, 21_845],
])('%d MiB of memory allow %d connections', (memoryMiB, count) => {
  expect(maxConnectionsFor(memoryMiB * 2 ** 20)).toBe(count);
});
