import { TombstonePool } from '../../../../store/state/mvcc/tombstone-pool.ts';

describe('TombstonePool', () => {
  it('doubles its slabs up to 64 KiB, and fills each', () => {
    const pool = new TombstonePool();
    // With the field's tag and length, each value takes 16 KiB.
    const slabs = new Set(Array.from({ length: 11 }, () => pool.value('k'.repeat(16_381)).buffer));
    expect([...slabs].map(({ byteLength }) => byteLength / 1024)).toEqual([16, 32, 64, 64]);
  });

  it('shares no memory between revisions, which are compacted separately', () => {
    const pool = new TombstonePool();
    pool.value('a');
    const earlier = pool.value('\xff');
    pool.nextRevision();
    expect(pool.value('c').buffer).not.toBe(earlier.buffer);
    expect([...earlier]).toEqual([0x0a, 1, 0xff]);
  });
});
