import { TtlCache } from '../../../runtime/collections/ttl-cache.ts';

it('expires an entry by the injected clock, and caches nothing without a TTL', () => {
  let nowMs = 0;
  const cache = new TtlCache<string>({ monotonic: () => nowMs });
  cache.add('token', 'user', 1_000);
  cache.add('uncached', 'user', 0);
  nowMs = 999;
  expect([cache.get('token'), cache.get('uncached')]).toEqual(['user', undefined]);
  nowMs = 1_000;
  expect(cache.get('token')).toBeUndefined();
});

it('holds at most 8 MiB and skips entries above 256 KiB', () => {
  const cache = new TtlCache<string>({ monotonic: () => 0 });
  for (let i = 0; i < 50; i++) cache.add(`${i}`, 'value', 1_000, 200 * 1024);
  cache.add('large', 'value', 1_000, 256 * 1024);
  expect(['9', '10', 'large'].map((key) => cache.get(key))).toEqual([
    undefined,
    'value',
    undefined,
  ]);
});
