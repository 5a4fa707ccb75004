import { SnapshotRetries } from '../../../../store/consensus/snapshot/retries.ts';

it('SnapshotRetries backs off exponentially per member and resets on success', () => {
  const retries = new SnapshotRetries();
  const delaysMs = Array.from({ length: 9 }, () => retries.failed(1n));
  expect(delaysMs).toEqual([500, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000, 30_000]);
  expect(retries.failed(2n)).toBe(500);
  retries.succeeded(1n);
  expect(retries.failed(1n)).toBe(500);
});
