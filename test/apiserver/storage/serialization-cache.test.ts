import { expect, it } from '@jest/globals';
import { KeepingRoom } from '../../../apiserver/storage/serialization-cache.js';

it('evicts the oldest serialized bytes when the cache is full', () => {
  const room = new KeepingRoom(1000);
  const kept = [400, 400, 400].map((length) => room.keep(new Uint8Array(length)));
  expect(kept.map(({ bytes }) => bytes?.length)).toEqual([undefined, 400, 400]);
  expect(room.sizeBytes).toBe(800);
  expect(room.keep(new Uint8Array(2000)).bytes).toBeUndefined();
  expect(room.sizeBytes).toBe(0);
});
