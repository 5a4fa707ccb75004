import { encodeKeyValue } from '../../../../store/state/codec.ts';
import { encodeRevisionKey } from '../../../../store/state/mvcc/revision.ts';
import { ReplayCache } from '../../../../store/state/watch/replay-cache.ts';
import { bytes } from '../../../contracts/operations.ts';

const kv = { key: bytes('k'), createRevision: 1, modRevision: 1, version: 1, lease: 0n };
/** The other fields of `kv`, and the value's tag and length, take 12 bytes. */
const encodeWithSize = (size: number) =>
  encodeKeyValue({ ...kv, value: new Uint8Array(size - 12) });

describe('ReplayCache', () => {
  it.each([
    [16_383, false],
    [16_384, true],
  ])('shares an entry of %i bytes: %s', (size, isShared) => {
    const cache = new ReplayCache();
    const entry = { key: encodeRevisionKey(1, 0), value: encodeWithSize(size) };
    const first = cache.decode(entry);
    expect(cache.decode(entry) === first).toBe(isShared);
  });

  it('keeps the latest 1,000 entries', () => {
    const [cache, value] = [new ReplayCache(), encodeWithSize(16_384)];
    const decode = (revision: number) =>
      cache.decode({ key: encodeRevisionKey(revision, 0), value });
    const changes = Array.from({ length: 1_001 }, (_, revision) => decode(revision));
    expect([1, 0].map((revision) => decode(revision) === changes[revision])).toEqual([true, false]);
  });
});
