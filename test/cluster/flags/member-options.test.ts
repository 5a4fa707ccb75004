import { join } from 'node:path';
import { parseFlags } from '../../../cluster/flags/config.ts';
import { configFromOptions } from '../../../cluster/flags/library-options.ts';
import { memberOptions } from '../../../cluster/flags/member-options.ts';

it('memberOptions passes --initial-cluster-token on to the member', () => {
  const { store, dataDir } = parseFlags(['--initial-cluster-token=staging']);
  expect(memberOptions(store, dataDir).clusterToken).toBe('staging');
});

const snapshotsOf = ({ store, inMemory, dataDir }) =>
  memberOptions(store, inMemory ? undefined : dataDir).snapshots;

it('serve schedules a snapshot every 12 hours and keeps three', () => {
  expect(snapshotsOf(parseFlags(['--data-dir=data']))).toEqual({
    intervalMs: 12 * 3_600_000,
    retention: 3,
    directory: join('data', 'snapshots'),
  });
});

it('no snapshots are scheduled in memory, with an interval of 0s, or for startCluster', () => {
  expect(snapshotsOf(parseFlags(['--in-memory']))).toBeUndefined();
  expect(snapshotsOf(parseFlags(['--snapshot-interval=0s']))).toBeUndefined();
  expect(snapshotsOf(configFromOptions({ dataDir: 'data' }))).toBeUndefined();
});

it('an interval for a store in memory needs a directory', () => {
  expect(() => snapshotsOf(parseFlags(['--in-memory', '--snapshot-interval=12h']))).toThrow(
    'requires --snapshot-dir',
  );
});
