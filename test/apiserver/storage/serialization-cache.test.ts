import { expect, it } from '@jest/globals';
import { SerializationCache } from '../../../apiserver/storage/serialization-cache.js';

it('evicts the oldest serialized bytes when the cache is full', () => {
  const cache = new SerializationCache(1000);
  const cached = [400, 400, 400].map((length) => cache.keep(new Uint8Array(length)));
  expect(cached.map(({ bytes }) => bytes?.length)).toEqual([undefined, 400, 400]);
  expect(cache.sizeBytes).toBe(800);
  expect(cache.keep(new Uint8Array(2000)).bytes).toBeUndefined();
  expect(cache.sizeBytes).toBe(0);
});
