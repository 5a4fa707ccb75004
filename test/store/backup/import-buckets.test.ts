import { memoryBackend } from '../../../store/backend/backend.ts';
import { importBuckets } from '../../../store/backup/import-buckets.ts';
import { memberRemovalWrites, Members } from '../../../store/state/members.ts';

it('importBuckets keeps the removed IDs of a cluster, except one that a current member has', async () => {
  const source = memoryBackend();
  await source.commit([0xan, 0xbn].flatMap(memberRemovalWrites));
  const file = { bucketNames: ['key', 'members_removed'], entries: (name) => source.scan(name) };
  const members = [{ id: 0xan, name: 'a', peerUrls: [], clientUrls: [], isLearner: false }];
  const options = { index: 5, term: 2, members, isNewCluster: false, bumpRevision: 0 };
  const target = memoryBackend();
  await importBuckets(target, file, 'db', options);
  expect(new Members(target).removed).toEqual([0xbn]);
});
